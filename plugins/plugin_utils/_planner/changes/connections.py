# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what each step must prove about its member's connections, and refuse restarts that could not prove it."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ....module_utils._core.address import is_host_name, url_host
from ....module_utils._core.choices import FAIL_UNLESS_CONNECTED, NO_PEER_CHECK, ROLL_BACK_UNLESS_CONNECTED
from ....module_utils._core.links import CLOSED, NO_SUCH_HOST, TLS, UNREACHABLE, UNRESOLVED
from ....module_utils._core.model import Desired, Member, ObservedHost
from ....module_utils._core.settings.certificate_names import is_managed
from ....module_utils._core.settings.environment import DROPPED_NAMESERVERS, HOSTS_ENTRIES
from ....module_utils._core.settings.listen_addresses import listen_addresses, unassigned_addresses
from ....module_utils._core.settings.server_settings import ServerSettings
from ....module_utils._core.settings.unit import in_container
from ..broken_links import BrokenLink, find_broken_links, list_cut_off_peers
from ..messages import Message, PlanWarning
from ..plan import Step, Turn, classify_host, find_restart_changes
from ..refusals import make_refusal
from ..view import ClusterView

_RESOLVER_OPTION = re.compile(r"--(?:dns[a-z-]*|add-host|network)[= ]\S+")
_NETWORK_OPTION = re.compile(rf"{_RESOLVER_OPTION.pattern}|--publish=\S+")


def check_links(view: ClusterView, turns: t.Sequence[Turn], listed: t.Mapping[str, Member]) -> t.Iterator[Message]:
    """Refuse to restart a healthy member over a broken link that the plan does not repair, and warn of other links.

    :param listed: the listed members, by host.
    """
    hosts = {member.id: host for host, member in listed.items()}
    steps = [step for turn in turns for step in turn.steps]
    restarted = {step.member_id for step in steps if step.action == "restart"}
    repairing = _find_repairing_members(view, steps)
    for link in find_broken_links(view.observed.values()):
        if not all(end in hosts for end in link.ends) or link.attempt.fault == CLOSED:
            continue  # the quorum gate decides, when it can tell whether the other member runs
        source, target = (hosts[end] for end in link.ends)
        problem, remedy = link.attempt.describe(source, target), link.attempt.remedy
        voters = [end for end in link.ends if not listed[hosts[end]].is_learner]
        # A member only has to prove its connections with voters.
        is_needed = any(end in restarted and set(voters) - {end} for end in link.ends)
        if is_needed and repairing.isdisjoint(link.ends) and not _is_repaired_first(view, link, source, target):
            yield make_refusal("peer-unreachable/restart", source, problem=problem, repair=remedy)
        else:
            yield PlanWarning(problem)
    for step in steps:
        yield from _check_untested_move(view, step, hosts)


def with_peer_checks(view: ClusterView, turns: t.Sequence[Turn], listed: t.Mapping[str, Member]) -> list[Turn]:
    """Return the turns with the fields of each step that say how the member's connections are verified.

    :param listed: the listed members, by host.
    """
    checked = []
    for number, turn in enumerate(turns):
        remaining = [step for later in turns[number:] for step in later.steps]
        steps = tuple(_with_peer_check(view, step, listed.get(step.host), remaining) for step in turn.steps)
        checked.append(dataclasses.replace(turn, steps=steps))
    return checked


def renews_resolver(desired: Desired, observed: ObservedHost) -> bool:
    """Return whether a running container is going to restart with other means to resolve names.

    A container in the host's network keeps the copy of the host's resolver files that it has started with.
    """
    if not in_container(desired.unit) or not find_restart_changes(desired, observed):
        return False
    options = _RESOLVER_OPTION.findall(desired.unit)
    return options == ["--network=host"] or options != _RESOLVER_OPTION.findall(observed.files.unit or "")


def uses_host_resolver(desired: Desired) -> bool:
    """Return whether a new process of the member resolves names with the files of its host."""
    return not in_container(desired.unit) or _RESOLVER_OPTION.findall(desired.unit) == ["--network=host"]


def _check_untested_move(view: ClusterView, step: Step, observed_ids: t.Container[str]) -> t.Iterator[Message]:
    """Warn of a new peer URL that neither a restart nor all other hosts test, and refuse a second such move.

    The open connections hide a wrong URL. One member can do without a working URL, but two members cannot.

    :param observed_ids: the IDs of the members whose hosts take part in the run.
    """
    if not (step.move and step.action == "sync_files" and view.absent):
        return
    observed, urls = view.observed[step.host], view.get_desired(step.host).peer_urls
    if observed.running.get("ETCD_INITIAL_ADVERTISE_PEER_URLS") == ",".join(urls):
        return  # the server has started with these URLs
    yield PlanWarning(f"{', '.join(missing.host for missing in view.absent)} cannot test {urls[0]} in this run")
    silent = {peer for host in view.observed.values() if host.local for peer in host.local.silent_peers}
    voters = {member.id: member.label for member in view.known_members if not member.is_learner}
    for link in observed.links:
        is_down = link.member_id in silent and link.fault != UNRESOLVED
        if not link.is_accepted and link.member_id in voters and link.member_id not in observed_ids and not is_down:
            problem = link.describe(step.host, voters[link.member_id])
            yield make_refusal("peer-unreachable/move", step.host, problem=problem, repair=link.remedy)


