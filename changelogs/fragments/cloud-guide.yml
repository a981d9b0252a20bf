---
minor_changes:
  - >-
    documentation - add the guide "Cloud machines and image rollouts", and the project ``examples/cloud``, whose
    inventory builds the group ``etcd`` from tags.
bugfixes:
  - >-
    etcd role - a host that ``etcd_remove_members`` names gets no new certificates after an earlier run has removed its
    member.
