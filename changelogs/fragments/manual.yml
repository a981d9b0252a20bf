---
minor_changes:
  - documentation - add a guide for teams and CI jobs, a guide to using the modules with an existing cluster, and a
    table of all alerts.
bugfixes:
  - documentation - end the reset of a lost root password with a run of ``quorum.etcd.site``. If you have reset the
    password without such a run, scheduled snapshots fail until you update ``etcd_auth_password`` and run the playbook.
  - documentation - restore deleted Kubernetes objects from a time before their deletion, instead of from ``latest``.
