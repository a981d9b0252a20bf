# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert the options of a step to the options of its module.

An empty ``copy_to`` or ``former_ids_file`` stands for a file that is transferred, and whose path on the host is only
known during the call.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import encode
from .._planner.step_options import (
    ArchivedMoment,
    BackupDestination,
    BackupOptions,
    DefragmentOptions,
    DestroyOptions,
    KeptSnapshot,
    PrepareOptions,
    ProvideOptions,
    RestoreKeysOptions,
    RestoreOptions,
    RetentionOptions,
    SnapshotOnHost,
    SnapshotSize,
    StartAfterReconnecting,
    StartWithoutWaiting,
    StepOptions,
    StopOptions,
    SwitchoverOptions,
    UsageOptions,
    VerifyOptions,
)

# The option of the module ``restore`` that receives the place of each kind of source.
_PLACE_OPTIONS = {"file": "snapshot", "convert": "snapshot", "data": "backups", "moment": "backups"}


def to_module_options(options: StepOptions) -> dict[str, t.Any]:  # noqa: PLR0911 - one for each type
    """Return the options of a step as the options of its module."""
    match options:
        case None | VerifyOptions() | StopOptions():
            return {}
        case BackupOptions():
            return _encode_backup(options)
        case RetentionOptions():
            return _encode_retention(options)
        case DestroyOptions():
            return _encode_destroy(options)
        case ProvideOptions():
            return _encode_provide(options)
        case PrepareOptions():
            return _encode_prepare(options)
        case RestoreKeysOptions():
            return _encode_restore_keys(options)
        case StartWithoutWaiting():
            return {"phase": "start"}
        case RestoreOptions(stop_after=peer_urls):
            return {"stop_after": list(peer_urls)} if peer_urls else {}
        # The fields of the remaining types are named like the options of their modules.
        case SwitchoverOptions() | StartAfterReconnecting():
            return encode(options)
        case DefragmentOptions() | UsageOptions():
            return _encode_fields_with_values(options)


def _encode_fields_with_values(options: DefragmentOptions | UsageOptions) -> dict[str, t.Any]:
    """Return the fields that are neither empty nor false."""
    return {name: value for name, value in encode(options).items() if value}


def _encode_backup(options: BackupOptions) -> dict[str, t.Any]:
    """Return the options for the module ``snapshot``."""
    destination = options.destination
    if destination is None:
        return {}
    internal = {"internal": {"origin": encode(options.origin)}} if options.origin.kind else {}
    return {**_encode_destination(destination), **internal}


def _encode_destination(destination: BackupDestination) -> dict[str, t.Any]:
    return {"config_dir": destination.config_dir, "path": destination.directory, "cluster": destination.cluster}


def _encode_retention(options: RetentionOptions) -> dict[str, t.Any]:
    """Return the options for the module ``snapshot_retention``."""
    fields = {name: value for name, value in encode(options).items() if name != "place"}
    return {**_encode_destination(options.place), **fields}


def _encode_destroy(options: DestroyOptions) -> dict[str, t.Any]:
    """Return the options for the state ``absent`` of the module ``server``."""
    if not options.delete_data:
        return {"delete_data": False}
    internal: dict[str, t.Any] = {
        "moved_data": list(map(encode, options.moved_data)),
        "only_moved_data": options.only_moved_data,
    }
    if options.snapshot_owners:
        internal["snapshots"] = {"directory": options.backup_dir, "owners": list(map(encode, options.snapshot_owners))}
    return {"delete_data": True, "internal": internal}


def _encode_provide(options: ProvideOptions) -> dict[str, t.Any]:
    """Return the options for the state ``provided`` of the module ``restore``."""
    data: dict[str, t.Any] = {"source": options.kind, "keep": options.keep}
    if options.kind in _PLACE_OPTIONS:
        data[_PLACE_OPTIONS[options.kind]] = options.place
    if options.kind == "convert":
        data["discard"] = True  # the host has no space reserved for the upload next to two copies
    if options.end_leases:
        data["end_leases"] = True
    if options.wal_place:
        data["surviving_wal"] = options.wal_place
    if options.download:
        data["copy_to"] = ""
    if options.allow_data_loss:
        data["allow_data_loss"] = True
    if options.skip_entries:
        data["skip_entries"] = list(options.skip_entries)
    if options.wanted is not None:
        # A WAL archive is only searched by cluster ID.
        data["identity"] = encode(options.wanted) if options.kind == "restic" else {"ids": list(options.wanted.ids)}
    if options.moment:
        data["moment"] = options.moment
    if options.complete:
        data["complete"] = True
    if options.restore is not None:
        data["restore"] = encode(options.restore)
    return data


def _encode_prepare(options: PrepareOptions) -> dict[str, t.Any]:
    """Return the options for the state ``prepared`` of the module ``restore``."""
    data: dict[str, t.Any] = {
        "name": options.name,
        "peer_urls": list(options.peer_urls),
        "rehearse": options.rehearse,
        "quota": options.quota_bytes,
        "initial_cluster": options.initial_cluster,
        "token": options.token,
        "bump": options.revision_bump,
        "former_ids": list(options.former_ids),
        "branches": list(options.branches),
        "former_end": list(options.former_end),
        "succession": encode(options.succession),
    }
    if options.has_history_file:
        data["former_ids_file"] = ""
    if options.end_leases:
        data["end_leases"] = True
    match options.snapshot:
        case SnapshotOnHost(path=path):
            data["snapshot"] = path
        case KeptSnapshot(original=original):
            data.update({"keep": True, "snapshot": original} if original else {"keep": True})
        case SnapshotSize(size_bytes=size_bytes):
            data["size"] = size_bytes
    return data


def _encode_restore_keys(options: RestoreKeysOptions) -> dict[str, t.Any]:
    """Return the options for the module ``restore_keys``."""
    data: dict[str, t.Any] = {
        "prefixes": list(options.prefixes),
        "overwrite": options.overwrite,
        "delete": options.delete,
        "expired": options.expired,
    }
    match options.source:
        case SnapshotOnHost(path=path):
            data["snapshot"] = path
        case ArchivedMoment(moment=moment, directory=directory, cluster=cluster):
            data.update(moment=str(moment), path=directory, cluster=cluster)
    return data
