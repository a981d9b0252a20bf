# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: stop_plan
  short_description: (internal) Find the leaders, and decide whether a stop needs a confirmation
  version_added: 1.5.0
  description:
    - This module is part of the entry point C(stop) of the role P(quorum.etcd.etcd#role), and is not meant to be used
      without it. The task needs C(run_once).
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    status:
      description: The name of the variable that contains the result of M(quorum.etcd.status).
      type: str
      required: true
    health:
      description: The name of the variable that contains each host's result of M(quorum.etcd.cluster_info), if any.
      type: str
      required: true
      version_added: 2.0.0
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Plan the stop
    quorum.etcd.stop_plan:
      status: __etcd_status
      health: __etcd_health
    run_once: true
RETURN:
  leaders:
    description: The hosts of the leaders, which stop last.
    returned: success
    type: list
    elements: str
    sample: [etcd2]
  consequence:
    description: Which clusters would stop or lose their quorum, as sentences for the question. Empty if none would.
    returned: success
    type: str
    sample: This would stop all servers of cluster etcd (etcd1, etcd2, etcd3).
  needs_confirmation:
    description: Whether there is such a consequence, although not all hosts have C(etcd_stop).
    returned: success
    type: bool
    sample: true
