# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import gate
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    NAMES,
    PEERS,
    URLS,
    B,
    C,
    Client,
    FakeLock,
    Host,
    request_for,
    running,
    update,
    update_with_lock,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_gate_waits_until_peers_are_healthy(formed: Host) -> None:
    formed.healthy_peers = {B}
    naps = []

    def nap() -> None:
        naps.append(1)
        if len(naps) == 5:
            formed.healthy_peers = {B, C}

    formed.on_sleep = nap
    update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert len(naps) >= 5
    assert formed.calls == ["restart"]


def test_gate_times_out_without_changes(formed: Host) -> None:
    formed.healthy_peers = {B}
    before = formed.files.read("etcd.env")
    with pytest.raises(Refused, match="infra3"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, gate_timeout=7.0))
    assert 1007 <= formed.clock.now < 1008
    assert formed.calls == []
    assert formed.files.read("etcd.env") == before
    assert not formed.files.has_previous()

    def restore() -> None:
        formed.healthy_peers = {B, C}
        update(formed, request_for(formed, settings={"ETCD_X": "2"}))

    tried(
        lambda: update(formed, request_for(formed, settings={"ETCD_X": "1"})),
        lambda: update(formed, request_for(formed, settings={"ETCD_X": "1"}, allow_downtime=True)),
        restore,
        mentions=["etcd_allow_downtime=true"],
    )


def test_denied_health_check_is_not_unhealthy(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """The servers do not trust our certificate."""
    denied = ObservedEndpoint("https://127.0.0.1:2379", healthy=False, problem="not trusted", denied=True)
    observe = Client.observe
    monkeypatch.setattr(Client, "observe", lambda _self: denied)
    for allow_downtime in (False, True):
        with pytest.raises(Refused, match="not trusted"):
            update(formed, request_for(formed, settings={"ETCD_X": "1"}, allow_downtime=allow_downtime))
    assert formed.calls == []
    request = request_for(formed, action="start", wait_for_quorum=False, settings={"ETCD_X": "1"})
    with pytest.raises(Refused, match="not trusted") as caught:
        update(formed, dataclasses.replace(request, simultaneous=True))
    assert "temporary" not in caught.value.details
    with pytest.raises(Refused, match="not trusted") as caught:
        update(formed, request)
    assert caught.value.details["temporary"]
    assert formed.calls == []

    def mend(mended: t.Callable[[Client], bool]) -> None:
        monkeypatch.setattr(Client, "observe", lambda self: observe(self) if mended(self) else denied)
        update(formed, request)

    tried(
        lambda: update(formed, request),
        lambda: mend(lambda client: client.id != ME),
        lambda: mend(lambda _client: True),
    )


def test_unusable_client_is_not_unhealthy(formed: Host) -> None:
    def connect(url: str) -> t.Any:
        raise InvalidInput("ca.crt holds no certificate")

    with pytest.raises(Refused, match=r"ca\.crt"):
        ServerUpdate(
            dataclasses.replace(formed.context(), connect=connect), request_for(formed, settings={"ETCD_X": "1"})
        ).run()
    assert formed.calls == []


def test_gate_needs_peers_to_reach_each_other(formed: Host) -> None:
    """Each is only healthy because it is connected to this one."""
    formed.closed = set(PEERS.values())
    request = request_for(formed, settings={"ETCD_X": "1"})
    with pytest.raises(Refused, match=f"{PEERS[B]}.*{PEERS[C]}"):
        update(formed, request)
    assert formed.calls == []
    formed.closed = {PEERS[B]}
    formed.leader = ME
    result = update(formed, dataclasses.replace(request, transfer_to=("infra2",)))
    assert result.actions[0] == "transfer leadership to infra3", "the one that others can reach"
    assert not result.downtime


def test_known_peer_urls_are_used_if_members_advertise_loopback(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    listed = tuple(Member(one, NAMES[one], (PEERS.get(one, "http://a:2380"),), (URLS[ME],)) for one in (ME, B, C))
    monkeypatch.setattr(Host, "members", lambda _self: listed)
    lock = FakeLock()
    assert not update_with_lock(formed, lock).downtime
    assert "take 2" in lock.log
    assert formed.calls == ["restart"]


def test_unhealthy_member_passes_the_gate_after_an_election(formed: Host) -> None:
    formed.healthy_peers = set()
    running(formed).environment["ETCD_BEHAVE"] = "sick"
    begun = formed.clock.now
    update(formed, request_for(formed))
    assert gate.UNHEALTHY_AFTER_SECONDS <= formed.clock.now - begun < gate.UNHEALTHY_AFTER_SECONDS + 1


def test_a_slow_election_is_no_outage(formed: Host) -> None:
    """With an election timeout of 5 s, the members of a distant cluster have no leader for 9 s."""
    running(formed).environment.update(ETCD_BEHAVE="sick", ETCD_ELECTION_TIMEOUT="5000")
    formed.healthy_peers = set()

    def elect() -> None:
        if formed.clock.now >= 1009:
            running(formed).environment.pop("ETCD_BEHAVE", None)
            formed.healthy_peers = {B}

    formed.on_sleep = elect
    with pytest.raises(Refused, match="infra3"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.calls == []


def test_a_member_that_answers_no_clients_may_still_be_needed(formed: Host) -> None:
    """Of three members one is down, and another one serves: it has a quorum with this one."""
    running(formed).environment["ETCD_BEHAVE"] = "sick"
    formed.healthy_peers = {B}
    request = request_for(formed, settings={"ETCD_X": "1"})
    with pytest.raises(Refused, match="infra3"):
        update(formed, request)
    assert formed.calls == []
    assert update(formed, dataclasses.replace(request, allow_downtime=True)).downtime


def test_recovered_member_must_pass_the_gate(formed: Host) -> None:
    formed.healthy_peers = {B}
    running(formed).environment["ETCD_BEHAVE"] = "sick"

    def recover() -> None:
        running(formed).environment.pop("ETCD_BEHAVE", None)

    formed.on_sleep = recover
    with pytest.raises(Refused, match="infra3"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))


def test_no_downtime_is_reported_if_the_others_recover_while_the_lock_is_awaited(formed: Host) -> None:
    formed.healthy_peers = {B}
    lock = FakeLock(others=2)

    def recover() -> None:
        if any(entry.startswith("take") for entry in lock.log):
            formed.healthy_peers = {B, C}

    formed.on_sleep = recover
    result = update_with_lock(formed, lock, allow_downtime=True)
    assert formed.calls == ["restart"]
    assert not result.downtime
    assert result.notes == []


def test_allow_downtime_gives_the_other_members_a_short_time_to_recover(formed: Host) -> None:
    formed.healthy_peers = {B}
    begun = formed.clock.now
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}, allow_downtime=True))
    assert result.downtime
    assert any("infra3" in note for note in result.notes)
    assert gate.GRACE_SECONDS <= formed.clock.now - begun < gate.GRACE_SECONDS + 2


