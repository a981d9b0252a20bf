# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate paths that both a module and a systemd unit use. This module does no I/O.

Ansible expands ``~`` and environment variables in a module's path, whereas a unit takes the same path literally.
"""

from __future__ import annotations

import re
import typing as t

from ...module_utils._core.model import ValidationError

_VARIABLE = re.compile(r"\$(\w+|\{[^}]*\})", re.ASCII)  # as in os.path.expandvars


def check_literal_path(subject: str, path: str) -> t.Iterator[ValidationError]:
    """Yield an error if a path may name one file for a module, and another file for a unit."""
    variable = _VARIABLE.search(path)
    if not path.startswith("/"):
        yield ValidationError(subject, f"{path!r} is not an absolute path.", "Begin it with /.")
    elif variable:
        problem = f"{path!r} contains {variable[0]}, which Ansible expands, but a service does not."
        yield ValidationError(subject, problem, "Use a path without environment variables.")


def dnsmasq_errors(variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return the error messages for the paths of the role ``dnsmasq``."""
    if variables["dnsmasq_state"] == "absent":
        return []
    names = ["dnsmasq_config", *(["dnsmasq_hosts_file"] if variables["dnsmasq_addresses"] == "hosts-file" else [])]
    paths = {name: str(variables[name]) for name in names}
    return [
        *(str(error) for name, path in paths.items() for error in check_literal_path(name, path)),
        *(f"{name} has a control character." for name, path in paths.items() if re.search(r"[\x00-\x1f]", path)),
    ]
