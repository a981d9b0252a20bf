# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test with random histories after a failover that the two data centers do not keep serving at the same time."""

from __future__ import annotations

import random

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import (
    COARSE_STEP,
    MANAGED,
    Fencing,
    Machine,
    Pki,
    World,
)
from ansible_collections.quorum.etcd.tests.unit.support import peer_pki

EVENTS = (
    *(World.run, World.join, World.leave, World.replace) * 2,
    *(World.rotate_ca, World.expire_certificates, World.set_clocks_back, World.break_dns, World.reuse_machines),
)


def live_through(world: World) -> None:
    """Run a history, and let some of the left-behind members return."""
    chance = world.chance
    for event in chance.choices(EVENTS, k=chance.randint(0, 8)):
        world.history.append(event.__name__)
        event(world)
        verify_primary(world)
    lost = world.machines_of(world.old)
    unchecked = []
    for machine in chance.sample(lost, chance.randint(len(lost) // 2, len(lost))):
        if not machine.is_running and chance.random() < 0.2:
            world.history.append(f"{machine.name} boots before its link is up")
            world.start(machine)
        machine.network = ""
        if machine.is_running:
            unchecked.append(machine)
        else:
            world.start(machine)
        if chance.random() < 0.3:
            world.watch()
    verify_primary(world)
    if world.serves(world.old):
        verify_exception(world, unchecked)


def verify_primary(world: World) -> None:
    """Check that the cluster that has taken over keeps serving, and starts again after a power cut."""
    world.watch()
    machines = world.machines_of(world.new)
    assert all(machine.is_running for machine in machines), "the serving cluster was stopped"
    for machine in machines:
        machine.is_running = False
    for machine in world.chance.sample(machines, len(machines)):
        world.start(machine)
    assert all(machine.is_running for machine in machines), "the serving cluster does not start again"
    world.watch()


def verify_exception(world: World, unchecked: list[Machine]) -> None:
    """Check that both data centers serve only in a case that the manual names, and that the case is reported.

    :param unchecked: the left-behind members that were already running when the link came back.
    """
    running = [machine for machine in world.machines_of(world.old) if machine.is_running and not machine.network]
    if any(machine.resolves_names for machine in running):
        credentials, current = running[0].credentials, world.credentials
        assert credentials is not None, "both serve without TLS"
        assert current is not None
        is_expired = credentials.validity == peer_pki.EXPIRED
        has_other_ca = world.kind != MANAGED and credentials.cas != current.cas
        assert is_expired or has_other_ca, "both serve, although they have certificates that etcd would accept"
        needed = quorum(sum(world.old.members.values()))
        assert len(unchecked) >= needed, "the lost side has regained quorum although its standby did not accept it"
        assert world.report(world.new), "the status of the new cluster does not show it"
        assert is_expired or world.plan_has_warned, "the plan did not warn before the CA was replaced"
    assert world.report(world.old), "both serve, and the left-behind members do not report it"


@pytest.mark.long
def test_no_history_causes_an_unreported_split_brain(
    tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch, base_seed: int, *, is_soak: bool
) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)
    pki, fenced = Pki(tmp_path_factory.mktemp("pki")), 0
    history_count = 3000 if is_soak else 400
    for seed in range(base_seed, base_seed + history_count):
        world = World(random.Random(seed), pki, Fencing())
        try:
            live_through(world)
        except AssertionError as error:
            raise AssertionError(f"seed {seed}, {'; '.join(world.history)}: {error}") from error
        fenced += any(not machine.is_running and not machine.network for machine in world.machines_of(world.old))
    assert fenced > history_count // 3, "many histories have to get as far as fencing a member"
