# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the etcd servers on a host that do not run as the member's service."""

from __future__ import annotations

import posixpath

from ....module_utils._core.address import parse_url
from ....module_utils._core.model import ETCD_BINARY_NAME, Desired, Listener, ObservedHost, OtherInstance
from ....module_utils._core.settings.unit import parse_managed_unit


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


def runs_outside_service(observed: ObservedHost) -> bool:
    """Return whether a process uses the member's data although the member's service is inactive."""
    return observed.process is None and observed.data.held and observed.service.state in ("inactive", "failed")


def find_previous_service(desired: Desired, observed: ObservedHost) -> str:
    """Return the name under which the collection has set up a host's member, if that is not the desired name."""
    instances = observed.internal.other_instances
    if parse_managed_unit(observed.files.unit) is not None:
        # A failed run of release 2.0.0 leaves units with both names. Refusing each for the other would be a dead end.
        instances = tuple(instance for instance in instances if instance.is_running)
    return next((instance.service for instance in instances if _is_same_member(instance, desired)), "")


def _is_same_member(instance: OtherInstance, desired: Desired) -> bool:
    directories = ((instance.config_dir, desired.config_dir), (instance.data_dir, desired.places.data))
    if any(posixpath.normpath(present) == posixpath.normpath(wanted) for present, wanted in directories):
        return True
    # The default directories change with the service. A disabled instance may have made way for a new cluster.
    addresses = {parse_url(url).netloc for url in instance.peer_urls}
    has_same_address = any(parse_url(url).netloc in addresses for url in desired.peer_urls)
    return instance.member_name == desired.name and has_same_address and (instance.is_running or instance.is_enabled)
