# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the entries of a restic repository, as ``restic snapshots`` lists them. This module does no I/O.

To avoid confusion with etcd's snapshots, a restic snapshot is called an *entry*.
"""

from __future__ import annotations

import calendar
import json
import re
import time
import typing as t

from ..._core.branches import parse_branches

SNAPSHOT_TAG, LOG_TAG, PROBE_TAG = "quorum.etcd", "quorum.etcd.log", "quorum.etcd.probe"
SHORT_ID_LENGTH = 8
_MAX_NAMED_ENTRIES = 20
_STAMP = re.compile(r"-(\d{8}T\d{6}Z)-")
_MEMBER = re.compile(r"-\d{8}T\d{6}Z-(.+?)(?:-(?:before|after)-\d+\.\d+)?\.db$")
_CLUSTER_TAG_PREFIX = "cluster="  # one tag for each ID of the cluster; entries of early releases have no such tag
_BRANCH_TAG_PREFIX = "branch="
# Numbers are stored with an entry as an exclude pattern with this prefix, which matches no file and which `restic
# snapshots` lists. A tag that differs for each entry would make `restic forget --group-by host,tags` keep all entries.
_NUMBERS_PREFIX = "quorum.etcd.state="
_NUMBERS_PATTERN = re.compile(re.escape(_NUMBERS_PREFIX) + r"(\d{1,20}(?:_\d{1,20})*)", re.ASCII)
# restic prints these warnings, and still exits with 0.
_UNREAD_ENTRY = re.compile(r'^(?:could not load snapshot |Ignoring ")([0-9a-f]{8})[0-9a-f]*"?[:,] (.*)', re.MULTILINE)
_UNREAD_LIST = re.compile(r'^(?:could not load snapshots|Ignoring "")(?::|,) (.*)', re.MULTILINE)

Entry = t.Mapping[str, t.Any]


class Unread(t.NamedTuple):
    """What restic could not read while it listed a repository.

    :ivar entry_ids: the short IDs of the unreadable entries, which may belong to any cluster.
    :ivar is_list_missing: whether restic could not even get the names of the entries.
    """

    entry_ids: tuple[str, ...] = ()
    is_list_missing: bool = False
    reason: str = ""

    def __bool__(self) -> bool:
        """Return whether anything is unknown."""
        return self.is_list_missing or bool(self.entry_ids)

    def __str__(self) -> str:
        """Return a clause that names what is unknown, or an empty string."""
        if self.is_list_missing:
            return f"restic cannot list the entries of the repository: {self.reason}"
        if not self.entry_ids:
            return ""
        names = ", ".join(self.entry_ids[:_MAX_NAMED_ENTRIES])
        unnamed_count = len(self.entry_ids) - _MAX_NAMED_ENTRIES
        more = f" and {unnamed_count} more" if unnamed_count > 0 else ""
        return f"restic cannot read the {'entries' if self.entry_ids[1:] else 'entry'} {names}{more}: {self.reason}"


def parse_unread(warnings: str) -> Unread:
    """Return what the stderr of ``restic snapshots`` reports as unreadable."""
    entries, failures = _UNREAD_ENTRY.findall(warnings), _UNREAD_LIST.findall(warnings)
    reason = next(iter([*failures, *(reason for _id, reason in entries)]), "")
    return Unread(tuple(sorted({entry_id for entry_id, _reason in entries})), bool(failures), reason.rstrip(". "))


def parse_file_sizes(output: str) -> dict[str, int]:
    """Return the size of each file in the output of ``restic ls --json``, by path."""
    nodes = (json.loads(line) for line in output.splitlines() if line.startswith("{"))
    return {node["path"]: node.get("size", 0) for node in nodes if node.get("type") == "file"}


class Listing(t.NamedTuple):
    """The entries of a cluster name: its snapshots, the latest first, its WAL archives, and its probes for deletion."""

    snapshots: list[dict[str, t.Any]]
    logs: list[dict[str, t.Any]]
    probes: list[dict[str, t.Any]]
    unread: Unread

    @classmethod
    def of(cls, entries: t.Sequence[dict[str, t.Any]], unread: Unread) -> Listing:
        """Group entries by their tags."""
        snapshots, logs, probes = (
            [entry for entry in entries if tag in entry["tags"]] for tag in (SNAPSHOT_TAG, LOG_TAG, PROBE_TAG)
        )
        return cls(sorted(snapshots, key=snapshot_time, reverse=True), logs, probes, unread)


def tagged_cluster_ids(entry: Entry) -> tuple[str, ...]:
    """Return the cluster IDs in an entry's ``cluster=`` tags, in their stored order: the most recent ID first."""
    return tuple(
        tag[len(_CLUSTER_TAG_PREFIX) :] for tag in entry.get("tags") or () if tag.startswith(_CLUSTER_TAG_PREFIX)
    )


def tagged_branches(entry: Entry) -> tuple[str, ...]:
    """Return the branches in an entry's ``branch=`` tags."""
    tags = (tag[len(_BRANCH_TAG_PREFIX) :] for tag in entry.get("tags") or () if tag.startswith(_BRANCH_TAG_PREFIX))
    return tuple(map(str, parse_branches(tags)))


def member_name(entry: Entry) -> str:
    """Return the member name in the snapshot file name of an entry, or an empty string if there is none."""
    return next((match[1] for match in map(_MEMBER.search, entry["paths"]) if match), "")


def history_options(ids: t.Iterable[str], branches: t.Iterable[str]) -> list[str]:
    """Return the ``--tag`` arguments that mark an entry with these cluster IDs and branches."""
    tags = [*(_CLUSTER_TAG_PREFIX + each for each in ids), *(_BRANCH_TAG_PREFIX + each for each in branches)]
    return [word for tag in tags for word in ("--tag", tag)]


def stored_numbers(entry: Entry) -> tuple[int, ...]:
    """Return the numbers that are stored in an entry's exclude pattern, or an empty tuple if there are none.

    For a snapshot, the numbers are its revision, term and raft index. For a WAL archive, they are its
    ``LogEnd``.
    """
    matches = filter(None, map(_NUMBERS_PATTERN.fullmatch, entry.get("excludes") or ()))
    return next((tuple(map(int, match[1].split("_"))) for match in matches), ())


def numbers_option(numbers: t.Sequence[int]) -> list[str]:
    """Return an ``--exclude`` argument that stores the numbers with a new entry, or ``[]`` without numbers."""
    return ["--exclude", _NUMBERS_PREFIX + "_".join(map(str, numbers))] if numbers else []


def snapshot_time(entry: t.Mapping[str, t.Any]) -> float:
    """Return when an entry's snapshot was taken, in seconds since the epoch, from its file name; 0 if that is unknown.

    The entry's own time is not used, because it is in the time zone of the host.
    """
    stamps = _STAMP.findall(" ".join(entry["paths"]))
    return float(calendar.timegm(time.strptime(stamps[0], "%Y%m%dT%H%M%SZ"))) if stamps else 0.0
