# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the table of mistakes covers each variable and setting, or says why not."""

from __future__ import annotations

import fnmatch
import re
from pathlib import Path

import yaml

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings_table import SETTINGS
from ansible_collections.quorum.etcd.tests.system.mistakes.cluster import is_variable
from ansible_collections.quorum.etcd.tests.system.mistakes.omissions import OMISSIONS
from ansible_collections.quorum.etcd.tests.system.mistakes.table import ROWS, SAMPLE

ROOT = Path(__file__).resolve().parents[3]
# The role proxy is missing, because no member depends on a proxy.
ROLES = ("etcd", "dnsmasq")
KINDS_OF_TEXT = ("path", "string", "strings", "urls")
NETWORK_WORDS = re.compile(r"\b(address|cert|host|name|peer|port|tls)\b")

NAMES_WITH_ROW = {row.name for row in ROWS}
OMITTED_PATTERNS = [pattern for patterns in OMISSIONS.values() for pattern in patterns]


def find_variables() -> set[str]:
    files = [ROOT / "roles" / role / "meta" / "argument_specs.yml" for role in ROLES]
    entry_points = [entry for file in files for entry in yaml.safe_load(file.read_text())["argument_specs"].values()]
    return {name for entry in entry_points for name in entry.get("options", {})}


def find_relevant_settings() -> set[str]:
    """Return the settings that could concern an address, a port, a name, a certificate or a path."""
    return {name for name, (kind, *_rest) in SETTINGS.items() if kind in KINDS_OF_TEXT or NETWORK_WORDS.search(name)}


VARIABLES = find_variables()
RELEVANT_NAMES = VARIABLES | find_relevant_settings()


def test_each_variable_and_setting_has_a_row_or_a_reason() -> None:
    omitted = {name for pattern in OMITTED_PATTERNS for name in fnmatch.filter(RELEVANT_NAMES, pattern)}
    assert RELEVANT_NAMES - NAMES_WITH_ROW - omitted == set(), (
        "Update table.py or omissions.py in tests/system/mistakes"
    )


def test_each_reason_applies_to_a_name_without_a_row() -> None:
    assert [pattern for pattern in OMITTED_PATTERNS if not fnmatch.filter(RELEVANT_NAMES, pattern)] == []
    assert [pattern for pattern in OMITTED_PATTERNS if fnmatch.filter(NAMES_WITH_ROW, pattern)] == []


def test_rows_only_name_variables_and_settings_that_exist() -> None:
    names = {name for row in ROWS for name in (*row.mistaken_values, *row.setup.values)}
    assert {name for name in names if name not in (VARIABLES if is_variable(name) else SETTINGS)} == set()


def test_each_row_has_its_own_id() -> None:
    """The ID names the directory with the row's logs."""
    assert len({row.id for row in ROWS}) == len(ROWS)


def test_the_sample_needs_only_one_cluster() -> None:
    first, *others = SAMPLE
    assert all(row.setup == first.setup for row in others)
