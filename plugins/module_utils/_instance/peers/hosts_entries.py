# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the host's ``/etc/hosts`` with the copy that a running container has started with."""

from __future__ import annotations

from ..._client.peers.viewpoint import Viewpoint
from ..._core.address import is_loopback
from ..._core.links import HostsEntry


def parse_hosts_entries(content: bytes) -> list[HostsEntry]:
    """Return an entry for each name and alias in a hosts file."""
    lines = (line.partition("#")[0].split() for line in content.decode(errors="replace").lower().splitlines())
    return [HostsEntry(name.rstrip("."), words[0]) for words in lines for name in words[1:]]


def find_missing_entries(container: Viewpoint) -> tuple[HostsEntry, ...]:
    """Return the host's entries for other machines that the container lacks, or nothing if a file is unreadable."""
    try:
        on_host = parse_hosts_entries(Viewpoint().read_resolver_file("hosts"))
        copied = set(parse_hosts_entries(container.read_resolver_file("hosts")))
    except OSError:
        return ()
    return tuple(entry for entry in on_host if entry not in copied and not is_loopback(entry.address))
