# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settings for a newer version, as a release on the way there has them. Pure."""

from __future__ import annotations

from ...module_utils._core.version import Version
from .settings import GATE_OF, Settings, gates, in_range, names, setting, text_of
from .settings_table import CHOICES, REPLACED_BY

_GATES = "feature-gates"


def settings_in(version: Version, settings: Settings) -> dict[str, object]:
    """The settings under the names of this version, without those that it lacks.

    What no version has stays, so that it is reported.
    """
    named: dict[str, object] = {}
    for name, value in settings.items():
        described = setting(name)
        if name == _GATES and value is not None:
            named.update(_gates_in(version, text_of(name, value)))
        elif described is None or described.known(version):
            since, until = CHOICES.get(name, {}).get(str(value), ("", ""))
            if in_range(since, until, version):
                named[name] = value
        else:
            former = (old for old, successor in REPLACED_BY.items() if successor == name and old in names(version))
            named.update({old: value for old in former if old not in settings})
    return named


def _gates_in(version: Version, text: str) -> dict[str, object]:
    """The feature gates of this version, and the settings that others were before."""
    items = [item.strip() for item in text.split(",")]
    kept = [item for item in items if item.partition("=")[0] in gates(version)]
    switches = [item.partition("=") for item in items if item not in kept]
    gone = {gate: value == "true" for gate, _equals, value in switches}
    named: dict[str, object] = {_GATES: ",".join(kept)} if kept else {}
    named.update({old: gone[gate] for old, gate in GATE_OF.items() if gate in gone and old in names(version)})
    return named
