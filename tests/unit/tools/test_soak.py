# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests that the parts of the soak test are complete, and that an interrupted run resumes."""

from __future__ import annotations

import collections
import datetime as dt
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.tools import environment, runner, soak, stages
from ansible_collections.quorum.etcd.tests.tools.runner import FAILED, PASSED, SKIPPED, Stage

ROOT = environment.ROOT


@pytest.fixture(autouse=True)
def _isolated(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(runner, "LOG_DIRECTORY", tmp_path / "logs")
    monkeypatch.setattr(environment, "ensure", lambda _environment: None)


def find_test_files(command: runner.Command) -> set[Path]:
    """Return the test files that a pytest command selects."""
    paths = [ROOT / word for word in command if word.startswith("tests/")]
    files = {file for path in paths for file in (path.rglob("test_*.py") if path.is_dir() else [path])}
    ignored_folders = {ROOT / word.partition("=")[2] for word in command if word.startswith("--ignore=")}
    return {file for file in files if file.parent not in ignored_folders}


def test_each_file_with_soak_tests_is_in_exactly_one_part() -> None:
    """A file may also be divided into slices, of which each is in exactly one part."""
    slices = collections.defaultdict(list)
    for command in (command for part in soak.PARTS for stage in part.stages for command in stage.commands):
        if "--soak" in command:
            for file in find_test_files(command):
                slices[file].append(next((word for word in command if word.startswith("--slice=")), "--slice=1/1"))

    expected = {*ROOT.glob("tests/system/**/test_*.py"), *ROOT.glob("tests/integration/**/test_*.py")}
    expected |= {*ROOT.glob("tests/machines/test_*.py")} - {ROOT / "tests/machines/test_first_rollout.py"}
    unit_files = {*ROOT.glob("tests/unit/**/test_*.py")} - {ROOT / "tests/unit/tools/test_soak.py"}
    expected |= {file for file in unit_files if re.search(r"mark\.soak|soak_except|is_soak", file.read_text())}
    assert set(slices) == expected, "Move the file into a folder, or update PARTS in tests/tools/soak.py"
    for file, found in slices.items():
        assert found == [f"--slice={number}/{len(found)}" for number in range(1, len(found) + 1)], file


def test_the_stage_system_includes_each_file() -> None:
    (stage,) = stages.select_stages(["system"])
    assert find_test_files(stage.commands[0]) == set(ROOT.glob("tests/system/**/test_*.py"))


def test_system_test_files_have_unique_names() -> None:
    """The directories of logs identify a file by its name."""
    counts = collections.Counter(path.name for path in ROOT.glob("tests/system/*/test_*.py"))
    assert [name for name, count in counts.items() if count > 1] == []


def test_each_stage_belongs_to_a_target() -> None:
    in_soak = [stage.name for part in soak.PARTS for stage in part.stages]
    assert len(in_soak) == len(set(in_soak))
    in_test_all = [*stages.GROUPS["test"], *stages.GROUPS["remaining"]]
    assert len(in_test_all) == len(set(in_test_all))
    others = {stage.name for stage in stages.STAGES} - {*in_soak, *in_test_all, *stages.GROUPS["quick"]}
    assert others == {"bench"}


def test_parts_are_selected_by_name() -> None:
    assert soak.select_parts([]) == list(soak.PARTS)
    selected = soak.select_parts(["backups", "damage", "life-cycle-2"])
    assert [part.name for part in selected] == ["backups", "damage-1", "damage-2", "damage-3", "life-cycle-2"]
    with pytest.raises(SystemExit, match="no such part: back"):
        soak.select_parts(["back"])


def test_the_gate_includes_test_all_and_records_no_preparation() -> None:
    gate = [stage for part in soak.select_gate_parts() for stage in part.stages]
    names, preparations = {stage.name for stage in gate}, {name for stage in gate for name in stage.needs}
    assert names | preparations >= {*stages.GROUPS["test"], *stages.GROUPS["remaining"]} - {"system-sample"}
    assert names >= {*stages.GROUPS["extended"], "soak-formats", "soak-guides"}
    assert names.isdisjoint(preparations)


@pytest.mark.parametrize("option", ["--gate", "--release-soak"])
@pytest.mark.parametrize(("stage_status", "exit_status"), [(0, 0), (1, 1), (runner.SKIPPED_EXIT_STATUS, 1)])
def test_a_release_fails_unless_each_stage_has_passed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, checkout: Path, option: str, stage_status: int, exit_status: int
) -> None:
    parts = [make_part("only", f"exit {stage_status}")]
    monkeypatch.setattr(soak, "select_gate_parts", lambda: parts)
    monkeypatch.setattr(soak, "RELEASE_SOAK_PARTS", parts)
    monkeypatch.setattr(soak, "PROGRESS_DIRECTORY", tmp_path / "progress")
    monkeypatch.setattr(soak, "ROOT", checkout)
    assert soak.main([option]) == exit_status


