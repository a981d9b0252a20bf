# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how the tasks of the manual are read, and how their samples are extracted, compared and rewritten."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks, page, walkthrough
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import Reader
from ansible_collections.quorum.etcd.tests.system.tutorial.samples import (
    compare,
    cut_excerpt,
    extract_sample,
    is_unchanged,
)
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Command, Edit, Task

TASKS = [task for task in vars(common_tasks).values() if isinstance(task, Task)]
MAX_SAMPLE_LINES = 15

PLAN = "cluster etcd: backup\n  turn 1: take a snapshot on etcd2\n"
SUMMARY = "summary of cluster etcd: the backup has succeeded\n  done:       take a snapshot on etcd2\n"
OUTPUT = f"""\
TASK [quorum.etcd.etcd : Plan the cluster] ***
{PLAN}cluster etcd: findings before the changes of this run
  not checked: etcd3
ok: [etcd1]

TASK [quorum.etcd.etcd : Take a snapshot on etcd2] ***
[WARNING]: etcd2: the disk is slow [disk-slow]
etcd2: verifies the snapshot (12 s)
cluster etcd: revision 21 of etcd2
changed: [etcd2]

TASK [Summarize the run] ***
{SUMMARY}ok: [etcd1]
"""

RESTART = """\
  changes on {0}, {1}:
    ETCD_SNAPSHOT_COUNT: (none) → 5000
  turn 1: restart {0} (the quorum holds without it)
    {0}: restart (runs with different settings)
  turn 2: restart {1} (the quorum holds without it)
    {1}: restart (runs with different settings; is the leader, so it comes last)
"""

PAGE = """\
## Task

```yaml
# inventory.yml
size: 1
```

```diff
-size: 1
+size: 2
```

```text
30 3 * * 0 scheduled
```

```console
$ first
```

```text
first sample
```

```console
$ second
```

```text
```

### Subsection

```text
other sample
```
"""


def test_a_sample_has_no_findings_warnings_or_progress() -> None:
    assert extract_sample(OUTPUT) == f"{PLAN}[…]\n{SUMMARY}"


WHOLE_SAMPLE = f"""\
cluster etcd: planned changes
  note: the first note
  note: 4 members tolerate only 1 failure
{RESTART.format("etcd2", "etcd1")}[…]
summary of cluster etcd: the run has succeeded
  done:       restart etcd2,
              etcd1
  to check:   status
"""
NOTE = "  note: 4 members tolerate only 1 failure\n"
TURNS = "  turn 1: restart {0} (the quorum holds without it)\n  turn 2: restart {1} (the quorum holds without it)\n"
DONE = "  done:       restart etcd2,\n              etcd1\n"


@pytest.mark.parametrize(
    ("in_manual", "expected"),
    [
        ("", WHOLE_SAMPLE),
        (WHOLE_SAMPLE, WHOLE_SAMPLE),
        (NOTE + DONE, f"{NOTE}[…]\n{DONE}"),
        (TURNS.format("etcd1", "etcd2"), TURNS.format("etcd2", "etcd1")),
        ("  note: 4 members survive 1 failure\n", NOTE),
        ("  done:       something else\n", DONE),
        ("  remark: 4 members tolerate only 1 failure\n", NOTE),
        (f"  firewall on etcd3: ufw opens 2380/tcp\n[…]\n{DONE}", DONE),
        (f"{DONE}[…]\n{NOTE}", DONE),
    ],
    ids=["new", "whole", "gap", "other-leader", "reworded", "rewritten", "relabelled", "gone", "reordered"],
)
def test_an_excerpt_has_the_printed_form_of_the_entries_in_the_manual(in_manual: str, expected: str) -> None:
    assert cut_excerpt(WHOLE_SAMPLE, in_manual) == expected


