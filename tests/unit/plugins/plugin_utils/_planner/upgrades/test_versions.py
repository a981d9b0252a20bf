# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedData
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.upgrades.versions import (
    AgreedVersions,
    VersionPath,
    version_path,
)

DATA = ObservedData("/data", "/data/member/wal", "initialised", v2_index=0)


def version(text: str | None) -> Version | None:
    return None if text is None else Version.parse(text)


def go(before: str, after: str, cluster: str | None = None, target: str | None = None, **more: t.Any) -> VersionPath:
    agreed = AgreedVersions(version(cluster), version(target))
    return version_path(Version.parse(before), Version.parse(after), agreed, more.pop("data", DATA), **more)


@pytest.mark.parametrize(
    ("before", "after", "cluster"),
    [
        ("3.6.14", "3.6.16", None),
        ("3.6.16", "3.6.14", "3.6.0"),
        ("3.4.23", "3.5.35", None),
        ("3.5.26", "3.6.0", None),
        ("3.6.11", "3.7.3", "3.6.0"),
        # an unfinished upgrade may be reverted, from any version
        ("3.7.3", "3.6.16", "3.6.0"),
        ("3.6.16", "3.5.35", "3.5.0"),
        ("3.5.35", "3.4.23", "3.4.0"),
    ],
)
def test_some_version_changes_need_no_preparation(before: str, after: str, cluster: str | None) -> None:
    assert go(before, after, cluster) == VersionPath()


@pytest.mark.parametrize(
    ("before", "after", "cluster", "code"),
    [
        ("3.5.25", "3.6.16", "3.5.0", "release-too-old"),
        ("3.6.10", "3.7.3", "3.6.0", "release-too-old"),
        ("3.4.23", "3.6.16", "3.4.0", "minor-version-skipped"),
        ("3.5.35", "3.7.3", "3.5.0", "minor-version-skipped"),
        ("3.6.16", "4.0.0", "3.6.0", "minor-version-skipped"),
        ("3.7.3", "3.6.16", "3.7.0", "downgrade-not-allowed"),
        ("3.7.3", "3.6.16", None, "downgrade-needs-quorum"),
        ("3.7.3", "3.5.35", "3.7.0", "minor-version-skipped"),
        ("3.7.3", "3.5.35", "3.6.0", "minor-version-skipped"),
        ("3.5.35", "3.4.31", "3.5.0", "downgrade-not-supported"),
        ("3.5.35", "3.4.32", "3.5.0", "downgrade-not-allowed"),
        # a downgrade to another version is in progress
        ("3.6.16", "3.5.35", "3.6.0", "downgrade-not-allowed"),
    ],
)
def test_unsupported_version_changes_are_refused(before: str, after: str, cluster: str | None, code: str) -> None:
    found = go(before, after, cluster, "3.6.0" if before == "3.6.16" and after < before else None)
    assert found.code.partition("/")[0] == code


@pytest.mark.parametrize("allowed", [True, False])
def test_allow_downgrade_does_not_enable_unsupported_downgrades(allowed: bool) -> None:
    assert go("3.5.35", "3.4.23", "3.5.0", allow_downgrade=allowed).code
    assert go("3.7.3", "3.5.35", "3.7.0", allow_downgrade=allowed).code
    assert go("3.7.3", "3.6.16", None, allow_downgrade=allowed).code


def test_a_downgrade_to_3_4_needs_no_request() -> None:
    assert go("3.5.35", "3.4.45", "3.5.0", allow_downgrade=True) == VersionPath()


@pytest.mark.parametrize(
    ("target", "allowed"), [(None, True), ("3.6.0", True), ("3.6.0", False)], ids=["allowed", "both", "begun"]
)
@pytest.mark.parametrize("cluster", ["3.7.0", "3.6.0"])
def test_a_downgrade_is_enabled_until_it_has_finished(cluster: str, target: str | None, *, allowed: bool) -> None:
    """Until the downgrade is finished, also if the cluster's version is lowered already: not every member may be
    ready."""
    expected = VersionPath() if target is None and cluster == "3.6.0" else VersionPath(downgrade="3.6")
    assert go("3.7.3", "3.6.16", cluster, target, allow_downgrade=allowed) == expected


@pytest.mark.parametrize(
    ("before", "after", "index", "expected"),
    [
        ("3.4.23", "3.5.35", None, VersionPath()),
        ("3.5.35", "3.6.16", 9, VersionPath()),
        ("3.6.16", "3.7.3", 0, VersionPath()),
        ("3.6.16", "3.7.3", 9, VersionPath(snapshot=9)),
        ("3.6.16", "3.6.17", None, VersionPath()),
    ],
)
def test_only_an_upgrade_to_3_7_needs_a_snapshot_of_v2_entries(
    before: str, after: str, index: int | None, expected: VersionPath
) -> None:
    assert go(before, after, "3.6.0", data=dataclasses.replace(DATA, v2_index=index)) == expected


@pytest.mark.parametrize(
    ("data", "code"),
    [
        ({"v2_index": None}, "log-not-checked"),
        ({"v2_index": 9, "v2_writes": True}, "v2-data-left/writes"),
        ({"v2_index": 9, "v2_writes": True, "v2_keys": True}, "v2-data-left/keys"),
        ({"v2_keys": True}, "v2-data-left/keys"),
    ],
)
def test_v2_data_or_an_unchecked_wal_blocks_an_upgrade_to_3_6(data: dict[str, t.Any], code: str) -> None:
    found = go("3.5.35", "3.6.16", "3.5.0", data=dataclasses.replace(DATA, **data))
    assert found.code == code


def test_v2_reads_need_a_snapshot_before_3_6() -> None:
    """Every health check of 3.4 makes some."""
    data = dataclasses.replace(DATA, v2_index=9, v2_reads=True)
    assert go("3.5.35", "3.6.16", "3.5.0", data=data) == VersionPath(snapshot=9)
    assert go("3.4.23", "3.5.35", "3.4.0", data=data) == VersionPath()


def test_v2_data_does_not_block_upgrades_below_3_6() -> None:
    data = dataclasses.replace(DATA, v2_index=9, v2_writes=True, v2_keys=True)
    assert go("3.4.23", "3.5.35", "3.4.0", data=data) == VersionPath()


def test_forgotten_promotions_need_a_snapshot_before_3_6() -> None:
    """etcd 3.6 would exit: too many learner members in cluster."""
    data = dataclasses.replace(DATA, v2_index=9, promotion_index=7)
    assert go("3.5.35", "3.6.16", "3.5.0", data=data) == VersionPath(snapshot=7)
    assert go("3.4.23", "3.5.35", "3.4.0", data=data) == VersionPath()


def test_a_downgrade_to_3_5_is_enabled_by_a_request() -> None:
    assert go("3.6.16", "3.5.35", "3.6.0", allow_downgrade=True) == VersionPath(downgrade="3.5")


def test_v2_writes_need_a_snapshot_but_do_not_block_an_upgrade_to_3_7() -> None:
    data = dataclasses.replace(DATA, v2_index=9, v2_writes=True)
    assert go("3.6.16", "3.7.3", "3.6.0", data=data) == VersionPath(snapshot=9)
