# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a member is stopped, so that a temporary server can reconnect the cluster."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import reconnect_member
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.reconnect_member import (
    ReconnectRequest,
    reconnect_members,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import ME, URLS, B, Host
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command

SERVICE_USER_IDS = (998, 997)
NEW_URL = "http://192.0.2.9:2380"


@pytest.fixture
def reconnect(formed: Host, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    """Replace the temporary server, and make the fake host the service."""
    reconnect = mock.Mock(return_value=["change"])
    monkeypatch.setattr(reconnect_member, "reconnect", reconnect)
    monkeypatch.setattr(reconnect_member, "build_service", lambda _instance, _run: formed)
    monkeypatch.setattr(reconnect_member, "process_observer", lambda _service: formed.observe)
    monkeypatch.setattr(reconnect_member, "load_release_binaries", mock.Mock())
    monkeypatch.setattr(reconnect_member, "directory_problem", lambda _path, _owner: "")
    return reconnect


def run(
    host: Host, health: object, *, deployment: str = "systemd", unprivileged: bool = False, check_mode: bool = False
) -> list[str]:
    """Reconnect the host's member, whose health check returns or raises ``health``."""
    instance = Instance("etcd", deployment, host.files.config_dir, str(host.root / "data"), str(host.root / "opt"))
    owner = mock.Mock(unprivileged=unprivileged, ids=lambda: SERVICE_USER_IDS, is_missing=lambda: False)
    environment = {"ETCD_DATA_DIR": instance.data_dir, "ETCD_NAME": "infra1", "ETCD_SNAPSHOT_COUNT": 5}
    request = ReconnectRequest(host.release("3.6.14"), environment, "unit 1", owner, {ME: [NEW_URL]}, (URLS[B],), 9.0)

    def connect(url: str) -> t.Any:
        assert url in URLS.values()
        return mock.Mock(healthy=mock.Mock(side_effect=[health]))

    return reconnect_members(instance, request, connect, no_command, check_mode=check_mode)


def test_healthy_member_is_not_stopped(formed: Host, reconnect: mock.Mock) -> None:
    assert run(formed, (True, "")) == []
    assert (formed.calls, reconnect.called) == ([], False)


@pytest.mark.parametrize("health", [(False, "no leader"), Unreachable("refused")])
def test_unhealthy_member_is_stopped_and_its_data_is_used(formed: Host, reconnect: mock.Mock, health: object) -> None:
    assert run(formed, health) == ["stop etcd", "change"]
    assert formed.process is None
    _binaries, environment, _owner, peer_urls, _clients, _timeout = reconnect.call_args.args
    assert environment == {"ETCD_DATA_DIR": f"{formed.root}/data", "ETCD_NAME": "infra1", "ETCD_SNAPSHOT_COUNT": "5"}
    assert peer_urls == {ME: (NEW_URL,)}


@pytest.mark.usefixtures("reconnect")
def test_stopped_member_is_not_asked_for_its_health(formed: Host) -> None:
    formed.process = None
    assert run(formed, (True, "")) == ["change"]


def test_kept_data_gets_its_new_owner_before_the_temporary_server_starts(
    formed: Host, reconnect: mock.Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    corrected: list[str] = []
    monkeypatch.setattr(reconnect_member, "directory_problem", lambda _path, _owner: "owner 701:701")
    monkeypatch.setattr(
        reconnect_member, "ensure_private_directory", lambda path, _owner, **_flags: corrected.append(path)
    )
    reconnect.side_effect = lambda *_arguments: list(corrected)
    assert run(formed, (False, "no leader"))[-1] == f"{formed.root}/data"


def test_check_mode_stops_nothing(formed: Host, reconnect: mock.Mock) -> None:
    (action,) = run(formed, (False, "no leader"), check_mode=True)
    assert ME in action
    assert (formed.calls, reconnect.called) == ([], False)


@pytest.mark.parametrize(
    ("deployment", "unprivileged", "user_ids"),
    [("systemd", False, SERVICE_USER_IDS), ("systemd", True, None), ("procfile", False, None)],
)
def test_temporary_server_runs_as_the_user_of_the_service(
    formed: Host, reconnect: mock.Mock, deployment: str, unprivileged: bool, user_ids: tuple[int, int] | None
) -> None:
    run(formed, (False, "no leader"), deployment=deployment, unprivileged=unprivileged)
    assert reconnect.call_args.args[2] == user_ids
