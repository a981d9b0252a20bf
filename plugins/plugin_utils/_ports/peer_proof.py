# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which URLs each host tests before the first turn, and where a listener answers these tests."""

from __future__ import annotations

import dataclasses
import posixpath
import typing as t

from ...module_utils._core.address import bracketed, unreachable_reason, url_host
from ...module_utils._core.choices import NO_PEER_CHECK
from ...module_utils._core.model import Desired, Member, ObservedHost
from ...module_utils._core.settings.listen_addresses import listen_addresses
from ...module_utils._dns.names.usage import names_in_urls
from .._desired.variables import MemberSpec
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.changes.connections import renews_resolver, uses_host_resolver
from .._planner.plan import RESTORE, Plan, Step
from .._planner.step_options import SwitchoverOptions

# With more voters, the quorum holds while a member's new peer URL is taken back.
_MAX_VOTERS_WITHOUT_SPARE = 2
_CLIENT_URLS = "ETCD_ADVERTISE_CLIENT_URLS"


@dataclasses.dataclass(frozen=True)
class PeerProof:
    """The connection tests for the new URLs of a plan, and for the members that the plan makes voters.

    :ivar desired: the desired members, by host.
    :ivar listed: the members that servers with a quorum list.
    """

    plan: Plan
    specs: t.Sequence[MemberSpec]
    observed: t.Mapping[str, ObservedHost]
    desired: t.Mapping[str, Desired]
    listed: t.Sequence[Member]

    def urls_to_test(self, spec: MemberSpec) -> dict[str, str]:
        """Return the peer URLs, by host, to which a member is going to connect for the first time.

        A member that starts for the first time connects to all others, and they connect to it. No firewall is between
        members on the same machine, so they only test the URLs that enter the list of a running cluster.
        """
        if not spec.verify_ports or not self._stays(spec):
            return {}
        if self.plan.kind == RESTORE:
            return self._list_restored_names(spec)
        new = self._find_new_hosts()
        proven = self._find_hosts_to_prove() if self._is_witness(spec.host) else set()
        return {
            other.host: self.desired[other.host].peer_urls[0]
            for other in self.specs
            if other.host != spec.host
            and self._stays(other)
            and (
                other.host in proven or (other.machine != spec.machine and not new.isdisjoint((spec.host, other.host)))
            )
        }

    def module_options(self, spec: MemberSpec) -> dict[str, t.Any]:
        """Return the options with which ``peer_ports`` tests a host's URLs as the host's server would connect."""
        urls = self.urls_to_test(spec)
        if urls and self.plan.kind == RESTORE:
            return {
                "resolves": uses_host_resolver(self.desired[spec.host]),
                "resolve_timeout": spec.dns_timeout if spec.bootstrap == "dns" else 0,
                "listening": [other.host for other in self.specs if other.host != spec.host and self.listen_at(other)],
                "names_only": [spec.host],
            }
        if not urls or not self._is_witness(spec.host):
            return {}
        desired, observed = self.desired[spec.host], self.observed[spec.host]
        is_as_running = observed.process is not None and not renews_resolver(desired, observed)
        is_as_running = is_as_running and spec.host not in self._find_new_hosts()
        hosts_to_prove = self._find_hosts_to_prove()
        to_prove = [other for other in self.specs if other.host in urls and other.host in hosts_to_prove]
        # A new cluster waits for its DNS records later, and a cold start may not need every member.
        needs_names = self.plan.kind != "cold-start" and (spec.bootstrap != "dns" or bool(self.listed))
        return {
            "server_pid": observed.process.pid if observed.process is not None and is_as_running else 0,
            "resolves": (is_as_running or uses_host_resolver(desired)) and needs_names,
            "resolve_timeout": spec.dns_timeout if spec.bootstrap == "dns" else 0,
            "client_urls": {
                other.host: change for other in to_prove if (change := self._find_client_url_change(other))
            },
            "listening": [other.host for other in to_prove if self.listen_at(other)],
            "names_only": [other.host for other in to_prove if self._is_published_by_engine(other)],
        }

    def listen_at(self, spec: MemberSpec) -> tuple[str, ...]:
        """Return each ``HOST:PORT`` at which the member's host must answer the tests of the other hosts."""
        if not self._needs_listener(spec) or len(self.specs) < 2:
            return ()
        desired = self.desired[spec.host]
        names = ["ETCD_LISTEN_PEER_URLS", *(["ETCD_LISTEN_CLIENT_URLS"] if self._find_client_url_change(spec) else [])]
        setting = {name: desired.environment.get(name, "") for name in names}
        ports = {port for _host, port in listen_addresses("", setting)}
        places = listen_addresses(desired.unit, setting)
        return tuple(f"{bracketed(host)}:{port}" for host, port in places if port in ports and spec.verify_ports)

    def takes_over_ports(self, spec: MemberSpec) -> bool:
        """Return whether the listener takes over the ports of the host's server if that server exits.

        A server with lost or damaged data can exit at any time. A server that the plan keeps must be able to restart.
        """
        return any(step.host == spec.host and step.decommission for turn in self.plan.turns for step in turn.steps)

    def _needs_listener(self, spec: MemberSpec) -> bool:
        """Return whether the other hosts must connect to a listener to prove the member's peer URL."""
        if self.plan.kind != RESTORE:
            return spec.host in self._find_hosts_to_prove() and not self._is_published_by_engine(spec)
        # A name may still lead to the previous machine, which refuses connections just as a blank machine does.
        is_tested = any(spec.host in self._list_restored_names(other) for other in self.specs)
        is_bridged = spec.runs_in_container and spec.container_network != "host"
        return is_tested and not is_bridged and self.observed[spec.host].process is None

    def _list_restored_names(self, spec: MemberSpec) -> dict[str, str]:
        """Return the peer URLs, by host, whose names a restored member must resolve."""
        hosts = [step.host for turn in self.plan.turns for step in turn.steps if step.action == RESTORE]
        if spec.host not in hosts:
            return {}
        urls = {host: self.desired[host].peer_urls[0] for host in hosts if host != spec.host or spec.bootstrap == "dns"}
        return {host: url for host, url in urls.items() if names_in_urls([url])}

    def _find_client_url_change(self, spec: MemberSpec) -> dict[str, list[str]]:
        """Return a voter's client URLs ``before`` and ``after`` the plan, or nothing if the URLs stay.

        The quorum gates of the other members need these URLs as much as clients do.
        """
        member_id = self.observed[spec.host].data.member_id
        listed = [url for one in self.listed if one.id == member_id and not one.is_learner for url in one.client_urls]
        before, after = (
            sorted(url for url in urls if not unreachable_reason(url_host(url)))
            for urls in (listed, self.desired[spec.host].client_urls)
        )
        return {"before": before, "after": after} if before and after and before != after and not spec.stands_by else {}

    def _find_new_hosts(self) -> set[str]:
        """Return the hosts whose members start for the first time."""
        return {step.host for turn in self.plan.turns for step in turn.steps if step.starts_new_member}

    def _find_hosts_to_prove(self) -> set[str]:
        """Return the hosts whose members join a serving cluster, get a new URL in it, or become its voters."""
        steps = [step for turn in self.plan.turns for step in turn.steps]
        coming = {one for step in steps if isinstance(step.options, SwitchoverOptions) for one in step.options.coming}
        return {
            *(host for host, observed in self.observed.items() if observed.data.member_id in coming),
            *(step.host for step in steps if introduces_url(step)),
        }

    def _is_witness(self, host: str) -> bool:
        """Return whether a host's tests count. An unhealthy member may fail to connect because of its own fault."""
        local = self.observed[host].local
        return (local is not None and local.healthy) or host in self._find_new_hosts()

    def _is_published_by_engine(self, spec: MemberSpec) -> bool:
        """Return whether a member moves to a port that its container engine publishes, and can be rolled back.

        The engine bypasses the host's firewall, so a listener on the host would not show what the other members get.
        """
        voters = sum(not member.is_learner for member in self.listed)
        is_bridged = spec.runs_in_container and spec.container_network != "host"
        return is_bridged and spec.host not in self._find_new_hosts() and voters > _MAX_VOTERS_WITHOUT_SPARE

    def _stays(self, spec: MemberSpec) -> bool:
        """Return whether a host has a member after the plan."""
        return spec.host not in self.plan.proxies and not spec.is_leaving


