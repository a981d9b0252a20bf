# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host keeps the facts that do not depend on its server when it is decommissioned."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.decommissioned import as_decommissioned

OBSERVED = ObservedHost(
    "nonce",
    ObservedSystem("etcd1", "10.0.0.1", ("10.0.0.1",), "amd64", "Debian", "Debian", "12", "systemd"),
    ObservedService("etcd", exists=True),
    ObservedFiles(),
    ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "initialised"),
)
MARK = "observed"


@pytest.mark.parametrize(
    ("name", "kept"),
    [
        ("service", {"name", "drop_ins"}),
        ("files", {"unmanaged"}),
        ("data", {"path", "wal_path", "missing_mounts", "other_files"}),
    ],
)
def test_only_facts_about_the_host_are_kept(name: str, kept: set[str]) -> None:
    """A new field fails this test until it is either cleared, or listed here."""
    part = getattr(OBSERVED, name)
    marked = dataclasses.replace(part, **dict.fromkeys(vars(part), MARK))
    after = getattr(as_decommissioned(dataclasses.replace(OBSERVED, **{name: marked})), name)
    assert {field for field, value in vars(after).items() if value == MARK} == kept
