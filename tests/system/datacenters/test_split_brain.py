# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lost data center returns after the cluster has changed, and only one data center serves."""

from __future__ import annotations

import json
import re
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import APT, LAB, VERSION, Cluster, Host, Run, eventually, lab
from ansible_collections.quorum.etcd.tests.system.steps import FAILOVER, podman
from ansible_collections.quorum.etcd.tests.unit.support import peer_pki

STATUS = "quorum.etcd.status"
# The watcher checks every ten seconds.
STOP_LIMIT_SECONDS = 90.0
# The state of a unit whose start the check has refused.
FENCED = "failed"

pytestmark = pytest.mark.soak


class MakeSides(t.Protocol):
    def __call__(
        self, fra: int = 1, ams: int = 1, spares: int = 0, suite: str = "latest", **variables: t.Any
    ) -> Cluster:
        """Start the hosts of two data centers, with the hosts of ``fra`` first. Nothing is deployed."""


@pytest.fixture
def make_sides(request: pytest.FixtureRequest, tmp_path: Path) -> MakeSides:
    """Return a ``MakeSides`` function. Unlike with ``make_cluster``, the hosts are removed after each test."""

    def make(fra: int = 1, ams: int = 1, spares: int = 0, suite: str = "latest", **variables: t.Any) -> Cluster:
        hosts = lab([f"etcd{number + 1}" for number in range(fra + ams + spares)], suite)
        cluster = Cluster(hosts.__enter__(), fra + ams, tmp_path, variables)
        request.addfinalizer(lambda: hosts.__exit__(None, None, None))
        for number, member in enumerate(cluster.members.values()):
            member["etcd_datacenter"] = "fra" if number < fra else "ams"
        return cluster

    return make


def shell(host: Host, command: str) -> str:
    """Run a command without the host's network."""
    return podman(host, "exec", "sh", "-c", command).strip()


def state(host: Host) -> str:
    return shell(host, "systemctl is-active etcd || :")


def journal(host: Host) -> str:
    return shell(host, "journalctl --no-pager --boot --output=cat --unit=etcd --unit=etcd-fence | grep -v '^{' || :")


def waits_in_doubt(host: Host) -> bool:
    is_checking = shell(host, "systemctl show etcd --property=SubState --value") == "start-pre"
    return is_checking and bool(shell(host, "cat /run/etcd-fence.waiting 2>/dev/null || :"))


def power_on(host: Host) -> None:
    """Start a machine, and wait until fencing has made its decision, or is in doubt."""
    podman(host, "start")
    wait_for_decision(host)


def wait_for_decision(host: Host) -> None:
    show = "systemctl show etcd --property=MainPID,Job,InactiveExitTimestampMonotonic 2>/dev/null || :"

    def is_decided() -> bool:
        shown = dict(line.split("=", 1) for line in shell(host, show).splitlines())
        has_begun = shown.get("InactiveExitTimestampMonotonic", "0") != "0"
        return has_begun and (shown["MainPID"] != "0" or not shown["Job"] or waits_in_doubt(host))

    eventually(is_decided, f"{host} has started its member, or has decided not to")


def set_link(cluster: Cluster, hosts: t.Collection[Host], *, up: bool) -> None:
    """Connect hosts to all other hosts and the controller, or disconnect them."""
    outside = [host.address for host in cluster.hosts.values() if host not in hosts]
    outside.append(outside[0].rpartition(".")[0] + ".1")
    for host in hosts:
        shell(host, "; ".join(f"ip route {'del' if up else 'add'} blackhole {address}/32" for address in outside))


def fail_over(cluster: Cluster, *options: str) -> None:
    cluster.ansible_settings["ANSIBLE_TIMEOUT"] = "15"
    # The first test of this file checks the exit status.
    run = cluster.play(FAILOVER, *options, etcd_failover_to="ams", fails=None)
    assert not run.failures


