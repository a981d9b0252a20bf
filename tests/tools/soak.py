# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the parts of ``make soak`` or ``make gate`` one after another.

    python -m tests.tools.soak [PART...]    run these parts, or all parts
    python -m tests.tools.soak --gate       run the parts that each release must pass
    python -m tests.tools.soak --list       print the name and the subject of each part

Each run draws a new seed for its random cases, unless the option ``--seed`` gives the seed.
An unfinished run keeps its progress in ``.cache/soak``, and can be resumed as long as the product is the same.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import hashlib
import random
import shlex
import subprocess
import sys
import time
import typing as t
from pathlib import Path

from . import environment, runner
from .environment import CACHE, MAIN, ROOT, RULEBOOK
from .runner import FAILED, PASSED, Command, Outcome, Stage
from .stages import OTHER_SANITY_STAGES, OTHER_UNIT_CORES, PREPARE_MACHINES, PYTEST, RELEASES, TEST_HOSTS, select_stages

PROGRESS_DIRECTORY = CACHE / "soak"
_PRODUCT_PATHSPECS = ("examples", "extensions", "meta", "playbooks", "plugins", "roles", ":!*.md")
_DIGEST_CHARACTERS = 12
# The placeholder in commands for the file in which the plugin ``resume`` records the results of a stage's tests.
_RESULTS_FILE = "{results_file}"
# The placeholder in commands for the seed of the run.
_SEED = "{seed}"
_SEED_FILE_NAME = "seed"
_SEED_LIMIT = 10**9
_GATE_SEED = 0
_DAMAGED_DATA = "tests/integration/damaged_data"
_RANDOM_FAILURES = "tests/integration/random_failures"

_SYSTEM_FOLDERS = sorted({path.parent.name for path in ROOT.glob("tests/system/*/test_*.py")})
_SLICES_BY_FOLDER = {"life_cycle": 5, "mistakes": 4}
_FURTHER_IMAGES = ("ubuntu-like", "bullseye", "minimal-bullseye", "minimal-bookworm", "minimal-trixie")
_PREPARATIONS_BY_FOLDER = {"distributions": tuple(("tests/lab/up", image) for image in _FURTHER_IMAGES)}
_ENVIRONMENT_BY_FOLDER = {"alerts": RULEBOOK}
# The tests in these folders are independent, so both workers can run tests of the same long file.
_DISTRIBUTION_BY_FOLDER = {"compatibility": "load"}


@dataclasses.dataclass(frozen=True)
class Part:
    """Stages that run together."""

    name: str
    subject: str
    stages: t.Sequence[Stage]


def _pytest(*arguments: str, variables: t.Sequence[str] = ()) -> Command:
    plugin = ("-p", "tests.tools.resume", f"--results-file={_RESULTS_FILE}")
    return ("env", *variables, *PYTEST, "--soak", f"--seed={_SEED}", *plugin, *arguments)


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
    distribution = _DISTRIBUTION_BY_FOLDER.get(folder, "loadfile")
    commands = (*_PREPARATIONS_BY_FOLDER.get(folder, ()), _pytest("-n2", f"--dist={distribution}", path))
    return [_part(name, path, *commands, needs=TEST_HOSTS, environment=_ENVIRONMENT_BY_FOLDER.get(folder, MAIN))]


