# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the etcd servers on a host that do not run as the member's service."""

from __future__ import annotations

from ....module_utils._core.model import ETCD_BINARY_NAME, Listener, ObservedHost


def list_other_etcd_listeners(observed: ObservedHost) -> tuple[Listener, ...]:
    """Return the sockets of other etcd processes on a host without a member's data, whose server may need adoption."""
    if observed.data.initialised:
        return ()
    own_units = (f"{observed.service.name}.service", f"{observed.service.name}-proxy.service")
    return tuple(
        listener
        for listener in observed.listeners
        if ETCD_BINARY_NAME.match(listener.program) and listener.unit not in own_units
    )
