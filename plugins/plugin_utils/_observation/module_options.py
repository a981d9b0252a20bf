# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the options with which the module ``server_info`` observes a host."""

from __future__ import annotations

import typing as t

from ...module_utils._core.backup_schedule import compute_digests, describe_schedule
from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.settings.data_directories import DataDirectories
from ...module_utils._core.settings.server_settings import SIDES
from .._desired.backup import render_schedule_files, timer_environment, timer_options, wants_default_schedule
from .._desired.field_marks import Needed, Option
from .._desired.restore_setting import asks_for_survivors, moment_to_observe
from .._desired.spec_fields import fields_with
from .._desired.variables import connect_options

# The spec fields that are passed to the module under the same name, and all fields that its options depend on.
_PASSED_FIELDS = fields_with(Option.SERVER_INFO)
OBSERVATION_FIELDS = fields_with(Option.SERVER_INFO, Needed.OBSERVATION)
_TLS_FILES = tuple(name for side in SIDES for name in (*side.server_pair, *side.client_pair, side.trusted_ca))


def server_info_options(spec: t.Mapping[str, t.Any], *, installs_client: bool) -> dict[str, t.Any]:
    """Build the options for the module ``server_info`` from a host's spec, without ``None`` and empty strings."""
    settings, client = spec.get("settings") or {}, spec.get("python_client")
    contained = spec.get("deployment") in CONTAINER_ENGINES
    options = {
        **{name: spec.get(name) for name in _PASSED_FIELDS},
        **connect_options(spec),
        "wal_dir": settings.get("wal-dir") or DataDirectories.of(str(spec.get("data_dir"))).log,
        "owner": spec.get("user"),
        "user": spec.get("auth_user"),
        "tls_files": {name: settings.get(name) or "" for name in _TLS_FILES},
        "release_path": None if contained else spec.get("release"),
        "package": "etcd-server" if spec.get("install") == "package" and not contained else None,
        "last_entry": bool(spec.get("failover_to")) or asks_for_survivors(str(spec.get("restore"))),
        "stored_members": True if spec.get("failover_to") or spec.get("restore") else None,
        "moment": moment_to_observe(str(spec.get("restore", ""))),
        "ports": [spec["client_port"], spec["peer_port"]] if spec.get("firewall") else [],
        "verify_ports": spec.get("verify_ports"),
        # The distribution's package has no pinned versions to compare.
        "python_requirements": (spec["python_requirements"] if client == "venv" else [])
        if installs_client and client
        else None,
    }
    return {name: value for name, value in options.items() if value not in (None, "")}


def with_secrets(
    options: t.Mapping[str, t.Any], known: t.Mapping[str, t.Any], restic: t.Mapping[str, t.Any]
) -> dict[str, t.Any]:
    """Return a copy of the module's options with only the passwords that are needed, and the schedule's digests.

    :param known: the fields of the spec that are evaluated before the observation.
    """
    options = dict(options)
    login = {name: options.pop(name, None) for name in ("password", "new_password")}
    options.update({name: secret for name, secret in login.items() if secret and known.get("auth_user")})
    if known.get("backup_every") or wants_default_schedule(known):
        password = login["new_password"] or login["password"]
        environment = timer_environment(restic, known.get("auth_user"), password)
        files = render_schedule_files({**timer_options(known), "environment": environment})
        options.update(schedule_digests=compute_digests(files), schedule_keep_seconds=describe_schedule(files).keep)
    return options
