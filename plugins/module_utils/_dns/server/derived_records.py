# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the served name and address of a member whose record the inventory does not determine. This module does no I/O.

The controller derives such a record from the observation of the member's host, and can only guess it in a run without
that host. A guess must not replace a record that works.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ..names.served_names import ServedName, parse_served_names
from ..names.usage import HostAddress, Usage, is_record_address

# Marks a record that has the host's own address. The mark is void once Ansible reaches the host at another address.
_MARK = "# Ansible reaches {name} at {connection}"


@dataclasses.dataclass(frozen=True)
class RecordEdits:
    """The differences between the requested records and the records to serve.

    :param names: the name to keep, by requested name.
    :param addresses: the requested address and the address to keep, by name. An empty address removes the record.
    :param marks: the comments to add to the configuration.
    :param outer_addresses: the records that keep an address which their host does not have, as ``NAME (ADDRESS)``.
    """

    names: t.Mapping[str, str]
    addresses: t.Mapping[str, tuple[str, str]]
    marks: tuple[str, ...]
    outer_addresses: tuple[str, ...]

    def edit_config(self, config: str) -> str:
        """Return a configuration of dnsmasq with these edits."""
        config = self._rename(config)
        for name, (requested, kept) in self.addresses.items():
            config = _replace_line(config, f"host-record={name},{requested}", kept and f"host-record={name},{kept}")
            if not kept:
                config = _replace_line(_replace_line(config, f"local=/{name}/", ""), f"server=/*.{name}/#", "")
        return "\n".join([config.rstrip("\n"), *self.marks, ""]) if self.marks else config

    def edit_hosts(self, hosts: str) -> str:
        """Return the lines for the hosts file with these edits."""
        hosts = self._rename(hosts)
        for name, (requested, kept) in self.addresses.items():
            hosts = _replace_line(hosts, f"{requested} {name}", kept and f"{kept} {name}")
        return hosts.rstrip("\n") if self.addresses else hosts

    def _rename(self, text: str) -> str:
        """Replace the requested names in the records of members."""
        for requested, kept in self.names.items():
            before = r"^local=/|^server=/\*\.|^host-record=|^srv-host=_etcd-[^,]*,|^[0-9A-Fa-f.:]+ "
            text = re.sub(rf"(?m)({before}){re.escape(requested)}(?=[,/]|$)", rf"\g<1>{kept}", text)
        return text


def plan_record_edits(served_config: str, served_hosts: str, requested: t.Container[str], usage: Usage) -> RecordEdits:
    """Return the edits that keep the records which members use.

    :param requested: the names that the host is asked to serve.
    """
    served = parse_served_names(served_config, served_hosts)
    served_lines = set(served_config.splitlines())
    names, addresses, marks, outer_addresses = {}, {}, [], []
    for record in usage.derived_records:
        # The controller may have learned the previous name from the member's peers.
        name = record.previous_name if record.previous_name in requested else record.name
        if name not in requested:
            continue
        if _is_listed(served.get(record.previous_name)) and not _is_listed(served.get(name)):
            name = names[record.name] = record.previous_name
        address = record.address
        if address is None or address.own == address.connection:
            continue
        present = served[name].addresses if name in served else ()
        mark = _MARK.format(name=name, connection=address.connection)
        if mark in served_lines:
            marks.append(mark)
            if len(present) == 1 and _may_still_have(present[0], address, usage):
                addresses[name] = (address.own or address.connection, present[0])
        elif not address.own:
            continue
        elif not _is_advertised(name, usage) or name not in served:
            marks.append(mark)
        # Earlier releases served the connection address, which may be the only address that the peers can reach.
        elif present == (address.connection,):
            addresses[name] = (address.own, address.connection)
            outer_addresses.append(f"{name} ({address.connection})")
        # If the connection address was a name, they left the member's name to other records or nameservers.
        elif not is_record_address(address.connection) and f"local=/{name}/" not in served_lines:
            addresses[name] = (address.own, "")
        else:
            marks.append(mark)
    return RecordEdits(names, addresses, tuple(dict.fromkeys(marks)), tuple(outer_addresses))


def list_replaced_addresses(config: str) -> set[str]:
    """Return the connection addresses in whose place a configuration serves the hosts' own addresses."""
    return set(re.findall("(?m)^" + _MARK.format(name=r"\S+", connection=r"(\S+)$"), config))


def _is_listed(served: ServedName | None) -> bool:
    """Return whether an SRV record points to a name."""
    return served is not None and any(target.is_served for target in served.targets)


def _is_advertised(name: str, usage: Usage) -> bool:
    """Return whether the run has seen a server that has a name in its own URLs."""
    return any(name in host.advertised_names for host in usage.hosts)


def _may_still_have(served_address: str, address: HostAddress, usage: Usage) -> bool:
    """Return whether a host has the served address, or has not been observed."""
    return not address.own or any({served_address, address.own} <= set(host.observed_addresses) for host in usage.hosts)


def _replace_line(text: str, line: str, replacement: str) -> str:
    """Replace the first occurrence of a line, or remove the line if ``replacement`` is empty."""
    pattern = rf"(?m)^{re.escape(line)}$" + ("" if replacement else r"\n?")
    return re.sub(pattern, replacement, text, count=1)
