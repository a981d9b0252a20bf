---
bugfixes:
  - >-
    usage, backup, defragment and destroy playbooks, and restores of keys - with ``etcd_firewall``, these operations no
    longer open ports that the firewall blocks.
  - >-
    etcd role - the summary no longer lists work as done that the run has skipped because another host had failed, such
    as the backup schedules after a failed change of the password.
  - >-
    etcd role - a run whose first plan is refused no longer changes the controller's directories. It could create or
    rotate the CAs although it said that nothing was changed.
