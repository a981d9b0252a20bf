# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What etcd writes itself is read in ``tests/integration/backups/test_many_keys.py``."""

from __future__ import annotations

import random

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import revisions
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import (
    KeyRevision,
    latest_revisions,
    sort_by_key,
)


def revision(key: bytes, number: int, *, deleted: bool = False) -> KeyRevision:
    return KeyRevision(key, number, 0, deleted, 1, 0, 0, 0, 0)


@pytest.mark.parametrize("length", [0, 1, 9, 10, 11, 95])
def test_revisions_that_exceed_the_memory_limit_are_sorted(monkeypatch: pytest.MonkeyPatch, length: int) -> None:
    monkeypatch.setattr(revisions, "_REVISIONS_PER_SORT", 10)
    monkeypatch.setattr(revisions, "_REVISIONS_PER_READ", 3)
    chance = random.Random(length)
    written = [revision(b"%d" % chance.randrange(20), number) for number in range(length)]
    assert list(sort_by_key(iter(written))) == sorted(written)


def test_the_newest_revision_of_each_existing_key_is_returned() -> None:
    written = [
        revision(b"a", 1),
        revision(b"b", 2),
        revision(b"a", 3, deleted=True),
        revision(b"b", 4, deleted=True),
        revision(b"b", 10),
        revision(b"c", 11),
    ]
    assert [(last.key, last.revision) for last in latest_revisions(sort_by_key(written))] == [(b"b", 10), (b"c", 11)]
