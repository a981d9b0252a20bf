# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which containers restart to drop a nameserver. This module does no I/O.

A container keeps the copy of the host's resolv.conf that it has started with. It restarts if that copy has a nameserver
that the host no longer has, and that is one of the following:

* An address at which a DNS host stops serving.
* A nameserver that the collection had given the host, and that is no DNS host of the inventory any more.

Other differences, such as the nameservers from a new DHCP lease, restart nothing.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ...module_utils._core.address import is_loopback, parse_ip
from ...module_utils._core.model import ContainerResolver, ObservedHost
from ...module_utils._core.settings.environment import DROPPED_NAMESERVERS
from ...module_utils._dns.names.usage import ResolverReport
from ...module_utils._dns.resolver.resolv_conf_text import STUBS
from .variables import MemberSpec

_DNS_OPTION = re.compile(r"\s*--dns[=\s]")
_TIME_SEPARATOR = "@"


@dataclasses.dataclass(frozen=True)
class NameserverChanges:
    """What a run does to the nameservers of one member's host.

    :ivar leaving: the addresses at which the DNS hosts stop serving.
    :ivar staying: the addresses at which the DNS hosts go on serving.
    :ivar resolver: the host's resolver, or ``None`` if the run does not manage it.
    :ivar check_mode: whether the host's files lack the changes in ``resolver``.
    """

    leaving: tuple[str, ...] = ()
    staying: tuple[str, ...] = ()
    resolver: ResolverReport | None = None
    check_mode: bool = False


def with_dropped_nameservers(spec: MemberSpec, observed: ObservedHost, changes: NameserverChanges) -> MemberSpec:
    """Return the spec with new ``dropped_nameservers`` if its container needs a restart to lose a nameserver.

    Otherwise, the member keeps its present value, because removing the value would need a restart too.
    """
    if not spec.runs_in_container:
        return spec
    copy = observed.internal.container_resolver
    dropped = _find_dropped(copy, changes) if copy is not None and _copies_nameservers(spec) else []
    if copy is None or not dropped:
        return dataclasses.replace(spec, dropped_nameservers=(observed.environment or {}).get(DROPPED_NAMESERVERS, ""))
    # The time makes the value new even if the same nameserver has been dropped before.
    return dataclasses.replace(spec, dropped_nameservers=f"{','.join(dropped)}{_TIME_SEPARATOR}{copy.copied_at}")


def parse_dropped_nameservers(value: str) -> list[str]:
    """Return the addresses in a value of ``QUORUM_DROPPED_NAMESERVERS``."""
    return value.partition(_TIME_SEPARATOR)[0].split(",")


def _copies_nameservers(spec: MemberSpec) -> bool:
    """Return whether a container gets its nameservers from its host, and not from its unit."""
    return not spec.container_nameservers and not any(map(_DNS_OPTION.match, spec.container_options))


def _find_dropped(copy: ContainerResolver, changes: NameserverChanges) -> list[str]:
    """Return the nameservers that a container must lose, and that a restart would take from it."""
    resolver = changes.resolver
    is_host_about_to_change = changes.check_mode and resolver is not None and resolver.changed
    if not (copy.is_older_than_host or is_host_about_to_change):
        return []  # the engine has its own nameservers, which a restart would give to the container again
    removed = _normalize(changes.leaving)
    if resolver is not None:
        unaffected = _normalize((*changes.staying, *resolver.original_nameservers, *STUBS))
        removed += [address for address in _normalize(_list_given(copy, resolver)) if address not in unaffected]
    on_host = _normalize(copy.host_nameservers if resolver is None else resolver.nameservers)
    return [address for address in _normalize(copy.nameservers) if address in removed and address not in on_host]


def _list_given(copy: ContainerResolver, resolver: ResolverReport) -> t.Sequence[str]:
    """Return the nameservers in the copy that the collection has chosen.

    The fallback nameservers follow them. They are recognized by their number, because DHCP may have replaced them.
    """
    managed = [address for address in resolver.nameservers if address not in STUBS]
    fallback_count = len([address for address in managed if address in resolver.original_nameservers])
    if fallback_count == len(managed):
        return ()
    if copy.nameservers and is_loopback(copy.nameservers[0]):
        return copy.nameservers[:1]
    return copy.nameservers[: max(1, len(copy.nameservers) - fallback_count)]


def _normalize(addresses: t.Iterable[str]) -> list[str]:
    """Return the IP addresses in one notation, without anything else that a host may have reported."""
    return [str(ip) for ip in map(parse_ip, addresses) if ip is not None]
