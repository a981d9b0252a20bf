#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: peer_listener
short_description: (internal) Listen at a future peer port while the other members test it
version_added: 1.3.0
description:
  - Starts a process that accepts and closes connections, so that M(quorum.etcd.peer_ports) on other hosts can tell a
    firewall from a server that has not started yet. An address that is in use is left to its server.
  - The process writes no files and ends by itself, so the module never reports a change.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
    details:
      - No process starts or stops in check mode.
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  addresses:
    description: The addresses and ports to listen at, each as C(HOST:PORT).
    type: list
    elements: str
    required: true
  state:
    description: Whether the listener runs. Both states end a listener that an earlier call has left at these ports.
    type: str
    choices: [started, stopped]
    default: started
  lifetime:
    description: The number of seconds after which the listener ends by itself.
    type: float
    default: 120
  take_over:
    description:
      - Whether to listen at an address that is in use as soon as its server exits.
      - That server cannot restart while the listener runs, so use this option only for a server that is being replaced.
    type: bool
    default: false
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.peer_ports
"""

EXAMPLES = r"""
- name: Listen at the new peer port
  quorum.etcd.peer_listener:
    addresses: ["192.0.2.11:2390"]
"""

RETURN = r"""
pid:
  description: The ID of the listening process, V(0) if no process was started.
  returned: success
  type: int
  sample: 4711
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.address import split_http_url
from ..module_utils._core.errors import InvalidInput
from ..module_utils._core.settings.listen_addresses import Address
from ..module_utils._instance.peers.listener import start_listener, stop_listeners
from ..module_utils._machine.process import listeners
from ..module_utils._machine.system import usable_addresses
from ..module_utils._module_support.argspec import ArgumentSpec, run_module, validate_durations


def parse_address(text: str) -> Address:
    """Split ``HOST:PORT`` into the host, without brackets, and the port."""
    parts = split_http_url(f"http://{text}")
    if parts is None or not parts.hostname or not parts.port:
        raise InvalidInput(f"addresses: {text!r} is not an address with a port.")
    return parts.hostname, parts.port


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """End earlier listeners at the ports, start a new listener if requested, and return the module's result."""
    params = module.params
    validate_durations(params, "lifetime")
    places = [parse_address(text) for text in params["addresses"]]
    if module.check_mode:
        return {"pid": 0}
    stop_listeners(listeners(), {port for _host, port in places})
    if params["state"] == "stopped":
        return {"pid": 0}
    return {"pid": start_listener(places, usable_addresses("/"), params["lifetime"], take_over=params["take_over"])}


def main() -> None:
    """Parse the options, start or stop the listener, and exit with the result."""
    own = {
        "addresses": {"type": "list", "elements": "str", "required": True},
        "state": {"type": "str", "choices": ["started", "stopped"], "default": "started"},
        "lifetime": {"type": "float", "default": 120.0},
        "take_over": {"type": "bool", "default": False},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
