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
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.compaction import (
    MODE,
    RETENTION,
    note_unknown_compaction,
    with_default_compaction,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import environment
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_system
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

Settings = t.Mapping[str, t.Any]

OFF: Settings = {}
HOURLY: Settings = {RETENTION: "1h"}
BY_REVISION: Settings = {MODE: "revision", RETENTION: "1000"}

BLANK = ObservedHost(
    "", make_system("host"), ObservedService("etcd", exists=False), ObservedFiles(), ObservedData("/d", "/d", "absent")
)


def stopped(settings: Settings, member_id: str = "f", cluster_id: str = "c1") -> ObservedHost:
    files = ObservedFiles(environment={"ETCD_NAME": member_id, **environment(settings)})
    return dataclasses.replace(BLANK, files=files, data=ObservedData("/d", "/d", "initialised", member_id, cluster_id))


def running(settings: Settings, member_id: str = "f") -> ObservedHost:
    """Return a healthy member of a cluster whose leader has the ID ``1``."""
    host = stopped(settings, member_id)
    status = Status(member_id, "c1", "3.6.18", leader_id="1")
    return dataclasses.replace(
        host,
        process=ObservedProcess(7, "/opt/etcd/3.6.18/etcd", dict(host.files.environment or {}), 0.0),
        local=ObservedEndpoint("", True, status=status, members=(Member("1", "etcd1", ()),)),
    )


def leader(settings: Settings) -> ObservedHost:
    return running(settings, "1")


def choose_specs(*hosts: ObservedHost, restores: bool = False, **variables: t.Any) -> tuple[MemberSpec, ...]:
    specs = [spec(number, **variables) for number in range(1, len(hosts) + 1)]
    return with_default_compaction(specs, {own.host: host for own, host in zip(specs, hosts)}, restores=restores)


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
    assert choose(stopped(settings), BLANK, restores=True) == [settings] * 2


def test_an_explicit_retention_replaces_the_kept_mode_too() -> None:
    assert choose(leader(BY_REVISION), BLANK, settings=HOURLY) == [HOURLY] * 2


def test_a_restore_onto_empty_hosts_keeps_the_history_of_the_backup() -> None:
    assert choose(BLANK, BLANK, restores=True) == [OFF] * 2


def test_with_mixed_values_no_member_restarts_and_no_further_member_compacts() -> None:
    assert choose(leader(OFF), running(HOURLY), stopped(HOURLY), BLANK) == [OFF, HOURLY, OFF, OFF]


def test_equivalent_spellings_are_not_mixed() -> None:
    spelled_out = {MODE: "periodic", RETENTION: "60m"}
    assert choose(leader(HOURLY), stopped(spelled_out), BLANK) == [HOURLY, spelled_out, HOURLY]


def test_without_the_leader_members_keep_their_value_and_new_members_do_not_compact() -> None:
    assert choose(running(HOURLY), stopped(HOURLY), BLANK) == [HOURLY, HOURLY, OFF]


def test_a_stopped_server_of_another_tool_counts_as_off() -> None:
    unmanaged = dataclasses.replace(stopped(OFF), files=ObservedFiles())
    assert choose(leader(HOURLY), unmanaged, BLANK) == [HOURLY, OFF, OFF]


@pytest.mark.parametrize(("cluster", "former"), [(OFF, HOURLY), (HOURLY, OFF)])
def test_hosts_that_leave_or_join_again_do_not_decide(cluster: Settings, former: Settings) -> None:
    assert choose(leader(cluster), running(former), replace=("etcd2",)) == [cluster] * 2
    assert choose(leader(cluster), stopped(former, cluster_id="c2")) == [cluster] * 2
    assert choose(leader(cluster), running(former), BLANK, remove=("etcd2",)) == [cluster, former, cluster]


@pytest.mark.parametrize("settings", [{RETENTION: "1h\nETCD_FORCE_NEW_CLUSTER=true"}, {**HOURLY, MODE: "revision"}])
def test_an_invalid_answer_is_not_copied_to_other_hosts(settings: Settings) -> None:
    assert choose(leader(settings), BLANK)[1] == OFF


def test_only_a_start_with_an_unknown_value_is_noted() -> None:
    specs = choose_specs(running(HOURLY), BLANK)
    (note,) = note_unknown_compaction(specs, {"etcd1", "etcd2"})
    assert note.code == "history-kept"
    assert "etcd2" in note.text
    assert "etcd1" not in note.text
    assert not list(note_unknown_compaction(specs, {"etcd1"}))
    assert not list(note_unknown_compaction(choose_specs(leader(OFF), BLANK), {"etcd2"}))
    assert not list(note_unknown_compaction(choose_specs(BLANK, restores=True, settings=HOURLY), {"etcd1"}))


@pytest.mark.parametrize(("is_formed", "expected"), [(False, HOURLY), (True, OFF)])
def test_a_run_applies_the_default(is_formed: bool, expected: Settings) -> None:
    hostvars = planning.hostvars(planning.observe(planning.world(formed=is_formed)))
    cluster = planning.gather("etcd1", planning.HOSTS, planning.variables(hostvars))
    assert [own.compaction for own in cluster.specs] == [expected] * 3
