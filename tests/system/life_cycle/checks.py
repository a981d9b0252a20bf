# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the promises that must hold after every step of a life cycle. Each check raises ``Violation``."""

from __future__ import annotations

import contextlib
import functools
import math
import time
import typing as t

from ..harness import eventually
from .client import PREFIX, PROBE_KEY, Client, Unavailable, until_available
from .oracle import PRECISION_SECONDS
from .world import Checkpoint, Violation, World


def accepts_writes(client: Client) -> bool:
    with contextlib.suppress(Unavailable):
        client.put(PROBE_KEY, "1")
        return True
    return False


def check_keys(world: World, client: Client) -> None:
    """Check that a server has exactly the keys that the oracle expects."""
    differences = world.oracle.differences(until_available(functools.partial(client.read, PREFIX)))
    if differences:
        raise Violation("\n  ".join(["the keys differ from the acknowledged writes:", *differences]))


def check_service(world: World) -> None:
    """Check that the voters form one cluster with the expected keys, and that the other side accepts no writes."""
    for name in world.standbys:
        if name not in world.lost and accepts_writes(world.client(name)):
            raise Violation(f"{name} accepts writes, although it is not in the primary data center")

    clients = [world.client(name) for name in world.voters]
    for client in clients:
        check_keys(world, client)
    cluster_ids = {until_available(client.cluster_id) for client in clients}
    if len(cluster_ids) > 1:
        raise Violation(f"the voters belong to several clusters: {sorted(cluster_ids)}")
    (world.cluster_id,) = cluster_ids


def check_new_write_is_uploaded(world: World) -> None:
    world.wait_for_upload(world.write())


def check_site_changes_nothing(world: World) -> None:
    changes = [f"{result.host}: {result.task}" for result in world.play("site").changes]
    if changes:
        raise Violation(f"another run of site made changes: {changes}")


def check_test_restore(world: World, source: str) -> None:
    """Check that a test restore from a source finds the current keys, so that restoring them would change nothing."""
    variables = {"etcd_restore": source, "etcd_restore_keys": PREFIX, "etcd_restore_keys_delete": True}
    if world.play("restore", "--check", **variables, etcd_restore_keys_overwrite=True).changes:
        raise Violation(f"etcd_restore={source} would not restore the newest writes")


@contextlib.contextmanager
def checkpoint(world: World) -> t.Iterator[None]:
    """Record the start of the ``with`` block as a time that later steps can restore. The block must not write.

    The time can be restored because uploaded writes enclose it. The caller provides the earlier write. A later write
    also makes the keys at that time differ from the keys at every other checkpoint, and from the newest keys.
    """
    target = math.ceil(time.time())
    yield
    eventually(lambda: time.time() > target + PRECISION_SECONDS, "later writes are clearly after the checkpoint")
    check_new_write_is_uploaded(world)
    world.checkpoints.append(Checkpoint(target, tuple(world.hosts[name] for name in world.voters)))
