# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a playbook can honor ``etcd_inventory_group`` and ``etcd_hosts``."""

from __future__ import annotations

import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

from .._desired.parse import to_list


def selection_error(variables: t.Mapping[str, t.Any]) -> str:
    """Return the reason why the playbook must not run on a host with the selected group, or an empty string.

    :param variables: the host's evaluated variables. Only the collection's playbooks set ``__etcd_selected_group``.
    """
    group = variables.get("__etcd_selected_group")
    if group is None:
        return ""
    host, groups = variables["inventory_hostname"], variables["groups"]
    if host in groups.get(group or "etcd", ()) and _is_left_out(host, variables.get("etcd_hosts"), groups):
        return (
            f"etcd_hosts does not contain {host}, but the playbooks manage the whole group {group or 'etcd'}. Remove "
            "etcd_hosts, and select hosts with --limit or -e etcd_inventory_group=GROUP."
        )
    if not group or group == "etcd":
        return ""
    if host not in groups.get(group, ()):
        return (
            f"etcd_inventory_group is {group}, but the play runs on {host}, which is not in that group. Ansible "
            "selects the hosts of a play without inventory variables, so pass etcd_inventory_group with -e."
        )
    if not boolean(variables.get("__etcd_omits_services", False)):
        return ""
    if host in groups.get("etcd_discovery", ()) and host not in groups.get("etcd", ()):
        return (
            f"etcd_inventory_group is {group}, which contains {host} of the discovery service. Select the group "
            "etcd_discovery in a separate run."
        )
    if variables.get("etcd_bootstrap") == "dns" and variables.get("__etcd_dns_hosts"):
        return (
            f"etcd_inventory_group is {group}, but the DNS hosts serve only the records of the group etcd. Make "
            f"{group} a child of the group etcd, and select {group} and the DNS hosts with --limit instead."
        )
    return ""


def _is_left_out(host: str, etcd_hosts: object, groups: t.Mapping[str, t.Sequence[str]]) -> bool:
    """Return whether ``etcd_hosts`` is a list of inventory hosts that lacks ``host``.

    Other values are ignored, because other roles use a variable with this name for etcd's endpoints.
    """
    try:
        names = {name for item in to_list(etcd_hosts) for name in str(item).split()}
    except ValueError:
        return False
    return bool(names) and host not in names and names.issubset(groups.get("all", ()))
