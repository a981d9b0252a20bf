# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a server's log is found wherever etcd writes it."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.server_log import fatal_error
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.log_file import read_log_file
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.service import Service
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance, build_service

SINCE = 1_600_000_000  # 2020-09-13
OLD = '{"level":"fatal","ts":"2019-01-01T10:00:00.000Z","msg":"an earlier start"}'
FATAL = '{"level":"fatal","ts":"2021-01-01T10:00:00.000Z","msg":"discovery failed","error":"invalid key"}'
FROM_JOURNAL = "Starting etcd.service..."


def systemd_service(monkeypatch: pytest.MonkeyPatch, outputs: str, unit: str = "") -> Service:
    """Return the service of a unit with these ``log-outputs``, whose journal has one line."""
    monkeypatch.setattr(SystemdService, "environment", lambda _self: {"ETCD_LOG_OUTPUTS": outputs})
    monkeypatch.setattr(SystemdService, "unit", lambda _self: unit)
    monkeypatch.setattr(SystemdService, "log", lambda _self, **_options: (FROM_JOURNAL,))
    return build_service(
        Instance("etcd", "systemd", "/config", "/data", "/releases"), lambda *_arguments, **_options: (1, "", "")
    )


@pytest.fixture
def log(tmp_path: Path) -> Path:
    path = tmp_path / "etcd.log"
    path.write_text(f"{OLD}\n{FATAL}\n")
    return path


@pytest.mark.parametrize("outputs", ["{}", "file://{}", "/dev/null,{}"])
def test_a_log_file_is_read_after_the_journal(monkeypatch: pytest.MonkeyPatch, log: Path, outputs: str) -> None:
    service = systemd_service(monkeypatch, outputs.format(log))
    assert service.log(since=SINCE) == (FROM_JOURNAL, FATAL)
    assert service.log_command == f"journalctl --unit=etcd; less {log}"


@pytest.mark.parametrize("outputs", ["", "stderr,{}", "{},/dev/stdout", "{}.missing"])
def test_only_the_journal_is_read_unless_a_file_has_more(
    monkeypatch: pytest.MonkeyPatch, log: Path, outputs: str
) -> None:
    service = systemd_service(monkeypatch, outputs.format(log))
    assert (service.log(since=SINCE), service.log_command) == ((FROM_JOURNAL,), "journalctl --unit=etcd")


def test_the_log_file_of_a_container_is_read_through_its_mount(monkeypatch: pytest.MonkeyPatch, log: Path) -> None:
    unit = f"ExecStart=docker run --env-file=/config/etcd.env --volume={log.parent}:/logs:rw"
    assert FATAL in systemd_service(monkeypatch, "/logs/etcd.log", unit).log(since=SINCE)
    assert FATAL not in systemd_service(monkeypatch, str(log), unit).log(since=SINCE)


def test_a_procfile_entry_reads_the_log_file_in_its_settings(log: Path) -> None:
    directory = str(log.parent)
    (log.parent / "etcd.env").write_text("QUORUM_CONFIG_DIGEST=1\nETCD_LOG_OUTPUTS=etcd.log\n")
    instance = Instance("m1", "procfile", directory, "/data", "/releases", procfile_dir=directory)
    service = build_service(instance, lambda *_arguments, **_options: (1, "", ""))
    assert fatal_error(service.log(since=SINCE)) == "discovery failed: invalid key"
    assert str(log) in service.log_command


@pytest.mark.parametrize(
    "line",
    [
        '{{"level":"fatal","ts":"{year}-01-01T10:00:00.000+0100","msg":"failed"}}',
        "{year}-01-01T10:00:00.000123Z\tfatal\tetcdmain/etcd.go:183\tfailed",
        "10:00:00 m1.1 | {year}-01-01T10:00:00.000+0100\tfatal\tetcdmain/etcd.go:183\tfailed",
        "10:00:00 m1.1 | {year}-01-01 10:00:00.000123 C | etcdmain: failed",
    ],
)
def test_lines_are_selected_by_their_time_in_each_format(log: Path, line: str) -> None:
    old, new = line.format(year=2019), line.format(year=2021)
    log.write_text(f"{old}\nold trace\n{new}\n\nnew trace\n")
    assert read_log_file(str(log), since=SINCE, lines=20) == (new, "new trace")
    assert read_log_file(str(log), since=SINCE, lines=1) == ("new trace",)


def test_an_impossible_time_and_invalid_bytes_are_no_error(log: Path) -> None:
    log.write_bytes(b'\xff\n{"ts":"2021-13-45T10:00:00Z"}\n' + FATAL.encode())
    assert read_log_file(str(log), since=SINCE, lines=20) == (FATAL,)


def test_a_named_pipe_is_not_read(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    assert read_log_file(str(tmp_path / "pipe"), since=0, lines=20) == ()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_a_link_of_the_service_user_to_a_file_of_root_is_not_followed(log: Path) -> None:
    link = log.with_name("link.log")
    link.symlink_to(log)
    os.lchown(link, 12345, 12345)
    assert read_log_file(str(link), since=SINCE, lines=20) == ()
