---
bugfixes:
  - backup_schedule - correct the owner and mode of ``backup.env`` if other users can read its passwords.