def test_single_voter_restarts_at_once(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Host, "members", lambda _self: (Member(ME, "infra1", (), (URLS[ME],)),))
    formed.leader = ME
    begun = formed.clock.now
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert result.downtime
    assert not any("leader" in note for note in result.notes)
    assert formed.clock.now == begun
    assert formed.calls == ["restart"]


def test_two_voters_need_allow_downtime(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    two = tuple(Member(one, NAMES[one], (), (URLS[one],)) for one in (ME, B))
    monkeypatch.setattr(Host, "members", lambda _self: two)

    def restart() -> None:
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))

    def restart_with_downtime() -> None:
        begun = formed.clock.now
        assert update(formed, request_for(formed, settings={"ETCD_X": "1"}, allow_downtime=True)).downtime
        assert formed.clock.now == begun

    with pytest.raises(Refused) as refusal:
        restart()
    assert "other members" not in refusal.value.remedy, "both members are healthy"
    tried(restart, restart_with_downtime, mentions=["etcd_allow_downtime=true"])


def test_healthy_server_passes_the_gate_even_if_start_was_planned(formed: Host) -> None:
    formed.healthy_peers = {B}
    with pytest.raises(Refused):
        update(formed, request_for(formed, action="start", wait_for_quorum=False, settings={"ETCD_X": "1"}))
    update(formed, request_for(formed, action="restart", wait_for_quorum=False, settings={"ETCD_X": "1"}))


