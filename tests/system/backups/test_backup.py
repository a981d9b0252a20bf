# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test scheduled backups: one member takes the snapshot of each period, and failures are reported."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import KEY, Cluster, MakeCluster, eventually

PLACE = "/var/backups/etcd"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with authentication, so that scheduled backups need a password."""
    return make_cluster(
        etcd_cluster_name="B\u00fcro",
        etcd_auth_password="the root password",
        etcd_auth=True,
        etcd_backup_every="1d",  # the timers should not fire by themselves
        etcd_backup_log_every=0,  # with a WAL archive, each member would take its own snapshot
    )


def backups(cluster: Cluster) -> dict[str, list[str]]:
    return {name: cluster.host(name).run(f"ls {PLACE} 2>/dev/null || true").split() for name in cluster.members}


def run_timer(cluster: Cluster) -> list[str]:
    """Start the backup service on all members at once, and return the hosts on which it failed."""
    processes = {name: cluster.host(name).start("systemctl start etcd-backup") for name in cluster.members}
    failed = [name for name, process in processes.items() if process.wait() != 0]
    for name in failed:
        print(name, cluster.host(name).run("journalctl --no-pager --lines=5 --unit=etcd-backup"))
    return failed


def files_of_a_period(cluster: Cluster) -> list[str]:
    """Run the scheduled backup on all members, and return the files that it stored.

    On a busy machine, a health check can time out, so that two members take a snapshot. In that case, remove the files
    and return an empty list, so that the caller can retry.
    """
    assert run_timer(cluster) == []
    names = [name for names in backups(cluster).values() for name in names]
    if len([name for name in names if name.endswith(".db")]) == 1:
        return names
    for name in cluster.members:
        cluster.host(name).run(f"rm -f {PLACE}/*")
    return []


def test_one_member_takes_the_snapshot_of_a_period(cluster: Cluster) -> None:
    found = eventually(lambda: files_of_a_period(cluster), "one member takes it")
    assert len(found) == 2
    run = cluster.site()
    assert not run.changes
    assert run.remote_tasks("etcd2") == ["quorum.etcd.etcd : Observe the host"]
    assert "verified; 1 kept" in cluster.play("quorum.etcd.status").output
    host = next(cluster.host(name) for name, files in backups(cluster).items() if files)
    host.run(f"printf x | dd of=$(ls {PLACE}/*.db) bs=1 seek=5000 conv=notrunc")
    damaged = cluster.play("quorum.etcd.status").output
    assert "[backup-damaged]" in damaged
    assert "backup: none yet" in damaged
    host.run(f"rm {PLACE}/*")


def test_the_password_is_only_in_a_file_for_root(cluster: Cluster) -> None:
    """Neither a process list nor a log has the password, and only root can read the file that has it."""
    host = cluster.hosts["etcd1"]
    assert host.run("stat -c '%a %U' /etc/etcd/backup.env").strip() == "600 root"
    assert host.run("grep -rl 'the root password' /etc /run /tmp /var/log /var/backups || true").split() == [
        "/etc/etcd/backup.env"
    ]
    assert "the root password" not in host.run("journalctl --no-pager")
    assert "the root password" not in cluster.site("-vvv").output


@pytest.mark.soak
def test_the_plan_warns_before_backups_end(cluster: Cluster) -> None:
    output = cluster.site("--check", etcd_backup_every="").output
    assert "nothing to do" not in output
    assert re.search(r"WARNING.*/etc/etcd/backup\.env.*ETCDCTL_PASSWORD", output)
    assert "the root password" not in output


def test_a_failed_backup_is_reported_and_leaves_no_file(cluster: Cluster) -> None:
    before = backups(cluster)
    for name in cluster.members:
        cluster.host(name).run(f"mkdir -p {PLACE} && mount -t tmpfs -o size=1m,mode=0700 tmpfs {PLACE}")
    try:
        failed = run_timer(cluster)
        assert len(failed) == 1
        assert re.search(rf"{PLACE} .*\b[01] MiB", cluster.host(failed[0]).run("journalctl --unit=etcd-backup"))
        assert not any(backups(cluster).values())
        assert re.search(rf"{failed[0]}\b.*journalctl .*etcd-backup", cluster.play("quorum.etcd.status").output)
    finally:
        for name in cluster.members:
            cluster.host(name).run(f"umount {PLACE}")
    assert backups(cluster) == before
    assert run_timer(cluster) == []


@pytest.mark.soak
@pytest.mark.usefixtures("ansible_without_global_masking")
def test_backups_reach_the_hosts_the_repository_and_the_controller(cluster: Cluster) -> None:
    """The repository's password is "etcd", which is also a part of many names in the results."""
    fetched, status = cluster.directory / "fetched here", cluster.directory / "status.json"
    for name in cluster.members:
        host = cluster.host(name)
        host.run("umask 77; mkdir -p /srv/metrics ~/.ssh; cat >~/.ssh/id_ed25519", given=KEY.read_text())
        host.run("echo StrictHostKeyChecking no >~/.ssh/config")
    cluster.variables.update(
        etcd_backup_dir="/srv/backups",
        etcd_backup_keep="2h",
        etcd_backup_fetch_dir=str(fetched),
        etcd_backup_metrics_dir="/srv/metrics",
        etcd_backup_restic={"RESTIC_REPOSITORY": "sftp:root@etcd1:/srv/restic", "RESTIC_PASSWORD": "etcd"},
    )
    cluster.site()
    cluster.etcdctl("put color green")
    (first,) = cluster.play("quorum.etcd.backup").changes
    path = first.result["snapshot"]["path"]
    assert (fetched / Path(path).name).stat().st_size == first.result["snapshot"]["size"]
    host = cluster.host(first.host)
    host.run(f"""sed -i 's/"time": .*/"time": 5.0,/' {path}.json""")
    (second,) = cluster.play("quorum.etcd.backup").changes
    assert (second.host, second.result["removed"]) == (first.host, [path])
    assert path not in host.run("ls /srv/backups/*")
    moment = second.result["snapshot"]["time"]
    labels = f'cluster="B\u00fcro",service="etcd",cluster_id="{second.result["snapshot"]["cluster_id"]}"'
    published = host.run("cat /srv/metrics/*.prom")
    assert f"etcd_backup_last_success_timestamp_seconds{{{labels}}} {moment:.0f}\n" in published

    repository = dict(cluster.variables["etcd_backup_restic"])
    for change, warning in (
        ({"RESTIC_PASSWORD": "other"}, "wrong password"),
        ({"RESTIC_REPOSITORY": "sftp:root@etcd1:/srv/mistyped"}, "restic init"),
    ):
        cluster.variables["etcd_backup_restic"] = {**repository, **change}
        assert warning in " ".join(cluster.site("--check").output.split()), "before a backup fails"
    cluster.variables["etcd_backup_restic"] = repository

    assert run_timer(cluster) == []
    metrics = "".join(cluster.host(name).run("cat /srv/metrics/*.prom 2>/dev/null || true") for name in cluster.members)
    assert f"etcd_backup_interval_seconds{{{labels}}} 86400\n" in metrics
    rehearsed = cluster.play("quorum.etcd.restore", "--check", etcd_restore="restic")
    assert any("revision" in step.result for step in rehearsed.changes), "a test restore has started etcd"
    cluster.etcdctl("put color red")
    cluster.play("quorum.etcd.restore", etcd_restore="restic", etcd_allow_data_loss=True)
    assert cluster.etcdctl("get color")[0]["kvs"][0]["value"] == "Z3JlZW4="
    cluster.play("quorum.etcd.status", etcd_status_file=str(status))
    assert "/srv/backups/" in status.read_text()
    for name in cluster.members:
        cluster.host(name).run("rm ~/.ssh/id_ed25519")


