# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: required_group
short_description: Fail unless the inventory has hosts in a group
version_added: 0.1.0
description:
  - Returns the name of a group, and fails if the group has no hosts. Use it in the C(hosts) keyword of a play. Ansible
    would otherwise skip the play and report success, for example after a typo in the inventory's path.
  - The lookup does not fail with C(--syntax-check), C(--list-hosts), C(--list-tasks) or C(--list-tags), which need no
    inventory.
options:
  _terms:
    description: The name of the group.
    type: list
    elements: str
    required: true
  instead:
    description: Names of alternative groups. The required group may be missing if every host is in one of these groups.
    type: list
    elements: str
    default: []
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Run a play on the members' hosts
  hosts: "{{ lookup('quorum.etcd.required_group', 'etcd') }}"
"""

RETURN = r"""
_raw:
  description: The name of the group.
  type: list
  elements: str
  sample: [etcd]
"""

import os
import typing as t

from ansible.plugins.lookup import LookupBase

from ..plugin_utils._ansible.compat import LookupFailed, command_line_option, flatten_terms

_LIST_ONLY_OPTIONS = ("syntax", "listhosts", "listtasks", "listtags")
_DEFAULT_INVENTORY = "/etc/ansible/hosts"


class LookupModule(LookupBase):
    """A lookup that fails if an inventory group is missing or empty."""

    def run(self, terms: t.Sequence[str], variables: t.Mapping[str, t.Any] | None = None, **kwargs: t.Any) -> list[str]:
        """Return the group names in ``terms`` after checking that each group has hosts.

        A group may be empty if the inventory has hosts and all of them are in the groups of the option ``instead``, or
        if Ansible only lists or checks syntax.

        :raises LookupFailed: a group has no hosts in any other case.
        """
        self.set_options(var_options=variables, direct=kwargs)
        groups = (variables or {}).get("groups", {})
        sources = (variables or {}).get("ansible_inventory_sources") or ()
        names: list[str] = flatten_terms(terms)
        for name in names:
            _require(groups, name, self.get_option("instead"), sources)
        return names


def _require(
    groups: t.Mapping[str, t.Sequence[str]], name: str, instead: t.Sequence[str], sources: t.Sequence[str]
) -> None:
    """Check that the group ``name`` has hosts.

    The group may be empty if the inventory has hosts and all of them are in the groups ``instead``, or if Ansible only
    lists or checks syntax.

    :param sources: the inventory sources, which are only used for the error message.
    :raises LookupFailed: the group has no hosts in any other case.
    """
    hosts = set(groups.get("all", ()))
    others = {host for group in instead for host in groups.get(group, ())}
    if groups.get(name) or (hosts and hosts <= others) or any(map(command_line_option, _LIST_ONLY_OPTIONS)):
        return
    raise LookupFailed(f"Nothing was done: {_reason(name, sources, hosts)}")


def _reason(name: str, sources: t.Sequence[str], hosts: t.Collection[str]) -> str:
    """Return a message that explains why the group has no hosts, and how to correct the inventory.

    The message names the first cause that applies: an inventory path other than Ansible's default does not exist, there
    is no inventory, the inventory has no hosts at all, or only the group is empty.

    :param sources: the inventory sources.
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
        f"the inventory has no hosts in the group {name}. Rename the group of the members to {name}, or make it a "
        f"child of a group {name}."
    )
