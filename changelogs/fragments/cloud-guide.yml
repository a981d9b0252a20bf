---
minor_changes:
  - >-
    documentation - add the guide "Cloud machines and image rollouts", and the project ``examples/cloud``, whose
    inventory builds the group ``etcd`` from tags.
