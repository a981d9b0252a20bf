# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action ``stop_plan`` finds the leaders, and asks for a confirmation before a cluster stops serving."""

from __future__ import annotations

import dataclasses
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
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.role_variables import act


def plan(
    selected: t.Sequence[str] = (),
    confirmations: t.Sequence[object] = (),
    *,
    down: t.Container[str] = (),
    learners: t.Container[str] = (),
    is_checked: bool = True,
) -> dict[str, t.Any]:
    """Plan the stop of all hosts, or of the hosts that ``--limit`` selects. The servers in ``down`` do not run."""
    observed = observe(world(formed=True))
    members = [
        {
            "id": host.member_id,
            "name": name,
            "peer_urls": [],
            "healthy": name not in down,
            "is_learner": name in learners,
        }
        for name, host in observed.items()
    ]
    if sum(name not in down for name in HOSTS) < 2:
        members = [{**member, "healthy": False} for member in members]
    hosts = hostvars(
        {
            name: dataclasses.replace(
                host, process=None, local=None, service=dataclasses.replace(host.service, main_pid=0)
            )
            if name in down
            else host
            for name, host in observed.items()
        }
    )
    for name in HOSTS:
        hosts[name]["health"] = {"members": members} if is_checked and name not in down else {"msg": "No answer."}
    for name, confirmation in zip(selected or HOSTS, confirmations):
        hosts[name]["etcd_stop"] = confirmation
    playing = selected or HOSTS
    known = {**variables(hosts, active=playing, everyone=playing, batch=playing), "groups": {}}
    known.update({"ansible_limit": ",".join(selected)} if selected else {})
    with mock.patch.object(status, "make_variables_getter", return_value=hosts.__getitem__):
        known["status"] = act(status, {"hosts": HOSTS}, known)
    with mock.patch.object(stop_plan, "make_variables_getter", return_value=hosts.__getitem__):
        return dict(act(stop_plan, {"status": "status", "health": "health"}, known))


@pytest.mark.parametrize(
    ("confirmations", "needs_confirmation"),
    [((True, "yes", "true"), False), ((True, True, "no"), True), (("", True, True), True)],
)
def test_all_hosts_confirm_a_stop_without_a_limit(confirmations: tuple[object, ...], needs_confirmation: bool) -> None:
    result = plan(confirmations=confirmations)
    assert result["needs_confirmation"] is needs_confirmation
    assert result["leaders"] == ["etcd1"]
    assert all(host in result["consequence"] for host in HOSTS)


@pytest.mark.parametrize(
    ("selected", "state", "needs_confirmation"),
    [
        pytest.param(["etcd2"], {}, False, id="one of three"),
        pytest.param(["etcd2", "etcd3"], {}, True, id="two of three"),
        pytest.param(HOSTS, {}, True, id="the whole cluster"),
        pytest.param(["etcd2"], {"down": ["etcd3"]}, True, id="another member is down"),
        pytest.param(["etcd2", "etcd3"], {"down": ["etcd3"]}, True, id="a selected member is down"),
        pytest.param(["etcd3"], {"down": ["etcd3"]}, False, id="already stopped"),
        pytest.param(["etcd1"], {"down": ["etcd2", "etcd3"]}, False, id="no quorum anyway"),
        pytest.param(["etcd2", "etcd3"], {"learners": ["etcd2", "etcd3"]}, False, id="learners"),
        pytest.param(["etcd1"], {"learners": ["etcd2", "etcd3"]}, True, id="the only voter"),
        pytest.param(["etcd2"], {"is_checked": False}, True, id="unknown"),
    ],
)
def test_a_stop_with_a_limit_asks_if_the_quorum_may_end(
    selected: list[str], state: dict[str, t.Any], needs_confirmation: bool
) -> None:
    assert plan(selected, **state)["needs_confirmation"] is needs_confirmation
    assert not plan(selected, [True] * len(selected), **state)["needs_confirmation"]
