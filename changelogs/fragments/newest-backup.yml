---
bugfixes:
  - restore - ``latest`` and ``restic`` choose the newest backup by revision, raft term and index. After a backup with a
    wrong clock, an older state could be restored without a warning.
  - restore - writes that a machine loses when it is reset to an image can be restored from the restic repository, and
    stay there for ``etcd_backup_keep``. They were not found, and were removed within an hour.
  - restore - if all data is lost and only one cluster with the name has backups, that cluster is restored even if the
    new machines have other names and addresses.
  - backups - snapshots that are taken during a slow upload are stored in the restic repository afterwards.
  - backups - with restic before 0.17, a repository that is unreachable or denies access is no longer reported as
    missing. Errors include the answer of the storage server, and ``site`` warns of a login that may not write.
  - backups - with restic 0.17 and 0.18, a repository from which snapshots cannot be removed is no longer pruned.
  - backups - a shorter ``etcd_backup_keep`` frees space even if the disk is too full for the next snapshot.
  - backups - a power cut no longer leaves empty binaries from a container image, an empty metrics file or an empty
    archive in ``etcd_release_cache``. Empty binaries are copied again.
