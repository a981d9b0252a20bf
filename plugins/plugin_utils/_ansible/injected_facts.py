# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse facts that override the variables of the roles.

Any module may return facts, including a module of another collection, and Ansible gives facts precedence over the
inventory. A compromised host could otherwise choose the CA directory, or the files that the controller sends and
writes.
"""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

from ...module_utils._core.errors import Refused
from .compat import is_set_by_task

_ROLES = Path(__file__).parents[3] / "roles"
_PUBLIC_PREFIXES = ("etcd_", "proxy_", "dnsmasq_")
_PRIVATE_PREFIXES = ("__etcd_", "__proxy_", "__dnsmasq_", "__site_")


def refuse_injected_facts(task: t.Any, variables: t.Mapping[str, t.Any]) -> None:
    """Verify that no variable of the roles has its value from a fact. Outside the roles, there is nothing to verify.

    A fact that ``set_fact`` has set in this run is allowed.

    :raises Refused: a fact has replaced a variable.
    """
    if not str(variables.get("ansible_role_name")).startswith("quorum.etcd."):
        return
    facts, host = variables.get("ansible_facts") or {}, str(variables.get("inventory_hostname"))
    injected = [
        name
        for name in sorted(facts)
        if _is_role_variable(name)
        and name in variables
        and variables[name] == facts[name]
        and not is_set_by_task(task, host, name)  # set_fact with cacheable
    ]
    if injected:
        raise Refused(
            f"{host} has facts that replace variables of this collection: {', '.join(injected)}.",
            remedy="Find the module that returned these facts. If you trust the host, set the variables in the "
            "inventory, and run with --flush-cache or with inject_facts_as_vars turned off.",
        )


def _is_role_variable(name: str) -> bool:
    """Return whether a name is a documented or a private variable of one of the collection's roles.

    A name that begins with ``etcd_``, ``proxy_`` or ``dnsmasq_`` must be in that role's argument spec. A private name
    only needs a prefix such as ``__etcd_``.
    """
    if not name.startswith(_PUBLIC_PREFIXES):
        return name.startswith(_PRIVATE_PREFIXES)
    specification = (_ROLES / name.partition("_")[0] / "meta" / "argument_specs.yml").read_text(encoding="utf-8")
    return bool(re.search(rf"^ +{re.escape(name)}:", specification, re.MULTILINE))
