# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Apply the rules of ``_cluster/fencing_rules`` to the member on this host, for its unit and for an observation."""

from __future__ import annotations

import dataclasses
import os
import ssl
import struct
import time
import typing as t

from ..._cluster.fencing_rules import (
    PENDING_RESTORE,
    Answer,
    LocalMember,
    Peer,
    Start,
    choose_peers,
    find_problems,
    override_path,
    reason_to_stop,
    reason_to_wait,
)
from ..._core.errors import DataError, QuorumError
from ..._core.lineage import is_related
from ..._core.model import FenceRecord, ObservedFence, PeerProblem
from ..._core.settings.data_directories import DataDirectories
from ..._data_directory.datadir import read_members
from ..._data_directory.fence_record import PEER_URL, read_record
from ..._data_directory.restore_note import read_restore_note
from ..._data_directory.wal import read_member_and_cluster_id, segments
from ..._deployment.host_tool.start_permit import read_permit
from ..._machine.files import modification_time
from ..tls.peer_connection import peer_connection
from .probe import build_context, query_peers

_READ_ATTEMPTS = 3
_READ_PAUSE_SECONDS = 0.1
_READ_ERRORS = (DataError, IndexError, OSError, ValueError, struct.error)


@dataclasses.dataclass(frozen=True)
class Inquiry:
    """The member on this host, the peers that it has to ask, and the TLS context with which it asks them."""

    member: LocalMember
    peers: tuple[Peer, ...]
    context: ssl.SSLContext

    def ask_all(self, seconds: float) -> list[Answer]:
        """Return the answers of all peers, in the order of the peers. ``seconds`` limits each request."""
        return self._in_order(query_peers(self.member, self.peers, self.context, seconds))

    def ask_until_fenced(self, seconds: float, *, asks_own_quorum: bool) -> list[Answer]:
        """Ask like ``ask_all``, but do not wait for the remaining peers once an answer fences the member."""
        answers = []
        for answer in query_peers(self.member, self.peers, self.context, seconds, asks_own_quorum=asks_own_quorum):
            answers.append(answer)
            if reason_to_stop(self.member, [answer]):
                break
        return self._in_order(answers)

    def _in_order(self, answers: t.Iterable[Answer]) -> list[Answer]:
        """Sort answers like the peers, so that messages do not depend on which peer is faster."""
        return sorted(answers, key=lambda answer: self.peers.index(answer.peer))


def prepare_inquiry(
    data_dir: str, wal_dir: str, environment: t.Mapping[str, str], on_host: t.Callable[[str], str], *, is_strict: bool
) -> Inquiry | None:
    """Read the member's data and TLS files. Return ``None`` if the member has no data, and so nothing to fence.

    :param environment: the server's settings, which name its peer TLS files.
    :param on_host: converts a path of the server to a path on this host.
    :raises DataError: a file is unreadable. The message is a clause that describes this problem of fencing.
    """
    try:
        if not segments(wal_dir):
            return None
        member, peers = _read_membership(data_dir, wal_dir, environment)
        member = dataclasses.replace(member, is_strict=is_strict)
        return Inquiry(member, peers, build_context(peer_connection(environment, on_host)))
    except (QuorumError, *_READ_ERRORS) as error:
        reason = error.message if isinstance(error, QuorumError) else str(error)
        raise DataError(f"the other members cannot be checked: {reason.rstrip('.')}") from error


def observe_start(service: str, *, is_restart: bool = False) -> Start:
    """Return the circumstances under which the member would start now."""
    permit = read_permit(service, time.monotonic())
    is_overridden = os.path.exists(override_path(service)) or (permit is not None and permit.overrides_doubts)
    return Start(time.time(), is_restart=is_restart, has_permit=permit is not None, is_overridden=is_overridden)


