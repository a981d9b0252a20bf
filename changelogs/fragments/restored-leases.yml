---
breaking_changes:
  - >-
    A restore from a backup now ends the leases that were granted for at most 15 minutes, and leaves out their keys.
    The holders of locks must acquire them again, and services must register again. If an application keeps data under
    such leases and cannot write that data again, add ``-e etcd_restore_leases=keep`` to your restore command. A
    restore from survivors, a failover and a copy keep the leases, unless you add ``-e etcd_restore_leases=end``.
minor_changes:
  - >-
    If the inventory manages users, the summary of a restore names the restored users that ``etcd_users`` does not
    list. Keep a removed user in ``etcd_users`` with ``state: absent`` while older backups exist.
  - A restore runs one module less on each host that has the default backup schedule, or no schedule.
bugfixes:
  - >-
    A restore no longer gives a lock back to the client that held it at the time of the backup. With Patroni, a former
    primary could promote itself, and PostgreSQL lost the rows that this node had not replicated.
