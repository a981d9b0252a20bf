---
bugfixes:
  - backup_schedule - correct the owner and mode of ``backup.env`` if other users can read its passwords.
  - etcd role - the finding ``data-in-memory`` also covers etcd's binaries, the configuration directory, your own
    certificates and keys, a container's log directory, and directories in ``/tmp``.
  - server_info - find out that authentication is off without a failing login, which could fire etcd's alert
    ``etcdHighNumberOfFailedGRPCRequests``.
    This was a regression in 1.3.0.
