# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import has_fencing
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool.commands import run_command
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing import watcher
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.watcher import (
    observe_watcher,
    repair_watcher,
)
from ansible_collections.quorum.etcd.tests.tools.environment import ROOT
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

TEMPLATE = Path(ROOT, "plugins/plugin_utils/_desired/units/fence.conf").read_text(encoding="utf-8")
UNIT = (
    TEMPLATE.format(config_dir="/etc/etcd", service="etcd", mode="", description="Does the other data center serve?")
    + "ExecStart=/bin/sh -c 'etcd'\n"
)
INACTIVE = "ActiveState=inactive\n"
RUNS = "ActiveState=active\nSubState=running\nMainPID=7\nRestartForceExitStatus=HUP INT TERM\n"


@pytest.mark.parametrize(
    ("shown", "command", "state"),
    [
        (INACTIVE, "", "missing"),
        ("ActiveState=activating\nSubState=auto-restart\n", "", "failing"),
        (RUNS, "/usr/bin/python3 -I /opt/etcd/quorum-etcd.pyz fence /etc/etcd --watch", "running"),
        (RUNS, "/bin/sh /etc/etcd/away --fence --watch", "running"),
        (RUNS, "/usr/bin/python3 /etc/etcd/away --fence --watch", "outdated"),
    ],
)
def test_the_state_of_the_watcher_follows_from_its_unit(
    monkeypatch: pytest.MonkeyPatch, shown: str, command: str, state: str
) -> None:
    monkeypatch.setattr(watcher, "arguments", lambda _pid: command.split())
    assert observe_watcher("etcd", UNIT, FakeSystemd(shown=shown)) == state


def test_a_watcher_that_would_not_return_after_sigterm_is_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watcher, "arguments", lambda _pid: ["/usr/bin/python3", "fence", "--watch"])
    systemd = FakeSystemd(shown="ActiveState=active\nSubState=running\nMainPID=7\n")
    released_unit = "".join(line for line in UNIT.splitlines(keepends=True) if "RestartForceExitStatus" not in line)
    assert observe_watcher("etcd", released_unit, systemd) == "running"
    assert observe_watcher("etcd", UNIT, systemd) == "outdated"

    repair_watcher("etcd", UNIT, "outdated", systemd)
    stop, start = systemd.calls[-2:]
    assert stop[-2:] == ["stop", "etcd-fence.service"]
    assert "systemd-run" in start[-1]


@pytest.mark.parametrize("rejects_signals", [False, True], ids=["systemd 243", "systemd 239"])
def test_a_missing_watcher_is_started_as_the_unit_does(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rejects_signals: bool
) -> None:
    rejection = 'case "$*" in *ExitStatus=*) exit 1 ;; esac' if rejects_signals else ""
    (tmp_path / "systemd-run").write_text(f'#!/bin/sh\n{rejection}\nprintf "%s\\n" "$@" >>{tmp_path}/arguments\n')
    (tmp_path / "systemd-run").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    repair_watcher("etcd", UNIT, "missing", run_command)
    arguments = (tmp_path / "arguments").read_text().splitlines()
    assert arguments.count("--unit=etcd-fence") == 1
    assert "--property=RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK" in arguments
    assert ("--property=RestartForceExitStatus=SIGHUP SIGINT SIGTERM" in arguments) != rejects_signals
    assert arguments[-1].endswith("exec /etc/etcd/away --fence --watch")


def test_only_a_unit_that_starts_the_watcher_has_fencing() -> None:
    assert has_fencing(UNIT, "etcd")
    assert not has_fencing("ExecStart=/usr/bin/etcd\n", "etcd")


def test_a_failed_start_of_the_watcher_is_reported() -> None:
    def restart(error: str = "") -> None:
        systemd = FakeSystemd(shown=INACTIVE)
        if error:
            systemd.answers["try-restart"] = (1, "", error)
        repair_watcher("etcd", "", "outdated", systemd)

    tried(
        lambda: restart("no"),
        restart,
        mentions=["journalctl --unit=etcd-fence"],
    )
