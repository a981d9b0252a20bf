# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
from ansible.executor.stats import AggregateStats

from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.outcome import find_mixed_clusters, summarize_run

CACHE = Path(__file__).resolve().parents[4] / ".cache"
REFUSAL = {"code": "member-data-lost", "subject": "a", "reason": "a has lost its data", "remedy": "Replace it."}
REFUSED = {"msg": "nothing was changed", "refusals": [REFUSAL]}
BROKEN = {"msg": "no space left"}
FOLLOWED = {"msg": "a failed earlier", "left": True}


def stats(**hosts: str) -> AggregateStats:
    """Return playbook statistics in which each host has ``ok`` and the given space-separated counters."""
    made = AggregateStats()
    for host, words in hosts.items():
        for word in ("ok", *words.split()):
            made.increment(word, host)
    return made


@pytest.mark.parametrize(
    ("hosts", "failures", "check_mode", "outcome"),
    [
        ({"a": "", "b": ""}, {}, False, "unchanged"),
        ({"a": "", "b": ""}, {}, True, "unchanged"),
        ({"a": "", "b": "changed"}, {}, False, "changed"),
        ({"a": "", "b": "changed"}, {}, True, "pending"),
        ({"a": "failures", "b": "failures"}, {"a": REFUSED, "b": REFUSED}, False, "refused"),
        ({"a": "failures", "b": "changed"}, {"a": REFUSED}, False, "refused"),
        ({"a": "failures", "b": "dark"}, {"a": REFUSED}, False, "refused"),
        ({"a": "failures", "b": "failures"}, {"a": REFUSED, "b": BROKEN}, False, "failed"),
        ({"a": "failures", "b": "failures"}, {"a": REFUSED, "b": FOLLOWED}, False, "refused"),
        ({"a": "failures", "b": "failures"}, {"a": BROKEN, "b": FOLLOWED}, False, "failed"),
        ({"a": "dark", "b": "failures"}, {"b": FOLLOWED}, False, "failed"),
        ({"a": "changed failures"}, {"a": BROKEN}, False, "failed"),
        ({"a": "changed failures"}, {}, False, "failed"),
        ({"a": "", "b": "dark"}, {}, False, "failed"),
        ({"a": "rescued"}, {"a": BROKEN}, False, "unchanged"),
        ({}, {}, False, "failed"),
    ],
)
def test_the_outcome_follows_from_the_results_of_the_hosts(
    hosts: dict[str, str], failures: dict[str, t.Any], *, check_mode: bool, outcome: str
) -> None:
    assert summarize_run(stats(**hosts), failures, check_mode=check_mode)["outcome"] == outcome


@pytest.mark.parametrize(("has_lost_host", "outcome"), [(False, "refused"), (True, "failed")])
def test_a_refusal_does_not_hide_a_host_that_was_lost_during_a_change(has_lost_host: bool, outcome: str) -> None:
    hosts = stats(a="failures", b="failures", c="dark")
    assert summarize_run(hosts, {"a": REFUSED, "b": FOLLOWED}, has_lost_host=has_lost_host)["outcome"] == outcome


def test_a_refusal_that_all_hosts_of_a_cluster_report_is_listed_once() -> None:
    content = summarize_run(stats(a="failures", b="failures", c="dark"), {"a": REFUSED, "b": REFUSED})
    assert content["refusals"] == [REFUSAL]
    assert (content["failed"], content["unreachable"], content["errors"]) == (["a", "b"], ["c"], {})


@pytest.mark.parametrize(("certain", "outcome"), [(True, "pending"), (False, "unchanged")])
def test_a_certain_change_is_pending_although_no_task_has_changed(certain: bool, outcome: str) -> None:
    change = {"code": "package-install", "certain": certain}
    content = summarize_run(stats(a="ok"), {}, [change, dict(change)], check_mode=True)
    assert (content["outcome"], content["changes"]) == (outcome, [change])


def test_hosts_with_different_cluster_ids_are_reported_as_mixed() -> None:
    parts = [{"id": "c1", "rows": [{"host": "a"}, {"host": ""}]}, {"id": "", "rows": [{"host": "b"}]}]
    clusters = [{"name": "events", "parts": []}, {"name": "etcd", "parts": parts}]
    assert find_mixed_clusters({"clusters": clusters}) == {
        "etcd": [{"id": "c1", "hosts": ["a"]}, {"id": "", "hosts": ["b"]}]
    }


PLAY = """\
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.fail: {msg: "no space left"}
      when: inventory_hostname == 'b'
    - ansible.builtin.command: "true"
      when: false
"""


@pytest.mark.long
@pytest.mark.skipif(not (CACHE / "ansible_collections").is_dir(), reason="needs a checkout")
def test_a_run_replaces_the_file_of_the_last_one(tmp_path: Path) -> None:
    (tmp_path / "play.yml").write_text(PLAY)
    file = tmp_path / "outcome.json"
    file.write_text("of an earlier run")
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "a,b,", "play.yml"]
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(CACHE),
        "ANSIBLE_CALLBACKS_ENABLED": "quorum.etcd.outcome",
        "QUORUM_ETCD_OUTCOME_FILE": str(file),
    }
    result = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 2, result.stdout + result.stderr
    content = json.loads(file.read_text())
    assert content.pop("time") > 0
    assert content == {
        "outcome": "failed", "changed": [], "failed": ["b"], "unreachable": [], "refusals": [],
        "errors": {"b": "no space left"}, "mixed": {}, "changes": [], "findings": [], "not_checked": [],
    }  # fmt: skip


def test_a_refusal_is_listed_once_although_other_hosts_refer_to_it() -> None:
    reference = {**FOLLOWED, "refusals": [{**REFUSAL, "reason": "see b", "remedy": ""}]}
    outcome = summarize_run(stats(a="failures", b="failures"), {"a": reference, "b": REFUSED})
    assert (outcome["refusals"], outcome["errors"]) == ([REFUSAL], {})
