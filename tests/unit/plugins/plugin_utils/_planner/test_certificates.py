# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Certificates are installed before the turns of a plan."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan, Step, Turn, with_certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import make_host_step

HOSTS = ("etcd1", "etcd2", "etcd3")
REASONS = dict.fromkeys(HOSTS, "server.crt expires")


@pytest.mark.parametrize(
    ("last", "leaves"),
    [
        (Step("etcd1", "remove", "leaves the cluster", remove="1", decommission=True), True),
        (Step("etcd1", "join", "is replaced", remove="1", decommission=True), False),
        (Step("etcd1", "remove", "removes etcd4", remove="4"), False),
        (Step("etcd1", "remove", "the package's etcd is unused", decommission=True, unused=True), False),
    ],
)
def test_only_hosts_that_leave_get_no_certificates(last: Step, leaves: bool) -> None:
    proxies = ("etcd1",) if last.unused else ()
    made = with_certificates(Plan("etcd", "converge", (Turn((last,), ""),), proxies=proxies), REASONS)
    assert [step.host for step in made.turns[0].steps] == [host for host in HOSTS if host != "etcd1" or not leaves]


def required_hosts(made: Plan) -> tuple[str, ...]:
    """Return the hosts that the step of etcd1 in the second turn depends on."""
    own = make_host_step("etcd1", made, 1, at_once=True)
    assert own is not None
    return own.required_hosts


def test_a_cold_start_does_not_depend_on_the_certificates_of_other_hosts() -> None:
    start = Turn(tuple(Step(host, "start", "is down") for host in HOSTS), "all start together")
    made = with_certificates(Plan("etcd", "cold-start", (start,)), REASONS)
    assert required_hosts(made) == ()
    made = with_certificates(Plan("etcd", "converge", (start,)), REASONS)
    assert required_hosts(made) == ("etcd2", "etcd3")
