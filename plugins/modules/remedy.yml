# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: remedy
  short_description: (internal) Repair clusters in response to alerts
  version_added: 1.1.0
  description:
    - For each cluster with alerts, runs the playbook that resolves these alerts. The playbook runs on the controller,
      with the separate inventory in O(inventory).
    - If there is no such playbook, or if the playbook does not resolve the problem, the module fails with the command
      that an operator has to run.
    - This module is part of the rulebook C(quorum.etcd.alerts), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: none
      details:
        - Use O(check) instead.
    diff_mode:
      support: none
    idempotent:
      support: none
  options:
    alerts:
      description: The C(alerts) of an Alertmanager notification, as percent-encoded JSON.
      type: str
      required: true
    received:
      description:
        - The time at which the notification was received. Playbooks that have succeeded since then are not run again.
      type: str
      required: true
    inventory:
      description:
        - The inventory that contains the clusters. Alerts for other clusters are ignored.
        - The playbook runs are recorded in C(.etcd/remedies.json) next to the inventory.
      type: path
      required: true
    alertmanager:
      description:
        - The URL of an Alertmanager. If an operator has to run a command, the module sends the command there as the
          alert C(etcdNeedsPerson).
      type: str
      default: ""
    check:
      description: Whether to run the playbooks with C(--check), as a dry run.
      type: bool
      default: false
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Repair the clusters
    quorum.etcd.remedy:
      alerts: "{{ event.payload.alerts | tojson | urlencode }}"
      received: "{{ event.meta.received_at }}"
      inventory: /srv/inventory/inventory.yml
RETURN:
  msg:
    description: What an operator has to do, including the command to run. Empty if no action is needed.
    returned: always
    type: str
    sample: "etcd cluster main: etcdInsufficientMembers: data or the quorum are at stake, so nothing was done."
