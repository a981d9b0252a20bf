# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect servers that are part of another product, such as a Kubernetes distribution.

That product adds, removes and upgrades its servers, so they cannot be adopted.
"""

from __future__ import annotations

import os
import re

from .._core.model import Supervisor
from .._machine import process as _process
from .._machine.files import read_text
from .static_pods import find_pod_by_arguments

# Kubernetes distributions, by a string in the command line of their etcd.
_DISTRIBUTIONS = {"/server/db/etcd/config": "RKE 2", "/etc/kubernetes/static-pod-": "OpenShift"}
_K0S = "k0s"
_NIXOS = "/etc/NIXOS"  # NixOS generates all units from its configuration, and they are read-only
# LXC, Incus and systemd-nspawn containers run their own systemd, so Ansible treats them as separate hosts.
_SYSTEM_CONTAINER_CGROUP = re.compile(
    r"/lxc(?:\.payload\.|/)([^/\s]+)|/(?:machine-|systemd-nspawn@)([^/\s]+)\.(?:scope|service)"
)


def find_owning_product(pid: int) -> Supervisor | None:
    """Return the product that a server is part of, as a supervisor whose ``problem`` prevents an adoption.

    Return ``None`` for a server that is not part of a product, such as a static pod of kubeadm.
    """
    words = _process.arguments(pid) or ()
    name = next((name for sign, name in _DISTRIBUTIONS.items() if sign in " ".join(words)), "")
    cgroup = read_text(f"/proc/{pid}/cgroup") if _process.in_container(pid) else ""
    unit, system = _process.systemd_unit(pid), _SYSTEM_CONTAINER_CGROUP.search(cgroup)
    if any(_binary_name(other) == _K0S for other in _process.ancestors(pid)):
        name = _K0S
    elif unit.startswith("snap."):
        name = f"the snap {unit.split('.')[1]}"
    elif system is not None:
        name = f"the system container {system.group(1) or system.group(2)}"
    elif not name and "kubepods" in cgroup and find_pod_by_arguments(words) is None:
        name = "a pod of Kubernetes"
    elif not name and os.path.exists(_NIXOS):
        name = "the configuration of NixOS"
    return _product_supervisor(name) if name else None


def find_embedding_process() -> Supervisor | None:
    """Find a process that embeds an etcd member, as k3s does, and return it as a supervisor that prevents an adoption.

    Such a process is not etcd, but has a WAL file open.
    """
    for pid in _process.all_pids():
        if any("/member/wal/" in path for path in _process.open_files(pid)) and not _process.is_etcd(pid):
            return _product_supervisor(_binary_name(pid))
    return None


def _binary_name(pid: int) -> str:
    """Return the file name of a process's binary, or an empty string if it cannot be read."""
    return os.path.basename(_process.without_deleted_suffix(_process.executable(pid)))


def _product_supervisor(name: str) -> Supervisor:
    """Build a supervisor of the kind ``owner``, whose problem says that the product ``name`` manages the server."""
    problem = f"its etcd is part of {name}, which manages it"
    return Supervisor(
        "owner",
        name,
        problem=problem,
        remedy="Let that product manage the server, and remove the host from the group etcd.",
    )
