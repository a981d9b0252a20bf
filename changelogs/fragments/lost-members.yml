---
minor_changes:
  - etcd role - add ``etcd_fencing``, with which members stop themselves if a restore has replaced their cluster.
    Fencing required ``etcd_datacenter`` before. It needs etcd 3.5 or newer, and does not work with a Procfile.
  - status playbook - add the finding ``previous-cluster-running`` for members that return after a restore.
    ``etcd_status_fail`` counts this finding.
  - server_info - add the option ``stored_members``, and the keys ``resolved`` and ``unfenced`` of
    ``server.fence.record``.
  - adopt playbook - write ``etcd_fencing`` for a cluster that has fencing and no standby members.
bugfixes:
  - restore playbook - name and record the previous members that are no longer in the inventory. If their machines
    returned, they formed a second cluster, and the status did not notice.
