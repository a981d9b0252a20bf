---
minor_changes:
  - examples - get the members' URLs from the new filter ``quorum.etcd.endpoints``. The Kubernetes example also writes a
    configuration for kubeadm.
bugfixes:
  - scrape_targets filter - use ``ansible_ssh_host`` if ``ansible_host`` is not set. If the same run has managed a
    member, use its actual scheme and role. Use ``http`` for a discovery service.
  - Patroni example - connect to the members' advertised addresses and ports, instead of ``ansible_host`` and 2379.
  - documentation - warn that kubespray's ``reset.yml`` and ``remove-node.yml`` destroy adopted members even with
    ``--skip-tags=etcd``.
security_fixes:
  - scrape_targets filter - fail if a host's facts replace variables of the collection.
