# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import (
    PENDING_RESTORE,
    SHORT_ABSENCE_SECONDS,
    STRANGER_MEMORY_SECONDS,
    Answer,
    Doubt,
    LocalMember,
    Peer,
    Start,
    choose_peers,
    find_problems,
    reason_to_stop,
    reason_to_wait,
    update_doubts,
)

ANCESTOR, SIBLING, OWN, SUCCESSOR, UNRELATED = "a100", "a200", "a300", "a400", "7000000000000000"
MEMBER = LocalMember(OWN, (ANCESTOR,))
LISTED, FORMER = Peer("ams1", "https://ams1:2380", is_listed=True), Peer("fra2", "https://fra2:2380", is_listed=False)
STOPS, STAYS_DOWN, RUNS = "stops", "stays down", "runs"
NOW = 1e9
BOOT = Start(NOW)


def serving(peer: Peer, cluster_id: str) -> Answer:
    return Answer(peer, cluster_id, has_served=True, has_quorum=True)


def outcome(member: LocalMember, *answers: Answer) -> str:
    return STOPS if reason_to_stop(member, answers) else STAYS_DOWN if reason_to_wait(member, BOOT, answers) else RUNS


@pytest.mark.parametrize(
    ("answer", "expected", "is_problem"),
    [
        (Answer(LISTED), RUNS, False),
        (Answer(LISTED, is_unresolved=True), RUNS, True),
        (Answer(FORMER, is_unresolved=True), RUNS, False),
        (Answer(LISTED, OWN, has_served=True), RUNS, False),
        (serving(LISTED, SUCCESSOR), STOPS, False),
        (serving(FORMER, SUCCESSOR), STOPS, False),
        (Answer(LISTED, SUCCESSOR, has_served=True), STAYS_DOWN, False),
        pytest.param(Answer(LISTED, SUCCESSOR), RUNS, False, id="a failover was killed before it had quorum"),
        (serving(FORMER, SIBLING), STAYS_DOWN, True),
        (Answer(FORMER, SIBLING, has_served=True), RUNS, False),
        (serving(LISTED, ANCESTOR), RUNS, True),
        (serving(FORMER, UNRELATED), RUNS, False),
        pytest.param(serving(LISTED, UNRELATED), STAYS_DOWN, True, id="an earlier release has made the failover"),
        (Answer(LISTED, rejection="TLS"), STAYS_DOWN, True),
        (Answer(FORMER, rejection="TLS"), RUNS, True),
    ],
)
def test_answer_of_a_peer_decides_whether_the_member_may_run(answer: Answer, expected: str, is_problem: bool) -> None:
    assert outcome(MEMBER, answer) == expected
    assert bool(list(find_problems(MEMBER, [answer]))) == is_problem


def test_doubt_keeps_nobody_out_of_a_cluster_that_serves() -> None:
    rejected = Answer(LISTED, rejection="TLS")
    assert outcome(MEMBER, rejected, serving(LISTED, OWN)) == RUNS
    assert outcome(MEMBER, rejected, Answer(LISTED, OWN, has_served=True)) == STAYS_DOWN
    assert outcome(MEMBER, serving(LISTED, SUCCESSOR), serving(LISTED, OWN)) == STOPS


def test_a_learner_only_stops_for_a_successor() -> None:
    learner = dataclasses.replace(MEMBER, is_learner=True)
    assert outcome(learner, Answer(LISTED, rejection="TLS")) == RUNS
    assert outcome(learner, serving(LISTED, SUCCESSOR)) == STOPS


def test_restored_members_start_while_others_still_run_something_else() -> None:
    restored = dataclasses.replace(MEMBER, has_served=False)
    assert outcome(restored, serving(LISTED, UNRELATED)) == RUNS
    assert outcome(restored, serving(FORMER, SIBLING)) == STAYS_DOWN


REJECTED, SILENT, REPLACED = Answer(LISTED, rejection="TLS"), Answer(LISTED), Answer(LISTED, SUCCESSOR, has_served=True)
LONG_SECONDS = STRANGER_MEMORY_SECONDS + 1


@pytest.mark.parametrize(
    ("first", "later", "seconds", "keeps_waiting"),
    [
        pytest.param(REJECTED, [Answer(LISTED, OWN)], 1, False, id="the peer accepts the certificate again"),
        pytest.param(REJECTED, [REJECTED], LONG_SECONDS, True, id="the rejection lasts"),
        pytest.param(REJECTED, [SILENT], 1, True, id="the unknown server may only be restarting"),
        pytest.param(REJECTED, [SILENT], STRANGER_MEMORY_SECONDS, False, id="the unknown server is gone"),
        pytest.param(serving(LISTED, UNRELATED), [SILENT], LONG_SECONDS, False, id="an unrelated cluster is gone"),
        pytest.param(REPLACED, [SILENT], LONG_SECONDS, True, id="a successor becomes unreachable"),
        pytest.param(serving(LISTED, SIBLING), [Answer(LISTED, SIBLING)], 1, True, id="another restore loses quorum"),
        pytest.param(REPLACED, [Answer(LISTED, OWN)], 1, False, id="the peer has returned to this cluster"),
        pytest.param(REPLACED, [SILENT, serving(FORMER, OWN)], 1, False, id="this cluster serves"),
    ],
)
def test_later_answers_end_or_keep_a_doubt(
    first: Answer, later: list[Answer], seconds: float, keeps_waiting: bool
) -> None:
    doubts = update_doubts(MEMBER, (), [first], 100.0)
    assert doubts == (Doubt(first, 100.0),)
    doubts = update_doubts(MEMBER, doubts, later, 100.0 + seconds)
    assert bool(reason_to_wait(MEMBER, BOOT, later, doubts)) == keeps_waiting


