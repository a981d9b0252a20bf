# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that messages, task names, descriptions and pages use the terms in docs/reference/glossary.md."""

from __future__ import annotations

import ast
import re
import typing as t
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
DOCUMENTATION = ("DOCUMENTATION", "EXAMPLES", "RETURN")

# expression: the term of the glossary that replaces it
FORMER = {
    r"settl(e|es|ed|ing)": "sync files",
    r"foreign": "unmanaged",
    r"(is|are|be|been) taken over": "adopt",
    r"puts? back": "rollback",
    r"hand(s|ed)? over": "leadership transfer",
}
RULES = {re.compile(rf"\b{former}\b", re.IGNORECASE): instead for former, instead in FORMER.items()}


def messages(source: str) -> t.Iterator[str]:
    """Yield the text in a program's strings, without docstrings and single words, which are names."""
    tree = ast.parse(source)
    skipped = {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") in DOCUMENTATION:
            skipped.add(id(node.value))
            yield from descriptions(yaml.safe_load(ast.literal_eval(node.value)))
        elif isinstance(node, ast.JoinedStr):
            skipped |= {id(part) for part in node.values}
            yield "".join(str(part.value) if isinstance(part, ast.Constant) else "{}" for part in node.values)
        elif isinstance(node, ast.Constant) and " " in str(node.value) and id(node) not in skipped:
            yield str(node.value)


def descriptions(loaded: t.Any) -> t.Iterator[str]:
    """Yield the task names, messages and descriptions at any depth, without code markup."""
    if isinstance(loaded, list):
        for item in loaded:
            yield from descriptions(item)
    elif isinstance(loaded, dict):
        for key, value in loaded.items():
            if key in ("name", "description", "short_description", "msg", "prompt") and isinstance(value, (str, list)):
                texts = [value] if isinstance(value, str) else value
                yield from (re.sub(r"\b[CV]\([^)]*\)", "", text) for text in texts if isinstance(text, str))
            else:
                yield from descriptions(value)


def prose(page: str) -> t.Iterator[str]:
    """Yield the paragraphs of a page, without code."""
    for paragraph in re.sub(r"(?ms)^```.*?^```|`[^`\n]*`", "", page).split("\n\n"):
        yield " ".join(paragraph.split())


READERS: dict[str, t.Callable[[str], t.Iterator[str]]] = {
    ".md": prose,
    ".py": messages,
    ".yml": lambda text: descriptions(yaml.safe_load(text)),
}
READ = sorted(
    path
    for pattern in (
        "*.md",
        "docs/**/*.md",
        "roles/*/README.md",
        "roles/**/*.yml",
        "playbooks/*.yml",
        "examples/**/*.yml",
        "molecule/**/*.yml",
        "plugins/action/*.py",
        "plugins/filter/*.py",
        "plugins/plugin_utils/**/*.py",
        "plugins/modules/*.py",
        "plugins/module_utils/**/*.py",
    )
    for path in ROOT.glob(pattern)
)


def test_the_glossary_has_the_terms_that_replace_others() -> None:
    glossary = (ROOT / "docs" / "reference" / "glossary.md").read_text()
    assert [term for term in FORMER.values() if term not in glossary] == []


def former_words(text: str) -> t.Iterator[str]:
    """Yield a message for each outdated word in a text, with its context and its replacement."""
    for rule, instead in RULES.items():
        for found in rule.finditer(text):
            excerpt = text[max(found.start() - 60, 0) : found.end() + 60]
            yield f"{found[0]!r} in …{excerpt}…: {instead}"


def test_users_read_the_terms_of_the_glossary() -> None:
    texts = ((path, text) for path in READ for text in READERS[path.suffix](path.read_text()))
    found = [f"{path.relative_to(ROOT)}: {problem}" for path, text in texts for problem in former_words(text)]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("suffix", "text"),
    [
        (".py", 'def f(x):\n    "Nobody settles this."\n    raise ValueError(f"{x} is foreign.")'),
        (".py", 'DOCUMENTATION = "options: {a: {description: [A server that is taken over.]}}"'),
        (".yml", "- name: Hand over to another member\n  command: settle"),
        (".md", "Code is left out: `settle`.\n\nWhat was there is put\nback."),
    ],
)
def test_former_words_are_found(suffix: str, text: str) -> None:
    assert len([problem for one in READERS[suffix](text) for problem in former_words(one)]) == 1
