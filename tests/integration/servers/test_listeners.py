# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the validation of overlapping listeners with real etcd binaries."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import environment
from ansible_collections.quorum.etcd.tests.integration.support import Server, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS

CLIENTS, METRICS = "listen-client-urls", "listen-metrics-urls"
FIRST, SECOND = "http://127.0.0.1:{port}", "http://127.0.0.2:{port}"


def is_running(server: Server) -> bool:
    return server.process is not None and server.process.poll() is None


@pytest.mark.parametrize(
    ("templates", "starts"),
    [
        ({CLIENTS: FIRST, METRICS: FIRST}, False),
        ({CLIENTS: FIRST, METRICS: "http://localhost:{port}"}, False),
        ({CLIENTS: f"{FIRST},http://localhost:{{port}}"}, False),
        ({CLIENTS: FIRST, "listen-peer-urls": FIRST}, False),
        ({CLIENTS: FIRST, "listen-client-http-urls": FIRST}, False),
        ({METRICS: f"{FIRST},{FIRST}"}, True),
        ({CLIENTS: f"{FIRST},{FIRST}"}, True),
        ({CLIENTS: f"{FIRST},https://127.0.0.1:{{port}}", "auto-tls": "true"}, True),
        ({CLIENTS: FIRST, METRICS: SECOND}, True),
        ({CLIENTS: f"{FIRST},http://localhost:{{port}}", "socket-reuse-port": "true"}, True),
    ],
)
def test_only_listeners_with_which_etcd_exits_are_refused(
    templates: dict[str, str], starts: bool, tmp_path: Path
) -> None:
    version, port = ALL_VERSIONS[-1], free_port()
    settings = {name: template.format(port=port) for name, template in templates.items()}
    assert bool(validate(settings, Version.parse(version), {})) != starts
    server = Server("n1", tmp_path, version)
    server.environment.update(environment({**settings, "initial-cluster": f"n1={server.peer_url}"}))
    server.start()
    try:
        eventually(lambda: not is_running(server) or (starts and "ready to serve" in server.log.read_text()))
        assert is_running(server) == starts
    finally:
        server.kill()
