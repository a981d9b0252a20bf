# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes the entries of ``errors.yml`` and ``refusals.yml`` in messages, so that tests need not repeat them."""

from __future__ import annotations

import re
import string
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Problem
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired import errors
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner import refusals


def error_pattern(code: str) -> str:
    """Return a regular expression for the problem of an entry in ``errors.yml``, such as ``authority/expired``."""
    return _pattern(errors._texts(), code, "problem")


def is_error(message: str, code: str) -> bool:
    """Return whether a message contains the problem of an entry in ``errors.yml``."""
    return re.search(error_pattern(code), message) is not None


def is_refusal(message: str, code: str) -> bool:
    """Return whether a message contains the reason of an entry in ``refusals.yml``."""
    return re.search(_pattern(refusals.texts(), code, "reason"), message) is not None


def refusal_cases(error: refusals.PlanRefused) -> list[str]:
    """Return ``CODE/CASE`` for each refusal, or only ``CODE`` if the code has no cases."""
    return [_refusal_case(refusal) for refusal in error.refusals]


def _refusal_case(refusal: Problem) -> str:
    entry = refusals.texts()[refusal.code]
    cases = [f"{refusal.code}/{name}" for name, case in entry.items() if isinstance(case, dict)]
    matching = [case for case in cases if re.fullmatch(_pattern(refusals.texts(), case, "reason"), refusal.reason)]
    return matching[0] if matching else refusal.code


def _pattern(catalog: t.Mapping[str, t.Any], code: str, key: str) -> str:
    name, _slash, case = code.partition("/")
    template = (catalog[name][case] if case else catalog[name])[key]
    parts = string.Formatter().parse(template)
    return "".join(re.escape(text) + ("" if field is None else ".*") for text, field, _format, _conversion in parts)
