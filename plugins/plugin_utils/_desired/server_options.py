# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the options of the module ``server`` from the fields of a host's spec. This module does no I/O."""

from __future__ import annotations

import typing as t

from .field_marks import Option
from .spec_fields import fields_with
from .variables import CONNECT_OPTIONS, connect_options

Fields = t.Mapping[str, t.Any]

# These fields are passed on even if they are empty, because the module's defaults could belong to another server.
_IDENTIFYING_FIELDS = ("service", "config_dir", "data_dir")
_INSTANCE_FIELDS = fields_with(Option.SERVER_AND_RESTORE)
_UPDATE_FIELDS = fields_with(Option.SERVER)

SERVER_FIELDS = (
    *_IDENTIFYING_FIELDS,
    *_INSTANCE_FIELDS,
    *_UPDATE_FIELDS,
    "user",
    *(f"connect_{option}" for option in CONNECT_OPTIONS),
)
"""The fields that ``server_options`` reads."""


def instance_options(fields: Fields) -> dict[str, t.Any]:
    """Return the options that locate a server and connect to it, which the module ``restore`` also has."""
    options = {name: fields.get(name) for name in _INSTANCE_FIELDS}
    return {
        **{name: fields[name] for name in _IDENTIFYING_FIELDS if name in fields},
        **_without_unset({**options, **connect_options(fields), "owner": fields.get("user")}),
    }


def server_options(fields: Fields) -> dict[str, t.Any]:
    """Return the instance's options, and the timeouts, checks and permissions of an update."""
    return {**instance_options(fields), **_without_unset({name: fields.get(name) for name in _UPDATE_FIELDS})}


def _without_unset(options: Fields) -> dict[str, t.Any]:
    """Return the options that have a value, so that the module's defaults apply to the other options."""
    return {name: value for name, value in options.items() if value not in (None, "", [])}
