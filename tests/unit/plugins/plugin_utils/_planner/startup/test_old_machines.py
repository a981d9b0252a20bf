# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Without a quorum, members only start on new machines or at new addresses if the user confirms that."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.kept_disks import (
    all_reimaged,
    end_wals,
    one_reimaged,
    reimage,
    without_consent,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import other_url, peer_url

CONSENT = ("etcd",)


def give_urls(scene: Scene, url_of: t.Callable[[int], str]) -> Scene:
    for number in scene.ids:
        scene.set_desired(number, peer_urls=(url_of(number),))
    return scene


NEED_CONSENT: dict[str, t.Callable[[], Scene]] = {
    "kept disks": lambda: without_consent(all_reimaged()),
    "a single kept disk": lambda: without_consent(all_reimaged(1)),
    "kept disks at the previous addresses": lambda: without_consent(all_reimaged()).set_desired(0),
    "kept disks beside a running minority": lambda: reimage(Scene().down(2, 3), 2, 3),
    "a kept disk with the newest WAL": lambda: end_wals(reimage(Scene().down(1, 2, 3), 1), (12, 10), (10, 9), (10, 9)),
    "new addresses": lambda: give_urls(Scene().down(1, 2, 3), other_url),
    "a single member at a new address": lambda: give_urls(Scene(1).down(1), other_url),
}
NEED_NO_CONSENT: dict[str, t.Callable[[], Scene]] = {
    "a kept disk beside a quorum": one_reimaged,
    "unchanged machines": lambda: Scene().down(1, 2, 3),
    "a quorum of unchanged machines": lambda: end_wals(reimage(Scene().down(1, 2, 3), 1), (10, 9), (10, 9), (9, 8)),
    "a quorum at its listed addresses": lambda: Scene().down(1, 2, 3).set_desired(1, peer_urls=(other_url(1),)),
    "new ports": lambda: give_urls(Scene().down(1, 2, 3), lambda number: peer_url(number).replace("2380", "2390")),
    "a name for the listed address": lambda: give_urls(
        Scene(1).down(1).change(1, "system", addresses=("10.0.0.1",)), lambda _number: "http://one.example.com:2380"
    ),
}


@pytest.mark.parametrize("make_scene", NEED_CONSENT.values(), ids=NEED_CONSENT)
def test_consent_must_name_the_cluster(make_scene: t.Callable[[], Scene]) -> None:
    assert make_scene().refusal_cases() == {"old-machines-may-run/unconfirmed"}
    assert make_scene().refusal_cases(old_machines_gone=("other",)) == {"old-machines-may-run/unconfirmed"}
    assert make_scene().plan(old_machines_gone=CONSENT).assumes_old_machines_gone


@pytest.mark.parametrize("make_scene", NEED_NO_CONSENT.values(), ids=NEED_NO_CONSENT)
def test_plan_neither_needs_nor_uses_the_consent(make_scene: t.Callable[[], Scene]) -> None:
    made = make_scene().plan()
    assert made.turns
    assert made == make_scene().plan(old_machines_gone=CONSENT)
    assert not made.assumes_old_machines_gone


@pytest.mark.parametrize("absent_numbers", [(3,), (2, 3)])
@pytest.mark.parametrize("situation", ["kept disks", "new addresses"])
def test_consent_needs_all_hosts(situation: str, absent_numbers: tuple[int, ...]) -> None:
    scene = NEED_CONSENT[situation]()
    for number in absent_numbers:
        scene.leave_out(number)
    assert scene.refusal_cases(old_machines_gone=CONSENT) == {"old-machines-may-run/hosts-missing"}


def test_quorum_of_kept_disks_starts_without_the_host_of_a_lost_disk() -> None:
    assert sorted(host for turn in actions(all_reimaged().drop(3).plan()) for host in turn) == ["etcd1", "etcd2"]


def test_minority_of_kept_disks_has_lost_the_quorum() -> None:
    assert "quorum-lost" in all_reimaged().drop(2, 3).refusal()
