# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert a host's plan to plain data and back, because the plan passes through Ansible's variables.

The role's tasks read the plain form as ``__etcd_plan`` and ``__etcd_step``.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import dataclass_from_mapping, decode, encode
from .plan import HostPlan, HostStep, Step
from .step_options import KeySource, PreparedSnapshot, StepOptions

# A group is left out of the plain form if its first field is empty.
_OPTIONAL_FIELD_GROUPS = (
    ("certificate_files", "certificates", "certificate_names", "revoked"),
    ("operation", "local"),
)
# These fields of a step's options can hold one of several dataclasses, so their values need the key ``type`` too.
_FIELDS_WITH_SEVERAL_TYPES = ("snapshot", "source")
_TYPES = {kind.__name__: kind for union in (StepOptions, PreparedSnapshot, KeySource) for kind in t.get_args(union)}


def encode_host_plan(plan: HostPlan) -> dict[str, t.Any]:
    """Return a host's plan as plain data."""
    unused = {name for names in _OPTIONAL_FIELD_GROUPS if not getattr(plan, names[0]) for name in names}
    fields = encode(dataclasses.replace(plan, steps=()))
    return {
        **{name: value for name, value in fields.items() if name not in unused},
        "keys_with_release": plan.keys_with_release,
        "steps": [encode_host_step(host_step) for host_step in plan.steps],
    }


def decode_host_plan(data: t.Mapping[str, t.Any]) -> HostPlan:
    """Return a host's plan from the result of ``encode_host_plan``. Unknown keys are ignored."""
    plan = decode(HostPlan, {**data, "steps": ()})
    return dataclasses.replace(plan, steps=tuple(map(decode_host_step, data["steps"])))


def encode_host_step(host_step: HostStep | None) -> dict[str, t.Any]:
    """Return a step and its turn as one dictionary, which is empty if the host has no step.

    The step's ``changes`` are left out, because only the text of the plan needs them.
    """
    if host_step is None:
        return {}
    options = host_step.step.options
    return {
        **{name: value for name, value in encode(host_step.step).items() if name != "changes"},
        "options": _encode_with_type(options) if options is not None else {},
        "bootstrap_method": host_step.step.bootstrap_method,
        "simultaneous": host_step.simultaneous,
        "two_phase": host_step.two_phase,
        "first": host_step.turn_hosts[0],
        "hosts": list(host_step.turn_hosts),
        "enough": host_step.enough,
        "needs": list(host_step.required_hosts),
    }


def decode_host_step(data: t.Mapping[str, t.Any]) -> HostStep | None:
    """Return a host's step from the result of ``encode_host_step``."""
    if not data:
        return None
    return HostStep(
        dataclass_from_mapping(Step, data, options=_decode_by_type(data["options"]) if data["options"] else None),
        turn_hosts=tuple(data["hosts"]),
        required_hosts=tuple(data["needs"]),
        simultaneous=data["simultaneous"],
        two_phase=data["two_phase"],
        enough=data["enough"],
    )


def _encode_with_type(options: t.Any) -> dict[str, t.Any]:
    """Return a dataclass from ``step_options`` as plain data, with the name of its class in the key ``type``."""
    fields = encode(options)
    nested = {name: _encode_with_type(getattr(options, name)) for name in _FIELDS_WITH_SEVERAL_TYPES if name in fields}
    return {**fields, **nested, "type": type(options).__name__}


def _decode_by_type(data: t.Mapping[str, t.Any]) -> t.Any:
    """Reverse ``_encode_with_type``."""
    nested = {name: _decode_by_type(data[name]) for name in _FIELDS_WITH_SEVERAL_TYPES if name in data}
    return decode(_TYPES[data["type"]], data, **nested)
