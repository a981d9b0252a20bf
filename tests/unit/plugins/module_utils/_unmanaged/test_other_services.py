# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Servers that are part of something else are known by their processes."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Supervisor
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged import other_services

_POD = "0::/kubepods.slice/kubepods-burstable.slice/cri-containerd-5f.scope\n"


@pytest.mark.parametrize(
    ("words", "parent", "unit", "cgroup", "name"),
    [
        ("--config-file=/var/lib/rancher/rke2/server/db/etcd/config", "containerd-shim", "", _POD, "RKE 2"),
        ("--cert-file=/etc/kubernetes/static-pod-certs/kv.crt", "conmon", "", _POD, "OpenShift"),
        ("--data-dir=/var/lib/k0s/etcd", "k0s", "k0scontroller.service", "0::/system.slice/k0s\n", "k0s"),
        ("--data-dir=/var/lib/k0s/etcd", "k0s (deleted)", "k0scontroller.service", "0::/system.slice/k0s\n", "k0s"),
        ("--config-file=/var/snap/kv/common/kv.yml", "systemd", "snap.kv.etcd.service", "", "the snap kv"),
        ("--name=kv-0", "containerd-shim", "", _POD, "a pod of Kubernetes"),
        (
            "--name=kv",
            "systemd",
            "etcd.service",
            "0::/lxc.payload.kv/system.slice/etcd.service\n",
            "the system container kv",
        ),
        ("--name=kv", "systemd", "", "0::/machine.slice/machine-kv.scope/payload/x\n", "the system container kv"),
        ("--name=control1", "containerd-shim", "", _POD, ""),
        ("--name=kv", "systemd", "etcd.service", "0::/system.slice/etcd.service\n", ""),
    ],
)
def test_the_product_that_owns_a_server_is_recognized(
    monkeypatch: pytest.MonkeyPatch, words: str, parent: str, unit: str, cgroup: str, name: str
) -> None:
    monkeypatch.setattr(_process, "arguments", lambda _pid: ("etcd", words))
    monkeypatch.setattr(_process, "ancestors", lambda _pid: [6, 1])
    monkeypatch.setattr(_process, "executable", {6: f"/usr/bin/{parent}", 1: "/sbin/init"}.get)
    monkeypatch.setattr(_process, "systemd_unit", lambda _pid: unit)
    monkeypatch.setattr(other_services, "read_text", lambda _path: cgroup)
    monkeypatch.setattr(_process, "in_container", lambda _pid: True)
    of_kubeadm = Supervisor("kubelet", "/etc/kubernetes/manifests/etcd.yaml")
    monkeypatch.setattr(
        other_services, "find_pod_by_arguments", lambda own: of_kubeadm if "--name=control1" in own else None
    )
    keeper = other_services.find_owning_product(7)
    assert (keeper.kind, keeper.name, bool(keeper.problem)) == ("owner", name, True) if keeper else not name


def test_a_host_that_is_a_container_itself_has_its_own_server(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(other_services, "read_text", lambda _path: "5:cpu:/lxc/kv/system.slice/etcd.service\n")
    monkeypatch.setattr(_process, "arguments", lambda _pid: ("etcd",))
    monkeypatch.setattr(_process, "systemd_unit", lambda _pid: "etcd.service")
    monkeypatch.setattr(_process, "ancestors", lambda _pid: [])
    monkeypatch.setattr(_process, "in_container", lambda _pid: False)
    assert other_services.find_owning_product(7) is None


def test_units_of_nixos_are_made_from_its_configuration(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_process, "arguments", lambda _pid: ("/nix/store/0a-etcd/bin/etcd",))
    monkeypatch.setattr(_process, "systemd_unit", lambda _pid: "etcd.service")
    monkeypatch.setattr(_process, "ancestors", lambda _pid: [])
    monkeypatch.setattr(_process, "in_container", lambda _pid: False)
    monkeypatch.setattr(other_services, "_NIXOS", str(tmp_path / "NIXOS"))
    assert other_services.find_owning_product(7) is None
    (tmp_path / "NIXOS").touch()
    keeper = other_services.find_owning_product(7)
    assert keeper is not None
    assert "NixOS" in keeper.problem


def test_a_process_that_embeds_etcd_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    log = "/var/lib/rancher/k3s/server/db/etcd/member/wal/0000000000000000-0000000000000000.wal"
    files = {7: ["/dev/null"], 8: [log], 9: [log]}
    monkeypatch.setattr(_process, "all_pids", lambda: list(files))
    monkeypatch.setattr(_process, "open_files", files.get)
    monkeypatch.setattr(_process, "is_etcd", lambda pid: pid == 8)
    monkeypatch.setattr(_process, "executable", {9: "/var/lib/rancher/k3s/data/current/bin/k3s"}.get)
    keeper = other_services.find_embedding_process()
    assert keeper is not None
    assert keeper.name == "k3s"
    del files[9]
    assert other_services.find_embedding_process() is None
