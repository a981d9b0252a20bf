# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    BOOTSTRAP,
    Host,
    check,
    first_start,
    request_for,
    running,
    update,
)


def test_check_mode_predicts_the_actions_without_changes(host: Host) -> None:
    host.data_state = "absent"
    predicted = check(host, first_start(host))
    assert host.calls == []
    assert sorted(path.name for path in host.root.iterdir()) == ["opt"]
    done = update(host, first_start(host))
    assert predicted.actions == [one for one in done.actions if not one.startswith("remove")]
    assert not check(host, request_for(host)).changed

    request = request_for(host, "3.6.16", settings={"ETCD_X": "1"}, unit="unit 2")
    predicted = check(host, request)
    assert host.calls == []
    assert predicted.changes == update(host, request).changes
    assert predicted.after["environment"]["ETCD_X"] == "1"
    assert predicted.before["unit"] == "unit 1"


def test_check_mode_skips_the_gate(formed: Host) -> None:
    formed.healthy_peers = set()
    begun = formed.clock.now
    assert check(formed, request_for(formed, settings={"ETCD_X": "1"})).changed
    assert formed.clock.now == begun


def test_secrets_are_never_shown(host: Host) -> None:
    host.data_state = "absent"
    request = first_start(host)
    request = dataclasses.replace(request, bootstrap={**BOOTSTRAP, "ETCD_DISCOVERY_PASSWORD": "hunter2"})
    assert "hunter2" not in repr(check(host, request))
    update(host, request, "start")
    running(host).environment["ETCD_BEHAVE"] = "sick"
    host.data_state = "empty"
    result = update(host, dataclasses.replace(request, bootstrap={**BOOTSTRAP, "ETCD_DISCOVERY_PASSWORD": "other99"}))
    assert "ETCD_DISCOVERY_PASSWORD: *** → ***" in map(str, result.changes)
    assert "hunter2" not in repr(result)
    assert "other99" not in repr(result)


def test_check_mode_does_not_reload_the_service_manager(formed: Host) -> None:
    formed.process = None
    formed.loaded = "outdated"
    check(formed, request_for(formed, action="start"))
    assert formed.calls == []


def test_check_mode_does_not_wait_for_the_cluster_version(formed: Host) -> None:
    formed.cluster_version = "3.5.0"
    begun = formed.clock.now
    assert check(formed, request_for(formed, "3.7.3")).changed
    assert formed.clock.now == begun


def test_check_mode_predicts_that_incomplete_data_is_moved_aside(host: Host) -> None:
    host.data_state = "incomplete"
    assert check(host, first_start(host)).actions[0].startswith(f"move {host.root}/data ")
    assert host.calls == []


def test_check_mode_predicts_the_restart_for_a_raft_snapshot(formed: Host) -> None:
    actions = check(formed, request_for(formed, "3.7.3", snapshot_index=50)).actions
    assert sum(action.startswith("restart etcd") for action in actions) == 2
    assert formed.calls == []


@pytest.mark.parametrize("has_previous", [True, False])
@pytest.mark.parametrize("behaviour", ["", "sick"])
def test_check_mode_predicts_the_removal_of_bootstrap_env_only_for_a_healthy_server(
    host: Host, behaviour: str, has_previous: bool
) -> None:
    host.data_state = "absent"
    request = first_start(host, settings={"ETCD_BEHAVE": behaviour})
    update(host, request, "start")
    if not has_previous:
        host.files.drop_previous()
    assert any("bootstrap.env" in action for action in check(host, request).actions) is (behaviour != "sick")
    assert host.files.read("bootstrap.env") is not None
    assert host.files.has_previous() is has_previous


def test_diff_of_a_first_start_shows_the_bootstrap_settings(host: Host) -> None:
    host.data_state = "absent"
    result = check(host, first_start(host))
    assert result.before == {"environment": {}, "release": None, "unit": None, "bootstrap": {}}
    assert result.after["bootstrap"] == BOOTSTRAP


def test_diff_shows_the_bootstrap_settings_that_are_replaced(host: Host) -> None:
    host.data_state = "absent"
    update(host, first_start(host), "start")
    other = {**BOOTSTRAP, "ETCD_INITIAL_CLUSTER_TOKEN": "y"}
    result = check(host, dataclasses.replace(first_start(host), bootstrap=other))
    assert (result.before, result.after) == ({"bootstrap": BOOTSTRAP}, {"bootstrap": other})
