---
breaking_changes:
  - etcd role - a change of etcd's minor version now begins with a snapshot in ``etcd_backup_dir``, unless the run
    resumes or reverts a change. If the cluster is stopped or not yet adopted, the run is refused, so first run with the
    current ``etcd_version``. To keep the previous behaviour, set ``etcd_skip_version_snapshot`` to true.
minor_changes:
  - etcd role - the plan names the known serious bugs of each release that it would install, also for a new cluster.
