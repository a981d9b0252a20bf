# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The planner: desired and observed state → turns, or refusals; and the plan as text.

Pure: no I/O, no clock, no randomness; the same input gives the same plan on every host. The guide on plans explains
what each rule protects against.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._address import host_of, is_loopback
from ...module_utils._cluster.quorum import listed_members
from ...module_utils._model import Desired, Member, ObservedHost
from ...module_utils._table import aligned
from ...module_utils._version import Version
from .adoption import start_hint
from .base import move_aside_hint
from .fencing import describe_problems
from .plan import (
    BACKUP,
    CONVERGE,
    RESTORE,
    SWITCHOVER,
    AbsentHost,
    Plan,
    PlanOptions,
    Step,
    Turn,
    condition,
    decommissioned,
    kept_names,
    pending,
    with_name,
)
from .sides import SidesPlanner
from .versions import REPLAYS_REMOVALS, hosts_that_fail_after_removal
from .with_quorum import QuorumPlanner


def plan(
    desired: t.Sequence[Desired],
    observed: t.Mapping[str, ObservedHost],
    absent: t.Sequence[AbsentHost],
    options: PlanOptions,
    rename: t.Callable[[Desired, str], Desired] = with_name,
) -> Plan:
    """Plan for one cluster. ``observed`` has every desired host; hosts that could not be observed are in ``absent``.

    ``rename`` returns a desired server under another name.

    :raises Refused: the desired state cannot be reached safely; with all reasons and their remedies.
    """
    return _Planner(desired, observed, absent, options).plan(rename)


