#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: srv_info
short_description: Retrieve and verify a domain's SRV records for etcd
version_added: 0.1.0
description:
  - Queries the SRV records for etcd's servers and clients in a domain, and the addresses of their targets.
  - Verifies the records by etcd's own rules, and compares them with the expected members. If a member's record does not
    resolve on a host, etcd silently ignores the record there and forms a smaller cluster. Therefore, run this module on
    every host before the first start.
  - Resolves each target twice, as etcd does. It queries DNS directly, and it asks the system resolver, which also reads
    C(/etc/hosts).
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
requirements:
  - dnspython >= 1.15 on the host (Debian C(python3-dnspython), Red Hat C(python3-dns))
options:
  domain:
    description: The domain, as in etcd's setting C(discovery-srv).
    type: str
    required: true
  service_name:
    description: The suffix of the service name, as in etcd's setting C(discovery-srv-name).
    type: str
    default: ""
  resolvers:
    description:
      - IP addresses of resolvers. All resolvers are queried and must return the same records. The result comes from the
        first resolver that answers all queries.
      - Defaults to the resolvers in C(/etc/resolv.conf). Differences between the default resolvers only cause an entry
        in RV(notes).
    type: list
    elements: str
  resolver_port:
    description: The port of the resolvers.
    type: int
    default: 53
  system:
    description:
      - Whether to also resolve the targets with the system resolver of this host. Its addresses then take precedence.
      - Defaults to V(true) if O(resolvers) is not set.
    type: bool
  expected:
    description:
      - The exact set of members that the records should contain.
      - If not set, only records that etcd cannot use are reported.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The name of the member, for messages.
        type: str
        required: true
      host:
        description: The target of the member's SRV records.
        type: str
        required: true
      port:
        description: The peer port of the member.
        type: int
        default: 2380
      scheme:
        description: The scheme of the member's peer URL. V(https) requires a record of C(_etcd-server-ssl).
        type: str
        choices: [http, https]
        default: http
      client_port:
        description: The client port of the member. If not set, the records for clients are not compared.
        type: int
      client_scheme:
        description: The scheme of the member's client URL. Defaults to O(expected[].scheme).
        type: str
        choices: [http, https]
      addresses:
        description: The expected addresses of O(expected[].host). Not compared if empty.
        type: list
        elements: str
        default: []
  require_client_records:
    description:
      - Whether it is a problem if the records for clients differ from O(expected). If V(false), the differences only
        cause a warning, because the members do not read these records.
    type: bool
    default: true
    version_added: 4.0.0
  own_url:
    description:
      - The C(initial-advertise-peer-urls) of the member on this host.
      - If set, the module reports a problem if that member would not find itself in the records.
    type: str
  timeout:
    description: The total timeout for all queries to one resolver, in seconds.
    type: float
    default: 5
  wait:
    description: Whether to wait until there are no problems, and fail after O(wait_timeout).
    type: bool
    default: false
  wait_timeout:
    description: Seconds to wait if O(wait=true). V(0) checks once.
    type: float
    default: 30
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.cluster_info
"""

EXAMPLES = r"""
- name: Verify that a member would find itself and all others
  quorum.etcd.srv_info:
    domain: example.com
    own_url: http://etcd1.example.com:2380
    expected:
      - {name: etcd1, host: etcd1.example.com}
      - {name: etcd2, host: etcd2.example.com}
      - {name: etcd3, host: etcd3.example.com}
    wait: true
    wait_timeout: 10

- name: Compare two DNS servers
  quorum.etcd.srv_info:
    domain: example.com
    resolvers:
      - 192.0.2.53
      - 2001:db8::53
  register: dns

- name: Show the problems
  ansible.builtin.debug:
    var: dns.problems
"""

RETURN = r"""
ok:
  description: Whether there are no problems.
  returned: always
  type: bool
  sample: true
problems:
  description: The problems, as sentences.
  returned: always
  type: list
  elements: str
  sample: []
notes:
  description: Remarks that are not problems, as sentences. An example is that one of several resolvers does not answer.
  returned: always
  type: list
  elements: str
  sample: []
domain:
  description: The domain.
  returned: always
  type: str
  sample: example.com
peer_urls:
  description:
    - The sorted peer URLs of the members that etcd on this host would find. Targets that do not resolve are omitted.
    - etcd derives the IDs of the members and of the cluster from these URLs.
  returned: always
  type: list
  elements: str
  sample: ["http://etcd1.example.com:2380", "http://etcd2.example.com:2380"]
client_urls:
  description: The endpoints that etcdctl would find, sorted.
  returned: always
  type: list
  elements: str
  sample: ["http://etcd1.example.com:2379", "http://etcd2.example.com:2379"]
