---
minor_changes:
  - etcd role - the plan shows each change of the backup schedule, its retention, the WAL archive, the restic repository
    and the stored credentials, and the installation of restic. A run warns if backups end, if a shorter retention
    deletes snapshots, and if stored credentials are deleted.
  - server_info - return the installed backup schedule as ``server.schedule``, and ``server.has_restic``.
bugfixes:
  - etcd role - a replaced member gets its backup schedule in the same run, and a removed member that is still in the
    inventory gets no schedule.
  - etcd role - install restic again if it is missing on a host whose backup schedule has not changed.
