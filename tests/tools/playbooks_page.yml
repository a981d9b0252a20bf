# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The parts of docs/reference/playbooks.md that the argument specification lacks, in the order of the page. Most entry
# points accept all variables of the role, so "variables" selects the variables that control the playbook, with
# wildcards. "examples" maps a comment to the options of a command. Each item of "never" continues "It never".
site:
  details: >-
    The playbook creates a cluster that does not exist, and applies all later changes of the inventory. It also sets up
    the DNS hosts, the discovery service and the proxies.
  guides: [operations, membership, upgrades]
  examples:
    Show what would change: --check --diff
    Apply the inventory: ""
    Remove a member: -e etcd_remove_members=etcd3
  variables:
    - etcd_remove_members
    - etcd_replace_members
    - etcd_allow_downtime
    - etcd_skip_start_checks
    - etcd_allow_downgrade
    - etcd_allow_lockout
    - etcd_skip_version_snapshot
    - etcd_allow_data_loss
    - etcd_start_empty
    - etcd_old_machines_gone
    - etcd_tls_new_authority
    - etcd_auth_new_password
  never:
    - Removes a voter that you have not named, unless `etcd_replace_lost` or `etcd_remove_missing_members` allows it.
    - Deletes the data of a removed or replaced member. The data is moved aside.
    - >-
      Restarts a healthy voter that the quorum needs, unless you set `etcd_allow_downtime` or the cluster has only one
      member.
    - Restores a backup.
    - Replaces a lost cluster that the controller has recorded with an empty cluster, unless you set `etcd_start_empty`.

status:
  guides: [inspection, schedule, slow]
  examples:
    Show the members and the findings: ""
    Check the clusters from a script: -e etcd_status_fail=true -e etcd_status_file=status.json
  variables: [etcd_status_*]
  never:
    - Repairs the problems that it reports.
    - Fails because of a finding, unless you set `etcd_status_fail`.

usage:
  guides: [inspection]
  examples:
    Analyze the running clusters: ""
    Analyze a snapshot, including its old revisions: -e etcd_usage_snapshot=snapshot.db
  variables: [etcd_usage_*]
  never:
    - Deletes keys, or compacts or defragments a database.

history:
  guides: [inspection]
  examples:
    Show the recent changes below a prefix: -e etcd_history_keys=/app/ -e etcd_history_since=3h
  variables: [etcd_history_*]
  never:
    - Changes a key. It only prints the command that restores deleted keys.
    - Shows values, unless you set `etcd_history_values`.

backup:
  details: If the cluster has a restic repository, the playbook also uploads the snapshot there.
  guides: [backup]
  examples:
    Take a backup now: ""
  variables: [etcd_backup_fetch_dir]
  never:
    - Stops or restarts a member.
    - Sets up scheduled backups, which `quorum.etcd.site` does.
    - Includes keys of the v2 API.

restore:
  details: "`etcd_restore` is required."
  guides: [restore, disaster]
  examples:
    Test the newest backup: -e etcd_restore=latest --check
    Replace the cluster's data with that backup: -e etcd_restore=latest -e etcd_allow_data_loss=true
    Restore only one prefix, without an outage: -e etcd_restore=2026-12-21T14:05 -e etcd_restore_keys=/app/
  variables: [etcd_restore*, etcd_allow_data_loss, etcd_remove_members]
  never:
    - Replaces a cluster that serves clients, unless you set `etcd_allow_data_loss`.
    - Deletes the previous data directories. They are moved aside.
    - Stops a member on an unreachable host. That member keeps the old data, and may still serve clients.

defragment:
  details: "**While that alarm is raised, the playbook permanently discards the old revisions of all keys.**"
  guides: [operations, schedule, disaster]
  examples:
    Show which members would be defragmented: --check
    Defragment these members: ""
  variables: [etcd_allow_downtime]
  never:
    - Deletes current keys.
    - Discards old revisions without a `NOSPACE` alarm.
    - Disarms a `CORRUPT` alarm.

reboot:
  guides: [reboots]
  examples:
    Reboot the machines that need a reboot: ""
    Run your update tasks on all machines, and reboot them: -e etcd_reboot=all -e etcd_reboot_tasks=patch.yml
  variables: [etcd_reboot*, etcd_allow_downtime, etcd_skip_start_checks]
  never:
    - Reboots the controller.
    - Goes on with a cluster after one of its machines has failed to return.

stop:
  details: "`quorum.etcd.site` starts the servers again."
  guides: [operations]
  examples:
    Stop one member: --limit etcd2
    Stop all clusters of the inventory: -e etcd_stop=true
  variables: [etcd_stop]
  never:
    - Removes a member. A stopped voter still counts for the quorum.

destroy:
  guides: [operations]
  examples:
    Destroy the cluster with the default name: -e etcd_destroy=etcd
  variables: [etcd_destroy*]
  never:
    - Destroys a cluster that `etcd_destroy` does not name.
    - Deletes data, unless you set `etcd_destroy_data`.
    - Deletes a backup that you have asked for, or a backup of another cluster.
    - Removes firewall rules, or the CAs on the controller.

adopt:
  details: If the inventory has no hosts in a group `etcd`, the playbook runs on all hosts.
  guides: [takeover]
  inventory: "'192.0.2.11,192.0.2.12,192.0.2.13,'"
  examples:
    Write inventory.yml for the cluster on these hosts: ""
  variables: ["*"]
  never:
    - Starts to manage the servers, which `quorum.etcd.site` does with the new inventory.
    - Overwrites an existing inventory file.

unadopt:
  guides: [takeover]
  examples:
    Return all members: ""
  variables: [etcd_allow_downtime]
  never:
    - Changes a member before all members have passed its checks.
    - Goes on after a member has failed to return.

switchover:
  guides: [datacenters]
  examples:
    Make ams the primary data center: -e etcd_switchover_to=ams
  variables: [etcd_switchover_to]
  never:
    - Changes the cluster ID or the revisions.
    - Deletes the data of the previous voters. The data is moved aside.

failover:
  details: "**Make sure that the members in the lost data center are really down.**"
  guides: [datacenters]
  examples:
    Test the surviving data: -e etcd_failover_to=ams --check
    Make ams the primary data center: -e etcd_failover_to=ams
  variables: [etcd_failover_to, etcd_allow_data_loss, etcd_restore_leases]
  never:
    - Replaces a cluster in which it finds a quorum.
    - Recovers writes that exist only on unreachable hosts.
