---
minor_changes:
  - status - the new finding ``backup-unverified`` reports a cluster whose scheduled snapshots stay unverified.
  - server_info - the return values ``backup.proven_at`` and ``backup.unproven`` say when the latest verified snapshot
    was taken, and why the newest snapshot is not verified.
bugfixes:
  - backups - with several voters, a snapshot is only verified if another voter confirms it. In an idle cluster that had
    compacted its latest revision, no snapshot was verified, or the snapshot of a damaged member was verified and the
    snapshots of the intact members were rejected.
  - backups - the snapshot of a cluster's only voter is verified by its test restore, whatever the size of the database.
  - backups - a snapshot without a test restore records its revision, instead of revision 0.
  - restore - a restore that lacks disk space names the file system, and the space that all of its steps need. With
    ``etcd_restore=restic``, it restored the last snapshot without the later writes instead, and with a point in time,
    it claimed that the repository had no WAL archive. The test start no longer demands room for a second copy of the
    data.
