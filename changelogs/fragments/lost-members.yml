---
minor_changes:
  - etcd role - add ``etcd_fencing``, with which the members of any cluster stop themselves if a restore has replaced
    their cluster.
  - status playbook - add the finding ``previous-cluster-running`` for members that return after a restore.
  - server_info - add the option ``stored_members``, and the keys ``resolved`` and ``unfenced`` of
    ``server.fence.record``.
  - adopt playbook - write ``etcd_fencing`` for a cluster that has fencing and no standby members.
bugfixes:
  - restore playbook - name and record the previous members that are no longer in the inventory. If their machines
    returned, they formed a second cluster, and the status did not notice.
