---
minor_changes:
  - The new finding ``backup-disk-too-small`` reports a backup schedule that will not fit on a member's disk, also in
    the run of ``site`` that sets the schedule. It fails ``etcd_status_fail``. If a repository keeps the snapshots
    that do not fit, ``site`` only prints a note.
  - The finding ``disk-space-low`` says how much of the file system the backups hold.
bugfixes:
  - Scheduled snapshots, their test restores and the WAL archive leave etcd the free space that ``disk-space-low``
    asks for. They could fill the disks of all members at the same time, which ended the quorum.
  - A full disk no longer ends the scheduled snapshots for good. A member makes room by deleting its oldest snapshots
    that have expired, or that the restic repository holds. The WAL archive is kept for all of ``etcd_backup_keep``.
  - The finding ``disk-space-low`` no longer asks voters for space for the larger database of a standby member.
