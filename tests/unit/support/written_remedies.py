# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the remedies in the source code of the plugins."""

from __future__ import annotations

import ast
import collections
import importlib
import re
import typing as t
from pathlib import Path

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"
_ANY = "\0"


class Remedy(t.NamedTuple):
    """A remedy as written in the code, with ``_ANY`` for the parts that are only known at run time."""

    file: str
    text: str


class _Texts:
    """A static evaluator for the strings that the expressions in a file can produce."""

    def __init__(self, tree: ast.Module, names: t.Mapping[str, t.Any]) -> None:
        self._names = names
        self.functions = {node.name: node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)}
        self._assigned: dict[str, list[ast.expr]] = collections.defaultdict(list)
        for node in ast.walk(tree):
            if isinstance(node, (ast.Assign, ast.AnnAssign)) and node.value is not None:
                for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
                    self._assigned[getattr(target, "id", "")].append(node.value)

    def of(self, node: ast.expr) -> set[str]:
        if isinstance(node, ast.Constant):
            return {str(node.value)}
        if isinstance(node, ast.IfExp):
            return self.of(node.body) | self.of(node.orelse)
        if isinstance(node, ast.JoinedStr):
            return self._joined([part.value if isinstance(part, ast.FormattedValue) else part for part in node.values])
        if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
            return self._joined([node.left, node.right])
        if isinstance(node, ast.Name) and isinstance(self._names.get(node.id), str):
            return {self._names[node.id]}
        if isinstance(node, ast.Subscript):
            table = self._names.get(getattr(node.value, "id", ""))
            rows = table.values() if isinstance(table, dict) else [_ANY]
            return {str(row[-1] if isinstance(row, tuple) else row) for row in rows}  # a remedy comes last
        if isinstance(node, ast.Call):
            return self._returned(node.func, node.args)
        return {_ANY}

    def _returned(self, function: ast.expr, arguments: t.Sequence[ast.expr]) -> set[str]:
        """Return the strings that a call can produce: a local function's results, or a dictionary's values."""
        if isinstance(function, ast.Attribute) and function.attr == "get":
            table = self._names.get(getattr(function.value, "id", ""))
            return {*table.values(), *self.of(arguments[-1])} if isinstance(table, dict) else {_ANY}
        return {text for value in self.given_by(function) for text in self.of(value)} or {_ANY}

    def given_by(self, function: ast.expr) -> list[ast.expr]:
        """Return the expressions that a function in the same file returns or yields."""
        bodies = [self.functions[name] for name in self._called(function) if name in self.functions]
        nodes = [node for body in bodies for node in ast.walk(body)]
        return [node.value for node in nodes if isinstance(node, (ast.Return, ast.Yield)) and node.value]

    def _called(self, function: ast.expr) -> set[str]:
        """Return the names of the functions that a call can reach, directly or through a dictionary of functions."""
        if isinstance(function, ast.Subscript):
            return self._functions_in(function.value)
        if isinstance(function, ast.Call) and isinstance(function.func, ast.Attribute):
            return self._functions_in(function.func.value) | self._called(function.args[-1])
        return {getattr(function, "attr", getattr(function, "id", ""))}

    def _functions_in(self, table: ast.expr) -> set[str]:
        values = self._names.get(getattr(table, "id", ""), {}).values()
        return {getattr(value, "__name__", "") for value in values}

    def rows(self, node: ast.expr, seen: frozenset[str] = frozenset()) -> list[ast.Tuple]:
        """Return the tuples that an expression can evaluate to or contain."""
        if isinstance(node, (ast.Tuple, ast.List)):
            listed = [
                row for element in node.elts for row in self.rows(element, seen) if isinstance(element, ast.Tuple)
            ]
            return listed or ([node] if isinstance(node, ast.Tuple) else [])
        parts: list[ast.expr] = []
        if isinstance(node, ast.IfExp):
            parts = [node.body, node.orelse]
        elif isinstance(node, ast.BoolOp):
            parts = node.values
        elif isinstance(node, ast.Call):
            parts = self.given_by(node.func)
        elif isinstance(node, ast.Name) and node.id not in seen:
            parts, seen = self._assigned[node.id], seen | {node.id}
        return [row for part in parts for row in self.rows(part, seen)]

    def column(self, node: ast.expr, place: int) -> list[ast.expr]:
        """Return the element at index ``place`` of each tuple in ``rows(node)``."""
        return [row.elts[place] for row in self.rows(node) if place < len(row.elts)]

    def _joined(self, parts: t.Sequence[ast.expr]) -> set[str]:
        texts = {""}
        for part in parts:
            texts = {before + text for before in texts for text in self.of(part)}
        return texts


