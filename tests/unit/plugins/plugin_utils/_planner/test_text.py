# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Change
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan, Step, Turn, plan_text
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.text import format_members
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired

COUNT = Change("ETCD_SNAPSHOT_COUNT", None, "5")
NAME = Change("ETCD_NAME", "a", "etcd1")


def test_text_of_an_empty_plan() -> None:
    assert plan_text(Plan("etcd", "nothing")) == "cluster etcd: nothing to do"


def test_text_of_turns_and_changes() -> None:
    made = Plan(
        "etcd",
        "converge",
        (
            Turn((Step("etcd3", "start", "is down", (COUNT,)),), "nothing that serves is stopped"),
            Turn((Step("etcd1", "restart", "runs with different settings", (COUNT, NAME)),), "the quorum holds"),
        ),
    )
    assert plan_text(made, ["mind this"]).splitlines() == [
        "cluster etcd: planned changes",
        "  note: mind this",
        "  changes on etcd3, etcd1:",
        "    ETCD_SNAPSHOT_COUNT: (none) → 5",
        "  turn 1: start etcd3 (nothing that serves is stopped)",
        "    etcd3: start (is down)",
        "  turn 2: restart etcd1 (the quorum holds)",
        "    etcd1: restart (runs with different settings)",
        "      ETCD_NAME: a → etcd1",
    ]


def test_diff_shows_changes_of_a_first_start() -> None:
    made = Plan("etcd", "bootstrap", (Turn((Step("etcd1", "bootstrap", "first start", (COUNT,)),), "x"),), ("token t",))
    assert "→" not in plan_text(made)
    assert plan_text(made, diff=True).splitlines() == [
        "cluster etcd: bootstrap a new cluster, token t",
        "  turn 1: start etcd1 for the first time (x)",
        "    etcd1: first start",
        "      ETCD_SNAPSHOT_COUNT: (none) → 5",
    ]


def test_steps_for_certificates_are_described() -> None:
    turn = Turn((Step("etcd1", "certify", "server.crt is missing"),), "no server restarts for certificates")
    assert "etcd1: new certificates (server.crt is missing)" in plan_text(Plan("etcd", "converge", (turn,)))


def test_equal_steps_of_a_turn_are_listed_once_and_a_long_heading_counts_hosts() -> None:
    steps = tuple(Step(f"n{number}", "start", "is down") for number in range(7))
    assert plan_text(Plan("etcd", "cold-start", (Turn(steps, "x"),))).splitlines()[1:] == [
        "  turn 1: start n0, n1, n2, n3 and 3 more (x)",
        "    n0, n1, n2, n3, n4, n5, n6: start (is down)",
    ]


def test_the_table_of_members_is_followed_by_the_proxies() -> None:
    _heading, member, proxies = format_members([make_desired(1)], ["web1"])
    assert (member.split(), proxies.split()[-1]) == (["etcd1", "3.6.16", "http://10.0.0.1:2379"], "web1")


def test_the_removal_of_a_dead_member_names_only_that_member() -> None:
    step = Step("etcd2", "remove", "why", remove="1a", removed_label="etcd1")
    lines = plan_text(Plan("etcd", "converge", (Turn((step,), "x"),))).splitlines()[1:]
    assert [("etcd1" in line, "etcd2" in line) for line in lines] == [(True, False)] * 2
