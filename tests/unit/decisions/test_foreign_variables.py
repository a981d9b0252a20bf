# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables with which other roles set etcd's flags are not ignored silently, in whole runs on simulated hosts."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import RETENTION, read_compaction
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.argument_specs import list_role_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.foreign_settings import SETTING_BY_VARIABLE
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import NAMES
from ansible_collections.quorum.etcd.tests.unit.decisions.project import Project
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template

pytestmark = pytest.mark.long


@pytest.fixture
def project(tmp_path: Path) -> Project:
    project = Project(tmp_path.resolve() / "project")
    project.inventory = {"etcd1": {}}
    project.variables["etcd_tls"] = False
    return project


def list_notes(project: Project, **extra: t.Any) -> list[str]:
    project.record.clear()
    project.run(**extra)
    assert "FAILED" not in "".join(project.record)
    return [line for line in project.record if line.startswith("  |   note: ")]


def list_named_variables(notes: t.Iterable[str]) -> set[str]:
    return {word.strip(".,") for note in notes for word in note.split()} & SETTING_BY_VARIABLE.keys()


def test_the_variables_of_the_collection_are_not_foreign() -> None:
    assert SETTING_BY_VARIABLE.keys() == {name.lower() for name in NAMES} - list_role_variables("etcd")


def test_one_note_names_the_variables_and_the_keys_but_no_value(project: Project) -> None:
    project.inventory["etcd2"] = {"etcd_wal_dir": "/secret-wal"}
    project.variables.update(etcd_initial_cluster_token="secret-token", etcd_discovery="https://example.com/secret")
    (note,) = (note for note in list_notes(project, check=True, etcd_max_wals=9) if "etcd_wal_dir" in note)
    assert list_named_variables([note]) == {
        "etcd_wal_dir",
        "etcd_initial_cluster_token",
        "etcd_discovery",
        "etcd_max_wals",
    }
    assert "max-wals, wal-dir in etcd_settings" in note
    assert "secret" not in "".join(project.record)


def test_variables_that_ask_for_nothing_else_have_no_note(project: Project) -> None:
    project.variables.update(
        etcd_auto_compaction_retention="60m",
        etcd_heartbeat_interval=100,
        etcd_initial_cluster_state="new",
        etcd_version="3.5.35",
        etcd_proxy=False,
        etcd_cert_file="",
        etcd_log_level=None,
        etcd_metrics={"changed": False, "status": 200},
        etcd_wal_dir=trust_as_template("{{ undefined_elsewhere }}"),
        etcd_max_wals=trust_as_template("{{ 1 // 0 }}"),
        etcd_quota_backend_bytes="4G",
        etcd_snapshot_count=5000,
        etcd_settings={
            "quota-backend-bytes": trust_as_template("{{ etcd_quota_backend_bytes | human_to_bytes }}"),
            "snapshot-count": "5000",
        },
    )
    assert not list_named_variables(list_notes(project))
    assert not list_named_variables(list_notes(project))
    assert read_compaction(project.hosts.world.host("etcd1").environment or {}) == {RETENTION: "1h"}


@pytest.mark.parametrize(
    "variables",
    [
        {"etcd_auto_compaction_retention": "72h"},
        {"etcd_auto_compaction_retention": 0},
        {"etcd_auto_compaction_retention": 1, "etcd_auto_compaction_mode": "revision"},
    ],
)
def test_the_default_compaction_yields(project: Project, variables: dict[str, t.Any]) -> None:
    project.variables.update(variables)
    assert "history-kept" in "".join(list_notes(project))
    assert not read_compaction(project.hosts.world.host("etcd1").environment or {})


def test_a_running_cluster_keeps_its_compaction(project: Project) -> None:
    project.prepare()
    notes = list_notes(project, etcd_auto_compaction_retention="72h")
    assert list_named_variables(notes) == {"etcd_auto_compaction_retention"}
    assert "nothing to do" in "".join(project.record)


@pytest.mark.parametrize(
    ("settings", "value"),
    [
        ({}, "1h"),
        ({RETENTION: 8}, "8h"),
        ({RETENTION: 0}, "off"),
        ({RETENTION: 1000, "auto-compaction-mode": "revision"}, "1000 revisions"),
    ],
)
def test_the_plan_of_a_new_cluster_states_its_compaction(
    project: Project, settings: dict[str, t.Any], value: str
) -> None:
    (note,) = (note for note in list_notes(project, check=True, etcd_settings=settings) if RETENTION in note)
    assert value in note
