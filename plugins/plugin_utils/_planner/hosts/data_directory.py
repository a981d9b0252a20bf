# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe and check the data directory of one host."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedData, ObservedHost, Space
from ..plan import classify_host
from ..refusals import make_refusal
from .adoption import must_move_data

_STATE_DESCRIPTIONS = {"absent": "missing", "empty": "empty", "incomplete": "missing its WAL"}


def make_space(size: int, environment: t.Mapping[str, str]) -> Space:
    """Return a ``Space`` that compares a database of ``size`` bytes with the quota in a server's environment.

    Without ``ETCD_QUOTA_BACKEND_BYTES``, the quota is 0, which stands for etcd's default.
    """
    return Space(size, int(environment.get("ETCD_QUOTA_BACKEND_BYTES") or 0))


def describe_loss(desired: Desired, observed: ObservedHost) -> str:
    """Return a sentence that says that a member has no data, and in which state its data directory is."""
    state = describe_missing_data(observed.data)
    if observed.data.missing_mounts:
        return f"{desired.label} cannot access its data: {state}"
    if classify_host(observed) == "lost":
        return f"{desired.label} has lost its data: {state}"
    return f"{desired.label} has not finished its first start, or has lost its data and configuration: {state}"


def describe_missing_data(data: ObservedData) -> str:
    """Return a phrase such as "/var/lib/etcd is empty" for a data directory that is missing, empty or has no WAL."""
    state = f"{data.path} is {_STATE_DESCRIPTIONS.get(data.state, data.state)}"
    if data.missing_mounts:
        state += f", and {describe_missing_mounts(data)}"
    return f"{state}, but {describe_doubtful_data(data)}" if data.moves else state


def describe_missing_mounts(data: ObservedData) -> str:
    """Return a phrase that says that nothing is mounted at ``data.missing_mounts``, which must not be empty."""
    return f"no file system is mounted at {', '.join(data.missing_mounts or ())}"


def describe_doubtful_data(data: ObservedData) -> str:
    """Return a phrase that names other directories which may hold the missing data, and why that is not certain."""
    return " and ".join(f"{move.target} has data that may be older: {move.problem}" for move in data.moves)


def describe_signs_of_data(data: ObservedData) -> t.Iterator[str]:
    """Yield the reasons to believe that missing data still exists."""
    if data.moves:
        yield describe_doubtful_data(data)
    if data.held:
        yield "its server has a WAL open that was moved or is hidden by a mount"
    if data.missing_mounts is None:
        yield "the configuration of its mounts cannot be read"
    elif data.missing_mounts:
        yield f"{', '.join(data.missing_mounts)} should be mounted there, and is not"


def move_aside_hint(observed: ObservedHost) -> str:
    """Return the phrase "move the directory aside (COMMAND)" for the host's data directory."""
    return f"move the directory aside ({observed.data.aside_command})"


def check_data_move(desired: Desired, observed: ObservedHost) -> list[Problem]:
    """Return a refusal if the data or WAL is outside the desired directory and cannot move there, or else ``[]``."""
    problem = next((move.problem for move in observed.data.moves if move.problem), "")
    if classify_host(observed) == "unmanaged" and not (observed.process and must_move_data(observed.data.path)):
        problem = "another tool runs the server. Its data can move once it is adopted"
    present, wanted = observed.data.places, desired.places
    if problem and present.data != wanted.data:
        return [make_refusal("data-dir-changed", desired.host, path=present.data, target=wanted.data, problem=problem)]
    if problem and present.log != wanted.log:
        return [make_refusal("wal-dir-changed", desired.host, path=present.log, target=wanted.log, problem=problem)]
    return []
