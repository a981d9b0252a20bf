# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the fixtures for the tests of all modules."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._module_support import privileges


@pytest.fixture(autouse=True)
def _allow_changes_without_root(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let any user run the modules that need root, because these tests give them fake hosts."""
    monkeypatch.setattr(privileges, "_is_root", lambda: True)
