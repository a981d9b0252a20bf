# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare hosts for a row. A preparation is a context manager, which undoes its change on exit."""

from __future__ import annotations

import contextlib
import shutil
import typing as t

from ansible_collections.quorum.etcd.tests.system.mistakes.certificates import Authority
from ansible_collections.quorum.etcd.tests.system.mistakes.cluster import LabCluster

Preparation = t.Callable[[LabCluster], t.ContextManager[None]]


def nothing(_cluster: LabCluster) -> t.ContextManager[None]:
    return contextlib.nullcontext()


def commands(prepare: str, undo: str = "true") -> Preparation:
    """Return a preparation that runs shell commands, which are templates, on all members' hosts."""

    @contextlib.contextmanager
    def prepared(cluster: LabCluster) -> t.Iterator[None]:
        cluster.run_on_members(prepare)
        try:
            yield
        finally:
            cluster.run_on_members(undo)

    return prepared


def blocked_port(port: int, verdict: str) -> Preparation:
    """Block a TCP port as the network would: each host still reaches its own port.

    :param verdict: what nftables does with the packets.
    """
    return commands(
        "nft add table inet network; nft 'add chain inet network input { type filter hook input priority 0; }';"
        f" nft add rule inet network input iifname != lo tcp dport {port} {verdict}",
        undo="nft delete table inet network",
    )


def mounted(path: str, options: str) -> Preparation:
    """Mount an empty file system."""
    return commands(
        f"mkdir -p {path}; mount -t tmpfs -o mode=0755,{options} tmpfs {path}", undo=f"umount --lazy {path}"
    )


def name_known_only_to_its_host(name: str) -> Preparation:
    # /etc/hosts is a mount point, so sed cannot replace the file.
    return commands(
        f"cp /etc/hosts /root/hosts; echo {{{{ ansible_host }}}} {name} >>/etc/hosts",
        undo="cat /root/hosts >/etc/hosts",
    )


@contextlib.contextmanager
def more_ca_directories(cluster: LabCluster) -> t.Iterator[None]:
    """Create ``other-pki`` with the CAs of another cluster, and ``moved-pki``, a copy that accepts one more CA."""
    other, moved = cluster.controller_dir / "other-pki", cluster.controller_dir / "moved-pki"
    other.mkdir(mode=0o700)
    for name in ("ca", "peer-ca"):
        authority = Authority(f"Other {name}")
        (other / f"{name}.crt").write_bytes(authority.certificate)
        (other / f"{name}.key").write_bytes(authority.key)
        (other / f"{name}.key").chmod(0o600)
    if not moved.exists():
        shutil.copytree(cluster.controller_dir / "pki", moved)
        (moved / "accepted").mkdir(exist_ok=True)
        (moved / "accepted" / "applications.crt").write_bytes(Authority("Applications").certificate)
    try:
        yield
    finally:
        shutil.rmtree(other)
