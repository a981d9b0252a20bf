#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: usage_info
short_description: Show which keys use the space in a database
version_added: 1.1.0
description:
  - Sums up the space that the keys of a cluster use, grouped by prefix. Also returns the largest keys and the most
    frequently written keys.
  - Reads the keys in small batches from one of the O(endpoints), preferably from a follower.
  - etcd's API only returns the current values of keys. Old revisions often use most of the space. To include them, read
    a O(snapshot) instead.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
options:
  snapshot:
    description:
      - The path of a snapshot to read instead of a cluster. The snapshot can be from any version of etcd.
      - The path can also be a copy of a member's database, a data directory, or a gzip, xz, zip or tar file with one of
        these. It is then unpacked below E(TMPDIR), by default below C(/var/tmp). The WAL of a data directory is not
        read.
      - Reading a snapshot requires neither a server nor etcd binaries.
    type: path
seealso:
  - module: quorum.etcd.snapshot
  - module: quorum.etcd.defragment
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Show which keys use the space in a cluster
  quorum.etcd.usage_info:
    endpoints:
      - http://192.0.2.11:2379
      - http://192.0.2.12:2379
  register: usage
  run_once: true

- name: Show which keys use the space in a snapshot on the controller
  quorum.etcd.usage_info:
    snapshot: backups/etcd-20261217T160000Z-infra1.db
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
msg:
  description: The result, formatted as tables.
  returned: success
  type: str
  sample: "keys: 12,034 with 10.2 MiB"
total:
  description: The totals for all keys.
  returned: success
  type: dict
  contains: &usage
    count:
      description: The number of keys.
      type: int
      sample: 12034
    size:
      description: The number of bytes that the keys and their current values use in the database.
      type: int
      sample: 10695475
    leased:
      description: The number of keys that have a lease.
      type: int
      sample: 42
    revisions:
      description: The number of stored revisions of the keys, including the current revisions.
      returned: if O(snapshot) is set
      type: int
      sample: 53201
    history:
      description: The number of bytes that previous values and deleted keys use. A compaction frees this space.
      returned: if O(snapshot) is set
      type: int
      sample: 48234496
prefixes:
  description:
    - The key prefixes that use at least 5% of the space, largest first.
    - The figures of a prefix include any longer prefixes that begin with it.
  returned: success
  type: list
  elements: dict
  contains:
    prefix:
      description: The prefix. As in all key names, characters that are not printable are escaped.
      type: str
      sample: /registry/events/
    <<: *usage
largest:
  description: The ten largest keys.
  returned: success
  type: list
  elements: dict
  contains:
    key:
      description: The name of the key.
      type: str
      sample: /registry/configmaps/default/assets
    size:
      description: The number of bytes that the key uses.
      type: int
      sample: 1048640
most_written:
  description: The ten keys that were written most often.
  returned: success
  type: list
  elements: dict
  contains:
    key:
      description: The name of the key.
      type: str
      sample: /registry/leases/kube-system/kube-scheduler
    writes:
      description: The number of writes to the key since it was created.
      type: int
      sample: 41230
leases:
  description: The number of leases, with or without keys.
  returned: success
  type: int
  sample: 17
database:
  description: The database file of the server or of the snapshot.
  returned: success
  type: dict
  contains:
    size:
      description: The size of the file in bytes.
      type: int
      sample: 104857600
    free:
      description: The number of bytes that a defragmentation would free now.
      type: int
      sample: 4096000
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Log in with a user and its password.
"""


from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.formats.convert import open_backup
from ..module_utils._client.keys import open_clients
from ..module_utils._cluster.keys.usage import Summary, usage_from_revisions
from ..module_utils._cluster.keys.usage_report import Result, build_usage_result, usage_of_cluster
from ..module_utils._data_directory.revisions import revisions, sort_by_key
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def argument_spec() -> ArgumentSpec:
    """Return the module's options: the path ``snapshot`` and the common connection options."""
    return ArgumentSpec({"snapshot": {"type": "path"}}, connection_spec())


def usage_of_snapshot(path: str) -> Result:
    """Return the module's result for a backup, including the space that old revisions use."""
    with open_backup(path) as (database, note):
        summary = Summary(usage_from_revisions(sort_by_key(revisions(database))))
        leases = sum(1 for _lease in database.entries(b"lease"))
        size, free = database.size, database.count_free_bytes()
    result = build_usage_result(summary, leases, size, free, without=())
    return {**result, "msg": f"{result['msg']}\n  note: {note}"} if note else result


def act(module: AnsibleModule) -> Result:
    """Return the space usage of the snapshot if the option ``snapshot`` is set, and otherwise of the cluster."""
    params = module.params
    if params["snapshot"]:
        return usage_of_snapshot(params["snapshot"])
    with open_clients(params["endpoints"], connection_from_params(params), params["transport"]) as clients:
        return usage_of_cluster(clients)


def main() -> None:
    """Parse the module's options, run ``act``, and exit with its result or error."""
    run_module(act, argument_spec())


if __name__ == "__main__":
    main()
