---
bugfixes:
  - restore playbook - the plan shows the time at which a WAL archive has ended, also if archiving was turned off less
    than an hour ago. The plan used to show the present time, and the host then refused ``etcd_restore=latest``.
