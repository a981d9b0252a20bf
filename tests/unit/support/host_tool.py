# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The host tool as the controller builds it, and variants of it from other versions of the collection."""

from __future__ import annotations

import functools
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.installer import (
    VERSION,
    VERSION_ENTRY,
    HostTool,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.host_tool_builder import (
    collect_entries,
    pack_entries,
)


@functools.lru_cache(maxsize=None)
def archive_of_version(version: int = VERSION, change: str = "") -> str:
    """Build the tool with another version, or with a ``change`` that gives it another checksum."""
    changed = {"CHANGE": change.encode()} if change else {}
    return pack_entries({**collect_entries(), VERSION_ENTRY: f"{version}\n".encode(), **changed})


def host_tool(release_dir: Path, version: int = VERSION, change: str = "") -> HostTool:
    """Return the tool that a module would install in a directory."""
    return HostTool(str(release_dir), archive=archive_of_version(version, change))
