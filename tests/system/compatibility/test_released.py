# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""This version manages clusters that released versions have created, with their inventories unchanged."""

from __future__ import annotations

import copy
import functools
import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.installer import VERSION
from ansible_collections.quorum.etcd.tests.system.compatibility.hand_over import create, hand_over
from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Cluster, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.system.steps import mark_point_in_time
from ansible_collections.quorum.etcd.tests.tools.released import RELEASES, checkout

FIRST, LAST = RELEASES[0], RELEASES[-1]
WITH_TLS = "e87c250"
WITH_WAL_ARCHIVES = "36571ff"
WITH_OWNERSHIP = "84f0d71"
WITH_FENCING = "3b8250f9"
WITH_ORDERED_IDS = "31ba77ca"
WITH_LINEAGE = "8ff112c4"
WITH_PROOFS_OF_STORAGE = "928bb7e6"
WITH_HOST_TOOL_6 = "03d880a8"
WITH_LEFT_BEHIND_MEMBERS = "3e607b62"
DOMAIN = "one.test"
RUNNER = """#!/bin/sh
exec /bin/sh -c "$(sed -n "s/^$2: *//p" Procfile)"
"""
# Repeats the check that the unit would run if etcd started now. Only the program of an earlier release may fail, and
# only if it is replaced while it starts, because Python opens that zipapp again for each import.
REPEATED_FENCING_CHECKS = """
until [ -e /run/done ]; do
  inode=$(stat --format=%i /etc/etcd/away) || exit 1
  if grep --quiet -e --once /etc/etcd/away; then
    /etc/etcd/away --fence --once || exit 1
  else
    /etc/etcd/away --fence || [ "$(stat --format=%i /etc/etcd/away)" != "$inode" ] || exit 1
  fi
  sleep 0.5
done
rm /run/done
"""
# Replaces the host tool ten times a second with a copy whose entries are at other positions, and with the original.
REPEATED_REPLACEMENTS = """
import io, os, time, zipfile

path = "/opt/etcd/quorum-etcd.pyz"
original, copy = open(path, "rb").read(), io.BytesIO()
with zipfile.ZipFile(io.BytesIO(original)) as source, zipfile.ZipFile(copy, "w") as target:
    for name in source.namelist():
        target.writestr(name, source.read(name))
for content in [copy.getvalue(), original] * 50:
    with open(f"{path}.new", "wb") as stream:
        stream.write(content)
    os.replace(f"{path}.new", path)
    time.sleep(0.1)
"""

pytestmark = pytest.mark.independent


def each_release(since: str = FIRST, *, formats: t.Collection[str] = ()) -> pytest.MarkDecorator:
    """Run a test with each release, and leave most releases between the oldest and the newest to the rotation.

    :param formats: the releases that have introduced a stored format which the test reads. They stay in the gate.
    """
    in_gate = {since, *formats, LAST}
    releases = RELEASES[RELEASES.index(since) :]
    cases = [pytest.param(release, marks=() if release in in_gate else pytest.mark.rotation) for release in releases]
    return pytest.mark.parametrize("release", cases)


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(spares=1, rolled_out=False)


