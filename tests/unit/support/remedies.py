# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follows the remedies that the code prints, without depending on their wording."""

from __future__ import annotations

import re
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ValidationError

Attempt = t.Callable[[], t.Any]


def printed_by(attempt: Attempt) -> str | None:
    """Run an attempt, and return the remedy with which it fails, or ``None`` if it succeeds.

    The remedy may come from an exception, a failed module result or a list of validation errors.
    """
    try:
        result = attempt()
    except QuorumError as error:
        return error.remedy or " ".join(refusal["remedy"] for refusal in error.details.get("refusals", ()))
    if isinstance(result, (list, tuple)) and any(isinstance(one, ValidationError) for one in result):
        return " ".join(one.remedy for one in result)
    return str(result.get("remedy", "")) if isinstance(result, dict) and result.get("failed") else None


def tried(attempt: Attempt, *ways: Attempt, mentions: t.Sequence[str] = ()) -> None:
    """Assert that ``attempt`` fails with a remedy, and that each of ``ways`` succeeds.

    Each way follows the remedy as printed, and then repeats the attempt. A remedy that offers alternatives needs one
    way for each alternative.

    :param mentions: the commands, variables and values that the remedy must contain.
    """
    remedy = printed_by(attempt)
    assert remedy, "The attempt does not fail with a remedy."
    assert_mentions(remedy, mentions)
    assert ways, "Nobody follows the remedy."
    for number, way in enumerate(ways, 1):
        then = printed_by(way)
        assert then is None, f"Way {number} fails, too: {then}"


def terms_of(way: str) -> list[str]:
    """Return the commands, variables and values in the description of a way, where they are in backticks."""
    return re.findall(r"`([^`]+)`", way)


def assert_mentions(remedy: str, terms: t.Iterable[str]) -> None:
    missing = [term for term in terms if term not in remedy]
    assert not missing, f"The remedy lacks {missing}: {remedy}"
