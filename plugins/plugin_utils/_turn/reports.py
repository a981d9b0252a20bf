# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the reports that the turns of a run have left in a host's variables, such as the revision of a backup."""

from __future__ import annotations

import typing as t

# The variables in which the role registers these results.
PLANS, RELEASE_RESULT, TURN_RESULT = "__etcd_plans", "__etcd_unpacked", "__etcd_result"
LEFT_OUT_PREFIX = "left out: "  # marks the reports about previous members, which the summary never shortens
USERS_PREFIX = "users: "  # marks the report about restored users in the same way


def read_run_id(host_variables: t.Mapping[str, t.Any]) -> str:
    """Return the ID that all plans of the role's present run share, or an empty string before the first plan."""
    return str((host_variables.get(PLANS) or {}).get("run", ""))


def read_reports(host_variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return the lines that the host's turns have reported."""
    return list(_read_last_result(host_variables).get("reports", ()))


def has_found_replacement(host_variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether the host has prepared a restore that replaces a cluster, which only the snapshot may show."""
    return _read_last_result(host_variables).get("replaces_cluster") is True


def read_described_compaction(host_variables: t.Mapping[str, t.Any]) -> dict[str, str] | None:
    """Return the unvalidated settings for compaction in the description of a snapshot that the host has provided."""
    return t.cast("dict[str, str] | None", _read_last_result(host_variables).get("described", {}).get("compaction"))


def with_earlier_reports(result: dict[str, t.Any], host_variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Add what the host's earlier turns have reported, because each turn replaces the registered result."""
    values = {
        "reports": [*read_reports(host_variables), *result.get("reports", ())],
        "replaces_cluster": result.get("replaces_cluster") or has_found_replacement(host_variables),
        "described": result.get("described") or _read_last_result(host_variables).get("described"),
    }
    reported = {key: value for key, value in values.items() if value}
    return {**result, **reported, "run": read_run_id(host_variables)} if reported else result


def _read_last_result(host_variables: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
    """Return the result of the host's last turn, unless it is from an earlier run of the role in the same playbook."""
    result = host_variables.get(TURN_RESULT) or {}
    return result if result.get("run") == read_run_id(host_variables) else {}
