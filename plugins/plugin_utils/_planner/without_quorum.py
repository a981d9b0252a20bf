# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans for clusters without quorum: first starts, interrupted first starts, and cold starts. Pure."""

from __future__ import annotations

import dataclasses
import hashlib
import re
import typing as t

from ...module_utils._client.gateway_failures import needs_grpc
from ...module_utils._cluster.quorum import cluster_id, initial_cluster, member_id, parse_initial_cluster, quorum
from ...module_utils._model import Desired, Member, ObservedData, ObservedHost
from .base import PlannerBase
from .plan import Plan, Step, Turn, condition, decommissioned, pending
from .versions import restart_reason

# --- Members that have moved while their cluster has no quorum ---


def log_end(data: ObservedData) -> tuple[int, int]:
    """How far the data goes: of two logs, the one with the greater end may lead."""
    return data.last_term, data.last_index or 0


def listed_peer_urls(observed: t.Iterable[ObservedHost]) -> dict[str, tuple[str, ...]]:
    """The peer URLs of all members by ID, from the newest log; empty if no log was read."""
    return max((host.data for host in observed), key=log_end).peer_urls


# --- Plans for clusters without quorum: first starts, interrupted first starts, and cold starts ---

# Settings from which etcd derives member IDs, depending on how members find each other.
_TOKENS = ("ETCD_INITIAL_CLUSTER_TOKEN", "ETCD_DISCOVERY_TOKEN", "ETCD_DISCOVERY")


def fresh_token(cluster: str, observed: t.Mapping[str, ObservedHost]) -> str:
    """A token that no bootstrap has used, drawn from the observation's random nonces, so that every host draws the
    same one.

    It is valid as a discovery token, whatever the cluster's name is.
    """
    drawn = "\n".join([cluster, *(observed[host].nonce for host in sorted(observed))])
    name = re.sub(r"[^A-Za-z0-9._-]+", "-", cluster)[:64]
    return f"{name}-{hashlib.sha256(drawn.encode()).hexdigest()[:16]}".lstrip("._-")


