# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: summary
  short_description: Print what a run has done, and what to do next
  version_added: 1.3.0
  description:
    - Prints for each cluster what was done, what was not done, the last known state, the cause of a failure, and the
      next step. Clusters with a failure come last.
    - Reads only the results that the roles have registered, and contacts no host. It never fails.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    operation:
      description: The operation of the run. With V(dns), only failures are summarized.
      type: str
      choices: [converge, backup, defragment, restore, switchover, failover, destroy, stop, reboot, unadopt, dns]
      default: converge
    members:
      description: For O(operation=dns), the inventory hosts whose summaries from an earlier play are repeated.
      type: list
      elements: str
      default: []
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Summarize the run
    quorum.etcd.summary:
      operation: backup
    run_once: true
RETURN:
  msg:
    description: The printed summary.
    returned: success
    type: str
    sample: "summary of cluster etcd: nothing was changed"
