#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: discovery_token
short_description: Create or remove a discovery token
version_added: 0.1.0
description:
  - Creates or removes a discovery token, which can be used once to bootstrap a cluster of a given size.
  - An unused token is kept, and its size is corrected if necessary. The module fails if a member has already registered
    with the token, even if that cluster never formed. To finish such a bootstrap, start the missing members with
    RV(quorum.etcd.discovery_token_info#module:environment).
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
attributes:
  check_mode:
    support: full
    details:
      - Does not create a token. If O(token) is not set, RV(token), RV(url) and RV(environment) are empty.
  diff_mode:
    support: full
  idempotent:
    support: partial
    details:
      - Creates a new token in each run if O(token) is not set.
options:
  protocol:
    description:
      - V(v3) stores tokens as keys in any etcd with the v3 API. Requires members of version 3.6 or newer.
        Older members ignore the token, so each member would form a separate cluster.
      - V(v2) stores them in an etcd 3.4 or 3.5 with C(enable-v2). Requires members of version 3.4, 3.5 or 3.6.
      - V(public) uses a public discovery service, which creates the tokens itself. Members then use the V(v2) protocol.
        O(endpoints) must be the URL of the service, such as V(https://discovery.etcd.io).
    type: str
    choices:
      - v3
      - v2
      - public
    default: v3
  token:
    description:
      - The token. It may contain letters, digits, dots, V(-) and V(_). Defaults to a new random token.
      - For V(v2) and V(public), this can also be the full discovery URL. O(endpoints) is then not used.
      - For V(public), the token must exist, because only the service can create tokens.
      - Required if O(state=absent).
    type: str
  size:
    description:
      - The number of members that bootstrap the cluster, from 1 to 9999. Further members cannot join with the token.
      - Required if O(state=present).
    type: int
  state:
    description:
      - Whether the token should exist. V(absent) also removes the registrations of the token, which does not affect
        members that have already formed their cluster.
      - Tokens of V(public) services cannot be removed.
    type: str
    choices:
      - present
      - absent
    default: present
notes:
  - The O(endpoints) are tried in order, each with O(timeout), until one is available.
  - For V(v3), the user of the discovery service needs the permission C(readwrite) on the prefix C(/_etcd/registry/).
    See the examples.
  - For V(v2), O(user) is sent with HTTP basic authentication. Members do not authenticate, so the role C(guest) needs
    read and write access to C(/_etcd/registry). Members only trust the CA certificates of their system.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.discovery_token_info
"""

EXAMPLES = r"""
- name: Create a token for three members in an existing etcd
  quorum.etcd.discovery_token:
    endpoints:
      - http://192.0.2.21:2379
    size: 3
  register: discovery
  run_once: true

- name: Show the variables for the members' first start
  ansible.builtin.debug:
    var: discovery.environment

- name: Create a token for five members older than 3.6
  quorum.etcd.discovery_token:
    endpoints:
      - http://192.0.2.22:2379
    protocol: v2
    token: prod-2026
    size: 5

- name: Create a token with a public service
  quorum.etcd.discovery_token:
    endpoints: https://discovery.etcd.io
    protocol: public
    size: 3

- name: Grant the user of the discovery service the required permissions
  quorum.etcd.role:
    endpoints:
      - http://192.0.2.21:2379
    login_user: root
    login_password: "{{ vaulted_root_password }}"
    name: finder
    permissions:
      readwrite: [/_etcd/registry/*]

- name: Remove the token once the cluster has formed
  quorum.etcd.discovery_token:
    endpoints:
      - http://192.0.2.21:2379
    token: "{{ discovery.token }}"
    state: absent
  when: discovery.token != ""  # in check mode, no token was created
"""

RETURN = r"""
token:
  description: The token, or its URL for V(public). Empty in check mode if a new token would be created.
  returned: success, and failure if the token cannot be used
  type: str
  sample: 6c007a14875d53d9bf0ef5a6fc0257c8
url:
  description:
    - The discovery URL for the members (C(discovery)). Empty for V(v3).
    - All members need exactly the same URL, as their IDs are derived from it.
  returned: success, and failure if the token cannot be used
  type: str
  sample: http://192.0.2.22:2379/v2/keys/_etcd/registry/prod-2026
size:
  description: The cluster size that is stored with the token, V(null) if there is none.
  returned: success, and failure if the token cannot be used
  type: int
  sample: 3
environment:
  description:
    - The additional environment variables for a member's first start. They disable C(initial-cluster), and prevent
      members before 3.6 from becoming a proxy if the token is full.
    - For V(v3), the variables include C(ETCD_DISCOVERY_TOKEN) and C(ETCD_DISCOVERY_ENDPOINTS).
    - For V(v2) and V(public), they include the discovery URL as C(ETCD_DISCOVERY). etcd 3.7 ignores that variable, so
      each member would form a separate cluster.
    - If a member has registered but has no data, start it with all members in C(initial-cluster), and with the token as
      C(initial-cluster-token). For V(v2) and V(public), use the discovery URL instead of the token. The member then has
      the same ID, and the cluster accepts it.
    - The certificate paths in the variables are taken from O(ca_path), O(client_cert) and O(client_key).
    - The variables do not contain O(password). If the discovery service requires a password, add it as
      C(ETCD_DISCOVERY_PASSWORD).
  returned: success, if O(state=present)
  type: dict
  sample:
    ETCD_DISCOVERY_ENDPOINTS: http://192.0.2.21:2379
    ETCD_DISCOVERY_TOKEN: 6c007a14875d53d9bf0ef5a6fc0257c8
    ETCD_INITIAL_CLUSTER: ""
    ETCD_INITIAL_CLUSTER_STATE: new
registrations:
  description: The registered members, in order. See RV(quorum.etcd.discovery_token_info#module:registrations).
  returned: failure, if the token cannot be used
  type: list
  elements: dict
exists:
  description: Whether the token exists after the change.
  version_added: 1.1.0
  returned: success, and failure if the token cannot be used
  type: bool
full:
  description: Whether RV(size) members have registered.
  version_added: 1.1.0
  returned: success, and failure if the token cannot be used
  type: bool
usable:
  description: Whether the token can be used to bootstrap a cluster.
  version_added: 1.1.0
  returned: success, and failure if the token cannot be used
  type: bool
problem:
  description: What is wrong with the token, apart from being in use.
  returned: failure, if the token cannot be used
  type: str
  sample: more than one member registered as etcd1
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Use another token, or remove the option token to create one.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.transport import Connection
from ..module_utils._core.choices import DISCOVERY_PROTOCOLS
from ..module_utils._discovery.protocols import bootstrap_environment, open_discovery_service
from ..module_utils._discovery.tokens import DiscoveryService, ObservedToken, ensure_unused_token, remove
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module

Result = t.Dict[str, t.Any]


def converge(
    registry: DiscoveryService, params: t.Mapping[str, t.Any], connection: Connection, *, check_mode: bool
) -> Result:
    """Create, resize or remove the token, and return the module's result with its ``diff``."""
    if params["state"] == "absent":
        outcome = remove(registry, params["token"], check_mode=check_mode)
    else:
        outcome = ensure_unused_token(registry, params["token"] or "", params["size"], check_mode=check_mode)
    after = outcome.after or ObservedToken("", "", exists=True, size=params["size"])
    result: Result = {
        "changed": outcome.changed,
        "token": after.token,
        "url": after.url,
        "size": after.size,
        "exists": after.exists,
        "full": after.full,
        "usable": after.usable,
        "diff": {"before": _diff_side(outcome.before), "after": _diff_side(after)},
    }
    if params["state"] == "present":
        is_known = outcome.after is not None
        result["environment"] = (
            bootstrap_environment(after, registry.protocol, registry.endpoints, connection) if is_known else {}
        )
    return result


def _diff_side(observed: ObservedToken | None) -> Result:
    """Return the token's name, size and registrations for the diff, or an empty dict if the token does not exist."""
    if observed is None or not observed.exists:
        return {}
    side: Result = {"token": observed.token or "a new one", "size": observed.size}
    if observed.registrations:
        side["registrations"] = [registration.name or registration.id for registration in observed.registrations]
    return side


def act(module: AnsibleModule) -> Result:
    """Connect to the discovery service, create, resize or remove the token, and return the module's result."""
    params, connection = module.params, connection_from_params(module.params)
    with open_discovery_service(params, connection) as registry:
        return converge(registry, params, connection, check_mode=module.check_mode)


def main() -> None:
    """Parse the options, create, resize or remove the discovery token, and exit with the result."""
    own = {
        "protocol": {"type": "str", "choices": list(DISCOVERY_PROTOCOLS), "default": "v3"},
        "token": {"type": "str", "no_log": False},
        "size": {"type": "int"},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    }
    needed = [["state", "present", ["size"]], ["state", "absent", ["token"]]]
    run_module(act, ArgumentSpec(own, connection_spec(), required_if=needed))


if __name__ == "__main__":
    main()
