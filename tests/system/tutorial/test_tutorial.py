# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow ``docs/guides/tutorial.md`` on fresh machines, with its own commands, and check the effect of each step.

The tests continue each other's work, so they only pass together and in this order.
"""

from __future__ import annotations

import dataclasses
import json
import re
import shlex
import socket
import ssl
import subprocess
import typing as t
import warnings
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.backups.s3_server import S3Server, install_seaweedfs
from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    VERSION,
    Cluster,
    Host,
    HostCommandError,
    MakeCluster,
    eventually,
)
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks, page
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import (
    S3_SECRET_KEY,
    Reader,
    create_login,
    prepare_reader,
)
from ansible_collections.quorum.etcd.tests.system.tutorial.samples import extract_sample
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Command, Task
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import Walkthrough, create_short_directory

pytestmark = pytest.mark.soak

PROJECT, DESCRIPTION, CREATION, APPLICATION, METRICS, BACKUP, DRILL, SHARING = range(2, 10)
CLIENT_PORT, PEER_PORT = 2379, 2380
CA_DIRECTORY = ".etcd/pki/etcd"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return three fresh machines, etcd4 for the S3 server, and three machines for a recovery."""
    return make_cluster(spares=4, rolled_out=False)


@pytest.fixture(scope="module")
def machines(cluster: Cluster) -> list[Host]:
    return [cluster.host(member) for member in cluster.members]


@pytest.fixture(scope="module")
def walkthrough(cluster: Cluster, machines: list[Host]) -> t.Iterator[Walkthrough]:
    """Follow the tutorial until the cluster runs, and compare the summary with the page."""
    s3 = S3Server(cluster.hosts["etcd4"], install_seaweedfs())
    with create_short_directory() as directory:
        walkthrough = Walkthrough(prepare_reader(machines, s3, directory), machines)
        walkthrough.reader.follow(PROJECT)
        walkthrough.reader.follow(DESCRIPTION)
        (create,) = page.read_steps()[CREATION]
        sample = extract_sample(walkthrough.run(create))
        walkthrough.check_samples(Task(page.PAGE, f"{CREATION}. Create the cluster"), [sample])
        yield walkthrough


@pytest.fixture(scope="module")
def reader(walkthrough: Walkthrough) -> Reader:
    return walkthrough.reader


@pytest.fixture(scope="module")
def vault(reader: Reader) -> dict[str, t.Any]:
    return dict(yaml.safe_load(reader.run("ansible-vault view group_vars/all/vault.yml 2>/dev/null")))


def run_etcdctl_as_application(machine: Host, arguments: str) -> str:
    files = "--cacert ca.crt --cert client.crt --key client.key"
    etcdctl = f"/opt/etcd/{VERSION}/etcdctl --endpoints https://{machine.address}:{CLIENT_PORT} {files}"
    return machine.run(f"cd /etc/app/etcd && sudo -u app {etcdctl} {arguments}")


