---
minor_changes:
  - The plan of a new cluster states its compaction.
bugfixes:
  - Variables with which other roles set etcd's flags, such as ``etcd_wal_dir``, are no longer ignored silently. A note
    names each variable whose value differs from what the members get, and the key for ``etcd_settings``.
  - If ``etcd_auto_compaction_retention`` or ``etcd_auto_compaction_mode`` asks for another compaction than the default,
    a new cluster gets no compaction, with the note ``history-kept``. It used to discard its history after one hour.
