# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore ends short leases, and names the users that it brings back, in whole runs on simulated hosts."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import (
    BACKUP_AGE_SECONDS,
    RESTIC,
    cluster_without_tls,
    single_member,
    switch_off,
    two_datacenters,
)

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("restored").resolve())


@pytest.fixture
def project(open_project: OpenProject) -> Project:
    project = open_project(single_member)
    project.hosts.add_backup("etcd1", BACKUP_AGE_SECONDS)
    return project


def restore_and_summarize(project: Project, **extra: t.Any) -> str:
    project.run("restore", etcd_restore="latest", etcd_allow_data_loss=True, **extra)
    return "\n".join(project.record).partition("summary of")[2]


@pytest.mark.parametrize(("choice", "is_counted"), [("", True), ("end", True), ("keep", False)])
def test_the_summary_counts_the_keys_that_are_left_out(project: Project, choice: str, is_counted: bool) -> None:
    project.hosts.short_leases = {"leases": 71, "keys": 1234}
    summary = restore_and_summarize(project, etcd_restore_leases=choice)
    assert bool(re.search(r"\b71\b.*\b1,234\b", summary)) == is_counted


def test_an_unknown_choice_is_refused(project: Project) -> None:
    assert "etcd_restore_leases" in restore_and_summarize(project, etcd_restore_leases="drop")
    assert not any("state=provided" in line for line in project.record)


def test_a_restore_of_keys_ends_no_leases(project: Project) -> None:
    project.variables.update(etcd_backup_every="1h", etcd_backup_restic=RESTIC)
    project.run("restore", etcd_restore="restic", etcd_restore_keys="/app/", etcd_restore_leases="end")
    record = "\n".join(project.record)
    assert ("state=provided" in record, "end_leases" in record) == (True, False)


@pytest.mark.parametrize(
    ("users", "named"),
    [
        ({}, set()),
        ({"kept": {"certificate": True}}, {"removed", "forgotten"}),
        ({"kept": {"certificate": True}, "removed": {"state": "absent"}}, {"forgotten"}),
    ],
    ids=["unmanaged", "one is listed", "one is absent"],
)
def test_the_summary_names_the_restored_users_that_the_inventory_does_not_list(
    project: Project, users: dict[str, t.Any], named: set[str]
) -> None:
    project.hosts.users_in_backup = ("forgotten", "kept", "removed", "root")
    project.variables["etcd_users"] = users
    summary = restore_and_summarize(project)
    assert "succeeded" in summary
    assert {name for name in project.hosts.users_in_backup if name in summary} == named


@pytest.mark.parametrize(("choice", "ends_leases"), [("", False), ("end", True)])
def test_a_failover_only_ends_the_leases_on_request(open_project: OpenProject, choice: str, ends_leases: bool) -> None:
    project = open_project(two_datacenters)
    switch_off(project, "etcd1")
    project.run("failover", etcd_failover_to="ams", etcd_restore_leases=choice)
    record = "\n".join(project.record)
    assert ("end_leases=true" in record, "-e etcd_restore_leases=end" in record) == (ends_leases, not ends_leases)


def test_a_leaving_host_with_the_backup_gets_the_release_that_ends_the_leases(open_project: OpenProject) -> None:
    project = open_project(cluster_without_tls)
    project.hosts.add_backup("etcd3", BACKUP_AGE_SECONDS)
    project.variables["etcd_version"] = "3.6.17"
    restore_and_summarize(project, etcd_remove_members="etcd3")
    assert "/opt/etcd/3.6.17" in project.hosts.machines["etcd3"].releases
