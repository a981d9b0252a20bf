# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the result of a new connection from one member to another member. This module does no I/O."""

from __future__ import annotations

import dataclasses

UNRESOLVED = "unresolved"
UNREACHABLE = "unreachable"
# The connection is refused, as it is while a server restarts. A member whose client port still accepts connections is
# UNREACHABLE instead.
CLOSED = "closed"
TLS = "tls"
# The server answers with TLS at an http URL, or without TLS at an https URL.
WRONG_SCHEME = "scheme"

# The problems of a link whose name is UNRESOLVED.
NO_SUCH_HOST = "no such host"
NO_ANSWER = "no answer from the nameservers"
NOT_IN_CONTAINER = "no such host in the container's network"

_REMEDIES_BY_PROBLEM = {
    NO_ANSWER: "Repair or replace the nameservers before any member restarts.",
    NOT_IN_CONTAINER: (
        "Add the name to DNS, because a container with its own network may not get the host's /etc/hosts. Or first set "
        "etcd_address to IP addresses, and change etcd_container_network in a second run."
    ),
}


@dataclasses.dataclass(frozen=True)
class ObservedLink:
    """An attempt to connect to a member's peer URL. ``fault`` and ``problem`` are empty unless the attempt failed."""

    member_id: str
    url: str
    fault: str = ""
    problem: str = ""

    @property
    def is_accepted(self) -> bool:
        """Whether a server accepts connections at the URL, possibly with the other scheme.

        A change of TLS updates the member list before it restarts the server. A wrong scheme must therefore not stop a
        run, which may be the run that completes this change.
        """
        return self.fault in ("", WRONG_SCHEME)

    @property
    def remedy(self) -> str:
        """The sentence that says how to repair the link."""
        return _REMEDIES_BY_PROBLEM.get(self.problem) or link_remedy(self.fault)

    def describe(self, source: str, target: str) -> str:
        """Return a clause that says why the member or host ``source`` cannot connect to ``target``."""
        verb = {UNRESOLVED: "resolve", TLS: "establish TLS with"}.get(self.fault, "reach")
        return f"{source} cannot {verb} {target} at {self.url} ({self.problem})"


@dataclasses.dataclass(frozen=True)
class ObservedNameserver:
    """A nameserver that a server asks for the names of its peers. ``problem`` is empty if the nameserver answers."""

    address: str
    problem: str = ""


@dataclasses.dataclass(frozen=True)
class HostsEntry:
    """A name in ``/etc/hosts``, in lower case, with one of its addresses."""

    name: str
    address: str


def link_remedy(fault: str) -> str:
    """Return the sentence that says how to repair a link with this fault."""
    if fault == UNRESOLVED:
        return (
            "Add the name to DNS or to /etc/hosts so that all members resolve it, or correct etcd_address, "
            "etcd_bootstrap or etcd_dns_domain. If the name is in DNS, correct /etc/resolv.conf on the host that "
            "cannot resolve it. With dnsmasq_manage_resolv_conf, quorum.etcd.site does that unless --limit excludes "
            "the host. A running container keeps its copy of that file, so then restart its unit with systemctl, on "
            "one host at a time. Without a quorum, add --no-block."
        )
    if fault == WRONG_SCHEME:
        return (
            "Run quorum.etcd.site to complete a change of etcd_tls. If you have set listen-peer-urls, give it the "
            "scheme of the member's peer URL."
        )
    if fault == TLS:
        return (
            "Correct the peer-* files in etcd_settings, or replace the files in place, which needs no restart. Each "
            "certificate must be valid for its member's peer URL and source address, and be accepted by all members."
        )
    return "Open the port for all members, or correct etcd_address, etcd_listen_address or etcd_peer_port."
