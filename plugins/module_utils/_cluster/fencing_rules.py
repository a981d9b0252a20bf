# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""State the rules for restores and failovers, and decide on each host whether its member may run.

This module does no I/O. ``tests/unit/simulations/test_small_histories.py`` checks these rules in every small case:

1. A cluster that has acknowledged writes is stopped in favour of another cluster only through a restore whose own run
   has started a quorum, or with the user's consent. With fencing, a later boot never completes a restore.
2. With fencing, two clusters that can identify each other never keep serving together. Without fencing, or if the
   left-behind members know no address of a running member, the status reports both clusters. Copies, and members that
   the user has dropped from the record, are exempt.
3. A majority that was never replaced serves again by itself, except for the waits that the manual names. Fencing on
   proof, which is the default, has no such wait.
4. Repeating a successful ``site`` with the same options changes nothing, including the record.
5. A restore that has never had a quorum decides nothing later. The status does not advise completing it once a later
   restore has served, and ``etcd_restore=latest`` chooses as if it had not happened (``_planner/restore_state.py``).

The planner obtains the consent (``_planner/pending_restore.py``), and gives each restore a higher ID than all earlier
restores that the hosts or the controller know. With fencing, each host asks all current and previous members for their
cluster ID, before its member starts and every ten seconds while the member runs:

* ``reason_to_stop``: the member stops, or does not start, if a later restore has a quorum. Only this decision can take
  down a cluster that serves, so it needs an answer with a certificate from the peer CA.
* ``is_restore_pending``: until a restored cluster has had a quorum, its members only run while a run attends them.
* ``reason_to_wait``: while its own cluster is down, a voter waits if another restore may be in use. With strict
  fencing, it also waits for a stranger at a listed address, which may be a successor with another CA, unless the voter
  was only briefly away.

The record (``FenceRecord``) has the previous members that hosts must ask and that the status must watch. Only these
events may change its entries:

* A restore or a failover that replaces a cluster adds that cluster's members, and keeps the entries of that cluster's
  record (``_planner/snapshots/succession.py``, ``_backup/restore/left_behind_members.py``). It never drops a
  left-behind member, in any plan of its run, whatever ``etcd_remove_members`` says.
* ``site`` gives all members the union of their records (``_planner/changes/fence_record.py``).
* An entry ends when its machine can no longer have the previous data: a current member has its address, or the run
  decommissions the machine or makes it a proxy. With fencing, the entry of a current member's address stays until that
  member leaves, because the left-behind members know that address.
* ``site`` drops an entry that ``etcd_remove_members`` names, according to the run's first plan with a quorum
  (``_planner/hosts/removal_targets.py``). Once another host or member has had its name, only its address names it.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.left_behind_members import address_of
from .._core.lineage import CLOCK_SKEW_SECONDS, is_related, is_successor
from .quorum import quorum
from .skipped_checks import FENCING_CHECK

# The states of the watcher, the unit that checks a running member.
RUNNING, OUTDATED, MISSING, FAILING = "running", "outdated", "missing", "failing"

REJOIN_REMEDY = (
    "Run quorum.etcd.site for this host and all current members, which lets the member join again or prints the option "
    "for that"
)

STRANGER_MEMORY_SECONDS = 60.0
"""How long an unknown server must be silent to count as gone. It may be a newer cluster, which only restarts."""

SHORT_ABSENCE_SECONDS = 600.0
"""Long enough for the reboot of a physical server. A restore and a change of the CA hardly both fit into this time."""

PENDING_RESTORE = "its restore is pending: the restored cluster has never had a quorum"
"""The reason for the wait of a member that only a run may start."""


@dataclasses.dataclass(frozen=True)
class Peer:
    """A member to query, at one of its peer URLs.

    :param is_listed: false if the member only belonged to the cluster before a restore.
    :param voter_id: the member ID of a listed voter.
    """

    name: str
    url: str
    is_listed: bool
    voter_id: str = ""

    def __str__(self) -> str:
        """Format the peer as ``NAME (URL)``."""
        return f"{self.name} ({self.url})"


@dataclasses.dataclass(frozen=True)
class Answer:
    """What the server at the address of a peer has answered. All fields are empty if nothing answers there.

    :param cluster_id: set only if the server has a certificate that the member would accept from a peer.
    :param has_served: the cluster has had quorum at some time.
    :param has_quorum: the cluster has quorum now.
    :param rejection: why a server that is running there could not be verified or understood.
    :param is_unresolved: the host name of the peer could not be resolved.
    :param clock: the time on the peer's host, in seconds since the epoch.
    """

    peer: Peer
    cluster_id: str = ""
    has_served: bool = False
    has_quorum: bool = False
    rejection: str = ""
    is_unresolved: bool = False
    clock: float = 0.0


