# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import sys
import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError, ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import redact
from ansible_collections.quorum.etcd.plugins.module_utils._machine import config_file_exchange as exchange
from ansible_collections.quorum.etcd.plugins.module_utils._machine.process import effective_settings
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

FILE = """\
client-transport-security: &tls {cert-file: /a.crt}
peer-transport-security: {<<: *tls}
discovery-password: hunter2
"""


def without_pyyaml() -> t.ContextManager[t.Any]:
    return mock.patch.dict(sys.modules, {"yaml": None})


@pytest.fixture
def path(tmp_path: Path) -> Path:
    file = tmp_path / "etcd.yml"
    file.write_text(FILE)
    return file


def read(path: Path) -> dict[str, str]:
    return redact(effective_settings({}, [f"--config-file={path}"], "/"))


def run_module(act: t.Callable[[], dict[str, t.Any]], parsed: t.Any) -> dict[str, t.Any]:
    """Run a module's function on a host without PyYAML, and return its result as the controller receives it."""
    option = None if parsed is None else exchange.option_value(parsed)
    module = types.SimpleNamespace(params={exchange.OPTION: option})
    try:
        with without_pyyaml():
            result = exchange.with_controller_parser(lambda _module: act())(module)
    except QuorumError as error:
        result = {"failed": True, "msg": str(error), **error.details}
    return dict(json.loads(json.dumps(result)))


def test_the_controller_parses_what_the_host_cannot(path: Path) -> None:
    request = run_module(lambda: read(path), {})[exchange.RESULT_KEY]
    settings = run_module(lambda: read(path), exchange.parse_requested(request))
    assert settings == json.loads(json.dumps(read(path)))
    assert (settings["ETCD_PEER_CERT_FILE"], settings["ETCD_DISCOVERY_PASSWORD"]) == ("/a.crt", "***")


def test_settings_of_an_earlier_version_of_the_file_are_not_used(path: Path) -> None:
    parsed = exchange.parse_requested(run_module(lambda: read(path), {})[exchange.RESULT_KEY])
    path.write_text("name: other\n")
    assert exchange.RESULT_KEY in run_module(lambda: read(path), parsed)


@pytest.mark.parametrize(
    "line",
    [
        "discovery-password: hunter2",
        "discovery-password: 'hunter2, it''s'  # ours",
        '# discovery-password: "hunter2 \\" x"',
        "discovery-config:\n  auth:\n    password: hunter2\r",
    ],
)
def test_a_password_stays_on_the_host(path: Path, line: str) -> None:
    path.write_text(f"{line}\nname: n1\n")
    request = run_module(lambda: read(path), {})[exchange.RESULT_KEY]
    assert b"hunter2" not in base64.b64decode(request[0])
    assert run_module(lambda: read(path), exchange.parse_requested(request))["ETCD_NAME"] == "n1"


def test_a_password_that_reaches_the_controller_is_not_sent_back(path: Path) -> None:
    path.write_text("discovery-password: >-\n  hunter2\n")
    option = exchange.option_value(exchange.parse_requested(run_module(lambda: read(path), {})[exchange.RESULT_KEY]))
    assert '"ETCD_DISCOVERY_PASSWORD": "***"' in option


def test_the_request_survives_a_rollback_that_reports_its_own_error(path: Path) -> None:
    def act() -> dict[str, str]:
        try:
            return read(path)
        except QuorumError:
            raise ServerFailed("The rollback failed.") from None

    assert exchange.RESULT_KEY in run_module(act, {})


def test_json_needs_no_pyyaml(path: Path) -> None:
    path.write_text('{"name": "n1"}')
    assert run_module(lambda: read(path), None)["ETCD_NAME"] == "n1"


def test_without_a_controller_the_file_is_not_returned(path: Path) -> None:
    def attempt() -> None:
        with without_pyyaml():
            read(path)

    assert run_module(lambda: read(path), None).keys() == {"failed", "msg"}
    tried(attempt, lambda: read(path), mentions=["python3-yaml"])


@pytest.mark.parametrize("answer", [None, "text", {"a": "b"}, [1, None, [], "not base64", "\u00e9", "AAAA" * 200_000]])
def test_malformed_requests_are_ignored(answer: t.Any) -> None:
    assert exchange.parse_requested(answer) == {}
