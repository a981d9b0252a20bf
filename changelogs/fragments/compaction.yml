---
breaking_changes:
  - etcd role - a new cluster discards old revisions after one hour, unless ``etcd_settings`` has
    ``auto-compaction-retention``. Set that to ``0`` to keep the whole history as before. Existing clusters keep their
    settings and their history, also on new members.
  - etcd role - deleting ``auto-compaction-retention`` from ``etcd_settings`` no longer turns compaction off, because
    members keep the value that they run with. Set it to ``0`` instead.