@dataclasses.dataclass(frozen=True)
class LocalMember:
    """The member on this host, which queries its peers.

    :param former_ids: the IDs that its cluster had before it was restored.
    :param has_served: its cluster has had quorum with this data.
    :param needs_run: its data is from a restore that only a run may complete.
    :param voter_count: the number of voters in its member list.
    :param last_write: when its server last wrote to the data, in seconds since the epoch.
    :param is_strict: it also waits for strangers.
    """

    cluster_id: str
    former_ids: tuple[str, ...] = ()
    is_learner: bool = False
    has_served: bool = True
    needs_run: bool = False
    voter_count: int = 1
    last_write: float = 0.0
    is_strict: bool = True


@dataclasses.dataclass(frozen=True)
class Start:
    """The circumstances under which a member is about to start.

    :param clock: the time on this host, in seconds since the epoch.
    :param is_restart: the member has stopped less than a minute ago, and its host has not booted since.
    :param has_permit: a run has started the member, and is waiting for the result.
    :param is_overridden: the user has declared that the cluster was not replaced.
    """

    clock: float
    is_restart: bool = False
    has_permit: bool = False
    is_overridden: bool = False


@dataclasses.dataclass(frozen=True)
class Doubt:
    """An answer that has kept a voter from starting, and when it was last received, in seconds of a monotonic clock."""

    answer: Answer
    received: float


def choose_peers(
    listed: t.Sequence[Peer], recorded: t.Mapping[str, str], own_urls: t.Collection[str]
) -> tuple[Peer, ...]:
    """Return the peers to ask: the listed members, and the recorded members at other addresses.

    A record may be older than the cluster's TLS. A cluster with TLS therefore asks all recorded members with TLS, so
    that a server without a certificate cannot stop the cluster.

    :param recorded: the peer URLs in the fence record, by name.
    :param own_urls: the peer URLs of the member that asks.
    """
    current_urls = [*own_urls, *(peer.url for peer in listed)]
    uses_tls = any(url.startswith("https:") for url in current_urls)
    current_addresses = set(map(address_of, current_urls))
    former = [
        Peer(name, url.replace("http:", "https:", 1) if uses_tls else url, is_listed=False)
        for name, url in recorded.items()
        if address_of(url) not in current_addresses
    ]
    return (*former, *listed)


def override_path(service: str) -> str:
    """Return ``/run/SERVICE-fence.override``, which lets a voter start although a takeover cannot be ruled out."""
    return f"/run/{service}-fence.override"


def advise_on_wait(reason: str, service: str) -> str:
    """Return the sentences that say how to end the wait of a member, given the result of ``reason_to_wait``."""
    if reason == PENDING_RESTORE:
        return (
            "Only a run completes a restore. Repeat the restore or the failover that has failed, unless the previous "
            "cluster serves again. In that case, quorum.etcd.status says how to keep that cluster"
        )
    return describe_end_of_doubt(service)


def describe_end_of_doubt(service: str) -> str:
    """Return the sentences that say how to end the wait of a voter."""
    return (
        "If a restore or a failover has replaced this cluster, run quorum.etcd.site for the hosts of both clusters. "
        "Only if you are sure that there was none, start all waiting members with quorum.etcd.site -e "
        f"etcd_skip_start_checks={FENCING_CHECK}, or without Ansible, run `touch {override_path(service)}` on each host"
    )


def is_suspicious(member: LocalMember, answer: Answer) -> bool:
    """Return whether an answer could be a reason to fence the member."""
    if answer.cluster_id == member.cluster_id:
        return False
    if answer.cluster_id and is_related(member.cluster_id, answer.cluster_id):
        return True
    return answer.peer.is_listed and bool(answer.cluster_id or answer.rejection)


def reason_to_stop(member: LocalMember, answers: t.Iterable[Answer]) -> str:
    """Return a clause that says why the member must stop, or an empty string if it may run."""
    for answer in answers:
        if answer.has_quorum and is_successor(member.cluster_id, answer.cluster_id):
            return _describe_takeover(answer)
    return ""


def is_restore_pending(member: LocalMember, answers: t.Iterable[Answer]) -> bool:
    """Return whether the member has restored data, and no member is known to have had a quorum with such data."""
    has_peer_served = any(answer.has_served and answer.cluster_id == member.cluster_id for answer in answers)
    return member.needs_run and not member.has_served and not has_peer_served


def reason_to_wait(
    member: LocalMember, start: Start, answers: t.Sequence[Answer], doubts: t.Sequence[Doubt] = ()
) -> str:
    """Return why a member must not start yet, or an empty string if it may start.

    :param doubts: the result of ``update_doubts``, if this start has already been waiting.
    """
    if is_restore_pending(member, answers) and not start.has_permit:
        return PENDING_RESTORE
    if start.is_overridden:
        return ""
    remembered = [doubt.answer for doubt in doubts]
    if start.is_restart or _was_briefly_away(member, start, answers):
        answers = [answer for answer in answers if not is_stranger(member, answer)]
        remembered = [answer for answer in remembered if not is_stranger(member, answer)]
    current = _reason_to_doubt(member, answers)
    if current:
        return current
    earlier = _reason_to_doubt(member, [*answers, *remembered])
    return f"an earlier check has found that {earlier}" if earlier else ""


