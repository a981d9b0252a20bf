# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how the observation of a host is assembled from its parts.

The parts have their own tests, and ``tests/integration`` covers real members.
"""

from __future__ import annotations

import dataclasses
import functools
import json
import os
import shutil
import threading
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    FenceRecord,
    Listener,
    ObservedData,
    ObservedEndpoint,
    ObservedFence,
    ObservedFiles,
    ObservedHost,
    ObservedPolicy,
    ObservedProcess,
    ObservedRelease,
    ObservedService,
    ServerAtLeftBehindAddress,
    Supervisor,
    decode,
    encode,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import DIGEST
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.fence_record import write_record
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import data_locations
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.move_history import record_move
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.plugins.module_utils._instance import diagnosis
from ansible_collections.quorum.etcd.plugins.module_utils._instance import instance as _instance
from ansible_collections.quorum.etcd.plugins.module_utils._instance import observe as _observe
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing import check, left_behind_addresses
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import (
    DesiredServer,
    Instance,
    build_connect_function,
    build_service,
    find_data_directories,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.observe import BackupQuery, Query, observe
from ansible_collections.quorum.etcd.plugins.module_utils._machine import policy as _policy
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged.adoptable import AdoptableService
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command


def no_server(endpoint: str) -> Client:
    raise AssertionError(f"nobody is to be asked: {endpoint}")


@pytest.fixture
def instance(tmp_path: Path) -> Instance:
    return Instance(
        service="m1",
        deployment="procfile",
        config_dir=str(tmp_path / "m1"),
        data_dir=str(tmp_path / "m1" / "data"),
        release_dir=str(tmp_path / "releases"),
        procfile_dir=str(tmp_path),
    )


def process(environment: dict[str, str] | None = None, *arguments: str) -> ObservedProcess:
    return ObservedProcess(
        pid=7, executable="/r/3.6.16/etcd", environment=environment or {}, started=1.0, arguments=arguments
    )


def hidden_process() -> ObservedProcess:
    """Return a process of another user, whose executable cannot be read."""
    return dataclasses.replace(process(), executable="")


def test_a_blank_host_has_no_service_and_no_data(instance: Instance) -> None:
    observed = observe(instance, run=no_command, connect=no_server)
    assert (observed.service.exists, observed.service.state) == (False, "inactive")
    assert (observed.data.state, observed.data.path) == ("absent", instance.data_dir)
    assert observed.data.missing_mounts is not None
    assert (observed.files.environment, observed.files.bootstrap, observed.files.unit) == (None, None, None)
    assert (observed.releases, observed.process, observed.local) == ((), None, None)
    assert [place.path for place in observed.directories] == [instance.procfile_dir]
    assert observed.user
    assert observed.nonce != observe(instance, run=no_command, connect=no_server).nonce
    assert decode(ObservedHost, json.loads(json.dumps(encode(observed)))) == observed


def test_the_disk_for_a_separate_log_may_be_missing_too(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_observe, "missing_mounts", tuple)
    observed = observe(instance, Query(wal_dir="/ssd/wal"), run=no_command, connect=no_server)
    assert observed.data.missing_mounts is not None
    assert "/ssd/wal" in observed.data.missing_mounts


def test_the_fencing_check_and_the_lost_addresses_share_one_wait(
    instance: Instance, monkeypatch: pytest.MonkeyPatch
) -> None:
    record, server = FenceRecord({"lost": "http://127.0.0.1:1"}), ServerAtLeftBehindAddress("127.0.0.1:1", "9")
    both_are_waiting = threading.Barrier(2, timeout=10)

    def wait_and_return(answer: object, *_arguments: object, **_options: object) -> object:
        both_are_waiting.wait()
        return answer

    os.makedirs(instance.data_dir)
    write_record(instance.data_dir, record)
    monkeypatch.setattr(_observe, "os", types.SimpleNamespace(**{**vars(os), "geteuid": lambda: 0}))
    monkeypatch.setattr(_observe, "has_fencing", lambda _unit, _service: True)
    monkeypatch.setattr(check, "observe_fencing", functools.partial(wait_and_return, ObservedFence(record)))
    monkeypatch.setattr(
        left_behind_addresses, "ask_left_behind_addresses", functools.partial(wait_and_return, (server,))
    )
    observed = observe(instance, run=no_command, connect=no_server)
    assert (observed.fence, observed.internal.servers_at_left_behind_addresses) == (ObservedFence(record), (server,))


def test_a_damaged_archive_does_not_prevent_a_restore(instance: Instance, tmp_path: Path) -> None:
    snapshot = Snapshot("", "etcd", "f1", "n1", "3.6.16", 7, 5.0, 1)
    (tmp_path / "etcd.db").write_bytes(b"x")
    (tmp_path / "etcd.db.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    hour = tmp_path / "etcd.log" / "19700101T000000Z-1f-f1" / "19700101T00"
    hour.mkdir(parents=True)
    (hour / "00000000-19700101T000001Z-7-0.gz").write_bytes(b"damaged")
    place = BackupQuery(str(tmp_path), "etcd", verifies=False, moment=1e11)
    backup = observe(instance, Query(backup=place), run=no_command, connect=no_server).backup
    assert backup is not None
    assert (backup.revision, backup.reached) == (7, 0)


def test_the_disk_of_the_backups_is_observed_before_a_schedule_exists(instance: Instance, tmp_path: Path) -> None:
    place = BackupQuery(str(tmp_path / "backups"), "etcd", verifies=False)
    assert observe(instance, Query(backup=place), run=no_command, connect=no_server).internal.backup_disk is None
    place = place._replace(schedule_digests={"config": "digest"})
    disk = observe(instance, Query(backup=place), run=no_command, connect=no_server).internal.backup_disk
    assert disk is not None
    assert disk.path == place.directory
    (tmp_path / "backups/etcd.log").mkdir(parents=True)
    (tmp_path / "backups/etcd.log/piece.gz").write_bytes(os.urandom(1 << 16))
    assert (
        observe(instance, Query(backup=place), run=no_command, connect=no_server).internal.backup_usage.total_bytes
        == 1 << 16
    )


def test_backups_below_a_missing_mount_are_unknown(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_observe, "unmounted_parent", lambda _path: "/mnt/share")
    place = BackupQuery("/mnt/share/etcd", "etcd", verifies=False)
    backup = observe(instance, Query(backup=place), run=no_command, connect=no_server).backup
    assert backup is not None
    assert "/mnt/share" in backup.problem


@pytest.mark.parametrize("missing", [(), ("/srv/data",)])
def test_a_database_below_a_missing_mount_is_neither_damaged_nor_created_again(
    instance: Instance, monkeypatch: pytest.MonkeyPatch, missing: tuple[str, ...]
) -> None:
    wal = Path(instance.data_dir, "member/wal")
    wal.mkdir(parents=True)
    (wal / f"{1:016x}-{9:016x}.wal").touch()
    monkeypatch.setattr(_observe, "missing_mounts", lambda _paths: missing)
    monkeypatch.setattr(diagnosis, "unmounted_parent", lambda _path: "".join(missing))
    data = observe(instance, run=no_command, connect=no_server).data
    assert (data.initialised, data.salvage is not None) == (not missing, not missing)
    assert (data.missing_mounts or ()) == missing


@pytest.mark.parametrize(("mode", "is_usable"), [(0o755, False), (0o1777, True), (None, True)])
def test_a_new_wal_needs_a_parent_that_is_writable_or_missing(
    instance: Instance, tmp_path: Path, mode: int | None, is_usable: bool
) -> None:
    parent = tmp_path / "disk"
    if mode is not None:
        parent.mkdir()
        parent.chmod(mode)
    instance = dataclasses.replace(instance, deployment="systemd")
    assert (not _observe._find_wal_dir_problem(instance, str(parent / "etcd"), None)) == is_usable


def test_other_files_in_a_new_data_directory_are_observed(instance: Instance) -> None:
    other = Path(instance.data_dir, "postgresql")
    other.mkdir(parents=True)
    data = observe(instance, run=no_command, connect=no_server).data
    assert (data.state, data.other_files) == ("empty", (str(other),))


def test_moved_data_is_observed_at_a_previous_directory(instance: Instance, tmp_path: Path) -> None:
    moved = tmp_path / "old.aside-20270101T000000Z"
    for directory in (moved / "member", Path(instance.config_dir)):
        directory.mkdir(parents=True)
    record_move(instance.config_dir, DataDirectories.of(str(tmp_path / "old")), DataDirectories.of(instance.data_dir))
    observed = observe(instance, Query(moved_data=True), run=no_command, connect=no_server)
    assert [found.path for found in observed.internal.moved_data] == [str(moved)]


def test_listeners_are_observed_while_the_server_is_down(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    other = Listener("0.0.0.0", 2379, 8, "etcd")
    monkeypatch.setattr(_process, "listeners", lambda: (other,))
    assert observe(instance, run=no_command, connect=no_server).listeners == (other,)
    monkeypatch.setattr(ProcfileService, "observed", lambda _self: ObservedService("m1", exists=True, main_pid=7))
    monkeypatch.setattr(_process, "observe", lambda _pid: hidden_process())
    assert observe(instance, run=no_command, connect=no_server).listeners == ()


def test_server_is_down(instance: Instance, tmp_path: Path) -> None:
    files = Files(instance.config_dir)
    files.write_environment({"ETCD_NAME": "m1", "ETCD_DATA_DIR": "./elsewhere", "ETCD_DISCOVERY_PASSWORD": "hunter2"})
    files.select_release("../releases/3.6.16")
    for name in ("3.6.16", "3.5.35", "empty"):
        (tmp_path / "releases" / name).mkdir(parents=True)
    for name in ("3.6.16", "3.5.35"):
        program = tmp_path / "releases" / name / "etcd"
        program.touch()
        program.chmod(0o755)
    (tmp_path / "elsewhere").mkdir(mode=0o700)
    ProcfileService(str(tmp_path), "m1", no_command).write_unit("m1: exec ./m1/release/etcd")

    observed = observe(instance, Query(version="3.7.3"), run=no_command, connect=no_server)
    assert observed.service.exists
    assert observed.files.unit == "m1: exec ./m1/release/etcd"
    assert observed.files.release == "../releases/3.6.16"
    assert "hunter2" not in repr(observed)
    assert observed.releases == tuple(ObservedRelease(f"{tmp_path}/releases/{v}", v) for v in ("3.5.35", "3.6.16"))
    assert (observed.data.path, observed.data.state, observed.data.last_index) == (
        f"{tmp_path}/elsewhere",
        "empty",
        None,
    )
    modes = {place.path: place.mode for place in observed.directories}
    assert modes[f"{tmp_path}/elsewhere"] == "0700"
    assert list(modes) == [instance.config_dir, f"{tmp_path}/elsewhere", instance.release_dir, str(tmp_path)]


@pytest.mark.parametrize(
    ("name", "answer", "version"),
    [
        ("3.6.16", None, "3.6.16"),
        ("v3.6.16", None, "3.6.16"),
        ("bin", (0, "etcd Version: 3.4.23\nGit SHA: x\n", ""), "3.4.23"),
        ("bin", (0, "etcd Version: 3.7.0-rc.1\n", ""), ""),
        ("bin", (126, "", "Exec format error"), ""),
        pytest.param("3.6.14", (0, "etcd Version: 3.6.14\n", ""), "3.6.14", id="desired"),
        pytest.param("3.6.14", (126, "", "Exec format error"), "", id="desired, and does not run"),
    ],
)
def test_the_version_of_a_release_is_read_from_its_binary(
    instance: Instance, name: str, answer: tuple[int, str, str] | None, version: str
) -> None:
    def run(args: list[str], **kwargs: t.Any) -> tuple[int, str, str]:
        return answer or no_command(args)

    program = Path(instance.release_dir) / name / "etcd"
    program.parent.mkdir(parents=True)
    program.touch(mode=0o755)
    found = _observe._observe_releases(instance, ObservedFiles(), None, run, "3.6.14")
    assert found == (ObservedRelease(str(program.parent), version),)


@pytest.mark.parametrize("version", ["3.6.14", ""])
def test_running_release_is_not_executed(instance: Instance, version: str) -> None:
    program = Path(instance.release_dir) / "3.6.14" / "etcd"
    program.parent.mkdir(parents=True)
    program.touch(mode=0o755)
    runs = dataclasses.replace(process({}), executable=str(program))
    found = _observe._observe_releases(instance, ObservedFiles(), runs, no_command, version)
    assert found == (ObservedRelease(str(program.parent), "3.6.14"),)


def test_all_releases_are_checked_without_a_desired_version(instance: Instance) -> None:
    program = Path(instance.release_dir) / "3.6.14" / "etcd"
    program.parent.mkdir(parents=True)
    program.touch(mode=0o755)

    def broken(args: list[str], **kwargs: t.Any) -> tuple[int, str, str]:
        return 126, "", "Exec format error"

    assert _observe._observe_releases(instance, ObservedFiles(), None, broken, "") == (
        ObservedRelease(str(program.parent), ""),
    )


CANDIDATE = "etcd-server:\n  Installed: (none)\n  Candidate: {}\n  Version table:\n     9.9.9 500\n"


@pytest.mark.parametrize(
    ("candidate", "version"), [("3.4.23-4+b4", "3.4.23"), ("1:3.5.16+dfsg-1", "3.5.16"), ("(none)", "")]
)
def test_package_version_is_looked_up_until_installed(
    instance: Instance, tmp_path: Path, candidate: str, version: str
) -> None:
    def run(args: list[str], **kwargs: t.Any) -> tuple[int, str, str]:
        if args[-1] == "etcd-server":
            return 0, CANDIDATE.format(candidate), ""
        return 0, "etcd Version: 3.4.23\n", ""

    def found() -> ObservedHost:
        place = str(tmp_path / "bin")
        return observe(instance, Query(release_path=place, package="etcd-server"), run=run, connect=no_server)

    assert (found().package, found().releases) == (version, ())
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "etcd").touch(mode=0o755)
    assert (found().package, found().releases) == ("", (ObservedRelease(str(tmp_path / "bin"), "3.4.23"),))


def test_release_directory_is_a_symbolic_link(tmp_path: Path) -> None:
    (tmp_path / "disk" / "3.6.16").mkdir(parents=True)
    (tmp_path / "opt").symlink_to("disk")
    release = ObservedRelease(f"{tmp_path}/opt/3.6.16", "3.6.16")
    runs = dataclasses.replace(process(), executable=f"{tmp_path}/disk/3.6.16/etcd")
    found = _observe._with_release_path([release], runs)
    assert found is not None
    assert found.executable == f"{tmp_path}/opt/3.6.16/etcd"
    direct = ObservedRelease(f"{tmp_path}/disk/3.6.16", "3.6.16")
    assert _observe._with_release_path([release, direct], runs) == runs
    assert _observe._with_release_path([], runs) == runs
    assert _observe._with_release_path([release], None) is None


def test_executable_is_a_symbolic_link(tmp_path: Path) -> None:
    """``/usr/local/bin/etcd`` often is one."""
    for name in ("bin", "disk"):
        (tmp_path / name).mkdir()
    (tmp_path / "bin" / "etcd").symlink_to(tmp_path / "disk" / "etcd")
    link, direct = (ObservedRelease(f"{tmp_path}/{name}", "3.6.16") for name in ("bin", "disk"))
    runs = dataclasses.replace(process(), executable=f"{tmp_path}/disk/etcd")
    for releases, linked, expected in (
        ([link], None, link),
        ([link, direct], None, direct),
        ([link, direct], link.path, link),
    ):
        found = _observe._with_release_path(releases, runs, linked)
        assert found is not None
        assert found.executable == f"{expected.path}/etcd"


@pytest.mark.parametrize(("stored", "verify_ports"), [(True, True), (True, False), (False, True)])
def test_a_learner_connects_to_the_peers_in_its_data_only_on_request(
    instance: Instance, monkeypatch: pytest.MonkeyPatch, stored: bool, verify_ports: bool
) -> None:
    def read_data(path: str, *, last_index: bool, **_options: t.Any) -> ObservedData:
        peer_urls: dict[str, tuple[str, ...]] = {"2a": ("http://127.0.0.1:1",)} if last_index else {}
        return ObservedData(path, f"{path}/member/wal", "initialised", "1a", peer_urls=peer_urls)

    runs = dataclasses.replace(process({"ETCD_DATA_DIR": instance.data_dir}), pid=os.getpid())
    monkeypatch.setattr(ProcfileService, "observed", lambda _self: ObservedService("m1", exists=True, main_pid=7))
    monkeypatch.setattr(_process, "observe", lambda _pid: runs)
    monkeypatch.setattr(_observe, "_observe_local", lambda *_arguments: ObservedEndpoint("u", True))
    monkeypatch.setattr(datadir, "observe", read_data)
    observed = observe(
        instance, Query(verify_stored_peers=stored, verify_ports=verify_ports), run=no_command, connect=no_server
    )
    assert [link.member_id for link in observed.links] == (["2a"] if stored and verify_ports else [])


def test_healthy_server_is_never_observed_without_data(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    """It may come up while it is looked at."""
    wal = Path(instance.data_dir, "member", "wal")

    def answer(*_args: t.Any) -> ObservedEndpoint:
        wal.mkdir(parents=True)
        (wal / "0000000000000000-0000000000000000.wal").touch()
        return ObservedEndpoint("http://127.0.0.1:1", True)

    runs = process({"ETCD_DATA_DIR": instance.data_dir})
    monkeypatch.setattr(ProcfileService, "observed", lambda _self: ObservedService("m1", exists=True, main_pid=7))
    monkeypatch.setattr(_process, "observe", lambda _pid: runs)
    monkeypatch.setattr(_observe, "_observe_local", answer)
    observed = observe(instance, run=no_command, connect=no_server)
    assert observed.local is not None
    assert observed.data.state == "initialised"


@pytest.mark.parametrize(
    ("deployment", "unit", "own", "unmanaged"),
    [
        ("systemd", "[Service]\nEnvironment=QUORUM_CONFIG_DIGEST=1f\n", True, False),
        ("systemd", "[Service]\nExecStart=/usr/bin/etcd gateway start\n", False, True),
        ("systemd", None, False, False),
        ("procfile", "[Service]\nEnvironment=QUORUM_CONFIG_DIGEST=1f\n", False, False),
    ],
)
def test_managed_and_unmanaged_proxies_are_observed(
    instance: Instance, monkeypatch: pytest.MonkeyPatch, deployment: str, unit: str | None, own: bool, unmanaged: bool
) -> None:
    """A service of this user's own has none, and another tool's is not the collection's."""
    monkeypatch.setattr(SystemdService, "unit", lambda self: unit if self.name == "m1-proxy" else None)
    files = _observe._with_proxy(ObservedFiles(), dataclasses.replace(instance, deployment=deployment), no_command)
    assert files == ObservedFiles(proxy=own, unmanaged_proxy=unmanaged)


