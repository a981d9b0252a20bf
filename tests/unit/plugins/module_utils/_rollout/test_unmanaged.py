# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Supervisor
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    BOOTSTRAP,
    ENVIRONMENT,
    ME,
    THEIRS,
    Host,
    Killed,
    check,
    expect_rollback,
    request_for,
    running,
    update,
)


@pytest.fixture(params=[None, "theirs", "container"], ids=["packaged unit", "hand-written unit", "container"])
def unmanaged(formed: Host, request: pytest.FixtureRequest) -> Host:
    """Return an unmanaged member. A package's unit is in a different directory than the collection's unit."""
    formed.files.clear()
    formed.written = formed.loaded = None if request.param == "container" else request.param
    formed._run()
    formed.keeper = Supervisor("docker", "etcd1", restarts="always") if request.param == "container" else None
    formed.calls.clear()
    return formed


def test_adopt_unmanaged_server(unmanaged: Host) -> None:
    result = update(unmanaged, request_for(unmanaged))
    assert unmanaged.calls == ["write_unit", "reload", *(["hand over"] if unmanaged.keeper else []), "restart"]
    assert unmanaged.process is not None
    assert unmanaged.process.environment == ENVIRONMENT
    assert not unmanaged.files.has_previous()
    assert result.member_id == ME
    assert any("etcd1" in action for action in result.actions) is (unmanaged.keeper is not None)
    assert update(unmanaged, request_for(unmanaged)).changed is False


@pytest.mark.parametrize("behaviour", ["exit", "end", "sick"])
def test_failed_adoption_restores_the_unmanaged_unit(unmanaged: Host, behaviour: str) -> None:
    unit = unmanaged.written
    with expect_rollback():
        update(unmanaged, request_for(unmanaged, settings={"ETCD_BEHAVE": behaviour}))
    assert unmanaged.written == unmanaged.loaded == unit
    assert unmanaged.process is not None
    assert unmanaged.process.environment == THEIRS
    assert os.listdir(unmanaged.files.config_dir) == []


def test_rolled_back_unmanaged_server_is_checked_at_its_own_address(unmanaged: Host) -> None:
    moved = {"ETCD_LISTEN_CLIENT_URLS": "https://192.0.2.1:9", "ETCD_BEHAVE": "exit"}
    with expect_rollback():
        update(unmanaged, request_for(unmanaged, settings=moved))


def test_killed_adoption_can_still_be_rolled_back(unmanaged: Host, tmp_path: Path) -> None:
    unit, number = unmanaged.written, 0
    while True:
        number += 1
        unmanaged.calls.clear()
        unmanaged.kill_at = number
        try:
            update(unmanaged, request_for(unmanaged, settings={"ETCD_ROUND": str(number)}))
        except Killed:
            unmanaged.kill_at = 0
            with expect_rollback():
                update(unmanaged, request_for(unmanaged, settings={"ETCD_BEHAVE": "exit"}))
            assert unmanaged.written == unit
            assert unmanaged.process is not None
            assert unmanaged.process.environment == THEIRS
            continue
        break
    assert number > 3


def test_adoption_of_a_stopped_server_saves_its_unit_or_supervisor(formed: Host) -> None:
    """A container may start it again at any time, as when it fails and has a restart policy."""
    for unit, keeper in (("theirs", None), (None, Supervisor("docker", "etcd1", restarts="always"))):
        formed.files.clear()
        formed.files.remove_after_reverted_adoption({})
        formed.written = formed.loaded = unit
        formed.process, formed.idle_keeper = None, keeper
        update(formed, request_for(formed, action="start"))
        assert formed.calls == ["write_unit", "reload", *(["hand over"] if keeper else []), "start"]
        former = formed.files.read_pre_adoption_files()
        assert former is not None
        assert (former.unit, former.keeper) == (unit, keeper)


def test_static_pod_that_has_returned_is_retired_without_a_restart(formed: Host) -> None:
    """kubeadm has written its manifest again."""
    formed.idle_keeper = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    before = running(formed).pid
    result = update(formed, request_for(formed, action="sync_files"))
    assert formed.calls == ["retire"]
    assert "/etc/kubernetes/manifests/etcd.yaml" in result.actions[0]
    assert running(formed).pid == before


def test_check_mode_retires_no_supervisor(formed: Host) -> None:
    formed.idle_keeper = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    assert check(formed, request_for(formed)).changed
    assert formed.calls == []


@pytest.mark.parametrize("case", ["no unit", "own unit", "restored data", "no data", "bootstrap.env"])
def test_start_is_no_adoption_unless_another_tool_has_run_the_data(
    host: Host, monkeypatch: pytest.MonkeyPatch, case: str
) -> None:
    units = {"no unit": None, "own unit": f"EnvironmentFile=-{host.files.path('bootstrap.env')}"}
    host.written = host.loaded = units.get(case, "theirs")
    if case == "restored data":
        observe = host.data
        monkeypatch.setattr(host, "data", lambda *paths: dataclasses.replace(observe(*paths), restored=1))
    elif case == "no data":
        host.data_state = "absent"
    elif case == "bootstrap.env":
        (host.root / "etc").mkdir()
        host.files.write_bootstrap(BOOTSTRAP)
    request = request_for(host, action="start", bootstrap=BOOTSTRAP if case == "no data" else None)
    for phase in ("start", "wait"):
        update(host, request, phase)
        assert host.files.read_pre_adoption_files() is None


def test_adoption_of_a_newer_minor_version_is_not_rolled_back_after_the_cluster_has_upgraded(unmanaged: Host) -> None:
    unmanaged.cluster_version = "3.7.0"
    with pytest.raises(ServerFailed, match=r"3\.7.*3\.6\.14"):
        update(unmanaged, request_for(unmanaged, "3.7.3", settings={"ETCD_BEHAVE": "exit"}))
    assert unmanaged.process is None


@pytest.mark.parametrize("unmanaged", ["theirs"], indirect=True)
def test_stopped_unmanaged_server_of_an_unknown_version_is_not_started_by_a_rollback(unmanaged: Host) -> None:
    unmanaged.process = None
    unmanaged.reported_version = ""
    with pytest.raises(ServerFailed) as caught:
        update(unmanaged, request_for(unmanaged, action="start", settings={"ETCD_BEHAVE": "exit"}))
    assert (caught.value.details["rolled_back"], unmanaged.process) == (False, None)
