# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell the user what an adopted inventory describes, and what it leaves out."""

from __future__ import annotations

import shlex
import typing as t

from ...module_utils._core.text import escape_unprintable
from .inventory import ClusterGroup, ObservedServer


def format_summary(
    groups: t.Sequence[ClusterGroup],
    clusters: t.Iterable[t.Iterable[ObservedServer]],
    path: str,
    left_out: t.Mapping[str, str],
    *,
    outcome: str,
) -> str:
    """Return the report for the user: the file, its clusters, the servers left out, and the next steps.

    :param left_out: for each host, why it was left out. A host with an empty reason is not mentioned.
    :param outcome: what happened to the file, such as "written".
    """
    lines = [f"{path}: {outcome}"]
    lines += [f"  {group.name}: {', '.join(group.hosts)}" for group in groups]
    lines += [
        f"  not in this file: the hosts' servers {other} (-e etcd_service={other} -e etcd_inventory_file=FILE)"
        for other in _undescribed_services(clusters)
    ]
    lines += [f"  left out: {host}, which {reason}" for host, reason in left_out.items() if reason]
    lines += [f"  supply: {escape_unprintable(missing)}" for group in groups for missing in group.missing]
    lines += [
        f"  note: {group.name} has two voters, so writes stop while a member restarts"
        for group in groups
        if group.needs_downtime
    ]
    lines += [f"  next: {command}" for command in _list_next_commands(groups, path)]
    return "\n".join(lines)


def _list_next_commands(groups: t.Sequence[ClusterGroup], path: str) -> list[str]:
    """Return the commands that check the adoption, and allow downtime only for the clusters that need it."""
    command = f"ansible-playbook -i {shlex.quote(path)} quorum.etcd.site --check"
    commands = {
        group.name: command + (" -e etcd_allow_downtime=true" if group.needs_downtime else "") for group in groups
    }
    if len(set(commands.values())) > 1:
        return [f"{command} --limit {shlex.quote(name)}" for name, command in commands.items()]
    return [next(iter(commands.values()), command)]


def _undescribed_services(clusters: t.Iterable[t.Iterable[ObservedServer]]) -> list[str]:
    """Return the sorted names of the etcd services on the hosts that the inventory does not describe.

    Several inventory hosts may be the same machine, so a service that any host describes is not returned.
    """
    servers = [server for hosts in clusters for server in hosts]
    described = {server.observed.service.name for server in servers}
    return sorted({other for server in servers for other in server.others} - described)
