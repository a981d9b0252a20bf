# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the summaries that the play for the clusters leaves to the cleanup of DNS."""

from __future__ import annotations

import json

from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary import dns
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.judge import ClusterState
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary


def test_a_summary_is_stored_as_plain_data() -> None:
    state = ClusterState({"etcd1": "healthy"}, standbys=frozenset({"etcd2"}), without_data=frozenset({"etcd3"}))
    summary = Summary("etcd", "converge", state=state)
    assert dns._decode_summary(json.loads(json.dumps(dns._encode_summary(summary)))) == summary
