# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the data model for observed DNS records.

Host names have no trailing dot. Addresses are strings in the format of ``ipaddress``.
"""

from __future__ import annotations

import dataclasses


@dataclasses.dataclass(frozen=True)
class SrvRecord:
    """An SRV record. ``service`` has no underscore, such as ``etcd-server-ssl``; ``ttl`` is in seconds."""

    service: str
    target: str
    port: int
    priority: int = 0
    weight: int = 0
    ttl: int = 0


@dataclasses.dataclass(frozen=True)
class ResolvedHost:
    """The addresses of one host name.

    :param dns: the addresses that the resolvers return.
    :param aliases: the CNAME records that lead to these addresses, in order.
    :param system: the addresses that the C library returns on this machine, which also reads /etc/hosts. ``None`` if
        this was not checked.
    :param system_problem: why the C library has returned no address.
    """

    name: str
    dns: tuple[str, ...] = ()
    ttl: int | None = None
    aliases: tuple[str, ...] = ()
    system: tuple[str, ...] | None = None
    system_problem: str = ""

    @property
    def used(self) -> tuple[str, ...]:
        """The addresses that the C library returns on this machine or, if that was not checked, the DNS addresses."""
        return self.dns if self.system is None else self.system


@dataclasses.dataclass(frozen=True)
class ObservedResolver:
    """A queried resolver. ``answered`` is whether it sent any answer, and ``problem`` why a query failed."""

    address: str
    port: int
    answered: bool
    problem: str = ""

    @property
    def label(self) -> str:
        """The address for messages, such as ``10.0.0.1 (port 5353)``. Port 53 is omitted."""
        return self.address if self.port == 53 else f"{self.address} (port {self.port})"


@dataclasses.dataclass(frozen=True)
class ObservedDomain:
    """A domain's records, from the first resolver that answered all queries.

    ``differences`` has a sentence for each resolver with different records. ``in_order`` means that a resolver is used
    only if the earlier resolvers do not answer, as in resolv.conf.
    """

    domain: str
    service_name: str = ""
    records: tuple[SrvRecord, ...] = ()
    hosts: tuple[ResolvedHost, ...] = ()
    resolvers: tuple[ObservedResolver, ...] = ()
    differences: tuple[str, ...] = ()
    in_order: bool = False


@dataclasses.dataclass(frozen=True)
class Expected:
    """The expected records of a member. If ``client_port`` is ``None``, its client records are not checked."""

    name: str
    host: str
    port: int = 2380
    scheme: str = "http"
    client_port: int | None = None
    client_scheme: str = "http"
    addresses: tuple[str, ...] = ()


def services(kind: str, service_name: str = "") -> dict[str, str]:
    """Return etcd's SRV service names by URL scheme, in the order in which etcd queries them.

    :param kind: ``server`` or ``client``.
    """
    suffix = f"-{service_name}" if service_name else ""
    return {"https": f"etcd-{kind}-ssl{suffix}", "http": f"etcd-{kind}{suffix}"}
