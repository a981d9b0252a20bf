#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: proxy
short_description: Manage an etcd proxy as a service
version_added: 0.1.0
description:
  - Runs C(etcd gateway) or C(etcd grpc-proxy) as a systemd service that starts at boot. The role
    P(quorum.etcd.proxy#role) provides the unit.
  - Restarts the proxy only if the running process differs from O(unit). This also completes an interrupted run.
  - If the proxy does not start, the previous unit is restored. If no proxy was running before, the service is stopped.
  - If another tool has set up a service with this name, the module fails, and neither replaces nor removes the service.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  service:
    description: The name of the systemd unit without C(.service).
    type: str
    default: etcd-proxy
  unit:
    description:
      - The content of the systemd unit. A digest of the unit, and of the files that it loads with C(LoadCredential=),
        is added to its environment.
      - Required if O(state=started).
    type: str
  listen_address:
    description: The IP address or host name at which the proxy in O(unit) listens.
    type: str
    default: 127.0.0.1
  port:
    description: The port at which the proxy listens.
    type: int
    default: 2379
  state:
    description: V(started) runs the proxy. V(absent) stops it and removes the unit.
    type: str
    choices:
      - started
      - absent
    default: started
  allow_anonymous_clients:
    description: Whether a gRPC proxy that has a client certificate may accept clients without a certificate.
    type: bool
    default: false
    version_added: 2.0.0
  allow_shared_cache:
    description: Whether a gRPC proxy may serve a cluster that has authentication.
    type: bool
    default: false
    version_added: 2.0.0
  timeout:
    description: Seconds to wait until the proxy accepts connections.
    type: float
    default: 15
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Run a proxy
  quorum.etcd.proxy:
    unit: "{{ lookup('ansible.builtin.template', 'etcd-proxy.service.j2') }}"

- name: Remove the proxy
  quorum.etcd.proxy:
    state: absent
"""

RETURN = r"""
actions:
  description:
    - The actions taken, or in check mode the actions that would be taken.
    - V(define) writes the unit, V(enable) enables the service at boot, V(restart) starts or restarts the service, and
      V(remove) removes the service.
  returned: success
  type: list
  elements: str
  sample:
    - define
    - enable
    - restart
pid:
  description: The process ID of the proxy, V(0) if it is not running.
  returned: success
  type: int
  sample: 4711
log:
  description: The last log lines of the proxy.
  returned: failure, if the proxy did not start
  type: list
  elements: str
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Check the service's log, and whether another process listens at 127.0.0.1:2379.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._deployment.proxy import ensure_running
from ..module_utils._deployment.proxy_access import (
    ask_about_authentication,
    refuse_lent_certificate,
    refuse_shared_cache,
)
from ..module_utils._deployment.stateless import ServiceContext, remove
from ..module_utils._deployment.systemd import SystemdService
from ..module_utils._module_support.argspec import ArgumentSpec, diff_entry, run_module
from ..module_utils._module_support.privileges import with_root_for_changes


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Start, update or remove the proxy's systemd service."""
    params = module.params
    world = ServiceContext(SystemdService(params["service"], module.run_command), dry=module.check_mode)
    if params["state"] == "absent":
        outcome = remove(world)
    else:
        if not params["allow_anonymous_clients"]:
            refuse_lent_certificate(params["unit"])
        if not params["allow_shared_cache"]:
            refuse_shared_cache(world, params["unit"], ask_about_authentication)
        listen = (params["listen_address"], params["port"])
        outcome = ensure_running(world, params["unit"], listen, timeout=params["timeout"])
    return {
        "changed": bool(outcome.actions),
        "actions": outcome.actions,
        "pid": outcome.pid,
        "diff": diff_entry(f"{params['service']}.service", outcome.before or "", outcome.after or ""),
    }


def main() -> None:
    """Parse the options, start, update or remove the proxy's systemd service, and exit with the result."""
    own = {
        "service": {"type": "str", "default": "etcd-proxy"},
        "unit": {"type": "str"},
        "listen_address": {"type": "str", "default": "127.0.0.1"},
        "port": {"type": "int", "default": 2379},
        "state": {"type": "str", "choices": ["started", "absent"], "default": "started"},
        "allow_anonymous_clients": {"type": "bool", "default": False},
        "allow_shared_cache": {"type": "bool", "default": False},
        "timeout": {"type": "float", "default": 15.0},
    }
    spec = ArgumentSpec(own, required_if=[["state", "started", ["unit"]]])
    run_module(with_root_for_changes(act, "the proxy"), spec)


if __name__ == "__main__":
    main()
