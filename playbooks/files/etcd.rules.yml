# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Alerts for etcd clusters. They need a scrape job with the name etcd, and the labels cluster and instance, which the
# filter quorum.etcd.scrape_targets adds.
groups:
  - name: etcd
    rules:
      - alert: etcdInsufficientMembers
        # With two data centers, only one has voters. A member that is down does not report whether it is a learner.
        expr: |
          max by (cluster) (
            avg by (cluster, datacenter) (up{job="etcd"} unless on (cluster, instance) etcd_server_is_learner == 1)
          ) <= 0.5
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The etcd cluster {{ $labels.cluster }} has lost its quorum.
          description: >-
            Only {{ $value | humanizePercentage }} of its members answer, and writes fail. Start the others with
            quorum.etcd.site.
      - alert: etcdClustersMixed
        # A cluster has one leader, or briefly two. Without this alert, a healthy cluster would hide the problems of
        # another cluster with the same label.
        expr: count by (cluster) (etcd_server_is_leader{job="etcd"} == 1) > 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: Members with the label {{ $labels.cluster }} are in {{ $value }} etcd clusters.
          description: >-
            The clusters have different data, and other alerts mix them up. quorum.etcd.status lists their members.
      - alert: etcdMemberDown
        expr: up{job="etcd"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The member {{ $labels.instance }} of the etcd cluster {{ $labels.cluster }} is down.
          description: quorum.etcd.status shows what is wrong, and quorum.etcd.site starts the member.
      - alert: etcdMemberCrashing
        # The metrics do not tell a crash from a planned restart, so the limit is above what a rollout needs.
        expr: changes(process_start_time_seconds{job="etcd"}[1h]) > 5
        labels:
          severity: warning
        annotations:
          summary: >-
            The member {{ $labels.instance }} of the etcd cluster {{ $labels.cluster }} has restarted {{ $value }} times
            within an hour.
          description: Unless these restarts were planned, check journalctl --unit=etcd on its host.
      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job="etcd"} == 0 unless on (cluster, instance) etcd_server_is_learner == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The member {{ $labels.instance }} of the etcd cluster {{ $labels.cluster }} has no leader.
          description: Check its connection to the other members at their peer port.
      - alert: etcdAlarm
        # Counts the requests that alarms reject. etcd's own alarm metric still counts a repeated alarm after it has
        # been cleared, and counts no alarms after a restart.
        expr: |
          label_replace(
            label_replace(
              sum by (cluster, grpc_code) (
                increase(grpc_server_handled_total{
                  job="etcd", grpc_service=~"etcdserverpb.(KV|Lease)", grpc_code=~"ResourceExhausted|DataLoss"
                }[5m])
              ) > 0,
              "alarm_type", "NOSPACE", "grpc_code", "ResourceExhausted"
            ),
            "alarm_type", "CORRUPT", "grpc_code", "DataLoss"
          )
        labels:
          severity: critical
        annotations:
          summary: The etcd cluster {{ $labels.cluster }} rejects writes because of the alarm {{ $labels.alarm_type }}.
          description: >-
            Run quorum.etcd.defragment for NOSPACE. For CORRUPT, follow the steps that quorum.etcd.status shows.
      - alert: etcdDatabaseQuotaLow
        expr: |
          max by (cluster) (etcd_mvcc_db_total_size_in_bytes{job="etcd"} / etcd_server_quota_backend_bytes{job="etcd"})
            > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            The database of the etcd cluster {{ $labels.cluster }} has reached {{ $value | humanizePercentage }} of its
            quota.
          description: >-
            Writes are rejected at 100 %. quorum.etcd.status shows the cause and its remedy.
      - alert: etcdDatabaseFragmented
        expr: |
          etcd_mvcc_db_total_size_in_bytes{job="etcd"} > 200 * 1024 * 1024
            and etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd"} / etcd_mvcc_db_total_size_in_bytes{job="etcd"} < 0.5
        for: 1h
        labels:
          severity: info
        annotations:
          summary: Half of the database of {{ $labels.instance }} in the etcd cluster {{ $labels.cluster }} is free.
          description: Run quorum.etcd.defragment to release the space.
      - alert: etcdSlowDisk
        expr: |
          histogram_quantile(
            0.99,
            sum by (cluster, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd"}[5m]))
          ) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} in the etcd cluster {{ $labels.cluster }} is slow.
          description: >-
            It takes {{ $value | humanizeDuration }} to store a write. Above 1 s, the cluster often elects a new leader.
      # The following alerts with the label finding match the findings in docs/reference/findings.md.
      - alert: etcdDiskBelowRecommendation
        expr: |
          histogram_quantile(
            0.99,
            sum by (cluster, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd"}[5m]))
          ) > 0.01
            or histogram_quantile(
              0.99,
              sum by (cluster, instance, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{job="etcd"}[5m]))
            ) > 0.025
        for: 1h
        labels:
          severity: info
          finding: disk-slow
        annotations:
          summary: "{{ $labels.instance }} in the etcd cluster {{ $labels.cluster }}: the disk is slow."
          description: >-
            Give etcd a faster disk, or a dedicated disk. 99 % of its writes take up to {{ $value | humanizeDuration }}.
      - alert: etcdSlowNetwork
        expr: |
          histogram_quantile(
            0.99,
            sum by (cluster, instance, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket{job="etcd"}[5m]))
          ) > 0.1
        for: 1h
        labels:
          severity: info
          finding: network-slow
        annotations:
          summary: >-
            {{ $labels.instance }} in the etcd cluster {{ $labels.cluster }}: the network between members is slow.
          description: >-
            Set heartbeat-interval to more than the round trip, and election-timeout to ten times as much. A round trip
            takes up to {{ $value | humanizeDuration }}. Silence this alert if heartbeat-interval is above that.
      - alert: etcdLeaderUnstable
        # The first leader that a member sees after it starts is not a change. Prometheus extrapolates increases.
        expr: |
          round(
            max by (cluster) (
              increase(etcd_server_leader_changes_seen_total{job="etcd"}[1h])
                - changes(process_start_time_seconds{job="etcd"}[1h])
            )
          ) > 3
        labels:
          severity: warning
          finding: leader-unstable
        annotations:
          summary: "The etcd cluster {{ $labels.cluster }}: the leader often changes."
          description: >-
            Look for a slow disk or network, and for busy CPUs on the leader. Changes are counted for an hour.
      - alert: etcdMemberLags
        # A member that has applied nothing since it started reports 0. Learners are new or standby members.
        expr: |
          max by (cluster) (etcd_server_proposals_committed_total{job="etcd"} offset 1m)
            - on (cluster) group_right () (
              etcd_server_proposals_applied_total{job="etcd"} != 0
                unless on (cluster, instance) etcd_server_is_learner{datacenter=""} == 1
            ) > 100
        for: 5m
        labels:
          severity: warning
          finding: member-lags
        annotations:
          summary: >-
            {{ $labels.instance }} in the etcd cluster {{ $labels.cluster }}: the member lags behind the leader.
          description: >-
            Give it the same disk, network and CPUs as the other members. In a data center that stands by, check the
            link.
      - alert: etcdHistoryKept
        expr: |
          max by (cluster) (
            etcd_debugging_mvcc_current_revision{job="etcd"} - etcd_debugging_mvcc_compact_revision{job="etcd"}
          ) > 100000
            and max by (cluster) (changes(etcd_debugging_mvcc_compact_revision{job="etcd"}[1h])) == 0
        for: 1d
        labels:
          severity: warning
          finding: history-kept
        annotations:
          summary: "The etcd cluster {{ $labels.cluster }}: the history is not compacted."
          description: Set auto-compaction-retention, for example to 1h.
      - alert: etcdVersionsDiffer
        expr: count by (cluster) (count by (cluster, server_version) (etcd_server_version{job="etcd"})) > 1
        for: 1h
        labels:
          severity: info
          finding: versions-differ
        annotations:
          summary: "The etcd cluster {{ $labels.cluster }}: members have different versions."
          description: >-
            Set etcd_version to the version that all members should have, and run quorum.etcd.site for all members.
      - alert: etcdOpenFilesHigh
        expr: process_open_fds{job="etcd"} / process_max_fds{job="etcd"} > 0.8
        for: 5m
        labels:
          severity: warning
          finding: open-files-high
        annotations:
          summary: >-
            {{ $labels.instance }} in the etcd cluster {{ $labels.cluster }}:
            the server is close to its limit of open files.
          description: Reduce the connections of the clients that have the most, or raise the limit of the service.
      - alert: etcdBackupOverdue
        expr: |
          time() - max by (cluster, cluster_id) (etcd_backup_last_success_timestamp_seconds)
            > 3 * max by (cluster, cluster_id) (etcd_backup_interval_seconds)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The last backup of the etcd cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} old.
          description: Check journalctl --unit=etcd-backup on its members.
      - alert: etcdBackupMissing
        expr: count by (cluster) (up{job="etcd"}) unless on (cluster) etcd_backup_last_success_timestamp_seconds
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: There is no backup of the etcd cluster {{ $labels.cluster }}.
          description: Install node_exporter on the members, and check the line about backups in quorum.etcd.status.
      - alert: etcdBackupNotStored
        expr: etcd_repository_stored_timestamp_seconds and etcd_repository_failed == 1
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.instance }} cannot store backups of the etcd cluster {{ $labels.cluster }} in the repository.
          description: >-
            The last success was on {{ $value | humanizeTimestamp }}. Check journalctl --unit='etcd-backup*' on that
            host, and whether a network share is not mounted.
      - alert: etcdBackupOnlyOnHosts
        expr: |
          max by (cluster, cluster_id) (etcd_backup_last_success_timestamp_seconds)
            unless on (cluster, cluster_id) (
              etcd_backup_last_success_timestamp_seconds
                and on (cluster, service, instance) etcd_repository_stored_timestamp_seconds > 0
            )
        for: 1d
        labels:
          severity: info
        annotations:
          summary: The backups of the etcd cluster {{ $labels.cluster }} are only on its own hosts.
          description: Set etcd_backup_restic and etcd_backup_every.
      - alert: etcdCertificateExpires
        expr: etcd_certificate_expiration_timestamp_seconds - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: >-
            A certificate of {{ $labels.instance }} in the etcd cluster {{ $labels.cluster }} expires in
            {{ $value | humanizeDuration }}.
          description: Run quorum.etcd.site, which renews it. If the certificate is your own, replace the file.
      - alert: etcdLogNotArchived
        expr: |
          time() - etcd_log_archive_until_timestamp_seconds > 3 * etcd_log_archive_interval_seconds + 60
            or etcd_log_archive_since_timestamp_seconds == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The WAL of the etcd cluster {{ $labels.cluster }} is not archived on {{ $labels.instance }}.
          description: New writes are missing from this WAL archive. Check journalctl --unit=etcd-backup-log.
      - alert: etcdLogNotStored
        expr: |
          time() - max by (cluster, cluster_id) (etcd_log_archive_stored_timestamp_seconds)
            > 5 * max by (cluster, cluster_id) (etcd_log_archive_interval_seconds)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The WAL of the etcd cluster {{ $labels.cluster }} does not reach its restic repository.
          description: >-
            Losing all disks would lose the recent writes. Check journalctl --unit=etcd-backup-log on the members.
      - alert: etcdLogGap
        expr: time() - etcd_log_archive_gap_timestamp_seconds < 3600
        labels:
          severity: info
        annotations:
          summary: The WAL archive of the etcd cluster {{ $labels.cluster }} on {{ $labels.instance }} has a gap.
          description: quorum.etcd.status shows which points in time can be restored.
