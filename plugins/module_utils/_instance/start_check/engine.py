# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that Docker or Podman can start a new container. Running containers survive many faults of their engine."""

from __future__ import annotations

import json
import os
import re
import typing as t

from ..._core.errors import Problem, ServiceError, host_problem
from ..._core.model import RunCommand
from ..._core.settings.certificate_names import TLS
from ..._deployment.containers import DOCKER_CONFIGURATION, Engine, ReleaseBinaries, engine_in_command
from ..._machine.files import read_text
from ..._machine.mounts import is_below
from ..._machine.systemd.properties import show_unit
from .launch import Launch
from .paths import is_missing, is_prepared_by_update, list_volumes, may_change_at_boot, next_data_directories

_NETWORK = re.compile(r"--network=(\S+)")
_HOST_USER_NAMESPACE = re.compile(r"--userns[= ]host\b")


def find_engine_obstacles(launch: Launch, run: RunCommand, *, root: str = "/") -> t.Iterator[Problem]:
    """Yield the reasons why the engine would not start the server's container. ``root`` is for tests."""
    start = launch.start
    engine = engine_in_command(start.unit, run) if launch.in_container else None
    if engine is None:
        return
    if engine.name == "podman":  # Docker creates a missing source
        yield from _check_mount_sources(launch)
    elif start.after_reboot:
        yield from _check_docker_configuration(os.path.join(root, DOCKER_CONFIGURATION), run)
    if start.is_dry_run and not start.after_reboot:
        return  # the run would install and start the engine, and get the image
    if not engine.present:
        yield host_problem("container-cannot-start", f"{engine.name} is not installed", f"Install {engine.name} again.")
        return
    try:
        yield from _check_container_start(launch, engine, run)
    except ServiceError as timeout:
        if not start.after_reboot:
            yield host_problem("container-cannot-start", timeout.message.rstrip("."), engine.repair_advice)


def _check_mount_sources(launch: Launch) -> t.Iterator[Problem]:
    """Yield the missing sources of volumes, except for the directories that the unit or the update creates."""
    if launch.may_prepare_host:
        return
    data_directories = [] if launch.start.after_reboot else [*next_data_directories(launch).configured]
    for source in list_volumes(launch.start.unit).values():
        is_created = (
            source == os.path.join(launch.instance.config_dir, TLS)
            or is_prepared_by_update(launch, source)
            or any(is_below(directory, source) for directory in data_directories)
        )
        if not is_created and is_missing(source) and not may_change_at_boot(launch, source):
            yield host_problem(
                "container-cannot-start",
                f"podman cannot mount {source}, which does not exist",
                f"Restore {source}, or remove it from etcd_container_mounts.",
            )


def _check_docker_configuration(path: str, run: RunCommand) -> t.Iterator[Problem]:
    """Yield Docker's configuration file if it is not JSON. The daemon reads the file when it starts."""
    text = read_text(path).lstrip("\ufeff").strip()
    try:
        json.JSONDecoder().raw_decode(text or "{}")  # like Docker, ignore what follows the first value
    except ValueError as error:
        if "--config-file" not in show_unit("docker.service", ["ExecStart"], run).get("ExecStart", ""):
            yield host_problem(
                "container-cannot-start",
                f"docker cannot start, because {path} is not valid JSON: {error}",
                f"Correct {path}.",
            )


def _check_container_start(launch: Launch, engine: Engine, run: RunCommand) -> t.Iterator[Problem]:
    """Yield the first fault among the engine, the image and a test container. A reboot may repair the engine.

    :raises ServiceError: a call of the engine has timed out.
    """
    start = launch.start
    image = ReleaseBinaries(engine, run).image_id(start.release) if start.release else None
    if image is None:
        return
    if not image or not engine.has_image(image):
        error = engine.find_daemon_error()
        if not error:
            yield host_problem(
                "container-cannot-start",
                f"{engine.name} does not have the image {' '.join(start.release.split()[:2])}",
                "Run quorum.etcd.site, which gets the image again.",
            )
        elif not start.after_reboot:
            yield host_problem("container-cannot-start", f"{engine.name} does not work: {error}", engine.repair_advice)
    elif not start.after_reboot:
        # With userns-remap, Docker allows the host's network only in the host's user namespace.
        options = ["--userns=host"] if _HOST_USER_NAMESPACE.search(start.unit) else []
        for network in _NETWORK.findall(start.unit)[:1]:
            error = engine.try_container(image, network, *options)
            if error:
                yield host_problem(
                    "container-cannot-start",
                    f"{engine.name} cannot start a test container: {error}",
                    engine.repair_advice,
                )
