# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define refusals, and collect them so that all are reported at once. Their texts are in ``refusals.yml``."""

from __future__ import annotations

import dataclasses
import functools
import pkgutil
import typing as t

import yaml

from ...module_utils._core.errors import Problem, Refused
from ...module_utils._core.text import escape_unprintable
from .._desired.errors import format_messages


@functools.cache
def texts() -> dict[str, dict[str, t.Any]]:
    """Return the entries of ``refusals.yml`` by refusal code."""
    sections = yaml.safe_load(t.cast("bytes", pkgutil.get_data(__package__ or "", "refusals.yml")))
    return {code: entry for section in sections.values() for code, entry in section.items()}


def make_refusal(code: str, subject: str, **values: object) -> Problem:
    """Build a refusal from its reason and remedy in ``refusals.yml``, with ``values`` filled into the placeholders.

    :param code: ``CODE``, or ``CODE/CASE`` for a code with several cases. The refusal's ``code`` is only ``CODE``.
    """
    reason, remedy = format_messages(texts(), code, "reason", "remedy", subject=subject, **values)
    return Problem(code.partition("/")[0], subject, reason, remedy)


class PlanRefused(Refused):
    """The exception for a refused plan. Its text lists the refusals, and ``details["refusals"]`` has them as data."""

    def __init__(self, headline: str, refusals: t.Sequence[Problem]) -> None:
        """Store the refusals, and join their distinct remedies into the exception's remedy."""
        remedies = dict.fromkeys(refusal.remedy for refusal in refusals if refusal.remedy)
        records = [dataclasses.asdict(refusal) for refusal in refusals]
        super().__init__(headline, remedy=" ".join(remedies), refusals=records)
        self.refusals = tuple(refusals)

    def __str__(self) -> str:
        """Return the headline and a list of reasons, codes and remedies. Consecutive equal remedies appear once."""
        lines = [f"{self.message}:"]
        for refusal, following in zip(self.refusals, [*self.refusals[1:], None]):
            lines.append(f"  * {refusal.reason}. [{refusal.code}]")
            if refusal.remedy and (following is None or following.remedy != refusal.remedy):
                lines.append(f"    → {refusal.remedy}")
        return escape_unprintable("\n".join(lines))


class Refusals:
    """A collector of refusals, which raises them together as one ``PlanRefused``.

    The headline names the cluster, unless another ``headline`` is given.
    """

    def __init__(self, cluster: str = "", *, again: bool = False, headline: str = "") -> None:
        """Start without refusals. With ``again``, the default headline says that nothing *more* was changed."""
        self._headline = headline or refusal_headline(cluster, again=again)
        self._found: dict[Problem, None] = {}

    def add(self, code: str, subject: str, **values: object) -> None:
        """Collect a refusal without raising it."""
        self.extend([make_refusal(code, subject, **values)])

    def refuse(self, code: str, subject: str, **values: object) -> None:
        """Add a refusal, and raise ``PlanRefused`` with all refusals collected so far."""
        self.add(code, subject, **values)
        self.raise_if_any()

    def extend(self, refusals: t.Iterable[Problem]) -> None:
        """Collect the refusals without raising them, and drop duplicates."""
        self._found.update(dict.fromkeys(refusals))

    def __contains__(self, subject: str) -> bool:
        """Return whether a refusal about this subject has been collected."""
        return any(refusal.subject == subject for refusal in self._found)

    def raise_if_any(self) -> None:
        """Raise ``PlanRefused`` with the collected refusals, if there are any."""
        if self._found:
            raise PlanRefused(self._headline, tuple(self._found))


def refusal_headline(cluster: str, *, again: bool) -> str:
    """Return the line above the refusals: "cluster NAME: nothing was changed", or "nothing more" with ``again``."""
    return f"cluster {cluster}: nothing {'more ' if again else ''}was changed"
