# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a boolean consent from the variables of hosts that have no spec, because they were not observed."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from .._desired.parse import convert_field, variables_of_fields
from .compat import is_set_by_task, raw_variables
from .hosts import VariablesOf
from .task_variables import TaskVariables


class HostConsents:
    """The consents in the variables of any inventory host, by the names of their fields in ``MemberSpec``."""

    def __init__(self, hostvars: t.Any, variables_of: VariablesOf | None = None) -> None:
        """Store the variables without evaluating them.

        :param variables_of: returns a host's variables, including the play's variables, which ``hostvars`` lacks.
        """
        self._hostvars = hostvars
        self._variables_of = variables_of or hostvars.__getitem__

    def list_objectors(self, field: str, present: t.Iterable[str], absent: t.Iterable[str]) -> list[str]:
        """Return the absent hosts for which the inventory explicitly sets a consent to false.

        A default is no objection, because a dead machine must not block its cluster's recovery. Nor does the inventory
        count if ``set_fact`` has overridden it for the ``present`` hosts, because no task runs for an absent host.
        """
        variable = variables_of_fields({})[field]
        if all(is_set_by_task(self._hostvars, host, variable) for host in present):
            return []
        return [
            host
            for host in absent
            if variable in raw_variables(self._hostvars, host) and self.read(field, host) is False
        ]

    def is_given(self, field: str, present: t.Collection[str], absent: t.Iterable[str] = ()) -> bool:
        """Return whether all present hosts give a consent, and no absent host objects."""
        is_unanimous = all(self.read(field, host) is True for host in present)
        return is_unanimous and not self.list_objectors(field, present, absent)

    def read(self, field: str, host: str) -> object:
        """Return the value of a field for a host, or ``None`` if the value is unset or unknown."""
        try:
            return convert_field(field, self._variables_of(host).get(variables_of_fields({})[field]))
        except AnsibleError:  # The value may depend on facts that were not gathered.
            return None


def is_given_by_own_cluster(
    field: str, hosts: t.Iterable[str], variables: t.Mapping[str, t.Any], variables_of: t.Callable[[str], TaskVariables]
) -> bool:
    """Return whether the cluster of the task's host gives a consent, in a run that observes no host.

    :param hosts: the hosts of all clusters.
    """
    own_host = str(variables["inventory_hostname"])
    consents = HostConsents(variables["hostvars"], variables_of)
    if not consents.is_given(field, [own_host]):  # Reading the variables of other hosts is slow.
        return False
    cluster = consents.read("cluster", own_host)
    members = {
        host for host in hosts if not variables_of(host).left_out and consents.read("cluster", host) in (cluster, None)
    }
    present = members.intersection(variables["ansible_play_hosts"])
    return consents.is_given(field, present, members - present)
