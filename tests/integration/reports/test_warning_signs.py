# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test with real servers how a host finds a rejected login of backups, different data, and a long history."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.module_binaries import etcdctl_variables
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.difference_note import read_difference
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import render_quoted
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.etcdctl_wrapper import render_environment
from ansible_collections.quorum.etcd.plugins.module_utils._instance.backup_login import find_login_rejection
from ansible_collections.quorum.etcd.plugins.module_utils._instance.warning_signs import with_warning_signs
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_6
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status import observed_hosts

Clusters = t.Callable[..., Cluster]


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_login_is_rejected_exactly_if_its_snapshot_fails(clusters: Clusters, tmp_path: Path, version: str) -> None:
    authority = Authority(tmp_path, "ours")
    certificate, key = authority.issue("server")
    anonymous = Connection(authority.path, certificate, key, reads_before_login=True)
    settings: dict[str, t.Any] = {
        "ETCD_CERT_FILE": certificate,
        "ETCD_KEY_FILE": key,
        "ETCD_TRUSTED_CA_FILE": authority.path,
        "ETCD_CLIENT_CERT_AUTH": "true",
    }
    cluster = clusters(version, connection=anonymous).bootstrap(1, scheme="https", **settings)
    (endpoint,) = cluster.endpoints
    logins = {
        "no login": anonymous,
        "password of root": dataclasses.replace(anonymous, user="root", password="secret"),
        "outdated password": dataclasses.replace(anonymous, user="root", password="previous"),
        "user without the role root": dataclasses.replace(anonymous, user="app", password="secret"),
        "certificate of root": Connection(authority.path, *authority.issue("root", "root")),
        "certificate of no user": Connection(authority.path, *authority.issue("stranger", "stranger")),
    }

    def is_rejected(login: Connection) -> bool:
        variables = etcdctl_variables(endpoint, login)
        (tmp_path / "etcdctl.env").write_text(render_environment(variables))
        (tmp_path / "backup.env").write_text(render_quoted(variables))
        local = check_endpoint(cluster.client())
        return bool(find_login_rejection(str(tmp_path), local, anonymous, lambda own: connect(endpoint, own)))

    def fails_for_its_login(login: Connection) -> bool:
        try:
            Binaries(str(release(version)), etcdctl_variables(endpoint, login)).save(str(tmp_path / "snapshot.db"))
        except SnapshotError as error:
            assert "login_password" in error.remedy, error  # noqa: PT017 - not every login fails
            return True
        return False

    assert not any(map(is_rejected, logins.values())), "authentication is off"
    client = cluster.client()
    for user in ("root", "app"):
        client.change_auth("UserAdd", {"name": user, "password": "secret"})
    client.change_auth("RoleAdd", {"name": "root"})
    client.change_auth("UserGrantRole", {"user": "root", "role": "root"})
    client.change_auth("AuthEnable", {})
    expected = set(logins) - {"password of root", "certificate of root"}
    assert {name for name, login in logins.items() if is_rejected(login)} == expected
    assert {name for name, login in logins.items() if fails_for_its_login(login)} == expected


@pytest.mark.parametrize("is_large", [False, True], ids=["small", "large"])
def test_every_member_finds_the_member_with_a_changed_value(
    clusters: Clusters, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_large: bool
) -> None:
    if is_large:
        monkeypatch.setattr(verification, "LARGE_DATABASE_BYTES", 0)
    cluster = clusters(ETCD_3_6).bootstrap(3)
    cluster.client().put(b"leader", b"primary-is-node-A")
    statuses = {name: cluster.client(name).status() for name in cluster.servers}
    assert cluster.client("n3").get(b"leader") is not None
    damaged = cluster.servers["n3"]
    damaged.stop()
    database = damaged.data / "member/snap/db"
    database.write_bytes(database.read_bytes().replace(b"node-A", b"node-B"))
    damaged.start()
    cluster.wait_healthy()

    if cluster.leader().name != "n2":  # a large snapshot is first compared with a follower
        cluster.client(cluster.leader().name).move_leader(statuses["n2"].member_id)

    def back_up(name: str) -> None:
        programs = Binaries(str(release(ETCD_3_6)), {"ETCDCTL_ENDPOINTS": cluster.servers[name].client_url})
        assert not verification.take_verified_snapshot(programs, str(tmp_path / name / "backups"), "etcd").proven

    back_up("n1")
    with pytest.raises(SnapshotError):
        back_up("n3")
    for name in ("n1", "n3"):
        difference = read_difference(str(tmp_path / name / "backups"), statuses[name].cluster_id)
        assert difference is not None
        assert set(difference.majority) == {statuses["n1"].member_id, statuses["n2"].member_id}
        assert (statuses["n3"].member_id,) in difference.groups


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_the_history_of_a_nearly_full_database_is_measured(clusters: Clusters, version: str) -> None:
    client = clusters(version).bootstrap(1).client()
    revisions = [client.put(b"key%d" % (number % 2), b"value") for number in range(10)]
    client.compact(revisions[3])
    process = ObservedProcess(7, "/etcd", {"ETCD_QUOTA_BACKEND_BYTES": "1"}, 0.0)
    host = dataclasses.replace(observed_hosts.host(1), process=process, local=check_endpoint(client))
    observed = with_warning_signs(host, "", Connection(), lambda login, url: connect(url, login), mock.Mock())
    history = observed.internal.history
    assert history is not None
    assert (history.keys, history.revision, history.compacted_revision) == (2, revisions[-1], revisions[3])
