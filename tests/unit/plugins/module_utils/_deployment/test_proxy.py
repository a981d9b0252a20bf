# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os
import socket
import subprocess
import sys
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused, ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import DIGEST
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import proxy
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.stateless import (
    Outcome,
    Running,
    ServiceContext,
    accepts_connections,
    add_digest,
    observe,
    remove,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import LISTEN, Host
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

UNIT = "[Unit]\nDescription=x\n\n[Service]\nType=notify\nExecStart=/bin/etcd gateway start\n"
SIMPLE = UNIT.replace("notify", "simple")


def run(world: ServiceContext, unit: str, listen: tuple[str, int], *, timeout: float) -> Outcome:
    """Run a proxy that reads the files of the fake host."""
    host = world.service
    assert isinstance(host, Host)
    with mock.patch.object(proxy, "read_bytes", host.read):
        return proxy.ensure_running(world, unit, listen, timeout=timeout)


@pytest.fixture
def host() -> Host:
    return Host()


def test_a_new_proxy_is_defined_enabled_and_started(host: Host) -> None:
    dry = run(host.world(dry=True), UNIT, LISTEN, timeout=5)
    assert (dry.actions, dry.before, dry.pid) == (["define", "enable", "restart"], None, 0)
    assert host.did == []
    done = run(host.world(), UNIT, LISTEN, timeout=5)
    assert done == dataclasses.replace(dry, pid=101)
    assert host.did == ["define", "enable", "restart"]
    assert host.written == add_digest(UNIT)[0] == done.after
    again = run(host.world(), UNIT, LISTEN, timeout=5)
    assert (again.actions, again.pid, len(host.did)) == ([], 101, 3)


def die(host: Host) -> None:
    host.process = None


def run_something_else(host: Host) -> None:
    host.write_unit(add_digest(UNIT)[0].replace("start", "start --other"))
    host.restart()


def lose_the_restart(host: Host) -> None:
    """Leave the host as if a run was killed after writing the unit and before the restart."""
    host.write_unit("[Service]\n")
    host.restart()
    host.write_unit(add_digest(UNIT)[0])


def replace_the_program(host: Host) -> None:
    assert host.process is not None
    host.process = host.process._replace(replaced=True)


def disable(host: Host) -> None:
    host.enabled = False


@pytest.mark.parametrize(
    ("change", "actions"),
    [
        (die, ["restart"]),
        (run_something_else, ["define", "restart"]),
        (lose_the_restart, ["restart"]),
        (replace_the_program, ["restart"]),
        (disable, ["enable"]),
    ],
)
def test_only_what_differs_from_the_desired_state_is_corrected(
    host: Host, change: t.Callable[[Host], None], actions: list[str]
) -> None:
    run(host.world(), UNIT, LISTEN, timeout=5)
    change(host)
    assert run(host.world(dry=True), UNIT, LISTEN, timeout=5).actions == actions
    assert run(host.world(), UNIT, LISTEN, timeout=5).actions == actions
    assert host.written == host.loaded == add_digest(UNIT)[0]
    assert run(host.world(), UNIT, LISTEN, timeout=5).actions == []


def test_changed_certificates_restart_the_proxy(host: Host) -> None:
    unit = UNIT + "LoadCredential=key-file:/pki/100%%.key\n"
    assert run(host.world(dry=True), unit, LISTEN, timeout=5).actions == ["define", "enable", "restart"]
    with pytest.raises(InvalidInput, match=r"etcd-proxy cannot load /pki/100%\.key: No such file"):
        run(host.world(), unit, LISTEN, timeout=5)
    assert host.did == []

    def create() -> Outcome:
        host.files["/pki/100%.key"] = b"first"
        return run(host.world(), unit, LISTEN, timeout=5)

    tried(lambda: run(host.world(), unit, LISTEN, timeout=5), create)
    assert run(host.world(), unit, LISTEN, timeout=5).actions == []
    host.files["/pki/100%.key"] = b"second"
    assert run(host.world(), unit, LISTEN, timeout=5).actions == ["define", "restart"]


@pytest.mark.parametrize("why", ["breaks", "deaf"])
@pytest.mark.parametrize("unit", [UNIT, SIMPLE])
def test_a_proxy_that_does_not_start_is_rolled_back(host: Host, why: str, unit: str) -> None:
    getattr(host, why).add("--bad")
    bad = unit.replace("start\n", "start --bad\n")
    with pytest.raises(ServerFailed, match=r"192\.0\.2\.1:2379 .*5 s: bind: .*stopped"):
        run(host.world(), bad, LISTEN, timeout=5)
    assert host.process is None

    def correct() -> Outcome:
        getattr(host, why).clear()
        return run(host.world(), bad, LISTEN, timeout=5)

    tried(
        lambda: run(host.world(), bad, LISTEN, timeout=5),
        correct,
        mentions=["192.0.2.1:2379"],
    )
    remove(host.world())
    getattr(host, why).add("--bad")
    host.did.clear()
    run(host.world(), unit, LISTEN, timeout=5)
    with pytest.raises(ServerFailed, match=r"restored\.") as failed:
        run(host.world(), bad, LISTEN, timeout=5)
    assert failed.value.details["log"][-1].startswith("bind: in use")
    assert host.written == add_digest(unit)[0]
    assert run(host.world(), unit, LISTEN, timeout=5).actions == []


def test_a_failed_rollback_is_reported(host: Host) -> None:
    run(host.world(), UNIT, LISTEN, timeout=5)
    host.deaf.add("etcd")
    with pytest.raises(ServerFailed, match=r"restored, .*etcd-proxy"):
        run(host.world(), SIMPLE, LISTEN, timeout=5)
    assert host.now < 12


def test_a_proxy_that_does_not_report_readiness_must_keep_running(host: Host) -> None:
    run(host.world(), SIMPLE, LISTEN, timeout=5)
    assert host.now == pytest.approx(1.0, abs=0.2)
    host.looping = False
    run(host.world(), UNIT, LISTEN, timeout=5)
    assert host.now < 1.3


def test_crashes_in_a_row_are_not_waited_for(host: Host) -> None:
    host.breaks.add("simple")
    with pytest.raises(ServerFailed):
        run(host.world(), SIMPLE, LISTEN, timeout=60)
    assert host.now < 2


def test_a_proxy_is_removed_once(host: Host) -> None:
    assert remove(host.world()).actions == []
    run(host.world(), UNIT, LISTEN, timeout=5)
    host.did.clear()
    assert remove(host.world(dry=True)).actions == ["remove"]
    assert host.did == []
    done = remove(host.world())
    assert (done.actions, done.before, done.after) == (["remove"], add_digest(UNIT)[0], None)
    assert host.did == ["stop", "disable", "undefine"]
    assert remove(host.world()).actions == []


@pytest.mark.parametrize("unit", [UNIT, None])
def test_a_proxy_of_another_tool_stays(host: Host, unit: str | None) -> None:
    """Its unit may also be in the directory of packages."""
    host.write_unit(UNIT)
    host.restart()
    host.written = unit
    host.did.clear()
    for dry in (True, False):
        with pytest.raises(Refused, match="systemctl disable --now etcd-proxy"):
            run(host.world(dry=dry), UNIT, LISTEN, timeout=5)
        with pytest.raises(Refused, match="systemctl disable --now etcd-proxy"):
            remove(host.world(dry=dry))
    assert (host.did, host.written, host.process is not None) == ([], unit, True)

    def disable_and_remove() -> Outcome:
        host.process, host.enabled, host.written = None, False, None
        return run(host.world(), UNIT, LISTEN, timeout=5)

    tried(
        lambda: run(host.world(), UNIT, LISTEN, timeout=5),
        lambda: run(Host().world(), UNIT, LISTEN, timeout=5),
        disable_and_remove,
        mentions=["systemctl disable --now etcd-proxy"],
    )


@pytest.mark.parametrize(
    "text", ["", "[Unit]\n", "[Service]\n[Service]\n", f"[Service]\nEnvironment={DIGEST}=1\n", "# [Service]\n"]
)
def test_an_invalid_unit_is_refused(host: Host, text: str) -> None:
    with pytest.raises(InvalidInput, match=r"\[Service\]"):
        run(host.world(), text, LISTEN, timeout=5)
    tried(
        lambda: run(host.world(), text, LISTEN, timeout=5),
        lambda: run(host.world(), "[Service]\n", LISTEN, timeout=5),
        mentions=["QUORUM_CONFIG_DIGEST"],
    )


def test_the_digest_covers_the_whole_unit() -> None:
    digests = {add_digest(UNIT)[1], add_digest(SIMPLE)[1], add_digest(UNIT + "#\n")[1], add_digest(UNIT, b"x")[1]}
    assert len(digests) == 4


def test_a_process_is_observed() -> None:
    environment = {**os.environ, DIGEST: "12ab"}
    command = [sys.executable, "-c", "print('runs', flush=True); input()"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == b"runs\n"
        assert observe(process.pid) == Running(process.pid, "12ab", replaced=False)
        process.communicate(b"\n")
    assert observe(process.pid) is None


def test_connections_are_tried() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        assert accepts_connections("127.0.0.1", port)
        assert accepts_connections("0.0.0.0", port)
    assert not accepts_connections("127.0.0.1", port)
    assert not accepts_connections("no.such.host.invalid", port)


@pytest.mark.parametrize(
    ("flags", "listen", "says"),
    [
        ("--endpoints=192.0.2.7:2379,192.0.2.1:2379", "192.0.2.1", "^192.0.2.1:2379 .*proxy_endpoints"),
        ("--endpoints=http://localhost:2379", "127.0.0.1", "^http://localhost:2379 .*proxy_endpoints"),
        ("--endpoints=localhost:2379", "0.0.0.0", "^localhost:2379 .*proxy_endpoints"),
        ("\\\n  --endpoints=localhost:2379", "0.0.0.0", "^localhost:2379 .*proxy_endpoints"),
        ('--endpoints="192.0.2.7:2379', "0.0.0.0", "ExecStart"),
        ("--advertise-client-url=http://0.0.0.0:2379", "0.0.0.0", "0.0.0.0 .*proxy_advertise_url"),
        ('"--advertise-client-url=http://localhost:2379"', "192.0.2.1", "localhost .*proxy_advertise_url"),
    ],
)
def test_unusable_addresses_are_refused(host: Host, flags: str, listen: str, says: str) -> None:
    with pytest.raises(InvalidInput, match=says):
        run(host.world(), UNIT.replace(" start", f" start {flags}"), (listen, 2379), timeout=5)
    assert host.did == []


def test_remedies_for_unusable_addresses() -> None:
    def start(flags: str, port: int = 2379) -> Outcome:
        host = Host()
        host.listen = ("127.0.0.1", port)
        return run(host.world(), UNIT.replace(" start", f" start {flags}"), host.listen, timeout=5)

    tried(
        lambda: start("--endpoints=192.0.2.7:2379,localhost:2379"),
        lambda: start("--endpoints=192.0.2.7:2379"),
        lambda: start("--endpoints=192.0.2.7:2379,localhost:2379", 2381),
        mentions=["proxy_endpoints", "proxy_port"],
    )
    tried(
        lambda: start("--advertise-client-url=http://0.0.0.0:2379"),
        lambda: start("--advertise-client-url=http://192.0.2.1:2379"),
        mentions=["proxy_advertise_url"],
    )
    tried(
        lambda: start('--endpoints="192.0.2.7:2379'),
        lambda: start('--endpoints="192.0.2.7:2379"'),
        mentions=["ExecStart"],
    )


@pytest.mark.parametrize(
    "flags",
    [
        "--endpoints=192.0.2.7:2379,localhost:2389",
        "--endpoints=localhost:2379",
        "\\\n  --endpoints=192.0.2.7:2379",
        "--advertise-client-url=http://192.0.2.1:2379",
        '--endpoints=192.0.2.7:2379 "--metrics-addr=a b"',
    ],
)
def test_usable_addresses_are_accepted(host: Host, flags: str) -> None:
    assert run(host.world(), UNIT.replace(" start", f" start {flags}"), LISTEN, timeout=5).pid


def test_a_queued_start_is_not_cancelled(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    queued = dataclasses.replace(host.observed(), queued=True, queued_behind=("network-online.target",))
    monkeypatch.setattr(host, "observed", lambda: queued)
    with pytest.raises(ServerFailed, match=r"systemd waits for network-online.target"):
        run(host.world(), UNIT, LISTEN, timeout=5)
    assert "stop" not in host.did


@pytest.mark.parametrize("damage", [None, die, run_something_else, lose_the_restart])
def test_the_observation_predicts_whether_the_proxy_restarts(
    host: Host, damage: t.Callable[[Host], None] | None
) -> None:
    run(host.world(), UNIT, LISTEN, timeout=5)
    if damage is not None:
        damage(host)
    observed = proxy.observe_proxy(host.world(dry=True))
    assert observed is not None
    differs = observed.outdated or observed.unit_digest != proxy.unit_digest(UNIT)
    assert differs == ("restart" in run(host.world(), UNIT, LISTEN, timeout=5).actions) == (damage is not None)