def mentions_fencing(run: Run) -> bool:
    return bool(re.search(r"fenced|fencing", run.output, re.IGNORECASE))


def read_new_cluster_id(cluster: Cluster) -> str:
    """Return the ID that the cluster has after a failover to etcd2. Fencing names that ID when it stops a member."""
    return f"{cluster.etcdctl('member list', host='etcd2')[0]['header']['cluster_id']:x}"


def assert_stops(cluster: Cluster, host: Host) -> None:
    eventually(lambda: state(host) == "inactive", f"{host} stops", within=STOP_LIMIT_SECONDS)
    assert read_new_cluster_id(cluster) in journal(host)


def test_a_left_behind_member_is_fenced_after_a_failover_and_a_new_member(make_sides: MakeSides) -> None:
    cluster = make_sides(spares=1)
    cluster.site()
    lost = cluster.hosts["etcd1"]
    podman(lost, "kill")
    cluster.ansible_settings["ANSIBLE_TIMEOUT"] = "15"
    cluster.play(FAILOVER, "--limit=etcd1", etcd_failover_to="ams", fails=True)
    cluster.play(FAILOVER, etcd_failover_to="fra", fails=True)
    cluster.play(FAILOVER, "--check", etcd_failover_to="ams")
    assert "etcd1: not reached" in cluster.play(FAILOVER, etcd_failover_to="ams").output
    cluster.etcdctl("put who ams", host="etcd2")
    assert not cluster.play(FAILOVER, etcd_failover_to="ams").changes

    fra = cluster.members.pop("etcd1")
    cluster.add("etcd3", etcd_datacenter="ams")
    cluster.site()
    power_on(lost)
    assert state(lost) == FENCED
    assert read_new_cluster_id(cluster) in journal(lost)

    again = cluster.site()
    assert not again.changes
    assert "etcd_remove_members=etcd1" in again.output
    assert "etcd_remove_members=etcd1" in cluster.play(STATUS, "--limit=etcd3").output, "the new member knows it, too"
    refused = cluster.site(etcd_remove_members=["etcd2"], etcd_allow_downtime=True, fails=True)
    assert "[lost-members-unfenced]" in refused.messages

    cluster.members["etcd1"] = fra
    assert re.search(rf"etcd1: fenced.*{read_new_cluster_id(cluster)}", cluster.play(STATUS, fails=None).output)
    cluster.site()
    again = cluster.site()
    assert not again.changes
    assert not mentions_fencing(again)


def test_returning_members_of_the_lost_side_form_no_quorum(make_sides: MakeSides) -> None:
    """One member returns while the link is down, and waits for a quorum. The second member must not give it one."""
    cluster = make_sides(fra=3, spares=1, etcd_tls=True)
    cluster.site()
    first, second, third, standby, new = cluster.hosts.values()
    for host in (first, second, third):
        podman(host, "kill")
    fail_over(cluster)
    for host in (first, second, third):
        del cluster.members[host.name]
    cluster.add(new.name, etcd_datacenter="ams")
    cluster.site()
    shell(standby, f"ip route add blackhole {first.address}/32")
    power_on(first)
    assert state(first) == "activating", "silence stops nobody"
    power_on(second)
    assert state(second) == FENCED
    shell(standby, f"ip route del blackhole {first.address}/32")
    eventually(lambda: state(first) in ("inactive", "failed"), "the first member stops", within=STOP_LIMIT_SECONDS)
    cluster.etcdctl("put who ams", host=standby.name)


