# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the results of checks, and set aside the findings that the user has accepted. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ..._planner.finding_kinds import sort_by_urgency


@dataclasses.dataclass(frozen=True)
class NotChecked:
    """Something that a run could not check, which is neither good news nor a finding.

    :ivar members: the names of the members that it is about, if the check is needless once they are removed.
    """

    subject: str
    reason: str
    members: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.subject}, because {self.reason}"


Results = t.Iterator[Problem | NotChecked]


class Diagnosis(t.NamedTuple):
    """The results for one cluster. The most urgent finding comes first."""

    findings: tuple[Problem, ...]
    accepted: tuple[Problem, ...]
    not_checked: tuple[NotChecked, ...]


def sort_results(results: t.Iterable[Problem | NotChecked], accepted: t.Mapping[str, t.Container[str]]) -> Diagnosis:
    """Sort the results of all checks.

    :param accepted: ``etcd_accepted_findings`` of each observed host, by member name. A finding about the whole cluster
        is only accepted if all of these hosts list its code.
    """

    def is_accepted(found: Problem) -> bool:
        deciding = [accepted[found.subject]] if found.subject in accepted else list(accepted.values())
        return bool(deciding) and all(found.code in codes for codes in deciding)

    distinct = list(dict.fromkeys(results))
    findings = sort_by_urgency(result for result in distinct if isinstance(result, Problem))
    return Diagnosis(
        tuple(found for found in findings if not is_accepted(found)),
        tuple(filter(is_accepted, findings)),
        tuple(result for result in distinct if isinstance(result, NotChecked)),
    )
