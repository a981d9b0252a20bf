# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module ``server`` with real etcd on loopback, each member an entry of a Procfile."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import member_id
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess
from ansible_collections.quorum.etcd.tests.integration.server_site import KILLED, NEW, OLD, Site
from ansible_collections.quorum.etcd.tests.integration.support import eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, versions_since

pytestmark = pytest.mark.modules

HONCHO = Path(sys.executable).with_name("honcho")


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(tmp_path)
    try:
        yield made
    finally:
        made.close()


def assert_settled(site: Site, name: str) -> None:
    """Assert that a turn has left no temporary files, and that repeating it changes nothing."""
    assert not site.file(name, "previous").exists()
    assert not site.file(name, "bootstrap.env").exists()
    again = site.server(name).ok
    assert (again["changed"], again["actions"], again["changes"]) == (False, [], [])


@pytest.mark.parametrize("bootstrap", [Site.bootstrap, Site.bootstrap_at_once])
def test_a_bootstrap_forms_one_cluster_and_a_second_run_changes_nothing(
    site: Site, bootstrap: t.Callable[[Site], None]
) -> None:
    site.runner = HONCHO
    before = list(site.directory.iterdir())
    checked = site.call(site.bootstrap_options("n1"), check=True).ok
    assert checked["changed"] is True
    assert checked["actions"][-1] == "start n1"
    assert list(site.directory.iterdir()) == before

    bootstrap(site)

    observed = site.check_endpoints()
    assert all(one.healthy for one in observed.values())
    assert len({one.status.cluster_id for one in observed.values() if one.status}) == 1
    for name in site.names:
        pid = site.pid(name)
        assert_settled(site, name)
        assert site.pid(name) == pid
        assert oct(site.file(name, "data").stat().st_mode & 0o777) == "0o700"
        assert oct(site.file(name, "etcd.env").stat().st_mode & 0o777) == "0o640"
    assert f"export ETCDCTL_ENDPOINTS={site.client_urls['n1']}" in site.file("n1", "etcdctl.env").read_text()


def test_settings_and_the_release_change_with_a_leadership_transfer(site: Site) -> None:
    site.bootstrap()
    site.settings = {"ETCD_SNAPSHOT_COUNT": "20000"}
    leader = site.leader()
    follower = site.followers()[0]

    checked = site.server(follower, check=True).ok
    assert checked["changes"] == [{"key": "ETCD_SNAPSHOT_COUNT", "before": None, "after": "20000"}]
    assert [one["after_header"] for one in checked["diff"]] == ["environment"]
    assert "ETCD_SNAPSHOT_COUNT=20000" in checked["diff"][0]["after"]
    assert "ETCD_SNAPSHOT_COUNT" not in site.file(follower, "etcd.env").read_text()

    done = site.server(follower, reason="restart (why)").ok
    assert done["actions"] == [f"write {site.file(follower, 'etcd.env')}", f"restart {follower}"]
    assert done["member_id"] == member_id([site.peer_urls[follower]], "token")
    assert_settled(site, follower)
    # Neither check mode nor a run without changes is logged.
    first, second = site.file(follower, "changes.log").read_text().splitlines()
    assert f"start {follower}" in first
    assert second.endswith("Z restart (why): ETCD_SNAPSHOT_COUNT")

    last = site.server(leader, transfer_to=[follower]).ok
    assert last["actions"][0] == f"transfer leadership to {follower}"
    assert site.leader() == follower
    assert_settled(site, leader)

    site.version = NEW
    upgraded = site.server(leader).ok
    assert [change["key"] for change in upgraded["changes"]] == ["executable"]
    versions = site.check_endpoints()[leader].versions
    assert versions is not None
    assert versions.server == NEW
    assert_settled(site, leader)


