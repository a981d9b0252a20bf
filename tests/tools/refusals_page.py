# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write ``docs/refusals.md`` from the texts of the refusals.

.venv/bin/python tests/tools/refusals_page.py
"""

from __future__ import annotations

from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "refusals.md"
TEXTS = ROOT / "plugins" / "plugin_utils" / "_planner" / "refusals.yml"

INTRODUCTION = """\
# Refusals

If a plan would lose data, quorum or a member, the run refuses it and changes nothing. It reports all reasons at
once, each with its code and what to do:

```text
cluster etcd: nothing was changed:
  * etcd3 (etcd3) has lost its data: /var/lib/etcd is empty. […] [member-data-lost]
    → If its data is on another disk or a missing mount, restore that and run again. […]
```

The codes are stable. For programs, the result of the failed task contains the list `refusals`, with `code`, `subject`,
`reason` and `remedy`.

All playbooks need Ansible's strategy `linear`. With `free` or `host_pinned`, a run is refused, or Ansible itself says
that a task "bypasses the host loop". Remove `strategy` from `ansible.cfg` or the play, or set
`ANSIBLE_STRATEGY=linear`.
"""


def page() -> str:
    """The text of the page."""
    parts = [INTRODUCTION]
    for title, section in yaml.safe_load(TEXTS.read_text()).items():
        parts.append(f"## {title}\n")
        parts += [f"### {code}\n\n{entry['page']}" for code, entry in section.items()]
    return "\n".join(parts)


if __name__ == "__main__":
    PAGE.write_text(page())
