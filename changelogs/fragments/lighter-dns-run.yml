---
minor_changes:
  - site playbook - a run with DNS hosts or a discovery service needs fewer tasks and less CPU time on the controller.
  - >-
    site playbook - leave out the plays for DNS or for the discovery service if the inventory only has a group for the
    other service. A playbook that imports ``quorum.etcd.site`` keeps these plays.
  - dnsmasq - return the firewall that blocks the port in ``blocked_by``.
bugfixes:
  - >-
    dnsmasq role - do not write the line ``None`` into the configuration if there are no records and
    ``dnsmasq_addresses`` is ``hosts-file``.
