# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a plan compares quotas with the sizes of existing databases."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.maintenance.maintenance_scenes import (
    GIB,
    QUOTA,
    grown,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    Scene,
    actions,
    bare,
    warned,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("quota", "refused"),
    [("", True), ("400000000", True), (str(4 * GIB), True), (str(5 * GIB), False), ("-1", False)],
)
def test_a_quota_below_the_database_is_refused(quota: str, refused: bool) -> None:
    """Whether it is a default, or a digit too few."""
    scene = grown(4 * GIB).set_desired(0, settings={QUOTA: quota} if quota else {})
    if refused:
        error = scene.refused()
        assert {(one.code, one.subject) for one in error.refusals} == {
            ("quota-exceeded", f"etcd{number}") for number in (1, 2, 3)
        }
        least = int("".join(filter(str.isdigit, error.remedy)))
        assert scene.set_desired(0, settings={QUOTA: str(least)}).plan().kind == "converge"
    else:
        assert scene.plan().kind == "converge"


def test_a_small_quota_on_a_single_member_is_refused() -> None:
    scene = grown(4 * GIB).set_desired(0, settings={QUOTA: str(8 * GIB)}).set_desired(2, settings={QUOTA: str(GIB)})
    assert scene.refusal() == {"quota-exceeded": ["etcd2"]}


def test_a_new_member_needs_a_quota_for_the_whole_database() -> None:
    kept = {QUOTA: str(8 * GIB)}
    scene = grown(4 * GIB).set_desired(0, settings=kept).more(4)
    assert scene.refusal() == {"quota-exceeded": ["etcd4"]}
    assert {"etcd4": "join"} in actions(scene.set_desired(4, settings=kept).plan())


def test_the_quota_is_checked_in_a_cold_start() -> None:
    """A cold start with a default ends all writes, and one with the former quota is no worse than before."""
    scene = Scene().down(1, 2, 3)
    for number in (1, 2, 3):
        scene.change(number, "data", size=4 * GIB)
        scene.change(number, "files", environment={QUOTA: str(8 * GIB)})
    assert scene.refusal() == {"quota-exceeded": ["etcd1", "etcd2", "etcd3"]}
    least = int("".join(filter(str.isdigit, scene.refused().remedy)))
    assert scene.set_desired(0, settings={QUOTA: str(least)}).plan().kind == "cold-start"
    scene.set_desired(0, settings={})
    for number in (1, 2, 3):
        scene.change(number, "files", environment={})
    assert scene.plan().kind == "cold-start"


def test_a_member_is_not_adopted_without_its_quota() -> None:
    scene = grown(4 * GIB)
    for number in (1, 2, 3):
        bare(scene, number)
    assert set(scene.refusal()) == {"quota-exceeded"}


def test_a_full_cluster_can_still_be_changed() -> None:
    """Its quota is no news, and a lost member must be replaced all the same."""
    scene = grown(2 * GIB, quota=0).set_desired(0, settings=CHANGED)
    made = scene.plan()
    assert len(made.turns) == 3
    assert warnings_with(made, "etcd1", "2.0 GiB", "quota-backend-bytes")
    assert "NOSPACE" not in warned(made)
    assert {"etcd4": "join"} in actions(scene.more(4).plan())


def test_a_higher_quota_or_a_smaller_database_ends_the_warning() -> None:
    def without_space(size: int, quota: int) -> dict[str, object]:
        made = grown(size, quota=quota, members=1).set_desired(0, settings={QUOTA: str(quota)}).plan()
        _before, warned_of, remedy = warned(made).partition("unless there is ")
        return {"failed": bool(warned_of), "remedy": remedy}

    tried(
        lambda: without_space(2 * GIB, 2 * GIB),
        lambda: without_space(2 * GIB, 8 * GIB),
        lambda: without_space(GIB, 2 * GIB),
        mentions=["etcd1", "quota-backend-bytes", "etcd_settings"],
    )


def test_a_new_cluster_may_have_any_quota() -> None:
    assert Scene(formed=False).set_desired(0, settings={QUOTA: "1000000"}).plan().kind == "bootstrap"


def test_a_full_member_does_not_excuse_a_smaller_quota_on_another_member() -> None:
    scene = grown(4 * GIB).set_desired(0, settings={QUOTA: str(8 * GIB)}).run_with({QUOTA: str(GIB)}, 1)
    assert scene.set_desired(2, settings={QUOTA: str(GIB)}).refusal() == {"quota-exceeded": ["etcd2"]}
