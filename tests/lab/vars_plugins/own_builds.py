# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make test hosts accept the releases of ``tests/lab/build-release`` once upstream's checksums are pinned.

These builds differ from the official archives. Use the plugin with ANSIBLE_VARS_PLUGINS=tests/lab/vars_plugins.
"""

from __future__ import annotations

import functools
import json
import re
import runpy
import typing as t
from pathlib import Path

from ansible.plugins.vars import BaseVarsPlugin

ROOT = Path(__file__).resolve().parents[3]


@functools.lru_cache(maxsize=None)
def _read_variables() -> dict[str, t.Any]:
    """Return the checksums of all builds, or no variables as long as no recommended release is pinned."""
    pinned = json.loads((ROOT / "plugins" / "plugin_utils" / "_checksums.json").read_text())
    if pinned.keys().isdisjoint(runpy.run_path(str(ROOT / "tests/tools/etcd_versions.py"))["RECOMMENDED"].values()):
        return {}
    mirror = ROOT / ".cache" / "mirror"
    checksums: dict[str, dict[str, str]] = {}
    for path in (*mirror.glob("v*/SHA256SUMS"), *mirror.glob("*/v*/SHA256SUMS")):
        for checksum, version, architecture in re.findall(r"(\w+)  etcd-v([\d.]+)-linux-(\w+)", path.read_text()):
            checksums.setdefault(version, {})[architecture] = checksum
    return {"etcd_release_checksums": checksums, "proxy_release_checksums": checksums}


class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader: object, path: str, entities: object) -> dict[str, t.Any]:
        return dict(_read_variables())
