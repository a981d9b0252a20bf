# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert the hosts of a play to the input of the roster."""

from __future__ import annotations

import dataclasses
import typing as t

from .._ansible.hosts import PlayHost
from .._desired.variables import MemberSpec
from .._planner.hosts.roster import InventoryHost, Roster, build_roster


@dataclasses.dataclass(frozen=True)
class RosterVariables:
    """The variables that decide which member a host without data has.

    :ivar peer_addresses: the address and the peer port of each observed host.
    """

    peer_addresses: t.Mapping[str, tuple[str, int]] = dataclasses.field(default_factory=dict)
    remove: tuple[str, ...] = ()
    replace: tuple[str, ...] = ()

    def build_roster(self, hosts: t.Iterable[InventoryHost]) -> Roster:
        """Return the roster of these hosts."""
        located = [dataclasses.replace(host, peer_address=self.peer_addresses.get(host.host)) for host in hosts]
        return build_roster(located, remove=self.remove, replace=self.replace)


def read_roster_variables(hosts: t.Sequence[PlayHost]) -> RosterVariables:
    """Read the variables from the hosts' specs, which may be incomplete or invalid."""
    addresses = {
        # A status does not evaluate etcd_address, which may need facts.
        host.known.host: (
            str(host.spec.get("address") or host.address).lower(),
            host.spec.get("peer_port") or MemberSpec.peer_port,
        )
        for host in hosts
        if host.spec
    }
    specs = [host.spec for host in hosts]
    return RosterVariables(addresses, list_names(specs, "remove"), list_names(specs, "replace"))


def list_names(specs: t.Iterable[t.Mapping[str, t.Any] | None], field: str) -> tuple[str, ...]:
    """Return the names in a field of the hosts' specs, which may be missing, incomplete or invalid."""
    values = [spec.get(field) for spec in specs if spec]
    return tuple(str(name) for names in values if isinstance(names, (list, tuple)) for name in names)
