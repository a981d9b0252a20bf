---
bugfixes:
  - status playbook - report ``peer-tls-failed`` if a server does not use the scheme of its peer URL. The module
    ``server_info`` returns such a link with the fault ``scheme``.
  - status playbook - measure the latency to a container's peers from the container's network.
  - dnsmasq - keep the records of another inventory's member whose client port is open, even if a firewall rejects
    connections to its peer port.
  - backup_schedule - write the metric for the expiry of certificates for unmanaged servers too.
