# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes this tree importable as a collection, and makes the Hypothesis tests repeatable.

By default, each run tries the same examples. ``HYPOTHESIS_PROFILE=quick`` tries a fifth of them, and ``search`` tries
more examples, which differ in each run. ansible-test passes on no environment variables, and always uses ``quick``.
"""

from __future__ import annotations

import contextlib
import gc
import os
import sys
import typing as t
from pathlib import Path

import pytest
import yaml
from hypothesis import HealthCheck, configuration, settings

_CACHE = Path(__file__).resolve().parents[2] / ".cache"

# ansible-test brings its own importer, and a copy of the tree that has no .cache.
_IS_CHECKOUT = (_CACHE / "ansible_collections").is_dir()

if _IS_CHECKOUT:
    sys.path.insert(0, str(_CACHE))
    from ansible.plugins.loader import init_plugin_loader
    from ansible.utils.collection_loader._collection_config import AnsibleCollectionConfig

    if AnsibleCollectionConfig.collection_finder is None:
        init_plugin_loader([str(_CACHE)])  # templates of roles use filters of the collection
    configuration.set_hypothesis_home_dir(_CACHE / "hypothesis")

    from ansible_collections.quorum.etcd.tests.lab.startup.fast_controller import cache_collection_bytecode

    cache_collection_bytecode()

# The tests create many objects and few reference cycles. Python's default is 700 allocations.
gc.set_threshold(100_000)

yaml.SafeLoader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)  # type: ignore[misc]


def _compile_templates_once() -> None:
    """Cache compiled Jinja templates, because hundreds of tests spend most of their time compiling them."""
    import jinja2

    compile_anew = jinja2.Environment.compile
    compiled: dict[t.Any, t.Any] = {}

    def compile_once(self: jinja2.Environment, source: t.Any, *arguments: t.Any) -> t.Any:
        if not isinstance(source, str):
            return compile_anew(self, source, *arguments)
        key = (type(self), self.lexer, str(source), arguments)
        if key not in compiled:
            compiled[key] = compile_anew(self, source, *arguments)
        return compiled[key]

    jinja2.Environment.compile = compile_once  # type: ignore[assignment]


with contextlib.suppress(ImportError):  # the tests of host-side code may run without Jinja
    _compile_templates_once()

# No profile limits time, because a busy machine must not fail a test.
settings.register_profile("untimed", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.register_profile("repeatable", settings.get_profile("untimed"), derandomize=True)
settings.register_profile("quick", settings.get_profile("repeatable"), max_examples=20)
settings.register_profile(
    "search", settings.get_profile("untimed"), derandomize=False, max_examples=1000, database=None
)
settings.load_profile(os.environ.get("HYPOTHESIS_PROFILE", "repeatable" if _IS_CHECKOUT else "quick"))


def pytest_configure(config: pytest.Config) -> None:
    """Run all tests in one process, and register the markers.

    ansible-test would fork for each test, which takes twice as long. It also uses its own pytest configuration, so the
    markers have to be registered here.
    """
    config.pluginmanager.unregister(name="ansible_forked")
    config.addinivalue_line("markers", "long: takes seconds, so that make quick leaves it out")
