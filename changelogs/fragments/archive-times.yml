---
bugfixes:
  - >-
    backup_schedule - keep the times of recent writes on the disk, so that a point-in-time recovery can reach the last
    minute before a power cut.
  - >-
    backup_schedule - make a new WAL archive restorable right after its first snapshot, instead of up to a minute later.
  - >-
    backup_schedule - mark writes during a stall of the WAL archiver as having no exact time. They were dated to the
    start of the stall, so that a point-in-time recovery could include much later writes.
  - >-
    history_info - do not omit changes that the WAL archiver read late, or the whole archive if ``since`` is a time at
    which the archiver was stopped.
  - >-
    restore playbook - give the correct reason if a point in time cannot be restored, and round the suggested times so
    that they can be restored.
