# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.firewall import list_rules, observe

PORTS = (2379, 2380)
# as ufw 0.36 writes them
RULE = "### tuple ### {} 0.0.0.0/0 any {} {}\n-A ufw-user-input …\n"


def write(root: Path, **files: str) -> None:
    places = {
        "conf": "etc/ufw/ufw.conf",
        "rules": "etc/ufw/user.rules",
        "active": "run/systemd/units/invocation:firewalld.service",
        "default": "etc/firewalld/firewalld.conf",
        "own": "etc/firewalld/zones/dmz.xml",
        "shipped": "usr/lib/firewalld/zones/dmz.xml",
        "public": "usr/lib/firewalld/zones/public.xml",
    }
    for name, text in files.items():
        path = root / places[name]
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


@pytest.mark.parametrize(
    ("rules", "closed"),
    [
        ("", PORTS),
        (RULE.format("allow tcp 2379,2380", "0.0.0.0/0", "in"), ()),
        (RULE.format("allow tcp 2379,2380", "0.0.0.0/0", "in comment=65746364"), ()),
        (RULE.format("allow tcp 2379:2390", "0.0.0.0/0", "in_eth0"), ()),
        (RULE.format("allow_log any 2380", "10.0.0.0/8", "in"), (2379,)),
        (RULE.format("allow any any", "10.0.0.0/8", "in"), ()),
        (RULE.format("deny tcp 2379,2380", "0.0.0.0/0", "in"), PORTS),
        (RULE.format("route:allow tcp 2379,2380", "0.0.0.0/0", "in"), PORTS),
        (RULE.format("allow tcp 2379,2380", "0.0.0.0/0", "out"), PORTS),
        (RULE.format("allow udp 2379,2380", "0.0.0.0/0", "in"), PORTS),
    ],
)
def test_closed_ports_are_read_from_ufw(tmp_path: Path, rules: str, closed: tuple[int, ...]) -> None:
    write(tmp_path, conf="# ufw.conf\nENABLED=yes\nLOGLEVEL=low\n", rules=rules)
    found = observe(PORTS, root=str(tmp_path))
    assert found is not None
    assert (found.name, found.closed) == ("ufw", closed)


@pytest.mark.parametrize(
    ("zone", "closed"),
    [
        ('<zone><service name="ssh"/><forward/></zone>', PORTS),
        ('<zone><port port="2379-2380" protocol="tcp"/></zone>', ()),
        ('<zone><port protocol="tcp" port="2379"/><port port="2380" protocol="udp"/></zone>', (2380,)),
        ('<zone><service name="etcd-server"/></zone>', (2379,)),
        ('<zone target="ACCEPT"></zone>', ()),
        ('<zone><rule><port port="2379" protocol="tcp"/><reject/></rule></zone>', PORTS),
        ('<zone><rule><port port="2379" protocol="tcp"/><log/></rule></zone>', PORTS),
        (
            (
                '<zone><rule family="ipv4">\n<service name="etcd-client"/>\n<drop/>\n</rule>\n'
                '<rule>\n<service name="etcd-server"/>\n<accept/>\n</rule></zone>'
            ),
            (2379,),
        ),
        ("", PORTS),
    ],
)
def test_closed_ports_are_read_from_firewalld(tmp_path: Path, zone: str, closed: tuple[int, ...]) -> None:
    everything = '<zone target="ACCEPT"></zone>'
    write(tmp_path, active="", default="DefaultZone=dmz\n", own=zone, shipped=zone, public=everything)
    found = observe(PORTS, root=str(tmp_path))
    assert found is not None
    assert (found.name, found.closed) == ("firewalld", closed)


ROUTES = """\
Iface	Destination	Gateway	Flags	RefCnt	Use	Metric	Mask	MTU	Window	IRTT
eth0	00000000	010200C0	0003	0	0	0	00000000	0	0	0
eth0	000200C0	00000000	0001	0	0	0	00FFFFFF	0	0	0
eth1	0000000A	00000000	0001	0	0	0	000000FF	0	0	0
"""
TRIE = "".join(f"        |-- {address}\n           /32 host LOCAL\n" for address in ("10.0.0.1", "192.0.2.1"))
IPV6 = "20010db8000000000000000000000001 03 40 00 80     eth1\n"


