# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the nameservers of hosts that run systemd-resolved."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolv_conf import NoResolution
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolv_conf_text import PATH
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolved import DROP_IN
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolved_text import (
    GlobalSettings,
    parse_settings,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolv_conf_host import Killed
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolved_host import ResolvedHost
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.fixture
def host(tmp_path: Path) -> ResolvedHost:
    return ResolvedHost(tmp_path)


def test_only_the_domains_are_routed(host: ResolvedHost) -> None:
    planned = host.route(check_mode=True)
    assert (planned[DROP_IN].changed, host.path(DROP_IN).exists()) == (True, False)
    assert host.route() == planned
    settings = parse_settings(["DNS=192.0.2.53\nDomains=lan", host.path(DROP_IN).read_text()])
    assert settings == GlobalSettings(("192.0.2.54",), ("lan", "~example.com"))
    assert host.path(PATH).is_symlink()

    host.write("/run/systemd/resolve/resolv.conf", "nameserver 192.0.2.54\n")
    assert host.resolver().upstream() == ("192.0.2.53",)
    assert not any(outcome.changed for outcome in host.route().values())
    assert host.restarts == 1

    assert host.resolver().restore()[DROP_IN].changed
    assert (list(host.path(DROP_IN).parent.iterdir()), host.restarts) == ([], 2)
    assert not host.resolver().restore()[DROP_IN].changed


def test_a_replaced_link_is_reported_and_later_restored(host: ResolvedHost) -> None:
    (warning,) = host.route(domains=None)[PATH].warnings
    assert "vpn.example" in warning
    assert not host.path(PATH).is_symlink()
    host.route()
    assert host.path(PATH).is_symlink()
    assert host.resolver().upstream() == ("192.0.2.53",)


def test_an_interrupted_change_is_completed(host: ResolvedHost) -> None:
    host.is_killed = True
    with pytest.raises(Killed):
        host.route()
    host.is_killed = False
    assert (host.route()[DROP_IN].changed, host.restarts) == (True, 1)


def test_an_invalid_domain_is_refused(host: ResolvedHost) -> None:
    with pytest.raises(InvalidInput):
        host.route(domains=["example.com\nDNSSEC=no"])


def test_a_change_that_does_not_work_is_rolled_back(host: ResolvedHost) -> None:
    host.resolves = False
    with pytest.raises(NoResolution):
        host.route()
    assert (list(host.path(DROP_IN).parent.iterdir()), host.restarts) == ([], 2)
    tried(
        host.route,
        lambda: host.repaired().route(),
        mentions=["resolvectl status", "DNSSEC"],
    )


def test_global_nameservers_with_their_own_zones_are_not_replaced(host: ResolvedHost) -> None:
    host.write("/etc/systemd/resolved.conf", "[Resolve]\nDNS=192.0.2.53\n")
    assert host.route(check_mode=True)[DROP_IN].warnings
    zones = "/etc/systemd/resolved.conf.d/corp.conf"
    host.write(zones, "[Resolve]\nDomains=~corp.example\n")
    with pytest.raises(Refused):
        host.route()
    assert not host.path(DROP_IN).exists()
    tried(
        host.route,
        lambda: host.repaired(zones).route(),
        mentions=["resolved.conf", "dnsmasq_manage_resolv_conf"],
    )


def test_the_entry_resolve_in_nsswitch_conf_is_named(host: ResolvedHost) -> None:
    host.write("/etc/nsswitch.conf", "hosts: files resolve [!UNAVAIL=return] dns\n")
    host.resolves = False
    tried(
        lambda: host.route(domains=None),
        lambda: host.repaired().route(domains=None),
        mentions=["[!UNAVAIL=return]", "/etc/nsswitch.conf"],
    )
