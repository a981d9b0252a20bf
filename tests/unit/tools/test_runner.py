# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests which stages the runner starts, and what it reports."""

from __future__ import annotations

import contextlib
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab import machine_image
from ansible_collections.quorum.etcd.tests.tools import debian_packages, environment, runner, stages
from ansible_collections.quorum.etcd.tests.tools.runner import FAILED, PASSED, SKIPPED, Runner, Stage

PASS, FAIL = ("true",), ("false",)
SKIP = ("sh", "-c", f"echo details; echo no ptrace; exit {machine_image.SKIPPED_EXIT_STATUS}")


@pytest.fixture(autouse=True)
def _isolated(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(runner, "LOG_DIRECTORY", tmp_path / "logs")
    monkeypatch.setattr(environment, "ensure", lambda _environment: None)
    monkeypatch.setattr(environment, "link_collection", lambda: None)


def run_stages(*given: Stage) -> dict[str, str]:
    return {name: outcome.status for name, outcome in Runner(given).run().items()}


def wait_until(*command: str) -> runner.Command:
    """Return a command that repeats ``command`` until that succeeds."""
    return ("timeout", "300", "sh", "-c", 'until "$@"; do sleep 0.01; done', "sh", *command)


def test_a_stage_starts_after_the_stages_that_it_needs(tmp_path: Path) -> None:
    file = str(tmp_path / "built")
    users = [Stage(f"user{number}", (("test", "-e", file),), needs=("build", "absent")) for number in range(4)]
    statuses = run_stages(*users, Stage("build", (("touch", file),)))
    assert list(statuses.values()) == [PASSED] * 5


@pytest.mark.parametrize("name", ["PYTHONDONTWRITEBYTECODE", "PYTHONUNBUFFERED"])
def test_a_stage_does_not_inherit_settings_that_slow_python_down(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    monkeypatch.setenv(name, "1")
    assert run_stages(Stage("check", (("sh", "-c", f"! printenv {name}"),))) == {"check": PASSED}


def test_a_stage_with_clusters_starts_before_later_stages_that_are_waiting(tmp_path: Path) -> None:
    """The computing stages end only after the stage with clusters has run."""
    file = str(tmp_path / "system")
    system = Stage("system", (("touch", file),), needs=("build",))
    computing = [Stage(f"unit{number}", (wait_until("test", "-e", file),)) for number in range(3)]
    assert set(run_stages(Stage("build", (PASS,)), system, *computing).values()) == {PASSED}


def test_a_stage_with_low_priority_runs_beside_the_stages_with_clusters(tmp_path: Path) -> None:
    file = str(tmp_path / "linted")
    systems = [Stage(f"system{number}", (wait_until("test", "-e", file),), needs=("lab",)) for number in range(3)]
    lint = Stage("lint", (wait_until("sh", "-c", 'test "$(nice)" -gt 0'), ("touch", file)), has_low_priority=True)
    assert set(run_stages(*systems, lint).values()) == {PASSED}


def test_stages_with_low_priority_take_the_places_that_no_other_stage_waits_for(tmp_path: Path) -> None:
    file = str(tmp_path / "linted")
    system = Stage("system", (wait_until("test", "-e", file),), needs=("lab",))
    sanity = Stage("sanity", (wait_until("test", "-e", file),), has_low_priority=True)
    lint = Stage("lint", (("touch", file),), has_low_priority=True)
    assert set(run_stages(system, sanity, lint).values()) == {PASSED}


@pytest.mark.parametrize(
    ("releases", "lab", "expected"), [(PASS, SKIP, SKIPPED), (PASS, FAIL, FAILED), (FAIL, SKIP, FAILED)]
)
def test_a_stage_shares_the_outcome_of_a_stage_that_it_needs(
    releases: runner.Command, lab: runner.Command, expected: str
) -> None:
    system = Stage("system", (PASS,), needs=("releases", "lab"))
    statuses = run_stages(Stage("releases", (releases,)), Stage("lab", (lab,)), system, Stage("unit", (PASS,)))
    assert (statuses["system"], statuses["unit"]) == (expected, PASSED)


@pytest.mark.parametrize(("command", "exit_status"), [(PASS, 0), (SKIP, 0), (FAIL, 1), (("no-such-program",), 1)])
def test_only_a_failed_stage_fails_the_run(
    monkeypatch: pytest.MonkeyPatch, command: runner.Command, exit_status: int
) -> None:
    monkeypatch.setattr(stages, "STAGES", (Stage("first", (command, PASS)), Stage("second", (PASS,))))
    assert stages.main(["first", "second"]) == exit_status


def test_the_summary_gives_the_reasons_for_skipped_stages_and_tests() -> None:
    pytest_output = ("printf", r"SKIPPED [2] tests/a.py:7: needs root\nSKIPPED [3] tests/b.py: needs root\n")
    given = [Stage("lab", (SKIP, FAIL)), Stage("system", (PASS,), needs=("lab",)), Stage("unit", (pytest_output,))]
    summary = runner.format_summary(Runner(given).run(), 0)
    assert summary.count("skipped: no ptrace") == 2
    assert "5  needs root" in summary
    assert summary.endswith("stages: 1 passed, 0 failed, 2 skipped")


def test_failed_tests_are_named_before_the_end_of_the_log(capfd: pytest.CaptureFixture[str]) -> None:
    failed_test = "FAILED tests/a.py::test_b - OSError"
    run_stages(Stage("unit", (("sh", "-c", f"echo {failed_test}; seq 100; echo 'SKIPPED [1] a.py: why'; exit 1"),)))
    first, *_details, last, _log_path = (line for line in capfd.readouterr().out.splitlines() if line.startswith(" "))
    assert (first.strip(), last.strip()) == (failed_test, "100")


def test_a_running_stage_shows_its_progress(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """The stage ends only after the runner has printed its progress."""
    monkeypatch.setattr(runner, "_PROGRESS_INTERVAL_SECONDS", 0.01)
    screen = tmp_path / "screen"
    pytest_output = ("printf", r"..s. [ 40%%]\n.F\n")
    stage = Stage("unit", (pytest_output, wait_until("grep", "-q", "unit.*6.*40%", str(screen))))
    with screen.open("w") as output, contextlib.redirect_stdout(output):
        assert run_stages(stage) == {"unit": PASSED}


def test_a_stage_in_the_foreground_is_skipped(capfd: pytest.CaptureFixture[str]) -> None:
    assert runner.run_in_foreground(Stage("machines", (SKIP, FAIL))) == 0
    assert "no ptrace\nskipped machines" in capfd.readouterr().out


def test_the_summary_names_failed_tests() -> None:
    failed_test = "FAILED tests/a.py::test_b - OSError"
    outcomes = Runner([Stage("unit", (("sh", "-c", f"echo {failed_test}; exit 1"),))]).run()
    assert failed_test in runner.format_summary(outcomes, 0).splitlines()


def test_a_skip_does_not_hide_an_earlier_failure() -> None:
    stage = Stage("machines", (FAIL, SKIP))
    assert run_stages(stage) == {"machines": FAILED}
    assert runner.run_in_foreground(stage) == 1


@pytest.mark.parametrize("group", stages.GROUPS)
def test_a_group_names_existing_stages(group: str) -> None:
    assert sorted(stage.name for stage in stages.select_stages([group])) == sorted(stages.GROUPS[group])


def test_a_kernel_that_does_not_boot_is_a_reason_to_skip(tmp_path: Path) -> None:
    image = machine_image.Image(tmp_path)
    image.kernel.write_text("#!/bin/sh\necho 'check_ptrace: Operation not permitted'; echo more; exit 1\n")
    image.kernel.chmod(0o755)
    with pytest.raises(machine_image.CannotBoot, match="check_ptrace: Operation not permitted"):
        machine_image._check_kernel(image)


@pytest.mark.parametrize(
    ("user_id", "codename", "error"),
    [
        (0, "bookworm", subprocess.CalledProcessError),
        (1000, "bookworm", environment.Unavailable),
        (0, "noble", environment.Unavailable),
    ],
)
def test_a_failed_download_is_an_error_only_for_root_on_debian_12(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, user_id: int, codename: str, error: type[Exception]
) -> None:
    (tmp_path / "apt-get").write_text("#!/bin/sh\nexit 100\n")
    (tmp_path / "apt-get").chmod(0o755)
    (tmp_path / "os-release").write_text(f"VERSION_CODENAME={codename}\n")
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(debian_packages, "_OS_RELEASE", tmp_path / "os-release")
    monkeypatch.setattr("os.geteuid", lambda: user_id)
    with pytest.raises(error):
        debian_packages.unpack(["restic"], tmp_path)


def test_a_package_appears_only_when_it_is_completely_unpacked(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    directory = tmp_path / "packages" / "restic"
    attempts = []

    def unpack(_packages: list[str], target: Path) -> None:
        target.mkdir(exist_ok=True)
        (target / "program").touch()
        assert not directory.exists()
        attempts.append(target)
        if len(attempts) == 1:
            raise KeyboardInterrupt

    monkeypatch.setattr(debian_packages, "unpack", unpack)
    monkeypatch.setattr(environment, "CACHE", tmp_path)
    with pytest.raises(KeyboardInterrupt):
        debian_packages.unpack_once(["restic"], directory)
    assert not directory.exists()
    for _call in range(2):
        debian_packages.unpack_once(["restic"], directory)
    assert (directory / "program").exists()
    assert len(attempts) == 2
