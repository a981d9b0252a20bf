# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Change
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.differences import with_readable_differences
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan, Step, Turn
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import (
    PlannedChange,
    encode_changes,
    list_warnings,
    merge_hosts,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.protection import (
    list_fencing_changes,
    list_protection_changes,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_changes import list_step_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.text import plan_text
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import CHANGED, Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import UNIT, make_desired

PLAIN, SECURE = "http://10.0.0.1:2379", "https://10.0.0.1:2379"
CLIENT_URLS, PEER_URLS = "ETCD_LISTEN_CLIENT_URLS", "ETCD_LISTEN_PEER_URLS"
FENCED_UNIT = f"{UNIT}ExecStartPost=systemd-run --unit=etcd-fence watch\n"


def codes_by_host(scene: Scene, **options: t.Any) -> dict[str, list[str]]:
    plan = with_readable_differences(scene.plan(**options), scene.desired, scene.observed, {})
    codes: dict[str, list[str]] = {}
    for change in list_step_changes(plan, scene.desired, scene.observed):
        (host,) = change.hosts
        codes.setdefault(host, []).append(change.code)
    return codes


def shown_differences(scene: Scene) -> list[Change]:
    plan = with_readable_differences(scene.plan(), scene.desired, scene.observed, {})
    return [change for turn in plan.turns for step in turn.steps for change in step.changes]


def test_a_change_without_a_turn_is_not_nothing_to_do() -> None:
    changes = merge_hosts(PlannedChange("firewall-open", "firewall", (host,), "opens 2380") for host in ("a", "b"))
    lines = plan_text(Plan("etcd", "nothing"), changes=changes).splitlines()
    assert lines == ["cluster etcd: planned changes", "  firewall on a, b: opens 2380"]


def test_a_run_that_has_made_changes_does_not_say_nothing_to_do() -> None:
    assert "nothing to do" not in plan_text(Plan("etcd", "nothing"), ["a note"], continues=True)


def test_only_a_change_with_a_warning_removes_protection() -> None:
    changes = [
        PlannedChange("tls-off", "TLS", ("a",), "goes off", warning="Anyone can connect."),
        PlannedChange("tls-off", "TLS", ("b",), "becomes optional", warning="Anyone can connect."),
        PlannedChange("tls-on", "TLS", ("c",), "goes on"),
    ]
    assert [entry["removes_protection"] for entry in encode_changes("etcd", changes)] == [True, True, False]
    assert list_warnings("etcd", changes) == ["cluster etcd: Anyone can connect."]


def test_a_code_must_be_documented() -> None:
    with pytest.raises(ValueError, match="reboot"):
        PlannedChange("reboot", "host", (), "reboots")


def test_each_part_of_a_step_has_its_code() -> None:
    assert codes_by_host(Scene()) == {}
    assert codes_by_host(Scene(1, formed=False)) == {"etcd1": ["server-start"]}
    assert codes_by_host(Scene().down(2)) == {"etcd2": ["server-start"]}
    assert codes_by_host(Scene().set_desired(2, settings=CHANGED)) == {"etcd2": ["server-restart"]}
    assert codes_by_host(Scene().set_desired(2, enabled=False)) == {"etcd2": ["server-files"]}
    assert codes_by_host(Scene(), remove=("etcd3",)) == {"etcd3": ["member-remove", "server-remove"]}
    assert codes_by_host(Scene().wipe(3), replace=("etcd3",)) == {
        "etcd3": ["member-remove", "server-remove", "member-add", "server-start", "member-promote"]
    }


def test_waiting_for_a_server_is_no_restart() -> None:
    scene = Scene()
    plan = Plan("etcd", "converge", (Turn((Step("etcd1", "start", "is unhealthy"),), ""),))
    assert list(list_step_changes(plan, scene.desired, scene.observed)) == []


@pytest.mark.parametrize(
    ("other_changes", "is_certain"),
    [
        ({}, False),
        ({"deployment": "systemd"}, True),
        ({"version": "3.6.17"}, True),
        ({"settings": CHANGED}, True),
        ({"unit": FENCED_UNIT}, True),
    ],
)
def test_a_new_image_name_alone_may_not_restart_the_server(other_changes: dict[str, t.Any], is_certain: bool) -> None:
    scene = Scene().set_desired(1, **{"deployment": "podman", "release": "renamed:v3.6.16", **other_changes})
    plan = Plan("etcd", "converge", (Turn((Step("etcd1", "restart", "runs with different settings"),), ""),))
    (change,) = list_step_changes(plan, scene.desired, scene.observed)
    assert (change.code, change.certain) == ("server-restart", is_certain)


def test_a_new_peer_url_is_shown() -> None:
    scene = Scene().set_desired(2, peer_urls=("http://10.0.0.2:2390",))
    assert Change("peer URLs", "http://10.0.0.2:2380", "http://10.0.0.2:2390") in shown_differences(scene)
    assert "member-peer-url" in codes_by_host(scene)["etcd2"]


def test_a_restart_shows_the_changed_files_instead_of_a_digest() -> None:
    settings = {"QUORUM_CONFIG_DIGEST": "fedcba9876543210"}
    scene = Scene().set_desired(2, unit=f"{UNIT}\nNice=-5\n", enabled=False, settings=settings)
    assert shown_differences(scene) == [Change("unit", None, "Nice=-5"), Change("enabled", "true", "false")]
    assert [change.key for change in shown_differences(Scene().set_desired(2, settings=settings))] == ["unit"]


def test_a_rename_does_not_list_the_comment_that_repeats_the_name() -> None:
    scene = Scene().set_desired(2, name="new", unit=f"# etcd: new\n{UNIT}")
    assert [change.key for change in shown_differences(scene)] == ["ETCD_NAME"]


def test_hashed_ca_files_are_shown_by_the_names_of_their_cas() -> None:
    old, new = (f"/etc/etcd/tls/ca-{digit * 12}.crt" for digit in "12")
    changes = (Change("ETCD_TRUSTED_CA_FILE", old, new), Change("ETCD_PEER_TRUSTED_CA_FILE", "/a.crt", "/b.crt"))
    scene, plan = Scene(), Plan("etcd", "converge", (Turn((Step("etcd1", "restart", "", changes),), ""),))
    shown = with_readable_differences(plan, scene.desired, scene.observed, {old: "A", new: "A and B"})
    assert shown.turns[0].steps[0].changes == (Change("CAs for clients", "A", "A and B"), changes[1])


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ({CLIENT_URLS: SECURE}, {CLIENT_URLS: SECURE}, []),
        ({CLIENT_URLS: SECURE}, {CLIENT_URLS: PLAIN}, ["tls-off"]),
        ({CLIENT_URLS: SECURE}, {CLIENT_URLS: f"{PLAIN},{SECURE}"}, ["tls-off"]),
        ({CLIENT_URLS: f"{PLAIN},{SECURE}"}, {CLIENT_URLS: PLAIN}, ["tls-off"]),
        ({CLIENT_URLS: SECURE}, {CLIENT_URLS: f"{SECURE},http://127.0.0.1:2379"}, []),
        ({PEER_URLS: SECURE}, {PEER_URLS: PLAIN}, ["tls-off"]),
        ({CLIENT_URLS: PLAIN}, {CLIENT_URLS: f"{PLAIN},{SECURE}"}, ["tls-on"]),
        ({CLIENT_URLS: f"{PLAIN},{SECURE}"}, {CLIENT_URLS: SECURE}, ["tls-on"]),
        ({CLIENT_URLS: SECURE, "ETCD_TRUSTED_CA_FILE": "/ca"}, {CLIENT_URLS: SECURE}, ["protection-off"]),
        ({"ETCD_CLIENT_CRL_FILE": "/crl"}, {}, ["protection-off"]),
        ({"ETCD_CLIENT_CRL_FILE": "/crl"}, {"ETCD_CLIENT_CRL_FILE": "/new"}, []),
        ({"ETCD_TLS_MIN_VERSION": "TLS1.3"}, {}, ["protection-off"]),
        ({}, {"ETCD_TLS_MIN_VERSION": "TLS1.3"}, []),
        ({}, {"ETCD_UNSAFE_NO_FSYNC": "true"}, ["protection-off"]),
    ],
)
def test_lost_protection_causes_a_warning(before: dict[str, str], after: dict[str, str], expected: list[str]) -> None:
    observed = Scene().change(1, "process", environment=make_desired(1, settings=before).environment).observed["etcd1"]
    changes = list(list_protection_changes(make_desired(1, settings=after), observed))
    assert [change.code for change in changes] == expected
    assert all(bool(change.warning) == change.code.endswith("-off") for change in changes)


def test_a_new_server_loses_no_protection() -> None:
    desired = make_desired(1, settings={"ETCD_UNSAFE_NO_FSYNC": "true"})
    assert list(list_protection_changes(desired, Scene(formed=False).observed["etcd1"])) == []


@pytest.mark.parametrize(
    ("before", "after", "code"), [(UNIT, FENCED_UNIT, "fencing-on"), (FENCED_UNIT, UNIT, "fencing-off")]
)
def test_a_change_of_fencing_is_announced(before: str, after: str, code: str) -> None:
    scene = Scene().change(1, "files", unit=before)
    (change,) = list_fencing_changes(dataclasses.replace(scene.desired[0], unit=after), scene.observed["etcd1"])
    assert (change.code, bool(change.warning)) == (code, code == "fencing-off")


def test_a_verb_begins_the_line_of_a_change() -> None:
    change = PlannedChange("release-install", "etcd 3.6.18", ("etcd1",), "in /opt", verb="install")
    assert str(change) == "install etcd 3.6.18 on etcd1 in /opt"
