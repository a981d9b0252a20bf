# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: host_plan
  short_description: (internal) Return a host's part of the plan
  version_added: 1.1.0
  description:
    - Returns the part of the result of M(quorum.etcd.plan) that applies to this host. Fails if the plan for the host's
      cluster was refused.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    plans:
      description: The name of the variable that contains the result of M(quorum.etcd.plan).
      type: str
      required: true
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.plan
EXAMPLES: |
  - name: Get this host's part of the plan
    quorum.etcd.host_plan:
      plans: __etcd_plans
    register: __etcd_plan
RETURN:
  rescued:
    description:
      - A digest of the host's last failure that a C(rescue) section has handled. Empty if there was no such failure.
    returned: success
    type: str
    sample: ""
