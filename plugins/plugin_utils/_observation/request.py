# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read what a task asks of the action ``observe``, and decide which variables that request needs."""

from __future__ import annotations

import dataclasses
import typing as t

from .._ansible.hosts import OBSERVED
from .._desired.field_marks import Needed
from .._desired.parse import variables_of_fields
from .._desired.spec_fields import fields_with
from .._desired.variables import MemberSpec
from .._planner.plan import CONVERGE, Operation
from .module_options import OBSERVATION_FIELDS

# The options of this action. All other options are passed to the module.
_ACTION_OPTIONS = (
    "spec",
    "operation",
    "preliminary",
    "reuse",
    "defers_failure",
    "restic",
    "installs_client",
    "validated",
    "for_status",
    *("reads_users", "users_fallback"),
)
# What a status also needs: the fields that identify a member, whose name may depend on the version, the accepted
# findings, the interval of backups, the hosts of services, and the variables that the status tasks use in their
# options.
_STATUS_FIELDS = fields_with(Needed.STATUS)
_STATUS_VARIABLES = (
    "__etcd_hosts",
    "__etcd_restic",
    "etcd_status_file",
    "etcd_auth_password",
    "etcd_auth_new_password",
)
_PRELIMINARY_FIELDS = fields_with(Needed.STATUS, Needed.PRELIMINARY)


@dataclasses.dataclass(frozen=True)
class ObservationRequest:
    """The options of the action ``observe``, which ``modules/observe.yml`` describes.

    :ivar spec_variable: the name of the variable that holds ``computed``.
    :ivar computed: variable names, by field of the spec, that override the usual ``etcd_*`` names.
    :ivar earlier: the preliminary observation, if the task may reuse that observation.
    :ivar follows_preliminary: whether a preliminary observation has validated the variables.
    :ivar module_options: the options that the task passes to the module ``server_info``.
    """

    spec_variable: str
    operation: Operation
    computed: t.Mapping[str, str]
    earlier: t.Mapping[str, t.Any]
    restic: t.Mapping[str, t.Any] = dataclasses.field(repr=False)
    module_options: t.Mapping[str, t.Any] = dataclasses.field(repr=False)
    installs_client: bool
    validated: bool
    preliminary: bool
    follows_preliminary: bool
    for_status: bool
    reads_users: bool
    users_fallback: t.Mapping[str, t.Any]

    @property
    def needed_fields(self) -> t.Collection[str]:
        """The fields of the spec to evaluate after the observation."""
        if self.preliminary:
            return _PRELIMINARY_FIELDS
        return _STATUS_FIELDS if self.for_status else MemberSpec.__dataclass_fields__

    @property
    def needed_variables(self) -> list[str] | None:
        """The names of the variables to validate, or ``None`` for all variables."""
        if self.follows_preliminary:
            return []
        if not self.for_status:
            return None
        names = variables_of_fields(self.computed)
        return [*(names[field] for field in (*OBSERVATION_FIELDS, *_STATUS_FIELDS)), *_STATUS_VARIABLES]


def read_request(options: t.Mapping[str, t.Any], variables: t.Mapping[str, t.Any]) -> ObservationRequest:
    """Convert the options of a task to an ``ObservationRequest``."""
    spec_variable = str(options.get("spec"))
    previous = variables.get(OBSERVED) or {}
    follows_preliminary = bool(previous.get("preliminary")) and not options.get("preliminary")
    return ObservationRequest(
        spec_variable=spec_variable,
        operation=t.cast("Operation", str(options.get("operation") or CONVERGE)),
        computed=variables.get(spec_variable, {}),
        earlier=previous if follows_preliminary and options.get("reuse") else {},
        restic=options.get("restic") or {},
        module_options={name: value for name, value in options.items() if name not in _ACTION_OPTIONS},
        installs_client=bool(options.get("installs_client")),
        validated=bool(options.get("validated")),
        preliminary=bool(options.get("preliminary")),
        follows_preliminary=follows_preliminary,
        for_status=bool(options.get("for_status")),
        reads_users=bool(options.get("reads_users")) and "install" not in variables.get("ansible_run_tags", ()),
        users_fallback=options.get("users_fallback") or {},
    )
