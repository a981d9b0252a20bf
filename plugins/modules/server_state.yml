# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: server_state
  short_description: (internal) Stop, drain or unadopt the server of a host
  version_added: 1.5.0
  description:
    - Runs M(quorum.etcd.server) with the options that a plan would derive from the host's variables. Neither plans nor
      validates the cluster.
    - Reads the result of M(quorum.etcd.observe). With O(state=unadopted), validates and evaluates the variables of
      these options instead.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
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
    state:
      description: See O(quorum.etcd.server#module:state).
      type: str
      choices: [stopped, away, back, unadopted]
      required: true
    reboot:
      description:
        - With O(state=away) and O(state=back), the name of the variable that contains the host's result of
          M(quorum.etcd.reboots).
      type: str
      default: __etcd_reboot
    former_boot:
      description: See O(quorum.etcd.server#module:former_boot).
      type: str
    member_id:
      description: See O(quorum.etcd.server#module:member_id).
      type: str
    peer_check:
      description: See O(quorum.etcd.server#module:peer_check).
      type: str
    hosts:
      description:
        - With O(state=unadopted), the hosts of all clusters. Downtime needs the consent of all hosts of the same
          cluster.
      type: list
      elements: str
      default: []
    spec:
      description: See O(quorum.etcd.observe#module:spec).
      type: str
      default: __etcd_spec
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Stop the server
    quorum.etcd.server_state:
      state: stopped
RETURN:
  actions:
    description: See RV(quorum.etcd.server#module:actions). The other values of that module are returned, too.
    returned: success
    type: list
    elements: str
    sample: [stop etcd]
