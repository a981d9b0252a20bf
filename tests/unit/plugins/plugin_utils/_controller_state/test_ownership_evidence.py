# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import (
    Directory,
    Evidence,
    NamedCluster,
    compare_with_owner,
)

OWNER = NamedCluster(("a1",), ("10.0.0.1:2380",), ("etcd1",), "etcd", ("prod.yml",))
ELSEWHERE = ("10.0.1.1:2380",)
STAGING = ("staging.yml",)


@pytest.mark.parametrize(
    ("differences", "is_original", "expected"),
    [
        ({"addresses": ELSEWHERE}, True, Evidence.SAME_ID),
        ({"ids": ("b2",)}, True, Evidence.RESTORED_IN_PLACE),
        ({"ids": ("b2",), "addresses": ELSEWHERE}, True, Evidence.OTHER_ID),
        ({"ids": ()}, True, Evidence.SAME_ADDRESS),
        ({"ids": (), "inventories": STAGING}, True, Evidence.LOOKALIKE),
        ({"ids": (), "inventories": STAGING, "members": ("kv1",)}, True, Evidence.OTHER_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE}, True, Evidence.SAME_INVENTORY),
        ({"ids": (), "addresses": ELSEWHERE, "members": ("kv1",)}, False, Evidence.NOTHING_IN_COMMON),
        ({"ids": (), "addresses": ELSEWHERE}, False, Evidence.INCONCLUSIVE),
        ({"ids": (), "addresses": ELSEWHERE}, None, Evidence.INCONCLUSIVE),
    ],
)
def test_the_strongest_evidence_decides(
    differences: dict[str, t.Any], is_original: bool | None, expected: Evidence
) -> None:
    directory = Directory("/site/.etcd/pki/etcd", OWNER, owner_inventory_exists=True, is_original=is_original)
    assert compare_with_owner(dataclasses.replace(OWNER, **differences), directory) is expected
