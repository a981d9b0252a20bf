---
bugfixes:
  - backups - the error for a full backup disk also advises a larger file system, because a shorter retention frees
    nothing on a disk without backups.
  - etcd role - with ``etcd_allow_downtime``, the plan no longer says that the quorum holds during a restart if the
    quorum depends on an unreachable host.
