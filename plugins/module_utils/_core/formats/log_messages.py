# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize events by the messages in etcd's log. This module does no I/O.

The patterns match whole lines in all log formats. Compare them with etcd's source for each new minor version.
"""

from __future__ import annotations

import re
import typing as t

# The messages that etcd 3.4 to 3.7, raft and bbolt log before they exit. Another member has the missing data.
_DAMAGE_PATTERNS = (
    # raft: the WAL ends before entries that the member has acknowledged, for example after a reset to a disk image
    r"(?:tocommit|applied)\(\d+\) is out of range \[",
    r"state\.commit \d+ is out of range \[",
    r"entry \d+ conflict with committed entry",
    # the WAL, and the database of a raft snapshot that the WAL refers to
    r"walp?b?: (?:crc mismatch|file not found|snapshot not found|snapshot mismatch|conflicting metadata found)",
    r"wal: (?:slice bounds out of range|file sequence numbers)",
    r"max entry size limit exceeded",
    r"unexpected block type \d+",
    r"cannot use none as id",
    r"failed to find database snapshot file",
    r"snap: snapshot file doesn't exist",
    # a WAL record that cannot be decoded; etcd logs "discovery failed" for this error, even without discovery
    r'(?:discovery failed\W+error\W+|C \| etcdmain: )(?P<cause>proto:[^"]+)',
    # the database
    r"invalid database|invalid freelist page|page \d+ already freed|failed to get all reachable pages",
    r"[Pp]age expected to be: \d+, but self identifies as|page \d+: has unexpected type/flags",
    r"unexpected \w+ address 0x",
    r"failed to unmarshal mvccpb\.KeyValue",
    r"put'? with (?:an )?unexpected smaller revision",
    # the check that the setting initial-corrupt-check enables
    r"found data inconsistency with peers",
)
_DAMAGE = re.compile("|".join(_DAMAGE_PATTERNS))
_PUBLISH_FAILED = re.compile(r"failed to publish local member|publish error")
# etcd also logs port scans and TCP health checks as rejected connections, but with other errors.
_PEER_CERTIFICATE_REJECTED = re.compile(
    r"rejected connection(?! on client).*"
    r"(does not match any of DNSNames|x509: |certificate authentication failed|serial \w+ revoked)"
)
# etcd compares the source address of a peer with the IP addresses in its certificate, and then with the names.
_PEER_ADDRESS_REJECTED = re.compile(
    r"rejected connection(?! on client).*"
    r"(does not match any of DNSNames|x509: certificate is valid for|x509: cannot validate certificate for)"
)
# A client may send no certificate at all if the server does not name the certificate's CA. Before 3.6, the message does
# not name the port.
_CLIENT_CERTIFICATE_REJECTED = re.compile(
    r'rejected connection(?! on peer).*?(?:"remote-addr": ?|from )"\[?(?P<address>[0-9A-Fa-f.:]+?)(?:%[^"\]]*)?\]?:\d+"'
    r".*(?:x509: |didn't provide a certificate)"
)
_PEER_TIMEOUT = re.compile(r"rejected connection.*read tcp.*i/o timeout|TLS handshake timeout")
_LEADER_CHANGE = re.compile(r"raft\.node: \w+ (?:elected|changed) leader")
# What etcd logs for a raft stream. The server writes to a stream that its peer has opened.
_STREAM = re.compile(r"established (?:a )?TCP streaming connection with")
_STREAM_FROM_PEER = re.compile(r'stream-writer-type.*"remote-peer-id": ?"([0-9a-f]+)"|peer ([0-9a-f]+) \(.* writer\)')
# These errors are root causes, so they take precedence over the errors that etcd logs after them.
ROOT_CAUSES = ("the member has been permanently removed from the cluster", "no space left on device")


def find_damage_message(lines: t.Iterable[str]) -> str:
    """Return the phrase that indicates damaged or outdated data from the last log line that has such a phrase.

    Without a match, return an empty string.
    """
    matches = [match for line in lines for match in [_DAMAGE.search(line)] if match]
    return (matches[-1]["cause"] or matches[-1].group()) if matches else ""


def failed_to_publish(log: t.Iterable[str]) -> bool:
    """Return whether etcd has logged a failure to publish its member: it has read its data, but cannot join."""
    return any(map(_PUBLISH_FAILED.search, log))


def rejects_peer_certificate(log: t.Iterable[str]) -> bool:
    """Return whether etcd has logged that it rejected a peer because of its certificate."""
    return any(map(_PEER_CERTIFICATE_REJECTED.search, log))


def rejects_peer_address(log: t.Iterable[str]) -> bool:
    """Return whether etcd has logged that it rejected a peer whose certificate is not valid for its source address."""
    return any(map(_PEER_ADDRESS_REJECTED.search, log))


def list_rejected_addresses(log: t.Iterable[str]) -> tuple[str, ...]:
    """Return the IP addresses of the clients that etcd has rejected because they lack a trusted certificate."""
    matches = filter(None, map(_CLIENT_CERTIFICATE_REJECTED.search, log))
    return tuple(sorted({match["address"] for match in matches}))


def has_stalled_handshakes(lines: t.Sequence[str]) -> bool:
    """Return whether connections between peers were opened, and then timed out before their TLS handshake ended."""
    return any(map(_PEER_TIMEOUT.search, lines))


def parse_logged_sources(log: t.Iterable[str]) -> frozenset[str] | None:
    """Return the IDs of the members that have connected to a server, or ``None`` if its log has no raft streams."""
    lines = [line for line in log if _STREAM.search(line)]
    matches = filter(None, map(_STREAM_FROM_PEER.search, lines))
    return frozenset(match.group(1) or match.group(2) for match in matches) if lines else None


def count_leader_changes(log: t.Iterable[str]) -> int:
    """Return how often the server has learned of a new leader."""
    return sum(_LEADER_CHANGE.search(line) is not None for line in log)