@pytest.mark.parametrize(
    ("kind", "suite"),
    [(peer_pki.PLAIN, "trixie"), (peer_pki.INTERMEDIATE, "latest"), (peer_pki.SEPARATE_CLIENT, "latest")],
)
def test_fencing_works_with_the_operators_certificates(
    make_sides: MakeSides, tmp_path: Path, kind: str, suite: str
) -> None:
    """The left-behind member keeps running, so that only a verified answer can stop it."""
    cluster = make_sides(suite=suite)
    ca = peer_pki.PeerCa(tmp_path, "company", kind)
    for name, host in cluster.hosts.items():
        files = ca.issue(name, host.address)
        settings: dict[str, t.Any] = {setting: f"/etc/own/{setting}" for setting in files}
        for setting, path in files.items():
            host.write(settings[setting], Path(path).read_text())
        cluster.members[name]["etcd_settings"] = {**settings, "listen-peer-urls": [f"https://{host.address}:2380"]}
    cluster.variables.pop("etcd_tls")
    cluster.site()
    assert not mentions_fencing(cluster.play(STATUS))
    lost = cluster.hosts["etcd1"]
    assert "https" in lost.server().environment["ETCD_LISTEN_PEER_URLS"]
    set_link(cluster, [lost], up=False)
    fail_over(cluster)
    set_link(cluster, [lost], up=True)
    assert_stops(cluster, lost)


def test_fencing_works_after_a_ca_rotation_without_the_lost_hosts(make_sides: MakeSides) -> None:
    cluster = make_sides(etcd_tls=True)
    cluster.site()
    lost, primary = cluster.hosts.values()
    set_link(cluster, [lost], up=False)
    fail_over(cluster)
    fra = cluster.members.pop("etcd1")
    rotation = cluster.site(etcd_tls_new_authority=True)
    (Path(cluster.variables["etcd_tls_dir"]) / "previous-ca.crt").unlink()
    cluster.site()
    set_link(cluster, [lost], up=True)
    assert_stops(cluster, lost)
    assert re.search(r"\bCA\b.*fencing.*etcd_remove_members", rotation.output)

    # The operator declares the member gone, but has not erased its data.
    podman(lost, "kill")
    cluster.site(etcd_remove_members=["etcd1"])
    again = cluster.site()
    assert not again.changes
    assert not mentions_fencing(again)
    assert primary.run(". /etc/etcd/etcd.env; grep -c BEGIN $ETCD_PEER_TRUSTED_CA_FILE").strip() == "1"
    power_on(lost)
    assert waits_in_doubt(lost)
    assert "cannot be identified" in journal(lost)

    cluster.members["etcd1"] = fra
    cluster.site()
    assert len(cluster.etcdctl("member list", host="etcd2")[0]["members"]) == 2


@pytest.mark.parametrize("tls", [False, True])
def test_an_unrelated_cluster_on_the_lost_machines_fences_no_member(
    make_sides: MakeSides, tmp_path: Path, tls: bool
) -> None:
    """The other cluster has the same member name and peer URL as the left-behind member."""
    cluster = make_sides(etcd_tls=tls)
    cluster.site()
    lost, primary = cluster.hosts.values()
    set_link(cluster, [lost], up=False)
    fail_over(cluster)
    del cluster.members["etcd1"]
    shell(lost, "systemctl stop etcd")
    set_link(cluster, [lost], up=True)
    subprocess.run([LAB / "reset", lost.address], check=True)
    Cluster({lost.name: lost}, 1, tmp_path / "other", {"etcd_tls": tls}).site()
    pid = primary.server().pid
    assert primary.run("/etc/etcd/away --fence; echo $?").strip() == "0"
    assert primary.server().pid == pid
    podman(primary, "kill")
    power_on(primary)
    eventually(lambda: state(primary) == "active", "the member starts", within=STOP_LIMIT_SECONDS)
    assert state(lost) == "active"
    # With TLS, the other cluster cannot be told from the left-behind member until the operator names that member.
    assert ("fencing is incomplete" in cluster.play(STATUS).output) == tls
    cluster.site(etcd_remove_members=["etcd1"])
    assert not mentions_fencing(cluster.play(STATUS))


