# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check.obstacles import (
    NextStart,
    find_start_obstacles,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


def test_a_missing_key_is_an_obstacle(tmp_path: Path) -> None:
    key = tmp_path / "peer.key"
    instance = Instance("etcd", "systemd", str(tmp_path), str(tmp_path), str(tmp_path))
    start = NextStart({"ETCD_PEER_KEY_FILE": str(key)}, "", "", ObservedProcess(0, "", {}, 0.0))

    def check() -> None:
        for obstacle in find_start_obstacles(instance, Owner.current(), lambda *_words, **_options: (1, "", ""), start):
            raise Refused(obstacle.problem, remedy=obstacle.remedy)

    def restore() -> None:
        key.touch()
        check()

    tried("module_utils/_instance/start_check/tls_files.py", check, restore, mentions=[str(key)])
