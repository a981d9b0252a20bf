# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test returning an adopted server to its previous supervisor."""

from __future__ import annotations

import dataclasses
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServerFailed, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint, Supervisor
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateResult
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.unadopt import Unadoption, unadopt_server
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ENVIRONMENT,
    ME,
    PEERS,
    THEIRS,
    B,
    C,
    Client,
    FakeKeepers,
    FakeLock,
    Host,
    Killed,
    request_for,
    running,
    store_members,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.fixture(params=[None, "theirs", "container"], ids=["packaged unit", "hand-written unit", "container"])
def adopted(formed: Host, request: pytest.FixtureRequest) -> Host:
    """Return a member that was unmanaged and has been adopted."""
    return adopt(formed, request.param)


def adopt(formed: Host, previous_unit: str | None) -> Host:
    formed.files.clear()
    formed.written = formed.loaded = None if previous_unit == "container" else previous_unit
    formed._run()
    formed.keeper = Supervisor("docker", "etcd1", restarts="always") if previous_unit == "container" else None
    update(formed, request_for(formed))
    formed.calls.clear()
    return formed


def unadopt(host: Host, *, check_mode: bool = False) -> UpdateResult:
    return Unadoption(host.context(), check_mode=check_mode).run()


def test_previous_unit_runs_again(adopted: Host) -> None:
    assert adopted.process is not None
    assert adopted.process.environment == ENVIRONMENT
    before = adopted.process.pid
    assert unadopt(adopted, check_mode=True).changed
    assert adopted.process.pid == before
    result = unadopt(adopted)
    assert result.changed
    assert result.member_id == ME
    assert adopted.process.environment == THEIRS
    assert os.listdir(adopted.files.config_dir) == []
    assert not unadopt(adopted).changed


def test_unadopted_server_can_be_adopted_again(adopted: Host) -> None:
    unadopt(adopted)
    update(adopted, request_for(adopted))
    assert adopted.process is not None
    assert adopted.process.environment == ENVIRONMENT


def test_killed_unadoption_can_be_continued_or_reversed(adopted: Host) -> None:
    number = 0
    while True:
        number += 1
        for continues in (unadopt, lambda host: update(host, request_for(host))):
            adopted.calls.clear()
            adopted.kill_at = number
            try:
                unadopt(adopted)
            except Killed:
                adopted.kill_at = 0
                continues(adopted)
                assert adopted.process is not None
            else:
                assert number > 2
                return
            update(adopted, request_for(adopted))


