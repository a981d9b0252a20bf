# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write ``docs/reference/findings.md`` from the catalog of findings.

.venv/bin/python -m tests.tools.findings_page
"""

from __future__ import annotations

from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "reference" / "findings.md"
CATALOG = ROOT / "plugins" / "plugin_utils" / "_planner" / "findings.yml"

INTRODUCTION = """\
# Findings

A healthy cluster can still have unusable backups, be open to anyone, or lose a member at the next reboot.
`quorum.etcd.status` and every run of `quorum.etcd.site` report such problems as *findings*, each with a remedy and a
code that does not change between releases:

```console
$ ansible-playbook -i inventory.yml quorum.etcd.status
[…]
cluster etcd: findings
  etcd: nothing can be restored from the repository: s3:https://s3.example.com/etcd has no snapshot of this cluster. \
Run quorum.etcd.backup. [repository-no-snapshot]
  not checked: the CA keys, because this run has no vault password
```

Findings never stop `quorum.etcd.site`, which reports the state before its own changes. It does not print a
finding whose remedy is in its plan, but the outcome file lists that finding.

A line `not checked` names what the run could not examine. Three slow checks run only in `quorum.etcd.status`: the
checksums of snapshots, the test container for [start-blocked](#start-blocked), and the connections from standby members
to their peers. The status also observes the DNS hosts and the discovery service, unless `--limit` excludes them. The
run [fails](../guides/schedule.md#the-outcome-file) if one of these hosts is unreachable.

For scripts, the [outcome file](../guides/schedule.md#the-outcome-file) and the JSON file at `etcd_status_file` have the
lists `findings` and `not_checked`. The status file also has the
[findings about performance](#findings-about-performance).

## Accept a finding

To stop the reports of a risk that you have decided to take, list its code:

```yaml
etcd_accepted_findings: [open-to-anyone]
```

The status then shows only the code, in the line `accepted`. As a host variable, the list applies to the findings about
that member. A finding about the whole cluster must be accepted for all of its hosts.
"""

# The start of each section, by the value of "about" in the catalog.
SECTIONS = {
    "protection": """\
## Findings about protection

Follow the remedy that the finding prints. These findings fail a
[scheduled check](../guides/schedule.md#get-notified-without-prometheus).
""",
    "performance": """\
## Findings about performance

`quorum.etcd.status` [measures the members](../guides/slow.md) for these findings. They do not fail a scheduled check.
""",
}


def page() -> str:
    """Return the content of the page."""
    sections = {about: [start] for about, start in SECTIONS.items()}
    for code, entry in yaml.safe_load(CATALOG.read_text()).items():
        sections[entry.get("about", "protection")].append(f"### {code}\n\n{entry['page']}")
    return "\n".join([INTRODUCTION, *(part for section in sections.values() for part in section)])


if __name__ == "__main__":
    PAGE.write_text(page())
