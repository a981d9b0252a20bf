# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedDisk
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP, RESTORE, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.checks.disks import (
    GIB,
    GROWTH,
    MEMORY,
    ROOT,
    SECOND,
    WAL_FILE,
    holding,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, hosts_in


def warnings(made: Plan) -> list[tuple[str, list[str]]]:
    """Return the code and the hosts of each warning that has a code."""
    return [(note.code, hosts_in(note.text)) for note in made.finding_notes]


def assert_needs(needed_bytes: int, plan_with_free_bytes: t.Callable[[int], Plan], host: str = "etcd2") -> None:
    assert warnings(plan_with_free_bytes(needed_bytes)) == []
    assert warnings(plan_with_free_bytes(needed_bytes - 1)) == [("disk-space-low", [host])]


def with_database(size: int) -> Scene:
    return Scene().set_status(1, db_size=size).set_status(2, db_size=size).set_status(3, db_size=size)


@pytest.mark.parametrize("formed", [False, True])
def test_hosts_with_data_in_memory_share_a_warning(formed: bool) -> None:
    scene = Scene(formed=formed).change_all(disks=holding(MEMORY)).change(2, disks=holding(ROOT))
    assert warnings(scene.plan()) == [("data-in-memory", ["etcd1", "etcd3"])]
    assert bool(scene.plan().turns) is not formed


@pytest.mark.parametrize("field", ["release", "config_dir", "data_dir"])
@pytest.mark.parametrize(
    ("path", "disk", "deployment", "is_erased"),
    [
        ("/run/etcd", MEMORY, "systemd", True),
        ("/tmp/etcd", ROOT, "systemd", True),
        ("/tmp/etcd", ROOT, "procfile", False),
        ("/tmp/etcd", dataclasses.replace(SECOND, mount_point="/tmp/etcd"), "systemd", False),
        ("/tmp2/etcd", ROOT, "systemd", False),
        ("/var/tmp/etcd", ROOT, "systemd", False),
    ],
)
def test_each_directory_that_a_restart_needs_is_judged(
    field: str, path: str, disk: ObservedDisk, deployment: str, is_erased: bool
) -> None:
    directories: dict[str, t.Any] = {field: f"{path}/3.6.16" if field == "release" else path}
    scene = Scene(formed=False).set_desired(2, deployment=deployment, **directories)
    scene.change(2, disks=holding(disk, path))
    assert warnings(scene.plan()) == ([("data-in-memory", ["etcd2"])] if is_erased else [])


@pytest.mark.parametrize(
    ("variable", "value", "volume", "is_erased"),
    [
        ("ETCD_KEY_FILE", "/run/own/key.pem", "", True),
        ("ETCD_PEER_CRL_FILE", "/run/own/revoked.crl", "", True),
        ("ETCD_AUTH_TOKEN", "jwt,priv-key=/run/own/key.pem,sign-method=RS256", "", True),
        ("ETCD_KEY_FILE", "/pki/key.pem", "/run/own:/pki", True),
        ("ETCD_KEY_FILE", "/run/own/key.pem", "/etc/own:/run/own", False),
        ("ETCD_LOG_OUTPUTS", "stderr,/run/own/etcd.log", "/run/own:/run/own", True),
        ("ETCD_LOG_OUTPUTS", "/run/own/etcd.log", "/etc/own:/pki", False),  # the container's own tmpfs
        ("ETCD_LOG_OUTPUTS", "/run/own/etcd.log", "", False),  # the unit creates the directory
    ],
)
def test_the_files_that_settings_name_are_judged(variable: str, value: str, volume: str, is_erased: bool) -> None:
    unit = f"docker run --env-file=etcd.env --volume={volume}:ro" if volume else "ExecStart=/etc/etcd/release/etcd"
    scene = Scene(formed=False).set_desired(2, settings={variable: value}, unit=unit)
    scene.change(2, disks=holding(MEMORY, "/run/own"))
    assert warnings(scene.plan()) == ([("data-in-memory", ["etcd2"])] if is_erased else [])


def test_a_move_is_judged_by_its_target() -> None:
    scene = Scene().set_desired(2, data_dir="/new")
    scene.change(2, disks=(*holding(ROOT), *holding(MEMORY, "/new")))
    assert warnings(scene.plan()) == [("data-in-memory", ["etcd2"])]
    scene.change(2, disks=(*holding(MEMORY, free=0), *holding(ROOT, "/new")))
    assert warnings(scene.plan()) == []


def test_a_separate_wal_is_judged_on_its_own_disk() -> None:
    def plan(data: ObservedDisk, wal: ObservedDisk, **changes: t.Any) -> Plan:
        scene = Scene(formed=False).set_desired(2, settings={"ETCD_WAL_DIR": "/log/"})
        return scene.change(2, disks=(*holding(data), dataclasses.replace(wal, path="/log", **changes))).plan()

    assert warnings(plan(ROOT, MEMORY)) == [("data-in-memory", ["etcd2"])]
    assert_needs(7 * WAL_FILE, lambda free: plan(ROOT, SECOND, free=free))
    assert_needs(GROWTH, lambda free: plan(dataclasses.replace(ROOT, free=free), SECOND))


@pytest.mark.parametrize(("max_wals", "files"), [("", 7), ("0", 7), ("1", 3), ("20", 22)])
def test_a_first_start_needs_space_for_the_retained_wal_files(max_wals: str, files: int) -> None:
    scene = Scene(formed=False).set_desired(2, settings={"ETCD_MAX_WALS": max_wals})
    assert_needs(files * WAL_FILE + GROWTH, lambda free: scene.change(2, disks=holding(ROOT, free=free)).plan())


@pytest.mark.parametrize(("present_files", "more_files"), [(2, 5), (6, 1), (30, 1)])
def test_a_running_member_needs_space_for_more_wal_files_and_a_snapshot(present_files: int, more_files: int) -> None:
    def plan(free: int) -> Plan:
        return with_database(GIB).change(2, disks=holding(ROOT, wal_size=present_files * WAL_FILE, free=free)).plan()

    assert_needs(more_files * WAL_FILE + GIB + GROWTH, plan)


@pytest.mark.parametrize(("target", "needed_bytes"), [(ROOT, WAL_FILE + GIB), (SECOND, 7 * WAL_FILE + 2 * GIB)])
def test_only_a_move_to_another_mount_needs_space_for_a_copy(target: ObservedDisk, needed_bytes: int) -> None:
    def plan(free: int) -> Plan:
        disks = (*holding(ROOT, wal_size=6 * WAL_FILE), *holding(target, "/srv/etcd", free=free))
        return with_database(GIB).set_desired(2, data_dir="/srv/etcd").change(2, disks=disks).plan()

    assert_needs(needed_bytes + GROWTH, plan)


def test_a_joining_member_needs_space_for_the_database_of_the_cluster() -> None:
    def plan(free: int) -> Plan:
        return with_database(GIB).more(4).change(4, disks=holding(ROOT, free=free)).plan()

    assert_needs(7 * WAL_FILE + 2 * GIB + GROWTH, plan, "etcd4")


def test_a_restore_needs_space_next_to_the_present_data() -> None:
    source = Source("controller", "a snapshot", "/srv/etcd.db", size=GIB)

    def plan(free: int) -> Plan:
        scene = with_database(5 * GIB).change(2, disks=holding(ROOT, wal_size=6 * WAL_FILE, free=free))
        return scene.plan(operation=RESTORE, source=source, allow_data_loss=True)

    assert_needs(7 * WAL_FILE + 2 * GIB + GROWTH, plan)


def test_unknown_disks_and_unknown_free_space_cause_no_warning() -> None:
    assert warnings(Scene().change(2, disks=holding(ROOT, free=None)).plan()) == []


def test_a_backup_does_not_warn() -> None:
    assert warnings(Scene().change_all(disks=holding(MEMORY)).plan(operation=BACKUP)) == []