@pytest.mark.long
@pytest.mark.parametrize("call", ["unlink", "rename"])
def test_a_run_that_is_killed_while_it_removes_files_is_continued(
    adopted: Host, call: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    original: t.Callable[..., None] = getattr(os, call)
    remaining = [0]

    def killed(*arguments: t.Any, **options: t.Any) -> None:
        remaining[0] -= 1
        if remaining[0] == 0:
            raise Killed
        original(*arguments, **options)

    monkeypatch.setattr(os, call, killed)
    for number in range(1, 50):
        remaining[0] = number
        try:
            unadopt(adopted)
        except Killed:
            unadopt(adopted)
            assert adopted.process is not None
            assert adopted.process.environment == THEIRS
        else:
            assert number > 2
            break
        assert [name for name in os.listdir(adopted.files.config_dir) if not name.startswith(".")] == []
        update(adopted, request_for(adopted))


def test_certificates_that_the_former_unit_uses_stay(adopted: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """The former tool may have had them in the same directory, under the same names."""
    directory = Path(adopted.files.path("tls"))
    directory.mkdir()
    for name in ("server.crt", "server.key", "peer.crt", "ca-0123456789ab.crt", "ca.crt"):
        (directory / name).touch()
    monkeypatch.setitem(THEIRS, "ETCD_CERT_FILE", f"{directory}/server.crt")
    monkeypatch.setitem(THEIRS, "ETCD_KEY_FILE", f"{directory}/server.key")
    unadopt(adopted)
    assert sorted(os.listdir(directory)) == ["ca.crt", "server.crt", "server.key"]


@pytest.mark.parametrize("adopted", ["container"], indirect=True)
def test_managed_unit_runs_again_if_the_previous_container_is_gone(
    adopted: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    def restore(_self: FakeKeepers, _keeper: Supervisor) -> None:
        raise ServiceError("`docker start etcd1` failed: No such container: etcd1.")

    monkeypatch.setattr(FakeKeepers, "restore", restore)
    for _again in range(2):
        with pytest.raises(ServerFailed, match="docker start etcd1"):
            unadopt(adopted)
        assert adopted.process is not None
        assert adopted.process.environment == ENVIRONMENT


def test_remedy_if_the_previous_unit_fails_after_a_killed_run(adopted: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(THEIRS, "ETCD_BEHAVE", "sick")
    adopted.on_sleep = lambda: (_ for _ in ()).throw(Killed)  # while it waits
    with pytest.raises(Killed):
        unadopt(adopted)
    adopted.on_sleep = lambda: None
    with pytest.raises(ServerFailed, match=r"quorum\.etcd\.site"):
        unadopt(adopted)

    def site() -> None:
        update(adopted, request_for(adopted))
        assert adopted.process is not None
        assert adopted.process.environment == ENVIRONMENT

    def correct() -> None:
        monkeypatch.delitem(THEIRS, "ETCD_BEHAVE")
        unadopt(adopted)

    tried(lambda: unadopt(adopted), site, correct, mentions=["quorum.etcd.site"])


def test_unadoption_is_refused_after_an_upgrade(adopted: Host) -> None:
    adopted.cluster_version = "3.7.0"
    with pytest.raises(Refused, match=r"3\.6\.14.*3\.7.*\[previous-unit-outdated\]"):
        unadopt(adopted)
    assert adopted.process is not None
    assert adopted.process.environment == ENVIRONMENT

    def downgrade() -> None:
        adopted.cluster_version = "3.6.0"
        unadopt(adopted)

    tried(lambda: unadopt(adopted), downgrade, mentions=["3.6"])


def test_managed_unit_runs_again_if_the_previous_unit_fails(adopted: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(THEIRS, "ETCD_BEHAVE", "sick")
    with pytest.raises(ServerFailed, match="no leader"):
        unadopt(adopted)
    assert adopted.process is not None
    assert adopted.process.environment == ENVIRONMENT

    def correct() -> None:
        monkeypatch.delitem(THEIRS, "ETCD_BEHAVE")
        unadopt(adopted)

    tried(lambda: unadopt(adopted), correct)


def test_a_failed_rollback_does_not_hide_why_the_former_unit_failed(
    adopted: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(THEIRS, "ETCD_BEHAVE", "sick")
    adopted.log_lines = ("open /etc/ssl/etcd.key: permission denied",)

    def stop() -> None:
        raise ServiceError("systemctl stop failed.")

    adopted.on_sleep = lambda: monkeypatch.setattr(adopted, "stop", stop)  # after the former unit has started
    with pytest.raises(ServerFailed, match=r"(?s)no leader.*systemctl stop") as failure:
        unadopt(adopted)
    assert failure.value.details["log"] == list(adopted.log_lines)


def test_server_that_was_never_adopted_is_refused(formed: Host) -> None:
    with pytest.raises(Refused, match=r"\[previous-unit-missing\]"):
        unadopt(formed)

    def remove() -> None:
        formed.stop()
        formed.files.clear()
        unadopt(formed)

    tried(lambda: unadopt(formed), remove, mentions=["--limit"])


def test_previous_unit_without_tls_is_refused_if_peers_use_tls(adopted: Host) -> None:
    """TLS was turned on since the adoption."""
    update(adopted, request_for(adopted, settings={"ETCD_LISTEN_PEER_URLS": "https://192.0.2.1:2380"}))
    process = adopted.process
    for check_mode in (True, False):
        with pytest.raises(Refused, match=r"\bhttp\b.*\bhttps\b.*\[previous-unit-outdated\].*etcd_tls"):
            unadopt(adopted, check_mode=check_mode)
    assert adopted.process is process

    def turn_off() -> None:
        update(adopted, request_for(adopted, settings={"ETCD_LISTEN_PEER_URLS": "http://192.0.2.1:2380"}))
        unadopt(adopted)

    tried(
        lambda: unadopt(adopted),
        turn_off,
        mentions=["etcd_tls", "false", "quorum.etcd.site"],
    )


def test_previous_unit_with_tls_is_refused_if_peers_do_not_use_tls(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    """TLS was turned off since the adoption."""
    monkeypatch.setitem(THEIRS, "ETCD_LISTEN_PEER_URLS", "https://192.0.2.1:2380")
    formed.files.clear()
    formed.written = formed.loaded = "theirs"
    formed._run()

    def turn(scheme: str) -> None:
        update(formed, request_for(formed, settings={"ETCD_LISTEN_PEER_URLS": f"{scheme}://192.0.2.1:2380"}))
        unadopt(formed)

    tried(
        lambda: turn("http"),
        lambda: turn("https"),
        mentions=["etcd_tls", "true", "quorum.etcd.site"],
    )


def test_previous_unit_with_certificates_of_a_replaced_ca_is_refused(adopted: Host) -> None:
    context = dataclasses.replace(adopted.context(), untrusted=lambda *_arguments: {"infra2": "unknown authority."})
    with pytest.raises(Refused, match="infra2: unknown authority") as raised:
        Unadoption(context).run()
    assert [refusal["code"] for refusal in raised.value.details["refusals"]] == ["authority-replaced"]
    assert adopted.process is not None
    assert adopted.process.environment == ENVIRONMENT
    tried(
        Unadoption(context).run,
        Unadoption(context, verify_ports=False, check_mode=True).run,
        lambda: unadopt(adopted),
        mentions=["etcd_verify_ports"],
    )


def test_unadoption_passes_the_quorum_gate(adopted: Host) -> None:
    adopted.healthy_peers = {B}
    with pytest.raises(Refused, match="infra3"):
        Unadoption(adopted.context(), gate_timeout=1.0).run()
    assert adopted.calls == []


def test_server_is_not_stopped_after_the_lock_expired(adopted: Host) -> None:
    adopted.leader, lock = ME, FakeLock()
    lock.renew = lambda: setattr(lock, "held", adopted.leader == ME)  # type: ignore[method-assign]
    with pytest.raises(Refused):
        Unadoption(dataclasses.replace(adopted.context(), lock=t.cast("t.Any", lock))).run()
    assert "stop" not in adopted.calls


def test_stopped_server_returns_to_its_previous_unit_without_the_gate(adopted: Host) -> None:
    adopted.process, adopted.healthy_peers, adopted.enabled = None, set(), False
    unadopt(adopted)
    assert running(adopted).environment == THEIRS
    assert adopted.enabled is (adopted.keeper is None)


def test_previous_unit_that_a_killed_run_has_started_is_not_restarted(adopted: Host) -> None:
    adopted.published = False
    adopted.on_sleep = mock.Mock(side_effect=Killed)
    with pytest.raises(Killed):
        unadopt(adopted)
    adopted.published, process = True, running(adopted)
    unadopt(adopted)
    assert adopted.process is process


def test_certificates_of_the_previous_unit_are_tried_with_the_other_members(adopted: Host) -> None:
    untrusted = mock.Mock(return_value={})
    Unadoption(dataclasses.replace(adopted.context(), untrusted=untrusted)).run()
    assert [member.id for member in untrusted.call_args.args[0]] == [B, C]


def test_managed_unit_is_complete_again_after_a_failed_unadoption(
    adopted: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(THEIRS, "ETCD_BEHAVE", "sick")
    adopted.enabled = False
    with pytest.raises(ServerFailed):
        Unadoption(adopted.context(), start_timeout=1.0).run()
    assert not update(adopted, request_for(adopted)).changed


def test_managed_unit_that_is_not_healthy_either_is_reported(adopted: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(THEIRS, "ETCD_BEHAVE", "sick")
    adopted.published = False
    with pytest.raises(ServerFailed, match=rf"no leader.*{ME}"):
        Unadoption(adopted.context(), start_timeout=1.0).run()

    def repair() -> None:
        monkeypatch.delitem(THEIRS, "ETCD_BEHAVE")
        adopted.published = True
        unadopt(adopted)

    tried(Unadoption(adopted.context(), start_timeout=1.0).run, repair, mentions=["quorum.etcd.status"])


def test_backup_schedule_is_removed_even_if_a_killed_run_has_done_the_rest(adopted: Host) -> None:
    def unadopt_with_schedule(*, check_mode: bool) -> list[str]:
        context, schedule = adopted.context(), mock.Mock(remove=lambda **_options: ["unschedule"])
        unadoption = Unadoption(context, check_mode=check_mode)
        return unadopt_server(context, unadoption, schedule, check_mode=check_mode).actions

    assert unadopt_with_schedule(check_mode=True)[-1] == "unschedule"
    unadopt(adopted)
    assert unadopt_with_schedule(check_mode=False) == ["unschedule"]


def test_certificates_are_not_tried_if_the_previous_settings_are_unknown(formed: Host) -> None:
    """The settings of a server that was adopted while it was stopped were never seen."""
    formed.files.clear()
    formed.process, formed.written, formed.loaded = None, "theirs", "theirs"
    update(formed, request_for(formed, action="start"))
    Unadoption(dataclasses.replace(formed.context(), untrusted=lambda *_arguments: {"infra2": "no certificate"})).run()
    assert running(formed).environment == THEIRS


@pytest.fixture
def alone(formed: Host, monkeypatch: pytest.MonkeyPatch) -> Host:
    """Return an adopted member whose peers are switched off, and that is only healthy while a peer runs."""
    adopted = adopt(formed, "theirs")
    adopted.healthy_peers, adopted.closed = set(), set(PEERS.values())
    store_members(monkeypatch, adopted.members())
    check_health = Client.healthy

    def check_health_and_quorum(client: Client, *, timeout: float = 1.5) -> tuple[bool, str]:
        answer = check_health(client, timeout=timeout)
        has_peer = adopted.healthy_peers or adopted.closed != set(PEERS.values())
        return answer if has_peer else (False, "no leader")

    monkeypatch.setattr(Client, "healthy", check_health_and_quorum)
    return adopted


def start_peers(host: Host) -> None:
    host.healthy_peers, host.closed = {B, C}, set()


def start_peers_and_unadopt(host: Host) -> None:
    start_peers(host)
    unadopt(host)
    assert running(host).environment == THEIRS


def break_server(host: Host) -> None:
    running(host).environment["ETCD_BEHAVE"] = "sick"


@pytest.mark.parametrize("allow_downtime", [False, True])
def test_last_member_without_a_quorum_is_not_restarted(alone: Host, allow_downtime: bool) -> None:
    with pytest.raises(Refused, match="infra2, infra3") as raised:
        Unadoption(alone.context(), allow_downtime=allow_downtime).run()
    assert [refusal["code"] for refusal in raised.value.details["refusals"]] == ["unadopt-needs-quorum"]
    assert alone.calls == []
    tried(lambda: unadopt(alone), lambda: start_peers_and_unadopt(alone), mentions=["quorum.etcd.site"])


def test_learner_in_the_list_of_a_running_server_does_not_complete_the_quorum(
    alone: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    store_members(monkeypatch, ())
    learners = [Member(name, name, (f"http://{name}:2380",), is_learner=True) for name in ("d4", "e5")]
    endpoint = ObservedEndpoint("", healthy=False, last_known=(*alone.members(), *learners))
    monkeypatch.setattr(Client, "observe", lambda _client: endpoint)
    with pytest.raises(Refused, match="2 of 3"):
        unadopt(alone)


def test_check_mode_only_warns_because_the_run_may_start_the_missing_members(alone: Host) -> None:
    (warning,) = unadopt(alone, check_mode=True).warnings
    assert "infra2, infra3" in warning
    start_peers(alone)
    assert unadopt(alone, check_mode=True).warnings == []


@pytest.mark.parametrize("is_stopped", [False, True], ids=["broken", "stopped"])
@pytest.mark.parametrize(
    ("healthy", "unreachable"),
    [({B, C}, ()), ((), (C,)), ({B, C}, (B, C))],
    ids=["others have a quorum", "start completes the quorum", "only the peers can open connections"],
)
def test_unhealthy_member_returns_if_it_can_have_a_quorum(
    alone: Host, healthy: t.Iterable[str], unreachable: t.Iterable[str], is_stopped: bool
) -> None:
    alone.healthy_peers, alone.closed = set(healthy), {PEERS[peer] for peer in unreachable}
    break_server(alone)
    if is_stopped:
        alone.stop()
    assert unadopt(alone, check_mode=True).warnings == []
    unadopt(alone)
    assert running(alone).environment == THEIRS


def test_learner_in_the_database_may_complete_the_quorum(alone: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    store_members(monkeypatch, [dataclasses.replace(member, is_learner=member.id == B) for member in alone.members()])
    alone.closed = {PEERS[C]}
    break_server(alone)
    unadopt(alone)
    assert running(alone).environment == THEIRS


def test_member_returns_if_the_voters_start_within_the_start_timeout(alone: Host) -> None:
    peers_start = alone.clock.monotonic() + 110
    alone.on_sleep = lambda: start_peers(alone) if alone.clock.monotonic() >= peers_start else None
    unadopt(alone)
    assert running(alone).environment == THEIRS


@pytest.mark.parametrize("case", ["stopped", "unknown members", "check turned off"])
def test_previous_unit_is_tried_without_reachable_voters(
    alone: Host, monkeypatch: pytest.MonkeyPatch, case: str
) -> None:
    if case == "stopped":
        alone.stop()
    elif case == "unknown members":
        store_members(monkeypatch, ())
    alone.on_sleep = lambda: start_peers(alone) if running(alone).environment == THEIRS else None
    Unadoption(alone.context(), verify_ports=case != "check turned off").run()
    assert running(alone).environment == THEIRS


def test_failure_without_a_quorum_names_the_missing_voters_without_a_second_wait(alone: Host) -> None:
    def attempt() -> None:
        alone.stop()
        Unadoption(alone.context(), start_timeout=10.0).run()

    began = alone.clock.monotonic()
    with pytest.raises(ServerFailed, match="infra2, infra3"):
        attempt()
    assert alone.clock.monotonic() - began < 20
    assert running(alone).environment == ENVIRONMENT
    tried(attempt, lambda: start_peers_and_unadopt(alone), mentions=["quorum.etcd.unadopt"])


def test_failure_after_a_killed_run_names_the_missing_voters(alone: Host) -> None:
    alone.stop()
    alone.on_sleep = mock.Mock(side_effect=Killed)
    with pytest.raises(Killed):
        unadopt(alone)
    alone.on_sleep = lambda: None
    with pytest.raises(ServerFailed, match="infra2, infra3"):
        unadopt(alone)
    tried(lambda: unadopt(alone), lambda: start_peers_and_unadopt(alone), mentions=["quorum.etcd.unadopt"])
