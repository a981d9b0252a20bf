# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a host can resolve and reach peer URLs, before a new member starts or a URL enters the member list."""

from __future__ import annotations

import dataclasses
import typing as t

from .._client.peers.probe import Probe
from .._client.peers.viewpoint import Viewpoint
from .._cluster.skipped_checks import SKIP_CONNECTION_CHECKS
from .._core.address import split_http_url
from .._core.errors import InvalidInput, Refused
from .._core.links import CLOSED, UNRESOLVED, ObservedLink
from .._core.model import RunCommand
from .._machine.waiting import map_in_parallel, poll_until
from .._module_support.argspec import check_timeout

_PAUSE_SECONDS = 1.0
_CLOSED_REMEDY = (
    "Open the port for all members, for example with etcd_firewall: true, or correct etcd_address, "
    "etcd_listen_address, etcd_peer_port, etcd_client_port or the URLs in etcd_settings."
)


@dataclasses.dataclass(frozen=True)
class PortCheck:
    """The options of the module ``peer_ports`` that say which URLs to test, and which failures count."""

    host: str
    peers: t.Mapping[str, t.Any]
    timeout: float = 5.0
    server_pid: int = 0
    resolves: bool = False
    resolve_timeout: float = 0.0
    listening: tuple[str, ...] = ()
    names_only: tuple[str, ...] = ()
    client_urls: t.Mapping[str, t.Mapping[str, t.Sequence[str]]] = dataclasses.field(default_factory=dict)

    def is_proof(self, name: str, link: ObservedLink) -> bool:
        """Return whether an attempt proves that the member of this host could not connect to the host ``name``."""
        if link.fault == UNRESOLVED:
            return self.resolves
        if link.fault == CLOSED:
            return name in self.listening
        return bool(link.fault) and name not in self.names_only


def verify_ports(check: PortCheck, run: RunCommand) -> None:
    """Check that this host can resolve and reach each peer URL, and loses no member's client URLs.

    :raises Refused: a name has no address, or a port is blocked.
    """
    check_timeout(check.timeout)
    for name, url in check.peers.items():
        if not isinstance(url, str) or split_http_url(url) is None:
            raise InvalidInput(
                f"peers: {url!r} is not the peer URL of {name}.", remedy="Use http://HOST:PORT or https://HOST:PORT."
            )
    probe = Probe(Viewpoint(run, check.server_pid), timeout_seconds=check.timeout)
    names = sorted(check.peers)
    attempts = map_in_parallel(lambda name: _try_url(check, probe, name, check.peers[name]), names)
    failed = {name: link for name, link in zip(names, attempts) if link is not None and check.is_proof(name, link)}
    changed = [name for name in sorted(check.client_urls) if name not in failed]
    losses = map_in_parallel(lambda name: _find_lost_client_url(check, probe, name), changed)
    failed.update((name, link) for name, link in zip(changed, losses) if link is not None)
    if failed:
        problems = "; ".join(link.describe(check.host, name) for name, link in failed.items())
        remedies = (link.remedy if link.fault == UNRESOLVED else _CLOSED_REMEDY for link in failed.values())
        raise Refused(
            f"{problems}. No member was started or changed.",
            code="peer-unreachable",
            remedy=f"{' '.join(dict.fromkeys(remedies))} {SKIP_CONNECTION_CHECKS}",
            closed={name: link.problem for name, link in failed.items()},
        )


def _find_lost_client_url(check: PortCheck, probe: Probe, name: str) -> ObservedLink | None:
    """Return a failed attempt if this host reaches a member at a current client URL, but at none of the new URLs."""
    urls = check.client_urls[name]
    attempts = [_try_url(check, probe, name, url) for url in urls.get("after", ())]
    if not attempts or not all(link is not None and check.is_proof(name, link) for link in attempts):
        return None
    is_reached = any(link is not None and not link.fault for link in map(probe.url, urls.get("before", ())))
    return attempts[0] if is_reached else None


def _try_url(check: PortCheck, probe: Probe, name: str, url: str) -> ObservedLink | None:
    """Connect to a URL of the host ``name``, and give its listener time to take over from a server that has exited."""
    return poll_until(
        lambda: _try_until_resolved(check, probe, url),
        lambda link: link is None or link.fault != CLOSED,
        check.timeout if name in check.listening else 0.0,
        _PAUSE_SECONDS,
    )


def _try_until_resolved(check: PortCheck, probe: Probe, url: str) -> ObservedLink | None:
    """Connect to a URL, and try again for up to ``resolve_timeout`` seconds while its name has no address."""
    return poll_until(
        lambda: probe.url(url),
        lambda link: link is None or link.fault != UNRESOLVED,
        check.resolve_timeout if check.resolves else 0.0,
        _PAUSE_SECONDS,
    )
