# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defragment one member while the cluster keeps its quorum without it, and disarm the NOSPACE alarm."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._client.access import identify_member, require_same_member
from .._client.cluster import most_telling_error, request_from_any
from .._client.transport import local_url
from .._cluster.lock import TTL_SECONDS
from .._core.defragmentation import is_worth_defragmenting
from .._core.errors import ClientError, InvalidInput, QuorumError, refusals_as_failures
from .._core.model import NOSPACE, Status, format_size
from .._machine.files import reporting_os_errors, require_free_space
from .._machine.locks import file_lock
from .._machine.pinned_paths import pinned_directory
from .context import CHECK_TIMEOUT_SECONDS, ClusterAccess, GateRequest, Servers, UpdateResult
from .gate import Gate

PAUSE_SECONDS = 0.5
_TIMEOUT_SECONDS = 3600.0  # a database of 8 GiB on a slow disk takes some minutes
_TEMPORARY_PREFIX = "db.tmp."


@dataclasses.dataclass(frozen=True)
class DefragmentRequest(GateRequest):
    """A request to defragment a member. ``name`` is ignored, and looked up in the member list.

    ``member_id`` is the owner of ``database``, which may answer at ``url`` or at any of the ``peers``. If the owner is
    unknown, the member at ``url`` is defragmented.

    The member is defragmented if its database has at least ``min_size`` bytes, of which at least ``min_free`` percent
    are free, or if NOSPACE is raised. ``database`` is the path of the database file on this host. If NOSPACE is raised,
    ``compact`` discards the history first, and ``disarm`` disarms the alarm afterwards.
    """

    database: str = ""
    min_size: int = 0
    min_free: int = 0
    compact: bool = False
    disarm: bool = False


def _is_full(status: Status) -> bool:
    """Return whether the status reports the NOSPACE alarm."""
    return any(NOSPACE in error for error in status.errors)


def defragment(access: ClusterAccess, request: DefragmentRequest, *, check_mode: bool) -> UpdateResult:
    """Defragment the member if necessary, and return the actions, which check mode only predicts.

    :raises InvalidInput: the database file does not exist, or its member is not among the endpoints.
    :raises Refused: the cluster would lose its quorum without the member, or the disk has no space for the copy.
        The history may have been discarded already, which the error's details then report.
    :raises ClientError: the member does not answer, or rejects a request.
    """
    request = _locate_member(access, request)
    result, servers = UpdateResult(), Servers(_keeping_url(access, request.url))
    client = servers.client(request.url)
    require_same_member(client, request.member_id)
    status = client.status()
    result.member_id = status.member_id
    full = _is_full(status)
    if request.compact and full:
        result.actions.append(f"discard the history up to revision {status.revision}")
        if not check_mode:
            client.compact(status.revision, timeout=_TIMEOUT_SECONDS)
    with _reporting_in_errors([] if check_mode else list(result.actions)):
        if result.changed and not check_mode:
            status = client.status()
        free = status.db_size - status.db_size_in_use
        if full or is_worth_defragmenting(
            status.db_size, free, min_size_bytes=request.min_size, min_free_percent=request.min_free
        ):
            _ensure_space_for_copy(request.database, status, check_mode=check_mode)
            name = _member_name(status.member_id, servers, request)
            result.actions.append(f"defragment {name} ({format_size(status.db_size)})")
            if not check_mode:
                _defragment_after_gate(access, dataclasses.replace(request, name=name), servers, result)
                after = client.status().db_size
                result.notes.append(f"{format_size(status.db_size)} before, {format_size(after)} now")
        if request.disarm and full:
            if check_mode:
                result.actions.append("disarm NOSPACE if every member has space")
            else:
                disarm_nospace(servers, request.url, result)
    return result


@contextlib.contextmanager
def _reporting_in_errors(completed_actions: list[str]) -> t.Iterator[None]:
    """Add the completed actions to an error, so that the run does not claim to have changed nothing."""
    try:
        with refusals_as_failures(lambda: bool(completed_actions)):
            yield
    except QuorumError as error:
        if completed_actions:
            error.details.update(changed=True, actions=completed_actions)
        raise


def _locate_member(access: ClusterAccess, request: DefragmentRequest) -> DefragmentRequest:
    """Return the request with the ``url`` and the ``member_id`` of the member to defragment."""
    if not request.member_id:
        return dataclasses.replace(request, member_id=identify_member(request.url, access.connect))
    endpoints = (request.url, *request.peers)
    failures: list[ClientError] = []
    for url in endpoints:
        try:
            if identify_member(url, access.connect) == request.member_id:
                return dataclasses.replace(request, url=url, peers=tuple(peer for peer in endpoints if peer != url))
        except ClientError as error:
            failures.append(error)
    if failures:
        raise most_telling_error(failures)
    raise InvalidInput(
        f"{request.database} belongs to the member {request.member_id}, which is not at {', '.join(endpoints)}.",
        remedy="Add the client URL of that member to endpoints, or correct data_dir.",
    )


