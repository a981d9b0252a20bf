# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    Status,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import MODE, RETENTION
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.compaction import (
    FROM_REPOSITORY,
    RestoredData,
    note_missing_compaction,
    note_restored_compaction,
    summarize_compaction,
    with_default_compaction,
    with_described_compaction,
    with_restored_compaction,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import environment
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_system
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

Settings = t.Mapping[str, t.Any]

OFF: Settings = {}
HOURLY: Settings = {RETENTION: "1h"}
BY_REVISION: Settings = {MODE: "revision", RETENTION: "1000"}

LEARNER_ID = "4"
MEMBERS = tuple(Member(number, f"etcd{number}", (), is_learner=number == LEARNER_ID) for number in "1234")

BLANK = ObservedHost(
    "", make_system("host"), ObservedService("etcd", exists=False), ObservedFiles(), ObservedData("/d", "/d", "absent")
)


def reimaged(member_id: str, cluster_id: str = "c1") -> ObservedHost:
    """Return a host that has the data of one of three voters, but no configuration."""
    data = ObservedData("/d", "/d", "initialised", member_id, cluster_id, peer_urls=dict.fromkeys("123", ()))
    return dataclasses.replace(BLANK, data=data)


def stopped(settings: Settings, member_id: str = "2", cluster_id: str = "c1") -> ObservedHost:
    files = ObservedFiles(environment={"ETCD_NAME": member_id, **environment(settings)})
    return dataclasses.replace(reimaged(member_id, cluster_id), files=files)


def running(settings: Settings, member_id: str = "2") -> ObservedHost:
    """Return a healthy member of a cluster whose leader has the ID ``1``."""
    host = stopped(settings, member_id)
    status = Status(member_id, "c1", "3.6.18", leader_id="1")
    return dataclasses.replace(
        host,
        process=ObservedProcess(7, "/opt/etcd/3.6.18/etcd", dict(host.files.environment or {}), 0.0),
        local=ObservedEndpoint("", True, status=status, members=MEMBERS),
    )


def leader(settings: Settings) -> ObservedHost:
    return running(settings, "1")


def choose_specs(
    *hosts: ObservedHost,
    restored: RestoredData | None = None,
    recorded: t.Any = None,
    has_history: bool = True,
    **variables: t.Any,
) -> tuple[MemberSpec, ...]:
    specs = [spec(number, **variables) for number in range(1, len(hosts) + 1)]
    observed = {own.host: host for own, host in zip(specs, hosts)}
    if restored is not None:
        return with_restored_compaction(specs, observed, restored, recorded)
    return with_default_compaction(specs, observed, recorded, has_history=has_history)


def choose(*hosts: ObservedHost, **arguments: t.Any) -> list[Settings]:
    """Return the settings for compaction in the desired environment of each host."""
    names = {"ETCD_AUTO_COMPACTION_MODE": MODE, "ETCD_AUTO_COMPACTION_RETENTION": RETENTION}
    environments = [desired_member(own).environment for own in choose_specs(*hosts, **arguments)]
    return [{names[name]: value for name, value in each.items() if name in names} for each in environments]


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({}, HOURLY),
        ({MODE: "periodic"}, {MODE: "periodic", **HOURLY}),
        ({MODE: "revision"}, {MODE: "revision"}),
        ({RETENTION: 0}, {RETENTION: "0"}),
        ({RETENTION: None}, OFF),
        (BY_REVISION, BY_REVISION),
    ],
)
def test_a_new_cluster_compacts_after_an_hour_unless_the_user_decides(settings: Settings, expected: Settings) -> None:
    assert choose(BLANK, BLANK, settings=settings) == [expected] * 2


def test_the_unused_server_of_a_package_is_no_existing_cluster() -> None:
    unused = dataclasses.replace(BLANK, data=ObservedData("/d", "/d", "initialised", "1", "c1", unused=True))
    assert choose(unused, BLANK) == [HOURLY] * 2


@pytest.mark.parametrize("settings", [OFF, HOURLY, BY_REVISION, {MODE: "periodic", RETENTION: "8"}])
def test_running_stopped_and_new_members_get_what_the_cluster_has(settings: Settings) -> None:
    assert choose(leader(settings), stopped(settings), BLANK) == [settings] * 3
    assert choose(stopped(settings), stopped(settings)) == [settings] * 2
    assert choose(stopped(settings), BLANK, restored=RestoredData()) == [settings] * 2


def test_an_explicit_retention_replaces_the_kept_mode_too() -> None:
    assert choose(leader(BY_REVISION), BLANK, settings=HOURLY) == [HOURLY] * 2


