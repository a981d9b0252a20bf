# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedService
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import decommission, stop


class FakeService:
    """A service that remembers what was asked of it, in order with the moves of directories."""

    name = "etcd"
    path = "/etc/systemd/system/etcd.service"

    def __init__(self, *, running: bool = True, enabled: bool = True, defined: bool = True) -> None:
        self.running, self.enabled, self.defined = running, enabled, defined
        self.calls: list[str] = []

    def observed(self) -> ObservedService:
        state = "active" if self.running else "inactive"
        return ObservedService("etcd", self.defined, self.enabled, state, 4711 if self.running else 0)

    def unit(self) -> str | None:
        return "[Unit]\n" if self.defined else None

    def write_unit(self, unit: str | None) -> bool:
        self.calls.append("write_unit")
        self.defined = unit is not None
        return True

    def enable(self) -> bool:
        raise NotImplementedError

    def disable(self) -> bool:
        self.calls.append("disable")
        self.enabled = False
        return True

    def start(self) -> None:
        raise NotImplementedError

    def restart(self) -> None:
        raise NotImplementedError

    def pause(self) -> None:
        self.stop()

    def stop(self) -> None:
        self.calls.append("stop")
        self.running = False

    log_command = "journalctl --unit=etcd"

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        raise NotImplementedError


@pytest.fixture(name="files")
def files_fixture(tmp_path: Path) -> Files:
    files = Files(str(tmp_path / "etc"))
    files.write_environment({"ETCD_NAME": "a"})
    files.write_etcdctl({"ETCDCTL_API": "3"})
    files.select_release("/opt/etcd/3.6.16")
    return files


def test_stopping_is_idempotent() -> None:
    service = FakeService()
    assert stop(service, check_mode=False) == ["stop etcd"]
    assert stop(service, check_mode=False) == []
    assert service.calls == ["stop"]


def test_stop_a_looping_unit() -> None:
    service = FakeService(running=False)
    service.observed = lambda: ObservedService("etcd", True, True, "activating", 0)  # type: ignore[method-assign]
    assert stop(service, check_mode=False) == ["stop etcd"]


def test_decommission_leaves_a_blank_host(files: Files, tmp_path: Path) -> None:
    service = FakeService()

    def move(path: str) -> str:
        service.calls.append(f"move {path}")
        assert files.observed().environment is not None
        return f"{path}.aside"

    done = decommission(service, files, ["/data", "/wal"], move, check_mode=False)
    assert service.calls == ["stop", "disable", "move /data", "move /wal", "write_unit"]
    assert done[2:4] == ["move /data aside to /data.aside", "move /wal aside to /wal.aside"]
    assert list((tmp_path / "etc").iterdir()) == []
    assert decommission(service, files, [], move, check_mode=False) == []


def test_data_is_deleted_only_if_that_is_asked_for(files: Files) -> None:
    deleted: list[str] = []
    dry = Files(files.config_dir, dry=True)
    done = decommission(FakeService(), dry, ["/data"], pytest.fail, check_mode=True, delete=deleted.append)
    assert "delete /data" in done
    assert not deleted
    decommission(FakeService(), files, ["/data"], pytest.fail, check_mode=False, delete=deleted.append)
    assert deleted == ["/data"]


def test_check_mode_changes_nothing(files: Files, tmp_path: Path) -> None:
    service = FakeService()
    dry = Files(files.config_dir, dry=True)
    done = decommission(service, dry, ["/data"], pytest.fail, check_mode=True)
    assert [action.split()[0] for action in done] == ["stop", "disable", "move", "remove", "remove"]
    assert service.calls == []
    assert len(list((tmp_path / "etc").iterdir())) == 3


@pytest.mark.parametrize("keep", [True, False])
def test_a_host_that_gets_a_new_server_keeps_its_certificates(files: Files, keep: bool) -> None:
    """They were installed at the beginning of the plan that replaces the member."""
    place = Path(files.config_dir, "tls")
    place.mkdir()
    for name in ("server.key", "peer.crt", "ca-0123456789ab.crt"):
        (place / name).touch()
    decommission(FakeService(), files, [], lambda _path: None, check_mode=False, keep_certificates=keep)
    assert place.exists() == keep
    assert not Path(files.config_dir, "etcd.env").exists()


def test_certificates_of_another_tool_stay(files: Files) -> None:
    """A tool may keep its own in the same directory, under the same names."""
    directory = Path(files.config_dir, "tls")
    directory.mkdir()
    for name in ("server.key", "server.crt", "ca.crt"):
        (directory / name).touch()
    decommission(FakeService(), files, [], lambda _path: None, check_mode=False)
    assert len(list(directory.iterdir())) == 3
    (directory / "peer-ca-0123456789ab.crt").touch()
    (directory / "ca.key").touch()
    files.clear()
    assert sorted(path.name for path in directory.iterdir()) == ["ca.crt", "ca.key"]
