# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fail a run whose inventory has no hosts in a required group, and explain the likely cause."""

from __future__ import annotations

import os
import typing as t

from .._ansible.compat import LookupFailed, command_line_option

_LIST_ONLY_OPTIONS = ("syntax", "listhosts", "listtasks", "listtags")
_DEFAULT_INVENTORY = "/etc/ansible/hosts"


def require_hosts(
    groups: t.Mapping[str, t.Sequence[str]], name: str, instead: t.Sequence[str], sources: t.Sequence[str]
) -> None:
    """Check that the group ``name`` has hosts."""
    hosts = set(groups.get("all", ()))
    others = {host for group in instead for host in groups.get(group, ())}
    if groups.get(name) or (hosts and hosts <= others) or any(map(command_line_option, _LIST_ONLY_OPTIONS)):
        return
    raise LookupFailed(f"Nothing was done: {_explain_empty_group(name, sources, hosts)}")


def _explain_empty_group(name: str, sources: t.Sequence[str], hosts: t.Collection[str]) -> str:
    """Return a message that explains why the group has no hosts, and how to correct the inventory.

    :param hosts: all hosts of the inventory.
    """
    missing = [source for source in sources if "," not in source and not os.path.exists(source)]
    if [source for source in missing if source != _DEFAULT_INVENTORY]:
        return f"the inventory {', '.join(missing)} does not exist. Correct its name after -i or in ansible.cfg."
    if missing or not sources:
        return "there is no inventory. Name it with -i, or with the setting inventory in ansible.cfg."
    if not hosts:
        return (
            f"the inventory {', '.join(sources)} has no hosts. Ansible's warnings name files that it cannot read; "
            "ansible-inventory --graph shows what it has read."
        )
    return (
        f"the inventory has no hosts in the group {name}. If the members are in another group, add -e "
        f"etcd_inventory_group=GROUP to each command, or let the inventory build the group {name}. The file of a cloud "
        f"plugin or of ansible.builtin.constructed does that with groups: {{{name}: \"'GROUP' in group_names\"}}, or "
        f"with a condition on the hosts' tags. In a static inventory, make GROUP a child of {name}. "
        "ansible-inventory --graph shows the groups."
    )
