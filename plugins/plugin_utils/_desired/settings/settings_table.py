# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Load the table of etcd's settings, which ``tests/tools/settings_table.py`` generates from etcd's binaries."""

from __future__ import annotations

import json
import pkgutil
import typing as t

_TABLE = json.loads(t.cast("bytes", pkgutil.get_data(__package__ or "", "settings_table.json")))

# The minor versions whose binaries the table was generated from.
LINES = tuple(release.rpartition(".")[0] for release in _TABLE["releases"])
# name: (kind, since, until, default). ``settings.Setting`` describes these fields.
SETTINGS: dict[str, tuple[str, str, str, str]] = {name: tuple(row) for name, row in _TABLE["settings"].items()}
# name: {minor version: default}, for defaults that a later minor version has changed.
CHANGED_DEFAULTS: dict[str, dict[str, str]] = _TABLE["changed_defaults"]
# name: {allowed value: (since, until)}
CHOICES: dict[str, dict[str, tuple[str, str]]] = _TABLE["choices"]
# name: the setting that replaces it, or ``feature-gates=NAME``.
REPLACED_BY: dict[str, str] = _TABLE["replaced_by"]
NOTES: dict[str, str] = _TABLE["notes"]
# gate: (since, until, default)
GATES: dict[str, tuple[str, str, str]] = _TABLE["gates"]
