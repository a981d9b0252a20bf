# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify that a restored cluster accepts writes, and that its members have the same data (``state=verified``)."""

from __future__ import annotations

import time
import typing as t

from ..._client.client import Client
from ..._core.errors import ClientError, DataError, NotFound, PermissionDenied, Refused, Unauthenticated, Unavailable
from ..._core.model import Clock
from ..._machine.waiting import Waiting
from ..snapshot.verification import MAX_STALL_SECONDS

_VERIFY_TIMEOUT_SECONDS = 60.0


KEY = b"/quorum.etcd/restored"
_MAX_COMPARED_BYTES = 256 << 20  # the hashes of larger databases are not compared after a restore
_RETRY_SECONDS = 0.05


def verify_restored_cluster(clients: t.Sequence[Client]) -> list[str]:
    """Run ``verify_cluster``, and explain a rejected login.

    :raises Refused: the restored cluster rejects the login, because the users were restored too.
    """
    try:
        return verify_cluster(clients, time, _VERIFY_TIMEOUT_SECONDS)
    except (PermissionDenied, Unauthenticated) as error:
        raise Refused(
            f"The data is restored, including the users and passwords from the backup: {error.message}",
            remedy="Run quorum.etcd.site with the password from the time of the backup in etcd_auth_password, and "
            "the current password in etcd_auth_new_password. If you no longer have the previous password, see "
            '"The backup has another root password" in docs/guides/restore.md.',
        ) from error


def verify_cluster(clients: t.Sequence[Client], clock: Clock, limit: float) -> list[str]:
    """Check a restored cluster, and return the actions.

    Stale alarms are disarmed, and a test key is written. The members, which each have one client, are then compared for
    at most ``limit`` seconds. A database above ``_MAX_COMPARED_BYTES`` is not compared, because hashing would block the
    members for up to minutes. All members have restored the same file, whose checksum was verified.

    :raises ClientError: the cluster does not accept writes.
    :raises DataError: the members have different data.
    """
    done = []
    first = clients[0]
    member_ids = {member.id for member in first.members()}
    for alarm in first.alarms():
        if alarm.member_id not in member_ids:
            first.disarm(alarm)
            done.append(f"disarm {alarm.kind} of the former member {alarm.member_id}")
    revision = first.put(KEY, str(int(clock.time())).encode())
    if first.get(KEY) is None:
        raise Unavailable("The restored cluster does not return what was written.", endpoint=first.endpoint)
    first.delete(KEY)
    large = first.status().db_size > _MAX_COMPARED_BYTES
    hashes = {} if large else _collect_hashes(clients, revision, clock, limit)
    if len(set(hashes.values())) > 1:
        raise DataError(f"The restored members have different data: {hashes}.", remedy="Restore again.")
    if len(hashes) < len(clients):
        return [*done, "write and read a key"]
    return [*done, f"write and read a key; {len(hashes)} members have the same data"]


def _collect_hashes(
    clients: t.Sequence[Client], revision: int, clock: Clock, limit: float
) -> dict[str, tuple[int, int]]:
    """Return the hash at ``revision`` and the compacted revision by endpoint, asking one member at a time.

    A member accepts no writes while it computes the hash. The remaining members are therefore skipped once a member has
    taken more than ``MAX_STALL_SECONDS``, or after ``limit`` seconds in total.
    """
    hashes: dict[str, tuple[int, int]] = {}
    waiting = Waiting("the hashes of the members", clock.monotonic(), limit)
    for client in clients:
        while client.endpoint not in hashes:
            began = clock.monotonic()
            if waiting.is_over(began):
                return hashes
            try:
                hashes[client.endpoint] = client.hash_kv(revision, timeout=waiting.seconds_left(began) + 1)
            except NotFound:  # the gateway has no HashKV before etcd 3.5.10
                return hashes
            except ClientError:
                clock.sleep(_RETRY_SECONDS)
        if clock.monotonic() - began > MAX_STALL_SECONDS:
            return hashes
    return hashes
