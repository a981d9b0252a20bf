# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pin the checksums of the releases that ``tests/lab/build-release`` has built, for every host.

The lab's mirror uses plain HTTP, and its builds differ from the official archives. Use the plugin with
ANSIBLE_VARS_PLUGINS=tests/lab/vars_plugins.
"""

from __future__ import annotations

import functools
import re
import typing as t
from pathlib import Path

from ansible.inventory.helpers import get_group_vars
from ansible.inventory.host import Host
from ansible.plugins.vars import BaseVarsPlugin

MIRROR = Path(__file__).resolve().parents[3] / ".cache" / "mirror"
VARIABLES = ("etcd_release_checksums", "proxy_release_checksums")


@functools.cache
def _read_checksums() -> dict[str, dict[str, str]]:
    """Return the checksums of all builds, by version and architecture."""
    checksums: dict[str, dict[str, str]] = {}
    for path in (*MIRROR.glob("v*/SHA256SUMS"), *MIRROR.glob("*/v*/SHA256SUMS")):
        for checksum, version, architecture in re.findall(r"(\w+)  etcd-v([\d.]+)-linux-(\w+)", path.read_text()):
            checksums.setdefault(version, {})[architecture] = checksum
    return checksums


class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader: object, path: str, entities: t.Sequence[object]) -> dict[str, t.Any]:
        """Return the lab's checksums, with those from a host's inventory file, which a vars plugin would override."""
        for host in entities:
            if isinstance(host, Host):
                own = {**get_group_vars(host.get_groups()), **host.vars}
                return {name: {**_read_checksums(), **own.get(name, {})} for name in VARIABLES}
        return {}
