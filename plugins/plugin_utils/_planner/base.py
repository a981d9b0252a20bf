# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What all parts of the planner share: questions about the cluster, steps, and common refusals. Pure."""

from __future__ import annotations

import dataclasses
import functools
import posixpath
import typing as t

from ...module_utils._address import host_of
from ...module_utils._cluster.quorum import joined_cluster, listed_members
from ...module_utils._instance.environment import listen_addresses, port_conflicts, settings_with, unassigned_addresses
from ...module_utils._instance.unit import conflicting_drop_ins
from ...module_utils._model import Change, Desired, Member, ObservedData, ObservedHost, Space, leader_of, size_text
from ...module_utils._table import variable_option
from ...module_utils._version import Version
from .addresses import address_warnings
from .adoption import has_to_move, separate_config_dir
from .plan import (
    CONVERGE,
    RESTORE,
    AbsentHost,
    Plan,
    PlanOptions,
    Step,
    Turn,
    condition,
    correction_of,
    drift,
    pending,
    present_name,
)
from .policy import refuse_by_policy
from .refusals import Refusal, Refusals
from .split import group_by_cluster
from .versions import FORGETS_V2_KEYS, PROMOTES, UNDECIDED, AgreedVersions, VersionPath, version_path

_UNUSED = "the package's unused etcd is stopped and disabled, and its data moved aside"
_STATES = {"absent": "missing", "empty": "empty", "incomplete": "missing its log"}


