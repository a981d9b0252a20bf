# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what a run says about a running member that is not in the inventory."""

from __future__ import annotations

import typing as t
from unittest import mock

from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import Decision
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning

KNOWN_HOSTS = ["etcd1", "etcd2"]


def plan_without_last_host(**spec: t.Any) -> Decision:
    hostvars = planning.hostvars(planning.observe(planning.world(formed=True)), **dict.fromkeys(KNOWN_HOSTS, spec))
    del hostvars["etcd3"]
    variables = planning.variables(hostvars, active=KNOWN_HOSTS, everyone=KNOWN_HOSTS, batch=KNOWN_HOSTS)
    run = planning.run_of(KNOWN_HOSTS, {**variables, "groups": {}, "playbook_dir": "/"}, check_mode=True)
    return plan_cluster("etcd", run._replace(open_directory=mock.MagicMock()))


def test_the_run_names_the_member_and_suggests_an_update() -> None:
    planned = plan_without_last_host(settings={"log-level": "warn"})
    assert "git pull" in planned.text
    assert "etcd3" in planned.record.members[-1]


def test_a_removal_does_not_call_the_member_dead() -> None:
    planned = plan_without_last_host(remove=["etcd3"])
    assert "remove etcd3" in planned.text
    assert "dead" not in planned.text
    assert "etcd3" not in "".join(planned.record.members)
