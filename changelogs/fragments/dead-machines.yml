---
bugfixes:
  - site - with ``etcd_discovery_size``, the run that removes a member also fills the vacancy.
  - site - manage running clusters while the discovery service is unreachable, and say how to retire the service.
  - site, status - no longer advise ``etcd_tls`` for the discovery service, which ignores that variable.
  - site - the refusal ``quorum-lost`` names the voters that the inventory lacks, and advises starting them before a
    restore.
  - site - refuse a join with ``members-down`` if etcd would reject the join because a member is dead, instead of
    waiting for the join to fail.
  - site - the summary names a removed member whose host is not available, and no longer lists that member as unknown.
