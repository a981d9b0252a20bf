# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the changes in the outcome file of a dry run with the effects of the real run.

The comparison must stay independent of the planner, so this package imports nothing from ``plugins``.
"""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.tests.system.mistakes.plans.codes import MEANINGS, Pattern
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.effects import Effect, Kind

Change = t.Mapping[str, t.Any]
"""An entry of ``changes`` in the outcome file."""

_CODES_OF_LATER_PLANS = ("server-", "member-", "certificates", "ca-", "tls-")


def add_later_plans(dry_run: t.Sequence[Change], real_run: t.Sequence[Change]) -> list[Change]:
    """Return the dry run's changes, with the real run's later plans if the dry run has announced further changes.

    The manual allows any change in a later plan. This test only allows changes of servers, members and TLS, because a
    dry run can foresee the other changes.
    """
    if not any(change["code"] == "further-changes" for change in dry_run):
        return list(dry_run)
    return [*dry_run, *(change for change in real_run if change["code"].startswith(_CODES_OF_LATER_PLANS))]


def compare(changes: t.Sequence[Change], effects: t.Sequence[Effect]) -> list[str]:
    """Return a sentence for each difference between a plan and a run."""
    unknown_codes = sorted({change["code"] for change in changes}.difference(MEANINGS))
    if unknown_codes:
        return [f"codes.py lacks the code {code}" for code in unknown_codes]
    return [*_find_unannounced_effects(changes, effects), *_find_unfulfilled_changes(changes, effects)]


def drop_background_effects(effects: t.Iterable[Effect]) -> list[Effect]:
    """Return the effects without the snapshots, which the backup schedule takes and deletes at any time."""
    return [effect for effect in effects if effect.kind is not Kind.SNAPSHOT]


def _find_unannounced_effects(changes: t.Sequence[Change], effects: t.Sequence[Effect]) -> t.Iterator[str]:
    for effect in drop_background_effects(effects):
        announcements = [change for change in changes if _announces(change, effect)]
        if not announcements:
            yield f"not announced: {effect}"
        elif _removes_protection(effect) and not any(map(_excuses_lost_protection, announcements)):
            yield f"announced without a warning: {effect}"


def _find_unfulfilled_changes(changes: t.Sequence[Change], effects: t.Sequence[Effect]) -> t.Iterator[str]:
    for change in changes:
        evidence = MEANINGS[change["code"]].evidence
        if not change["certain"] or not evidence:
            continue
        for host in change["hosts"] or [""]:
            if not any(_matches(change, host, evidence, effect) for effect in effects):
                yield f"did not happen: {host or 'etcd'}: {change['code']} {change['subject']}: {change['description']}"


def _announces(change: Change, effect: Effect) -> bool:
    meaning = MEANINGS[change["code"]]
    patterns = (*meaning.evidence, *meaning.side_effects)
    return any(_matches(change, host, patterns, effect) for host in change["hosts"] or [""])


def _matches(change: Change, host: str, patterns: t.Iterable[Pattern], effect: Effect) -> bool:
    subject = MEANINGS[change["code"]].subject
    is_named = subject and effect.kind is not Kind.SERVER_FILE
    is_concerned = change["subject"] == subject.format(effect.name) if is_named else effect.host == host
    return is_concerned and any(pattern.matches(effect) for pattern in patterns)


def _removes_protection(effect: Effect) -> bool:
    if effect.kind is Kind.BACKUP_RETENTION and isinstance(effect.before, int) and isinstance(effect.after, int):
        return effect.after < effect.before
    return effect.kind in (Kind.AUTHENTICATION, Kind.BACKUP_REPOSITORY) and effect.after is None


def _excuses_lost_protection(change: Change) -> bool:
    # A removed member's backups need no warning, because the remaining members continue theirs.
    return bool(change["removes_protection"]) or change["code"] == "server-remove"
