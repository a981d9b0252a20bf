# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that role variables can be strings, as they are from INI inventories, ``-e NAME=VALUE`` and vaults.

Modules convert their options. Expressions and templates must convert a value before they use it: booleans with
``bool``, integers with ``int`` unless they are only printed, lists and dictionaries with ``quorum.etcd.typed``.
"""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import jinja2
import pytest
import yaml
from jinja2 import nodes

from ansible_collections.quorum.etcd.tests.unit.support.roles import rendered

ROOT = Path(__file__).resolve().parents[3]
ROLES = sorted(path.parents[1] for path in ROOT.glob("roles/*/meta/argument_specs.yml"))
FILES = sorted([*ROOT.glob("roles/*/*/**/*.yml"), *ROOT.glob("roles/*/templates/*"), *ROOT.glob("playbooks/*.yml")])
CONDITIONS = {"when", "that", "failed_when", "changed_when", "until"}
TYPES: dict[str, str] = {
    name: option["type"]
    for role in ROLES
    for spec in yaml.safe_load((role / "meta" / "argument_specs.yml").read_text())["argument_specs"].values()
    for name, option in spec["options"].items()
    if option["type"] in ("bool", "int", "list", "dict")
}
JINJA = jinja2.Environment(trim_blocks=True)


def templates(found: t.Any, key: str = "") -> t.Iterator[tuple[str, str]]:
    """Yield the key and the text of each template in the content of a YAML file."""
    if isinstance(found, dict):
        for name, value in found.items():
            yield from templates(value, str(name))
    elif isinstance(found, list):
        for value in found:
            yield from templates(value, key)
    elif isinstance(found, str) and ("{{" in found or "{%" in found or key in CONDITIONS):
        yield key, found if "{{" in found else f"{{{{ {found} }}}}"


def read(path: Path) -> t.Iterator[tuple[str, str]]:
    if path.suffix == ".j2":
        yield "", path.read_text()
    elif path.name != "argument_specs.yml":
        yield from templates(yaml.safe_load(path.read_text()))


def variable_of(node: nodes.Node) -> str:
    """Return the name of the variable that an expression reads, including a variable of another host."""
    if isinstance(node, nodes.Name):
        return node.name
    return node.attr if isinstance(node, nodes.Getattr) else ""


def unconverted(key: str, template: str) -> list[str]:
    """Return the variables that a template uses without converting them to their type."""
    found: list[str] = []

    def visit(node: nodes.Node, use: str) -> None:
        """Collect the unconverted variables in a node.

        ``use`` is the filter applied to the node, ``printed``, or ``given`` if the node is the whole value.
        """
        kind = TYPES.get(variable_of(node), "")
        if kind in ("bool", "int"):
            converted = use in (kind, "given", "printed" if kind == "int" else kind)
        else:
            # modules split text at its commas, which is not enough for a list that is written as one
            converted = not kind or use == "quorum.etcd.typed" or (use == "given" and TYPES.get(key) == kind)
        if not converted:
            found.append(variable_of(node))
        children = list(node.iter_child_nodes())
        if isinstance(node, nodes.Filter):
            visit(children.pop(0), use if node.name == "default" else node.name)
        for child in children:
            visit(child, "printed" if isinstance(node, (nodes.Output, nodes.Concat)) else "")

    body = JINJA.parse(template).body
    alone = body[0].nodes if len(body) == 1 and isinstance(body[0], nodes.Output) else []
    if len(alone) == 1:
        visit(alone[0], "" if key in CONDITIONS else "given")
    else:
        for node in body:
            visit(node, "")
    return found


@pytest.mark.filterwarnings("ignore:.*invalid escape sequence")
@pytest.mark.parametrize("path", FILES, ids=lambda path: str(path.relative_to(ROOT)))
def test_templates_convert_variables_before_using_them(path: Path) -> None:
    assert [(name, template) for key, template in read(path) for name in unconverted(key, template)] == []


@pytest.mark.parametrize("path", FILES, ids=lambda path: str(path.relative_to(ROOT)))
def test_no_template_takes_the_length_of_a_string_that_may_be_null(path: Path) -> None:
    measured = re.findall(r"\b((?:etcd|proxy|dnsmasq)_\w+) \| length", path.read_text())
    assert [name for name in measured if name not in TYPES] == []


@pytest.mark.parametrize(
    ("key", "template", "expected"),
    [
        ("when", "dnsmasq_manage_resolv_conf", 1),
        ("when", "dnsmasq_manage_resolv_conf | bool", 0),
        ("when", "hostvars['a'].dnsmasq_manage_resolv_conf | default(false) | bool", 0),
        ("when", "dnsmasq_port != 53", 1),
        ("port", "{{ dnsmasq_port }}", 0),
        ("url", "http://a:{{ dnsmasq_port }}/{{ 'x' ~ dnsmasq_port }}", 0),
        ("sources", "{{ etcd_release_sources }}", 1),
        ("proxy_release_sources", "{{ etcd_release_sources }}", 0),
        ("loop", "{{ etcd_release_sources | unique }}", 1),
        ("loop", "{{ (etcd_release_sources | quorum.etcd.typed('list')) + dnsmasq_upstream }}", 1),
        ("", "{% for one in dnsmasq_upstream %}{{ one }}{% endfor %}", 1),
        ("", "{% if x %}{{ etcd_settings['a'] }}{% endif %}", 1),
    ],
)
def test_the_check_finds_unconverted_variables(key: str, template: str, expected: int) -> None:
    (found,) = templates(template, key) if key else [("", template)]
    assert len(unconverted(*found)) == expected


DOMAIN = {"domain": "example.com", "tls": False, "servers": [{"name": "etcd1", "addresses": ["192.0.2.1"]}]}
RENDERED: dict[tuple[str, str], dict[str, t.Any]] = {
    ("proxy", "systemd.j2"): {
        "proxy_kind": "grpc-proxy",
        "proxy_discovery_srv": "example.com",
        "proxy_insecure_discovery": False,
        "proxy_port": 1023,
        "proxy_settings": {"namespace": "a/"},
    },
    ("dnsmasq", "dnsmasq.conf.j2"): {
        "dnsmasq_etcd_domains": [DOMAIN],
        "dnsmasq_listen_addresses": ["192.0.2.3"],
        "dnsmasq_records": ["txt-record=example.com,hello"],
        "dnsmasq_ttl": 5,
    },
}
KNOWN = {"inventory_hostname": "a", "ansible_host": "192.0.2.1", "ansible_facts": {"os_family": "Debian"}}


def as_text(value: t.Any) -> t.Any:
    return value if isinstance(value, str) else json.dumps(value)


@pytest.mark.parametrize(("role", "template"), RENDERED)
def test_variables_given_as_strings_render_the_same_file(role: str, template: str) -> None:
    given = RENDERED[role, template]
    text = {name: as_text(value) for name, value in given.items()}
    expected = rendered(role, template, **KNOWN, **given)
    assert expected != rendered(role, template, **KNOWN)
    assert rendered(role, template, **KNOWN, **text) == expected


def test_the_booleans_of_a_domain_may_be_strings() -> None:
    text = {**DOMAIN, "tls": "yes", "client_tls": "no"}
    lines = rendered("dnsmasq", "dnsmasq.conf.j2", **KNOWN, dnsmasq_etcd_domains=[text])
    assert "srv-host=_etcd-server-ssl._tcp.example.com,etcd1.example.com,2380" in lines
    assert "srv-host=_etcd-client._tcp.example.com,etcd1.example.com,2379" in lines


@pytest.mark.parametrize(("role", "template"), RENDERED)
def test_null_renders_the_same_file_as_an_empty_list_or_dictionary(role: str, template: str) -> None:
    kinds = {name: TYPES.get(name) for name in RENDERED[role, template]}
    empty = {name: None for name, kind in kinds.items() if kind in ("list", "dict")}
    nothing: dict[str, t.Any] = {name: [] if kinds[name] == "list" else {} for name in empty}
    deployment = {"etcd_deployment": template.split(".", maxsplit=1)[0]} if role == "etcd" else {}
    assert rendered(role, template, **KNOWN, **deployment, **empty) == rendered(
        role, template, **KNOWN, **deployment, **nothing
    )
