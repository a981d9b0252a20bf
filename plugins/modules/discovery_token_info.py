#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: discovery_token_info
short_description: Retrieve the members registered for a discovery token
version_added: 0.1.0
description:
  - Retrieves the size of a discovery token and the registered members, and whether it can be used to bootstrap a
    cluster.
  - Does not fail if the token does not exist, but fails if the discovery service is not available.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
options:
  protocol:
    description: The protocol of the discovery service, see O(quorum.etcd.discovery_token#module:protocol).
    type: str
    choices:
      - v3
      - v2
      - public
    default: v3
  token:
    description:
      - The token. For V(v2) and V(public), this can also be the full discovery URL. O(endpoints) is then not used.
    type: str
    required: true
notes:
  - The O(endpoints) are tried in order, each with O(timeout), until one is available.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.discovery_token
"""

EXAMPLES = r"""
- name: Retrieve the registered members
  quorum.etcd.discovery_token_info:
    endpoints:
      - http://192.0.2.21:2379
    token: 6c007a14875d53d9bf0ef5a6fc0257c8
  register: discovery

- name: Wait for all members
  quorum.etcd.discovery_token_info:
    protocol: public
    token: https://discovery.etcd.io/6c007a14875d53d9bf0ef5a6fc0257c8
  register: discovery
  until: discovery.full
  retries: 30
  delay: 2
"""

RETURN = r"""
token:
  description: The value of the option O(token).
  returned: success
  type: str
  sample: 6c007a14875d53d9bf0ef5a6fc0257c8
url:
  description: The discovery URL for the members (C(discovery)). Empty for V(v3).
  returned: success
  type: str
  sample: http://192.0.2.22:2379/v2/keys/_etcd/registry/6c007a14875d53d9bf0ef5a6fc0257c8
exists:
  description: Whether the token exists.
  returned: success
  type: bool
  sample: true
size:
  description: The number of members that bootstrap the cluster. V(null) if it is not set or not valid.
  returned: success
  type: int
  sample: 3
registrations:
  description: The registered members, in the order of their registration. The first RV(size) members form the cluster.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: The hexadecimal member ID.
      type: str
      sample: 9948adbefc5965ef
    name:
      description: The name of the member. Empty if the entry is not a valid registration.
      type: str
      sample: etcd1
    peer_urls:
      description: The peer URLs of the member. Empty if the entry is not a valid registration.
      type: list
      elements: str
      sample:
        - http://192.0.2.11:2380
full:
  description: Whether RV(size) members have registered.
  returned: success
  type: bool
  sample: false
usable:
  description: Whether the token can be used to bootstrap a cluster. This requires that no member has registered yet.
  returned: success
  type: bool
  sample: false
problem:
  description: What is wrong with the token, empty if it is valid. A token that is already in use counts as valid.
  returned: success
  type: str
  sample: more than one member registered as etcd1
environment:
  description:
    - The additional environment variables for a member's first start, as in
      RV(quorum.etcd.discovery_token#module:environment).
    - Use them to start the missing members of an unfinished bootstrap.
  version_added: 1.6.0
  returned: success
  type: dict
  sample:
    ETCD_DISCOVERY_ENDPOINTS: http://192.0.2.21:2379
    ETCD_DISCOVERY_TOKEN: 6c007a14875d53d9bf0ef5a6fc0257c8
    ETCD_INITIAL_CLUSTER: ""
    ETCD_INITIAL_CLUSTER_STATE: new
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Start the registry, or correct endpoints.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.choices import DISCOVERY_PROTOCOLS
from ..module_utils._discovery.protocols import bootstrap_environment, open_discovery_service
from ..module_utils._discovery.tokens import observe, token_result_fields
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Read the token from the discovery service, and return its size and registrations as the module's result."""
    params, connection = module.params, connection_from_params(module.params)
    with open_discovery_service(params, connection) as registry:
        observed = observe(registry, params["token"])
        environment = bootstrap_environment(observed, registry.protocol, registry.endpoints, connection)
        return {**token_result_fields(observed), "environment": environment}


def main() -> None:
    """Parse the options, read the discovery token's size and registrations, and exit with the result."""
    own = {
        "protocol": {"type": "str", "choices": list(DISCOVERY_PROTOCOLS), "default": "v3"},
        "token": {"type": "str", "required": True, "no_log": False},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
