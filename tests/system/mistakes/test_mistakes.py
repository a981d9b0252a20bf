# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that no single mistake in the inventory takes a running cluster down, and that plans are complete.

See docs/development/testing.md.
"""

from __future__ import annotations

import contextlib
import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Result, Run
from ansible_collections.quorum.etcd.tests.system.mistakes.cluster import MEMBERS, Client, LabCluster
from ansible_collections.quorum.etcd.tests.system.mistakes.plans import cases
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.trial import SharedProduction
from ansible_collections.quorum.etcd.tests.system.mistakes.sharing import SharedCluster
from ansible_collections.quorum.etcd.tests.system.mistakes.table import ROWS, SAMPLE, Correct, Row
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except


@pytest.fixture(scope="module")
def shared_cluster() -> t.Iterator[SharedCluster]:
    with contextlib.closing(SharedCluster(ROOT / ".cache" / "logs" / "mistakes")) as shared:
        yield shared


@pytest.mark.parametrize("row", soak_except(ROWS, SAMPLE), ids=lambda row: row.id)
def test_a_mistake_does_no_harm_and_a_correct_value_is_applied(row: Row, shared_cluster: SharedCluster) -> None:
    with shared_cluster.prepared_for(row) as cluster:
        client = Client(cluster)
        with client.writing():
            make_mistake(row, cluster, client)
            restore_previous_value(cluster)
            if isinstance(row.correct, Correct):
                apply_correct_value(row, cluster, client)
            else:
                check_members_after_kill(cluster, client)


def make_mistake(row: Row, cluster: LabCluster, client: Client) -> None:
    with cluster.edited(row.mistaken_values):
        run = cluster.site(fails=None)
    check_members_after_kill(cluster, client)
    assert [failure.result["msg"] for failure in run.failures if advises_downtime(failure)] == []


def advises_downtime(failure: Result) -> bool:
    # This refusal precedes any change, and names the variable as the consent to cut clients off on purpose.
    if {refusal["code"] for refusal in failure.result.get("refusals", [])} == {"clients-would-be-cut-off"}:
        return False
    return "etcd_allow_downtime" in json.dumps(failure.result)


def restore_previous_value(cluster: LabCluster) -> None:
    run = cluster.site()
    # After a run that has found nothing to do, the next run would start from the same state.
    if not has_nothing_to_do(run):
        assert has_nothing_to_do(cluster.site()), "one run has not undone the mistake"


def apply_correct_value(row: Row, cluster: LabCluster, client: Client) -> None:
    expected = {host.name: cluster.render(row.expected, host) for host in cluster.member_hosts}
    assert read_values(row, cluster) != expected, "the row proves nothing, because its correct value is not new"
    cluster.edit(row.correct_values)
    writes_before_run = client.count_acknowledged_writes()
    cluster.site()
    assert client.count_acknowledged_writes() > writes_before_run
    # The kill would also apply a value that the run has only written to a file.
    assert read_values(row, cluster) == expected
    check_members_after_kill(cluster, client)
    assert read_values(row, cluster) == expected


def has_nothing_to_do(run: Run) -> bool:
    return not run.changes and "nothing to do" in run.output


def read_values(row: Row, cluster: LabCluster) -> dict[str, str]:
    return cluster.for_each_member(lambda host: row.read(cluster, host))


def check_members_after_kill(cluster: LabCluster, client: Client) -> None:
    """Kill all servers, because open connections hide faults, and check that each member works and has all writes."""
    cluster.kill_servers()
    assert cluster.find_members_that_reject_writes() == {}
    assert cluster.for_each_member(client.count_lost_writes) == dict.fromkeys(MEMBERS, 0)


@pytest.fixture(scope="module")
def shared_production() -> t.Iterator[SharedProduction]:
    with contextlib.closing(SharedProduction(ROOT / ".cache" / "logs" / "plans")) as shared:
        yield shared


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "sequence" in metafunc.fixturenames:
        metafunc.parametrize("sequence", cases.SEQUENCES if metafunc.config.getoption("soak") else cases.SAMPLE)


def test_a_run_changes_exactly_what_its_plan_says(
    sequence: str, shared_production: SharedProduction, shared_cluster: SharedCluster
) -> None:
    shared_cluster.close()  # An idle cluster still takes CPU time.
    faults = shared_production.run_sequence(sequence, {**cases.SEQUENCES, **cases.SAMPLE}[sequence])
    assert not faults, "\n".join(faults)
