# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write ``docs/reference/playbooks.md`` from the role's argument specification and ``playbooks_page.yml``.

.venv/bin/python -m tests.tools.playbooks_page
"""

from __future__ import annotations

import fnmatch
import textwrap
import typing as t
from pathlib import Path

import yaml

from .variables_page import ROOT, format_table, read_entry_points, to_markdown

PAGE = ROOT / "docs" / "reference" / "playbooks.md"
TEXTS = Path(__file__).with_suffix(".yml")

_LINE_WIDTH = 120

INTRODUCTION = """\
# Playbooks

Run a playbook by its name:

```text
ansible-playbook -i INVENTORY quorum.etcd.PLAYBOOK [--check] [--limit HOSTS] [-e VARIABLE=VALUE ...]
```

The playbooks run on the group `etcd`, and read the description of each cluster from the
[variables in the inventory](variables.md). This page lists the variables that control a single run, which you pass with
`-e`. Put passwords into an Ansible Vault file instead, because other users can see a command line.

Add `--check` for a [dry run](../guides/plan.md#dry-run-check-mode). If Ansible does not log in as root, set
`ansible_become: true` in the inventory, except for members that run [from a Procfile](../guides/procfile.md).
"""


def _wrap(text: str, indent: str = "") -> str:
    return textwrap.fill(text, _LINE_WIDTH, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def _select_options(options: dict[str, t.Any], patterns: list[str]) -> dict[str, t.Any]:
    selected = {}
    for pattern in patterns:
        names = fnmatch.filter(options, pattern)
        if not names:
            raise ValueError(f"{TEXTS.name}: {pattern} matches no variable of the playbook's entry point")
        selected.update({name: options[name] for name in names})
    return selected


def _format_examples(playbook: str, texts: dict[str, t.Any]) -> str:
    command = f"ansible-playbook -i {texts.get('inventory', 'inventory.yml')} quorum.etcd.{playbook}"
    examples = "\n\n".join(
        f"# {comment}\n{command} {options}".rstrip() for comment, options in texts["examples"].items()
    )
    return f"```sh\n{examples}\n```"


def _link_guide(name: str) -> str:
    path = f"../guides/{name}.md"
    title = (PAGE.parent / path).read_text().splitlines()[0].removeprefix("# ")
    return f"[{title}]({path})"


def _format_section(playbook: str, entry_point: dict[str, t.Any], texts: dict[str, t.Any]) -> str:
    description = entry_point["description"]
    purpose = description if isinstance(description, str) else " ".join(description)
    options = _select_options(entry_point["options"], texts["variables"])
    paragraphs = [
        f"## {playbook}",
        _wrap(f"{to_markdown(purpose)} {texts.get('details', '')}"),
        _format_examples(playbook, texts),
        format_table(options),
        f"`quorum.etcd.{playbook}` never:",
        "\n".join(_wrap(f"* {item}", indent="  ") for item in texts["never"]),
        "See also:\n" + ",\n".join(map(_link_guide, texts["guides"])) + ".",
    ]
    return "\n\n".join(paragraphs) + "\n"


def page() -> str:
    """Return the Markdown of the page."""
    entry_points = read_entry_points("etcd")
    overview = "| Playbook | Purpose |\n|---|---|\n"
    sections = []
    for playbook, texts in yaml.safe_load(TEXTS.read_text()).items():
        entry_point = entry_points["main" if playbook == "site" else playbook]
        overview += f"| [`{playbook}`](#{playbook}) | {entry_point['short_description']} |\n"
        sections.append(_format_section(playbook, entry_point, texts))
    return "\n".join([INTRODUCTION, overview, *sections])


if __name__ == "__main__":
    PAGE.write_text(page())
