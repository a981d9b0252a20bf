# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the members that may still serve watches of clients that have lost their access. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.accounts import ObservedAccessMarker
from ....module_utils._core.model import ObservedHost

ENDS_WATCHES = "to end the watches of clients that have lost access"


def has_old_watches(observed: ObservedHost) -> bool:
    """Return whether a host's server has started before access was last reduced."""
    return observed.internal.access_marker.is_newer_than_process


def find_missed_marker(host: ObservedHost, cluster: t.Iterable[ObservedHost]) -> ObservedAccessMarker | None:
    """Return the newest marker on the cluster's hosts that a run could not leave on this host, if there is any."""
    own_time = host.internal.access_marker.users_changed_at
    markers = (other.internal.access_marker for other in cluster)
    missed = [each for each in markers if host.member_id in each.member_ids and each.users_changed_at > own_time]
    return max(missed, key=lambda marker: marker.users_changed_at, default=None)
