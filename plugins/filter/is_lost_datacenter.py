# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: is_lost_datacenter
short_description: (internal) Tell whether a failover expects a data center to be unreachable
version_added: 1.5.0
description:
  - A failover continues without the hosts of the lost data center, and these hosts do not fail the run.
  - This filter is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
positional: hostvars
options:
  _input:
    description: The names of the hosts of the play.
    type: list
    elements: str
    required: true
  hostvars:
    description: The variable C(hostvars).
    type: dict
    required: true
  datacenter:
    description: The data center in question.
    type: str
    required: true
  failover_to:
    description: The data center that takes over.
    type: str
    required: true
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Show whether fra is lost
  ansible.builtin.debug:
    msg: "{{ groups['etcd'] | quorum.etcd.is_lost_datacenter(hostvars, datacenter='fra', failover_to='ams') }}"
"""

RETURN = r"""
_value:
  description: Whether O(datacenter) is lost.
  type: bool
  sample: true
"""

import typing as t


def is_lost_datacenter(hosts: t.Sequence[str], hostvars: t.Any, *, datacenter: object, failover_to: object) -> bool:
    """Return whether a failover of these hosts leaves ``datacenter`` behind."""
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..plugin_utils._desired.datacenters import is_left_behind

    names = [str(hostvars[host].get("etcd_datacenter", "")) for host in hosts]
    return is_left_behind(str(datacenter), str(failover_to), names)


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``is_lost_datacenter``."""
        return {"is_lost_datacenter": is_lost_datacenter}
