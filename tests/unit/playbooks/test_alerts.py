# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Alerts and dashboard have the limits and words of the findings."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core import finding
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import (
    list_performance_codes,
    read_kinds,
)

FILES = Path(__file__).resolve().parents[3] / "playbooks" / "files"
LIMITS = {
    "disk-slow": {finding.MAX_WAL_WRITE_SECONDS, finding.MAX_COMMIT_SECONDS},
    "network-slow": {finding.MAX_ROUND_TRIP_SECONDS},
    "leader-unstable": {finding.LEADER_CHANGES_PER_HOUR},
    "member-lags": {finding.MAX_LAG_ENTRIES},
    "history-kept": {finding.MAX_HISTORY_REVISIONS},
    "open-files-high": {finding.MAX_OPEN_FILES_SHARE},
}
# Members have no metrics for these findings about performance.
UNMEASURED = {"memory-high", "processors-busy", "clock-differs", "settings-differ"}


def test_each_measured_finding_has_an_alert_with_its_limit_and_remedy() -> None:
    (group,) = yaml.safe_load((FILES / "etcd.rules.yml").read_text())["groups"]
    alerts = {rule["labels"]["finding"]: rule for rule in group["rules"] if "finding" in rule["labels"]}
    assert set(alerts) == list_performance_codes() - UNMEASURED
    for code, alert in alerts.items():
        assert {float(limit) for limit in re.findall(r"> ([\d.]+)", alert["expr"])} == LIMITS.get(code, {1})
        assert alert["annotations"]["summary"].endswith(f": {read_kinds()[code].problem}.")
        assert alert["annotations"]["description"].startswith(read_kinds()[code].remedy)


def test_the_dashboard_shows_the_limits_of_the_findings() -> None:
    limits: dict[str, set[float]] = {}
    panels: list[dict[str, t.Any]] = json.loads((FILES / "etcd-dashboard.json").read_text())["panels"]
    for panel in panels:
        code = next((code for code in read_kinds() if f"({code})" in panel["description"]), "")
        if code:
            assert panel["description"] == f"Above the line, {read_kinds()[code].problem} ({code})."
            _below, above = panel["fieldConfig"]["defaults"]["thresholds"]["steps"]
            limits.setdefault(code, set()).add(above["value"])
    assert limits == LIMITS
    (quota,) = (
        target["expr"] for panel in panels for target in panel["targets"] if target.get("legendFormat") == "quota"
    )
    assert quota.endswith("> 0)"), "members that stand by have none, which is -1"
