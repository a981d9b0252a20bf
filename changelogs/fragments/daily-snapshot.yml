---
breaking_changes:
  - etcd role - without ``etcd_backup_every``, new and existing clusters now take one verified snapshot a day, in
    ``etcd_backup_dir``. No member restarts. This default schedule has no WAL archive, never uploads, and expires only
    its own snapshots, which ``quorum.etcd.destroy`` keeps. With authentication, it stores the password of
    ``etcd_auth_user`` on each voter. It does not apply to a Procfile, or to a host with another tool's backups. To keep
    the previous behaviour, or to end a schedule, set ``etcd_backup_every`` to ``off``.
  - etcd role - ``quorum.etcd.site`` refuses ``etcd_backup_restic`` without ``etcd_backup_every``, which scheduled no
    backups. To upload backups, set ``etcd_backup_every`` to an interval. To keep the previous behaviour, set it to
    ``off``. Restores and Procfiles are not affected.
security_fixes:
  - etcd role, backup_schedule - write ``backup.json``, the units of the backups and their link to Python again if
    another user can change them, because root's backups rely on these files.
