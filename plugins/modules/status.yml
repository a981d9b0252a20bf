# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  module: status
  short_description: (internal) Show the state of clusters as a table
  version_added: 0.1.0
  description:
    - Combines the observed state of each cluster's hosts, prints it as a table, and returns it.
    - This module is part of the entry point C(status) of the role P(quorum.etcd.etcd#role), and is not meant to be used
      without it.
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
      description:
        - The file on the controller in which the status is going to be saved. The module warns if Ansible would read
          that file as an inventory.
      type: str
    report_failure:
      description: Whether to return RV(failure). The module itself does not fail, so that the status can be saved.
      type: bool
      default: false
      version_added: 1.3.0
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
    description: The printed table. Empty if the run's output is machine-readable, such as JSON.
    returned: success
    type: str
    sample: "cluster etcd (cdf818194e3a8c32): 3 of 3 healthy"
  failure:
    description:
      - With O(report_failure=true), a message that names the clusters that are not known to be healthy, or that have
        findings about protection. Otherwise empty.
    returned: success
    type: str
    version_added: 1.3.0
    sample: "The cluster etcd needs attention: backup-overdue."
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
          - V(null) if unknown, because hosts that could not be observed, or servers that require authentication, may
            form a quorum.
          - Also V(null) if the hosts are in several clusters.
        type: bool
        sample: true
      parts:
        description:
          - If the hosts with this C(etcd_cluster_name) are in several clusters (a split brain), one entry for each of
            these clusters. Otherwise empty.
          - If some hosts are in none of these clusters, or if their cluster is unknown, they form a last part that has
            no RV(clusters[].id).
        type: list
        elements: dict
        sample: []
      unidentified:
        description:
          - The hosts whose servers serve clients but do not reveal their cluster ID. They may be in another cluster.
        type: list
        elements: str
        sample: []
      findings:
        description:
          - The problems that leave the cluster unprotected or make it slow, with the most urgent problem first.
        type: list
        elements: dict
        contains:
          code:
            description: The code of the finding. Codes are stable and documented.
            type: str
            sample: disk-slow
          subject:
            description: The member or cluster that the finding is about.
            type: str
            sample: etcd2
          reason:
            description: What is wrong, with the evidence.
            type: str
            sample: >-
              the disk is slow: 99 % of 312 writes to the WAL in 2 s took up to 48 ms, and etcd needs less than 10 ms
          remedy:
            description: A suggestion for how to fix the problem.
            type: str
            sample: Give etcd a faster disk, or one of its own.
      accepted_findings:
        description: The findings that C(etcd_accepted_findings) keeps out of RV(clusters[].findings).
        type: list
        elements: dict
        version_added: 1.3.0
        sample: []
      not_checked:
        description: What could not be checked, each with the reason.
        type: list
        elements: str
        version_added: 1.3.0
        sample: ["the CA keys, because this run has no vault password"]
      has_no_data:
        description: Whether all hosts were observed, and none of them has a server or data.
        type: bool
        version_added: 1.3.0
        sample: false
      stored:
        description:
          - The time of the latest state that is proven to be restorable from the restic repository alone, in seconds
            since the epoch. V(0) without such a proof.
        type: float
        sample: 1790003600.0
      repository:
        description:
          - The evidence for RV(clusters[].stored). V(null) if no repository is known.
          - C(proof) is the latest C(server.repository) of M(quorum.etcd.server_info), or V(null). C(doubt) says why the
            repository counts as not checked, or is empty.
        type: dict
        version_added: 1.3.0
        sample: {"proof": null, "doubt": "no upload has verified it yet"}
      alarms:
        description:
          - The types of the active alarms, V(NOSPACE) or V(CORRUPT). The cluster rejects writes while an alarm is
            active.
        type: list
        elements: str
        sample: []
      backup:
        description: The newest snapshot on the hosts, V(null) if there is none.
        type: dict
        sample: {"host": "etcd2", "path": "/srv/x.db", "time": 1790000000.0, "revision": 7, "proven": true}
      moments:
        description:
          - The time ranges that point-in-time recovery can restore, earliest first. Each range has its start and end in
            seconds since the epoch.
        type: list
        elements: list
        sample: [[1790000000.0, 1790003600.0]]
      damaged:
        description: Snapshots that are newer than RV(clusters[].backup), but whose checksum does not match.
        type: list
        elements: str
        sample: []
      backups_unknown:
        description: Hosts whose backup directory does not answer, each with the reason.
        type: list
        elements: str
        sample: []
      not_backed_up:
        description: Warnings about data that no backup includes, such as keys of the v2 API.
        type: list
        elements: str
        version_added: 1.1.0
        sample: []
      backup_failed:
        description: Hosts whose last scheduled snapshot failed, unless another member has taken that snapshot.
        type: list
        elements: str
        sample: []
      backup_units:
        description: For each host in RV(clusters[].backup_failed), the unit that takes its snapshots.
        type: list
        elements: str
        sample: []
      scheduled:
        description: Whether snapshots are scheduled.
        type: bool
        sample: true
      fullest:
        description: Size and quota, in bytes, of the database that is closest to its quota. V(null) if unknown.
        type: dict
        sample: {"size": 20480, "quota": 0}
      free:
        description: The number of bytes that defragmenting the database in RV(clusters[].fullest) would free.
        type: int
        sample: 4096
      reboots:
        description: The hosts whose machines need a reboot, each with the reasons.
        type: list
        elements: str
        sample: [etcd2 (a newer kernel is installed)]
      applications:
        description:
          - The applications in the CA directory's record of issued certificates, as far as this controller has it.
        type: list
        elements: dict
        version_added: 2.0.0
        contains:
          host:
            description: The inventory host of the application.
            type: str
          path:
            description: The path of the certificate on that host.
            type: str
          removed:
            description: Whether a task has removed the certificate from the host.
            type: bool
          certificates:
            description: The application's certificates that an observed member accepts, the oldest first.
            type: list
            elements: dict
            contains:
              serial_number:
                description: The serial number, as OpenSSL prints it.
                type: str
              user:
                description: The etcd user as which the certificate authenticates. Empty if there is no such user.
                type: str
              expires:
                description: The end of the validity, in seconds since the epoch.
                type: int
      clients:
        description:
          - A summary of the connected clients. Empty if the clients of no member are known.
          - M(quorum.etcd.server_info) returns the details.
        type: str
        version_added: 1.1.0
        sample: patroni.service on db1, db2, db3; app1 (8 connections)
      unlisted_users:
        description:
          - The etcd users that C(etcd_users) does not have, except for root and C(etcd_auth_user).
          - Empty if the playbooks have no login.
        type: list
        elements: str
        version_added: 2.0.0
        sample: [coredns]
      fencing:
        description:
          - The reasons why members are fenced, the problems that prevent fencing from working, and the members that did
            not rejoin after a restore or a failover.
        type: list
        elements: str
        sample: []
      changes:
        description: The last changes that this collection has made, the newest first.
        type: list
        elements: dict
        contains:
          time:
            description: The time at which the last host was changed, in seconds since the epoch.
            type: float
            sample: 1790000000.0
          hosts:
            description: The hosts, in the order in which they were changed.
            type: list
            elements: str
            sample: [etcd1, etcd3, etcd2]
          text:
            description: What was done, and why.
            type: str
            sample: restart (to upgrade from 3.5.37 to 3.6.18)
      rows:
        description: One entry for each member, and for each host that has no member.
        type: list
        elements: dict
        contains:
          name:
            description: The member's name.
            type: str
            sample: etcd1
          host:
            description: The inventory host of the member. Empty if the member has no host in the inventory.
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
              - V(unobserved) for a member that is on none of the hosts of this run, or V(learner (unobserved\)) if that
                member is a learner.
              - V(unknown) for a member that does not report its role, or whose host could not be observed.
              - V(proxy) for a host that runs a proxy. V(none) for any other host whose member is in no member list.
            type: str
            sample: leader
          healthy:
            description: Whether the member answers a linearizable read and has no V(CORRUPT) alarm.
            type: bool
            sample: true
          version:
            description: The version of the server.
            type: str
            sample: 3.6.18
          db_size:
            description: The size of the database, in bytes.
            type: int
            sample: 20480
          db_size_in_use:
            description: The used part of the database, in bytes.
            type: int
            sample: 16384
          raft_index:
            description: The index of the last Raft entry.
            type: int
            sample: 9
          lag:
            description: The number of Raft entries by which the member lags behind the leader.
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
            description:
              - The earliest expiry time of the member's certificates, in seconds since the epoch. V(null) without TLS.
            type: float
            sample: 1890000000.0
          stands_by:
            description: The data center of a standby member. Empty for other members.
            type: str
            sample: ams
          is_member:
            description:
              - Whether the entry counts as a member, unlike a proxy, a new host, or the host of a removed member.
              - If no host knows the members, all hosts except for proxies count.
            type: bool
            sample: true
            version_added: 1.5.0
          problem:
            description: What is wrong with the member, or why it was not observed.
            type: str
            sample: is unreachable
