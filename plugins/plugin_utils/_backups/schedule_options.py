# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the options of a task that calls ``backup_schedule`` directly, and build the schedule from them."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._backup.module_binaries import etcdctl_variables
from ...module_utils._client.transport import Connection
from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import ValidationError
from .._desired import backup
from .._desired.validation.validate_host import check_control_characters, check_directory, check_service

_FILES = ("ca_path", "client_cert", "client_key")


def require_valid_options(options: t.Mapping[str, t.Any]) -> None:
    """Raise ``InvalidInput`` if an option is invalid or missing."""
    text = " ".join(map(str, validate_options(options))) or describe_missing_options(options)
    if text:
        raise InvalidInput(text)


def build_schedule(options: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Build the input of ``backup.render_schedule_files`` from the module's validated options.

    ``server`` describes an unmanaged server, and is empty without ``data_dir``.
    """
    schedule_options = {name: options[name] for name in ("cluster", "every", "log_every", "keep")}
    server = {}
    if options["data_dir"]:
        connection = Connection(**{name: options[name] for name in _FILES})
        directories = {name: options[name] for name in ("data_dir", "wal_dir", "programs")}
        server = {**directories, "connection": etcdctl_variables(options["endpoint"], connection)}
    return {
        **schedule_options,
        "directory": options["path"],
        "metrics": options["metrics_dir"],
        "environment": backup.timer_environment(options["restic"], options["user"], options["password"]),
        "server": server,
    }


def validate_options(options: t.Mapping[str, t.Any]) -> t.Iterator[ValidationError]:
    """Yield a validation error for each invalid option value. The values are written into systemd units."""
    for problem in backup.check_schedule(*(options[name] for name in ("every", "log_every", "keep", "path"))):
        yield dataclasses.replace(problem, subject="path") if problem.subject == "dir" else problem
    yield from backup.check_repository([name for name, value in options["restic"].items() if value])
    yield from check_service("service", options["service"])
    yield from check_directory("config_dir", options["config_dir"])
    yield from check_control_characters("cluster", options["cluster"])
    for name in ("metrics_dir", "data_dir", "wal_dir", "programs", *_FILES):
        if options[name] and not options[name].startswith("/"):
            yield ValidationError(name, f"{options[name]!r} is not an absolute path.", "Begin it with /.")


def describe_missing_options(options: t.Mapping[str, t.Any]) -> str:
    """Return an error message that names the missing options for an unmanaged server, or an empty string."""
    needed = ("data_dir", "programs", "endpoint")
    missing = [name for name in needed if not options[name]]
    if not missing or not any(options[name] for name in (*needed, "wal_dir", *_FILES)):
        return ""
    return f"{', '.join(missing)}: required for a server that the role has not set up."