def test_with_mixed_values_no_member_restarts_and_no_further_member_compacts() -> None:
    assert choose(leader(OFF), running(HOURLY), stopped(HOURLY), BLANK) == [OFF, HOURLY, OFF, OFF]


def test_equivalent_spellings_are_not_mixed() -> None:
    spelled_out = {MODE: "periodic", RETENTION: "60m"}
    assert choose(leader(HOURLY), stopped(spelled_out), BLANK) == [HOURLY, spelled_out, HOURLY]


@pytest.mark.parametrize(("cluster", "former"), [(OFF, HOURLY), (HOURLY, OFF)])
def test_hosts_that_leave_or_join_again_do_not_decide(cluster: Settings, former: Settings) -> None:
    assert choose(leader(cluster), running(former), replace=("etcd2",)) == [cluster] * 2
    assert choose(leader(cluster), stopped(former, cluster_id="c2")) == [cluster] * 2
    assert choose(leader(cluster), running(former), BLANK, remove=("etcd2",)) == [cluster, former, cluster]


@pytest.mark.parametrize("settings", [{RETENTION: "1h\nETCD_FORCE_NEW_CLUSTER=true"}, {**HOURLY, MODE: "revision"}])
def test_an_invalid_answer_is_not_copied_to_other_hosts(settings: Settings) -> None:
    assert choose(leader(settings), BLANK)[1] == OFF


@pytest.mark.parametrize("settings", [OFF, HOURLY, BY_REVISION])
def test_a_reimaged_host_follows_the_leader_or_a_majority(settings: Settings) -> None:
    assert choose(leader(settings), reimaged("3")) == [settings] * 2
    assert choose(running(settings, "2"), running(settings, "3"), reimaged("1"), BLANK) == [settings] * 4
    assert choose(stopped(settings, "1"), stopped(settings, "2"), reimaged("3")) == [settings] * 3


def test_a_minority_without_the_leader_does_not_decide() -> None:
    assert choose(running(HOURLY, "2"), reimaged("3"), BLANK) == [HOURLY, OFF, OFF]
    assert choose(stopped(HOURLY, "2"), reimaged("1"), reimaged("3")) == [HOURLY, OFF, OFF]
    assert choose(stopped(HOURLY, "2"), BLANK) == [HOURLY, OFF]


def test_a_learner_does_not_count_toward_the_majority() -> None:
    assert choose(running(HOURLY, "2"), running(HOURLY, LEARNER_ID), BLANK) == [HOURLY, HOURLY, OFF]


def test_a_leader_that_leaves_only_decides_if_it_does_not_differ() -> None:
    assert choose(leader(HOURLY), BLANK, remove=("etcd1",)) == [HOURLY] * 2
    assert choose(leader(OFF), running(HOURLY, "2"), BLANK, remove=("etcd1",)) == [OFF, HOURLY, OFF]


def test_any_member_decides_while_the_cluster_has_no_history() -> None:
    assert choose(stopped(HOURLY), BLANK, BLANK, has_history=False) == [HOURLY] * 3


@pytest.mark.parametrize("recorded", [None, OFF, HOURLY, BY_REVISION])
def test_the_record_decides_if_no_host_has_a_configuration(recorded: Settings | None) -> None:
    assert choose(reimaged("1"), reimaged("2"), BLANK, recorded=recorded) == [recorded or OFF] * 3


def test_the_record_never_overrules_a_member() -> None:
    assert choose(leader(OFF), reimaged("2"), recorded=HOURLY) == [OFF] * 2
    assert choose(running(OFF, "2"), BLANK, recorded=HOURLY) == [OFF] * 2
    assert choose(leader(OFF), running(HOURLY, "2"), BLANK, recorded=HOURLY) == [OFF, HOURLY, OFF]


@pytest.mark.parametrize("settings", [OFF, BY_REVISION])
def test_a_restore_on_empty_hosts_follows_the_description_and_then_the_record(settings: Settings) -> None:
    assert choose(BLANK, BLANK, restored=RestoredData(dict(settings)), recorded=HOURLY) == [settings] * 2
    assert choose(BLANK, BLANK, restored=RestoredData(), recorded=settings) == [settings] * 2


def test_a_restore_gets_the_default_and_a_note_if_nothing_shows_the_setting() -> None:
    assert choose(BLANK, reimaged("1"), restored=RestoredData()) == [HOURLY] * 2
    (note,) = note_restored_compaction(choose_specs(BLANK, restored=RestoredData()))
    assert f"{RETENTION}=1h" in note
    assert not list(note_restored_compaction(choose_specs(BLANK, restored=RestoredData({}))))
    assert not list(note_restored_compaction(choose_specs(BLANK, restored=RestoredData(), settings={RETENTION: 0})))


