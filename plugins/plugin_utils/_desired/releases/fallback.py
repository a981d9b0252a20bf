# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose between a recommended release and its fallbacks, depending on what the hosts' sources have."""

from __future__ import annotations

import typing as t

from ....module_utils._core.version import Version
from .etcd_releases import MINOR_VERSIONS

AVAILABLE, MISSING, UNKNOWN = "available", "missing", "unknown"

# For each host, one of the three values above by version.
Answers = t.Mapping[str, t.Mapping[str, str]]


def list_candidates(line: str) -> tuple[Version, ...]:
    """Return the releases that the collection may choose for a minor version, the recommended release first."""
    minor = MINOR_VERSIONS[line]
    return (minor.recommended, *minor.fallbacks)


def next_to_look_for(line: str, answers: Answers) -> Version | None:
    """Return the next candidate of a minor version to ask the hosts about, or ``None`` if the answers suffice.

    A fallback is only looked for if it is needed, because each source that lacks a release can cost a timeout.
    """
    for release in list_candidates(line):
        states = {own.get(str(release)) for own in answers.values()}
        if None in states:
            return release
        if states <= {AVAILABLE}:
            break
    return None


def choose_release(line: str, answers: Answers) -> Version:
    """Return the newest candidate of a minor version that is available on all hosts.

    Without such a release, the oldest candidate that no host is known to lack is chosen, because an inventory that
    worked with that release must keep working. If every candidate is missing somewhere, the result is the recommended
    release, whose installation then reports why its sources fail.
    """
    found = {release: {own.get(str(release), UNKNOWN) for own in answers.values()} for release in list_candidates(line)}
    available = [release for release, states in found.items() if states <= {AVAILABLE}]
    possible = [release for release, states in found.items() if MISSING not in states]
    return max(available) if available else min(possible, default=MINOR_VERSIONS[line].recommended)


def describe_fallback(fallback: Version, answers: Answers) -> str:
    """Return words such as "etcd 3.7.3 instead of 3.7.5, because the sources of etcd1 did not provide 3.7.5"."""
    recommended = str(MINOR_VERSIONS[fallback.line].recommended)
    lacking = [host for host, own in answers.items() if own[recommended] == MISSING]
    unsure = [host for host, own in answers.items() if own[recommended] == UNKNOWN]
    if lacking:
        reason = f"the sources of {', '.join(lacking)} did not provide {recommended}"
    else:
        reason = f"the sources of {', '.join(unsure)} could not be checked for {recommended}"
    return f"etcd {fallback} instead of {recommended}, because {reason}"