def _keeping_url(access: ClusterAccess, url: str) -> ClusterAccess:
    """Keep the gate from replacing ``localhost`` in the URL by an address that the certificate may lack."""
    gate_url = local_url({"ETCD_LISTEN_CLIENT_URLS": url})
    return dataclasses.replace(access, connect=lambda other: access.connect(url if other == gate_url else other))


def _member_name(member_id: str, servers: Servers, request: DefragmentRequest) -> str:
    """Return a member's name from the member list, or its ID if the name is not available."""
    with contextlib.suppress(ClientError):
        members = servers.members(request.url, request.peers)
        return next((member.label for member in members if member.id == member_id), member_id)
    return member_id


def _defragment_after_gate(
    access: ClusterAccess, request: DefragmentRequest, servers: Servers, result: UpdateResult
) -> None:
    """Wait at the quorum gate, then defragment the member while renewing the cluster lock.

    ``result.member_id`` must identify the member.
    """
    gate = Gate(access, request, servers, result)
    with access.lock:
        gate.wait({"ETCD_LISTEN_CLIENT_URLS": request.url}, result.member_id)
        gate.confirm_lock()
        with contextlib.closing(access.connect(request.url)) as own, ThreadPoolExecutor(1) as pool:
            require_same_member(own, result.member_id)
            running = pool.submit(own.defragment, timeout=_TIMEOUT_SECONDS)
            while not running.done():
                access.lock.renew()
                access.clock.sleep(PAUSE_SECONDS if not running.done() else 0)
            running.result()


def _ensure_space_for_copy(database: str, status: Status, *, check_mode: bool) -> None:
    """Remove abandoned copies of the database, and check that the disk has 110 % of the size in use free.

    etcd writes a new copy next to the file ``database``. If the copy fills the disk, the server fails at one of its
    next writes.
    """
    directory = os.path.dirname(database)
    if not os.path.exists(database):
        raise InvalidInput(
            f"{database} does not exist.", remedy="Run this on the member's host, and set data_dir to its directory."
        )
    needed = status.db_size_in_use * 11 // 10 - _remove_abandoned_copies(directory, check_mode=check_mode)
    remedy = "Free space there."
    if _is_full(status):
        remedy += (
            " To accept writes again immediately, raise quota-backend-bytes in etcd_settings and run quorum.etcd.site."
        )
    require_free_space(directory, needed, "defragmenting", remedy=remedy)


def _remove_abandoned_copies(directory: str, *, check_mode: bool) -> int:
    """Delete the temporary databases of interrupted defragmentations, and return 0.

    In check mode, delete nothing, and return the bytes that would be freed. A locked copy is skipped: the server is
    still writing it, and would exit if the copy disappeared.
    """
    size = 0
    with reporting_os_errors(directory, "cleaned up"), pinned_directory(directory) as pinned:
        for name in os.listdir(pinned):
            path = os.path.join(pinned, name)
            if name.startswith(_TEMPORARY_PREFIX) and not os.path.islink(path):
                with contextlib.suppress(BlockingIOError), file_lock(path, limit=0):
                    if check_mode:
                        size += os.path.getsize(path)
                    else:
                        os.unlink(path)
    return size


def disarm_nospace(servers: Servers, url: str, result: UpdateResult) -> None:
    """Disarm NOSPACE if every voter that answers has space, verify that writes work, and add the action to ``result``.

    If another kind of alarm is raised too, or a voter is still full, only add a warning to ``result``. ``url`` is a
    voter's client URL. The test write is a lease that is revoked at once: every user may grant a lease, and it leaves
    no key or revision.

    :raises ClientError: the write failed, or this user may not disarm alarms.
    """
    client = servers.client(url)
    alarms = client.alarms()
    raised = [alarm for alarm in alarms if alarm.kind == NOSPACE]
    if not raised:
        return
    if len(raised) < len(alarms):
        result.warnings.append("NOSPACE was not disarmed because another kind of alarm is raised, too.")
        return
    own = client.status().member_id
    serving, full = [], []
    for member in client.members():
        urls = (url,) if member.id == own else member.client_urls
        for server in servers.usable_clients(() if member.is_learner else urls):
            with contextlib.suppress(ClientError):
                space = server.space(timeout=CHECK_TIMEOUT_SECONDS)
                serving.append(server)
                full += [] if space.has_room else [f"{member.label} ({space})"]
                break
    if full:
        result.warnings.append(
            f"etcd still rejects writes (NOSPACE): no space left at {', '.join(full)}. "
            "Raise quota-backend-bytes there, too."
        )
        return
    for alarm in raised:
        client.disarm(alarm)
    lease = request_from_any(serving, lambda server: server.lease_grant(TTL_SECONDS))
    with contextlib.suppress(ClientError):  # the lease expires anyway
        request_from_any(serving, lambda server: server.lease_revoke(lease))
    result.actions.append("disarm NOSPACE, writes are accepted again")
