# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds host specs for tests, and lists the validation errors of specs and etcd settings."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import check_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec

V34, V35, V36, V37 = (Version.parse(text) for text in ("3.4.23", "3.5.35", "3.6.16", "3.7.3"))

VARIABLES: dict[str, t.Any] = {
    "cluster": "etcd",
    "name": "etcd1",
    "address": "10.0.0.1",
    "version": "3.6.16",
    "release": "/opt/etcd/3.6.16",
    "data_dir": "/var/lib/etcd",
    "config_dir": "/etc/etcd",
    "service": "etcd",
    "backup_every": "",
}

DISCOVERY: dict[str, t.Any] = {"bootstrap": "discovery"}

BY_DNS: dict[str, t.Any] = {"bootstrap": "dns", "dns_domain": "example.com", "address": "etcd1.example.com"}


def spec(number: int = 1, **changes: t.Any) -> MemberSpec:
    """Return the spec of host ``number``, which has its own machine."""
    values = {
        **VARIABLES,
        "host": f"etcd{number}",
        "name": f"etcd{number}",
        "address": f"10.0.0.{number}",
        "machine": f"m{number}",
        **changes,
    }
    return MemberSpec(**values)


def simultaneous(number: int, **changes: t.Any) -> MemberSpec:
    """Return the spec of one of several hosts on a shared machine, with its own ports, service and directories."""
    values: dict[str, t.Any] = {
        "address": "10.0.0.1",
        "machine": "m",
        "client_port": 2379 + 1000 * number,
        "peer_port": 2380 + 1000 * number,
        "service": f"etcd-{number}",
        "data_dir": f"/var/lib/etcd-{number}",
        "config_dir": f"/etc/etcd-{number}",
        **changes,
    }
    return spec(number, **values)


def errors_of(*specs: MemberSpec) -> list[str]:
    return [str(error) for error in check_cluster(specs)]


def setting_errors_of(settings: t.Mapping[str, object], version: Version = V36, **more: t.Any) -> list[str]:
    return [str(error) for error in validate(settings, version, **more)]
