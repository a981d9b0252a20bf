# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the variables that fully encrypted files define.

Ansible decrypts such a file when it loads the file, and keeps no record of which values were encrypted.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import typing as t

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ...module_utils._machine.files import read_text
from .compat import command_line_option, get_vault, is_vault_data

_VARIABLE_DIRECTORIES = ("group_vars", "host_vars")
# A key at any depth of YAML, JSON or INI. Finding too many names is harmless.
_KEY = re.compile(r"""\b([A-Za-z_]\w*)["']?\s*[:=]""")
_EXTENSION = re.compile(r"\.(ya?ml|json)\Z")


@dataclasses.dataclass(frozen=True)
class VaultFile:
    """The ``names`` of the variables in an encrypted file.

    ``owner`` is the host or group to which the file applies, and is ``all`` for inventories and extra variables.
    """

    owner: str
    names: frozenset[str]


def find_vault_files(loader: DataLoader, variables: t.Mapping[str, t.Any]) -> list[VaultFile]:
    """Read the encrypted files among the run's inventories, ``group_vars``, ``host_vars`` and extra variables."""
    vault, found = get_vault(loader), []
    if vault is None:
        return []
    for owner, path in _list_variable_files(variables):
        content = read_text(path)
        if content.isascii() and is_vault_data(content):
            with contextlib.suppress(AnsibleError):  # without the password, the run has not loaded the file either
                text = vault.decrypt(content).decode(errors="replace")
                found.append(VaultFile(owner, frozenset(_KEY.findall(text))))
    return found


def _list_variable_files(variables: t.Mapping[str, t.Any]) -> t.Iterator[tuple[str, str]]:
    """Yield the owner and the path of each file from which the run may have loaded variables."""
    sources = [str(source) for source in variables.get("ansible_inventory_sources") or ()]
    extra_files = [option[1:] for option in command_line_option("extra_vars") or () if option.startswith("@")]
    for source in (*sources, *map(os.path.expanduser, extra_files)):
        yield from (("all", path) for path in _list_files(source))
    bases = {source if os.path.isdir(source) else os.path.dirname(source) for source in sources}
    for base in (*bases, str(variables.get("playbook_dir", ""))):
        for directory in (os.path.join(base, name) for name in _VARIABLE_DIRECTORIES):
            for path in _list_files(directory):
                yield _EXTENSION.sub("", os.path.relpath(path, directory).partition(os.sep)[0]), path


def _list_files(path: str) -> t.Iterator[str]:
    """Yield a file, or the files below a directory, except for hidden entries and nested variable directories."""
    if os.path.isfile(path):
        yield path
    for parent, directories, names in os.walk(path, followlinks=True):
        directories[:] = [name for name in directories if name[0] != "." and name not in _VARIABLE_DIRECTORIES]
        yield from (os.path.join(parent, name) for name in names if name[0] != ".")
