---
minor_changes:
  - etcd role - ``registry.k8s.io/etcd`` is a third default in ``etcd_image_sources``.
bugfixes:
  - restore - a cluster whose ``wal-dir`` is inside its data directory is restored, instead of being left unable to
    start. ``etcd_restore=survivors`` reads the WAL where it is, even if the inventory has changed ``wal-dir``.
  - restore - ``latest@ID`` and ``restic@ID`` use the backups of that cluster, instead of the backups of its
    replacement.
  - restore - a drill asks for the cluster if a presumed copy has outlived its original, as after a move.
  - restore - a database that mixes two states, as a copy of a running member can, is rejected if its revisions have
    gaps. The output warns about every copy of a database, and about Gardener's incremental snapshots.
  - restore - a recovery from the WAL no longer replays entries that a later leader has discarded.
  - restore - an archive may contain a truncated log file, or names with backslashes. A large zip entry with the method
    bzip2 or LZMA is refused, because it could fill the memory of a member's host.
  - restore, restore_keys - warn about a prefix that matches no key in the backup, such as ``/app/*``.
  - site - with a separate ``wal-dir``, a disk that is not mounted is named, instead of being reported as lost data.
  - site - refuse the first start of a member whose ``wal-dir`` etcd could not create, and print a value that works.
  - site - intact data no longer counts as damaged if the member has not yet accepted a database from the leader, if it
    was restored with etcd 3.4 and has not started, or on a big-endian machine. A member whose database is ahead of its
    WAL is started if no write can be lost.
  - site - refuse a host's inventory name in ``etcd_remove_members`` if its member has another name, instead of removing
    nothing.
  - etcd role - the default images of etcd 3.4 fit arm64 and ppc64le.
