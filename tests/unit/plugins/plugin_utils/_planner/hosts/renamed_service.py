# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build scenes in which ``etcd_service`` does not name the service of a member."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import OtherInstance
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

PREVIOUS = OtherInstance(
    "previous", "/etc/etcd", "/var/lib/etcd", "etcd1", ("http://10.0.0.1:2380",), is_enabled=True, is_running=True
)


def without_service(size: int = 3, *, is_running: bool = True) -> Scene:
    """Return a cluster whose first host has its member's files and data, but not the desired service."""
    scene = Scene(size).change(1, process=None, local=None).change(1, "files", unit=None)
    return scene.change(1, "service", exists=False, state="inactive").change(1, "data", held=is_running)


def with_previous_unit() -> Scene:
    return without_service().change(1, "internal", other_instances=(PREVIOUS,))


def undo(scene: Scene) -> None:
    """Observe the member under its own service again."""
    scene.observe()
