# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the scenes before and after a restore that has failed, in which the previous majority may have returned."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import address_of
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore, Trace
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    FenceRecord,
    ServerAtLeftBehindAddress,
    StoredMember,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

PREVIOUS_ID = Scene().observed["etcd1"].data.cluster_id
MEMBERS = tuple(StoredMember(f"etcd{number}", peer_url(number)) for number in (1, 2, 3))
RECORD = FenceRecord({"etcd2": peer_url(2), "etcd3": peer_url(3)}, (PREVIOUS_ID,))


def answers(cluster_id: str = PREVIOUS_ID, **fields: t.Any) -> tuple[ServerAtLeftBehindAddress, ...]:
    """Return what etcd2 and etcd3 answer. By default, they serve as the previous cluster."""
    values = {"has_quorum": True, **fields}
    return tuple(ServerAtLeftBehindAddress(address_of(peer_url(number)), cluster_id, **values) for number in (2, 3))


def before_restore(servers: tuple[ServerAtLeftBehindAddress, ...] = answers()) -> Scene:
    """Return a cluster of three members, of which only the stopped etcd1 is left in the inventory."""
    scene = (
        Scene().down(1, 2, 3).change(1, "internal", stored_members=MEMBERS, servers_at_left_behind_addresses=servers)
    )
    del scene.desired[1:], scene.observed["etcd2"], scene.observed["etcd3"]
    return scene


def after_failed_restore(servers: tuple[ServerAtLeftBehindAddress, ...] = answers()) -> Scene:
    """Return an inventory with only etcd1, which has restored data and has never started with that data."""
    scene = (
        Scene(1)
        .down(1)
        .change(1, "data", restored=1000, last_term=1, last_index=1, commit_index=1, former_ids=(PREVIOUS_ID,))
    )
    return scene.change(
        1,
        "internal",
        stored_members=MEMBERS[:1],
        record_without_fencing=RECORD,
        servers_at_left_behind_addresses=servers,
    )


def after_replaced_restore() -> Scene:
    """Return the scene of ``after_failed_restore``, in which etcd2 and etcd3 serve as a later restore."""
    attempt_id = after_failed_restore().observed["etcd1"].data.cluster_id
    return after_failed_restore(answers(f"{int(attempt_id, 16) + 1000:x}"))


def list_previous_members(scene: Scene) -> None:
    """Put etcd2 and etcd3, which serve as the previous cluster, back into the inventory."""
    previous = Scene().down(1)
    scene.desired += previous.desired[1:]
    scene.observed = {**previous.observed, "etcd1": scene.observed["etcd1"]}


def restore_options(scene: Scene, declared: str = "", **source: t.Any) -> dict[str, t.Any]:
    """Return the planner's options for a restore from the data on etcd1, or from another ``source``."""
    restore = Restore(declared, Trace(Identity(scene.observed["etcd1"].data.ids)))
    return {
        "operation": RESTORE,
        "source": dataclasses.replace(Source("data", host="etcd1", restore=restore), **source),
    }
