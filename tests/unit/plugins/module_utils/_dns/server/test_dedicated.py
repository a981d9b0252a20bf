# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    Refused,
    ServerFailed,
    ServiceError,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.stateless import Outcome
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server import dedicated as _dedicated
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.dedicated import Dedicated
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.restart_hooks import RestartHooks
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import Host
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

UNIT = "[Service]\nType=forking\nExecStart=/usr/sbin/dnsmasq\n"
ALL = ["define", "enable", "restart"]


class Dns:
    """A dedicated dnsmasq with files in a directory, on a fake host."""

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.host = Host()
        self.host.listen = ("127.0.0.1", 53)
        self.config = directory / "dnsmasq-etcd.conf"
        self.program = directory / "dnsmasq"
        self.program.write_text("")
        self.program.chmod(0o755)
        monkeypatch.setattr(_dedicated, "EXECUTABLE", str(self.program))

    def execute(self, args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        program, option, test = args
        assert (program, test) == (str(self.program), "--test")
        bad = "no-such-option" in Path(option.partition("=")[2]).read_text()
        return (1, "", "dnsmasq: bad option at line 1\n") if bad else (0, "", "syntax check OK.")

    def dedicated(self, *, dry: bool = False) -> Dedicated:
        return Dedicated(self.host.world(dry=dry), self.execute, str(self.config))

    def serve(self, config: str, *, hosts: str = "", dry: bool = False) -> tuple[str, Outcome]:
        return self.dedicated(dry=dry).serve(config, UNIT, hosts, 53, timeout=5)


@pytest.fixture
def dns(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Dns:
    return Dns(tmp_path, monkeypatch)


def test_dnsmasq_is_restarted_when_its_configuration_changes(dns: Dns) -> None:
    planned = dns.serve("port=53\n", dry=True)
    assert (planned[0], planned[1].actions, dns.host.did, dns.config.exists()) == ("", ALL, [], False)
    assert dns.serve("port=53\n")[1].actions == ALL
    assert dns.serve("port=53\n") == ("port=53\n", Outcome([], dns.host.written, dns.host.written, 101))
    assert dns.serve("port=53\nlocal-ttl=5\n")[1].actions == ["define", "restart"]
    assert dns.serve("port=53\nlocal-ttl=5\n", hosts="192.0.2.1 etcd1")[1].actions == ["define", "restart"]


def test_a_run_killed_before_the_restart_is_completed(dns: Dns) -> None:
    dns.serve("port=53\n")
    dns.config.write_text("local-ttl=5\n")
    assert dns.serve("local-ttl=5\n")[1].actions == ["define", "restart"]


def test_without_dnsmasq_nothing_is_changed(dns: Dns) -> None:
    dns.program.unlink()
    assert dns.serve("port=53\n", dry=True)[1].actions == ALL
    with pytest.raises(InvalidInput, match="not installed") as caught:
        dns.serve("port=53\n")
    assert caught.value.details == {"missing": "dnsmasq"}
    assert (dns.host.did, dns.config.exists()) == ([], False)

    def install() -> object:
        dns.program.touch(0o755)
        return dns.serve("port=53\n")

    tried(lambda: dns.serve("port=53\n"), install, mentions=["dnsmasq-base"])


def test_an_invalid_configuration_changes_nothing(dns: Dns) -> None:
    dns.serve("port=53\n")
    dns.host.did.clear()
    with pytest.raises(ServiceError, match="dnsmasq: bad option"):
        dns.dedicated().serve("no-such-option\n", UNIT, "", 53, timeout=5, hooks=RestartHooks(prepare=pytest.fail))
    assert (dns.config.read_text(), dns.host.did) == ("port=53\n", [])


def test_an_invalid_unit_changes_nothing(dns: Dns) -> None:
    dns.serve("port=53\n")
    dns.host.did.clear()
    with pytest.raises(InvalidInput, match=r"\[Service\]"):
        dns.dedicated().serve("local-ttl=5\n", "[Unit]\n", "", 53, timeout=5, hooks=RestartHooks(prepare=pytest.fail))
    assert (dns.config.read_text(), dns.host.did) == ("port=53\n", [])


def test_nothing_is_written_for_an_unmanaged_service(dns: Dns) -> None:
    dns.host.written = UNIT
    with pytest.raises(Refused, match="systemctl disable --now"):
        dns.dedicated().serve("port=53\n", UNIT, "", 53, timeout=5, hooks=RestartHooks(prepare=pytest.fail))
    assert (dns.config.exists(), dns.host.did) == (False, [])


def test_a_configuration_that_prevents_the_start_is_rolled_back(dns: Dns) -> None:
    dns.serve("port=53\n")
    accepts = dns.host.accepts

    def only_with_the_previous_one(host: str, port: int) -> bool:
        return dns.config.read_text() == "port=53\n" and accepts(host, port)

    dns.host.accepts = only_with_the_previous_one  # type: ignore[method-assign]
    with pytest.raises(ServerFailed, match=r"restored\."):
        dns.serve("listen-address=192.0.2.9\n")
    assert dns.serve("port=53\n")[1].actions == []


def test_a_configuration_with_wrong_answers_is_rolled_back(dns: Dns) -> None:
    dns.serve("port=53\n")
    dns.host.did.clear()

    def reject() -> None:
        raise Refused("A name is lost.")

    hooks = RestartHooks(verify=reject, undo=lambda: dns.host.did.append("undo"))
    with pytest.raises(Refused, match="A name is lost"):
        dns.dedicated().serve("cname=a,b\n", UNIT, "", 53, timeout=5, hooks=hooks)
    assert (dns.config.read_text(), dns.host.did) == ("port=53\n", ["define", "restart", "undo", "define", "restart"])
    unused = RestartHooks(pytest.fail, pytest.fail, pytest.fail)
    assert dns.dedicated().serve("port=53\n", UNIT, "", 53, timeout=5, hooks=unused)[1].actions == []


def test_the_served_configuration_is_found_after_a_change_of_its_path(dns: Dns) -> None:
    assert dns.dedicated().find_config_path() == str(dns.config)
    dns.dedicated().serve("port=53\n", f"{UNIT.rstrip()} --conf-file=/etc/previous.conf -k\n", "", 53, timeout=5)
    assert dns.dedicated().find_config_path() == "/etc/previous.conf"
    dns.dedicated().serve("port=53\n", f'{UNIT.rstrip()} "--conf-file=/etc/100%% a=b.conf"\n', "", 53, timeout=5)
    assert dns.dedicated().find_config_path() == "/etc/100% a=b.conf"


def test_after_a_killed_run_the_configuration_that_served_last_is_restored(dns: Dns) -> None:
    """dnsmasq --test accepts some configurations with which it exits."""
    dns.serve("port=53\n")
    accepts, sleep = dns.host.accepts, dns.host.sleep

    def only_with_the_first_one(host: str, port: int) -> bool:
        return dns.config.read_text() == "port=53\n" and accepts(host, port)

    def killed(seconds: float) -> None:
        raise KeyboardInterrupt

    dns.host.accepts = only_with_the_first_one  # type: ignore[method-assign]
    dns.host.sleep = killed  # type: ignore[method-assign]
    with pytest.raises(KeyboardInterrupt):
        dns.serve("log-facility=/nowhere/log\n")
    dns.host.sleep = sleep  # type: ignore[method-assign]
    with pytest.raises(ServerFailed, match=r"restored\."):
        dns.serve("log-facility=/nowhere/log\n")
    assert dns.serve("port=53\n")[1].actions == []


def test_the_service_is_removed_with_its_configuration(dns: Dns) -> None:
    dns.serve("port=53\n")
    assert dns.dedicated(dry=True).remove()[1].actions == ["remove"]
    assert dns.config.exists()
    assert dns.dedicated().remove()[0] == "port=53\n"
    assert (dns.host.written, dns.config.exists()) == (None, False)
    assert dns.dedicated().remove()[1].actions == []


@pytest.mark.parametrize("removed", [False, True])
def test_the_upstream_file_of_the_first_release_is_removed(dns: Dns, removed: bool) -> None:
    upstream = dns.config.with_suffix(".resolv")
    upstream.write_text("nameserver 192.0.2.53\n")
    dns.serve("no-resolv\n")
    assert upstream.exists()
    dns.serve(f"resolv-file={upstream}\n")
    if removed:
        dns.dedicated().remove()
    else:
        dns.serve("no-resolv\n")
    assert not upstream.exists()