def test_the_release_soak_resumes_and_always_has_the_same_seed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, checkout: Path
) -> None:
    calls, repair = tmp_path / "calls", tmp_path / "repair"
    parts = [
        make_part("good", f"echo good {{seed}} >>{calls}"),
        make_part("bad", f"echo bad {{seed}} >>{calls}; test -e {repair}"),
    ]
    monkeypatch.setattr(soak, "RELEASE_SOAK_PARTS", parts)
    monkeypatch.setattr(soak, "PROGRESS_DIRECTORY", tmp_path / "progress")
    monkeypatch.setattr(soak, "ROOT", checkout)

    assert soak.main(["--release-soak"]) == 1
    repair.touch()
    assert [soak.main(["--release-soak"]) for _run in range(2)] == [0, 0]

    names, seeds = zip(*map(str.split, calls.read_text().splitlines()))
    assert names == ("good", "bad", "bad", "good", "bad")
    assert len(set(seeds)) == 1


def test_the_tests_of_the_release_soak_exist() -> None:
    """A renamed test would otherwise only be noticed during a release."""
    commands = [command for part in soak.RELEASE_SOAK_PARTS for stage in part.stages for command in stage.commands]
    selections = [word.partition("::") for command in commands for word in command if word.startswith("tests/")]
    assert selections
    for path, _separator, test in selections:
        assert (ROOT / path).exists()
        assert not test or f"def {test.partition('[')[0]}(" in (ROOT / path).read_text()


@pytest.mark.parametrize("first_day", [dt.date(2026, 12, 21), dt.date(2027, 6, 6)], ids=["new year", "sundays"])
def test_the_rotation_runs_each_part_once_in_four_weeks(first_day: dt.date) -> None:
    weeks = [soak.select_rotation_parts(first_day + dt.timedelta(weeks=number)) for number in range(4)]
    assert sorted(part.name for parts in weeks for part in parts) == sorted(part.name for part in soak.PARTS)
    slices = soak.select_parts(["life-cycle"])
    assert any(all(part in parts for part in slices) for parts in weeks)


def test_the_parts_of_the_rotation_change_on_monday() -> None:
    monday, sunday, next_monday = (soak.select_rotation_parts(dt.date(2027, 1, day)) for day in (4, 10, 11))
    assert monday == sunday != next_monday


@pytest.mark.parametrize("arguments", ["--release-soak dns", "--release-soak --seed=1", "--gate --rotation"])
def test_the_tests_for_a_release_cannot_be_changed_by_options(arguments: str) -> None:
    with pytest.raises(SystemExit, match="2"):
        soak.main([*arguments.split(), "--list"])


def make_part(name: str, script: str) -> soak.Part:
    return soak.Part(name, "", [Stage(name, (("sh", "-c", script),))])


def list_executed_stages(outcomes: dict[str, runner.Outcome]) -> list[str]:
    return [name for name, outcome in outcomes.items() if not outcome.reason]


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    directory = tmp_path / "checkout"
    (directory / "plugins").mkdir(parents=True)
    (directory / "plugins/kv.py").touch()
    for arguments in (["init"], ["add", "."]):
        subprocess.run(["git", *arguments], cwd=directory, check=True, capture_output=True)
    return directory


