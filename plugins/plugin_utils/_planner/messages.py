# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the messages of the planner: notes, warnings and refusals.

Checks return or yield messages. Their caller collects the messages and decides when refusals end the planning, so that
the user sees all reasons at once.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.errors import Problem
from .refusals import PlanRefused, refusal_headline
from .view import ClusterView


@dataclasses.dataclass(frozen=True)
class PlanNote:
    """A phrase in the first line of a plan."""

    text: str


@dataclasses.dataclass(frozen=True)
class PlanWarning:
    """A separate line below the first line of a plan."""

    text: str


@dataclasses.dataclass(frozen=True)
class MissingConsent(PlanWarning):
    """A warning in a dry run about what the real run refuses without etcd_allow_data_loss."""


@dataclasses.dataclass(frozen=True)
class OldMachinesGone(PlanWarning):
    """A warning that the plan relies on etcd_old_machines_gone."""


@dataclasses.dataclass(frozen=True)
class FinalFailure(PlanWarning):
    """A warning about a problem that refuses no change, but fails the run after its work."""

    remedy: str


Message = PlanNote | PlanWarning | Problem


def select_refusals(messages: t.Iterable[Message]) -> list[Problem]:
    """Return the refusals among the messages, without duplicates."""
    return list(dict.fromkeys(message for message in messages if isinstance(message, Problem)))


def make_refusal_error(view: ClusterView, *messages: Message) -> PlanRefused:
    """Return the exception that reports the refusals among the messages."""
    return PlanRefused(refusal_headline(view.options.cluster, again=view.options.again), select_refusals(messages))


def raise_if_refused(view: ClusterView, messages: t.Iterable[Message]) -> None:
    """End the planning if there are refusals among the messages.

    :raises PlanRefused: there is at least one refusal. The exception contains all refusals.
    """
    refusals = select_refusals(messages)
    if refusals:
        raise make_refusal_error(view, *refusals)


def warn_of_absent_hosts(view: ClusterView) -> list[Message]:
    """Return a warning for each absent host, which says why the host is absent and that it is not changed."""
    return [PlanWarning(f"{missing.host} {missing.why} and is not changed") for missing in view.absent]
