# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run which writes CA keys says so in its plan and in its summary."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import decode, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import AbsentHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import PlanRecord, continue_records
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions, plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.judge import Failure
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary, format_summary
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.prepare_tls import advise_on_cas
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.new_tls_cluster import plan_new_cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import Cluster
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired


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
    assert [" CI " in planned.text for planned in plans] == [True, True, False]


@pytest.mark.parametrize("failures", [(), (Failure("etcd1", ("cause",)),)])
def test_the_summary_names_the_files_and_the_step_that_fits_the_outcome(
    failures: tuple[Failure, ...],
) -> None:
    first = PlanRecord(
        ca_files_advice="Keep the files.",
        ca_rotation_advice="Take the next step.",
        ca_failure_advice="Repeat the step.",
    )
    records = continue_records({"etcd": encode(first)}, {"etcd": encode(PlanRecord())})
    text = format_summary(Summary("cluster etcd", failures=failures, record=decode(PlanRecord, records["etcd"])))
    assert first.ca_files_advice in text
    assert (first.ca_rotation_advice in text) == (not failures)
    assert (first.ca_failure_advice in text) == bool(failures)


@pytest.mark.parametrize(
    ("last_host", "options", "reaches_all_members"),
    [
        ("blank", PlanOptions("etcd", replace=("etcd3",)), True),
        ("absent", PlanOptions("etcd", remove=("etcd3",)), True),
        ("not in the inventory", PlanOptions("etcd", remove=("etcd3",)), True),
        ("absent", PlanOptions("etcd"), False),
        ("not in the inventory", PlanOptions("etcd"), False),
    ],
)
def test_only_the_members_that_remain_hold_up_a_rotation(
    tmp_path: Path, last_host: str, options: PlanOptions, reaches_all_members: bool
) -> None:
    rotating = Cluster(tmp_path)
    rotating.run()
    rotating.run(new_authority=True)
    observed = planning.observe(planning.world(formed=True))
    cluster = planning.gather("etcd1", planning.HOSTS, planning.variables(planning.hostvars(observed)))
    del observed["etcd3"]
    if last_host == "blank":
        observed["etcd3"] = planning.observe(planning.world())["etcd3"]
    absent = (AbsentHost("etcd3", "etcd3", "is unreachable"),) if last_host == "absent" else ()
    cluster = cluster._replace(observed=observed, absent=absent)
    planned = plan([make_desired(number + 1) for number in range(len(observed))], observed, absent, options)

    advice = advise_on_cas(
        cluster, planned, rotating.plan(), rotating.directory, check_mode=False, install_only=False, is_ci_job=False
    )

    file_to_delete = str(tmp_path / "previous-ca.crt")
    assert (file_to_delete in advice.rotation) == reaches_all_members
    assert file_to_delete not in advice.rotation_after_failure
    assert mentions(advice.rotation_after_failure, "Keep", "previous-ca.crt")
