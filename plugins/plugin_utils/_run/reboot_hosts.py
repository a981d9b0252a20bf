# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the hosts of a play to the planner of reboots, and give each host its step of the plan."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.skipped_checks import describe_skipped_checks
from ...module_utils._core.model import ObservedHost
from ...module_utils._deployment.host_tool.launcher import drain_command_name
from ...module_utils._machine.reboot import INITIAL_PID_NAMESPACE, boot_id, pid_namespace
from .._ansible.compat import raw_variables
from .._ansible.host_consents import HostConsents
from .._ansible.hosts import PlayHost, VariablesOf
from .._ansible.short_failures import refer_to_first_host
from .._desired.errors import make_fatal_error
from .._desired.parse import to_list
from .._inputs.gather_clusters import read_spec
from .._planner.maintenance.reboots import ALL, Group, Place, Reboots, plan_reboots


@dataclasses.dataclass(frozen=True)
class RebootRequest:
    """What the user and the options of the action ``reboots`` ask of the plan.

    :ivar selected: names of hosts or members, or ``all``. If empty, the machines that need a reboot are selected.
    :ivar registries: the hosts that run a discovery service.
    :ivar without_members: the hosts that belong to neither a cluster nor a discovery service.
    """

    selected: tuple[str, ...] = ()
    registries: tuple[str, ...] = ()
    dns_hosts: tuple[str, ...] = ()
    without_members: tuple[str, ...] = ()
    with_tasks: bool = False


def read_selection(hosts: t.Sequence[PlayHost], variables_of: VariablesOf) -> tuple[str, ...]:
    """Return the names in ``etcd_reboot`` of all observed hosts.

    :raises InvalidInput: a host is only selected by the variables of other hosts.
    """
    selections = {
        host.known: [str(name) for name in to_list(variables_of(host.known.host).get("etcd_reboot"))]
        for host in hosts
        if host.observed is not None
    }
    selected = tuple(dict.fromkeys(name for names in selections.values() for name in names))
    disputed = []
    for known, own_selection in selections.items():
        names = {ALL, known.host, known.name}
        if names.intersection(selected) and not names.intersection(own_selection):
            disputed.append(known.host)
    if disputed:
        raise make_fatal_error("etcd_reboot/disputed", hosts=", ".join(disputed), selected=",".join(selected))
    return selected


def plan_host_reboots(
    hosts: t.Sequence[PlayHost], request: RebootRequest, hostvars: t.Any, variables_of: VariablesOf | None = None
) -> Reboots:
    """Plan the reboots of the selected hosts, so that their clusters and the DNS servers stay available.

    A host whose reboot would end this Ansible process gets a command for a manual reboot.

    :raises InvalidInput: a selected name is neither ``ALL`` nor the host or member name of an observed host.
    """
    registries, dns_hosts = set(request.registries), set(request.dns_hosts)
    places, notes = [], []
    allowing = set(_list_clusters_allowing_downtime(hosts, request, HostConsents(hostvars, variables_of)))
    for host in hosts:
        known, observed = host.known, host.observed
        if observed is None:
            notes.append(f"  note: {known.host} {host.absent}, and does not reboot")
            continue
        key = _cluster_title(host, registries)
        groups = [] if known.host in request.without_members else [Group(key, key in allowing)]
        if known.host in dns_hosts:
            groups.append(Group("DNS servers", is_cluster=False))
        by_hand = (
            _manual_reboot_command(host, observed)
            if _is_controller(observed, raw_variables(hostvars, known.host))
            else ""
        )
        places.append(Place(known.host, known.name, known.machine, tuple(groups), observed, by_hand))
    names = {name for place in places for name in (place.host, place.name)} | {ALL}
    unknown = sorted(set(request.selected) - names)
    if unknown:
        raise make_fatal_error(
            "etcd_reboot/unknown", names=", ".join(unknown), all=ALL, hosts=", ".join(p.host for p in places)
        )
    reboots = plan_reboots(places, request.selected, with_tasks=request.with_tasks)
    specs = [read_spec(host) for host in hosts if host.known.host in reboots.steps]
    skipped_codes = [code for spec in specs if spec for code in spec.skip_start_checks]
    if skipped_codes:
        notes.append(f"  note: {describe_skipped_checks(skipped_codes)}")
    return Reboots(reboots.steps, "\n".join([reboots.text, *notes]).strip("\n"), reboots.refused, reboots.turns)


def _list_clusters_allowing_downtime(
    hosts: t.Sequence[PlayHost], request: RebootRequest, consents: HostConsents
) -> t.Iterator[str]:
    """Yield the title of each cluster whose hosts all allow downtime."""
    clusters: dict[str, list[PlayHost]] = {}
    for host in hosts:
        if host.known.host not in request.without_members:
            clusters.setdefault(_cluster_title(host, request.registries), []).append(host)
    for title, members in clusters.items():
        present = [host.known.host for host in members if not host.absent]
        absent = [host.known.host for host in members if host.absent]
        if consents.is_given("allow_downtime", present, absent):
            yield title


def _is_controller(observed: ObservedHost, variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether rebooting the observed host would end this Ansible process.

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
    """Return the command that an operator runs on the machine to reboot it, such as ``etcd-away --reboot``."""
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

    :param planned: the result of the action's earlier call, which made the plan.
    """
    host = str(variables["inventory_hostname"])
    step = planned["steps"].get(host) or {}
    if not turn and host in planned["refused"]:
        refusal = planned["refused"][host]
        first = next(other for other, same in planned["refused"].items() if same == refusal)
        return {"failed": True, **(refusal if host == first else refer_to_first_host(refusal, first, "refused"))}
    if step.get("turn") != turn:
        return {"changed": False, "step": {}}
    missing = [other for other in step["after"] if other not in variables["ansible_play_hosts"]]
    if missing:
        text = f"{host} was not rebooted, because the run has failed on or lost contact with {', '.join(missing)}."
        return {"failed": True, "left": True, "msg": text}
    return {"changed": False, "step": step}


def drain_options(step: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the options of the module ``server`` that a host's step of the plan decides."""
    return {
        **{name: step[name] for name in ("allow_downtime", "peers", "transfer_to")},
        "internal": {name: step[name] for name in ("excused_peers", "repairs_connections")},
    }
