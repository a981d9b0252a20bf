# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the turns of containers that restart to drop a nameserver."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    NO_ANSWER,
    UNRESOLVED,
    ObservedLink,
    ObservedNameserver,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ContainerResolver, InternalObservations
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import DROPPED_NAMESERVERS
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, order, step_of
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

LEAVING, STAYING = "192.0.2.53", "192.0.2.54"
DROPS = {DROPPED_NAMESERVERS: f"{LEAVING}@100"}


@pytest.mark.parametrize(
    ("nameservers", "problem", "new_url", "expected"),
    [
        pytest.param((LEAVING, STAYING), "", "http://etcd4.test:2380", ["etcd1", "etcd4"], id="denies the new name"),
        pytest.param((LEAVING,), "timed out", "http://etcd4.test:2380", ["etcd1", "etcd4"], id="none answers"),
        pytest.param((LEAVING, STAYING), "timed out", "http://etcd4.test:2380", ["etcd4", "etcd1"], id="silent"),
        pytest.param((STAYING, LEAVING), "", "http://etcd4.test:2380", ["etcd4", "etcd1"], id="second nameserver"),
        pytest.param((LEAVING,), "", peer_url(4), ["etcd4", "etcd1"], id="no name"),
    ],
)
def test_a_container_restarts_before_a_join_only_if_it_cannot_resolve_the_new_member(
    nameservers: tuple[str, ...], problem: str, new_url: str, expected: list[str]
) -> None:
    internal = InternalObservations(
        nameservers=(ObservedNameserver(LEAVING, problem),),
        container_resolver=ContainerResolver(nameservers, 100, (STAYING,), is_older_than_host=True),
    )
    scene = Scene().more(4).set_desired(4, peer_urls=(new_url,)).set_desired(1, settings=DROPS)
    assert order(scene.change(1, internal=internal).plan()) == expected


def test_the_restart_repairs_the_links_that_a_dead_nameserver_has_broken() -> None:
    scene = Scene().set_desired(1, settings=DROPS)
    scene.change(1, links=(ObservedLink(scene.ids[2], peer_url(2), UNRESOLVED, NO_ANSWER),))
    assert step_of(scene.plan(), "etcd1").repairs_connections


def test_a_restart_that_would_end_the_quorum_is_refused() -> None:
    assert Scene(2).set_desired(1, settings=DROPS).refusal() == {"member-cannot-be-spared": ["etcd1"]}
