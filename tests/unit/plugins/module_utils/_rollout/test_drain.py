# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server leaves for a reboot, and comes back."""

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
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import drain as _absence
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.drain import Drain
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
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


class Machine:
    """The machine of a fake host: its notes on servers that are away, and its boot ID."""

    def __init__(self, host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
        self.host = host
        self.boot = "one"
        self.away = False
        self.lock = FakeLock()
        observed = Host.observed

        def with_note(host: Host) -> ObservedService:
            return dataclasses.replace(observed(host), away=2e9 if self.away else 0.0)

        def note(service: str, away: bool) -> None:
            assert service == "etcd"
            self.away = away

        monkeypatch.setattr(Host, "observed", with_note)
        monkeypatch.setattr(_absence, "set_drained", note)
        monkeypatch.setattr(_absence, "boot_id", lambda: self.boot)

    def absence(self, **options: t.Any) -> Drain:
        context = dataclasses.replace(self.host.context(), lock=t.cast("t.Any", self.lock))
        check_mode = options.pop("check_mode", False)
        request = request_for(self.host, **{"gate_timeout": 5.0, **options})
        return Drain(context, request, check_mode=check_mode)

    @property
    def runs(self) -> bool:
        return self.host.process is not None

    def reboot(self) -> None:
        self.boot, self.away = "two", False
        self.host.start()


@pytest.fixture
def machine(formed: Host, monkeypatch: pytest.MonkeyPatch) -> Machine:
    return Machine(formed, monkeypatch)


def test_it_leaves_under_the_lock_and_comes_back(machine: Machine) -> None:
    machine.host.leader = ME
    result = machine.absence(transfer_to=("infra3",)).begin()
    assert result.actions == ["transfer leadership to infra3", "stop etcd"]
    assert machine.host.calls == [f"move leader to {C}", "stop"]
    assert machine.lock.log[:2] == ["renew", "take 2"]
    assert machine.lock.log[-1] == "release"
    assert machine.away
    machine.reboot()
    assert machine.absence().end("one").member_id == ME


def test_no_other_run_starts_it_meanwhile(machine: Machine) -> None:
    machine.absence().begin()
    with pytest.raises(
        Refused, match=r"is drained for a reboot of its machine, and no other run starts it before 2033"
    ):
        update(machine.host, request_for(machine.host, action="start"))
    assert not machine.runs
    machine.away = False
    update(machine.host, request_for(machine.host, action="start"))
    assert machine.runs


def test_a_machine_that_is_away_boots(machine: Machine) -> None:
    machine.absence().begin()

    def start() -> object:
        return update(machine.host, request_for(machine.host, action="start"))

    def run_again() -> object:
        machine.reboot()
        return start()

    def reboot_again() -> object:
        machine.absence().begin()
        machine.reboot()
        machine.absence().end("one")
        return start()

    tried(
        "module_utils/_rollout/update.py",
        "Run again once the machine has booted. If the run that stopped it was killed, run quorum.etcd.reboot again.",
        start,
        run_again,
        reboot_again,
    )


def test_all_other_members_must_be_healthy(machine: Machine) -> None:
    """Although two of these five are a quorum without it."""
    machine.host.healthy_peers = {B}
    with pytest.raises(Refused, match=r"all other members must be healthy, not healthy: infra3 \(waited 5 s\)"):
        machine.absence().begin()
    assert machine.runs
    assert not machine.away
    machine.absence(allow_downtime=True, gate_timeout=20.0).begin()
    assert not machine.runs


def test_another_run_has_the_lock(machine: Machine) -> None:
    machine.lock.others = 1000
    with pytest.raises(Refused, match="another run is updating the cluster: etcd1 on elsewhere"):
        machine.absence().begin()
    assert machine.runs
    machine.lock.others = 3
    machine.absence().begin()
    assert not machine.runs


@pytest.mark.parametrize("error", [Unauthenticated("user name is empty."), NoSpace("database space exceeded.")])
def test_it_does_not_leave_without_the_lock(machine: Machine, error: Exception) -> None:
    """Another machine that reboots at the same moment could not get it either."""
    machine.lock.error = error
    with pytest.raises(Refused, match=str(error)):
        machine.absence().begin()
    assert machine.runs
    machine.absence(allow_downtime=True).begin()
    assert not machine.runs


def test_a_login_for_the_lock(machine: Machine) -> None:
    machine.lock.error = Unauthenticated("user name is empty.")

    def log_in() -> None:
        machine.lock.error = None
        machine.absence().begin()

    tried(
        "module_utils/_rollout/gate.py",
        "Set etcd_auth_user and etcd_auth_password, or for etcd-away ETCDCTL_USER and ETCDCTL_PASSWORD, to a user with "
        "the role root.",
        machine.absence().begin,
        log_in,
    )


def test_without_a_login_it_is_pointless_to_try_again(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    observe = Client.observe

    def denied(client: Client) -> ObservedEndpoint:
        return dataclasses.replace(observe(client), healthy=False, members=None, denied=True, problem="no user.")

    monkeypatch.setattr(Client, "observe", denied)
    with pytest.raises(Refused, match=r"now: no user\. .*ETCDCTL_USER") as caught:
        machine.absence().begin()
    assert "temporary" not in caught.value.details
    assert machine.runs

    def log_in() -> None:
        monkeypatch.setattr(Client, "observe", observe)
        machine.absence().begin()

    tried(
        "module_utils/_rollout/gate.py",
        "Set etcd_auth_user and etcd_auth_password, or for etcd-away ETCDCTL_USER and ETCDCTL_PASSWORD, to a user with "
        "the role root.",
        machine.absence().begin,
        log_in,
    )


def test_a_killed_run_is_repeated(machine: Machine) -> None:
    for _again in range(2):
        machine.absence().begin()
        assert not machine.runs
        assert machine.away


def test_one_that_is_down_already_does_not_leave_while_another_is_down(machine: Machine) -> None:
    machine.host.process = None
    machine.host.healthy_peers = set()
    with pytest.raises(Refused, match="no member returned the member list"):
        machine.absence().begin()
    machine.absence(peers=()).begin()  # the only member


def test_a_machine_that_has_not_rebooted(machine: Machine) -> None:
    machine.absence().begin()
    with pytest.raises(Refused, match="The machine has not rebooted"):
        machine.absence().end("one")
    assert (machine.away, machine.runs) == (True, False)
    assert machine.absence().end().actions == ["start etcd"], "its tasks failed, and it comes back"
    assert (machine.away, machine.runs) == (False, True)

    def reboot() -> None:
        machine.host.stop()
        machine.reboot()
        machine.absence().end("one")

    tried(
        "module_utils/_rollout/drain.py",
        "Reboot it, and run again.",
        lambda: machine.absence().end("one"),
        reboot,
    )


def test_it_does_not_become_healthy(machine: Machine) -> None:
    machine.absence().begin()
    machine.reboot()
    running(machine.host).environment["ETCD_BEHAVE"] = "sick"
    with pytest.raises(ServerFailed, match="did not become healthy: not healthy within"):
        machine.absence(start_timeout=5.0).end("one")

    def run_site() -> None:
        update(machine.host, request_for(machine.host))
        machine.absence().end("one")

    tried(
        "module_utils/_rollout/drain.py",
        "Fix the cause, then run quorum.etcd.site.",
        lambda: machine.absence(start_timeout=5.0).end("one"),
        run_site,
    )


@pytest.mark.parametrize("state", ["absent", "empty"])
def test_its_data_is_missing_after_the_reboot(machine: Machine, state: str) -> None:
    """The disk did not come back, or an empty one is mounted over the data: etcd exits at once."""
    machine.absence().begin()
    machine.reboot()
    machine.host.process, machine.host.data_state = None, state
    lost = r"^infra1 is not running: its data in \S+/data is missing since the reboot\."
    with pytest.raises(ServerFailed, match=lost):
        machine.absence().end("one")
    with pytest.raises(ServerFailed, match=lost):
        machine.absence().end()  # etcd-away --back
    assert not machine.absence().begin().changed, "the disk may be back after another reboot"

    def run_site(data: str, **options: t.Any) -> None:
        machine.host.data_state = data
        update(machine.host, request_for(machine.host, action="start", **options))
        machine.absence().end("one")

    tried(
        "module_utils/_rollout/drain.py",
        "Mount its disk if that is missing. Then run quorum.etcd.site: it starts the member, or says how to "
        "replace it.",
        lambda: machine.absence().end("one"),
        lambda: run_site("initialised"),
    )
    machine.host.process = None
    assert machine.absence().end("one").actions == ["start etcd"]


def test_its_disk_is_mounted_late(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible reaches a machine that still boots."""
    machine.absence().begin()
    machine.reboot()
    machine.host.data_state = "absent"

    def run(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        machine.host.data_state = "initialised" if machine.host.clock.now > mounted else "absent"
        return 1, "starting\n", ""

    mounted = machine.host.clock.now + 20
    monkeypatch.setattr(machine.host, "run", run)
    assert machine.absence().end("one").member_id == ME


def test_a_server_of_another_tool_has_other_data_after_the_reboot(machine: Machine) -> None:
    """Nothing on the host tells that it was a member, and its server makes a new cluster on an empty disk."""
    left = machine.absence().begin()
    assert left.member_id == ME
    machine.reboot()
    (Path(machine.host.files.config_dir) / "etcd.env").unlink()
    machine.host.data_state = "absent"
    machine.absence(member_id=ME).end("one")  # its data is where only the server knows
    with pytest.raises(ServerFailed, match="it runs as member a1, not as 99"):
        machine.absence(member_id="99").end("one")


def test_check_mode(machine: Machine) -> None:
    assert machine.absence(check_mode=True).begin().actions == ["stop etcd"]
    assert machine.runs
    assert (machine.away, machine.lock.log) == (False, [])


def test_a_host_without_a_member(machine: Machine) -> None:
    """Such as one with a proxy."""
    machine.host.process, machine.host.data_state = None, "absent"
    (Path(machine.host.files.config_dir) / "etcd.env").unlink()
    assert not machine.absence().begin().changed
    assert not machine.away
    machine.boot = "two"
    assert not machine.absence().end("one").changed


def test_a_server_that_another_tool_would_start_again(machine: Machine) -> None:
    machine.host.process = None
    machine.host.idle_keeper = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    with pytest.raises(Refused, match="would start it again"):
        machine.absence().begin()

    def adopt() -> None:
        update(machine.host, request_for(machine.host, action="start"))
        machine.absence().begin()

    tried(
        "module_utils/_rollout/drain.py",
        "Adopt the member first: run quorum.etcd.site.",
        machine.absence().begin,
        adopt,
    )


def test_a_unit_that_stops_waits_and_leaves_the_lock(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """systemctl would wait for the unit, which waits for this. The next member waits until the lock has expired."""
    observed = Host.observed
    monkeypatch.setattr(Host, "observed", lambda host: dataclasses.replace(observed(host), state="deactivating"))
    assert not machine.absence().begin().actions
    assert machine.runs
    assert "release" not in machine.lock.log
    machine.host.healthy_peers = {B}
    with pytest.raises(Refused, match="not healthy: infra3"):
        machine.absence().begin()


def test_a_member_with_its_log_on_another_disk_is_waited_for(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    def data(path: str, wal_path: str | None) -> ObservedData:
        return ObservedData(path, wal_path or path, "initialised" if wal_path == "/ssd/wal" else "incomplete", ME)

    monkeypatch.setattr(machine.host, "data", data)
    machine.host.process = None
    assert machine.absence(settings={"ETCD_WAL_DIR": "/ssd/wal"}).end().actions == ["start etcd"]
