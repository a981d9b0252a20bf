# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a version change for a scene."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan, with_name
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.upgrade_steps import plan_upgrade_steps
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import OPTIONS, Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired


def planned(scene: Scene, *versions: str, settings: t.Any = None, **options: t.Any) -> Plan:
    gone = {absent.host for absent in scene.absent}
    steps = [
        [
            make_desired(number, version=version, settings=settings)
            for number in range(1, len(scene.desired) + 1)
            if f"etcd{number}" not in gone
        ]
        for version in versions
    ]
    observed = {host: shown for host, shown in scene.observed.items() if host not in gone}
    allowed = dataclasses.replace(OPTIONS, backup_dirs={host: f"/srv/{host}" for host in observed}, **options)
    return plan_upgrade_steps(steps, observed, scene.absent, allowed, with_name)