def test_only_the_parts_that_have_not_passed_run_again(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, checkout: Path
) -> None:
    calls = tmp_path / "calls"

    def make_stage(name: str, exit_status: int) -> Stage:
        needs = () if name == "lab" else ("lab",)
        return Stage(name, (("sh", "-c", f"echo {name} >>{calls}; exit {exit_status}"),), needs=needs)

    monkeypatch.setattr(stages, "STAGES", (make_stage("lab", 0),))
    exit_statuses = {"good": 0, "bad": 1, "impossible": runner.SKIPPED_EXIT_STATUS}
    parts = [soak.Part(name, "", [make_stage(name, status)]) for name, status in exit_statuses.items()]
    for expected_calls in ("lab good bad impossible", "lab bad impossible"):
        calls.write_text("")
        outcomes = soak.run_parts(parts, tmp_path / "progress", checkout)
        assert calls.read_text().split() == expected_calls.split()
        assert [outcomes[name].status for name in exit_statuses] == [PASSED, FAILED, SKIPPED]


def test_an_interrupted_part_keeps_the_stages_that_have_passed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, checkout: Path
) -> None:
    def interrupt_second_stage(virtualenv: environment.Environment) -> None:
        if virtualenv == second.environment:
            raise KeyboardInterrupt

    first = Stage("first", (("true",),))
    second = Stage("second", (("true",),), needs=("first",), environment=environment.PUBLISH)
    monkeypatch.setattr(environment, "ensure", interrupt_second_stage)
    monkeypatch.setattr(soak, "select_stages", lambda _names: [])
    progress = tmp_path / "progress"

    with pytest.raises(KeyboardInterrupt):
        soak.run_parts([soak.Part("both", "", [first, second])], progress, checkout)

    monkeypatch.setattr(environment, "ensure", lambda _environment: None)
    outcomes = soak.run_parts([soak.Part("both", "", [first, second])], progress, checkout)
    assert list_executed_stages(outcomes) == ["second"]


@pytest.mark.parametrize(
    ("edited_file", "executed_stages"),
    [
        ("plugins/kv.py", ["good", "bad"]),
        ("plugins/untracked.py", ["good", "bad"]),
        ("plugins/README.md", ["bad"]),
        (".gitignore", ["bad"]),
    ],
)
def test_a_run_resumes_in_another_checkout_unless_the_product_differs(
    tmp_path: Path, checkout: Path, edited_file: str, executed_stages: list[str]
) -> None:
    progress, copy = tmp_path / "progress", tmp_path / "copy"
    parts = [make_part("good", "true"), make_part("bad", "false")]
    soak.run_parts(parts, progress, checkout)
    shutil.copytree(checkout, copy)
    (copy / edited_file).write_text("# edited")

    assert list_executed_stages(soak.run_parts(parts, progress, copy)) == executed_stages


def test_a_finished_run_removes_only_its_own_progress(tmp_path: Path, checkout: Path) -> None:
    progress = tmp_path / "progress"
    unfinished = [make_part("good", "true"), make_part("bad", "false")]
    soak.run_parts(unfinished, progress, checkout)

    finished = make_part("unit-3.8", "test ! -e {results_file} && touch {results_file}")
    for _run in range(2):
        outcome = soak.run_parts([finished], progress, checkout)[finished.name]
        assert (outcome.status, outcome.reason) == (PASSED, "")
    assert list_executed_stages(soak.run_parts(unfinished, progress, checkout)) == ["bad"]


