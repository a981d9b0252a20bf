# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import re
import stat
import subprocess
import threading
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.fixture
def config(tmp_path: Path) -> Path:
    return tmp_path / "etc" / "etcd"


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.lstat().st_mode)


def fill(files: Files, value: str = "1", release: str = "/opt/etcd/1") -> None:
    files.write_environment({"ETCD_NAME": value})
    files.select_release(release)


def test_files_are_written_once_with_their_modes(config: Path) -> None:
    files = Files(str(config))
    before = os.umask(0o077)
    try:
        assert files.write_environment({"A": "x y"})
        assert files.write_bootstrap({"B": "2"})
        assert files.write_etcdctl({"C": "3"})
        assert files.select_release("/opt/etcd/1")
    finally:
        os.umask(before)
    assert not files.write_environment({"A": "x y"})
    assert not files.write_bootstrap({"B": "2"})
    assert not files.write_etcdctl({"C": "3"})
    assert not files.select_release("/opt/etcd/1")
    assert files.select_release("/opt/etcd/2")
    assert (config / "etcd.env").read_text() == 'A="x y"\n'
    assert os.readlink(config / "release") == "/opt/etcd/2"
    modes = {name: mode_of(config / name) for name in ("etcd.env", "bootstrap.env", "etcdctl.env")}
    assert modes == {"etcd.env": 0o640, "bootstrap.env": 0o600, "etcdctl.env": 0o644}
    assert mode_of(config) == mode_of(config.parent) == 0o755
    assert sorted(path.name for path in config.iterdir()) == ["bootstrap.env", "etcd.env", "etcdctl.env", "release"]


def test_instance_is_locked_against_a_second_run(config: Path) -> None:
    first, second = Files(str(config)), Files(str(config))
    with first.locked(1, make=True):
        with pytest.raises(Refused, match=re.escape(f"{config} (waited 0 s)")), second.locked(0, make=True):
            raise AssertionError("locked twice")
        with Files(str(config), dry=True).locked(0, make=True):
            pass  # check mode does not wait
    with second.locked(0):
        assert list(config.iterdir()) == []
    with contextlib.ExitStack() as other:
        other.enter_context(first.locked(1))

        def lock() -> None:
            with second.locked(0):
                pass

        def wait() -> None:
            other.close()
            lock()

        tried(lock, wait)


def test_second_run_waits_for_the_first(config: Path) -> None:
    order: list[str] = []
    with contextlib.ExitStack() as first:
        first.enter_context(Files(str(config)).locked(0, make=True))

        def second() -> None:
            with Files(str(config)).locked(60):
                order.append("second")

        thread = threading.Thread(target=second)
        thread.start()
        order.append("first")
    thread.join(60)
    assert order == ["first", "second"]


@pytest.mark.parametrize("dry", [False, True])
def test_lock_does_not_create_the_directory(config: Path, dry: bool) -> None:
    with Files(str(config), dry=dry).locked(0, make=dry):
        assert not config.exists()


def test_errors_while_locked_are_not_errors_of_the_lock(config: Path) -> None:
    with pytest.raises(FileNotFoundError), Files(str(config)).locked(0, make=True):
        raise FileNotFoundError("elsewhere")


def test_wrong_mode_is_corrected(config: Path) -> None:
    files = Files(str(config))
    files.write_bootstrap({"B": "2"})
    (config / "bootstrap.env").chmod(0o644)
    assert files.write_bootstrap({"B": "2"})
    assert mode_of(config / "bootstrap.env") == 0o600


def test_a_shell_can_source_etcdctl_env(config: Path) -> None:
    values = {"ETCDCTL_ENDPOINTS": "http://a:1,http://b:2", "ETCDCTL_USER": "it's $HOME \"`"}
    Files(str(config)).write_etcdctl(values)
    script = f'. "{config}/etcdctl.env"; env -0'
    out = subprocess.run(["/bin/sh", "-c", script], capture_output=True, text=True, check=True, env={}).stdout
    got = dict(pair.split("=", 1) for pair in out.split("\0") if "=" in pair)
    assert {key: got[key] for key in values} == values


@pytest.mark.parametrize(
    ("shell", "direct"),
    [
        ({}, "10.0.0.1,a.example.com,"),
        ({"NO_PROXY": "b,c", "no_proxy": "d"}, "10.0.0.1,a.example.com,b,c"),
        ({"no_proxy": "d"}, "10.0.0.1,a.example.com,d"),
    ],
)
def test_etcdctl_env_adds_members_to_no_proxy(config: Path, shell: dict[str, str], direct: str) -> None:
    Files(str(config)).write_etcdctl({"NO_PROXY": "10.0.0.1,a.example.com"})
    script = f'set -u; . "{config}/etcdctl.env"; env'
    out = subprocess.run(["/bin/sh", "-c", script], capture_output=True, text=True, check=True, env=shell).stdout
    assert f"NO_PROXY={direct}" in out.splitlines()


