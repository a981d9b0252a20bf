# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the remedies for servers that cannot be adopted in their current state."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint, ObservedPath
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.inventories import (
    PLAIN,
    change,
    clusters_of,
    content,
    refused,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import unmanaged
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.restore_sources import SNAPSHOT
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

(SERVER,) = cluster(PLAIN, "etcd1")


def adopt(**changes: t.Any) -> None:
    clusters_of([change(SERVER, **changes)])


def with_settings(**settings: str) -> None:
    process = SERVER.observed.process
    assert process is not None
    adopt(process=dataclasses.replace(process, environment={**process.environment, **settings}))


def with_unit(**directives: str) -> None:
    process = SERVER.observed.process
    assert process is not None
    surroundings: dict[str, tuple[str, ...]] = {name: (value,) for name, value in directives.items()}
    adopt(process=dataclasses.replace(process, surroundings=surroundings))


def test_remedy_for_a_server_without_a_usable_listener() -> None:
    socket = "unix:///run/kv/kv.sock"
    tried(
        lambda: with_settings(ETCD_LISTEN_CLIENT_URLS=socket),
        lambda: with_settings(ETCD_LISTEN_CLIENT_URLS=f"{socket},http://127.0.0.1:2379"),
        mentions=["http://127.0.0.1:2379", "listen-client-urls"],
    )


def test_remedy_for_an_invalid_member_name() -> None:
    """In an environment file, a comment after a value is a part of it."""
    tried(
        lambda: with_settings(ETCD_NAME="kv # its name"),
        lambda: with_settings(ETCD_NAME="kv"),
        mentions=["ETCD_NAME", "--name"],
    )


def test_remedy_for_a_command_in_a_drop_in() -> None:
    drop_ins: dict[str, tuple[str, ...]] = {"/etc/systemd/system/etcd.service.d/override.conf": ("ExecStart",)}
    tried(
        lambda: adopt(service=dataclasses.replace(SERVER.observed.service, drop_ins=drop_ins)),
        adopt,
        mentions=["systemctl edit --full etcd", "systemctl daemon-reload"],
    )


def test_remedy_for_data_that_is_deleted_with_its_server() -> None:
    def restore() -> None:
        """Plan a restore after the server has stopped and its data has been deleted."""
        scene = unmanaged(Scene(1)).down(1)
        scene.change(1, "data", state="absent", member_id="", cluster_id="", last_index=None)
        assert scene.plan(operation=RESTORE, source=SNAPSHOT).turns

    tried(
        lambda: adopt(data=dataclasses.replace(SERVER.observed.data, state="absent")),
        restore,
        mentions=["etcdctl snapshot save FILE", "quorum.etcd.restore", "-e etcd_restore=FILE"],
    )


def test_remedy_for_servers_without_units() -> None:
    without = dataclasses.replace(change(SERVER, process=None, local=None), services=("", ""))
    tried(lambda: clusters_of([without]), adopt)


def test_remedy_for_a_server_that_restricts_client_names() -> None:
    tried(
        lambda: with_settings(ETCD_ALLOWED_CN="app"),
        with_settings,
        mentions=["allowed-cn", "client-transport-security"],
    )


def test_remedy_for_a_server_without_its_gateway() -> None:
    local = dataclasses.replace(
        t.cast("t.Any", SERVER.observed.local), healthy=False, problem="u1 did not find it: 404 page not found."
    )
    tried(lambda: adopt(local=local), adopt, mentions=["etcd3", "python3-etcd3"])


def test_remedies_for_data_of_an_unknown_or_dynamic_user() -> None:
    def owned_by(user: str) -> None:
        adopt(directories=(ObservedPath(SERVER.observed.data.path, user, user, "0700"),), user=False)

    tried(
        lambda: owned_by("1001"),
        lambda: owned_by("etcd"),
        mentions=["useradd --system --uid 1001 etcd"],
    )
    tried(
        lambda: with_unit(DynamicUser="yes"),
        lambda: with_unit(DynamicUser="no", User="etcd"),
        mentions=["DynamicUser=no", "User=etcd", "useradd --system etcd"],
    )


def test_remedy_for_members_with_the_same_name() -> None:
    hosts = ("etcd1", "etcd2", "etcd3")
    tried(
        lambda: clusters_of(cluster(PLAIN, *hosts, names=["etcd"] * 3)),
        lambda: clusters_of(cluster(PLAIN, *hosts)),
        mentions=["--name", "ETCD_NAME"],
    )


def test_a_server_whose_certificate_has_another_ca_is_not_called_broken() -> None:
    problem = "u1 has a certificate that is not trusted: unable to get local issuer certificate."
    error = refused([change(SERVER, local=ObservedEndpoint("u1", healthy=False, problem=problem, denied=True))])
    assert error.remedy.startswith("Set etcd_connect_ca_path to")
    credentials = {"etcd_connect_ca_path": "/pki/server-ca.crt"}
    assert credentials.items() <= content([dataclasses.replace(SERVER, credentials=credentials)])["vars"].items()


@pytest.mark.parametrize(
    "problem",
    ["error reading server preface", "CommonName of client sending a request against gateway will be ignored"],
)
def test_a_gateway_that_cannot_serve_needs_no_repair_or_password(problem: str) -> None:
    error = refused([change(SERVER, "local", members=None, status=None, denied=True, problem=problem)])
    assert "python3-etcd3" in error.remedy
    assert "etcd_auth_password" not in error.remedy


def test_remedy_for_members_that_accept_only_local_clients() -> None:
    def adopt_with(client_urls: str) -> None:
        def settings(name: str, address: str) -> dict[str, t.Any]:
            urls = client_urls.format(address=address)
            return {**PLAIN.settings(name, address), "listen-client-urls": urls, "advertise-client-urls": urls}

        clusters_of(cluster(dataclasses.replace(PLAIN, settings=settings), "etcd1", "etcd2", "etcd3"))

    tried(
        lambda: adopt_with("http://localhost:2379"),
        lambda: adopt_with("http://localhost:2379,http://{address}:2379"),
        mentions=["listen-client-urls", "advertise-client-urls"],
    )
