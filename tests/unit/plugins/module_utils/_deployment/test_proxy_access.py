# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the refusal of gRPC proxies that lend their certificate or their cache, with the units of the role."""

from __future__ import annotations

import contextlib
import typing as t
from unittest import mock

import pytest

pytest.importorskip("ansible.parsing", reason="only the controller renders units")

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.proxy_access import (
    refuse_lent_certificate,
    refuse_shared_cache,
)
from ansible_collections.quorum.etcd.tests.unit.support.roles import rendered

CLIENT = {"proxy_ca_path": "/ca.crt", "proxy_client_cert": "/100%.crt", "proxy_client_key": "/client.key"}
SERVER = {"proxy_server_cert": "/server.crt", "proxy_server_key": "/server.key"}
OF_HOST = {"__proxy_certificates": {"ca_path": "/ca.crt", "client_cert": "/host.crt", "client_key": "/host.key"}}


def render_unit(**given: t.Any) -> str:
    common = {"proxy_kind": "grpc-proxy", "proxy_version": "3.6.18", "proxy_endpoints": ["a:2379", "https://b:2379"]}
    return "\n".join(rendered("proxy", "systemd.j2", **{**common, **given}))


def expect(*, is_refused: bool) -> t.ContextManager[object]:
    return pytest.raises(Refused) if is_refused else contextlib.nullcontext()


@pytest.mark.parametrize(
    ("given", "is_refused"),
    [
        (CLIENT, True),
        ({**CLIENT, **SERVER}, True),
        ({**CLIENT, **SERVER, "proxy_server_ca_path": "/ca.crt"}, False),
        (OF_HOST, False),
        ({**OF_HOST, **SERVER}, True),
        ({}, False),
    ],
)
def test_a_proxy_with_a_certificate_must_require_certificates(given: dict[str, t.Any], is_refused: bool) -> None:
    with expect(is_refused=is_refused):
        refuse_lent_certificate(render_unit(**given))


@pytest.mark.parametrize(
    ("answers", "exists", "is_refused"),
    [
        ([True], True, True),
        ([None, True], True, True),
        ([None, False], False, False),
        ([None, None], False, True),
        ([None, None], True, False),
    ],
)
def test_the_first_member_that_answers_decides_about_the_cache(
    answers: list[bool | None], exists: bool, is_refused: bool
) -> None:
    world, ask = mock.Mock(dry=False), mock.Mock(side_effect=answers)
    world.service.unit.return_value = "[Unit]" if exists else None
    with expect(is_refused=is_refused):
        refuse_shared_cache(world, render_unit(**CLIENT), ask)
    assert ask.call_args_list[0].args == ("https://a:2379", Connection("/ca.crt", "/100%.crt", "/client.key"))


def test_a_gateway_asks_no_member() -> None:
    ask = mock.Mock()
    refuse_shared_cache(mock.Mock(), render_unit(proxy_kind="gateway"), ask)
    ask.assert_not_called()
