#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: history_info
short_description: Show who changed what, and when
version_added: 1.1.0
description:
  - Reads the WAL archive of a member to find out which keys were changed, when, by which user, and through which
    member. Also reports alarms, compactions, and changes to users, permissions and members.
  - The module sends no requests to the cluster. Instead, a temporary etcd server with a low CPU priority replays the
    WAL on top of an earlier snapshot. This takes as long as a point-in-time recovery, and needs space for the database
    in O(path).
  - Use M(quorum.etcd.backup_schedule) to archive the WAL.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
options:
  path:
    description: The directory on the host that contains the snapshots and the WAL archive.
    type: path
    default: /var/backups/etcd
  cluster:
    description: The name of the cluster in O(path).
    type: str
    default: etcd
  cluster_id:
    description:
      - The current or a previous ID of the cluster. Only needed if several clusters in O(path) have the same name.
    type: str
    default: ""
  restic:
    description:
      - The environment variables of a restic repository, see O(quorum.etcd.snapshot#module:restic).
      - The repository is read if the backups in O(path) do not cover the whole time range. restic must be installed on
        the host.
    type: dict
    default: {}
  config_dir:
    description:
      - The configuration directory of an instance that this collection manages. The module uses the binaries of that
        instance, and identifies the cluster in O(path) by the instance's data.
    type: path
  programs:
    description:
      - The directory that contains the C(etcd) binary. The binary must be from the newest release that has written to
        the WAL.
      - Defaults to the binary of the instance in O(config_dir), or else to the binary in E(PATH).
    type: path
  service:
    description: The service of the instance in O(config_dir). If set, the latest WAL entries are archived first.
    type: str
  keys:
    description: The prefixes of the keys to report, such as V(/app/). By default, all keys are reported.
    type: list
    elements: str
    default: []
  since:
    description:
      - The start of the time range, either as a time such as V(2026-12-21 14:05), or as a duration before now such as
        V(30m), V(2h) or V(3d).
      - A time without a time zone is in the time zone of the controller.
      - An empty option counts as not set.
    type: str
    default: 1h
  until:
    description: The end of the time range, in the format of O(since). Defaults to the current time.
    type: str
  user:
    description: Only report the changes that this etcd user has made.
    type: str
  kinds:
    description:
      - The kinds of changes to report. Defaults to V(keys) if O(keys) is set, and otherwise to all kinds except
        V(compactions).
      - V(users) includes changes to roles, permissions and authentication. V(members) includes changes to the cluster
        version.
    type: list
    elements: str
    choices: [keys, users, members, alarms, compactions]
  order:
    description: Whether the V(oldest) or the V(newest) change is listed first.
    type: str
    choices: [oldest, newest]
    default: oldest
  limit:
    description:
      - The maximum number of changes to return. The module returns the changes that come first according to O(order).
    type: int
    default: 100
  values:
    description:
      - Whether to also return the values of keys.
      - Values may be secrets, so Ansible then hides the result of the task. You can still register the result.
    type: bool
    default: false
  entries:
    description:
      - Instead of changes, return the times at which the WAL archive on this host received these entries. Use the
        values of RV(changes[].entry) from another host.
      - The times can differ between hosts, because a member that was down receives the writes that it missed later than
        the other members.
    type: list
    elements: str
notes:
  - The WAL contains no client addresses. While authentication is disabled, it contains no users either.
  - If more than one request could have made a change, the users of all these requests are returned.
  - If a member was down or cut off, the writes that it missed appear at the time when it came back. The playbook
    C(quorum.etcd.history) corrects these times by comparing the WAL archives of all members.
seealso:
  - module: quorum.etcd.restore_keys
  - module: quorum.etcd.snapshot_info
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Show who changed the keys of an application since yesterday
  quorum.etcd.history_info:
    config_dir: /etc/etcd
    service: etcd
    keys: /app/
    since: 1d
  register: history
  run_once: true

- name: Show the last ten values of a key
  quorum.etcd.history_info:
    config_dir: /etc/etcd
    keys: /app/limits
    since: 7d
    order: newest
    limit: 10
    values: true
  register: limits
  run_once: true
"""

RETURN = r"""
msg:
  description: The changes as a table without values, with times in the time zone of the controller.
  returned: success, without O(entries)
  type: str
  sample: "1 change below /app/ since 2026-12-21 02:00:00 CET"
changes:
  description: The changes, sorted according to O(order). Everything that one request has changed counts as one change.
  returned: success, without O(entries)
  type: list
  elements: dict
  contains:
    kind:
      description: The kind of the change, see O(kinds).
      type: str
      sample: keys
    revision:
      description: The revision of the cluster after the change, V(0) if unknown.
      type: int
      sample: 53188
    time:
      description: The time at which the change appeared in the member's WAL, in seconds since the epoch.
      type: float
      sample: 1797821713.8
    exact:
      description:
        - Whether RV(changes[].time) is accurate, usually to a tenth of a second, and to one second on a busy host.
        - If not, the change may have happened earlier.
      type: bool
      sample: true
    entry:
      description:
        - The ID of the cluster and the Raft index of the request. Empty if several requests at different times could
          have made the change.
      type: str
      sample: 2ae5f1c40c3ad4e5-918221
    users:
      description:
        - The etcd user that sent the request. The name is empty if authentication was disabled, or if a lease expired.
        - The list has several users if more than one request could have made the change, and is empty if no request
          explains the change.
      type: list
      elements: str
      sample: [deploy]
    members:
      description:
        - The name of the member that received the request, or else the last digits of its ID. Like RV(changes[].users),
          the list can have several items.
      type: list
      elements: str
      sample: [etcd1]
    text:
      description: A description of the change, unless the change is to keys.
      type: str
      sample: user ann added
    certain:
      description:
        - Whether it is certain that etcd applied the change. The module omits changes to users, roles and members that
          etcd rejected, but cannot always determine whether etcd did.
      type: bool
      version_added: 1.1.0
      sample: true
    lease_ended:
      description: Whether the keys were deleted because their lease expired or was revoked by C(root).
      type: bool
      sample: false
    count:
      description: The number of keys that were changed.
      type: int
      sample: 1
    prefix:
      description: The common prefix of the changed keys.
      type: str
      sample: /app/limits
    key_changes:
      description: The first 100 changed keys. Characters that are not printable are escaped in names and values.
      type: list
      elements: dict
      contains:
        key:
          description: The name of the key.
          type: str
          sample: /app/limits
        action:
          description: What happened to the key, V(created), V(changed) or V(deleted).
          type: str
          sample: changed
        size:
          description: The size of the new value in bytes, V(null) if the key was deleted.
          type: int
          sample: 1229
        former_size:
          description: The size of the previous value in bytes, V(null) if the key was created.
          type: int
          sample: 1180
        value:
          description: The new value, V(null) unless O(values=true).
          type: str
          sample: "{}"
        former_value:
          description: The previous value, V(null) unless O(values=true).
          type: str
          sample: ""
more:
  description: Whether there are more changes than O(limit).
  returned: success, without O(entries)
  type: bool
  sample: false
since:
  description: The start of the requested time range, in seconds since the epoch.
  returned: success
  type: float
  sample: 1797818400.0
until:
  description: The end of the requested time range, in seconds since the epoch.
  returned: success
  type: float
  sample: 1797822000.0
gaps:
  description:
    - The parts of the time range that the WAL archive does not cover, each with its start and end in seconds since the
      epoch. Changes during these gaps are unknown.
  returned: success, without O(entries)
  type: list
  elements: list
  sample: []
times:
  description:
    - For each of the O(entries), the time at which the WAL archive on this host received it, in seconds since the
      epoch. V(null) for an unknown time.
  returned: success, with O(entries)
  type: list
  elements: float
  sample: [1797821713.8]
log:
  description: How much of the time range the WAL archive on this host covers, for comparison with other hosts.
  returned: success, with O(entries)
  type: dict
  contains:
    cluster:
      description: The name of the cluster.
      type: str
      sample: etcd
    ids:
      description: The current and previous IDs of the cluster, as far as they are known on this host.
      type: list
      elements: str
      version_added: 1.1.0
      sample: [2ae5f1c40c3ad4e5]
    seconds:
      description: The number of seconds of the time range that the archive covers.
      type: int
      sample: 3600
    cluster_id:
      description: The ID of the cluster that RV(log.reached) and RV(log.before) refer to. Empty without an archive.
      type: str
      version_added: 1.2.0
      sample: 2ae5f1c40c3ad4e5
    reached:
      description:
        - The position of the archive at the end of the time range. The list contains the number of IDs that the cluster
          has had, which grows with each restore, and the Raft term and index of the last entry.
      type: list
      elements: int
      sample: [1, 7, 918221]
    before:
      description:
        - The position of the archive ten seconds earlier. An archive is behind if its RV(log.reached) is lower than
          this value on another host.
      type: list
      elements: int
      sample: [1, 7, 918190]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Set programs to the directory that has it.
"""

import os

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.history.query import HistoryRequest, Result, read_history
from ..module_utils._backup.history.requests import KINDS
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._module_support.argspec import ArgumentSpec, backups_spec, run_module

_NICE_INCREMENT = 10


def argument_spec() -> ArgumentSpec:
    """Return the options that locate the backups, and that filter, order and limit the changes."""
    return ArgumentSpec(
        {
            "cluster_id": {"type": "str", "default": ""},
            "restic": {"type": "dict", "default": {}, "no_log": True},
            "service": {"type": "str"},
            "keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
            "since": {"type": "str", "default": "1h"},
            "until": {"type": "str"},
            "user": {"type": "str"},
            "kinds": {"type": "list", "elements": "str", "choices": list(KINDS)},
            "order": {"type": "str", "choices": ["oldest", "newest"], "default": "oldest"},
            "limit": {"type": "int", "default": 100},
            "values": {"type": "bool", "default": False},
            "entries": {"type": "list", "elements": "str"},
        },
        backups_spec(),
    )


def act(module: AnsibleModule) -> Result:
    """Lower the CPU priority of this process, and return the requested changes from the WAL archive."""
    os.nice(_NICE_INCREMENT)
    return read_history(dataclass_from_mapping(HistoryRequest, module.params), module.run_command)


def main() -> None:
    """Parse the options, read the requested changes from the WAL archive, and exit with the result."""
    run_module(act, argument_spec())


if __name__ == "__main__":
    main()
