# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: turn
  short_description: (internal) Run a host's step of a turn
  version_added: 0.1.0
  description:
    - Runs the modules that the host's step in a plan needs. First M(quorum.etcd.member) removes, adds or updates a
      member. Then M(quorum.etcd.server) changes the host's server. Finally, a new member is promoted once it is
      healthy.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it. The plan comes
      from M(quorum.etcd.plan).
    - Fails without changes if a host that this step depends on has failed. Is skipped if the host has no step.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: full
      details: Does not predict changes to the member list, which the plan has already checked.
    diff_mode:
      support: full
    idempotent:
      support: full
  options:
    plan:
      description: The name of the variable that contains the result of M(quorum.etcd.host_plan).
      type: str
      required: true
    number:
      description: The number of the turn, starting at V(0).
      type: int
      required: true
    phase:
      description: See O(quorum.etcd.server#module:phase).
      type: str
      choices: [turn, start, wait]
      default: turn
    last:
      description:
        - Whether this is the last call for the turn.
        - Servers that start together only become healthy once a quorum of them is running, so earlier calls return
          after a few seconds with RV(waiting=true). The play then knows which servers have failed. If the remaining
          servers cannot form a quorum, the last call fails immediately.
      type: bool
      default: false
    password:
      description: The password of C(etcd_auth_user), if that variable is set.
      type: str
    new_password:
      description: Another password to try if O(password) is rejected.
      type: str
    restic:
      description: The environment variables of the restic repository for snapshots.
      type: dict
      default: {}
    token:
      description:
        - The name of the variable that contains the result of M(quorum.etcd.discovery_token) on the host that created
          the token.
      type: str
      default: __etcd_token
    discovery_password:
      description: The password of C(etcd_discovery_user), if that variable is set.
      type: str
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.plan
    - module: quorum.etcd.server
    - module: quorum.etcd.member
EXAMPLES: |
  - name: Run the first turn
    quorum.etcd.turn:
      plan: __etcd_plan
      number: 0
RETURN:
  has_step:
    description: V(false), because the task has done nothing.
    returned: if the host has no step in the turn
    type: bool
    sample: false
  waiting:
    description:
      - Whether the server is running but waits for other servers. If so, call the module again with O(phase=wait) and
        O(last=true).
    returned: success, if a server was started
    type: bool
    sample: false
  left:
    description: Whether the host has skipped its step because another host had failed.
    returned: if the host has skipped its step for this reason
    type: bool
    sample: true
  turn:
    description: The value of O(number).
    returned: failure
    type: int
    version_added: 1.3.0
    sample: 0
  reports:
    description: The lines that M(quorum.etcd.summary) repeats, including those of the host's earlier turns.
    returned: if a step has reported something
    type: list
    elements: str
    version_added: 1.3.0
    sample: ["a test start of etcd with this data has succeeded, at revision 42"]
  replaces_cluster:
    description: RV(quorum.etcd.restore#module:replaces_cluster) of this turn, or of an earlier turn of the host.
    returned: if the host has prepared a restore that replaces a cluster
    type: bool
    version_added: 1.5.0
    sample: true
  run:
    description: RV(quorum.etcd.plan#module:run) of the plans to which RV(reports) belong.
    returned: with RV(reports) or RV(replaces_cluster)
    type: str
    version_added: 1.3.0
    sample: 5f0c91aa2b7d4e0f8c3a6d1e9b4f7a20
