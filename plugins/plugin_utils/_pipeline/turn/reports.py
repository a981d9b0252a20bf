# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the reports that the turns of a run have left in a host's variables, such as the revision of a backup."""

from __future__ import annotations

import typing as t

PLANS, TURN_RESULT = "__etcd_plans", "__etcd_result"  # the variables in which the role registers these results
LEFT_OUT_PREFIX = "left out: "  # marks the reports about previous members, which the summary never shortens


def read_run_id(host_variables: t.Mapping[str, t.Any]) -> str:
    """Return the ID that all plans of the role's present run share, or an empty string before the first plan."""
    return str((host_variables.get(PLANS) or {}).get("run", ""))


def read_reports(host_variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return the host's reports, unless they are from an earlier run of the role in the same playbook."""
    result = host_variables.get(TURN_RESULT) or {}
    return list(result.get("reports", ())) if result.get("run") == read_run_id(host_variables) else []
