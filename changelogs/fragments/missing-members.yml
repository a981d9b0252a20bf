---
minor_changes:
  - >-
    etcd role - add ``etcd_remove_missing_members``. With this lasting consent, ``quorum.etcd.site`` removes a voter
    that is down and has no host in the inventory, so that a pipeline can replace machines without naming their members.
  - >-
    status playbook - add the finding ``member-without-host`` for a voter that is down and has no host in the inventory.
    ``quorum.etcd.site`` reports the finding too.
  - member - add the option ``unreachable_for``, which only removes a member that the other voters do not reach.
  - server_info - return ``silent_peers_unknown``.
breaking_changes:
  - >-
    etcd role - ``quorum.etcd.site`` fails after its other work if a voter has no host in the inventory, and the other
    members do not reach it. A run that has observed all hosts also fails if it cannot tell whether such a voter is up.
    Start the voter and add its host to the inventory, name the voter in ``etcd_remove_members``, or set
    ``etcd_remove_missing_members``.
bugfixes:
  - >-
    etcd role - if the leader had received a raft snapshot since its last start, as a new member often does, a dead
    member could count as connected, and a running member as disconnected. A plan could then promise a join that etcd
    rejected. ``silent_peers`` in the result of ``server_info`` had the same fault.
  - >-
    etcd role - the plan no longer promises a join that depends on a voter without a host whose state is unknown. The
    refusal ``members-down`` prints the option that removes a voter without a host.
