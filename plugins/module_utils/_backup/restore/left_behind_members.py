# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read which members a cluster had before its restore, and where their machines are."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from ..._client.name_lookup import look_up
from ..._cluster.quorum import cluster_id
from ..._core.address import is_loopback, parse_ip, url_host
from ..._core.branches import CLUSTER_ID
from ..._core.errors import Refused
from ..._core.left_behind_members import (
    LeftBehindMember,
    Succession,
    combine_records,
    narrow_record,
    select_left_behind,
    without_fencing,
)
from ..._core.lineage import continues_any_cluster
from ..._core.model import FenceRecord, ObservedData, ServerAtLeftBehindAddress, StoredMember
from ..._data_directory.bolt import READ_ERRORS
from ..._data_directory.datadir import read_database_members
from ..._data_directory.fence_record import PEER_URL
from ..._machine.waiting import map_in_parallel


class CompletedRecord(t.NamedTuple):
    """The record for a restored member.

    :ivar replaces_cluster: whether the restore replaces any cluster, even if no member is left behind.
    :ivar others: the members in the snapshot that are not in the restored cluster.
    :ivar records_others: whether the record includes ``others``, because the restore replaces their cluster.
    :ivar in_snapshot: a record of only ``others``.
    """

    record: FenceRecord
    replaces_cluster: bool
    others: t.Sequence[LeftBehindMember] = ()
    records_others: bool = False
    in_snapshot: FenceRecord = FenceRecord()


def read_surviving_members(data: ObservedData) -> tuple[StoredMember, ...]:
    """Return the members that a member's data lists. If the database is damaged, the WAL names them by their IDs."""
    in_wal = {member_id: StoredMember(member_id, urls[0]) for member_id, urls in data.peer_urls.items() if urls}
    return _with_ip_addresses((read_listed_members(data.places.database) or in_wal).values())


def complete_record(
    succession: Succession, members: t.Mapping[str, StoredMember], former_ids: t.Sequence[str]
) -> CompletedRecord:
    """Add the previous cluster IDs to the planned record, and the backup's members if the plan lacks them."""
    record = combine_records([succession.record, FenceRecord(former_ids=tuple(former_ids))])
    if not succession.reads_snapshot:
        return CompletedRecord(record, succession.replaces_any_cluster())
    # A snapshot that was recovered from a data directory lists only its temporary server.
    remote = _with_ip_addresses(member for member in members.values() if not is_loopback(url_host(member.url)))
    previous = without_fencing(succession.record_members(remote))
    others = select_left_behind(previous, succession.names, succession.taken)
    replaces_cluster = succession.replaces_any_cluster(previous)
    if not others or not succession.replaces(previous):
        return CompletedRecord(record, replaces_cluster, others, in_snapshot=narrow_record(previous, others))
    if not former_ids:
        # A bare snapshot lacks the cluster ID, which etcd has derived from the cluster's first members.
        previous = dataclasses.replace(previous, former_ids=(cluster_id(members),))
    record = combine_records([narrow_record(previous, others), record])
    return CompletedRecord(
        record, replaces_cluster, others, records_others=True, in_snapshot=narrow_record(previous, others)
    )


def verify_members_do_not_serve(
    members: t.Iterable[LeftBehindMember], servers: t.Iterable[ServerAtLeftBehindAddress], former_ids: t.Collection[str]
) -> None:
    """Raise ``Refused`` if any of the members serves under a previous ID of the cluster, or under a later ID."""
    serving_addresses = {
        server.address
        for server in servers
        if server.has_quorum is not False and continues_any_cluster(former_ids, server.cluster_id)
    }
    serving = ", ".join(str(member) for member in members if member.address in serving_addresses)
    if serving:
        raise Refused(
            f"Members that the restore leaves out serve clients now: {serving}. Their writes would be lost.",
            code="data-would-be-lost",
            remedy="To keep that cluster, put its members into the inventory, and run quorum.etcd.site. For a drill, "
            "add -e etcd_restore_as=copy. To replace the cluster anyway, add -e etcd_allow_data_loss=true.",
        )


def read_listed_members(path: str) -> dict[str, StoredMember]:
    """Return the members in a database by their IDs, or nothing if the database cannot be read."""
    with contextlib.suppress(OSError, KeyError, *READ_ERRORS):
        return {
            member_id: StoredMember(entry.get("name") or member_id, entry["peerURLs"][0])
            for member_id, entry in read_database_members(path).items()
            if CLUSTER_ID.fullmatch(member_id)
        }
    return {}


def _with_ip_addresses(members: t.Iterable[StoredMember]) -> tuple[StoredMember, ...]:
    return tuple(map_in_parallel(_resolve, [member for member in members if PEER_URL.fullmatch(member.url)]))


def _resolve(member: StoredMember) -> StoredMember:
    host = url_host(member.url)
    if parse_ip(host) is not None:
        return member
    addresses = tuple(address for address in look_up(host).addresses if not is_loopback(address))
    return dataclasses.replace(member, ip_addresses=addresses)
