# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Handle new names while members keep their certificates from the previous CA. This module does no I/O.

If the previous CA could not cross-sign the new CA, a new certificate is rejected by everyone who lacks the new CA.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.quorum import listed_members, quorum
from ...module_utils._core.address import certificate_name
from ...module_utils._core.model import ObservedHost
from .._desired.variables import MemberSpec, ObservedHosts
from . import certificates
from .own import matches_certificate_name


def find_missing_names(text: str | None, names: t.Iterable[str]) -> list[str]:
    """Return the sorted names for which a PEM certificate is not valid."""
    chain = certificates.readable_certificates(text)
    valid = certificates.subject_alt_names(chain[0]) if chain else set()
    return sorted(name for name in names if not matches_certificate_name(name, valid))


def lacks_address(text: str | None, spec: MemberSpec) -> bool:
    """Return whether a PEM certificate is not valid for the member's desired address."""
    return bool(find_missing_names(text, filter(None, [certificate_name(spec.address)])))


def is_serving(observed: ObservedHost) -> bool:
    """Return whether applications may be using a host's member."""
    return observed.local is not None and observed.local.may_be_healthy


def has_serving_peers(host: str, observed: ObservedHosts) -> bool:
    """Return whether any other member may be serving."""
    return any(is_serving(observed[other]) for other in observed if other != host)


def keeps_quorum_without(hosts: t.Container[str], observed: ObservedHosts) -> bool:
    """Return whether a majority of the voters is known to be healthy on the other hosts."""
    voter_ids = {member.id for member in listed_members(observed.values(), with_quorum=True) if not member.is_learner}
    others = [observed[host] for host in observed if host not in hosts]
    healthy_ids = {other.data.member_id for other in others if other.local is not None and other.local.healthy}
    return len(voter_ids & healthy_ids) >= quorum(len(voter_ids))