@pytest.mark.parametrize(
    ("path", "text", "addresses"),
    [
        ("etc/firewalld/zones/internal.xml", '<zone><interface name="eth1"/></zone>', ("10.0.0.1", "2001:db8::1")),
        ("etc/firewalld/zones/internal.xml", '<zone><source address="10.0.0.7/8"/></zone>', ("10.0.0.1",)),
        ("etc/firewalld/zones/internal.xml", "<zone></zone>", None),
        ("etc/firewalld/zones/internal.xml", '<zone><rule><source address="10.0.0.0/8"/><drop/></rule></zone>', None),
        (
            "etc/NetworkManager/system-connections/a.nmconnection",
            "[connection]\nid=a\ninterface-name=eth1\nzone=internal\n",
            ("10.0.0.1", "2001:db8::1"),
        ),
        ("etc/sysconfig/network-scripts/ifcfg-eth0", 'DEVICE="eth0"\nZONE=internal\n', ("192.0.2.1",)),
        ("etc/sysconfig/network-scripts/ifcfg-eth0", 'DEVICE="eth0"\nZONE=dmz\n', None),
    ],
)
def test_addresses_in_another_firewalld_zone_are_checked_there(
    tmp_path: Path, path: str, text: str, addresses: tuple[str, ...] | None
) -> None:
    everything = '<zone target="ACCEPT"></zone>'
    write(tmp_path, active="", default="DefaultZone=dmz\n", own=everything)
    files = {
        path: text,
        "proc/net/route": ROUTES,
        "proc/net/fib_trie": TRIE,
        "proc/net/if_inet6": IPV6,
    }
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(content)
    observed = observe(PORTS, root=str(tmp_path))
    assert observed is not None
    assert observed.closed == ()
    assert [(zone.name, zone.addresses, zone.closed) for zone in observed.zones] == (
        [("internal", addresses, PORTS)] if addresses else []
    )


@pytest.mark.parametrize(
    ("byte_order", "network", "mask"), [("little", "0000000A", "000000FF"), ("big", "0A000000", "FF000000")]
)
def test_routes_are_read_in_the_byte_order_of_the_machine(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, byte_order: str, network: str, mask: str
) -> None:
    write(tmp_path, active="", own='<zone><interface name="eth1"/></zone>')
    (tmp_path / "proc/net").mkdir(parents=True)
    (tmp_path / "proc/net/fib_trie").write_text(TRIE)
    (tmp_path / "proc/net/route").write_text(f"Iface\neth1 {network} 00000000 0001 0 0 0 {mask} 0 0 0\n")
    monkeypatch.setattr(sys, "byteorder", byte_order)
    observed = observe(PORTS, root=str(tmp_path))
    assert observed is not None
    assert [(zone.name, zone.addresses) for zone in observed.zones] == [("dmz", ("10.0.0.1",))]


def test_an_inactive_firewall_is_none(tmp_path: Path) -> None:
    write(tmp_path, conf="ENABLED=no\n", rules="", default="DefaultZone=dmz\n", own="<zone></zone>")
    assert observe(PORTS, root=str(tmp_path)) is None


def test_dns_is_a_service_of_firewalld(tmp_path: Path) -> None:
    write(tmp_path, active="", public='<zone><service name="dns"/></zone>')
    found = observe((53, 2379), root=str(tmp_path))
    assert found is not None
    assert found.closed == (2379,)


def list_sources(root: Path) -> list[tuple[int, str]]:
    firewall = observe([2379, 2380], root=str(root))
    assert firewall is not None
    return [(rule.port, rule.source) for rule in list_rules(firewall, [2379, 2380], root=str(root))]


def test_the_sources_of_rules_are_read_from_ufw(tmp_path: Path) -> None:
    rules = RULE.format("allow tcp 2379,2380", "10.0.0.0/8", "in") + RULE.format("deny tcp 2379", "192.0.2.1", "in")
    write(tmp_path, conf="ENABLED=yes\n", rules=rules)
    (tmp_path / "etc/ufw/user6.rules").write_text("### tuple ### allow tcp 2379 ::/0 any 2001:db8::1 in comment=65\n")
    assert list_sources(tmp_path) == [(2379, "10.0.0.0/8"), (2380, "10.0.0.0/8"), (2379, "2001:db8::1")]


def test_the_sources_of_rules_are_read_from_firewalld(tmp_path: Path) -> None:
    rule = '<rule family="ipv4"><source {}/><port port="2379" protocol="tcp"/><{}/></rule>'
    rules = (
        rule.format('address="10.0.0.1"', "accept"),
        rule.format('address="10.0.0.2"', "drop"),
        rule.format('address="10.0.0.3" invert="True"', "accept"),
    )
    write(tmp_path, active="", public=f'<zone><service name="etcd-server"/>{"".join(rules)}</zone>')
    assert list_sources(tmp_path) == [(2380, ""), (2379, "10.0.0.1")]
