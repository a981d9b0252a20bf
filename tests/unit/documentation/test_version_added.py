# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the module documentation states which version added each option and return value."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.tools.released import INTERFACE_FILE, documentation_of

MODULES = Path(__file__).resolve().parents[3] / "plugins" / "modules"
RELEASED = {line.partition(":")[0] for line in INTERFACE_FILE.read_text().splitlines()}


def undated(parent: str, entries: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield the entries that are newer than the last release and lack ``version_added``.

    The entries nested in a new entry inherit its version.
    """
    for name, properties in entries.items():
        if f"{parent} {name}" in RELEASED:
            yield from undated(f"{parent} {name}", properties.get("contains", {}))
        elif not re.fullmatch(r"\d+\.\d+\.\d+", str(properties.get("version_added"))):
            yield f"{parent} {name}"


def test_new_options_and_results_have_version_added() -> None:
    missing: list[str] = []
    for path in sorted(MODULES.glob("*.py")):
        module = f"modules {path.stem}"
        if module in RELEASED:
            options, results = documentation_of(path)
            missing += undated(f"{module} option", options["options"])
            missing += undated(f"{module} result", results)
    assert missing == []
