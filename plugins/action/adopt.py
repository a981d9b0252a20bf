# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes an inventory that describes the running clusters of the play's hosts."""

from __future__ import annotations

import contextlib
import difflib
import json
import os
import re
import shlex
import typing as t

from ansible.errors import AnsibleError

from ..module_utils._core.model import ObservedHost, decode
from ..module_utils._core.text import variable_option
from ..module_utils._machine.files import read_text
from ..module_utils._module_support.argspec import diff_entry
from ..plugin_utils._adoption.clusters import find_clusters, why_left_out
from ..plugin_utils._adoption.inventory import (
    GROUP,
    ClusterGroup,
    ObservedServer,
    describe,
    has_same_content,
    inventory_text,
    named_after_members,
)
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import (
    ansible_setting,
    command_line_option,
    inventory_variables,
    is_vaulted,
    raw_variables,
)
from ..plugin_utils._ansible.hosts import OBSERVED
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import find_templates, variables_behind
from ..plugin_utils._ansible.vault_files import VaultFile, find_vault_files
from ..plugin_utils._desired.parse import to_text
from ..plugin_utils._desired.variables import CONNECT_OPTIONS
from ..plugin_utils._planner.refusals import Refusals

DEFAULT_FILE_NAME = "inventory.yml"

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


class ActionModule(Action):
    """An action that runs once for all hosts, on the controller."""

    _requires_connection = False
    BYPASS_HOST_LOOP = True

    def act(self, arguments: Result, variables: Result) -> Result:
        """Group the observed servers into clusters, write their inventory file, and print a summary.

        The file is the option ``path``, or ``inventory.yml`` next to the current inventory. If the inventory is a host
        list, the default file is in the working directory, and hosts that are all given by IP address are renamed after
        their members if possible. An existing file with equivalent content is left unchanged.

        Check mode writes nothing. Without ``--diff``, it prints a new inventory instead of the summary. The result has
        the file's ``path``, its content in ``inventory``, and a ``diff``.

        :raises PlanRefused: the servers cannot be described, or the file has different content or cannot be written.
        """
        directory = str(variables.get("inventory_dir"))
        is_list = not os.path.isabs(directory)  # for a host list, inventory_dir is the string "None"
        directory = os.getcwd() if is_list else directory
        path = os.path.abspath(os.path.expanduser(arguments["path"] or os.path.join(directory, DEFAULT_FILE_NAME)))
        refusals = Refusals(headline="Nothing was written")
        servers, absent = self._servers(variables, os.path.dirname(path))
        clusters = find_clusters(servers, absent, refusals)
        if is_list:
            clusters = named_after_members(clusters)
        groups = describe(clusters, variables["groups"], user=arguments["user"])
        text = inventory_text(groups)
        changed = self._write(path, text, refusals)
        left_out = {server.host: why_left_out(server) for server in servers}
        outcome = "unchanged" if not changed else "would be written" if self._task.check_mode else "written"
        message = _summary(groups, clusters, _shortest_path(path), left_out, outcome=outcome)
        show(text if self._task.check_mode and changed and not self._task.diff else message)
        before = "" if changed else text
        diff = diff_entry(path, before, text)
        return {"changed": changed, "msg": message, "path": path, "inventory": text, "diff": diff}

    def _servers(self, variables: t.Mapping[str, t.Any], directory: str) -> tuple[list[ObservedServer], dict[str, str]]:
        """Return the observed servers of the play, and for each unobserved host the reason why it is absent.

        Each server includes its host's connection variables and ``etcd_connect_*`` variables.

        :param directory: the directory of the new inventory. Each server also includes the variables that
            ``group_vars`` in this directory sets, because they override the group variables in the inventory file.
        """
        servers = []
        absent = {}
        overridden = self._variables_of_files(directory)
        vault_files = find_vault_files(self._loader, variables)
        for host in map(str, variables["ansible_play_hosts_all"]):
            result = raw_variables(variables["hostvars"], host).get(OBSERVED) or {}
            if result.get("server"):
                observed = decode(ObservedHost, result["server"])
                connection, secrets = _connection_variables(variables["hostvars"], host, vault_files)
                services = tuple(result["services"])
                credentials = _connect_file_variables(variables["hostvars"], host)
                servers.append(
                    ObservedServer(host, observed, services, connection, secrets, overridden, credentials=credentials)
                )
            else:
                absent[host] = "is unreachable" if result.get("unreachable") else "could not be observed"
        return servers, absent

    def _variables_of_files(self, directory: str) -> dict[str, t.Any]:
        """Return the variables that ``group_vars`` in ``directory`` sets for ``all`` and the etcd group.

        Files that cannot be loaded, such as encrypted files without a vault password, are skipped.
        """
        variables: dict[str, t.Any] = {}
        for group in ("all", GROUP):
            for file in self._loader.find_vars_files(os.path.join(directory, "group_vars"), group):
                with contextlib.suppress(AnsibleError):  # the file is encrypted, and the run has no vault password
                    content = self._loader.load_from_file(file)
                    variables.update(content if isinstance(content, dict) else {})
        return variables

    def _write(self, path: str, text: str, refusals: Refusals) -> bool:
        """Write the inventory unless an equivalent file exists, and return whether that is a change.

        A file is equivalent if it differs only in comments and layout. An empty file counts as missing. Nothing is
        written in check mode. With ``--diff``, the differences from an existing file are printed.

        :raises PlanRefused: the file exists with different content, or cannot be written.
        """
        present = read_text(path)
        if not present:  # the file is missing, or a killed run left it empty
            if not self._task.check_mode:
                try:
                    with open(path, "w", encoding="utf-8") as file:
                        file.write(text)
                except OSError as error:
                    refusals.refuse("inventory-not-writable", path, problem=error.strerror)
            return True
        if present == text or has_same_content(present, text):
            return False
        shown = _shortest_path(path)
        if self._task.diff:
            lines = difflib.unified_diff(present.splitlines(), text.splitlines(), shown, "running servers", lineterm="")
            show("\n".join(lines))
        other = variable_option("etcd_inventory_file", os.path.join(os.path.dirname(shown), "adopted.yml"))
        refusals.refuse("inventory-differs", path, shown=shown, other=other)
        return False


