# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Limit the resources of processes on a test host. The machine needs control groups of version 1."""

from __future__ import annotations

import contextlib
import typing as t

from ansible_collections.quorum.etcd.tests.system.harness import Host


@contextlib.contextmanager
def limited(host: Host, controller: str, limit: str, value: str) -> t.Iterator[str]:
    """Create a control group with a limit, and yield the path of its ``cgroup.procs``. Remove the group afterwards."""
    root = f"/sys/fs/cgroup/{controller}"
    group = f"{root}/{host.lab}-{host.name}"
    host.run(f"mkdir -p {root}; mountpoint -q {root} || mount -t cgroup -o {controller} {controller} {root}")
    host.run(f"mkdir -p {group} && echo '{value}' >{group}/{limit}")
    try:
        yield f"{group}/cgroup.procs"
    finally:
        leave = f"for pid in $(cat {group}/cgroup.procs); do echo $pid >{root}/cgroup.procs; done"
        host.run(f"until rmdir {group}; do {leave}; sleep 0.1; done 2>/dev/null")
