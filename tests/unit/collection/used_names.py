# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow the names that a file's code uses through the collection, to the libraries that the code can call.

A method counts as used if the code names its class, even in an annotation, and uses an attribute with the method's
name. Special methods always count. Functions that the code receives as arguments are not followed.
"""

from __future__ import annotations

import ast
import collections
import dataclasses
import functools
import importlib.util
import typing as t
from pathlib import Path

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"

_BUILTINS = {name: f"builtins.{name}" for name in ("input", "open", "print")}


@dataclasses.dataclass
class Definition:
    """The full names and the attributes that a function, a constant or a class uses, and the methods of a class."""

    names: set[str] = dataclasses.field(default_factory=set)
    attributes: set[str] = dataclasses.field(default_factory=set)
    methods: list[str] = dataclasses.field(default_factory=list)


def find_library_uses(path: Path, source: str, skipped: t.Container[str] = ()) -> dict[str, tuple[str, ...]]:
    """Return each name outside the collection that a file's code can reach, with the definitions that lead there.

    :param skipped: the full names of definitions that are not followed.
    """
    own = _read_definitions(path, source)
    waiting: collections.deque[tuple[str, tuple[str, ...]]] = collections.deque((name, ()) for name in own)
    routes: dict[str, tuple[str, ...]] = {}
    attributes: set[str] = set()
    unused_methods = collections.defaultdict(list)
    while waiting:
        name, route = waiting.popleft()
        if name in routes or name in skipped:
            continue
        routes[name] = route
        definition = own.get(name) or _find_definition(name)
        route = (*route, name)
        waiting += ((used, route) for used in sorted(definition.names))
        attributes |= definition.attributes
        for method in definition.methods:
            unused_methods[method].append((f"{name}.{method}", route))
        for method in sorted({*definition.attributes, *definition.methods}):
            if method in attributes or method.startswith("__"):
                waiting += unused_methods.pop(method, ())
    return {name: route for name, route in routes.items() if not name.startswith("plugins.")}


@functools.cache
def _find_definition(name: str) -> Definition:
    """Return the definition of a full name. A name such as ``TABLE.get`` uses ``TABLE``."""
    parts = name.split(".")
    for length in range(2, len(parts)) if parts[0] == "plugins" else ():
        path = PLUGINS.joinpath(*parts[1:length]).with_suffix(".py")
        if path.exists():
            return _read_definitions(path, path.read_text()).get(name) or Definition({name.rpartition(".")[0]})
    return Definition()


@functools.cache
def _read_definitions(path: Path, source: str) -> dict[str, Definition]:
    """Return the definitions of a file by their full names."""
    module = ".".join(path.relative_to(PLUGINS.parent).with_suffix("").parts)
    bodies = _split_into_definitions(ast.parse(source))
    nodes = {name: [node for part in body for node in ast.walk(part)] for name, body in bodies.items()}
    scope = {**_BUILTINS, **{name: f"{module}.{name}" for name in bodies}}
    scope.update(_list_imports(module, (node for own in nodes.values() for node in own)))
    definitions = {f"{module}.{name}": _collect_uses(own, scope) for name, own in nodes.items()}
    for owner, _dot, method in (name.partition(".") for name in bodies if "." in name):
        definitions[f"{module}.{owner}"].methods.append(method)
    return definitions


def _split_into_definitions(tree: ast.Module) -> dict[str, list[ast.AST]]:
    """Return the code of each function, constant, class and method. Other statements belong to ``<module>``."""
    bodies: dict[str, list[ast.AST]] = collections.defaultdict(list)
    for node in tree.body:
        if isinstance(node, ast.ClassDef):
            bodies[node.name] += [*node.bases, *node.decorator_list]
            for part in node.body:
                bodies[f"{node.name}.{part.name}" if isinstance(part, ast.FunctionDef) else node.name].append(part)
        elif isinstance(node, ast.FunctionDef):
            bodies[node.name].append(node)
        else:
            names = [part for part in ast.walk(node) if isinstance(part, ast.Name)]
            for name in [name.id for name in names if isinstance(name.ctx, ast.Store)] or ["<module>"]:
                bodies[name].append(node)
    return bodies


def _list_imports(module: str, nodes: t.Iterable[ast.AST]) -> t.Iterator[tuple[str, str]]:
    """Yield each imported name with its full name."""
    for node in nodes:
        if isinstance(node, ast.Import):
            for alias in node.names:
                package = alias.name.partition(".")[0]
                yield (alias.asname, alias.name) if alias.asname else (package, package)
        elif isinstance(node, ast.ImportFrom):
            origin = importlib.util.resolve_name("." * node.level + (node.module or ""), module.rpartition(".")[0])
            yield from ((alias.asname or alias.name, f"{origin}.{alias.name}") for alias in node.names)


def _collect_uses(nodes: t.Iterable[ast.AST], scope: t.Mapping[str, str]) -> Definition:
    """Return what the nodes use. Each node must precede its children, as in ``ast.walk``."""
    definition = Definition()
    suffixes: dict[ast.AST, str] = {}
    for node in nodes:
        if isinstance(node, ast.Attribute):
            definition.attributes.add(node.attr)
            suffixes[node.value] = f".{node.attr}{suffixes.get(node, '')}"
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load) and node.id in scope:
            definition.names.add(scope[node.id] + suffixes.get(node, ""))
    return definition
