#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot
short_description: Take a proven snapshot of a cluster
version_added: 0.1.0
description:
  - Saves all keys, users and roles of a cluster to a file, from the member at the first of the O(endpoints).
  - The snapshot is proven. It is restored into a temporary directory and started there, and must have the same content
    as the cluster's members at that revision. Nothing that fails this stays behind.
  - Members accept no writes while they hash their content. A database of more than 32 MiB is compared with a second
    snapshot, which another member returns, and which is not kept.
  - If there is no space for that, or no other healthy member, it may not be compared. RV(snapshot.problem) then has the
    reason.
  - A file with the extension C(.json) beside each snapshot describes it. M(quorum.etcd.snapshot_info) reads it.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - Every run takes a new snapshot.
options:
  path:
    description:
      - The directory on the host. It is created for the connecting user alone.
      - The module fails if another user can write to it or to a directory above it.
    type: path
    default: /var/backups/etcd
  cluster:
    description: The name of the cluster. It becomes part of the file's name.
    type: str
    default: etcd
  programs:
    description:
      - A directory with C(etcd), C(etcdctl) and C(etcdutl) of the cluster's minor version or a newer one.
      - By default those of the instance in O(config_dir), or else those in E(PATH).
    type: path
  config_dir:
    description:
      - The directory of an instance that the role P(quorum.etcd.etcd#role) has set up. Its programs are used, also if
        it runs in a container, and its C(etcdctl.env) describes the connection, except for the user.
      - If its backups are scheduled, their metrics also have this snapshot.
    type: path
  prove:
    description:
      - Whether to compare the content with that of the members. This needs as much space again for a moment.
      - Without it, only the checksum is verified.
    type: bool
    default: true
  moment:
    description:
      - Make the snapshot from what the role P(quorum.etcd.etcd#role) has archived in O(path), instead of saving a new
        one. It has what the cluster had at this time, such as V(2026-12-21 14:05) or V(2026-12-21T14:05:30Z). Without a
        time zone, it is the local time of the controller. M(quorum.etcd.snapshot_info) lists which moments there are.
      - It is compared with the members if they still have the history of that moment.
    type: str
    version_added: 1.1.0
  keep:
    description:
      - Afterwards remove snapshots of this cluster that are older, such as V(12h), V(7d) or V(4w). The newest one is
        never removed. After an unusual pause, which a clock that is far ahead also leaves, each new snapshot only
        replaces the oldest. In a restic repository, this is done once a day.
      - If there is no space for the new snapshot, the old snapshots are removed first.
      - By default, all are kept.
    type: str
  restic:
    description:
      - Also store the snapshot in a restic repository. The first backup of a cluster creates it. From then on, the
        cluster remembers its ID, and nothing is stored in another one.
      - These are restic's environment variables, such as C(RESTIC_REPOSITORY) and C(RESTIC_PASSWORD). restic must be
        installed on the host. A proxy of the login does not count.
    type: dict
    default: {}
  new_repository:
    description: Whether to accept another repository than before, and to create it if there is none.
    type: bool
    default: false
    version_added: 1.1.0
  fetch:
    description: Also copy the snapshot to this directory on the controller.
    type: path
seealso:
  - module: quorum.etcd.snapshot_info
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Take a snapshot, and copy it to the controller
  quorum.etcd.snapshot:
    endpoints: http://127.0.0.1:2379
    fetch: backups
  run_once: true

- name: Make a snapshot of a moment in the past
  quorum.etcd.snapshot:
    config_dir: /etc/etcd
    moment: 2026-12-21 14:05
    fetch: backups

- name: Take a snapshot of a cluster with TLS, and keep a week of them
  quorum.etcd.snapshot:
    endpoints: https://etcd1.example.com:2379
    ca_path: /etc/app/ca.crt
    client_cert: /etc/app/client.crt
    client_key: /etc/app/client.key
    keep: 7d
  run_once: true
"""

RETURN = r"""
snapshot:
  description: The new snapshot.
  returned: success, except in check mode
  type: dict
  contains: &snapshot
    path:
      description: The file on the host.
      type: str
      sample: /var/backups/etcd/etcd-20261217T160000Z-infra1.db
    cluster:
      description: The name of the cluster.
      type: str
      sample: etcd
    cluster_id:
      description: The hexadecimal ID of the cluster; empty with O(moment).
      type: str
      sample: cdf818194e3a8c32
    member:
      description: The name of the member that it was taken from.
      type: str
      sample: infra1
    version:
      description: The version of that member.
      type: str
      sample: 3.6.16
    revision:
      description: The revision of the last write in it. V(0) if it was not proven.
      type: int
      sample: 53201
    time:
      description: When it was taken, in seconds since the epoch.
      type: float
      sample: 1797523200.0
    size:
      description: The size of the file in bytes.
      type: int
      sample: 25165856
    hash:
      description: etcd's hash of the content (HashKV). V(0) if it was not proven.
      type: int
      sample: 2816474862
    former_ids:
      description: The IDs that the cluster had before it was restored, the last one first.
      type: list
      elements: str
      sample: []
      version_added: 1.1.0
    members:
      description: The members with their peer URLs.
      type: dict
      sample: {"infra1": ["http://192.0.2.11:2380"]}
      version_added: 1.1.0
    proven:
      description: Whether the members had the same content.
      type: bool
      sample: true
    problem:
      description: Why it is not proven, or which member has other data.
      type: str
      sample: ""
removed:
  description: Old snapshots that were removed.
  returned: success
  type: list
  elements: str
  sample: []
fetched:
  description: The copy on the controller.
  returned: if O(fetch) is set
  type: str
  sample: backups/etcd-20261217T160000Z-infra1.db
"""

import dataclasses
import os
import tempfile
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.module_binaries import programs_for
from ..module_utils._backup.point_in_time import replay_of, snapshot_of_moment
from ..module_utils._backup.restore import hand_over
from ..module_utils._backup.schedule import report
from ..module_utils._backup.snapshot.binaries import Programs
from ..module_utils._backup.snapshot.directory import locked, service_user_of, verify_directory
from ..module_utils._backup.snapshot.files import PARTIAL, Snapshot, SnapshotError, keep_snapshot, plain_name, prune
from ..module_utils._backup.snapshot.repository import storing
from ..module_utils._backup.snapshot.restic import Restic
from ..module_utils._backup.snapshot.scheduled import take_and_prune
from ..module_utils._backup.snapshot.stored_note import note_of
from ..module_utils._backup.snapshot.verification import Cluster
from ..module_utils._backup.wal_archive.pieces import stamp_of
from ..module_utils._core.duration import seconds_of
from ..module_utils._core.errors import InvalidInput
from ..module_utils._module_support.argspec import ArgumentSpec, backups_spec, connection_spec, run_module


def of_moment(programs: Programs, directory: str, cluster: str, moment: float) -> Snapshot:
    """Build a snapshot of the time ``moment`` from the WAL archive, store it in ``directory``, and return it."""
    name = f"{plain_name(cluster)}-{stamp_of(moment)}-moment.db"
    service_user = service_user_of(programs.owner)
    with locked(directory, service_user), tempfile.TemporaryDirectory(prefix=PARTIAL, dir=directory) as temporary:
        file = os.path.join(temporary, name)
        ids = Cluster.known_ids(programs)
        snapshot = snapshot_of_moment(programs, directory, cluster, file, moment, lambda: Cluster(programs), ids)
        return keep_snapshot(snapshot, directory)


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Take a snapshot, or build it from the WAL archive, and return the module's result.

    Depending on the options, also remove old snapshots, store the snapshot in a restic repository, write its metrics,
    and copy it for the controller to fetch. If restic fails, the result is marked as failed.
    """
    params = module.params
    try:
        keep = seconds_of(params["keep"]) if params["keep"] else 0
    except ValueError as error:
        raise InvalidInput(f"keep: {error}.") from error
    programs = programs_for(params)
    if module.check_mode:
        verify_directory(params["path"], service_user_of(programs.owner))
        if params["moment"]:
            replay_of(params["path"], params["cluster"], float(params["moment"]), Cluster.known_ids(programs))
        return {"changed": True, "removed": []}
    if params["moment"]:
        snapshot = of_moment(programs, params["path"], params["cluster"], float(params["moment"]))
        removed = prune(params["path"], snapshot, keep, time.time()) if keep else []
    else:
        snapshot, removed = take_and_prune(programs, params["path"], params["cluster"], keep, prove=params["prove"])
    problem = ""
    if params["restic"]:
        repository = Restic(params["cluster"], params["restic"])
        try:
            note = note_of(params["path"], params["cluster"], params["config_dir"] or "")
            with storing(repository, programs, note, new=params["new_repository"]):
                unpruned = repository.store(snapshot, keep)
            if unpruned:
                module.warn(unpruned)
        except SnapshotError as error:
            problem = str(error)
    if params["config_dir"] and not params["moment"] and not problem:
        try:
            report(snapshot, params["config_dir"])
        except OSError as error:
            module.warn(f"The metrics of the snapshot cannot be written: {error}.")
    copied = hand_over([snapshot.path, f"{snapshot.path}.json"], params["fetch"]) if params["fetch"] else []
    result = {"changed": True, "snapshot": dataclasses.asdict(snapshot), "removed": removed, "copied": copied}
    return {**result, "failed": True, "msg": f"The snapshot is not in the repository. {problem}"} if problem else result


def main() -> None:
    own = {
        "prove": {"type": "bool", "default": True},
        "moment": {"type": "str"},
        "keep": {"type": "str"},
        "restic": {"type": "dict", "default": {}, "no_log": True},
        "new_repository": {"type": "bool", "default": False},
        "fetch": {"type": "path"},
    }
    run_module(run, ArgumentSpec(own, backups_spec(), connection_spec()))


if __name__ == "__main__":
    main()
