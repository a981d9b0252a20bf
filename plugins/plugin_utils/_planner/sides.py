# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans for a change of sides: the data center that stands by takes over, also if the other one is lost. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.health import health_of, obstacles
from ...module_utils._model import Desired, FenceRecord, Member
from ...module_utils._table import printable
from .._desired.datacenters import STANDS_BY
from .fencing import changes_peer_tls, describe_lost, find_lost, find_witnesses, forget_option, merge_records
from .operations import OperationsPlanner
from .order import MembershipForecast, OrderingPlanner, PendingChanges
from .plan import CONVERGE, SWITCHOVER, Plan, Step, Turn
from .versions import REPLAYS_REMOVALS, hosts_that_fail_after_removal
from .without_quorum import NoQuorumPlanner


class SidesPlanner(OrderingPlanner, OperationsPlanner, NoQuorumPlanner):
    """``desired`` has the members as they are to be afterwards. The next plan lets the former data center stand by."""

    def _switch_over(self) -> Plan:
        """Learners get their ports and limits one by one, then the votes in one step."""
        to, members = self.options.switchover_to, self._members() or ()
        coming = [desired for desired in self.desired if not desired.stands_by]
        if not members:
            self.refusals.refuse("datacenter-not-ready/no-quorum", to)
        listed = self._assign(members)
        self._refuse_unready(coming, listed, members)
        unsafe = hosts_that_fail_after_removal(self.observed)
        if unsafe:
            self.refusals.refuse("datacenter-not-ready/version", to, hosts=", ".join(unsafe), version=REPLAYS_REMOVALS)
        takers = [listed[desired.host] for desired in coming]
        others = [member for member in members if not member.is_learner and member not in takers]
        if not others and not any(member.is_learner for member in takers):
            self.notes.append(f"{to} serves already")
            return self._build_plan("nothing", ())
        forecast = MembershipForecast(members, [member.id for member in members if not member.started])
        restarts = [(desired, listed[desired.host]) for desired in coming if self._needs_restart(desired)]
        turns = list(self._restart_turns(restarts, PendingChanges(), forecast))
        self.refusals.extend(forecast.refusals)
        leader = self._leader()
        hosts = {member.id: host for host, member in listed.items()}
        step = Step(
            hosts.get(leader, coming[0].host),
            SWITCHOVER,
            f"{', '.join(member.label for member in takers)} take over from "
            f"{', '.join(member.label for member in others) or 'nobody'}",
            options={"coming": [member.id for member in takers], "leaving": [member.id for member in others]},
        )
        turns.append(Turn((step,), f"{to} serves from then on"))
        return self._build_plan(SWITCHOVER, tuple(turns))

    def _fail_over(self) -> Plan | None:
        """What can be reached of the lost data center stops, before the cluster is restored in the other one.

        ``None`` if that serves without some that an interrupted run has not reached: these follow as new members.
        """
        to, members = self.options.failover_to, self._members() or ()
        lost = [desired.host for desired in self.desired if desired.stands_by]
        self.desired = tuple(desired for desired in self.desired if not desired.stands_by)
        voters = {member.id for member in members if not member.is_learner}
        if voters and voters.issubset(member.id for member in self._assign(members).values()):
            late = {self.observed[desired.host].data.cluster_id for desired in self.desired} - {"", self.cluster_id}
            self.options = dataclasses.replace(self.options, operation=CONVERGE)
            self.notes.append(f"{to} serves already")
            return None if late else self._build_plan("nothing", ())
        # Members that this run cannot log in to may still answer on their peer ports.
        serving_peers = [name for host in self.observed.values() if host.fence for name in host.fence.serving_peers]
        healthy = next(filter(self._healthy, self.observed), "") or printable("".join(serving_peers[:1]))
        if healthy:
            self.refusals.add("datacenter-not-lost/quorum", to, hosts=healthy)
        for host in self.absent:
            if host.why != "is unreachable":
                self.refusals.add("datacenter-not-lost/excluded", to, hosts=host.host, why=host.why)
        self.refusals.raise_if_any()
        silent = [host.host for host in self.absent if host.datacenter != to]
        self.absent = tuple(host for host in self.absent if host.datacenter == to)
        self.notes.append(f"{to} takes over")
        stood_by = any(STANDS_BY in (self.observed[desired.host].environment or {}) for desired in self.desired)
        if not stood_by:  # they may find a quorum again while their data is read
            lost += [desired.host for desired in self.desired]
        made = self._restore(takes_over=stood_by)
        if silent:
            self.warnings.append(
                f"{', '.join(silent)}: not reached, so what only they know is not known here, and is lost to the "
                "cluster. It stays in their data. If they still serve somebody, that is lost, too: stop them first"
            )
        steps = tuple(Step(host, "stop", "what it writes from now on would be lost") for host in lost)
        turns = (Turn(steps, "nothing serves any more"), *made.turns) if steps else made.turns
        return dataclasses.replace(made, turns=turns, warnings=tuple(self.warnings))

    def _plan_fencing(self, members: t.Sequence[Member]) -> FenceRecord | None:
        """Give all members the same record of former members, and keep the lost members fenced."""
        if not self.options.datacenter:
            return None
        record = merge_records(self.observed.values(), self.cluster_id, self.options.remove)
        self.desired = tuple(dataclasses.replace(desired, fence_record=record) for desired in self.desired)
        lost = find_lost(record, [*members, *self.desired])
        if not lost:
            return record
        self.warnings.append(describe_lost(lost))
        on_hosts, named = self._assign(members).values(), set(self.options.remove)
        staying: list[Member | Desired] = [desired for desired in self.desired if desired.name not in named]
        staying += [member for member in members if member not in on_hosts and not named & {member.id, member.name}]
        known_to_lost = merge_records(self.observed.values(), self.cluster_id)
        witnesses = find_witnesses(known_to_lost, members)
        if witnesses and not find_witnesses(known_to_lost, staying):
            option = forget_option([*self.options.remove, *lost])
            self.refusals.add("lost-members-unfenced", ", ".join(lost), witnesses=", ".join(witnesses), option=option)
        if any(changes_peer_tls(desired, self.observed[desired.host]) for desired in self.desired):
            self.warnings.append(
                f"the TLS settings for peers change. If {', '.join(lost)} and this cluster no longer accept each "
                "other's certificates, fencing keeps the lost members from starting, but cannot stop them if they run"
            )
        return record

    def _refuse_unready(
        self, coming: t.Sequence[Desired], listed: t.Mapping[str, Member], members: t.Sequence[Member]
    ) -> None:
        """Refuse a change to a data center that is not complete, healthy and up to date."""
        to = self.options.switchover_to
        # With users, learners do not say who they are, and they answer only at an address that no member has.
        answers = [
            dataclasses.replace(host.local, endpoint=next(iter(listed[name].client_urls), ""))
            if name in listed
            else host.local
            for name, host in self.observed.items()
            if host.local is not None
        ]
        now = health_of(answers, members)
        reasons = [f"{host.host} {host.why}" for host in self.absent if host.datacenter == to]
        reasons += [f"{desired.host} is no member" for desired in coming if desired.host not in listed]
        reasons += obstacles(now, [listed[desired.host].id for desired in coming if desired.host in listed])
        if reasons:
            self.refusals.refuse("datacenter-not-ready/members", to, reasons="; ".join(reasons))
