# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the dnsmasq module on a host without systemd.

The tests for services are ``test_dnsmasq.py`` and ``test_dedicated.py`` in ``module_utils/_dns/server``.
"""

from __future__ import annotations

import functools
import json
import typing as t
from pathlib import Path

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFirewall, ObservedZone
from ansible_collections.quorum.etcd.plugins.module_utils._dns.dns_host import Host
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.hosts_file import with_block
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server import dedicated as _dedicated
from ansible_collections.quorum.etcd.plugins.module_utils._machine import firewall
from ansible_collections.quorum.etcd.plugins.modules import dnsmasq
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

RESOLV_CONF = "nameserver 192.0.2.53\n"
PRESENT = {"records": "txt-record=a,b\n", "config": "port=53\n", "unit": "[Service]\n"}


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the root directory of a fake host that has records from an earlier run."""
    left = tmp_path / "etc/dnsmasq.d/quorum-etcd.conf"
    left.parent.mkdir(parents=True)
    left.write_text("txt-record=a,b\n")
    (tmp_path / "etc/resolv.conf").write_text(RESOLV_CONF)
    monkeypatch.setattr(dnsmasq, "Host", functools.partial(Host, root=str(tmp_path)))
    return tmp_path


@pytest.fixture
def call(root: Path, capfd: pytest.CaptureFixture[str]) -> t.Callable[..., dict[str, t.Any]]:
    def run(**options: t.Any) -> dict[str, t.Any]:
        paths = {"config_path": str(root / "etc/dns.conf"), "hosts_file": str(root / "etc/hosts")}
        with patch_module_args({**paths, **options, "_ansible_diff": True}), pytest.raises(SystemExit):
            dnsmasq.main()
        result: dict[str, t.Any] = json.loads(capfd.readouterr().out)
        return result

    return run


Call = t.Callable[..., t.Dict[str, t.Any]]


def test_all_changes_are_shown(root: Path, call: Call) -> None:
    own = {"nameservers": ["127.0.0.1"]}
    result = call(**PRESENT, hosts="192.0.2.1 etcd1", resolv_conf=own, _ansible_check_mode=True)
    assert (result["changed"], result["services"]) == (True, [])
    after = {str(Path(one["after_header"]).name): one["after"] for one in result["diff"]}
    assert list(after) == ["hosts", "dns.conf", "dnsmasq.service", "resolv.conf"]
    assert after["dns.conf"] == "port=53\nno-resolv\nserver=192.0.2.53\n"
    assert "nameserver 127.0.0.1\nnameserver 192.0.2.53\n" in after["resolv.conf"]
    assert (root / "etc/resolv.conf").read_text() == RESOLV_CONF
    assert not (root / "etc/dns.conf").exists()
    upstream = call(**PRESENT, upstream=["192.0.2.9"], _ansible_check_mode=True)["diff"][0]["after"]
    assert upstream == "port=53\nno-resolv\nserver=192.0.2.9\n"


def test_the_hosts_file_waits_for_dnsmasq(root: Path, call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_dedicated, "EXECUTABLE", str(root / "dnsmasq"))
    assert call(**PRESENT, hosts="192.0.2.1 etcd1")["missing"] == "dnsmasq"
    assert not (root / "etc/hosts").exists()


def test_state_absent_removes_the_records(root: Path, call: Call) -> None:
    result = call(state="absent")
    assert (result["changed"], result["services"]) == (True, [])
    assert [(one["before"], one["after"]) for one in result["diff"]] == [("txt-record=a,b\n", "")]
    assert not (root / "etc/dnsmasq.d/quorum-etcd.conf").exists()
    assert not call(state="absent")["changed"]


