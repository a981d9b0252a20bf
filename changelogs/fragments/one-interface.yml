---
breaking_changes:
  - The internal modules ``peer_ports``, ``run_module`` and ``validate``, the lookups ``dns_hosts``, ``dns_usage`` and
    ``required_group``, and the filter ``typed`` can now change in any release, like all other internal plugins. Use the
    collection's roles and playbooks instead of calling these plugins.
