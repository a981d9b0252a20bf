# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import (
    Identity,
    known_ids,
    matching_identities,
    peer_addresses,
)

PRODUCTION = Identity(("c2", "c1"), ("10.0.0.1:2380", "10.0.0.2:2380"), ("etcd1", "etcd2"))
STAGING = Identity(("c3",), ("10.0.1.1:2380", "10.0.1.2:2380"), ("etcd1", "etcd2"))


@pytest.mark.parametrize(
    ("other", "same"),
    [
        pytest.param(STAGING, False, id="the names of its members do not make another cluster the same"),
        pytest.param(Identity(("c1",), ("10.0.9.1:2380",)), True, id="it has moved, and was restored since"),
        pytest.param(Identity(("c9",), PRODUCTION.addresses), False, id="another cluster was made on its hosts"),
        pytest.param(Identity((), ("10.0.0.2:2380", "10.0.0.3:2380")), True, id="all data is lost, one host is new"),
        pytest.param(Identity((), ("10.0.9.1:2380",), ("etcd1",)), None, id="all hosts are new"),
        pytest.param(Identity((), ("10.0.9.1:2380",), ("db1",)), False, id="nothing is in common"),
        pytest.param(Identity((), ("10.0.0.1:2382",), ("events1",)), False, id="a second server on one of its hosts"),
        pytest.param(Identity(), None, id="nothing is known of the other one"),
    ],
)
def test_which_clusters_are_the_same(other: Identity, same: bool | None) -> None:
    assert PRODUCTION.is_same(other) is same
    assert other.is_same(PRODUCTION) is same


def test_what_many_clusters_share_identifies_none() -> None:
    assert known_ids(["", "c2", "cdf818194e3a8c32", "c1", "c2"]) == ("c2", "c1")
    urls = ["https://10.0.0.1:2380", "http://10.0.0.1:2380", "http://localhost:2380", "http://[2001:DB8::1]:2380"]
    assert peer_addresses(urls) == ("10.0.0.1:2380", "[2001:db8::1]:2380")


@pytest.mark.parametrize(
    ("cluster", "ids"),
    [
        pytest.param(Identity(("c3",)), [("c3", "c2", "c1")], id="some backups remember what it was before restores"),
        pytest.param(Identity(("new",), ("10.0.0.1:2380",)), [("new",)], id="it was made anew on the same hosts"),
        pytest.param(Identity((), ("10.0.0.1:2380",)), [("c3", "c2", "c1")], id="all data is lost"),
        pytest.param(Identity((), ("10.0.9.1:2380",), ("db1",)), [("d1",)], id="and all hosts are new"),
        pytest.param(
            Identity((), ("10.0.9.1:2380",), ("n1",)), [("e1",), ("c3", "c2", "c1")], id="two have such names"
        ),
        pytest.param(Identity((), ("10.0.9.1:2380",), ("other",)), [], id="none has such names"),
    ],
)
def test_the_backups_of_a_cluster_are_found_among_others(cluster: Identity, ids: list[tuple[str, ...]]) -> None:
    kept = [
        Identity(("c1",), (), ("n1",)),
        Identity(("e1",), (), ("n1",)),
        Identity(("d1",), (), ("db1",)),
        Identity(("c3", "c2"), ("10.0.0.1:2380",), ("n1", "n2")),
        Identity(("c2", "c1"), (), ("n1",)),
    ]
    assert sorted(sorted(one.ids) for one in matching_identities(cluster, kept)) == sorted(map(sorted, ids))
