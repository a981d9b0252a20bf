# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action ``stop_plan`` finds the leaders, and asks for a confirmation before all clusters stop."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.action import status, stop_plan
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    hostvars,
    observe,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._pipeline.role_variables import act


@pytest.mark.parametrize(
    ("confirmations", "run", "needs_confirmation"),
    [
        ((True, "yes", "true"), {}, False),
        ((True, True, "no"), {}, True),
        (("", True, True), {}, True),
        ((False, False, False), {"ansible_limit": "etcd*"}, False),
    ],
)
def test_all_hosts_or_a_limit_confirm_a_stop(
    confirmations: tuple[object, ...], run: dict[str, t.Any], needs_confirmation: bool
) -> None:
    hosts = hostvars(observe(world(formed=True)))
    for host, confirmation in zip(HOSTS, confirmations):
        hosts[host]["etcd_stop"] = confirmation
    known = {**variables(hosts), "groups": {}, **run}
    with mock.patch.object(status, "make_variables_getter", return_value=hosts.__getitem__):
        known["status"] = act(status, {"hosts": HOSTS}, known)

    with mock.patch.object(stop_plan, "make_variables_getter", return_value=hosts.__getitem__):
        result = act(stop_plan, {"status": "status"}, known)

    assert result["needs_confirmation"] is needs_confirmation
    assert result["leaders"] == ["etcd1"]
    assert all(host in result["clusters"] for host in HOSTS)
