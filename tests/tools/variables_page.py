# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write ``docs/reference/variables.md`` from the roles' argument specifications.

.venv/bin/python tests/tools/variables_page.py
"""

from __future__ import annotations

import itertools
import json
import re
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "reference" / "variables.md"
ROLES = ("etcd", "proxy", "dnsmasq")

INTRODUCTION = """\
# Variables

This page summarizes the variables of the collection's roles. For the full descriptions, run
`ansible-doc -t role quorum.etcd.ROLE`, where `ROLE` is `etcd`, `proxy` or `dnsmasq`.

By default, the collection's playbooks run on the hosts in the inventory group `etcd`. To use another group, pass
`-e etcd_inventory_group=GROUP`. The variable does not work in the inventory. With another group, `site` changes neither
the DNS hosts nor the discovery service, and refuses members that need records from the DNS hosts. To
[choose the DNS hosts](../guides/dns.md#choose-the-dns-hosts), pass `-e etcd_dns_group=GROUP`.

The playbooks warn about a variable whose name differs from a name on this page by one character, or by two swapped
characters. `etcd_version` may begin with `v`, and a directory may end with a slash. Adding or removing either does not
restart a member.
"""

# The sections of the page, in order: each heading has a pattern for the start of a variable's name after the role
# prefix. A variable belongs to the first section that matches, or to the first section if none matches.
GROUPS = {
    "etcd": {
        "The cluster": "",
        "For one run, with -e": (
            "allow_|destroy|history_|inventory_file|reboot|remove_members|replace_members|restore|status_|stop|"
            "old_machines_gone|skip_start_|start_empty|tls_new_|usage_|switchover_|failover_"
        ),
        "Addresses and ports": "address|client_port|firewall|listen_|peer_port|verify_ports",
        "TLS": "tls",
        "Authentication and users": "auth|users",
        "Backups": "backup_",
        "Installation and containers": "container_|deployment|image|install|procfile_|python_|release_",
        "Services, system users and directories": "config_dir|data_dir|former_|group|service|user",
        "Timeouts": "gate_timeout|shutdown_|start_timeout",
        "Bootstrap and discovery": "bootstrap|discovery_|dns_|proxy_",
    }
}

# The variables whose values a guide explains. The page links to the guide instead of repeating the values.
GUIDES = {
    "etcd_accepted_findings": "findings.md",
    "etcd_discovery_protocol": "../guides/discovery.md",
    "etcd_install": "../guides/releases.md#use-an-installed-binary-or-a-package",
    "etcd_proxy_kind": "../../roles/proxy/README.md",
    "etcd_python_client": "../guides/modules.md#install-the-python-library-etcd3",
    "etcd_restore": "../guides/restore.md#choose-the-backup",
    "proxy_kind": "../../roles/proxy/README.md",
}

# A variable with more choices shows only its type, if a guide lists the values.
_MAX_CHOICES = 20

# The values of the variables that accept both booleans and strings, and therefore have no choices.
_RAW_VALUES = {"etcd_tls": ("true", "false", "optional")}

# How a description begins to state a default that depends on the cluster, and how it adds further cases. The first
# pattern takes precedence, because an empty value can mean something other than the default.
_DEFAULT_INTRODUCTIONS = ("By default, |The default is ", "If (?:it|the variable) is (?:empty|not set), ")
_FURTHER_DEFAULT = re.compile(r"A new (?:cluster|member) uses |Otherwise, |(?:For|With) .*, the default is ")

# Ansible's markup for options, values, code, files, modules and plugins: O(name), P(name#role)
_MARKUP = re.compile(r"\b[CMOPV]\(([^)#]*)(?:#\w+)?\)")


def read_entry_points(role: str) -> dict[str, t.Any]:
    """Return a role's argument specification by entry point."""
    return dict(yaml.safe_load((ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text())["argument_specs"])


def to_markdown(text: str) -> str:
    """Replace Ansible's markup with Markdown."""
    return _MARKUP.sub(r"`\1`", text)


def _split_sentences(option: dict[str, t.Any]) -> list[str]:
    written = option["description"]
    return re.split(r"(?<=\.) (?=[A-Z])", written if isinstance(written, str) else " ".join(written))


def _meaning(name: str, option: dict[str, t.Any]) -> str:
    """Summarize a description: its first sentence, and the sentences that explain a value."""
    first, *others = _split_sentences(option)
    if name in GUIDES:
        return to_markdown(first) + f" See [the values]({GUIDES[name]})."
    return to_markdown(" ".join([first, *(other for other in others if other.startswith("V("))]))


def _default(option: dict[str, t.Any]) -> str:
    """Return a variable's default, or else what its description says about a variable that is not set."""
    default = option.get("default", "")
    if default != "":
        return f"`{default if isinstance(default, str) else json.dumps(default)}`"
    sentences = _split_sentences(option)
    for pattern, (position, sentence) in itertools.product(_DEFAULT_INTRODUCTIONS, enumerate(sentences)):
        if introduction := re.match(pattern, sentence):
            rest = sentence[introduction.end() :]
            further_cases = itertools.takewhile(_FURTHER_DEFAULT.match, sentences[position + 1 :])
            return to_markdown(" ".join([rest[0].upper() + rest[1:], *further_cases]))
    return ""


def _row(name: str, option: dict[str, t.Any]) -> str:
    kind = f"{option['type']} of {option['elements']}" if "elements" in option else option["type"]
    values = _RAW_VALUES[name] if kind == "raw" else option.get("choices", [])
    choices = ", ".join(f"`{choice}`" for choice in values if choice != "")
    if name in GUIDES and len(values) > _MAX_CHOICES:
        choices = ""
    cells = (f"`{name}`", choices or kind, _default(option), _meaning(name, option))
    return f"| {' | '.join(cell.replace('|', chr(92) + '|') for cell in cells)} |"


def format_table(options: dict[str, t.Any]) -> str:
    """Return a table of variables for a page in ``docs/reference``."""
    rows = [_row(name, option) for name, option in options.items()]
    return "\n".join(["| variable | type | default | meaning |", "|---|---|---|---|", *rows])


def _grouped(role: str, names: t.Iterable[str]) -> dict[str, list[str]]:
    """Group variable names by section heading. A role without sections has a single empty heading."""
    groups = GROUPS.get(role, {"": ""})
    found: dict[str, list[str]] = {heading: [] for heading in groups}
    for name in names:
        own = name.removeprefix(f"{role}_")
        fitting = (heading for heading, beginnings in groups.items() if beginnings and re.match(beginnings, own))
        found[next(fitting, next(iter(groups)))].append(name)
    return found


def page() -> str:
    """Return the Markdown of the page."""
    parts = [INTRODUCTION]
    for role in ROLES:
        specs = read_entry_points(role)
        options = {name: option for spec in specs.values() for name, option in spec["options"].items()}
        parts.append(f"## Role {role}\n")
        for heading, names in _grouped(role, options).items():
            table = format_table({name: options[name] for name in names})
            title = [f"### {heading}\n"] if heading else []
            parts.append("\n".join([*title, table, ""]))
    return "\n".join(parts)


if __name__ == "__main__":
    PAGE.write_text(page())
