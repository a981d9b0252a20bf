# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carry out the rounds that ``decide`` plans, register their results as the role does, and build the reports."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.address import url_host
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired, ObservedHost, decode, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import KnownHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import NONE
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import CONVERGE, Plan, PlanOptions, Step, Turn
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import decode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import PlanRecord, continue_records
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import build_cluster_statuses
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.collect import collect_summaries
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decide import decide
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import ClusterInput, Decision
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory_content import DirectoryContent
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Result, Timing
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Failed, Host, Run, World
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

_FAILURE = {"failed": True, "msg": "It has failed.", "remedy": "Run again."}
_NO_CAS = DirectoryContent(Directory("/nonexistent"))
_SETTINGS_OF_SCENARIOS = {"ETCD_SNAPSHOT_COUNT": "snapshot-count", "ETCD_LOG_OUTPUTS": "log-outputs"}


class ReportedRun(Run):
    """A run of ``site`` with Ansible's variables, on a cluster without TLS. The tasks besides the turns succeed.

    :param excluded: the hosts outside ``--limit``.
    :param unobservable: the hosts on which the observation fails. Like excluded hosts, they must not be ``reachable``.
    :ivar reports_undone_work: whether the last plan fails the run, because work is left undone or a voter is
        missing.
    """

    def __init__(
        self,
        world: World,
        desired_hosts: t.Sequence[Desired],
        options: PlanOptions,
        excluded: t.Collection[str] = (),
        unobservable: t.Collection[str] = (),
        budget: int | None = None,
    ) -> None:
        super().__init__(world, desired_hosts, options, budget)
        self.specs = {desired.host: _make_spec(desired, options) for desired in desired_hosts}
        self.inventory = [KnownHost(desired.host, "etcd", desired.name) for desired in desired_hosts]
        self.hostvars: dict[str, dict[str, t.Any]] = {known.host: {"etcd_name": known.name} for known in self.inventory}
        self.play_hosts = [host for host in self.hostvars if host not in excluded]
        self.unobservable = unobservable
        self.records: dict[str, t.Any] = {}
        self.rollbacks: dict[str, Result] = {}
        self.reports_undone_work = False
        self.round = 0
        self.turn_number = 0

    def observe_and_decide(self) -> Decision | None:
        """Register the observations, and return the decision, or ``None`` if the plan is refused."""
        absent = self.observe()
        self.observed = {host: self._with_address(host) for host in self.observed}
        for host in self.play_hosts:
            self.hostvars[host]["__etcd_observed"] = self._make_observation_result(host)
        if self.unobservable:
            return None
        previous = decode(PlanRecord, self.records.get("etcd", {}))
        cluster = Cluster(
            "etcd",
            tuple(self.specs[host] for host in self.observed),
            self.observed,
            tuple(absent),
            others=(),
            round=self.round,
            targets=previous.targets,
            first_kind=previous.kind,
            earlier_work=previous.work_before_next_plan,
        )
        try:
            return decide(ClusterInput(cluster, CONVERGE, dt.datetime.now(dt.timezone.utc), _NO_CAS))
        except (InvalidInput, Refused):
            return None

    def apply(self, decision: Decision | None) -> None:
        """Carry out a decision and the rounds that follow, and register their results.

        :raises Killed: the budget of effects is used up.
        """
        if decision is None:
            self.failed |= set(self.observed)
            for host in self.observed:
                self.hostvars[host]["__etcd_plan"] = _FAILURE
            return
        self.records = continue_records(self.records, {"etcd": encode(decision.record)})
        for host in self.observed:
            self.hostvars[host]["__etcd_plans"] = {"number": self.round, "records": self.records}
        self._take_turns(decision)
        self.reports_undone_work = any("report_undone_work" in part["tasks"] for part in decision.parts.values())
        next_round = decision.record.next_round
        if next_round.reason and self.failed.isdisjoint(next_round.required_hosts):
            self.round += 1
            self.apply(self.observe_and_decide())

    def _take_turns(self, decision: Decision) -> None:
        plans = [decode_host_plan(part) for part in decision.parts.values()]
        self.desired_hosts.update((plan.desired.host, plan.desired) for plan in plans)
        steps_by_turn = zip(*(plan.steps for plan in plans))
        turns = tuple(Turn(tuple(own.step for own in steps if own), "") for steps in steps_by_turn)
        assert decision.record.kind
        made = Plan("etcd", decision.record.kind, turns)
        self._verify(made, self.observed)
        self.turn_number = 0
        for _turn in self.turns(made):
            self.turn_number += 1
        for host in self.failed:
            self.hostvars[host].setdefault("__etcd_result", {**_FAILURE, "left": True, "turn": self.turn_number})

    def build_status(self) -> ClusterStatus:
        (status,) = build_cluster_statuses(list(self.hostvars), self._collect_variables())
        return status

    def build_summary(self) -> Summary:
        (summary,) = collect_summaries("converge", self._collect_variables(), self.inventory, check_mode=False)
        return summary

    def _collect_variables(self) -> dict[str, t.Any]:
        active = [host for host in self.observed if host not in self.failed]
        return {
            "hostvars": self.hostvars,
            "groups": {"etcd": list(self.hostvars)},
            "ansible_play_hosts_all": self.play_hosts,
            "ansible_play_hosts": active,
            "ansible_play_batch": active,
        }

    def _make_observation_result(self, host: str) -> Result:
        if host not in self.observed:
            return _FAILURE if host in self.unobservable else {"unreachable": True, "msg": "No route to host"}
        fields = {name: getattr(self.specs[host], name) for name in ("cluster", "name", "address", "remove", "replace")}
        return {"server": encode(self.observed[host]), "spec": fields}

    def _with_address(self, host: str) -> ObservedHost:
        observed = self.observed[host]
        system = dataclasses.replace(observed.system, addresses=(self.specs[host].address,))
        return dataclasses.replace(observed, system=system)

    def _carry_out(self, step: Step, timing: Timing) -> t.Iterator[None]:
        earlier_effects = self.effects
        try:
            yield from super()._carry_out(step, timing)
        except Failed:
            details = {"changed": self.effects > earlier_effects, **self.rollbacks.get(step.host, {})}
            self.hostvars[step.host]["__etcd_result"] = {**_FAILURE, "turn": self.turn_number, **details}
            raise

    def _roll_back(self, host: Host) -> None:
        super()._roll_back(host)
        self.rollbacks[host.name] = {"log": [], "changed": True, "rolled_back": self._well(host)}


def _make_spec(desired: Desired, options: PlanOptions) -> MemberSpec:
    """Return the variables that describe a scenario's member."""
    environment = desired.environment
    return spec(
        host=desired.host,
        machine=desired.host,
        name=desired.name,
        address=url_host(desired.peer_urls[0]),
        version=desired.version,
        release=desired.release,
        tls=NONE,
        settings={flag: environment[name] for name, flag in _SETTINGS_OF_SCENARIOS.items() if name in environment},
        remove=options.remove,
        replace=options.replace,
        replace_lost=options.replace_lost,
        remove_missing_members=options.remove_missing_members,
        allow_downtime=options.allow_downtime,
    )
