# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the findings about a member's own host, which need no measurement."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.deleted_files import DELETED_WHILE_RUNNING
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedDisk,
    ObservedFiles,
    ObservedHost,
    ObservedObstacle,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.checks.disks import (
    GROWTH,
    MEMORY,
    ROOT,
    SECOND,
    WAL_FILE,
    holding,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    host,
    status_of,
    stopped,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def codes(observed: ObservedHost) -> list[str]:
    return [finding.code for finding in status_of({"etcd1": observed}).findings]


def check(**changes: t.Any) -> None:
    for finding in status_of({"etcd1": dataclasses.replace(host(1), **changes)}).findings:
        raise QuorumError(finding.reason, remedy=finding.remedy)


def check_with_separate_wal(data: tuple[ObservedDisk, ...], wal: ObservedDisk) -> None:
    disks = (*data, dataclasses.replace(wal, path="/srv/wal"))
    check(data=dataclasses.replace(host(1).data, wal_path="/srv/wal"), disks=disks)


def test_the_space_that_the_wal_already_takes_is_not_needed_again() -> None:
    needed_bytes = 5 * WAL_FILE + host(1).db_size + GROWTH
    for free, expected in ((needed_bytes, []), (needed_bytes - 1, ["disk-space-low"])):
        assert codes(dataclasses.replace(host(1), disks=holding(ROOT, wal_size=2 * WAL_FILE, free=free))) == expected


def test_only_the_directories_that_hold_data_are_judged() -> None:
    assert codes(dataclasses.replace(host(1), disks=(*holding(ROOT), *holding(MEMORY, "/run/etcd")))) == []
    assert codes(dataclasses.replace(stopped(1, data="absent"), disks=holding(MEMORY))) == []
    assert codes(dataclasses.replace(stopped(1), disks=holding(MEMORY))) == ["data-in-memory"]


def test_an_obstacle_is_reported_first_with_its_own_remedy() -> None:
    obstacle = ObservedObstacle("/etc/etcd/tls/peer.key does not exist", "Restore /etc/etcd/tls/peer.key.")
    observed = dataclasses.replace(host(1), obstacles=(obstacle,), disks=holding(MEMORY, free=0))
    assert codes(observed) == ["start-blocked", "data-in-memory", "disk-space-low"]
    assert obstacle.problem in status_of({"etcd1": observed}).findings[0].reason
    tried(lambda: check(obstacles=(obstacle,)), check, mentions=[obstacle.remedy])


MANAGED_UNIT = "# etcd: etcd1. Written by quorum.etcd;\nEnvironmentFile=/etc/etcd/etcd.env\n"


def check_installation(release: str, config_disk: ObservedDisk) -> None:
    disks = dataclasses.replace(ROOT, path=release), dataclasses.replace(config_disk, path="/etc/etcd")
    check(files=dataclasses.replace(host(1).files, unit=MANAGED_UNIT, release=release), disks=disks)


def test_remedy_for_binaries_that_a_reboot_erases() -> None:
    tried(
        lambda: check_installation("/tmp/etcd/3.6.18", ROOT),
        lambda: check_installation("/opt/etcd/3.6.18", ROOT),
        mentions=["etcd_release_dir", "etcd_release_path", "quorum.etcd.site"],
    )


def test_remedy_for_a_configuration_in_memory() -> None:
    tried(
        lambda: check_installation("/opt/etcd/3.6.18", MEMORY),
        lambda: check_installation("/opt/etcd/3.6.18", SECOND),
        mentions=["etcd_config_dir"],
    )


def test_remedy_for_a_key_that_a_reboot_erases() -> None:
    def check_key(directory: str) -> None:
        environment = {"ETCD_KEY_FILE": f"{directory}/key.pem"}
        files = dataclasses.replace(host(1).files, unit=MANAGED_UNIT, environment=environment)
        check(files=files, process=None, disks=(dataclasses.replace(ROOT, path=directory),))

    tried(
        lambda: check_key("/tmp/pki"),
        lambda: check_key("/etc/pki"),
        mentions=["etcd_settings", "etcd_container_mounts", "quorum.etcd.site", "etcd_accepted_findings"],
    )


def test_remedy_for_data_in_memory() -> None:
    tried(
        lambda: check_with_separate_wal(holding(MEMORY), MEMORY),
        lambda: check_with_separate_wal(holding(ROOT), SECOND),
        mentions=["etcd_data_dir", "wal-dir", "quorum.etcd.site"],
    )


def test_remedy_for_a_small_disk() -> None:
    small = holding(ROOT, free=100 << 20)
    tried(
        lambda: check(disks=small),
        lambda: check(disks=holding(ROOT, free=500 << 20)),
        lambda: check(
            data=dataclasses.replace(host(1).data, path="/srv", wal_path="/srv/member/wal"),
            disks=holding(SECOND, "/srv"),
        ),
        lambda: check_with_separate_wal(small, SECOND),
        mentions=["etcd_data_dir", "wal-dir"],
    )


def test_a_volume_and_a_package_are_reported_without_a_measurement() -> None:
    data = dataclasses.replace(host(1).data, path="/var/lib/docker/volumes/kv/_data")
    assert codes(dataclasses.replace(host(1), data=data)) == ["data-in-volume"]
    assert codes(dataclasses.replace(host(1), files=ObservedFiles(package="etcd-server"))) == ["package-scripts"]


def remedies_after_deleted_wal(*numbers: int) -> set[str]:
    """Return the remedies for a cluster of three members, in which these members have lost their WAL files."""
    deleted = (ObservedObstacle(f"0.wal {DELETED_WHILE_RUNNING}", "Use etcd_replace_members."),)
    observed = {
        f"etcd{number}": dataclasses.replace(host(number), obstacles=deleted if number in numbers else ())
        for number in (1, 2, 3)
    }
    return {found.remedy for found in status_of(observed).findings if found.code == "start-blocked"}


def test_deleted_files_of_a_majority_need_a_restore_instead_of_a_replacement() -> None:
    (for_one,), (for_two,) = remedies_after_deleted_wal(1), remedies_after_deleted_wal(1, 2)
    assert ("etcd_replace_members" in for_one, "etcd_replace_members" in for_two) == (True, False)

    def check_cluster(*numbers: int) -> None:
        for remedy in remedies_after_deleted_wal(*numbers):
            raise QuorumError("Files were deleted.", remedy=remedy)

    tried(lambda: check_cluster(1, 2, 3), check_cluster, mentions=["quorum.etcd.backup", "etcd_restore=latest"])