@pytest.mark.parametrize("phase", ["turn", "start"])
def test_recovered_member_is_not_restarted_simultaneously(formed: Host, phase: str) -> None:
    """A plan made without quorum restarts all members at once, which would be an outage with quorum."""
    process = running(formed)
    request = request_for(formed, action="start", wait_for_quorum=False, simultaneous=True, settings={"ETCD_X": "1"})
    with pytest.raises(Refused):
        update(formed, request, phase)
    assert running(formed) is process
    tried(
        lambda: update(formed, request, phase),
        lambda: update(formed, request_for(formed, settings={"ETCD_X": "1"}), phase),
    )


def test_learner_gets_the_member_list_from_peers(formed: Host) -> None:
    formed.learner = True
    formed.healthy_peers = {B}
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert result.actions[-1] == "restart etcd"


def test_no_restart_without_member_list(formed: Host) -> None:
    formed.learner = True
    with pytest.raises(Refused):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, peers=(), allow_downtime=True))
    assert formed.calls == []


@pytest.mark.parametrize(("transfer_to", "target"), [((), B), (("infra3",), C), (("infra1", "nobody"), B)])
def test_leader_transfers_leadership(formed: Host, transfer_to: tuple[str, ...], target: str) -> None:
    formed.leader = ME
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}, transfer_to=transfer_to))
    assert result.actions[0] == f"transfer leadership to {NAMES[target]}"
    assert formed.calls == [f"move leader to {target}", "restart"]


@pytest.mark.parametrize(("transfer_to", "target"), [((), C), (("infra2", "infra3"), C), (("infra2",), B)])
def test_the_lag_decides_between_equally_preferred_voters(
    formed: Host, monkeypatch: pytest.MonkeyPatch, transfer_to: tuple[str, ...], target: str
) -> None:
    observe = Client.observe

    def observe_with_lag(client: Client) -> ObservedEndpoint:
        endpoint = observe(client)
        if endpoint.status is None:
            return endpoint
        raft_index = 100 if endpoint.status.member_id == B else 900
        return dataclasses.replace(endpoint, status=dataclasses.replace(endpoint.status, raft_index=raft_index))

    monkeypatch.setattr(Client, "observe", observe_with_lag)
    formed.leader = ME
    update(formed, request_for(formed, settings={"ETCD_X": "1"}, transfer_to=transfer_to))
    assert formed.calls == [f"move leader to {target}", "restart"]


def test_follower_transfers_nothing(formed: Host) -> None:
    update(formed, request_for(formed, settings={"ETCD_X": "1"}, transfer_to=("infra3",)))
    assert formed.calls == ["restart"]


def test_failed_leadership_transfer_is_noted(formed: Host) -> None:
    formed.leader, formed.transfer = ME, False
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    (note,) = result.notes
    assert re.search("infra2.*bad leader transferee", note)
    assert result.actions[-1] == "restart etcd"


