# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans for operations: backup, restore, defragmentation and the end of a cluster. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.lineage import choose_token
from ...module_utils._cluster.quorum import cluster_id, initial_cluster, listed_members, member_id, quorum
from ...module_utils._model import NOSPACE, Desired, Status, size_text
from ...module_utils._table import variable_option
from ...module_utils._version import Version
from .base import PlannerBase, move_aside_hint, space_of
from .fencing import find_latest_id
from .plan import (
    BACKUP,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    RESTORE_KEYS,
    USAGE,
    Plan,
    Source,
    Step,
    Turn,
    condition,
    decommissioned,
)
from .refusals import Refusal
from .without_quorum import fresh_token

# Databases are defragmented from this size on, if this percentage of them is free.
MIN_SIZE, MIN_FREE = 100 << 20, 45
# No cluster writes faster than this for long, so revisions of a restored cluster are higher than all before.
_REVISIONS_PER_SECOND = 100_000
_LEAST_BUMP = 1_000_000_000


class OperationsPlanner(PlannerBase):
    """``operate`` plans for the operation in the options."""

    def operate(self) -> Plan:
        """:raises PlanRefused: the operation is not possible, or would lose data without a confirmation."""
        plans = {
            BACKUP: self._back_up,
            DEFRAGMENT: self._defragment,
            USAGE: self._show_usage,
            RESTORE: self._restore_keys if self.options.keys else self._restore,
            DESTROY: self._destroy,
        }
        if self.options.operation in (BACKUP, USAGE) or self.options.keys:
            self._members()  # of one cluster
        elif self.options.operation == RESTORE:
            self._refuse_several_clusters(serving=True)
        return plans[self.options.operation]()

    # --- backup ---------------------------------------------------------------------------------------------------

    def _back_up(self) -> Plan:
        """One healthy member takes the snapshot, a follower if there is one."""
        serving = self._serving()
        if not serving:
            self.refusals.refuse("no-healthy-member/backup", self.options.cluster)
        writers = self._able_to_back_up()
        if not writers:
            hosts = ", ".join(desired.host for desired, _status in serving)
            self.refusals.refuse("backup-directory-unresponsive", self.options.cluster, hosts=hosts)
        step = Step(self._follower(writers), BACKUP, "is healthy and takes the snapshot")
        return self._build_plan(BACKUP, (Turn((step,), "the snapshot is compared with the members' data"),))

    def _serving(self) -> list[tuple[Desired, Status]]:
        """The healthy voters."""
        serving = []
        for desired in self.desired:
            local = self.observed[desired.host].local
            if local is not None and local.healthy and local.status is not None and not local.status.is_learner:
                serving.append((desired, local.status))
        return serving

    def _able_to_back_up(self) -> list[tuple[Desired, Status]]:
        """Return the healthy voters whose backup directory answers."""
        hung = {host for host, observed in self.observed.items() if observed.backup and observed.backup.problem}
        return [(desired, status) for desired, status in self._serving() if desired.host not in hung]

    def _follower(self, serving: t.Sequence[tuple[Desired, Status]], preferred: str = "") -> str:
        """The host of a healthy voter: the preferred one, or else one that does not lead, if there is any."""
        leader = self._leader()
        return min(serving, key=lambda pair: (pair[0].host != preferred, pair[1].member_id == leader))[0].host

    # --- keys ------------------------------------------------------------------------------------------------------

    def _show_usage(self) -> Plan:
        """One member reads its own copy of the keys."""
        serving = self._serving()
        if not serving:
            self.refusals.refuse("no-healthy-member/usage", self.options.cluster)
        host = self._follower(serving)
        local = self.observed[host].local
        options = {"endpoints": [local.endpoint]} if local is not None else {}
        return self._build_plan(USAGE, (Turn((Step(host, USAGE, "reads its keys", options=options),), "read only"),))

    def _restore_keys(self) -> Plan:
        """One member writes the keys, and none stops."""
        source, serving = self.options.source, self._serving()
        self._refuse_missing(source)
        if not serving:
            self.refusals.add("no-healthy-member/keys", self.options.cluster)
        elif source.kind == "data":
            self.refusals.add("quorum-present", self.options.cluster)
        self.refusals.raise_if_any()
        if source.foreign:
            self.warnings.append(f"the keys are those of ANOTHER CLUSTER, {source.foreign}")
        host = self._follower(serving, source.host)
        options: dict[str, t.Any] = {
            "prefixes": list(self.options.keys),
            "overwrite": self.options.overwrite_keys,
            "delete": self.options.delete_keys,
        }
        turns = [Turn((Step(host, RESTORE_KEYS, ", ".join(self.options.keys), options=options),), "no server stops")]
        if source.kind == "file" and source.host == host:
            options["snapshot"] = source.place
        elif source.kind == "moment" and source.moment and source.host == host and not source.foreign:
            options.update(moment=str(source.moment), path=source.place, cluster=self.options.cluster)
        elif source.kind != "controller" and source.host in ("", host):
            options["provide"] = self._provide(source, keep=True).options
        elif source.kind != "controller":
            turns.insert(0, Turn((self._provide(source, copy_to=""),), "the snapshot is read"))
        self.notes.append(f"from {source}")
        return self._build_plan(RESTORE_KEYS, tuple(turns))

    # --- defragment -----------------------------------------------------------------------------------------------

    def _defragment(self) -> Plan:
        """One member at a time, the leader last."""
        members = self._members()
        if members is None:
            self.refusals.refuse("no-healthy-member/defragment", self.options.cluster)
        self._warn_of_absent()
        alarms = {alarm for host in self.observed.values() if host.local is not None for alarm in host.local.alarms}
        corrupt = {alarm.member_id for alarm in alarms if alarm.kind != NOSPACE}
        full = any(alarm.kind == NOSPACE for alarm in alarms)
        leader = self._leader()
        steps = []
        for desired, status in sorted(self._serving(), key=lambda host: host[1].member_id == leader):
            free = status.db_size - status.db_size_in_use
            if status.member_id in corrupt:
                self.warnings.append(
                    f"{desired.host} has the alarm CORRUPT, which is never disarmed: stop {desired.service} there, "
                    f"{move_aside_hint(self.observed[desired.host])}, and run quorum.etcd.site with "
                    f"{self._option_to_replace(desired)}"
                )
            elif full or (status.db_size >= MIN_SIZE and 100 * free >= MIN_FREE * status.db_size):
                reason = f"{size_text(free)} of {size_text(status.db_size)} is free"
                steps.append(Step(desired.host, DEFRAGMENT, reason, member_id=status.member_id))
        if full and steps:
            # Only a history that is discarded everywhere, and smaller files of all members, end the alarm.
            steps = [dataclasses.replace(step, options={"compact": True}) for step in steps]
            steps[-1] = dataclasses.replace(steps[-1], options={"compact": True, "disarm": True})
            self.notes.append("writes are refused (NOSPACE): the history of all keys is discarded")
        turns = tuple(Turn((step,), "the cluster can spare one member at a time") for step in steps)
        return self._build_plan(DEFRAGMENT if turns else "nothing", turns)

    # --- restore --------------------------------------------------------------------------------------------------

    def _restore(self, *, takes_over: bool = False) -> Plan:
        """New data for all members is prepared while the cluster serves. Then all stop, take it, and start together.

        Absent hosts are left out. Their data belongs to the former cluster, with which the new one shares no IDs.
        ``takes_over``: these members have stood by until now.
        """
        source = self.options.source
        self._refuse_missing(source)
        self._refuse_loss()
        # After several restores, the cluster may be further than the age of the snapshot suggests.
        ahead = max((status.revision for _desired, status in self._serving()), default=0) - source.revision
        leader = self._leader()
        leading = next((host for host, seen in self.observed.items() if leader and seen.data.member_id == leader), "")
        others = [url for desired in self.desired if desired.host != leading for url in desired.peer_urls]
        latest_id = self._find_latest_id()
        self.observed = {host: decommissioned(observed) for host, observed in self.observed.items()}
        self._select_proxies(None)
        self.desired = tuple(desired for desired in self.desired if desired.name not in self.options.remove)
        self._refuse_newer_snapshot()
        token = choose_token(
            fresh_token(self.options.cluster, self.observed),
            [desired.peer_urls for desired in self.desired],
            latest_id,
            is_fenced=bool(self.options.datacenter),
            is_first_failover=takes_over,
        )
        ids = {desired.host: member_id(desired.peer_urls, token) for desired in self.desired}
        self.cluster_id = cluster_id(ids.values())
        age = max(max(host_observed.clock for host_observed in self.observed.values()) - source.time, 0)
        common = {
            "initial_cluster": initial_cluster((desired.name, desired.peer_urls) for desired in self.desired),
            "token": token,
            "bump": _LEAST_BUMP + max(int(age) * _REVISIONS_PER_SECOND, ahead),
            "former_ids": list(source.former_ids),
            "former_end": list(source.former_end),
            **({"former_ids_file": ""} if source.kind == "restic" else {}),
        }
        provide, prepare, restore = [], [], []
        hosts = [desired.host for desired in self.desired]
        # The snapshot stays where it is, and only passes through the controller for other hosts. A rehearsal needs one.
        reader = "" if source.kind == "controller" else source.host or hosts[0]
        tester = reader if reader in hosts else hosts[0]
        receiving = [host for host in hosts if host == tester or not self.options.check_mode]
        shared = {"copy_to": ""} if set(receiving) - {reader} else {}
        if reader and (shared or source.kind != "file"):
            provide.append(self._provide(source, keep=reader in hosts, **shared))
        for desired in self.desired:
            own = {"name": desired.name, "peer_urls": list(desired.peer_urls), "rehearse": desired.host == tester}
            if desired.host == reader:
                own.update({"snapshot": source.place} if source.kind == "file" else {"keep": True})
            elif desired.host not in receiving:
                own["size"] = source.size
            own["quota"] = space_of(0, desired.environment).quota
            prepare.append(Step(desired.host, "prepare", "beside the present data", options={**common, **own}))
            # A leader that stops last needs no time to find a successor.
            last = {"stop_after": others} if desired.host == leading else {}
            reason = "takes the new data and starts"
            restore.append(Step(desired.host, RESTORE, reason, (), {}, ids[desired.host], options=last))
        self.notes.append(f"from {source}")
        turns = (
            Turn(tuple(provide), "the snapshot is read"),
            Turn(tuple(prepare), "the snapshot is tested, and new data is prepared while the cluster serves"),
            Turn(tuple(restore), "all members restart with the new data", quorum(len(restore))),
            Turn(
                (Step(self.desired[0].host, "verify", "writes and reads a key"),),
                "verify that all members have the same data",
            ),
        )
        return self._build_plan(RESTORE, tuple(turn for turn in turns if turn.steps))

    def _find_latest_id(self) -> str:
        """Return the ID that the ID of the restored cluster has to follow."""
        restored_ids = self.options.source.former_ids
        if self.options.datacenter:
            return find_latest_id(self.observed.values(), restored_ids)
        known = [*restored_ids, *(known_id for observed in self.observed.values() for known_id in observed.data.ids)]
        return max(known, key=lambda known_id: int(known_id or "0", 16))

    def _provide(self, source: Source, **kept: t.Any) -> Step:
        """A host makes the snapshot. ``kept`` says whether it keeps the file, or copies it to the controller."""
        host = source.host or self.desired[0].host
        places = {"file": "snapshot", "data": "backups", "moment": "backups"}
        options: dict[str, t.Any] = {"source": source.kind, **kept}
        if source.kind in ("moment", "restic"):
            names = ("ids", "addresses", "members")
            options["identity"] = {name: list(getattr(source.identity, name)) for name in names}
        if source.kind in places:
            options[places[source.kind]] = source.place
        if source.moment:
            options["moment"] = source.moment
        elif source.kind == "moment" and source.time >= max(candidate.clock for candidate in self.observed.values()):
            options["complete"] = True
        return Step(host, "provide", str(source), options=options)

    def _refuse_missing(self, source: Source) -> None:
        if not source.kind:
            is_left = any(observed.data.initialised for observed in self.observed.values())
            code = "snapshot-missing/none" if is_left else "snapshot-missing/nothing-left"
            code = "snapshot-missing/uncertain" if source.text else code
            self.refusals.refuse(code, self.options.cluster, clusters=source.text)

    def _refuse_loss(self) -> None:
        """Refuse to replace data that is newer than the snapshot, unless the user accepts the loss.

        A rehearsal changes nothing, and reports what would be refused.
        """
        source = self.options.source

        def report(code: str, subject: str, **values: object) -> None:
            refusal = Refusal.of(code, subject, **values)
            if self.options.check_mode:
                self.warnings.append(f"{refusal.reason}. This is only a rehearsal. {refusal.remedy}")
            elif self.options.allow_data_loss:
                self.warnings.append(refusal.reason)
            else:
                self.refusals.add(code, subject, **values)

        serving = self._serving()
        newer = [desired.host for desired in self.desired if self._may_know_more(desired)]
        if source.kind == "data" and serving:
            self.refusals.add("quorum-present", self.options.cluster)
        elif serving:
            revision = max(status.revision for _desired, status in serving)
            is_known = 0 < source.revision <= revision
            lost = f"{revision - source.revision:,} revisions" if is_known else "everything written since then"
            lost = f"at most {lost}" if is_known and source.kind == "moment" else lost
            code = "data-would-be-lost/revisions"
            if source.foreign:
                code = "data-would-be-lost/foreign"
            elif any(self.observed[desired.host].data.restored > source.time for desired, _status in serving):
                code = "data-would-be-lost/restored"  # its revisions have grown by the restore, not by writes
            report(code, self.options.cluster, revision=f"{revision:,}", lost=lost, foreign=source.foreign)
        elif source.kind != "data" and newer:
            report("data-would-be-lost/disks", ", ".join(newer))
        if len(self.absent) >= quorum(len(self.desired) + len(self.absent)):
            report("hosts-missing/restore", self.options.cluster, hosts=", ".join(host.host for host in self.absent))
        if self.absent:
            option = variable_option("etcd_replace_members", [host.name for host in self.absent])
            self.warnings.append(
                f"{', '.join(f'{host.host} {host.why}' for host in self.absent)}, and is left out. Its data belongs to "
                "the former cluster, and a server that is still running there may accept writes, which are lost. Once "
                f"it is back, run quorum.etcd.site with {option}, which stops it and lets it join"
            )
            if source.kind in ("file", "moment"):  # members take turns with snapshots
                hosts = ", ".join(host.host for host in self.absent)
                self.warnings.append(f"whether {hosts} has a later backup is not known")
        self.refusals.raise_if_any()

    def _may_know_more(self, desired: Desired) -> bool:
        """Whether a host has data other than that of an interrupted restore, which no server was started with."""
        observed = self.observed[desired.host]
        is_first = observed.files.environment is None or observed.data.last_term == 1  # a leader begins the next term
        never_started = observed.data.restored > 0 and is_first
        return observed.data.initialised and not observed.unused and not never_started

    def _refuse_newer_snapshot(self) -> None:
        version = Version.parse_or_none(self.options.source.version)
        for desired in self.desired:
            wanted = Version.parse(desired.version)
            if version is not None and version[:2] > wanted[:2] >= (3, 6) and version[:2] >= (3, 7):
                self.refusals.add("snapshot-too-new", desired.host, version=version, wanted=wanted, line=version.line)
        self.refusals.raise_if_any()

    # --- destroy --------------------------------------------------------------------------------------------------

    def _destroy(self) -> Plan:
        """All servers are removed at the same time. Clusters that are not named stay."""
        cluster = self.options.cluster
        if self.options.destroy and cluster not in self.options.destroy:
            self.notes.append("is not in etcd_destroy, and stays")
            return self._build_plan("nothing", ())
        steps = tuple(
            Step(desired.host, DESTROY, reason, decommission=True, options={"delete_data": self.options.delete_data})
            for desired in self.desired
            for reason in [self._remains(desired)]
            if reason
        )
        if steps:
            self._refuse_several_clusters()
        if steps and not self.options.destroy:
            self.refusals.add(
                "destroy-unconfirmed",
                cluster,
                hosts=", ".join(item.host for item in steps),
                option=variable_option("etcd_destroy", [cluster]),
            )
        if steps and self.absent:
            absent = ", ".join(f"{item.host} {item.why}" for item in self.absent)
            self.refusals.add("hosts-missing/destroy", cluster, absent=absent)
        self.refusals.raise_if_any()
        listed = listed_members(self.observed.values())
        present = {member.id for member in self._assign(listed).values()}
        self.warnings += [
            f"member {member.label} ({member.id}, {', '.join(member.peer_urls)}) has no host in the inventory, and is "
            "left behind: stop it there"
            for member in listed
            if steps and member.id not in present
        ]
        self.warnings += [
            f"{desired.host} has {desired.service}-proxy.service of another tool, which stays"
            for desired in self.desired
            if steps and self.observed[desired.host].files.unmanaged_proxy
        ]
        turn = Turn(steps, "the cluster is taken down for good")
        return self._build_plan(DESTROY if steps else "nothing", (turn,) if steps else ())

    def _refuse_several_clusters(self, *, serving: bool = False) -> None:
        """Two inventories may have a cluster of this name. What a restore has left of a cluster belongs to it."""
        former = {identifier for observed in self.observed.values() for identifier in observed.data.former_ids}
        self._leave_other_clusters(
            desired
            for desired in self.desired
            for data in [self.observed[desired.host].data]
            if data.initialised and not data.unused and data.cluster_id not in former
            if self._healthy(desired.host) or not serving
        )

    def _remains(self, desired: Desired) -> str:
        """What becomes of a host's server and data; empty if it has neither."""
        observed = self.observed[desired.host]
        if observed.data.initialised:
            done = "deleted" if self.options.delete_data else "moved aside"
            return f"its data in {observed.data.path} is {done}"
        if condition(observed) != "blank" or observed.process is not None or observed.files.proxy:
            return "has no data"
        return ""
