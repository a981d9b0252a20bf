# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Marks the parameters of a test that only the soak test runs."""

from __future__ import annotations

import typing as t

import pytest

T = t.TypeVar("T")


def soak_except(values: t.Iterable[T], sample: t.Container[T]) -> list[t.Any]:
    """Return ``values`` as parameters that have the marker ``soak``, unless they are in ``sample``."""
    return [pytest.param(value, marks=() if value in sample else pytest.mark.soak) for value in values]
