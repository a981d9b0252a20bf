# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the new data of a member next to its current data (``state=prepared``)."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ..._core.errors import InvalidInput
from ..._core.model import FenceRecord, RunCommand, ServerAtLeftBehindAddress, Space, encode
from ..._machine.service_user import Owner
from ..snapshot.database import measure_database
from .base_snapshot import stage_base_snapshot
from .find_binaries import find_binaries
from .leases import verify_leases_have_ended
from .left_behind_members import complete_record, read_listed_members, verify_members_do_not_serve
from .login import REJECTED_LOGIN_WARNING, read_user_names, rejects_login
from .provided_files import ProvidedHistory, history_path, read_history, remove_kept_snapshot
from .request import RestoreRequest, Result
from .staging import (
    NewMember,
    discard_staged_data,
    stage_restored_data,
    staged_snapshot_path,
    verify_quota,
    verify_space,
)

AskMembers = t.Callable[[FenceRecord, t.Mapping[str, str]], t.Iterable[ServerAtLeftBehindAddress]]


def prepare_data(
    request: RestoreRequest, run: RunCommand, ask_members: AskMembers = lambda _record, _settings: ()
) -> Result:
    """Restore the snapshot into the staging directory, and return the module's result.

    In check mode or after a failure, the staging directory is removed again.

    :param ask_members: returns what answers at the addresses in a record, given the server's peer TLS settings.
    :raises QuorumError: an option is missing, the snapshot is damaged or exceeds the quota, the disk is too full, or
        members in the snapshot serve.
    """
    data_dir, places = request.data_dir, request.places
    if not request.keep:
        remove_kept_snapshot(data_dir)  # a killed run may have left the snapshot behind
    kept = staged_snapshot_path(data_dir)
    is_kept = request.keep and (os.path.lexists(kept) or not request.snapshot)
    snapshot = kept if is_kept else request.snapshot
    history = read_history(history_path(kept) if is_kept else request.former_ids_file)
    owner = _ensure_owner(request, run)
    programs = find_binaries(request, run)
    result: Result = {"changed": True, "actions": [f"prepare the new data of {request.name}"]}
    if request.size is not None:
        verify_space(data_dir, request.size)
        return result
    # In check mode, state=provided builds no snapshot if the binaries are not installed yet.
    if programs is None or (request.check_mode and is_kept and not os.path.exists(snapshot)):
        return result
    member = _describe_member(request, history)
    try:
        verify_quota(Space(measure_database(snapshot), request.quota))
        if request.end_leases:
            verify_leases_have_ended(snapshot)
        if request.succession is not None:
            members = history.members or read_listed_members(snapshot)
            completed = complete_record(request.succession, members, member.former_ids)
            if request.succession.asks_members:
                servers = ask_members(completed.in_snapshot, request.succession.peer_settings)
                verify_members_do_not_serve(completed.others, servers, completed.record.former_ids)
            member = dataclasses.replace(member, record=completed.record)
            key = "lost_members" if completed.records_others else "other_members"
            result[key] = list(map(encode, completed.others))
            result["replaces_cluster"] = completed.replaces_cluster
        content = stage_restored_data(programs, snapshot, member, places, owner, rehearse=request.rehearse)
        if request.rehearse:
            result.update(_describe_users(snapshot, request))
        if not request.check_mode:
            stage_base_snapshot(programs, request.config_dir, places, member)
    except BaseException:
        discard_staged_data(places)
        raise
    finally:
        remove_kept_snapshot(data_dir)
    if request.check_mode:
        discard_staged_data(places)
    return result if content is None else {**result, "revision": content.revision}


def _describe_users(snapshot: str, request: RestoreRequest) -> Result:
    """Return the fields of the module's result about the snapshot's users."""
    result: Result = {"users": read_user_names(snapshot)}
    if rejects_login(snapshot, request):
        result.update(rejects_login=True, warnings=[REJECTED_LOGIN_WARNING])
    return result


def _ensure_owner(request: RestoreRequest, run: RunCommand) -> Owner:
    """Return the owner of the new data. A missing user is created, or in check mode replaced by the current user."""
    if request.owner.is_missing():
        if request.check_mode:
            return Owner.current()
        request.owner.create(run, home=request.data_dir)
    return request.owner


def _describe_member(request: RestoreRequest, history: ProvidedHistory) -> NewMember:
    """Return the requested member, with the previous cluster IDs and the branches that came with the snapshot.

    :raises InvalidInput: the request does not describe the new cluster.
    """
    if not request.initial_cluster or not request.token:
        raise InvalidInput("state=prepared requires initial_cluster and token.", remedy="Set both for all members.")
    return NewMember(
        name=request.name,
        peer_urls=request.peer_urls,
        initial_cluster=request.initial_cluster,
        token=request.token,
        bump=request.bump,
        former_ids=(*request.former_ids, *history.former_ids),
        former_end=request.former_end,
        branches=(*request.branches, *history.branches),
    )
