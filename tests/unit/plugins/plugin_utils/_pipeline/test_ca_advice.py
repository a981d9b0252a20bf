# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run which writes CA keys says so in its plan and in its summary."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import decode, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._pipeline.changes.planned_work import (
    PlanRecord,
    continue_records,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._pipeline.plan_cluster import ClusterPlan, plan_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.judge import Failure
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary, format_summary
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions


def plan_new_cluster(path: Path, vault: VaultLib | None = None, *, check_mode: bool = False) -> ClusterPlan:
    observed = {
        host: dataclasses.replace(state, clock=0.0) for host, state in planning.observe(planning.world()).items()
    }
    hostvars = planning.hostvars(observed, **{host: {"tls": "true", "tls_dir": str(path)} for host in observed})
    variables = {**planning.variables(hostvars), "groups": {}, "playbook_dir": "/"}
    run = planning.run_of(planning.HOSTS, variables, check_mode=check_mode)
    return plan_cluster("etcd", run._replace(open_directory=lambda _host, place: Directory(place, vault)))


def test_only_a_run_that_writes_keys_says_what_to_keep(tmp_path: Path) -> None:
    vault = VaultLib([("default", VaultSecret(b"secret"))])
    assert not plan_new_cluster(tmp_path, check_mode=True).record.ca_files_advice
    assert mentions(plan_new_cluster(tmp_path).record.ca_files_advice, str(tmp_path), "secret")
    assert not plan_new_cluster(tmp_path).record.ca_files_advice
    assert mentions(plan_new_cluster(tmp_path, vault).record.ca_files_advice, str(tmp_path), "Commit")
    assert not plan_new_cluster(tmp_path, vault).record.ca_files_advice


def test_a_ci_job_is_warned_if_it_writes_keys(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CI", "true")
    plans = [plan_new_cluster(tmp_path, check_mode=check_mode) for check_mode in (True, False, False)]
    assert [" CI " in plan.text for plan in plans] == [True, True, False]


@pytest.mark.parametrize("failures", [(), (Failure("etcd1", ("cause",)),)])
def test_the_summary_names_the_files_after_any_run_but_the_next_step_only_after_a_success(
    failures: tuple[Failure, ...],
) -> None:
    first = PlanRecord(ca_files_advice="Keep the files.", ca_rotation_advice="Take the next step.")
    records = continue_records({"etcd": encode(first)}, {"etcd": encode(PlanRecord())})
    text = format_summary(Summary("cluster etcd", failures=failures, record=decode(PlanRecord, records["etcd"])))
    assert first.ca_files_advice in text
    assert (first.ca_rotation_advice in text) == (not failures)
