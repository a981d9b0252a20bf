# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let a dedicated dnsmasq answer members in other subnets, without making it an open resolver.

dnsmasq answers either its own subnets (``local-service``) or everyone, so systemd filters its packets by address. The
configuration file keeps ``local-service``. Only the unit that has the filter overrides that option, and so no
interrupted change or rollback leaves dnsmasq open.
"""

from __future__ import annotations

import contextlib
import ipaddress
import re
import typing as t

from ..._core.address import parse_ip
from ..._core.model import RunCommand
from ..names.served_names import parse_served_names
from ..names.usage import Usage
from .derived_records import list_replaced_addresses

Network = t.Union[ipaddress.IPv4Network, ipaddress.IPv6Network]

# The upper half of 127.0.0.0/8 stays denied for _FILTER_TEST.
_LOOPBACK = "127.0.0.0/9 ::1 fe80::/64"
# Without support in the kernel, systemd starts a service without its filter. This command only succeeds with it.
_FILTER_TEST = "echo >/dev/udp/127.0.0.1/9 && ! echo 2>/dev/null >/dev/udp/127.255.255.254/9"
# Any option that selects interfaces turns local-service off. No interface has this name.
_ANSWER_ALL = "--except-interface=quorum-none"
_MEMBERS_HEADER = "# Members in other subnets"


def read_subnets(run: RunCommand) -> list[Network]:
    """Return the subnets of this host's interfaces, or an empty list if they cannot be read."""
    with contextlib.suppress(OSError):
        # A point-to-point interface has its prefix length after the address of its peer.
        found = re.findall(r"\binet6? (\S+?)(?: peer [^\s/]+)?/(\d+)", run(["ip", "-oneline", "address"])[1])
        return list(
            dict.fromkeys(ipaddress.ip_network(f"{address}/{length}", strict=False) for address, length in found)
        )
    return []


def can_filter(run: RunCommand, installed_unit: str) -> bool:
    """Return whether systemd can filter the packets of a service on this host."""
    if _MEMBERS_HEADER in installed_unit:
        return True
    settings = ["--property=IPAddressDeny=any", f"--property=IPAddressAllow={_LOOPBACK}"]
    # systemd-run returns the result of a oneshot service. Its option --wait would need D-Bus.
    command = ["systemd-run", "--quiet", "--collect", "--property=Type=oneshot", *settings]
    with contextlib.suppress(OSError):
        return run([*command, "/bin/bash", "-c", _FILTER_TEST])[0] == 0
    return False


def choose_remote_members(
    usage: Usage, subnets: t.Sequence[Network], installed_unit: str, config: str, hosts: str
) -> list[str]:
    """Return the sorted addresses of the members that have no address in the subnets.

    An address of the installed unit stays while it has a record or may belong to a member's host, because that host may
    still have this host as its nameserver.
    """

    def is_local(address: str) -> bool:
        """Return whether dnsmasq answers an address anyway."""
        ip = ipaddress.ip_address(address)
        return ip.is_loopback or any(ip in subnet for subnet in subnets)

    # For an unobserved host behind NAT, the controller only knows the address of the gateway.
    gateways = list_replaced_addresses(config)
    sources = [set(host.query_sources) - gateways for host in usage.hosts]
    needed = {address for addresses in sources if not any(map(is_local, addresses)) for address in addresses}
    listed = re.search(rf"(?m)^{_MEMBERS_HEADER}\nIPAddressAllow=(.*)$", installed_unit)
    previous = set(listed[1].split()) if listed else set()
    if usage.hosts and all(host.observed_addresses for host in usage.hosts):
        known = {address for host in usage.hosts for address in host.addresses}
        known.update(address for served in parse_served_names(config, hosts).values() for address in served.addresses)
        previous &= known
    return sorted(needed | previous)


def add_filter(unit: str, members: t.Sequence[str], subnets: t.Sequence[Network], config: str, usage: Usage) -> str:
    """Return a unit whose dnsmasq exchanges packets only with its subnets, its upstream nameservers and the members."""
    # The bridge of a container may not exist yet.
    bridges = [host.container_network for host in usage.hosts if host.name == usage.host and host.container_network]
    local = {*bridges, *(str(subnet) for subnet in subnets if not subnet.is_loopback and not subnet.is_link_local)}
    words = re.split(r"[\s/,#@%]", "\n".join(re.findall(r"(?m)^(?:server|rev-server)=(.*)$", config)))
    lines = [
        f"ExecStartPre=/bin/bash -c '{_FILTER_TEST}'",
        "IPAddressDeny=any",
        "# This host, its subnets and its upstream nameservers",
        f"IPAddressAllow={' '.join([_LOOPBACK, *sorted(local.union(filter(parse_ip, words)))])}",
        _MEMBERS_HEADER,
        f"IPAddressAllow={' '.join(members)}",
    ]
    return re.sub(r"(?m)^ExecStart=.*$", lambda start: "\n".join([f"{start[0]} {_ANSWER_ALL}", *lines]), unit)
