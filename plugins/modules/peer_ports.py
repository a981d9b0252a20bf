#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: peer_ports
short_description: (internal) Verify that a member can reach its peers and has a fast disk
version_added: 0.1.0
description:
  - Connects to the peer ports of the other members in parallel. Fails if one of these ports is blocked for this host.
  - Works before any server has started. A refused connection shows that packets arrive, so the port counts as open,
    unless the host is in O(listening). A firewall can refuse connections in the same way as a host without a server.
  - Can also measure the latency of the disk that will hold the WAL. A slow disk causes a warning, not a failure.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
options:
  host:
    description: The name of this host, for messages.
    type: str
    required: true
  peers:
    description:
      - The peer URLs of the other members, keyed by the names of their hosts.
      - A host name that cannot be resolved counts as reachable, unless O(resolves=true).
    type: dict
    required: true
  timeout:
    description: Seconds to wait for a connection.
    type: float
    default: 5
  resolves:
    description: Whether to fail if a host name cannot be resolved.
    type: bool
    default: false
    version_added: 1.3.0
  resolve_timeout:
    description: With O(resolves=true), the number of seconds to wait for a name that has no address yet.
    type: float
    default: 0
    version_added: 1.3.0
  server_pid:
    description:
      - The process ID of this host's etcd server. The module then resolves names and connects as that server does,
        which differs from the host if the server runs in a container.
    type: int
    default: 0
    version_added: 1.3.0
  listening:
    description: The hosts in O(peers) on which a process is known to listen, so that a refused connection is a failure.
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  names_only:
    description: The hosts in O(peers) whose ports may be blocked until a container engine publishes them.
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  client_urls:
    description:
      - The client URLs that are going to change, keyed by host. Each value has the lists C(before) and C(after).
      - The module fails if this host reaches a URL in C(before), but no URL in C(after).
    type: dict
    default: {}
    version_added: 1.3.0
  log_dir:
    description:
      - The directory that will hold the WAL. It does not have to exist yet.
      - The module writes to this disk and calls C(fdatasync), as etcd does, for between 0.5 and 3 seconds. It warns if
        the 99th percentile of the latency is 10 ms or more, or 50 ms or more if the CPUs are busy.
    type: path
    version_added: 1.1.0
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.member
"""

EXAMPLES = r"""
- name: Verify that etcd1 reaches the peer ports of the other members
  quorum.etcd.peer_ports:
    host: etcd1
    peers:
      etcd2: https://192.0.2.12:2380
      etcd3: https://192.0.2.13:2380
    log_dir: /var/lib/etcd
"""

RETURN = r"""
closed:
  description: The reason why each blocked port cannot be reached, keyed by the name of its host.
  returned: failure
  type: dict
  sample: {"etcd3": "timed out"}
disk:
  description: The write latency of the disk. V(null) if the module could not write to the disk.
  returned: success and O(log_dir) is set
  type: dict
  version_added: 1.1.0
  contains:
    directory:
      description: The directory that was measured, which is O(log_dir) or its closest existing parent.
      type: str
      sample: /var/lib
    writes:
      description: The number of writes.
      type: int
      sample: 4096
    percentile:
      description: The 99th percentile of the latency, in seconds.
      type: float
      sample: 0.0017
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Open it for all members.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._module_support.argspec import ArgumentSpec, run_module
from ..module_utils._rollout.host_check import check_host


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Check the peer ports, measure the disk latency if ``log_dir`` is set, and return the module's result."""
    return check_host(module.params, module.run_command)


def main() -> None:
    """Parse the options, check the peer ports and optionally the disk latency, and exit with the result."""
    own = {
        "host": {"type": "str", "required": True},
        "peers": {"type": "dict", "required": True},
        "timeout": {"type": "float", "default": 5.0},
        "resolves": {"type": "bool", "default": False},
        "resolve_timeout": {"type": "float", "default": 0.0},
        "server_pid": {"type": "int", "default": 0},
        "listening": {"type": "list", "elements": "str", "default": []},
        "names_only": {"type": "list", "elements": "str", "default": []},
        "client_urls": {"type": "dict", "default": {}},
        "log_dir": {"type": "path"},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
