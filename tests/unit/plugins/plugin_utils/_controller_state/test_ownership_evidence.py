# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import (
    Choice,
    Directory,
    Evidence,
    NamedCluster,
    choose_directory,
    compare_with_owner,
)

OWNER = NamedCluster(("a1",), ("10.0.0.1:2380",), ("etcd1",), "etcd", ("prod.yml",))
ELSEWHERE = ("10.0.1.1:2380",)
STAGING = ("staging.yml",)
NEW_MACHINES = dataclasses.replace(OWNER, ids=(), addresses=ELSEWHERE)
PATH = "/site/.etcd/pki/etcd"


@pytest.mark.parametrize(
    ("differences", "is_original", "expected"),
    [
        ({"addresses": ELSEWHERE}, True, Evidence.SAME_ID),
        ({"ids": ("b2",)}, True, Evidence.RESTORED_IN_PLACE),
        ({"ids": ("b2",), "addresses": ELSEWHERE}, True, Evidence.RECREATED),
        ({"ids": ("b2",), "addresses": ELSEWHERE}, False, Evidence.OTHER_ID),
        ({"ids": ("b2",), "addresses": ELSEWHERE, "other_hosts": frozenset({"etcd1"})}, True, Evidence.OTHER_ID),
        ({"ids": ("b2",), "inventories": STAGING}, True, Evidence.LOOKALIKE),
        ({"ids": ("b2",), "inventories": STAGING, "members": ("kv1",)}, True, Evidence.OTHER_ID),
        ({"ids": ()}, True, Evidence.SAME_ADDRESS),
        ({"ids": (), "inventories": STAGING}, True, Evidence.LOOKALIKE),
        ({"ids": (), "inventories": STAGING, "members": ("kv1",)}, True, Evidence.OTHER_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE}, True, Evidence.SAME_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE, "members": ("kv1",)}, False, Evidence.NOTHING_IN_COMMON),
        ({"ids": (), "addresses": ELSEWHERE}, False, Evidence.INCONCLUSIVE),
        ({"ids": (), "addresses": ELSEWHERE}, None, Evidence.UNCONFIRMED_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE, "members": ("kv1",)}, None, Evidence.UNCONFIRMED_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE, "succeeds_owner": True}, None, Evidence.SAME_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE, "succeeds_owner": True}, False, Evidence.INCONCLUSIVE),
    ],
)
def test_the_strongest_evidence_decides(
    differences: dict[str, t.Any], is_original: bool | None, expected: Evidence
) -> None:
    directory = Directory(PATH, OWNER, owner_inventory_exists=True, is_original=is_original)
    assert compare_with_owner(dataclasses.replace(OWNER, **differences), directory) is expected


def choose(cluster: NamedCluster, *directories: Directory, restored: Identity | None = None) -> Choice | None:
    return choose_directory(
        cluster, directories, accepts=lambda _path: False, is_used=lambda _path: True, restored=restored, signs=False
    )


def test_a_record_from_before_the_first_start_is_only_certain_with_the_same_inventory() -> None:
    directory = Directory(PATH, dataclasses.replace(OWNER, ids=()), owner_inventory_exists=True)
    assert compare_with_owner(dataclasses.replace(OWNER, inventories=STAGING), directory) is Evidence.LOOKALIKE
    assert compare_with_owner(OWNER, directory) is Evidence.SAME_ADDRESS


def test_new_machines_in_a_new_inventory_file_are_inconclusive() -> None:
    cluster = dataclasses.replace(NEW_MACHINES, inventories=STAGING)
    assert compare_with_owner(cluster, Directory(PATH, OWNER, is_original=True)) is Evidence.INCONCLUSIVE


def test_a_cluster_keeps_its_directory_when_it_restores_another_clusters_snapshot() -> None:
    directory = Directory(PATH, OWNER)
    choice = choose(dataclasses.replace(OWNER, ids=()), directory, restored=Identity(("b2",), ELSEWHERE))
    assert choice == (directory, Evidence.SAME_ADDRESS)


def test_a_snapshot_of_unknown_origin_gives_no_claim_to_another_inventorys_directory() -> None:
    cluster = dataclasses.replace(NEW_MACHINES, inventories=STAGING)
    assert choose(cluster, Directory(PATH, OWNER, owner_inventory_exists=True), restored=Identity()) is None


@pytest.mark.parametrize(
    ("restored", "is_original", "expected"),
    [
        (OWNER, True, Evidence.MATCHING_SNAPSHOT),
        (OWNER, False, Evidence.MATCHING_SNAPSHOT_IN_COPY),
        (OWNER, None, Evidence.MATCHING_SNAPSHOT_IN_COPY),
        (Identity(("b2",), ("10.0.2.1:2380",)), True, Evidence.NO_RECORD),
        (None, False, Evidence.NO_RECORD),
    ],
)
def test_a_directory_without_a_record_is_matched_with_the_restored_snapshot(
    restored: Identity | None, is_original: bool | None, expected: Evidence
) -> None:
    directory = Directory(PATH, is_original=is_original, endpoint_hosts=frozenset({"10.0.0.1"}))
    assert choose(NEW_MACHINES, directory, restored=restored) == (directory, expected)


@pytest.mark.parametrize(
    ("is_original", "replaces_source", "expected"),
    [
        (True, False, Evidence.SAME_INVENTORY),
        (None, False, Evidence.OWNER_SNAPSHOT_ELSEWHERE),
        (None, True, Evidence.OWNER_SNAPSHOT),
        (False, True, Evidence.OWNER_SNAPSHOT_ELSEWHERE),
    ],
)
def test_outside_the_original_directory_only_a_replacement_gets_the_cas_of_its_snapshot(
    is_original: bool | None, replaces_source: bool, expected: Evidence
) -> None:
    directory = Directory(PATH, OWNER, owner_inventory_exists=True, is_original=is_original)
    cluster = dataclasses.replace(NEW_MACHINES, replaces_source=replaces_source)
    assert choose(cluster, directory, restored=OWNER) == (directory, expected)


def test_a_directory_with_the_hosts_addresses_wins_over_one_with_only_the_inventory_file() -> None:
    by_inventory = Directory(PATH, OWNER, is_original=True)
    by_address = Directory(f"{PATH}-2", dataclasses.replace(NEW_MACHINES, ids=("b2",)), is_original=True)
    assert choose(NEW_MACHINES, by_inventory, by_address) == (by_address, Evidence.SAME_ADDRESS)
