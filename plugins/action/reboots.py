# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the reboots of all machines in the play, and returns each host's step."""

from __future__ import annotations

import typing as t

from ..module_utils._core.model import ObservedHost, encode
from ..module_utils._deployment.host_tool.launcher import drain_command_name
from ..module_utils._machine.reboot import INITIAL_PID_NAMESPACE, boot_id, pid_namespace
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.hosts import PlayHost, play_hosts
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import require_linear_strategy, variables_in
from ..plugin_utils._desired.errors import fatal
from ..plugin_utils._pipeline.gather_clusters import read_spec
from ..plugin_utils._planner.maintenance.reboots import ALL, Group, Place, Reboots, plan_reboots


class ActionModule(Action):
    """An action that runs on the controller."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Make and print the reboot plan for ``hosts`` or, with ``plan``, return this host's step for turn ``turn``.

        The plan has the number of ``turns``, and the ``steps`` and ``refused`` by host. A refusal only fails a host
        when the host asks for its step in turn 0.

        :raises QuorumError: the play's strategy is not linear, or a selected name is unknown.
        """
        if arguments["plan"] is not None:
            return host_step_result(variables[arguments["plan"]], arguments["turn"], variables)
        require_linear_strategy(self._task)
        variables_of = variables_in(self._task, self._templar, variables["hostvars"])
        hosts = play_hosts(arguments["hosts"], variables, variables_of)
        planned = plan(hosts, arguments, variables["hostvars"])
        show(planned.text)
        refused = {
            host: {"msg": str(refusal), "refusals": refusal.details["refusals"]}
            for host, refusal in planned.refused.items()
        }
        steps = {host: encode(step) for host, step in planned.steps.items()}
        return {"changed": False, "msg": planned.text, "turns": planned.turns, "steps": steps, "refused": refused}


def plan(hosts: t.Sequence[PlayHost], arguments: t.Mapping[str, t.Any], hostvars: t.Any) -> Reboots:
    """Plan the reboots of the selected hosts. An absent host does not reboot, and gets a note in the plan's text.

    Each observed host is passed to ``plan_reboots`` with the groups that must stay available: its cluster or discovery
    service, unless the host is in ``without_members``, and the DNS servers, if the host is in ``dns_hosts``. A cluster
    may have downtime if any of its hosts sets ``allow_downtime``. A host whose reboot would end this Ansible process
    gets a command for a manual reboot.

    :param arguments: the action's options. ``selected`` has names of hosts or members, or ``all``. If it is empty, the
        machines that need a reboot are selected.
    :raises InvalidInput: a selected name is neither ``ALL`` nor the host or member name of an observed host.
    """
    registries, dns_hosts = set(arguments["registries"]), set(arguments["dns_hosts"])
    places, notes = [], []
    allowing = {
        _cluster_title(host, registries) for host in hosts for spec in [read_spec(host)] if spec and spec.allow_downtime
    }
    for host in hosts:
        known, observed = host.known, host.observed
        if observed is None:
            notes.append(f"  note: {known.host} {host.absent}, and does not reboot")
            continue
        key = _cluster_title(host, registries)
        groups = [] if known.host in arguments["without_members"] else [Group(key, key in allowing)]
        if known.host in dns_hosts:
            groups.append(Group("DNS servers", is_cluster=False))
        by_hand = (
            _manual_reboot_command(host, observed)
            if _is_controller(observed, raw_variables(hostvars, known.host))
            else ""
        )
        places.append(Place(known.host, known.name, known.machine, tuple(groups), observed, by_hand))
    names = {name for place in places for name in (place.host, place.name)} | {ALL}
    unknown = sorted(set(arguments["selected"]) - names)
    if unknown:
        raise fatal("etcd_reboot/unknown", names=", ".join(unknown), all=ALL, hosts=", ".join(p.host for p in places))
    reboots = plan_reboots(places, arguments["selected"], with_tasks=arguments["with_tasks"])
    return Reboots(reboots.steps, "\n".join([reboots.text, *notes]).strip("\n"), reboots.refused, reboots.turns)


def _is_controller(observed: ObservedHost, variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether rebooting the observed host would end this Ansible process.

    The result is always true for a local connection. Otherwise, the host must have the controller's boot ID, and be in
    the initial PID namespace or in the controller's PID namespace.

    All processes of a machine share its boot ID, even in containers. Rebooting a container only ends the processes in
    its PID namespace, so the namespaces are compared as well. The machine ID is not suitable: clones and containers may
    share it, and a controller in a container has a different machine ID.
    """
    if str(variables.get("ansible_connection", "")).endswith("local"):
        return True
    system = observed.system
    return (
        bool(system.boot_id)
        and system.boot_id == boot_id()
        and system.pid_namespace in (INITIAL_PID_NAMESPACE, pid_namespace())
    )


def _manual_reboot_command(host: PlayHost, observed: ObservedHost) -> str:
    """Return the command that an operator runs on the machine to reboot it, such as ``etcd-away --reboot``.

    If that drain command is not installed, ``(run quorum.etcd.site first)`` is appended. The command is ``reboot`` if
    the host has no environment file or uses a Procfile.
    """
    spec, files = host.spec or {}, observed.files
    if files.environment is None or spec.get("deployment") == "procfile":
        return "reboot"
    command = f"{drain_command_name(observed.service.name)} --reboot"
    return command if files.away else f"{command} (run quorum.etcd.site first)"


def _cluster_title(host: PlayHost, registries: t.Container[str]) -> str:
    """Return the title of a host's cluster, which is ``cluster NAME`` or, for a discovery service, ``registry NAME``.

    The prefix is needed because a discovery service may have the same name as the cluster that uses it.

    :param registries: the inventory hosts that run a discovery service.
    """
    return f"{'registry' if host.known.host in registries else 'cluster'} {host.known.cluster}"


def host_step_result(planned: t.Mapping[str, t.Any], turn: int, variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return a task result whose ``step`` is this host's step in the given turn, or ``{}`` in any other turn.

    The result is a failure in turn 0 if the host's cluster was refused, and in the host's own turn if a host that had
    to reboot earlier has failed. The second kind of failure has ``left`` set.

    :param planned: the result of the action's earlier call, which made the plan.
    """
    host = str(variables["inventory_hostname"])
    step = planned["steps"].get(host) or {}
    if not turn and host in planned["refused"]:
        return {"failed": True, **planned["refused"][host]}
    if step.get("turn") != turn:
        return {"changed": False, "step": {}}
    missing = [other for other in step["after"] if other not in variables["ansible_play_hosts"]]
    if missing:
        text = f"{host} was not rebooted, because the run has failed on or lost contact with {', '.join(missing)}."
        return {"failed": True, "left": True, "msg": text}
    return {"changed": False, "step": step}
