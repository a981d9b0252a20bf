---
bugfixes:
  - >-
    status - report ``backup-stopped`` for a running voter that has ``etcd_backup_every`` but no backup timer, for
    example after an interrupted restore. The snapshots of that voter's turns were missing without a finding.
