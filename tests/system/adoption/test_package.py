# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test clusters that use the binaries of Debian's package, or a manually unpacked release."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    COMMAND_TIMEOUT_SECONDS,
    Cluster,
    MakeCluster,
    Writer,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_4, ETCD_3_5

pytestmark = pytest.mark.soak

DEBIAN = ETCD_3_4

PACKAGE_OF_RPM = """\
Name: etcd
Version: 3.5.5
Release: 1
Summary: Has the scripts that the macros of Red Hat's distributions make for a service
License: Public Domain
%description
%{summary}.
%post
[ $1 -ne 1 ] || systemctl --no-reload disable etcd.service
systemctl mask another.service
%preun
[ $1 -ne 0 ] || systemctl --no-reload disable --now etcd.service
%postun
[ $1 -eq 0 ] || systemctl try-restart etcd.service
%files
"""


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return three members that use Debian's package.

    The inventory also has two single-member clusters: ``unpacked`` uses a manually unpacked release, and ``packaged``
    is the server that the package starts by default.
    """
    made = make_cluster(
        members=3, spares=2, rolled_out=False, etcd_install="package", etcd_python_client="package", etcd_version=DEBIAN
    )
    unpacked, packaged = made.hosts["etcd4"], made.hosts["etcd5"]
    archive = (
        made.variables["etcd_release_sources"][0] + f"/v{EARLIER_ETCD_3_6}/etcd-v{EARLIER_ETCD_3_6}-linux-amd64.tar.gz"
    )
    unpacked.run(f"curl --silent --fail {archive} | tar -xz -C /srv; {APT} rpm; mkdir /etc/rpm")
    packaged.run(f"{APT} etcd-server etcd-client; systemctl start etcd; ETCDCTL_API=3 etcdctl put before adoption")
    made.inventory["etcd"]["children"] = {
        "unpacked": {
            "hosts": {"etcd4": {"ansible_host": unpacked.address}},
            "vars": {
                "etcd_cluster_name": "unpacked",
                "etcd_install": "existing",
                "etcd_python_client": "",
                "etcd_version": EARLIER_ETCD_3_6,
                "etcd_release_path": f"/srv/etcd-v{EARLIER_ETCD_3_6}-linux-amd64",
            },
        },
        "packaged": {
            "hosts": {"etcd5": {"ansible_host": packaged.address}},
            "vars": {
                "etcd_cluster_name": "packaged",
                "etcd_address": "localhost",
                "etcd_listen_address": "127.0.0.1",
                "etcd_data_dir": "/var/lib/etcd/default",
                "etcd_allow_downtime": True,
            },
        },
    }
    made.site()
    return made


def test_each_cluster_runs_the_binaries_of_its_installation_method(cluster: Cluster) -> None:
    for name, host in cluster.hosts.items():
        programs = f"/srv/etcd-v{EARLIER_ETCD_3_6}-linux-amd64" if name == "etcd4" else "/usr/bin"
        assert host.server().executable == f"{programs}/etcd"
        assert host.run("systemctl show etcd --value --property=FragmentPath,UnitFileState").split() == [
            *("/etc/systemd/system/etcd.service", "enabled")
        ]
    for name in cluster.members:
        host = cluster.hosts[name]
        assert host.run("find / -xdev -type d -name wal") == "/var/lib/etcd/member/wal\n"
        starts = host.run("journalctl --unit=etcd --output=cat --grep='^Starting etcd'")
        assert len(starts.splitlines()) == 1, "the package has started nothing of its own"
        assert host.run("/usr/bin/python3 -c 'import etcd3; print(etcd3.__name__)'") == "etcd3\n"
    read = ". /etc/etcd/etcdctl.env; ETCDCTL_API=3 /etc/etcd/release/etcdctl get before --print-value-only"
    assert cluster.hosts["etcd5"].run(read) == "adoption\n"


def test_a_run_with_nothing_to_do_is_one_remote_task_per_host(cluster: Cluster) -> None:
    run = cluster.site()
    assert not run.changes
    assert {host: len(run.remote_tasks(host)) for host in cluster.hosts} == dict.fromkeys(cluster.hosts, 1)


@pytest.mark.parametrize("command", ["install --reinstall", "purge", "install", "remove", "autoremove --purge"])
def test_apt_leaves_members_alone(cluster: Cluster, writer: Writer, command: str) -> None:
    """The package's scripts would restart or stop all members at once, and delete their data and their user."""
    before = {name: server.pid for name, server in cluster.servers().items()}
    apt = f"DEBIAN_FRONTEND=noninteractive apt-get {command} --yes etcd-server"
    calls = [cluster.hosts[name].start(apt) for name in cluster.members]
    assert [call.wait(COMMAND_TIMEOUT_SECONDS) for call in calls] == [0] * len(calls)
    assert {name: server.pid for name, server in cluster.servers().items()} == before


def test_rpm_scripts_leave_members_alone(cluster: Cluster) -> None:
    host = cluster.hosts["etcd4"]
    host.write("/root/etcd.spec", PACKAGE_OF_RPM)
    before = host.server().pid
    host.run("rpmbuild --quiet -bb /root/etcd.spec")
    for command in ("--install --nodeps", "--upgrade --nodeps --force"):
        host.run(f"rpm {command} /root/rpmbuild/RPMS/*/etcd-*.rpm")
    host.run("rpm --erase etcd")
    assert host.server().pid == before
    assert host.run("systemctl is-enabled etcd another || true").split() == ["enabled", "masked"]


def test_members_start_again_without_the_package(cluster: Cluster, writer: Writer) -> None:
    assert "etcd-server" not in cluster.hosts["etcd1"].run("dpkg --get-selections")
    cluster.hosts["etcd1"].reboot()
    cluster.site("--limit=etcd1,etcd2,etcd3")
    assert not cluster.site("--limit=etcd1,etcd2,etcd3").changes


def test_members_change_from_the_package_to_a_release(cluster: Cluster, writer: Writer) -> None:
    ids = {name: member.id for name, member in cluster.state().items()}
    cluster.variables.update(etcd_install="release", etcd_version=ETCD_3_5)
    cluster.site("--limit=etcd1,etcd2,etcd3")
    assert {name: (member.id, member.version) for name, member in cluster.state().items()} == {
        name: (member, ETCD_3_5) for name, member in ids.items()
    }
    assert {server.executable for server in cluster.servers().values()} == {f"/opt/etcd/{ETCD_3_5}/etcd"}
