# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: reboots
  short_description: (internal) Plan a rolling reboot
  version_added: 1.1.0
  description:
    - Finds the machines that need a reboot, and orders them so that each cluster has only one machine down at a time.
      Prints the plan.
    - The variable C(etcd_reboot) of each host can select other machines instead.
    - This module is part of the entry point C(reboot) of the role P(quorum.etcd.etcd#role), and is not meant to be used
      without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    hosts:
      description: All inventory hosts that may be rebooted, from any number of clusters. Only used without O(plan).
      type: list
      elements: str
      default: []
    registries:
      description: The O(hosts) that run the discovery services of other clusters.
      type: list
      elements: str
      default: []
    dns_hosts:
      description: The O(hosts) that are DNS servers for members.
      type: list
      elements: str
      default: []
    without_members:
      description: The O(dns_hosts) that belong to no cluster.
      type: list
      elements: str
      default: []
    with_tasks:
      description:
        - Whether the user has provided tasks to run on each machine. If the controller is one of the machines, it runs
          these tasks too, but is not rebooted.
      type: bool
      default: false
    plan:
      description:
        - The name of the variable that contains the result of an earlier call. If set, the module returns the host's
          step in O(turn).
      type: str
    turn:
      description:
        - The number of the turn. In turn V(0), the host fails if its cluster would lose its quorum during a reboot.
      type: int
      default: 0
    refused:
      description:
        - The name of the variable that contains a rescued result with refusals. If set, the host fails with these
          refusals, which M(ansible.builtin.fail) could not return.
      type: str
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.server
EXAMPLES: |
  - name: Plan the reboots
    quorum.etcd.reboots:
      hosts: "{{ groups['etcd'] }}"
    run_once: true
RETURN:
  msg:
    description: The printed plan.
    returned: without O(plan)
    type: str
    sample: "cluster etcd: no machine needs a reboot"
  turns:
    description: The number of turns.
    returned: without O(plan)
    type: int
    sample: 2
  steps:
    description: The step of each host, keyed by host.
    returned: without O(plan)
    type: dict
    sample: {}
  refused:
    description: The reason why a host's cluster was refused and is not changed, keyed by host.
    returned: without O(plan)
    type: dict
    sample: {}
  step:
    description: The host's step in this turn. Empty if the host has nothing to do.
    returned: with O(plan)
    type: dict
    sample: {}
