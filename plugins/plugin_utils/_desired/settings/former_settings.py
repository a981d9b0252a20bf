# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translate the settings for a target version to an older version that a multi-step upgrade passes through."""

from __future__ import annotations

from ....module_utils._core.version import Version
from .settings import GATE_OF, Settings, find_setting, format_value, gates, in_range, setting_names
from .settings_table import CHOICES, REPLACED_BY

_GATES = "feature-gates"


def translate_settings(version: Version, settings: Settings) -> dict[str, object]:
    """Return the settings translated for an older ``version``.

    A name that no version of etcd knows is kept, so that validation reports it.
    """
    named: dict[str, object] = {}
    for name, value in settings.items():
        described = find_setting(name)
        if name == _GATES and value is not None:
            named.update(_translate_feature_gates(version, format_value(name, value)))
        elif described is None or described.exists_in(version):
            since, until = CHOICES.get(name, {}).get(str(value), ("", ""))
            if in_range(since, until, version):
                named[name] = value
        else:
            former = (
                old for old, successor in REPLACED_BY.items() if successor == name and old in setting_names(version)
            )
            named.update({old: value for old in former if old not in settings})
    return named


def _translate_feature_gates(version: Version, text: str) -> dict[str, object]:
    """Translate a ``feature-gates`` value into settings for ``version``."""
    items = ["".join(item.split()) for item in text.split(",")]
    kept = [item for item in items if item.partition("=")[0] in gates(version)]
    switches = [item.partition("=") for item in items if item not in kept]
    gone = {gate: value.lower() == "true" for gate, _equals, value in switches}
    named: dict[str, object] = {_GATES: ",".join(kept)} if kept else {}
    named.update({old: gone[gate] for old, gate in GATE_OF.items() if gate in gone and old in setting_names(version)})
    return named
