# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert the options of a step to plain data and back.

The plain form has the names of the module's options, so it serves both for the plan in Ansible's variables and for the
call of the module. An empty ``copy_to`` or ``former_ids_file`` stands for a file that is transferred, and whose path on
the host is only known during the call.
"""

from __future__ import annotations

import functools
import typing as t

from ...module_utils._core.lineage import Restore, WantedCluster
from ...module_utils._core.model import decode, encode
from .._planner.plan import BACKUP, DEFRAGMENT, DESTROY, RESTORE, RESTORE_KEYS, SWITCHOVER, USAGE
from .._planner.step_options import (
    ArchivedMoment,
    BackupDestination,
    BackupOptions,
    DefragmentOptions,
    DestroyOptions,
    KeptSnapshot,
    KeySource,
    PreparedSnapshot,
    PrepareOptions,
    ProvideOptions,
    RestoreKeysOptions,
    RestoreOptions,
    SnapshotOnController,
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

Data = t.Mapping[str, t.Any]

# The option of the module ``restore`` that receives the place of each kind of source.
_PLACE_OPTIONS = {"file": "snapshot", "convert": "snapshot", "data": "backups", "moment": "backups"}


def encode_options(options: StepOptions) -> dict[str, t.Any]:
    """Return the options of a step as the options of its module."""
    if options is None or isinstance(options, (VerifyOptions, StopOptions)):
        return {}
    if isinstance(options, BackupOptions):
        return _encode_backup(options)
    if isinstance(options, ProvideOptions):
        return _encode_provide(options)
    if isinstance(options, PrepareOptions):
        return _encode_prepare(options)
    if isinstance(options, RestoreKeysOptions):
        return _encode_restore_keys(options)
    if isinstance(options, StartWithoutWaiting):
        return {"phase": "start"}
    # The fields of the remaining types are named like the options of their modules.
    if isinstance(options, (SwitchoverOptions, DestroyOptions, StartAfterReconnecting)):
        return encode(options)
    return _encode_fields_with_values(options)


def decode_options(action: str, data: Data) -> StepOptions:
    """Return the options of a step with this action, from the result of ``encode_options``."""
    decoders: dict[str, t.Callable[[Data], StepOptions]] = {
        BACKUP: _decode_backup,
        "provide": _decode_provide,
        "prepare": _decode_prepare,
        RESTORE: functools.partial(decode, RestoreOptions),
        "verify": functools.partial(decode, VerifyOptions),
        RESTORE_KEYS: _decode_restore_keys,
        DEFRAGMENT: functools.partial(decode, DefragmentOptions),
        USAGE: functools.partial(decode, UsageOptions),
        SWITCHOVER: functools.partial(decode, SwitchoverOptions),
        "stop": functools.partial(decode, StopOptions),
        DESTROY: functools.partial(decode, DestroyOptions),
        "start": _decode_start,
    }
    return decoders[action](data) if action in decoders else None


def _encode_fields_with_values(options: RestoreOptions | DefragmentOptions | UsageOptions) -> dict[str, t.Any]:
    """Return the fields that are neither empty nor false."""
    return {name: value for name, value in encode(options).items() if value}


def _encode_backup(options: BackupOptions) -> dict[str, t.Any]:
    """Return the options for the module ``snapshot``."""
    destination = options.destination
    if destination is None:
        return {}
    return {"config_dir": destination.config_dir, "path": destination.directory, "cluster": destination.cluster}


def _decode_backup(data: Data) -> BackupOptions:
    """Reverse ``_encode_backup``."""
    return BackupOptions(BackupDestination(data["path"], data["config_dir"], data["cluster"]) if data else None)


def _encode_provide(options: ProvideOptions) -> dict[str, t.Any]:
    """Return the options for the state ``provided`` of the module ``restore``."""
    data: dict[str, t.Any] = {"source": options.kind, "keep": options.keep}
    if options.kind in _PLACE_OPTIONS:
        data[_PLACE_OPTIONS[options.kind]] = options.place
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


def _decode_provide(data: Data) -> ProvideOptions:
    """Reverse ``_encode_provide``."""
    kind = data["source"]
    return ProvideOptions(
        kind,
        place=data[_PLACE_OPTIONS[kind]] if kind in _PLACE_OPTIONS else "",
        wal_place=data.get("surviving_wal", ""),
        keep=data["keep"],
        download="copy_to" in data,
        allow_data_loss=data.get("allow_data_loss", False),
        skip_entries=tuple(data.get("skip_entries", ())),
        wanted=decode(WantedCluster, data["identity"]) if "identity" in data else None,
        moment=data.get("moment", 0.0),
        complete=data.get("complete", False),
        restore=decode(Restore, data["restore"]) if "restore" in data else None,
    )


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
    }
    if options.has_history_file:
        data["former_ids_file"] = ""
    if isinstance(options.snapshot, SnapshotOnHost):
        data["snapshot"] = options.snapshot.path
    elif isinstance(options.snapshot, KeptSnapshot):
        data["keep"] = True
    elif isinstance(options.snapshot, SnapshotSize):
        data["size"] = options.snapshot.size_bytes
    return data


def _decode_prepare(data: Data) -> PrepareOptions:
    """Reverse ``_encode_prepare``."""
    snapshot: PreparedSnapshot
    if "snapshot" in data:
        snapshot = SnapshotOnHost(data["snapshot"])
    elif "keep" in data:
        snapshot = KeptSnapshot()
    elif "size" in data:
        snapshot = SnapshotSize(data["size"])
    else:
        snapshot = SnapshotOnController()
    term, index = data["former_end"]
    return PrepareOptions(
        snapshot,
        name=data["name"],
        peer_urls=tuple(data["peer_urls"]),
        rehearse=data["rehearse"],
        quota_bytes=data["quota"],
        initial_cluster=data["initial_cluster"],
        token=data["token"],
        revision_bump=data["bump"],
        former_ids=tuple(data["former_ids"]),
        branches=tuple(data["branches"]),
        former_end=(term, index),
        has_history_file="former_ids_file" in data,
    )


def _encode_restore_keys(options: RestoreKeysOptions) -> dict[str, t.Any]:
    """Return the options for the module ``restore_keys``. ``provide`` is for an earlier call of ``restore``."""
    data: dict[str, t.Any] = {
        "prefixes": list(options.prefixes),
        "overwrite": options.overwrite,
        "delete": options.delete,
    }
    source = options.source
    if isinstance(source, SnapshotOnHost):
        data["snapshot"] = source.path
    elif isinstance(source, ArchivedMoment):
        data.update(moment=str(source.moment), path=source.directory, cluster=source.cluster)
    elif isinstance(source, ProvideOptions):
        data["provide"] = _encode_provide(source)
    return data


def _decode_restore_keys(data: Data) -> RestoreKeysOptions:
    """Reverse ``_encode_restore_keys``."""
    source: KeySource
    if "snapshot" in data:
        source = SnapshotOnHost(data["snapshot"])
    elif "moment" in data:
        source = ArchivedMoment(float(data["moment"]), data["path"], data["cluster"])
    elif "provide" in data:
        source = _decode_provide(data["provide"])
    else:
        source = SnapshotOnController()
    return RestoreKeysOptions(source, tuple(data["prefixes"]), overwrite=data["overwrite"], delete=data["delete"])


def _decode_start(data: Data) -> StartWithoutWaiting | StartAfterReconnecting | None:
    """Return the options of a ``start`` step, which usually has none."""
    if "peer_urls" in data:
        return decode(StartAfterReconnecting, data)
    return StartWithoutWaiting() if "phase" in data else None
