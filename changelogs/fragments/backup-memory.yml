---
breaking_changes:
  - >-
    history_info, snapshot - a history query, and a snapshot with ``moment``, are refused with ``memory-short`` if their
    temporary etcd server would take memory that a member on the host needs. Give the host more memory, or stop other
    programs on it. Restores are never refused for this reason.
  - >-
    etcd role - an upgrade over several minor versions needs a verified snapshot, and so stops if the host lacks the
    memory for the test restore. Give the host more memory, or set ``etcd_version`` to each minor version in turn.
bugfixes:
  - >-
    etcd role, snapshot - the test restore of a snapshot no longer exhausts the memory of a small host, which stalled
    the member and left no backup. If the test does not fit, also within a cgroup's limit, or is killed, the snapshot is
    kept as not verified, after its checksum was checked. The finding ``backup-unverified`` then names the lack of
    memory. The next run updates the backup units without a restart of etcd.
  - >-
    etcd role - voters whose first snapshot of the default schedule has failed take turns, instead of all repeating the
    attempt at the same time every day.
  - >-
    restore - if the kernel kills a temporary etcd server, the error names the signal. The restore no longer takes that
    for damaged data, and no longer falls back to an older state.
  - >-
    status - the finding ``memory-high`` also considers the memory limit of a host that is a container.