class PlannerBase:
    """One cluster, desired and observed. Planning narrows ``desired`` down to the hosts that are to be members.

    ``names`` are the present names, by host, of members that are not renamed in this run, and ``new_names`` those that
    they get in a later one. ``desired`` has the present ones. ``lost`` are the hosts whose members are replaced with
    etcd_replace_lost, unless there are reasons against it, which it has for each. ``split_off`` are the hosts that
    leave another cluster with the same ID as this cluster.
    """

    def __init__(
        self,
        desired: t.Sequence[Desired],
        observed: t.Mapping[str, ObservedHost],
        absent: t.Sequence[AbsentHost],
        options: PlanOptions,
    ) -> None:
        self.desired = tuple(desired)
        self.observed = observed
        self.absent = tuple(absent)
        self.options = options
        self.refusals = Refusals(options.cluster, again=options.again)
        self.notes: list[str] = []
        self.warnings: list[str] = []
        self.proxies: tuple[str, ...] = ()
        self.cluster_id = ""
        self.version_paths: dict[str, VersionPath] = {}
        self.unused: tuple[str, ...] = ()
        self.names: dict[str, str] = {}
        self.new_names: dict[str, str] = {}
        self.lost: dict[str, tuple[str, ...]] = {}
        self.split_off: tuple[str, ...] = ()

    def _assign(self, members: t.Sequence[Member]) -> dict[str, Member]:
        """Match hosts to members: by the member ID in the data, then by peer URLs, then by name.

        Only the data's ID may assign one member to two hosts: a copied disk, if neither host has the member's peer
        URLs. A member that has never started may have no name: it matches the host that was last configured with its
        peer URLs.
        """
        assigned: dict[str, Member] = {}
        tests: tuple[t.Callable[[Desired, Member], bool], ...] = (
            lambda desired, member: (
                self.observed[desired.host].data.member_id == member.id and self._home_of(member) in ("", desired.host)
            ),
            lambda desired, member: set(member.peer_urls) == set(desired.peer_urls),
            lambda desired, member: member.name == desired.name,
            lambda desired, member: (
                not member.started and set(member.peer_urls) == set(self._configured_peer_urls(desired))
            ),
        )
        for number, matches in enumerate(tests):
            taken = {member.id for member in assigned.values()}
            for desired in self.desired:
                matching = [member for member in members if desired.host not in assigned and matches(desired, member)]
                if matching and (number == 0 or matching[0].id not in taken):
                    assigned[desired.host] = matching[0]
        return assigned

    def _home_of(self, member: Member) -> str:
        """The host with a member's data and peer URLs: what others have is a copy. Empty if there is none.

        If nobody has the URLs, it is the one that serves, or the only one that is not named to join as a new member.
        """
        holders = [desired for desired in self.desired if self.observed[desired.host].data.member_id == member.id]
        names = {holder.host: self.new_names.get(holder.host, holder.name) for holder in holders}
        unnamed = [host for host, name in names.items() if name not in self.options.replace]
        homes = [holder.host for holder in holders if set(holder.peer_urls) == set(member.peer_urls)]
        if len(holders) > 1:
            homes += [host for host in names if self._healthy(host)] or (unnamed if len(unnamed) == 1 else [])
        return next(iter(homes), "")

    def _is_copy(self, desired: Desired, members: t.Iterable[Member]) -> bool:
        """Whether a host's data, and with it its configuration, is a copy of that of a member elsewhere."""
        own = self.observed[desired.host].data.member_id
        return any(member.id == own and self._home_of(member) not in ("", desired.host) for member in members)

    def _refuse_copies(self, members: t.Iterable[Member]) -> list[str]:
        """Refuse copies of a member's data. Returns the hosts that are named to join as new members instead."""
        named = []
        for member in members:
            home = self._home_of(member)
            holders = [desired for desired in self.desired if self.observed[desired.host].data.member_id == member.id]
            holders.sort(key=lambda desired: desired.host != home)
            for desired in holders[1:]:
                if home and desired.name in self.options.replace:
                    named.append(desired.host)
                    continue
                self.refusals.add(
                    "data-copied/replaceable" if home else "data-copied/unknown",
                    desired.host,
                    other=holders[0].host,
                    member=member.label,
                    member_id=member.id,
                    option=self._option_to_replace(desired),
                    other_option=self._option_to_replace(holders[0]),
                )
        return named

    def _present_names(self, listed: t.Sequence[Member]) -> dict[str, str]:
        """The name of each host's member. A host with the data of another one's has none of its own."""
        assigned = self._assign(listed)
        members = [member.id for member in assigned.values()]
        copies = {host for host, member in assigned.items() if members.count(member.id) > 1}
        copies |= {one.host for one in self.desired if one.host not in assigned and self._is_copy(one, listed)}
        return {
            desired.host: desired.name
            if desired.host in copies
            else present_name(desired, self.observed[desired.host], assigned.get(desired.host))
            for desired in self.desired
        }

    def _option_to_replace(self, desired: Desired) -> str:
        """Return the option that replaces this host's member, even if another member has its future name.

        The option keeps the names that are given already. Otherwise two refusals would lead to each other.
        """
        listed = listed_members(self.observed.values())
        present = self._present_names(listed)
        others = [name for host, name in present.items() if host != desired.host]
        is_taken = desired.name in [*(member.name for member in listed), *others]
        names = dict.fromkeys([*self.options.replace, present[desired.host] if is_taken else desired.name])
        return variable_option("etcd_replace_members", list(names))

    def _members(self) -> tuple[Member, ...] | None:
        """The member list with quorum (linearizable), or ``None``."""
        self._refuse_split()
        lists: dict[str, tuple[Member, ...]] = {}
        for desired in self.desired:
            local = self.observed[desired.host].local
            if local is not None and local.members is not None:
                lists.setdefault(self._cluster_of(desired), local.members)
        self._leave_other_clusters([desired for desired in self.desired if self._cluster_of(desired) in lists])
        return lists.get(self.cluster_id)

    def _split_clusters(self) -> list[list[Desired]]:
        """Return the hosts of each cluster that serves if some of these clusters have the same ID, or else nothing."""
        hosts = {desired.host: desired for desired in self.desired if not self.observed[desired.host].unused}
        observed = {host: self.observed[host] for host in hosts}
        groups = group_by_cluster(observed, [desired.peer_urls for desired in self.desired])
        clusters = [[hosts[host] for host in group] for group in groups]
        return clusters if len({self._cluster_of(cluster[0]) for cluster in clusters}) < len(clusters) else []

    def _leave_split_clusters(self) -> None:
        """Ignore the answers of clusters with the same ID if etcd_replace_members names all but one of them.

        This comes before anything reads a member list, because the lists of these clusters have the same member IDs.
        """
        clusters = self._split_clusters()
        kept = [cluster for cluster in clusters if any(one.name not in self.options.replace for one in cluster)]
        if len(kept) != 1:
            return
        self.split_off = tuple(desired.host for cluster in clusters if cluster != kept[0] for desired in cluster)
        self.warnings.append(f"{', '.join(self.split_off)}: what was only written there is moved aside with the data")
        self.observed = {
            host: dataclasses.replace(observed, local=None) if host in self.split_off else observed
            for host, observed in self.observed.items()
        }

    def _refuse_split(self) -> None:
        """Refuse hosts that serve as separate clusters with the same ID. The remedy keeps the highest revision."""
        clusters = self._split_clusters()
        if not clusters:
            return
        answers = [self.observed[cluster[0].host].local for cluster in clusters]
        revisions = [local.status.revision if local is not None and local.status else 0 for local in answers]
        kept = clusters[revisions.index(max(revisions))]
        others = [desired.name for cluster in clusters if cluster != kept for desired in cluster]
        self.refusals.refuse(
            "clusters-mixed/same-id",
            self.options.cluster,
            details="; ".join(
                f"{', '.join(desired.host for desired in cluster)} at revision {revision}"
                for cluster, revision in zip(clusters, revisions)
            ),
            kept=", ".join(desired.host for desired in kept),
            option=variable_option("etcd_replace_members", others),
        )

    def _cluster_of(self, desired: Desired) -> str:
        observed = self.observed[desired.host]
        status = observed.local.status if observed.local is not None else None
        return status.cluster_id if status is not None else observed.data.cluster_id

    def _leave_other_clusters(self, members: t.Iterable[Desired]) -> list[Desired]:
        """Set the ID of the cluster that these are in, and return them without those that are to leave another one.

        If there are several clusters, all members of the others must be named to join this one instead.

        :raises PlanRefused: one is not named.
        """
        clusters: dict[str, list[Desired]] = {}
        for desired in members:
            clusters.setdefault(self._cluster_of(desired), []).append(desired)
        named = self.options.replace if self.options.operation == CONVERGE else ()
        names = {cluster: {one.host: one.name for one in each} for cluster, each in clusters.items()}
        kept = [cluster for cluster, own in names.items() if len(names) == 1 or {*own.values()} - {*named}]
        if clusters and len(kept) != 1:
            refuse_several_clusters(self.refusals, self.options.cluster, names, self.observed.values())
            self.refusals.raise_if_any()
        self.cluster_id = next(iter(kept), "")
        for cluster in clusters.keys() - {*kept}:
            hosts = [desired.host for desired in clusters[cluster]]
            self.warnings.append(
                f"{', '.join(hosts)}: what was only written to the other cluster, {cluster}, is moved aside with it"
            )
            # What its servers report does not count here.
            self.observed = {
                host: dataclasses.replace(observed, local=None) if host in hosts else observed
                for host, observed in self.observed.items()
            }
        return clusters.get(self.cluster_id, [])

    def _select_proxies(self, members: t.Sequence[Member] | None) -> None:
        """Split the hosts into members and proxies: by the order of the inventory at a bootstrap, by membership
        afterwards.
        """
        if not self.options.size:
            return
        assigned = self._assign(members or ())
        blank = [
            desired
            for desired in self.desired
            if desired.host not in assigned and condition(self.observed[desired.host]) == "blank"
        ]
        # Hosts of a formed cluster that are not listed join again, unless they are to be removed.
        leaving = self.options.remove if members is not None else ()
        unlisted = [member for member in self.desired if member.host not in assigned and member not in blank]
        free = self.options.size - len(members or ()) - sum(member.name not in leaving for member in unlisted)
        self.proxies = tuple(desired.host for desired in blank[max(free, 0) :])
        self.desired = tuple(desired for desired in self.desired if desired.host not in self.proxies)
        if self.proxies:
            self.notes.append(f"proxies {', '.join(self.proxies)}")

    def _configured_peer_urls(self, desired: Desired) -> tuple[str, ...]:
        """The peer URLs that the host's server was last configured with."""
        written = (self.observed[desired.host].files.environment or {}).get("ETCD_INITIAL_ADVERTISE_PEER_URLS", "")
        return tuple(filter(None, written.split(",")))

    def _needs_restart(self, desired: Desired) -> bool:
        return bool(pending(desired, self.observed[desired.host]))

    def _healthy(self, host: str) -> bool:
        local = self.observed[host].local
        return local is not None and local.healthy

    def _leader(self) -> str:
        locals_ = [self.observed[desired.host].local for desired in self.desired]
        return leader_of(local.status for local in locals_ if local is not None and local.status is not None)

    def _version_rules(self, desired_hosts: t.Sequence[Desired], *, serves: bool) -> None:
        """Check each change of version. ``serves``: the cluster has quorum, so that preparations are possible."""
        agreed = self._agreed()
        for desired in desired_hosts:
            observed = self.observed[desired.host]
            running, after = observed.version, Version.parse(desired.version)
            if running is None or running == after or not observed.data.initialised:
                continue
            allowed = self.options.allow_downgrade
            path = version_path(running, after, agreed, self._data(desired), allow_downgrade=allowed)
            refuse = functools.partial(
                self.refusals.add, subject=desired.host, before=running, after=after, old=running.line, new=after.line
            )
            if path.code:
                refuse(path.code, **path.values)
            elif self.options.users and (running[:2] <= (3, 4)) != (after[:2] <= (3, 4)):
                refuse("upgrade-with-authentication")
            elif observed.running.get("ETCD_ENABLE_V2") == "true" and running[:2] < FORGETS_V2_KEYS <= after[:2]:
                refuse("v2-api-enabled")
            elif path.snapshot and condition(observed) == "unmanaged":
                refuse("adoption-before-upgrade")
            elif path.snapshot and not serves:
                refuse("snapshot-needs-quorum", path=observed.data.path, index=path.snapshot)
            elif path.snapshot and self._left_addresses(desired):
                refuse("address-before-upgrade", addresses=", ".join(self._left_addresses(desired)))
            elif path.downgrade and observed.process is None:
                refuse("downgrade-needs-member", service=desired.service)
            else:
                self.version_paths[desired.host] = path
                note = f"members can be reverted to {running.line} until the last one runs {after.line}"
                if running[:2] < after[:2] and note not in self.notes:
                    self.notes.append(note)

    def _left_addresses(self, desired: Desired) -> tuple[str, ...]:
        """The addresses that the host has lost and the member leaves: its previous configuration cannot start again."""
        observed = self.observed[desired.host]
        before = listen_addresses(observed.files.unit or "", observed.files.environment or {})
        after = listen_addresses(desired.unit, desired.environment)
        return unassigned_addresses([address for address in before if address not in after], observed.system.addresses)

    def _data(self, desired: Desired) -> ObservedData:
        """The host's data, without v2 keys if etcd is configured to ignore them."""
        data = self.observed[desired.host].data
        skips = desired.environment.get("ETCD_V2_DEPRECATION") == "write-only-skip-check"
        return dataclasses.replace(data, v2_keys=False) if skips else data

    def _silent_members(self) -> set[str]:
        """The IDs of the members that are known not to answer the leader."""
        locals_ = [observed.local for observed in self.observed.values()]
        return {identifier for local in locals_ if local is not None for identifier in local.silent_peers}

    def _agreed(self) -> AgreedVersions:
        """The newest versions that healthy members report: a member that lags reports older ones."""
        clusters, targets = [], []
        for observed in self.observed.values():
            local = observed.local
            if local is not None and local.healthy and local.versions is not None:
                clusters.append(Version.parse_or_none(local.versions.cluster))
                targets.append(Version.parse_or_none(local.status.downgrade if local.status is not None else ""))
        return AgreedVersions(max(filter(None, clusters), default=None), next(filter(None, targets), None))

    def _cluster_version(self) -> Version | None:
        """The cluster's version. Until all members have started etcd reports 3.0: then the oldest member's version
        counts.
        """
        cluster = self._agreed().cluster
        if cluster is None or cluster[:2] > UNDECIDED:
            return cluster
        versions = [observed.version for host, observed in self.observed.items() if self._healthy(host)]
        return min(filter(None, versions), default=None)

    def _describe_loss(self, desired: Desired) -> str:
        observed = self.observed[desired.host]
        state = self._state_of_data(observed)
        if condition(observed) == "lost":
            return f"{desired.host} ({desired.name}) has lost its data: {state}"
        return (
            f"{desired.host} ({desired.name}) has not finished its first start, or has lost its data and "
            f"configuration: {state}"
        )

    def _state_of_data(self, observed: ObservedHost) -> str:
        state = f"{observed.data.path} is {_STATES.get(observed.data.state, observed.data.state)}"
        return f"{state}, but {doubtful_data(observed.data)}" if observed.data.moves else state

    def _refuse_moved_data(self, desired: Desired) -> bool:
        """Refuse if the data is not where it is desired, and cannot move there. Returns whether it was refused."""
        observed = self.observed[desired.host]
        wal = desired.environment.get("ETCD_WAL_DIR") or posixpath.join(desired.data_dir, "member", "wal")
        problem = next((move.problem for move in observed.data.moves if move.problem), "")
        if condition(observed) == "unmanaged" and not (observed.process and has_to_move(observed.data.path)):
            problem = "another tool runs the server. Its data can move once it is adopted"
        path, wal_path = observed.data.path, observed.data.wal_path
        if problem and posixpath.normpath(path) != posixpath.normpath(desired.data_dir):
            self.refusals.add("data-dir-changed", desired.host, path=path, target=desired.data_dir, problem=problem)
            return True
        if problem and posixpath.normpath(wal_path) != posixpath.normpath(wal):
            self.refusals.add("wal-dir-changed", desired.host, path=wal_path, target=wal, problem=problem)
            return True
        return False

    def _warn_of_absent(self) -> None:
        self.warnings += [f"{missing.host} {missing.why} and is not changed" for missing in self.absent]

    def _first_start_step(self, desired: Desired, member: Member, members: t.Sequence[Member]) -> Step:
        """The first start of a listed member that has never been started, and so has no data to lose.

        etcd lists every formed member as started. An entry that is not was added later, whatever the host was before.
        """
        environment = {
            "ETCD_INITIAL_CLUSTER": joined_cluster(members, member.id, desired.name),
            "ETCD_INITIAL_CLUSTER_STATE": "existing",
        }
        listed = next(other.peer_urls for other in members if other.id == member.id)
        if set(listed) != set(desired.peer_urls):
            # The list can only be changed with quorum. Until then, the others expect this member at its listed URLs.
            environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = ",".join(listed)
        promote = member.is_learner and not desired.stands_by and not self._promotion_forgotten()
        reason = "is a member that has never started"
        return self._step(desired, "bootstrap", reason, bootstrap=environment, member_id=member.id, promote=promote)

    def _promotion_forgotten(self) -> bool:
        """Whether a healthy member runs a version that forgets promotions."""
        versions = [observed.version for host, observed in self.observed.items() if self._healthy(host)]
        return any(version is not None and version < PROMOTES for version in versions)

    def _step(
        self, desired: Desired, action: str, reason: str, *, changes: tuple[Change, ...] | None = None, **details: t.Any
    ) -> Step:
        """A step with the changes that it makes. ``details`` are further fields."""
        observed = self.observed[desired.host]
        if changes is None:
            changes = pending(desired, observed) or drift(desired, observed)
        if action == "bootstrap" and observed.data.state == "incomplete":
            self.warnings.append(
                f"{observed.data.path} on {desired.host} contains files but no etcd log: it is moved aside"
            )
        return Step(desired.host, action, reason, changes, **details)

    def _build_plan(self, kind: str, turns: tuple[Turn, ...]) -> Plan:
        desired_hosts = {desired.host: desired for desired in self.desired}
        for turn in turns:
            for step in turn.steps:
                if step.starts:
                    self._refuse_missing_mount(step)
                    self._refuse_start(desired_hosts[step.host])
                    self._refuse_small_quota(desired_hosts[step.host])
                    self._show_corrections(step)
                    self._refuse_bad_listeners(desired_hosts[step.host], essential=kind != "cold-start")
        self.refusals.raise_if_any()
        new = [step.host for turn in turns for step in turn.steps if step.starts_new_member]
        self.warnings += address_warnings(self.desired, self.observed, new)
        unused = [host for host in self.unused if host in self.proxies]
        in_the_way = [Step(host, "remove", _UNUSED, decommission=True, unused=True) for host in unused]
        if in_the_way:
            turns = (Turn(tuple(in_the_way), "proxies need the ports of unused servers"), *turns)
        return Plan(
            self.options.cluster,
            kind,
            tuple(dataclasses.replace(turn, steps=tuple(map(self._with_preparation, turn.steps))) for turn in turns),
            notes=tuple(self.notes),
            warnings=tuple(self.warnings),
            proxies=self.proxies,
            cluster_id=self.cluster_id,
            names=self.names,
        )

    def _show_corrections(self, step: Step) -> None:
        """Add a note for each corrected path that the text of a step that starts a server does not list."""
        for change in map(correction_of, self.observed[step.host].unsafe_paths):
            if step.action != RESTORE and change.after and (step.starts_new_member or change not in step.changes):
                self.warnings.append(f"{step.host}: {change}")

    def _refuse_missing_mount(self, step: Step) -> None:
        """Refuse to put new data below a mount point: it would be hidden once the file system is mounted there, and may
        take the place of data that is on it.
        """
        data = self.observed[step.host].data
        if data.missing_mounts and (step.starts_new_member or step.action == RESTORE):
            self.refusals.add("mount-missing", step.host, path=data.path, mounts=", ".join(data.missing_mounts))

    def _refuse_start(self, desired: Desired) -> None:
        """Refuse if a drop-in would override the unit, another version is installed, another tool's files are in the
        way, or SELinux is.
        """
        observed = self.observed[desired.host]
        if observed.files.unmanaged:
            self.refusals.add(
                "config-dir-taken",
                desired.host,
                config_dir=desired.config_dir,
                directory=separate_config_dir(desired.service),
            )
        notes = refuse_by_policy(self.refusals, desired, observed)
        self.notes += [note for note in notes if note not in self.notes]
        overrides = conflicting_drop_ins(observed.service.drop_ins, desired.unit, desired.environment)
        if overrides:
            self.refusals.add(
                "drop-in-overrides-unit", desired.host, service=desired.service, overrides="; ".join(overrides)
            )
        installed = next((release.version for release in observed.releases if release.path == desired.release), "")
        if not desired.managed_release and (installed or observed.package) not in ("", desired.version):
            program = f"{desired.release}/etcd on" if installed else "the etcd package for"
            self.refusals.add(
                "installed-version-differs",
                desired.host,
                program=f"{program} {desired.host}",
                installed=installed or observed.package,
                version=desired.version,
            )

    def _refuse_small_quota(self, desired: Desired) -> None:
        """Refuse a quota that ends all writes: a single member without room is enough. Members that have no room now
        may keep their quota.
        """
        sizes = {host: size for host, observed in self.observed.items() for size in [observed.db_size] if size}
        largest = max([self.options.source.size, *sizes.values()])
        size = sizes.get(desired.host, largest)
        hosts = [desired.host] if desired.host in sizes else sizes
        environments = [self.observed[host].environment for host in hosts]
        present = [space_of(size, environment) for environment in environments if environment is not None]
        space = space_of(size, desired.environment)
        if size and not space.has_room and all(former.has_room for former in present):
            self.refusals.add(
                "quota-exceeded",
                desired.host,
                size=size_text(size),
                limit=space.limit,
                limit_text=size_text(space.limit),
                least=Space(largest, 0).least_quota,
            )

    def _moved_by_hand(self, host: str) -> str:
        """Where the member's data or log is if a person has moved it there, else empty."""
        settings, data = self.observed[host].environment or {}, self.observed[host].data
        before = settings.get("ETCD_DATA_DIR", "")
        if not data.initialised or not before.startswith("/"):
            return ""
        log = settings.get("ETCD_WAL_DIR") or posixpath.join(before, "member", "wal")
        pairs = ((before, data.path), (log, data.wal_path))
        return next((now for then, now in pairs if posixpath.normpath(then) != posixpath.normpath(now)), "")

    def _refuse_bad_listeners(self, desired: Desired, *, essential: bool) -> None:
        """Refuse ports in use and addresses without an interface; only warn if the start is not ``essential``."""

        def report(code: str, **values: str) -> None:
            if essential:
                self.refusals.add(code, desired.host, **values)
            else:
                refusal = Refusal.of(code, desired.host, **values)
                self.warnings.append(f"{refusal.reason}. {refusal.remedy.rstrip('.')}")

        observed = self.observed[desired.host]
        places = listen_addresses(desired.unit, desired.environment)
        if observed.process is not None:
            present = listen_addresses(observed.files.unit or "", observed.process.environment)
            places = tuple(listener for listener in places if listener not in present)
        for port in sorted({port for _host, port in places}):
            on_port = [place for place in places if place[1] == port]
            for conflict in port_conflicts(
                on_port, observed.listeners, service=desired.service, proxy=observed.files.proxy
            ):
                settings = _further_settings(str(port), desired) or "etcd_client_port and etcd_peer_port"
                report("port-taken", conflict=conflict, settings=settings)
        for address in unassigned_addresses(places, observed.system.addresses):
            settings = _further_settings(address, desired)
            code = "address-without-interface/setting" if settings else "address-without-interface/variable"
            report(code, address=address, present=", ".join(observed.system.addresses), settings=settings)

    def _with_preparation(self, step: Step) -> Step:
        """Add what must happen first: a snapshot or a downgrade, or the removal of an unused server."""
        if step.decommission and step.host not in self.unused:
            # Another run may have put a new member there. Of a lost one, a person may have left a copy.
            step = dataclasses.replace(step, data_id=self.observed[step.host].data.member_id or step.remove)
        if step.starts_new_member:
            desired = next(desired for desired in self.desired if desired.host == step.host)
            step = dataclasses.replace(step, reason=f"{step.reason}, at {host_of(desired.peer_urls[0])}")
        if step.host in self.unused and step.starts:
            reason = f"{step.reason}; {_UNUSED}" if step.remove else _UNUSED
            return dataclasses.replace(step, reason=reason, decommission=True, last_index=None, unused=True)
        if step.action not in ("start", "restart"):
            return step
        moves = "".join(f"; moves {move}" for move in self.observed[step.host].data.moves)
        found = self._moved_by_hand(step.host)
        moves += f"; goes on with what was moved to {found}" if found else ""
        step = dataclasses.replace(step, reason=f"{step.reason}{moves}")
        path = self.version_paths.get(step.host)
        if path is None:
            return step
        reason = step.reason
        if path.snapshot:
            reason += "; takes a raft snapshot first, since the new release cannot read the old log"
        if path.downgrade:
            reason += f"; the cluster is downgraded to {path.downgrade}"
        downgrade = path.downgrade or step.downgrade
        return dataclasses.replace(step, reason=reason, downgrade=downgrade, snapshot=path.snapshot)


