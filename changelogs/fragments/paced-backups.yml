---
bugfixes:
  - snapshot, scheduled backups - flush and delete large files in small steps. With a large database, a backup on the
    member's disk could delay the member's writes for almost an election timeout.
