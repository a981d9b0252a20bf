#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restore_keys
short_description: Restore keys from a snapshot or a point in time
version_added: 1.1.0
description:
  - Restores the keys that begin with one of the O(prefixes) to their values in a snapshot or at a point in time. The
    cluster continues to serve clients. Other keys, users and roles are not changed, and no server restarts.
  - Keys are written in small transactions. If another client changes a key at the same time, the key keeps that
    client's value and is returned in RV(conflicts).
  - If the module is interrupted, run it again.
  - The collection's own keys below C(/quorum.etcd/) are never written.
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
    support: full
    details:
      - Shows the names of the first 100 keys, and no values.
  idempotent:
    support: full
options:
  snapshot:
    description:
      - The path of the snapshot on the host. The snapshot can be from any cluster and any version of etcd.
      - The path can also be a copy of a member's database, a data directory, or a gzip, xz, zip or tar file with one of
        these. It is then unpacked below E(TMPDIR), by default below C(/var/tmp).
      - The writes that are only in the WAL of a data directory are included if the WAL is usable and the module finds
        etcd binaries, see O(programs). RV(msg) says whether they are included.
      - Reading the snapshot requires neither etcd binaries nor the credentials that were valid when it was taken.
      - One of O(snapshot) and O(moment) is required.
    type: path
  discard:
    description:
      - Whether to remove the file in O(snapshot) after the keys were restored. A directory is never removed.
      - The file is kept in check mode and after a failure, unless it is a temporary snapshot that
        M(quorum.etcd.restore) has created.
    type: bool
    default: false
    version_added: 1.1.0
  moment:
    description:
      - The point in time to which the keys are restored, such as V(2026-12-21 14:05) or V(2026-12-21T14:05:30Z). A time
        without a time zone is in the time zone of the controller. M(quorum.etcd.snapshot_info) lists the time ranges
        that can be restored.
      - The host must run a member, and must have a WAL archive in O(path).
    type: str
  path:
    description: The directory on the host that contains the snapshots and the WAL archive. Only used with O(moment).
    type: path
    default: /var/backups/etcd
  cluster:
    description: The name of the cluster in O(path). Only used with O(moment).
    type: str
    default: etcd
  programs:
    description:
      - The directory with the etcd binaries, see O(quorum.etcd.snapshot#module:programs). Only used with O(moment),
        and for a data directory in O(snapshot).
    type: path
  config_dir:
    description:
      - The configuration directory of the instance, see O(quorum.etcd.snapshot#module:config_dir). Only used with
        O(moment), and for a data directory in O(snapshot).
    type: path
  service:
    description: The service of the instance in O(config_dir). If set, the latest WAL entries are archived first.
    version_added: 1.1.0
    type: str
  prefixes:
    description: The prefixes of the keys to restore, such as V(/app/).
    type: list
    elements: str
    required: true
  overwrite:
    description:
      - Whether to overwrite keys that now have a different value. If V(false), only missing keys are written.
      - If the option is not set and such keys exist, the module changes nothing, fails, and returns the keys in
        RV(newer). This also applies in check mode. Before version 2.0.0, the default was V(true).
    type: bool
  delete:
    description: Whether to delete keys that have one of the O(prefixes) but are not in the snapshot.
    type: bool
    default: false
  expired:
    description:
      - Whether to also restore keys that had a lease in the snapshot, and are now missing or no longer attached to that
        lease. Examples are service registrations and released locks. A restored lock blocks other clients.
      - A missing key gets its lease from the snapshot. If that lease has ended, the key is created without a lease, so
        it never expires.
    type: bool
    default: false
    version_added: 2.0.0
notes:
  - A key that still exists keeps its current lease.
seealso:
  - module: quorum.etcd.snapshot
  - module: quorum.etcd.usage_info
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Restore the deleted keys of an application
  quorum.etcd.restore_keys:
    endpoints: http://192.0.2.11:2379
    snapshot: /var/backups/etcd/etcd-20261217T160000Z-infra1.db
    prefixes: /app/
    overwrite: false
  run_once: true

- name: Show what has changed below /app/ since a point in time
  quorum.etcd.restore_keys:
    endpoints: http://127.0.0.1:2379
    config_dir: /etc/etcd
    moment: 2026-12-21 14:05
    prefixes: /app/
    overwrite: true
    delete: true
  check_mode: true
  diff: true
  run_once: true
"""

RETURN = r"""
msg:
  description: A summary of the result.
  returned: success
  type: str
  sample: "1 created: /app/color"
created:
  description: The keys that were created because they did not exist.
  returned: success
  type: dict
  contains: &keys
    count:
      description: The number of keys.
      type: int
      sample: 1
    names:
      description: The names of the first 100 keys. Characters that are not printable are escaped.
      type: list
      elements: str
      sample: [/app/color]
updated:
  description: The keys that were overwritten because they had a different value.
  returned: success
  type: dict
  contains: *keys
deleted:
  description: The keys that were deleted because they are not in the snapshot, if O(delete=true).
  returned: success
  type: dict
  contains: *keys
surplus:
  description: The keys that are not in the snapshot but were kept, if O(delete=false).
  returned: success
  type: dict
  contains: *keys
newer:
  description: The keys that have a different value but were not overwritten.
  returned: success, or if the module fails because O(overwrite) is not set
  type: dict
  contains: *keys
expired:
  description: The keys that were left out because they have lost their lease, if O(expired=false).
  returned: success
  type: dict
  contains: *keys
  version_added: 2.0.0
unleased:
  description: The restored keys that had a lease in the snapshot and now have no lease.
  returned: success
  type: dict
  contains: *keys
conflicts:
  description: The keys that were not restored because another client changed them at the same time.
  returned: success
  type: dict
  contains: *keys
oversized:
  description: The keys that were not restored because they are larger than the cluster's C(max-request-bytes).
  returned: success
  type: dict
  contains: *keys
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Log in with a user and its password.
"""

import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.formats.convert import open_backup
from ..module_utils._backup.module_binaries import connected_binaries, module_binaries
from ..module_utils._backup.restore.key_source import existing_snapshot, temporary_snapshot
from ..module_utils._backup.schedule import Schedule
from ..module_utils._client.keys import open_clients
from ..module_utils._cluster.keys.restore import (
    MAX_NAMED_KEYS,
    Restored,
    RestorePolicy,
    Restorer,
    distinct_prefixes,
    format_restored,
)
from ..module_utils._core.model import RunCommand, dataclass_from_mapping
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    backups_spec,
    connection_from_params,
    connection_spec,
    run_module,
)


def argument_spec() -> ArgumentSpec:
    """Return the module's options."""
    own = {
        "snapshot": {"type": "path"},
        "discard": {"type": "bool", "default": False},
        "moment": {"type": "str"},
        "service": {"type": "str"},
        "prefixes": {"type": "list", "elements": "str", "required": True, "no_log": False},
        "overwrite": {"type": "bool"},
        "delete": {"type": "bool", "default": False},
        "expired": {"type": "bool", "default": False},
    }
    one = [["snapshot", "moment"]]
    return ArgumentSpec(own, backups_spec(), connection_spec(), required_one_of=one, mutually_exclusive=one)


def source_snapshot(params: t.Mapping[str, t.Any], run: RunCommand, *, check_mode: bool) -> t.ContextManager[str]:
    """Return a context manager that yields the path of the snapshot that the options select."""
    if params["snapshot"]:
        return existing_snapshot(params["snapshot"], discard=params["discard"], check_mode=check_mode)
    if params["service"]:
        Schedule(params["service"], params["config_dir"], run).flush_wal_archive()
    return temporary_snapshot(connected_binaries(params), params["path"], params["cluster"], float(params["moment"]))


def restore(params: t.Mapping[str, t.Any], run: RunCommand, *, check_mode: bool) -> tuple[Restored, str, list[str]]:
    """Write the keys with the requested prefixes from the snapshot to the cluster.

    Return what was changed, a note about the backup if it had to be converted to a snapshot, and a sentence for each
    prefix that matches no key in the snapshot.

    The snapshot is the option ``snapshot``, or is built from the WAL archive for ``moment``. With ``discard``, the file
    ``snapshot`` is deleted afterwards; see ``existing_snapshot`` for the exceptions.
    """
    prefixes = distinct_prefixes(params["prefixes"])
    source = source_snapshot(params, run, check_mode=check_mode)
    with source as snapshot, open_backup(snapshot, lambda: module_binaries(params)) as (database, note), open_clients(
        params["endpoints"], connection_from_params(params), params["transport"]
    ) as clients:
        restorer = Restorer(database, clients, dataclass_from_mapping(RestorePolicy, params))
        return restorer.run(prefixes, check_mode=check_mode), note, restorer.describe_unmatched(prefixes)


def build_diff(restored: Restored) -> dict[str, str]:
    """Build the ``before`` and ``after`` text of a diff for the first ``MAX_NAMED_KEYS`` changed keys, sorted by name.

    The diff contains no values, because values may be secrets.
    """
    before = {
        **dict.fromkeys(restored.deleted.names, ""),
        **dict.fromkeys(restored.updated.names, ": the current value"),
    }
    after = {
        **dict.fromkeys(restored.created.names, ""),
        **dict.fromkeys(restored.updated.names, ": the value in the snapshot"),
    }
    names = sorted({*before, *after})[:MAX_NAMED_KEYS]
    return {
        side: "".join(f"{name}{notes[name]}\n" for name in names if name in notes)
        for side, notes in (("before", before), ("after", after))
    }


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Restore the keys from a snapshot or a point in time, and return the changes, a diff and a summary in ``msg``.

    With ``discard``, the snapshot file is deleted afterwards. See ``existing_snapshot`` for the exceptions.
    """
    restored, note, unmatched = restore(module.params, module.run_command, check_mode=module.check_mode)
    for warning in unmatched:
        module.warn(warning)
    lines = [format_restored(restored, check_mode=module.check_mode), *unmatched, *([f"note: {note}"] if note else [])]
    text = "\n  ".join(lines)
    return {"changed": restored.changed, "msg": text, "diff": build_diff(restored), **dataclasses.asdict(restored)}


def main() -> None:
    """Parse the options, restore keys from a snapshot or a point in time, and exit with the result."""
    run_module(act, argument_spec())


if __name__ == "__main__":
    main()
