# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the ``group_vars`` and ``host_vars`` that Ansible does not read, and what they would change.

Ansible reads these directories next to the inventory and next to the playbook that contains the play, but not next to a
playbook that imports that playbook.
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
import typing as t

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ...module_utils._machine.files import read_text
from .._desired.parse import convert_field, variables_of_fields
from .argument_specs import list_role_variables, read_role_defaults
from .compat import is_extra_variable, is_vaulted, list_groups_by_precedence, load_trusted_file, raw_variables
from .task_variables import TaskVariables

_GROUP_VARS, _HOST_VARS = "group_vars", "host_vars"
_VERSION = "etcd_version"
# Matches a file that has variables of this collection, or that is encrypted and may have such variables.
_VARIABLES = re.compile(r"\b(etcd|dnsmasq)_\w|\A\$ANSIBLE_VAULT")
_FIELDS = {variable: field for field, variable in variables_of_fields({}).items()}


class UnreadEntry(t.NamedTuple):
    """A file or directory in ``group_vars`` or ``host_vars`` that Ansible does not read.

    :ivar owner: the group or the host that the variables are for.
    :ivar is_relevant: whether the entry seems to be meant for this collection, and not only for other plays.
    :ivar is_trusted: whether the files may be loaded. Their templates can run commands.
    """

    path: str
    folder: str
    owner: str
    files: tuple[str, ...]
    is_relevant: bool
    is_trusted: bool


def find_unread_entries(
    hosts: t.Collection[str], variables: t.Mapping[str, t.Any], started: t.Any, loader: DataLoader
) -> t.Iterator[UnreadEntry]:
    """Yield the unread entries for ``hosts`` and their groups next to the playbooks on the command line.

    :param started: the paths of these playbooks. Anything but a list or a tuple counts as no playbook.
    """
    sources = [source for source in variables.get("ansible_inventory_sources") or () if os.path.exists(source)]
    beside_sources = [path if os.path.isdir(path) else os.path.dirname(path) for path in sources]
    searched = {os.path.realpath(directory) for directory in (variables["playbook_dir"], *beside_sources)}
    playbooks = started if isinstance(started, (list, tuple)) else ()
    groups = [name for name, members in variables["groups"].items() if set(members) & set(hosts)]
    owners = [*((_GROUP_VARS, group) for group in groups), *((_HOST_VARS, host) for host in hosts)]
    # A playbook of a collection is named without a path, so it counts as being in the working directory.
    for place in sorted(set(map(_find_directory, playbooks)) - searched):
        for folder, owner in owners:
            parent = os.path.join(place, folder)
            found = loader.find_vars_files(parent, owner)
            read = _list_read_files(searched, folder, owner, loader) if found else set()
            files = tuple(file for file in found if os.path.realpath(file) not in read)
            if files:
                path = os.path.join(parent, os.path.relpath(files[0], parent).partition(os.sep)[0])
                is_relevant = owner.startswith("etcd") or any(_VARIABLES.search(read_text(file)) for file in files)
                yield UnreadEntry(path, folder, owner, files, is_relevant, _is_trusted(place, playbooks))


def _is_trusted(directory: str, playbooks: t.Iterable[str]) -> bool:
    """Return whether the user runs a playbook from a directory, or Ansible would accept an ``ansible.cfg`` there."""
    has_playbook = any(os.path.isfile(path) and _find_directory(path) == directory for path in playbooks)
    return has_playbook or not os.stat(directory).st_mode & stat.S_IWOTH


def _find_directory(playbook: str) -> str:
    return os.path.realpath(os.path.dirname(os.path.abspath(playbook)))


def _list_read_files(directories: t.Iterable[str], folder: str, owner: str, loader: DataLoader) -> set[str]:
    """Return the real paths of the files that Ansible reads for a group or a host, perhaps through a link."""
    return {
        os.path.realpath(file)
        for directory in directories
        for file in loader.find_vars_files(os.path.join(directory, folder), owner)
    }


def find_differing_variables(
    entries: t.Sequence[UnreadEntry], in_use: TaskVariables, spec: t.Mapping[str, t.Any], loader: DataLoader
) -> dict[str, str]:
    """Return the role's variables for which the entries have another value than a host uses, each with its file.

    :param in_use: the variables of the host.
    :param spec: the host's spec, which has the values that the run has chosen for empty variables.
    """
    host, hostvars = str(in_use.raw["inventory_hostname"]), in_use.raw["hostvars"]
    owners = [*((_GROUP_VARS, group) for group in list_groups_by_precedence(hostvars, host)), (_HOST_VARS, host)]
    own_entries = [entry for owner in owners for entry in entries if (entry.folder, entry.owner) == owner]
    values, files = {}, {}
    for file in (file for entry in own_entries if entry.is_trusted for file in entry.files):
        for name, value in _load_variables(file, loader).items():
            if not is_extra_variable(loader, name):
                values[name], files[name] = value, file
    # Other variables may be derived from the version.
    with_version = in_use.with_overrides({_VERSION: spec["version"]})
    with_files = with_version.with_overrides(values)

    def differs(name: str) -> bool:
        try:
            return not _is_same(name, with_files[name], (in_use if name == _VERSION else with_version).get(name), spec)
        except KeyError:  # the value is ``omit``
            return False
        except AnsibleError:
            return name not in raw_variables(hostvars, host) and _has_default_value(name, in_use)

    return {name: files[name] for name in sorted(list_role_variables("etcd") & values.keys()) if differs(name)}


def _load_variables(path: str, loader: DataLoader) -> t.Mapping[str, t.Any]:
    """Return the variables in a file, or no variables if the file is invalid or cannot be decrypted."""
    with contextlib.suppress(AnsibleError, OSError):
        content = load_trusted_file(loader, path)
        if isinstance(content, dict):
            return content
    return {}


def _has_default_value(name: str, variables: TaskVariables) -> bool:
    """Return whether a variable is the role's default. Only this shows that a play does not set the variable."""
    value = variables.raw.get(name)
    return not is_vaulted(value) and bool(value == read_role_defaults("etcd").get(name))


def _is_same(name: str, unread: t.Any, in_use: t.Any, spec: t.Mapping[str, t.Any]) -> bool:
    """Return whether two values of a variable mean the same to the role, such as ``2379`` and ``"2379"``."""
    field = _FIELDS.get(name)
    if field is None:
        return _normalize(unread) == _normalize(in_use)
    unread, in_use = (_normalize(convert_field(field, value)) for value in (unread, in_use))
    return bool(unread == in_use or (not in_use and unread == _normalize(spec.get(field))))


def _normalize(value: t.Any) -> object:
    """Convert all scalars in a value to strings, and all kinds of empty values to an empty string."""
    if isinstance(value, dict):
        return {str(key): _normalize(item) for key, item in value.items()} or ""
    if isinstance(value, (list, tuple)):
        return [_normalize(item) for item in value] or ""
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else str(value)
