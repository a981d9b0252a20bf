---
breaking_changes:
  - >-
    destroy playbook - with ``etcd_destroy_data``, the playbook also deletes the cluster's snapshots of the default
    schedule (``*-default.db``) and of version changes on the hosts, which have the same keys as the data. To keep a
    backup, run ``quorum.etcd.backup`` before you destroy the cluster. Snapshots that you have asked for stay, and so
    do the snapshots that release 2.0.0 has taken for version changes.
  - >-
    etcd role - the snapshots of a change of etcd's minor version expire ``etcd_backup_keep`` after the change is
    complete, also with the default schedule or without a schedule. Their names end in ``-before-VERSION.db`` or
    ``-after-VERSION.db``. To keep the state before a change for longer, run ``quorum.etcd.backup`` first, whose copy on
    the controller never expires. The snapshots that release 2.0.0 has taken for version changes look like requested
    backups, so delete them yourself.
  - >-
    etcd role - the snapshots of a change of etcd's minor version leave the free space that the member needs. If the
    snapshot before the change does not fit, no member is changed. Free space, set ``etcd_backup_dir`` to another file
    system, or set ``etcd_skip_version_snapshot``.
minor_changes:
  - destroy playbook - the plan names the backups that remain.
  - >-
    etcd role - a change of etcd's minor version ends with a turn that begins the retention of its snapshot. Its changes
    have the code ``snapshot-retention``.
bugfixes:
  - >-
    etcd role - an upgrade or a downgrade that is attempted repeatedly no longer keeps a snapshot of each attempt. A
    verified snapshot replaces the snapshots of the earlier attempts.
  - >-
    etcd role - a schedule with ``etcd_backup_every`` no longer expires the snapshot before a change of etcd's minor
    version on the host while that change is unfinished.
