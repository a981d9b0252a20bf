# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id, member_id
from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage

URLS = [("https://b:2380", "https://a:2380"), ("https://c:2380",)]


def restore(old_id: str, *, is_fenced: bool = True, is_first_failover: bool = False) -> str:
    token = lineage.choose_token("etcd", URLS, old_id, is_fenced=is_fenced, is_first_failover=is_first_failover)
    return cluster_id(member_id(urls, token) for urls in URLS)


@pytest.mark.long
def test_a_restored_cluster_succeeds_its_origin() -> None:
    old_id = "cdf818194e3a8c32"
    new_id = restore(old_id, is_first_failover=True)
    assert lineage.is_successor(old_id, new_id)
    assert not lineage.is_successor(new_id, old_id)
    assert int(new_id, 16) > int(old_id, 16), "released versions compare the numbers"


@pytest.mark.parametrize("old_id", ["1", "cdf818194e3a8c32", "ffffffffffffffff"])
def test_sixteen_restores_stay_related(old_id: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lineage, "STEP", 1 << 56)
    assert lineage.is_successor(restore(old_id, is_first_failover=True), restore(old_id)), "the way back wins"
    new_id = old_id
    for _restore in range(16):
        new_id = restore(new_id)
        assert lineage.is_successor(old_id, new_id)


def test_an_id_that_is_far_away_is_unrelated() -> None:
    assert not lineage.is_related("cdf818194e3a8c32", "ce0818194e3a8c32")
    assert not lineage.is_related("cdf818194e3a8c32", "cde818194e3a8c32")


def test_without_fencing_any_greater_id_will_do() -> None:
    assert int(restore("cdf818194e3a8c32", is_fenced=False), 16) > 0xCDF818194E3A8C32
