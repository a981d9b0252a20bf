# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Apply the rules of ``_cluster/fencing`` to the member on this host, for its unit and for an observation."""

from __future__ import annotations

import dataclasses
import os
import struct
import time
import typing as t

from ..._cluster.fencing import LocalMember, Peer, find_problems, override_path, reason_to_stay_down, reason_to_stop
from ..._core.errors import DataError, QuorumError
from ..._core.lineage import is_related
from ..._core.model import ObservedFence
from ..._data_directory.datadir import read_members
from ..._data_directory.fence_record import PEER_URL, read_record
from ..._data_directory.wal import identity, segments
from ..tls.peer_connection import peer_connection
from .probe import build_context, survey

_READ_ATTEMPTS = 3
_READ_PAUSE_SECONDS = 0.1
_READ_ERRORS = (DataError, IndexError, OSError, ValueError, struct.error)


def check(
    service: str,
    data_dir: str,
    wal_dir: str,
    environment: t.Mapping[str, str],
    on_host: t.Callable[[str], str],
    *,
    is_running: bool,
    seconds: float,
) -> ObservedFence:
    """Probe the other members, and return whether this member may run.

    The member may run, and nothing is probed, if it has no WAL segments or if its data or TLS files are unreadable. A
    read error is reported in ``problems``.

    In the result, ``stop`` is the reason why the member must not run (a later restore of its cluster has quorum), and
    ``doubt`` is the reason why a stopped member should stay down for now (a failover cannot be ruled out). Both are
    empty if the member may run. ``doubt`` is always empty if ``stop`` is set, if the member ``is_running``, or if
    ``/run/SERVICE-fence.override`` exists.

    The result also has the fencing record, any problems with the peers, the cluster IDs of other restores of the
    member's cluster, and the names of the peers that have quorum in such a cluster.

    :param environment: the server's settings, which name its peer TLS files.
    :param on_host: converts a path of the server to a path on this host.
    :param seconds: how long to wait for the answers, in each of up to two rounds of requests.
    """
    observed = ObservedFence(read_record(data_dir))
    try:
        if not segments(wal_dir):
            return observed
        member, peers = _read_membership(data_dir, wal_dir, observed)
        context = build_context(peer_connection(environment, on_host))
    except (QuorumError, *_READ_ERRORS) as error:
        reason = error.message if isinstance(error, QuorumError) else str(error)
        return dataclasses.replace(observed, problems=(f"the other members cannot be checked: {reason.rstrip('.')}",))
    answers = survey(member, peers, context, seconds)
    related = [answer for answer in answers if answer.cluster_id and is_related(member.cluster_id, answer.cluster_id)]
    rivals = [answer for answer in related if answer.cluster_id != member.cluster_id]
    stop = reason_to_stop(member, answers)
    may_doubt = not stop and not is_running and not os.path.exists(override_path(service))
    return dataclasses.replace(
        observed,
        stop=stop,
        doubt=reason_to_stay_down(member, answers) if may_doubt else "",
        problems=tuple(find_problems(member, answers)),
        related_ids=tuple(sorted({answer.cluster_id for answer in rivals})),
        serving_peers=tuple(answer.peer.name for answer in rivals if answer.has_quorum),
    )


def _read_membership(data_dir: str, wal_dir: str, observed: ObservedFence) -> tuple[LocalMember, list[Peer]]:
    """Return the local member and its peers, from the member's data and the fencing record in ``observed``.

    There is one peer for each URL in the record, and for each valid peer URL in the database's member list, except for
    the member's own URLs. For a URL that is in both, the member list wins, and the peer is marked ``is_listed``. The
    member ``has_served`` if any listed member has client URLs.
    """
    member_id, cluster_id = identity(wal_dir)
    listed = _read_members(data_dir)
    member = LocalMember(
        cluster_id,
        observed.record.former_ids,
        is_learner=bool(listed.get(member_id, {}).get("isLearner")),
        has_served=any(entry.get("clientURLs") for entry in listed.values()),
    )
    peers = {url: Peer(name, url, is_listed=False) for name, url in observed.record.members.items()}
    for identifier, entry in listed.items():
        for url in filter(PEER_URL.fullmatch, entry.get("peerURLs") or ()):
            peers[url] = Peer(entry.get("name") or identifier, url, is_listed=True)
    own_urls = listed.get(member_id, {}).get("peerURLs") or ()
    return member, [peer for url, peer in peers.items() if url not in own_urls]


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
