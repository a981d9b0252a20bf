# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and render the records of single names in a dnsmasq configuration. This module does no I/O."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ..._core.address import parse_ip
from .usage import RetainedName, format_peer, normalize_name

_RETAINED_HEADER = "# These records stay until no member uses their names."
# Marks an SRV record that is not served. Later runs still need the cluster and the peer port of its target.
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
    def is_published(self) -> bool:
        """Whether a served SRV record points to the name."""
        return any(target.is_served for target in self.targets)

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
    for name, target in map(_read_target, _SRV_RECORD.finditer(config)):
        targets.setdefault(name, []).append(target)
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


def render_retained(
    retained: t.Sequence[ServedName], desired_clusters: t.Container[str], member_names: t.Container[str] = ()
) -> str:
    """Render the configuration lines that go on serving the names.

    The SRV records of ``desired_clusters`` must list only members, so only ``member_names`` stay in these records.
    """
    if not retained:
        return ""
    lines = ["", _RETAINED_HEADER]
    for served in retained:
        for target in served.targets:
            may_stay = target.cluster not in desired_clusters or served.name in member_names
            lines.append(_render_target(served.name, target, is_served=target.is_served and may_stay))
        if served.addresses:
            lines += [f"local=/{served.name}/", f"server=/*.{served.name}/#"]
        lines += [f"host-record={served.name},{address}" for address in served.addresses]
    return "\n".join(lines) + "\n"


def render_hosts_lines(retained: t.Iterable[ServedName]) -> list[str]:
    """Render the lines for the names that were in the hosts file, where the host itself may look them up."""
    return [
        f"{address} {served.name}" for served in retained if served.is_in_hosts_file for address in served.addresses
    ]


def list_served_targets(config: str, clusters: t.Container[str]) -> set[tuple[str, SrvTarget]]:
    """Return the SRV records that a configuration serves for the clusters, each with the name that it points to."""
    return {
        (served.name, target)
        for served in parse_served_names(config).values()
        for target in served.targets
        if target.is_served and target.cluster in clusters
    }


def withdraw_peers(config: str, peers: t.Container[str]) -> str:
    """Withdraw both SRV records of the members with these values of ``format_peer``.

    Several members may share a name, so a record for clients belongs to the preceding record for peers.
    """
    is_withdrawn: dict[tuple[str, str], bool] = {}

    def edit(record: re.Match[str]) -> str:
        """Return a record in its new state."""
        name, target = _read_target(record)
        if target.is_for_peers:
            is_withdrawn[name, target.cluster] = format_peer(name, target.port) in peers
        return _render_target(name, target, is_served=False) if is_withdrawn.get((name, target.cluster)) else record[0]

    return _SRV_RECORD.sub(edit, config)


def replace_targets(config: str, desired_config: str, clusters: t.Container[str]) -> str:
    """Return a configuration that serves the same SRV records for the clusters as ``desired_config``."""
    desired = list_served_targets(desired_config, clusters)

    def edit(record: re.Match[str]) -> str:
        """Return a record in its new state."""
        name, target = _read_target(record)
        is_desired = (name, target._replace(is_served=True)) in desired
        must_change = target.cluster in clusters and is_desired != target.is_served
        return _render_target(name, target, is_served=is_desired) if must_change else record[0]

    config = _SRV_RECORD.sub(edit, config)
    missing = sorted(desired - list_served_targets(config, clusters))
    return append_lines(config, [_render_target(name, target, is_served=True) for name, target in missing])


def append_lines(config: str, lines: t.Sequence[str]) -> str:
    """Append lines to a configuration, which may lack its last newline."""
    return "\n".join([*config.splitlines(), *lines, ""]) if lines else config


def _read_target(record: re.Match[str]) -> tuple[str, SrvTarget]:
    """Return the name and the SRV record in a match of ``_SRV_RECORD``."""
    withdrawn, service, name, port = record.groups()
    return normalize_name(name), SrvTarget(service, int(port), not withdrawn)


def _render_target(name: str, target: SrvTarget, *, is_served: bool) -> str:
    """Render the configuration line of an SRV record."""
    return f"{'' if is_served else _WITHDRAWN}srv-host={target.service},{name},{target.port}"
