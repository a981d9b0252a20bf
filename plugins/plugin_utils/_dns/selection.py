# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Select the hosts of a DNS group on which the playbooks serve or remove records."""

from __future__ import annotations

import os
import typing as t

from .._ansible.compat import evaluated_variables
from .._ansible.dns_group import REQUESTS, DnsGroup, asks_for_dns, marker_path
from .._ansible.injected_facts import read_trusted_variables


def select_dns_hosts(
    group: DnsGroup, members: t.Sequence[str], variables: t.Mapping[str, t.Any], evaluate: t.Callable[[str], t.Any]
) -> list[str]:
    """Return all hosts of the group if the user wants DNS service, and otherwise the hosts that still have records.

    :param members: the hosts of the etcd clusters.
    :param evaluate: returns the value of a variable of the play, or ``None`` if the variable is undefined.
    :raises Refused: a host has facts that replace variables of the roles.
    """
    hostvars = variables.get("hostvars")
    if group.is_explicit or not group.hosts or hostvars is None:
        return list(group.hosts)
    if "inventory_hostname" in variables:  # the variables of a task include the facts of its host
        read_trusted_variables(hostvars, str(variables["inventory_hostname"]))

    def asks(host: str) -> bool:
        """Return whether the inventory variables of a host ask for DNS service."""
        read_trusted_variables(hostvars, host)
        return asks_for_dns(evaluated_variables(hostvars, host))

    in_play = {name: evaluate(name) for name in REQUESTS}
    if asks_for_dns(in_play) or any(map(asks, (*members, *group.hosts))):
        return list(group.hosts)
    return [host for host in group.hosts if os.path.exists(marker_path(variables, host))]