def test_silence_counts_from_the_last_rejection() -> None:
    doubts = update_doubts(MEMBER, [Doubt(REJECTED, 100.0)], [REJECTED], 130.0)
    assert doubts == (Doubt(REJECTED, 130.0),)


PENDING = dataclasses.replace(MEMBER, has_served=False, needs_run=True)


@pytest.mark.parametrize(
    ("member", "start", "answers", "is_pending"),
    [
        pytest.param(PENDING, BOOT, [], True, id="a boot while everything is silent"),
        pytest.param(PENDING, BOOT, [serving(FORMER, ANCESTOR)], True, id="the previous cluster serves"),
        pytest.param(PENDING, BOOT, [Answer(LISTED, OWN)], True, id="another pending member runs"),
        pytest.param(PENDING, Start(NOW, is_restart=True, is_overridden=True), [], True, id="no grace or override"),
        pytest.param(PENDING, Start(NOW, has_permit=True), [serving(FORMER, ANCESTOR)], False, id="a run starts it"),
        pytest.param(PENDING, BOOT, [Answer(LISTED, OWN, has_served=True)], False, id="the run has started a quorum"),
        pytest.param(dataclasses.replace(PENDING, has_served=True), BOOT, [], False, id="the member has served"),
        pytest.param(dataclasses.replace(PENDING, needs_run=False), BOOT, [], False, id="an earlier release's restore"),
    ],
)
def test_only_a_run_completes_a_restore(
    member: LocalMember, start: Start, answers: list[Answer], is_pending: bool
) -> None:
    assert reason_to_wait(member, start, answers) == (PENDING_RESTORE if is_pending else "")


def witness(voter_id: str, clock: float = NOW, port: int = 2380) -> Answer:
    peer = Peer("fra1", f"https://fra1:{port}", is_listed=True, voter_id=voter_id)
    return Answer(peer, OWN, has_served=True, clock=clock)


LONG_AGO = NOW - SHORT_ABSENCE_SECONDS - 1


@pytest.mark.parametrize(
    ("voter_count", "last_write", "own_clock", "answers", "starts"),
    [
        pytest.param(3, NOW - 30, NOW, [witness("b")], True, id="a majority after a short absence"),
        pytest.param(5, NOW - 30, NOW, [witness("b"), witness("c")], True, id="three of five"),
        pytest.param(1, NOW - 30, NOW, [witness("")], True, id="the only voter, and a standby member"),
        pytest.param(1, NOW - 30, NOW, [], False, id="the only voter has no second clock"),
        pytest.param(3, NOW - 30, NOW, [witness("")], False, id="a learner does not vote"),
        pytest.param(5, NOW - 30, NOW, [witness("b"), witness("b", port=1)], False, id="two URLs of one voter"),
        pytest.param(3, LONG_AGO, NOW, [witness("b")], False, id="a long absence"),
        pytest.param(3, LONG_AGO, LONG_AGO + 30, [witness("b")], False, id="the own clock has stood still"),
        pytest.param(3, LONG_AGO, NOW, [witness("b", LONG_AGO + 30)], False, id="the other clock has stood still"),
        pytest.param(3, NOW + 3600, NOW, [witness("b")], False, id="the last write is in the future"),
        pytest.param(3, NOW - 30, NOW, [witness("b", 0.0)], False, id="the other clock is unknown"),
        pytest.param(3, NOW - 30, NOW, [witness("b"), REPLACED], False, id="a successor has served"),
    ],
)
def test_a_voter_that_was_briefly_away_starts_despite_a_stranger(
    voter_count: int, last_write: float, own_clock: float, answers: list[Answer], starts: bool
) -> None:
    member = dataclasses.replace(MEMBER, voter_count=voter_count, last_write=last_write)
    assert (not reason_to_wait(member, Start(own_clock), [REJECTED, *answers])) == starts
    assert (not reason_to_wait(member, Start(own_clock), answers, [Doubt(REJECTED, 0.0)])) == starts


def test_a_restart_ignores_strangers_but_not_another_restore() -> None:
    restart = Start(NOW, is_restart=True)
    assert not reason_to_wait(MEMBER, restart, [REJECTED, serving(LISTED, UNRELATED)])
    assert reason_to_wait(MEMBER, restart, [REPLACED])
    assert reason_to_wait(MEMBER, restart, [SILENT], [Doubt(REPLACED, 0.0)])


def test_a_cluster_with_tls_asks_each_recorded_address_once_and_with_tls() -> None:
    recorded = {"ams1": "http://AMS1:2380", "fra1": "http://fra1:2380", "fra2": "http://fra2:2380"}
    assert choose_peers([LISTED], recorded, ["https://fra1:2380"]) == (FORMER, LISTED)
    assert choose_peers([], {"fra2": "http://fra2:2380"}, ["https://fra1:2380"]) == (FORMER,)


def test_a_cluster_without_tls_asks_as_recorded() -> None:
    (peer,) = choose_peers([], {"fra2": "http://fra2:2380"}, ["http://fra1:2380"])
    assert peer.url == "http://fra2:2380"
