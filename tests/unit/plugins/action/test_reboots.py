# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a reboot plan recognizes the controller, and which reboot command it suggests to the user."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFiles, dataclass_from_mapping
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import KnownHost, PlayHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._run import reboot_hosts
from ansible_collections.quorum.etcd.tests.unit.plugins.action.machines import UNMANAGED, WRITTEN, HostVars, observed

HERE, ELSEWHERE = "own boot", "another boot"
MACHINE, POD, OTHER = "4026531836", "4026532001", "4026532002"


def planned(boot: str, namespace: str, **variables: str) -> str:
    """Return the text of a reboot plan for two machines, of which only the first can be the controller."""
    arguments = {"registries": [], "dns_hosts": [], "without_members": [], "selected": ["all"], "with_tasks": False}
    hosts = {"a": observed(boot_id=boot, pid_namespace=namespace), "b": observed(boot_id=ELSEWHERE)}
    known = [PlayHost(KnownHost(name, "etcd", name, name), observed=host) for name, host in hosts.items()]
    return reboot_hosts.plan_host_reboots(
        known, dataclass_from_mapping(reboot_hosts.RebootRequest, arguments), HostVars(a=variables, b={})
    ).text


@pytest.mark.parametrize(
    ("boot", "namespace", "own", "is_controller"),
    [
        pytest.param(HERE, MACHINE, MACHINE, True, id="reached by ssh"),
        pytest.param(HERE, MACHINE, POD, True, id="Ansible runs in a container of the machine"),
        pytest.param(HERE, POD, MACHINE, False, id="a container on the controller"),
        pytest.param(HERE, POD, OTHER, False, id="containers beside each other, as hosts of a test"),
        pytest.param(HERE, POD, POD, True, id="in the same container"),
        pytest.param(ELSEWHERE, MACHINE, MACHINE, False, id="another machine"),
    ],
)
def test_the_controller_is_found_however_it_is_reached(
    monkeypatch: pytest.MonkeyPatch, boot: str, namespace: str, own: str, is_controller: bool
) -> None:
    monkeypatch.setattr(reboot_hosts, "boot_id", lambda: HERE)
    monkeypatch.setattr(reboot_hosts, "pid_namespace", lambda: own)
    assert ("a runs Ansible" in planned(boot, namespace)) == is_controller
    assert "a runs Ansible" in planned(boot, namespace, ansible_connection="local")


@pytest.mark.parametrize(
    ("deployment", "service", "files", "command"),
    [
        ("systemd", "etcd", WRITTEN, "etcd-away --reboot"),
        ("podman", "etcd-events", WRITTEN, "etcd-away-etcd-events --reboot"),
        ("systemd", "main", WRITTEN, "etcd-away-main --reboot"),
        (
            "systemd",
            "etcd",
            dataclasses.replace(WRITTEN, away=False),
            "etcd-away --reboot (run quorum.etcd.site first)",
        ),
        ("procfile", "etcd", WRITTEN, "reboot"),
        ("systemd", "etcd", UNMANAGED, "reboot"),
    ],
)
def test_the_command_is_one_that_the_host_has(
    deployment: str, service: str, files: ObservedFiles, command: str
) -> None:
    host = PlayHost(KnownHost("a", "etcd", "a", "a"), spec={"deployment": deployment})
    assert reboot_hosts._manual_reboot_command(host, observed(service, files)) == command
