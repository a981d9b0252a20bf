---
bugfixes:
  - etcd role - a suggested ``-e etcd_remove_members`` or ``-e etcd_replace_members`` keeps the names that the run was
    given. Stopped hosts with unusable data share one option. If suggested options would override each other, the
    output says how to combine them.
  - restore and failover playbooks - a repeated run says that the earlier restore has taken effect, and which clients to
    restart. An interruption could hide that advice.
  - status playbook - without a quorum, name the stopped members whose start would regain the quorum.
  - modules, kv lookup and members inventory - give a remedy if etcd does not answer or cannot serve a request, for
    example without a quorum.
