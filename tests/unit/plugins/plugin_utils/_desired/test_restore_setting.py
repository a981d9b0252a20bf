# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests for the values of ``etcd_restore``."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.restore_setting import (
    FILE,
    LATEST,
    MOMENT,
    RESTIC,
    SURVIVORS,
    RestoreSetting,
    moment_to_observe,
    parse_restore_setting,
)

TIME, SECONDS = "1970-01-01T01:00Z", 3600.0


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("latest", RestoreSetting(LATEST)),
        ("survivors@abcdef", RestoreSetting(SURVIVORS, "abcdef")),
        ("restic@abcdef", RestoreSetting(RESTIC, "abcdef")),
        (f"restic@{TIME}@abcdef", RestoreSetting(RESTIC, "abcdef", SECONDS)),
        (TIME, RestoreSetting(MOMENT, moment=SECONDS)),
        ("/srv/etcd@abcdef", RestoreSetting(FILE, path="/srv/etcd@abcdef")),
    ],
)
def test_a_value_is_split_into_its_parts(text: str, expected: RestoreSetting) -> None:
    assert parse_restore_setting(text) == expected


@pytest.mark.parametrize("text", ["", "latest", "latest@typo", "restic", TIME])
def test_keywords_and_times_are_not_paths(text: str) -> None:
    assert not parse_restore_setting(text).is_snapshot_path


@pytest.mark.parametrize("text", ["1970-02-30 01:00", "restic@yesterday", "restic@"])
def test_an_invalid_time_fails_the_plan_but_not_the_observation(text: str) -> None:
    assert moment_to_observe(text) is None
    with pytest.raises(InvalidInput):
        parse_restore_setting(text)


def test_hosts_compare_their_archives_only_for_a_restore_from_them() -> None:
    assert moment_to_observe(f"{TIME}@abcdef") == SECONDS
    assert moment_to_observe(f"restic@{TIME}") is None
    assert moment_to_observe("/srv/etcd.db") is None
    assert moment_to_observe("latest") == moment_to_observe("survivors") is not None
