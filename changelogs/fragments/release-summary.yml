---
release_summary: |
  Act on these points when you upgrade. ``docs/reference/porting.md`` has all steps, and lists the new findings and
  refusals.

  * Check the roles in which you have lowered a permission. If another permission of the role begins with the same key,
    such as ``/app`` and ``/app*``, its users may still have the previous access.
  * If members have advertised HTTP URLs on a network that you do not trust, change the passwords. Tasks with HTTPS
    endpoints could send them to these URLs in clear text.
  * If you have named dead machines in ``etcd_remove_members`` during a restore or a failover, erase their data or
    disable their etcd service. The status cannot report their return.
  * With scheduled backups, check the size of the disks. To leave etcd its free space, a member now deletes local
    snapshots that the repository holds, and stops its backups earlier.
  * Run ``quorum.etcd.site`` once for each cluster, which updates the backups and fencing on the hosts. The upgrade
    itself restarts no member.
  * Run ``quorum.etcd.status`` before a scheduled check does, because nine new findings fail ``etcd_status_fail``.
  * Check the scripts that restore a cluster. A restore now needs ``etcd_allow_data_loss`` if members that it leaves out
    serve clients. With fencing, a boot no longer completes a failed restore.

  With this release, the status warns before a database is full or the backups run out of space, and reports members
  that keep crashing or have different data. Backups no longer fill a member's disk, and they flush and delete large
  files in small steps, so that the member's writes do not stall.

  The release also fixes these four faults of 1.5.0:

  * With etcd older than 3.6, two members that had never started could block each other until the run failed, for
    example after an interrupted bootstrap.
  * A run that started a listed member for the first time, or resumed a bootstrap, failed with discovery, and required
    unnecessary SRV records with DNS.
  * The observation of a host could fail with ``release unlocked lock``.
  * ``history_info`` and ``quorum.etcd.history`` reported changes as not known although the restic repository had them.
