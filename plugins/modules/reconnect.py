#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: reconnect
short_description: Reconnect the members of a cluster whose addresses have changed
version_added: 0.1.0
description:
  - Recovers a cluster that has lost its quorum because too many of its members have new addresses. etcd stores the peer
    URLs of all members in its data, and can only change them with a quorum.
  - Starts a temporary server on the data of one member. This server reaches the other members at their new peer URLs,
    so the members elect a leader, and the module can update the member list. No write is lost, and all members keep
    their IDs.
  - The other members must be running at their new addresses, and this member must have the newest Raft log.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
  - quorum.etcd._instance
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  release:
    description: The etcd release of the member, as a directory or an image.
    type: str
    required: true
  environment:
    description: The environment variables of the member's server.
    type: dict
    required: true
  unit:
    description: The content of the member's unit, which may map paths into a container.
    type: str
    required: true
  group:
    description: The group that owns the data.
    type: str
  peer_urls:
    description: The new peer URLs of the members, keyed by member ID.
    type: dict
    required: true
  start_timeout:
    description: The number of seconds to wait for a quorum.
    type: float
    default: 120
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Reconnect the members
  quorum.etcd.reconnect:
    release: /opt/etcd/3.6.16
    environment: "{{ server.environment }}"
    unit: "{{ server.unit }}"
    endpoints: ["http://198.51.100.12:2379", "http://198.51.100.13:2379"]
    peer_urls:
      8e9e05c52164694d: ["http://198.51.100.11:2380"]
      91bc3c398fb3c146: ["http://198.51.100.12:2380"]
      fd422379fda50e48: ["http://198.51.100.13:2380"]
"""

RETURN = r"""
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success
  type: list
  elements: str
  sample: ["change the peer URLs of 8e9e05c52164694d to http://198.51.100.11:2380"]
"""

import contextlib
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.module_binaries import release_binaries
from ..module_utils._backup.snapshot.directory import LOCK_TIMEOUT_SECONDS
from ..module_utils._client.client import Client
from ..module_utils._client.transport import local_url
from ..module_utils._core.errors import ClientError
from ..module_utils._deployment.files import Files
from ..module_utils._deployment.service import Service
from ..module_utils._instance.instance import (
    DesiredServer,
    Instance,
    build_service,
    connector,
    host_path_mapper,
    instance_from_params,
    owner_from_params,
    process_observer,
    stop,
)
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    check_waits,
    connection_from_params,
    connection_spec,
    instance_spec,
    run_module,
)
from ..module_utils._rollout.reconnect import reconnect


def argument_spec() -> ArgumentSpec:
    """Return the options for the desired server and peer URLs, with the instance and connection options."""
    own = {
        "release": {"type": "str", "required": True},
        "environment": {"type": "dict", "required": True},
        "unit": {"type": "str", "required": True},
        "group": {"type": "str"},
        "peer_urls": {"type": "dict", "required": True},
        "start_timeout": {"type": "float", "default": 120.0},
    }
    return ArgumentSpec(own, instance_spec(), connection_spec())


def reconnect_members(module: AnsibleModule) -> list[str]:
    """Stop the server, update the peer URLs in the member list through a temporary server, and return the actions.

    The option ``peer_urls`` maps member IDs to their new URLs. Does nothing and returns an empty list if the member is
    healthy, because the cluster has then regained its quorum.

    The server is not started again. Check mode only predicts the action.
    """
    params = module.params
    instance = instance_from_params(params)
    service = build_service(instance, module.run_command)
    connect = connector(
        instance,
        connection_from_params(params),
        module.run_command,
        transport=params["transport"],
        desired=DesiredServer(params["environment"], params["unit"]),
    )
    if _is_healthy(service, connect):
        return []
    if module.check_mode:
        return [f"change the peer URLs of {', '.join(params['peer_urls'])}"]
    actions = stop(service, check_mode=False)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(connect(url))) for url in params["endpoints"]]
        return actions + reconnect(
            release_binaries(params["release"], params["config_dir"], module.run_command),
            _host_environment(instance, params),
            _owner_ids(params),
            {member_id: tuple(urls) for member_id, urls in params["peer_urls"].items()},
            clients,
            params["start_timeout"],
        )


def _is_healthy(service: Service, connect: t.Callable[[str], Client]) -> bool:
    """Return whether the service's etcd process is running and passes its health check.

    The result is false if the server cannot be reached. ``connect`` returns a client for a URL.
    """
    process = process_observer(service)(service.observed().main_pid)
    url = local_url(process.environment) if process is not None else ""
    if not url:
        return False
    with contextlib.closing(connect(url)) as client:
        try:
            return client.healthy()[0]
        except ClientError:
            return False


def _host_environment(instance: Instance, params: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Return the option ``environment``, with paths in a container translated to paths on the host."""
    path_on_host = host_path_mapper(instance, params["unit"])
    values = {name: str(value) for name, value in params["environment"].items()}
    return {name: path_on_host(value) if value.startswith("/") else value for name, value in values.items()}


def _owner_ids(params: t.Mapping[str, t.Any]) -> tuple[int, int] | None:
    """Return the UID and GID for the temporary server, or ``None`` for a Procfile or if the module is not root."""
    owner = owner_from_params(params)
    return None if params["deployment"] == "procfile" or owner.unprivileged else owner.ids()


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Stop the server and update the peer URLs in the member list, and return ``changed`` and ``actions``.

    The instance is locked meanwhile. Nothing is done if the member is healthy, and check mode only predicts the action.
    The server is not started again.
    """
    check_waits(module.params, "start_timeout")
    with Files(module.params["config_dir"]).locked(LOCK_TIMEOUT_SECONDS, make=not module.check_mode):
        actions = reconnect_members(module)
    return {"changed": bool(actions), "actions": actions}


def main() -> None:
    """Parse the options, update the peer URLs in the member list, and exit with the result.

    Configuration files that this host cannot parse are returned with the error, for the controller to parse.
    """
    run_module(with_controller_parser(act), argument_spec(), OSError)


if __name__ == "__main__":
    main()
