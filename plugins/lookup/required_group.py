# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: required_group
short_description: (internal) Fail unless the inventory has hosts in a group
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

import typing as t

from ansible.plugins.lookup import LookupBase

from ..plugin_utils._ansible.compat import flatten_terms
from ..plugin_utils._inputs.required_group import require_hosts


class LookupModule(LookupBase):
    """A lookup that fails if an inventory group is missing or empty."""

    def run(self, terms: t.Sequence[str], variables: t.Mapping[str, t.Any] | None = None, **kwargs: t.Any) -> list[str]:
        """Return the group names in ``terms`` after checking that each group has hosts."""
        self.set_options(var_options=variables, direct=kwargs)
        groups = (variables or {}).get("groups", {})
        sources = (variables or {}).get("ansible_inventory_sources") or ()
        names: list[str] = flatten_terms(terms)
        for name in names:
            require_hosts(groups, name, (), sources)
        return names
