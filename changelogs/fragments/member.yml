---
breaking_changes:
  - >-
    ``quorum.etcd.site`` is refused with ``path-untrusted`` if ``etcd_backup_dir``, ``etcd_release_dir`` or
    ``etcd_release_path`` is inside the data directory, ``wal-dir``, or a parent of ``wal-dir`` that etcd can write to.
    For ``etcd_backup_dir``, each directory above these counts too if etcd's user owns it. No snapshot could be stored
    in such a backup directory. Set the variable that the refusal names to a directory elsewhere, such as
    ``/var/backups/etcd``. The playbooks ``status``, ``restore`` and ``destroy`` are not refused.
minor_changes:
  - >-
    The plan notes the hosts on which a restart of Docker stops the member although Docker has ``live-restore``. The
    guide to containers shows how to restart Docker on one host at a time.
  - >-
    A run that ends an outage repeats the scheduled snapshots that have failed, so that the status does not report
    ``backup-failed`` until the next snapshot. The outcome file has the new code ``backup-repeat`` for this change.
  - >-
    The memory check before a temporary etcd server reads only a sample of a large database, unless the memory is
    scarce.
bugfixes:
  - >-
    The fencing watcher no longer reads a whole WAL file every ten seconds. The check before a start and each
    observation of a host save the same read. The watcher also no longer parses its certificates for each check, and an
    idle WAL archiver no longer reads the whole last record twenty times a second.
  - >-
    No remedy advises giving a directory to root that etcd or another service may need. Following that advice for the
    data directory made the member exit. A run also no longer gives the data directory of another server to root.
  - >-
    The memory budget of temporary etcd servers respects the commit limit on hosts with ``vm.overcommit_memory=2``, and
    counts leases. A backup could otherwise take the memory that the member needed.
  - >-
    A failed systemd unit whose file was deleted no longer keeps a backup schedule of the same name from starting.
  - >-
    Removing a member, a proxy or a backup schedule leaves no failed unit behind. A snapshot that is running when its
    schedule is removed is now stopped.
