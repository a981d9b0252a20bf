# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the parts of the soak test, the gate or the release soak one after another.

    python -m tests.tools.soak [PART...]         run these parts, or all parts
    python -m tests.tools.soak --rotation        run this week's parts
    python -m tests.tools.soak --gate            run the gate, which each release must pass
    python -m tests.tools.soak --release-soak    run the fixed sample that each release must also pass

The option ``--list`` prints the name and the subject of each selected part instead.

The gate and the release soak have fixed seeds. Other runs draw a new seed, unless the option ``--seed`` gives the seed.
An unfinished run keeps its progress in ``.cache/soak``, and can be resumed as long as the product is the same.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import datetime as dt
import hashlib
import random
import shlex
import subprocess
import sys
import time
import typing as t
from pathlib import Path

from . import environment, runner
from .environment import CACHE, CLOUD, MAIN, ROOT, RULEBOOK
from .etcd_versions import ETCD_WITHOUT_PEER_TIMEOUT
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
# A test adds the number of each case to the seed, so a seed near the gate's seed would repeat the gate's cases.
_RELEASE_SOAK_SEED = 1_000_000
_ROTATION_WEEKS = 4
_DAMAGED_DATA = "tests/integration/damaged_data"
_RANDOM_FAILURES = "tests/integration/random_failures"

_SYSTEM_FOLDERS = sorted({path.parent.name for path in ROOT.glob("tests/system/*/test_*.py")})
_SLICES_BY_FOLDER = {"life_cycle": 5, "mistakes": 4}
_FURTHER_IMAGES = ("ubuntu-like", "bullseye", "minimal-bullseye", "minimal-bookworm", "minimal-trixie")
_PREPARATIONS_BY_FOLDER = {
    "cloud": (("tests/lab/build-release", ETCD_WITHOUT_PEER_TIMEOUT),),
    "distributions": tuple(("tests/lab/up", image) for image in _FURTHER_IMAGES),
}
_ENVIRONMENT_BY_FOLDER = {"alerts": RULEBOOK, "cloud": CLOUD}
# The tests in these folders are independent, so both workers can run tests of the same long file.
_DISTRIBUTION_BY_FOLDER = {"compatibility": "load"}


@dataclasses.dataclass(frozen=True)
class Part:
    """Stages that run together."""

    name: str
    subject: str
    stages: t.Sequence[Stage]

    @property
    def name_without_number(self) -> str:
        """The name that all slices of a folder share, such as ``damage`` for ``damage-1``."""
        return self.name.rstrip("0123456789").removesuffix("-")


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
            "tests/unit/simulations/test_cloud.py",
            "tests/unit/simulations/test_reports.py",
            "tests/unit/simulations/test_rounds.py",
            "tests/unit/simulations/test_copied_disks.py",
            "tests/unit/simulations/test_record.py",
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

# The release soak must end within an hour on two cores. Each list begins with the longest file, so that no worker is
# left alone with a long file at the end.
_RELEASE_SIMULATIONS = (
    "tests/unit/simulations/test_simulation.py::test_seeded_histories_do_no_harm",
    "tests/unit/simulations/test_fencing_histories.py::test_no_history_causes_an_unreported_split_brain",
    "tests/unit/simulations/test_hidden.py::test_a_safety_rule_holds_whichever_hosts_are_hidden",
)
_RELEASE_RANDOM_FAILURES = tuple(
    f"{_RANDOM_FAILURES}/test_random_failures.py::test_a_random_history_loses_no_acknowledged_write[{case}]"
    for case in range(8)
)
_RELEASE_SYSTEM_TESTS = (
    "tests/system/cloud/test_image_rollout.py::test_a_cluster_outlives_its_machines_in_each_order",
    "tests/system/losses/test_life_cycle_losses.py::test_one_run_replaces_a_dead_machine[plain-member-silent]",
    "tests/system/losses/test_life_cycle_losses.py::test_a_lost_majority_comes_back_and_joins[dns-fencing]",
    "tests/system/restores/test_point_in_time.py::test_deleted_keys_and_the_whole_cluster_are_restored_to_a_point_in_time",
    "tests/system/restores/test_point_in_time.py::test_the_repository_restores_the_cluster_without_any_disk",
    "tests/system/interruptions/test_linearizable.py::test_reads_and_writes_stay_linearizable",
    "tests/system/datacenters/test_split_brain.py::test_returning_members_of_the_lost_side_form_no_quorum",
)
_ONE_FILE_PER_WORKER = ("-n2", "--dist=loadfile", "--no-loadscope-reorder")

