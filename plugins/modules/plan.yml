# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: plan
  short_description: (internal) Plan the changes to all clusters of a run
  version_added: 0.1.0
  description:
    - Groups the hosts into clusters, validates the desired state of each cluster, and compares it with the observed
      state. Then plans the turns that lead to the desired state, and prints the plans. A turn is a batch of steps that
      run at the same time.
    - Never changes anything on the hosts.
    - If a plan is not safe, M(quorum.etcd.host_plan) fails on the hosts of that cluster with the reason and a remedy.
      The run continues for the other clusters.
    - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
    - Reads the variables of all hosts and their results of M(quorum.etcd.observe). The task needs C(run_once).
    - Fails if the play uses a strategy that lets hosts run ahead of others, such as C(free).
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    operation:
      description: The operation to plan. V(converge) brings the clusters to the desired state.
      type: str
      choices: [converge, backup, defragment, usage, restore, destroy, switchover, failover]
      default: converge
    hosts:
      description:
        - All inventory hosts that may be members, of any number of clusters. Hosts with the same C(etcd_cluster_name)
          are one cluster.
        - Hosts that are not in the play count as unreachable members, so that C(--limit) never shrinks a cluster.
      type: list
      elements: str
      required: true
    other_hosts:
      description:
        - Inventory hosts whose clusters are managed by other plays of this run. Variables that apply to all plays may
          refer to their members.
      type: list
      elements: str
      default: []
    spec:
      description: See O(quorum.etcd.observe#module:spec).
      type: str
      default: __etcd_spec
    plans:
      description: The name of the variable in which the result of this task is registered.
      type: str
      default: __etcd_plans
    again:
      description:
        - Whether to plan the remaining changes for clusters that this run has already changed and then observed again.
          A restore continues in this way.
        - If V(true), O(operation) is always V(converge), and a failure reports that no further changes were made.
      type: bool
      default: false
    completed_preparations:
      description: The preparations that earlier results of this round have asked for with RV(next).
      type: list
      elements: str
      choices: [install_client, read_users]
      default: []
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.observe
    - module: quorum.etcd.host_plan
    - module: quorum.etcd.turn
EXAMPLES: |
  - name: Plan the changes
    quorum.etcd.plan:
      hosts: "{{ groups['etcd'] }}"
    register: __etcd_plans
    run_once: true
RETURN:
  next:
    description:
      - The file in the role's directory C(tasks/plan) with which the hosts in RV(hosts) continue.
      - V(apply) if the plans are made. Otherwise, the name of a preparation, after which the role must plan again.
    returned: success
    type: str
    sample: apply
  completed_preparations:
    description: The value of O(completed_preparations).
    returned: success
    type: list
    elements: str
    sample: [read_users]
  clusters_with_new_client:
    description: The clusters on whose hosts this run installs the gRPC client library.
    returned: if the plans are postponed
    type: list
    elements: str
    sample: [etcd]
  users_fallbacks:
    description:
      - The hosts that must be observed again to read their cluster's users. Nothing else is planned yet.
      - For each host, C(endpoints) has the client URLs to ask instead of the host's own server, and C(with_passwords)
        says whether the host may get the users' passwords.
    returned: if the first member of a cluster could not read the users
    type: dict
    sample: {"etcd2": {"endpoints": [], "with_passwords": true}}
  msg:
    description: The printed plans.
    returned: success
    type: str
    sample: "cluster etcd: nothing to do"
  hosts:
    description:
      - Each host's part of the plan, keyed by host. Hosts that have nothing to do are omitted. Each part has the fields
        of C(HostPlan) in C(plugins/plugin_utils/_planner/plan.py).
      - If the cluster was refused, C(failed) is true, and C(msg) and C(refusals) give the reasons.
    returned: success
    type: dict
    sample: {}
  tasks:
    description:
      - The task files of the role that carry out the plans, in order. All hosts in RV(hosts) run these files. The field
        C(turn) is the number of a turn, and C(title) is the name of its task.
    returned: if RV(next) is V(apply)
    type: list
    elements: dict
    sample: [{"tasks": "install"}, {"tasks": "turn", "turn": 0, "title": "Restart etcd2"}]
  changes:
    description:
      - The changes that these plans make, as in the file that the callback P(quorum.etcd.outcome#callback) writes.
    returned: success
    type: list
    elements: dict
    sample:
      - cluster: etcd
        code: firewall-open
        subject: firewall
        hosts: [etcd1]
        description: ufw opens 2380/tcp
        certain: true
        removes_protection: false
  findings:
    description:
      - The findings about protection before the changes, as in the file that the callback
        P(quorum.etcd.outcome#callback) writes.
    returned: for the first plan of a convergence
    type: list
    elements: dict
    version_added: 1.3.0
    sample: []
  not_checked:
    description: What could not be checked for RV(findings), as in the same file.
    returned: for the first plan of a convergence
    type: list
    elements: dict
    version_added: 1.3.0
    sample: []
  number:
    description: The number of earlier plans in this run that this plan continues.
    returned: success
    type: int
    sample: 0
  run:
    description: A random ID, which is the same for all plans that continue each other.
    returned: success
    type: str
    version_added: 1.3.0
    sample: 5f0c91aa2b7d4e0f8c3a6d1e9b4f7a20
  records:
    description: The work of each cluster in all plans of this run, for M(quorum.etcd.summary).
    returned: success
    type: dict
    version_added: 1.3.0
    sample: {}
  client_urls:
    description: The client URLs of each host's server, including the servers that do not change.
    returned: success
    type: dict
    sample: {"etcd1": ["http://192.0.2.11:2379"]}
  endpoints:
    description: What the filter P(quorum.etcd.endpoints#filter) needs to know about each host of a converged cluster.
    returned: success
    type: dict
    sample:
      etcd1: {cluster: etcd, client_urls: ["http://192.0.2.11:2379"], is_proxy: false, is_removed: false}
