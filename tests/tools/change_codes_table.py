# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the table of the codes of changes in ``docs/reference/changes.md``.

.venv/bin/python tests/tools/change_codes_table.py
"""

from __future__ import annotations

import re
import runpy
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "reference" / "changes.md"
SOURCE = ROOT / "plugins" / "plugin_utils" / "_planner" / "planned_changes.py"
HEADER = "| Code | Change |\n|---|---|\n"


def page() -> str:
    """Return the content of the page with the current table."""
    rows = "".join(f"| `{code}` | {meaning} |\n" for code, meaning in runpy.run_path(str(SOURCE))["CODES"].items())
    before, header, after = PAGE.read_text().partition(HEADER)
    return before + header + rows + re.sub(r"\A(\|.*\n)*", "", after)


if __name__ == "__main__":
    PAGE.write_text(page())
