# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cut the plans and summaries out of a playbook's output, and compare them with a sample. This module does no I/O."""

from __future__ import annotations

import difflib
import re

_OMISSION = "[…]\n"
_INDENTED_LINES = r"(?: +\S.*\n)*"
_SUMMARY = rf"^summary of .*\n{_INDENTED_LINES}"
_PLAN = rf"^(?:cluster \S+|DNS): (?!findings).*\n{_INDENTED_LINES}"
_PLANNING_TASK = re.compile(r"\[(?:\S+ : )?Plan ")
# An entry is a line with its continuation lines, such as the table of members.
_ENTRY = re.compile(r".+\n(?: {14}.*\n)*")
_DETAIL_INDENTATION = " " * 4
_MIN_SIMILARITY = 0.7

_CONTINUATION = re.compile(r"\n {14,}")
_MEMBER = r"\betcd\d\b"
_MEMBER_LIST = re.compile(rf"{_MEMBER}(?:, {_MEMBER})+")
_ROLLING_TURN = re.compile(rf"^  turn \d+: (?:restart|reboot|defragment) ({_MEMBER}) .*\n(?:    .*\n)*", re.MULTILINE)
_VARYING_VALUES = {
    r"\b[0-9a-f]{12,16}\b": "ID",
    r"(?<=etcd clients )[0-9a-f]{8}\b": "CA_ID",
    r"\d{8}T\d{6}Z|\d{4}-\d\d-\d\d \d\d:\d\d:\d\d": "TIME",
    r"\b\d+ (?:s|min) old": "AGE",
    r"\b[\d.]+ [KMG]iB\b": "SIZE",
    r"\bterm \d+, index \d+": "POSITION",
    r"(?<=surviving data on )ams\d\b": "NEWEST_STANDBY",
    # Each attempt to take the cluster lock is a write.
    r"\brevision \d+(?:,\d{3})*": "REVISION",
}
# A follower takes the snapshot, so the choice of the leader decides where the snapshot is.
_TRACES_OF_LEADER = {
    rf"(snapshot on |backup on |REVISION of |TIME-|\.db on ){_MEMBER}": r"\1FOLLOWER",
    rf"{_MEMBER}(?=: (?:backup|provide) )": "FOLLOWER",
    "; transfers leadership first": "",
}


def extract_sample(output: str) -> str:
    """Return the plans and the summaries in a playbook's output, with a mark for the omitted lines between them.

    Findings, warnings and reports of progress are omitted, because they depend on the machine and its load.
    """
    blocks = []
    for task in re.split(r"(?m)^TASK ", output):
        pattern = _PLAN if _PLANNING_TASK.match(task) else _SUMMARY
        blocks += re.findall(pattern, task, re.MULTILINE)
    return _OMISSION.join(blocks)


def cut_excerpt(printed: str, in_manual: str) -> str:
    """Return the entries of a whole sample that correspond to the entries in the manual.

    An entry also corresponds if its wording has changed, so that a rewritten sample stays as short as it was. An empty
    sample in the manual selects all entries.
    """
    if not in_manual:
        return printed
    entries = _ENTRY.findall(printed)
    excerpt, start = "", 0
    for shown in _ENTRY.findall(in_manual):
        position = None if shown == _OMISSION else _find_counterpart(shown, entries, start)
        if position is None:
            continue
        # A mark for the details of each turn would double the length of a plan.
        if excerpt and not all(omitted.startswith(_DETAIL_INDENTATION) for omitted in entries[start:position]):
            excerpt += _OMISSION
        excerpt += entries[position]
        start = position + 1
    return excerpt


def _find_counterpart(shown: str, entries: list[str], start: int) -> int | None:
    """Return the position of the first entry from ``start`` on that is most like ``shown``, if any entry is similar."""
    wanted = _mask_members(shown)
    similarities = {}
    for position, entry in enumerate(map(_mask_members, entries[start:]), start):
        similarity = difflib.SequenceMatcher(None, wanted, entry, autojunk=False).ratio()
        has_same_label = entry.partition(":")[0] == wanted.partition(":")[0]
        if has_same_label or similarity >= _MIN_SIMILARITY:
            similarities[position] = similarity
    return max(similarities, key=similarities.__getitem__, default=None)


def _mask_members(entry: str) -> str:
    return re.sub(_MEMBER, "MEMBER", normalize(entry))


def is_unchanged(output: str) -> bool:
    """Return whether both the plan and Ansible's recap say that a run has changed nothing."""
    changed_counts = re.findall(r"(?m)^\S+ +: ok=\d+ +changed=(\d+)", output)
    return set(changed_counts) == {"0"} and "cluster etcd: nothing to do" in output


def compare(in_manual: str, printed: str) -> str:
    """Return the differences between two normalized samples, or an empty string if the samples match."""
    old_lines, new_lines = normalize(in_manual).splitlines(), normalize(printed).splitlines()
    return "\n".join(difflib.unified_diff(old_lines, new_lines, "manual", "output", lineterm=""))


def normalize(sample: str) -> str:
    """Remove what differs between correct runs: IDs, times, sizes, revisions, line wrapping, and who the leader is."""
    text = _CONTINUATION.sub(" ", sample)
    for pattern, replacement in {**_VARYING_VALUES, **_TRACES_OF_LEADER}.items():
        text = re.sub(pattern, replacement, text)
    text = _MEMBER_LIST.sub(lambda members: ", ".join(sorted(members[0].split(", "))), text)
    return _sort_members_of_rolling_turns(text)


def _sort_members_of_rolling_turns(text: str) -> str:
    """Give the turns their members in alphabetical order. The reasons stay, so the leader must still come last."""
    members = iter(sorted(_ROLLING_TURN.findall(text)))
    return _ROLLING_TURN.sub(lambda turn: turn[0].replace(turn[1], next(members)), text)
