# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what an update and a drain do about a member that could not start again, or that its peers cannot reach."""

from __future__ import annotations

import dataclasses
import functools
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import NAME_UNRESOLVED
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.connectivity import Survey
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.version import VersionChange
from ansible_collections.quorum.etcd.plugins.module_utils._core.choices import (
    FAIL_UNLESS_CONNECTED,
    NO_PEER_CHECK,
    ROLL_BACK_UNLESS_CONNECTED,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    Problem,
    Refused,
    ServerFailed,
    host_problem,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import TLS, UNREACHABLE, UNRESOLVED, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Member,
    ObservedEndpoint,
    ObservedProcess,
    ObservedService,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check.obstacles import NextStart
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import drain
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import Context, UpdateResult
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    BOOTSTRAP,
    ME,
    NAMES,
    PEERS,
    URLS,
    B,
    C,
    Client,
    FakeLock,
    Host,
    expect_rollback,
    request_for,
    running,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ADDRESSES = {B: ("10.0.0.2",), C: ("10.0.0.3",)}
OWN_URL = "http://a:2380"
WRONG = {"ETCD_LISTEN_PEER_URLS": "http://192.0.2.9:2380"}
BROKEN_UNIT = host_problem("unit-cannot-start", "a hook is missing", "Restore the hook.")


class Network:
    """The network of a fake host. No peer reaches a server that has the settings ``WRONG``."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.outgoing: dict[str, str] = {}
        self.sources = ["10.0.0.2", "10.0.0.3"]
        self.obstacles: tuple[Problem, ...] = ()
        self.starts: list[NextStart] = []

    def survey(
        self,
        process: ObservedProcess,
        _environment: t.Mapping[str, str],
        _unit: str,
        others: t.Sequence[Member],
        wanted: t.Container[str],
    ) -> Survey:
        links = [
            ObservedLink(one.id, PEERS[one.id], self.outgoing.get(one.id, "")) for one in others if one.id in wanted
        ]
        is_reachable = process.environment.get("ETCD_LISTEN_PEER_URLS") != WRONG["ETCD_LISTEN_PEER_URLS"]
        return Survey(tuple(links), ADDRESSES, tuple(self.sources) if is_reachable else ())

    def find_obstacles(self, start: NextStart) -> tuple[Problem, ...]:
        self.starts.append(start)
        return self.obstacles

    def context(self) -> Context:
        self.host.calls.clear()
        lock = t.cast("t.Any", FakeLock())
        return dataclasses.replace(
            self.host.context(),
            lock=lock,
            is_closed_here=lambda _url: "192.0.2.1" not in running(self.host).environment["ETCD_LISTEN_CLIENT_URLS"],
            survey_peers=self.survey,
            start_obstacles=self.find_obstacles,
        )

    def restart(self, settings: t.Mapping[str, str] | None = None, phase: str = "turn", **more: t.Any) -> UpdateResult:
        more = {"peer_check": ROLL_BACK_UNLESS_CONNECTED, "gate_timeout": 5.0, "member_id": ME, **more}
        request = request_for(self.host, settings=settings or {"ETCD_X": "1"}, **more)
        return ServerUpdate(self.context(), request, phase=phase).run()

    def drain(self, **more: t.Any) -> drain.Drain:
        more = {"peer_check": FAIL_UNLESS_CONNECTED, "gate_timeout": 5.0, "start_timeout": 5.0, **more}
        return drain.Drain(self.context(), request_for(self.host, **more))

    def repair(self) -> UpdateResult:
        self.outgoing, self.sources, self.obstacles, self.host.activity = {}, ["10.0.0.2", "10.0.0.3"], (), {}
        return self.restart()


@pytest.fixture
def network(formed: Host, monkeypatch: pytest.MonkeyPatch) -> Network:
    members = Host.members

    def with_own_url(host: Host) -> tuple[Member, ...]:
        own, *others = members(host)
        return (dataclasses.replace(own, peer_urls=(OWN_URL,)), *others)

    monkeypatch.setattr(Host, "members", with_own_url)
    monkeypatch.setattr(drain, "set_drained", lambda _service, _away: None)
    return Network(formed)


def refusal_codes(error: Refused) -> list[str]:
    return [refusal["code"] for refusal in error.details.get("refusals", ())]


# Before a restart


def test_a_server_that_could_not_start_again_is_not_stopped(network: Network) -> None:
    network.obstacles = (host_problem("tls-file-unusable", "/peer.key is unreadable", "Correct its mode."),)
    for attempt in (functools.partial(network.restart, allow_downtime=True), network.drain().begin):
        with pytest.raises(Refused, match=r"/peer\.key") as caught:
            attempt()
        assert (refusal_codes(caught.value), network.host.calls) == (["tls-file-unusable"], [])
        assert caught.value.remedy.startswith("Correct its mode.")
    assert [(start.environment.get("ETCD_X"), start.after_reboot) for start in network.starts] == [
        ("1", False),
        (None, True),
    ]
    assert [start.version for start in network.starts] == ["3.6.14", "3.6.14"]


def test_each_start_check_is_skipped_by_its_own_code(network: Network) -> None:
    network.obstacles = (BROKEN_UNIT, host_problem("binary-unusable", "etcd is missing", "Install etcd."))
    codes = ("unit-cannot-start", "binary-unusable")
    tried(
        lambda: network.restart(skip_start_checks=codes[:1]),
        lambda: network.restart(skip_start_checks=codes),
        mentions=["etcd_skip_start_checks=" + ",".join(codes)],
    )
    assert network.host.calls == ["restart"]
    warnings = network.drain(skip_start_checks=codes).begin().warnings
    assert [code in warning for code, warning in zip(codes, warnings)] == [True, True]
    assert network.host.calls == ["stop"]


def test_the_check_of_the_data_files_is_never_skipped(network: Network) -> None:
    network.obstacles = (BROKEN_UNIT, host_problem("data-files-unusable", "the WAL was deleted", "Take a backup."))
    with pytest.raises(Refused) as caught:
        network.restart(skip_start_checks=("data-files-unusable",), allow_downtime=True)
    assert (refusal_codes(caught.value), network.host.calls) == (["unit-cannot-start", "data-files-unusable"], [])
    assert "etcd_skip_start_checks" not in caught.value.remedy


@pytest.mark.parametrize("is_drain", [False, True])
def test_the_only_voter_skips_a_failed_check_only_if_downtime_is_allowed(
    network: Network, monkeypatch: pytest.MonkeyPatch, is_drain: bool
) -> None:
    monkeypatch.setattr(Host, "members", lambda _host: (Member(ME, "infra1", (), (URLS[ME],)),))
    network.obstacles = (BROKEN_UNIT,)

    def stop(**options: t.Any) -> UpdateResult:
        assert network.host.calls == []
        options["skip_start_checks"] = (BROKEN_UNIT.code,)
        return network.drain(**options).begin() if is_drain else network.restart(**options)

    tried(stop, lambda: stop(allow_downtime=True), mentions=["etcd_allow_downtime=true"])


def test_a_failed_connection_check_names_its_way_out(network: Network) -> None:
    network.outgoing = {B: TLS}
    with pytest.raises(Refused) as caught:
        network.restart()
    assert refusal_codes(caught.value) == ["peer-unreachable"]
    tried(network.restart, lambda: network.restart(verify_ports=False), mentions=["etcd_verify_ports: false"])


def test_a_refusal_after_a_change_is_a_failure(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(VersionChange, "cancel_downgrade", lambda _change: ["cancel the downgrade"])
    network.outgoing = {B: TLS}
    with pytest.raises(Refused) as caught:
        network.restart(downgrade="cancel")
    assert refusal_codes(caught.value) == []


def test_nothing_keeps_an_unhealthy_server_from_restarting(network: Network) -> None:
    network.obstacles, network.outgoing = (host_problem("tls-file-unusable", "no", "no"),), {B: TLS, C: TLS}
    running(network.host).environment["ETCD_BEHAVE"] = "sick"
    assert network.restart(action="start", wait_for_quorum=False, peer_check=NO_PEER_CHECK).changed
    assert network.host.calls == ["restart"]


@pytest.mark.parametrize("fault", [UNRESOLVED, UNREACHABLE, TLS])
def test_a_member_that_could_not_reconnect_is_not_stopped(network: Network, fault: str) -> None:
    network.outgoing = {C: fault}
    with pytest.raises(Refused, match=f"{NAMES[ME]}.*{NAMES[C]}.*{PEERS[C]}") as caught:
        network.restart(allow_downtime=True)
    assert network.host.calls == []
    assert "downtime" not in str(caught.value)
    tried(network.restart, network.repair)


@pytest.mark.parametrize(
    ("outgoing", "options", "passes"),
    [
        ({B: UNREACHABLE, C: UNRESOLVED}, {"repairs_connections": True}, True),
        ({C: UNREACHABLE}, {"excused_peers": (C,)}, True),
        ({B: UNREACHABLE}, {"excused_peers": (C,)}, False),
        ({C: TLS}, {"repairs_connections": True}, False),
        ({C: TLS}, {"excused_peers": (C,)}, True),
        ({B: TLS, C: TLS}, {"excused_peers": (B, C)}, False),
        ({B: TLS, C: TLS}, {"verify_ports": False}, True),
    ],
)
def test_a_fault_does_not_block_the_run_that_repairs_it(
    network: Network, outgoing: dict[str, str], options: dict[str, t.Any], passes: bool
) -> None:
    network.outgoing = outgoing
    if passes:
        network.restart(peer_check=NO_PEER_CHECK, **options)
    else:
        with pytest.raises(Refused):
            network.restart(peer_check=NO_PEER_CHECK, **options)
    assert network.host.calls == ["restart"] * passes


def test_a_peer_may_connect_from_the_address_of_another_member(network: Network) -> None:
    network.sources, network.host.activity = ["10.0.0.2"], {C: {ME: False, B: True}}
    for attempt in (network.restart, network.drain().begin):
        with pytest.raises(Refused, match=f"{NAMES[C]}.*{OWN_URL}"):
            attempt()
    network.host.activity = {}
    assert network.restart().changed
    network.drain().begin()
    assert network.host.process is None


def test_a_missing_source_address_is_no_proof_without_the_metrics_of_that_peer(
    network: Network, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Client, "peer_activity", lambda _client, **_options: None)
    network.sources = ["10.0.0.2"]
    assert network.restart().changed


def test_a_member_that_connects_the_others_is_not_stopped(network: Network) -> None:
    network.host.activity = {B: {ME: True, C: False}, C: {ME: True}}
    with pytest.raises(Refused, match=f"{NAMES[B]} and {NAMES[C]}"):
        network.restart()
    assert network.restart({"ETCD_X": "2"}, allow_downtime=True).changed
    tried(network.restart, network.repair, mentions=["quorum.etcd.status"])


@pytest.mark.parametrize(
    ("problem", "activity", "runs"),
    [
        ("did not answer", {C: True}, True),
        (f"cannot be reached: {NAME_UNRESOLVED}", {C: False}, True),
        ("cannot be reached: [Errno 111] Connection refused", {C: False}, False),
    ],
)
def test_no_downtime_is_advised_for_a_running_member_that_this_host_cannot_query(
    network: Network, monkeypatch: pytest.MonkeyPatch, problem: str, activity: dict[str, bool], runs: bool
) -> None:
    observe, blocked = Client.observe, {URLS[C]}
    monkeypatch.setattr(
        Client,
        "observe",
        lambda client: (
            ObservedEndpoint(client.endpoint, False, problem) if client.endpoint in blocked else observe(client)
        ),
    )
    network.host.activity = {ME: activity}
    with pytest.raises(Refused, match=NAMES[C]) as caught:
        network.restart()
    assert (problem in caught.value.message, "etcd_allow_downtime" in caught.value.remedy) == (runs, not runs)

    def open_port() -> None:
        blocked.clear()
        network.restart()

    tried(network.restart, open_port)


def test_the_phase_check_refuses_like_an_update_but_changes_nothing(network: Network) -> None:
    assert not network.restart(phase="check").changed
    assert (network.host.calls, network.host.files.has_previous()) == ([], False)
    network.outgoing = {B: TLS}
    with pytest.raises(Refused):
        network.restart(phase="check")


def test_a_peer_url_of_another_server_is_refused_without_a_restart(network: Network) -> None:
    def check(url: str, **more: t.Any) -> UpdateResult:
        context = dataclasses.replace(network.context(), leads_elsewhere=lambda _process, tested: tested != OWN_URL)
        request = request_for(network.host, settings={"ETCD_INITIAL_ADVERTISE_PEER_URLS": url}, **more)
        return ServerUpdate(context, request, phase="check").run()

    tried(lambda: check(PEERS[B]), lambda: check(OWN_URL), mentions=["etcd_address"])
    assert not check(PEERS[B], verify_ports=False).changed


# After a start


def test_a_member_that_nobody_reaches_is_rolled_back(network: Network) -> None:
    with expect_rollback(f"{NAMES[B]} and {NAMES[C]}.*{OWN_URL}.*192.0.2.9"):
        network.restart(WRONG)
    assert network.host.calls == ["restart", "stop", "restart"]
    assert "ETCD_LISTEN_PEER_URLS" not in running(network.host).environment
    tried(
        lambda: network.restart(WRONG),
        network.restart,
        lambda: network.restart(WRONG, verify_ports=False),
        mentions=["etcd_listen_address", "etcd_verify_ports: false"],
    )


@pytest.mark.parametrize(
    "error", ["client certificate authentication failed", "transport: certificate serial 0c revoked"]
)
def test_the_failure_quotes_why_the_server_rejects_its_peers(network: Network, error: str) -> None:
    network.host.log_lines = (f'{{"msg":"rejected connection on peer endpoint","error":"{error}"}}', '{"error":"EOF"}')
    with expect_rollback(error):
        network.restart(WRONG)
    tried(lambda: network.restart(WRONG), network.restart, mentions=["etcd_settings"])


def test_a_voter_that_no_longer_listens_at_its_client_url_is_rolled_back(network: Network) -> None:
    advertised = {"ETCD_ADVERTISE_CLIENT_URLS": "http://192.0.2.1:2379"}
    loopback = {**advertised, "ETCD_LISTEN_CLIENT_URLS": URLS[ME]}
    network.restart(advertised)
    with expect_rollback("192.0.2.1:2379"):
        network.restart(loopback)
    tried(lambda: network.restart(loopback), lambda: network.restart(advertised), mentions=["etcd_verify_ports: false"])
    assert network.restart({**loopback, STANDS_BY: "ams"}).changed
    assert network.restart({**loopback, "ETCD_X": "1"}).changed, "the update has not closed the URL"
    network.restart(advertised)
    assert network.restart(loopback, verify_ports=False).changed


def test_a_failure_names_the_peer_urls_that_are_configured_afterwards(network: Network) -> None:
    network.restart({"ETCD_INITIAL_ADVERTISE_PEER_URLS": OWN_URL})
    moved = {**WRONG, "ETCD_INITIAL_ADVERTISE_PEER_URLS": "http://a:2390"}
    for peer_check, url in ((ROLL_BACK_UNLESS_CONNECTED, OWN_URL), (FAIL_UNLESS_CONNECTED, "http://a:2390")):
        with pytest.raises(ServerFailed) as caught:
            network.restart(moved, peer_check=peer_check)
        assert caught.value.details["peer_urls"] == [url]


def test_the_run_after_an_interruption_checks_the_connections(network: Network) -> None:
    network.restart(WRONG, phase="start")
    with expect_rollback():
        network.restart(WRONG, action="sync_files", wait_for_quorum=False)


def test_a_new_member_that_nobody_reaches_keeps_running(network: Network) -> None:
    network.host.stop()
    network.host.data_state = "absent"
    with pytest.raises(ServerFailed, match=OWN_URL):
        network.restart(WRONG, action="bootstrap", bootstrap=BOOTSTRAP, peer_check=FAIL_UNLESS_CONNECTED)
    assert network.host.calls == ["start"]


def test_no_rollback_stops_a_member_that_the_quorum_needs(network: Network) -> None:
    network.host.on_sleep = lambda: network.host.healthy_peers.discard(C)
    with pytest.raises(ServerFailed) as caught:
        network.restart(WRONG)
    assert (network.host.calls, caught.value.details["rolled_back"]) == (["restart"], False)


def test_the_check_waits_for_a_peer_that_connects_late(network: Network) -> None:
    network.sources = ["10.0.0.2"]
    network.host.on_sleep = lambda: network.sources.append("10.0.0.3")
    assert network.restart(repairs_connections=True).changed


@pytest.mark.parametrize("was_heard", [False, True])
def test_a_peer_that_is_down_need_not_connect(network: Network, was_heard: bool) -> None:
    network.host.healthy_peers, network.host.activity = {B}, {ME: {B: True, **({C: False} if was_heard else {})}}
    network.sources, network.outgoing = ["10.0.0.2"], {C: UNREACHABLE}
    assert network.restart(allow_downtime=True, gate_timeout=20.0).changed


@pytest.mark.parametrize(("logged", "passes"), [((), True), ((B, C), True), ((B,), False)])
def test_behind_nat_the_log_shows_which_peers_connect(network: Network, logged: tuple[str, ...], passes: bool) -> None:
    network.sources = ["172.17.0.1"]
    line = "established a TCP streaming connection with peer {} (stream Message writer)"
    network.host.log_lines = tuple(map(line.format, logged))
    if passes:
        assert network.restart().changed
    else:
        with expect_rollback(NAMES[C]):
            network.restart()


# Reboots


def test_a_reboot_fails_if_the_host_has_lost_the_names_of_its_peers(network: Network) -> None:
    network.drain().begin()
    network.outgoing, network.host.healthy_peers = {B: UNRESOLVED, C: UNRESOLVED}, set()
    network.host.activity = {ME: {B: False, C: False}}
    with pytest.raises(ServerFailed, match=f"{PEERS[B]}.*{PEERS[C]}") as caught:
        network.drain().end()
    assert "log" in caught.value.details, "the role does not start the member a second time"
    assert network.drain(peer_check=NO_PEER_CHECK).end().pid == running(network.host).pid


@pytest.mark.parametrize(
    ("outgoing", "sources", "stops"),
    [
        ({}, ["10.0.0.2"], False),
        ({C: UNRESOLVED}, ["10.0.0.2", "10.0.0.3"], False),
        ({B: TLS, C: TLS}, ["10.0.0.2", "10.0.0.3"], False),
        ({}, [], True),
        ({B: UNREACHABLE, C: UNREACHABLE}, ["10.0.0.2", "10.0.0.3"], True),
    ],
)
def test_a_drain_is_refused_for_a_fault_unless_the_reboot_may_repair_it(
    network: Network, outgoing: dict[str, str], sources: list[str], stops: bool
) -> None:
    network.outgoing, network.sources = outgoing, sources
    network.host.activity = {C: {ME: "10.0.0.3" in sources, B: True}}
    if stops:
        network.drain().begin()
    else:
        with pytest.raises(Refused) as caught:
            network.drain().begin()
        assert caught.value.details["temporary"]
    assert network.host.calls == ["stop"] * stops


def test_a_shutdown_only_waits_for_the_other_members(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    observed = Host.observed

    def shutting_down(host: Host) -> ObservedService:
        return dataclasses.replace(observed(host), state="deactivating")

    monkeypatch.setattr(Host, "observed", shutting_down)
    network.obstacles, network.outgoing, network.sources = (
        (host_problem("tls-file-unusable", "no", "no"),),
        {B: TLS},
        ["10.0.0.2"],
    )
    network.host.activity = {C: {ME: False, B: True}}
    began = network.host.clock.now
    network.host.on_sleep = lambda: network.sources.append("10.0.0.3")
    network.drain().begin()
    assert 0 < network.host.clock.now - began < 5
