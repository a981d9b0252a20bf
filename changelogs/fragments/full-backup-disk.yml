---
bugfixes:
  - backups - the error for a full backup disk also advises a larger file system, because a shorter retention frees
    nothing on a disk without backups.
