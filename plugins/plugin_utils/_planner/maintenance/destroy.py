# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the removal of all servers of a cluster, and of the snapshots and moved data that go with their data."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.address import parse_url
from ....module_utils._core.backup_schedule import repository_location
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedFirewall, ObservedHost
from ....module_utils._core.text import escape_unprintable, format_extra_vars_option
from ..draft import Draft
from ..hosts.cluster_identity import choose_cluster_by_data
from ..hosts.matching import match_members
from ..messages import Message, PlanNote, PlanWarning, raise_if_refused
from ..plan import DESTROY, Step, Turn, classify_host
from ..refusals import make_refusal
from ..snapshots.own_snapshots import (
    OwnSnapshots,
    find_directory_problem,
    find_own_snapshots,
    make_retention_step,
    name_snapshots,
)
from ..step_options import DestroyOptions
from ..view import ClusterView
from .moved_data import MovedByHost, find_own_moved_data, name_remaining_moved_data, with_recorded_id

_NO_SNAPSHOTS = OwnSnapshots((), {})


def draft_destruction(view: ClusterView) -> Draft:
    """Draft the removal of all servers at the same time. Their data is moved aside, or deleted with ``delete_data``.

    ``delete_data`` includes the cluster's moved data, and its snapshots that nobody has asked for.

    :raises PlanRefused: etcd_destroy is empty, hosts are absent, or the hosts are in several clusters.
    """
    if view.options.destroy and view.options.cluster not in view.options.destroy:
        return Draft(view, "nothing", messages=[PlanNote("is not in etcd_destroy, and stays")])
    delete_data = view.options.delete_data
    view = choose_cluster_by_data(view)
    view = with_recorded_id(view) if delete_data else view
    moved = find_own_moved_data(view) if delete_data else {}
    steps = [step for desired in view.desired for step in _list_host_steps(view, desired.host, moved)]
    remaining_data = [*name_remaining_moved_data(view, moved), *_name_data_without_server(view)] if delete_data else []
    if not steps:
        return Draft(view, "nothing", messages=[*remaining_data, *_name_remaining_backups(view, _NO_SNAPSHOTS)])
    raise_if_refused(view, _check_destruction(view, steps))
    deleted = find_own_snapshots(view) if delete_data else _NO_SNAPSHOTS
    without_server = tuple(step for step in steps if not _describe_removal(view.observed[step.host], delete_data=True))
    with_server = tuple(_with_snapshot_deletion(view, step, deleted) for step in steps if step not in without_server)
    turns = [
        *_list_turns_for_hosts_without_data(view, deleted),
        *([Turn(without_server, "only moved data is left there")] if without_server else []),
        *([Turn(with_server, "the cluster is permanently shut down")] if with_server else []),
    ]
    messages = [*_warn_of_leftovers(view), *_warn_of_open_ports(view), *remaining_data]
    return Draft(view, DESTROY, turns, [*messages, *_name_remaining_backups(view, deleted)])


def _list_host_steps(view: ClusterView, host: str, moved: MovedByHost) -> list[Step]:
    """Return a list with the host's step, or an empty list if the host has nothing to remove."""
    reasons = [_describe_removal(view.observed[host], delete_data=view.options.delete_data)]
    options = DestroyOptions(
        view.options.delete_data, moved_data=tuple(moved.get(host, ())), only_moved_data=not any(reasons)
    )
    if options.moved_data:
        paths = escape_unprintable(", ".join(sorted(each.path for each in options.moved_data)))
        reasons.append(f"the cluster's moved data in {paths} is deleted")
    reason = "; ".join(filter(None, reasons))
    return [Step(host, DESTROY, reason, decommission=True, options=options)] if reason else []


def _has_data_of_cluster(view: ClusterView, host: str) -> bool:
    return view.observed[host].data.cluster_id == view.cluster_id


def _with_snapshot_deletion(view: ClusterView, step: Step, deleted: OwnSnapshots) -> Step:
    """Return the step with the deletion of the host's snapshots, including any that is taken after the plan."""
    snapshots = deleted.by_host.get(step.host)
    if snapshots is None or not (snapshots or _has_data_of_cluster(view, step.host)):
        return step
    options = dataclasses.replace(
        t.cast("DestroyOptions", step.options),
        backup_dir=view.options.backup_dirs[step.host],
        snapshot_owners=deleted.owners,
    )
    return dataclasses.replace(step, reason=f"{step.reason}; {_describe_deletion(view, step.host)}", options=options)


def _list_turns_for_hosts_without_data(view: ClusterView, deleted: OwnSnapshots) -> list[Turn]:
    """Return a list with the turn that deletes snapshots on the hosts that lack the cluster's data, or an empty list.

    That turn comes first. Once the other hosts have lost their data, a repeated run could not identify the cluster.
    """
    steps = tuple(
        make_retention_step(view, host, deleted.owners, _describe_deletion(view, host), delete=snapshots)
        for host, snapshots in deleted.by_host.items()
        if snapshots and not _has_data_of_cluster(view, host)
    )
    return [Turn(steps, "only the cluster's data identifies these snapshots")] if steps else []


def _describe_deletion(view: ClusterView, host: str) -> str:
    directory = view.options.backup_dirs[host]
    return f"the cluster's snapshots of the default schedule and of version changes in {directory} are deleted"


def _name_data_without_server(view: ClusterView) -> t.Iterator[Message]:
    """Name the data directories that stay, because neither a WAL nor a configuration shows whose files they have."""
    for host, observed in view.observed.items():
        if observed.data.state == "incomplete" and not _describe_removal(observed, delete_data=True):
            yield PlanWarning(escape_unprintable(f"{observed.data.path} on {host} remains, because it has no WAL"))


