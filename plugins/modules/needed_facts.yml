# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: needed_facts
  short_description: (internal) Gather facts if the variables of a role need them
  version_added: 2.0.0
  description:
    - Gathers the facts of the host if a variable of the role that contains this task uses a fact that is missing.
      Otherwise, the task does not connect to the host.
    - The task never fails. The role registers its result as C(__ROLE_facts), and M(quorum.etcd.validate) reports a
      failure in that result.
    - This module is part of the roles of this collection, and is not meant to be used without them.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options: {}
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.validate
EXAMPLES: |
  - name: Gather the facts that the variables use
    quorum.etcd.needed_facts:
    register: __etcd_facts
RETURN:
  ansible_facts:
    description: The facts of the host.
    returned: if the task has gathered them
    type: dict
  gathered:
    description: Whether this task or an earlier task of the role has gathered the facts.
    returned: unless the facts could not be gathered
    type: bool
    sample: true
  connection_error:
    description: The reason why the host is unreachable.
    returned: if the host is unreachable
    type: str
    sample: No route to host
  failure:
    description: The result of the failed attempt to gather facts.
    returned: if the attempt has failed
    type: dict
    sample: {"failed": true, "msg": "Missing sudo password"}