def plan_listeners(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host on which a listener stands in for the server, except in check mode."""
    proof = _prepare_proof(planned)
    for spec in () if planned.check_mode else planned.cluster.specs:
        addresses = proof.listen_at(spec)
        if addresses:
            yield HostTask(spec.host, {"addresses": list(addresses), "take_over": proof.takes_over_ports(spec)})


def plan_port_tests(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host that tests new peer URLs, or the disk of its new member."""
    proof = _prepare_proof(planned)
    for spec, _observed, host in planned.list_hosts():
        tests = {**proof.module_options(spec), "peers": proof.urls_to_test(spec)}
        if planned.check_mode:
            tests = _without_tests_that_need_changes(tests, spec, planned.plan)
        is_new = any(step.starts_new_member for step in host.own_steps)
        log_dir = posixpath.join(spec.procfile_dir, host.desired.places.configured[-1]) if is_new else ""
        if tests["peers"] or log_dir:
            yield HostTask(spec.host, {**tests, "log_dir": log_dir})


def _prepare_proof(planned: PlannedCluster) -> PeerProof:
    cluster, members = planned.cluster, planned.members
    return PeerProof(planned.plan, cluster.specs, cluster.observed, members.desired, members.listed)


def _without_tests_that_need_changes(tests: t.Mapping[str, t.Any], spec: MemberSpec, plan: Plan) -> dict[str, t.Any]:
    """Return the options of ``peer_ports`` for check mode.

    The ports that the run would open are still closed, its DNS records are missing, and nothing listens at a new port.
    """
    lacks_records = bool(spec.dns_hosts)
    if spec.firewall or (plan.kind == RESTORE and lacks_records):
        return {"peers": {}}
    return {**tests, "resolves": bool(tests.get("resolves")) and not lacks_records, "listening": []}


def introduces_url(step: Step) -> bool:
    """Return whether a step adds a peer URL or a client URL to a serving cluster, or makes a learner a voter."""
    has_new_client_url = step.action == "restart" and any(
        change.key == _CLIENT_URLS and change.before for change in step.changes
    )
    is_new = step.add or step.move or step.promote or step.former_peer_urls or has_new_client_url
    return step.peer_check != NO_PEER_CHECK and bool(is_new)
