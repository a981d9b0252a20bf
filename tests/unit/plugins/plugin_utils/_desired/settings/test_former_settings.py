# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings for the last of several versions, under the names of those before."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import RECOMMENDED_RELEASES
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.former_settings import translate_settings
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings_table import GATES, SETTINGS


@pytest.mark.parametrize(
    ("version", "settings", "named"),
    [
        ("3.5.35", {"snapshot-count": 1000, "log-level": "debug"}, {"snapshot-count": 1000, "log-level": "debug"}),
        ("3.5.35", {"corrupt-check-time": "1h"}, {"experimental-corrupt-check-time": "1h"}),
        ("3.6.16", {"corrupt-check-time": "1h"}, {"corrupt-check-time": "1h"}),
        ("3.5.35", {"max-learners": 2}, {}),
        ("3.5.35", {"feature-gates": {"InitialCorruptCheck": True}}, {"experimental-initial-corrupt-check": True}),
        (
            "3.6.16",
            {"feature-gates": "LeaseCheckpoint=true, PriorityRequest=true"},
            {"feature-gates": "LeaseCheckpoint=true"},
        ),
        ("3.5.35", {"feature-gates": {"SetMemberLocalAddr": True}}, {}),
        ("3.6.16", {"v2-deprecation": "write-only-skip-check"}, {"v2-deprecation": "write-only-skip-check"}),
        ("3.5.31", {"v2-deprecation": "write-only-skip-check"}, {}),
        (
            "3.5.35",
            {"corrupt-check-time": None, "pre-vote": None},
            {"experimental-corrupt-check-time": None, "pre-vote": None},
        ),
        ("3.5.35", {"snapshot-cuont": 1}, {"snapshot-cuont": 1}),
        (
            "3.5.35",
            {"corrupt-check-time": "1h", "experimental-corrupt-check-time": "2h"},
            {"experimental-corrupt-check-time": "2h"},
        ),
    ],
)
def test_a_setting_has_the_name_that_the_version_knows(
    version: str, settings: dict[str, t.Any], named: dict[str, t.Any]
) -> None:
    assert translate_settings(Version.parse(version), settings) == named


@pytest.mark.parametrize("version", list(map(str, RECOMMENDED_RELEASES[1:-1])))
def test_settings_of_the_newest_version_are_valid_in_each_upgrade_step(version: str) -> None:
    newest = RECOMMENDED_RELEASES[-1]
    samples: dict[str, t.Any] = {
        **dict.fromkeys(["int", "uint"], 10),
        **dict.fromkeys(["string", "path"], "/a"),
        "bool": True,
        "duration": "10s",
        "strings": ["a"],
        "urls": ["http://10.0.0.1:2381"],
    }
    accepted = 0
    for name, (kind, *_rest) in SETTINGS.items():
        settings = {name: samples.get(kind)}
        if kind in samples and not validate(settings, newest):
            accepted += 1
            assert validate(translate_settings(Version.parse(version), settings), Version.parse(version)) == (), name
    assert accepted > 50
    for gate in GATES:
        settings = {"feature-gates": {gate: True}}
        if not validate(settings, newest):
            assert validate(translate_settings(Version.parse(version), settings), Version.parse(version)) == (), gate


@pytest.mark.parametrize("text", ["InitialCorruptCheck=True", " InitialCorruptCheck = true"])
def test_a_gate_is_translated_in_every_spelling_that_is_valid(text: str) -> None:
    assert validate({"feature-gates": text}, Version.parse("3.6.16")) == ()
    translated = translate_settings(Version.parse("3.5.35"), {"feature-gates": text})
    assert translated == {"experimental-initial-corrupt-check": True}


def test_a_key_that_yaml_has_read_as_a_boolean_is_an_error() -> None:
    settings: dict[t.Any, t.Any] = {True: 1, "snapshot-count": 1000}
    assert len(validate(settings, Version.parse("3.6.16"))) == 1
