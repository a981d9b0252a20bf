# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: summary
  short_description: (internal) Print what a run has done, and what to do next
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
      description: The operation of the run.
      type: str
      choices: [converge, backup, defragment, restore, switchover, failover, destroy, stop, reboot, unadopt]
      default: converge
    dns:
      description:
        - The position of the task in a playbook with plays for DNS. Such a run prints one summary, in its last play.
        - V(setup) is in the plays that set up DNS, and V(cleanup) is in the play that cleans up.
        - V(before-cleanup) is in the play for the clusters.
      type: str
      choices: [setup, before-cleanup, cleanup]
      version_added: 1.4.0
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Summarize the run
    quorum.etcd.summary:
      operation: backup
    run_once: true
RETURN:
  msg:
    description: The printed summary, which is empty if a later play prints the summary.
    returned: success
    type: str
    sample: "summary of cluster etcd: nothing was changed"
  clusters:
    description: The summaries of the clusters, as data for the play that cleans up.
    returned: if the playbook has that play
    type: list
    elements: dict
    sample: []
  is_final:
    description: Whether the run can leave out the play that cleans up.
    returned: with RV(clusters)
    type: bool
    version_added: 1.5.0
    sample: true
