# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedService, Supervisor
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.plugins.module_utils._instance import instance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import (
    DesiredServer,
    Instance,
    RunningServer,
    match_running_server,
    running_servers,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process


@pytest.mark.parametrize(
    ("servers", "service", "data_dir"),
    [
        ([], "etcd", "/var/lib/etcd"),
        ([RunningServer("etcd.service")], "etcd", "/var/lib/etcd"),
        ([RunningServer("etcd-main.service")], "etcd-main", "/var/lib/etcd-main"),
        ([RunningServer("etcd-events.service"), RunningServer("etcd-main.service")], "etcd", "/var/lib/etcd"),
        ([RunningServer("")], "etcd", "/var/lib/etcd"),
        ([RunningServer("", "/srv/pod")], "etcd", "/srv/pod"),
        ([RunningServer("kv.service", "/srv/kv")], "kv", "/srv/kv"),
    ],
)
def test_the_instance_follows_from_the_only_running_server(
    servers: list[RunningServer], service: str, data_dir: str
) -> None:
    described = match_running_server(Instance("etcd", "systemd", "/etc/etcd", "/var/lib/etcd", "/opt/etcd"), servers)
    assert (described.service, described.config_dir, described.data_dir) == (service, f"/etc/{service}", data_dir)


def test_a_unit_runs_its_main_process_only(monkeypatch: pytest.MonkeyPatch) -> None:
    """Servers in containers may belong to the unit of their engine, which must never be taken for theirs."""
    units = {7: "etcd-main.service", 8: "start.service", 9: "containerd.service", 10: ""}
    monkeypatch.setattr(_process, "find_etcd_servers", lambda: units)
    monkeypatch.setattr(instance, "containerized_data_dirs", lambda: {9: "/var/lib/etcd"})
    monkeypatch.setattr(instance, "find_owning_product", lambda _pid: None)
    pod = Supervisor("kubelet", "/x/etcd.yaml")
    monkeypatch.setattr(instance, "find_supervisor", lambda _pid, _service, _run: pod)

    def observed(service: SystemdService) -> ObservedService:
        return ObservedService(service.name, exists=True, main_pid=7 if service.name == "etcd-main" else 1)

    monkeypatch.setattr(SystemdService, "observed", observed)
    no_command: t.Any = None
    assert running_servers("etcd", no_command) == [
        RunningServer(""),
        RunningServer(""),
        RunningServer("", "/var/lib/etcd", pod),
        RunningServer("etcd-main.service"),
    ]


@pytest.mark.parametrize(
    ("units", "embedded", "found"),
    [
        ({7: "k0scontroller.service", 8: "etcd.service"}, None, [RunningServer("etcd.service")]),
        ({7: "k0scontroller.service"}, None, [RunningServer("", keeper=Supervisor("owner", "k0s"))]),
        ({}, Supervisor("owner", "k3s"), [RunningServer("", keeper=Supervisor("owner", "k3s"))]),
        ({}, None, []),
    ],
)
def test_servers_that_are_part_of_something_else_are_no_members_of_the_host(
    monkeypatch: pytest.MonkeyPatch, units: dict[int, str], embedded: Supervisor | None, found: list[RunningServer]
) -> None:
    monkeypatch.setattr(_process, "find_etcd_servers", lambda: units)
    monkeypatch.setattr(instance, "containerized_data_dirs", dict)
    monkeypatch.setattr(instance, "find_owning_product", lambda pid: Supervisor("owner", "k0s") if pid == 7 else None)
    monkeypatch.setattr(instance, "find_embedding_process", lambda: embedded)
    monkeypatch.setattr(SystemdService, "observed", lambda service: ObservedService(service.name, True, main_pid=8))
    no_command: t.Any = None
    assert running_servers("etcd", no_command) == found


@pytest.mark.parametrize(("settings", "validates"), [({"ETCD_AUTO_TLS": "1"}, False), ({}, True)])
def test_auto_tls_certificates_are_not_validated(settings: dict[str, str], validates: bool) -> None:
    """No authority has signed them, so that a healthy server would count as one with the wrong certificate."""
    known = Instance("etcd", "systemd", "/etc/etcd", "/var/lib/etcd", "/opt/etcd")
    connection = instance._with_credentials(Connection(), known, [DesiredServer(settings, "")])
    assert connection.validate_certs is validates
    own = instance._with_credentials(Connection(ca_path="/ca"), known, [DesiredServer(settings, "")])
    assert own.validate_certs, "the user knows an authority"
