# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the role variables that keep a host's backup schedule. This module does no I/O.

The secrets stay on the hosts. The variables refer to ``vault_*`` variables instead, so that every run fails before it
reaches a host until the user has defined them.
"""

from __future__ import annotations

import re
import typing as t

from ...module_utils._core.backup_schedule import LOGIN_PASSWORD, LOGIN_USER, MASK, ObservedSchedule
from ...module_utils._core.duration import format_duration
from .template import Template

# The role variables whose values refer to the secrets that the user must supply.
VARIABLES_WITH_SECRETS = ("etcd_auth_password", "etcd_backup_restic")

_DEFAULTS = {
    "etcd_backup_keep": "7d",
    "etcd_backup_log_every": "1m",
    "etcd_backup_dir": "/var/backups/etcd",
    "etcd_backup_metrics_dir": "/var/lib/prometheus/node-exporter",
    "etcd_backup_restic": {},
}
_INTERVAL_IF_UNKNOWN = "1h"
_VARIABLE_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")


def schedule_variables(schedule: ObservedSchedule | None, group: str) -> dict[str, object]:
    """Return the variables that differ from their defaults in a host's schedule.

    :param group: the cluster's inventory group, which keeps the secrets of several clusters apart.
    """
    if schedule is None:
        return {}
    secrets = {name: Template(f"{{{{ {variable} }}}}") for name, variable in name_secrets(schedule, group).items()}
    environment = {name: secrets.get(name, value) for name, value in _valid_variables(schedule).items()}
    user, password = environment.pop(LOGIN_USER, ""), environment.pop(LOGIN_PASSWORD, "")
    variables = {
        **({"etcd_auth_user": user} if user not in ("", "root") else {}),
        **({"etcd_auth_password": password} if password else {}),
        **_settings(schedule),
        "etcd_backup_restic": environment,
    }
    return {name: value for name, value in variables.items() if value != _DEFAULTS.get(name)}


def name_secrets(schedule: ObservedSchedule, group: str) -> dict[str, str]:
    """Return the Ansible variable that the user must define for each secret in ``backup.env``, by the secret's name.

    The fixed prefix keeps a host from naming another of the user's secrets, which a run would then send to that host.
    """
    prefix = f"vault_{re.sub('[^A-Za-z0-9_]', '_', group)}"
    return {
        name: f"{prefix}_auth_password" if name == LOGIN_PASSWORD else f"{prefix}_backup_{name.lower()}"
        for name, value in _valid_variables(schedule).items()
        if MASK in value
    }


def _valid_variables(schedule: ObservedSchedule) -> dict[str, str]:
    """Return the schedule's variables without invalid names, because the names become part of YAML and Jinja."""
    return {name: value for name, value in schedule.variables.items() if _VARIABLE_NAME.fullmatch(name)}


def _settings(schedule: ObservedSchedule) -> dict[str, object]:
    """Return the variables for ``backup.json``. If that file is damaged, a schedule with defaults keeps the secrets."""
    if not (schedule.every and schedule.keep):
        return {"etcd_backup_every": _INTERVAL_IF_UNKNOWN}
    intervals = {
        "etcd_backup_every": format_duration(schedule.every),
        "etcd_backup_log_every": format_duration(schedule.log_every) if schedule.log_every else 0,
    }
    return {
        **({} if schedule.default else intervals),
        "etcd_backup_keep": format_duration(schedule.keep),
        "etcd_backup_dir": schedule.directory,
        "etcd_backup_metrics_dir": schedule.metrics_dir,
    }


def describe_unknown_settings(schedules: t.Mapping[str, ObservedSchedule]) -> t.Iterator[str]:
    """Yield a comment for the inventory if the settings of any of these schedules, given by host, could not be read."""
    hosts = [host for host, schedule in schedules.items() if not (schedule.every and schedule.keep)]
    if hosts:
        yield f"backup.json is missing or damaged on {', '.join(hosts)}. Check the etcd_backup_* variables there."
