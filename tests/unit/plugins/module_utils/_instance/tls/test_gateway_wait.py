# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint, ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.gateway_wait import check_after_reconnect
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

EXPIRED = "https://10.0.0.1:2379 is not available: error reading server preface: remote error: tls: expired certificate"
NOW = 10_000.0


@pytest.mark.parametrize(
    ("problem", "started", "replaced", "reconnects_after", "waited"),
    [
        pytest.param(EXPIRED, 0, NOW - 10, 60, 60, id="until the gateway reconnects"),
        pytest.param(EXPIRED, 0, NOW - 10, 999, 140, id="at most one interval of gRPC"),
        pytest.param(EXPIRED, 0, NOW - 200, 999, 0, id="replaced long ago"),
        pytest.param(EXPIRED, NOW - 5, NOW - 10, 999, 0, id="started with this certificate"),
        pytest.param(EXPIRED, 0, NOW + 500, 999, 0, id="dated in the future"),
        pytest.param("404 page not found", 0, NOW - 10, 999, 0, id="gateway off"),
    ],
)
def test_the_gateway_is_only_awaited_after_a_new_certificate(
    tmp_path: Path, problem: str, started: float, replaced: float, reconnects_after: float, waited: float
) -> None:
    certificate, clock = tmp_path / "server.crt", FakeClock(NOW)
    certificate.touch()
    os.utime(certificate, (replaced, replaced))

    def check() -> ObservedEndpoint:
        return ObservedEndpoint("", healthy=True, problem=problem if clock.now - NOW < reconnects_after else "")

    local = check_after_reconnect(
        check, ObservedProcess(1, "", {"ETCD_CERT_FILE": str(certificate)}, started), clock=clock
    )
    assert (clock.now - NOW, bool(local.problem)) == (waited, waited < reconnects_after)
