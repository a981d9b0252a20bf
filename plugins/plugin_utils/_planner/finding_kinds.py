# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build findings from their catalog, ``findings.yml``, which is only read once a run has a finding."""

from __future__ import annotations

import dataclasses
import functools
import pkgutil
import typing as t

from ansible.module_utils.common.yaml import yaml_load

from ...module_utils._core.errors import Problem


@dataclasses.dataclass(frozen=True)
class Kind:
    """An entry of ``findings.yml``, whose header describes the fields."""

    page: str
    problem: str
    remedy: str
    cases: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    about: str = "protection"
    member_changes: t.Sequence[str] = ()
    cluster_changes: t.Sequence[str] = ()


@functools.cache
def read_kinds() -> dict[str, Kind]:
    """Return the kinds of findings by code, with the most urgent kind first."""
    entries = yaml_load(t.cast("bytes", pkgutil.get_data(__package__ or "", "findings.yml")))
    return {code: Kind(**entry) for code, entry in entries.items()}


def list_performance_codes() -> set[str]:
    """Return the codes of the findings that only the status measures, and that fail no scheduled check."""
    return {code for code, kind in read_kinds().items() if kind.about == "performance"}


def finding(code: str, subject: str, evidence: str, *, case: str = "", **values: object) -> Problem:
    """Build a finding whose reason is ``PROBLEM: EVIDENCE``, with ``values`` filled into the remedy's placeholders."""
    kind = read_kinds()[code]
    remedy = kind.cases[case] if case else kind.remedy
    return Problem(code, subject, f"{kind.problem}: {evidence}", remedy.format(**values))


def sort_by_urgency(findings: t.Iterable[Problem]) -> tuple[Problem, ...]:
    """Return the findings with the most urgent kind first."""
    return tuple(sorted(findings, key=lambda found: list(read_kinds()).index(found.code)))