def refuse_several_clusters(
    refusals: Refusals, subject: str, clusters: t.Mapping[str, t.Mapping[str, str]], observed: t.Iterable[ObservedHost]
) -> None:
    """Name who is in which cluster, and what to type to keep one: that with the restored data, if there is one.

    :param clusters: the names of members by their hosts, for each cluster. Those of two inventories may share some.
    """
    details = "; ".join(f"{', '.join(hosts)} in {cluster}" for cluster, hosts in clusters.items())
    every_name = [name for names in clusters.values() for name in names.values()]
    if len(set(every_name)) < len(every_name):
        refusals.add("clusters-mixed/same-names", subject, details=details)
        return
    former = {identifier for host in observed for identifier in host.data.former_ids}
    options = []
    for cluster in [cluster for cluster in clusters if cluster not in former] or clusters:
        others = [name for other, names in clusters.items() if other != cluster for name in names.values()]
        option = variable_option("etcd_replace_members", others)
        options.append(f"{option} keeps the cluster of {', '.join(clusters[cluster])}")
    refusals.add("clusters-mixed/members", subject, details=details, options=", and ".join(options))


def _further_settings(host_or_port: str, desired: Desired) -> str:
    """The settings that listen on an address or port, if it does not come from the role's own variables.

    These set an address for clients and peers alike, and a port for either.
    """
    names = settings_with(host_or_port, desired.environment)
    own = {"listen-client-urls", "listen-peer-urls"} & {*names}
    derived = bool(own) if host_or_port.isdigit() else len(own) != 1 and bool(own)
    return "" if derived or not names else f"{' and '.join(names)} in etcd_settings"


def space_of(size: int, environment: t.Mapping[str, str]) -> Space:
    """The space of a database of this size in a server with this environment."""
    return Space(size, int(environment.get("ETCD_QUOTA_BACKEND_BYTES") or 0))


def doubtful_data(data: ObservedData) -> str:
    """Where data that is missing may be, and why that is not certain."""
    return " and ".join(f"{move.target} has data that may be older: {move.problem}" for move in data.moves)


def move_aside_hint(observed: ObservedHost) -> str:
    return f"move the directory aside ({observed.data.aside_command})"
