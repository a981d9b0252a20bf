# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that all texts which a run can print give a consent with ``-e``, and never a password.

Users "set" a variable in the inventory, where a consent would apply to every later run. Other users of the controller
can read a command line in the process list.
"""

from __future__ import annotations

import ast
import re
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.argument_specs import list_role_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.field_marks import Consent
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.spec_fields import fields_with
from ansible_collections.quorum.etcd.tests.tools.environment import ROOT

_LASTING_CONSENTS = {"etcd_replace_lost", "etcd_remove_missing_members"}
_HARMS = (Consent.PERMISSION, Consent.DESTROY, Consent.RESTORE_KEYS, Consent.READ_REPOSITORY, Consent.ROTATE_CA)
_CONSENTS = {
    *(f"etcd_{field}" for field in fields_with(*_HARMS)),
    *(name for name in list_role_variables("etcd") if name.startswith(("etcd_allow_", "etcd_skip_"))),
    "etcd_remove_members",
    "etcd_replace_members",
    "etcd_start_empty",
    "etcd_old_machines_gone",
    "etcd_stop",
} - _LASTING_CONSENTS
_CONSENT = rf"\b(?:{'|'.join(sorted(_CONSENTS))})\b"
_CLAUSE = r"(?:(?![.:;] )[^\n])*?"
_CONSENT_WITHOUT_OPTION = re.compile(
    rf"(?<!-e ){_CONSENT}(?:=|: true| to true)"
    rf"|\b(?:set|use|add|pass|enable|with) {_CONSENT}"
    rf"|(?:^|[.,:;] |\b(?:and|or|then) )(?:add|name|list|put) {_CLAUSE}\b(?:in|into|to) {_CONSENT}",
    re.IGNORECASE,
)
_PASSWORD_IN_OPTION = re.compile(r"(?:-e|--extra-vars)[ =]['\"{]*\w*(?:password|secret|etcd_users|_restic)\b")
_DOCUMENTATION = {"DOCUMENTATION", "EXAMPLES", "RETURN"}


def find_faults(text: str) -> list[str]:
    return [found[0] for pattern in (_CONSENT_WITHOUT_OPTION, _PASSWORD_IN_OPTION) for found in pattern.finditer(text)]


def list_python_texts(node: ast.AST) -> t.Iterator[str]:
    """Yield the strings of the code without its documentation. A placeholder stands for each formatted value."""
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
        return
    if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") in _DOCUMENTATION:
        return
    if isinstance(node, ast.JoinedStr):
        yield "".join(str(part.value) if isinstance(part, ast.Constant) else "{}" for part in node.values)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    for child in ast.iter_child_nodes(node):
        if not (isinstance(node, ast.JoinedStr) and isinstance(child, ast.Constant)):
            yield from list_python_texts(child)


def list_yaml_texts(value: object) -> t.Iterator[str]:
    """Yield the strings of a catalog or a task file, without the sections for the manual."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        yield from list_yaml_texts([item for key, item in value.items() if key != "page"])
    elif isinstance(value, list):
        for item in value:
            yield from list_yaml_texts(item)


def list_texts() -> t.Iterator[tuple[str, str]]:
    """Yield each text that a run can print, with the name of its file."""
    for path in ROOT.glob("plugins/**/*.py"):
        source = path.read_text()
        if "etcd_" in source:
            yield from ((path.name, text) for text in list_python_texts(ast.parse(source)))
    for pattern in ("plugins/plugin_utils/**/*.yml", "roles/*/tasks/**/*.yml", "playbooks/**/*.yml"):
        for path in ROOT.glob(pattern):
            yield from ((path.name, text) for text in list_yaml_texts(yaml.safe_load(path.read_text())))


@pytest.mark.parametrize(
    ("text", "is_faulty"),
    [
        ("Set etcd_allow_downtime to true.", True),
        ("Repair it, or {} etcd_allow_downtime=true.", True),
        ("If it is gone, name the member in etcd_remove_members.", True),
        ("Remove it with etcd_remove_members.", True),
        ("Add -e etcd_auth_password=PASSWORD.", True),
        ("Add -e '{etcd_auth_new_password: NEW}'.", True),
        ("To restart it, add -e etcd_allow_downtime=true.", False),
        ("Remove the name from etcd_remove_members.", False),
        ("Set etcd_replace_lost to true.", False),
        ("Put etcd_auth_password into a file, and add -e @FILE.", False),
    ],
)
def test_the_check_tells_faulty_advice_from_correct_advice(text: str, *, is_faulty: bool) -> None:
    assert bool(find_faults(text)) == is_faulty


def test_consents_but_no_passwords_are_given_with_extra_variables() -> None:
    texts = list(list_texts())
    assert {"refusals.yml", "findings.yml", "errors.yml", "gate.py", "confirm.yml"} <= {name for name, _text in texts}
    faults = [f"{name}: {fault}" for name, text in texts if "etcd_" in text for fault in find_faults(text)]
    assert not faults, "\n".join(faults)