def test_observed_files_hide_secrets(config: Path) -> None:
    files = Files(str(config))
    empty = files.observed()
    assert (empty.environment, empty.bootstrap, empty.release, empty.previous) == (None, None, None, False)
    fill(files)
    files.write_bootstrap({"ETCD_DISCOVERY_PASSWORD": "hunter2"})
    files.save_previous(unit="unit")
    observed = files.observed()
    assert observed.environment == {"ETCD_NAME": "1"}
    assert observed.release == "/opt/etcd/1"
    assert observed.previous
    assert "hunter2" not in repr(observed)
    assert files.drop_bootstrap()
    assert not files.drop_bootstrap()
    assert files.observed().bootstrap is None


def test_save_restore_and_drop_previous_files(config: Path) -> None:
    files = Files(str(config))
    fill(files, "old", "/opt/etcd/1")
    files.save_previous(unit="unit 1", version="3.6.14")
    fill(files, "new", "/opt/etcd/2")
    files.save_previous(unit="unit 2", version="3.6.16")

    previous = files.roll_back()

    assert not previous.blank
    assert (previous.unit, previous.version, previous.release) == ("unit 1", "3.6.14", "/opt/etcd/1")
    assert previous.began > 0
    assert (config / "etcd.env").read_text() == "ETCD_NAME=old\n"
    assert files.release() == "/opt/etcd/1"
    assert files.previous() == previous
    assert mode_of(config / "previous") == 0o700
    assert files.drop_previous()
    assert not files.drop_previous()
    assert files.previous() is None
    assert sorted(path.name for path in config.iterdir()) == ["etcd.env", "release"]


def released(config: Path, *, name: str = "definition") -> None:
    """Leave what a killed update by the first released version leaves."""
    files = Files(str(config))
    fill(files, "old", "/opt/etcd/1")
    files.save_previous(unit="unit 1")
    (config / "previous" / "unit").rename(config / "previous" / name)
    (config / "previous").rename(config / "former")


def test_previous_files_of_a_released_version_are_restored(config: Path) -> None:
    released(config)
    files = Files(str(config))
    fill(files, "new", "/opt/etcd/2")
    files.save_previous(unit="unit 2")
    assert files.observed().previous
    assert files.roll_back().unit == "unit 1"
    assert (config / "etcd.env").read_text() == "ETCD_NAME=old\n"
    (config / "previous").mkdir()  # as a version that ignored the other directory has left it
    assert files.drop_previous()
    assert not files.has_previous()
    assert sorted(path.name for path in config.iterdir()) == ["etcd.env", "release"]


def test_unmanaged_server_of_a_released_version_is_restored(config: Path) -> None:
    released(config, name="foreign")
    assert Files(str(config)).roll_back().unmanaged
    assert [path.name for path in config.iterdir()] == ["former"]


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_server_can_be_adopted_twice(config: Path, is_lost: bool) -> None:
    """A former tool may have set it up anew, or its files may have been lost while it ran."""
    files = Files(str(config))
    units = ["first", f"EnvironmentFile=-{config}/bootstrap.env" if is_lost else "second"]
    for unit in units:
        files.save_previous(unit=unit, unmanaged=True)
        assert files.finish_update()
        assert files.previous() is None
    former = files.read_pre_adoption_files()
    assert former is not None
    assert former.unit == ("first" if is_lost else "second")


