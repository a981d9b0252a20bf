#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restore
short_description: Run one step of a cluster restore on one host
version_added: 0.1.0
description:
  - Carries out one step of restoring a cluster on one host. The steps must run in the right order across all hosts, or
    the members would have different data.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
  - quorum.etcd._instance
attributes:
  check_mode:
    support: full
    details:
      - V(provided) and V(prepared) also do their work in check mode, but V(prepared) then removes what it has created.
        Check mode is therefore a test restore.
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - Each restore creates a new cluster.
options:
  state:
    description:
      - V(listed) reports the clusters that have backups in the restic repository, and that have the name in O(cluster)
        or had members with the addresses in O(identity). It changes nothing and never fails.
      - V(provided) obtains a snapshot from O(source) and copies it to O(copy_to), from where Ansible fetches it.
      - V(prepared) creates the new data of the member in a staging directory next to its current data.
      - V(placed) stops the server, moves its data aside, and moves the new data into place. It does not start the
        server.
      - V(verified) writes and reads a key, and compares the data of all members at O(endpoints).
    type: str
    choices: [listed, provided, prepared, placed, verified]
    required: true
  source:
    description:
      - The source of the snapshot for O(state=provided).
      - V(file) uses the file in O(snapshot), and V(data) builds the snapshot from the surviving data of a member.
      - V(moment) builds it from the snapshots and the WAL archive in O(backups), and V(restic) from the backups in a
        restic repository.
      - V(convert) builds it from the backup in O(snapshot), which may be a database, a data directory or an archive.
    type: str
    choices: [file, data, moment, restic, convert]
    default: file
  snapshot:
    description: The path of the snapshot.
    type: path
  backups:
    description:
      - For O(source=moment), the directory that contains the snapshots and the WAL archive.
      - For O(source=data), the directory that contains the surviving data. Defaults to O(data_dir) in that case.
    type: path
  moment:
    description:
      - The point in time to restore, in seconds since the epoch. Defaults to the latest point that can be restored.
    type: float
  complete:
    description:
      - Whether the WAL archive must reach up to the current time. If V(true) and the archive ends more than a minute
        ago, the module fails and restores nothing.
    type: bool
    default: false
  allow_data_loss:
    description:
      - Whether O(source=data) may use damaged data that possibly lacks the last writes of the member.
    type: bool
    default: false
    version_added: 1.1.0
  copy_to:
    description:
      - The directory to which O(state=provided) copies the snapshot. It must belong to the user that Ansible connects
        as.
    type: path
  keep:
    description:
      - Whether O(state=provided) keeps the snapshot that it builds on the host, and O(state=prepared) uses that
        snapshot.
    type: bool
    default: false
    version_added: 1.1.0
  size:
    description:
      - The size of a snapshot in bytes. If set, O(state=prepared) only verifies that there is enough space for it.
    type: int
    version_added: 1.1.0
  quota:
    description:
      - The member's C(quota-backend-bytes). O(state=prepared) fails if the quota is too small for the snapshot.
    type: int
    default: 0
    version_added: 1.1.0
  cluster:
    description: The name of the cluster in the restic repository.
    type: str
  identity:
    description:
      - The C(ids), C(addresses) and C(members) by which O(state=provided) recognizes the backups of the cluster.
    type: dict
    default: {}
    version_added: 1.1.0
  former_ids:
    description:
      - The previous IDs of the cluster. O(state=prepared) records them in the new data, so that the restored cluster
        recognizes its earlier backups.
    type: list
    elements: str
    default: []
    version_added: 1.1.0
  former_end:
    description: The Raft term and index of the last WAL entry of the data that O(state=prepared) restores.
    type: list
    elements: int
    default: [0, 0]
    version_added: 1.1.0
  branches:
    description: The restores that lead to the new cluster. O(state=prepared) records them in the new data.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  restore:
    description:
      - The planned restore and the cluster that it overwrites, from which O(source=restic) works out the history of
        the new cluster.
    type: dict
    default: {}
    version_added: 1.2.0
  former_ids_file:
    description: A file with more previous IDs and branches. O(state=provided) writes this file if O(source=restic).
    type: path
    version_added: 1.1.0
  restic:
    description: The environment variables of the restic repository.
    type: dict
    default: {}
  release:
    description: The etcd release to restore with, as a directory or an image.
    type: str
  wal_dir:
    description: The WAL directory, if it is outside O(data_dir).
    type: path
  group:
    description: The group that owns the data.
    type: str
  name:
    description: The name of the member.
    type: str
  peer_urls:
    description: The peer URLs of the member.
    type: list
    elements: str
    default: []
  initial_cluster:
    description: All members of the restored cluster, in the format of etcd's C(initial-cluster).
    type: str
  token:
    description: The C(initial-cluster-token) of the restored cluster. No cluster may have used this token before.
    type: str
  bump:
    description: The amount by which the revision of the restored cluster is increased.
    type: int
    default: 0
  rehearse:
    description: Whether O(state=prepared) also starts a temporary etcd server on the snapshot, as a test restore.
    type: bool
    default: false
  stop_after:
    description:
      - The peer URLs of the members that should stop before this member. If the leader stops last, it spends no time on
        a leadership transfer.
    type: list
    elements: str
    default: []
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Test a restore on one host
  quorum.etcd.restore:
    state: prepared
    snapshot: /var/backups/etcd/etcd-20261217T160000Z-infra1.db
    release: /opt/etcd/3.6.16
    name: infra1
    peer_urls: ["http://192.0.2.11:2380"]
    initial_cluster: infra1=http://192.0.2.11:2380
    token: restored-4e1d
    rehearse: true
  check_mode: true
