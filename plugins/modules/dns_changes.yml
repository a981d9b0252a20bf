# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: dns_changes
  short_description: (internal) Report the changes to DNS on a host
  version_added: 1.3.0
  description:
    - Prints what the role changes on the host, in the same form as the plan of a cluster.
    - This module is part of the role P(quorum.etcd.dnsmasq#role), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    results:
      description: The names of the variables with results of M(quorum.etcd.dnsmasq) or M(quorum.etcd.resolv_conf).
      type: list
      elements: str
      required: true
    closed_port:
      description: The port that the role opens in the firewall, or V(0).
      type: int
      default: 0
    quiet:
      description: Whether to only return the changes, because the playbook prints the changes of all hosts together.
      type: bool
      default: false
      version_added: 1.4.0
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Show the changes
    quorum.etcd.dns_changes:
      results: [__dnsmasq_result]
RETURN:
  msg:
    description: The printed changes.
    returned: success
    type: str
    sample: "DNS: changes\n  dnsmasq.service on dns1: restarts"
  changes:
    description: The changes, as in RV(quorum.etcd.plan#module:changes), with an empty C(cluster).
    returned: success
    type: list
    elements: dict
    sample: []
