# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the findings whose remedy a plan already carries out. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.backup_schedule import LOGIN_PASSWORD, LOGIN_USER, variable_difference
from ....module_utils._core.errors import Problem
from ....module_utils._core.left_behind_members import address_of
from ....module_utils._core.model import ObservedHost, PeerProblem, Space
from ....module_utils._core.settings.exposure import list_open_client_urls, list_open_peer_urls
from ....module_utils._core.settings.server_settings import ServerSettings
from ..._planner.finding_kinds import read_kinds
from ..._planner.left_behind_members import list_server_addresses
from ..._planner.pending_restore import find_unused_restores
from .fencing import find_peer_problem
from .previous_cluster import find_returned_members
from .releases import diagnose_releases

_START_CODES = ("server-start", "server-restart")
_LEAVING_CODES = ("member-remove", "server-remove")
# The plan has its own notes if the new directory is no better.
_REMEDIED_BY_A_MOVE = ("data-in-memory", "data-in-volume", "disk-space-low")


@dataclasses.dataclass(frozen=True)
class PlannedMember:
    """A host of the cluster. The fields after ``observed`` are from its plan, and are empty for an idle host."""

    host: str
    name: str
    observed: ObservedHost | None
    version: str = ""
    environment: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    record: t.Mapping[str, t.Any] | None = None  # an encoded FenceRecord


