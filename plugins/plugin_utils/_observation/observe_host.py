# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe a host, then evaluate its spec, which may depend on the observation."""

from __future__ import annotations

import typing as t

from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.links import UNRESOLVED
from ...module_utils._core.model import ObservedHost, decode
from .._ansible.action import Result
from .._ansible.arguments import VERSION
from .._ansible.compat import mark_unsafe
from .._ansible.hosts import OBSERVED
from .._ansible.task_variables import TaskVariables, evaluate_spec_fields
from .._desired.member import current_member_version
from .._desired.packages import choose_packages
from .._desired.releases.etcd_releases import DEFAULT_VERSION
from .._planner.plan import DESTROY
from .module_options import OBSERVATION_FIELDS, server_info_options, with_secrets
from .observer import Observer
from .request import ObservationRequest
from .users_reading import plan_users_reading

# Fields that do not depend on the observation, and that may have hundreds of templates or encrypted values.
_EVALUATED_ONCE = ("users",)
# If an earlier observation is reused, no other field is needed before the spec is evaluated.
_FIELDS_FOR_REUSE = ("service", "reached_at")


def observe_host(
    request: ObservationRequest,
    observer: Observer,
    variables: TaskVariables,
    written_version: t.Any,
    variables_of: t.Callable[[str], TaskVariables],
) -> Result:
    """Return the result of ``server_info`` with the host's evaluated ``spec``, or the module's failed result.

    The result also has the member's current ``version``, its default ``address``, and ``follows``, which says that the
    spec's version is provisional until the cluster's version is known.

    :param variables: the host's variables, in which the newest release has replaced an empty ``etcd_version``.
    :param written_version: the raw value of ``etcd_version`` before that replacement.
    :param variables_of: returns the variables of another host.
    :raises InvalidInput: the option ``spec`` refers to an undefined variable.
    """
    unknown = sorted({request.spec_variable, *request.computed.values()} - set(variables))
    if unknown:
        raise InvalidInput(f"spec: there is no variable {', '.join(unknown)}.", remedy="Define it.")
    has_version = variables.raw.get(VERSION) is written_version
    users = plan_users_reading(request, variables, variables_of)

    known = evaluate_spec_fields(variables, request.computed, lambda _fields: DEFAULT_VERSION, _FIELDS_FOR_REUSE)
    server = decode(ObservedHost, request.earlier["server"]) if request.earlier.get("server") else None
    wanted = {"service": known.get("service"), **request.module_options, **users.options}
    if server is not None and _is_up_to_date(server, wanted):
        observed = dict(request.earlier)
    else:
        known = evaluate_spec_fields(variables, request.computed, lambda _fields: DEFAULT_VERSION, OBSERVATION_FIELDS)
        options = {**_build_options(request, known, has_version=has_version), **users.options}
        observed = observer.observe(options, dict(variables.raw))
        if observed.get("failed"):
            return observed
        observed["server"] = users.complete(observed["server"])
        server = decode(ObservedHost, observed["server"])
    version = current_member_version(server)
    observed.update(follows=False, version=version, address=observer.choose_default_address(server, known))

    changes = {OBSERVED: mark_unsafe(observed), **({} if has_version else {VERSION: written_version})}
    early = {field for field in _EVALUATED_ONCE if field in request.needed_fields}
    late = {field for field in request.needed_fields if field not in early}
    spec, follows = _evaluate_spec(variables.with_overrides(changes), request.computed, late, version)
    if "packages" in spec:
        spec["packages"] = choose_packages(spec, server)
    return {
        **observed,
        "spec": {**evaluate_spec_fields(variables, request.computed, lambda _fields: DEFAULT_VERSION, early), **spec},
        "follows": follows,
        "for_status": request.for_status,
        "preliminary": request.preliminary,
    }


def _build_options(request: ObservationRequest, known: t.Mapping[str, t.Any], *, has_version: bool) -> Result:
    """Return the options of ``server_info``, among which the task's own options take precedence.

    :param known: the fields of the spec that are evaluated before the observation.
    """
    wanted = known if has_version else {**known, "version": None}
    options = {
        **server_info_options(wanted, installs_client=request.installs_client),
        **({"verify_backup": True, "performance": True, "check_start": True} if request.for_status else {}),
        # Only the main entry point installs the client, and only that entry point reports findings.
        **({"check_start_files": True} if request.installs_client else {}),
        **({"moved_data": True} if request.operation == DESTROY else {}),
        **request.module_options,
    }
    return with_secrets(options, known, request.restic)


def _is_up_to_date(earlier: ObservedHost, options: t.Mapping[str, t.Any]) -> bool:
    """Return whether an observation from earlier in the run can be reused.

    Changes to DNS or ``/etc/hosts`` need no check here, because the playbooks turn the option ``reuse`` off after them.
    """
    if "users" in options and (earlier.accounts is None or earlier.accounts.problem):
        return False
    has_dead_nameserver = any(nameserver.problem for nameserver in earlier.internal.nameservers)
    if has_dead_nameserver or any(link.fault == UNRESOLVED for link in earlier.links):
        return False  # a DNS play may have repaired the lookups
    return earlier.service.name == options.get("service") and bool(earlier.process)


def _evaluate_spec(
    variables: TaskVariables, computed: t.Mapping[str, str], fields: t.Container[str], running_version: str
) -> tuple[dict[str, t.Any], bool]:
    """Evaluate the given fields of the spec.

    If no etcd version is set, the version is ``running_version``, or the newest version if that is empty.

    :param computed: variable names, by field, that override the usual ``etcd_*`` names.
    :returns: the spec, and whether its version is provisional and has to follow the version of the cluster. That is the
        case if no version is set, and either ``running_version`` is empty or the field ``replace`` is set.
    """
    follows = False

    def unset_version(evaluated: t.Mapping[str, t.Any]) -> str:
        """Return the running version, or else the newest, and record in ``follows`` whether it is provisional."""
        nonlocal follows
        follows = not running_version or bool(evaluated.get("replace"))
        return running_version or DEFAULT_VERSION

    spec = evaluate_spec_fields(variables, computed, unset_version, fields)
    return spec, follows