# --- where the data is --------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("runs", "written", "path", "wal"),
    [
        (None, None, "/option", "/option/member/wal"),
        (None, {}, "/option", "/option/member/wal"),
        (None, {"ETCD_DATA_DIR": "/written"}, "/written", "/written/member/wal"),
        (None, {"ETCD_DATA_DIR": "/written", "ETCD_WAL_DIR": "/w"}, "/written", "/w"),
        (process({"ETCD_DATA_DIR": "/runs"}), {"ETCD_DATA_DIR": "/written"}, "/runs", "/runs/member/wal"),
        (process({"ETCD_DATA_DIR": "/runs", "ETCD_WAL_DIR": "/w"}), None, "/runs", "/w"),
        (process({"ETCD_NAME": "n"}), {"ETCD_DATA_DIR": "/written"}, "/cwd/n.etcd", "/cwd/n.etcd/member/wal"),
        (process({"ETCD_DEBUG": "1"}), None, "/cwd/default.etcd", "/cwd/default.etcd/member/wal"),
        (process(), {"ETCD_DATA_DIR": "/written"}, "/cwd/default.etcd", "/cwd/default.etcd/member/wal"),
        (hidden_process(), {"ETCD_DATA_DIR": "/written"}, "/written", "/written/member/wal"),
    ],
    ids=[
        "option", "silent file", "file", "file with wal", "process first", "process with wal",
        "etcd's default", "etcd's default name", "no settings", "hidden process",
    ],
)  # fmt: skip
def test_the_data_is_found_where_the_settings_say(
    monkeypatch: pytest.MonkeyPatch,
    instance: Instance,
    runs: ObservedProcess | None,
    written: dict[str, str] | None,
    path: str,
    wal: str,
) -> None:
    monkeypatch.setattr(_process, "working_directory", lambda _pid: "/cwd")
    service = ProcfileService("/none", "m1", no_command)
    files = ObservedFiles(environment=written)
    data = _observe._observe_data(dataclasses.replace(instance, data_dir="/option"), service, files, runs)
    assert (data.path, data.wal_path) == (path, wal)