PARTS = (
    Part("extended", "the longer system tests, all etcd versions, Docker, and publishing", select_stages(["extended"])),
    Part("lint", "ansible-lint on all files, and two more examples", select_stages(["ansible-lint", "more-scenarios"])),
    Part("sanity", "ansible-test sanity with every Python, ansible-core 2.16 to 2.21", OTHER_SANITY_STAGES),
    Part(
        "units",
        "unit tests with the other versions of ansible-core",
        select_stages(f"unit-{core}" for core in OTHER_UNIT_CORES),
    ),
    Part(
        "platforms",
        "all unit tests for hosts with Python 3.8, and a first rollout with SELinux",
        select_stages(["machines", "unit-3.8"]),
    ),
    _part(
        "simulation",
        "the planner and the reports in simulated clusters",
        _pytest(
            "-n2",
            "--dist=worksteal",
            f"--hypothesis-seed={_SEED}",
            "tests/unit/simulations/test_simulation.py",
            "tests/unit/simulations/test_reports.py",
            "tests/unit/simulations/test_rounds.py",
            variables=["HYPOTHESIS_PROFILE=search"],
        ),
    ),
    _part(
        "models",
        "simulated failovers, restores, backups and hidden machines",
        _pytest(
            "-n2",
            "tests/unit/simulations/test_fencing_histories.py",
            "tests/unit/simulations/test_hidden.py",
            "tests/unit/simulations/test_history_sequences.py",
            "tests/unit/simulations/test_retention.py",
            "tests/unit/simulations/test_small_histories.py",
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
        _pytest("tests/machines/test_failures.py", "tests/machines/test_late_disk.py"),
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


def select_gate_parts() -> list[Part]:
    """Return the parts that each release must pass."""
    return [
        *map(_part_of_test_all, ("test", "remaining")),
        *select_parts(["extended", "platforms", "guides", "compatibility"]),
    ]


def _part_of_test_all(group: str) -> Part:
    """Return a group of stages without its preparations, which must also run when the part is resumed."""
    stages = select_stages([group])
    preparations = {name for stage in stages for name in stage.needs}
    # The stage "system" of the part "extended" includes all tests of "system-sample".
    omitted = {*preparations, "system-sample"}
    return Part(group, "make test-all", [stage for stage in stages if stage.name not in omitted])


def identify_product(checkout: Path) -> str:
    """Return a digest of the files that users run, including uncommitted changes."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *_PRODUCT_PATHSPECS]
    digest = hashlib.sha256()
    for name in sorted(subprocess.check_output(command, cwd=checkout, text=True).split("\0")):
        if (checkout / name).is_file():
            digest.update(name.encode() + hashlib.sha256((checkout / name).read_bytes()).digest())
    return digest.hexdigest()[:_DIGEST_CHARACTERS]


def choose_seed(progress: Path, checkout: Path) -> int:
    """Return the seed of the unfinished run on this product, or draw and store a new seed."""
    file = progress / identify_product(checkout) / _SEED_FILE_NAME
    with contextlib.suppress(FileNotFoundError, ValueError):  # a power cut may have left an empty file
        return int(file.read_text())
    seed = random.randrange(_SEED_LIMIT)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(str(seed))
    return seed


def run_parts(parts: t.Sequence[Part], progress: Path, checkout: Path, seed: int = 0) -> dict[str, Outcome]:
    """Run the stages that have not passed according to the directory ``progress``, and return all outcomes by name.

    Each seed has its own progress. Once all stages have passed, their progress is removed, so that the next run tests
    everything again.
    """
    product = identify_product(checkout)
    records = progress / product / str(seed)
    records.mkdir(parents=True, exist_ok=True)
    stage_names = {stage.name for part in parts for stage in part.stages}

    def record_outcome(stage: Stage, outcome: Outcome) -> Outcome:
        if identify_product(checkout) != product:
            (records / f"{stage.name}.results").unlink(missing_ok=True)
            return outcome if outcome.status == FAILED else Outcome(FAILED, reason="the product changed during the run")
        if outcome.status == PASSED and stage.name in stage_names:
            (records / f"{stage.name}.passed").touch()
        return outcome

    outcomes = {
        name: Outcome(PASSED, reason="passed in an earlier run")
        for name in sorted(stage_names)
        if (records / f"{name}.passed").exists()
    }
    for part in parts:
        if identify_product(checkout) != product:
            raise SystemExit("soak: the product changed during the run. Run the command again.")
        remaining = [
            _fill_placeholders(stage, records / f"{stage.name}.results", seed)
            for stage in part.stages
            if stage.name not in outcomes
        ]
        preparations = select_stages(name for stage in remaining for name in stage.needs if name not in outcomes)
        outcomes = runner.Runner([*preparations, *remaining], outcomes).run(record_outcome)

    if _have_all_passed(outcomes):
        _remove_progress(records, stage_names)
    return outcomes


def _remove_progress(records: Path, stage_names: t.Container[str]) -> None:
    """Remove the records of the stages, and the stored seed unless another unfinished run still needs the seed."""
    for record in records.iterdir():
        if record.stem in stage_names:
            record.unlink()
    seed_file = records.with_name(_SEED_FILE_NAME)
    if not any(records.iterdir()) and seed_file.exists() and seed_file.read_text() == records.name:
        seed_file.unlink()


def _have_all_passed(outcomes: t.Mapping[str, Outcome]) -> bool:
    return all(outcome.status == PASSED for outcome in outcomes.values())


def _fill_placeholders(stage: Stage, results_file: Path, seed: int) -> Stage:
    def fill(word: str) -> str:
        return word.replace(_RESULTS_FILE, str(results_file)).replace(_SEED, str(seed))

    return dataclasses.replace(stage, commands=tuple(tuple(map(fill, command)) for command in stage.commands))


def _parse_arguments(arguments: t.Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="soak")
    parser.add_argument("parts", nargs="*", metavar="PART", help="(default: all)")
    parser.add_argument("--gate", action="store_true", help="run the parts that each release must pass")
    parser.add_argument("--list", action="store_true", help="print the name and the subject of each part")
    parser.add_argument("--seed", type=int, help="repeat the random cases of an earlier run")
    options = parser.parse_args(arguments)
    if options.gate and (options.parts or options.seed is not None):
        parser.error("--gate takes no parts and no seed")
    return options


def main(arguments: t.Sequence[str]) -> int:
    options = _parse_arguments(arguments)
    if options.list:
        print(*(f"{part.name:16}{part.subject}" for part in PARTS), sep="\n")
        return 0
    start = time.monotonic()
    parts = select_gate_parts() if options.gate else select_parts(options.parts)
    environment.ensure(MAIN)
    environment.link_collection()
    if options.gate:
        target, seed = "gate", _GATE_SEED
    else:
        seed = choose_seed(PROGRESS_DIRECTORY, ROOT) if options.seed is None else options.seed
        target = shlex.join(["soak", *([f"PART={' '.join(options.parts)}"] if options.parts else []), f"SEED={seed}"])
        print(f"soak: the seed is {seed}.", flush=True)
    outcomes = run_parts(parts, PROGRESS_DIRECTORY, ROOT, seed)
    exit_status = runner.report(target, outcomes, time.monotonic() - start)
    if not options.gate:
        print(f"soak: to repeat these random cases, run make {target}")
    elif not _have_all_passed(outcomes):
        print("gate: not passed. Run make gate again to repeat the failed and the skipped stages.")
        return 1
    return exit_status


if __name__ == "__main__":
    runner.exit_with(lambda: main(sys.argv[1:]))
