---
bugfixes:
  - >-
    usage, backup, defragment and destroy playbooks, and restores of keys - with ``etcd_firewall``, these operations no
    longer open ports that the firewall blocks.
  - >-
    etcd role - the summary no longer lists work as done that the run has skipped because another host had failed, such
    as the backup schedules after a failed change of the password.
