#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: access_marker
short_description: (internal) Record on a member that users lose read access now
version_added: 2.0.0
description:
  - Leaves a marker in the configuration directory. The next plan restarts a server that is older than its marker,
    because that server may still serve the watches of clients that have lost their access.
  - With O(put_back), the module undoes an earlier call, because no access was reduced after all.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - Each call records the present moment.
options:
  config_dir:
    description: The configuration directory of the instance.
    type: path
    required: true
  users_changed_at:
    description: The controller's Unix time of the change. All members get the same time for one change.
    type: float
  member_ids:
    description: The IDs of all members, by which a later run finds the members that have missed the marker.
    type: list
    elements: str
  put_back:
    description:
      - The RV(replacement) that an earlier call has returned. If that call's marker is still in place, the module
        replaces it with the previous marker.
      - Either this option, or both O(users_changed_at) and O(member_ids) are required.
    type: dict
    version_added: 3.0.0
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.auth
"""

EXAMPLES = r"""
- name: Record that read access is reduced
  quorum.etcd.access_marker:
    config_dir: /etc/etcd
    users_changed_at: 1799156340
    member_ids: [8e9e05c52164694d]
"""

RETURN = r"""
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
replacement:
  description: The new marker and the previous marker, for O(put_back).
  returned: if a marker was left
  type: dict
  version_added: 3.0.0
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.model import decode, encode
from ..module_utils._deployment.access_marker import AccessMarker, leave_marker, put_back_marker, read_marker
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Leave a marker or put back the previous marker, and return the module's result."""
    params = module.params
    config_dir = params["config_dir"]
    if module.check_mode:
        return {"changed": True}
    if params["put_back"]:
        own, previous = (decode(AccessMarker, params["put_back"][name]) for name in ("own", "previous"))
        return {"changed": put_back_marker(config_dir, own, previous)}
    previous = read_marker(config_dir)
    own = leave_marker(config_dir, params["users_changed_at"], params["member_ids"])
    return {"changed": True, "replacement": {"own": encode(own), "previous": encode(previous)}}


def main() -> None:
    """Parse the options, change the marker, and exit with the result."""
    own = {
        "config_dir": {"type": "path", "required": True},
        "users_changed_at": {"type": "float"},
        "member_ids": {"type": "list", "elements": "str"},
        "put_back": {"type": "dict"},
    }
    one = [["users_changed_at", "put_back"]]
    together = [["users_changed_at", "member_ids"]]
    run_module(act, ArgumentSpec(own, required_one_of=one, mutually_exclusive=one, required_together=together))


if __name__ == "__main__":
    main()
