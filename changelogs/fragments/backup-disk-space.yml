---
minor_changes:
  - status, site - add the finding ``backup-disk-too-small``, which fails ``etcd_status_fail``. It reports a backup
    schedule that will not fit on a member's disk, also in the run that sets the schedule. If a repository keeps the
    snapshots that do not fit, ``site`` only prints a note.
  - status, site - the finding ``disk-space-low`` says how much of the file system the backups hold.
bugfixes:
  - etcd role, backup_schedule - scheduled backups leave etcd the free space that ``disk-space-low`` asks for. They
    could fill the disks of all members at the same time, which ended the quorum. With less space, a snapshot is not
    verified or fails, the WAL archive pauses, and an upload to a repository on the member's file system fails.
  - etcd role, backup_schedule - a full disk no longer ends the scheduled snapshots for good. A member makes room by
    deleting its oldest snapshots that have expired, or that the restic repository holds. The WAL archive is kept for
    all of ``etcd_backup_keep``.
  - status, site - the finding ``disk-space-low`` no longer asks voters for space for the larger database of a standby
    member.
