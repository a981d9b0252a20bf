# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records that dnsmasq serves."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.unit_file import list_values, unquote_arguments
from ansible_collections.quorum.etcd.tests.unit.support import roles


@pytest.mark.parametrize("addresses", ["192.0.2.11", ["192.0.2.11"]])
def test_a_single_address_may_be_text(addresses: t.Any) -> None:
    domain = {"domain": "example.com", "servers": [{"name": "etcd1", "addresses": addresses}]}
    assert roles.dns_names(dnsmasq_etcd_domains=[domain])["hosts"] == "192.0.2.11 etcd1.example.com"


def test_a_host_of_two_clusters_has_its_address_records_once() -> None:
    domain = {"domain": "example.com", "servers": [{"name": "etcd1", "addresses": ["192.0.2.11"]}]}
    names = roles.dns_names(dnsmasq_etcd_domains=[domain, {**domain, "service_name": "dev"}], dnsmasq_prove="db.test")
    assert [line for line in names["records"].splitlines() if "etcd1" in line] == [
        "srv-host=_etcd-server._tcp.example.com,etcd1.example.com,2380",
        "srv-host=_etcd-client._tcp.example.com,etcd1.example.com,2379",
        "local=/etcd1.example.com/",
        "server=/*.etcd1.example.com/#",
        "srv-host=_etcd-server-dev._tcp.example.com,etcd1.example.com,2380",
        "srv-host=_etcd-client-dev._tcp.example.com,etcd1.example.com,2379",
        "host-record=etcd1.example.com,192.0.2.11",
    ]
    assert names["verify_names"] == ["etcd1.example.com", "db.test"]


def test_an_invalid_domain_is_reported() -> None:
    result = roles.dns_names(dnsmasq_etcd_domains=[{"domain": "example.com"}])
    assert result["failed"]
    assert "servers" in result["msg"]


def test_the_path_of_the_configuration_is_one_argument() -> None:
    path = """/etc/100%n "of" it's\\ a$.conf"""
    unit = "\n".join(roles.rendered("dnsmasq", "dnsmasq.service.j2", ansible_managed="", dnsmasq_config=path))
    assert """ "--conf-file=/etc/100%%n \\"of\\" it's\\\\ a$$.conf" """ in unit
    for directive in ("ExecStartPre", "ExecStart"):
        assert f"--conf-file={path}" in unquote_arguments(list_values(unit, directive)[0])


def test_an_ordinary_path_is_not_quoted() -> None:
    """A changed unit would restart dnsmasq."""
    lines = roles.rendered("dnsmasq", "dnsmasq.service.j2", ansible_managed="")
    assert "ExecStartPre=/usr/sbin/dnsmasq --test --conf-file=/etc/dnsmasq-etcd.conf" in lines


@pytest.mark.parametrize("variable", ["dnsmasq_config", "dnsmasq_hosts_file"])
@pytest.mark.parametrize("path", ["/etc/$USER/a", "/etc/${USER}", "~/a", "a", "/etc/a\nUser=b"])
def test_a_path_that_the_service_would_read_differently_is_refused(variable: str, path: str) -> None:
    result = roles.dns_names(dnsmasq_addresses="hosts-file", **{variable: path})
    assert result["failed"]
    assert variable in result["msg"]


@pytest.mark.parametrize(
    "lines", [["txt-record=example.com,hello"], ["txt-record=example.com,hello", "cname=a.example.com,b.example.com"]]
)
def test_records_in_a_string_keep_their_commas(lines: list[str]) -> None:
    assert roles.dns_names(dnsmasq_records="\n".join(lines))["records"].splitlines() == lines


def test_the_service_never_gives_up() -> None:
    """During a boot, another program may use the DNS port for a while."""
    lines = roles.rendered("dnsmasq", "dnsmasq.service.j2", ansible_managed="Ansible managed")
    assert lines.index("[Unit]") < lines.index("StartLimitIntervalSec=0") < lines.index("[Service]")
    assert {"Restart=on-failure", "RestartSec=1"} <= set(lines)


@pytest.mark.parametrize(
    ("result", "opens_port"),
    [
        ({"blocked_by": {"name": "ufw"}}, True),
        ({"blocked_by": {}}, False),
        ({"missing": "dnsmasq"}, True),
        ({"unreachable": True}, False),
    ],
)
def test_the_latest_result_decides_about_the_port(result: dict[str, t.Any], opens_port: bool) -> None:
    results = {"__dnsmasq_result": result, "__dnsmasq_served": {"blocked_by": {"name": "ufw"}}}
    assert roles.value_of("dnsmasq", "__dnsmasq_opens_port", etcd_firewall=True, **results) is opens_port


def test_only_the_served_names_are_routed() -> None:
    servers = [
        {"name": "etcd1"},
        {"name": "etcd2.example.org", "addresses": ["192.0.2.12"]},
        {"name": "etcd3.example.org"},
    ]
    names = roles.dns_names(
        __dnsmasq_domains=[{"domain": "example.com", "service_name": "dev", "servers": servers}],
        dnsmasq_records=["cname=DB.example.com,db.example.net", "host-record=myexample.com,192.0.2.1"],
    )
    services = [f"_etcd-{kind}-dev._tcp.example.com" for kind in ("server", "server-ssl", "client", "client-ssl")]
    assert names["routes"] == [*services, "etcd1.example.com", "etcd2.example.org", "db.example.com"]


@pytest.mark.parametrize("addresses", ["host-records", "hosts-file"])
def test_nothing_is_served_or_routed_without_domains(addresses: str) -> None:
    names = roles.dns_names(dnsmasq_addresses=addresses)
    assert (names["records"], names["routes"]) == ("", [])
