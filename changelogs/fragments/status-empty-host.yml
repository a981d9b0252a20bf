---
trivial:
  - status playbook - say that an empty host is not a member, and how to add it to the cluster.