def test_setting_that_makes_etcd_exit_is_rolled_back(site: Site) -> None:
    site.bootstrap()
    name = site.followers()[0]
    before = site.file(name, "etcd.env").read_text()
    site.settings = {"ETCD_CIPHER_SUITES": "nope"}
    site.version = NEW

    failure = site.server(name).failure

    assert failure["rolled_back"] is True
    assert f"{site.pid(name)}" in failure["msg"], "the process that runs the previous configuration"
    assert not any("closed network connection" in line for line in failure["log"]), "the log is that of the new process"
    assert 'suite "nope"' in failure["msg"], "the error that etcd logged"
    assert failure["log"]
    noted = site.file(name, "changes.log").read_text().splitlines()[-1]
    assert re.search(r"ETCD_CIPHER_SUITES.*rolled back", noted)
    assert site.file(name, "etcd.env").read_text() == before
    assert site.file(name, "release").readlink() == release(OLD)
    assert site.check_endpoints()[name].healthy
    site.settings, site.version = {}, OLD
    assert_settled(site, name)


def test_failed_first_start_is_left_stopped_and_can_be_repeated(site: Site) -> None:
    site.settings = {"ETCD_CIPHER_SUITES": "nope"}
    failure = site.call(site.bootstrap_options("n1")).failure
    assert failure["rolled_back"] is False
    assert failure["log"]
    assert "first start" in failure["msg"]
    assert site.pid("n1") == 0

    site.settings = {}
    site.bootstrap()
    assert_settled(site, "n1")


def test_data_of_another_member_and_lost_data_are_refused(site: Site) -> None:
    site.bootstrap()
    name = site.followers()[0]
    pid = site.pid(name)
    refused = site.server(name, member_id="abc").failure
    assert re.search(rf"{member_id([site.peer_urls[name]], 'token')} .* abc\b", refused["msg"])
    assert f"mv {site.file(name, 'data')}/member " in refused["remedy"]
    assert site.pid(name) == pid

    site.service(name).stop()
    site.file(name, "data").rename(site.file(name, "lost"))
    refused = site.server(name, action="start").failure
    assert str(site.file(name, "data")) in refused["msg"]
    assert site.pid(name) == 0


def test_gate_refuses_to_restart_without_quorum(site: Site) -> None:
    site.bootstrap()
    down, name = site.followers()[0], site.leader()
    pid = site.pid(name)
    site.service(down).stop()
    site.settings = {"ETCD_SNAPSHOT_COUNT": "20000"}

    refused = site.server(name, gate_timeout=1).failure
    assert down in refused["msg"]
    assert site.pid(name) == pid
    assert "20000" not in site.file(name, "etcd.env").read_text()
    assert not site.file(name, "previous").exists()

    assert site.server(down, action="start", wait_for_quorum=False).ok["actions"][-1] == f"start {down}"
    assert site.server(name).ok["changed"] is True


def test_drift_is_corrected_without_a_restart(site: Site) -> None:
    site.bootstrap()
    pid = site.pid("n1")
    site.file("n1", "etcd.env").write_text("ETCD_NAME=other\n")
    site.file("n1", "data").chmod(0o755)
    done = site.server("n1", action="sync_files").ok
    assert done["changed"] is True
    assert len(done["actions"]) == 2
    assert site.pid("n1") == pid
    assert_settled(site, "n1")


