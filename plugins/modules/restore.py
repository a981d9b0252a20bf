#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restore
short_description: (internal) Run one step of a restore. To restore a cluster, use the playbook quorum.etcd.restore
version_added: 0.1.0
description:
  - To restore a cluster or some of its keys, run the playbook C(quorum.etcd.restore) instead of this module.
  - Carries out one step of restoring a cluster on one host. The steps must run in the right order across all hosts, or
    the members would have different data.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._python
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
      - V(lost), before an empty start, and V(gone), before members start on new machines, fail if a recorded member in
        O(succession) answers. They change nothing.
      - V(provided) obtains a snapshot from O(source) and copies it to O(copy_to), from where Ansible fetches it.
      - V(prepared) creates the new data of the member in a staging directory next to its current data.
      - V(placed) stops the server, moves its data aside, and moves the new data into place. It does not start the
        server.
      - V(published) adds the snapshot of the new data to the scheduled backups, once the restored cluster has a quorum.
      - V(verified) writes and reads a key, and compares the data of all members at O(endpoints).
    type: str
    choices: [listed, lost, gone, provided, prepared, placed, published, verified]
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
  surviving_wal:
    description: For O(source=data), the directory that contains the surviving WAL. Defaults to O(wal_dir).
    type: path
    version_added: 1.3.0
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
  skip_entries:
    description:
      - The IDs of entries in the restic repository that O(source=restic) does without if restic cannot read them. Any
        other unreadable entry fails the module, because it may have the newest data.
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  copy_to:
    description:
      - The directory to which O(state=provided) copies the snapshot. It must belong to the user that Ansible connects
        as.
    type: path
  keep:
    description:
      - Whether O(state=provided) keeps the snapshot that it builds on the host, and O(state=prepared) uses that
        snapshot. If no snapshot was built, O(state=prepared) uses O(snapshot).
    type: bool
    default: false
    version_added: 1.1.0
  end_leases:
    description:
      - Whether O(state=provided) builds a snapshot without the leases that were granted for at most 15 minutes, and
        without their keys. The backup is not changed.
      - O(state=prepared) then fails if its snapshot has such leases.
    type: bool
    default: false
    version_added: 4.0.0
  discard:
    description: Whether O(source=convert) deletes the file in O(snapshot), an uploaded copy, after the conversion.
    type: bool
    default: false
    version_added: 4.0.0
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
    description:
      - A file with more previous IDs and branches, and with the members of the backup. O(state=provided) writes this
        file if O(source=restic) or O(end_leases=true).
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
    description: The WAL directory, unless it is C(member/wal) in O(data_dir).
    type: path
  group:
    description: The group that owns the data.
    type: str
  succession:
    description:
      - What the plan knows about the members before and after the restore.
      - With this option, O(state=prepared) records the members that the restore leaves behind in the new data.
    type: dict
    version_added: 1.5.0
  peer_cas:
    description:
      - The certificates of the peer CAs that only this cluster uses, in PEM format.
      - With O(state=lost) and O(state=gone), a server with a certificate from these CAs counts as a member, whatever
        its cluster ID.
    type: str
    default: ""
    version_added: 4.0.0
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
    description: The amount by which the revision and the raft index of the restored cluster are increased.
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
    release: /opt/etcd/3.6.18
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
users:
  description: The names of the users in the snapshot.
  returned: if O(state=prepared) and O(rehearse=true)
  type: list
  elements: str
  sample: [app, root]
  version_added: 4.0.0
rejects_login:
  description: Whether the restored cluster will reject the login, because the snapshot has other users or passwords.
  returned: if O(rehearse=true), and the rejection is certain
  type: bool
  sample: true
  version_added: 1.5.0
replaces_cluster:
  description: Whether the restore replaces the cluster on the hosts or the cluster of the snapshot.
  returned: if O(succession) is set, and the snapshot is on the host
  type: bool
  sample: true
  version_added: 1.5.0
lost_members:
  description: The members that only the snapshot lists, and that the restore leaves behind.
  returned: if O(succession) is set, and the restore replaces the cluster of such members
  type: list
  elements: dict
  sample: [{name: infra2, address: "192.0.2.12:2380"}]
  version_added: 1.5.0
other_members:
  description: The members that only the snapshot lists, if the restore may be a drill.
  returned: if O(succession) is set, and RV(lost_members) is not returned
  type: list
  elements: dict
  sample: [{name: infra2, address: "192.0.2.12:2380"}]
  version_added: 1.5.0
ended:
  description: The number of leases that have ended, and the number of their keys.
  returned: if O(state) is V(provided), with O(end_leases=true), and the backup has such leases
  type: dict
  sample: {"leases": 3, "keys": 4}
  version_added: 4.0.0