@pytest.mark.parametrize(
    ("in_manual", "printed"),
    [
        ("token etcd-01446fb9b8bae65b", "token etcd-23a3a2698e3dfb5d"),
        ("from 'etcd etcd clients 55be9b96'", "from 'etcd etcd clients\n              6e89c93f'"),
        ("etcd-20270101T060754Z-etcd2.db on etcd2, 28 s old", "etcd-20280202T170000Z-etcd1.db on etcd1, 3 min old"),
        ("taken at 2027-01-01\n              06:07:54 UTC", "taken at\n              2028-02-02 17:00:00 UTC"),
        ("revision 21 of etcd2, 24.0 KiB", "revision 1,023 of etcd1, 1.5 MiB"),
        (RESTART.format("etcd2", "etcd1"), RESTART.format("etcd1", "etcd2")),
        (
            "  turn 1: reboot etcd2 (libc6)\n  turn 2: reboot etcd3 (libc6)\n",
            "  turn 1: reboot etcd3 (libc6)\n  turn 2: reboot etcd2 (libc6; transfers leadership first)\n",
        ),
    ],
    ids=["id", "ca-name", "age", "wrapped-time", "size", "restart", "reboot"],
)
def test_correct_runs_match(in_manual: str, printed: str) -> None:
    assert compare(in_manual, printed) == ""


@pytest.mark.parametrize(
    ("in_manual", "printed"),
    [
        ("install etcd 3.6.18", "install etcd 3.6.14"),
        ("https://192.0.2.11:2379", "https://192.0.2.12:2379"),
        ("(none) → 4294967296", "(none) → 2147483648"),
        ("2 revisions would be lost", "3 revisions would be lost"),
        ("healthy: etcd1, etcd2, etcd3", "healthy: etcd1, etcd2"),
        ("  turn 1: remove etcd3 from the cluster\n", "  turn 1: remove etcd1 from the cluster\n"),
        (RESTART.format("etcd2", "etcd1"), RESTART.format("etcd3", "etcd1")),
        (
            "  turn 1: restart etcd2 (follower)\n  turn 2: restart etcd1 (leader)\n",
            "  turn 1: restart etcd1 (leader)\n  turn 2: restart etcd2 (follower)\n",
        ),
        (SUMMARY, SUMMARY * 2),
        (SUMMARY, ""),
    ],
    ids=["version", "url", "value", "loss", "health", "removal", "restart", "leader-first", "twice", "missing"],
)
def test_other_differences_are_reported(in_manual: str, printed: str) -> None:
    assert compare(in_manual, printed)


@pytest.mark.parametrize(
    "task",
    [
        common_tasks.CHANGE_SETTINGS,
        common_tasks.UPGRADE,
        common_tasks.DOWNGRADE,
        common_tasks.DEFRAGMENT,
        common_tasks.BACK_UP,
        common_tasks.RESTORE,
    ],
    ids=str,
)
def test_the_samples_of_the_manual_match_with_another_leader(task: Task) -> None:
    """Fail if a new wording names the leader or a follower in a way that the comparison does not know."""
    swapped_names = {"etcd1": "etcd2", "etcd2": "etcd1"}
    for sample in task.read_samples():
        # The table of members, and the member that verifies a restore, follow the order of the inventory.
        lines = re.sub(r".*https://.*\n|through\s+etcd1|etcd1: verify", "", sample)
        assert compare(lines, re.sub("etcd[12]", lambda name: swapped_names[name[0]], lines)) == ""


@pytest.mark.parametrize(
    ("title", "changed_counts", "expected"),
    [
        ("nothing to do", [0, 0], True),
        ("nothing to do", [0, 1], False),
        ("nothing to do", [], False),
        ("planned changes", [0, 0], False),
    ],
)
def test_a_run_is_unchanged_only_if_plan_and_recap_agree(title: str, changed_counts: list[int], expected: bool) -> None:
    recap = "".join(f"host   : ok=3    changed={count}\n" for count in changed_counts)
    assert is_unchanged(f"cluster etcd: {title}\n{recap}") is expected


@pytest.fixture
def example_task(tmp_path: Path) -> Task:
    (tmp_path / "page.md").write_text(PAGE)
    return Task(tmp_path / "page.md", "Task")


def test_the_steps_have_the_order_of_the_page(example_task: Task) -> None:
    assert example_task.read_steps() == [
        Edit("", "# inventory.yml\nsize: 1\n"),
        Edit("size: 1\n", "size: 2\n"),
        Command("scheduled"),
        Command("first", "first sample\n"),
        Command("second", ""),
    ]


