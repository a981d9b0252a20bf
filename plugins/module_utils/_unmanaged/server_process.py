# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the process of an unmanaged server from the host's view: its paths, listeners and runtime settings."""

from __future__ import annotations

import dataclasses
import os
import re
import typing as t

from .._core.model import ObservedProcess, RunCommand, Supervisor
from .._core.settings.container_mappings import translate_to_host
from .._core.settings.surroundings import (
    NETWORK,
    container_directives,
    custom_unit_directives,
    lost_directives,
    parse_directives,
    process_directives,
)
from .._deployment.containers import Engine
from .._machine import process as _process
from .._machine.mounts import host_path
from .static_pods import KUBELET
from .supervisor_search import host_data_dir

_NETWORKS_WITHOUT_DNS = ("bridge", "host", "none", "podman")
_DATA_DIR_VARIABLE = "ETCD_DATA_DIR"
_PATH = re.compile(r"(?:(?<=^)|(?<=[,=]))/[^,]*")


def with_host_paths(process: ObservedProcess, keeper: Supervisor) -> ObservedProcess:
    """Return a containerized process with the paths and listen URLs in its settings converted to the host's view.

    A path that exists only in the container is unchanged. ``ETCD_DATA_DIR`` is always set, to an empty string if it is
    unknown.
    """

    def replaced(match: t.Match[str]) -> str:
        """Return the host's path for a matched container path, or the unchanged path if the host has none."""
        return host_path(process.pid, match.group()) or match.group()

    environment = {name: _PATH.sub(replaced, value) for name, value in process.environment.items()}
    if keeper.ports is not None:
        environment = translate_to_host(environment, keeper.ports)
    environment[_DATA_DIR_VARIABLE] = host_data_dir(process.pid) or environment.get(_DATA_DIR_VARIABLE, "")
    # The host may have a different binary at the same path.
    return dataclasses.replace(
        process, environment=environment, executable=f"container:{process.executable}", replaced=False, keeper=keeper
    )


def read_lost_runtime_settings(
    pid: int, keeper: Supervisor | None, unit: str, drop_ins: str, run: RunCommand
) -> dict[str, tuple[str, ...]]:
    """Return the runtime settings that a server would lose if the collection's unit replaced its unit or container.

    The result maps each setting, such as a unit directive, to its values. Settings in the text ``drop_ins`` are left
    out, because drop-ins stay in effect.
    """
    own = {
        **custom_unit_directives(unit),
        **process_directives(_process.environment(pid), _process.output_targets(pid), len(os.sched_getaffinity(0))),
    }
    if keeper is None:
        own["ExecStart"] = [*own.get("ExecStart", ()), *_process.other_commands_in_unit(pid)]
    elif keeper.kind != KUBELET:
        engine = Engine(keeper.kind, run)
        for container in engine.inspect_containers(keeper.name):
            own.update(container_directives(container))
            own[NETWORK] = [other for other in _containers_in_same_networks(engine, container) if other != keeper.name]
    return lost_directives(own, parse_directives(drop_ins))


def _containers_in_same_networks(engine: Engine, container: t.Mapping[str, t.Any]) -> list[str]:
    """Return the sorted names of the running containers in this container's networks, which may include its own name.

    Networks without DNS, such as the default bridge, are ignored.
    """
    attached = container.get("NetworkSettings", {}).get("Networks") or {}
    networks = [name for name in attached if name not in _NETWORKS_WITHOUT_DNS]
    found = [engine.call("ps", f"--filter=network={name}", "--format={{.Names}}")[1].split() for name in networks]
    return sorted({name for names in found for name in names})
