# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.probe import Probe
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    CLOSED,
    UNREACHABLE,
    UNRESOLVED,
    ObservedLink,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.disk_latency import WriteTimes
from ansible_collections.quorum.etcd.plugins.module_utils._machine.progress import CpuTimes
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import host_check
from ansible_collections.quorum.etcd.plugins.modules import peer_ports
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("times", "waited", "warning"),
    [
        (WriteTimes("/var/lib", 4096, 0.0099), 0.0, ()),
        (WriteTimes("/var/lib", 4096, 0.049), 0.6, ()),
        (WriteTimes("/srv", 60, 0.05), 0.6, (": 60 ", "/srv", "50 ms")),
        (WriteTimes("/var/lib", 234, 0.0171), 0.4, ("99 %", "234", "/var/lib", "17 ms")),
        (WriteTimes("/srv", 6, 0.5), 0.0, (": 6 ", "/srv", "500 ms")),
        (None, 0.0, ()),
    ],
)
def test_a_slow_disk_is_a_warning(
    capfd: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    times: WriteTimes | None,
    waited: float,
    warning: tuple[str, ...],
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, text, **_options: warnings.append(text))
    monkeypatch.setattr(host_check, "time_writes", lambda _directory: times)
    readings = iter((CpuTimes(1.0, 1.0), CpuTimes(1.5, 1.0 + waited)))
    monkeypatch.setattr(host_check, "cpu_times", lambda _pid: next(readings))
    with patch_module_args({"host": "etcd\x1b1", "peers": {}, "log_dir": "/var/lib/etcd"}), pytest.raises(SystemExit):
        peer_ports.main()
    answer: dict[str, t.Any] = json.loads(capfd.readouterr().out)
    assert (answer["changed"], answer["disk"]) == (False, None if times is None else times._asdict())
    values = ("etcd\\x1b1: ", *warning, "10 ms", "[disk-slow]")
    assert [mentions(text, *values) for text in warnings] == [True] * bool(warning)


@pytest.mark.parametrize(
    ("options", "reported"),
    [
        ({"timeout": -1}, "timeout"),
        ({"peers": {"etcd2": "192.0.2.12:2380"}}, "'192.0.2.12:2380'"),
        ({"peers": {"etcd2": "http://192.0.2.12:23800000"}}, "23800000"),
        ({"peers": {"etcd2": ["http://192.0.2.12:2380"]}}, "etcd2"),
        ({"peers": {"etcd2": None}}, "etcd2"),
    ],
)
def test_a_port_that_cannot_be_tested_does_not_count_as_open(
    capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, options: dict[str, t.Any], reported: str
) -> None:
    monkeypatch.setattr(Probe, "url", lambda _probe, url: ObservedLink("", url))
    with patch_module_args({"host": "etcd1", "peers": {}, **options}), pytest.raises(SystemExit):
        peer_ports.main()
    assert reported in json.loads(capfd.readouterr().out)["msg"]


def test_remedies_for_invalid_urls_and_closed_ports(
    capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def call(url: str = "http://192.0.2.12:2380", closed: bool = False, **options: t.Any) -> dict[str, t.Any]:
        monkeypatch.setattr(Probe, "url", lambda _probe, url: ObservedLink("", url, UNREACHABLE if closed else ""))
        with patch_module_args({"host": "etcd1", "peers": {"etcd2": url}, **options}), pytest.raises(SystemExit):
            peer_ports.main()
        return t.cast("dict[str, t.Any]", json.loads(capfd.readouterr().out))

    tried(
        lambda: call("192.0.2.12:2380"),
        lambda: call("http://192.0.2.12:2380"),
        lambda: call("https://192.0.2.12:2380"),
        mentions=["http://HOST:PORT", "https://HOST:PORT"],
    )
    tried(
        lambda: call(closed=True),
        call,
        lambda: call(closed=True, peers={}),  # as the role gives them then
        mentions=["etcd_firewall: true", "etcd_verify_ports: false"],
    )


@pytest.mark.parametrize(
    ("fault", "options", "fails"),
    [
        (UNREACHABLE, {}, True),
        (UNREACHABLE, {"names_only": ["etcd2"]}, False),
        (CLOSED, {}, False),
        (CLOSED, {"listening": ["etcd2"], "timeout": 0.01}, True),
        (CLOSED, {"listening": ["etcd3"]}, False),
        (UNRESOLVED, {}, False),
        (UNRESOLVED, {"resolves": True}, True),
        (UNRESOLVED, {"resolves": True, "names_only": ["etcd2"]}, True),
        (None, {"resolves": True, "listening": ["etcd2"]}, False),
    ],
)
def test_only_a_proven_fault_fails_the_check(
    capfd: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    fault: str | None,
    options: dict[str, t.Any],
    fails: bool,
) -> None:
    url = "http://etcd2.example:2380"
    monkeypatch.setattr(Probe, "url", lambda _probe, _url: fault and ObservedLink("", url, fault, "why"))
    with patch_module_args({"host": "etcd1", "peers": {"etcd2": url}, **options}), pytest.raises(SystemExit):
        peer_ports.main()
    answer = json.loads(capfd.readouterr().out)
    assert answer.get("closed") == ({"etcd2": "why"} if fails else None)
    assert not fails or mentions(answer["msg"], "etcd1", url)


@pytest.mark.parametrize(
    ("fault", "options"), [(UNRESOLVED, {"resolves": True, "resolve_timeout": 30}), (CLOSED, {"listening": ["etcd2"]})]
)
def test_the_check_waits_for_a_new_name_and_for_a_listener(
    capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, fault: str, options: dict[str, t.Any]
) -> None:
    faults = [fault, fault, ""]
    monkeypatch.setattr(Probe, "url", lambda _probe, url: ObservedLink("", url, faults.pop(0)))
    monkeypatch.setattr("time.sleep", lambda _seconds: None)
    options = {"host": "etcd1", "peers": {"etcd2": "http://etcd2:2380"}, **options}
    with patch_module_args(options), pytest.raises(SystemExit):
        peer_ports.main()
    assert not json.loads(capfd.readouterr().out).get("failed")
    assert faults == []


@pytest.mark.parametrize(
    ("open_ports", "fails"), [((2379,), True), ((), False), ((2379, 2479), False), ((2379, 2579), False)]
)
def test_a_client_url_that_this_host_reaches_must_not_be_lost(
    capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, open_ports: tuple[int, ...], fails: bool
) -> None:
    monkeypatch.setattr(
        Probe, "url", lambda _probe, url: ObservedLink("", url, "" if int(url[-4:]) in open_ports else UNREACHABLE)
    )
    urls = {"before": ["http://etcd2:2379"], "after": ["http://etcd2:2479", "http://etcd2:2579"]}
    with patch_module_args({"host": "etcd1", "peers": {}, "client_urls": {"etcd2": urls}}), pytest.raises(SystemExit):
        peer_ports.main()
    assert ("http://etcd2:2479" in json.loads(capfd.readouterr().out).get("msg", "")) == fails
