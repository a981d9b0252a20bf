# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the data about etcd's releases, and the rules that follow from the data."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.member_step import promotes_updated_learners
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version, keeps_promotions
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import (
    AVOIDED_BUGS,
    DEFAULT_RELEASE,
    MINOR_VERSIONS,
    SERIOUS_BUGS,
    describe_serious_bugs,
    list_serious_bugs,
    release_to_use,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings import settings_table

ROOT = Path(__file__).resolve().parents[6]
BUGS = {**SERIOUS_BUGS, **AVOIDED_BUGS}


def releases_up_to_recommended(line: str) -> list[Version]:
    recommended = MINOR_VERSIONS[line].recommended
    return [recommended._replace(patch=patch) for patch in range(recommended.patch + 1)]


@pytest.mark.parametrize(
    ("bug", "version", "is_affected"),
    [
        ("inconsistent-data", "3.5.2", True),
        ("inconsistent-data", "3.5.3", False),
        ("inconsistent-data", "3.4.23", False),
        ("snapshot-during-defragmentation", "3.5.23", False),
        ("snapshot-during-defragmentation", "3.6.4", True),
        ("snapshot-during-defragmentation", "3.7.0", False),
        ("defragmentation-not-synced", "3.4.45", True),
        ("watch-permissions", "3.4.45", True),
        ("unfinished-handshakes", "3.4.45", True),
        ("revocation-list-ignored", "3.4.45", True),
        ("authorization-during-alarm", "3.5.35", True),
        ("authorization-during-alarm", "3.5.36", False),
        ("empty-range-end", "3.6.17", True),
        ("empty-range-end", "3.6.18", False),
        ("received-snapshot-not-synced", "3.6.14", True),
        ("received-snapshot-not-synced", "3.6.15", False),
        ("defragmentation-not-synced", "3.6.17", True),
        ("defragmentation-not-synced", "3.6.18", False),
    ],
)
def test_a_fix_applies_only_to_its_own_minor_version(bug: str, version: str, is_affected: bool) -> None:
    assert (SERIOUS_BUGS[bug] in list_serious_bugs(Version.parse(version))) is is_affected


@pytest.mark.parametrize("line", MINOR_VERSIONS)
def test_an_affected_release_gets_one_line_that_names_a_newer_release_without_bugs(line: str) -> None:
    for version in filter(list_serious_bugs, releases_up_to_recommended(line)):
        text, better = describe_serious_bugs(version), release_to_use(version)

        assert better > version
        assert not list_serious_bugs(better)
        assert text.endswith(f"use {better}")
        assert list_serious_bugs(version)[0].summary in text
        assert "\n" not in text


@pytest.mark.parametrize(("version", "line"), [("3.4.45", "3.5"), ("3.5.0", "3.5"), ("3.6.16", "3.6")])
def test_the_minor_version_changes_only_if_it_has_no_fix(version: str, line: str) -> None:
    assert release_to_use(Version.parse(version)) == MINOR_VERSIONS[line].recommended


@pytest.mark.parametrize("version", [DEFAULT_RELEASE, Version(3, 6, 999), Version(3, 99, 0), Version(3, 3, 27)])
def test_nothing_is_claimed_about_a_fixed_or_unknown_release(version: Version) -> None:
    assert describe_serious_bugs(version) == ""


@pytest.mark.parametrize("name", BUGS)
def test_each_bug_has_a_source_and_at_most_one_entry_for_each_minor_version(name: str) -> None:
    bug = BUGS[name]
    lines = [*(fix.line for fix in bug.fixed_in), *bug.unfixed_in]

    assert bug.sources
    assert len(lines) == len(set(lines))
    assert all(fix <= MINOR_VERSIONS[fix.line].recommended for fix in bug.fixed_in)
    assert all(MINOR_VERSIONS[line].end_of_support for line in bug.unfixed_in)


@pytest.mark.parametrize("line", MINOR_VERSIONS)
def test_each_minor_version_has_a_source_and_recommends_one_of_its_releases(line: str) -> None:
    minor = MINOR_VERSIONS[line]

    assert minor.sources
    assert minor.recommended.line == line


def test_the_minor_versions_are_consecutive_and_have_settings_and_upgrade_floors() -> None:
    """Without a floor, any patch release could be upgraded. etcd has floors since 3.6."""
    lines = list(MINOR_VERSIONS)
    floors = [MINOR_VERSIONS[line].upgrade_floor for line in lines[2:]]

    assert lines == [f"3.{minor}" for minor in range(4, 4 + len(lines))]
    assert lines == list(settings_table.LINES)
    assert [floor and floor.line for floor in floors] == lines[1:-1]


def test_every_release_that_an_upgrade_may_pass_through_reaches_the_next_floor() -> None:
    for floor in filter(None, (minor.upgrade_floor for minor in MINOR_VERSIONS.values())):
        assert MINOR_VERSIONS[floor.line].recommended >= floor


@pytest.mark.parametrize("line", MINOR_VERSIONS)
def test_the_modules_agree_with_the_data_file(line: str) -> None:
    for version in releases_up_to_recommended(line):
        assert keeps_promotions(version) is not AVOIDED_BUGS["promotion-not-stored"].affects(version)
        assert promotes_updated_learners(version) is AVOIDED_BUGS["update-promotes-learner"].affects(version)


@pytest.mark.parametrize(
    "path",
    [
        "README.md",
        "docs/reference/tested.md",
        "plugins/plugin_utils/_planner/refusals.yml",
        "roles/etcd/meta/argument_specs.yml",
        "roles/proxy/meta/argument_specs.yml",
    ],
)
def test_the_documentation_names_the_supported_range(path: str) -> None:
    oldest, *_others, newest = MINOR_VERSIONS

    assert f"{oldest} to {newest}" in (ROOT / path).read_text()


def test_the_examples_use_recommended_releases() -> None:
    """The tests run these files, and only build the recommended releases."""
    files = [ROOT / "README.md", ROOT / "docs/guides/tutorial.md", *ROOT.glob("examples/*/*.yml")]
    files += ROOT.glob("molecule/*/group_vars/*.yml")
    used = {version for path in files for version in re.findall(r"etcd_version: (3\.\d+\.\d+)", path.read_text())}

    assert used
    assert used <= {str(minor.recommended) for minor in MINOR_VERSIONS.values()}
