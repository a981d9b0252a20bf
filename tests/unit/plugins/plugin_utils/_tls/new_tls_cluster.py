# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a new cluster with a real CA directory."""

from __future__ import annotations

import dataclasses
from pathlib import Path

from ansible.parsing.vault import VaultLib

from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import Decision
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning


def plan_new_cluster(path: Path, vault: VaultLib | None = None, *, check_mode: bool = False) -> Decision:
    observed = {
        host: dataclasses.replace(state, clock=0.0) for host, state in planning.observe(planning.world()).items()
    }
    hostvars = planning.hostvars(observed, **{host: {"tls": "true", "tls_dir": str(path)} for host in observed})
    variables = {**planning.variables(hostvars), "groups": {}, "playbook_dir": "/"}
    run = planning.run_of(planning.HOSTS, variables, check_mode=check_mode)
    return plan_cluster("etcd", run._replace(open_directory=lambda _host, place: Directory(place, vault)))
