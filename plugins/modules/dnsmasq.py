#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: dnsmasq
short_description: Serve DNS records with dnsmasq
version_added: 0.1.0
description:
  - If dnsmasq already serves DNS on the host, the module writes O(records) to the separate file C(quorum-etcd.conf) in
    the configuration directory (C(conf-dir)) of that dnsmasq, and restarts dnsmasq if the file has changed. The rest of
    the configuration is not changed.
  - An existing dnsmasq is only used if it runs as a systemd service, and not if libvirt, NetworkManager or a container
    runs it. If the service is enabled but stopped, it is started.
  - On other hosts, runs a dedicated dnsmasq with O(config) as a systemd service. The module fails if another program
    would conflict with it.
  - Tests a new configuration first. If it is not valid, or dnsmasq does not start with it, the previous configuration
    is restored, and the module fails.
  - Goes on serving the name of an etcd member that is missing from the new records, for as long as a member may use
    that name. With O(state=absent), fails if members may depend on this host for such names.
  - Refuses a port, listen addresses or address records that would cut members off. If a name that members use no longer
    resolves after the restart, the previous configuration is restored, and the module fails. That last check is skipped
    with a warning if the host lacks dnspython.
  - If O(config) has the line C(local-service), and O(usage) has members in other subnets, adds a packet filter to
    O(unit), with which the dedicated service also answers these members.
  - Can also make the host itself use this dnsmasq, see O(resolv_conf).
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
    details:
      - Does not test the configuration or the answers of dnsmasq, and does not check the nameservers.
  diff_mode:
    support: full
  idempotent:
    support: full
requirements:
  - dnsmasq on the host (Debian C(dnsmasq-base), Red Hat C(dnsmasq))
  - for O(resolv_conf), and for O(state=absent) while members use the records, dnspython >= 1.15 on the host (Debian
    C(python3-dnspython), Red Hat C(python3-dns))
