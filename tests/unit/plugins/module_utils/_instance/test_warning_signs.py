# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when a host examines its crashes, its database and the login of its backups, and how it counts crashes."""

from __future__ import annotations

import dataclasses
import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import DAY_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError, Unauthenticated, Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.crashes import (
    RESTART_SCHEDULED,
    STARTED,
    STARTING,
    count_crashes,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.warning_signs import with_warning_signs

START, FAILED_START, CRASH = [STARTING, STARTED], [STARTING, RESTART_SCHEDULED], [RESTART_SCHEDULED, STARTING, STARTED]
ROOT = Connection(user="root", password="secret")
START_TIME = 1_700_000_000.0
HEALTHY_HOST = ObservedHost(
    nonce="n",
    system=ObservedSystem("etcd1", "192.0.2.1", ("192.0.2.1",), "amd64", "Debian", "debian", "12", "systemd"),
    service=ObservedService("etcd", True, True, "active", 7),
    files=ObservedFiles(environment={}),
    data=ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "initialised", "1a", "c1"),
    process=ObservedProcess(7, "/opt/etcd/3.6.18/etcd", {}, START_TIME),
    local=ObservedEndpoint("http://192.0.2.1:2379", True, "", Versions("3.6.18", "3.6.0")),
)


def restarted_host(restarts: int, uptime_seconds: float) -> ObservedHost:
    service = dataclasses.replace(HEALTHY_HOST.service, restarts=restarts)
    return dataclasses.replace(HEALTHY_HOST, service=service, clock=START_TIME + uptime_seconds)


@pytest.mark.parametrize(
    ("events", "restarts", "expected"),
    [
        pytest.param(START + 4 * CRASH, 4, 4, id="crashes"),
        pytest.param(5 * START, 0, 0, id="planned restarts"),
        pytest.param(CRASH, 9, 1, id="the other crashes were last week"),
        pytest.param(5 * CRASH + START + CRASH, 1, 1, id="crashes before a planned restart"),
        pytest.param(5 * CRASH, 0, 0, id="the counter was reset"),
        pytest.param(START + 4 * FAILED_START + START, 4, 0, id="attempts during a boot"),
        pytest.param(4 * FAILED_START + START + 3 * CRASH, 7, 3, id="crashes after attempts during a boot"),
        pytest.param(4 * FAILED_START + [STARTING], 4, 4, id="no attempt succeeds"),
    ],
)
def test_crashes_are_counted(events: list[str], restarts: int, expected: int) -> None:
    assert count_crashes(events, restarts) == expected


@pytest.mark.parametrize(("events", "expected"), [(3 * CRASH, 3), ([], None)], ids=["journal", "no journal"])
def test_crashes_are_read_from_the_journal(
    monkeypatch: pytest.MonkeyPatch, events: list[str], expected: int | None
) -> None:
    monkeypatch.setattr("shutil.which", str)
    run = mock.Mock(return_value=(0, "\n".join(json.dumps({"MESSAGE_ID": event}) for event in reversed(events)), ""))
    observed = with_warning_signs(restarted_host(3, 60), "", Connection(), mock.Mock(), run)
    assert observed.internal.recent_crashes == expected


@pytest.mark.parametrize(("restarts", "uptime_seconds"), [(0, 60), (2, 60), (50, 7 * DAY_SECONDS)])
def test_a_stable_member_costs_no_command_and_no_request(restarts: int, uptime_seconds: float) -> None:
    host, forbidden = restarted_host(restarts, uptime_seconds), mock.Mock(side_effect=AssertionError)
    assert with_warning_signs(host, "", Connection(), forbidden, forbidden) == host


def find_rejection(config_dir: Path, own: Connection, connect: t.Any) -> str:
    host = dataclasses.replace(HEALTHY_HOST, schedule=ObservedSchedule())
    return with_warning_signs(host, str(config_dir), own, connect, mock.Mock()).internal.backup_login_rejection


def test_a_login_that_the_observation_has_used_is_not_tried_again(tmp_path: Path) -> None:
    (tmp_path / "backup.env").write_text('ETCDCTL_USER="root"\nETCDCTL_PASSWORD="secret"\n')
    assert not find_rejection(tmp_path, ROOT, mock.Mock(side_effect=AssertionError))


def test_a_login_that_cannot_be_read_is_not_missing(tmp_path: Path) -> None:
    assert not find_rejection(tmp_path, ROOT, mock.Mock(side_effect=AssertionError))


@pytest.mark.parametrize(
    ("error", "is_rejected"),
    [
        (Unauthenticated("", reason="etcdserver: user name is empty"), True),
        (Unauthenticated("", reason="CommonName of client sending a request against gateway will be ignored"), False),
        (Unreachable("timed out"), False),
    ],
    ids=["no login", "a certificate that needs gRPC", "no answer"],
)
def test_only_an_answer_about_the_user_is_a_rejection(tmp_path: Path, error: QuorumError, is_rejected: bool) -> None:
    (tmp_path / "backup.env").touch()
    (tmp_path / "backup.json").write_text(json.dumps({"connection": {"ETCDCTL_CERT": "/backup.crt"}}))
    connect = mock.Mock(**{"return_value.read_auth.side_effect": error})
    assert bool(find_rejection(tmp_path, ROOT, connect)) is is_rejected
    login, _endpoint = connect.call_args.args
    assert (login.user, login.client_cert) == (None, "/backup.crt")
