# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the table of alerts in ``docs/reference/alert-rules.md`` from the Prometheus rules.

.venv/bin/python tests/tools/alerts_table.py
"""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "reference" / "alert-rules.md"
RULES = ROOT / "playbooks" / "files" / "etcd.rules.yml"
HEADER = "| Alert | Severity | Delay | Summary | Description |\n|---|---|---|---|---|\n"

_SEVERITIES = ("critical", "warning", "info")
_PLACEHOLDERS = {
    "$labels.alarm_type": "ALARM",
    "$labels.cluster": "CLUSTER",
    "$labels.instance": "HOST",
    "$value": "NUMBER",
    "$value | humanizeDuration": "DURATION",
    "$value | humanizePercentage": "PERCENTAGE",
    "$value | humanizeTimestamp": "DATE",
}
_CODE = re.compile(r"quorum\.etcd\.\w+|etcd_\w+|journalctl --unit=[\w'*-]+")


def _to_markdown(annotation: str) -> str:
    text = re.sub(r"\{\{ (.+?) \}\}", lambda template: f"*{_PLACEHOLDERS[template[1]]}*", annotation)
    return _CODE.sub(r"`\g<0>`", text)


def _format_row(rule: dict[str, t.Any]) -> str:
    texts = [_to_markdown(rule["annotations"][name]) for name in ("summary", "description")]
    cells = [f"`{rule['alert']}`", rule["labels"]["severity"], rule.get("for", "none"), *texts]
    return f"| {' | '.join(cells)} |\n"


def page() -> str:
    """Return the content of the page with the current table."""
    rules = [rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]]
    rules.sort(key=lambda rule: _SEVERITIES.index(rule["labels"]["severity"]))
    before, after = PAGE.read_text().split(HEADER)
    return before + HEADER + "".join(map(_format_row, rules)) + re.sub(r"\A(\|.*\n)*", "", after)


if __name__ == "__main__":
    PAGE.write_text(page())
