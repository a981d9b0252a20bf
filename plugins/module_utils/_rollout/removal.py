# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove a server from its host, unless its data has changed since the plan was made."""

from __future__ import annotations

import dataclasses
import functools
import os
import typing as t

from .._backup.schedule import Schedule
from .._backup.unrequested import UnrequestedSnapshots
from .._core.errors import Refused, refusals_as_failures
from .._core.model import ObservedData, RunCommand, dataclass_from_mapping, decode
from .._core.moved_data import MovedData
from .._core.unrequested_snapshots import SnapshotOwner
from .._data_directory import datadir
from .._data_directory.moved_data import delete_moved_data
from .._deployment.move_history import remove_unneeded_record
from .._instance.instance import Instance, decommission, find_data_directories, stop
from .._machine.mounts import is_below
from .._machine.service_user import Owner
from .context import Context, UpdateResult


@dataclasses.dataclass(frozen=True)
class RemovalRequest:
    """The options of the module ``server`` for ``state=absent``.

    ``member_id``, ``last_index`` and ``unused`` describe the data as the plan has seen it.

    :ivar snapshots: the snapshots to delete with the data. Only the plan that destroys a cluster names any.
    :ivar moved_data: the moved data to delete too. Unless it is ``None``, all other moved data stays.
    :ivar only_moved_data: whether the plan has seen no server, so that nothing else may be removed.
    """

    member_id: str = ""
    last_index: int | None = None
    unused: bool = False
    keep_certificates: bool = False
    delete_data: bool = False
    snapshots: UnrequestedSnapshots | None = None
    moved_data: tuple[MovedData, ...] | None = None
    only_moved_data: bool = False

    @classmethod
    def from_options(cls, options: t.Mapping[str, t.Any]) -> RemovalRequest:
        """Build a request from the options of the module ``server``."""
        internal = options["internal"]
        request = dataclass_from_mapping(cls, options, only_moved_data=bool(internal.get("only_moved_data")))
        if "moved_data" in internal:
            moved_data = tuple(decode(MovedData, moved) for moved in internal["moved_data"])
            request = dataclasses.replace(request, moved_data=moved_data)
        planned = internal.get("snapshots")
        if not planned:
            return request
        directory = os.path.expanduser(os.path.expandvars(planned["directory"]))  # like an option of the type ``path``
        owners = [decode(SnapshotOwner, owner) for owner in planned["owners"]]
        return dataclasses.replace(request, snapshots=UnrequestedSnapshots(directory, owners, options["owner"]))


def remove_server(
    context: Context, instance: Instance, request: RemovalRequest, run: RunCommand, *, check_mode: bool
) -> UpdateResult:
    """Remove the backup schedule and the server, and move the server's data aside or delete it.

    :raises Refused: the data has changed since the plan was made, or a directory belongs to another user. Nothing has
        been changed in that case.
    """
    delete_moved_data(request.moved_data or (), check_mode=True)  # refuses before any change
    if request.only_moved_data:
        actions = _delete_verified_moved_data(request, check_mode=check_mode)
        if not check_mode:
            remove_unneeded_record(instance.config_dir)
        return UpdateResult(actions=actions)
    process, written = context.observe(context.service.observed().main_pid), context.files.observed().environment
    data = context.data(*find_data_directories(instance, context.service, written, process))
    has_grown = request.last_index is not None and (data.last_index or 0) > request.last_index
    if not data.initialised and request.member_id:  # the data may have been moved to data_dir by hand
        moved = context.data(instance.data_dir, None)
        data = moved if moved.member_id == request.member_id else data
    if has_grown or _is_other_data(request, data):
        raise Refused(
            f"{data.path} has been written to since the plan was made. Nothing was changed.", remedy="Run again."
        )
    directories = _directories_to_remove(data, instance.data_dir)
    if written is not None:
        _check_directory_owners(directories, instance.data_dir, context.owner)
    if request.snapshots is not None:
        request.snapshots.verify_change_is_possible()
    actions = Schedule(instance.service, instance.config_dir, run).remove(check_mode=check_mode)
    if request.snapshots is not None:
        # The snapshots go before the data, which tells a repeated run whose snapshots they are.
        actions += [] if check_mode else stop(context.service, check_mode=False)
        actions += request.snapshots.delete_all(check_mode=check_mode)
    actions += _delete_verified_moved_data(request, check_mode=check_mode)
    delete = functools.partial(datadir.delete, keeps_moved=request.moved_data is not None)
    actions += decommission(
        context.service,
        context.files,
        directories,
        context.move_aside,
        check_mode=check_mode,
        keep_certificates=request.keep_certificates,
        delete=delete if request.delete_data else None,
    )
    if not check_mode:
        remove_unneeded_record(instance.config_dir)
    # A host that keeps its certificates gets a new server, which starts the dependents again.
    if context.dependents is not None and not (check_mode or request.keep_certificates):
        context.dependents.forget()
    return UpdateResult(actions=actions, member_id=data.member_id)


def _delete_verified_moved_data(request: RemovalRequest, *, check_mode: bool) -> list[str]:
    with refusals_as_failures(lambda: not check_mode):
        return delete_moved_data(request.moved_data or (), check_mode=check_mode)


def _is_other_data(request: RemovalRequest, data: ObservedData) -> bool:
    """Return whether the data belongs to another member than planned, or has been used although it was unused."""
    is_replaced = bool(request.member_id and data.member_id) and data.member_id != request.member_id
    return is_replaced or (request.unused and data.initialised and not data.unused)


def _directories_to_remove(data: ObservedData, data_dir: str) -> list[str]:
    """Return the directories with the member's data. Data in a subdirectory of ``data_dir`` selects all of it."""
    is_inside = data.path.startswith(data_dir.rstrip("/") + "/")
    directories = [data_dir if is_inside else data.path] if data.state not in ("absent", "empty") else []
    return [*directories, data.wal_path] if data.initialised and not data.places.has_default_wal else directories


def _check_directory_owners(directories: t.Iterable[str], data_dir: str, owner: Owner) -> None:
    """Check that each of ``directories`` that is outside ``data_dir`` belongs to the service user.

    The paths come from the environment of the server's process, which a compromised server can change.

    :raises Refused: a directory belongs to another user.
    """
    for directory in directories:
        is_configured = is_below(os.path.normpath(directory), os.path.normpath(data_dir))
        if is_configured or owner.unprivileged or not os.path.exists(directory):
            continue
        user = Owner.of(os.stat(directory)).user
        if user != owner.user:
            raise Refused(
                f"The server's settings refer to the directory {directory}, which belongs to {user}, not to "
                f"{owner.user}. Nothing was changed.",
                remedy=f"If it is the member's directory, change its owner to {owner.user}. Otherwise, stop the "
                "server first.",
            )
