---
bugfixes:
  - history_info, history playbook - read all stored changes from the restic repository. Changes were reported as not
    known if the period began before the first stored snapshot, or continued in the WAL archive of a new member or of a
    restored cluster.
  - history_info, history playbook - from the restic repository, do not list what a replaced cluster has archived after
    the restore or the failover. To read these changes, name the ID of the replaced cluster.
