# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose what keeps fencing from working. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.fencing_rules import FAILING, MISSING
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost, PeerProblem
from ....module_utils._core.text import escape_unprintable
from ..._planner.finding_kinds import finding
from ..._planner.pending_restore import find_unused_restores


def diagnose_fencing(observed: t.Mapping[str, ObservedHost], names: t.Mapping[str, str]) -> t.Iterator[Problem]:
    """Yield the findings about host tools and watchers that do not run, and about peers that members cannot check.

    :param names: the member name of each host.
    """
    # The previous cluster may serve next to an unused restore, which has its own finding.
    unused_hosts = {host for restore in find_unused_restores(observed) for host in restore.hosts}
    names_by_problem: dict[str, list[str]] = {}
    for host, each in observed.items():
        if each.fence is None or host in unused_hosts:
            continue
        fault = escape_unprintable(each.internal.host_tool_fault)
        if fault:
            yield finding("fencing-stopped", names[host], f"the host tool cannot run: {fault}")
        else:
            yield from _diagnose_watcher(names[host], f"{each.service.name}-fence", each.fence.watcher)
        is_fenced = each.fence.stop or each.fence.doubt or each.service.fenced
        for problem in () if is_fenced else each.fence.problems:
            names_by_problem.setdefault(problem, []).append(names[host])
    for problem, members in names_by_problem.items():
        yield _report_incomplete(", ".join(members), problem)


def find_peer_problem(found: Problem, observed: t.Iterable[ObservedHost]) -> PeerProblem | None:
    """Return the observation from which a finding ``fencing-incomplete`` was built, if it is about a peer."""
    candidates = (each for host in observed if host.fence for each in host.fence.peer_problems)
    return next((each for each in candidates if _report_incomplete(found.subject, each.problem) == found), None)


def _report_incomplete(subject: str, problem: str) -> Problem:
    return finding("fencing-incomplete", subject, escape_unprintable(problem))


def _diagnose_watcher(name: str, unit: str, state: str) -> t.Iterator[Problem]:
    """Yield a finding if a watcher does not run. An outdated watcher still checks its member."""
    if state == MISSING:
        yield finding("fencing-stopped", name, f"{unit}.service is missing")
    elif state == FAILING:
        yield finding("fencing-stopped", name, f"{unit}.service fails", case="failing", unit=unit)
