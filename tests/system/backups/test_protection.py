# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Break what each positive line of the status vouches for, and see the line change."""

from __future__ import annotations

import datetime as dt
import json
import re
import time
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import list_performance_codes
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.system.harness import KEY, Cluster, MakeCluster, Run, eventually

pytestmark = pytest.mark.soak

STATUS = "quorum.etcd.status"
BACKUPS, REPOSITORY = "/var/backups/etcd", "/srv/restic"
# Ansible masks a password wherever it occurs in the output, so neither password may be a word of the status.
ROOT_PASSWORD, RESTIC_PASSWORD = "root-secret-4417", "restic-secret-8260"
HEALTHY = r": 2 of 2 healthy\n"
VERIFIED = r"backup: \d+ \w+ ago on \w+, revision [\d,]+, verified"
STORED = r"outside the hosts: the state of \d+ \w+ ago, in sftp:root@\S+, checked \d+ \w+ ago"
RECOVERABLE = "point-in-time recovery is possible"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return two members with the protection of the production example, and a repository on the first host."""
    made = make_cluster(
        members=2,
        rolled_out=False,
        etcd_tls=True,
        etcd_auth=True,
        etcd_auth_password=ROOT_PASSWORD,
        etcd_backup_every="1d",
    )
    for host in made.hosts.values():
        host.run("umask 077; cat >~/.ssh/id_ed25519", given=KEY.read_text())
        host.run("cat >~/.ssh/config", given="StrictHostKeyChecking no\n")
    use_repository(made, REPOSITORY)
    made.ansible_settings.update(
        ANSIBLE_CALLBACKS_ENABLED="record,quorum.etcd.outcome",
        QUORUM_ETCD_OUTCOME_FILE=str(made.directory / "outcome.json"),
    )
    made.site()
    upload_until(made, f"grep -q restorable_until {BACKUPS}/.*.proof")
    return made


def use_repository(cluster: Cluster, path: str) -> None:
    location = f"sftp:root@{cluster.hosts['etcd1'].address}:{path}"
    cluster.variables["etcd_backup_restic"] = {"RESTIC_REPOSITORY": location, "RESTIC_PASSWORD": RESTIC_PASSWORD}


def restic(cluster: Cluster, arguments: str, path: str = REPOSITORY) -> str:
    return cluster.hosts["etcd1"].run(f"RESTIC_PASSWORD={RESTIC_PASSWORD} restic --no-cache --repo={path} {arguments}")


def list_snapshot_ids(cluster: Cluster, path: str = REPOSITORY) -> list[str]:
    entries = json.loads(restic(cluster, "snapshots --no-lock --json --tag=quorum.etcd", path))
    return [entry["id"] for entry in entries or ()]


def upload_until(cluster: Cluster, condition: str) -> None:
    """Restart the WAL archivers, which then upload at once, and wait until a command succeeds on any host."""
    hosts = cluster.hosts.values()
    for host in hosts:
        host.run("systemctl restart etcd-backup-log")
    eventually(lambda: any(host.run(f"{condition} && echo yes", check=False) for host in hosts), condition, 240)


def read_codes(cluster: Cluster) -> set[str]:
    """Return the codes of the findings in the outcome file of the last run."""
    outcome = json.loads((cluster.directory / "outcome.json").read_text())
    return {finding["code"] for finding in outcome["findings"]}


def list_positive_lines(run: Run) -> list[str]:
    return [pattern for pattern in (HEALTHY, VERIFIED, STORED, RECOVERABLE) if re.search(pattern, run.output)]


def test_a_protected_cluster_has_all_positive_lines_and_no_finding(cluster: Cluster) -> None:
    status = cluster.play(STATUS, etcd_status_fail=True)
    assert list_positive_lines(status) == [HEALTHY, VERIFIED, STORED, RECOVERABLE]
    assert "not checked" not in status.output
    assert read_codes(cluster) == set()


def test_a_repository_that_has_lost_its_snapshots_gets_a_snapshot_again(cluster: Cluster) -> None:
    for host in cluster.hosts.values():
        host.run("systemctl stop etcd-backup-log")
    restic(cluster, "unlock --remove-all")
    restic(cluster, f"forget {' '.join(list_snapshot_ids(cluster))}")
    for host in cluster.hosts.values():
        host.run("systemctl start etcd-backup-log")
    eventually(lambda: list_snapshot_ids(cluster), "a snapshot is stored", 240)
    eventually(lambda: STORED in list_positive_lines(cluster.play(STATUS)), "the status reports the snapshot", 240)


def test_an_unreadable_entry_keeps_the_proof_from_being_renewed(cluster: Cluster) -> None:
    hosts, entry = cluster.hosts.values(), f"{REPOSITORY}/snapshots/{64 * 'a'}"
    for host in hosts:
        host.run("systemctl stop etcd-backup-log")
    proofs = [host.run(f"cat {BACKUPS}/.*.proof", check=False) for host in hosts]
    cluster.hosts["etcd1"].write(entry, 100 * "x")
    upload_until(cluster, f"journalctl --unit=etcd-backup-log | grep -q {8 * 'a'}")
    assert [host.run(f"cat {BACKUPS}/.*.proof", check=False) for host in hosts] == proofs
    cluster.hosts["etcd1"].run(f"rm {entry}")


def test_the_status_and_site_report_a_lost_repository_and_locked_keys(cluster: Cluster, tmp_path: Path) -> None:
    cluster.hosts["etcd1"].run(f"mv {REPOSITORY} {REPOSITORY}.lost")
    upload_until(cluster, f"grep -q 'not found' {BACKUPS}/*.stored")
    authorities = Path(cluster.variables["etcd_tls_dir"])
    keys = {path: path.read_bytes() for path in (authorities / "ca.key", authorities / "peer-ca.key")}
    for path, key in keys.items():
        path.write_bytes(VaultLib([("default", VaultSecret(b"previous"))]).encrypt(key))
    (tmp_path / "password").write_text("present")
    vault, file = f"--vault-password-file={tmp_path}/password", tmp_path / "status.json"

    status = cluster.play(STATUS, vault, fails=True, etcd_status_fail=True, etcd_status_file=str(file))
    expected = {"backup-not-stored", "ca-key-locked"}
    assert list_positive_lines(status) == [HEALTHY, VERIFIED, RECOVERABLE]
    assert read_codes(cluster) == expected
    (saved,) = json.loads(file.read_text())
    assert ({found["code"] for found in saved["findings"]} - list_performance_codes(), saved["stored"]) == (expected, 0)

    site = cluster.site(vault)
    assert read_codes(cluster) == expected
    assert all(f"[{code}]" in site.output for code in expected)
    assert not site.changes
    assert site.remote_tasks("etcd2") == ["quorum.etcd.etcd : Observe the host"]
    for path, key in keys.items():
        path.write_bytes(key)


def test_a_new_repository_gets_a_snapshot_without_a_wal_archive(cluster: Cluster) -> None:
    restic(cluster, "init", "/srv/second")
    use_repository(cluster, "/srv/second")
    cluster.variables["etcd_backup_log_every"] = 0
    cluster.site()
    eventually(lambda: list_snapshot_ids(cluster, "/srv/second"), "a snapshot is stored", 240)
    hosts = cluster.hosts.values()
    eventually(
        lambda: not any("etcd-backup" in host.run("systemctl list-jobs") for host in hosts), "the backup has ended"
    )


def test_point_in_time_recovery_is_not_offered_without_a_wal_archive(cluster: Cluster) -> None:
    for host in cluster.hosts.values():
        host.run(f"rm -r {BACKUPS}/etcd.log")
    status = cluster.play(STATUS, etcd_status_fail=True)
    assert list_positive_lines(status) == [HEALTHY, VERIFIED, STORED]
    assert "/srv/second" in status.output


def make_expired_certificate() -> str:
    past = dt.datetime.now(dt.UTC) - dt.timedelta(days=5 * 365)
    return certificates.sign(certificates.generate_ca("past", past), certificates.make_key()[1], ["etcd2"], past)


def test_the_lines_about_health_certificates_and_local_backups_change(cluster: Cluster, tmp_path: Path) -> None:
    second, certificate = cluster.hosts["etcd2"], "/etc/etcd/tls/server.crt"
    valid = second.run(f"cat {certificate}")
    second.run(f"systemctl stop etcd; cat >{certificate}", given=make_expired_certificate())
    failed_at = time.time()
    second.run("! systemctl start etcd-backup")
    for host in cluster.hosts.values():
        host.run(f"for file in $(ls {BACKUPS}/*.db); do printf damage | dd of=$file bs=1 seek=5000 conv=notrunc; done")

    status = cluster.play(STATUS, etcd_status_file=str(tmp_path / "status.json"))
    second.run(f"cat >{certificate}; systemctl start etcd", given=valid)

    assert list_positive_lines(status) == [STORED]
    assert read_codes(cluster) >= {"certificate-expired", "backup-failed", "backup-damaged"}
    saved: dict[str, t.Any] = json.loads((tmp_path / "status.json").read_text())[0]
    assert [row["valid_until"] > time.time() for row in saved["rows"]] == [True, False]
    assert failed_at - 1 < status.observed("etcd2")["backup"]["failed_at"] < time.time()
