#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot
short_description: Take a verified snapshot of a cluster
version_added: 0.1.0
description:
  - Saves all keys, users and roles of a cluster to a file. The snapshot is taken from the first of the O(endpoints)
    that answers. A gRPC proxy cannot be used, because it hides the members.
  - The module verifies the snapshot with a test restore. It restores the snapshot into a temporary directory and starts
    etcd there. The content must match the content of the cluster's members at the same revision. A snapshot that fails
    this test is not kept.
  - Members accept no writes while they hash their content. A database larger than 32 MiB is therefore compared with a
    second, temporary snapshot from another member instead.
  - If there is no space for the second snapshot, or no other healthy member, the comparison may be skipped.
    RV(snapshot.problem) then gives the reason.
  - If the test restore would take memory that an etcd server on the host needs, or is killed, only the checksum is
    verified. With O(moment), the module fails instead.
  - The metadata of each snapshot is stored next to it, in a file with the extension C(.json).
    M(quorum.etcd.snapshot_info) reads these files.
extends_documentation_fragment:
  - quorum.etcd._python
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
      - The directory for snapshots on the host. If the module creates the directory, only the user that runs the module
        can access it.
      - The module fails if another user can write to the directory or to one of its parents.
    type: path
    default: /var/backups/etcd
  cluster:
    description: The name of the cluster, which becomes part of the file name.
    type: str
    default: etcd
  programs:
    description:
      - A directory with the binaries C(etcd), C(etcdctl) and C(etcdutl), of the cluster's minor version or newer.
      - Defaults to the binaries of the instance in O(config_dir), or else to the binaries in E(PATH).
    type: path
  config_dir:
    description:
      - The configuration directory of an instance that the role P(quorum.etcd.etcd#role) has set up. The module uses
        the binaries of that instance, even if it runs in a container. The connection settings, except for the user and
        O(cluster_id), are taken from the instance's C(etcdctl.env).
      - If the instance has scheduled backups, this snapshot is also reported in their metrics.
    type: path
  prove:
    description:
      - Whether to verify the snapshot by comparing its content with the content of the members. This temporarily needs
        additional disk space of the size of the snapshot.
      - If V(false), only the checksum is verified.
    type: bool
    default: true
  moment:
    description:
      - A point in time, such as V(2026-12-21 14:05) or V(2026-12-21T14:05:30Z). A time without a time zone is in the
        time zone of the controller.
      - If set, the module does not take a new snapshot, but builds a snapshot of the cluster's content at that time. It
        uses the snapshots and the WAL archive that the role P(quorum.etcd.etcd#role) has stored in O(path).
        M(quorum.etcd.snapshot_info) lists the time ranges that can be restored.
      - The snapshot is compared with the members, unless they have already compacted that revision.
      - The cluster may be down. O(cluster_id) is then not checked.
    type: str
    version_added: 1.1.0
  keep:
    description:
      - The retention period, such as V(12h), V(7d) or V(4w). After taking the snapshot, the module removes the
        snapshots of this cluster that are older. The newest snapshot is never removed.
      - After an unusually long gap between snapshots, each new snapshot only replaces the oldest snapshot. This
        protects the snapshots from a clock that has jumped far ahead.
      - In a restic repository, old snapshots are removed once a day.
      - If there is no space for the new snapshot, the old snapshots are removed first.
      - By default, all snapshots are kept.
    type: str
  restic:
    description:
      - The environment variables of a restic repository in which the snapshot is also stored, such as
        C(RESTIC_REPOSITORY) and C(RESTIC_PASSWORD). restic must be installed on the host.
      - The first backup of a cluster creates the repository. The cluster then remembers the ID of the repository, and
        the module stores nothing in a different repository unless O(new_repository=true).
      - An HTTP proxy in these variables takes precedence over the proxy in the environment of the host.
    type: dict
    default: {}
  new_repository:
    description:
      - Whether to accept a different repository than before, and to create the repository if it does not exist.
    type: bool
    default: false
    version_added: 1.1.0
  fetch:
    description: A directory on the controller to which the snapshot is also copied.
    type: path
  internal:
    description:
      - Details of a plan, from the role P(quorum.etcd.etcd#role). Do not set this option, because its content can
        change in any release.
    type: dict
    default: {}
    version_added: 3.0.0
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

- name: Build a snapshot of a point in time
  quorum.etcd.snapshot:
    config_dir: /etc/etcd
    moment: 2026-12-21 14:05
    fetch: backups

- name: Take a snapshot of a cluster with TLS, and keep snapshots for a week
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
      description: The path of the snapshot on the host.
      type: str
      sample: /var/backups/etcd/etcd-20261217T160000Z-infra1.db
    cluster:
      description: The name of the cluster.
      type: str
      sample: etcd
    cluster_id:
      description: The hexadecimal ID of the cluster. Empty if O(moment) is set.
      type: str
      sample: cdf818194e3a8c32
    member:
      description: The name of the member from which the snapshot was taken.
      type: str
      sample: infra1
    version:
      description: The etcd version of that member.
      type: str
      sample: 3.6.18
    revision:
      description: The revision of the last write in the snapshot.
      type: int
      sample: 53201
    time:
      description: The time at which the snapshot was taken, in seconds since the epoch.
      type: float
      sample: 1797523200.0
    size:
      description: The size of the file in bytes.
      type: int
      sample: 25165856
    hash:
      description: etcd's hash of the content (HashKV). V(0) if the snapshot was not restored as a test.
      type: int
      sample: 2816474862
    former_ids:
      description: The IDs that the cluster had before it was restored, newest first.
      type: list
      elements: str
      sample: []
      version_added: 1.1.0
    branches:
      description: The restores that led to the cluster, see RV(quorum.etcd.server_info#module:server.data.branches).
      type: list
      elements: str
      sample: []
      version_added: 1.2.0
    compaction:
      description:
        - The values of C(auto-compaction-mode) and C(auto-compaction-retention) that the member has set. A restore on
          empty hosts gives them to the new members.
        - V(null) if the settings are unknown, as without O(config_dir), or in a snapshot from an earlier release.
      type: dict
      sample: {"auto-compaction-retention": "1h"}
      version_added: 3.0.0
    members:
      description: The peer URLs of the members, keyed by name.
      type: dict
      sample: {"infra1": ["http://192.0.2.11:2380"]}
      version_added: 1.1.0
    proven:
      description:
        - Whether the snapshot was verified. A verified snapshot was restored as a test, and at least one other voter
          had the same content. With only one voter, the test restore suffices.
      type: bool
      sample: true
    problem:
      description: The reason why the snapshot is not verified, or which member has different data.
      type: str
      sample: ""
removed:
  description: Old snapshots that were removed.
  returned: success
  type: list
  elements: str
  sample: []
fetched:
  description: The path of the copy on the controller.
  returned: success, if O(fetch) is set, except in check mode
  type: str
  sample: backups/etcd-20261217T160000Z-infra1.db
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.module_binaries import connected_binaries
from ..module_utils._backup.on_demand import BackupRequest, take_backup, verify_backup_is_possible
from ..module_utils._core.duration import parse_duration
from ..module_utils._core.errors import InvalidInput
from ..module_utils._core.model import dataclass_from_mapping, decode
from ..module_utils._core.unrequested_snapshots import Origin
from ..module_utils._module_support.argspec import ArgumentSpec, backups_spec, connection_spec, parse_id, run_module


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Take the backup, or in check mode verify that it is possible, and return the module's result.

    :raises InvalidInput: ``keep`` is not a valid duration.
    """
    params = module.params
    try:
        keep_seconds = parse_duration(params["keep"]) if params["keep"] else 0
    except ValueError as error:
        raise InvalidInput(f"keep: {error}.") from error
    internal = {**params["internal"], "origin": decode(Origin, params["internal"].get("origin", {}))}
    request = dataclass_from_mapping(BackupRequest, {**internal, **params}, keep_seconds=keep_seconds)
    programs = connected_binaries(params)
    if params["cluster_id"]:
        programs.expected_cluster_id = parse_id(params["cluster_id"], "cluster")
    if module.check_mode:
        verify_backup_is_possible(request, programs)
        return {"changed": True, "removed": []}
    return take_backup(request, programs, module.warn)


def main() -> None:
    """Parse the module's options, run ``run``, and exit with its result or error."""
    own = {
        "prove": {"type": "bool", "default": True},
        "moment": {"type": "str"},
        "keep": {"type": "str"},
        "restic": {"type": "dict", "default": {}, "no_log": True},
        "new_repository": {"type": "bool", "default": False},
        "fetch": {"type": "path"},
        "internal": {"type": "dict", "default": {}},
    }
    run_module(run, ArgumentSpec(own, backups_spec(), connection_spec()))


if __name__ == "__main__":
    main()
