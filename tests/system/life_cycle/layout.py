# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the layouts of a cluster: the choices that an operator makes once, and that every later step must respect."""

from __future__ import annotations

import enum
import typing as t


class Wal(enum.Enum):
    DEFAULT = "wal-default"
    INSIDE = "wal-inside"
    DISK = "wal-disk"


class Data(enum.Enum):
    PLAIN = "data-plain"
    LINKED = "data-linked"
    MOUNTED = "data-mounted"


class Deployment(enum.Enum):
    SYSTEMD = "systemd"
    DOCKER = "docker"
    PODMAN = "podman"


class Tls(enum.Enum):
    NONE = "tls-none"
    MANAGED = "tls-managed"
    OWN = "tls-own"


class Auth(enum.Enum):
    OFF = "auth-off"
    ON = "auth-on"


class Bootstrap(enum.Enum):
    STATIC = "static"
    DISCOVERY = "discovery"
    DNS = "dns"


class Addresses(enum.Enum):
    IPV4 = "ipv4"
    IPV6 = "ipv6"
    NAMES = "names"


class Layout(t.NamedTuple):
    """One value for each choice, written as ``VALUE,VALUE,…``."""

    wal: Wal = Wal.DEFAULT
    data: Data = Data.PLAIN
    deployment: Deployment = Deployment.SYSTEMD
    tls: Tls = Tls.NONE
    auth: Auth = Auth.OFF
    bootstrap: Bootstrap = Bootstrap.STATIC
    addresses: Addresses = Addresses.IPV4

    def __str__(self) -> str:
        return ",".join(value.value for value in self)

    def with_value(self, value: enum.Enum) -> Layout:
        """Return a copy with another value for the choice to which ``value`` belongs."""
        values: list[t.Any] = [value if type(value) is type(current) else current for current in self]
        return Layout(*values)


VALUES: tuple[enum.Enum, ...] = tuple(value for default in Layout() for value in type(default))
"""The values of all choices."""


def parse_layout(text: str) -> Layout:
    """Parse ``VALUE,VALUE,…``. A choice that the text omits gets its default.

    :raises ValueError: a value is unknown.
    """
    values_by_name = {value.value: value for value in VALUES}
    layout = Layout()
    for name in text.split(","):
        if name not in values_by_name:
            raise ValueError(f"{name} is not one of {', '.join(values_by_name)}")
        layout = layout.with_value(values_by_name[name])
    return layout
