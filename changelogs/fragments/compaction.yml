---
bugfixes:
  - restore - a cluster that is restored on empty hosts keeps its compaction, which the description of each new
    snapshot records. Such a cluster never compacted, so its database grew until it was full.
  - etcd - a member that starts without a configuration, or that joins in a run with ``--limit``, gets the compaction
    of the observed members if they agree, and include the leader or a majority of the voters. If no host has a
    configuration, the member gets the compaction that ``cluster.json`` now records.
minor_changes:
  - site - the plan has a note if members do not compact, and ``etcd_settings`` has no ``auto-compaction-retention``.
    To silence the note, set the retention, or add ``history-kept`` to ``etcd_accepted_findings``.
  - snapshot, snapshot_info - a snapshot has the new field ``compaction``.
breaking_changes:
  - restore - a restored cluster discards old revisions after one hour if neither its members, the snapshot's
    description nor ``cluster.json`` show which compaction it had, as with an earlier release's snapshot on empty
    hosts. To keep all revisions, set ``auto-compaction-retention`` to ``0`` in ``etcd_settings`` before the restore.
