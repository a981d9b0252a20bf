---
bugfixes:
  - >-
    An outdated ``cluster.json`` no longer keeps kept disks from starting. The backup directory had such a record after
    ``etcd_start_empty`` or an interrupted restore, and so had a cluster whose TLS was turned on or off.
  - >-
    Members that start from kept disks get the cluster's compaction if a configured minority agrees with
    ``cluster.json``. A repeated run, or two kept disks beside a survivor, ended the compaction.
  - >-
    ``cluster.json`` only records a compaction once the members have it. After ``--tags install`` or a failed run, kept
    disks could start with a retention that no member had, and discard their history.
  - >-
    Destroying a drill that was restored without ``etcd_restore_as=copy`` no longer records its original as destroyed.
    An empty cluster could then replace the original without consent.