"""

RETURN = r"""
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success
  type: list
  elements: str
  sample: ["restore /var/lib/etcd, the former data is in /var/lib/etcd.aside-20261217T160000Z"]
revision:
  description: The revision of the last write in the snapshot.
  returned: if O(state=prepared) and O(rehearse=true)
  type: int
  sample: 53201
snapshot:
  description: The snapshot, in the format of RV(quorum.etcd.snapshot#module:snapshot).
  returned: if O(state=provided) and the snapshot was built from the WAL archive
  type: dict
  sample: {"revision": 53201, "time": 1797523200.0, "proven": true, "problem": ""}
kept:
  description: The path of the snapshot on the host.
  returned: if O(state) is V(provided), with O(keep=true)
  type: str
  sample: /var/lib/etcd.aside-restored.db
  version_added: 1.1.0
progress:
  description:
    - A message about the backups in the restic repository. It names the cluster that the snapshot belongs to and the
      other clusters that have backups there, and says how to restore one of those clusters instead.
    - It also names any backup that has a later time than the snapshot, but a lower revision.
    - For O(source=convert), what the snapshot was made from, and what it may lack.
    - For O(source=data), the revision that was recovered, and why later writes may be lost.
  returned: if O(state) is V(listed), or O(source) is V(restic), V(convert) or V(data)
  type: str
  sample: "cluster etcd: the snapshot belongs to 9f31c5b1aa3e7d02, infra1"
  version_added: 1.1.0
copied:
  description: The names of the files in O(copy_to).
  returned: if O(state) is V(provided) and O(copy_to) is set
  type: list
  elements: str
  sample: [restore.db]
"""

import contextlib
import dataclasses
import json
import math
import os
import shutil
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup import restore
from ..module_utils._backup.formats.convert import convert
from ..module_utils._backup.point_in_time import snapshot_from_archive, snapshot_from_repository
from ..module_utils._backup.salvage import snapshot_of_data
from ..module_utils._backup.schedule import Schedule
from ..module_utils._backup.snapshot.binaries import Binaries, instance_binaries
from ..module_utils._backup.snapshot.directory import LOCK_TIMEOUT_SECONDS
from ..module_utils._backup.snapshot.files import RepositoryMissing, Snapshot, SnapshotError
from ..module_utils._backup.snapshot.unprivileged import Ids, find_owner
from ..module_utils._backup.snapshot.verification import Cluster
from ..module_utils._backup.wal_archive.candidates import clusters_text, describe_cluster
from ..module_utils._backup.wal_archive.own_backups import Compared, OwnBackups
from ..module_utils._backup.wal_archive.stored import find_cluster_backups
from ..module_utils._client.keys import connected
from ..module_utils._core.duration import time_text, utc_text
from ..module_utils._core.errors import InvalidInput, PermissionDenied, Refused, Unauthenticated
from ..module_utils._core.lineage import (
    CLOCK_SKEW_SECONDS,
    Position,
    Restore,
    Trace,
    WantedCluster,
    is_in_future,
    parse_branches,
)
from ..module_utils._core.model import Space, decode, fill
from ..module_utils._core.text import variable_option
from ..module_utils._data_directory import datadir
from ..module_utils._deployment.files import Files
from ..module_utils._instance.instance import build_service, instance_from_params, owner_from_params, stop
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._machine.files import remove_file
from ..module_utils._machine.owner_files import read_file
from ..module_utils._machine.service_user import Owner
from ..module_utils._machine.waiting import Waiting
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    instance_spec,
    run_module,
)
from ..module_utils._rollout.relay import reachable

SNAPSHOT_FILE_NAME = "restore.db"
_IDS_SUFFIX = ".ids"
_PEER_STOP_TIMEOUT_SECONDS = 10.0  # after this time, the server stops even if the others still run
_VERIFY_TIMEOUT_SECONDS = 60.0
_POLL_INTERVAL_SECONDS = 0.1
_MAX_ARCHIVE_AGE_SECONDS = 60.0
_LIST_TIMEOUT_SECONDS = 20.0  # how long a repository may be unresponsive before a bootstrap

Result = t.Dict[str, t.Any]


def argument_spec() -> ArgumentSpec:
    """Return the options of all restore steps, with the instance and connection options. ``state`` is required."""
    own = {
        "state": {"type": "str", "choices": ["listed", "provided", "prepared", "placed", "verified"], "required": True},
        "source": {"type": "str", "choices": ["file", "data", "moment", "restic", "convert"], "default": "file"},
        "snapshot": {"type": "path"},
        "backups": {"type": "path"},
        "moment": {"type": "float"},
        "complete": {"type": "bool", "default": False},
        "allow_data_loss": {"type": "bool", "default": False},
        "copy_to": {"type": "path"},
        "keep": {"type": "bool", "default": False},
        "size": {"type": "int"},
        "quota": {"type": "int", "default": 0},
        "cluster": {"type": "str"},
        "identity": {"type": "dict", "default": {}},
        "former_ids": {"type": "list", "elements": "str", "default": []},
        "former_end": {"type": "list", "elements": "int", "default": [0, 0]},
        "branches": {"type": "list", "elements": "str", "default": []},
        "restore": {"type": "dict", "default": {}},
        "former_ids_file": {"type": "path"},
        "restic": {"type": "dict", "default": {}, "no_log": True},
        "release": {"type": "str"},
        "wal_dir": {"type": "path"},
        "group": {"type": "str"},
        "name": {"type": "str"},
        "peer_urls": {"type": "list", "elements": "str", "default": []},
        "initial_cluster": {"type": "str"},
        "token": {"type": "str", "no_log": False},
        "bump": {"type": "int", "default": 0},
        "rehearse": {"type": "bool", "default": False},
        "stop_after": {"type": "list", "elements": "str", "default": []},
    }
    return ArgumentSpec(own, instance_spec(), connection_spec())


def list_backups(module: AnsibleModule) -> Result:
    """Search the restic repository for backups of a lost cluster that the new cluster may be replacing.

    Implements ``state=listed``, which runs before a bootstrap and changes nothing. Backups count if they have this
    cluster's name, or match its ``identity`` under another name. The result's ``progress`` describes the backups. It is
    empty if there are no such backups, or if the repository does not exist. An unreadable repository does not fail the
    module: ``progress`` describes the error.
    """
    params = module.params
    problem, found = "", []
    repository = _repository(params, silence=_LIST_TIMEOUT_SECONDS, patience=0.0)
    try:
        repository.identify()
        found = repository.like()
    except RepositoryMissing:
        pass
    except (SnapshotError, OSError, LookupError, TypeError, ValueError) as error:  # other tools may store any data
        problem = str(error)
    return {"changed": False, "actions": [], "progress": first_start_text(params["cluster"], found, problem)}


def first_start_text(cluster: str, found: t.Sequence[Trace], problem: str = "") -> str:
    """Return the notice that a new, empty cluster is starting although the repository has the backups in ``found``.

    If ``problem`` is set, the notice only says that the repository could not be checked, and ``found`` is ignored.
    Otherwise, it lists the backups and the command that restores the first entry. Returns an empty string if there is
    neither a problem nor a backup.
    """
    if problem:
        return f"cluster {cluster}: could not check the repository for backups of a previous cluster. {problem}"
    if not found:
        return ""
    newest = found[0]
    command = ["quorum.etcd.restore", variable_option("etcd_restore", "@".join(["restic", *newest.identity.ids[:1]]))]
    command += [variable_option("etcd_cluster_name", newest.name)] if newest.name != cluster else []
    now = time.time()
    return "\n".join(
        [
            f"cluster {cluster}: a NEW, EMPTY cluster starts now, and the repository has backups of",
            *(f"    {describe_cluster(each, now)}" for each in found),
            f"  To restore that cluster instead: ansible-playbook … {' '.join(command)}",
        ]
    )


def provide_snapshot(module: AnsibleModule) -> Result:
    """Obtain the snapshot to restore from the option ``source``, and return the module's result.

    Implements ``state=provided``. With ``source=file``, the existing file is only copied to ``copy_to`` for the
    controller to fetch. For the other sources (the member's data, the WAL archive, the restic repository):

    1. A snapshot that an earlier run kept is removed.
    2. If the source is the staged data of an interrupted restore, that data is moved into place.
    3. The snapshot is built in a temporary directory, and copied to ``copy_to`` if that is set.
    4. With ``keep``, the snapshot and its cluster IDs are moved next to the data directory, and the result has the path
       in ``kept``.

    Check mode builds the snapshot too, but returns early with a warning if step 2 applies or binaries are missing. The
    result never reports a change.
    """
    params = module.params
    if params["source"] == "file":
        return _copy_for_fetch(params["snapshot"], params["copy_to"])
    kept = restore.staged_snapshot_path(params["data_dir"])
    _remove_kept_snapshot(kept)  # a killed run may have left this file behind
    if params["source"] == "data" and params["backups"] == datadir.staging_path(params["data_dir"]):
        if module.check_mode:
            module.warn("The test restore ends here, because the data belongs to an interrupted restore.")
            return {"changed": False, "actions": []}
        restore.move_into_place(params["data_dir"], params["wal_dir"] or "", time.time())
        params["backups"] = None
    with restore.work_directory(params["data_dir"]) as directory:
        file = os.path.join(directory, SNAPSHOT_FILE_NAME)
        shown = os.path.join(datadir.staging_path(params["data_dir"]), SNAPSHOT_FILE_NAME)
        programs = _release_binaries(module)
        if programs is None:
            module.warn("The test restore ends here, because this host lacks binaries that a real restore installs.")
            return {"changed": False, "actions": []}
        result = _build_snapshot(module, programs, file)
        if params["copy_to"]:
            result["copied"] = _copy_for_fetch(file, params["copy_to"])["copied"]
        if params["keep"]:
            os.chmod(file, 0o600)  # until now, the private directory has protected the file
            for suffix in filter(lambda suffix: os.path.exists(file + suffix), ("", _IDS_SUFFIX)):
                os.replace(file + suffix, kept + suffix)
            result["kept"] = kept
        return {"changed": False, "actions": [f"read {shown}"], **result}


def _build_snapshot(module: AnsibleModule, programs: Binaries, file: str) -> Result:
    """Build the snapshot in ``file`` from the option ``source``, and return fields for the module's result.

    * ``data``: use the data directory in ``backups``, or else ``data_dir``. Returns a ``progress`` message.
    * ``convert``: use the backup in ``snapshot``. Returns a ``progress`` message if the user should know more.
    * ``restic``: use the repository, as of ``moment`` if that is set. See ``_build_from_repository``.
    * Otherwise, use the local WAL archive. If ``moment`` is unset or after the end of the archive, the archiver is
      first restarted to archive the latest entries. Returns ``snapshot``.

    :raises Refused: with ``complete``, the local archive ends more than a minute ago, or the cluster has continued from
        an older state than the archive has (see ``verify_timeline``).
    """
    began, params = time.time(), module.params
    cluster, moment = params["cluster"], params["moment"]
    identity = _identity(params)
    if params["source"] == "data":
        data_dir, wal_dir = params["backups"] or params["data_dir"], params["wal_dir"] or ""
        allow_data_loss = params["allow_data_loss"] or module.check_mode
        salvaged = snapshot_of_data(programs, data_dir, wal_dir, file, allow_data_loss=allow_data_loss)
        text = f"cluster {cluster}: revision {salvaged.revision:,} comes back from the {salvaged.source}"
        return {"progress": text + (f". Later writes may be lost, because {salvaged.loss}" if salvaged.loss else "")}
    if params["source"] == "convert":
        note = convert(params["snapshot"], file, lambda: programs)
        return {"progress": f"cluster {cluster}: {note}"} if note else {}
    if params["source"] == "restic":
        return _build_from_repository(params, programs, file)
    if moment is None or moment > _archived_until(params):
        Schedule(params["service"], params["config_dir"], module.run_command).flush_log()
    snapshot = snapshot_from_archive(
        programs,
        params["backups"],
        cluster,
        file,
        moment,
        lambda: Cluster(_with_connection(programs, params)),
        identity.ids,
    )
    if params["complete"]:
        verify_timeline(snapshot, _archived_until(params), began)
        verify_age(snapshot.time, began, params["service"])
    return {"snapshot": dataclasses.asdict(snapshot)}


def _build_from_repository(params: t.Mapping[str, t.Any], programs: Binaries, file: str) -> Result:
    """Build the snapshot from the restic repository, and write the new cluster's history next to ``file``.

    The result's ``progress`` names the snapshot's cluster, and other backups that the user may have meant.

    :raises Refused: a copy would overwrite its original.
    """
    if not params["restic"]:
        raise InvalidInput(
            "etcd_backup_restic is empty, so there is no repository to restore from.",
            remedy="Set it to the value that it had when the backups were taken.",
        )
    name, moment = params["cluster"], params["moment"]
    repository, planned = _repository(params), decode(Restore, params["restore"])
    source = repository.own()
    if planned.overwrites_original(source):
        raise Refused(
            f"The hosts have data of the cluster {planned.hosts.cluster_id}, so the copy would overwrite its original.",
            remedy="Use an inventory with other hosts, or name another cluster: -e etcd_restore=restic@ID",
        )
    snapshot = snapshot_from_repository(programs, repository, name, file, moment)
    source = dataclasses.replace(source, identity=dataclasses.replace(snapshot.trace.identity, ids=source.identity.ids))
    former_ids, branches = planned.record(source, Position(snapshot.trace.cluster_id, snapshot.revision))
    with open(f"{file}{_IDS_SUFFIX}", "w", encoding="utf-8") as stream:
        json.dump([*former_ids, *branches], stream)
    text = f"cluster {name}: the snapshot belongs to {snapshot.trace.identity.label}"
    text += later_backup_text(snapshot, repository.compared) if moment is None else ""
    others = repository.others()
    if others:
        text += f". The repository also has backups of {clusters_text(others, time.time())}. {repository.remedy}"
    return {"snapshot": dataclasses.asdict(snapshot), "progress": text}


def _archived_until(params: t.Mapping[str, t.Any]) -> float:
    """Return the Unix time at which the cluster's latest WAL archive on this host ends, or 0 without an archive.

    Archives that end in the future are ignored.
    """
    kept = find_cluster_backups(params["backups"], params["cluster"], _identity(params).ids)
    ends = (chain.pieces[-1].until for chain in kept.chains)
    return max((until for until in ends if not is_in_future(until, time.time())), default=0.0)


def later_backup_text(restored: Snapshot, compared: t.Iterable[Compared]) -> str:
    """Return a note about a backup that has a later timestamp than the restored snapshot, but a lower revision.

    Backups with an unknown revision, or that are later only within the allowed clock skew, do not count. Among several
    backups, a WAL archive is preferred to a snapshot, and then the latest timestamp. The note says how to restore that
    backup instead, and is meant to be appended to a sentence. Returns an empty string if there is no such backup.
    """
    behind = (each for each in compared if 0 < each.revision < restored.revision)
    later = [each for each in behind if each.time > restored.time + CLOCK_SKEW_SECONDS]
    if not later:
        return ""
    last = max(later, key=lambda each: (each.is_log, each.time))
    if last.is_log:
        advice = f"use -e etcd_restore=restic@{utc_text(last.time)}"
    else:
        advice = f"run `restic restore {last.entry_id[:8]} --target DIR`, and set etcd_restore to the resulting file"
    return (
        f". A backup of {time_text(last.time)} has a later timestamp, but only has revision {last.revision:,}. "
        "Either the clock was ahead at that time, or the machines were later reset to a disk image. To restore that "
        f"backup instead, {advice}"
    )


def _identity(params: t.Mapping[str, t.Any]) -> WantedCluster:
    """Return the option ``identity``, by which the cluster's backups are recognized."""
    return decode(WantedCluster, params["identity"])


def _repository(params: t.Mapping[str, t.Any], **limits: t.Any) -> OwnBackups:
    """Return access to the cluster's backups in the restic repository.

    :param limits: timeouts in seconds: ``silence`` for a call without progress, and ``patience`` for the wait for a
        lock.
    """
    option = f"-e etcd_restore=restic@{'ID' if params.get('moment') is None else 'TIME@ID'}"
    return OwnBackups(_identity(params), params["cluster"], params["restic"], option=option, **limits)


def _release_binaries(module: AnsibleModule) -> Binaries | None:
    """Return the binaries of the release to restore with, set up to run as the service user.

    If the module is not root, the binaries run as the current user. Returns ``None`` in check mode if etcd, or restic
    with ``source=restic``, is not installed yet.

    :raises SnapshotError: outside check mode, the release is not found.
    """
    params = module.params
    try:
        programs = restore.release_binaries(
            params["release"], params["config_dir"], module.run_command, _service_ids(params)
        )
    except SnapshotError:
        if module.check_mode:
            return None
        raise
    needed = [programs.path("etcd"), *(["restic"] if params["source"] == "restic" else [])]
    return programs if all(map(shutil.which, needed)) or not module.check_mode else None


def _service_ids(params: t.Mapping[str, t.Any]) -> Ids | None:
    """Return the UID and GID with which etcd and etcdutl run, or ``None`` if the module is not root.

    The service user is used if it exists and is not root. The fallback is the owner of the data directory. A new host
    may have neither, so the last resort is an unassigned ID.
    """
    with contextlib.suppress(KeyError):
        ids = owner_from_params(params).ids()
        if os.geteuid() == 0 and ids[0] != 0:
            return ids
    return find_owner(params["data_dir"])


def _read_history(path: str) -> tuple[list[str], list[str]]:
    """Read the previous cluster IDs and the branches from the ``.ids`` file at ``path``, which may be missing."""
    texts: list[str] = json.loads(read_file(path) or b"[]") if os.path.lexists(path) else []
    branches = list(map(str, parse_branches(texts)))
    return [text for text in texts if text not in branches], branches


def verify_timeline(furthest: Snapshot, archived_until: float, now: float) -> None:
    """Check that ``furthest``, the most advanced archived state, is on the timeline that is being archived now.

    :param archived_until: the time at which the latest WAL archive ends. Like ``now``, it is in seconds since the
        epoch.
    :raises Refused: ``furthest`` is more than a minute old, although ``archived_until`` is within the last minute. A
        timeline that has ended then goes further, for example because the member's data was reset to an older copy.
    """
    if furthest.time < now - _MAX_ARCHIVE_AGE_SECONDS <= archived_until:
        raise Refused(
            f"The cluster had revision {furthest.revision:,} at {time_text(furthest.time)}, and has since continued "
            "from an older state. Neither state has all writes.",
            remedy=f"Choose a state: -e etcd_restore={utc_text(furthest.time)}, or "
            f"-e etcd_restore={utc_text(archived_until)}.",
        )


def verify_age(reached: float, now: float, service: str) -> None:
    """Check that the WAL archive, which ends at the time ``reached``, is at most a minute behind ``now``.

    :param reached: a time in seconds since the epoch, like ``now``.
    :param service: the name of the etcd service, which is only used in the remedy.
    :raises Refused: the archive ends earlier, so restoring it would lose writes.
    """
    if reached < now - _MAX_ARCHIVE_AGE_SECONDS:
        raise Refused(
            f"The WAL archive on this host ends at {time_text(reached)}, so a restore would lose all later writes.",
            remedy=f"Check `journalctl --unit={service}-backup-log` on this host. To restore anyway, add "
            f"-e etcd_restore={utc_text(math.ceil(reached))}.",
        )


def _with_connection(programs: Binaries, params: t.Mapping[str, t.Any]) -> Binaries:
    """Return the same binaries, with the connection in ``etcdctl.env`` and the module's user and password, if set.

    Only the directory of ``programs`` is kept, not the ``owner`` as which the binaries run.
    """
    login = {"ETCDCTL_USER": params["user"], "ETCDCTL_PASSWORD": params["password"]} if params["user"] else {}
    return Binaries(programs.directory, {**instance_binaries(params["config_dir"]).connection, **login})


def _copy_for_fetch(source: str, directory: str) -> Result:
    """Copy a snapshot to ``restore.db`` in the connecting user's ``directory``, and return the module's result.

    The ``.ids`` file with the snapshot's cluster IDs is copied too if it exists, but keeps its name. The result lists
    the file names of the copies in ``copied``, and reports no change.
    """
    (name,) = restore.copy_for_fetch([source], directory)
    os.rename(os.path.join(directory, name), os.path.join(directory, SNAPSHOT_FILE_NAME))
    ids = (
        restore.copy_for_fetch([f"{source}{_IDS_SUFFIX}"], directory)
        if os.path.exists(f"{source}{_IDS_SUFFIX}")
        else []
    )
    return {"changed": False, "copied": [SNAPSHOT_FILE_NAME, *ids], "actions": [f"read {source}"]}


def _remove_kept_snapshot(kept: str) -> None:
    """Remove the snapshot ``kept`` and the ``.ids`` file with its cluster IDs, if they exist."""
    for path in (kept, f"{kept}{_IDS_SUFFIX}"):
        remove_file(path)


def prepare_data(module: AnsibleModule) -> Result:
    """Restore the snapshot into a staging directory next to the data directory, and return the module's result.

    Implements ``state=prepared``. A missing service user is created first, except in check mode. With ``size``, only
    the free space is then checked, and nothing is restored. Check mode also restores nothing if the binaries or the
    kept snapshot are missing.

    With ``keep``, the snapshot is the file that ``state=provided`` has kept, which is removed after the attempt to
    restore it. Otherwise, the snapshot is the option ``snapshot``, and a kept file is removed first. The previous
    cluster IDs are ``former_ids`` plus the IDs in the kept ``.ids`` file, or without ``keep`` in ``former_ids_file``.
    With ``rehearse``, etcd is first started with the snapshot as a test. Outside check mode, a base snapshot for
    point-in-time recovery is staged too.

    In check mode or after a failure, the staging directory is removed again.

    :raises QuorumError: an option is missing, the snapshot is damaged or exceeds the quota, or the disk is too full.
    """
    params = module.params
    data_dir, wal_dir = params["data_dir"], params["wal_dir"] or ""
    kept = restore.staged_snapshot_path(data_dir)
    if not params["keep"]:
        _remove_kept_snapshot(kept)  # a killed run may have left this file behind
    ids_file = f"{kept}{_IDS_SUFFIX}" if params["keep"] else params["former_ids_file"] or ""
    former_ids, branches = _read_history(ids_file)
    owner = owner_from_params(params)
    if module.check_mode and owner.missing():
        owner = Owner.current()
    elif owner.missing():
        owner.create(module.run_command, home=data_dir)
    programs = _release_binaries(module)
    result: Result = {"changed": True, "actions": [f"prepare the new data of {params['name']}"]}
    if params["size"] is not None:
        restore.verify_space(data_dir, params["size"])
    snapshot = kept if params["keep"] else params["snapshot"]
    # In check mode, state=provided builds no snapshot if the binaries are not installed yet.
    is_missing = module.check_mode and params["keep"] and not os.path.exists(kept)
    if programs is None or params["size"] is not None or is_missing:
        return result
    if not params["initial_cluster"] or not params["token"]:
        raise InvalidInput("state=prepared requires initial_cluster and token.", remedy="Set both for all members.")
    history = {"former_ids": (*params["former_ids"], *former_ids), "branches": (*params["branches"], *branches)}
    member = fill(restore.NewMember, params, **history)
    try:
        restore.verify_quota(Space(os.path.getsize(snapshot), params["quota"]))
        content = restore.prepare(programs, snapshot, member, data_dir, wal_dir, owner, rehearse=params["rehearse"])
        if not module.check_mode:
            restore.stage_base_snapshot(programs, params["config_dir"], data_dir, wal_dir, member)
    except BaseException:
        restore.discard(data_dir, wal_dir)
        raise
    finally:
        _remove_kept_snapshot(kept)
    if module.check_mode:
        restore.discard(data_dir, wal_dir)
    return result if content is None else {**result, "revision": content.revision}


def place_data(module: AnsibleModule) -> Result:
    """Stop the server, move its data aside, move the staged data into place, and return the module's result.

    Implements ``state=placed``. First waits until the URLs in ``stop_after`` accept no connections, but continues
    anyway after 10 seconds. The staged base snapshot is moved into the backup directory. The server is not started.
    Check mode only reports a change.
    """
    params = module.params
    if module.check_mode:
        return {"changed": True, "actions": [f"restore {params['data_dir']}"]}
    waiting = Waiting("the stop of the other members", time.monotonic(), _PEER_STOP_TIMEOUT_SECONDS)
    while reachable(params["stop_after"], 1.0) and not waiting.is_over(time.monotonic()):
        time.sleep(_POLL_INTERVAL_SECONDS)
    done = stop(build_service(instance_from_params(params), module.run_command), check_mode=False)
    done += restore.move_into_place(params["data_dir"], params["wal_dir"] or "", time.time())
    restore.publish_base_snapshot(params["config_dir"], params["data_dir"])
    return {"changed": True, "actions": done}


def verify_restored_cluster(module: AnsibleModule) -> Result:
    """Check that the restored cluster accepts writes and that its members have the same data. Return the result.

    Implements ``state=verified``. A test key is written and deleted. The alarms of members that no longer exist are
    disarmed. Large databases are not compared, and check mode checks nothing.

    :raises Refused: the restored cluster rejects the login, because the users were restored too.
    :raises ClientError: the cluster does not accept writes.
    :raises DataError: the members have different data.
    """
    if module.check_mode:
        return {"changed": False, "actions": []}
    params = module.params
    with connected(params["endpoints"], connection_from_params(params), params["transport"]) as clients:
        try:
            return {"changed": False, "actions": restore.verify_cluster(clients, time, _VERIFY_TIMEOUT_SECONDS)}
        except (PermissionDenied, Unauthenticated) as error:
            raise Refused(
                f"The data is restored, including the users and passwords from the backup: {error.message}",
                remedy="Run quorum.etcd.site with the password from the time of the backup in etcd_auth_password, and "
                "the current password in etcd_auth_new_password.",
            ) from error


def lock_instance(module: AnsibleModule) -> t.ContextManager[None]:
    """Return a context manager that locks ``config_dir``, and creates that directory unless this is check mode.

    The module of a killed run continues on this host and uses the same directories, so a new run has to wait for it,
    for up to ``LOCK_TIMEOUT_SECONDS``.
    """
    return Files(module.params["config_dir"]).locked(LOCK_TIMEOUT_SECONDS, make=not module.check_mode)


STATES: dict[str, t.Callable[[AnsibleModule], Result]] = {
    "provided": provide_snapshot,
    "prepared": prepare_data,
    "placed": place_data,
    "verified": verify_restored_cluster,
}


def act(module: AnsibleModule) -> Result:
    """Run the restore step that ``state`` selects, and return the module's result.

    Every step except ``listed`` holds the lock of the instance.
    """
    if module.params["state"] == "listed":
        return list_backups(module)
    with lock_instance(module):
        return STATES[module.params["state"]](module)


def main() -> None:
    """Parse the options, run the restore step that ``state`` selects, and exit with the result.

    Configuration files that this host cannot parse are returned with the error, for the controller to parse.
    """
    run_module(with_controller_parser(act), argument_spec(), shutil.Error, OSError)


if __name__ == "__main__":
    main()
