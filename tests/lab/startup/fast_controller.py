# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Save CPU time in test processes that load Ansible and the collection."""

from __future__ import annotations

import gc
import importlib.machinery
import typing as t

# By default, Python looks for garbage after 700 allocations, and thereby copies the memory of each forked worker.
_ALLOCATIONS_BETWEEN_COLLECTIONS = 100_000


def collect_garbage_rarely() -> None:
    gc.set_threshold(_ALLOCATIONS_BETWEEN_COLLECTIONS)


def cache_collection_bytecode() -> None:
    """Make Ansible's collection loader use ``__pycache__``, instead of compiling every file in every process."""
    from ansible.utils.collection_loader import _collection_finder

    loader_class: t.Any = _collection_finder._AnsibleCollectionPkgLoaderBase
    compile_source = loader_class.get_code

    def get_code(loader: t.Any, name: str) -> t.Any:
        path = loader._source_code_path
        if not path:  # a package without __init__.py
            return compile_source(loader, name)
        return importlib.machinery.SourceFileLoader(name, path).get_code(name)

    loader_class.get_code = get_code
