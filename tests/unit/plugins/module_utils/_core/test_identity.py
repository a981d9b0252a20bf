# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity, known_ids, peer_addresses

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
def test_is_same_compares_clusters_in_both_directions(other: Identity, same: bool | None) -> None:
    assert PRODUCTION.is_same(other) is same
    assert other.is_same(PRODUCTION) is same


def test_default_ids_and_addresses_identify_no_cluster() -> None:
    assert known_ids(["", "c2", "cdf818194e3a8c32", "c1", "c2"]) == ("c2", "c1")
    urls = ["https://10.0.0.1:2380", "http://10.0.0.1:2380", "http://localhost:2380", "http://[2001:DB8::1]:2380"]
    assert peer_addresses(urls) == ("10.0.0.1:2380", "[2001:db8::1]:2380")
