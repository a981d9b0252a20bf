# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run random sequences of failures, and sequences that once lost data, on real clusters. See ``histories``."""

from __future__ import annotations

import re
import shutil
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster import lock as _lock
from ansible_collections.quorum.etcd.tests.integration.histories import History, KillPoint, Site, Writer
from ansible_collections.quorum.etcd.tests.integration.support import eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, versions_since
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

VERSIONS = versions_since(ETCD_3_5)
SIZES = (3, 3, 3, 1, 3, 5)
LENGTH = 3
ALL = 99  # more effects than any turn has


@pytest.fixture(autouse=True)
def quick_lock(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the cluster lock of a killed run expire sooner."""
    monkeypatch.setattr(_lock, "TTL_SECONDS", 4)
    monkeypatch.setattr(_lock, "RENEW_INTERVAL_SECONDS", 1.0)


@pytest.fixture
def make_site(tmp_path: Path) -> t.Iterator[t.Callable[..., Site]]:
    """Yield a function that creates a ``Site``. The events of each site are printed if the test fails."""
    made: list[Site] = []

    def make(version: str, size: int = 3) -> Site:
        made.append(Site(tmp_path, version, size))
        return made[-1]

    try:
        yield make
    finally:
        for site in made:
            print(*site.events, sep="\n")
            site.close()
            shutil.rmtree(site.directory, ignore_errors=True)


@pytest.fixture(params=soak_except(VERSIONS, VERSIONS[-1:]))
def site(request: pytest.FixtureRequest, make_site: t.Callable[..., Site]) -> Site:
    return make_site(request.param)


def interrupt_bootstrap(site: Site) -> None:
    """Kill a bootstrap before the run sees any member join, and stop all servers.

    Afterwards, n2 and n3 have acknowledged writes, and n1 has only waited for its peers.
    """
    assert site.run(kill_point=KillPoint(0, (ALL, 0, 0))).kind == "killed"
    eventually(lambda: site.last_index("n1") == 3, why="n1 does not wait")
    site.kill("n1")
    assert site.run(kill_point=KillPoint(0, (0, ALL, ALL))).kind == "killed"
    site.writer.wait_for(50)
    assert site.formed() == []
    site.outage()


def test_what_was_written_during_an_interrupted_bootstrap_outlives_a_disk(site: Site) -> None:
    """All hosts still have ``bootstrap.env``, so a second bootstrap would create an empty cluster."""
    interrupt_bootstrap(site)
    site.wipe("n3")

    result = site.verified_run()

    assert result.kind == "cold-start"
    assert result.plan is not None
    assert {step.host for turn in result.plan.turns for step in turn.steps} == {"n1", "n2"}
    refused = site.verified_run()
    assert "[member-data-lost]" in refused.refusal
    site.run_until_stable()


def test_a_new_disk_does_not_outvote_written_data(site: Site) -> None:
    interrupt_bootstrap(site)
    site.wipe("n3")
    site.start_with_a_new_disk("n3")
    assert site.last_index("n3") == site.last_index("n1") == 3

    result = site.verified_run()

    assert result.kind == "cold-start"
    assert result.plan is not None
    assert "n2" in {step.host for step in result.plan.turns[0].steps}
    site.run_until_stable()


def test_two_members_that_missed_the_bootstrap_both_join(make_site: t.Callable[..., Site]) -> None:
    """Two servers of etcd 3.5 that join at the same moment wait for each other forever."""
    site = make_site(ETCD_3_5, 5)
    assert site.run(kill_point=KillPoint(0, (ALL, 0, ALL, ALL, 0))).kind == "killed"
    site.writer.wait_for(50)

    result = site.verified_run()

    assert result.plan is not None
    assert [[step.host for step in turn.steps if step.starts] for turn in result.plan.turns] == [["n2"], ["n5"]]
    assert site.verified_run().kind == "nothing"


def test_all_disks_gone_is_refused_and_all_come_back(site: Site) -> None:
    """Formed members are never bootstrapped again, and all writes are there once the disks are back."""
    site.verified_run()
    site.writer.wait_for(50)
    site.outage()
    for number, host in enumerate(site.names):
        site.wipe(host, mounted=number > 0)

    refused = site.verified_run().refusal

    assert all(re.search(rf"{host} .*\[member-data-lost\]", refused) for host in site.names)
    site.bring_back("n2")
    assert "[quorum-lost]" in site.verified_run().refusal
    site.run_until_stable()


def test_data_that_was_moved_by_hand_is_cold_started(site: Site) -> None:
    """On each host, ``etcd.env`` still names the previous data directory."""
    site.verified_run()
    site.writer.wait_for(50)
    site.outage()
    for host in site.names:
        site.data(host).rename(site.directory / host / "disk")
    site.disk = "disk"
    assert site.verified_run().kind == "cold-start"
    site.run_until_stable()


def test_an_old_disk_that_comes_back_does_not_harm_a_new_cluster(site: Site) -> None:
    """Reinstalled machines form a new cluster, with a different identity than the one on their previous disks."""
    site.verified_run()
    site.outage()
    old = {}
    for host in site.names:
        site.wipe(host, mounted=False)
        old[host] = site.detached.pop(host)
        shutil.rmtree(site.directory / host)
    site.writer.stop()
    site.writer = Writer(site.directory / "second.log", site.urls())
    assert site.verified_run().kind == "bootstrap"
    site.writer.wait_for(50)

    site.wipe("n1", mounted=False)
    new = site.detached.pop("n1")
    old["n1"].rename(site.data("n1"))
    site.service("n1").start()
    site.writer.wait_for(20)  # If n1 was the leader, the new cluster has no quorum until an election has ended.

    assert re.search(r"n1 .*\[data-of-another-member\]", site.run().refusal)
    site.writer.wait_for(20)
    site.service("n1").stop()
    shutil.rmtree(site.data("n1"))
    new.rename(site.data("n1"))
    site.run_until_stable()


def test_two_members_are_cold_started_while_a_wiped_member_stays_down(site: Site) -> None:
    site.verified_run()
    site.writer.wait_for(20)
    site.outage()
    site.wipe("n3")

    result = site.verified_run()

    assert result.kind == "cold-start"
    assert result.plan is not None
    assert {step.host for turn in result.plan.turns for step in turn.steps} == {"n1", "n2"}
    assert any(warning.startswith("n3 ") for warning in result.plan.warnings)
    since = time.time()
    site.service("n3").start()
    eventually(lambda: site.service("n3").log(since=since), why="a wiped member does not start")
    eventually(lambda: site.service("n3").observed().state == "inactive", why="a wiped member keeps running")
    assert site.with_data() == ["n1", "n2"]
    assert "[member-data-lost]" in site.verified_run().refusal
    site.writer.wait_for(20)
    site.run_until_stable()


@pytest.mark.parametrize("case", soak_except(range(30), range(6)))
def test_a_random_history_loses_no_acknowledged_write(
    make_site: t.Callable[..., Site], base_seed: int, case: int
) -> None:
    """To repeat one case, use ``--soak --seed=SEED -k "random_history and [CASE]"``."""
    seed = base_seed + case
    version, size = VERSIONS[case % len(VERSIONS)], SIZES[case // len(VERSIONS) % len(SIZES)]
    print(f"seed {seed}: {size} members of {version}")
    History(make_site(version, size), seed).play(LENGTH)
