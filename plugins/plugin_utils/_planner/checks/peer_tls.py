# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse rolling restarts during which members could not connect to each other over TLS."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.settings.server_settings import PEER_SIDE, ServerSettings
from ..messages import Message, PlanWarning
from ..refusals import make_refusal
from ..view import ClusterView


def check_tls_transition(
    view: ClusterView, staying: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> t.Iterator[Problem]:
    """Refuse a change to or from TLS during which some members could not reach their peers.

    :param listed: the listed members, by host.
    """
    with_tls = {desired.host for desired in staying if _has_tls(listed[desired.host].peer_urls)}
    moving = [desired.host for desired in staying if _has_tls(desired.peer_urls) and desired.host not in with_tls]
    processes = {desired.host: view.observed[desired.host].process for desired in staying}
    trusts = {host: _trusts_peers(process.environment) for host, process in processes.items() if process is not None}
    without_ca = [host for host, is_trusting in trusts.items() if not is_trusting]
    if any(host != other for host in moving for other in without_ca):
        yield make_refusal("peers-would-lose-tls/moving", ", ".join(moving), blind=", ".join(without_ca))
    losing = [desired for desired in staying if trusts.get(desired.host) and not _trusts_peers(desired.environment)]
    if any(desired.host != other for desired in losing for other in with_tls):
        removed = dict.fromkeys(
            name for desired in losing for name in _find_removed_settings(desired, view.observed[desired.host].running)
        )
        yield make_refusal(
            "peers-would-lose-tls/losing",
            ", ".join(desired.host for desired in losing),
            trust=PEER_SIDE.trusted_ca if PEER_SIDE.trusted_ca in removed else PEER_SIDE.auto_tls,
            with_tls=", ".join(sorted(with_tls)),
            settings=", ".join(removed),
        )


def _find_removed_settings(desired: Desired, running: t.Mapping[str, str]) -> t.Iterator[str]:
    """Yield the TLS settings for peers that a running server has, and that the desired member lacks."""
    before, after = ServerSettings(running), ServerSettings(desired.environment)
    for name in (PEER_SIDE.trusted_ca, *PEER_SIDE.server_pair, *PEER_SIDE.client_pair):
        if before.value(name) and not after.value(name):
            yield name
    if before.is_enabled(PEER_SIDE.auto_tls):
        yield PEER_SIDE.auto_tls
        if not _has_tls(desired.peer_urls):  # The setting has no effect without an https URL.
            yield PEER_SIDE.listen_urls


def check_peer_trust(
    view: ClusterView, staying: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> t.Iterator[Message]:
    """Refuse restarts after which TLS with a peer would fail, or only warn if the connection checks are off.

    Existing connections survive a replaced certificate, but new connections fail. Peers that are unhealthy staying
    members do not count: they restart first, and may accept the other members afterwards.

    :param listed: the listed members, by host.
    """
    unhealthy = {listed[desired.host].label for desired in staying if not view.is_healthy(desired.host)}
    for desired in staying:
        untrusted = {name: why for name, why in view.observed[desired.host].untrusted.items() if name not in unhealthy}
        if untrusted:
            first_problem, *_other_problems = untrusted.values()
            refusal = make_refusal(
                "authority-replaced/restart",
                desired.host,
                others=", ".join(untrusted),
                problem=first_problem.rstrip("."),
            )
            yield refusal if desired.verify_ports else PlanWarning(refusal.reason)


def _has_tls(urls: t.Iterable[str]) -> bool:
    """Return whether any of the URLs uses HTTPS."""
    return any(url.startswith("https:") for url in urls)


def _trusts_peers(environment: t.Mapping[str, str]) -> bool:
    """Return whether an environment has a peer CA file or peer auto-TLS, so that it can connect to peers over TLS.

    The system's CAs are ignored, because peers hardly ever have certificates from a public CA.
    """
    settings = ServerSettings(environment)
    return bool(settings.value(PEER_SIDE.trusted_ca)) or settings.is_enabled(PEER_SIDE.auto_tls)