kept:
  description: The path of the snapshot on the host.
  returned: if O(state) is V(provided), with O(keep=true), and a snapshot was built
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
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
"""

import shutil
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.restore.base_snapshot import publish_base_snapshot
from ..module_utils._backup.restore.lost_clusters import (
    check_for_previous_backups,
    verify_cluster_is_lost,
    verify_old_machines_are_gone,
)
from ..module_utils._backup.restore.place import place_data
from ..module_utils._backup.restore.prepare import prepare_data
from ..module_utils._backup.restore.provide import provide_snapshot
from ..module_utils._backup.restore.request import RestoreRequest, Result
from ..module_utils._backup.restore.verify import verify_restored_cluster
from ..module_utils._backup.snapshot.directory import LOCK_TIMEOUT_SECONDS
from ..module_utils._client.keys import open_clients
from ..module_utils._core.left_behind_members import Succession
from ..module_utils._core.lineage import Restore, WantedCluster
from ..module_utils._core.model import dataclass_from_mapping, decode
from ..module_utils._deployment.files import Files
from ..module_utils._instance.fencing.left_behind_addresses import ask_previous_members
from ..module_utils._instance.fencing.recorded_members import find_recorded_members
from ..module_utils._instance.instance import build_service, instance_from_params, owner_from_params, stop
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    instance_spec,
    run_module,
)
from ..module_utils._rollout.relay import find_reachable_urls

_CONNECT_TIMEOUT_SECONDS = 1.0


def argument_spec() -> ArgumentSpec:
    """Return the options of all restore steps, with the instance and connection options."""
    own = {
        "state": {
            "type": "str",
            "choices": ["listed", "lost", "gone", "provided", "prepared", "placed", "published", "verified"],
            "required": True,
        },
        "source": {"type": "str", "choices": ["file", "data", "moment", "restic", "convert"], "default": "file"},
        "snapshot": {"type": "path"},
        "backups": {"type": "path"},
        "moment": {"type": "float"},
        "complete": {"type": "bool", "default": False},
        "allow_data_loss": {"type": "bool", "default": False},
        "skip_entries": {"type": "list", "elements": "str", "default": []},
        "copy_to": {"type": "path"},
        "keep": {"type": "bool", "default": False},
        "end_leases": {"type": "bool", "default": False},
        "discard": {"type": "bool", "default": False},
        "size": {"type": "int"},
        "quota": {"type": "int", "default": 0},
        "cluster": {"type": "str"},
        "identity": {"type": "dict", "default": {}},
        "former_ids": {"type": "list", "elements": "str", "default": []},
        "former_end": {"type": "list", "elements": "int", "default": [0, 0]},
        "branches": {"type": "list", "elements": "str", "default": []},
        "restore": {"type": "dict", "default": {}},
        "succession": {"type": "dict"},
        "peer_cas": {"type": "str", "default": ""},
        "former_ids_file": {"type": "path"},
        "restic": {"type": "dict", "default": {}, "no_log": True},
        "release": {"type": "str"},
        "wal_dir": {"type": "path"},
        "surviving_wal": {"type": "path"},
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


def build_request(params: t.Mapping[str, t.Any], *, check_mode: bool) -> RestoreRequest:
    """Build the request from the module's options."""
    return dataclass_from_mapping(
        RestoreRequest,
        params,
        owner=owner_from_params(params),
        identity=decode(WantedCluster, params["identity"]),
        planned=decode(Restore, params["restore"]),
        succession=decode(Succession, params["succession"]) if params["succession"] else None,
        check_mode=check_mode,
    )


def lock_instance(module: AnsibleModule) -> t.ContextManager[None]:
    """Return a context manager that locks ``config_dir``, and creates that directory unless this is check mode.

    The module of a killed run continues on this host and uses the same directories, so a new run has to wait for it,
    for up to ``LOCK_TIMEOUT_SECONDS``.
    """
    return Files(module.params["config_dir"]).locked(LOCK_TIMEOUT_SECONDS, make=not module.check_mode)


def act(module: AnsibleModule) -> Result:
    """Run the restore step that ``state`` selects, and return the module's result."""
    params, run = module.params, module.run_command
    request = build_request(params, check_mode=module.check_mode)
    if params["state"] == "listed":
        return check_for_previous_backups(request)
    if params["state"] in ("lost", "gone"):
        member_addresses = find_recorded_members(request.succession or Succession(), params["peer_cas"])
        verify = verify_cluster_is_lost if params["state"] == "lost" else verify_old_machines_are_gone
        verify(request.cluster, member_addresses)
        return {"changed": False, "actions": []}
    with lock_instance(module):
        if params["state"] == "provided":
            return provide_snapshot(request, run)
        if params["state"] == "prepared":
            return prepare_data(request, run, ask_previous_members)
        if params["state"] == "placed":
            return place_data(
                request,
                find_running_peers=lambda: find_reachable_urls(params["stop_after"], _CONNECT_TIMEOUT_SECONDS),
                stop_server=lambda: stop(build_service(instance_from_params(params), run), check_mode=False),
            )
        if module.check_mode:
            return {"changed": False, "actions": []}
        if params["state"] == "published":
            publish_base_snapshot(request.config_dir, request.data_dir)
            return {"changed": False, "actions": []}
        with open_clients(params["endpoints"], connection_from_params(params), params["transport"]) as clients:
            return {"changed": False, "actions": verify_restored_cluster(clients)}


def main() -> None:
    """Parse the options, run the restore step that ``state`` selects, and exit with the result."""
    run_module(with_controller_parser(act), argument_spec(), shutil.Error, OSError)


if __name__ == "__main__":
    main()
