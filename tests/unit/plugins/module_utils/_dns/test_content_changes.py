# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.content_changes import (
    RESOLVER,
    SERVICE,
    ContentChange,
    describe_changes,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.changes import list_dns_changes

CONFIG = "srv-host=_etcd-server._tcp.example.com,a.example.com,2380\n"
HOSTS = "127.0.0.1 localhost\n192.0.2.1 a.example.com\n"


def codes(*changes: ContentChange, shared: tuple[str, ...] = ()) -> list[str]:
    return [entry["code"] for entry in describe_changes(changes, "/etc/hosts", shared)]


def test_only_the_name_whose_records_differ_is_described() -> None:
    changes = [ContentChange("/conf", CONFIG, CONFIG), ContentChange("/etc/hosts", HOSTS, HOSTS.replace("2.1", "2.9"))]
    (entry,) = describe_changes(changes, "/etc/hosts")
    assert entry["code"] == "dns-records"
    assert all(word in entry["description"] for word in ("a.example.com", "192.0.2.1", "192.0.2.9"))


def test_other_settings_and_the_restart_of_a_shared_service_are_reported() -> None:
    assert codes(ContentChange("/conf", CONFIG, CONFIG), shared=("dnsmasq",)) == []
    change = ContentChange("/conf", CONFIG, f"{CONFIG}local-ttl=5\n")
    assert codes(change, shared=("dnsmasq",)) == ["dns-records", "dns-restart"]


@pytest.mark.parametrize(
    ("before", "actions", "code"),
    [
        ("", ("define", "enable", "restart"), "dns-start"),
        ("unit", ("restart",), "dns-restart"),
        ("unit", ("enable",), "dns-enable"),
        ("unit", ("remove",), "dns-remove"),
    ],
)
def test_each_action_on_the_service_has_a_code(before: str, actions: tuple[str, ...], code: str) -> None:
    assert codes(ContentChange("dnsmasq.service", before, "unit", changed=True, kind=SERVICE, actions=actions)) == [
        code
    ]


def test_new_nameservers_are_named() -> None:
    change = ContentChange("/etc/resolv.conf", "nameserver 192.0.2.1\n", "nameserver 192.0.2.53\n", kind=RESOLVER)
    (entry,) = describe_changes([change])
    assert entry["code"] == "dns-resolver"
    assert "192.0.2.53" in entry["description"]


@pytest.mark.parametrize("check_mode", [False, True])
def test_the_role_adds_packages_and_the_firewall_and_ignores_other_codes(check_mode: bool) -> None:
    reported = [{"code": code, "subject": "", "description": ""} for code in ("dns-start", "tls-off", "dns-unknown")]
    results = [{"skipped": True} if check_mode else {"missing": "dnsmasq"}, {"changes": reported}]
    changes = list_dns_changes("dns1", results, 53, check_mode=check_mode)
    assert [(change.code, change.certain) for change in changes] == [
        ("package-install", not check_mode),
        ("dns-start", True),
        ("firewall-open", True),
    ]


@pytest.mark.parametrize(("before", "after", "verb"), [(CONFIG, "", "loses"), ("", CONFIG, "gets")])
def test_only_the_records_that_differ_are_described(before: str, after: str, verb: str) -> None:
    changes = [ContentChange("/conf", before, after), ContentChange("/etc/hosts", HOSTS, HOSTS)]
    (entry,) = describe_changes(changes, "/etc/hosts")
    assert entry["description"] == f"a.example.com {verb} SRV _etcd-server 2380"


def test_only_the_resolver_options_that_change_are_named() -> None:
    change = ContentChange("/etc/resolv.conf", "options rotate edns0\n", "options edns0 timeout:1\n", kind=RESOLVER)
    (entry,) = describe_changes([change])
    assert [option in entry["description"] for option in ("rotate", "timeout:1", "edns0")] == [True, True, False]
