# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Errors in variables and settings, with their texts from ``errors.yml``. Pure."""

from __future__ import annotations

import functools
import pkgutil
import typing as t

import yaml

from ...module_utils._core.errors import InvalidInput, QuorumError
from ...module_utils._core.model import ValidationError


@functools.lru_cache(maxsize=None)
def _texts() -> dict[str, dict[str, t.Any]]:
    texts: dict[str, dict[str, t.Any]] = yaml.safe_load(t.cast("bytes", pkgutil.get_data(__package__, "errors.yml")))
    return texts


def filled(texts: t.Mapping[str, t.Any], code: str, *keys: str, **values: object) -> list[str]:
    """Some texts of a code, filled in. ``code`` may have a case: ``CODE/CASE``."""
    name, _slash, case = code.partition("/")
    entry = texts[name][case] if case else texts[name]
    return [entry[key].format(**values) for key in keys]


def invalid(code: str, subject: str = "", **values: object) -> ValidationError:
    """The error in a variable, filled in. The code is the name of the variable unless there is a ``subject``."""
    return ValidationError(subject or code.partition("/")[0], *filled(_texts(), code, "problem", "remedy", **values))


def fatal(code: str, kind: type[QuorumError] = InvalidInput, **values: object) -> QuorumError:
    """An error that ends the task at once, filled in."""
    problem, remedy = filled(_texts(), code, "problem", "remedy", **values)
    return kind(problem, remedy=remedy)
