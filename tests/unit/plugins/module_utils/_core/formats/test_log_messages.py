# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.log_messages import (
    find_damage_message,
    rejects_peer_certificate,
)

START = '{"level":"info","msg":"starting etcd"}'


@pytest.mark.parametrize(
    "line",
    [
        "panic: tocommit(81) is out of range [lastIndex(42)]. Was the raft log corrupted, truncated, or lost?",
        "panic: 8211f1d0f64f3269 state.commit 900 is out of range [1, 45]",
        '{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"walpb: crc mismatch"}',
        "etcdmain: wal: crc mismatch",
        '{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"unexpected block type 37"}',
        '{"level":"fatal","msg":"discovery failed","error":"proto: integer overflow"}',
        '{"level":"fatal","msg":"discovery failed","error":"proto:\u00a0cannot parse invalid wire-format data"}',
        'fatal\tetcdmain/etcd.go:204\tdiscovery failed\t{"error": "proto: Record: illegal tag 0 (wire type 0)"}',
        "2026-01-05 10:00:00.000000 C | etcdmain: proto: illegal wireType 7",
        '{"level":"fatal","error":"wal: file not found which matches the snapshot index \'9\'"}',
        '{"level":"panic","error":"failed to find database snapshot file (snap: snapshot file does not exist)"}',
        '{"level":"panic","msg":"failed to open database","error":"invalid database"}',
        "panic: assertion failed: Page expected to be: 7, but self identifies as 0",
        "panic: assertion failed: page 7: has unexpected type/flags: c5",
    ],
)
def test_damage_is_found(line: str) -> None:
    assert find_damage_message([START, line, START]) in line
    assert find_damage_message([START, line, START])


@pytest.mark.parametrize(
    "line",
    [
        "",
        '{"level":"fatal","msg":"listen tcp 192.0.2.1:2380: bind: cannot assign requested address"}',
        '{"level":"panic","msg":"failed to open database","error":"permission denied"}',
        '{"level":"fatal","msg":"failed to save Raft hard state and entries","error":"no space left on device"}',
        '{"level":"warn","msg":"failed to unmarshal Raft message","error":"proto: illegal wireType 7"}',
        '{"level":"fatal","msg":"discovery failed","error":"cannot fetch cluster info from peer urls"}',
        # The data is intact, but another version of etcd has written it.
        "panic: unmarshal should never fail (proto: cannot parse invalid wire-format data)",
        '{"level":"warn","msg":"failed to find [SNAPSHOT-INDEX].snap.db","error":"snap: no available snapshot"}',
    ],
)
def test_other_failures_are_not_damage(line: str) -> None:
    assert find_damage_message([START, line]) == ""


@pytest.mark.parametrize("error", ["transport: certificate serial 1f revoked", "x509: certificate has expired"])
@pytest.mark.parametrize(("port", "is_peer"), [("peer", True), ("client", False)])
def test_a_rejected_client_is_no_rejected_peer(port: str, is_peer: bool, error: str) -> None:
    line = f'{{"level":"warn","msg":"rejected connection on {port} endpoint","error":"{error}"}}'
    assert rejects_peer_certificate([START, line]) is is_peer