class _Planner(QuorumPlanner, SidesPlanner):
    def plan(self, rename: t.Callable[[Desired, str], Desired]) -> Plan:
        if self.options.operation == CONVERGE:
            self._leave_split_clusters()
        if self.options.operation in (CONVERGE, RESTORE):
            self._keep_names(rename)
        self._check_named_members()
        if self.options.operation == SWITCHOVER:
            return self._switch_over()
        made = self._fail_over() if self.options.operation == RESTORE and self.options.failover_to else None
        if made is not None:
            return made
        if self.options.operation == RESTORE:
            self._leave_learners_alone()
        if self.options.operation != CONVERGE:
            return self.operate()
        self.warnings += describe_problems(self.observed, repairs=True)
        self._ignore_unused_servers()
        members = self._members()
        self._refuse_loopback_names()
        self._check_paths()
        self._refuse_unusable_data(members, but=(*self.options.replace, *self.options.remove))
        self._select_proxies(members)
        if members is not None:
            record = self._plan_fencing(members)
            self._warn_of_removal_bug()
            return dataclasses.replace(self._with_backup(self._converge(members)), fence_record=record)
        self._refuse_unusable_data()
        self._leave_learners_alone()
        return self._recover() if self.desired else self._build_plan("nothing", ())

    def _warn_of_removal_bug(self) -> None:
        """Warn if members are removed, or may be in a switchover, while a release with the bug runs."""
        hosts = hosts_that_fail_after_removal(self.observed)
        if hosts and (self.options.datacenter or self.options.remove or self.options.replace):
            self.warnings.append(
                f"{', '.join(hosts)}: etcd before {REPLAYS_REMOVALS} may not start again after a member was removed, "
                f"which a switchover does, too. Upgrade to {REPLAYS_REMOVALS} or newer first"
            )

    def _leave_learners_alone(self) -> None:
        """Without a quorum, members that stand by can do nothing for it. They follow once the others serve."""
        waiting = [desired.host for desired in self.desired if desired.stands_by]
        self.desired = tuple(desired for desired in self.desired if not desired.stands_by)
        if waiting:
            self.notes.append(f"{', '.join(waiting)} follow once the cluster serves")

    def _with_backup(self, plan: Plan) -> Plan:
        """End with a backup if the last one is of another minor version, and backups are scheduled.

        A release does not read databases of a later one, so each member needs a new one after a downgrade.
        """
        taken = {
            host: (observed.backup, version[:2])
            for host, observed in self.observed.items()
            if observed.backup is not None and observed.backup.scheduled
            for version in [Version.parse_or_none(observed.backup.version)]
            if version is not None
        }
        wanted = {Version.parse(desired.version)[:2] for desired in self.desired if desired.host not in self.proxies}
        serving = self._able_to_back_up()
        if not taken or not serving or len(wanted) > 1:
            return plan
        (minor,) = wanted
        newest, newest_minor = max(taken.values(), key=lambda backup: backup[0].time)
        hosts = [host for host, (_backup, version) in taken.items() if version > minor]
        if not hosts and newest_minor != minor:
            hosts = [self._follower(serving)]
        turns = []
        for desired in (desired for desired in self.desired if desired.host in hosts):
            options = {"config_dir": desired.config_dir, "path": newest.path.rpartition("/")[0]}
            step = Step(desired.host, BACKUP, "takes it", options={**options, "cluster": self.options.cluster})
            turns.append(Turn((step,), f"the last backup is not of etcd {'.'.join(map(str, minor))}"))
        return dataclasses.replace(plan, kind=CONVERGE, turns=(*plan.turns, *turns)) if turns else plan

    # --- what is refused whatever the cluster does ----------------------------------------------------------------

    def _keep_names(self, rename: t.Callable[[Desired, str], Desired]) -> None:
        """Put off renaming members while names in this run could mean two of them."""
        if not (self.options.remove or self.options.replace) or self._split_clusters():
            return
        listed = listed_members(self.observed.values())
        names = kept_names(self.desired, self._present_names(listed), [member.name for member in listed], self.options)
        if not names:
            return
        self.names = names
        self.new_names = {desired.host: desired.name for desired in self.desired if desired.host in names}
        self.desired = tuple(
            rename(desired, names[desired.host]) if desired.host in names else desired for desired in self.desired
        )
        changes = ", ".join(f"{names[host]} → {name}" for host, name in self.new_names.items())
        self.warnings.append(
            "members are renamed in the next run without etcd_remove_members and etcd_replace_members, so that these "
            f"name the right ones now: {changes}"
        )

    def _check_named_members(self) -> None:
        """Check the names in etcd_replace_members and etcd_remove_members."""
        names = {desired.name for desired in self.desired} | {missing.name for missing in self.absent}
        for missing in self.absent:
            if missing.name in self.options.replace:
                self.warnings.append(
                    f"{missing.name} (etcd_replace_members) is not replaced, since its host is not available; "
                    "etcd_remove_members removes a member without its host"
                )
        for name in self.options.replace:
            if name in self.options.remove:
                self.refusals.add("named-twice", name)
            elif name not in names and name not in self.options.elsewhere:
                self.refusals.add("unknown-member", name, names=", ".join(sorted(names)))
        self.refusals.raise_if_any()

    def _ignore_unused_servers(self) -> None:
        """Treat a host as new if a package has started an etcd there and it was never written to.

        If it has been written to, the user decides. If the desired address is localhost, it is adopted.
        """
        unused = []
        for desired in self.desired:
            observed = self.observed[desired.host]
            if any(map(_is_local, desired.peer_urls)):
                continue
            is_unmanaged = condition(observed) == "unmanaged"
            listed = observed.local.members if is_unmanaged and observed.local is not None else None
            # As a member that is to be adopted, and to be joined by others.
            described = observed.data.path == desired.data_dir
            if observed.unused:
                unused.append(desired.host)
            elif listed and not described and all(_is_local(url) for member in listed for url in member.peer_urls):
                self.refusals.add(
                    "local-cluster-in-use",
                    desired.host,
                    path=observed.data.path,
                    service=desired.service,
                    move_aside=move_aside_hint(observed),
                )
        self.refusals.raise_if_any()
        self.unused = tuple(unused)
        self.observed = {
            host: decommissioned(observed) if host in unused else observed for host, observed in self.observed.items()
        }

    def _check_paths(self) -> None:
        """Refuse paths that root relies on but cannot take over, and warn of a WAL next to files of other users."""
        for desired in self.desired:
            if desired.name in self.options.remove:
                continue
            observed = self.observed[desired.host]
            for unsafe in observed.unsafe_paths:
                if unsafe.correction == "refuse" or (unsafe.correction == "reinstall" and not desired.managed_release):
                    self.refusals.add("path-untrusted", desired.host, path=unsafe.path, problem=unsafe.reason)
            wal_dir = desired.environment.get("ETCD_WAL_DIR", "").rstrip("/")
            if wal_dir and observed.wal_neighbours:
                self.warnings.append(
                    f"{desired.host}: the sandbox of etcd does not protect {wal_dir.rpartition('/')[0]}, the parent of "
                    f"wal-dir, which also contains {', '.join(observed.wal_neighbours)}. Set wal-dir to {wal_dir}.d/wal"
                )
        self.refusals.raise_if_any()

    def _refuse_loopback_names(self) -> None:
        """Refuse if a host resolves another member's name to itself: it would connect to its own server instead."""
        for desired in self.desired:
            names = {host_of(url).lower().rstrip(".") for url in (*desired.peer_urls, *desired.client_urls)}
            for other in self.desired:
                system = self.observed[other.host].system
                local = sorted(names & set(system.own_names))
                if local and system.addresses != self.observed[desired.host].system.addresses:
                    self.refusals.add("name-is-loopback", other.host, local=", ".join(local), host=desired.host)
        self.refusals.raise_if_any()

    def _refuse_unusable_data(self, members: t.Sequence[Member] | None = None, *, but: t.Sequence[str] = ()) -> None:
        """Refuse data that cannot be read, and unmanaged data that is not known to belong to this cluster.

        ``but`` names members that are to be replaced or removed. Their data may be damaged, but "unreadable" only
        counts as damaged if root has tried and the member is down.
        """
        for desired in self.desired:
            observed = self.observed[desired.host]
            inconclusive = observed.data.problem and (observed.system.uid or self._healthy(desired.host))
            if desired.name in but and not inconclusive:
                continue
            if observed.data.problem:
                self.refusals.add(
                    "data-unreadable",
                    desired.host,
                    path=observed.data.path,
                    problem=observed.data.problem.rstrip("."),
                    option=self._option_to_replace(desired),
                )
            elif (
                condition(observed) == "unmanaged"
                and not self._healthy(desired.host)
                and not self._is_stopped_member(desired, members)
            ):
                self._refuse_unmanaged(desired)
        self.refusals.raise_if_any()

    def _is_stopped_member(self, desired: Desired, members: t.Sequence[Member] | None) -> bool:
        """Whether the host has the data of a listed member, and no process uses it."""
        observed = self.observed[desired.host]
        is_listed = observed.data.member_id in {member.id for member in members or ()}
        is_stopped = observed.process is None and not observed.data.held
        return is_listed and observed.data.cluster_id == self.cluster_id and is_stopped

    def _refuse_unmanaged(self, desired: Desired) -> None:
        """An unmanaged member is only adopted while it serves: its data does not tell how it was run."""
        observed = self.observed[desired.host]
        if observed.local is not None and observed.local.may_be_healthy:
            problem = observed.local.problem.rstrip(".")
            self.refusals.add("members-not-observable/certificates", desired.host, problem=problem)
            return
        state = "is unhealthy" if observed.process is not None else f"is not running as service {desired.service}"
        if observed.data.held:
            state = f"is run by something other than the service {desired.service}"
        remedy = "Start it the way it was run before, and set etcd_service to the name of its unit."
        if observed.process is not None:
            remedy = "Repair it, or the quorum of its cluster, with the means that have managed it so far."
        elif observed.service.keeper is not None:
            remedy = f"Start it the way it was run before: {start_hint(observed.service.keeper)}."
        self.refusals.add(
            "unmanaged-member-down/unlisted",
            desired.host,
            path=observed.data.path,
            member_id=observed.data.member_id,
            cluster_id=observed.data.cluster_id,
            config_dir=desired.config_dir,
            state=state,
            remedy=remedy,
            move_aside=move_aside_hint(observed),
        )


