# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write a snapshot on the controller from which a restore can be planned."""

from __future__ import annotations

import dataclasses
import json
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot


def write_snapshot(directory: Path, scheme: str) -> str:
    """Write a snapshot whose description has peer URLs with this scheme, or has no members, and return its path."""
    path = directory / "etcd-20270101T000000Z-etcd1.db"
    path.write_bytes(b"data")
    members = {"etcd1": [f"{scheme}://10.0.0.1:2380"]} if scheme else {}
    snapshot = Snapshot(str(path), "etcd", "abc", "etcd1", "3.6.16", 7, 1.0, 4, members=members)
    Path(f"{path}.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    return str(path)
