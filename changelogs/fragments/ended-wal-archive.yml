---
known_issues:
  - restore playbook - for up to an hour after you have turned WAL archiving off, ``etcd_restore=latest`` can choose the
    ended archive. The plan then shows the present time, and the restore is refused before it changes any data. Restore
    the time that the refusal names.
