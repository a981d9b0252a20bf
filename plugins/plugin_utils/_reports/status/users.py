# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the users of a cluster that the inventory does not have."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible.errors import AnsibleError

from ....module_utils._cluster.users.changes import ROOT
from ....module_utils._core.text import key_text
from ..._ansible.hosts import PlayHost, VariablesOf
from ..._desired.parse import to_dict
from ..._desired.users import list_present_users
from ..findings.diagnosis import NotChecked
from .status import ClusterStatus


def with_unlisted_users(
    status: ClusterStatus, members: t.Sequence[PlayHost], variables_of: VariablesOf
) -> ClusterStatus:
    """Return the status with the users that ``etcd_users`` lacks, except for root and the playbooks' own user."""
    observed = {host.known.host: host.observed for host in members if host.observed is not None}
    names = {name for host in observed.values() for name in host.internal.user_names} - {ROOT}
    if not names or status.parts:
        return status
    variables = variables_of(next(iter(observed)))
    try:
        listed = {*list_present_users(to_dict(variables.get("etcd_users") or {})), variables.get("etcd_auth_user")}
    except (AnsibleError, ValueError):  # the message could quote a password
        unknown = NotChecked("which users the inventory lacks", "etcd_users cannot be evaluated")
        return dataclasses.replace(status, not_checked=(*status.not_checked, unknown))
    unlisted = (key_text(name.encode(errors="replace")) for name in sorted(names - listed))
    return dataclasses.replace(status, unlisted_users=tuple(unlisted))
