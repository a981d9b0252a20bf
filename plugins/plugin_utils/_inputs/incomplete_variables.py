# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse or note a plan that is made without the variables in files that Ansible does not read."""

from __future__ import annotations

import typing as t

from ansible.parsing.dataloader import DataLoader

from ...module_utils._core.errors import Problem
from .._ansible.hosts import PlayHost, VariablesOf
from .._ansible.task_variables import TaskVariables
from .._ansible.unread_variables import UnreadEntry, find_differing_variables
from .._planner.refusals import make_refusal
from .cluster import Cluster


def check_unread_variables(
    cluster: Cluster,
    entries: t.Sequence[UnreadEntry],
    hosts: t.Iterable[PlayHost],
    variables_of: VariablesOf | None,
    loader: DataLoader,
) -> list[Problem]:
    """Return a refusal for each unread file that would change a variable of the role."""
    if not entries or variables_of is None:
        return []
    names_by_file: dict[str, set[str]] = {}
    for host in hosts:
        if host.spec is not None and host.known.host in cluster.observed:
            in_use = t.cast("TaskVariables", variables_of(host.known.host))
            for name, file in find_differing_variables(entries, in_use, host.spec, loader).items():
                names_by_file.setdefault(file, set()).add(name)
    return [
        make_refusal("variables-unread", file, names=", ".join(sorted(names))) for file, names in names_by_file.items()
    ]


def note_unread_entries(entries: t.Iterable[UnreadEntry]) -> list[str]:
    """Return a note for each unread entry that seems to be meant for this collection."""
    return [
        f"Ansible does not read {entry.path}, since this play is in another playbook: move it next to the inventory, "
        "or use the role quorum.etcd.etcd in a play of your own"
        for entry in entries
        if entry.is_relevant
    ]
