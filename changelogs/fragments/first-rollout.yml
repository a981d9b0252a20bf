---
minor_changes:
  - >-
    etcd role - a first rollout needs two module runs fewer on each host. The task that unpacks the release first tests
    the ports and the disk, and the task that starts a new cluster also installs a backup schedule that has neither a
    login nor a repository. The errors of these tests, and the diff of the schedule, appear under these tasks.
  - >-
    etcd role - the default schedule takes its first snapshot a minute after its installation, instead of during the
    run. If the host reboots before that snapshot, the new unit ``SERVICE-backup-first.timer`` takes the snapshot a
    minute after the boot. To take the snapshot at once, run ``systemctl start SERVICE-backup``.
  - >-
    server, backup_schedule - reload systemd only if it would otherwise use an outdated unit, and after enabling a unit.
trivial:
  - etcd role - a run without changes loads no code for restores, bootstraps and DNS.
