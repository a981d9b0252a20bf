---
bugfixes:
  - destroy playbook - refuse if the hosts of a cluster disagree about ``etcd_destroy`` or ``etcd_destroy_data``. The
    first host decided for all hosts, and could delete the data of hosts with ``etcd_destroy_data=false``.
  - restore playbook - refuse if the hosts disagree about the source, the keys to restore,
    ``etcd_restore_keys_overwrite``, ``etcd_restore_keys_delete`` or ``etcd_restore_skip_entries``, and the restore
    would use that variable.
  - etcd role - refuse ``etcd_tls_new_authority`` and ``etcd_auth_new_password`` if only some hosts of a cluster set
    them.
  - etcd role - respect a consent such as ``etcd_allow_data_loss`` that the inventory sets to ``false`` for a host that
    is unreachable or excluded from the run.
  - defragment, reboot, unadopt playbooks - allow downtime only if all hosts of a cluster have ``etcd_allow_downtime``.
  - reboot, stop playbooks - do not apply the first host's ``etcd_reboot`` or ``etcd_stop`` to the other hosts.
  - backup playbook - do not refuse a backup because of an unknown name in ``etcd_replace_members``.
  - etcd role - write the snapshot before an upgrade to the ``etcd_backup_dir`` of the host that takes the snapshot,
    instead of using the first host's value.
  - restore playbook - search the ``etcd_backup_fetch_dir`` of all reachable hosts. If the hosts had different
    directories, ``etcd_restore=latest`` could miss the newest snapshot, depending on the order of the inventory.
  - adopt playbook - do not write ``etcd_allow_downtime`` into the inventory of a cluster with one or two voters, where
    it let all later runs give up the quorum. For two voters, the playbook prints the option for the next run. Delete
    the variable from inventories that earlier versions have generated.