def test_a_run_keeps_its_new_seed_until_the_run_has_passed(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path, checkout: Path
) -> None:
    seeds, repair = tmp_path / "seeds", tmp_path / "repair"
    parts = [
        make_part("good", f"echo {{seed}} >>{seeds}"),
        make_part("bad", f"echo {{seed}} >>{seeds}; test -e {repair}"),
    ]
    monkeypatch.setattr(soak, "PARTS", parts)
    monkeypatch.setattr(soak, "PROGRESS_DIRECTORY", tmp_path / "progress")
    monkeypatch.setattr(soak, "ROOT", checkout)

    def list_seeds_of_run(*arguments: str) -> list[str]:
        seeds.write_text("")
        soak.main(arguments)
        return seeds.read_text().split()

    first_seed, seed_of_second_part = list_seeds_of_run()
    assert seed_of_second_part == first_seed
    assert f"SEED={first_seed}" in capsys.readouterr().out

    repair.touch()
    assert list_seeds_of_run("--seed=7") == ["7", "7"]
    assert list_seeds_of_run() == [first_seed]
    assert first_seed not in list_seeds_of_run()


@pytest.mark.parametrize("exit_status", [0, 1])
def test_a_part_whose_files_change_while_it_runs_has_not_passed(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, checkout: Path, exit_status: int
) -> None:
    commands = (("touch", f"{checkout}/plugins/new.py"), ("sh", "-c", f"echo stage-output; exit {exit_status}"))
    part = soak.Part("edit", "", [Stage("edit", commands)])
    assert soak.run_parts([part], tmp_path / "progress", checkout)["edit"].status == FAILED
    assert ("stage-output" in capsys.readouterr().out) == (exit_status != 0)
    assert list(tmp_path.rglob("*.passed")) == []


SAMPLE_TESTS = """
import os, pytest

@pytest.fixture(scope="module")
def make_cluster():
    pass

@pytest.fixture(autouse=True)
def record(request):
    name = request.node.name[5:]
    with open("calls", "a") as calls:
        calls.write(name + " ")
    yield
    assert name not in os.environ["FAILING"].split()

def test_{0}1({1}): pass
def test_{0}2({1}): pass
"""


def run_sample_tests(directory: Path, *options: str, failing: str = "") -> list[str]:
    """Run two independent tests, and two tests that share a cluster. Return the names of the tests that have run."""
    (directory / "test_alone.py").write_text(SAMPLE_TESTS.format("alone", ""))
    (directory / "test_shared.py").write_text(SAMPLE_TESTS.format("shared", "make_cluster"))
    (directory / "calls").write_text("")
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "tests.tools.resume", "--results-file=results", *options],
        cwd=directory,
        env={**os.environ, "PYTHONPATH": str(ROOT), "FAILING": failing, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        check=False,
    )
    assert result.returncode == (1 if failing else 0)
    return (directory / "calls").read_text().split()


@pytest.mark.long
def test_a_run_resumes_with_the_failed_tests_and_the_tests_that_share_their_cluster(tmp_path: Path) -> None:
    assert len(run_sample_tests(tmp_path, "-p", "xdist.plugin", "-n1", failing="alone2 shared2")) == 4
    assert run_sample_tests(tmp_path, failing="shared1") == ["alone2", "shared1", "shared2"]
    assert run_sample_tests(tmp_path) == ["shared1", "shared2"]
    assert run_sample_tests(tmp_path) == []


@pytest.mark.long
def test_only_the_option_soak_runs_the_tests_with_the_marker(tmp_path: Path) -> None:
    marking = "def pytest_itemcollected(item):\n    if item.name.endswith('2'): item.add_marker('soak')"
    (tmp_path / "conftest.py").write_text((ROOT / "tests/conftest.py").read_text() + marking)
    assert run_sample_tests(tmp_path) == ["alone1", "shared1"]
    (tmp_path / "results").unlink()
    assert run_sample_tests(tmp_path, "--soak") == ["alone1", "alone2", "shared1", "shared2"]


@pytest.mark.long
def test_a_slice_has_its_share_of_the_tests(tmp_path: Path) -> None:
    assert run_sample_tests(tmp_path, "--slice=2/2") == ["alone2", "shared2"]


@pytest.mark.long
def test_independent_tests_on_shared_hosts_resume_one_by_one(tmp_path: Path) -> None:
    (tmp_path / "conftest.py").write_text("def pytest_itemcollected(item): item.add_marker('independent')")
    run_sample_tests(tmp_path, failing="shared2")
    assert run_sample_tests(tmp_path) == ["shared2"]
