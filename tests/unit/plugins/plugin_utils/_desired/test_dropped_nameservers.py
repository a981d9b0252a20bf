# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when a removed nameserver restarts a container."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ContainerResolver,
    InternalObservations,
    ObservedProcess,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import DROPPED_NAMESERVERS
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ResolverReport
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.dropped_nameservers import (
    NameserverChanges,
    parse_dropped_nameservers,
    with_dropped_nameservers,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import host
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

ABSENT, SERVING, NEW, DELETED = "192.0.2.51", "192.0.2.52", "192.0.2.53", "192.0.2.54"
OLD_LEASE, LEASE = "198.51.100.1", "198.51.100.2"
OWN, STUB = "127.0.0.1", "127.0.0.53"
PRESENT = f"{ABSENT}@100"


def find_dropped(copy: ContainerResolver | None, changes: NameserverChanges, **variables: t.Any) -> list[str]:
    """Return the nameservers for which a container restarts. It has once restarted for the absent DNS host."""
    observed = dataclasses.replace(
        host(1),
        process=ObservedProcess(7, "etcd", {DROPPED_NAMESERVERS: PRESENT}, 0.0),
        internal=InternalObservations(container_resolver=copy),
    )
    own = spec(1, deployment="docker", release="etcd:v3.6.18", **variables)
    value = desired_member(with_dropped_nameservers(own, observed, changes)).environment[DROPPED_NAMESERVERS]
    return [] if value == PRESENT else parse_dropped_nameservers(value)


def copied(*nameservers: str, on_host: tuple[str, ...] = (NEW,), is_older: bool = True) -> ContainerResolver:
    return ContainerResolver(nameservers, 200, on_host, is_older)


def managed(*nameservers: str, changed: bool = False, check_mode: bool = False) -> NameserverChanges:
    return NameserverChanges((ABSENT,), (SERVING, NEW), ResolverReport(nameservers, (LEASE,), changed), check_mode)


@pytest.mark.parametrize(
    ("in_container", "on_host", "dropped"),
    [
        pytest.param([ABSENT, SERVING], [SERVING, NEW], [ABSENT], id="absent DNS host"),
        pytest.param([SERVING, DELETED], [SERVING], [DELETED], id="deleted DNS host"),
        pytest.param([SERVING, DELETED, LEASE], [SERVING, LEASE], [DELETED], id="deleted DNS host before a fallback"),
        pytest.param([DELETED], [OWN, LEASE], [DELETED], id="the host replaces a deleted DNS host"),
        pytest.param([OWN, OLD_LEASE], [NEW], [OWN], id="the host is no DNS host any more"),
        pytest.param([ABSENT], [LEASE], [ABSENT], id="restored resolver"),
        pytest.param([ABSENT], [ABSENT], [], id="the host still asks the absent DNS host"),
        pytest.param([SERVING], [SERVING, NEW], [], id="further DNS host"),
        pytest.param([SERVING], [OWN, LEASE], [], id="the host becomes a DNS host"),
        pytest.param([LEASE], [NEW], [], id="the resolver becomes managed"),
        pytest.param([STUB], [NEW], [], id="systemd-resolved"),
        pytest.param([OWN, OLD_LEASE], [OWN, LEASE], [], id="new lease on a DNS host"),
        pytest.param([SERVING, OLD_LEASE], [SERVING, LEASE], [], id="new lease as the fallback"),
        pytest.param([OLD_LEASE], [LEASE], [], id="new lease after the resolver was restored"),
        pytest.param(["invalid"], [NEW], [], id="no address"),
    ],
)
def test_only_a_removed_nameserver_restarts_a_container(
    in_container: list[str], on_host: list[str], dropped: list[str]
) -> None:
    assert find_dropped(copied(*in_container), managed(*on_host)) == dropped


def test_a_resolver_that_the_user_manages_only_restarts_a_container_for_an_absent_dns_host() -> None:
    changes = NameserverChanges(leaving=(ABSENT,))
    assert find_dropped(copied(ABSENT, OLD_LEASE), changes) == [ABSENT]
    assert not find_dropped(copied(ABSENT, on_host=(ABSENT,)), changes)


def test_check_mode_counts_the_change_that_the_host_still_lacks() -> None:
    copy = copied(ABSENT, on_host=(ABSENT,), is_older=False)
    assert find_dropped(copy, managed(NEW, changed=True, check_mode=True)) == [ABSENT]


def test_a_restart_that_has_not_dropped_the_nameserver_is_not_repeated() -> None:
    assert not find_dropped(copied(DELETED, is_older=False), managed(NEW, changed=True))


@pytest.mark.parametrize(
    ("variables", "dropped"),
    [
        ({"container_nameservers": (DELETED,)}, []),
        ({"container_options": (f"--dns={DELETED}",)}, []),
        ({"container_options": (f"--dns {DELETED}",)}, []),
        ({"container_options": ("--dns-option=timeout:1",)}, [DELETED]),
    ],
)
def test_the_nameservers_in_the_unit_are_no_copy(variables: dict[str, t.Any], dropped: list[str]) -> None:
    assert find_dropped(copied(DELETED), managed(NEW), **variables) == dropped


def test_a_container_with_unknown_nameservers_does_not_restart() -> None:
    assert not find_dropped(None, managed(NEW))