RELEASE_SOAK_PARTS = (
    _part(
        "release-simulations",
        "simulated failures, failovers and hidden machines",
        _pytest(*_ONE_FILE_PER_WORKER, *_RELEASE_SIMULATIONS),
    ),
    _part(
        "release-servers",
        "killed runs and lost disks in clusters of real servers",
        _pytest("-n2", "--dist=worksteal", *_RELEASE_RANDOM_FAILURES),
        needs=("releases",),
    ),
    _part(
        "release-clusters",
        "lost machines, restores, lost writes and split brain on test hosts",
        _pytest(*_ONE_FILE_PER_WORKER, *_RELEASE_SYSTEM_TESTS),
        needs=TEST_HOSTS,
    ),
)


def select_parts(names: t.Sequence[str]) -> list[Part]:
    """Return the named parts, or all parts. The name ``damage`` stands for ``damage-1``, ``damage-2`` and so on."""
    selected = []
    for name in names:
        matches = [part for part in PARTS if name in (part.name, part.name_without_number)]
        if not matches:
            raise SystemExit(f"soak: no such part: {name}. Run make help for a list of the parts.")
        selected += matches
    return selected or list(PARTS)


def select_rotation_parts(day: dt.date) -> list[Part]:
    """Return the parts for the week of a day. The slices of a folder stay together, because they need the same seed."""
    monday = day - dt.timedelta(days=day.weekday())
    week = monday.toordinal() // 7  # unlike the week of the year, this number never starts again
    names = list(dict.fromkeys(part.name_without_number for part in PARTS))
    due = names[week % _ROTATION_WEEKS :: _ROTATION_WEEKS]
    return [part for part in PARTS if part.name_without_number in due]


def select_gate_parts() -> list[Part]:
    """Return the parts of the release gate."""
    return [
        *map(_part_of_test_all, ("test", "remaining")),
        *select_parts(["extended", "platforms", "guides"]),
        _part(
            "formats",
            "each format that earlier releases have stored",
            _pytest("-n2", "--dist=load", "-mnot rotation", "tests/system/compatibility"),
            needs=TEST_HOSTS,
        ),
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
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--rotation", action="store_true", help="run this week's parts")
    selection.add_argument("--gate", action="store_true", help="run the gate")
    selection.add_argument("--release-soak", action="store_true", help="run the fixed sample for a release")
    parser.add_argument("--list", action="store_true", help="print the name and the subject of each selected part")
    parser.add_argument("--seed", type=int, help="repeat the random cases of an earlier run")
    options = parser.parse_args(arguments)
    if options.parts and (options.rotation or options.gate or options.release_soak):
        parser.error("--rotation, --gate and --release-soak take no parts")
    if options.seed is not None and (options.gate or options.release_soak):
        parser.error("--gate and --release-soak take no seed")
    return options


def _select_requested_parts(options: argparse.Namespace) -> list[Part]:
    if options.gate:
        return select_gate_parts()
    if options.release_soak:
        return list(RELEASE_SOAK_PARTS)
    if options.rotation:
        return select_rotation_parts(dt.datetime.now(dt.timezone.utc).date())
    return select_parts(options.parts)


def _run_for_release(target: str, parts: t.Sequence[Part], seed: int) -> int:
    """Run parts that a release must pass, and return an exit status for which a skipped stage is a failure."""
    start = time.monotonic()
    outcomes = run_parts(parts, PROGRESS_DIRECTORY, ROOT, seed)
    exit_status = runner.report(target, outcomes, time.monotonic() - start)
    if not _have_all_passed(outcomes):
        print(f"{target}: not passed. Run make {target} again to repeat the failed and the skipped stages.")
        return 1
    return exit_status


def _run_with_random_cases(parts: t.Sequence[Part], seed: int) -> int:
    """Run parts, print the command that repeats their random cases, and return the exit status."""
    start = time.monotonic()
    selection = [] if list(parts) == list(PARTS) else [f"PART={' '.join(part.name for part in parts)}"]
    target = shlex.join(["soak", *selection, f"SEED={seed}"])
    print(f"soak: the seed is {seed}.", flush=True)
    outcomes = run_parts(parts, PROGRESS_DIRECTORY, ROOT, seed)
    exit_status = runner.report(target, outcomes, time.monotonic() - start)
    print(f"soak: to repeat these random cases, run make {target}")
    return exit_status


def main(arguments: t.Sequence[str]) -> int:
    options = _parse_arguments(arguments)
    parts = _select_requested_parts(options)
    if options.list:
        width = max(len(part.name) for part in parts)
        print(*(f"{part.name:{width}} {part.subject}" for part in parts), sep="\n")
        return 0
    environment.ensure(MAIN)
    environment.link_collection()
    if options.gate:
        return _run_for_release("gate", parts, _GATE_SEED)
    if options.release_soak:
        return _run_for_release("release-soak", parts, _RELEASE_SOAK_SEED)
    seed = choose_seed(PROGRESS_DIRECTORY, ROOT) if options.seed is None else options.seed
    return _run_with_random_cases(parts, seed)


if __name__ == "__main__":
    runner.exit_with(lambda: main(sys.argv[1:]))