def _places(names: t.Mapping[str, t.Any], functions: t.Mapping[str, ast.FunctionDef]) -> dict[str, int]:
    """Return the position of the parameter ``remedy`` for each class or function that a file defines or imports."""
    fields = {name: [argument.arg for argument in body.args.args] for name, body in functions.items()}
    fields.update((name, list(getattr(value, "__annotations__", ()))) for name, value in names.items())
    return {name: parameters.index("remedy") for name, parameters in fields.items() if "remedy" in parameters}


def _remedies_of(node: ast.AST, places: t.Mapping[str, int], texts: _Texts) -> list[ast.expr]:
    """Return the expressions that a call, an assignment or a loop uses as a remedy."""
    if isinstance(node, ast.Call):
        named = [one.value for one in node.keywords if one.arg == "remedy"]
        place = places.get(getattr(node.func, "id", ""))
        if place is None:
            return named
        several = next((number for number, one in enumerate(node.args) if isinstance(one, ast.Starred)), place)
        if several < place:
            return texts.column(t.cast("ast.Starred", node.args[several]).value, place - several)
        return [*named, *node.args[place : place + 1]]
    if isinstance(node, (ast.Assign, ast.For)):
        target, value = (node.targets[0], node.value) if isinstance(node, ast.Assign) else (node.target, node.iter)
        names = [getattr(name, "id", "") for name in (target.elts if isinstance(target, ast.Tuple) else [target])]
        if "remedy" in names:
            return texts.column(value, names.index("remedy")) if len(names) > 1 else [value]
    return []


def _read_globals(file: str) -> dict[str, t.Any]:
    """Import a file below ``plugins``, and return its global variables."""
    name = file[: -len(".py")].replace("/", ".")
    return vars(importlib.import_module(f"ansible_collections.quorum.etcd.plugins.{name}"))


def written_in(file: str) -> tuple[Remedy, ...]:
    """Return the remedies in a file below ``plugins``. A remedy that is passed on counts only where it is created."""
    source = (PLUGINS / file).read_text()
    if not re.search("remedy|ValidationError", source):
        return ()
    return tuple(Remedy(file, text) for text in texts_in(source, _read_globals(file)))


def find_unfollowed(followed: t.Collection[tuple[str, str]], written: t.Iterable[Remedy]) -> list[str]:
    """Return the remedies that are written in more places than there are cases that follow them.

    :param followed: the printed remedy and the name of each case.
    """
    files = collections.defaultdict(list)
    for remedy in written:
        files[remedy.text].append(remedy.file)
    cases = collections.defaultdict(set)
    for printed, case in followed:
        for text in _identify(printed, files):
            cases[text].add(case)
    return [
        f"{text.replace(_ANY, '…')} ({len(cases[text])} followed, written in {', '.join(places)})"
        for text, places in files.items()
        if len(cases[text]) < len(places)
    ]


def _identify(printed: str, texts: t.Iterable[str]) -> list[str]:
    """Return the written remedies that a printed remedy consists of, without those that are only a part of another."""
    found = [text for text in texts if _contains(printed, text)]
    return [text for text in found if not any(_contains(other, text) for other in found if other != text)]


def _contains(whole: str, text: str) -> bool:
    """Return whether ``whole`` contains a written remedy. A refusal may add further alternatives."""
    position = 0
    for part in text.split(_ANY):
        position = whole.find(part, position)
        if position < 0:
            return False
        position += len(part)
    return True


def texts_in(source: str, names: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield the remedies in the source of a module whose global variables are ``names``."""
    tree = ast.parse(source)
    texts = _Texts(tree, names)
    places = _places(names, texts.functions)
    for node in ast.walk(tree):
        for value in _remedies_of(node, places, texts):
            yield from (text for text in texts.of(value) if text.strip(_ANY + " \n"))
