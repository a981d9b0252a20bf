# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define how the user can overrule the prediction that a start or a connection would fail."""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.errors import Problem

FENCING_CHECK = "cluster-maybe-replaced"
"""The check with which fencing keeps a voter waiting. It is part of the unit, and so never causes a refusal."""

# The checks of the data files are not listed, because a server that stops without its files loses them for good.
SKIPPABLE_START_CHECKS = (
    "address-without-interface",
    "binary-unusable",
    FENCING_CHECK,
    "config-file-unusable",
    "container-cannot-start",
    "directory-inaccessible",
    "log-file-unwritable",
    "peer-certificate-invalid",
    "program-not-allowed",
    "tls-file-unusable",
    "token-key-unusable",
    "unit-cannot-start",
)
SKIP_CONNECTION_CHECKS = "If you are sure that the members can connect, set etcd_verify_ports: false."


class StartVerdict(t.NamedTuple):
    """The obstacles that keep a server from being stopped or started, and the warnings about skipped obstacles."""

    refusals: tuple[Problem, ...]
    warnings: tuple[str, ...]


def judge_start_obstacles(
    obstacles: t.Sequence[Problem], skipped_codes: t.Sequence[str], *, is_drain: bool = False
) -> StartVerdict:
    """Divide obstacles into refusals and warnings. The last remedy says how to skip the refusals, if that is allowed.

    :param is_drain: whether the user may have called ``etcd-away`` instead of a playbook.
    """
    codes = [code for code in skipped_codes if code in SKIPPABLE_START_CHECKS]
    refusals = [obstacle for obstacle in obstacles if obstacle.code not in codes]
    warnings = [mark_as_skipped(obstacle.reason, obstacle.code) for obstacle in obstacles if obstacle.code in codes]
    if refusals and all(refusal.code in SKIPPABLE_START_CHECKS for refusal in refusals):
        listed = ",".join(dict.fromkeys([*codes, *(refusal.code for refusal in refusals)]))
        flag = f" (for etcd-away, --skip-start-checks {listed})" if is_drain else ""
        repair = refusals[-1].remedy
        remedy = f"{repair} If you are sure that the server can start, add -e etcd_skip_start_checks={listed}{flag}."
        # Equal remedies must stay equal, because they are printed only once.
        refusals = [
            *(refusal for refusal in refusals if refusal.remedy != repair),
            *(dataclasses.replace(refusal, remedy=remedy) for refusal in refusals if refusal.remedy == repair),
        ]
    return StartVerdict(tuple(refusals), tuple(warnings))


def mark_as_skipped(reason: str, code: str) -> str:
    """Return the warning about an obstacle whose check the user has skipped."""
    return f"{reason} [{code}, skipped]"


def describe_skipped_checks(codes: t.Iterable[str]) -> str:
    """Return the warning with which a plan names the skipped checks."""
    skipped = list(dict.fromkeys(codes))
    predictions = [code for code in skipped if code != FENCING_CHECK]
    clauses = []
    if predictions:
        clauses.append(f"these start checks only warn, so a server may not start: {', '.join(predictions)}")
    if FENCING_CHECK in skipped:
        clauses.append(f"voters start even if fencing cannot rule out that their cluster was replaced: {FENCING_CHECK}")
    return "; ".join(clauses)
