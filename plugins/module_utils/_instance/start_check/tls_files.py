# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the certificates and keys that etcd loads when it starts."""

from __future__ import annotations

import os
import typing as t

from ..._core.settings.unit import in_container
from ..instance import Instance, host_path_mapper
from .next_start import NextStart, StartObstacle

_PEER_FILE_SETTINGS = ("ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE", "ETCD_PEER_TRUSTED_CA_FILE")


def find_tls_file_obstacles(instance: Instance, start: NextStart) -> t.Iterator[StartObstacle]:
    """Yield an obstacle for each missing file of the peer connections."""
    if start.is_dry_run or start.after_reboot or in_container(start.unit):
        return
    for name in filter(start.environment.get, _PEER_FILE_SETTINGS):
        path = host_path_mapper(instance, start.unit)(start.environment[name])
        try:
            os.stat(path)
        except FileNotFoundError:
            yield StartObstacle(f"{path} does not exist", f"Restore {path}.")
        except OSError:
            continue
