# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cache the bytecode of Ansible modules on test hosts, where compiling takes half of a module's CPU time.

Ansible sends a module as an archive, and Python compiles each file that it imports from an archive twice in every
process. It also compiles the generated methods of each dataclass.

Python runs this file at each start, so the file imports little. Containers share one cache directory, see
``bytecode_cache_options`` in ``hosts``. Hosts with a local connection load this file as ``startup/sitecustomize.py``.
"""

from __future__ import annotations

import gc
import marshal
import os
import sys
import types
import zipimport
from collections.abc import Callable

_CACHE_DIRECTORY = os.environ.get("QUORUM_ETCD_BYTECODE_CACHE", "/var/cache/compiled")
_compile_source = zipimport._compile_source  # type: ignore[attr-defined]
_code_by_path: dict[str, types.CodeType] = {}


def cache_dataclass_methods() -> None:
    import dataclasses

    vars(dataclasses)["exec"] = _define_dataclass_methods


def _compile_archived_file(path: str, source: bytes, *arguments: object) -> types.CodeType:
    if not _code_by_path:
        cache_dataclass_methods()
    if path not in _code_by_path:
        _code_by_path[path] = _load_or_compile(source, lambda: _compile_source(path, source, *arguments))
    return _code_by_path[path]


def _define_dataclass_methods(source: str, *namespaces: dict[str, object]) -> None:
    exec(_load_or_compile(source.encode(), lambda: compile(source, "<string>", "exec", dont_inherit=True)), *namespaces)


def _load_or_compile(source: bytes, compile_source: Callable[[], types.CodeType]) -> types.CodeType:
    import hashlib

    cache_file = os.path.join(_CACHE_DIRECTORY, f"{hashlib.sha256(source).hexdigest()}.{sys.implementation.cache_tag}")
    try:
        with open(cache_file, "rb") as file:
            cached: types.CodeType = marshal.loads(file.read())
            return cached
    except (OSError, EOFError, ValueError):
        code = compile_source()
    temporary_file = f"{cache_file}.{os.urandom(8).hex()}"
    try:
        with open(temporary_file, "wb") as file:
            file.write(marshal.dumps(code))
        os.replace(temporary_file, cache_file)
    except OSError:
        pass  # an unprivileged user cannot write to the cache
    return code


zipimport._compile_source = _compile_archived_file  # type: ignore[attr-defined]

# Imports create many objects and little garbage.
gc.set_threshold(100_000)
