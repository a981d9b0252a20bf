# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: dns_plan
  short_description: (internal) Plan the next stage of the plays for DNS
  version_added: 1.4.0
  description:
    - Decides which hosts get which records and nameservers, and prints the changes of the previous stage.
    - Reads only the inventory and registered results, and contacts no host.
    - Keeps a file in C(.etcd/dns) next to the inventory for each host with records. With that file, the lookup
      P(quorum.etcd.dns_hosts#lookup) still returns the host after the last cluster that needs DNS records has left the
      inventory, so that a run can remove the records. The files of hosts that are no longer in the inventory are
      removed, if the run has a single inventory source.
    - This module is part of the playbook C(quorum.etcd.site), and is not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
  attributes:
    check_mode:
      support: full
    diff_mode:
      support: none
    idempotent:
      support: full
  options:
    stage:
      description:
        - The stage. The stages run in the listed order, and the clusters change between V(ready) and V(review).
        - Each stage reads the result of the previous stage from the variable C(__site_dns).
      type: str
      choices: [records, resolvers, ready, review, cleanup, done]
      required: true
    operation:
      description: In the first stage, the operation of the run.
      type: str
      choices: [converge, restore, failover]
      default: converge
    dns_hosts:
      description: In the first stage, the inventory hosts that serve the records.
      type: list
      elements: str
      default: []
  author:
    - The quorum.etcd authors (@quorum-etcd)
EXAMPLES: |
  - name: Plan the records
    quorum.etcd.dns_plan:
      stage: records
      dns_hosts: [ns1]
    register: __site_dns
    run_once: true
RETURN:
  servers:
    description: The domains for each DNS host that is to be configured.
    returned: success
    type: dict
    sample: {ns1: []}
  clients:
    description: The C(nameservers) and the C(state) for each other host whose resolver is to be configured.
    returned: success
    type: dict
    sample: {etcd1: {nameservers: [192.0.2.53], state: present}}
  intent:
    description: What the run does with the members, for the option C(usage) of the modules.
    returned: success
    type: dict
    sample: {leaving_names: [etcd1.example.com]}
  can_defer:
    description: Whether the modules may postpone a removal instead of failing.
    returned: success
    type: bool
    sample: true
  needs_cleanup:
    description: Whether the stages V(cleanup) and V(done) must run, according to what has happened so far.
    returned: success
    type: bool
    sample: false
  hosts_to_observe:
    description: The hosts to observe again before the stage V(cleanup).
    returned: success
    type: list
    elements: str
    sample: [etcd1]
  resolvers_to_read:
    description: The hosts whose nameservers must be known before a nameserver is removed.
    returned: success
    type: list
    elements: str
    sample: [etcd1]
  has_records:
    description: Whether each DNS host has records of this inventory.
    returned: success
    type: dict
    sample: {ns1: true}
  blocking_hosts:
    description: The hosts whose failures end the run.
    returned: success
    type: list
    elements: str
    sample: []
  operation:
    description: The value of O(operation) in the first stage.
    returned: success
    type: str
    sample: converge
  dns_hosts:
    description: The value of O(dns_hosts) in the first stage.
    returned: success
    type: list
    elements: str
    sample: [ns1]
  domains:
    description: The records of the members, as from the filter P(quorum.etcd.dns_domains#filter).
    returned: success
    type: list
    elements: dict
    sample: []
  other_records:
    description: The lines that the DNS hosts have in C(dnsmasq_records).
    returned: success
    type: list
    elements: str
    sample: []
  previous_addresses:
    description: The values of RV(quorum.etcd.dnsmasq#module:previous_addresses) from all DNS hosts.
    returned: success
    type: dict
    version_added: 1.5.0
    sample: {etcd1.example.com: [192.0.2.11]}
  changes:
    description: The changes of all earlier stages, as in RV(quorum.etcd.dns_changes#module:changes).
    returned: success
    type: list
    elements: dict
    sample: []