@pytest.mark.soak
def test_an_empty_interval_removes_the_schedule_and_keeps_the_backups(cluster: Cluster) -> None:
    before = backups(cluster)
    cluster.variables["etcd_backup_every"] = ""
    cluster.site()
    host = cluster.hosts["etcd1"]
    # Only the variables of the previous test's repository stay, because nobody else may have its password.
    (kept,) = host.run("ls /etc/systemd/system /etc/etcd | grep backup | grep -v dpkg").split()
    assert kept.startswith("backup.env.removed-")
    assert host.run(f"stat --format='%U %a' /etc/etcd/{kept}") == "root 600\n"
    assert host.run(f"grep -oE '^\\w+' /etc/etcd/{kept} | sort").split() == ["RESTIC_PASSWORD", "RESTIC_REPOSITORY"]
    assert backups(cluster) == before
    assert not cluster.site().changes


@pytest.mark.soak
def test_the_module_backup_schedule_works_without_the_role(cluster: Cluster) -> None:
    schedule = {
        "service": "other",
        "config_dir": "/srv/schedule",
        "every": "1h",
        "path": "/srv/regular",
        "data_dir": "/var/lib/etcd",
        "programs": "/etc/etcd/release",
        "endpoint": "http://127.0.0.1:2379",
        "user": "root",
        "password": "the root password",
    }
    place = {"ansible.builtin.file": {"path": "/srv/schedule", "state": "directory"}}
    plays = [{"hosts": "etcd1", "gather_facts": False, "tasks": [place, {"quorum.etcd.backup_schedule": schedule}]}]
    written = cluster.play(plays, "--diff").changes[-1].result
    assert '"keep": 604800' in written["diff"]["after"]
    assert "the root password" not in str(written)
    assert not cluster.play(plays, "--check").changes
    # Members take turns, so another one may take the snapshot.
    cluster.hosts["etcd1"].run("systemctl start other-backup")
    eventually(lambda: cluster.hosts["etcd1"].run("ls /srv/regular || true").split(), "the archive of the log")
    gone = {name: schedule[name] for name in ("service", "config_dir")}
    cluster.play([{"hosts": "etcd1", "gather_facts": False, "tasks": [{"quorum.etcd.backup_schedule": gone}]}])
    assert not cluster.hosts["etcd1"].run("ls /srv/schedule; ls /etc/systemd/system | grep other || true")
