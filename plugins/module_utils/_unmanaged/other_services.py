# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Servers that are part of something else, such as a Kubernetes distribution, which adds, removes and upgrades them."""

from __future__ import annotations

import os
import re

from .._core.model import Keeper
from .._machine import process as _process
from .._machine.files import read_text
from .static_pods import pod_of

# What the command lines of their servers have.
_DISTRIBUTIONS = {"/server/db/etcd/config": "RKE 2", "/etc/kubernetes/static-pod-": "OpenShift"}
_K0S = "k0s"
_NIXOS = "/etc/NIXOS"  # all units there are made from one configuration, and cannot be written
# Containers of LXC, Incus and systemd-nspawn have a systemd of their own, and are hosts for Ansible, too.
_SYSTEM = re.compile(r"/lxc(?:\.payload\.|/)([^/\s]+)|/(?:machine-|systemd-nspawn@)([^/\s]+)\.(?:scope|service)")


def foreign_keeper(pid: int) -> Keeper | None:
    """What a server is part of; ``None`` for one that can be adopted, such as a static pod of kubeadm."""
    words = _process.arguments(pid) or ()
    name = next((name for sign, name in _DISTRIBUTIONS.items() if sign in " ".join(words)), "")
    cgroup = read_text(f"/proc/{pid}/cgroup") if _process.in_container(pid) else ""
    unit, system = _process.unit_of(pid), _SYSTEM.search(cgroup)
    if any(_program(other) == _K0S for other in _process.above(pid)):
        name = _K0S
    elif unit.startswith("snap."):
        name = f"the snap {unit.split('.')[1]}"
    elif system is not None:
        name = f"the system container {system.group(1) or system.group(2)}"
    elif not name and "kubepods" in cgroup and pod_of(words) is None:
        name = "a pod of Kubernetes"
    elif not name and os.path.exists(_NIXOS):
        name = "the configuration of NixOS"
    return _owner(name) if name else None


def embedding() -> Keeper | None:
    """The program that contains a member, as k3s does; ``None`` if there is none."""
    for pid in _process.every():
        if any("/member/wal/" in path for path in _process.files(pid)) and not _process.is_etcd(pid):
            return _owner(_program(pid))
    return None


def _program(pid: int) -> str:
    return os.path.basename(_process.executable(pid))


def _owner(name: str) -> Keeper:
    problem = f"its etcd is part of {name}, which manages it"
    return Keeper("owner", name, problem=problem, remedy="Leave it to that, and its host out of the group etcd.")
