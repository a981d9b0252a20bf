# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The table for somebody who looks for a culprit."""

from __future__ import annotations

import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.history.table import (
    format_history,
    with_median_times,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions

RESTORE = "ansible-playbook quorum.etcd.restore"
NOON = 1_797_854_400.0  # 2026-12-21 12:00:00 UTC


@pytest.fixture(autouse=True)
def _utc(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[None]:
    monkeypatch.setenv("TZ", "UTC")
    time.tzset()
    yield
    monkeypatch.undo()
    time.tzset()


def change(*keys: str, action: str = "deleted", **values: t.Any) -> dict[str, t.Any]:
    size = None if action == "deleted" else 5
    listed = [{"key": key, "action": action, "size": size, "value": None, "former_value": "secret"} for key in keys]
    made = {"kind": "keys", "revision": 53188, "time": NOON + 1.85, "exact": True, "users": ["ann"], "members": ["n1"]}
    about = {"text": "", "lease_ended": False, "certain": True, "prefix": keys[0] if keys else "", "count": len(keys)}
    return {**made, **about, "key_changes": listed, **values}


def shown(*changes: dict[str, t.Any], gaps: t.Sequence[t.Sequence[float]] = (), **more: t.Any) -> list[str]:
    result = {"changes": changes, "more": False, "gaps": list(gaps), "since": NOON, "until": NOON + 3600}
    return format_history(result, more.pop("keys", ()), more.pop("restore", RESTORE), **more).splitlines()


def test_the_command_brings_back_what_one_request_has_deleted() -> None:
    table = shown(change("/app/a"), change("/app/a", "/app/b", prefix="/app/"), keys=["/app/"], source=", from etcd2")
    assert table[0] == "2 changes below /app/ from 2026-12-21 12:00:00 to 13:00:00 UTC, from etcd2"
    assert table[3] == "  12:00:01.8  53,188    2 keys deleted, below /app/  ann   n1"
    moment = "-e etcd_restore=2026-12-21T12:00:01.849 -e etcd_restore_keys=/app/ -e etcd_restore_keys_overwrite=false"
    assert table[4] == f"  → to bring the 2 keys back: ansible-playbook quorum.etcd.restore {moment}"
    assert (
        ": ansible-playbook -i i.yml x -e etcd_restore="
        in shown(change("/a"), restore="ansible-playbook -i i.yml x")[3]
    )


def test_an_ambiguous_local_time_is_shown_in_utc(monkeypatch: pytest.MonkeyPatch) -> None:
    """All times are in UTC, and so is that in the command."""
    monkeypatch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
    time.tzset()
    night = 1_792_888_200.0  # 2026-10-25 00:30:00 UTC, and 02:30 in summer time
    result = {
        "changes": [change("/a", time=night + 5)],
        "more": False,
        "gaps": [],
        "since": night,
        "until": night + 7200,
    }
    table = format_history(result, (), RESTORE).splitlines()
    assert table[0].endswith(" from 2026-10-25 00:30:00 to 02:30:00 UTC")
    assert table[2].startswith("  00:30:05.0")
    assert "etcd_restore=2026-10-25T00:30:04.999Z " in table[3]


def test_uncertain_times_and_users_are_marked() -> None:
    either = shown(change("/a", action="changed", users=["ann", "bob"], exact=False))
    assert "by 12:00:01.8  53,188    /a changed, 5 B  ann or bob  n1" in either[2]
    assert either[3].startswith("  by: ")
    assert shown(change("/a", users=["", "ann"]))[2].endswith("  - or ann  n1")
    gap = shown(gaps=[(NOON, NOON + 60)])
    assert gap[0].startswith("no changes found from")
    assert mentions(gap[1], "NOT KNOWN", "2026-12-21 12:00:00 UTC", "2026-12-21 12:01:00 UTC")
    assert "etcd_backup_every" in shown(gaps=[[NOON, NOON + 3600]])[2]
    assert shown()[0].startswith("no changes from")


def test_a_request_that_etcd_may_have_refused_is_marked() -> None:
    deleted = change(kind="users", text="user root deleted", certain=False)
    assert mentions(shown(deleted)[2], "user root deleted", "refused", "ann")


def test_an_expired_lease_has_no_user() -> None:
    table = shown(change("/lock", lease_ended=True, users=[""], members=["n1"]))
    assert table[2:] == ["  12:00:01.8  53,188    /lock gone, its lease ended  -     -"]


def test_names_cannot_add_lines_or_control_the_terminal() -> None:
    table = shown(change("/a", users=["ann\n  12:00:01.8  1  /b deleted  eve"], members=["\x1b[2J"], action="created"))
    assert len(table) == 3
    assert "\\n  12:00:01.8  1  /b deleted  eve" in table[2]
    assert "\\x1b[2J" in table[2]


def test_values_are_only_shown_if_they_are_asked_for() -> None:
    assert "secret" not in "\n".join(shown(change("/a")))
    assert shown(change("/a"), values=True)[2].endswith("  secret")


@pytest.mark.parametrize(
    ("own", "exact", "others", "expected"),
    [
        (5.0, True, [[1.01], [1.0]], (1.01, True, 1.0)),  # the member that was read was down
        (1.0, True, [[5.0], [None]], (1.0, True, 1.0)),  # another one was, and the third has no log
        (9.0, False, [[None], [1.0]], (1.0, True, 1.0)),
        (9.0, False, [[None], [None]], (9.0, False, None)),
    ],
)
def test_the_time_is_that_of_most_members(
    own: float, exact: bool, others: list[list[float | None]], expected: tuple[t.Any, ...]
) -> None:
    (timed,) = with_median_times([change("/a", time=own, exact=exact)], others)
    assert (timed["time"], timed["exact"], timed.get("first")) == expected


def test_the_restore_time_is_before_any_wal_had_the_change() -> None:
    (timed,) = with_median_times([change("/a", time=NOON + 2)], [[NOON + 1], [NOON + 3]])
    assert "etcd_restore=2026-12-21T12:00:00.999" in shown(timed)[3]
