#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: peer_ports
short_description: Verify that a new member can reach the others, and that its disk is fast
version_added: 0.1.0
description:
  - Connects to the peer ports of other members, to all at the same time. Fails if one of them is closed for this host.
  - Works before any server has started. A connection that is refused shows that packets arrive, so the port counts as
    open. A firewall that refuses connections in the same way as a host without a server is therefore not found.
  - Can also measure the disk on which etcd is going to have its log. A slow one is a warning, not a failure.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._info_module
options:
  host:
    description: The name of this host, for messages.
    type: str
    required: true
  peers:
    description:
      - The peer URLs of other members, by the names of their hosts.
      - A host name that cannot be resolved counts as reachable.
    type: dict
    required: true
  timeout:
    description: Seconds to wait for a connection.
    type: float
    default: 5
  log_dir:
    description:
      - The directory in which etcd is going to have its log. It need not exist yet.
      - For half a second to three seconds, the module stores writes there as etcd does. There is a warning if 1 % of
        them take 10 ms or more, or 50 ms if the processors are busy.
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
  description: Why each closed port cannot be reached, by the name of its host.
  returned: failure
  type: dict
  sample: {"etcd3": "timed out"}
disk:
  description: How long the disk took to store writes. V(null) if they could not be made.
  returned: success and O(log_dir) is set
  type: dict
  version_added: 1.1.0
  contains:
    directory:
      description: The existing directory with the writes.
      type: str
      sample: /var/lib
    writes:
      description: The number of writes.
      type: int
      sample: 4096
    percentile:
      description: The seconds within which 99 % of them were stored.
      type: float
      sample: 0.0017
remedy:
  description: What to do next.
  returned: failure
  type: str
  sample: Open it for all members.
"""

import os
import typing as t
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.address import http_parts
from ..module_utils._core.errors import InvalidInput, Refused
from ..module_utils._core.finding import LOG_WRITE, finding, longest_write, slow_writes, waiting_share
from ..module_utils._core.text import printable
from ..module_utils._machine.disk_latency import time_writes
from ..module_utils._machine.progress import processor_times
from ..module_utils._module_support.argspec import ArgumentSpec, check_timeout, run_module
from ..module_utils._rollout.relay import PEER_PORT, blocked


def verify(host: str, peers: t.Mapping[str, t.Any], timeout: float) -> None:
    """Check that this host can reach the peer port of each member in ``peers``, which maps host names to URLs.

    :raises Refused: a port is blocked.
    :raises InvalidInput: a URL or the timeout is not valid.
    """
    check_timeout(timeout)
    for name, url in peers.items():
        if not isinstance(url, str) or http_parts(url) is None:
            raise InvalidInput(
                f"peers: {url!r} is not the peer URL of {name}.", remedy="Use http://HOST:PORT or https://HOST:PORT."
            )
    problems = blocked(peers.values(), timeout)
    closed = {name: problems[url] for name, url in sorted(peers.items()) if url in problems}
    if closed:
        closed_ports = [
            f"port {urlsplit(peers[name]).port or PEER_PORT} of {name} is closed for {host} ({problem})"
            for name, problem in closed.items()
        ]
        raise Refused(
            f"{'; '.join(closed_ports)}. No new member was started.",
            remedy="Open it for all members, for example with etcd_firewall: true. If it is open in spite of this, set "
            "etcd_verify_ports: false.",
            closed=closed,
        )


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Check the peer ports, measure the disk latency if ``log_dir`` is set, and return the module's result."""
    params = module.params
    verify(params["host"], params["peers"], params["timeout"])
    if not params["log_dir"]:
        return {}
    before = processor_times(os.getpid())
    times = time_writes(params["log_dir"])
    waits = waiting_share(*processor_times(os.getpid()).since(before))
    warnings = []
    if times is not None and times.percentile >= longest_write(LOG_WRITE, waits):
        evidence = slow_writes(times.writes, f"writes in {times.directory}", times.percentile, LOG_WRITE)
        warnings.append(printable(str(finding("disk-slow", params["host"], evidence))))
    return {"disk": None if times is None else times._asdict(), "warnings": warnings}


def main() -> None:
    own = {
        "host": {"type": "str", "required": True},
        "peers": {"type": "dict", "required": True},
        "timeout": {"type": "float", "default": 5.0},
        "log_dir": {"type": "path"},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
