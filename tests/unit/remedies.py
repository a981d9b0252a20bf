# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follows the remedies that the code prints, without depending on their wording."""

from __future__ import annotations

import ast
import functools
import importlib
import re
import sys
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ValidationError

PLUGINS = Path(__file__).resolve().parents[2] / "plugins"
Attempt = t.Callable[[], t.Any]

followed: list[tuple[str, str, str]] = []
"""The arguments of ``note_as_followed``, which the pytest plugin ``tests.tools.remedies`` collects after each test."""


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


def tried(file: str, attempt: Attempt, *ways: Attempt, mentions: t.Sequence[str] = ()) -> None:
    """Assert that ``attempt`` fails with a remedy, and that each of ``ways`` succeeds.

    Each way follows the remedy as printed, and then repeats the attempt. A remedy that offers alternatives needs one
    way for each alternative.

    :param file: the path below ``plugins`` that has the remedy, such as ``modules/kv.py``.
    :param mentions: the commands, variables and values that the remedy must contain.
    """
    remedy = printed_by(attempt)
    assert remedy, "The attempt does not fail with a remedy."
    assert _may_be_from(file, remedy), f"The remedy is not from {file}: {remedy}"
    assert_mentions(remedy, mentions)
    assert ways, "Nobody follows the remedy."
    for number, way in enumerate(ways, 1):
        then = printed_by(way)
        assert then is None, f"Way {number} fails, too: {then}"
    caller = sys._getframe(1)
    note_as_followed(file, remedy, f"{caller.f_code.co_filename}:{caller.f_lineno}")


def _may_be_from(file: str, remedy: str) -> bool:
    """Return whether a remedy begins with a string in a file, or contains a string of several words from that file."""
    phrases = _read_phrases(file)
    return remedy.startswith(phrases) or any(phrase.strip() in remedy for phrase in phrases if len(phrase.split()) > 1)


@functools.lru_cache(maxsize=None)
def _read_phrases(file: str) -> tuple[str, ...]:
    """Return the strings with a space that a file below ``plugins`` contains or imports."""
    tree = ast.parse((PLUGINS / file).read_text(encoding="utf-8"))
    values = [*(node.value for node in ast.walk(tree) if isinstance(node, ast.Constant)), *read_globals(file).values()]
    return tuple(value for value in values if isinstance(value, str) and " " in value)


def read_globals(file: str) -> dict[str, t.Any]:
    """Import a file below ``plugins``, and return its global variables."""
    name = file[: -len(".py")].replace("/", ".")
    return vars(importlib.import_module(f"ansible_collections.quorum.etcd.plugins.{name}"))


def note_as_followed(path: str, remedy: str, case: str) -> None:
    """Record that a test follows a remedy of a file or package below ``plugins``.

    :param case: distinguishes the tests for a remedy that is written in several places.
    """
    followed.append((path, remedy, case))


def terms_of(way: str) -> list[str]:
    """Return the commands, variables and values in the description of a way, where they are in backticks."""
    return re.findall(r"`([^`]+)`", way)


def assert_mentions(remedy: str, terms: t.Iterable[str]) -> None:
    missing = [term for term in terms if term not in remedy]
    assert not missing, f"The remedy lacks {missing}: {remedy}"
