# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Register the results of a simulated run as the role does, and build the run's status and summary from them."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.address import url_host
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired, decode, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import KnownHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan, Plan, PlanOptions, Step
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import PlanRecord, continue_records
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import build_cluster_statuses
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.collect import collect_summaries
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.rounds import find_members_left_down
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import make_host_step
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import list_work
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Result, Timing
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Failed, Host, Run, World

_FAILURE = {"failed": True, "msg": "It has failed.", "remedy": "Run again."}


class ReportedRun(Run):
    """A run of ``site`` with Ansible's variables.

    :param excluded: the hosts outside ``--limit``.
    :param unobservable: the hosts on which the observation fails. Like excluded hosts, they must not be ``reachable``.
    """

    def __init__(
        self,
        world: World,
        desired_hosts: t.Sequence[Desired],
        options: PlanOptions,
        excluded: t.Collection[str] = (),
        unobservable: t.Collection[str] = (),
    ) -> None:
        super().__init__(world, desired_hosts, options)
        self.inventory = [KnownHost(desired.host, "etcd", desired.name) for desired in desired_hosts]
        self.hostvars: dict[str, dict[str, t.Any]] = {known.host: {"etcd_name": known.name} for known in self.inventory}
        self.play_hosts = [host for host in self.hostvars if host not in excluded]
        self.unobservable = unobservable
        self.records: dict[str, t.Any] = {}
        self.rollbacks: dict[str, Result] = {}
        self.left_down: list[str] = []
        self.turn_number = 0

    def observe_and_plan(self) -> Plan | None:
        """Register the observations, and return the plan, or ``None`` if it is refused."""
        made = None
        with contextlib.suppress(Refused):
            made = self.plan()
        for host in self.play_hosts:
            self.hostvars[host]["__etcd_observed"] = self._make_observation_result(host)
        return None if self.unobservable else made

    def apply(self, made: Plan | None, *, may_plan_again: bool = True) -> None:
        """Carry out a plan, and register its results. A cold start is followed by a second plan."""
        if made is None:
            self.failed |= set(self.observed)
            for host in self.observed:
                self.hostvars[host]["__etcd_plan"] = _FAILURE
            return
        continues = may_plan_again and made.kind == "cold-start"
        self._register_plan(made, continues=continues)
        if not continues and made.kind != "cold-start":
            earlier_work = decode(PlanRecord, self.records["etcd"]).earlier
            self.left_down = find_members_left_down(earlier_work, made, self.observed)
        self.turn_number = 0
        for _turn in self.turns(made):
            self.turn_number += 1
        for host in self.failed:
            self.hostvars[host].setdefault("__etcd_result", {**_FAILURE, "left": True, "turn": self.turn_number})
        if continues and not self.failed:
            self.options = dataclasses.replace(self.options, targets=made.targets)
            self.apply(self.observe_and_plan(), may_plan_again=False)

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
        address, observed = url_host(self.desired_hosts[host].peer_urls[0]), self.observed[host]
        system = dataclasses.replace(observed.system, addresses=(address,))
        spec = {
            "cluster": "etcd",
            "name": self.hostvars[host]["etcd_name"],
            "address": address,
            "remove": self.options.remove,
            "replace": self.options.replace,
        }
        return {"server": encode(dataclasses.replace(observed, system=system)), "spec": spec}

    def _register_plan(self, made: Plan, *, continues: bool) -> None:
        numbers = range(len(made.turns))
        plans = [
            HostPlan(desired, steps=tuple(make_host_step(host, made, number, at_once=True) for number in numbers))
            for host, desired in self.desired_hosts.items()
        ]
        nonces = tuple(observed.nonce for observed in self.observed.values())
        record = PlanRecord(made.kind, list_work(plans), nonces=nonces, continues=continues)
        self.records = continue_records(self.records, {"etcd": encode(record)})
        for host in self.observed:
            self.hostvars[host]["__etcd_plans"] = {"number": 0, "records": self.records}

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
