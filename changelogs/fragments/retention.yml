---
breaking_changes:
  - backups - scheduled snapshots and the WAL archive leave the room that a restore needs, which is twice the database
    plus 320 MiB on the file system of the data. On a disk without that room, they pause. Before you upgrade, run
    ``quorum.etcd.site`` with ``--check``. If it reports ``backup-disk-too-small``, enlarge the disk or shorten
    ``etcd_backup_keep``. The previous behavior cannot be kept, because such backups could not be restored on their
    disk.
minor_changes:
  - backups - a member that is short of disk space deletes the snapshots that have expired or that the repository holds,
    without waiting for its next turn. If that is not enough, ``disk-space-low`` and ``backup-disk-too-small`` name the
    snapshots that you can delete.
  - backup_schedule - when a schedule ends or loses its repository, the host keeps the variables of restic in
    ``backup.env.removed-TIME``, because they may include the last copy of the repository's password.
  - server_info - the return value ``disks[].size`` is the size of the file system.
bugfixes:
  - backups - snapshots that were never uploaded no longer stop all later backups on a full disk. The member uploads
    them when it needs their room, also to a repository that was repaired, emptied or added later.
  - backups - the last verified snapshot no longer keeps the WAL archive beyond ``etcd_backup_keep``, which could fill
    the disk and pause the archive for good.
  - backups - a snapshot is only deleted before its time if the repository has its file with the right size. An entry of
    a failed upload, or one that ``restic repair`` had emptied, counted as a copy.
  - backups - a clock that is ahead by less than the retention no longer shortens the WAL archive or deletes snapshots.
    Snapshots that a wrong clock has dated expire after the usual time.
  - backups - on Btrfs, ZFS and XFS, a snapshot is verified after a deletion has made room for it. If a deletion frees
    nothing, the member stops deleting snapshots before their time.
  - backups - on ZFS, backups leave the member's free space if they are in another dataset of the same pool.
  - backups - a restic repository that has filled the member's disk is pruned.
  - status - ``backup-disk-too-small`` counts a verified snapshot that outlives the retention, and snapshots that were
    taken out of turn. It no longer demands the space of snapshots with hard links twice.