options:
  state:
    description:
      - V(absent) removes the records, the dedicated service with its files, and the lines in O(hosts_file). It also
        restores the previous C(/etc/resolv.conf).
    type: str
    choices: [present, absent]
    default: present
  records:
    description:
      - The records for an existing dnsmasq, as lines of dnsmasq's configuration.
      - Required if O(state=present).
    type: str
  config:
    description:
      - The whole configuration of a dedicated service, with the records, but without upstream nameservers.
      - Required if O(state=present).
    type: str
  config_path:
    description: The configuration file of a dedicated service.
    type: path
    default: /etc/dnsmasq-etcd.conf
  unit:
    description:
      - The systemd unit of a dedicated service, which must use O(config_path).
      - Required if O(state=present).
    type: str
  service:
    description: The name of a dedicated service. It must not be the name of another service.
    type: str
    default: dnsmasq
  port:
    description: The port of the DNS service.
    type: int
    default: 53
  listen_addresses:
    description:
      - The addresses at which O(config) makes a dedicated service listen, in addition to loopback. Empty for all
        addresses.
    type: list
    elements: str
    default: []
  upstream:
    description:
      - IP addresses of the nameservers to which a dedicated service forwards other queries. If it is empty, the host's
        own nameservers are used.
    type: list
    elements: str
    default: []
  hosts:
    description: Lines for O(hosts_file). If it is empty, lines from a previous run are removed.
    type: str
    default: ""
  hosts_file:
    description: The hosts file.
    type: path
    default: /etc/hosts
  resolv_conf:
    description:
      - Sets the nameservers in the host's C(/etc/resolv.conf), as M(quorum.etcd.resolv_conf) does. Without this option,
        the file is not changed.
    type: dict
    suboptions:
      nameservers:
        description: IP addresses of nameservers, in order.
        type: list
        elements: str
        default: [127.0.0.1]
      domains:
        description:
          - The domains that systemd-resolved routes to the nameservers, see O(quorum.etcd.resolv_conf#module:domains).
          - Ignored if a dnsmasq already served DNS, since that dnsmasq may forward its queries to systemd-resolved.
        type: list
        elements: str
        version_added: 1.2.0
      fallback:
        description:
          - Whether to add the nameservers of the previous file as a fallback. They are always added if a dnsmasq
            already served DNS, since it may read its upstream nameservers from this file.
        type: bool
        default: true
      verify_names:
        description: Names that must resolve to an address.
        type: list
        elements: str
        default: []
  timeout:
    description: Seconds to wait until a dedicated service accepts connections.
    type: float
    default: 15
  usage:
    description:
      - The DNS names and nameservers that the etcd members of the inventory use, as the lookup
        P(quorum.etcd.dns_usage#lookup) returns them.
      - Without this option, the module cannot prove that a member has stopped using a name, and keeps its address.
    type: dict
    version_added: 1.3.0
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.resolv_conf
"""

EXAMPLES = r"""
- name: Serve a record
  quorum.etcd.dnsmasq:
    records: "{{ record }}"
    config: |
      local-service
      {{ record }}
    unit: |
      [Unit]
      Description=DNS
      [Service]
      Type=forking
      PIDFile=/run/dns.pid
      ExecStart=/usr/sbin/dnsmasq --conf-file=/etc/dnsmasq-etcd.conf --pid-file=/run/dns.pid
      [Install]
      WantedBy=multi-user.target
  vars:
    record: srv-host=_etcd-client._tcp.example.com,etcd1.example.com,2379

- name: Remove the record and the dedicated service
  quorum.etcd.dnsmasq:
    state: absent
"""

RETURN = r"""
services:
  description: The existing dnsmasq services that now serve the records. Empty if a dedicated service is used.
  returned: success
  type: list
  elements: str
  sample: [dnsmasq]
firewall:
  description:
    - The active firewall of the host, C(ufw) or C(firewalld), in the format of
      RV(quorum.etcd.server_info#module:server.firewall). V(null) if neither is active.
    - The list C(closed) contains O(port) if the firewall blocks that port for TCP.
  returned: success
  type: dict
  version_added: 1.1.0
  sample: {"name": "firewalld", "closed": [53], "zones": []}
blocked_by:
  description:
    - The C(name) of the firewall that blocks O(port) at RV(address), and the C(zone) if firewalld assigns that address
      to a zone.
    - Empty if the port is open, or with O(state=absent).
  returned: success
  type: dict
  version_added: 1.5.0
  sample: {"name": "firewalld", "zone": "internal"}
changes:
  description: What the module has changed, or would change in check mode.
  returned: success
  type: list
  elements: dict
  version_added: 1.3.0
  contains:
    code:
      description: The code of the change, as in the file that the callback P(quorum.etcd.outcome#callback) writes.
      type: str
      sample: dns-restart
    subject:
      description: What changes.
      type: str
      sample: dnsmasq.service
    description:
      description: How the subject changes.
      type: str
      sample: restarts
address:
  description:
    - The IP address of the host at which other hosts should ask it. Behind a NAT gateway, it differs from
      C(ansible_host). Empty if it cannot be determined.
  returned: success
  type: str
  version_added: 1.3.0
  sample: 192.0.2.53
resolver:
  description:
    - The resulting C(nameservers) of the host, including the nameservers of systemd-resolved, the
      C(original_nameservers) that the host has without the collection's settings, and whether the module has
      C(changed) these settings.
    - V(null) with O(state=present) and without O(resolv_conf).
  returned: success
  type: dict
  version_added: 3.0.0
  sample: {nameservers: [192.0.2.53], original_nameservers: [192.0.2.1], changed: true}
deferred:
  description: Whether the host keeps records or settings that are no longer desired, because members may need them.
  returned: success
  type: bool
  version_added: 1.3.0
  sample: false
retained_addresses:
  description: The addresses at which a dedicated service only listens because members may still ask it there.
  returned: success
  type: list
  elements: str
  version_added: 1.3.0
  sample: [192.0.2.53]
retained_names:
  description:
    - The names of members that the host only serves because members may still use them.
    - Each entry has the C(name), its C(addresses), and the C(service) and the C(peer_port) of its SRV record.
  returned: success
  type: list
  elements: dict
  version_added: 1.4.0
  sample: [{name: etcd1.example.com, addresses: [192.0.2.11], service: _etcd-server._tcp.example.com, peer_port: 2380}]
previous_addresses:
  description: In a restore or a failover, the previous IP addresses of each name that now leads to another machine.
  returned: success
  type: dict
  version_added: 1.5.0
  sample: {etcd1.example.com: [192.0.2.11]}
outdated_srv:
  description: Whether a restore or a failover has kept SRV records that differ from its members.
  returned: success
  type: bool
  version_added: 1.5.0
  sample: false
protected_names:
  description: The names that a restore or a failover would have taken from another cluster.
  returned: if that is the cause of the failure
  type: list
  elements: str
  version_added: 1.4.0
  sample: [etcd1.example.com]
missing:
  description: The requirement that is not installed on the host, V(dnsmasq) or V(dnspython).
  returned: if that is the cause of the failure
  type: str
  sample: dnsmasq
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Correct the variable that sets `local-ttl=-1`.
"""

import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.model import ObservedFirewall, dataclass_from_mapping, encode
from ..module_utils._dns.content_changes import describe_changes
from ..module_utils._dns.dns_host import DnsRequest, Host
from ..module_utils._dns.guards.resolver_guard import ResolverRequest
from ..module_utils._dns.queries.resolver import respawn_for_dnspython
from ..module_utils._machine import firewall
from ..module_utils._module_support.argspec import ArgumentSpec, diff_entry, run_module
from ..module_utils._module_support.privileges import with_root_for_changes


def argument_spec() -> ArgumentSpec:
    """Return the module's options."""
    own = {
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        "records": {"type": "str"},
        "config": {"type": "str"},
        "config_path": {"type": "path", "default": "/etc/dnsmasq-etcd.conf"},
        "unit": {"type": "str"},
        "service": {"type": "str", "default": "dnsmasq"},
        "port": {"type": "int", "default": 53},
        "listen_addresses": {"type": "list", "elements": "str", "default": []},
        "upstream": {"type": "list", "elements": "str", "default": []},
        "hosts": {"type": "str", "default": ""},
        "hosts_file": {"type": "path", "default": "/etc/hosts"},
        "resolv_conf": {
            "type": "dict",
            "options": {
                "nameservers": {"type": "list", "elements": "str", "default": ["127.0.0.1"]},
                "domains": {"type": "list", "elements": "str"},
                "fallback": {"type": "bool", "default": True},
                "verify_names": {"type": "list", "elements": "str", "default": []},
            },
        },
        "timeout": {"type": "float", "default": 15.0},
        "usage": {"type": "dict"},
    }
    return ArgumentSpec(own, required_if=[("state", "present", ("records", "config", "unit"))])


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Serve or remove the DNS records, and return the module's result.

    A firewall that closes the DNS port is only reported, not changed.
    """
    resolv_conf = module.params["resolv_conf"]
    respawn_for_dnspython()
    if resolv_conf is not None:
        resolv_conf = dataclass_from_mapping(ResolverRequest, resolv_conf)
    host = Host(module, dataclass_from_mapping(DnsRequest, module.params, resolv_conf=resolv_conf))
    outcome = host.serve() if module.params["state"] == "present" else host.remove()
    changed = [change for change in outcome.changes if change.changed or change.before != change.after]
    address = host.find_own_address()
    active = firewall.observe((module.params["port"],))
    return {
        "changed": bool(changed),
        "services": list(outcome.services),
        "changes": describe_changes(outcome.changes, module.params["hosts_file"], outcome.services),
        "address": address,
        "resolver": outcome.resolver and encode(outcome.resolver),
        "deferred": outcome.is_deferred,
        "retained_addresses": list(outcome.retained_addresses),
        "retained_names": list(map(encode, outcome.retained_names)),
        "previous_addresses": outcome.previous_addresses or {},
        "outdated_srv": outcome.has_outdated_srv,
        "firewall": active and dataclasses.asdict(active),
        "blocked_by": describe_blocking_firewall(active, address) if module.params["state"] == "present" else {},
        "diff": [diff_entry(change.path, change.before, change.after) for change in changed],
    }


def describe_blocking_firewall(active: ObservedFirewall | None, address: str) -> dict[str, str]:
    """Return the firewall and the zone that block the observed port at an address, or nothing if the port is open."""
    if active is None:
        return {}
    for zone in active.zones:
        if address in zone.addresses:
            return {"name": active.name, "zone": zone.name} if zone.closed else {}
    return {"name": active.name} if active.closed else {}


def main() -> None:
    """Parse the options, serve or remove the DNS records with dnsmasq, and exit with the result."""
    run_module(with_root_for_changes(act, "dnsmasq"), argument_spec())


if __name__ == "__main__":
    main()