def test_members_overrule_a_snapshot_of_their_own_cluster_if_they_agree() -> None:
    own, foreign = RestoredData(dict(BY_REVISION)), RestoredData(dict(BY_REVISION), is_foreign=True)
    assert choose(leader(OFF), BLANK, restored=own) == [OFF] * 2
    assert choose(leader(OFF), running(HOURLY), restored=own) == [BY_REVISION] * 2
    assert choose(leader(OFF), BLANK, restored=foreign) == [BY_REVISION] * 2
    assert choose(leader(OFF), BLANK, restored=RestoredData(is_foreign=True)) == [OFF] * 2


@pytest.mark.parametrize("stored", [{RETENTION: "1h\nETCD_FORCE_NEW_CLUSTER=true"}, {RETENTION: ["1h"]}, "1h"])
def test_invalid_stored_settings_are_unknown(stored: t.Any) -> None:
    assert choose(reimaged("1"), recorded=stored) == [OFF]
    assert choose(BLANK, restored=RestoredData(stored), recorded=BY_REVISION) == [BY_REVISION]


@pytest.mark.parametrize(
    ("settings", "described", "expected"),
    [
        ({}, None, HOURLY),
        ({}, OFF, OFF),
        ({}, BY_REVISION, BY_REVISION),
        ({}, {RETENTION: "-1"}, HOURLY),
        ({}, {RETENTION: "8h", "force-new-cluster": "true"}, {RETENTION: "8h"}),
        ({MODE: "revision"}, BY_REVISION, BY_REVISION),
        ({MODE: "revision"}, HOURLY, {MODE: "revision"}),
        ({MODE: "periodic"}, BY_REVISION, {MODE: "periodic"}),
    ],
)
def test_a_description_from_the_repository_replaces_the_planned_settings(
    settings: Settings, described: t.Any, expected: Settings
) -> None:
    (planned,) = choose_specs(BLANK, restored=RestoredData(is_in_repository=True), settings=settings)
    assert planned.compaction_origin == FROM_REPOSITORY
    desired = with_described_compaction(desired_member(planned), planned.compaction or {}, described)
    assert desired == desired_member(spec(1, settings=expected))


def test_the_repository_overrules_neither_the_inventory_nor_the_members() -> None:
    restored = RestoredData(is_in_repository=True)
    assert not choose_specs(BLANK, restored=restored, settings=HOURLY)[0].compaction_origin
    assert not choose_specs(leader(OFF), restored=restored)[0].compaction_origin


@pytest.mark.parametrize(
    ("hosts", "started_hosts", "expected"),
    [
        ((leader(BY_REVISION), BLANK), (), BY_REVISION),
        ((leader(HOURLY), running(OFF)), (), OFF),
        ((BLANK, BLANK), (), None),
        ((leader(HOURLY), running(HOURLY)), (), HOURLY),
        ((leader(HOURLY), running(HOURLY)), ("etcd1",), OFF),
        ((leader(HOURLY), running(HOURLY)), ("etcd1", "etcd2"), {RETENTION: "8h"}),
    ],
)
def test_the_value_to_record_is_what_the_members_have_and_is_off_if_they_differ(
    hosts: tuple[ObservedHost, ...], started_hosts: tuple[str, ...], expected: dict[str, str] | None
) -> None:
    specs = choose_specs(*hosts, settings={RETENTION: "8h"})
    observed = {own.host: host for own, host in zip(specs, hosts, strict=True)}
    assert summarize_compaction(specs, observed, started_hosts) == expected


@pytest.mark.parametrize("second", [running(OFF), running({RETENTION: "0"}), BLANK])
def test_the_note_names_the_members_without_compaction(second: ObservedHost) -> None:
    (note,) = note_missing_compaction(choose_specs(running(HOURLY), second))
    assert note.code == "history-kept"
    assert "etcd2" in note.text
    assert "etcd1" not in note.text


@pytest.mark.parametrize(
    ("present", "settings", "is_noted"),
    [
        (OFF, {}, True),
        (OFF, {MODE: "revision"}, True),
        (OFF, {RETENTION: 0}, False),
        (OFF, {RETENTION: None}, False),
        (OFF, HOURLY, False),
        (HOURLY, {}, False),
    ],
)
def test_a_cluster_without_compaction_is_noted_unless_the_inventory_decides(
    present: Settings, settings: Settings, is_noted: bool
) -> None:
    assert bool(list(note_missing_compaction(choose_specs(leader(present), settings=settings)))) == is_noted