def test_no_key_stays_after_a_killed_removal(config: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    names = ["ca-0123456789ab.crt", "peer-ca-0123456789ab.crt", "peer.key", "server.key"]
    (config / "tls").mkdir(parents=True)
    for name in names:
        (config / "tls" / name).touch()
    monkeypatch.setattr(os, "listdir", lambda _path: [name for name in names if (config / "tls" / name).exists()])
    steps = iter([os.unlink] * 3)

    def unlink(path: str) -> None:
        next(steps)(path)

    with monkeypatch.context() as patch:
        patch.setattr(os, "unlink", unlink)
        with pytest.raises(StopIteration):
            Files(str(config)).clear()
    Files(str(config)).clear()
    assert not (config / "tls").exists()


def test_first_start_has_nothing_to_restore(config: Path) -> None:
    files = Files(str(config))
    files.save_previous(unit=None)
    fill(files)
    files.save_previous(unit="unit")
    previous = files.previous()
    assert previous is not None
    assert previous.blank
    with pytest.raises(DataError, match="nothing to restore"):
        files.roll_back()


def test_dry_files_write_nothing(config: Path) -> None:
    dry = Files(str(config), dry=True)
    assert dry.write_environment({"A": "1"})
    assert dry.write_bootstrap({"A": "1"})
    assert dry.select_release("/x")
    dry.save_previous(unit=None)
    assert not dry.drop_bootstrap()
    assert not dry.drop_previous()
    dry.remove_temporary_files()
    assert not config.exists()
    files = Files(str(config))
    fill(files)
    files.write_bootstrap({"A": "1"})
    files.save_previous(unit=None)
    assert dry.drop_bootstrap()
    assert dry.drop_previous()
    assert not dry.write_environment({"ETCD_NAME": "1"})
    assert sorted(path.name for path in config.iterdir()) == ["bootstrap.env", "etcd.env", "previous", "release"]


def test_sweep_removes_only_temporary_files(config: Path) -> None:
    files = Files(str(config))
    fill(files)
    left = [config / ".etcd.env.x1", config / ".former.y2", config / ".previous.3.old", config / ".release.4"]
    left[0].write_text("half")
    left[1].mkdir()
    left[2].mkdir()
    (left[2] / "etcd.env").write_text("")
    left[3].symlink_to("/opt")
    (config / ".package-guard.z5").write_text("half")
    (config / ".away.json.z6").write_text("half")
    (config / ".mine").write_text("")
    (config / "notes").write_text("")
    files.remove_temporary_files()
    assert sorted(path.name for path in config.iterdir()) == [".mine", "etcd.env", "notes", "release"]


def test_write_error_names_the_file(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    files = Files(str(tmp_path / "file"))
    with pytest.raises(DataError, match=r"file/etcd\.env cannot be (read|written): Not a directory"):
        files.write_environment({"A": "1"})


# --- containers ---------------------------------------------------------------------------------------------------

IMAGE = "quay.io/coreos/etcd:v3.6.14"
ID = "sha256:" + "5f" * 32
SPECIAL = {"ETCD_NAME": "a b", "ETCD_X": "$x \"y\" 'z' #"}


def contained(config: Path, *, dry: bool = False) -> Files:
    return Files(str(config), dry=dry, container=lambda _name: f"{ID} 999:997")


def test_container_env_pins_the_image_id(config: Path) -> None:
    files = contained(config)
    assert files.select_release(IMAGE)
    assert (config / "container.env").read_text() == (
        f"QUORUM_IMAGE={IMAGE}\nQUORUM_IMAGE_ID={ID}\nQUORUM_USER=999:997\n"
    )
    assert files.observed().release == IMAGE
    assert files.release() == f"{IMAGE} {ID} 999:997"
    assert not files.select_release(IMAGE)
    assert not contained(config, dry=True).select_release(IMAGE)
    assert contained(config, dry=True).select_release("quay.io/coreos/etcd:v3.6.16")


def test_environment_of_a_container_is_not_quoted(config: Path) -> None:
    files = contained(config)
    files.select_release(IMAGE)
    files.write_environment(SPECIAL)
    assert (config / "etcd.env").read_text() == "ETCD_NAME=a b\nETCD_X=$x \"y\" 'z' #\n"
    assert files.observed().environment == SPECIAL
    assert not files.write_environment(SPECIAL)


def test_rollback_restores_the_image_id_even_if_the_tag_has_moved(config: Path) -> None:
    files = contained(config)
    files.write_environment(SPECIAL)
    files.select_release(IMAGE)
    files.save_previous(unit="unit", version="3.6.14")
    moved = Files(str(config), container=lambda _name: "sha256:" + "75" * 32 + " 999:997")
    assert moved.select_release(IMAGE)
    moved.roll_back()
    assert moved.release() == f"{IMAGE} {ID} 999:997"


@pytest.mark.parametrize("first", ["/opt/etcd/3.6.14", IMAGE])
def test_change_between_release_and_image_and_back(config: Path, first: str) -> None:
    second = IMAGE if first.startswith("/") else "/opt/etcd/3.6.14"
    files = contained(config)
    files.write_environment({})
    files.select_release(first)
    files.save_previous(unit="unit")
    files.select_release(second)
    assert files.observed().release == second
    assert (config / "release").is_symlink() != (config / "container.env").exists()
    files.roll_back()
    assert files.observed().release == first
    assert (config / "release").is_symlink() != (config / "container.env").exists()
    files.clear()
    assert sorted(path.name for path in config.iterdir()) == []


def test_an_environment_of_another_tool_is_not_that_of_the_server(config: Path) -> None:
    """etcdadm has a file of this name in the same directory, and its unit reads it."""
    config.mkdir(parents=True)
    (config / "etcd.env").write_text("ETCD_NAME=theirs\n")
    (config / "etcdctl.env").write_text("ETCDCTL_API=3\n")
    files = Files(str(config))
    assert (files.observed().environment, files.observed().unmanaged, files.is_managed()) == (None, True, False)
    files.clear()
    assert sorted(path.name for path in config.iterdir()) == ["etcd.env", "etcdctl.env"]
    (config / "etcd.env").write_text("ETCD_NAME=mine\nQUORUM_CONFIG_DIGEST=1\n")
    assert files.is_managed()
