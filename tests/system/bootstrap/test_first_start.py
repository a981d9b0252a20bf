# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A first start that fails on one host, and is run again."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import APT, ROOT, MakeCluster

pytestmark = pytest.mark.soak

# Default ACLs stand in for SELinux labels: new files inherit them, and moved files keep them.
LABEL_TEMPORARY_FILES = """
import os, struct
entries = [(1, 7, -1), (2, 7, 12345), (4, 7, -1), (16, 7, -1), (32, 7, -1)]
label = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
for directory in ("/tmp", "/var/tmp", "/dev/shm", "/root"):
    os.setxattr(directory, "system.posix_acl_default", label)
open("/root/moved", "w").close()
os.rename("/root/moved", "/opt/moved")
"""
LABELLED = """
import os
for top in ("/etc", "/opt", "/usr/local", "/var/backups", "/var/lib/etcd"):
    for directory, _, names in os.walk(top):
        for path in (directory, *(os.path.join(directory, name) for name in names)):
            if "system.posix_acl_access" in os.listxattr(path, follow_symlinks=False):
                print(path)
"""

# Makes Debian look like Rocky Linux, with dnf. The only package repository does not have restic yet.
ROCKY = f"""set -e
{APT} dnf rpm createrepo-c restic
rm /etc/os-release
printf 'ID="rocky"\\nID_LIKE="rhel centos fedora"\\nVERSION_ID="9.6"\\n' >/etc/os-release
echo 'Rocky Linux release 9.6 (Blue Onyx)' >/etc/redhat-release
mkdir -p /srv/packages /etc/yum.repos.d
printf '[own]\\nname=own\\nbaseurl=file:///srv/packages\\ngpgcheck=0\\n' >/etc/yum.repos.d/own.repo
createrepo_c --quiet /srv/packages
mv /usr/bin/restic /srv/restic
cat >/root/restic.spec <<'END'
Name: restic
Version: 0.14
Release: 1
Summary: As in EPEL
License: BSD
AutoReqProv: no
%description
%{{summary}}.
%install
install -D /srv/restic %{{buildroot}}/usr/bin/restic
%files
/usr/bin/restic
END
"""
ADD_PACKAGE = """set -e
rpmbuild --quiet -bb --define '_rpmdir /srv/packages' --define 'debug_package %{nil}' /root/restic.spec
createrepo_c --quiet /srv/packages
dnf --quiet clean all
"""


def test_a_host_with_dnf_starts_once_a_repository_has_restic(make_cluster: MakeCluster) -> None:
    repository = {"RESTIC_REPOSITORY": "/srv/backups", "RESTIC_PASSWORD": "example"}
    cluster = make_cluster(1, rolled_out=False, etcd_backup_every="1h", etcd_backup_restic=repository)
    host = cluster.hosts["etcd1"]
    host.run(ROCKY)
    run = cluster.site(fails=True)
    assert "EPEL" in run.messages
    assert "/usr/local/bin" in run.messages
    assert not host.run("ls -d /etc/etcd 2>/dev/null || true"), "no server was started"
    host.run(ADD_PACKAGE)
    cluster.site()
    assert host.run("rpm --query restic").startswith("restic-0.14-1.")
    assert not cluster.site().changes


def test_a_bootstrap_is_repeated_after_a_closed_port_and_a_failed_unit(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=2, rolled_out=False, etcd_release_sources=[f"controller://{ROOT}/.cache/mirror"])
    broken = cluster.hosts["etcd2"]
    broken.run("python3 -", given=LABEL_TEMPORARY_FILES)
    broken.run(
        "nft 'add table inet closed; add chain inet closed in { type filter hook input priority 0; };"
        " add rule inet closed in tcp dport 2380 drop'"
    )
    run = cluster.site(fails=True)
    assert run.failed_on == ["etcd1"]
    assert run.failures[0].result["closed"] == {"etcd2": "timed out"}
    for host in cluster.hosts.values():
        assert not host.run("ls -d /etc/etcd 2>/dev/null || true"), "no server was started"
    broken.run("nft delete table inet closed")
    directory = "/etc/systemd/system/etcd.service.d"
    broken.run(f"mkdir {directory}; printf '[Service]\\nExecStartPre=/bin/false\\n' >{directory}/broken.conf")
    run = cluster.site(fails=True)
    assert run.failed_on == ["etcd2", "etcd1"]
    assert "etcd2" in run.failures[1].result["msg"], "etcd1 names the member that it has waited for"
    broken.run(f"rm -r {directory}; systemctl daemon-reload")
    run = cluster.site()
    assert "ansible-playbook -i inventory.json quorum.etcd.status" in run.output
    # Use the search path that sudo has on Red Hat's distributions.
    assert broken.run("env -i PATH=/sbin:/bin:/usr/sbin:/usr/bin /usr/local/bin/etcdctl put a b") == "OK\n"
    labelled = broken.run("python3 -", given=LABELLED)
    assert labelled == "/opt/moved\n", "SELinux would treat these as temporary files"
    cluster.check()
