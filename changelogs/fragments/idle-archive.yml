---
bugfixes:
  - Pruning could break the WAL archive of a cluster that was idle after a restore or a raft snapshot.
