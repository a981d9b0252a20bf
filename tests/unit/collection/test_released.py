# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The interface of the last release changes only where the changelog says so, see ``tests/tools/released.py``."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.installer import VERSION
from ansible_collections.quorum.etcd.tests.tools.released import (
    INTERFACE_FILE,
    RELEASE_FILE,
    RELEASES,
    documentation_of,
    interface,
    is_internal,
)

ROOT = Path(__file__).resolve().parents[3]
RELEASE = yaml.safe_load(RELEASE_FILE.read_text())
FRAGMENTS = sorted(ROOT.glob("changelogs/fragments/*.yml"))


@pytest.fixture(scope="module")
def newer_releases() -> list[dict[str, t.Any]]:
    """Return the changelog's releases after the recorded release. A commit cannot record its own ID."""
    releases = yaml.safe_load((ROOT / "changelogs/changelog.yaml").read_text())["releases"]
    versions = sorted(releases, key=lambda version: tuple(map(int, version.split("."))))
    return [releases[version] for version in versions[versions.index(RELEASE["version"]) + 1 :]]


def name_of(line: str) -> str:
    return line.partition(":")[0]


def parent_of(line: str) -> str:
    """Return the name of the plugin, role, option or return value that contains the subject of a line."""
    return re.sub(r"( option| result| variable| tasks_from)? \S+$", "", name_of(line))


def find_breaks(released: set[str], today: set[str]) -> set[str]:
    """Return the lines that are gone, without those inside something that is gone, and the new required options."""
    released_names, names = set(map(name_of, released)), set(map(name_of, today))
    gone = {line for line in released - today if parent_of(line) not in released_names - names}
    required = {line for line in today - released if line.endswith(", required")}
    return gone | {line for line in required if parent_of(line) not in names - released_names}


def is_announced(line: str, entry: str) -> bool:
    """Return whether a changelog entry names the plugin or role of a line, and has the line's subject as code."""
    words = name_of(line).split()
    code = " ".join(re.findall(r"``(.+?)``", entry))
    return words[1] in entry and words[-1] in re.findall(r"[\w-]+", code) + code.split()


def test_the_last_release_is_recorded_before_the_next_change(newer_releases: list[dict[str, t.Any]]) -> None:
    """See "Begin the next release" in CONTRIBUTING.md."""
    assert RELEASE["commit"] == RELEASES[-1]
    assert not (FRAGMENTS and newer_releases)


def test_the_host_tool_is_newer_than_that_of_the_last_release() -> None:
    """With the same version, controllers with different releases would replace each other's tool."""
    assert RELEASE["host_tool_version"] < VERSION


def test_each_break_is_announced(newer_releases: list[dict[str, t.Any]]) -> None:
    """See "Keep users' programs and data working" in CONTRIBUTING.md."""
    changes = [yaml.safe_load(path.read_text()) for path in FRAGMENTS]
    changes += [release["changes"] for release in newer_releases]
    sections = ("breaking_changes", "removed_features")
    entries = [entry for change in changes for section in sections for entry in change.get(section, ())]
    breaks = find_breaks(set(INTERFACE_FILE.read_text().splitlines()), interface(ROOT))
    unannounced = sorted(line for line in breaks if not any(is_announced(line, entry) for entry in entries))
    assert not unannounced, "\n".join(unannounced)


def test_removed_names_changed_defaults_and_new_required_options_are_breaks() -> None:
    kept = {"modules kv", "modules kv option key: str, required"}
    broken = {"modules kv option ttl: int, default 0", "modules kv result lease: dict"}
    released = {*kept, *broken, "modules kv result lease id: str"}
    required = "modules kv option owner: str, required"
    added = {"modules kv option ttl: int, default 5", "modules lock", "modules lock option name: str, required"}
    assert find_breaks(released, {*kept, *added, required}) == {*broken, required}


@pytest.mark.parametrize(
    ("entry", "expected"),
    [
        ("server_info - ``files.former`` is now ``files.previous``.", True),
        ("leader - ``former`` is now ``previous``.", False),
        ("server_info - ``former_ids`` is gone.", False),
        ("server_info - the former name is gone.", False),
    ],
)
def test_an_announcement_names_the_plugin_and_the_subject(entry: str, expected: bool) -> None:
    assert is_announced("modules server_info result server files former: dict", entry) is expected


def test_action_plugins_without_a_module_are_marked_as_internal() -> None:
    public = [path.name for path in ROOT.glob("plugins/modules/*.yml") if not is_internal(documentation_of(path)[0])]
    assert public == []
