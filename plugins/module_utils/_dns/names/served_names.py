# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and render the records of single names in a dnsmasq configuration. This module does no I/O."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ..._core.address import parse_ip
from .usage import RetainedName, normalize_name

_RETAINED_HEADER = "# These records stay until no member uses their names."
# Marks an SRV record that is no longer served. Later runs still need the cluster and the peer port of its target.
_WITHDRAWN = "# withdrawn: "
_SRV_RECORD = re.compile(rf"(?m)^({_WITHDRAWN})?srv-host=(_etcd-[^,\s]*),([^,\s]+),(\d+)")
_HOST_RECORD = re.compile(r"(?m)^host-record=(\S+)")
# Options with which ``dnsmasq_records`` can give a name an address without a host record.
_OTHER_ADDRESS = re.compile(r"(?m)^(?:cname=([^,\s]+),|address=/([^/\s]+)/)")


class SrvTarget(t.NamedTuple):
    """An SRV record that points to a name. ``service`` includes the domain."""

    service: str
    port: int
    is_served: bool = True

    @property
    def is_for_peers(self) -> bool:
        """Whether the record has a peer port."""
        return self.service.startswith("_etcd-server")

    @property
    def cluster(self) -> str:
        """The service name and the domain, which identify a cluster whatever its schemes are."""
        return re.sub(r"^_etcd-(server|client)(-ssl)?", "", self.service)


@dataclasses.dataclass(frozen=True)
class ServedName:
    """The records of one name. ``is_in_hosts_file`` is whether the hosts file has its addresses."""

    name: str
    addresses: tuple[str, ...] = ()
    targets: tuple[SrvTarget, ...] = ()
    is_in_hosts_file: bool = False

    @property
    def clusters(self) -> set[str]:
        """The clusters whose SRV records list the name, or have listed it."""
        return {target.cluster for target in self.targets}

    @property
    def peer_ports(self) -> set[int]:
        """The peer ports of the members with this name."""
        return {target.port for target in self.targets if target.is_for_peers}

    @property
    def client_ports(self) -> set[int]:
        """The client ports of the members with this name."""
        return {target.port for target in self.targets if not target.is_for_peers}


def export_retained(retained: t.Iterable[ServedName]) -> tuple[RetainedName, ...]:
    """Describe the retained names of members for other DNS hosts."""
    return tuple(
        RetainedName(served.name, served.addresses, target.service, target.port)
        for served in retained
        for target in served.targets
        if served.addresses and target.is_for_peers
    )


def import_retained(retained: RetainedName) -> ServedName:
    """Return the records with which this host serves a name that another DNS host retains."""
    target = SrvTarget(retained.service, retained.peer_port, is_served=False)
    return ServedName(retained.name, retained.addresses, (target,))


def parse_served_names(config: str, hosts: str = "") -> dict[str, ServedName]:
    """Return the names that have host records or etcd's SRV records in a configuration, or lines in ``hosts``."""
    addresses: dict[str, list[str]] = {}
    listed = [line.partition("#")[0].split() for line in hosts.splitlines()]
    for words in (*(record.split(",") for record in _HOST_RECORD.findall(config)), *listed):
        for name in (word for word in words if word and not word.isdigit() and parse_ip(word) is None):
            addresses.setdefault(normalize_name(name), []).extend(word for word in words if parse_ip(word))
    targets: dict[str, list[SrvTarget]] = {}
    for withdrawn, service, name, port in _SRV_RECORD.findall(config):
        targets.setdefault(normalize_name(name), []).append(SrvTarget(service, int(port), not withdrawn))
    in_hosts_file = {normalize_name(name) for words in listed for name in words[1:]}
    return {
        name: ServedName(
            name, tuple(dict.fromkeys(addresses.get(name, ()))), tuple(targets.get(name, ())), name in in_hosts_file
        )
        for name in sorted({*addresses, *targets})
    }


def find_dropped(before: t.Mapping[str, ServedName], config: str, hosts: str) -> list[ServedName]:
    """Return the names that would lose their addresses, or all their records, with this configuration."""
    after = parse_served_names(config, hosts)
    redefined = {normalize_name(alias or domain) for alias, domain in _OTHER_ADDRESS.findall(config)}
    return [
        served
        for name, served in before.items()
        if name not in redefined and (name not in after or (served.addresses and not after[name].addresses))
    ]


def render_retained(retained: t.Sequence[ServedName], desired_clusters: t.Container[str]) -> str:
    """Render the configuration lines that go on serving the names.

    The SRV records of ``desired_clusters`` must list exactly the desired members, so their other targets are withdrawn.
    """
    if not retained:
        return ""
    lines = ["", _RETAINED_HEADER]
    for served in retained:
        for target in served.targets:
            prefix = "" if target.is_served and target.cluster not in desired_clusters else _WITHDRAWN
            lines.append(f"{prefix}srv-host={target.service},{served.name},{target.port}")
        if served.addresses:
            lines += [f"local=/{served.name}/", f"server=/*.{served.name}/#"]
        lines += [f"host-record={served.name},{address}" for address in served.addresses]
    return "\n".join(lines) + "\n"


def render_hosts_lines(retained: t.Iterable[ServedName]) -> list[str]:
    """Render the lines for the names that were in the hosts file, where the host itself may look them up."""
    return [
        f"{address} {served.name}" for served in retained if served.is_in_hosts_file for address in served.addresses
    ]
