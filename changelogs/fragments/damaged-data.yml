---
minor_changes:
  - >-
    restore playbook - ``etcd_restore=survivors`` recovers damaged data from the database, the WAL or both. If writes
    may be lost, it requires ``etcd_allow_data_loss``, and names a backup that is newer.
  - >-
    site playbook - a member whose files are damaged is refused with the code ``member-data-damaged``, instead of
    being started.
  - restore - add the option ``allow_data_loss``.
  - server_info - add the return value ``server.data.salvage``.
bugfixes:
  - site playbook - the only member of a cluster is no longer told to replace itself if its data is damaged.
  - site playbook - a member with an unreadable WAL no longer prevents the cold start of the other members.
  - site playbook - correct the owner of files that root has left in a data directory.
  - site and status playbooks - show the error that etcd has logged with a panic, such as ``permission denied``.
  - site, backup and restore playbooks - every failed step names a remedy.
  - >-
    restore playbook - restoring a backup requires ``etcd_allow_data_loss`` if a host still has a database without a
    WAL.
