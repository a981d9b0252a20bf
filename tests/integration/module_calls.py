# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls a module of the collection against a real cluster."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess

Answer = dict[str, t.Any]


def run(module: str, *endpoints: str, **options: t.Any) -> Answer:
    """Run a module, check that it printed no warning, and return its result."""
    process = ModuleProcess(module, {"endpoints": list(endpoints), **options})
    answer = process.result
    assert "Warning" not in process.errors, process.errors
    return answer
