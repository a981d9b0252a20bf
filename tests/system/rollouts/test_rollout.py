# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A running cluster is changed one member at a time, while a client writes."""

from __future__ import annotations

import json
import re
import urllib.request

import pytest

from ansible_collections.quorum.etcd.tests.system.firmware import need_reboot, power
from ansible_collections.quorum.etcd.tests.system.harness import (
    BAD_SETTINGS,
    Cluster,
    HostCommandError,
    MakeCluster,
    Run,
    Writer,
    restarted,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6

OLD, NEW = EARLIER_ETCD_3_6, ETCD_3_6
PROXY = "http://192.0.2.1:3128"  # nothing answers there


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster on machines whose environment sets an HTTP proxy."""
    made = make_cluster(rolled_out=False, etcd_version=OLD)
    for host in made.hosts.values():
        default = " ".join(f"{name}={PROXY}" for name in ("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"))
        host.write("/etc/systemd/system.conf.d/proxy.conf", f"[Manager]\nDefaultEnvironment={default}\n")
        host.run("systemctl daemon-reexec")
    made.site()
    return made


def configuration(cluster: Cluster) -> dict[str, str]:
    """Return the file listing and the environment files of each member's configuration directory."""
    return {
        host: cluster.hosts[host].run("stat --format='%A %U %N' /etc/etcd/*; cat /etc/etcd/*.env")
        for host in cluster.members
    }


def refusal_codes(run: Run) -> set[str]:
    return {refusal["code"] for failure in run.failures for refusal in failure.result.get("refusals", ())}


def raise_nospace_alarm(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    alarm = {"action": "ACTIVATE", "memberID": str(cluster.state()["etcd1"].id), "alarm": "NOSPACE"}
    request = urllib.request.Request(f"http://{host.address}:2379/v3/maintenance/alarm", json.dumps(alarm).encode())
    with urllib.request.urlopen(request, timeout=30):
        pass
    with pytest.raises(HostCommandError, match="database space exceeded"):
        cluster.etcdctl("put key value")


def test_members_are_reached_past_the_proxy_of_the_machine(cluster: Cluster) -> None:
    health = "/etc/etcd/release/etcdctl endpoint health --cluster 2>&1"
    found = cluster.hosts["etcd1"].run(f"export HTTPS_PROXY={PROXY}; . /etc/etcd/etcdctl.env; {health}")
    assert found.count(" is healthy: ") == 3


def test_members_restart_one_at_a_time_and_the_leader_last(cluster: Cluster, writer: Writer) -> None:
    leader, state, before = cluster.leader, cluster.state(), cluster.servers()
    cluster.variables.update(etcd_version=NEW, etcd_settings={"snapshot-count": 20000})
    run = cluster.site()
    after = cluster.servers()
    assert restarted(before, after)[2] == leader
    for key in ("release", "ETCD_SNAPSHOT_COUNT"):
        assert run.output.count(f"    {key}: ") == 1, "the plan names a change of all members once"
    assert any(action.startswith("transfer leadership to ") for action in run.changes[-1].result["actions"])
    assert {name: one.id for name, one in cluster.state().items()} == {name: one.id for name, one in state.items()}
    for server in after.values():
        assert server.environment["ETCD_SNAPSHOT_COUNT"] == "20000"
        assert server.executable == f"/opt/etcd/{NEW}/etcd"


def test_a_setting_that_etcd_exits_on_is_rolled_back(cluster: Cluster, writer: Writer) -> None:
    followers, before = cluster.followers, cluster.servers()
    files = configuration(cluster)
    run = cluster.site(fails=True, etcd_settings=BAD_SETTINGS)
    assert len(run.failed_on) == 1
    assert run.failed_on[0] in followers
    assert run.rolled_back
    assert "missing key data" in run.messages, "the error that etcd logged"
    after = cluster.servers()
    assert restarted(before, after) == run.failed_on
    running = {host: (server.executable, server.environment) for host, server in before.items()}
    assert {host: (server.executable, server.environment) for host, server in after.items()} == running
    assert configuration(cluster) == files


def test_usage_shows_the_largest_prefix(cluster: Cluster) -> None:
    cluster.etcdctl(*(f"put /large/{name} {'x' * 20_000}" for name in ("first", "second")))
    run = cluster.play("quorum.etcd.usage")
    assert "/large/" in run.output
    assert not run.changes


def test_defragment_lets_the_cluster_write_again(cluster: Cluster) -> None:
    raise_nospace_alarm(cluster)
    cluster.play("quorum.etcd.defragment")
    assert "alarms" not in cluster.etcdctl("alarm list")[0]
    cluster.etcdctl("put key value")


def test_stop_affects_only_the_selected_member_and_keeps_the_quorum(cluster: Cluster) -> None:
    first, other = cluster.followers
    host, before = cluster.hosts[first], cluster.servers()
    cluster.play("quorum.etcd.stop", f"--limit={host.name}")
    assert host.run("systemctl is-active etcd", check=False) == "inactive\n"
    refused = cluster.play("quorum.etcd.stop", f"--limit={other}", fails=True)
    assert "-e etcd_stop=true" in refused.messages
    host.run("systemctl start etcd")
    assert restarted(before, cluster.servers()) == [host.name]


def test_reboot_affects_only_the_machine_that_needs_a_reboot(cluster: Cluster, writer: Writer) -> None:
    host, before = cluster.hosts[cluster.leader], cluster.servers()
    need_reboot(cluster, host.name)
    with power(host) as firmware:
        try:
            boot_id = host.run("cat /proc/sys/kernel/random/boot_id")
            cluster.play("quorum.etcd.reboot")
        finally:
            firmware.terminate()
    assert host.run("cat /proc/sys/kernel/random/boot_id") != boot_id
    assert [name for name, server in cluster.servers().items() if server != before[name]] == [host.name]


def test_a_member_that_could_not_start_again_keeps_running(cluster: Cluster) -> None:
    before, drop_in = cluster.servers(), "/etc/systemd/system/etcd.service.d/own.conf"
    for host in cluster.hosts.values():
        host.write(drop_in, "[Service]\nEnvironmentFile=/etc/default/removed\n")
        host.run("chmod 400 /var/lib/etcd/member/snap/db")
    run = cluster.site(fails=True, etcd_settings={"snapshot-count": 30000})
    assert refusal_codes(run) == {"unit-cannot-start", "data-files-unusable"}
    assert "REFUSED" in run.output, "the hosts that only stop after a refusal are no failures"
    assert drop_in in run.messages
    assert "/var/lib/etcd/member/snap/db" in run.messages
    assert restarted(before, cluster.servers()) == []
    for host in cluster.hosts.values():
        host.run(f"rm {drop_in}; systemctl daemon-reload; chmod 600 /var/lib/etcd/member/snap/db")


@pytest.mark.soak
def test_a_wrong_prediction_of_a_failed_start_can_be_skipped(cluster: Cluster) -> None:
    name, before = cluster.followers[0], cluster.servers()
    host, drop_in = cluster.hosts[name], "/etc/systemd/system/etcd.service.d/own.conf"
    # The file exists only while the unit starts, and only an indirect dependency creates the file.
    host.write(drop_in, "[Unit]\nAssertPathExists=/srv/ready\n[Service]\nExecStartPost=+/bin/rm /srv/ready\n")
    host.write(
        "/etc/systemd/system/ready.service",
        "[Unit]\nBefore=etcd.service\n[Service]\nType=oneshot\nExecStart=/bin/touch /srv/ready\n"
        "[Install]\nWantedBy=ready.target\n",
    )
    host.write("/etc/systemd/system/ready.target", "[Unit]\nStopWhenUnneeded=yes\n[Install]\nWantedBy=etcd.service\n")
    host.run("systemctl enable ready.service ready.target")
    code, settings = "unit-cannot-start", {"snapshot-count": 40000}

    def restart(*options: str, fails: bool = False) -> Run:
        return cluster.site(f"--limit={name}", *options, fails=fails, etcd_settings=settings)

    for refused in (restart(fails=True), cluster.play("quorum.etcd.reboot", fails=True, etcd_reboot=name)):
        assert [refusal["code"] for refusal in refused.failures[-1].result["refusals"]] == [code]
        assert f"etcd_skip_start_checks={code}" in refused.messages
    assert "data-files-unusable" in restart("-e", "etcd_skip_start_checks=data-files-unusable", fails=True).messages
    assert f"--skip-start-checks {code}" in host.run("! etcd-away 2>&1")
    assert restarted(before, cluster.servers()) == []

    assert code in restart("-e", f"etcd_skip_start_checks=binary-unusable,{code}").output
    assert restarted(before, cluster.servers()) == [name]
    host.run("! etcd-away")  # the host has not stored the variable
    assert code in host.run(f"etcd-away --skip-start-checks {code} 2>&1 && etcd-away --back")
    with power(host) as firmware:
        try:
            assert code in cluster.play("quorum.etcd.reboot", etcd_reboot=name, etcd_skip_start_checks=code).output
        finally:
            firmware.terminate()
    host.run(f"rm {drop_in}; systemctl disable ready.service ready.target")
    cluster.site()


@pytest.mark.soak
def test_a_restart_repairs_a_masked_unit_and_the_owner_of_the_data(cluster: Cluster, writer: Writer) -> None:
    host = cluster.hosts[cluster.followers[0]]
    host.run("chown root /var/lib/etcd/member/snap/db")
    assert "/var/lib/etcd/member/snap/db" in host.run("etcd-away 2>&1 || true")
    host.run("ln -sf /dev/null /etc/systemd/system/etcd.service")
    assert "systemctl unmask" in host.run("etcd-away 2>&1 || true")
    cluster.site(etcd_settings={"snapshot-count": 30000})
    host.run("etcd-away && etcd-away --back")


@pytest.mark.soak
def test_a_member_with_a_deleted_wal_is_replaced_instead_of_restarted(cluster: Cluster, writer: Writer) -> None:
    name, before = cluster.followers[0], cluster.servers()
    cluster.hosts[name].run("cd /var/lib/etcd/member; cp -a wal copy; rm wal/*.wal; mv copy/*.wal wal; rm -r copy")
    refusal = cluster.hosts[name].run("etcd-away 2>&1 || true")
    assert f"etcd_replace_members={name}" in refusal
    assert restarted(before, cluster.servers()) == []
    (move_aside,) = re.findall(r"`(mv .*?)`", refusal)
    cluster.hosts[name].run(f"systemctl stop etcd; {move_aside}")
    cluster.site(etcd_replace_members=name)
    cluster.hosts[name].run("etcd-away && etcd-away --back")


@pytest.mark.soak
def test_no_member_changes_if_a_host_has_no_space_for_the_release(cluster: Cluster, writer: Writer) -> None:
    before, last = cluster.servers(), cluster.leader
    host = cluster.host(last)
    host.run("mkdir -p /srv/etcd; mount -t tmpfs -o size=40m,mode=0755 none /srv/etcd")
    run = cluster.site(fails=True, etcd_release_dir="/srv/etcd")
    host.run("umount /srv/etcd")
    assert run.failed_on == [last]
    assert re.search(r"/srv/etcd .* MB", run.messages)
    assert "etcd_release_dir" in run.messages
    assert cluster.servers() == before


@pytest.mark.soak
def test_the_tag_install_installs_a_release_without_a_restart(cluster: Cluster) -> None:
    before = cluster.servers()
    run = cluster.site("--tags=install", etcd_release_dir="/srv/beforehand")
    assert sorted(one.host for one in run.changes) == list(cluster.members)
    assert cluster.servers() == before
    run = cluster.site("--check", etcd_release_dir="/srv/beforehand")
    assert "Unpack the release" not in run.output


def test_a_run_with_nothing_to_do_is_one_remote_task_per_host(cluster: Cluster) -> None:
    """If no version is set, a newer etcd release that the collection knows causes no change either."""
    run = cluster.site(etcd_version="")
    assert not run.changes
    assert [len(run.remote_tasks(host)) for host in cluster.members] == [1, 1, 1]


def test_the_unit_is_hardened(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    expected = {
        "User": "etcd",
        "Restart": "on-failure",
        "NoNewPrivileges": "yes",
        "ProtectSystem": "strict",
        "ProtectHome": "yes",
        "PrivateTmp": "yes",
        "LimitNOFILE": "65536",
        "ReadWritePaths": "/var/lib/etcd",
        "UnitFileState": "enabled",
    }
    shown = host.run(f"systemctl show etcd --property={','.join(expected)}")
    assert dict(line.split("=", 1) for line in shown.splitlines()) == expected
    pid = host.server().pid
    assert host.run(f"ps -o user= -p {pid}; grep CapEff /proc/{pid}/status").split() == [
        *("etcd", "CapEff:", "0000000000000000")
    ]


@pytest.mark.soak
def test_a_raised_quota_lets_the_cluster_write_again(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    raise_nospace_alarm(cluster)
    assert re.search(r"NOSPACE.* 3 of 3", cluster.play("quorum.etcd.status").output)
    settings = {"quota-backend-bytes": 4 * 2**30, "memory-mlock": True}
    cluster.site(etcd_settings=settings)
    before = cluster.servers()
    # Write more than the 8 MiB that systemd lets a service lock by default.
    host.run("for number in $(seq 12); do head -c 1000000 /dev/zero | tr '\\0' x | etcdctl put large-$number; done")
    assert cluster.servers() == before
    assert not cluster.site(etcd_settings=settings).changes


@pytest.mark.soak
def test_all_clusters_are_stopped_only_once_that_is_confirmed(cluster: Cluster) -> None:
    leader, before = cluster.leader, cluster.servers()
    first_host = cluster.inventory["etcd"]["hosts"]["etcd1"]
    first_host["etcd_stop"] = True  # One host does not confirm for the others.
    refused = cluster.play("quorum.etcd.stop", fails=True)
    del first_host["etcd_stop"]
    assert not refused.changes
    assert "etcd1, etcd2, etcd3" in refused.messages
    assert "-e etcd_stop=true" in refused.messages
    assert len(cluster.play("quorum.etcd.stop", "--check").changes) == 3
    assert cluster.servers() == before
    stopped = [one.host for one in cluster.play("quorum.etcd.stop", etcd_stop="true").changes]
    assert (len(stopped), stopped[-1]) == (3, leader), "a leader that stops first waits for a successor"
    assert {change.host for change in cluster.site().changes} == set(cluster.members)