def _with_peer_check(view: ClusterView, step: Step, member: Member | None, remaining: t.Sequence[Step]) -> Step:
    """Return a step with the fields for the check of its connections.

    :param remaining: the steps of the same turn and of all later turns.
    """
    if step.add:
        return dataclasses.replace(step, peer_check=FAIL_UNLESS_CONNECTED, excused_peers=_excuse(view, step, remaining))
    if member is None or not (step.starts or step.action == "sync_files"):
        return step
    observed = view.observed[step.host]
    has_left = _has_left_address(view, step.host, member)
    was_restarted = step.action == "restart" or (step.action == "sync_files" and observed.files.previous)
    if was_restarted and view.is_healthy(step.host) and not has_left and not step.promote:
        peer_check = ROLL_BACK_UNLESS_CONNECTED
    else:
        # Nothing stands in the way of a member that only recovers.
        peer_check = FAIL_UNLESS_CONNECTED if step.move or step.promote else NO_PEER_CHECK
    return dataclasses.replace(
        step,
        peer_check=peer_check,
        excused_peers=_excuse(view, step, remaining),
        repairs_connections=step.action == "restart" and _may_repair(view, step),
        former_peer_urls=() if has_left else _find_former_urls(view, step, member),
    )


def _excuse(view: ClusterView, step: Step, remaining: t.Sequence[Step]) -> tuple[str, ...]:
    """Return the IDs of the members that cannot be connected with the step's member before their own steps."""
    others = [other for other in remaining if other.host != step.host]
    cut_off = list_cut_off_peers(find_broken_links(view.observed.values()), step.member_id)
    excused = _find_repairing_members(view, others).intersection(cut_off)
    if (step.move or step.add) and is_host_name(url_host(view.get_desired(step.host).peer_urls[0])):
        restarts = (other for other in others if other.action == "restart")
        excused |= {
            other.member_id
            for other in restarts
            if renews_resolver(view.get_desired(other.host), view.observed[other.host])
        }
    return tuple(sorted(excused))


def _find_repairing_members(view: ClusterView, steps: t.Iterable[Step]) -> set[str]:
    """Return the IDs of the members whose broken links these steps may repair, or end with the member's removal."""
    return {step.remove or step.member_id for step in steps if step.remove or _may_repair(view, step)}


def _may_repair(view: ClusterView, step: Step) -> bool:
    """Return whether a step changes how its member listens for peers, connects to them, or verifies them."""
    if step.action != "restart":
        return step.move
    desired, observed = view.get_desired(step.host), view.observed[step.host]
    changes = find_restart_changes(desired, observed)
    return (
        step.move
        or classify_host(observed) == "unmanaged"
        or bool(observed.process and observed.process.outdated)
        or any("PEER" in change.key or change.key in (HOSTS_ENTRIES, DROPPED_NAMESERVERS) for change in changes)
        or (renews_resolver(desired, observed) and any(link.problem == NO_SUCH_HOST for link in observed.links))
        or _NETWORK_OPTION.findall(desired.unit) != _NETWORK_OPTION.findall(observed.files.unit or "")
    )


def _is_repaired_first(view: ClusterView, link: BrokenLink, source: str, target: str) -> bool:
    """Return whether the run may repair a link before any turn, with certificates, firewall rules or DNS records."""
    desired = next((desired for desired in view.desired if desired.host == source), None)
    if desired is None:
        return True
    if link.attempt.fault == TLS:
        return is_managed(desired.environment, desired.config_dir)
    if link.attempt.fault == UNRESOLVED:
        # A real run has already written the records.
        is_rehearsed = view.options.check_mode and desired.bootstrap == "dns"
        return is_rehearsed or renews_resolver(desired, view.observed[source])
    firewall = view.observed[target].firewall
    is_closed = firewall is not None and bool(firewall.closed or any(zone.closed for zone in firewall.zones))
    return link.attempt.fault == UNREACHABLE and is_closed


def _has_left_address(view: ClusterView, host: str, member: Member) -> bool:
    """Return whether the machine no longer has the address at which its member has been listening or is listed."""
    observed = view.observed[host]
    addresses = observed.system.addresses
    if unassigned_addresses(listen_addresses(observed.files.unit or "", observed.environment or {}), addresses):
        return True
    # Behind NAT, the listed address has never been the machine's own.
    links = [link for other in view.observed.values() for link in other.links if link.member_id == member.id]
    kept = {url_host(url) for url in view.get_desired(host).peer_urls}
    given_up = [(url_host(url), 0) for url in member.peer_urls if url_host(url) not in kept]
    return bool(unassigned_addresses(given_up, addresses)) and not any(link.is_accepted for link in links)


def _find_former_urls(view: ClusterView, step: Step, member: Member) -> tuple[str, ...]:
    """Return the peer URLs that the member list gets again if the step fails, or nothing if the step keeps them."""
    if step.move:
        return member.peer_urls if step.action != "sync_files" and member.started else ()
    # An interrupted run may have changed the member list, but not the server.
    observed = view.observed[step.host]
    running = ServerSettings(observed.running).peer_urls
    return running if classify_host(observed) == "formed" and set(running) != set(member.peer_urls) else ()