def is_stranger(member: LocalMember, answer: Answer) -> bool:
    """Return whether the server at a listed address cannot be identified, or is in an unrelated cluster."""
    is_relative = bool(answer.cluster_id) and is_related(member.cluster_id, answer.cluster_id)
    return is_suspicious(member, answer) and not is_relative


def _was_briefly_away(member: LocalMember, start: Start, answers: t.Iterable[Answer]) -> bool:
    """Return whether a voter was only briefly away, and forms a majority with running members of its cluster.

    A host without a hardware clock boots with the time of its shutdown. So the host's own clock is never enough, and
    the clocks of all these members must agree that the absence was short.
    """
    witnesses = [answer for answer in answers if answer.peer.is_listed and answer.cluster_id == member.cluster_id]
    other_voter_ids = {witness.peer.voter_id for witness in witnesses} - {""}
    if not witnesses or len(other_voter_ids) + 1 < quorum(member.voter_count):
        return False
    clocks = [start.clock, *(witness.clock for witness in witnesses)]
    return all(-CLOCK_SKEW_SECONDS <= clock - member.last_write <= SHORT_ABSENCE_SECONDS for clock in clocks)


def _reason_to_doubt(member: LocalMember, answers: t.Sequence[Answer]) -> str:
    """Return why the cluster of a voter may have been replaced, or an empty string if nothing suggests that."""
    own_cluster_serves = any(answer.has_quorum and answer.cluster_id == member.cluster_id for answer in answers)
    if own_cluster_serves or member.is_learner:
        return ""
    for answer in answers:
        if not is_suspicious(member, answer) or answer.cluster_id in member.former_ids:
            continue
        if answer.cluster_id and is_related(member.cluster_id, answer.cluster_id):
            if answer.has_quorum:
                return _describe_takeover(answer)
            if answer.has_served and is_successor(member.cluster_id, answer.cluster_id):
                return f"{answer.peer} is in cluster {answer.cluster_id}, which has replaced this cluster"
        # During a restore, other members still run with their previous data.
        elif member.is_strict and member.has_served:
            return f"{_describe_stranger(answer)}, so a restored cluster may have taken over"
    return ""


def update_doubts(
    member: LocalMember, doubts: t.Iterable[Doubt], answers: t.Sequence[Answer], now: float
) -> tuple[Doubt, ...]:
    """Return the doubts of a waiting voter after another round of answers, at most one doubt for each peer.

    Silence does not show that the other cluster has not served, so a doubt can outlast the answer that caused it.
    """
    earlier = {doubt.answer.peer: doubt for doubt in doubts}
    updated = []
    for answer in answers:
        doubt = earlier.get(answer.peer)
        if doubt is not None and _outlasts(member, doubt, answer, now):
            updated.append(doubt)
        elif _reason_to_doubt(member, [answer]):
            updated.append(Doubt(answer, now))
    return tuple(updated)


def _outlasts(member: LocalMember, doubt: Doubt, answer: Answer, now: float) -> bool:
    """Return whether a doubt still holds after a later answer from the same peer."""
    doubted_id = doubt.answer.cluster_id
    if doubted_id and is_related(member.cluster_id, doubted_id):
        # That cluster has accepted writes, whatever has happened to it since.
        return answer.cluster_id in ("", doubted_id)
    is_silent = not answer.cluster_id and not answer.rejection
    return is_silent and now - doubt.received < STRANGER_MEMORY_SECONDS


def find_problems(member: LocalMember, answers: t.Iterable[Answer]) -> t.Iterator[str]:
    """Describe each answer that shows a split brain, or from which the member cannot tell whether there is one."""
    for answer in answers:
        is_unrelated = bool(answer.cluster_id) and not is_related(member.cluster_id, answer.cluster_id)
        if answer.rejection or (is_unrelated and answer.peer.is_listed):
            yield _describe_stranger(answer)
        elif answer.has_quorum and is_successor(answer.cluster_id, member.cluster_id):
            yield f"{answer.peer} still serves as the older cluster {answer.cluster_id}"
        elif answer.is_unresolved and answer.peer.is_listed:
            yield f"the address of {answer.peer} cannot be resolved"


def _describe_takeover(answer: Answer) -> str:
    """Return a clause that says that another cluster serves now, naming the peer and its cluster ID."""
    return f"another restore of the cluster serves now: {answer.peer} is in cluster {answer.cluster_id}"


def _describe_stranger(answer: Answer) -> str:
    """Return a clause that says that the server at a peer's address is unidentified or in an unknown cluster."""
    if answer.rejection:
        return f"the server at the address of {answer.peer} cannot be identified ({answer.rejection})"
    return f"the server at the address of {answer.peer} is in the unknown cluster {answer.cluster_id}"