def observe_fencing(
    service: str,
    data_dir: str,
    wal_dir: str,
    environment: t.Mapping[str, str],
    on_host: t.Callable[[str], str],
    *,
    is_strict: bool,
    is_running: bool,
    seconds: float,
) -> ObservedFence:
    """Ask the other members once, and return the state of fencing that a run observes, except for the watcher.

    A member whose data or TLS files are unreadable is not fenced. The read error is reported in ``problems``.

    :param is_running: a running member never has a ``doubt``.
    :param seconds: the time limit of each of the two requests to a peer.
    """
    record = read_record(data_dir)
    try:
        inquiry = prepare_inquiry(data_dir, wal_dir, environment, on_host, is_strict=is_strict)
    except DataError as error:
        return ObservedFence(record, problems=(error.message,))
    if inquiry is None:
        return ObservedFence(record)
    answers = inquiry.ask_all(seconds)
    return judge_answers(inquiry.member, record, answers, None if is_running else observe_start(service))


def judge_answers(
    member: LocalMember, record: FenceRecord, answers: t.Sequence[Answer], start: Start | None
) -> ObservedFence:
    """Return the state of fencing that follows from the peers' answers. ``start`` is ``None`` for a running member."""
    related = [answer for answer in answers if answer.cluster_id and is_related(member.cluster_id, answer.cluster_id)]
    stop = reason_to_stop(member, answers)
    doubt = "" if start is None else reason_to_wait(member, start, answers)
    peer_problems = tuple(
        PeerProblem(problem, answer.peer.name, answer.peer.url, answer.peer.is_listed)
        for answer in answers
        for problem in find_problems(member, [answer])
    )
    return ObservedFence(
        record,
        stop=stop,
        # The plan must also learn of a fenced member that its restore has never served.
        doubt="" if stop and doubt != PENDING_RESTORE else doubt,
        problems=tuple(each.problem for each in peer_problems),
        peer_problems=peer_problems,
        related_ids=tuple(sorted({answer.cluster_id for answer in related} - {member.cluster_id})),
        serving_peers=tuple(answer.peer.name for answer in related if answer.has_quorum),
    )


def _read_membership(
    data_dir: str, wal_dir: str, environment: t.Mapping[str, str]
) -> tuple[LocalMember, tuple[Peer, ...]]:
    """Return the local member and its peers, from the member list in its database and from its fence record."""
    member_id, cluster_id = read_member_and_cluster_id(wal_dir)
    record, entries = read_record(data_dir), _read_members(data_dir)
    own_entry = entries.get(member_id, {})
    member = LocalMember(
        cluster_id,
        record.former_ids,
        is_learner=bool(own_entry.get("isLearner")),
        has_served=any(entry.get("clientURLs") for entry in entries.values()),
        needs_run=read_restore_note(data_dir).needs_run,
        voter_count=sum(not entry.get("isLearner") for entry in entries.values()),
        last_write=max(map(modification_time, [DataDirectories.of(data_dir).database, *segments(wal_dir)])),
    )
    listed = [
        Peer(entry.get("name") or identifier, url, True, voter_id="" if entry.get("isLearner") else identifier)
        for identifier, entry in entries.items()
        if identifier != member_id
        for url in filter(PEER_URL.fullmatch, entry.get("peerURLs") or ())
    ]
    # A member that has just joined is not in its own database yet.
    own_urls = own_entry.get("peerURLs") or environment.get("ETCD_INITIAL_ADVERTISE_PEER_URLS", "").split(",")
    return member, choose_peers(listed, record.members, own_urls)


def _read_members(data_dir: str) -> dict[str, dict[str, t.Any]]:
    """Read the member list from the database, by member ID.

    A read can fail while the server is writing to the file, so an error is raised only after three attempts.
    """
    for _attempt in range(_READ_ATTEMPTS - 1):
        try:
            return read_members(data_dir)
        except _READ_ERRORS:
            time.sleep(_READ_PAUSE_SECONDS)
    return read_members(data_dir)
