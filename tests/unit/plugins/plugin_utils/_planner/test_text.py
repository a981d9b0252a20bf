# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Change
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan, Step, Turn, plan_text
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.text import members_text
from ansible_collections.quorum.etcd.tests.unit.simulation import make_desired

COUNT = Change("ETCD_SNAPSHOT_COUNT", None, "5")


def test_text_of_an_empty_plan() -> None:
    assert plan_text(Plan("etcd", "nothing")) == "cluster etcd: nothing to do"


def test_text_of_turns_and_changes() -> None:
    made = Plan(
        "etcd",
        "converge",
        (
            Turn((Step("etcd3", "start", "is down", (COUNT,)),), "nothing that serves is stopped"),
            Turn((Step("etcd1", "restart", "runs with different settings", (COUNT,)),), "the quorum holds without it"),
        ),
    )
    assert plan_text(made, ["mind this"]).splitlines() == [
        "cluster etcd: converge",
        "  note: mind this",
        "  turn 1: nothing that serves is stopped",
        "    etcd3: start (is down)",
        "      ETCD_SNAPSHOT_COUNT: (none) → 5",
        "  turn 2: the quorum holds without it",
        "    etcd1: restart (runs with different settings)",
        "      ETCD_SNAPSHOT_COUNT: (none) → 5",
    ]


def test_diff_shows_changes_of_a_first_start() -> None:
    made = Plan("etcd", "bootstrap", (Turn((Step("etcd1", "bootstrap", "first start", (COUNT,)),), "x"),), ("token t",))
    assert "→" not in plan_text(made)
    assert plan_text(made, diff=True).splitlines() == [
        "cluster etcd: bootstrap, token t",
        "  turn 1: x",
        "    etcd1: first start",
        "      ETCD_SNAPSHOT_COUNT: (none) → 5",
    ]


def test_steps_for_certificates_are_described() -> None:
    turn = Turn((Step("etcd1", "certify", "server.crt is missing"),), "no server restarts for certificates")
    assert "etcd1: new certificates (server.crt is missing)" in plan_text(Plan("etcd", "converge", (turn,)))


def test_the_summary_lists_members_proxies_and_the_next_command() -> None:
    lines = members_text("etcd", [make_desired(1)], ["web1"], "etcdctl endpoint status").splitlines()
    assert lines[2].split() == ["etcd1", "3.6.16", "http://10.0.0.1:2379"]
    assert [line.rpartition(": ")[2] for line in lines[3:]] == ["web1", "etcdctl endpoint status"]
