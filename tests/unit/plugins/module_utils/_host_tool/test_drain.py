# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool import launcher
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool import drain
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool.member import (
    Outcome,
    change_state,
    read_connection,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class Machine:
    """Has the instances ``etcd`` and ``second``, and notes what happens to their members and what systemd is asked."""

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.root = root
        self.needed = ""
        self.interrupted = ""
        monkeypatch.setattr(launcher, "LINK", str(root / "etcd-away"))
        monkeypatch.setattr(drain, "change_state", self._change_state)
        monkeypatch.setenv("PATH", f"{root}:{os.environ['PATH']}")
        (root / "systemctl").write_text(
            f"#!/bin/sh\necho $* >>{root}/calls\n[ ! -e {root}/locked ] || exit 1\n[ ! -e {root}/states ] || "
            f"{{ cat {root}/states; rm {root}/states; }}\n"
        )
        (root / "systemctl").chmod(0o755)
        for service in ("etcd", "second"):
            (root / service).mkdir()
            (root / service / launcher.OPTIONS).write_text("{}")
            (root / launcher.drain_command_name(service)).symlink_to(root / service / launcher.COMMAND)

    def _change_state(self, config_dir: str, state: str, wait_seconds: float, skipped: tuple[str, ...] = ()) -> Outcome:
        service = os.path.basename(config_dir)
        with (self.root / "calls").open("a") as calls:
            calls.write(f"{service} {state}\n")
        if (service, state) == (self.interrupted, "away"):
            raise KeyboardInterrupt
        if (service, state) == (self.needed, "away"):
            return Outcome(error="etcd1 is down.", temporary=True)
        return Outcome(("done",), warnings=tuple(skipped))

    def call(self, *words: str, service: str = "etcd", name: str = "etcd-away") -> tuple[int, list[str]]:
        (self.root / "calls").write_text("")
        status = drain.main(str(self.root / service), ["--called-as", name, *words])
        return status, (self.root / "calls").read_text().splitlines()


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    return Machine(tmp_path, monkeypatch)


def test_all_members_of_a_machine_stop_or_none(machine: Machine, capfd: pytest.CaptureFixture[str]) -> None:
    assert machine.call() == (0, ["etcd away", "second away"])
    assert machine.call("--back") == (0, ["etcd back", "second back"])
    assert machine.call(name="link-of-a-user", service="second") == (0, ["etcd away", "second away"])
    machine.needed = "second"
    capfd.readouterr()
    assert machine.call() == (75, ["etcd away", "second away", "etcd back"])
    assert capfd.readouterr().err == "etcd1 is down.\n"


def test_start_checks_are_skipped_for_all_members(machine: Machine, capfd: pytest.CaptureFixture[str]) -> None:
    assert machine.call("--skip-start-checks", "binary-unusable,unit-cannot-start")[0] == 0
    assert capfd.readouterr().err == "warning: binary-unusable\nwarning: unit-cannot-start\n" * 2


@pytest.mark.parametrize("code", ["all", "data-files-unusable"])
def test_a_code_that_cannot_be_skipped_stops_no_member(machine: Machine, code: str) -> None:
    with pytest.raises(SystemExit) as caught:
        machine.call("--skip-start-checks", code)
    assert (caught.value.code, (machine.root / "calls").read_text()) == (1, "")


def test_a_unit_stops_only_its_member_and_after_the_earlier_units(machine: Machine) -> None:
    (machine.root / "states").write_text("deactivating\n")
    assert machine.call(name="away", service="second") == (0, ["is-active etcd", "is-active etcd", "second away"])
    assert machine.call(name="away") == (0, ["etcd away"])


def test_the_members_run_again_if_the_reboot_is_refused(machine: Machine) -> None:
    """systemd refuses it while apt installs updates."""
    assert machine.call("--reboot") == (0, ["etcd away", "second away", "reboot"])
    (machine.root / "locked").touch()
    assert machine.call("--reboot") == (1, ["etcd away", "second away", "reboot", "etcd back", "second back"])
    machine.needed = "second"
    assert machine.call("--reboot") == (75, ["etcd away", "second away", "etcd back"])


def test_the_members_run_again_after_an_interruption(machine: Machine) -> None:
    machine.interrupted = "second"
    assert machine.call() == (130, ["etcd away", "second away", "etcd back", "second back"])


@pytest.mark.parametrize("seconds", ["-1", "nan", "inf"])
def test_an_invalid_wait_stops_nothing(machine: Machine, seconds: str) -> None:
    with pytest.raises(SystemExit, match="1"):
        machine.call(f"--wait={seconds}")
    assert (machine.root / "calls").read_text() == ""


def test_damaged_options_are_an_error_of_that_instance_only(tmp_path: Path) -> None:
    (tmp_path / launcher.OPTIONS).write_text("{")
    assert "JSONDecodeError" in change_state(str(tmp_path), "away", 1).error


def test_the_login_is_the_callers_or_that_of_the_scheduled_backups(tmp_path: Path) -> None:
    def login(**environment: str) -> tuple[str | None, str | None]:
        connection = read_connection(str(tmp_path), environment)
        return connection.user, connection.password

    assert login() == (None, None)
    (tmp_path / "backup.env").write_text("ETCDCTL_PASSWORD=stored\nETCDCTL_USER=root\n")
    assert login() == ("root", "stored")
    assert login(ETCDCTL_USER="ann", ETCDCTL_PASSWORD="typed") == ("ann", "typed")
    assert login(ETCDCTL_USER="ann:a:b") == ("ann", "a:b")
    tried(
        lambda: login(ETCDCTL_USER="ann"),
        lambda: login(ETCDCTL_USER="ann", ETCDCTL_PASSWORD="typed"),
        mentions=["ETCDCTL_PASSWORD"],
    )