def spread(steps: int, points: int = 4) -> list[int]:
    """Return evenly spaced steps at which to kill a run. The unit tests cover every step."""
    return sorted({1 + number * (steps - 1) // (points - 1) for number in range(points)})


def test_a_killed_first_start_is_completed_by_the_next_run(tmp_path: Path) -> None:
    def attempt(step: int) -> int:
        directory = tmp_path / str(step)
        directory.mkdir()
        site = Site(directory, size=1)
        try:
            done = site.call(site.bootstrap_options("n1"), kill_at=step)
            assert (done.code == KILLED) is (step > 0)
            formed = site.file("n1", "data").exists() and not site.file("n1", "bootstrap.env").exists()
            again = site.server("n1") if formed and site.pid("n1") else site.call(site.bootstrap_options("n1"))
            assert again.ok["member_id"] == member_id([site.peer_urls["n1"]], "token"), step
            assert site.check_endpoints()["n1"].healthy, step
            assert_settled(site, "n1")
            return done.steps
        finally:
            site.close()

    steps = attempt(0)
    assert steps > 10
    for step in spread(steps):
        attempt(step)


def test_a_killed_update_or_rollback_is_completed_by_the_next_run(site: Site) -> None:
    """An update with an invalid setting is killed, and an update with a valid setting follows.

    The member must be healthy afterwards, and its previous configuration must never be lost.
    """
    site.bootstrap()
    name = site.followers()[0]
    number = 0

    def attempt(step: int) -> int:
        nonlocal number
        number += 1
        site.settings = {"ETCD_SNAPSHOT_COUNT": str(20000 + number), "ETCD_CIPHER_SUITES": "nope"}
        done = site.server(name, kill_at=step)
        assert (done.code == KILLED) is (step > 0)
        if step % 2:
            failure = site.server(name).failure
            assert failure.get("rolled_back") is True, (step, failure["msg"])
        site.settings = {"ETCD_SNAPSHOT_COUNT": str(30000 + number)}
        assert site.server(name).ok["changed"] is True, step
        assert site.check_endpoints()[name].healthy
        process = _process.observe(site.pid(name))
        assert process is not None
        assert process.environment["ETCD_SNAPSHOT_COUNT"] == str(30000 + number)
        leftovers = [
            path.name for path in site.directory.joinpath(name).iterdir() if path.name.startswith((".", "previous"))
        ]
        assert leftovers == [], step
        return done.steps

    steps = attempt(0)
    assert steps > 10
    for step in spread(steps):
        attempt(step)


def test_runner_and_umask_do_not_matter(site: Site) -> None:
    site.runner = HONCHO
    before = os.umask(0o077)
    try:
        site.bootstrap()
    finally:
        os.umask(before)
    assert oct(site.file("n1", "etcdctl.env").stat().st_mode & 0o777) == "0o644"


@pytest.mark.soak  # etcd takes 7 s to report that it cannot join
@pytest.mark.parametrize("version", versions_since(ETCD_3_5))
def test_a_member_with_writes_that_the_cluster_has_lost_is_left_stopped(site: Site, version: str) -> None:
    """Only n1 and n2 store some writes. Then n1 goes back to an older disk, and forms a quorum with n3."""

    def kill(name: str) -> None:
        os.kill(site.pid(name), signal.SIGKILL)
        site.service(name).stop()

    def write(count: int) -> None:
        with contextlib.closing(connect(site.client_urls["n1"], Connection())) as client:
            eventually(lambda: client.healthy()[0], why="there is no quorum")
            for number in range(count):
                client.put(b"key%d" % number, b"value")

    site.version = version
    site.bootstrap()
    assert site.server("n3", state="stopped").ok
    shutil.copytree(site.file("n1", "data"), site.directory / "image")
    write(20)
    kill("n1")
    kill("n2")
    shutil.rmtree(site.file("n1", "data"))
    (site.directory / "image").rename(site.file("n1", "data"))
    start: dict[str, t.Any] = {"action": "start", "wait_for_quorum": False}
    for phase in ("start", "wait"):
        for name in ("n1", "n3"):
            assert site.server(name, phase=phase, **start).ok
    write(30)

    failure = site.server("n2", start_timeout=12, **start).failure
    assert re.search(rf"LOST.*{site.file('n2', 'data')}", failure["msg"])
    assert not site.pid("n2")
    options = site.options("n2")
    instance = {name: options[name] for name in ("deployment", "procfile_dir", "service", "config_dir", "data_dir")}
    observed = ModuleProcess("server_info", instance).wait().result["server"]
    leader = site.check_endpoints()["n1"].status
    assert leader is not None
    assert observed["data"]["stuck_term"] == leader.raft_term
