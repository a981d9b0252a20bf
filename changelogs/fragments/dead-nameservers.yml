---
minor_changes:
  - status - report dead machines and their consequences with the findings ``host-unreachable``, ``dns-host-down``,
    ``nameserver-down``, ``proxy-down`` and ``discovery-service-down``, which ``etcd_status_fail`` counts. The playbook
    now also connects to the DNS hosts and the discovery service.
  - site - note when a cluster of several members begins to depend on a single DNS host.
  - server_info - add the return value ``server.internal``, whose content can change in any release.
bugfixes:
  - site - restart members while their first nameserver is silent. Name lookups no longer count against the timeout of a
    request in any module.
  - status - report ``peer-name-unresolved`` if the lookup of a peer's name times out.
  - resolv_conf - add ``options timeout:1 attempts:5`` by default if the host has several remote nameservers and no
    timeout of its own. etcd could not join a cluster while the first nameserver was silent. No member restarts.
