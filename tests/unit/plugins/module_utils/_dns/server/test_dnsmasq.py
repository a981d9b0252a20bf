# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import systemd
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.stateless import add_digest
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server import dnsmasq
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.dnsmasq import Result, conflicting_address
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.restart_hooks import RestartHooks
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.dnsmasq_host import (
    ANY,
    DEBIAN,
    PID,
    THEIRS,
    Host,
    Unit,
    use_clock_of,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

RECORDS = "srv-host=_etcd-client._tcp.example.com,etcd1.example.com,2379\n"
FILE = "/etc/dnsmasq.d/quorum-etcd.conf"
RED_HAT = "# a comment\nconf-dir=/etc/dnsmasq.d,.rpmnew,.rpmsave  # more\n"


@pytest.fixture(autouse=True)
def waiting_at(monkeypatch: pytest.MonkeyPatch) -> list[set[str]]:
    """Record the addresses at which queries are held during each restart, without opening real ports."""
    addresses: list[set[str]] = []

    def queries_wait(given: t.Iterable[str], port: int) -> t.ContextManager[None]:
        addresses.append(set(given))
        return contextlib.nullcontext()

    monkeypatch.setattr(dnsmasq, "hold_queries", queries_wait)
    return addresses


@pytest.fixture(autouse=True)
def _without_real_processes(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep each observation of a unit from searching all processes of this machine for etcd, which is slow."""
    monkeypatch.setattr(systemd, "_find_wrapped_server", lambda _unit, _main_pid: 0)


class Killed(BaseException):
    """Raised to simulate that the run is killed."""


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    host = Host(tmp_path)
    use_clock_of(host, monkeypatch)
    return host


def test_a_dnsmasq_that_serves_gets_the_records_and_keeps_its_own(host: Host, waiting_at: list[set[str]]) -> None:
    host.serve()
    planned = host.dnsmasq().add(RECORDS, check_mode=True)
    assert (planned.changed, planned.units, host.files, host.restarts) == (True, ("dnsmasq",), THEIRS, 0)
    done = host.dnsmasq().add(RECORDS)
    assert done == planned
    assert (done.path, done.before, done.after) == (str(host.path(FILE)), "", RECORDS)
    assert (host.files, host.restarts) == ({**THEIRS, "quorum-etcd.conf": RECORDS}, 1)
    assert not host.dnsmasq().add(RECORDS).changed
    assert host.restarts == 1
    assert waiting_at == [{"0.0.0.0"}]


def test_only_the_records_are_removed_again(host: Host) -> None:
    host.serve()
    host.dnsmasq().add(RECORDS)
    assert host.dnsmasq().remove(check_mode=True).changed
    assert host.restarts == 1
    done = host.dnsmasq().remove()
    assert (done.changed, done.own, done.units) == (True, False, ("dnsmasq",))
    assert (host.files, host.restarts, host.units["dnsmasq"].state) == (THEIRS, 2, "active")
    assert not host.dnsmasq().remove().changed
    host.dnsmasq().add(RECORDS)
    host.stop()
    assert host.dnsmasq().remove().changed
    assert (host.files, host.units["dnsmasq"].state) == (THEIRS, "inactive")


def test_the_dedicated_service_keeps_its_name(host: Host) -> None:
    host.arguments = ("--conf-file=/etc/dnsmasq-etcd.conf",)
    host.write("/etc/systemd/system/dnsmasq.service", add_digest("[Service]\n")[0])
    host.serve()
    tried(
        lambda: host.dnsmasq("dnsmasq-etcd").add(RECORDS),
        lambda: host.dnsmasq().add(RECORDS),
        mentions=["dnsmasq_service"],
    )


def test_without_its_directory_nothing_is_removed(host: Host) -> None:
    shutil.rmtree(host.path("/etc/dnsmasq.d"))
    assert host.dnsmasq().remove() == Result()
    assert not host.path("/etc/dnsmasq.d").exists()


@pytest.mark.parametrize(
    ("arguments", "config", "name"),
    [
        (DEBIAN, "", "dnsmasq.d/quorum-etcd.conf"),
        ((), RED_HAT, "dnsmasq.d/quorum-etcd.conf"),
        (("--conf-file=/etc/other.conf", "--conf-dir=/etc/masq/,*.cfg"), RED_HAT, "masq/quorum-etcd.cfg"),
        (("-C", "/etc/dnsmasq.conf", "-k"), "conf-dir = /etc/masq\n", "masq/quorum-etcd.conf"),
        ((), "#conf-dir=/etc/masq\nconf-dir=/etc/gone\n", ""),
        ((), "", ""),
    ],
)
def test_records_are_written_to_the_directory_that_dnsmasq_reads(
    host: Host, arguments: t.Sequence[str], config: str, name: str
) -> None:
    host.arguments = arguments
    host.write("/etc/dnsmasq.conf", config)
    host.path("/etc/masq").mkdir()
    host.serve()
    if name:
        assert host.dnsmasq().add(RECORDS).path == str(host.path("/etc") / name)
    else:
        shutil.rmtree(host.path("/etc/dnsmasq.d"))

        def create() -> Result:
            host.path("/etc/dnsmasq.d").mkdir()
            host.write("/etc/dnsmasq.conf", f"{config}conf-dir=/etc/dnsmasq.d,*.conf\n")
            return host.dnsmasq().add(RECORDS)

        tried(
            lambda: host.dnsmasq().add(RECORDS),
            create,
            mentions=["/etc/dnsmasq.d", "conf-dir=/etc/dnsmasq.d,*.conf"],
        )


@pytest.mark.parametrize(
    ("text", "restarts", "problem"),
    [
        ("no-such-option\n", 0, "dnsmasq: bad option"),
        ("listen-address=192.0.2.9\n", 2, "start: failed to create listening socket; FAILED to start up."),
        ("port=5353\n", 2, "serve: "),
    ],
)
@pytest.mark.parametrize("before", ["", RECORDS])
def test_records_that_prevent_the_start_are_rolled_back(
    host: Host, monkeypatch: pytest.MonkeyPatch, text: str, restarts: int, problem: str, before: str
) -> None:
    monkeypatch.setattr(dnsmasq, "_START_TIMEOUT_SECONDS", 0.3)
    host.serve()
    if before:
        host.dnsmasq().add(before)
    files, previous = host.files, host.restarts
    with pytest.raises(Refused) as caught:
        host.dnsmasq().add(text)
    assert problem in caught.value.message
    assert (host.files, host.restarts - previous, host.units["dnsmasq"].state) == (files, restarts, "active")
    assert not host.dnsmasq().add(before).changed or not before


def test_remedies_for_a_configuration_that_dnsmasq_rejects(host: Host) -> None:
    host.serve()
    tried(
        lambda: host.dnsmasq().add("no-such-option\n"),
        lambda: host.dnsmasq().add(RECORDS),
        mentions=["no-such-option"],
    )
    host.write("/etc/dnsmasq.d/lan.conf", "no-such-option\n")

    def correct() -> Result:
        host.write("/etc/dnsmasq.d/lan.conf", "")
        return host.dnsmasq().add(2 * RECORDS)

    tried(lambda: host.dnsmasq().add(2 * RECORDS), correct)


def test_dnsmasq_never_sees_an_invalid_file(host: Host) -> None:
    """The machine may restart at any moment."""
    host.serve()
    run = host.run
    read: list[str] = []
    restarts_before: list[int] = []

    def reading(args: list[str], **more: t.Any) -> tuple[int, str, str]:
        read.append(host.configuration())
        return run(args, **more)

    host.run = reading  # type: ignore[method-assign]
    with pytest.raises(Refused):
        host.dnsmasq().add("no-such-option\n", hooks=RestartHooks(prepare=pytest.fail))
    assert not [text for text in read if "no-such-option" in text]
    host.dnsmasq().add(RECORDS, hooks=RestartHooks(prepare=lambda: restarts_before.append(host.restarts)))
    assert (restarts_before, host.restarts) == ([0], 1)


@pytest.mark.long
@pytest.mark.parametrize("killed", [RECORDS, "no-such-option\n", "port=5353\n", "listen-address=192.0.2.9\n", ""])
def test_a_run_killed_anywhere_is_finished_by_the_next(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, killed: str
) -> None:
    monkeypatch.setattr(os, "fsync", bool)
    monkeypatch.setattr(dnsmasq, "_START_TIMEOUT_SECONDS", 0.3)
    previous = "txt-record=example.com,previous\n"
    for allowed in range(100):
        host = Host(tmp_path / str(allowed))
        use_clock_of(host, monkeypatch)
        host.serve()
        host.dnsmasq().add(previous)
        with monkeypatch.context() as patch:
            left = [allowed]

            def step(real: t.Callable[..., t.Any], left: list[int] = left) -> t.Callable[..., t.Any]:  # pylint: disable=dangerous-default-value
                def call(*args: t.Any, **more: t.Any) -> t.Any:
                    if more:  # the fake host removes a process
                        return real(*args, **more)
                    if not left[0]:
                        raise Killed
                    left[0] -= 1
                    return real(*args)

                return call

            patch.setattr(os, "replace", step(os.replace))
            patch.setattr(os, "unlink", step(os.unlink))
            patch.setattr(host, "run", step(host.run))
            try:
                host.dnsmasq().add(killed) if killed else host.dnsmasq().remove()
                done = True
            except Refused:
                done = True
            except Killed:
                done = False
        host.dnsmasq().add(RECORDS)
        read = {name: text for name, text in host.files.items() if not name.startswith(".")}
        assert read == {**THEIRS, "quorum-etcd.conf": RECORDS}
        assert host.units["dnsmasq"].state == "active"
        restarts = host.restarts
        assert not host.dnsmasq().add(RECORDS).changed
        assert host.restarts == restarts
        if done:
            break
    assert allowed > 5
    assert done


def test_an_enabled_service_that_does_not_run_is_started(host: Host) -> None:
    host.units["dnsmasq"] = Unit(enabled=True, state="failed")
    assert host.dnsmasq().add(RECORDS, check_mode=True) == Result(changed=True, units=("dnsmasq",))
    assert host.restarts == 0
    assert host.dnsmasq().add(RECORDS).units == ("dnsmasq",)
    assert host.units["dnsmasq"].state == "active"
    host.stop()
    host.write("/etc/dnsmasq.d/lan.conf", "listen-address=192.0.2.9\n")
    with pytest.raises(ServiceError, match=r"dnsmasq\.service .*listening socket"):
        host.dnsmasq().add(RECORDS)

    def correct() -> Result:
        host.write("/etc/dnsmasq.d/lan.conf", "")
        return host.dnsmasq().add(RECORDS)

    tried(
        lambda: host.dnsmasq().add(RECORDS),
        correct,
        mentions=["systemctl status dnsmasq"],
    )


def test_nothing_is_written_without_a_running_dnsmasq(host: Host) -> None:
    assert host.dnsmasq().add(RECORDS) == Result()
    host.units["dnsmasq"] = Unit(enabled=False)  # installed and disabled
    assert host.dnsmasq().add(RECORDS) == Result()
    assert host.files == THEIRS


def test_the_dedicated_service_gets_no_shared_records(host: Host) -> None:
    host.write("/etc/systemd/system/dnsmasq.service", "[Service]\nEnvironment=QUORUM_CONFIG_DIGEST=1\n")
    host.arguments = ("--conf-file=/etc/dnsmasq-etcd.conf",)
    host.serve()
    assert host.dnsmasq().add(RECORDS) == Result(own=True)
    assert host.dnsmasq().remove() == Result(own=True)


@pytest.mark.parametrize("unit", ["written by hand", "masked", "without DNS"])
def test_another_service_is_not_replaced(host: Host, unit: str) -> None:
    place = host.path("/etc/systemd/system/dnsmasq.service")
    if unit == "masked":
        place.symlink_to("/dev/null")
    elif unit == "written by hand":
        place.write_text("[Service]\nExecStart=/usr/sbin/dnsmasq\n")
    else:
        host.write("/etc/dnsmasq.d/lan.conf", "port=0\n")
        host.serve()

    def configure() -> Result:
        place.unlink(missing_ok=True)
        host.write("/etc/dnsmasq.d/lan.conf", "")
        host.serve()
        return host.dnsmasq().add(RECORDS)

    with pytest.raises(Refused, match=r"dnsmasq\.service .*dnsmasq_service"):
        host.dnsmasq().add(RECORDS)
    assert host.dnsmasq().remove() == Result()
    tried(
        lambda: host.dnsmasq().add(RECORDS),
        lambda: host.dnsmasq("dnsmasq-etcd").add(RECORDS),
        configure,
        mentions=["dnsmasq_service"],
    )


@pytest.mark.parametrize(
    ("program", "group", "address", "problem"),
    [
        (
            "/usr/sbin/dnsmasq",
            "/system.slice/libvirtd.service",
            "017AA8C0:0035",
            r"192\.168\.122\.1, port 53.* dnsmasq \(libvirtd\.service\)",
        ),
        ("/usr/sbin/dnsmasq", "/system.slice/docker-a.scope", ANY, r"0\.0\.0\.0, port 53.* dnsmasq\."),
        (
            "/usr/sbin/named",
            "/system.slice/named.service",
            "0100007F:0035",
            r"127\.0\.0\.1, port 53.* named \(named\.service\)",
        ),
        ("/lib/systemd/systemd-resolved", "/system.slice/systemd-resolved.service", "3500007F:0035", ""),
        ("/usr/bin/other", "/system.slice/other.service", "00000000:0050", ""),
    ],
)
def test_servers_of_other_programs_are_left_alone(
    host: Host, program: str, group: str, address: str, problem: str
) -> None:
    host.units["libvirtd"] = Unit(PID, enabled=True, state="active")
    host.process(program, group, address=address)
    if problem:
        with pytest.raises(Refused, match=problem):
            host.dnsmasq().add(RECORDS)
    else:
        assert host.dnsmasq().add(RECORDS) == Result()
    assert host.restarts == 0


def test_remedies_for_a_port_that_another_program_uses(host: Host, tmp_path: Path) -> None:
    pids = [host.process("/usr/sbin/named", "/system.slice/named.service", address="017AA8C0:0035")]

    def stop() -> Result:
        shutil.rmtree(host.path(f"/proc/{pids.pop()}"))
        return host.dnsmasq().add(RECORDS)

    tried(
        lambda: host.dnsmasq().add(RECORDS),
        lambda: host.dnsmasq().add(RECORDS, ["192.0.2.1"]),
        stop,
        mentions=["dnsmasq_listen_addresses"],
    )
    pids.append(host.process("/usr/sbin/named", "/system.slice/named.service"))
    tried(
        lambda: host.dnsmasq().add(RECORDS, ["192.0.2.1"]),
        lambda: Host(tmp_path / "other").dnsmasq().add(RECORDS, ["192.0.2.1"]),
        stop,
    )


def test_other_addresses_are_not_advised_if_loopback_is_taken_too(host: Host) -> None:
    for address in ("017AA8C0:0035", "0100007F:0035"):
        host.process("/usr/sbin/named", "/system.slice/named.service", address=address)
    with pytest.raises(Refused, match=r"127\.0\.0\.1") as refusal:
        host.dnsmasq().add(RECORDS)
    assert "dnsmasq_listen_addresses" not in refusal.value.remedy


@pytest.mark.parametrize(
    ("address", "listen", "is_taken"),
    [
        ("0.0.0.0", ["192.0.2.1"], True),
        ("192.0.2.1", ["192.0.2.1"], True),
        ("192.0.2.2", ["192.0.2.1"], False),
        ("192.0.2.2", [], True),
        ("2001:db8::1", ["2001:DB8:0::1"], True),
        ("127.0.0.1", ["192.0.2.1"], True),
        ("127.0.0.53", [], False),
        ("::1", [], True),
    ],
)
def test_conflicting_listen_addresses_are_found(address: str, listen: t.Sequence[str], is_taken: bool) -> None:
    assert conflicting_address([address], listen) == (address if is_taken else "")


def test_the_file_with_the_records_is_found(host: Host) -> None:
    host.serve()
    assert host.dnsmasq().managed_file() == ""
    host.dnsmasq().add(RECORDS)
    assert host.dnsmasq().managed_file() == str(host.path(FILE))


@pytest.mark.parametrize("outcome", ["ActiveState=active\nMainPID=8", "ActiveState=failed\nMainPID=0"])
def test_queries_are_held_until_the_queued_restart_is_over(
    host: Host, monkeypatch: pytest.MonkeyPatch, outcome: str
) -> None:
    released_at: list[float] = []

    @contextlib.contextmanager
    def hold_queries(addresses: t.Iterable[str], port: int) -> t.Iterator[None]:
        yield
        released_at.append(host.now)

    def run(args: list[str], **more: t.Any) -> tuple[int, str, str]:
        states = ("ActiveState=active\nMainPID=7", "ActiveState=activating\nMainPID=0", outcome)
        return 0, states[min(int(host.now), 2)], ""

    monkeypatch.setattr(dnsmasq, "hold_queries", hold_queries)
    dnsmasq.DnsService("dnsmasq", run, 53, lambda: ["192.0.2.53"], root=str(host.root)).restart()
    assert released_at == [pytest.approx(2, abs=0.2)]
