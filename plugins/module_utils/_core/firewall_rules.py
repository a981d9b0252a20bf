# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the rules of a firewall that admit connections. This module does no I/O."""

from __future__ import annotations

import dataclasses
import ipaddress


@dataclasses.dataclass(frozen=True)
class FirewallRule:
    """A rule that opens a TCP port.

    :ivar source: an IP address or a network, or an empty string for all sources.
    :ivar zone: the zone of firewalld, or an empty string for the default zone and for ufw.
    """

    port: int
    source: str = ""
    zone: str = ""

    def admits(self, address: str) -> bool:
        """Return whether the rule is known to apply to connections from an IP address."""
        try:
            return not self.source or ipaddress.ip_address(address) in ipaddress.ip_network(self.source, strict=False)
        except ValueError:  # such as the name of an IP set
            return False
