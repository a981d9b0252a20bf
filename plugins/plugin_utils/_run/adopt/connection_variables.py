# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the variables with which later runs reach an adopted host and its server, without copying any secret."""

from __future__ import annotations

import json
import os
import re
import typing as t

from ..._ansible.compat import (
    ansible_setting,
    command_line_option,
    evaluated_variables,
    inventory_variables,
    is_vaulted,
    raw_variables,
)
from ..._ansible.task_variables import find_templates, variables_used_by
from ..._ansible.vault_files import VaultFile
from ..._desired.parse import to_text
from ..._desired.variables import CONNECT_OPTIONS

_SECRET_NAME_PATTERN = re.compile(
    "pass|secret|token|private_key$"
)  # ansible_ssh_private_key_file is only a path, not a secret
# A lookup or the filter unvault can return a secret from any source. Paths commonly come from the lookup env.
_SECRET_SOURCE_PATTERN = re.compile(r"""\bunvault\b|\b(lookup|query|q)\s*\((?!\s*["'](ansible\.builtin\.)?env["'])""")
# The new inventory is useless without the address, and etcd's URLs usually show the address anyway.
_ADDRESS_VARIABLES = ("ansible_host", "ansible_port")
# Command-line options that later runs may omit, each with the equivalent inventory variable and Ansible setting.
_OPTIONS = {
    "become": ("ansible_become", "DEFAULT_BECOME"),
    "remote_user": ("ansible_user", "DEFAULT_REMOTE_USER"),
    "private_key_file": ("ansible_ssh_private_key_file", "DEFAULT_PRIVATE_KEY_FILE"),
}


def connection_variables(
    hostvars: t.Any, host: str, vault_files: t.Sequence[VaultFile]
) -> tuple[dict[str, object], tuple[str, ...]]:
    """Return a host's connection variables, and the names of the secret variables that were left out.

    The returned values are templated.
    """
    raw = raw_variables(hostvars, host)
    connection: dict[str, object] = {}
    for option, (name, setting) in _OPTIONS.items():
        value, configured = command_line_option(option), ansible_setting(setting)
        is_file = name.endswith("_file")
        if value and value != (os.path.realpath(configured) if is_file and configured else configured):
            connection[name] = value
    names = [name for name in inventory_variables(hostvars, host) if name.startswith("ansible_")]
    secrets = [name for name in names if _may_be_secret(name, raw, vault_files)]
    values = {name: evaluated_variables(hostvars, host)[name] for name in names if name not in secrets}
    connection.update(json.loads(json.dumps(values, default=str)))  # removes ansible-core's data tags
    return connection, tuple(secrets)


def _may_be_secret(name: str, raw: t.Mapping[str, t.Any], vault_files: t.Sequence[VaultFile]) -> bool:
    """Return whether a variable's value may contain a secret, directly or through its templates.

    :param raw: all variables of the host before templating.
    """
    owners = {"all", raw["inventory_hostname"], *raw["group_names"]}
    if name not in _ADDRESS_VARIABLES and any(name in file.names for file in vault_files if file.owner in owners):
        return True
    used = list(variables_used_by([name], raw))
    templates = " ".join(template for variable in used for template in find_templates(raw[variable]))
    # Through hostvars, a template can read the files of any host.
    words = set(re.findall(r"\w+", " ".join(re.findall(r"\{[{%].*?[}%]\}", templates, re.DOTALL))))
    return (
        any(is_vaulted(raw[variable]) for variable in used)
        or any(not words.isdisjoint(file.names) for file in vault_files)
        or any(_SECRET_NAME_PATTERN.search(word.lower()) for word in (name, *words))
        or bool(_SECRET_SOURCE_PATTERN.search(templates))
    )


def connect_file_variables(hostvars: t.Any, host: str) -> dict[str, str]:
    """Return the ``etcd_connect_*`` variables that are set for a host, because later runs also need them."""
    names = [f"etcd_connect_{option}" for option in CONNECT_OPTIONS if f"etcd_connect_{option}" in hostvars[host]]
    return {name: path for name in names for path in [to_text(evaluated_variables(hostvars, host)[name])] if path}
