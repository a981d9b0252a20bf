# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans that read or write keys while the cluster serves, and their calls."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.modules import restore, restore_keys, usage_info
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    RESTORE,
    RESTORE_KEYS,
    USAGE,
    HostPlan,
    Plan,
    Source,
    Step,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    ProvideOptions,
    RestoreKeysOptions,
    SnapshotOnController,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Call, Timing, generate_step_calls
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.outcome import describe_outcome
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, warnings_with
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired

FILE = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db", time=1000.0, revision=5)
CONTROLLER = Source("controller", "a file", "/home/me/x.db", time=1000.0)
KEYS: dict[str, t.Any] = {"operation": RESTORE, "keys": ("/app/",)}
HOST_PLAN = HostPlan(
    make_desired(1),
    member={"endpoints": ["https://a"], "ca_path": "/ca", "cluster_id": "c1", "name": "etcd1", "wait_timeout": 60.0},
    operation={"service": "etcd", "config_dir": "/etc/etcd"},
    local="/home/me/x.db",
)


def order(made: Plan) -> list[tuple[str, str]]:
    return [(step.action, step.host) for turn in made.turns for step in turn.steps]


def call_of(made: Plan) -> Call:
    return next(generate_step_calls(HOST_PLAN, made.turns[-1].steps[0], Timing()))


def test_a_member_with_the_snapshot_writes_the_keys() -> None:
    made = Scene().plan(**KEYS, source=FILE, delete_keys=True)
    assert (made.kind, order(made)) == (RESTORE_KEYS, [(RESTORE_KEYS, "etcd2")])
    call = call_of(made)
    assert (call.module, call.upload) == ("restore_keys", {})
    assert call.options == {
        "endpoints": ["https://a"],
        "ca_path": "/ca",
        "cluster_id": "c1",
        "snapshot": "/srv/x.db",
        "prefixes": ["/app/"],
        "overwrite": None,
        "expired": False,
        "delete": True,
    }
    assert set(call.options) <= set(restore_keys.argument_spec()["argument_spec"])


def test_the_member_with_the_wal_archive_restores_the_keys_itself() -> None:
    """The whole database does not pass through the controller to the same host."""
    archived = dataclasses.replace(FILE, kind="moment", place="/srv", moment=900.5)
    made = Scene().plan(**KEYS, source=archived)
    assert order(made) == [(RESTORE_KEYS, "etcd2")]
    call = call_of(made)
    assert call.upload == {}
    names = ("moment", "path", "cluster", "config_dir", "service")
    assert [call.options[name] for name in names] == ["900.5", "/srv", "etcd", "/etc/etcd", "etcd"]
    assert set(call.options) <= set(restore_keys.argument_spec()["argument_spec"])


@pytest.mark.parametrize(
    "source",
    [
        dataclasses.replace(FILE, kind="moment", place="/srv", moment=900.5, foreign="test (a1)"),
        dataclasses.replace(FILE, kind="moment", place="/srv"),
        dataclasses.replace(FILE, kind="restic", host=""),
    ],
)
def test_the_host_that_makes_a_snapshot_writes_its_keys(source: Source) -> None:
    """The snapshot never leaves it."""
    made = Scene().plan(**KEYS, source=source)
    assert [action for action, _host in order(made)] == [RESTORE_KEYS]
    calls = generate_step_calls(HOST_PLAN, made.turns[0].steps[0], Timing())
    call = next(calls)
    assert (call.module, call.options["state"], call.options["keep"]) == ("restore", "provided", True)
    assert (call.upload, call.fetch, call.options["source"]) == ({}, {}, source.kind)
    assert set(call.options) <= set(restore.argument_spec()["argument_spec"])
    call = calls.send({"kept": "/var/lib/x.db"})
    assert (call.module, call.options["snapshot"], call.options["discard"]) == ("restore_keys", "/var/lib/x.db", True)
    assert (call.upload, call.fetch) == ({}, {})
    assert set(call.options) <= set(restore_keys.argument_spec()["argument_spec"])