class NoQuorumPlanner(PlannerBase):
    """Plans for a cluster in which no member can list the others."""

    def _recover(self) -> Plan:
        """Plan without a member list.

        :raises Refused: there is no safe plan.
        """
        self._refuse_unobservable()
        with_data = [desired for desired in self.desired if self.observed[desired.host].data.initialised]
        if all(condition(self.observed[desired.host]) in ("blank", "waiting") for desired in self.desired):
            if not with_data:
                return self._bootstrap()
            if all(self._has_only_initial_entries(desired) for desired in with_data):
                self._require_all_hosts("an interrupted bootstrap")
            token = self._common_token(with_data)
            if token is not None and all(self._last_index(desired) <= len(self.desired) for desired in with_data):
                return self._resume(with_data, token)
            if token is None and all(self._has_only_initial_entries(desired) for desired in with_data):
                return self._bootstrap_again(with_data)
        return self._cold_start(with_data)

    def _refuse_unobservable(self) -> None:
        """Refuse if a server may be healthy but cannot be queried: it must not be restarted as if quorum were lost.

        The same goes for a server that denies access. Servers that are down can be started.
        """
        all_run = all(self.observed[desired.host].process is not None for desired in self.desired)
        for desired in self.desired:
            local = self.observed[desired.host].local
            if local is None:
                continue
            if local.may_be_healthy and not local.healthy and (all_run or self._needs_restart(desired)):
                self.refusals.add("members-not-observable/query", desired.host, problem=local.problem.rstrip("."))
                process = self.observed[desired.host].process
                if process is not None and process.outdated:
                    self.refusals.add("authority-replaced/loaded", desired.host, outdated=", ".join(process.outdated))
            elif local.healthy:
                code = "members-not-observable/denied" if local.denied else "members-not-observable/no-list"
                if local.denied and "CommonName" in local.problem:
                    code = "members-not-observable/common-name"
                elif needs_grpc(local.problem):
                    code = "members-not-observable/gateway"
                problem = f": {local.problem.rstrip('.')}" if local.problem else ""
                self.refusals.add(code, desired.host, problem=problem, endpoint=local.endpoint)
        self.refusals.raise_if_any()

    def _require_all_hosts(self, what: str) -> None:
        for missing in self.absent:
            self.refusals.add("hosts-missing/start", missing.host, why=missing.why, what=what)
        self.refusals.raise_if_any()

    def _require_registry(self) -> None:
        """Refuse a first start without its registry. A formed cluster no longer needs one."""
        lost = [desired.host for desired in self.desired if desired.bootstrap == "discovery" and not desired.registry]
        if lost:
            self.refusals.refuse("registry-missing", ", ".join(lost))

    def _bootstrap_again(self, with_data: t.Sequence[Desired]) -> Plan:
        """Start over after a failed first start whose data does not match the variables any more, for example after a
        corrected address.

        This is only safe if nothing was ever written: a new log has one entry for each member and no more. With fewer
        hosts than entries, the missing ones may have formed a quorum; the same goes for the existing members of a
        cluster that a host was to join.

        :raises Refused: hosts are missing.
        """
        joins = any(
            self._bootstrap_file(desired).get("ETCD_INITIAL_CLUSTER_STATE") == "existing" for desired in with_data
        )
        if joins or len(self.desired) < max(self._last_index(desired) for desired in with_data):
            self._refuse_other_bootstrap(with_data)
        steps = []
        for desired in with_data:
            observed = self.observed[desired.host]
            reason = f"its data in {observed.data.path} does not match the variables and is moved aside"
            steps.append(Step(desired.host, "remove", reason, decommission=True, last_index=observed.data.last_index))
            self.observed = {**self.observed, desired.host: decommissioned(observed)}
        first_start = self._bootstrap()
        return dataclasses.replace(
            first_start, turns=(Turn(tuple(steps), "a failed first start is cleaned up"), *first_start.turns)
        )

    def _bootstrap(self) -> Plan:
        self.desired = tuple(desired for desired in self.desired if desired.name not in self.options.remove)
        if not self.desired:
            self.notes.append("all hosts are in etcd_remove_members")
            return self._build_plan("nothing", ())
        self._require_all_hosts("a bootstrap")
        self._require_registry()
        token = self.options.token or self._token_in_progress() or fresh_token(self.options.cluster, self.observed)
        used = [
            desired.host
            for desired in self.desired
            if token in [(self.observed[desired.host].files.bootstrap or {}).get(key) for key in _TOKENS]
        ]
        if used and self.options.token:
            self.warnings.append(
                f"etcd_bootstrap_token {token} was used before on {', '.join(used)}: if a disk of that attempt comes "
                "back later, it corrupts the new cluster. Leave the variable empty to use a new token each time"
            )
        steps = []
        for desired in self.desired:
            # IDs are not known yet if the token comes from a service or is part of a URL.
            has_known_ids = desired.bootstrap != "discovery" or desired.discovery == "v3"
            step = self._step(
                desired,
                "bootstrap",
                "first start",
                bootstrap=self._first_environment(desired, token),
                member_id=member_id(desired.peer_urls, token) if has_known_ids else "",
                token=token if desired.bootstrap == "discovery" else "",
            )
            steps.append(step)
        self.notes.append(f"token {token}")
        # With a registry, members wait until all have registered.
        enough = len(steps) if any(step.token for step in steps) else quorum(len(steps))
        return self._build_plan("bootstrap", (Turn(tuple(steps), "first start of a new cluster", enough),))

    def _first_environment(self, desired: Desired, token: str) -> dict[str, str]:
        """The settings of a first start. An empty ``ETCD_INITIAL_CLUSTER`` counts as unset, so that there is only one
        source.
        """
        if desired.bootstrap == "static":
            return self._bootstrap_environment(token)
        environment = {"ETCD_INITIAL_CLUSTER": "", "ETCD_INITIAL_CLUSTER_STATE": "new", **desired.first_start}
        return environment if desired.bootstrap == "discovery" else {**environment, "ETCD_INITIAL_CLUSTER_TOKEN": token}

    def _token_in_progress(self) -> str:
        """The token of a first start in progress: a server that was just started may write its data at any moment."""
        for desired in self.desired:
            if desired.bootstrap == "discovery":
                continue  # a registry needs a new one
            observed = self.observed[desired.host]
            environment = observed.running if observed.process is not None else observed.files.bootstrap or {}
            is_starting = observed.service.queued or observed.service.state not in ("inactive", "failed")
            if observed.process is not None or is_starting:
                token = environment.get("ETCD_INITIAL_CLUSTER_TOKEN", "")
                if token:
                    return token
        return ""

    def _bootstrap_environment(self, token: str) -> dict[str, str]:
        return {
            "ETCD_INITIAL_CLUSTER": initial_cluster((desired.name, desired.peer_urls) for desired in self.desired),
            "ETCD_INITIAL_CLUSTER_STATE": "new",
            "ETCD_INITIAL_CLUSTER_TOKEN": token,
        }

    def _last_index(self, desired: Desired) -> float:
        index = self.observed[desired.host].data.last_index
        return float("inf") if index is None else index

    def _has_only_initial_entries(self, desired: Desired) -> bool:
        """Whether the log has only the initial entries, one for each member, so that nothing was written yet."""
        observed = self.observed[desired.host]
        count = len(parse_initial_cluster((observed.files.bootstrap or {}).get("ETCD_INITIAL_CLUSTER", "")))
        return condition(observed) == "waiting" and self._last_index(desired) <= (count or len(self.desired))

    def _tokens(self) -> list[str]:
        """The tokens that a bootstrap of these hosts may have used. An interrupted run may have left several."""
        tokens = [self.options.token]
        for desired in self.desired:
            observed = self.observed[desired.host]
            environments = (observed.files.bootstrap or {}, observed.running)
            tokens += [environment.get(key, "") for environment in environments for key in _TOKENS]
        return [token for token in dict.fromkeys(tokens) if token]

    def _common_token(self, with_data: t.Sequence[Desired]) -> str | None:
        """The token that, with the desired peer URLs, yields exactly the IDs in all data."""
        for token in self._tokens():
            ids = {desired.host: member_id(desired.peer_urls, token) for desired in self.desired}
            cluster = cluster_id(ids.values())
            data = {desired.host: self.observed[desired.host].data for desired in with_data}
            if all((own.cluster_id, own.member_id) == (cluster, ids[host]) for host, own in data.items()):
                return token
        return None

    def _refuse_other_bootstrap(self, with_data: t.Sequence[Desired]) -> None:
        urls = [desired.peer_urls for desired in self.desired]
        tokens_by_cluster = {cluster_id(member_id(url, token) for url in urls): token for token in self._tokens()}
        for desired in with_data:
            data = self.observed[desired.host].data
            token = f" (token {tokens_by_cluster[data.cluster_id]})" if data.cluster_id in tokens_by_cluster else ""
            self.refusals.add(
                "first-start-differs",
                desired.host,
                path=data.path,
                member_id=data.member_id,
                cluster_id=data.cluster_id,
                token=token,
            )
        self.refusals.raise_if_any()

    def _resume(self, with_data: t.Sequence[Desired], token: str) -> Plan:
        """Continue an interrupted bootstrap. There has been no quorum: all logs have initial entries only."""
        self.cluster_id = self.observed[with_data[0].host].data.cluster_id
        self._version_rules(with_data, serves=False)
        for desired in with_data:
            self._refuse_moved_data(desired)
        self.refusals.raise_if_any()
        environment = self._bootstrap_environment(token)
        steps = []
        for desired in self.desired:
            observed = self.observed[desired.host]
            action, reason = "bootstrap", "its first start was interrupted"
            if observed.data.initialised:
                action = "start"
                if observed.process is not None:
                    reason = restart_reason(desired, observed) if pending(desired, observed) else "waits for the others"
            identifier = member_id(desired.peer_urls, token)
            steps.append(self._step(desired, action, reason, bootstrap=environment, member_id=identifier))
        self.notes.append(f"token {token}")
        return self._build_plan(
            "resume", (Turn(tuple(steps), "an interrupted bootstrap is resumed", quorum(len(steps))),)
        )

    def _cold_start(self, with_data: t.Sequence[Desired]) -> Plan:
        if self.options.again:
            self.warnings.append(
                "the quorum that this run restored was lost again: check the servers' logs before you run again"
            )
        if self.options.remove or self.options.replace:
            self.warnings.append("members are only removed or replaced once the cluster has quorum")
        own = self._leave_other_clusters(with_data)
        self.desired = tuple(desired for desired in self.desired if desired in own or desired not in with_data)
        with_data, needed = own, quorum(self._size())
        copies = self._refuse_copies(self._last_known() or self._members_in_data(with_data))
        with_data = [desired for desired in with_data if desired.host not in copies]
        moved = self._moved(with_data)
        apart = 1 < needed <= len(with_data) < needed + len(moved)
        if not apart and len(with_data) - len(moved) >= needed:
            # Those that have moved wait for the quorum, which the change of the member list needs.
            with_data = [desired for desired in with_data if desired.host not in moved]
            self.warnings += [
                f"{host} was last known at {', '.join(urls)}, and follows once the cluster has quorum"
                for host, urls in moved.items()
            ]
        for desired in with_data:
            self._refuse_moved_data(desired)
        self.refusals.raise_if_any()
        joining = self._joins_needed(with_data, needed)
        if len(with_data) + len(joining) < needed:
            return self._start_without_quorum(with_data, needed)
        self._version_rules(with_data, serves=False)
        self.refusals.raise_if_any()
        new = {step.host for step in joining}
        for desired in self.desired:
            if not self.observed[desired.host].data.initialised and desired.host not in new:
                self.warnings.append(f"{self._describe_loss(desired)}; it stays down until the cluster has quorum")
        self._warn_of_absent()
        voting = self._first_to_vote(with_data, needed)
        if apart:
            return self._reconnect(voting)
        kept = self._kept_running(with_data, others=new)
        for host in kept:
            self.warnings.append(f"{host} runs with different settings, and is restarted once the cluster has quorum")
        first = [self._cold_step(desired) for desired in voting if desired.host not in kept]
        rest = [self._cold_step(desired) for desired in with_data if desired not in voting and desired.host not in kept]
        enough = max(needed - len(kept) - len(self.absent), 0)
        turns = [
            Turn((*first, *joining), "no quorum: all members with data start together", enough),
            Turn(tuple(rest), "members with new logs follow the others"),
        ]
        return self._build_plan("cold-start", tuple(turn for turn in turns if turn.steps))

    def _first_to_vote(self, with_data: t.Sequence[Desired], needed: int) -> list[Desired]:
        """The members that start first, in the inventory's order.

        A nearly empty log may belong to a disk that was lost and replaced. It must not vote before members that know
        what was written. If exactly a quorum starts, each of them is needed, and the longest log wins the election.
        """
        with_entries = [desired for desired in with_data if not self._has_only_initial_entries(desired)]
        short = [desired for desired in with_data if desired not in with_entries]
        short.sort(key=lambda desired: self.observed[desired.host].process is None)
        first = [*with_entries, *short[: max(needed - len(with_entries), 0)]]
        return [desired for desired in with_data if desired in first]

    def _kept_running(self, with_data: t.Sequence[Desired], *, others: t.Collection[str]) -> list[str]:
        """Hosts whose changed settings must wait: starting the others may be enough to restore quorum."""
        down = any(self.observed[desired.host].process is None for desired in with_data) or others
        return [desired.host for desired in with_data if self._needs_restart(desired)] if down else []

    def _size(self) -> int:
        """The number of voters, as far as is known.

        Blank hosts count as new unless something lists them, and hosts without data that are to be removed do not
        count. An underestimate is safe: the servers' own logs have the real number.
        """
        last = self._last_known()
        if last is not None:
            return len([member for member in last if not member.is_learner])
        begun = [desired for desired in self.desired if self._may_be_member(desired)]
        waiting = [desired for desired in begun if condition(self.observed[desired.host]) == "waiting"]
        sizes = [
            len(parse_initial_cluster(self._bootstrap_file(desired).get("ETCD_INITIAL_CLUSTER", "")))
            for desired in waiting
        ]
        if 0 in sizes:
            return len(self.desired) + len(self.absent)
        new = [
            desired.host for desired in self.desired if desired not in begun and desired.name not in self.options.remove
        ]
        if new:
            self.warnings.append(
                f"{', '.join(new)} {'count' if len(new) > 1 else 'counts'} as new, since there is no sign of an "
                "earlier membership; data of an earlier one would be lost"
            )
        most = len(begun) + len(self.absent)
        if self.options.size:
            # Hosts beyond the size are proxies, even if they are unreachable.
            most = max(len(begun), min(most, self.options.size))
        return max([most, *sizes])

    def _may_be_member(self, desired: Desired) -> bool:
        """Whether a host may be a member. It is not if it waits for the first start of a different cluster."""
        observed = self.observed[desired.host]
        if observed.data.initialised:
            return True
        if condition(observed) == "blank" or desired.name in self.options.remove:
            return False
        file = self._bootstrap_file(desired)
        first = parse_initial_cluster(file.get("ETCD_INITIAL_CLUSTER", ""))
        token = file.get("ETCD_INITIAL_CLUSTER_TOKEN")
        if not first or not token:
            return True
        expected_cluster = cluster_id(member_id(urls, token) for urls in first.values())
        return expected_cluster in {self.observed[other.host].data.cluster_id for other in self.desired}

    def _bootstrap_file(self, desired: Desired) -> dict[str, str]:
        return self.observed[desired.host].files.bootstrap or {}

    def _last_known(self) -> tuple[Member, ...] | None:
        """The last member list of the most advanced server that has lost its quorum."""
        lists = [
            (local.status.raft_applied_index, local.last_known)
            for local in (self.observed[desired.host].local for desired in self.desired)
            if local is not None and local.last_known is not None and local.status is not None
        ]
        return max(lists, key=lambda pair: pair[0])[1] if lists else None

    def _members_in_data(self, with_data: t.Sequence[Desired]) -> list[Member]:
        """The members whose data is there, with their peer URLs if a log has them."""
        listed = listed_peer_urls(self.observed.values())
        identifiers = dict.fromkeys(self.observed[desired.host].data.member_id for desired in with_data)
        return [Member(identifier, "", listed.get(identifier, ())) for identifier in identifiers]

    def _joins_needed(self, with_data: t.Sequence[Desired], needed: int) -> list[Step]:
        """First starts of added voters without which there is no quorum.

        Usually this is the second member of a cluster of one: once it is added, the first has no majority alone.
        Members of the original bootstrap are excluded: they may have lost data, and acknowledged writes, that the
        others do not have.
        """
        if len(with_data) >= needed:
            return []
        last = self._last_known()
        without = [
            desired
            for desired in self.desired
            if desired not in with_data and self._bootstrap_file(desired).get("ETCD_INITIAL_CLUSTER_STATE") != "new"
        ]
        if last is None:
            return [
                self._step(desired, "bootstrap", "was added but has never started")
                for desired in without
                if self._bootstrap_file(desired).get("ETCD_INITIAL_CLUSTER_STATE") == "existing"
            ]
        assigned = self._assign([member for member in last if not member.started and not member.is_learner])
        return [
            self._first_start_step(desired, assigned[desired.host], last)
            for desired in without
            if desired.host in assigned
        ]

    def _cold_step(self, desired: Desired) -> Step:
        observed = self.observed[desired.host]
        if observed.process is None:
            reason = "is down, and the cluster has no quorum"
        elif pending(desired, observed):
            reason = f"{restart_reason(desired, observed)}, and the cluster has no quorum"
        else:
            reason = "is running and waits for quorum"
        return self._step(desired, "start", reason, member_id=observed.data.member_id)

    def _start_without_quorum(self, with_data: t.Sequence[Desired], needed: int) -> Plan:
        """Fewer members than a quorum have their data. If absent hosts may be the quorum, start what is down;
        otherwise refuse.
        """
        down = [
            desired
            for desired in with_data
            if self.observed[desired.host].process is None and not self._has_only_initial_entries(desired)
        ]
        without = [desired for desired in self.desired if desired not in with_data]
        if self.absent and down and not without and len(with_data) + len(self.absent) >= needed:
            self._version_rules(down, serves=False)
            self.refusals.raise_if_any()
            self._warn_of_absent()
            steps = tuple(self._cold_step(desired) for desired in down)
            reason = "no healthy member could be queried: members that are down are started"
            return self._build_plan("cold-start", (Turn(steps, reason),))
        for desired in without:
            self.refusals.add("member-data-lost/quorum", desired.host, loss=self._describe_loss(desired))
        for desired in with_data:
            state = "is down" if self.observed[desired.host].process is None else "runs without quorum"
            self.refusals.add("quorum-lost/member", desired.host, name=desired.name, state=state)
        for missing in self.absent:
            self.refusals.add("hosts-missing/quorum", missing.host, why=missing.why)
        code = "quorum-lost/cluster" if with_data else "quorum-lost/nothing-left"
        self.refusals.refuse(code, self.options.cluster, count=len(with_data), size=self._size(), needed=needed)
        return self._build_plan("nothing", ())

    def _moved(self, with_data: t.Sequence[Desired]) -> dict[str, tuple[str, ...]]:
        """The hosts of members that are listed at other peer URLs than the desired ones, with these.

        If no list is known, the URLs that each was last run with count.
        """
        listed = listed_peer_urls(self.observed.values())
        listed = listed or {member.id: member.peer_urls for member in self._last_known() or ()}
        known_urls = {
            desired.host: listed.get(self.observed[desired.host].data.member_id, self._configured_peer_urls(desired))
            for desired in with_data
        }
        present = {desired.host: set(desired.peer_urls) for desired in with_data}
        return {host: urls for host, urls in known_urls.items() if urls and set(urls) != present[host]}

    def _reconnect(self, voting: t.Sequence[Desired]) -> Plan:
        """Start members that have too few others at known addresses for a quorum.

        The one with the newest log comes last: it can lead, and reaches all others.
        """
        newest = max(voting, key=lambda desired: log_end(self.observed[desired.host].data))
        others = tuple(
            dataclasses.replace(self._cold_step(desired), options={"phase": "start"})
            for desired in voting
            if desired is not newest
        )
        urls = {self.observed[desired.host].data.member_id: list(desired.peer_urls) for desired in voting}
        reason = "has the newest log, and connects the members"
        last = dataclasses.replace(self._cold_step(newest), reason=reason, options={"peer_urls": urls})
        turns = (
            Turn(others, "no quorum, and no member finds enough others: they start at their new addresses"),
            Turn((last,), "the member list gets the new addresses"),
        )
        return self._build_plan("cold-start", turns)
