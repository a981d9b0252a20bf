# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Answer questions about etcd's releases from ``etcd_releases.yml``, which also explains the fields."""

from __future__ import annotations

import dataclasses
import datetime as dt
import pkgutil
import typing as t

import yaml

from ....module_utils._core.version import Version


@dataclasses.dataclass(frozen=True)
class MinorVersion:
    """A minor version of etcd that the collection supports."""

    recommended: Version
    upgrade_floor: Version | None
    downgrade_floor: Version | None
    end_of_support: dt.date | None
    sources: tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class Bug:
    """A bug of etcd, and the releases that fix it."""

    summary: str
    fixed_in: tuple[Version, ...]
    unfixed_in: tuple[str, ...]
    sources: tuple[str, ...]

    def affects(self, version: Version) -> bool:
        """Return whether a release is known to have the bug."""
        is_before_fix = any(fix.line == version.line and version < fix for fix in self.fixed_in)
        return is_before_fix or version.line in self.unfixed_in


def _parse_minor_version(entry: t.Mapping[str, t.Any]) -> MinorVersion:
    """Convert an entry of ``minor_versions``."""
    return MinorVersion(
        recommended=Version.parse(entry["recommended"]),
        upgrade_floor=Version.parse(entry["upgrade_floor"]) if "upgrade_floor" in entry else None,
        downgrade_floor=Version.parse(entry["downgrade_floor"]) if "downgrade_floor" in entry else None,
        end_of_support=entry.get("end_of_support"),
        sources=tuple(entry["sources"]),
    )


def _parse_bug(entry: t.Mapping[str, t.Any]) -> Bug:
    """Convert an entry of ``serious_bugs`` or ``avoided_bugs``."""
    return Bug(
        summary=entry["summary"],
        fixed_in=tuple(map(Version.parse, entry["fixed_in"])),
        unfixed_in=tuple(entry.get("unfixed_in", ())),
        sources=tuple(entry["sources"]),
    )


# Every task of the role imports this module, so the faster loader is used if PyYAML has it.
_DATA = yaml.load(
    t.cast("bytes", pkgutil.get_data(__package__ or "", "etcd_releases.yml")),
    Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader),  # noqa: S506
)

MINOR_VERSIONS = {line: _parse_minor_version(entry) for line, entry in _DATA["minor_versions"].items()}
SERIOUS_BUGS = {name: _parse_bug(entry) for name, entry in _DATA["serious_bugs"].items()}
AVOIDED_BUGS = {name: _parse_bug(entry) for name, entry in _DATA["avoided_bugs"].items()}

RECOMMENDED_RELEASES = tuple(minor.recommended for minor in MINOR_VERSIONS.values())
DEFAULT_RELEASE = RECOMMENDED_RELEASES[-1]
DEFAULT_VERSION = str(DEFAULT_RELEASE)  # the value that an empty etcd_version stands for


def list_serious_bugs(version: Version) -> list[Bug]:
    """Return the known data-loss and security bugs of a release, the most serious first."""
    return [bug for bug in SERIOUS_BUGS.values() if bug.affects(version)]


def release_to_use(version: Version) -> Version:
    """Return the nearest recommended release without a known serious bug, or ``version`` if none is newer."""
    candidates = (release for release in RECOMMENDED_RELEASES if release >= version and not list_serious_bugs(release))
    return next(candidates, version)


def describe_serious_bugs(version: Version) -> str:
    """Return one line about a release's serious bugs and the release to use, or an empty string if none is known."""
    bugs = list_serious_bugs(version)
    if not bugs:
        return ""
    count = "a known serious bug:" if len(bugs) == 1 else f"{len(bugs)} known serious bugs, for example:"
    better = release_to_use(version)
    advice = f"use {better}"
    if better.line != version.line:
        advice = f"support for {version.line} ended on {MINOR_VERSIONS[version.line].end_of_support}, so {advice}"
    return f"etcd {version} has {count} {bugs[0].summary}; {advice}"
