# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A stage that the host cannot run is skipped with a visible reason."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab import machine_image
from ansible_collections.quorum.etcd.tests.tools import environment, stages

SKIP = ("sh", "-c", f"echo details; echo no ptrace; exit {machine_image.SKIPPED_EXIT_STATUS}")


@pytest.fixture(autouse=True)
def _isolated(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(stages, "TIMES", tmp_path / "times.txt")
    monkeypatch.setattr(environment, "ensure", lambda _environment: None)


def test_the_summary_has_the_reason() -> None:
    runner = stages.Runner([stages.Stage("machines", (SKIP, ("false",)))])
    assert runner.run()
    assert "skipped: no ptrace" in stages.summary(runner, 0)


def test_a_single_stage_is_skipped(capfd: pytest.CaptureFixture[str]) -> None:
    assert stages.single(stages.Stage("machines", (SKIP, ("false",)))) == 0
    assert "no ptrace\nskipped machines" in capfd.readouterr().out


def test_a_skip_does_not_hide_an_earlier_failure() -> None:
    stage = stages.Stage("machines", (("false",), SKIP))
    assert not stages.Runner([stage]).run()
    assert stages.single(stage) == 1


def test_a_kernel_that_does_not_boot_is_a_reason_to_skip(tmp_path: Path) -> None:
    image = machine_image.Image(tmp_path)
    image.kernel.write_text("#!/bin/sh\necho 'check_ptrace: Operation not permitted'; echo more; exit 1\n")
    image.kernel.chmod(0o755)
    with pytest.raises(machine_image.CannotBoot, match="check_ptrace: Operation not permitted"):
        machine_image._check_kernel(image)
