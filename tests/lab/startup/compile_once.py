# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make the sanity test "import" compile each source once.

That test imports each plugin with all its dependencies, and unloads them afterwards. It still executes them each time.
"""

# Without "from __future__ import annotations", which the compiled code would inherit.
import builtins
import dataclasses
import functools
import gc
import typing as t

_compile: t.Callable[..., t.Any] = compile
_compile_with_cache = functools.lru_cache(maxsize=None)(_compile)


def _compile_collection_once(*arguments: t.Any, **options: t.Any) -> t.Any:
    is_from_collection_loader = isinstance(options.get("source"), (bytes, str))
    return (_compile_with_cache if is_from_collection_loader else _compile)(*arguments, **options)


def _define_dataclass_methods(source: str, *namespaces: t.Any) -> None:
    exec(_compile_with_cache(source, "<string>", "exec"), *namespaces)


builtins.compile = _compile_collection_once
vars(dataclasses)["exec"] = _define_dataclass_methods
gc.set_threshold(100_000)
