# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the parts of ``make soak`` one after another, and skip what has passed with the same files.

    python -m tests.tools.soak [PART...]    run these parts, or all parts
    python -m tests.tools.soak --list       print the name and the subject of each part
    python -m tests.tools.soak --status     print the product on which each stage has passed

The results are in ``.cache/soak``, and stay valid in a copy of that directory in another checkout.
"""

from __future__ import annotations

import dataclasses
import subprocess
import sys
import time
import typing as t
from pathlib import Path

from . import environment, runner
from .environment import CACHE, MAIN, ROOT, RULEBOOK
from .runner import FAILED, PASSED, Command, Outcome, Stage
from .soak_inputs import Tree
from .stages import OTHER_SANITY_STAGES, OTHER_UNIT_CORES, PREPARE_MACHINES, PYTEST, RELEASES, TEST_HOSTS, select_stages

PROGRESS_DIRECTORY = CACHE / "soak"
# The placeholder in commands for the file in which the plugin ``resume`` records the results of a stage's tests.
_RESULTS_FILE = "{results_file}"
_DAMAGED_DATA = "tests/integration/damaged_data"
_RANDOM_FAILURES = "tests/integration/random_failures"

_SYSTEM_FOLDERS = sorted({path.parent.name for path in ROOT.glob("tests/system/*/test_*.py")})
_SLICES_BY_FOLDER = {"life_cycle": 5, "mistakes": 4}
_FURTHER_IMAGES = ("ubuntu-like", "bullseye", "minimal-bullseye", "minimal-bookworm", "minimal-trixie")
_PREPARATIONS_BY_FOLDER = {"distributions": tuple(("tests/lab/up", image) for image in _FURTHER_IMAGES)}
_ENVIRONMENT_BY_FOLDER = {"alerts": RULEBOOK}


@dataclasses.dataclass(frozen=True)
class Part:
    """Stages that run together."""

    name: str
    subject: str
    stages: t.Sequence[Stage]


def _pytest(*arguments: str, variables: t.Sequence[str] = ()) -> Command:
    plugin = ("-p", "tests.tools.resume", f"--results-file={_RESULTS_FILE}")
    return ("env", "SOAK=1", *variables, *PYTEST, *plugin, *arguments)


def _part(name: str, subject: str, *commands: Command, **options: t.Any) -> Part:
    """Return a part that consists of one stage."""
    return Part(name, subject, [Stage(f"soak-{name}", commands, **options)])


def _sliced_parts(name: str, subject: str, count: int, path: str, needs: tuple[str, ...]) -> list[Part]:
    """Return ``count`` parts that divide the tests of one folder among them."""
    return [
        _part(
            f"{name}-{number}",
            f"{subject}, {number} of {count}",
            _pytest("-n2", "--dist=worksteal", f"--slice={number}/{count}", path),
            needs=needs,
        )
        for number in range(1, count + 1)
    ]


def _system_parts(folder: str) -> list[Part]:
    """Return the parts that run a folder of ``tests/system``."""
    name, path = folder.replace("_", "-"), f"tests/system/{folder}"
    if folder in _SLICES_BY_FOLDER:
        return _sliced_parts(name, path, _SLICES_BY_FOLDER[folder], path, TEST_HOSTS)
    commands = (*_PREPARATIONS_BY_FOLDER.get(folder, ()), _pytest("-n2", "--dist=loadfile", path))
    return [_part(name, path, *commands, needs=TEST_HOSTS, environment=_ENVIRONMENT_BY_FOLDER.get(folder, MAIN))]


PARTS = (
    Part("lint", "ansible-lint on all files, and two more examples", select_stages(["ansible-lint", "more-scenarios"])),
    Part("sanity", "ansible-test sanity with every Python, ansible-core 2.16 to 2.21", OTHER_SANITY_STAGES),
    Part(
        "units",
        "unit tests with the other versions of ansible-core",
        select_stages(f"unit-{core}" for core in OTHER_UNIT_CORES),
    ),
    _part(
        "simulation",
        "the planner and the reports in simulated clusters",
        _pytest(
            "-n2",
            "--dist=worksteal",
            "tests/unit/simulations/test_simulation.py",
            "tests/unit/simulations/test_reports.py",
            variables=["HYPOTHESIS_PROFILE=search"],
        ),
    ),
    _part(
        "models",
        "simulated failovers, restores and hidden machines",
        _pytest(
            "-n2",
            "tests/unit/simulations/test_fencing_histories.py",
            "tests/unit/simulations/test_hidden.py",
            "tests/unit/simulations/test_history_sequences.py",
            "tests/unit/plugins/plugin_utils/_planner/datacenters/test_failover.py",
        ),
    ),
    _part(
        "integration",
        "modules against real servers",
        _pytest(
            "-n2", "--dist=worksteal", "tests/integration", f"--ignore={_DAMAGED_DATA}", f"--ignore={_RANDOM_FAILURES}"
        ),
        needs=("releases",),
    ),
    Part("targets", "ansible-test integration, with the examples of all its modules", select_stages(["all-targets"])),
    _part(
        "random-failures",
        "killed runs and lost disks in clusters of real servers",
        _pytest("-n2", "--dist=worksteal", _RANDOM_FAILURES),
        needs=("releases",),
    ),
    *_sliced_parts("damage", "damaged data directories", 3, _DAMAGED_DATA, ("releases",)),
    *(part for folder in _SYSTEM_FOLDERS for part in _system_parts(folder)),
    _part(
        "machines",
        "power cuts and failing disks on virtual machines",
        PREPARE_MACHINES,
        _pytest("tests/machines/test_failures.py"),
        needs=TEST_HOSTS,
    ),
    _part(
        "arm64",
        "a backup and a restore on an emulated arm64 machine",
        ("tests/lab/up", "--emulator"),
        (MAIN.program("python"), "-m", "tests.lab.arm64_image"),
        ("tests/lab/build-release", "--cross=arm64", RELEASES[0]),
        _pytest("tests/machines/test_arm64.py"),
    ),
)


def select_parts(names: t.Sequence[str]) -> list[Part]:
    """Return the named parts, or all parts. The name ``damage`` stands for ``damage-1``, ``damage-2`` and so on."""
    selected = []
    for name in names:
        matches = [part for part in PARTS if name in (part.name, part.name.rstrip("0123456789").removesuffix("-"))]
        if not matches:
            raise SystemExit(f"soak: no such part: {name}. Run make help for a list of the parts.")
        selected += matches
    return selected or list(PARTS)


def _locate_record(stage: Stage, progress: Path, tree: Tree) -> Path:
    """Return the file that exists if a stage has passed with the files of a tree. The file names the commit."""
    return progress / stage.name / f"{tree.identify_product()}-{tree.identify_inputs(stage)}.passed"


def run_parts(parts: t.Sequence[Part], progress: Path, checkout: Path) -> dict[str, Outcome]:
    """Run the stages that have not passed according to the directory ``progress``, and return all outcomes by name."""
    outcomes: dict[str, Outcome] = {}
    for part in parts:
        outcomes = _run_part(part, outcomes, progress, checkout)
    return outcomes


def _run_part(
    part: Part, earlier_outcomes: t.Mapping[str, Outcome], progress: Path, checkout: Path
) -> dict[str, Outcome]:
    """Run a part, and record each stage as soon as the stage has passed, because the part may be interrupted."""
    tree = Tree(checkout)
    stages = {stage.name: stage for stage in part.stages}
    records = {stage.name: _locate_record(stage, progress, tree) for stage in part.stages}

    def record_outcome(finished: Stage, outcome: Outcome) -> Outcome:
        if finished.name not in records:
            return outcome
        record = records[finished.name]
        if record != _locate_record(stages[finished.name], progress, Tree(checkout)):
            record.with_suffix(".results").unlink(missing_ok=True)
            return outcome if outcome.status == FAILED else Outcome(FAILED, reason="its files changed while it ran")
        if outcome.status == PASSED:
            commit = subprocess.check_output(["git", "describe", "--always", "--dirty"], cwd=checkout, text=True)
            record.write_text(commit)
        return outcome

    outcomes = dict(earlier_outcomes)
    remaining = []
    for stage in part.stages:
        record = records[stage.name]
        record.parent.mkdir(parents=True, exist_ok=True)
        if record.exists():
            outcomes[stage.name] = Outcome(PASSED, reason="passed in an earlier run")
        else:
            remaining.append(_with_results_file(stage, record.with_suffix(".results")))
    preparations = select_stages(name for stage in remaining for name in stage.needs if name not in outcomes)
    return runner.Runner([*preparations, *remaining], outcomes).run(record_outcome)


def print_status(parts: t.Sequence[Part], progress: Path, checkout: Path) -> int:
    """Print the products and commits on which each stage has passed, and return 0 if all results are current."""
    tree = Tree(checkout)
    print(f"product of this checkout: {tree.identify_product()}")
    exit_status = 0
    for stage in (stage for part in parts for stage in part.stages):
        current = _locate_record(stage, progress, tree)
        if current.exists():
            state, records = "passed", [current]
        else:
            records = sorted(current.parent.glob("*.passed"))
            state = "outdated" if records else "missing"
            exit_status = 1
        products = [f"{record.name.partition('-')[0]} (commit {record.read_text().strip()})" for record in records]
        print(f"{stage.name:24}{state:10}{', '.join(products)}".rstrip())
    return exit_status


def _with_results_file(stage: Stage, path: Path) -> Stage:
    commands = tuple(tuple(word.replace(_RESULTS_FILE, str(path)) for word in command) for command in stage.commands)
    return dataclasses.replace(stage, commands=commands)


def main(arguments: t.Sequence[str]) -> int:
    if list(arguments) == ["--list"]:
        print(*(f"{part.name:16}{part.subject}" for part in PARTS), sep="\n")
        return 0
    if list(arguments) == ["--status"]:
        return print_status(PARTS, PROGRESS_DIRECTORY, ROOT)
    start = time.monotonic()
    parts = select_parts(arguments)
    environment.ensure(MAIN)
    environment.link_collection()
    outcomes = run_parts(parts, PROGRESS_DIRECTORY, ROOT)
    return runner.report(" ".join(["soak", *arguments]), outcomes, time.monotonic() - start)


if __name__ == "__main__":
    runner.exit_with(lambda: main(sys.argv[1:]))
