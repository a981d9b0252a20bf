# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the inventory hosts that are on the same machine."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedSystem


def name_machines(systems: t.Mapping[str, ObservedSystem]) -> dict[str, str]:
    """Return a name by host that is equal for the hosts on one machine: its hostname, followed by its addresses.

    Machines from the same image may share a hostname and an internal address, so all addresses count. However, a
    machine can gain or lose an address between the observations of its hosts, for example when a container starts.
    """
    names: dict[str, str] = {}
    names_by_boot: dict[tuple[str, ...], str] = {}
    for host, system in systems.items():
        name = " ".join((system.hostname, *sorted(system.addresses)))
        boot = (system.hostname, system.boot_id, system.default_address)
        names[host] = names_by_boot.setdefault(boot, name) if all(boot) else name
    return names