def test_the_data_of_an_interrupted_adoption_is_found(instance: Instance, tmp_path: Path) -> None:
    """Its host is none without data: the former container was stopped, and the data has not moved yet."""
    files, volume = Files(instance.config_dir), tmp_path / "volumes/kv/_data"
    (volume / "member/wal").mkdir(parents=True)
    (volume / "member/wal/0.wal").touch()
    files.save_previous(unit=None, unmanaged=True, keeper=Supervisor("docker", "kv"))
    data_locations.record_original_directories(files, DataDirectories.of(str(volume)))
    observed = observe(instance, run=no_command, connect=no_server)
    assert (observed.data.path, observed.data.initialised) == (str(volume), True)
    assert observed.files.previous, "and so it is no member that is yet to be adopted"


def test_either_disk_of_a_member_can_be_full(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    log = Path(instance.data_dir, "member", "wal")
    log.mkdir(parents=True)
    (log / "0.wal").touch()
    for full in (instance.data_dir, str(log)):
        left = {instance.data_dir: 7, str(log): 7, full: 1}
        monkeypatch.setattr(shutil, "disk_usage", lambda path, left=left: types.SimpleNamespace(free=left[path]))
        assert observe(instance, run=no_command, connect=no_server).data.free == 1


@pytest.mark.parametrize(("restarts", "is_failing"), [(3, True), (0, False)])
def test_a_server_that_keeps_exiting_is_examined_while_it_has_a_process(
    instance: Instance, monkeypatch: pytest.MonkeyPatch, restarts: int, is_failing: bool
) -> None:
    wal = Path(instance.data_dir, "member", "wal")
    wal.mkdir(parents=True)
    (wal / "0.wal").touch()
    state = ObservedService("m1", exists=True, main_pid=7, restarts=restarts)
    log = ['{"level":"fatal","msg":"failed to commit tx","error":"no space left on device"}']
    refused = ObservedEndpoint("u", healthy=False, problem="Connection refused.")
    monkeypatch.setattr(ProcfileService, "observed", lambda _self: state)
    monkeypatch.setattr(ProcfileService, "log", lambda _self, **_options: log)
    monkeypatch.setattr(_process, "observe", lambda _pid: process({"ETCD_DATA_DIR": instance.data_dir}))
    monkeypatch.setattr(_observe, "_observe_local", lambda _process, _connect: refused)
    observed = observe(instance, run=no_command, connect=no_server)
    assert ("no space left" in observed.service.error) is is_failing
    assert (observed.data.free is not None) is is_failing


def test_changed_directories_are_observed_as_moves(instance: Instance, tmp_path: Path) -> None:
    """Only data does."""
    assert observe(instance, Query(wal_dir=f"{tmp_path}/wal"), run=no_command, connect=no_server).data.moves == ()
    log = Path(instance.data_dir, "member", "wal")
    log.mkdir(parents=True)
    (log / "0.wal").touch()
    assert observe(instance, run=no_command, connect=no_server).data.moves == ()
    (move,) = observe(instance, Query(wal_dir=f"{tmp_path}/wal"), run=no_command, connect=no_server).data.moves
    assert (move.path, move.target, move.copied, move.problem) == (str(log), f"{tmp_path}/wal", False, "")


def test_data_that_was_moved_manually_is_found(
    instance: Instance, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It is where the inventory says, and etcd.env still has the former directory."""
    for name in ("member/wal/0.wal", "member/snap/db"):
        path = Path(instance.data_dir, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(b"x")
    Files(instance.config_dir).write_environment({"ETCD_DATA_DIR": f"{tmp_path}/former", DIGEST: "1"})
    wal = f"{instance.data_dir}/member/wal"

    def data(wal_dir: str = wal) -> ObservedData:
        return observe(instance, Query(wal_dir=wal_dir), run=no_command, connect=no_server).data

    assert (data().path, data().initialised, data().moves) == (instance.data_dir, True, ())
    assert data("").path == f"{tmp_path}/former", "nobody has said where it should be"
    monkeypatch.setattr(data_locations, "missing_mounts", lambda _paths: (f"{tmp_path}/former",))
    (move,) = data().moves
    assert (data().initialised, move.path, move.target) == (False, f"{tmp_path}/former", instance.data_dir)
    assert "should be mounted" in move.problem


def test_the_data_is_found_through_the_unit_of_a_package(tmp_path: Path, instance: Instance) -> None:
    (tmp_path / "run/systemd/system").mkdir(parents=True)

    def run(args: list[str], **kwargs: t.Any) -> tuple[int, str, str]:
        return 0, "Environment=ETCD_NAME=h ETCD_DATA_DIR=/var/lib/etcd/default\n", ""

    systemd = SystemdService("etcd", run, root=str(tmp_path))
    service = AdoptableService(systemd, run, instance.data_dir, Files(instance.config_dir))
    assert find_data_directories(instance, service, None, None) == DataDirectories.of("/var/lib/etcd/default")
    assert find_data_directories(instance, service, {"ETCD_DATA_DIR": "/written"}, None) == DataDirectories.of(
        "/written"
    )


# --- unreadable files ---------------------------------------------------------------------------------------------


def test_the_free_space_of_unreadable_data_is_unknown(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    unreadable = ObservedData(instance.data_dir, f"{instance.data_dir}/member/wal", "initialised", problem="Denied.")
    monkeypatch.setattr(_observe, "_observe_data", lambda *_arguments, **_options: unreadable)
    assert observe(instance, run=no_command, connect=no_server).data.free is None


def test_unreadable_file_counts_as_empty(instance: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    Files(instance.config_dir).write_bootstrap({"ETCD_INITIAL_CLUSTER": "a=b"})
    read = Files.read

    def refuse(self: Files, name: str) -> str | None:
        if name == "etcd.env":
            raise DataError(f"Cannot read {self.path(name)}: Permission denied.", remedy="Become root.")
        return read(self, name)

    monkeypatch.setattr(Files, "read", refuse)
    observed = observe(instance, run=no_command, connect=no_server)
    assert observed.files.environment == {}
    assert observed.files.bootstrap == {"ETCD_INITIAL_CLUSTER": "a=b"}
    assert observed.data.problem == f"Cannot read {instance.config_dir}/etcd.env: Permission denied."


# --- the server itself --------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("runs", "endpoint"),
    [
        (
            process({"ETCD_LISTEN_CLIENT_URLS": "http://192.0.2.1:2379,http://127.0.0.1:12379"}),
            "http://127.0.0.1:12379",
        ),
        (
            process({"ETCD_LISTEN_CLIENT_URLS": "https://192.0.2.1:2379, https://192.0.2.2:2379"}),
            "https://192.0.2.1:2379",
        ),
        (process({"ETCD_LISTEN_CLIENT_URLS": "https://0.0.0.0:2379"}), "https://127.0.0.1:2379"),
        (process({"ETCD_LISTEN_CLIENT_URLS": "http://[::]:2379"}), "http://[::1]:2379"),
        (process({"ETCD_LISTEN_CLIENT_URLS": "http://[2001:db8::1]:2379,http://[::1]:2379"}), "http://[::1]:2379"),
        (process({"ETCD_LISTEN_CLIENT_URLS": "http://localhost:2379"}), "http://127.0.0.1:2379"),
        (process({"ETCD_LISTEN_CLIENT_URLS": "unix://localhost:1,http://192.0.2.1:2379"}), "http://192.0.2.1:2379"),
        (process({"ETCD_LISTEN_CLIENT_URLS": "unixs://localhost:1"}), None),
        (
            process(
                {"ETCD_LISTEN_CLIENT_URLS": "http://127.0.0.1:1", "ETCD_LISTEN_CLIENT_HTTP_URLS": "http://127.0.0.1:2"}
            ),
            "http://127.0.0.1:2",
        ),
        (process({"ETCD_NAME": "n"}), "http://127.0.0.1:2379"),
        (process(), "http://127.0.0.1:2379"),
        (hidden_process(), None),
    ],
)
def test_the_server_is_observed_at_its_local_endpoint(runs: ObservedProcess, endpoint: str | None) -> None:
    def connect(_endpoint: str) -> Client:
        raise InvalidInput("It needs a certificate.")

    observed = _observe._observe_local(runs, connect)
    assert (observed.endpoint if observed is not None else None) == endpoint


def test_unusable_certificates_are_a_problem_of_the_endpoint() -> None:
    def connect(endpoint: str) -> Client:
        raise InvalidInput(f"{endpoint} needs a certificate.", remedy="Set ca_path.")

    observed = _observe._observe_local(process({"ETCD_NAME": "n"}), connect)
    problem = "http://127.0.0.1:2379 needs a certificate. Set ca_path."
    assert observed == ObservedEndpoint(endpoint="http://127.0.0.1:2379", healthy=False, problem=problem, denied=True)


@pytest.mark.parametrize(
    ("written", "given", "used"),
    [
        ({}, Connection(), Connection()),
        (
            {"ETCD_TRUSTED_CA_FILE": "ca", "ETCD_CERT_FILE": "cert", "ETCD_KEY_FILE": "key"},
            Connection(),
            Connection(ca_path="ca", client_cert="cert", client_key="key"),
        ),
        (
            {
                "ETCD_CERT_FILE": "cert",
                "ETCD_KEY_FILE": "key",
                "ETCD_CLIENT_CERT_FILE": "client_cert",
                "ETCD_CLIENT_KEY_FILE": "client_key",
            },
            Connection(validate_certs=False),
            Connection(validate_certs=False, client_cert="client_cert", client_key="client_key"),
        ),
        ({"ETCD_CERT_FILE": "cert", "ETCD_KEY_FILE": "hidden"}, Connection(), Connection()),
        (
            {"ETCD_TRUSTED_CA_FILE": "ca", "ETCD_CERT_FILE": "cert", "ETCD_KEY_FILE": "key"},
            Connection(ca_path="/mine", client_cert="/my", user="root", password="p"),
            Connection(ca_path="/mine", client_cert="/my", user="root", password="p"),
        ),
        ({"ETCD_TRUSTED_CA_FILE": "ca"}, Connection(client_cert="/my"), Connection(ca_path="ca", client_cert="/my")),
    ],
    ids=["nothing", "the server's", "its client certificate", "hidden key", "mine", "mine with its authority"],
)
def test_connect_with_certificates_of_the_server(
    instance: Instance,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    written: dict[str, str],
    given: Connection,
    used: Connection,
) -> None:
    for name in ("ca", "cert", "key", "client_cert", "client_key"):
        (tmp_path / name).touch()
    Files(instance.config_dir).write_environment(written)
    asked = []
    monkeypatch.setattr(_instance, "connect_to", lambda *given, **more: asked.append((*given, more)))
    connect = build_connect_function(instance, given, no_command, transport="gateway")
    connect("https://127.0.0.1:2379")
    connect("http://127.0.0.1:2379")

    def absolute(path: str | None) -> str | None:
        return path and os.path.join(tmp_path, path)

    expected = dataclasses.replace(
        used,
        ca_path=absolute(used.ca_path),
        client_cert=absolute(used.client_cert),
        client_key=absolute(used.client_key),
    )
    assert asked == [
        ("https://127.0.0.1:2379", expected, {"transport": "gateway"}),
        ("http://127.0.0.1:2379", given, {"transport": "gateway"}),
    ]


@pytest.mark.parametrize("has_own", [True, False])
def test_connect_with_the_desired_ca(
    instance: Instance, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_own: bool
) -> None:
    """Its own stays until its turn: what runs was started with that."""
    (tmp_path / "tls").mkdir()
    for name in ("own.pem", "tls/ca.pem", "tls/c.pem", "tls/c.key"):
        (tmp_path / name).touch()
    Files(instance.config_dir).write_environment({"ETCD_TRUSTED_CA_FILE": "own.pem"} if has_own else {})
    used: list[Connection] = []
    monkeypatch.setattr(_instance, "connect_to", lambda _url, connection, **_more: used.append(connection))
    environment = {
        "ETCD_TRUSTED_CA_FILE": "/pki/ca.pem",
        "ETCD_CERT_FILE": "/pki/c.pem",
        "ETCD_KEY_FILE": "/pki/c.key",
    }
    desired = DesiredServer(environment, f"podman run --volume={tmp_path}/tls:/pki:ro")
    build_connect_function(instance, Connection(), no_command, desired=desired)("https://127.0.0.1:2379")
    (one,) = used
    assert one.ca_path == str(tmp_path / ("own.pem" if has_own else "tls/ca.pem"))
    assert (one.client_cert, one.client_key) == (str(tmp_path / "tls/c.pem"), str(tmp_path / "tls/c.key"))


def test_connect_with_desired_certificates_if_present_ones_are_unusable(
    instance: Instance, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A key that does not fit, which keeps the server from running, keeps nobody from mending it."""
    for name in ("wrong.pem", "wrong.key", "right.pem", "right.key"):
        (tmp_path / name).touch()
    written = {"ETCD_CERT_FILE": "wrong.pem", "ETCD_KEY_FILE": "wrong.key"}
    Files(instance.config_dir).write_environment(written)

    def connect_to(url: str, connection: Connection, *, transport: str) -> str:
        if "wrong" in (connection.client_cert or ""):
            raise InvalidInput("key values mismatch")
        return connection.client_cert or ""

    monkeypatch.setattr(_instance, "connect_to", connect_to)
    desired = DesiredServer({"ETCD_CERT_FILE": "right.pem", "ETCD_KEY_FILE": "right.key"}, "")
    used: t.Any = build_connect_function(instance, Connection(), no_command, desired=desired)("https://127.0.0.1:2379")
    assert used == str(tmp_path / "right.pem")
    with pytest.raises(InvalidInput, match="mismatch"):
        build_connect_function(instance, Connection(), no_command)("https://127.0.0.1:2379")


def test_each_deployment_has_its_service_class(instance: Instance) -> None:
    assert isinstance(build_service(instance, no_command), ProcfileService)
    assert isinstance(build_service(dataclasses.replace(instance, deployment="systemd"), no_command), AdoptableService)
    with pytest.raises(InvalidInput, match="Set procfile_dir"):
        build_service(dataclasses.replace(instance, procfile_dir=None), no_command)


# --- containers ---------------------------------------------------------------------------------------------------

OLD, NEW = "sha256:" + "5f" * 32, "sha256:" + "75" * 32
ETCD = "quay.io/coreos/etcd"


def engine_rows(**images: str) -> t.Callable[..., tuple[int, str, str]]:
    """Return a fake container engine command that lists these images, given as ``tag=ID``."""
    rows = "".join(f"{image}\t{ETCD}\tv{tag.replace('_', '.')}\t<none>\n" for tag, image in images.items())

    def run(args: list[str], **kwargs: t.Any) -> tuple[int, str, str]:
        return (0, rows + f"{OLD}\tsomething/else\tv1\t<none>\n", "") if "ls" in args else (1, "", "no such thing")

    return run


@pytest.fixture
def contained(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Instance:
    monkeypatch.setattr("shutil.which", lambda name: f"/usr/bin/{name}")
    monkeypatch.setattr(SystemdService, "observed", lambda _self: ObservedService("etcd", exists=True, main_pid=7))
    monkeypatch.setattr(SystemdService, "unit", lambda _self: None)
    monkeypatch.setattr(_observe, "_observe_local", lambda *_args: None)
    return Instance(
        service="etcd",
        deployment="docker",
        config_dir=str(tmp_path / "etcd"),
        data_dir=str(tmp_path / "data"),
        release_dir=ETCD,
    )


def written(config_dir: str, name: str, image: str) -> None:
    files = Files(config_dir, container=lambda _name: f"{image} 999:997")
    files.write_environment({"ETCD_NAME": "a b"})
    files.select_release(name)


@pytest.mark.parametrize(
    ("name", "image", "images", "executable"),
    [
        (f"{ETCD}:v3.6.14", OLD, {"3_6_14": OLD, "3_6_16": NEW}, f"{ETCD}:v3.6.14/etcd"),
        (f"{ETCD}:v3.6.14", OLD, {"3_6_14": NEW}, f"{OLD}/etcd"),  # the name was given to another image
        (f"{ETCD}:v3.6.16", OLD, {"3_6_14": OLD, "3_6_16": OLD}, f"{ETCD}:v3.6.16/etcd"),
        ("other.example/etcd:v1", OLD, {"3_6_16": NEW}, "other.example/etcd:v1/etcd"),
        (f"{ETCD}:v3.6.14", NEW, {}, f"{OLD}/etcd"),
    ],
)
def test_the_release_of_a_container_is_its_image_name(
    contained: Instance,
    monkeypatch: pytest.MonkeyPatch,
    name: str,
    image: str,
    images: dict[str, str],
    executable: str,
) -> None:
    written(contained.config_dir, name, image)
    runs = dataclasses.replace(process({"ETCD_NAME": "a b"}), executable=f"{OLD}/etcd")
    monkeypatch.setattr(SystemdService, "observe", lambda _self, _pid: runs)
    observed = observe(contained, run=engine_rows(**images), connect=no_server)
    assert observed.process is not None
    assert observed.process.executable == executable
    assert observed.files.release == name
    assert observed.files.environment == {"ETCD_NAME": "a b"}
    assert {release.path: release.version for release in observed.releases} == {
        f"{ETCD}:v{tag.replace('_', '.')}": tag.replace("_", ".") for tag in images
    }


def test_observe_without_the_container_engine(contained: Instance, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("shutil.which", lambda _name: None)
    monkeypatch.setattr(SystemdService, "observe", lambda _self, _pid: None)
    observed = observe(contained, run=no_command, connect=no_server)
    assert (observed.process, observed.releases, observed.files.release) == (None, (), None)


def test_the_policy_is_asked_about_programs_or_the_log_of_a_container(
    instance: Instance, contained: Instance, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(SystemdService, "observe", lambda _self, _pid: None)
    (tmp_path / "sys/fs/selinux").mkdir(parents=True)
    (tmp_path / "sys/fs/selinux/enforce").write_text("1")
    monkeypatch.setattr("os.getxattr", lambda *_names: b"u:r:usr_t:s0")
    on_host = functools.partial(_policy.observe, root=str(tmp_path))
    monkeypatch.setattr(_policy, "observe", on_host)
    release = tmp_path / "releases" / "3.6.16"
    release.mkdir(parents=True)
    (release / "etcd").touch(mode=0o755)
    (tmp_path / "postgresql").mkdir()

    def docker(options: str, args: list[str], **_given: t.Any) -> tuple[int, str, str]:
        return 0, options if "info" in args else "", ""

    def policy(one: Instance, options: str = "") -> ObservedPolicy:
        run = functools.partial(docker, options)
        found = observe(one, Query(version="3.6.17", wal_dir=str(tmp_path / "wal")), run=run, connect=no_server).policy
        assert found is not None
        return found

    programs = (str(release / "etcd"), str(release.parent))
    assert policy(instance) == ObservedPolicy(dict.fromkeys(programs, "usr_t"))
    assert policy(contained, "[name=seccomp,profile=builtin]") == ObservedPolicy({}), "it relabels nothing"
    found = policy(contained, "[name=seccomp,profile=builtin name=selinux]")
    assert not found.labels
    assert "postgresql" in found.beside_log


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_unsafe_paths_and_neighbours_of_the_wal_are_observed(instance: Instance, tmp_path: Path) -> None:
    for name in ("lib/dpkg", "lib/own", "lib/wal"):
        (tmp_path / name).mkdir(parents=True)
    os.chown(tmp_path / "lib/own", 65534, -1)
    os.makedirs(instance.config_dir, exist_ok=True)
    os.chown(instance.config_dir, 65534, -1)
    unit = dataclasses.replace(instance, deployment="systemd", owner="nobody")
    observed = observe(
        unit, Query(wal_dir=f"{tmp_path}/lib/wal"), run=lambda *_args, **_options: (0, "", ""), connect=no_server
    )
    assert [(unsafe.path, unsafe.correction) for unsafe in observed.unsafe_paths] == [
        (instance.config_dir, "take-over")
    ]
    assert observed.wal_neighbours == ("dpkg",)