@pytest.fixture(autouse=True)
def _blank_hosts(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[None]:
    """Give each test its own cluster and inventory."""
    monkeypatch.setattr(cluster, "inventory", copy.deepcopy(cluster.inventory))
    yield
    cluster.reset()


def archived_spans(cluster: Cluster) -> list[dict[str, t.Any]]:
    """Return the periods that can be restored from the WAL archive of the first member."""
    info = {"quorum.etcd.snapshot_info": {"cluster": "etcd"}}
    run = cluster.play([{"hosts": "etcd1", "gather_facts": False, "tasks": [info]}])
    return t.cast("list[dict[str, t.Any]]", run.results[-1].result["moments"])


@pytest.mark.parametrize(
    "release", [FIRST, pytest.param(WITH_TLS, marks=[pytest.mark.soak, pytest.mark.rotation]), LAST]
)
def test_a_static_cluster_is_taken_over_without_a_restart(cluster: Cluster, release: str) -> None:
    create(cluster, release)
    cluster.etcdctl("put color green")
    hand_over(cluster)
    assert cluster.etcdctl("get color")[0]["count"] == 1


@pytest.mark.soak
@each_release()
def test_a_discovered_cluster_is_taken_over_without_a_restart(cluster: Cluster, release: str) -> None:
    registry = {"ansible_host": cluster.hosts["etcd4"].address}
    variables = {**cluster.variables, "etcd_cluster_name": "registry"}
    cluster.inventory["etcd_discovery"] = {"hosts": {"registry": registry}, "vars": variables}
    create(cluster, release, etcd_bootstrap="discovery")
    hand_over(cluster)


@pytest.mark.soak
@each_release()
def test_a_dns_cluster_is_taken_over_and_dnsmasq_is_removed_cleanly(cluster: Cluster, release: str) -> None:
    resolv_conf = {name: host.run("cat /etc/resolv.conf") for name, host in cluster.hosts.items()}
    cluster.inventory["dns"] = {"hosts": dict.fromkeys(cluster.members)}
    create(cluster, release, etcd_bootstrap="dns", etcd_dns_domain=DOMAIN, dnsmasq_manage_resolv_conf=True)
    hand_over(cluster)
    command = f"/etc/etcd/release/etcdctl --discovery-srv={DOMAIN} --insecure-discovery member list"
    assert cluster.hosts["etcd1"].run(command).count("started") == 3
    cluster.variables.update(etcd_bootstrap="static", dnsmasq_state="absent")
    cluster.site()
    assert {name: host.run("cat /etc/resolv.conf") for name, host in cluster.hosts.items()} == resolv_conf


@pytest.mark.soak
@each_release(WITH_TLS, formats=[WITH_OWNERSHIP, WITH_PROOFS_OF_STORAGE])
def test_a_backup_of_a_release_with_tls_and_users_is_restored(cluster: Cluster, release: str) -> None:
    users = {"app": {"password": "the app's password", "readwrite": ["/app/*"]}, "audit": {"certificate": True}}
    cluster.variables.update(etcd_auth=True, etcd_auth_password="the root password", etcd_users=users)
    cluster.variables["etcd_backup_log_every"] = 0  # otherwise, "latest" would choose the WAL archive
    create(cluster, release, etcd_tls=True, etcd_backup_every="1h")
    cluster.etcdctl("put color green")
    cluster.collections = checkout(release)
    cluster.play("quorum.etcd.backup")
    cluster.collections = ROOT / ".cache"
    hand_over(cluster)
    cluster.etcdctl("put color red")
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert cluster.etcdctl("get color")[0]["kvs"][0]["value"] == "Z3JlZW4="
    assert not cluster.site().changes


@pytest.mark.soak
@each_release(WITH_WAL_ARCHIVES, formats=[WITH_HOST_TOOL_6])
def test_the_wal_archive_continues_without_a_gap_and_is_restored(cluster: Cluster, release: str) -> None:
    """The old service saves what it has read when it stops. The new service, another program, continues from there."""
    spans = functools.partial(archived_spans, cluster)
    create(cluster, release, etcd_backup_every="1h")
    (before,) = eventually(spans, "the first snapshot of this member")
    cluster.etcdctl("put color green")
    while_green = mark_point_in_time()
    cluster.etcdctl("put color red")
    hand_over(cluster)
    moment = time.time()
    (after,) = eventually(lambda: [span for span in spans() if span["until"] > moment], "the next piece of the log")
    assert after["since"] == before["since"]
    assert not cluster.hosts["etcd1"].run("ls /etc/etcd | grep [.]py$ || true")
    cluster.play("quorum.etcd.restore", etcd_restore=while_green, etcd_allow_data_loss=True)
    assert cluster.etcdctl("get color")[0]["kvs"][0]["value"] == "Z3JlZW4="


@pytest.mark.soak
def test_two_data_centers_get_the_host_tool_without_a_gap(cluster: Cluster) -> None:
    """Release 3b8250f9 has its own programs for fencing, reboots and backups, at paths that its units use."""
    del cluster.members["etcd3"]
    cluster.members["etcd1"]["etcd_datacenter"], cluster.members["etcd2"]["etcd_datacenter"] = "fra", "ams"
    hosts = [cluster.hosts[name] for name in cluster.members]
    create(cluster, WITH_FENCING, etcd_tls=True, etcd_backup_every="1h", etcd_shutdown_wait=1)
    (before,) = eventually(lambda: archived_spans(cluster), "the first snapshot of this member")
    fences = [host.run("systemctl show etcd-fence --property=MainPID,ActiveState") for host in hosts]
    assert all("ActiveState=active" in fence for fence in fences)
    with hosts[1].start(REPEATED_FENCING_CHECKS) as checking:
        try:
            hand_over(cluster)
            hosts[1].run("python3", given=REPEATED_REPLACEMENTS)
        finally:
            hosts[1].run("touch /run/done")
    assert checking.returncode == 0
    for host in hosts:
        watcher = host.run("cat /proc/$(systemctl show etcd-fence --property=MainPID --value)/cmdline")
        assert "/opt/etcd/quorum-etcd.pyz" in watcher
        assert "/opt/etcd/quorum-etcd.pyz" in host.run("cat /etc/etcd/away")
    hosts[0].run("systemctl start etcd-backup")
    moment = time.time()
    hosts[0].run("systemctl restart etcd-backup-log")  # writes the next archive file now, not in a minute
    later = eventually(lambda: [span for span in archived_spans(cluster) if span["until"] > moment], "the next piece")
    assert [span["since"] for span in later] == [before["since"]]
    assert hosts[1].run("etcd-away && etcd-away --back").split("\n") == ["stop etcd", "start etcd", ""]


@pytest.mark.soak
@each_release(WITH_FENCING, formats=[WITH_ORDERED_IDS, WITH_LINEAGE, WITH_LEFT_BEHIND_MEMBERS])
def test_a_cluster_that_has_failed_over_stays_fenced(cluster: Cluster, release: str) -> None:
    """The release has written the fence record, and its watcher is running when this version arrives."""
    del cluster.members["etcd3"]
    cluster.members["etcd1"]["etcd_datacenter"], cluster.members["etcd2"]["etcd_datacenter"] = "fra", "ams"
    lost, primary = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    create(cluster, release, etcd_tls=True)
    lost.run("systemctl stop etcd")
    cluster.collections = checkout(release)
    cluster.play("quorum.etcd.failover", etcd_failover_to="ams")
    cluster.collections = ROOT / ".cache"
    fra = cluster.members.pop("etcd1")
    assert primary.run("systemctl show etcd-fence --property=ActiveState --value").strip() == "active"
    # Executing another program keeps the PID, but changes the random addresses of the process.
    show_stack = "grep -F [stack] /proc/$(systemctl show etcd-fence --property=MainPID --value)/maps"
    stack = primary.run(show_stack)

    hand_over(cluster)

    assert primary.run("python3 -m zipfile -e /opt/etcd/quorum-etcd.pyz /run/tool; cat /run/tool/VERSION").split() == [
        str(VERSION)
    ]
    eventually(lambda: primary.run(show_stack) != stack, "the watcher runs the new host tool")
    assert "quorum-etcd.pyz" in primary.run("cat /proc/$(systemctl show etcd-fence --property=MainPID --value)/cmdline")
    assert "TERM" in primary.run("systemctl show etcd-fence --property=RestartForceExitStatus --value")
    run = cluster.play([{"hosts": "etcd2", "gather_facts": False, "tasks": [{"quorum.etcd.server_info": {}}]}])
    fence = run.results[-1].result["server"]["fence"]
    assert (sorted(fence["record"]["members"]), fence["watcher"]) == (["etcd1", "etcd2"], "running")
    assert len(fence["record"]["former_ids"]) == 1

    # The lost host still has the unit and the files of the release.
    lost.run("systemctl start etcd")
    assert not lost.run("pidof etcd || true")
    cluster.members["etcd1"] = fra
    pid = primary.server().pid
    cluster.site()
    assert primary.server().pid == pid
    assert not cluster.site().changes


@pytest.mark.soak
@each_release()
def test_a_procfile_cluster_is_taken_over_without_a_restart(cluster: Cluster, release: str) -> None:
    """Three members on one host."""
    host = cluster.hosts["etcd4"]
    host.write("/srv/runner", RUNNER)
    host.run("chmod +x /srv/runner")
    cluster.members.clear()
    for number in (1, 2, 3):
        ports = {"etcd_client_port": 10000 * number + 2379, "etcd_peer_port": 10000 * number + 2380}
        cluster.add("etcd4")
        cluster.members[f"infra{number}"] = {**cluster.members.pop("etcd4"), **ports}
    create(
        cluster,
        release,
        etcd_address="127.0.0.1",
        etcd_deployment="procfile",
        etcd_procfile_dir=f"/srv/{release}",  # the data of another release must not be there
        etcd_procfile_runner="/srv/runner",
    )
    hand_over(cluster)
    cluster.play("quorum.etcd.stop", etcd_stop=True)