own_peer_url:
  description: The peer URL of the member on this host. Empty if it would not find itself.
  returned: always
  type: str
  sample: http://etcd1.example.com:2380
missing:
  description: Names of expected members without any record.
  returned: always
  type: list
  elements: str
  sample: []
surplus:
  description: URLs of records that do not belong to an expected member.
  returned: always
  type: list
  elements: str
  sample: []
wrong_port:
  description: URLs of records with an unexpected port.
  returned: always
  type: list
  elements: str
  sample: []
wrong_scheme:
  description:
    - URLs of records that are published for the service with TLS instead of the service without TLS, or vice versa.
  returned: always
  type: list
  elements: str
  sample: []
wrong_addresses:
  description: Names of expected members whose host has unexpected addresses.
  returned: always
  type: list
  elements: str
  sample: []
unresolved:
  description: Targets of records without an address.
  returned: always
  type: list
  elements: str
  sample: []
mixed:
  description: Whether there are server records for both the service with TLS and the service without TLS.
  returned: always
  type: bool
  sample: false
servers:
  description: The records for servers.
  returned: always
  type: list
  elements: dict
  contains: &record
    name:
      description: The name of the record.
      type: str
      sample: _etcd-server._tcp.example.com
    target:
      description: The target host.
      type: str
      sample: etcd1.example.com
    port:
      description: The port of the record.
      type: int
      sample: 2380
    priority:
      description: The priority of the record, which etcd ignores.
      type: int
      sample: 0
    weight:
      description: The weight of the record, which etcd ignores.
      type: int
      sample: 0
    ttl:
      description: The time to live of the record, in seconds.
      type: int
      sample: 300
    url:
      description: The URL that etcd derives from the record.
      type: str
      sample: http://etcd1.example.com:2380
    addresses:
      description: The addresses of the target in DNS, IPv4 first.
      type: list
      elements: str
      sample: [192.0.2.11]
    addresses_ttl:
      description: The time to live of the addresses, in seconds. V(null) if there are none.
      type: int
      sample: 300
    aliases:
      description: The canonical names of the target, if it is an alias (CNAME).
      type: list
      elements: str
      sample: []
    system_addresses:
      description: The addresses that the system resolver returns for the target. V(null) if it was not asked.
      type: list
      elements: str
      sample: [192.0.2.11]
clients:
  description: The records for clients.
  returned: always
  type: list
  elements: dict
  contains: *record
resolvers:
  description: The queried resolvers.
  returned: always
  type: list
  elements: dict
  contains:
    address:
      description: The address of the resolver.
      type: str
      sample: 192.0.2.53
    port:
      description: The port of the resolver.
      type: int
      sample: 53
    answered:
      description: Whether the resolver answered any query.
      type: bool
      sample: true
    problem:
      description: The problem with this resolver, empty if there is none.
      type: str
      sample: ""
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Correct the records, or wait until the resolvers' caches have expired.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._dns.queries.records import Expected
from ..module_utils._dns.queries.srv_query import SrvRequest, query_records
from ..module_utils._module_support.argspec import ArgumentSpec, check_timeout, run_module, validate_durations


def expected_members(params: t.Mapping[str, t.Any]) -> list[Expected]:
    """Convert the option ``expected`` to a list of expected members."""
    return [
        dataclass_from_mapping(
            Expected,
            member,
            host=member["host"].rstrip("."),
            client_scheme=member["client_scheme"] or member["scheme"],
        )
        for member in params["expected"]
    ]


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Query the SRV records, compare them with the ``expected`` members, and return the module's result."""
    params = module.params
    validate_durations(params, "wait_timeout")
    check_timeout(params["timeout"])
    return query_records(dataclass_from_mapping(SrvRequest, params, expected=tuple(expected_members(params))))


def main() -> None:
    """Parse the module's options, run ``act``, and exit with its result or error."""
    scheme = {"type": "str", "choices": ["http", "https"]}
    own = {
        "domain": {"type": "str", "required": True},
        "service_name": {"type": "str", "default": ""},
        "resolvers": {"type": "list", "elements": "str"},
        "resolver_port": {"type": "int", "default": 53},
        "system": {"type": "bool"},
        "expected": {
            "type": "list",
            "elements": "dict",
            "default": [],
            "options": {
                "name": {"type": "str", "required": True},
                "host": {"type": "str", "required": True},
                "port": {"type": "int", "default": 2380},
                "scheme": {**scheme, "default": "http"},
                "client_port": {"type": "int"},
                "client_scheme": scheme,
                "addresses": {"type": "list", "elements": "str", "default": []},
            },
        },
        "require_client_records": {"type": "bool", "default": True},
        "own_url": {"type": "str"},
        "timeout": {"type": "float", "default": 5.0},
        "wait": {"type": "bool", "default": False},
        "wait_timeout": {"type": "float", "default": 30.0},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
