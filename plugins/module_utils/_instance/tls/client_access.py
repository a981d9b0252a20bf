# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe which client certificates a server rejects."""

from __future__ import annotations

import os
import stat
import time
import typing as t

from ..._core.formats.certificate import list_revoked_serial_numbers
from ..._core.formats.log_messages import list_rejected_addresses
from ..._core.model import ObservedProcess, ObservedRevocationList
from ..._core.settings.certificate_names import REVOCATION_LIST, TLS, is_ca_file, is_managed
from ..._machine.files import list_directory
from ..._machine.pinned_paths import open_pinned

if t.TYPE_CHECKING:
    from ..._deployment.service import Service

_RECENT_START_SECONDS = 1800  # longer than a rolling restart
_LOG_LINES = 5000


def observe_revocation_list(config_dir: str) -> ObservedRevocationList | None:
    """Return the collection's revocation list of an instance, or ``None`` if there is no such file."""
    return _read_revocation_list(os.path.join(config_dir, TLS, REVOCATION_LIST))


def observe_loaded_revocations(service: str, root: str = "/") -> tuple[str, ...] | None:
    """Return the serial numbers that systemd has given to a proxy at its start, or ``None`` if they are unknown."""
    credentials = os.path.join(root, "run/credentials", f"{service}.service")
    if not list_directory(credentials):
        return None
    loaded = _read_revocation_list(os.path.join(credentials, "client-crl-file"))
    return loaded.serial_numbers if loaded else ()


def _read_revocation_list(path: str) -> ObservedRevocationList | None:
    try:
        with open(path, "rb", opener=open_pinned) as file:
            numbers, mode = list_revoked_serial_numbers(file.read()), os.fstat(file.fileno()).st_mode
    except (FileNotFoundError, NotADirectoryError):
        return None
    except (OSError, ValueError):
        return ObservedRevocationList(is_usable=False)
    return ObservedRevocationList(tuple(f"{number:X}" for number in sorted(numbers)), bool(mode & stat.S_IROTH))


def list_rejected_clients(service: Service, process: ObservedProcess, config_dir: str) -> tuple[str, ...]:
    """Return the addresses whose certificates a server has rejected, if it has just started with other CAs.

    The previous CA file stays until certificates are next installed. Other runs do not spend time on the log.
    """
    if not is_managed(process.environment, config_dir) or time.time() - process.started > _RECENT_START_SECONDS:
        return ()
    ca_files = [name for name in list_directory(os.path.join(config_dir, TLS)) if is_ca_file(name)]
    if sum(name.startswith("ca-") for name in ca_files) < 2:
        return ()
    return list_rejected_addresses(service.log(since=process.started, lines=_LOG_LINES))
