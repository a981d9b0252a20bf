---
minor_changes:
  - dnsmasq - add the return values ``previous_addresses`` and ``outdated_srv``. The description of a changed name
    lists only the records that differ.
bugfixes:
  - restore, failover playbooks - once a recovery that replaces a cluster is verified, all reachable DNS hosts list
    exactly the restored members in their SRV records. These records used to lead clients to the lost members. A restore
    that may be a drill keeps the records, and its summary says how to switch them.
  - site playbook - refuse an outdated inventory with ``dns-address-wrong`` if it would point a running member's name at
    the machine that the member has replaced.
  - site playbook - do not add a removed member to the SRV records, and do not withdraw a running member that the
    inventory lacks. A new host gets its SRV records once it has joined.
  - site playbook - refuse to give the SRV records of a running cluster to a drill that shares its domain and DNS host.
  - site playbook - remove the file in ``.etcd/dns`` of a DNS host that is no longer in the inventory.
