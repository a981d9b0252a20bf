---
breaking_changes:
  - etcd - without ``etcd_fencing``, members now have fencing on proof. A member stops, or does not start, if it finds a
    newer restore of its cluster, and only a run completes a failed restore. The first run turns this on without a
    restart, and adds one Python process to each host. A Procfile and etcd 3.4 stay without fencing. To keep the
    previous behaviour, set ``etcd_fencing`` to ``false``. The value ``true`` and data centers keep their stricter
    rules.
bugfixes:
  - status - no longer advise repeating a failed restore that a later restore has replaced, which lost the later writes.
    The new finding ``restore-replaced`` names the members to replace.
  - restore - ``etcd_restore=latest`` no longer chooses the data of a restore that has never had a quorum, and
    ``survivors`` prefers the previous cluster's data to such a restore of a backup. The snapshot of restored data
    becomes a backup only once the restored cluster has a quorum.
  - restore - ask for ``etcd_allow_data_loss`` before a backup replaces the data of a pending restore from survivors, or
    the data of a restored cluster that the collection no longer manages.
