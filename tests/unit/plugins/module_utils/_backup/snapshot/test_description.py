# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A snapshot's description has the settings for compaction."""

from __future__ import annotations

import dataclasses
import json

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    Snapshot,
    parse_description,
    render_description,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import MODE, RETENTION

BRANCH = str(Branch("c2", "c1", REPLACEMENT, 5))
SNAPSHOT = Snapshot("/a.db", "etcd", "c2", "etcd1", "3.6.18", 7, 10.0, 0, former_ids=["c1"], branches=[BRANCH])
BY_REVISION = {MODE: "revision", RETENTION: "1000"}


@pytest.mark.parametrize("compaction", [None, {}, {RETENTION: "1h"}, {MODE: "revision"}, BY_REVISION])
def test_a_description_tells_unknown_settings_from_no_compaction(compaction: dict[str, str] | None) -> None:
    snapshot = dataclasses.replace(SNAPSHOT, compaction=compaction)
    assert parse_description(render_description(snapshot), snapshot.path) == snapshot


def test_a_description_of_the_first_release_has_unknown_settings() -> None:
    names = ("path", "cluster", "cluster_id", "member", "version", "revision", "time", "size")
    text = json.dumps({name: getattr(SNAPSHOT, name) for name in names})
    assert parse_description(text, SNAPSHOT.path) == dataclasses.replace(SNAPSHOT, former_ids=(), branches=[])


def test_a_description_of_a_later_release_may_have_further_keys() -> None:
    text = json.dumps({**json.loads(render_description(SNAPSHOT)), "new": 1})
    assert parse_description(text, SNAPSHOT.path) == SNAPSHOT
