---
bugfixes:
  - fencing - never let a boot complete a restore or a failover that has failed or was interrupted. If the previous
    members had returned meanwhile, fencing stopped them, and their acknowledged writes were missing from the cluster.
    Restored members now get their first quorum only during a run, and version 1.5.0 cannot complete such a restore.
  - fencing - start a voter after a short reboot or power cut despite an unidentified server at another member's
    address, if running members of its cluster form a majority with the voter. While such a server answers, an idle
    cluster writes an empty entry each minute, from which a voter can tell how long it was away.
  - fencing - keep a restarting voter waiting if another restore of its cluster has served. A voter that had been
    down for less than a minute started anyway.
  - fencing - remember the ID of a restore on the controller even if the restore fails on some hosts. A later restore
    from other hosts could get a lower ID, so that fencing stopped the later cluster in favour of the earlier cluster.
minor_changes:
  - etcd role and server module - add the start check ``cluster-maybe-replaced`` to ``etcd_skip_start_checks`` and
    ``skip_start_checks``. Skipping it starts all voters that fencing keeps waiting.
