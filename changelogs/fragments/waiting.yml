---
bugfixes:
  - >-
    A run no longer cancels a start that systemd has queued, as after a power cut while the network is not online yet.
    It waits, and names the jobs that the start waits for. A running member is not restarted while its start would be
    queued, and scheduling backups does not wait for such jobs.
  - >-
    A network share that does not answer no longer blocks a run at its first task. The backups in it count as unknown.
  - >-
    A run no longer waits forever for a member that uses CPU without catching up. If the member does not accept the
    leader's entries, the run stops it and warns that its data may have writes that the cluster has lost.
  - The data of a single member can move to another file system even if that takes longer than the lock lasts.
  - Copies and downloads that take more than 65 minutes are no longer reported as ended.
  - A dead member is recognised as dead even if the leader has restarted since.
  - The error names the signal if one ends ``openssl`` while it creates a key.
minor_changes:
  - >-
    ``quorum.etcd.status`` says why a member is down, and no longer lists variables for an adoption as if its settings
    had changed.
