---
minor_changes:
  - etcd role - the plan names the variables that the chosen ``etcd_bootstrap`` ignores, such as
    ``etcd_discovery_size`` in a static cluster.
bugfixes:
  - etcd role - the refusal ``registry-missing`` says how to use a discovery service in your own playbook.
