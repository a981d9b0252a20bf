# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse facts that override the variables of the roles.

Any module may return facts, including a module of another collection, and Ansible gives facts precedence over the
inventory. A compromised host could otherwise choose the CA directory, or the files that the controller sends and
writes.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.errors import Refused
from .argument_specs import list_role_variables
from .compat import evaluated_variables, is_set_by_task, raw_variables, setting_with_origin

_PUBLIC_PREFIXES = ("etcd_", "proxy_", "dnsmasq_")
_PRIVATE_PREFIXES = ("__etcd_", "__proxy_", "__dnsmasq_", "__site_")
# Ansible lets facts replace these special variables, from which the roles derive paths and the identity of a host.
_INVENTORY_VARIABLES = (
    "group_names",
    "inventory_dir",
    "inventory_file",
    "inventory_hostname",
    "inventory_hostname_short",
)


def is_in_own_role(variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether a task with these variables belongs to one of the collection's roles."""
    return str(variables.get("ansible_role_name")).startswith("quorum.etcd.")


def refuse_injected_facts(variables: t.Mapping[str, t.Any]) -> None:
    """Verify that no fact of the task's host replaces a variable, if the task belongs to one of the roles.

    :raises Refused: the host has such a fact.
    """
    if not is_in_own_role(variables):
        return
    problem = _describe_injected_facts(str(variables.get("inventory_hostname")), variables, variables.get("hostvars"))
    if problem:
        raise Refused(
            problem,
            remedy="Find the module that returned these facts. If you trust the host, set the variables in the "
            "inventory, and run with --flush-cache or with inject_facts_as_vars turned off.",
        )


def read_trusted_variables(hostvars: t.Any, host: str) -> t.Mapping[str, t.Any]:
    """Return the raw variables of any inventory host, after verifying that no fact replaces a variable of the roles.

    A host that ``--limit`` excludes runs no task that would fail, but still has the facts in the fact cache. Such a
    fact could move the host to another cluster, so the error cannot be confined to one cluster.

    :raises Refused: the host has such a fact.
    """
    variables = raw_variables(hostvars, host)
    problem = _describe_injected_facts(host, variables, hostvars)
    if problem:
        # Some versions of ansible-core only flush the facts of the hosts within the limit.
        raise Refused(
            problem,
            remedy="Find the module that returned these facts. If you trust the host, set the variables in the "
            "inventory, and run with --flush-cache and without --limit, or with inject_facts_as_vars turned off.",
        )
    return variables


def read_trusted_hosts(hosts: t.Iterable[str], hostvars: t.Any) -> list[tuple[str, t.Mapping[str, t.Any]]]:
    """Return each host's name and evaluated variables, after verifying that no fact replaces a variable of the roles.

    :param hostvars: Ansible's ``hostvars``, or a dictionary that a user passes to a filter instead.
    :raises Refused: a host has such a fact.
    """
    names = [str(host) for host in hosts]
    for name in names:
        read_trusted_variables(hostvars, name)
    return [(name, evaluated_variables(hostvars, name)) for name in names]


def _describe_injected_facts(host: str, variables: t.Mapping[str, t.Any], hostvars: t.Any) -> str:
    """Name the facts that replace variables and are not from ``set_fact``, or return an empty string without any.

    Only the names are compared. A host can make the value in ``ansible_facts`` differ from the injected value, for
    example with a second fact whose name has the prefix ``ansible_``.
    """
    injected = [
        name
        for name in sorted(variables.get("ansible_facts") or {})
        if name in _INVENTORY_VARIABLES or (_is_role_variable(name) and not is_set_by_task(hostvars, host, name))
    ]
    if not injected or not setting_with_origin("INJECT_FACTS_AS_VARS")[0]:
        return ""
    return f"{host} has facts that replace variables of this collection: {', '.join(injected)}."


def _is_role_variable(name: str) -> bool:
    """Return whether a name is a documented or a private variable of the collection's roles or filters."""
    if name == "etcd_member_client_urls":  # the filters send applications to these URLs
        return True
    if not name.startswith(_PUBLIC_PREFIXES):
        return name.startswith(_PRIVATE_PREFIXES)
    return name in list_role_variables(name.partition("_")[0])