def offer_tls(machine: Host, port: int, version: ssl.TLSVersion, suite: str) -> str:
    """Offer one TLS version and one cipher suite to a member, and return the reason of the resulting error.

    The client trusts no CA, so the reason is ``CERTIFICATE_VERIFY_FAILED`` if the member accepts the offer.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.set_ciphers(f"{suite}:@SECLEVEL=0")
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # for the old versions
        context.minimum_version = context.maximum_version = version
    connection = socket.create_connection((machine.address, port), timeout=60)
    with connection, pytest.raises(ssl.SSLError) as raised:
        context.wrap_socket(connection, server_hostname=machine.address).close()
    return raised.value.reason


def read_cluster_records(project: Path) -> dict[Path, str]:
    return {path: path.read_text() for path in project.glob(".etcd/**/cluster.json")}


def test_no_step_is_left_out() -> None:
    assert list(page.read_steps()) == list(range(page.VALUES_STEP, SHARING + 1))


def test_the_page_shows_the_summary_of_the_first_run(walkthrough: Walkthrough) -> None:
    assert not walkthrough.problems, "\n\n".join(walkthrough.problems)


@pytest.mark.usefixtures("reader")
def test_the_members_run_with_compaction_and_the_values_for_an_audit(machines: list[Host]) -> None:
    expected = {
        "ETCD_AUTO_COMPACTION_RETENTION": "1h",
        "ETCD_AUTO_TLS": "false",
        "ETCD_CLIENT_CERT_AUTH": "true",
        "ETCD_PEER_AUTO_TLS": "false",
        "ETCD_PEER_CLIENT_CERT_AUTH": "true",
        "ETCD_TLS_MIN_VERSION": "TLS1.2",
    }
    for machine in machines:
        environment = machine.server().environment
        assert {name: environment.get(name) for name in expected} == expected


@pytest.mark.usefixtures("reader")
@pytest.mark.parametrize(
    ("version", "suite", "expected"),
    [
        (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES128-GCM-SHA256", "CERTIFICATE_VERIFY_FAILED"),
        (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES128-SHA", "SSLV3_ALERT_HANDSHAKE_FAILURE"),
        (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES256-SHA", "SSLV3_ALERT_HANDSHAKE_FAILURE"),
        (ssl.TLSVersion.TLSv1_1, "ALL", "TLSV1_ALERT_PROTOCOL_VERSION"),
        (ssl.TLSVersion.TLSv1, "ALL", "TLSV1_ALERT_PROTOCOL_VERSION"),
    ],
    ids=["gcm", "aes128-cbc", "aes256-cbc", "tls1.1", "tls1.0"],
)
def test_the_members_reject_cbc_and_old_tls_versions(
    machines: list[Host], version: ssl.TLSVersion, suite: str, expected: str
) -> None:
    reasons = {offer_tls(machine, port, version, suite) for machine in machines for port in (CLIENT_PORT, PEER_PORT)}
    assert reasons == {expected}


def test_a_run_without_changes_runs_one_module_on_each_host(reader: Reader, tmp_path: Path) -> None:
    record = f"RECORD_FILE={tmp_path}/results ANSIBLE_CALLBACKS_ENABLED=record ANSIBLE_CALLBACK_PLUGINS={LAB}/callbacks"
    cluster_records = read_cluster_records(reader.project)
    output = reader.run(f"{record} ansible-playbook -i inventory.yml -vvv quorum.etcd.site")
    results = map(json.loads, (tmp_path / "results").read_text().splitlines())
    assert "cluster etcd: nothing to do" in output
    assert read_cluster_records(reader.project) == cluster_records
    assert sorted(result["host"] for result in results if result["remote"]) == ["etcd1", "etcd2", "etcd3"]
    assert re.findall(r"(?m)^Using module file .*/(\w+)\.py$", output) == ["server_info"] * 3


def test_the_application_can_only_use_its_prefix(reader: Reader, machines: list[Host]) -> None:
    assert "permission denied" in reader.follow(APPLICATION)
    assert run_etcdctl_as_application(machines[0], "get /app/greeting --print-value-only") == "hello\n"
    for forbidden in ("get /other/greeting", "del /application", "user list"):
        with pytest.raises(HostCommandError, match="permission denied"):
            run_etcdctl_as_application(machines[0], forbidden)


def test_prometheus_scrapes_all_members(reader: Reader, machines: list[Host]) -> None:
    assert "etcd_server_has_leader 1" in reader.follow(METRICS)

    # Debian 12's Prometheus is too old for scrape_config_files, so the file serves as the whole configuration.
    monitor = machines[1]
    monitor.write("/etc/default/prometheus", 'ARGS="--config.file=/etc/prometheus/etcd/scrape.yml"\n')
    monitor.run(f"{APT} -o Dpkg::Options::=--force-confold prometheus && systemctl start prometheus")
    query = "curl --silent --fail 127.0.0.1:9090/api/v1/query?query=etcd_server_has_leader"

    def list_scraped_members() -> set[str]:
        answer = monitor.run(query, check=False)  # empty while Prometheus starts
        return {sample["metric"]["instance"] for sample in json.loads(answer)["data"]["result"]} if answer else set()

    eventually(lambda: list_scraped_members() == {"etcd1", "etcd2", "etcd3"}, "Prometheus has scraped all members")
    monitor.run("systemctl stop prometheus")


def test_the_bucket_has_the_snapshot(reader: Reader, machines: list[Host], vault: dict[str, t.Any]) -> None:
    output = reader.follow(BACKUP)
    assert "backup:" in output
    assert "stored in a repository outside the hosts:" in output
    reader.run("ansible-playbook -i inventory.yml quorum.etcd.status -e etcd_status_fail=true")

    (snapshot,) = reader.project.glob(".etcd/backups/etcd/*.db")
    variables = "".join(f"export {name}={shlex.quote(value)}\n" for name, value in vault["vault_restic"].items())
    entries = json.loads(machines[0].run("sh", given=f"{variables}restic --no-cache --no-lock snapshots --json"))
    assert snapshot.name in {Path(path).name for entry in entries for path in entry["paths"]}


def test_the_drill_restores_the_key_and_leaves_production_alone(reader: Reader, machines: list[Host]) -> None:
    restore, read, destroy = page.read_steps()[DRILL]
    servers = [machine.server() for machine in machines]
    records = read_cluster_records(reader.project)

    reader.run(restore)
    run_etcdctl_as_application(machines[0], "put /app/greeting changed-in-production")
    assert '"hello"' in reader.run(read)
    reader.run(destroy)

    assert machines[2].run("pgrep --exact --count etcd") == "1\n"
    assert machines[2].run("find /var/lib -maxdepth 1 -name 'etcd-drill*'") == ""
    assert [machine.server() for machine in machines] == servers
    assert run_etcdctl_as_application(machines[0], "get /app/greeting --print-value-only") == "changed-in-production\n"
    assert read_cluster_records(reader.project).items() >= records.items(), "the drill only adds its own records"
    for machine in machines:
        assert machine.run("systemctl is-active etcd-backup.timer etcd-backup-log") == "active\nactive\n"
        assert VERSION in machine.run("etcdctl version")


def test_a_run_from_the_clone_changes_nothing(reader: Reader) -> None:
    commit, clone = page.read_steps()[SHARING]
    reader.run(commit)
    recap = re.findall(r"(?m)^(\w+) +: ok=\d+ +changed=(\d+)", reader.run(clone))
    assert recap == [("etcd1", "0"), ("etcd2", "0"), ("etcd3", "0")]
    assert reader.run("git status --short; git -C ../etcd-clone status --short") == ""


def test_git_has_no_secret_in_clear_text(reader: Reader, vault: dict[str, t.Any]) -> None:
    names = subprocess.check_output(["git", "ls-files"], cwd=reader.project, text=True).splitlines()
    committed = {name: (reader.project / name).read_bytes() for name in names}
    vault_password = Path(reader.environment["HOME"], ".etcd-vault-password").read_text().strip()
    secrets = (vault_password, vault["vault_root_password"], vault["vault_restic"]["RESTIC_PASSWORD"], S3_SECRET_KEY)

    assert [name for name, content in committed.items() if any(secret.encode() in content for secret in secrets)] == []
    assert [name for name, content in committed.items() if re.search(rb"(?m)^-+BEGIN .*PRIVATE KEY", content)] == []
    assert [name for name in committed if name.endswith(".db")] == []
    encrypted = {name for name, content in committed.items() if content.startswith(b"$ANSIBLE_VAULT;")}
    assert encrypted == {"group_vars/all/vault.yml", f"{CA_DIRECTORY}/ca.key", f"{CA_DIRECTORY}/peer-ca.key"}


def test_the_cluster_is_recovered_from_the_project_and_the_bucket(
    cluster: Cluster, reader: Reader, machines: list[Host]
) -> None:
    new_machines = [cluster.hosts[name] for name in ("etcd5", "etcd6", "etcd7")]
    reader.run("git clone . ../etcd-recovery")
    recovery = dataclasses.replace(reader, project=reader.project.with_name("etcd-recovery"))
    inventory = recovery.project / "inventory.yml"
    for old, new in zip(machines, new_machines):
        old.run("systemctl stop etcd")
        create_login(new)
        inventory.write_text(inventory.read_text().replace(f"{old.address}}}", f"{new.address}}}"))

    for step in common_tasks.RECOVER_FROM_TOTAL_LOSS.read_steps():
        assert isinstance(step, Command)
        recovery.run(step.line)
    run_etcdctl_as_application(new_machines[0], "put /app/recovered yes")
    assert run_etcdctl_as_application(new_machines[0], "get /app/greeting --keys-only").split() == ["/app/greeting"]

    for old in machines:
        old.run("systemctl start --no-block etcd")
    eventually(lambda: machines[0].run("etcdctl endpoint health && echo up", check=False), "the old cluster serves")
    assert "[previous-cluster-running]" in recovery.run("ansible-playbook -i inventory.yml quorum.etcd.status")
