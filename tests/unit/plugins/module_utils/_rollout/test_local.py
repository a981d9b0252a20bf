# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._rollout.local import run_locked
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    THEIRS,
    Etcd,
    Host,
    request_for,
    update,
)

OPTIONS = {"state": "started", "gate_timeout": 1.0, "start_timeout": 1.0}


def test_the_record_of_an_adoption_names_no_variables(host: Host) -> None:
    """They differ in spelling and in defaults, which would look like changed settings in the status."""
    host.written = host.loaded = "theirs"
    host.process = Etcd(host, THEIRS, host.release("3.6.14") + "/etcd")
    for reason, value in (("adopt", "1"), ("restart", "2")):
        request = request_for(host, settings={"ETCD_X": value})
        run_locked(host.context(), {**OPTIONS, "reason": reason}, lambda request=request: update(host, request))  # type: ignore[misc]
    assert [change.text for change in host.files.observed().past_changes] == ["adopt", "restart: ETCD_X"]