def test_the_hosts_file_gets_its_selinux_context(root: Path, call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = root / "etc/hosts"
    hosts.write_text("# BEGIN dnsmasq of quorum.etcd\n192.0.2.1 etcd1\n# END dnsmasq of quorum.etcd\n")
    labelled: list[str] = []

    def label(_module: AnsibleModule, path: str, changed: bool) -> bool:
        labelled.append(path)
        return changed

    monkeypatch.setattr(AnsibleModule, "set_default_selinux_context", label)
    call(state="absent", _ansible_check_mode=True)
    assert labelled == []
    call(state="absent")
    assert (labelled, hosts.read_text()) == ([str(hosts)], "")
    call(state="absent")
    assert labelled == [str(hosts)]


def test_records_are_required(call: Call) -> None:
    assert call()["msg"].endswith(": records, config, unit")


def test_the_role_learns_which_firewall_closes_the_port(
    root: Path, call: Call, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(firewall, "observe", functools.partial(firewall.observe, root=str(root)))
    assert call(**PRESENT, _ansible_check_mode=True)["firewall"] is None
    (root / "etc/ufw").mkdir()
    (root / "etc/ufw/ufw.conf").write_text("ENABLED=yes\n")
    result = call(**PRESENT, _ansible_check_mode=True)
    assert result["firewall"] == {"name": "ufw", "closed": [53], "zones": []}
    assert result["blocked_by"] == {"name": "ufw"}
    assert call(state="absent", _ansible_check_mode=True)["blocked_by"] == {}


@pytest.mark.parametrize(
    ("address", "blocked_by"),
    [("192.0.2.11", {"name": "firewalld", "zone": "internal"}), ("192.0.2.12", {}), ("", {"name": "firewalld"})],
)
def test_the_zone_of_the_hosts_address_decides_about_the_port(address: str, blocked_by: dict[str, str]) -> None:
    zones = (ObservedZone("internal", ("192.0.2.11",), closed=(53,)), ObservedZone("trusted", ("192.0.2.12",)))
    assert dnsmasq.describe_blocking_firewall(ObservedFirewall("firewalld", (53,), zones), address) == blocked_by


def member_records(domain: str) -> str:
    return f"srv-host=_etcd-server._tcp.{domain},etcd1.{domain},2380\n"


def test_a_used_name_stays_in_the_configuration_and_in_the_hosts_file(root: Path, call: Call) -> None:
    (root / "etc/dnsmasq.d/quorum-etcd.conf").unlink()
    (root / "etc/dns.conf").write_text(member_records("old.test"))
    (root / "etc/hosts").write_text(with_block("", "dnsmasq", "127.0.0.11 etcd1.old.test"))
    desired = {**PRESENT, "config": member_records("new.test"), "hosts": "127.0.0.11 etcd1.new.test"}
    for names, is_kept in ((["etcd1.old.test"], True), (["etcd1.new.test"], False)):
        cluster = {"hosts": [{"name": "etcd1", "addresses": ["127.0.0.11"]}], "names": names, "is_complete": True}
        result = call(**desired, usage={"clusters": [cluster]}, _ansible_check_mode=True)
        hosts, config = (entry["after"] for entry in result["diff"][:2])
        assert ["etcd1.old.test" in hosts, "etcd1.old.test" in config, result["deferred"]] == [is_kept] * 3


def test_a_removal_waits_for_the_last_call_of_a_run(root: Path, call: Call) -> None:
    assert call(state="absent", usage={"can_defer": True}, _ansible_check_mode=True)["changed"]
    first = call(state="absent", usage={"can_defer": True})
    assert (first["changed"], first["deferred"]) == (False, True)
    last = call(state="absent")
    assert (last["changed"], last["deferred"]) == (True, False)
    assert not call(state="absent", usage={"can_defer": True})["deferred"]


def test_the_records_of_a_stopped_member_on_this_host_are_not_removed(root: Path, call: Call) -> None:
    records = root / "etc/dnsmasq.d/quorum-etcd.conf"
    records.write_text("host-record=etcd1.old.test,127.0.0.11\n")
    (root / "etc/resolv.conf").write_text("")
    (root / "etc/etcd").mkdir()
    (root / "etc/etcd/etcd.env").write_text("ETCD_ADVERTISE_CLIENT_URLS=https://etcd1.old.test:2379\n")
    assert "etcd1.old.test" in call(state="absent")["msg"]
    assert records.exists()
