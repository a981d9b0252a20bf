# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write ``docs/reference/refusals.md`` from the texts of the refusals.

.venv/bin/python tests/tools/refusals_page.py
"""

from __future__ import annotations

from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "reference" / "refusals.md"
TEXTS = ROOT / "plugins" / "plugin_utils" / "_planner" / "refusals.yml"

INTRODUCTION = """\
# Refusals

A refusal is a failed preflight check. If a requested change could lose data, the quorum or a member, the playbook
stops before it changes any server. It reports all reasons together, each with a code in brackets and a remedy:

```text
cluster etcd: nothing was changed:
  * etcd3 has lost its data: /var/lib/etcd is empty. […] [member-data-lost]
    → If its data is on another disk or an unmounted file system, make the data available and run again. […]
```

**Follow the remedy after `→`, which is specific to your case.** This page explains the cause of each refusal.

With [DNS hosts](../guides/dns.md), the playbook sets up DNS before it checks the cluster. A refused run may therefore
have changed DNS, which its summary lists as `DNS done`.
[Separate checks](../guides/dns.md#changes-that-would-break-name-resolution) guard these changes.

Each host also checks its own state immediately before its step. If a host refuses, that step has changed nothing, and
the run ends for its cluster. Earlier steps are kept, and the run's summary lists them.

The codes do not change between releases, so scripts can rely on them. The result of the failed Ansible task contains
the list `refusals`. Each entry has the keys `code`, `subject` (the affected host, member or cluster), `reason` and
`remedy`. If a whole cluster is refused, all of its hosts have the codes and subjects, and its first host has the texts.

The collection's playbooks need Ansible's default strategy, `linear`. With the strategy `free` or `host_pinned`, the
playbook refuses to run, or Ansible reports that a task "bypasses the host loop". Remove `strategy` from `ansible.cfg`
or from your play, or set `ANSIBLE_STRATEGY=linear`.
"""


def page() -> str:
    """Return the content of the page."""
    parts = [INTRODUCTION]
    for title, section in yaml.safe_load(TEXTS.read_text()).items():
        parts.append(f"## {title}\n")
        parts += [f"### {code}\n\n{entry['page']}" for code, entry in section.items()]
    return "\n".join(parts)


if __name__ == "__main__":
    PAGE.write_text(page())
