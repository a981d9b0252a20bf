# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The CA of the members' certificates is replaced under the same file name, while a client writes."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer, restarted

pytestmark = pytest.mark.soak

DIRECTORY = "/etc/pki/etcd"
SETTINGS = {
    "listen-peer-urls": ["https://{{ ansible_host }}:2380"],
    "peer-trusted-ca-file": f"{DIRECTORY}/ca.crt",
    "peer-cert-file": f"{DIRECTORY}/own.crt",
    "peer-key-file": f"{DIRECTORY}/own.key",
    "peer-client-cert-auth": True,
}

Install = t.Callable[[Cluster, t.Sequence[str], str], None]


@pytest.fixture(scope="module")
def install(tmp_path_factory: pytest.TempPathFactory) -> Install:
    """Return a function that installs the ``trusted`` CAs and a certificate from ``signer`` on each member."""
    directory = tmp_path_factory.mktemp("pki")
    authorities = {name: Authority(directory, name) for name in ("previous", "new")}

    def install(cluster: Cluster, trusted: t.Sequence[str], signer: str) -> None:
        for name in cluster.members:
            host = cluster.hosts[name]
            certificate, key = authorities[signer].issue(name, address=host.address)
            host.write(f"{DIRECTORY}/ca.crt", "".join(Path(authorities[one].path).read_text() for one in trusted))
            host.write(f"{DIRECTORY}/own.crt", Path(certificate).read_text())
            host.write(f"{DIRECTORY}/own.key", Path(key).read_text())

    return install


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster, install: Install) -> Cluster:
    """Return a cluster with a non-default service user and configuration directory."""
    made = make_cluster(
        rolled_out=False,
        etcd_address="{{ ansible_host }}",
        etcd_settings=SETTINGS,
        etcd_user="database",
        etcd_config_dir="/srv/database/etc",
    )
    install(made, ["previous"], "previous")
    made.site()
    shown = made.hosts["etcd1"].run(
        "ps -o user:20= -C etcd; stat -c %U /var/lib/etcd; ls -d /etc/etcd /srv/database/*", check=False
    )
    assert shown.split() == ["database", "database", "/srv/database/etc"]
    return made


def test_a_ca_is_replaced_in_three_steps_but_not_in_one(cluster: Cluster, writer: Writer, install: Install) -> None:
    install(cluster, ["new"], "new")
    refused = cluster.site(fails=True)
    assert not refused.changes
    assert "[authority-replaced]" in refused.messages

    both = ["previous", "new"]
    for trusted, signer, restarts in ((both, "previous", True), (both, "new", False), (["new"], "new", True)):
        install(cluster, trusted, signer)
        before = cluster.servers()
        cluster.site()
        assert len(restarted(before, cluster.servers())) == (len(cluster.members) if restarts else 0)
