# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the CA directories and revocations that a play outside the role ``etcd`` can know."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ansible.errors import AnsibleError

from ...module_utils._core.errors import InvalidInput
from ...module_utils._machine.files import list_directory, read_text, write_atomically
from .._ansible.compat import ansible_setting, evaluated_variables
from .._ansible.injected_facts import read_trusted_variables
from .._ansible.inventory_dir import HIDDEN, existing_path
from .._controller_state.ownership import list_siblings
from .._desired.parse import to_strings
from .._desired.serial_numbers import parse_serial_numbers
from .record import name_directory

TLS_DIR, REVOKED_CERTIFICATES = "etcd_tls_dir", "etcd_revoked_certificates"

_NOTE_PREFIX = "quorum-etcd-ca-"


class InventorySettings(t.NamedTuple):
    """The possible CA directories of all inventory hosts, and the serial numbers that any host revokes."""

    paths: frozenset[str]
    revoked: frozenset[str]


def note_used_directory(path: str) -> None:
    """Note for the run's later tasks that a task has used a CA directory.

    The note is in the run's temporary directory on the controller, because a host could replace a fact.
    """
    note_name = f"{_NOTE_PREFIX}{name_directory(path)}"
    write_atomically(os.path.join(ansible_setting("DEFAULT_LOCAL_TMP"), note_name), path, 0o600)


def list_used_directories() -> set[str]:
    """Return the paths that ``note_used_directory`` has received in this run."""
    temporary: str = ansible_setting("DEFAULT_LOCAL_TMP")
    names = [name for name in list_directory(temporary) if name.startswith(_NOTE_PREFIX)]
    return {read_text(os.path.join(temporary, name)) for name in names}


def read_inventory_settings(hostvars: t.Any) -> InventorySettings:
    """Read ``etcd_tls_dir`` and ``etcd_revoked_certificates`` of all hosts, and list the default directories.

    :raises QuorumError: a serial number is invalid, or a fact replaces a variable.
    """
    paths: set[str] = set()
    inventory_dirs: set[str] = set()
    revoked: frozenset[str] = frozenset()
    for host in hostvars:
        raw = read_trusted_variables(hostvars, host)
        inventory_dirs.add(str(raw.get("inventory_dir")))
        if raw.get(TLS_DIR):
            with contextlib.suppress(AnsibleError):  # the value may use defaults of the role etcd
                paths.add(str(evaluated_variables(hostvars, host)[TLS_DIR]))
        if raw.get(REVOKED_CERTIFICATES):
            revoked |= parse_revoked_certificates(evaluated_variables(hostvars, host)[REVOKED_CERTIFICATES])
    for inventory_dir in filter(os.path.isabs, inventory_dirs):
        paths.update(list_siblings(existing_path(os.path.join(inventory_dir, HIDDEN, "pki", "etcd"))))
    return InventorySettings(frozenset(paths), revoked)


def parse_revoked_certificates(value: t.Any) -> frozenset[str]:
    """Parse a value of ``etcd_revoked_certificates``.

    :raises InvalidInput: the value is not a list of serial numbers.
    """
    try:
        return parse_serial_numbers(to_strings(value))
    except ValueError as error:
        raise InvalidInput(f"{REVOKED_CERTIFICATES}: {error}.", remedy="List quoted serial numbers.") from None
