# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A second destruction finds the cluster's ID in the controller's record, in whole runs on simulated hosts."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.moved_data import MovedData
from ansible_collections.quorum.etcd.tests.unit.decisions.project import Project
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import SimulatedHosts

pytestmark = pytest.mark.long


@pytest.mark.parametrize("uses_tls", [True, False], ids=["record of the CAs", "separate record"])
def test_a_second_run_deletes_only_the_moved_data_with_the_recorded_id(tmp_path: Path, uses_tls: bool) -> None:
    project = Project(tmp_path.resolve() / "project")
    project.inventory = {"etcd1": {"etcd_tls": uses_tls}}
    project.prepare()
    data = project.hosts.world.host("etcd1").data
    assert data is not None
    own, other = encode(MovedData("/own", data.member, data.cluster)), encode(MovedData("/other", "1f", "f1"))
    project.prepare("destroy", etcd_destroy=["etcd"])
    run_module, removals = SimulatedHosts.run_module, []

    def run_with_moved_data(hosts: SimulatedHosts, host: str, module: str, options: Values, **mode: bool) -> Values:
        result = run_module(hosts, host, module, options, **mode)
        if options.get("moved_data"):
            result["server"]["internal"]["moved_data"] = [own, other]
        if options.get("state") == "absent":
            removals.append(options["internal"])
        return result

    with mock.patch.object(SimulatedHosts, "run_module", run_with_moved_data):
        project.prepare("destroy", etcd_destroy=["etcd"], etcd_destroy_data=True)
    assert removals == [{"moved_data": [own], "only_moved_data": True}]
