# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The interface of each released version is still there, see ``tests/tools/released.py``."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.tools.released import (
    FROZEN_INTERNAL_PLUGINS,
    INTERNAL_PLUGINS,
    RECORDS,
    RELEASES,
    VERSIONS_FILE,
    interface,
)

ROOT = Path(__file__).resolve().parents[3]

# What may differ, since all that worked goes on working.
COMPATIBLE = {
    "modules kv option key: str, required": "all_keys does without it",
    "modules kv option value: str, default null": "accepts text as before, and what JSON can hold",
    "role dnsmasq variable dnsmasq_fallback: bool, default \"{{ dnsmasq_nameservers == ['127.0.0.1'] }}\"": "computed",
    'role etcd variable etcd_auth_user: str, default ""': "root, where there is a password",
    'role etcd variable etcd_version: str, default "3.7.3"': "a new cluster gets the newest, others keep theirs",
    'role proxy variable proxy_version: str, default "3.7.3"': "the version of the cluster",
}


@pytest.fixture(scope="module")
def today() -> set[str]:
    return interface(ROOT)


def released(release: str) -> set[str]:
    return set((RECORDS / f"{release}.txt").read_text().splitlines())


def test_each_release_in_the_changelog_is_recorded() -> None:
    """See the last step of "Make a release" in CONTRIBUTING.md."""
    recorded = yaml.safe_load(VERSIONS_FILE.read_text())
    changelog = yaml.safe_load((ROOT / "changelogs/changelog.yaml").read_text())
    assert tuple(recorded) == RELEASES
    assert changelog["releases"].keys() <= set(recorded.values())


@pytest.mark.parametrize("release", RELEASES)
def test_every_released_name_still_exists(release: str, today: set[str]) -> None:
    """See "Keep backward compatibility" in CONTRIBUTING.md for how to rename something."""
    gone = sorted(released(release) - today - COMPATIBLE.keys())
    assert not gone, "\n".join(gone)


def test_released_plugins_and_roles_require_no_new_options(today: set[str]) -> None:
    before = set().union(*map(released, RELEASES))
    parents = {line.partition(":")[0].rpartition(" ")[0] for line in before}
    required = [line for line in sorted(today - before) if line.endswith(", required")]
    assert [line for line in required if line.partition(":")[0].rpartition(" ")[0] in parents] == []


def test_exactly_the_internal_plugins_are_marked() -> None:
    paths = {f"{path.parent.name} {path.stem}": path for path in ROOT.glob("plugins/*/*.*") if path.suffix != ".pyc"}
    marked = {name for name, path in paths.items() if "short_description: (internal) " in path.read_text()}
    assert marked == {*INTERNAL_PLUGINS, *FROZEN_INTERNAL_PLUGINS}
    assert {name for name, path in paths.items() if path.match("modules/*.yml")} <= marked


def test_new_details_of_a_plan_are_not_promised(today: set[str]) -> None:
    """See "Pass a detail of a plan to a host" in docs/development/architecture.md."""
    names, released_names = ({line.partition(":")[0] for line in lines} for lines in (today, released(RELEASES[-1])))
    added = {name for name in names - released_names if name.startswith("modules server option ")}
    assert added <= {"modules server option internal"}


def test_new_observations_are_not_promised(today: set[str]) -> None:
    """See "Observe something new" in docs/development/architecture.md."""
    added = {line for line in today - released(RELEASES[-1]) if line.startswith("modules server_info result server ")}
    # The module server takes the fence record as an option, so a part of the record would overwrite the whole record.
    added = {line for line in added if " server fence record " not in line}
    assert added <= {"modules server_info result server internal: dict"}