def test_a_dry_run_ends_if_the_host_cannot_make_the_snapshot_yet() -> None:
    made = Scene().plan(**KEYS, source=dataclasses.replace(FILE, kind="restic", host=""))
    step = made.turns[0].steps[0]
    calls = generate_step_calls(HOST_PLAN, step, Timing(), check_mode=True)
    next(calls)
    with pytest.raises(StopIteration):
        calls.send({"actions": []})
    assert describe_outcome("etcd", step, {"actions": []}) == ""


def test_a_follower_gets_a_snapshot_from_elsewhere() -> None:
    scene = Scene()
    made = scene.plan(**KEYS, source=CONTROLLER)
    ((_action, host),) = order(made)
    assert host != f"etcd{scene.leader}"
    assert call_of(made).upload == {"snapshot": "/home/me/x.db"}
    made = Scene().down(2).plan(**KEYS, source=FILE)
    assert order(made)[0] == ("provide", "etcd2"), "its server is down, but the snapshot is there"
    assert order(made)[1][1] != "etcd2"


@pytest.mark.parametrize(
    ("scene", "source", "code"),
    [
        (Scene(), Source(), "snapshot-missing"),
        (Scene(), dataclasses.replace(FILE, kind="data"), "quorum-present"),
        (Scene().down(1, 2), FILE, "no-healthy-member"),
    ],
)
def test_keys_are_only_restored_into_a_cluster_that_serves(scene: Scene, source: Source, code: str) -> None:
    assert scene.refusal(**KEYS, source=source) == {code: ["etcd"]}


def test_keys_of_another_cluster_are_noted() -> None:
    made = Scene().plan(**KEYS, source=dataclasses.replace(CONTROLLER, foreign="test (a1)"))
    assert warnings_with(made, "test (a1)")
    assert not Scene().plan(**KEYS, source=CONTROLLER).warnings


def test_a_follower_reports_the_usage_of_the_database() -> None:
    scene = Scene()
    made = scene.plan(operation=USAGE)
    ((action, host),) = order(made)
    local = scene.observed[host].local
    assert local is not None
    assert (action, host != f"etcd{scene.leader}") == (USAGE, True)
    call = call_of(made)
    assert (call.module, call.upload, call.options["endpoints"]) == ("usage_info", {}, [local.endpoint])
    assert set(call.options) <= set(usage_info.argument_spec()["argument_spec"])
    step = made.turns[0].steps[0]
    assert describe_outcome("etcd", step, {"msg": "keys: 1"}) == "cluster etcd: keys: 1"
    assert describe_outcome("etcd", step, {"msg": "no answer", "failed": True}) == ""
    assert Scene().down(1, 2).refusal(operation=USAGE) == {"no-healthy-member": ["etcd"]}


def test_the_outcome_shows_the_revision_and_the_time_of_the_snapshot() -> None:
    """The newest snapshot in a repository may be an hour old, if the log after it cannot be read."""
    snapshot = {"revision": 7000, "time": 5.0, "problem": "without the log since then: it is damaged."}
    keys = RestoreKeysOptions(SnapshotOnController(), ("/app/",), overwrite=True, delete=False)
    for step in (
        Step("etcd1", "provide", "", options=ProvideOptions("restic")),
        Step("etcd1", RESTORE_KEYS, "", options=keys),
    ):
        text = describe_outcome("etcd", step, {"snapshot": snapshot, "msg": "1 created"})
        assert all(value in text for value in ("7,000", "1970-01-01 00:00:05 UTC", "damaged"))
    assert text.endswith("\ncluster etcd: 1 created")


def test_a_wal_archive_on_a_stopped_member_is_passed_through_the_controller() -> None:
    archived = dataclasses.replace(FILE, kind="moment", place="/srv", moment=900.5)
    made = Scene().down(2).plan(**KEYS, source=archived)
    assert [action for action, _host in order(made)] == ["provide", RESTORE_KEYS]


def test_a_point_in_time_in_a_restic_repository_is_not_read_from_the_local_archive() -> None:
    made = Scene().plan(**KEYS, source=dataclasses.replace(FILE, kind="restic", moment=900.5))
    assert (call_of(made).module, call_of(made).options["source"]) == ("restore", "restic")
