---
security_fixes:
  - >-
    etcd role - the run takes the configuration directory, the release directory and the binaries over from the
    service user, and shows this in the plan. It refuses with ``path-untrusted`` if they belong to any other user than
    root. A release of the collection that another user can change is installed again, which restarts the member.
  - >-
    server_info - root no longer runs an etcd binary that another user can change.
  - >-
    release - as root, the module refuses to install below a directory that another user can change. It takes the
    parent of ``dest`` over from the user in the new option ``owner``.
  - >-
    server, defragment - root no longer follows the service user's symbolic links to files of other users when it
    reads, moves or deletes data. A missing parent of the data directory now belongs to root, unless it also holds the
    WAL.
  - >-
    server, dnsmasq, resolv_conf - a local user can no longer block a run by locking a directory.
  - >-
    reconnect - the temporary relay on loopback only connects to the peer addresses of the members.
  - >-
    etcd role - the plan warns if the parent of ``wal-dir``, which the sandbox leaves writable, has files of other
    users.
  - >-
    etcd role - the unit creates a missing log directory as the service user if that user owns a directory above it.
