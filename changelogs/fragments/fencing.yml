---
breaking_changes:
  - >-
    etcd role - if fencing refuses the start of a left-behind member, the unit is now ``failed`` instead of
    ``inactive``, and ``systemctl start`` fails. Adapt scripts that expect the previous state. A drop-in that resets
    ``ExecStartPre`` now also removes the check before the start.
bugfixes:
  - >-
    etcd role - with fencing, which is the default, a member stayed down if systemd could not run the check before the
    start, as when the data disk was mounted late or the lookup of its user failed. systemd now repeats the start.
    ``quorum.etcd.site`` corrects the unit without a restart of etcd.
  - >-
    etcd role - the watcher of fencing did not start with systemd before version 243, as on RHEL 8, and later runs
    failed with "Failed to create bus message".
  - >-
    etcd role - a call of the host tool no longer fails if a run replaces the tool at the same time. That can still
    happen once, when the tool of an earlier release is replaced.
  - >-
    etcd role - fencing no longer ends when the Python interpreter of the last run is removed, because the host tool
    then uses the system's Python. A check before the start that fails is repeated, and a check that hangs has a time
    limit.
  - >-
    status playbook - the finding ``fencing-stopped``, which fails ``etcd_status_fail``, now also reports a host tool
    that cannot run.
