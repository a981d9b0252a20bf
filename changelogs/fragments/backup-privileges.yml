---
security_fixes:
  - >-
    Temporary etcd servers and ``etcdutl`` run as the service user instead of root, and no longer inherit the
    passwords of etcd and restic.
  - >-
    The backup units and the fencing watcher run in a systemd sandbox. No member is restarted for this, so the watcher
    gets its sandbox when its member next starts.
  - >-
    Backups and restores no longer follow another user's symbolic links, or wait for named pipes, in the data, WAL and
    metrics directories.
  - >-
    A restore from a restic repository rejects entries with symbolic links, and WAL archives that name a file outside
    the restored data.
  - >-
    Local users can no longer block backups by locking the backup directory.
  - >-
    Values that clients write below ``/quorum.etcd/repositories/`` no longer stop a host from using its restic
    repository.
breaking_changes:
  - >-
    Backups fail if a user other than root can change the ``etcdctl`` that root runs.
  - >-
    Backups fail if a user other than root can change the backup directory or a directory above it. A backup directory
    that belongs to the service user is given to root.