def _shortest_path(path: str) -> str:
    """Return the relative form of an absolute path if that is shorter, otherwise the path itself."""
    return min(os.path.relpath(path), path, key=len)


def _connection_variables(
    hostvars: t.Any, host: str, vault_files: t.Sequence[VaultFile]
) -> tuple[dict[str, object], tuple[str, ...]]:
    """Return a host's connection variables, and the names of the secret variables that were left out.

    The variables are the host's ``ansible_*`` inventory variables, and the equivalents of command-line options such as
    ``--become`` that differ from Ansible's configuration. An inventory variable overrides an option. The returned
    values are templated.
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
    values = {name: hostvars[host][name] for name in names if name not in secrets}
    connection.update(json.loads(json.dumps(values, default=str)))  # removes ansible-core's data tags
    return connection, tuple(secrets)


def _may_be_secret(name: str, raw: t.Mapping[str, t.Any], vault_files: t.Sequence[VaultFile]) -> bool:
    """Return whether a variable's value may contain a secret, directly or through its templates.

    :param raw: all variables of the host before templating.
    """
    owners = {"all", raw["inventory_hostname"], *raw["group_names"]}
    if name not in _ADDRESS_VARIABLES and any(name in file.names for file in vault_files if file.owner in owners):
        return True
    used = list(variables_behind([name], raw))
    templates = " ".join(template for variable in used for template in find_templates(raw[variable]))
    # Through hostvars, a template can read the files of any host.
    words = set(re.findall(r"\w+", " ".join(re.findall(r"\{[{%].*?[}%]\}", templates, re.DOTALL))))
    return (
        any(is_vaulted(raw[variable]) for variable in used)
        or any(not words.isdisjoint(file.names) for file in vault_files)
        or any(_SECRET_NAME_PATTERN.search(word.lower()) for word in (name, *words))
        or bool(_SECRET_SOURCE_PATTERN.search(templates))
    )


def _connect_file_variables(hostvars: t.Any, host: str) -> dict[str, str]:
    """Return the ``etcd_connect_*`` variables that are set for a host, because later runs also need them."""
    names = [f"etcd_connect_{option}" for option in CONNECT_OPTIONS if f"etcd_connect_{option}" in hostvars[host]]
    return {name: path for name in names for path in [to_text(hostvars[host][name])] if path}


def _undescribed_services(clusters: t.Iterable[t.Iterable[ObservedServer]]) -> list[str]:
    """Return the sorted names of the etcd services on the hosts that the inventory does not describe.

    Several inventory hosts may be the same machine, so a service that any host describes is not returned.
    """
    servers = [server for hosts in clusters for server in hosts]
    described = {server.observed.service.name for server in servers}
    return sorted({other for server in servers for other in server.others} - described)


def _summary(
    groups: t.Sequence[ClusterGroup],
    clusters: t.Iterable[t.Iterable[ObservedServer]],
    path: str,
    left_out: t.Mapping[str, str],
    *,
    outcome: str,
) -> str:
    """Return the report for the user: the file, its clusters, the servers left out, and the next command.

    :param left_out: for each host, why it was left out. A host with an empty reason is not mentioned.
    :param outcome: what happened to the file, such as "written".
    """
    lines = [f"{path}: {outcome}"]
    lines += [f"  {group.name}: {', '.join(group.hosts)}" for group in groups]
    lines += [
        f"  not in this file: the hosts' servers {other} (-e etcd_service={other} -e etcd_inventory_file=FILE)"
        for other in _undescribed_services(clusters)
    ]
    lines += [f"  left out: {host}, which {reason}" for host, reason in left_out.items() if reason]
    return "\n".join([*lines, f"  next: ansible-playbook -i {shlex.quote(path)} quorum.etcd.site --check"])