def test_an_unknown_server_in_place_of_a_standby_makes_the_primary_wait(make_sides: MakeSides, tmp_path: Path) -> None:
    """The standby was never removed from the cluster, so the primary cannot rule out a failover."""
    cluster = make_sides(etcd_tls=True)
    cluster.site()
    primary, standby = cluster.hosts.values()
    del cluster.members["etcd2"]
    subprocess.run([LAB / "reset", standby.address], check=True)
    Cluster({standby.name: standby}, 1, tmp_path / "other", {"etcd_tls": True}).site()
    assert "etcd1: fencing is incomplete" in cluster.site("--check").output
    assert "etcd1: fencing is incomplete" in cluster.play(STATUS, fails=None).output
    eventually(lambda: "Fencing is incomplete" in journal(primary), "the watcher logs it", within=STOP_LIMIT_SECONDS)
    primary.run("systemctl restart etcd")
    assert state(primary) == "active"

    podman(primary, "kill")
    power_on(primary)
    assert waits_in_doubt(primary)
    assert "touch /run/etcd-fence.override" in journal(primary)
    assert "touch /run/etcd-fence.override" in cluster.play(STATUS, fails=None).output
    cluster.play("quorum.etcd.stop", etcd_stop=True)
    assert state(primary) in ("inactive", "failed")
    for _run in ("starts the member", "finds the start waiting"):
        assert "touch /run/etcd-fence.override" in cluster.site(etcd_start_timeout=10, fails=True).messages
        assert waits_in_doubt(primary)
    primary.run("touch /run/etcd-fence.override")
    eventually(lambda: state(primary) == "active", "the member starts by itself")
    cluster.site(etcd_remove_members=["etcd2"])
    assert not mentions_fencing(cluster.play(STATUS))


def test_only_a_run_completes_a_failed_failover(make_sides: MakeSides, tmp_path: Path) -> None:
    cluster = make_sides(ams=2)
    cluster.site()
    lost, intact, broken = cluster.hosts.values()
    podman(lost, "kill")
    drop_in = "/etc/systemd/system/etcd.service.d/broken.conf"
    broken.write(drop_in, "[Service]\nExecStartPre=/bin/false\n")
    broken.run("systemctl daemon-reload")
    cluster.ansible_settings["ANSIBLE_TIMEOUT"] = "15"
    cluster.play(FAILOVER, etcd_failover_to="ams", etcd_start_timeout=15, fails=True)
    eventually(lambda: waits_in_doubt(intact), "the watcher ends the start", within=STOP_LIMIT_SECONDS)
    (record,) = tmp_path.glob("**/backups/*/cluster.json")
    assert len(json.loads(record.read_text())["ids"]) == 2, "the controller knows the ID of the failed failover"

    broken.run(f"rm {drop_in} && sync")
    podman(broken, "kill")
    power_on(broken)
    assert waits_in_doubt(broken)
    assert "restore is pending" in journal(broken)
    assert waits_in_doubt(intact)

    fail_over(cluster)
    cluster.etcdctl("put who ams", host=intact.name)
    power_on(lost)
    assert state(lost) == FENCED


def test_a_broken_watcher_is_reported_and_repaired(make_sides: MakeSides) -> None:
    cluster = make_sides()
    cluster.site()
    host, before = cluster.hosts["etcd1"], cluster.servers()
    host.run("systemctl stop etcd-fence")
    assert re.search(r"etcd1: .*etcd-fence\.service .*quorum\.etcd\.site", cluster.play(STATUS).output)
    assert "etcd-fence.service: missing → running" in cluster.site("--check").output
    assert host.run("systemctl is-active etcd-fence || :").strip() == "inactive"
    cluster.site()
    assert host.run("systemctl is-active etcd-fence").strip() == "active"
    assert not cluster.site().changes

    host.run("chmod -x /etc/etcd/away; systemctl restart etcd-fence")
    assert "fencing-stopped" in cluster.play(STATUS, etcd_status_fail=True, fails=True).messages
    cluster.site()
    eventually(lambda: not mentions_fencing(cluster.play(STATUS)), "systemd restarts the watcher")
    assert cluster.servers() == before


