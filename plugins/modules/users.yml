# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: users
  short_description: (internal) Manage authentication and users of a planned cluster
  version_added: 0.1.0
  description:
    - Calls M(quorum.etcd.auth) on this host, with the connection settings from the host's plan.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it. The plan comes
      from M(quorum.etcd.plan).
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: full
    diff_mode:
      support: full
    idempotent:
      support: full
  options:
    plan:
      description: The name of the variable that contains the result of M(quorum.etcd.host_plan).
      type: str
      required: true
    enabled:
      description: Whether authentication is enabled. If not set, the current state is kept.
      type: bool
    users:
      description:
        - The users, keyed by name, in the format of the variable C(etcd_users). Only the users that the plan names are
          changed.
      type: dict
      default: {}
    user:
      description: The user to log in as.
      type: str
    password:
      description: The password of O(user).
      type: str
    new_password:
      description: A new password for O(user).
      type: str
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.auth
    - module: quorum.etcd.plan
EXAMPLES: |
  - name: Manage authentication and users
    quorum.etcd.users:
      plan: __etcd_plan
      enabled: true
      user: root
      password: "{{ vaulted_root_password }}"
RETURN:
  access_reduced:
    description: See RV(quorum.etcd.auth#module:access_reduced).
    returned: success, or if a request to etcd has failed
    type: bool
    sample: false
  enabled:
    description: Whether authentication is now enabled, or in check mode would be enabled.
    returned: success
    type: bool
    sample: true
