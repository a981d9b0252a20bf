# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""``prod.yml`` and ``staging.yml`` are in one directory, and both call their cluster ``etcd``."""

from __future__ import annotations

import json
import ssl
import typing as t
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, SITE, Cluster, MakeCluster
from ansible_collections.quorum.etcd.tests.tools.released import checkout

SHARING = "36571ff"
"""The last released version with which clusters of one name shared their authorities."""


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(members=2, rolled_out=False)


def accepts(address: str, files: Path) -> bool:
    """Return whether a member accepts the operator's certificate from the directory ``files``."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(files / "operator.crt", files / "operator.key")
    try:
        with urllib.request.urlopen(f"https://{address}:2379/version", context=context, timeout=10) as answer:
            return bool(answer.status == 200)
    except OSError:
        return False


@pytest.mark.soak
@pytest.mark.parametrize("release", ["", SHARING], ids=["new", "shared by a released version"])
def test_clusters_of_one_name_share_nothing(
    cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, release: str
) -> None:
    cluster.reset()
    variables = {name: cluster.variables[name] for name in ("etcd_version", "etcd_release_sources")}
    addresses = dict(zip(("prod", "staging"), (host.address for host in cluster.hosts.values())))
    for name, address in addresses.items():
        group = {"hosts": {"etcd1": {"ansible_host": address}}, "vars": variables}
        (tmp_path / f"{name}.yml").write_text(json.dumps({"etcd": group}))
    monkeypatch.setattr(cluster, "inventory", {})

    def site(name: str, **more: t.Any) -> str:
        return cluster.play(SITE, f"--inventory={tmp_path}/{name}.yml", **more).output

    first = tmp_path / ".etcd/pki/etcd"
    directories = {"prod": first, "staging": tmp_path / ".etcd/pki/etcd-2"}
    if release:
        cluster.collections = checkout(release)
        for name in addresses:
            site(name)
        cluster.collections = ROOT / ".cache"
    for name in addresses:
        site(name)
    if release:
        (directories["staging"] / "previous-ca.crt").unlink()
        assert "-e etcd_tls_new_authority=true" in site("staging"), "the other cluster still trusts the shared CA"
        site("prod", etcd_tls_new_authority=True)
        (directories["prod"] / "previous-ca.crt").unlink()
        site("prod")
    for name, directory in directories.items():
        assert f"https://{addresses[name]}:2379" in (directory / "etcdctl.env").read_text()
        assert {other: accepts(address, directory) for other, address in addresses.items()} == {
            other: other == name for other in addresses
        }
