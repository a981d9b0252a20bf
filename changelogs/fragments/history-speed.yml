---
minor_changes:
  - history_info, history playbook - need about a third less CPU time for transactions such as those of Kubernetes.
