# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the drain of a server for a reboot, and its return to service."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    NoSpace,
    Refused,
    ServerFailed,
    Unauthenticated,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedEndpoint,
    ObservedService,
    Supervisor,
)
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import drain as drain_module
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.drain import Drain, change_drain_state
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    B,
    C,
    Client,
    FakeLock,
    Host,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class Machine:
    """The machine of a fake host: its drain marker and its boot ID."""

    def __init__(self, host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
        self.host = host
        self.boot = "one"
        self.is_drained = False
        self.lock = FakeLock()
        observed = Host.observed

        def with_marker(host: Host) -> ObservedService:
            return dataclasses.replace(observed(host), away=2e9 if self.is_drained else 0.0)

        def set_drained(service: str, away: bool) -> None:
            assert service == "etcd"
            self.is_drained = away

        monkeypatch.setattr(Host, "observed", with_marker)
        monkeypatch.setattr(drain_module, "set_drained", set_drained)
        monkeypatch.setattr(drain_module, "boot_id", lambda: self.boot)

    def drain(self, **options: t.Any) -> Drain:
        context = dataclasses.replace(self.host.context(), lock=t.cast("t.Any", self.lock))
        check_mode = options.pop("check_mode", False)
        request = request_for(self.host, **{"gate_timeout": 5.0, **options})
        return Drain(context, request, check_mode=check_mode)

    @property
    def runs(self) -> bool:
        return self.host.process is not None

    def reboot(self) -> None:
        self.boot, self.is_drained = "two", False
        self.host.start()


@pytest.fixture
def machine(formed: Host, monkeypatch: pytest.MonkeyPatch) -> Machine:
    return Machine(formed, monkeypatch)


def test_server_is_drained_under_the_lock_and_returns_after_the_reboot(machine: Machine) -> None:
    machine.host.leader = ME
    result = machine.drain(transfer_to=("infra3",)).begin()
    assert result.actions == ["transfer leadership to infra3", "stop etcd"]
    assert machine.host.calls == [f"move leader to {C}", "stop"]
    assert machine.lock.log[:2] == ["renew", "take 2"]
    assert machine.lock.log[-1] == "release"
    assert machine.is_drained
    machine.reboot()
    assert machine.drain().end("one").member_id == ME


def test_no_other_run_starts_a_drained_server(machine: Machine) -> None:
    machine.drain().begin()
    with pytest.raises(Refused, match=r"2033.*quorum\.etcd\.reboot"):
        update(machine.host, request_for(machine.host, action="start"))
    assert not machine.runs
    machine.is_drained = False
    update(machine.host, request_for(machine.host, action="start"))
    assert machine.runs


def test_remedy_for_starting_a_drained_server(machine: Machine) -> None:
    machine.drain().begin()

    def start() -> object:
        return update(machine.host, request_for(machine.host, action="start"))

    def run_again() -> object:
        machine.reboot()
        return start()

    def reboot_again() -> object:
        machine.drain().begin()
        machine.reboot()
        machine.drain().end("one")
        return start()

    tried(start, run_again, reboot_again, mentions=["quorum.etcd.reboot"])


def test_all_other_members_must_be_healthy(machine: Machine) -> None:
    machine.host.healthy_peers = {B}
    with pytest.raises(Refused, match=r"infra3.*5 s.*quorum\.etcd\.reboot.*etcd_allow_downtime=true"):
        machine.drain().begin()
    assert machine.runs
    assert not machine.is_drained
    machine.drain(allow_downtime=True, gate_timeout=20.0).begin()
    assert not machine.runs


def test_drain_waits_for_the_lock_of_another_run(machine: Machine) -> None:
    machine.lock.others = 1000
    with pytest.raises(Refused, match="etcd1 on elsewhere"):
        machine.drain().begin()
    assert machine.runs
    machine.lock.others = 3
    machine.drain().begin()
    assert not machine.runs


@pytest.mark.parametrize("error", [Unauthenticated("user name is empty."), NoSpace("database space exceeded.")])
def test_drain_without_the_lock_needs_allow_downtime(machine: Machine, error: Exception) -> None:
    """Another machine that reboots at the same moment could not get it either."""
    machine.lock.error = error
    with pytest.raises(Refused, match=str(error)):
        machine.drain().begin()
    assert machine.runs
    machine.drain(allow_downtime=True).begin()
    assert not machine.runs


def test_remedy_for_a_failed_login_at_the_lock(machine: Machine) -> None:
    machine.lock.error = Unauthenticated("user name is empty.")

    def log_in() -> None:
        machine.lock.error = None
        machine.drain().begin()

    tried(
        machine.drain().begin,
        log_in,
        mentions=["etcd_auth_user", "etcd_auth_password", "etcd-away", "ETCDCTL_USER", "ETCDCTL_PASSWORD"],
    )


def test_denied_login_is_not_a_temporary_refusal(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    observe = Client.observe

    def denied(client: Client) -> ObservedEndpoint:
        return dataclasses.replace(observe(client), healthy=False, members=None, denied=True, problem="no user.")

    monkeypatch.setattr(Client, "observe", denied)
    with pytest.raises(Refused, match=r"no user.*ETCDCTL_USER") as caught:
        machine.drain().begin()
    assert "temporary" not in caught.value.details
    assert machine.runs

    def log_in() -> None:
        monkeypatch.setattr(Client, "observe", observe)
        machine.drain().begin()

    tried(
        machine.drain().begin,
        log_in,
        mentions=["etcd_auth_user", "etcd_auth_password", "etcd-away", "ETCDCTL_USER", "ETCDCTL_PASSWORD"],
    )


def test_drain_can_be_repeated(machine: Machine) -> None:
    for _again in range(2):
        machine.drain().begin()
        assert not machine.runs
        assert machine.is_drained


def test_stopped_server_is_not_drained_while_the_other_members_are_down(machine: Machine) -> None:
    machine.host.process = None
    machine.host.healthy_peers = set()
    with pytest.raises(Refused) as caught:
        machine.drain().begin()
    assert caught.value.details["temporary"]
    assert not machine.is_drained
    machine.drain(peers=()).begin()  # the only member


def test_return_is_refused_if_the_boot_id_is_unchanged(machine: Machine) -> None:
    machine.drain().begin()
    with pytest.raises(Refused):
        machine.drain().end("one")
    assert (machine.is_drained, machine.runs) == (True, False)
    assert machine.drain().end().actions == ["start etcd"], "its tasks failed, and it comes back"
    assert (machine.is_drained, machine.runs) == (False, True)

    def reboot() -> None:
        machine.host.stop()
        machine.reboot()
        machine.drain().end("one")

    tried(lambda: machine.drain().end("one"), reboot)


def test_return_fails_if_the_server_stays_unhealthy(machine: Machine) -> None:
    machine.drain().begin()
    machine.reboot()
    running(machine.host).environment["ETCD_BEHAVE"] = "sick"
    with pytest.raises(ServerFailed, match="5 s: no leader"):
        machine.drain(start_timeout=5.0).end("one")

    def run_site() -> None:
        update(machine.host, request_for(machine.host))
        machine.drain().end("one")

    tried(
        lambda: machine.drain(start_timeout=5.0).end("one"),
        run_site,
        mentions=["quorum.etcd.site"],
    )


@pytest.mark.parametrize("state", ["absent", "empty"])
def test_return_fails_if_the_data_is_missing(machine: Machine, state: str) -> None:
    """The disk did not come back, or an empty one is mounted over the data: etcd exits at once."""
    machine.drain().begin()
    machine.reboot()
    machine.host.process, machine.host.data_state = None, state
    lost = rf"infra1.*{machine.host.root}/data.*reboot"
    with pytest.raises(ServerFailed, match=lost):
        machine.drain().end("one")
    with pytest.raises(ServerFailed, match=lost):
        machine.drain().end()  # etcd-away --back
    assert not machine.drain().begin().changed, "the disk may be back after another reboot"

    def run_site(data: str, **options: t.Any) -> None:
        machine.host.data_state = data
        update(machine.host, request_for(machine.host, action="start", **options))
        machine.drain().end("one")

    tried(
        lambda: machine.drain().end("one"),
        lambda: run_site("initialised"),
        mentions=["quorum.etcd.site"],
    )
    machine.host.process = None
    assert machine.drain().end("one").actions == ["start etcd"]


def test_return_waits_for_a_disk_that_is_mounted_late(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible reaches a machine that still boots."""
    machine.drain().begin()
    machine.reboot()
    machine.host.data_state = "absent"

    def run(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        machine.host.data_state = "initialised" if machine.host.clock.now > mounted else "absent"
        return 1, "starting\n", ""

    mounted = machine.host.clock.now + 20
    monkeypatch.setattr(machine.host, "run", run)
    assert machine.drain().end("one").member_id == ME


def test_unmanaged_server_must_return_as_the_same_member(machine: Machine) -> None:
    """Nothing on the host tells that it was a member, and its server makes a new cluster on an empty disk."""
    left = machine.drain().begin()
    assert left.member_id == ME
    machine.reboot()
    (Path(machine.host.files.config_dir) / "etcd.env").unlink()
    machine.host.data_state = "absent"
    machine.drain(member_id=ME).end("one")  # its data is where only the server knows
    with pytest.raises(ServerFailed, match=r"a1.*99"):
        machine.drain(member_id="99").end("one")


def test_check_mode_does_not_drain(machine: Machine) -> None:
    assert machine.drain(check_mode=True).begin().actions == ["stop etcd"]
    assert machine.runs
    assert (machine.is_drained, machine.lock.log) == (False, [])


def test_host_without_a_member_is_not_changed(machine: Machine) -> None:
    """Such as one with a proxy."""
    machine.host.process, machine.host.data_state = None, "absent"
    (Path(machine.host.files.config_dir) / "etcd.env").unlink()
    assert not machine.drain().begin().changed
    assert not machine.is_drained
    machine.boot = "two"
    assert not machine.drain().end("one").changed


def test_server_with_a_supervisor_is_not_drained(machine: Machine) -> None:
    machine.host.process = None
    machine.host.idle_keeper = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    with pytest.raises(Refused, match="kubelet"):
        machine.drain().begin()

    def adopt() -> None:
        update(machine.host, request_for(machine.host, action="start"))
        machine.drain().begin()

    tried(machine.drain().begin, adopt, mentions=["quorum.etcd.site"])


def test_stopping_unit_passes_the_gate_and_keeps_the_lock(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """systemctl would wait for the unit, which waits for this. The next member waits until the lock has expired."""
    observed = Host.observed
    monkeypatch.setattr(Host, "observed", lambda host: dataclasses.replace(observed(host), state="deactivating"))
    assert not machine.drain().begin().actions
    assert machine.runs
    assert "release" not in machine.lock.log
    machine.host.healthy_peers = {B}
    with pytest.raises(Refused, match="infra3"):
        machine.drain().begin()


def test_member_with_a_separate_wal_directory_is_started(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    def data(path: str, wal_path: str | None) -> ObservedData:
        return ObservedData(path, wal_path or path, "initialised" if wal_path == "/ssd/wal" else "incomplete", ME)

    monkeypatch.setattr(machine.host, "data", data)
    machine.host.process = None
    assert machine.drain(settings={"ETCD_WAL_DIR": "/ssd/wal"}).end().actions == ["start etcd"]


def test_options_of_the_module_drain_the_server_and_return_it(machine: Machine) -> None:
    def change(state: str, **options: str) -> list[str]:
        all_options = {"state": state, "data_dir": str(machine.host.root / "data"), **options}
        return change_drain_state(machine.host.context(), all_options).actions

    assert change("away") == ["stop etcd"]
    with pytest.raises(Refused):
        change("back", former_boot="one")
    assert change("back") == ["start etcd"]


@pytest.mark.parametrize("is_written", [True, False])
def test_data_directory_in_the_settings_takes_precedence_over_the_option(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, is_written: bool
) -> None:
    host = machine.host
    host.process = None
    if is_written:
        host.files.write_environment({**request_for(host).environment, "ETCD_DATA_DIR": "/written"})
    else:
        host.files.clear()
    monkeypatch.setattr(host, "data", lambda path, _wal: ObservedData(path, path, "initialised", member_id=path))
    result = change_drain_state(host.context(), {"state": "away", "data_dir": "/option"}, check_mode=True)
    assert (result.member_id, result.actions) == ("/written" if is_written else "/option", [])


def test_marker_is_removed_if_the_lock_expires_before_the_stop(machine: Machine) -> None:
    lock = machine.lock
    lock.renew = lambda: setattr(lock, "held", not machine.is_drained)  # type: ignore[method-assign]
    with pytest.raises(Refused):
        machine.drain().begin()
    assert (machine.runs, machine.is_drained) == (True, False)


def test_running_server_is_drained_even_if_its_data_is_not_found(machine: Machine) -> None:
    machine.host.data_state = "absent"
    assert machine.drain().begin().actions == ["stop etcd"]


def test_check_mode_does_not_return_the_server(machine: Machine) -> None:
    machine.drain().begin()
    assert machine.drain(check_mode=True).end().actions == ["start etcd"]
    assert (machine.runs, machine.is_drained) == (False, True)


@pytest.mark.parametrize(
    "fields", [{"exists": False}, {"queued": True}, {"state": "activating"}, {"main_pid": 7}], ids=str
)
def test_return_does_not_start_a_service_that_is_missing_or_already_starting(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, fields: dict[str, t.Any]
) -> None:
    machine.host.process = None
    service = dataclasses.replace(machine.host.observed(), **fields)
    monkeypatch.setattr(machine.host, "observed", lambda: service)
    assert machine.drain(check_mode=True).end().actions == []


def test_return_starts_an_unmanaged_server_that_has_data(machine: Machine) -> None:
    machine.host.process = None
    machine.host.files.clear()
    assert machine.drain(check_mode=True).end().actions == ["start etcd"]


def test_return_does_not_wait_for_the_data_of_a_member_that_has_never_started(machine: Machine) -> None:
    host = machine.host
    host.process, host.data_state = None, "absent"
    host.files.write_bootstrap({"ETCD_INITIAL_CLUSTER_STATE": "new"})
    host.run = lambda *_arguments, **_options: (1, "starting\n", "")  # type: ignore[method-assign]
    begun = host.clock.now
    assert not machine.drain().end().changed
    assert host.clock.now == begun


def test_missing_data_is_reported_at_once_after_the_boot(machine: Machine) -> None:
    machine.host.process, machine.host.data_state = None, "absent"
    begun = machine.host.clock.now
    with pytest.raises(ServerFailed):
        machine.drain().end()
    assert machine.host.clock.now == begun


def test_return_without_a_previous_boot_id_works_if_the_boot_id_is_unknown(machine: Machine) -> None:
    machine.boot = ""
    assert machine.drain().end().member_id == ME


def test_return_does_not_wait_for_the_end_of_the_boot_if_the_data_is_there(machine: Machine) -> None:
    machine.host.run = lambda *_arguments, **_options: (1, "starting\n", "")  # type: ignore[method-assign]
    begun = machine.host.clock.now
    machine.drain().end()
    assert machine.host.clock.now == begun


def test_drain_marker_does_not_keep_a_running_server_from_an_update(machine: Machine) -> None:
    machine.is_drained = True
    assert update(machine.host, request_for(machine.host, settings={"ETCD_X": "1"})).changed
