# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the servers that the tests of the discovery and DNS bootstrap need."""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.integration.support import debian_program, eventually, free_port


def mount_namespace_command() -> list[str]:
    """Return the prefix that runs a command with private mounts. Skip the test if the machine forbids that."""
    as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
    command = ["unshare", *as_root, "--mount", "--propagation=private"]
    if subprocess.run([*command, "true"], check=False).returncode != 0:
        pytest.skip("the v2 discovery service needs a mount namespace")
    return command


@contextlib.contextmanager
def serving(registry: str, directory: Path) -> t.Iterator[str]:
    """Run the discovery service in front of the etcd at ``registry``, and yield the service's URL.

    The service reads its configuration from a fixed path, so it gets a private ``/etc``.
    """
    url = f"http://127.0.0.1:{free_port()}"
    settings = directory / "etc" / "etcd-discovery" / "etcd-discovery.conf"
    settings.parent.mkdir(parents=True)
    address = url.partition("://")[2]
    settings.write_text(
        f"[server]\nprefix_url={url}\nweb_service_address={address}\n[etcd]\nendpoint_location={registry}\n"
    )
    program = debian_program("etcd-discovery", "discovery.etcd.io")
    inside = ["sh", "-c", 'mount --bind "$0" /etc && exec "$1"', str(directory / "etc"), program]
    with subprocess.Popen(
        [*mount_namespace_command(), *inside],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as process:
        try:
            host, _colon, port = address.rpartition(":")

            def answers() -> bool:
                assert process.poll() is None, "the discovery service has exited"
                with socket.socket() as probe:
                    return probe.connect_ex((host, int(port))) == 0

            eventually(answers, why="the discovery service does not listen")
            yield url
        finally:
            process.kill()
