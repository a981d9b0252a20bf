# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test where the default schedule applies, and which schedules ``site`` refuses."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    InternalObservations,
    NestedDirectory,
    ObservedBackup,
    ObservedHost,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.schedule_tasks import check_schedules, plan_schedule
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec

RESTIC = {"RESTIC_REPOSITORY": "/srv/restic", "RESTIC_PASSWORD": "x"}
OTHER_TOOL = {"backup": ObservedBackup(foreign_units=("/etc/systemd/system/etcd-backup.timer",))}
UNMOUNTED = {"backup": ObservedBackup(problem="/var/backups is not mounted")}


def by_default(**fields: t.Any) -> MemberSpec:
    return spec(**{"backup_every": None, "backup_keep": "7d", "backup_dir": "/var/backups/etcd", **fields})


def observed_with(**fields: t.Any) -> ObservedHost:
    return dataclasses.replace(Scene(1).observed["etcd1"], **fields)


def test_the_role_schedules_a_daily_snapshot_without_any_variable() -> None:
    options = plan_schedule(member_spec(), observed_with(), ())
    assert (options["every"], options["keep"], options["default"]) == ("1d", "7d", True)


@pytest.mark.parametrize("value", ["off", "", False, 0])
def test_an_explicit_value_turns_the_default_off(value: object) -> None:
    assert plan_schedule(member_spec(etcd_backup_every=value), observed_with(), ()) == {}


def test_the_default_schedule_expires_its_snapshots_even_without_a_retention() -> None:
    assert plan_schedule(by_default(backup_keep=""), observed_with(), ())["keep"] == "7d"


@pytest.mark.parametrize(
    ("fields", "observed"),
    [
        pytest.param({"deployment": "procfile", "backup_restic": RESTIC}, {}, id="Procfile"),
        pytest.param({"stands_by": True}, {}, id="standby member"),
        pytest.param({"backup_dir": "~/backups"}, {}, id="home directory"),
        pytest.param({"backup_dir": "/tmp/backups"}, {}, id="temporary directory"),
        pytest.param({}, OTHER_TOOL, id="units of another tool"),
        pytest.param({}, UNMOUNTED, id="unavailable directory"),
        pytest.param({}, {"internal": InternalObservations(schedule_obstacle="no etcdctl")}, id="obstacle on the host"),
    ],
)
def test_the_default_yields_without_an_error(fields: dict[str, t.Any], observed: dict[str, t.Any]) -> None:
    member, host = by_default(**fields), observed_with(**observed)
    assert plan_schedule(member, host, ()) == {}
    assert list(check_schedules([member], {"etcd1": host})) == []


def test_an_unavailable_directory_does_not_end_the_default_schedule() -> None:
    host = observed_with(**UNMOUNTED, schedule=ObservedSchedule(default=True, differences=()))
    assert plan_schedule(by_default(), host, ()) == {}


@pytest.mark.parametrize(
    ("fields", "observed", "subjects"),
    [
        ({"backup_restic": RESTIC}, {}, ["etcd1: etcd_backup_every"]),
        ({"backup_restic": RESTIC, "backup_every": ""}, {}, []),
        ({"backup_restic": RESTIC, "backup_every": "1d"}, {}, []),
        ({"backup_every": "1h"}, OTHER_TOOL, ["etcd1: etcd_backup_every"]),
        ({"shutdown_wait": 60, "auth_user": "root"}, {}, []),
        ({"shutdown_wait": 60, "auth_user": "root"}, OTHER_TOOL, ["etcd_shutdown_wait"]),
    ],
)
def test_variables_that_the_schedule_would_ignore_are_errors(
    fields: dict[str, t.Any], observed: dict[str, t.Any], subjects: list[str]
) -> None:
    errors = check_schedules([by_default(**fields)], {"etcd1": observed_with(**observed)})
    assert [error.subject for error in errors] == subjects


def test_no_schedule_is_written_for_a_backup_directory_inside_the_data_directory() -> None:
    nested = InternalObservations(nested_directories=(NestedDirectory("backup_dir", "/data/backups", "/data"),))
    assert plan_schedule(by_default(backup_every="1h"), observed_with(internal=nested), ()) == {}