@dataclasses.dataclass(frozen=True)
class PlannedRemedies:
    """The hosts of one cluster, and the changes of its plan as ``encode_changes`` returns them.

    :ivar noted_findings: the findings that the plan has as notes, each with a host as its subject.
    """

    members: t.Sequence[PlannedMember] = ()
    changes: t.Sequence[t.Mapping[str, t.Any]] = ()
    noted_findings: t.Sequence[Problem] = ()

    def notes(self, found: Problem) -> bool:
        """Return whether the plan already shows a finding as a note."""
        hosts = [noted.subject for noted in self.noted_findings if noted.reason == found.reason]
        member = self._find_member(found.subject)  # unknown if the server has another name than in the inventory
        return bool(hosts) if member is None else member.host in hosts

    def covers(self, found: Problem) -> bool:
        """Return whether the plan does what a finding advises, or removes the member that the finding is about."""
        if found.code == "release-has-bugs":
            staying = [member.observed for member in self.members if member.observed and self._keeps_release(member)]
            return found not in diagnose_releases(found.subject, staying)
        if found.code == "open-to-anyone":
            return self._closes_all_ports()
        if found.code in ("previous-cluster-running", "restore-pending", "restore-replaced", "fencing-incomplete"):
            return self._covers_split_brain_risk(found)
        if found.code == "member-without-host":
            return self.removes(found.subject)
        if found.code == "database-nearly-full":
            return not any(map(self._stays_nearly_full, self.members))
        if codes := read_kinds()[found.code].cluster_changes:
            return any(change["code"] in codes for change in self.changes)
        member = self._find_member(found.subject)
        return member is not None and self._covers_member(found, member)

    def _covers_member(self, found: Problem, member: PlannedMember) -> bool:
        if found.code in ("host-unreachable", "member-data-differs"):
            return self.removes(member.name)
        if found.code == "member-crashing":  # a restart of a running server only resets the count
            return self._has_change(member, ("server-start", *_LEAVING_CODES))
        if found.code == "backup-login-rejected":
            return self._repairs_backup_login(member)
        if found.code in _REMEDIED_BY_A_MOVE:
            return bool(member.observed and member.observed.data.moves) and self._has_change(member, _START_CODES)
        return self._has_change(member, read_kinds()[found.code].member_changes)

    def removes(self, name: str) -> bool:
        """Return whether the plan removes the member with this name."""
        return self._has_member_change(name, _LEAVING_CODES)

    def _find_member(self, subject: str) -> PlannedMember | None:
        return next((member for member in self.members if subject in (member.name, member.host)), None)

    def _has_member_change(self, name: str, codes: t.Container[str]) -> bool:
        return any(change["code"] in codes and change["subject"] == f"member {name}" for change in self.changes)

    def _has_change(self, member: PlannedMember, codes: t.Container[str]) -> bool:
        return any(change["code"] in codes and member.host in change["hosts"] for change in self.changes)

    def _covers_split_brain_risk(self, found: Problem) -> bool:
        if found.code == "previous-cluster-running":
            return self._stops_all_returned_members()
        if found.code in ("restore-pending", "restore-replaced"):
            return self._ends_unused_restores()
        peer = find_peer_problem(found, (member.observed for member in self.members if member.observed))
        return peer is not None and self._repairs_peer(peer)

    def _stops_all_returned_members(self) -> bool:
        observed = [member.observed for member in self.members if member.observed]
        stopped = set(self._list_stopped_addresses())
        return stopped.issuperset(member.address for member in find_returned_members(observed))

    def _ends_unused_restores(self) -> bool:
        """Return whether the plan starts or decommissions all hosts that have the data of an unused restore."""
        observed = {member.host: member.observed for member in self.members if member.observed}
        unused = {host for restore in find_unused_restores(observed) for host in restore.hosts}
        codes = (*_START_CODES, *_LEAVING_CODES)
        return all(self._has_change(member, codes) for member in self.members if member.host in unused)

    def _repairs_peer(self, peer: PeerProblem) -> bool:
        """Return whether the plan replaces, removes or certifies a peer, or drops the peer from the record.

        Only its address identifies a left-behind member, because a new member may have its name.
        """
        if peer.is_listed:
            codes = ("member-add", "member-peer-url", "certificates", *_LEAVING_CODES)
            return self._has_member_change(peer.name, codes)
        return address_of(peer.url) in {*self._list_stopped_addresses(), *self._list_released_addresses()}

    def _list_stopped_addresses(self) -> t.Iterator[str]:
        """Yield the peer addresses of the servers that the plan removes, or replaces with new members."""
        for member in self.members:
            if member.observed and self._has_change(member, ("member-add", *_LEAVING_CODES)):
                yield from list_server_addresses(member.observed)

    def _list_released_addresses(self) -> t.Iterator[str]:
        """Yield the peer addresses that the plan gives to new members, or drops from the record."""
        for member in self.members:
            if self._has_change(member, ("member-add", "member-peer-url")):
                yield from map(address_of, ServerSettings(member.environment).peer_urls)
            if member.observed is not None and member.record is not None:
                recorded = set(map(address_of, member.observed.fence_record.members.values()))
                yield from recorded.difference(map(address_of, member.record["members"].values()))

    def _closes_all_ports(self) -> bool:
        """Return whether neither peers nor clients get in without a certificate or a login after the plan."""
        environments = [
            member.environment if self._has_change(member, _START_CODES) else member.observed.running
            for member in self.members
            if member.observed is not None
        ]
        has_closed_clients = len(environments) == len(self.members) and not any(
            map(list_open_client_urls, environments)
        )
        enables_authentication = any(change["code"] == "auth-enable" for change in self.changes)
        return (has_closed_clients or enables_authentication) and not any(map(list_open_peer_urls, environments))

    def _stays_nearly_full(self, member: PlannedMember) -> bool:
        space = member.observed.space if member.observed is not None else None
        if space is not None and self._has_change(member, _START_CODES):
            space = Space(space.size, int(member.environment.get("ETCD_QUOTA_BACKEND_BYTES") or 0))
        return space is not None and space.is_nearly_full

    def _repairs_backup_login(self, member: PlannedMember) -> bool:
        if self._has_change(member, ("backups-end",)) or any(each["code"] == "auth-disable" for each in self.changes):
            return True
        observed = member.observed
        if observed is None or observed.schedule is None or observed.local is None or observed.local.denied:
            return False
        login = map(variable_difference, (LOGIN_USER, LOGIN_PASSWORD))
        has_other_login = not set(login).isdisjoint(observed.schedule.differences or ())
        return has_other_login and self._has_change(member, ("backup-credentials",))

    def _keeps_release(self, member: PlannedMember) -> bool:
        has_planned_version = member.observed is not None and str(member.observed.version) == member.version
        return has_planned_version or not self._has_change(member, _START_CODES)
