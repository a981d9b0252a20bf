#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: server
short_description: Manage an etcd server and update it safely
version_added: 0.1.0
description:
  - Compares the running server with the desired state. If they differ, the module waits until the cluster keeps its
    quorum without the member, transfers leadership, writes the files, restarts the server, and waits until the server
    is healthy and connected with the other members in both directions. A server that could not start again is not
    stopped. If the update fails, the module rolls back to the previous configuration.
  - If an update is interrupted at any point, run the module again to complete it.
  - Also creates the system user and the data directory. The module never deletes data unless O(delete_data=true). A
    data directory without a WAL is moved aside before a first start.
  - Usually called by the role P(quorum.etcd.etcd#role), which derives the options from a plan for the whole cluster.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
  - quorum.etcd._instance
attributes:
  check_mode:
    support: full
    details:
      - Does not wait for the cluster in check mode.
  diff_mode:
    support: full
    details:
      - Secrets are shown as C(***).
  idempotent:
    support: full
options:
  state:
    description:
      - V(started) runs the server with the given configuration.
      - V(stopped) stops the server, without checking whether the cluster keeps its quorum. Files and data are kept.
      - V(absent) decommissions a server whose member has been removed. It stops and disables the server, moves the data
        aside, and removes the server's files, without checking the cluster.
      - V(unadopted) reverts an adoption. As soon as the cluster keeps its quorum without the member, the unit that ran
        the server before the adoption runs it again, with the current data. If the server does not become healthy under
        that unit, the change is rolled back.
      - V(away) drains the server for a reboot of its machine, which means that it stops the server as soon as all other
        members are healthy. No other run starts the server until the machine has rebooted, for up to an hour.
      - V(back) starts a drained server if it is not running, and waits until it is healthy.
      - V(away) and V(back) were added in version 1.1.0.
    type: str
    choices: [started, stopped, absent, unadopted, away, back]
    default: started
  last_index:
    description:
      - With O(state=absent), the highest Raft index that the server's WAL may contain. If the WAL has a higher index,
        the module fails without changes.
      - This protects the data of a member whose cluster has formed since the WAL was observed, see
        RV(quorum.etcd.server_info#module:server.data.last_index).
    type: int
  unused:
    description:
      - With O(state=absent), fail without changes if a client has ever written to the server. A server only counts as
        unused if it has the default settings with which distribution packages start etcd.
    type: bool
    default: false
  keep_certificates:
    description: With O(state=absent), keep the server's keys and certificates, for a new server on the host.
    type: bool
    default: false
  delete_data:
    description: With O(state=absent), delete the server's data instead of moving it aside.
    type: bool
    default: false
  release:
    description:
      - The directory of the release to run, such as V(/opt/etcd/3.6.18). It must contain C(etcd).
      - For V(docker) and V(podman), the name of the image, such as V(gcr.io/etcd-development/etcd:v3.6.18). The image
        must have been pulled, see M(quorum.etcd.image). The unit refers to the ID of the image, so a new image with the
        same name is only used after an update by this module.
      - Required if O(state=started), as are O(version), O(environment) and O(unit).
    type: path
  version:
    description: The version that the running server must report.
    type: str
  environment:
    description:
      - All settings that the member has once its cluster has formed, as environment variables. They are written to
        C(etcd.env).
      - To restart the server when something else changes, such as its unit, add a variable with a digest of that
        content.
    type: dict
  bootstrap_environment:
    description:
      - Additional variables for the first start, written to C(bootstrap.env). That file is read after C(etcd.env), and
        is removed once the member is part of a running cluster.
      - If not set, an existing C(bootstrap.env) is kept until then. The option is ignored after a successful first
        start.
    type: dict
  bootstrap_secrets:
    description: Like O(bootstrap_environment), for secrets such as C(ETCD_DISCOVERY_PASSWORD).
    type: dict
  etcdctl_environment:
    description:
      - Variables for C(etcdctl), written to C(etcdctl.env) for shells to source.
      - The hosts in C(NO_PROXY) are appended to the C(NO_PROXY) of the shell.
    type: dict
    default: {}
  unit:
    description: The content of the systemd unit, or the whole line of the Procfile entry.
    type: str
  group:
    description: The system group of the server. Defaults to the group that has the same name as O(owner).
    type: str
  enabled:
    description: Whether the server starts at boot.
    type: bool
    default: true
  phase:
    description:
      - The part of the update to run. V(turn) runs the whole update. V(start) does not wait until the server is
        healthy, and V(wait) only waits.
      - If several servers must start together and Ansible has too few forks to run the module on all hosts at once,
        call the module with V(start) on every host, and then with V(wait) on every host. Use the same options for both
        calls.
      - V(check) only runs the checks and the quorum gate that precede a start, so that the member list need not change
        for an update that would be refused. It was added in version 1.3.0.
    type: str
    choices: [turn, start, wait, check]
    default: turn
  action:
    description:
      - The planned action. V(bootstrap) is a first start, V(start) starts a stopped server, V(restart) restarts a
        server with changed settings, and V(sync_files) only corrects files, without a restart.
      - A server that already runs with the desired configuration is never restarted.
    type: str
    choices: [bootstrap, start, restart, sync_files]
    default: restart
  member_id:
    description: The expected member ID. The module fails if the data belongs to another member.
    type: str
  wait_for_quorum:
    description:
      - Whether to wait before a restart until the other healthy voters form a quorum without this member.
      - Does not apply to a server that is down.
    type: bool
    default: true
  simultaneous:
    description:
      - Whether other servers of the cluster start at the same time, as in a bootstrap. No server becomes healthy until
        a quorum has started. Therefore, either run the module on all hosts at once, or use O(phase), which implies this
        option.
      - If the server has become healthy in the meantime, the module fails instead of restarting it with the others.
    type: bool
    default: false
  allow_downtime:
    description:
      - Whether to restart the member even if the cluster loses its quorum. The cluster then accepts no writes until the
        member is back.
    type: bool
    default: false
  skip_start_checks:
    description:
      - The codes of the start checks that only cause a warning, instead of keeping a running server from being stopped.
        The checks of the data files cannot be skipped.
      - If a skipped check fails and the quorum needs the member, O(allow_downtime) is also required.
      - V(cluster-maybe-replaced) starts a voter that fencing keeps waiting. Use it only if no restore or failover has
        replaced the cluster.
    type: list
    elements: str
    choices:
      - address-without-interface
      - binary-unusable
      - cluster-maybe-replaced
      - config-file-unusable
      - container-cannot-start
      - directory-inaccessible
      - log-file-unwritable
      - peer-certificate-invalid
      - program-not-allowed
      - tls-file-unusable
      - token-key-unusable
      - unit-cannot-start
    default: []
    version_added: 1.4.0
  transfer_to:
    description: Names of the members to prefer when leadership is transferred.
    type: list
    elements: str
    default: []
  downgrade:
    description:
      - The minor version to downgrade the cluster to, such as V(3.6). The downgrade is enabled in etcd, and the server
        is not stopped before every member has converted its data. If that takes longer than O(gate_timeout), the
        downgrade is cancelled and the module fails.
      - V(cancel) cancels a downgrade in progress.
    type: str
  snapshot_index:
    description:
      - The Raft index that a Raft snapshot must cover before O(release) starts. If no snapshot covers this index, the
        previous release is restarted first to take a snapshot.
      - etcd 3.7 needs this if etcd 3.5 or older has written to the WAL, see
        RV(quorum.etcd.server_info#module:server.data.v2_index).
      - etcd 3.6 needs this if etcd 3.5 has not stored the promotion of a learner, see
        RV(quorum.etcd.server_info#module:server.data.promotion_index).
    type: int
    default: 0
  disarm:
    description:
      - Whether to disarm the cluster's C(NOSPACE) alarm once the server is healthy, if every member has enough space.
        The module then verifies that the cluster accepts writes again, by granting and revoking a lease.
    type: bool
    default: false
  peers:
    description: Client URLs of other members, used if this server cannot return the member list.
    type: list
    elements: str
    default: []
  verify_ports:
    description:
      - Whether to verify that the member and the other voters can open new connections to each other, before a healthy
        server stops and as O(peer_check) says. The command C(etcd-away) uses the value of the last update.
      - With O(state=unadopted), whether to verify that the previous unit's certificates can connect to the other
        members, and that the host reaches enough voters for a quorum.
    type: bool
    version_added: 1.3.0
    default: true
  peer_check:
    description:
      - What to do if the new process is healthy, but is not connected in both directions with each running voter.
        V(roll_back) restores the previous configuration and fails, V(fail) fails and leaves the server running, and
        V(none) skips the check.
      - Defaults to V(roll_back) for O(action=restart) with O(wait_for_quorum), to V(fail) for O(state=back), and
        otherwise to V(none).
    type: str
    version_added: 1.3.0
    choices: [none, fail, roll_back]
  excused_peers:
    description: The IDs of the members whose connections with this member may fail, because a later step repairs them.
    type: list
    elements: str
    version_added: 1.3.0
    default: []
  repairs_connections:
    description:
      - Whether the update or the reboot may repair the member's connections. The server then stops even if it cannot
        reach another member now, or cannot be reached.
    type: bool
    version_added: 1.3.0
    default: false
  gate_timeout:
    description: The number of seconds to wait until the cluster keeps its quorum without the member.
    type: float
    default: 60
  start_timeout:
    description:
      - The number of seconds to wait for an unhealthy server while it makes no progress in receiving or loading its
        data. The module fails earlier if the server keeps exiting.
      - Also the number of seconds to wait for systemd jobs that delay the start. If the start is still queued after
        this time, it is not cancelled.
    type: float
    default: 120
  return_after:
    description:
      - Return after this many seconds with RV(waiting=true) if the server runs but is not healthy yet, so that the
        play can check whether other servers have failed. Then call the module again with O(phase=wait) and without
        this option.
      - With V(0), the module waits for O(start_timeout).
    type: float
    default: 0
  job:
    description:
      - The ID of a background job to wait for.
      - If the data has to be copied to another file system and the copy takes longer than O(return_after), the module
        returns RV(job), and the copy continues in the background. Pass that ID in the next call.
    type: str
    version_added: 1.1.0
  failed_peers:
    description:
      - The names of the members that failed to start. Set this option if the remaining members cannot form a quorum.
        The module then fails immediately if the server is not healthy.
    type: list
    elements: str
    default: []
  last_change:
    description:
      - The time of the last entry in RV(quorum.etcd.server_info#module:server.files.past_changes) when the update was
        planned, or V(0) if there was no entry.
      - If another O(run) has changed the server since then, and the server differs from these options, the module fails
        without changes.
    type: float
    version_added: 1.1.0
  run:
    description: The hexadecimal ID of the run, which is recorded with its changes.
    type: str
    version_added: 1.1.0
  fence_record:
    description:
      - With O(state=started), the previous members and IDs of the cluster, which fencing needs. The format is described
        in RV(quorum.etcd.server_info#module:server.fence.record).
      - If set, the module also starts the fencing unit that checks the running member, if that unit is missing or
        outdated.
    type: dict
    version_added: 1.1.0
  former_boot:
    description:
      - With O(state=back), the boot ID of the machine before the reboot, see
        RV(quorum.etcd.server_info#module:server.system.boot_id). If the machine still has this boot ID, the module
        fails without changes.
    type: str
    version_added: 1.1.0
  reason:
    description:
      - The reason for the change, which the playbook C(quorum.etcd.status) shows among the last changes. Defaults to
        the actions taken.
    type: str
    version_added: 1.1.0
  host_tool:
    description:
      - The host tool, encoded in Base64. The module installs this Python zipapp in O(release_dir) for the command
        C(etcd-away).
      - The action plugin sets this option. You do not need to set it.
    type: str
    version_added: 1.1.0
  internal:
    description:
      - Details of a plan, from the role P(quorum.etcd.etcd#role). Do not set this option, because its content can
        change in any release.
    type: dict
    default: {}
    version_added: 1.5.0
notes:
  - The server is reached at the addresses in O(environment). O(endpoints) is not used.
  - Concurrent runs on the same instance wait for each other, for up to O(gate_timeout) plus O(start_timeout).
seealso:
  - module: quorum.etcd.server_info
  - module: quorum.etcd.release
  - module: quorum.etcd.image
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Change a setting of one server without losing the quorum
  quorum.etcd.server:
    service: etcd
    config_dir: /etc/etcd
    data_dir: /var/lib/etcd
    release: /opt/etcd/3.6.18
    version: 3.6.18
    environment:
      ETCD_NAME: infra1
      ETCD_DATA_DIR: /var/lib/etcd
      ETCD_LISTEN_CLIENT_URLS: http://192.0.2.1:2379,http://127.0.0.1:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://192.0.2.1:2379
      ETCD_LISTEN_PEER_URLS: http://192.0.2.1:2380
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://192.0.2.1:2380
      ETCD_INITIAL_CLUSTER: infra1=http://192.0.2.1:2380
      ETCD_INITIAL_CLUSTER_STATE: existing
      ETCD_SNAPSHOT_COUNT: "20000"
    unit: "{{ lookup('ansible.builtin.template', 'etcd.service.j2') }}"

- name: Start the members of a new cluster together
  quorum.etcd.server:
    action: bootstrap
    simultaneous: true
    service: etcd
    config_dir: /etc/etcd
    data_dir: /var/lib/etcd
    release: /opt/etcd/3.6.18
    version: 3.6.18
    environment: "{{ my_environment }}"
    bootstrap_environment:
      ETCD_INITIAL_CLUSTER: infra1=http://192.0.2.1:2380,infra2=http://192.0.2.2:2380,infra3=http://192.0.2.3:2380
      ETCD_INITIAL_CLUSTER_STATE: new
      ETCD_INITIAL_CLUSTER_TOKEN: "{{ my_token }}"
    unit: "{{ my_unit }}"
"""

RETURN = r"""
actions:
  description: The actions taken, or in check mode the actions that would be taken, in order.
  returned: success, and when the server did not become healthy
  type: list
  elements: str
  sample:
    - transfer leadership to infra2
    - write /etc/etcd/etcd.env
    - restart etcd
changes:
  description: The differences between the running process and the desired state.
  returned: success, and when the server did not become healthy
  type: list
  elements: dict
  contains:
    key:
      description: The name of the environment variable, or V(executable).
      returned: always
      type: str
    before:
      description: The value in the running process, V(null) if the variable was not set.
      returned: always
      type: str
    after:
      description: The desired value, V(null) if the variable should not be set.
      returned: always
      type: str
  sample:
    - key: ETCD_SNAPSHOT_COUNT
      before: "10000"
      after: "20000"
member_id:
  description: The member ID of the server, empty if it has none yet.
  returned: success
  type: str
  sample: 8e9e05c52164694d
cluster_id:
  description: The ID of the server's cluster once O(action=bootstrap) has made the server healthy, otherwise empty.
  returned: success
  type: str
  version_added: 1.4.0
  sample: 3f1c6a9e5b7d2048
pid:
  description: The ID of the running process, 0 if there is none yet.
  returned: success
  type: int
  sample: 4711
waiting:
  description: Whether the server runs but is not healthy yet, see O(return_after).
  returned: success
  type: bool
  sample: false
job:
  description: The ID of the background job that copies the data, see O(job).
  returned: while the data is copied to another file system
  type: str
  version_added: 1.1.0
  sample: quorum.etcd-0f3a5c7e9b1d2f46
progress:
  description:
    - If RV(waiting=true), the progress of the server in receiving or loading its data, or the progress of the copy to
      another file system. Empty if there is no such activity.
  returned: success
  type: str
  version_added: 1.1.0
  sample: the server has received 512.0 MiB of 2.0 GiB
downtime:
  description: Whether the cluster could not accept writes during the restart.
  returned: success
  type: bool
  sample: false
notes:
  description: Remarks, such as a leadership transfer that failed.
  returned: success
  type: list
  elements: str
  sample: []
temporary:
  description:
    - Whether the module changed nothing for a temporary reason. Either the cluster would currently lose its quorum
      without the server, or another run is making changes.
  returned: when the update was refused for such a reason
  type: bool
  version_added: 1.1.0
log:
  description: The server's last log lines since the update began.
  returned: when the server did not become healthy
  type: list
  elements: str
rolled_back:
  description: Whether the previous configuration was restored and is healthy.
  returned: when the server did not become healthy
  type: bool
peer_urls:
  description: The peer URLs in the configuration that is in place now. Empty after the rollback of an adoption.
  returned: when an update did not become healthy
  type: list
  elements: str
  version_added: 1.3.0
internal:
  description: Details for the role P(quorum.etcd.etcd#role), which can change in any release.
  returned: success, if O(internal) asks for them
  type: dict
  version_added: 3.0.0
  sample: {}
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import dataclasses
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._cluster.skipped_checks import SKIPPABLE_START_CHECKS
from ..module_utils._core.choices import NO_PEER_CHECK, ROLL_BACK_UNLESS_CONNECTED
from ..module_utils._core.errors import InvalidInput, QuorumError, refusals_as_failures
from ..module_utils._core.model import FenceRecord, decode, is_masked
from ..module_utils._deployment.files import PREVIOUS
from ..module_utils._deployment.relocation import describe_progress
from ..module_utils._instance.instance import instance_from_params, stop
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    diff_entry,
    instance_spec,
    run_module,
    validate_durations,
)
from ..module_utils._module_support.background import OPTIONS, run_in_background
from ..module_utils._module_support.privileges import with_root_for_changes
from ..module_utils._rollout.context import Context, UpdateRequest, UpdateResult
from ..module_utils._rollout.local import build_context, run_locked, stringify
from ..module_utils._rollout.operations import (
    copies_data,
    protect_paths_for_removal,
    protect_paths_for_update,
    update_server,
)


def server_spec() -> ArgumentSpec:
    """Return the server's options, with the instance, connection and background job options."""
    own = {
        "state": {
            "type": "str",
            "choices": ["started", "stopped", "absent", "unadopted", "away", "back"],
            "default": "started",
        },
        "last_index": {"type": "int"},
        "unused": {"type": "bool", "default": False},
        "keep_certificates": {"type": "bool", "default": False},
        "delete_data": {"type": "bool", "default": False},
        "release": {"type": "path"},
        "version": {"type": "str"},
        "environment": {"type": "dict"},
        "bootstrap_environment": {"type": "dict"},
        "bootstrap_secrets": {"type": "dict", "no_log": True},
        "etcdctl_environment": {"type": "dict", "default": {}},
        "unit": {"type": "str"},
        "group": {"type": "str"},
        "enabled": {"type": "bool", "default": True},
        "phase": {"type": "str", "choices": ["turn", "start", "wait", "check"], "default": "turn"},
        "action": {
            "type": "str",
            "choices": ["bootstrap", "start", "restart", "sync_files"],
            "default": "restart",
        },
        "member_id": {"type": "str"},
        "wait_for_quorum": {"type": "bool", "default": True},
        "simultaneous": {"type": "bool", "default": False},
        "allow_downtime": {"type": "bool", "default": False},
        "skip_start_checks": {
            "type": "list",
            "elements": "str",
            "choices": list(SKIPPABLE_START_CHECKS),
            "default": [],
        },
        "transfer_to": {"type": "list", "elements": "str", "default": []},
        "downgrade": {"type": "str"},
        "snapshot_index": {"type": "int", "default": 0},
        "disarm": {"type": "bool", "default": False},
        "peers": {"type": "list", "elements": "str", "default": []},
        "verify_ports": {"type": "bool", "default": True},
        "peer_check": {"type": "str", "choices": ["none", "fail", "roll_back"]},
        "excused_peers": {"type": "list", "elements": "str", "default": []},
        "repairs_connections": {"type": "bool", "default": False},
        "gate_timeout": {"type": "float", "default": 60.0},
        "start_timeout": {"type": "float", "default": 120.0},
        "failed_peers": {"type": "list", "elements": "str", "default": []},
        "last_change": {"type": "float"},
        "run": {"type": "str"},
        "fence_record": {"type": "dict"},
        "former_boot": {"type": "str"},
        "reason": {"type": "str"},
        "host_tool": {"type": "str", "no_log": True},
        "internal": {"type": "dict", "default": {}},
        **OPTIONS,
    }
    return ArgumentSpec(
        own,
        instance_spec(),
        connection_spec(),
        required_by={"bootstrap_secrets": ["bootstrap_environment"]},
        required_if=[["state", "started", ["release", "version", "environment", "unit"]]],
    )


def build_request(params: t.Mapping[str, t.Any]) -> UpdateRequest:
    """Build the update request from the module's options."""
    bootstrap = params["bootstrap_environment"]
    hidden = sorted(key for key, value in (bootstrap or {}).items() if is_masked(str(value)))
    if hidden:
        raise InvalidInput(
            f"bootstrap_environment: a password also occurs in {', '.join(hidden)}, where Ansible masked it.",
            remedy="Use a password that is not part of a name, token, path or URL.",
        )
    if bootstrap is not None:
        bootstrap = stringify({**bootstrap, **(params["bootstrap_secrets"] or {})})
    environment = stringify(params["environment"])
    is_rolling_restart = params["action"] == "restart" and params["wait_for_quorum"]
    return UpdateRequest.from_options(
        params,
        environment=environment,
        data_dir=environment.get("ETCD_DATA_DIR") or params["data_dir"],
        bootstrap=bootstrap,
        etcdctl=stringify(params["etcdctl_environment"]),
        simultaneous=params["simultaneous"] or params["phase"] == "start",
        peer_check=params["peer_check"] or (ROLL_BACK_UNLESS_CONNECTED if is_rolling_restart else NO_PEER_CHECK),
    )


def _module_context(module: AnsibleModule) -> Context:
    """Build the update context, which gives access to the instance's service, files and cluster."""
    return build_context(
        module.params, module.run_command, connection_from_params(module.params), check_mode=module.check_mode
    )


def build_result(update_result: UpdateResult) -> dict[str, t.Any]:
    """Convert the result of the update to the module's result."""
    shared = ("changed", "actions", "member_id", "pid", "waiting", "progress", "downtime", "notes", "warnings")
    before, after = update_result.before, update_result.after
    return {
        **{name: getattr(update_result, name) for name in shared},
        "cluster_id": update_result.cluster_id,
        "changes": [dataclasses.asdict(change) for change in update_result.changes],
        "diff": [diff_entry(key, _diff_text(before[key]), _diff_text(after[key])) for key in before],
    }


def _diff_text(value: t.Any) -> str:
    """Format a value as lines for the diff."""
    if isinstance(value, dict):
        return "".join(f"{key}={value[key]}\n" for key in sorted(value))
    return f"{value}".rstrip("\n") + "\n" if value else ""


def update_with_lock(module: AnsibleModule) -> UpdateResult:
    """Protect the instance's paths from other users and bring the server to ``state``, under the instance's lock.

    The change is recorded in ``changes.log``.
    """
    context = _module_context(module)

    def correct_and_update() -> UpdateResult:
        """Protect the instance's paths from other users, bring the server to ``state``, and return all actions."""
        corrections = _correct_paths(module, context)
        with refusals_as_failures(lambda: bool(corrections) and not module.check_mode):
            result = _apply_state(module, context)
        result.actions[:0] = corrections
        return result

    return run_locked(context, module.params, correct_and_update)


def _correct_paths(module: AnsibleModule, context: Context) -> list[str]:
    """Protect the paths that ``state`` is about to use from changes by other users, and return the actions."""
    params, check_mode = module.params, module.check_mode
    instance = instance_from_params(params)
    if params["state"] == "started":
        return protect_paths_for_update(instance, build_request(params), check_mode=check_mode)
    if params["state"] in ("absent", "unadopted"):
        return protect_paths_for_removal(context, instance, check_mode=check_mode)
    return []


def _apply_state(module: AnsibleModule, context: Context) -> UpdateResult:
    """Carry out the operation that ``state`` selects, and return its result."""
    params, run, check_mode = module.params, module.run_command, module.check_mode
    instance = instance_from_params(params)
    if params["state"] == "started":
        record = None if params["fence_record"] is None else decode(FenceRecord, params["fence_record"])
        request = build_request(params)
        return update_server(context, instance, request, record, run, phase=params["phase"], check_mode=check_mode)
    if params["state"] == "stopped":
        return UpdateResult(actions=stop(context.service, check_mode=check_mode, for_good=False))
    # The code for the other states is imported late, so that a rollout need not compile it. They never run as a
    # background job, which could not import anything.
    if params["state"] == "unadopted":
        from ..module_utils._backup.schedule import Schedule
        from ..module_utils._rollout.unadopt import Unadoption, unadopt_server

        limits = {name: params[name] for name in ("gate_timeout", "start_timeout", "allow_downtime", "verify_ports")}
        unadoption = Unadoption(context, **limits, check_mode=check_mode)
        schedule = Schedule(instance.service, instance.config_dir, run)
        return unadopt_server(context, unadoption, schedule, check_mode=check_mode)
    if params["state"] in ("away", "back"):
        from ..module_utils._rollout.drain import change_drain_state

        return change_drain_state(context, params, check_mode=check_mode)
    from ..module_utils._rollout.removal import RemovalRequest, remove_server

    return remove_server(context, instance, RemovalRequest.from_options(params), run, check_mode=check_mode)


def _needs_data_copy(module: AnsibleModule) -> bool:
    """Return whether the requested update has to copy data to another file system."""
    return copies_data(_module_context(module), instance_from_params(module.params), build_request(module.params))


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Bring the server to the requested state, and return the module's result or the progress of a background job."""
    params = module.params
    validate_durations(params, "gate_timeout", "start_timeout")

    def work() -> dict[str, t.Any]:
        """Bring the server to the requested state, and build the module's result."""
        return build_result(update_with_lock(module))

    def progress() -> str:
        """Describe how much of its data the member has copied, or return an empty string if no copy is running."""
        copied = describe_progress(os.path.join(params["config_dir"], PREVIOUS))
        return f"copying the member's data: {copied} so far" if copied else ""

    if params["state"] == "unadopted" and params["deployment"] != "procfile":
        # The playbook unadopt has no observation that could refuse the run.
        return with_root_for_changes(lambda _module: work(), "the etcd service")(module)
    may_copy = params["state"] == "started" and params["return_after"] and not module.check_mode
    may_copy = may_copy and params["phase"] != "check"
    if params["job"] or (may_copy and _needs_data_copy(module)):
        # Ansible deletes the module's code when the module returns, so the background process cannot import this later.
        from ..module_utils._client import grpc  # noqa: F401  # pylint: disable=unused-import

        return run_in_background(work, progress, params)
    result = work()
    schedule_files = params["internal"].get("schedule_files")
    return _with_schedule(result, module, schedule_files) if schedule_files and not result["waiting"] else result


def _with_schedule(result: dict[str, t.Any], module: AnsibleModule, files: t.Mapping[str, str]) -> dict[str, t.Any]:
    """Install the backup schedule of a new, healthy member, which saves a run of the module ``backup_schedule``.

    The start must not fail because of the backups. Unless the result has ``has_schedule``, the role therefore runs that
    module after the turns, which tests the repository and reports errors.
    """
    from ..module_utils._backup.schedule import Schedule, diff_text  # imported late: for new clusters

    instance = instance_from_params(module.params)
    schedule = Schedule(instance.service, instance.config_dir, module.run_command, tool=instance.tool)
    try:
        if schedule.needs_repository_test(files, check_mode=module.check_mode):
            return result
        diff = diff_entry("backup schedule", schedule.read_diff_text(), diff_text(files))
        actions = schedule.write(files, check_mode=module.check_mode, service_user=instance.owner)
    except (QuorumError, OSError):
        return result
    return {
        **result,
        "changed": result["changed"] or bool(actions),
        "actions": [*result["actions"], *actions],
        "diff": [*result["diff"], diff],
        "internal": {"has_schedule": True},
    }


def main() -> None:
    """Parse the options, bring the server to the requested ``state``, and exit with the result."""
    run_module(with_controller_parser(act), server_spec())


if __name__ == "__main__":
    main()
