# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe inventory hosts as the clients of their clusters see them. This module does no I/O.

The plan of the current run comes first, because only the plan knows the variables of the play and the state of the
cluster. Without a plan, a host is described by its inventory variables.
"""

from __future__ import annotations

import collections
import dataclasses
import typing as t

from ...module_utils._core.address import parse_url
from ...module_utils._core.errors import InvalidInput
from .host_addresses import Variables
from .parse import tls_mode, to_mapping
from .tls import NONE, SCHEMES
from .variables import MemberSpec, member_settings, str_list

T = t.TypeVar("T")

# The host variable in which the role stores the result of the action ``plan``.
_PLANS = "__etcd_plans"
# What ``quorum.etcd.site`` sets for the hosts of a discovery service, whatever the inventory says.
_DISCOVERY_GROUP = "etcd_discovery"
_DISCOVERY_SERVICE = {"etcd_bootstrap": "static", "etcd_tls": NONE}


@dataclasses.dataclass(frozen=True)
class PlannedHost:
    """What the plan of the current run has decided for a host."""

    cluster: str
    client_urls: t.Sequence[str]
    is_proxy: bool
    is_removed: bool

    @classmethod
    def from_spec(cls, spec: MemberSpec, *, is_proxy: bool) -> PlannedHost:
        """Describe a host by a spec whose ``connections`` are set."""
        urls = str_list(member_settings(spec).get("advertise-client-urls"))
        return cls(spec.cluster, urls, is_proxy, is_removed=spec.is_leaving)


@dataclasses.dataclass(frozen=True)
class ServingHost:
    """An inventory host that runs a member or a proxy.

    A variable is only evaluated when it is needed, because other variables may use facts that were not gathered. The
    properties raise ``InvalidInput`` if their variable is invalid.
    """

    host: str
    variables: Variables
    planned: PlannedHost | None

    @classmethod
    def from_variables(cls, host: str, variables: Variables) -> ServingHost:
        """Describe a host by its entry in ``hostvars``."""
        planned = ((variables.get(_PLANS) or {}).get("endpoints") or {}).get(host)
        if _DISCOVERY_GROUP in variables.get("group_names", ()):
            variables = collections.ChainMap(_DISCOVERY_SERVICE, t.cast("dict[str, t.Any]", variables))
        return cls(host, variables, PlannedHost(**planned) if planned else None)

    @property
    def cluster(self) -> str:
        """The name of the host's cluster."""
        return self.planned.cluster if self.planned else str(self.variables.get("etcd_cluster_name") or "etcd")

    @property
    def member_name(self) -> str:
        """The name of the host's member."""
        return str(self.variables.get("etcd_name") or self.host)

    @property
    def client_port(self) -> int:
        """The port in the client URLs that the role derives."""
        return self.parse("etcd_client_port", lambda value: _to_port(value or 2379))

    @property
    def settings(self) -> t.Mapping[str, t.Any]:
        """The user's settings for etcd."""
        return self.parse("etcd_settings", to_mapping)

    @property
    def schemes(self) -> t.Collection[str]:
        """The schemes that the host offers to clients. Without a plan and without ``etcd_tls``, they are unknown."""
        if self.planned:
            return {url.strip().partition(":")[0] for url in self.planned.client_urls}
        return SCHEMES.get(self.parse("etcd_tls", tls_mode), ())

    @property
    def listed_client_urls(self) -> list[str] | None:
        """The client URLs that the inventory plugin ``members`` has found, or ``None`` if other sources decide.

        The list is empty if the member has never started.
        """
        if self.planned or self.variables.get("etcd_member_client_urls") is None or self.variables.get("etcd_address"):
            return None
        return self.parse("etcd_member_client_urls", _to_urls)

    def parse(self, variable: str, parser: t.Callable[[t.Any], T]) -> T:
        """Parse one of the host's variables, or ``None`` if the variable is not set.

        :raises InvalidInput: the parser raises ``ValueError``.
        """
        try:
            return parser(self.variables.get(variable))
        except ValueError:
            raise InvalidInput(f"{self.host}: {variable} is not valid.", remedy="Correct it.") from None


def list_planned_client_urls(hosts: t.Mapping[str, Variables]) -> list[str]:
    """Return the client URLs that the plans of the current run have for these hosts, without duplicates."""
    urls: list[str] = []
    for variables in hosts.values():
        urls_by_host = (variables.get(_PLANS) or {}).get("client_urls") or {}
        urls += [url for host, planned in urls_by_host.items() if host in hosts for url in planned]
    return list(dict.fromkeys(urls))


def without_proxies(hosts: t.Sequence[ServingHost]) -> list[ServingHost]:
    """Return the hosts that run members.

    Hosts without a plan fill the remaining places of ``etcd_discovery_size`` in their order, as in a bootstrap.
    """
    sizes = collections.Counter(host.cluster for host in hosts if host.planned and not host.planned.is_proxy)
    members = []
    for host in hosts:
        if host.planned:
            is_member = not host.planned.is_proxy
        else:
            sizes[host.cluster] += 1
            is_member = not 0 < _discovery_size(host) < sizes[host.cluster]
        if is_member:
            members.append(host)
    return members


def _discovery_size(host: ServingHost) -> int:
    """Return the number of members of a cluster that may have proxies, and otherwise 0."""
    if str(host.variables.get("etcd_bootstrap")) != "discovery":
        return 0
    return host.parse("etcd_discovery_size", lambda value: int(str(value or 0)))


def _to_urls(value: t.Any) -> list[str]:
    """Convert a variable's value to a list of URLs.

    :raises ValueError: an item is not a URL.
    """
    urls = [url.strip() for url in str_list(value)]
    if not all(parse_url(url).scheme for url in urls):
        raise ValueError("not a URL")
    return urls


def _to_port(value: t.Any) -> int:
    """Convert a variable's value to a TCP port.

    :raises ValueError: the value is not a port.
    """
    port = int(str(value))
    if not 1 <= port <= 65535:
        raise ValueError("not a port")
    return port
