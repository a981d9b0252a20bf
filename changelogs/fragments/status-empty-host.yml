---
trivial:
  - status playbook - say that an empty host is not a member, and how to add it to the cluster.
bugfixes:
  - status playbook - do not say that the member of an interrupted join is not in the inventory if a host without data
    may own that member. With DNS names or ``etcd_address``, the status advised only the member's removal.
