---
breaking_changes:
  - site playbook, etcd role - a run on empty hosts is refused if the controller has recorded the cluster, unless the
    playbook ``destroy`` of this release has removed the cluster. Restore a backup, or name the cluster in
    ``etcd_start_empty`` to create an empty cluster as before. If you recreate test machines, run ``destroy`` or delete
    the directory ``.etcd`` with them. Clusters without a default CA directory get their record with the next run.
  - etcd role - without ``etcd_hosts``, the hosts that ``--limit`` excludes from the play count as missing when the role
    creates or restores a cluster, so it no longer builds a cluster from a part of its hosts. If the play has hosts that
    are not meant for etcd, list the members in ``etcd_hosts``.
