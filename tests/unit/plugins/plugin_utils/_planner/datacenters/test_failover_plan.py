# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the steps and the refusals in the plan of a failover. ``test_failover.py`` carries out such plans."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFence
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP, RESTORE, AbsentHost, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    Scene,
    actions,
    cases_of,
    warnings_with,
)

SURVIVORS = Source("data", "the surviving data", "/tmp/x", "etcd2", "/var/lib/etcd")
FAILOVER: dict[str, t.Any] = {"operation": RESTORE, "source": SURVIVORS, "failover_to": "ams"}


def survivors(*lost_hosts: str) -> Scene:
    """Return three stopped hosts in ams, and unreachable hosts in fra."""
    scene = Scene().down(1, 2, 3)
    scene.absent += [AbsentHost(host, host, "is unreachable", datacenter="fra") for host in lost_hosts]
    return scene


def test_the_lost_data_center_is_not_a_missing_majority() -> None:
    made = survivors("fra1", "fra2", "fra3", "fra4").plan(**FAILOVER)
    assert made.kind == RESTORE
    assert warnings_with(made, "fra1") == warnings_with(made, "fra1, fra2, fra3, fra4") == [made.warnings[-1]]


def test_an_unreachable_survivor_is_left_out_until_it_is_replaced() -> None:
    scene = survivors()
    scene.absent.append(AbsentHost("etcd3", "etcd3", "is unreachable", datacenter="ams"))
    (warning,) = warnings_with(scene.plan(**FAILOVER), "etcd_replace_members")
    assert "-e etcd_replace_members=etcd3" in warning


def test_voters_stop_before_their_data_is_read() -> None:
    """Voters could regain a quorum and accept writes, which standbys cannot."""
    scene = survivors().change(1, "files", environment=None)
    assert actions(scene.plan(**FAILOVER))[0] == {"etcd1": "stop", "etcd2": "stop", "etcd3": "stop"}
    scene.change_all("files", environment={STANDS_BY: "ams"})
    assert actions(scene.plan(**FAILOVER))[0] == {"etcd2": "provide"}


def test_a_failover_is_refused_while_an_unreachable_member_serves_on_its_peer_port() -> None:
    scene = survivors("fra1").change(1, fence=ObservedFence(serving_peers=("fra1",)))
    (refusal,) = scene.refused(**FAILOVER).refusals
    assert cases_of(refusal) == {"datacenter-not-lost/quorum"}
    assert "fra1" in refusal.reason


def test_a_failover_does_not_offer_a_newer_backup() -> None:
    """A failover can only use surviving data."""
    source = dataclasses.replace(SURVIVORS, loss="the WAL is missing", is_backup_newer=True)
    assert survivors().refusal_cases(**{**FAILOVER, "source": source}) == {"data-would-be-lost/damaged"}


def test_a_repeated_failover_changes_no_settings() -> None:
    assert Scene().set_desired(0, settings=CHANGED).plan(**FAILOVER).kind == "nothing"


def test_a_repeated_failover_advises_on_clients_only_in_its_first_plan() -> None:
    assert any("Kubernetes" in warning for warning in Scene().plan(**FAILOVER).warnings)
    assert not Scene().plan(**FAILOVER, again=True).warnings


def test_other_operations_ignore_the_target_of_a_failover() -> None:
    assert Scene().plan(operation=BACKUP, failover_to="ams").kind == BACKUP
