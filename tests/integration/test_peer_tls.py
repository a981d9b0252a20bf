# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which peer certificates a running member accepts. etcd reads its CAs only when it starts."""

from __future__ import annotations

import shutil
import typing as t
from pathlib import Path

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.tls_check import check_peer_tls
from ansible_collections.quorum.etcd.plugins.module_utils._instance.performance import probe_peers
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_7

Clusters = t.Callable[..., Cluster]


@pytest.mark.parametrize("version", [ETCD_3_5, ETCD_3_7])
def test_peers_that_would_reject_each_other_after_a_restart_are_found(
    clusters: Clusters, version: str, tmp_path: Path
) -> None:
    previous, new = Authority(tmp_path, "previous"), Authority(tmp_path, "new")
    trust, both = tmp_path / "trust.pem", tmp_path / "both.pem"
    shutil.copy(previous.path, trust)
    both.write_bytes(Path(previous.path).read_bytes() + Path(new.path).read_bytes())
    certificate, key = (Path(path) for path in previous.issue("running"))
    url = f"https://127.0.0.1:{free_port()}"
    server = clusters(version).add_server("n1")
    server.start(
        ETCD_INITIAL_CLUSTER=f"n1={url}",
        ETCD_INITIAL_ADVERTISE_PEER_URLS=url,
        ETCD_LISTEN_PEER_URLS=url,
        ETCD_PEER_TRUSTED_CA_FILE=str(trust),
        ETCD_PEER_CLIENT_CERT_AUTH="true",
        ETCD_PEER_CERT_FILE=str(certificate),
        ETCD_PEER_KEY_FILE=str(key),
    )

    def reasons(authority: object, pair: tuple[str, str]) -> dict[str, str]:
        files = dict(zip(("TRUSTED_CA", "CERT", "KEY"), (str(authority), *pair)))
        environment = {f"ETCD_PEER_{name}_FILE": path for name, path in files.items()}
        return check_peer_tls([Member("1", "n1", (url,))], environment, lambda path: path)

    ours, theirs = previous.issue("ours"), new.issue("theirs")
    eventually(lambda: reasons(new.path, ours))  # wait until the server responds
    files = {"ETCD_PEER_TRUSTED_CA_FILE": str(both), "ETCD_PEER_CERT_FILE": ours[0], "ETCD_PEER_KEY_FILE": ours[1]}
    (peer,) = probe_peers([Member("1", "n1", (url,))], files, str)
    assert (peer.id, 0 < peer.round_trip < 1, abs(peer.ahead) < 1) == ("1", True, True)
    assert probe_peers([Member("1", "n1", (url,))], {}, str) == ()
    assert "not accepted" in reasons(new.path, ours)["n1"]
    assert "rejects" in reasons(both, theirs)["n1"]
    assert reasons(previous.path, ours) == reasons(both, ours) == {}

    server_only = previous.issue("server-only", usages=(ExtendedKeyUsageOID.SERVER_AUTH,))
    assert "rejects" in reasons(previous.path, server_only)["n1"]
    client = {"ETCD_PEER_CLIENT_CERT_FILE": ours[0], "ETCD_PEER_CLIENT_KEY_FILE": ours[1]}
    files = {**files, "ETCD_PEER_CERT_FILE": server_only[0], "ETCD_PEER_KEY_FILE": server_only[1], **client}
    assert check_peer_tls([Member("1", "n1", (url,))], files, str) == {}

    # etcd uses a replaced certificate immediately, but not a replaced CA.
    shutil.copy(both, trust)
    for source, target in zip(new.issue("replaced"), (certificate, key)):
        shutil.copy(source, target)
    assert "rejects" in reasons(both, theirs)["n1"]
    assert "not accepted" in reasons(previous.path, ours)["n1"]
    assert reasons(both, ours) == {}

    server.stop()
    assert reasons(new.path, ours) == reasons(tmp_path / "missing", ours) == {}
