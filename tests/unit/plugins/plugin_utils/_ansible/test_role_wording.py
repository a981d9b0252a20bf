# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the user of a role is told about variables, and never about the options of a module."""

from __future__ import annotations

import ast
import re
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.argument_specs import list_role_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.role_wording import (
    COMMON_PHRASES,
    PHRASES_BY_MODULE,
    reword_for_role,
)
from ansible_collections.quorum.etcd.tests.tools.environment import ROOT
from ansible_collections.quorum.etcd.tests.unit.plugins.action.observing import Connection, make_plugin

ETCD, PROXY = "quorum.etcd.etcd", "quorum.etcd.proxy"
HOST_CODE = sorted([*ROOT.glob("plugins/module_utils/**/*.py"), *ROOT.glob("plugins/modules/*.py")])
PHRASES = [pair for phrases in (COMMON_PHRASES, *PHRASES_BY_MODULE.values()) for pair in phrases.items()]
# Parts of the remedies that no role can cause, by the reason.
ONLY_FOR_DIRECT_CALLS = {
    "no role calls the modules kv and kv_info": ("Set key", "all_keys", "Set state to absent", "set base64"),
    "no role calls the module user": ("no_password",),
    "the plan selects the member": ("peer_urls", "set id to"),
    "the roles pass config_dir, which has the binaries": ("Set programs to the directory that has it",),
    "the roles do not set these options": ("Remove cluster_id", "set transport"),
}


@pytest.mark.parametrize(
    ("variables", "name"),
    [
        ({}, "dest"),
        ({"ansible_role_name": "my_role"}, "dest"),
        ({"ansible_role_name": ETCD}, "etcd_release_dir"),
        ({"ansible_role_name": PROXY}, "proxy_release_dir"),
        ({"ansible_role_name": PROXY, "ansible_parent_role_names": [ETCD]}, "etcd_release_dir"),
    ],
)
def test_a_remedy_names_what_the_caller_can_set(variables: dict[str, t.Any], name: str) -> None:
    failure = {"failed": True, "msg": "Denied. Choose another dest.", "remedy": "Choose another dest."}
    plugin = make_plugin({}, variables, Connection())
    with mock.patch.object(plugin, "_execute_module", return_value={**failure, "exception": failure["msg"]}):
        result = plugin.call("release", {"version": "3.6.18"}, variables)
    assert (result["msg"], result["remedy"]) == (f"Denied. Choose another {name}.", f"Choose another {name}.")
    assert ("dest" in str(result)) == (name == "dest")


@pytest.mark.parametrize("text", ["/etc/ssl/client_key", "client_key.pem", "ca_path/ca.crt", "etcd_connect_ca_path"])
def test_paths_and_variables_stay_unchanged(text: str) -> None:
    assert reword_for_role("member", {"msg": text}, [ETCD]) == {"msg": text}


def test_all_named_variables_exist() -> None:
    names = {name for _phrase, text in PHRASES for name in re.findall(r"\b(?:etcd|dnsmasq)_\w+", text)}
    names |= {name.replace("etcd_", "proxy_") for name in names if name.startswith("etcd_release_")}
    assert [name for name in names if name not in list_role_variables(name.partition("_")[0])] == []


@pytest.mark.long
def test_the_modules_still_write_each_phrase() -> None:
    nodes = (node for path in HOST_CODE for node in ast.walk(ast.parse(path.read_text())))
    written = "\n".join(str(node.value) for node in nodes if isinstance(node, ast.Constant))
    assert [phrase for phrase, _text in PHRASES if phrase not in written] == []


def find_texts_of_remedies(source: str) -> t.Iterator[str]:
    """Yield the strings in the arguments, variables and functions that are named after remedies."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.keyword):
            name, parts = node.arg or "", [node.value]
        elif isinstance(node, ast.Assign):
            name, parts = getattr(node.targets[0], "id", ""), [node.value]
        elif isinstance(node, ast.FunctionDef):
            name, parts = (
                node.name,
                [part.value for part in ast.walk(node) if isinstance(part, ast.Return) and part.value],
            )
        else:
            continue
        if "remed" in name.lower():
            constants = (child.value for part in parts for child in ast.walk(part) if isinstance(child, ast.Constant))
            yield from (text for text in constants if isinstance(text, str) and " " in text)


@pytest.mark.long
def test_each_remedy_that_names_an_option_is_reworded() -> None:
    options = {name for path in HOST_CODE for name in re.findall(r'"(\w+)": \{\s*"type":', path.read_text())}
    # Other options, such as "user", are also ordinary words.
    unmistakable = {"dest", "become(?=:)", *(name for name in options if "_" in name)}
    names_option = re.compile(
        rf"\b({'|'.join(unmistakable)}|([Ss]et|[Cc]orrect|[Rr]aise) ({'|'.join(options)}))\b(?!-)"
    )
    exempt = [part for parts in ONLY_FOR_DIRECT_CALLS.values() for part in parts]
    remedies = {text for path in HOST_CODE for text in find_texts_of_remedies(path.read_text())}
    assert any(names_option.search(remedy) for remedy in remedies)

    def keeps_option(remedy: str) -> bool:
        results = (reword_for_role(module, {"remedy": remedy}, [ETCD]) for module in PHRASES_BY_MODULE)
        return all(names_option.search(result["remedy"]) for result in results)

    assert [remedy for remedy in remedies if keeps_option(remedy) and not any(part in remedy for part in exempt)] == []