def test_a_left_behind_member_stays_fenced_after_a_failed_spawn_of_the_check(make_sides: MakeSides) -> None:
    cluster = make_sides()
    cluster.site()
    lost = cluster.hosts["etcd1"]
    lost.run("mv /var/lib/etcd /var/lib/unmounted && sync")
    podman(lost, "kill")
    fail_over(cluster)
    podman(lost, "start")
    eventually(lambda: "NAMESPACE" in journal(lost), "systemd cannot run the check")
    shell(lost, "mv /var/lib/unmounted /var/lib/etcd")
    eventually(lambda: state(lost) == FENCED, "systemd stops retrying", within=STOP_LIMIT_SECONDS)
    assert journal(lost).count("etcd is not started, because") == 1
    assert shell(lost, "systemctl show etcd --property=ExecMainPID --value") == "0"


def test_the_watcher_stops_a_left_behind_member_whose_start_check_has_failed(make_sides: MakeSides) -> None:
    cluster = make_sides()
    cluster.site()
    lost = cluster.hosts["etcd1"]
    lost.run("""sed -i '2i [ "$2" = --watch ] || exit 1' /etc/etcd/away""")
    podman(lost, "kill")
    fail_over(cluster)
    podman(lost, "start")
    eventually(lambda: read_new_cluster_id(cluster) in journal(lost), "the watcher finds the new cluster")
    assert_stops(cluster, lost)


def test_dns_that_hangs_does_not_delay_a_start(make_sides: MakeSides) -> None:
    cluster = make_sides()
    for name, member in cluster.members.items():
        member["etcd_address"] = name
    cluster.site()
    host = cluster.hosts["etcd1"]
    silent = (
        "import socket, time; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('127.0.0.53', 53)); time.sleep(3600)"
    )
    host.run(f"systemd-run --quiet python3 -c {json.dumps(silent)}")
    eventually(lambda: "127.0.0.53:53" in host.run("ss -uln"), "the silent name server listens")
    # With these options, a lookup takes longer than the harness waits for a command.
    host.write("/etc/resolv.conf", 3 * "nameserver 127.0.0.53\n" + "options timeout:30 attempts:5\n")
    host.write("/etc/hosts", f"127.0.0.1 localhost\n{host.address} etcd1\n")
    host.run("/etc/etcd/away --fence")
    host.write("/etc/resolv.conf", "nameserver 127.0.0.54\n")
    assert re.search(r"http://etcd2:2380.*resolved", cluster.play(STATUS, fails=None).output)


def test_a_switchover_is_refused_before_etcd_3_6_4(make_sides: MakeSides) -> None:
    subprocess.run([LAB / "build-release", "3.6.3"], check=True)
    cluster = make_sides(etcd_version="3.6.3")
    assert "3.6.4" in cluster.site().output, "the warning names the release that is needed"
    refused = cluster.play("quorum.etcd.switchover", etcd_switchover_to="ams", fails=True)
    assert "[datacenter-not-ready]" in refused.messages
    cluster.variables["etcd_version"] = VERSION
    cluster.site()
    cluster.play("quorum.etcd.switchover", etcd_switchover_to="ams")


def test_fapolicyd_would_let_fencing_run(make_sides: MakeSides) -> None:
    """The daemon itself is not started, because test hosts share a kernel. Its own tool classifies the files."""
    cluster = make_sides(suite="trixie")
    cluster.site()
    host = cluster.hosts["etcd1"]
    host.run(f"systemctl mask fapolicyd; {APT} fapolicyd")
    rules = host.run(
        "cat /usr/share/fapolicyd/sample-rules/*-languages.rules /usr/share/fapolicyd/sample-rules/*-shell.rules"
    )
    script, tool = (host.run(f"fapolicyd-cli --ftype {path}").strip() for path in ("/etc/etcd/away", "/opt/etcd/*.pyz"))
    assert f"allow perm=any all : ftype={script}" in rules
    assert tool == "application/zip"
    assert tool not in rules
