# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.history.reader import choose_readers


def log(cluster: str, seconds: int, before: int, reached: int, *ids: str) -> dict[str, t.Any]:
    return {
        "cluster": cluster,
        "ids": ids,
        "cluster_id": ids[-1] if ids else "",
        "seconds": seconds,
        "before": [1, 2, before],
        "reached": [1, 2, reached],
    }


def test_the_history_is_read_where_a_member_was_not_behind() -> None:
    """Of the others, the log counts that has most. A member that is stopped has an archive that goes on."""
    logs = {
        "stopped": log("a", 3600, 90, 90, "a1"),
        "replaced": log("a", 60, 100, 103, "a1"),
        "whole": log("a", 3590, 99, 102, "a2", "a1"),
        "other": log("b", 3600, 500, 500, "b1"),
    }
    assert choose_readers(logs) == {"stopped": "whole", "replaced": "whole", "whole": "whole", "other": "other"}


def test_clusters_with_one_name_are_read_one_by_one() -> None:
    """A host without data may be of either."""
    logs = {"new": log("a", 0, 0, 0), "n1": log("a", 60, 9, 9, "a1"), "n2": log("a", 60, 5, 5, "a2")}
    assert choose_readers(logs) == {"new": "n1", "n1": "n1", "n2": "n2"}


def test_the_history_is_found_if_all_machines_are_new() -> None:
    assert set(choose_readers({f"n{number}": log("a", 0, 0, 0) for number in range(3)}).values()) == {"n0"}


def test_the_lost_data_center_is_not_read_after_a_failover() -> None:
    """Its raft log is longer, but positions in different clusters have no order."""
    logs = {
        "fra1": log("a", 3600, 900, 900, "old"),
        "ams1": {**log("a", 60, 5, 9, "new", "old"), "cluster_id": "new"},
    }
    assert choose_readers(logs) == {"fra1": "ams1", "ams1": "ams1"}
