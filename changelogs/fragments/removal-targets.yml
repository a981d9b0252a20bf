---
minor_changes:
  - site and restore playbooks - the plan says what each value of ``etcd_remove_members`` refers to, and the rest of the
    run keeps that meaning.
  - server_info module - return ``server.fence.record.replaced``, the addresses of the left-behind members whose names
    were reused.
bugfixes:
  - restore and failover playbooks - keep the members that ``etcd_remove_members`` names in the record of left-behind
    members. The run deleted their entries, so that the status did not report them when they returned as a second
    cluster. If you have named dead machines in such a run, erase their data or disable their etcd service.
  - site playbook - keep a left-behind member in the record when the removal of a member with the same name is repeated.
    Once its name was reused, only its address drops the left-behind member.
  - site and restore playbooks - do not repeat the run's ``etcd_remove_members`` and ``etcd_replace_members`` in notes
    and findings. On a later day, such a command could remove a member that had taken one of these names.
  - site playbook - publish no SRV record for a host that only has a copy of another member's data.
  - site and status playbooks - find the member of an unreachable host if another member has the same name, as during a
    rename.