def test_a_block_that_cannot_be_executed_is_an_error(example_task: Task) -> None:
    example_task.page.write_text(PAGE.replace("# inventory.yml\n", ""))
    with pytest.raises(ValueError, match="size: 1"):
        example_task.read_steps()


def test_rewriting_changes_only_the_samples(example_task: Task) -> None:
    example_task.write_samples(["new\nlines\n", "last\n"])
    expected = PAGE.replace("first sample", "new\nlines").replace("```text\n```", "```text\nlast\n```")
    assert example_task.page.read_text() == expected


def test_a_mismatch_is_recorded_and_the_walkthrough_continues(
    example_task: Task, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("REWRITE_SAMPLES", raising=False)
    monkeypatch.setattr(walkthrough, "_LOG_DIRECTORY", tmp_path)
    monkeypatch.setattr(Reader, "run", lambda _reader, _command: OUTPUT)
    session = walkthrough.Walkthrough(Reader({}, {}, tmp_path), [])

    session.follow(example_task)

    first_sample, _second_sample, further_run = session.problems
    assert "-first sample" in first_sample
    assert PLAN in further_run
    assert example_task.page.read_text() == PAGE


@pytest.mark.parametrize("is_rewritten", [False, True])
def test_an_excerpt_is_compared_and_stays_an_excerpt(
    example_task: Task, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_rewritten: bool
) -> None:
    monkeypatch.delenv("REWRITE_SAMPLES", raising=False)
    if is_rewritten:
        monkeypatch.setenv("REWRITE_SAMPLES", "1")
    outdated_note = NOTE.replace("1 failure", "2 failures")
    example_task.write_samples([outdated_note, DONE])
    session = walkthrough.Walkthrough(Reader({}, {}, tmp_path), [])

    session.check_samples(example_task, [WHOLE_SAMPLE, WHOLE_SAMPLE])

    assert len(session.problems) == (0 if is_rewritten else 1)
    assert example_task.read_samples() == [NOTE if is_rewritten else outdated_note, DONE]


@pytest.mark.parametrize("inventory", ["other_size: 1\n", "size: 1\nname: a\nsize: 1\n"])
def test_an_edit_must_match_whole_lines_once(inventory: str) -> None:
    with pytest.raises(ValueError, match="size: 1"):
        Edit("size: 1\n", "size: 2\n").apply(inventory)


def test_the_edits_of_the_manual_fit_the_inventory_of_the_readme() -> None:
    on_other_clusters = (
        common_tasks.CREATE_WITH_DISCOVERY,
        common_tasks.CREATE_WITH_DNS,
        common_tasks.RESTORE_FROM_SURVIVOR,
        common_tasks.ABANDON_RESTORE,
        common_tasks.REJOIN,
    )
    inventory = ""
    for task in TASKS:
        if task in on_other_clusters:
            continue
        for step in task.read_steps():
            if isinstance(step, Edit):
                inventory = step.apply(inventory)
        if task == common_tasks.CREATE:
            inventory = common_tasks.PIN_VERSION.apply(inventory)
    assert list(yaml.safe_load(inventory)["etcd"]["hosts"]) == ["etcd1", "etcd2", "etcd5"]


@pytest.mark.parametrize("task", TASKS, ids=str)
def test_the_samples_are_short_and_have_nothing_of_the_lab(task: Task) -> None:
    for sample in task.read_samples():
        assert 0 < len(sample.splitlines()) <= MAX_SAMPLE_LINES
        assert cut_excerpt(sample, sample) == sample
        assert re.findall(r"\b10\.\d+\.\d+\.\d+|/tmp/", sample) == []


@pytest.mark.parametrize("task", [task for task in TASKS if task.page != page.README], ids=str)
def test_the_readme_links_to_the_task(task: Task) -> None:
    anchor = "-".join(re.findall(r"\w+", task.heading.lower()))
    assert f"(docs/guides/{task.page.name}#{anchor})" in page.README.read_text()
