# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the small faults that can be put into the functions of a source file, and compile a function with a fault.

A fault changes a comparison, drops an operand of ``and`` or ``or``, drops a ``not``, or removes a ``raise`` or a call.
"""

from __future__ import annotations

import ast
import copy
import dataclasses
import types
import typing as t

# An order comparison gets another boundary, and every other comparison is negated.
_FAULTY_COMPARISONS: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.Is: ast.IsNot,
    ast.IsNot: ast.Is,
    ast.In: ast.NotIn,
    ast.NotIn: ast.In,
}


@dataclasses.dataclass(frozen=True)
class Fault:
    """A replacement for one expression or statement."""

    path: str
    function_name: str
    function_line: int
    """The line of the function's first decorator or ``def``, as in ``co_firstlineno``."""
    lines: range
    position: tuple[int, int]
    """The number of the node in its function, and the number of the replacement among those for that node."""
    original: str
    replacement: str

    @property
    def key(self) -> str:
        """Return an identifier that stays the same when other functions of the file change."""
        return f"{self.path} {self.function_name} {self.position} {self.replacement}"


def find_faults(path: str, source: str) -> list[Fault]:
    """Return all faults in the bodies of functions. Code that runs on import gets no faults."""
    return [
        Fault(
            path=path,
            function_name=function.name,
            function_line=_first_line(function),
            lines=range(node.lineno, (node.end_lineno or node.lineno) + 1),
            position=(node_number, replacement_number),
            original=ast.unparse(node),
            replacement=ast.unparse(replacement),
        )
        for function in _outermost_functions(ast.parse(source))
        for node_number, node in enumerate(_body_nodes(function))
        for replacement_number, replacement in enumerate(_replacements(node))
    ]


def compile_with_fault(fault: Fault, source: str, filename: str) -> types.CodeType:
    """Return the code of the function that contains a fault."""
    tree = ast.parse(source)
    function = next(found for found in _outermost_functions(tree) if _first_line(found) == fault.function_line)
    node_number, replacement_number = fault.position
    node = _body_nodes(function)[node_number]
    _Replacer(node, _replacements(node)[replacement_number]).visit(function)
    module_code = compile(ast.fix_missing_locations(tree), filename, "exec", dont_inherit=True)
    wanted = (fault.function_name, fault.function_line)
    return next(code for code in _nested_code(module_code) if (code.co_name, code.co_firstlineno) == wanted)


def _outermost_functions(parent: ast.AST) -> t.Iterator[ast.FunctionDef]:
    for child in ast.iter_child_nodes(parent):
        if isinstance(child, ast.FunctionDef):
            yield child
        else:
            yield from _outermost_functions(child)


def _first_line(function: ast.FunctionDef) -> int:
    return min([function.lineno, *(decorator.lineno for decorator in function.decorator_list)])


def _body_nodes(function: ast.FunctionDef) -> list[ast.expr | ast.stmt]:
    nodes = (node for statement in function.body for node in ast.walk(statement))
    return [node for node in nodes if isinstance(node, (ast.expr, ast.stmt))]


def _replacements(node: ast.AST) -> t.Sequence[ast.AST]:
    if isinstance(node, ast.Compare):
        return [_with_faulty_comparison(node, index) for index in range(len(node.ops))]
    if isinstance(node, ast.BoolOp):
        return [_without_operand(node, index) for index in range(len(node.values))]
    if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        return [node.operand]
    if isinstance(node, ast.Raise) or (isinstance(node, ast.Expr) and isinstance(node.value, ast.Call)):
        return [ast.Pass()]
    return []


def _with_faulty_comparison(node: ast.Compare, index: int) -> ast.expr:
    changed = copy.copy(node)
    changed.ops = [*node.ops[:index], _FAULTY_COMPARISONS[type(node.ops[index])](), *node.ops[index + 1 :]]
    return changed


def _without_operand(node: ast.BoolOp, index: int) -> ast.expr:
    operands = [*node.values[:index], *node.values[index + 1 :]]
    return ast.BoolOp(node.op, operands) if len(operands) > 1 else operands[0]


def _nested_code(code: types.CodeType) -> t.Iterator[types.CodeType]:
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield constant
            yield from _nested_code(constant)


class _Replacer(ast.NodeTransformer):
    def __init__(self, old: ast.AST, new: ast.AST) -> None:
        self._old = old
        self._new = new

    def visit(self, node: ast.AST) -> ast.AST:
        return ast.copy_location(self._new, node) if node is self._old else self.generic_visit(node)