def test_slow_leadership_transfer_is_noted(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    formed.leader = ME
    monkeypatch.setattr(Client, "move_leader", lambda *_args, **_options: None)
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    (note,) = result.notes
    assert re.search("infra2.*3 s", note)
    assert not any("infra2" in action for action in result.actions)


def test_leadership_transfer_waits_for_a_new_leader(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    formed.leader = ME
    moved: list[float] = []

    def begin(self: Client, member_id: str, **_options: t.Any) -> None:
        self.host.leader = ""
        self.host.on_sleep = elect

    def elect() -> None:
        if formed.clock.now > 1000.5 and not moved:
            moved.append(formed.clock.now)
            formed.leader = B

    monkeypatch.setattr(Client, "move_leader", begin)
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert moved
    assert result.notes == []
    restarted = running(formed).started
    assert moved[0] <= restarted


def test_member_without_readable_status_counts_by_its_url(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    observe = Client.observe

    def discreet(self: Client) -> ObservedEndpoint:
        return observe(self) if self.id == ME else dataclasses.replace(observe(self), status=None)

    monkeypatch.setattr(Client, "observe", discreet)
    update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.calls == ["restart"]


def test_leadership_is_never_transferred_to_an_unhealthy_member(formed: Host) -> None:
    formed.leader = ME
    formed.healthy_peers, formed.closed = {C}, {PEERS[C]}
    update(formed, request_for(formed, settings={"ETCD_X": "1"}, transfer_to=("infra2",), allow_downtime=True))
    assert f"move leader to {C}" in formed.calls


def test_leader_without_a_healthy_voter_is_restarted_with_a_note(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    members = tuple(Member(one, NAMES[one], (), (URLS[one],), is_learner=one == B) for one in (ME, B))
    monkeypatch.setattr(Host, "members", lambda _self: members)
    formed.leader = ME
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.calls == ["restart"], "a learner cannot lead"
    assert any("leader" in note for note in result.notes)


@pytest.mark.parametrize(("data_id", "planned_id"), [(ME, ""), ("", ME)], ids=["from the data", "from the plan"])
def test_server_that_reports_no_id_is_still_recognized_as_a_voter(
    formed: Host, monkeypatch: pytest.MonkeyPatch, data_id: str, planned_id: str
) -> None:
    observe = Client.observe
    monkeypatch.setattr(Client, "observe", lambda self: dataclasses.replace(observe(self), status=None))
    formed.data_id, formed.healthy_peers = data_id, {B}
    with pytest.raises(Refused, match="infra3"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, member_id=planned_id, gate_timeout=1.0))


def test_id_that_the_server_reports_identifies_it_at_the_gate(formed: Host) -> None:
    formed.data_id, formed.healthy_peers = "", {B}
    with pytest.raises(Refused, match="infra3"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, gate_timeout=1.0))


def test_unhealthy_server_of_a_cluster_without_quorum_restarts_with_the_others(formed: Host) -> None:
    running(formed).environment["ETCD_BEHAVE"] = "sick"
    formed.healthy_peers = {B}
    begun = formed.clock.now
    update(formed, request_for(formed, action="start", wait_for_quorum=False, simultaneous=True))
    assert (formed.calls, formed.clock.now) == (["restart"], begun)


def test_denied_login_does_not_hide_an_unhealthy_member_if_peers_return_the_member_list(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    observe = Client.observe

    def deny_own_server(client: Client) -> ObservedEndpoint:
        observed = observe(client)
        return dataclasses.replace(observed, members=None, denied=True, problem="no.") if client.id == ME else observed

    monkeypatch.setattr(Client, "observe", deny_own_server)
    formed.healthy_peers = {B}
    with pytest.raises(Refused, match=r"infra3.*etcd_allow_downtime"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, gate_timeout=1.0))


@pytest.mark.parametrize("is_learner", [False, True])
def test_each_member_is_checked_once_per_round(formed: Host, monkeypatch: pytest.MonkeyPatch, is_learner: bool) -> None:
    """A round with a member that is down takes a timeout for each check, and must end before the lock expires."""
    observe, checked = Client.observe, []

    def record(client: Client) -> ObservedEndpoint:
        checked.append(client.id)
        return observe(client)

    monkeypatch.setattr(Client, "observe", record)
    formed.learner = is_learner
    update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert checked == [ME, B, C]


def test_learners_are_not_checked_at_the_gate(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """An unreachable standby data center would cost a timeout in each round, although its members do not vote."""
    members = (*formed.members(), Member("d4", "standby1", (), ("http://standby:2379",), is_learner=True))
    monkeypatch.setattr(Host, "members", lambda _self: members)
    monkeypatch.setitem(URLS, "d4", "http://standby:2379")
    with mock.patch.object(Client, "observe", autospec=True, side_effect=Client.observe) as observe:
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert {call.args[0].id for call in observe.call_args_list} == {ME, B, C}


def test_leader_does_not_count_or_choose_itself_if_it_is_among_the_peers(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    members = tuple(Member(one, NAMES[one], (f"http://{one}:2380",), (URLS[one],)) for one in (ME, B, C))
    monkeypatch.setattr(Host, "members", lambda _self: members)
    formed.leader, lock = ME, FakeLock()
    update_with_lock(formed, lock, peers=tuple(URLS.values()), transfer_to=("infra1",))
    assert formed.calls == [f"move leader to {B}", "restart"]
    assert "take 2" in lock.log, "the lock must outlive the server"


def test_allow_downtime_applies_within_a_short_gate_timeout(formed: Host) -> None:
    formed.healthy_peers = {B}
    assert update(formed, request_for(formed, settings={"ETCD_X": "1"}, allow_downtime=True, gate_timeout=0.0)).downtime
