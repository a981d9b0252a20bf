# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the source of a restore."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Source

SNAPSHOT = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db", time=1000.0, revision=5, version="3.6.16")
