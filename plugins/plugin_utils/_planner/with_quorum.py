# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans for clusters with quorum: start what is down, add and remove members, restart one at a time. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._instance.environment import TLS
from ...module_utils._model import Desired, Member, ObservedData
from ...module_utils._table import variable_option
from ...module_utils._version import Version
from .adoption import differences
from .base import move_aside_hint
from .order import LostDataPlanner, PendingChanges, max_learners
from .plan import Plan, Step, Turn, condition, drift
from .versions import FORGETS_V2_REQUESTS, PROMOTES


def _has_tls(urls: t.Iterable[str]) -> bool:
    return any(url.startswith("https:") for url in urls)


def _trusts_peers(environment: t.Mapping[str, str]) -> bool:
    """Whether a server with this environment can connect to peers over TLS. (Peers hardly ever have certificates of a
    public authority.)
    """
    return bool(environment.get("ETCD_PEER_TRUSTED_CA_FILE")) or environment.get("ETCD_PEER_AUTO_TLS") == "true"


class QuorumPlanner(LostDataPlanner):
    """Plans for a cluster with quorum, which has a reliable member list."""

    def _converge(self, members: tuple[Member, ...]) -> Plan:
        listed = self._listed(members)
        leaving = [
            desired
            for desired in self.desired
            if desired.name in self.options.remove and desired.host not in self.names
        ]
        self.desired = tuple(desired for desired in self.desired if desired not in leaving)
        self._find_lost(members, listed)
        work = PendingChanges()
        for desired in self.desired:
            self._classify(desired, listed.get(desired.host), work)
        work.first += self._first_starts(work, members)
        joining = {step.host for step in work.joins}
        staying = [desired for desired in self.desired if desired.host in listed and desired.host not in joining]
        self._version_rules(staying, serves=True)
        self._check_join_versions(joining | {desired.host for desired, _member in work.unstarted})
        self._refuse_tls_gap(staying, listed)
        self._refuse_untrusted_restarts(staying, listed)
        self._removals(members, leaving, listed, work)
        self._refuse_excess_learners(members, listed, work)
        self._refuse_cluster_of_others(members, listed, work)
        if self._warn_of_unknown_members(members, listed):
            work.joins = [dataclasses.replace(step, strangers=True) for step in work.joins]
        self.refusals.raise_if_any()
        turns, forecast = self._turns(members, listed, work)
        if forecast.refusals and work.unhealthy:
            # It may be possible once the unhealthy members are back.
            work.first += self._wait_steps(work.unhealthy, listed)
            work.unhealthy = []
            turns, forecast = self._turns(members, listed, work)
        self.refusals.extend(forecast.refusals)
        self.refusals.raise_if_any()
        self.warnings += dict.fromkeys(forecast.warnings)
        turns = self._disarm_nospace(turns, members, listed)
        if work.unhealthy:
            turns.append(Turn(tuple(self._wait_steps(work.unhealthy, listed)), "until all are healthy"))
        turns = self._cancel_downgrade(turns, staying, listed)
        return self._build_plan("converge" if turns else "nothing", tuple(turns))

    def _listed(self, members: t.Sequence[Member]) -> dict[str, Member]:
        """The hosts' members, by host. Two hosts with the same member are refused."""
        self._refuse_copies(members)
        assigned = self._assign(members)
        return {host: member for host, member in assigned.items() if host not in self.refusals}

    def _classify(self, desired: Desired, member: Member | None, work: PendingChanges) -> None:
        """Add what a desired host needs, unless it is refused already."""
        if desired.host in self.refusals:
            return
        join = self._join(desired, member)
        if join is not None:
            work.joins.append(join)
            return
        if member is None:
            return
        if not member.started and not self.observed[desired.host].data.initialised:
            work.unstarted.append((desired, member))
            return
        step = self._member_step(desired, member)
        if step is not None:
            (work.updates if step.move and step.action == "sync_files" else work.first).append(step)
        elif self._needs_restart(desired):
            work.restarts.append((desired, member))
        elif self.observed[desired.host].process is not None and not self._healthy(desired.host):
            work.unhealthy.append(desired)

    # --- what listed members need ---

    def _first_starts(self, work: PendingChanges, members: t.Sequence[Member]) -> list[Step]:
        """First starts of listed members. etcd compares their ``initial-cluster`` with its member list as it is after
        this turn.
        """
        desired_hosts = {desired.host: desired for desired in self.desired}
        places = {step.member_id: desired_hosts[step.host].peer_urls for step in work.first if step.move}
        places.update((member.id, desired.peer_urls) for desired, member in work.unstarted)
        after = [dataclasses.replace(listed, peer_urls=places.get(listed.id, listed.peer_urls)) for listed in members]
        return [
            dataclasses.replace(
                self._first_start_step(desired, member, after), move=set(member.peer_urls) != set(desired.peer_urls)
            )
            for desired, member in work.unstarted
        ]

    def _member_step(self, desired: Desired, member: Member) -> Step | None:
        """The step of a listed member that needs no ordinary restart; ``None`` if there is none."""
        observed = self.observed[desired.host]
        if self._refuse_member(desired, member):
            return None
        moves = set(member.peer_urls) != set(desired.peer_urls)
        promotes = member.is_learner and not desired.stands_by and not self._promotion_forgotten()
        if member.is_learner and not desired.stands_by and not promotes:
            self.warnings.append(
                f"{desired.name} stays a learner, since a member runs a version before {PROMOTES} that would forget "
                "its promotion: upgrade all members, or add it again as a voter: "
                f"{self._option_to_replace(desired)}"
            )
        if observed.process is None and observed.service.away:
            self.warnings.append(f"{desired.host} is stopped for a reboot of its machine, and is not started")
            return None
        if observed.process is None or promotes:
            action = "restart" if self._needs_restart(desired) else "start"
            reason = "is down" if observed.process is None else "is still a learner"
            if condition(observed) == "unmanaged":
                reason += ", and its configuration is missing"
                if observed.service.keeper is None:
                    self.warnings.append(
                        f"member {member.id} on {desired.host} is started as desired, since its previous configuration "
                        "is missing; make sure that nothing else starts it, too"
                    )
            # With data, the settings of a first start are not needed, and a failing DNS could keep the server from
            # starting.
            by_dns = "ETCD_DISCOVERY_SRV" in (observed.files.bootstrap or {})
            first: dict[str, str] | None = {} if by_dns and observed.data.initialised else None
            step = self._step(
                desired, action, reason, bootstrap=first, member_id=member.id, wait_for_quorum=action == "restart"
            )
            return dataclasses.replace(step, move=moves, promote=promotes)
        return None if self._needs_restart(desired) else self._sync_step(desired, member, moves=moves)

    def _refuse_tls_gap(self, staying: t.Sequence[Desired], listed: t.Mapping[str, Member]) -> None:
        """Refuse a change to or from TLS during which some members could not reach others."""
        with_tls = {desired.host for desired in staying if _has_tls(listed[desired.host].peer_urls)}
        moving = [desired.host for desired in staying if _has_tls(desired.peer_urls) and desired.host not in with_tls]
        trusts = {
            desired.host: _trusts_peers(process.environment)
            for desired in staying
            for process in [self.observed[desired.host].process]
            if process is not None
        }
        blind = [host for host, trusting in trusts.items() if not trusting]
        if any(host != other for host in moving for other in blind):
            self.refusals.add("peers-would-lose-tls/moving", ", ".join(moving), blind=", ".join(blind))
        losing = [
            desired.host for desired in staying if trusts.get(desired.host) and not _trusts_peers(desired.environment)
        ]
        if any(host != other for host in losing for other in with_tls):
            self.refusals.add("peers-would-lose-tls/losing", ", ".join(losing), with_tls=", ".join(sorted(with_tls)))

    def _refuse_untrusted_restarts(self, staying: t.Sequence[Desired], listed: t.Mapping[str, Member]) -> None:
        """Refuse restarts after which members would reject each other's certificates: existing connections survive a
        replaced certificate, new ones do not.

        Unhealthy members restart first, and may accept the others afterwards.
        """
        unhealthy = {listed[desired.host].label for desired in staying if not self._healthy(desired.host)}
        for desired in staying:
            untrusted = {
                name: why for name, why in self.observed[desired.host].untrusted.items() if name not in unhealthy
            }
            if untrusted:
                self.refusals.add(
                    "authority-replaced/restart",
                    desired.host,
                    others=", ".join(untrusted),
                    problem=next(iter(untrusted.values())).rstrip("."),
                )

    def _sync_step(self, desired: Desired, member: Member, *, moves: bool) -> Step | None:
        """The step of a member that runs as desired, but is not finished or has outdated files."""
        observed = self.observed[desired.host]
        if moves:
            reason = "is listed with different peer URLs"
            return self._step(desired, "sync_files", reason, member_id=member.id, move=True)
        unformed = observed.files.bootstrap is not None
        if unformed and not (member.started and self._healthy(desired.host)):
            return self._step(desired, "start", "is running, but has not joined yet", member_id=member.id)
        changes = drift(desired, observed)
        if self._healthy(desired.host) and (unformed or observed.files.previous or changes):
            reason = "has joined" if unformed else "only files differ"
            return self._step(desired, "sync_files", reason, changes=changes, member_id=member.id)
        return None

    def _refuse_member(self, desired: Desired, member: Member) -> bool:
        """Refuse a listed member whose host has lost its data, or has another member's. Returns whether it was
        refused.
        """
        observed = self.observed[desired.host]
        if not observed.data.initialised:
            self._refuse_lost(desired, member)
            return True
        if observed.data.member_id != member.id:
            self._refuse_data(desired, member)
            return True
        if self._refuse_moved_data(desired):
            return True
        return condition(observed) == "unmanaged" and self._refuse_adoption(desired, member)

    def _refuse_adoption(self, desired: Desired, member: Member) -> bool:
        """Refuse to adopt a member that differs from the variables. Returns whether it was refused."""
        observed = self.observed[desired.host]
        state = "is not managed by this collection" if observed.process is not None else "has lost its configuration"
        present_differences = tuple(differences(desired, member, observed, self._cluster_version()))
        for reason, remedy in present_differences:
            self.refusals.add("adoption-differs", desired.host, state=state, reason=reason, remedy=remedy)
        return bool(present_differences)

    def _wait_steps(self, desired_hosts: t.Sequence[Desired], listed: t.Mapping[str, Member]) -> t.Iterator[Step]:
        for desired in desired_hosts:
            local = self.observed[desired.host].local
            why = f" ({local.problem.rstrip('.')})" if local is not None and local.problem else ""
            reason = f"is configured as desired, but unhealthy{why}"
            yield self._step(desired, "start", reason, member_id=listed[desired.host].id)

    # --- members come and go ---

    def _join(self, desired: Desired, member: Member | None) -> Step | None:
        """The step of a host that joins or is replaced, or ``None``. It always joins blank: with a new identity and
        no data.
        """
        observed = self.observed[desired.host]
        state = condition(observed)
        named = desired.name in self.options.replace
        if self.lost.get(desired.host) == ():  # there is no reason against it
            reason = f"has lost its data ({self._state_of_data(observed)}), and etcd_replace_lost allows to replace it"
            step = self._join_step(desired, reason, remove=member.id if member else "")
            # A server here has only files that were deleted. But the host may be a new machine, while the former one
            # still runs the member.
            status = observed.local.status if observed.local is not None else None
            serves_here = status is not None and status.member_id == step.remove
            return dataclasses.replace(step, unless_healthy=not serves_here)
        if self._is_left_behind(desired, member):
            reason = "stands by, now that the other data center serves" if desired.stands_by else "was left behind"
            return self._join_step(desired, f"{reason}{self._only_there(desired)}", remove=member.id if member else "")
        if member is None:
            if not named and (observed.data.initialised or (state == "lost" and not desired.stands_by)):
                self._refuse_data(desired, member)
                return None
            decommission = (
                state not in ("blank", "waiting") or observed.process is not None or observed.data.initialised
            )
            return self._join_step(desired, "is not a member yet", decommission=decommission)
        if named and self._replaceable(desired, member):
            return self._join_step(desired, "is replaced by a new member", remove=member.id)
        # A learner has never voted, so it can be replaced without being named.
        if member.is_learner and member.started and state == "waiting" and not observed.data.initialised:
            return self._join_step(desired, "lost its data before it was promoted", remove=member.id)
        # Some versions turn a learner into a voter when its peer URLs change.
        moves = set(member.peer_urls) != set(desired.peer_urls)
        if member.is_learner and not member.started and not observed.data.initialised and moves:
            return self._join_step(desired, "has never started at its previous address", remove=member.id)
        return None

    def _is_left_behind(self, desired: Desired, member: Member | None) -> bool:
        """Whether a host of two data centers has data from before one took over, or of another cluster with the same
        origin. One that was restored later, and has served, is not left behind.
        """
        own = self.observed[desired.host].data
        if own.cluster_id == self.cluster_id:
            return desired.stands_by and own.initialised and member is None
        known = {self.cluster_id}
        # Members that have joined do not know which IDs their cluster had before.
        for data in [host.data for _twice in range(2) for host in self.observed.values()]:
            known |= set(data.ids) if known.intersection(data.ids) else set()
        sides = [self.options.failover_to, *(host.datacenter for host in self.absent)]
        has_two = any([*sides, *(other.stands_by for other in self.desired)])
        return has_two and own.initialised and own.cluster_id in known and not self._is_newer(own)

    def _is_newer(self, own: ObservedData) -> bool:
        """Whether data is of a cluster that was restored later than this one, and has had a leader since."""
        return own.last_term != 1 and bool(own.former_ids) and int(own.cluster_id, 16) > int(self.cluster_id, 16)

    def _only_there(self, desired: Desired) -> str:
        """What a host's data has that the cluster lacks, if that was restored from the data of others."""
        own = self.observed[desired.host].data
        if own.cluster_id == self.cluster_id:
            return ""
        ids = self.cluster_id, own.cluster_id
        ends = [host.data.former_end for host in self.observed.values() if host.data.ids[:2] == ids]
        term, index = max(ends, default=(0, 0))
        more = (own.last_index or 0) - index
        # A later leader may also have replaced entries that the others have.
        text = f"{max(more, 0):,}" if own.last_term <= term else f"at least {max(more, 1):,}"
        text = text if term and own.last_index else "not known how many"
        where = f"are only in its former data, moved aside to {own.path}.aside-TIME"
        return f"; {text} entries, later than what the cluster was restored from, {where}"

    def _replaceable(self, desired: Desired, member: Member) -> bool:
        """Whether a member in etcd_replace_members still has to be replaced: a previous run may have done so."""
        observed = self.observed[desired.host]
        if desired.host in self.split_off or (member.is_learner and self._promotion_forgotten()):
            return True
        unusable = observed.data.problem or observed.data.damage or observed.data.stuck_term
        if observed.data.initialised and observed.data.member_id == member.id and not unusable:
            self.notes.append(
                f"{desired.name} (etcd_replace_members) has its data (member {member.id}) and is not replaced; to "
                f"replace it anyway, stop {desired.service} there and {move_aside_hint(observed)}"
            )
            return False
        # If it was added and never started, a previous run got this far.
        return member.started or observed.data.initialised or condition(observed) != "blank"

    def _join_step(self, desired: Desired, reason: str, *, remove: str = "", decommission: bool = True) -> Step:
        voter = self._promotion_forgotten()
        data = self.observed[desired.host].data
        return dataclasses.replace(
            self._step(desired, "join", reason),
            remove=remove,
            decommission=decommission,
            # Another run may replace the member first. Its successor's data must stay.
            last_index=None if data.initialised else 0,
            add="voter" if voter else "learner",
            promote=not voter and not desired.stands_by,
        )

    def _check_join_versions(self, joining: t.AbstractSet[str]) -> None:
        cluster = self._cluster_version()
        if cluster is None:
            return
        versions = {host: observed.version for host, observed in self.observed.items() if host not in joining}
        older = [host for host, version in versions.items() if version and version[:2] < FORGETS_V2_REQUESTS]
        for desired in self.desired:
            if desired.host not in joining:
                continue
            after = Version.parse(desired.version)
            if not (cluster.major, cluster.minor) <= (after.major, after.minor) <= (cluster.major, cluster.minor + 1):
                self.refusals.add("join-version-differs/cluster", desired.host, after=after, line=cluster.line)
            elif after[:2] >= FORGETS_V2_REQUESTS and older:
                self.refusals.add(
                    "join-version-differs/log", desired.host, after=after, line=cluster.line, older=", ".join(older)
                )

    def _refuse_data(self, desired: Desired, member: Member | None) -> None:
        """Refuse a host that does not have the data of its member, or that has none in the list."""
        data = self.observed[desired.host].data
        code = "data-of-another-member/listed" if member else "data-of-another-member/unlisted"
        code = code if data.initialised else "member-was-removed"
        code = "data-of-another-member/newer" if self._is_newer(data) else code
        self.refusals.add(
            code,
            desired.host,
            member_id=data.member_id,
            cluster_id=data.cluster_id,
            path=data.path,
            name=desired.name,
            listed=member.id if member else "",
            obstacles=self._why_not_replaced(desired),
            option=self._option_to_replace(desired),
        )

    def _removals(
        self,
        members: t.Sequence[Member],
        leaving: t.Sequence[Desired],
        listed: t.Mapping[str, Member],
        work: PendingChanges,
    ) -> None:
        """Add the steps that remove the members named in etcd_remove_members, by their host's name, their own name or
        their ID.

        If a member's own host is not available, another host removes it.
        """
        hosts = {listed[desired.host].id: desired for desired in leaving if desired.host in listed}
        named = {*self.options.remove} - {""}
        going = [member for member in members if member.id in hosts or {member.id, member.name} & named]
        self._refuse_shared_names(members, listed)
        self._refuse_removal_of_kept(going, leaving, listed)
        labels = {label for member in going for label in (member.name, member.id)}
        labels |= {desired.name for desired in hosts.values()}
        others = ", ".join(sorted(member.label for member in members))
        self.notes += [
            f"{name} (etcd_remove_members) is not a member; the members are {others}"
            for name in self.options.remove
            if name not in labels
        ]
        helpers = sorted([*self.desired, *leaving], key=lambda desired: not self._healthy(desired.host))
        for member in going:
            host = hosts.get(member.id)
            if host is not None:
                step = Step(
                    host.host, "remove", "leaves the cluster", member_id=member.id, remove=member.id, decommission=True
                )
                (work.leaving if self._healthy(host.host) and not member.is_learner else work.dead).append(step)
            else:
                reason = f"removes {member.label}, whose host is not available"
                step = Step(helpers[0].host, "remove", reason, remove=member.id)
                is_dead = not member.started or member.id in self._silent_members()
                (work.dead if is_dead else work.without_host).append(step)
        for desired in leaving:
            observed = self.observed[desired.host]
            if desired.host not in listed and (observed.process is not None or condition(observed) != "blank"):
                work.leaving.append(Step(desired.host, "remove", "is no longer a member", decommission=True))
            self.warnings.append(
                f"{desired.host} is still in the inventory: remove it there, or it joins again when a run does not "
                "name it in etcd_remove_members"
            )

    def _refuse_shared_names(self, members: t.Sequence[Member], listed: t.Mapping[str, Member]) -> None:
        """Refuse to remove a member by a name that several have, unless the others are named by their IDs."""
        hosts = {member.id: host for host, member in listed.items()}
        for name in filter(None, self.options.remove):
            owners = [member for member in members if member.name == name and member.id not in self.options.remove]
            if len(owners) < 2:
                continue
            strangers = [member.id for member in owners if member.id not in hosts]
            details = ", ".join(
                f"{member.id} ({f'on {hosts[member.id]}' if member.id in hosts else ', '.join(member.peer_urls)})"
                for member in owners
            )
            code = "name-ambiguous/without-host" if strangers else "name-ambiguous/on-hosts"
            self.refusals.add(
                code, name, count=len(owners), details=details, member_id=strangers[0] if strangers else ""
            )

    def _refuse_removal_of_kept(
        self, going: t.Sequence[Member], leaving: t.Sequence[Desired], listed: t.Mapping[str, Member]
    ) -> None:
        names = {desired.host: desired.name for desired in (*self.desired, *leaving)}
        names.update(self.new_names)
        for desired in self.desired:
            member = listed.get(desired.host)
            if member is None or member not in going:
                continue
            name = names[desired.host]
            heirs = [host for host, new in names.items() if new == member.name and host != desired.host]
            is_renamed = name != member.name
            self.refusals.add(
                "member-kept-and-removed/renamed" if is_renamed else "member-kept-and-removed/same-name",
                member.label,
                member_id=member.id,
                host=desired.host,
                name=name,
                former=member.name,
                heirs=f", and {', '.join(heirs)} is to be named {member.name}" if heirs else "",
            )

    def _refuse_excess_learners(
        self, members: t.Sequence[Member], listed: t.Mapping[str, Member], work: PendingChanges
    ) -> None:
        """Refuse joins while etcd's limit of learners is reached by some that this run cannot promote."""
        promoted = [listed[step.host].id for step in work.first if step.promote]
        gone = [step.remove for step in [*work.dead, *work.without_host, *work.joins]]
        learners = [member for member in members if member.is_learner and member.id not in [*promoted, *gone]]
        staying = [step for step in work.joins if step.add == "learner" and not step.promote]
        starting = {desired.host for desired, _member in work.restarts if staying}
        starting |= {step.host for step in work.first if self.observed[step.host].process is None}
        limits = {
            desired.host: max_learners(environment)
            for desired in self.desired
            for environment in [
                desired.environment if desired.host in starting else self.observed[desired.host].running
            ]
            if environment
        }
        known = {member.id for host, member in listed.items() if host in limits}
        unknown = [member.label for member in members if not member.is_learner and member.id not in {*known, *gone}]
        # A cluster with two learners already has members that list them.
        if unknown and len(learners) < 2 <= len(learners) + len(staying):
            self.refusals.add(
                "learner-limit-unknown", ", ".join(step.host for step in staying), members=", ".join(unknown)
            )
        places = min(limits.values(), default=1)
        if len(learners) >= places and any(step.add == "learner" for step in work.joins):
            details = ", ".join(f"{member.label} ({member.id}, {', '.join(member.peer_urls)})" for member in learners)
            self.refusals.add(
                "learner-in-the-way",
                learners[0].label,
                count=len(learners),
                places=places,
                details=details,
                member_id=learners[0].id,
            )

    def _refuse_cluster_of_others(
        self, members: t.Sequence[Member], listed: t.Mapping[str, Member], work: PendingChanges
    ) -> None:
        """Refuse to add members that are not named to a cluster whose members are mostly unknown here.

        A machine may be in this inventory without having left the cluster of another one. Whoever has the authority of
        that cluster manages it, and to adopt a part of one is a decision.
        """
        desired_hosts = {desired.host: desired for desired in self.desired}
        joining = [desired_hosts[step.host] for step in work.joins if not step.remove]
        joining = [new for new in joining if new.name not in self.options.replace and not _has_own_authority(new)]
        here = [host for host in listed if condition(self.observed[host]) != "unmanaged"]
        voters = [member for member in members if not member.is_learner]
        others = [member for member in self._unknown(members, listed) if not member.is_learner]
        # Any absent host may have a member, whatever its name is.
        away = [missing for missing in self.absent if missing.name not in [member.name for member in members]]
        if joining and here and 2 * (len(others) - len(away)) > len(voters):
            self.refusals.add(
                "cluster-of-others",
                ", ".join(new.host for new in joining),
                here=", ".join(here),
                others=", ".join(f"{member.label} ({', '.join(member.peer_urls)})" for member in others),
                leave=variable_option("etcd_remove_members", [listed[host].label for host in here]),
                join=variable_option("etcd_replace_members", [new.name for new in joining]),
            )

    def _unknown(self, members: t.Sequence[Member], listed: t.Mapping[str, Member]) -> list[Member]:
        """The members that are neither on a host of the inventory nor named to be removed."""
        known = {member.id for member in listed.values()}
        named = {*self.options.remove, *(missing.name for missing in self.absent)}
        return [member for member in members if member.id not in known and not named & {member.id, member.name}]

    def _warn_of_unknown_members(self, members: t.Sequence[Member], listed: t.Mapping[str, Member]) -> bool:
        """Returns whether there are any."""
        unknown = self._unknown(members, listed)
        for member in unknown:
            never = "" if member.started or member.is_learner else ", counts as a voter that is down,"
            self.warnings.append(
                f"member {member.label} ({member.id}, {', '.join(member.peer_urls)}) is listed{never} and is not in "
                "the inventory; it is left unchanged. If it is down for good, no other can join until it is removed "
                f"with {variable_option('etcd_remove_members', [member.label])}"
            )
        self._warn_of_absent()
        return bool(unknown)


def _has_own_authority(desired: Desired) -> bool:
    """Whether the collection manages the certificates with which the member connects to others."""
    authority = desired.environment.get("ETCD_PEER_TRUSTED_CA_FILE", "")
    return authority.startswith(f"{desired.config_dir}/{TLS}/")
