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
    required: true
  member_ids:
    description: The IDs of all members, by which a later run finds the members that have missed the marker.
    type: list
    elements: str
    required: true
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
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._deployment.access_marker import leave_marker
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Leave the marker, and return the module's result."""
    params = module.params
    if not module.check_mode:
        leave_marker(params["config_dir"], params["users_changed_at"], params["member_ids"])
    return {"changed": True}


def main() -> None:
    """Parse the options, leave the marker, and exit with the result."""
    own = {
        "config_dir": {"type": "path", "required": True},
        "users_changed_at": {"type": "float", "required": True},
        "member_ids": {"type": "list", "elements": "str", "required": True},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