def _name_remaining_backups(view: ClusterView, deleted: OwnSnapshots) -> t.Iterator[Message]:
    """Name the backups that outlive the cluster, and that no schedule of this cluster expires any more."""
    for desired in view.desired:
        host, observed = desired.host, view.observed[desired.host]
        directory, schedule = view.options.backup_dirs.get(host, ""), observed.schedule
        remaining = _list_remaining_backups(observed, {snapshot.name for snapshot in deleted.by_host.get(host, ())})
        if problem := find_directory_problem(observed):
            yield PlanWarning(f"any backups in {directory} on {host} remain: {problem.rstrip('.')}")
        elif remaining:
            yield PlanWarning(f"these backups remain in {directory} on {host}: {'; '.join(remaining)}")
        if schedule is not None and schedule.directory.rstrip("/") not in ("", directory.rstrip("/")):
            previous = escape_unprintable(schedule.directory)
            yield PlanWarning(f"the backups in {previous} on {host} remain, because etcd_backup_dir is {directory}")
    schedules = filter(None, (observed.schedule for observed in view.observed.values()))
    for location in sorted({repository_location(schedule.variables) for schedule in schedules} - {""}):
        yield PlanWarning(f"the backups in the restic repository {escape_unprintable(location)} remain")


def _list_remaining_backups(observed: ObservedHost, deleted_names: t.AbstractSet[str]) -> list[str]:
    """Return a phrase for each kind of backup that stays in a host's backup directory."""
    usage = observed.internal.backup_usage
    names = [snapshot.name for snapshot in usage.snapshots]
    kept_names = [name for name in names if name not in deleted_names]
    phrases = [name_snapshots(kept_names)] if kept_names else []
    other_count = usage.other_snapshot_count - len(deleted_names - set(names))
    if other_count:
        # A host without data cannot tell whose snapshots it has.
        whose = " of other clusters" if observed.data.cluster_id else ""
        phrases.append(f"{other_count} snapshot{'' if other_count == 1 else 's'}{whose}")
    if usage.archive.size_bytes:
        phrases.append("the WAL archive")
    return phrases


def _describe_removal(observed: ObservedHost, *, delete_data: bool) -> str:
    """Return "its data in PATH is deleted" (or "moved aside"), or an empty string if the host has nothing to remove."""
    if observed.data.initialised:
        return f"its data in {observed.data.path} is {'deleted' if delete_data else 'moved aside'}"
    if classify_host(observed) != "blank" or observed.process is not None or observed.files.proxy:
        return "has no data"
    return ""


def _check_destruction(view: ClusterView, steps: t.Sequence[Step]) -> t.Iterator[Problem]:
    """Yield a refusal if etcd_destroy is empty, and a refusal if any host of the cluster is absent."""
    cluster = view.options.cluster
    if not view.options.destroy:
        hosts = ", ".join(step.host for step in steps)
        yield make_refusal(
            "destroy-unconfirmed", cluster, hosts=hosts, option=format_extra_vars_option("etcd_destroy", [cluster])
        )
    if view.absent:
        absent = ", ".join(f"{missing.host} {missing.why}" for missing in view.absent)
        yield make_refusal("hosts-missing/destroy", cluster, absent=absent)


def _warn_of_leftovers(view: ClusterView) -> t.Iterator[Message]:
    """Warn of members outside the inventory and of proxies of other tools, which both keep running."""
    members = listed_members(view.observed.values())
    matched_ids = {member.id for member in match_members(view, members).values()}
    for member in members:
        if member.id not in matched_ids:
            yield PlanWarning(
                f"member {member.label} ({member.id}, {', '.join(member.peer_urls)}) has no host in the inventory, "
                "and is left behind: stop it there"
            )
    for desired in view.desired:
        if view.observed[desired.host].files.unmanaged_proxy:
            yield PlanWarning(f"{desired.host} has {desired.service}-proxy.service of another tool, which stays")


def _warn_of_open_ports(view: ClusterView) -> t.Iterator[Message]:
    """Warn of the ports that stay open on hosts with ``etcd_firewall``, whose firewall is observed.

    The rules are not removed, because nothing records whether the collection or the user has added them.
    """
    hosts_by_command: dict[str, list[str]] = {}
    for desired in view.desired:
        firewall = view.observed[desired.host].firewall
        command = _format_close_ports_command(desired, firewall) if firewall else ""
        if command:
            hosts_by_command.setdefault(command, []).append(desired.host)
    for command, hosts in hosts_by_command.items():
        yield PlanWarning(
            f"{', '.join(hosts)}: etcd's ports stay open in the firewall; to remove the rules that etcd_firewall has "
            f"added, run `{command}`"
        )


def _format_close_ports_command(desired: Desired, firewall: ObservedFirewall) -> str:
    """Return the command that removes the firewall rules for a member's open ports, or an empty string."""
    urls = [parse_url(url) for url in (*desired.client_urls, *desired.peer_urls)]
    zone = next((zone for zone in firewall.zones if any(url.host in zone.addresses for url in urls)), None)
    ports = [
        str(port) for port in dict.fromkeys(url.port for url in urls) if port and port not in (zone or firewall).closed
    ]
    if not ports:
        return ""
    if firewall.name == "ufw":
        return f"ufw delete allow {','.join(ports)}/tcp"
    options = " ".join([*([f"--zone={zone.name}"] if zone else []), *(f"--remove-port={port}/tcp" for port in ports)])
    return f"firewall-cmd --permanent {options} && firewall-cmd --reload"
