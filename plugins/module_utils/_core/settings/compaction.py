# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the settings that decide when a server compacts the history. This module does no I/O."""

from __future__ import annotations

import typing as t

from .server_settings import ServerSettings

MODE, RETENTION = "auto-compaction-mode", "auto-compaction-retention"

Compaction = t.Dict[str, str]  # the values of MODE and RETENTION that are set; without a retention, compaction is off


def read_compaction(environment: t.Mapping[str, str]) -> Compaction | None:
    """Return the settings for compaction in a server's environment, or ``None`` if the environment is empty."""
    if not environment:
        return None
    settings = ServerSettings(environment)
    return {name: settings.value(name) for name in (MODE, RETENTION) if settings.value(name)}
