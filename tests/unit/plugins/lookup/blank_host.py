# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the observation of a host without etcd."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    ObservedSystem,
)

SYSTEM = ObservedSystem("etcd", "192.0.2.1", ("192.0.2.1",), "amd64", "Debian", "debian", "12", "systemd")
BLANK = ObservedHost(
    "0", SYSTEM, ObservedService("etcd", exists=False), ObservedFiles(), ObservedData("/data", "/wal", "absent")
)