def _is_local(url: str) -> bool:
    return is_loopback(host_of(url))


__all__ = ("AbsentHost", "Plan", "PlanOptions", "Step", "Turn", "condition", "pending", "plan")


# --- The plan as text ---

_WORDS = {"bootstrap": "first start", "certify": "new certificates"}


def plan_text(plan: Plan, warnings: t.Sequence[str] = (), *, diff: bool = False) -> str:
    """Changes are shown key by key; those of a first start only with ``diff``."""
    title = f"cluster {plan.cluster}: " + ("nothing to do" if not plan.turns else plan.kind)
    lines = [title + "".join(f", {note}" for note in plan.notes)]
    lines += [f"  note: {warning}" for warning in dict.fromkeys(warnings)]
    for position, part in enumerate((plan, *plan.later), start=1):
        for number, turn in enumerate(part.turns, start=1):
            lines.append(f"  {f'step {position}, ' if plan.later else ''}turn {number}: {turn.reason}")
            for step in turn.steps:
                lines.append(f"    {step.host}: {step_text(step)}")
                lines += [f"      {change}" for change in step.changes if diff or not step.starts_new_member]
    return "\n".join(lines)


def step_text(step: Step) -> str:
    """What a host does, and why."""
    word = _WORDS.get(step.action, step.action)
    return step.reason if step.reason.partition(",")[0] == word else f"{word} ({step.reason})"


def members_text(cluster: str, members: t.Sequence[Desired], proxies: t.Sequence[str], command: str) -> str:
    """The members of a cluster after a plan was carried out, and the ``command`` that shows their state."""
    lines = [(member.name, member.version, ",".join(member.client_urls)) for member in members]
    also = [f"  proxies for clients: {', '.join(proxies)}"] if proxies else []
    title = f"cluster {cluster}: all turns are done"
    table = aligned([("NAME", "VERSION", "CLIENTS CONNECT TO"), *lines])
    return "\n".join([title, *table, *also, f"  next: {command}"])
