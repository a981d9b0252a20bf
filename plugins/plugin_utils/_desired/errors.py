# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build errors about variables and settings from the message templates in ``errors.yml``."""

from __future__ import annotations

import functools
import pkgutil
import typing as t

import yaml

from ...module_utils._core.errors import InvalidInput, QuorumError
from ...module_utils._core.model import ValidationError


@functools.lru_cache(maxsize=None)
def _texts() -> dict[str, dict[str, t.Any]]:
    """Load and cache ``errors.yml``."""
    texts: dict[str, dict[str, t.Any]] = yaml.safe_load(t.cast("bytes", pkgutil.get_data(__package__, "errors.yml")))
    return texts


def format_messages(texts: t.Mapping[str, t.Any], code: str, *keys: str, **values: object) -> list[str]:
    """Return the templates ``keys`` of an entry in a message catalog, each formatted with ``values``.

    :param code: the name of the entry in ``texts``, or ``NAME/CASE`` if the entry has several cases.
    :param keys: the names of the templates in the entry, such as ``problem`` and ``remedy``.
    """
    name, _slash, case = code.partition("/")
    entry = texts[name][case] if case else texts[name]
    return [entry[key].format(**values) for key in keys]


def make_validation_error(code: str, subject: str = "", **values: object) -> ValidationError:
    """Build a ``ValidationError`` from the entry ``code`` of ``errors.yml``, formatted with ``values``.

    :param code: the name of the entry, or ``NAME/CASE`` if the entry has several cases.
    :param subject: the variable that the error is about. The default is the part of ``code`` before the slash.
    """
    return ValidationError(
        subject or code.partition("/")[0], *format_messages(_texts(), code, "problem", "remedy", **values)
    )


def make_fatal_error(code: str, kind: type[QuorumError] = InvalidInput, **values: object) -> QuorumError:
    """Build, but do not raise, an exception of class ``kind`` from the entry ``code`` of ``errors.yml``.

    :param code: the name of the entry, or ``NAME/CASE`` if the entry has several cases.
    :param values: the values for the placeholders in the entry's problem and remedy.
    """
    problem, remedy = format_messages(_texts(), code, "problem", "remedy", **values)
    return kind(problem, remedy=remedy)
