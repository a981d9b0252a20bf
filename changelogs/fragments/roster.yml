---
minor_changes:
  - backup playbook - take the snapshot from a healthy member if another host cannot be observed, for example because
    its root disk is full. The run still fails for that host.
  - etcd role - if a cluster is refused, only the result of its first host has the texts of the refusals. The other
    hosts keep ``code`` and ``subject``, and refer to the first host.
  - etcd role - say that a machine was removed from the cluster if it returns with its data, and offer to clean it up.
  - status playbook - name the restore from survivors if a majority of the members is out of reach.
  - status playbook - add ``is_member`` to each row.
  - defragment playbook - say in the summary that the history was discarded, and that ``NOSPACE`` was disarmed.
bugfixes:
  - etcd role - replace a dead machine in one run with ``etcd_remove_members`` if the new machine has its address.
  - etcd role - respect ``etcd_discovery_size`` if ``etcd_replace_members`` names the host of a removed member. Without
    a vacancy, the host runs a proxy.
  - etcd role - match hosts to members in the status and the summary as the plan does. They counted a member twice if it
    was replaced or added again with ``etcdctl``, and the summary counted unreachable hosts without a member.
  - etcd role - do not say in the summary that no server exists, or that the cluster does not serve, if ``--limit``
    excludes its running members.
  - etcd role - do not call members healthy in the summary after the quorum was lost, or unhealthy after a successful
    rollback.
  - etcd role - report the error output of a module that has crashed, and do not advise ``gather_facts`` if the role's
    own observation has failed.
  - etcd role - do not list a comment of the unit in the plan for a rename.
  - status playbook - report the quorum as unknown instead of lost if members outside the inventory may have a quorum.
  - restore playbook - do not announce backups on a proxy, and do not call the data of a survivor a backup.
  - restore playbook - do not count the preallocated end of a surviving database against ``quota-backend-bytes``.
