# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the instances that the collection has set up on a host under other service names."""

from __future__ import annotations

import os
import typing as t

from .._core.model import OtherInstance, RunCommand
from .._core.settings.envfile import parse, parse_raw
from .._core.settings.server_settings import ServerSettings
from .._core.settings.unit import ManagedUnit, parse_managed_unit
from .._deployment.files import ENVIRONMENT
from .._machine.files import list_directory, read_text
from .._machine.systemd.properties import show_unit

_SUFFIX = ".service"


def list_other_instances(service: str, run: RunCommand, *, root: str = "/") -> t.Iterator[OtherInstance]:
    """Yield the instance of each systemd unit that the collection has written for a server, except for ``service``."""
    directory = os.path.join(root, "etc/systemd/system")
    for name in list_directory(directory):
        path = os.path.join(directory, name)
        # A link is an alias of another unit, or masks a unit.
        if name.endswith(_SUFFIX) and name != f"{service}{_SUFFIX}" and not os.path.islink(path):
            unit = parse_managed_unit(read_text(path))
            if unit is not None:
                yield _observe_instance(name, unit, run)


def _observe_instance(unit_name: str, unit: ManagedUnit, run: RunCommand) -> OtherInstance:
    text = read_text(os.path.join(unit.config_dir, ENVIRONMENT))
    settings = ServerSettings(parse(text) if unit.deployment == "systemd" else parse_raw(text))
    properties = show_unit(unit_name, ("MainPID", "UnitFileState"), run)
    return OtherInstance(
        unit_name[: -len(_SUFFIX)],
        unit.config_dir,
        data_dir=settings.value("data-dir"),
        member_name=settings.value("name"),
        peer_urls=settings.peer_urls,
        is_enabled=properties.get("UnitFileState") == "enabled",
        is_running=properties.get("MainPID", "0") != "0",
    )
