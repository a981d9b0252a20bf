# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: status
  short_description: Show the state of clusters as a table
  version_added: 0.1.0
  description:
    - Combines the observed state of each cluster's hosts, prints it as a table, and returns it.
    - Part of the entry point C(status) of the role P(quorum.etcd.etcd#role), and not meant to be used without it.
  extends_documentation_fragment:
    - quorum.etcd._attributes
    - quorum.etcd._info_module
  options:
    hosts:
      description: All inventory hosts that may be members, of any number of clusters.
      type: list
      elements: str
      required: true
    file:
      description: Where the status is to be saved on the controller. There is a warning if Ansible would read the file
        as an inventory.
      type: str
  author:
    - The quorum.etcd authors (@quorum-etcd)
  seealso:
    - module: quorum.etcd.cluster_info
EXAMPLES: |
  - name: Show the clusters
    quorum.etcd.status:
      hosts: "{{ groups['etcd'] }}"
RETURN:
  msg:
    description: The printed table. Empty if the run's output has a format for programs, such as JSON.
    returned: success
    type: str
    sample: "cluster etcd (cdf818194e3a8c32): 3 of 3 healthy"
  clusters:
    description: The clusters, in the order of their first hosts.
    returned: success
    type: list
    elements: dict
    contains:
      name:
        description: The C(etcd_cluster_name) of the hosts.
        type: str
        sample: etcd
      id:
        description: The hexadecimal cluster ID, empty if no member answers, or if there are several
          RV(clusters[].parts).
        type: str
        sample: cdf818194e3a8c32
      quorum:
        description:
          - Whether the cluster has a quorum, which is true if a member could return the member list.
          - V(null) if unknown, because hosts that could not be observed, or servers that require authentication, may be
            a quorum.
          - V(null) also if the hosts are in several clusters.
        type: bool
        sample: true
      parts:
        description:
          - If the hosts with this C(etcd_cluster_name) are in several clusters, each of them, as an entry of its own.
            Otherwise empty.
          - The last part has no RV(clusters[].id) if it has the hosts that are in none of these clusters, or of which
            that is not known.
        type: list
        elements: dict
        sample: []
      unidentified:
        description: Hosts that serve, but do not show the ID of their cluster. They may be in another one.
        type: list
        elements: str
        sample: []
      findings:
        description:
          - What makes the cluster slow, or will stop it, the most urgent first.
          - Only found if the performance of the members was measured, as C(quorum.etcd.status) does.
        type: list
        elements: dict
        contains:
          code:
            description: The kind of finding, which is stable and documented.
            type: str
            sample: disk-slow
          subject:
            description: The member or cluster.
            type: str
            sample: etcd2
          reason:
            description: What is wrong, with the evidence.
            type: str
            sample: >-
              the disk is slow: 99 % of 312 writes to the log in 2 s took up to 48 ms, and etcd needs less than 10 ms
          remedy:
            description: What to do.
            type: str
            sample: Give etcd a faster disk, or one of its own.
      alarms:
        description:
          - The kinds of active alarms, V(NOSPACE) or V(CORRUPT). The cluster rejects writes while there is one.
        type: list
        elements: str
        sample: []
      backup:
        description: The newest snapshot on the hosts, V(null) if there is none.
        type: dict
        sample: {"host": "etcd2", "path": "/srv/x.db", "time": 1790000000.0, "revision": 7, "proven": true}
      moments:
        description: From when to when any moment can be restored, in seconds since the epoch, the earliest first.
        type: list
        elements: list
        sample: [[1790000000.0, 1790003600.0]]
      damaged:
        description: Newer snapshots whose checksum does not match.
        type: list
        elements: str
        sample: []
      backups_unknown:
        description: Hosts whose backup directory does not answer, each with the reason.
        type: list
        elements: str
        sample: []
      backup_failed:
        description: Hosts whose last scheduled snapshot failed.
        type: list
        elements: str
        sample: []
      backup_units:
        description: For each of these hosts, the unit that takes its snapshots.
        type: list
        elements: str
        sample: []
      scheduled:
        description: Whether snapshots are taken regularly.
        type: bool
        sample: true
      fullest:
        description: Size and quota, in bytes, of the database that is closest to its quota. V(null) if unknown.
        type: dict
        sample: {"size": 20480, "quota": 0}
      free:
        description: How many bytes defragmenting it would give back.
        type: int
        sample: 4096
      reboots:
        description: The hosts whose machines need a reboot, each with the reasons.
        type: list
        elements: str
        sample: [etcd2 (a newer kernel is installed)]
      fencing:
        description: With two data centers, why members are fenced, and what keeps fencing from working.
        type: list
        elements: str
        sample: []
      changes:
        description: The last changes that this collection has made, the newest first.
        type: list
        elements: dict
        contains:
          time:
            description: When it was done on the last of the hosts, in seconds since the epoch.
            type: float
            sample: 1790000000.0
          hosts:
            description: The hosts in their order.
            type: list
            elements: str
            sample: [etcd1, etcd3, etcd2]
          text:
            description: What was done, and why.
            type: str
            sample: restart (is upgraded from 3.5.35 to 3.6.16)
      rows:
        description: One entry for each member, and for each host without one.
        type: list
        elements: dict
        contains:
          name:
            description: The member's name.
            type: str
            sample: etcd1
          host:
            description: The inventory host, empty for a member without one.
            type: str
            sample: etcd1
          id:
            description: The hexadecimal member ID.
            type: str
            sample: 8e9e05c52164694d
          role:
            description:
              - V(leader), V(follower) or V(learner).
              - V(unstarted) for a member that has never started. V(down) for a member whose server is not running.
              - V(unobserved) for a member that no host of this run has, or V(learner (unobserved\)) if it is a learner.
              - V(unknown) for a member that does not report its role, or whose host could not be observed.
              - V(proxy) for a host that runs a proxy. V(none) for any other host whose member is in no member list.
            type: str
            sample: leader
          healthy:
            description: Whether it answers a linearizable read and has no alarm V(CORRUPT).
            type: bool
            sample: true
          version:
            description: The version of the server.
            type: str
            sample: 3.6.16
          db_size:
            description: The size of the database, in bytes.
            type: int
            sample: 20480
          db_size_in_use:
            description: The used part of the database, in bytes.
            type: int
            sample: 16384
          raft_index:
            description: The index of the last raft entry.
            type: int
            sample: 9
          lag:
            description: The number of raft entries that it lags behind the leader.
            type: int
            sample: 0
          alarms:
            description: The active alarms of this member.
            type: list
            elements: str
            sample: [NOSPACE]
          since:
            description: The start time of the process, in seconds since the epoch. V(null) if it is not running.
            type: float
            sample: 1790000000.25
          denied:
            description: Whether the server requires a client certificate or a user.
            type: bool
            sample: false
          valid_until:
            description: When the first of its certificates expires, in seconds since 1970; null without TLS.
            type: float
            sample: 1890000000.0
          stands_by:
            description: The data center of a member that stands by, else empty.
            type: str
            sample: ams
          problem:
            description: What is wrong with the member, or why it was not observed.
            type: str
            sample: is unreachable
