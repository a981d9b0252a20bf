# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test hosts that have split into several clusters, and clusters whose members are in another inventory."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    BACKUP,
    DESTROY,
    RESTORE,
    USAGE,
    AbsentHost,
    Source,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    NEW,
    parted,
    taken,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OLD,
    Scene,
    actions,
    bare,
    step_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name


def test_members_of_the_previous_cluster_join_the_restored_cluster() -> None:
    """They lived on, as nobody could reach them during the restore."""
    (refusal,) = parted().refused().details["refusals"]
    assert refusal["code"] == "clusters-mixed"
    assert "-e etcd_replace_members=etcd2,etcd3" in refusal["remedy"]
    assert "etcd_replace_members=etcd1" not in refusal["remedy"]
    assert parted().refusal(replace=("etcd2",)) == {"clusters-mixed": ["etcd"]}
    made = parted().plan(replace=("etcd2", "etcd3"))
    assert (made.cluster_id, actions(made)) == (NEW, [{"etcd2": "join"}, {"etcd3": "join"}])
    step = step_of(made, "etcd2")
    assert (step.decommission, step.data_id, step.remove) == (True, parted().ids[2], "")
    assert warnings_with(made, "etcd2, etcd3", parted().observed["etcd2"].data.cluster_id)


def test_either_cluster_can_be_kept() -> None:
    (refusal,) = parted(restored=False).refused().details["refusals"]
    assert re.findall(r"-e etcd_replace_members=(\S+)", refusal["remedy"]) == ["etcd2,etcd3", "etcd1"]
    made = parted(restored=False).plan(replace=("etcd1",))
    assert actions(made) == [{"etcd1": "join"}]
    everybody = tuple(map(host_name, (1, 2, 3)))
    assert parted().refusal(replace=everybody) == {"clusters-mixed": ["etcd"]}, "none would be left"


def test_without_quorum_the_named_members_wait() -> None:
    scene = parted().change(1, local=None, process=None)
    for number in (2, 3):
        scene.change(number, local=None, process=None)
    assert scene.refusal() == {"clusters-mixed": ["etcd"]}
    made = scene.plan(replace=("etcd2", "etcd3"))
    assert (made.kind, made.cluster_id, actions(made)) == ("cold-start", NEW, [{"etcd1": "start"}])


def test_two_clusters_with_one_name_are_not_destroyed_together() -> None:
    """One name in etcd_destroy must not end both."""
    destroy = {"operation": DESTROY, "destroy": ("etcd",)}
    assert parted(restored=False).refusal(**destroy) == {"clusters-mixed": ["etcd"]}
    assert parted().plan(**destroy).kind == DESTROY, "what a restore has left belongs to the cluster"


SNAPSHOT = Source("controller", "a snapshot", "/srv/etcd.db", time=1.0, revision=1)


@pytest.mark.parametrize(
    "options",
    [
        {"operation": BACKUP},
        {"operation": USAGE},
        {"operation": RESTORE, "keys": ("/app/",), "source": SNAPSHOT},
        {"operation": RESTORE, "source": SNAPSHOT, "allow_data_loss": True},
    ],
    ids=["backup", "usage", "keys", "restore"],
)
def test_an_operation_is_refused_if_the_hosts_are_in_two_clusters(options: dict[str, t.Any]) -> None:
    """A backup of one of them would be reported as that of all, and a restore would end both."""
    assert parted(restored=False).refusal(**options) == {"clusters-mixed": ["etcd"]}
    assert Scene().plan(**options).turns


def test_a_restore_includes_the_members_that_missed_an_earlier_restore() -> None:
    assert parted().plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True).kind == RESTORE


# --- a machine that was taken from another cluster ------------------------------------------------------------------


def test_a_host_does_not_join_the_cluster_of_another_inventory() -> None:
    assert taken().refusal() == {"cluster-of-others": ["etcd4"]}
    (refusal,) = taken().refused().details["refusals"]
    assert "-e etcd_remove_members=etcd1" in refusal["remedy"]
    assert actions(taken().plan(replace=("etcd4",))) == [{"etcd4": "join"}], "somebody has decided so"


def test_an_inventory_may_have_only_a_part_of_a_cluster() -> None:
    one = taken()
    one.desired.pop()
    assert one.plan().kind == "nothing", "one inventory for each host"
    assert actions(bare(taken(), 1).plan())[-1] == {"etcd4": "join"}, "a part is adopted"
    tls = {"ETCD_PEER_TRUSTED_CA_FILE": "/etc/etcd/tls/ca.crt"}
    secured = taken()
    secured.desired[1] = dataclasses.replace(secured.desired[1], environment={**secured.desired[1].environment, **tls})
    assert actions(secured.plan()) == [{"etcd4": "join"}], "only one of its inventories has its authority"


@pytest.mark.parametrize("why", ["is unreachable", "is not in this run (--limit)"])
def test_absent_hosts_do_not_count_as_members_of_another_inventory(why: str) -> None:
    scene = Scene().more(4)
    for number in (2, 3):
        scene.leave_out(number, why)
    assert actions(scene.plan()) == [{"etcd4": "join"}]
    scene.absent = [dataclasses.replace(absent, name=f"new-{absent.name}") for absent in scene.absent]
    assert actions(scene.plan()) == [{"etcd4": "join"}], "whatever their members are called"


def test_a_host_joins_if_half_of_the_voters_are_in_the_inventory() -> None:
    assert actions(taken(size=2).plan()) == [{"etcd3": "join"}]


def test_learners_outside_the_inventory_do_not_make_a_cluster_foreign() -> None:
    scene = Scene(1).more(2).set_desired(0, settings={"ETCD_MAX_LEARNERS": "3"}).run_with({"ETCD_MAX_LEARNERS": "3"}, 1)
    scene.members(*scene.listed, dataclasses.replace(OLD, is_learner=True))
    assert {"etcd2": "join"} in actions(scene.plan())


def test_an_absent_host_whose_member_is_listed_is_not_counted_twice() -> None:
    scene = taken(size=5)
    scene.absent.append(AbsentHost("etcd2", "etcd2", "is unreachable"))
    assert scene.refusal() == {"cluster-of-others": ["etcd6"]}


def test_names_to_replace_only_choose_a_cluster_in_a_convergence() -> None:
    scene = parted(restored=False)
    assert scene.refusal(operation=DESTROY, destroy=("etcd",), replace=("etcd1",)) == {"clusters-mixed": ["etcd"]}


def test_naming_every_member_of_the_only_cluster_replaces_none() -> None:
    assert Scene().plan(replace=("etcd1", "etcd2", "etcd3")).kind == "nothing"


def test_stopped_servers_of_another_cluster_prevent_a_destruction_but_not_a_restore() -> None:
    scene = parted(restored=False).change(1, process=None, local=None)
    assert scene.refusal(operation=DESTROY, destroy=("etcd",)) == {"clusters-mixed": ["etcd"]}
    assert scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True).kind == RESTORE


def test_keys_are_not_restored_while_the_previous_cluster_still_serves() -> None:
    assert parted().refusal(operation=RESTORE, keys=("/app/",), source=SNAPSHOT) == {"clusters-mixed": ["etcd"]}


def test_both_clusters_are_offered_if_each_has_replaced_the_other() -> None:
    remedy = parted().change(2, "data", former_ids=(NEW,)).refused().remedy
    assert remedy.count("-e etcd_replace_members=") == 2
