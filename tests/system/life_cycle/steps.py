# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Performs the steps of a life cycle as an operator would, and tells the oracle which time a restore returns to.

When a step begins, the repository has all acknowledged writes.
"""

from __future__ import annotations

import contextlib
import functools
import shutil
import time
import typing as t
from pathlib import Path

from ..harness import Cluster, eventually
from . import checks
from .client import until_available
from .layout import Tls
from .oracle import PRECISION_SECONDS
from .provisioning import DATA_DIRECTORY
from .sequence import Step, Topology
from .world import APPLICATIONS, Checkpoint, SnapshotFile, Violation, World

_RESTORE = "quorum.etcd.restore"


def perform(world: World, step: Step) -> None:
    _ACTIONS[step](world)


# Routine


def back_up(world: World) -> None:
    earlier = set(world.cluster.directory.glob(".etcd/backups/**/*.db"))
    began = time.time()
    world.play("backup")
    (path,) = set(world.cluster.directory.glob(".etcd/backups/**/*.db")) - earlier
    eventually(lambda: time.time() > began + PRECISION_SECONDS, "later writes are clearly after the snapshot")
    world.snapshot_files.append(SnapshotFile(path, began))
    world.has_stale_controller_record = False


def _change_setting(world: World) -> None:
    settings = world.cluster.variables["etcd_settings"]
    settings["snapshot-count"] = settings.get("snapshot-count", 20000) + 1
    world.play("site")


def _upgrade(world: World) -> None:
    world.cluster.variables["etcd_version"] = world.next_version()
    world.play("site")


def _rotate_ca(world: World) -> None:
    if world.sequence.layout.tls is Tls.OWN:
        hosts = [host for name, host in world.hosts.items() if name not in world.lost]
        world.provisioner.own_certificates.rotate_ca(hosts, lambda: world.play("site"))
        return
    world.play("site", etcd_tls_new_authority=True)
    Path(world.cluster.variables["etcd_tls_dir"], "previous-ca.crt").unlink()
    world.play("site")


def _cut_power(world: World) -> None:
    """Cut the power of all members. The cluster must return without a playbook."""
    world.write()
    hosts = [host for name, host in world.hosts.items() if name not in world.lost]
    world.machines.power_off(hosts)
    world.machines.power_on(hosts)


def _replace_member(world: World) -> None:
    member = world.chance.choice(world.standbys or world.voters)
    world.replace_machines([member], keep_addresses=world.chance.random() < 0.5)
    world.play("site", etcd_replace_members=member)


# Restores on the cluster's own machines


def _restore(world: World, source: str, target: float | None = None) -> None:
    """Restore the whole cluster. ``target`` is the time of the source's keys, unless the source has all writes."""
    world.play("restore", etcd_restore=source, etcd_allow_data_loss=True)
    if target is not None:
        world.oracle.restore(target, time.time())
    # Otherwise, a playbook that does nothing would pass wherever no write may be lost.
    if until_available(world.client(world.voters[0]).cluster_id) == world.cluster_id:
        raise Violation(f"the cluster has the same ID as before etcd_restore={source}")


def _restore_latest(world: World) -> None:
    world.write()
    _restore(world, "latest")


def _restore_restic(world: World) -> None:
    _restore(world, "restic")


def _restore_time(world: World, *, from_repository: bool) -> None:
    _restore(world, *_choose_time(world, from_repository=from_repository))


def _restore_file(world: World) -> None:
    file = world.chance.choice(world.snapshot_files)
    _restore(world, str(file.path), file.time)


def _restore_survivors(world: World) -> None:
    """Lose two of three machines, or stop the only voter, and restore from the remaining data."""
    world.write()
    if world.sequence.topology is Topology.THREE_MEMBERS:
        survivor = world.chance.choice(world.voters)
        checks.check_keys(world, world.client(survivor))  # a linearizable read waits until the survivor has all writes
        world.replace_machines([name for name in world.voters if name != survivor], keep_addresses=True)
    else:
        world.hosts[world.voters[0]].run("systemctl stop etcd")
    _restore(world, "survivors")


def _restore_keys(world: World) -> None:
    source, target = _choose_time(world, from_repository=world.chance.random() < 0.5)
    prefix = world.chance.choice(APPLICATIONS)
    world.play(
        "restore",
        etcd_restore=source,
        etcd_restore_keys=prefix,
        etcd_restore_keys_overwrite=True,
        etcd_restore_keys_delete=True,
    )
    world.oracle.restore(target, time.time(), prefix)


def _choose_time(world: World, *, from_repository: bool) -> tuple[str, float]:
    """Choose a checkpoint, and return its value for ``etcd_restore`` and its time.

    Half of the choices are one of the last two checkpoints, which are closest to the previous step.
    """

    def is_on_hosts(checkpoint: Checkpoint) -> bool:
        return all(host in world.machines.running for host in checkpoint.voters)

    candidates = [checkpoint for checkpoint in world.checkpoints if from_repository or is_on_hosts(checkpoint)]
    target = world.chance.choice(candidates[-2:] if world.chance.random() < 0.5 else candidates).time
    text = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(target))
    return f"restic@{text}" if from_repository else text, target


# Restores on blank machines


def _lose_all_machines(world: World, *, keep_addresses: bool) -> None:
    world.replace_machines(list(world.hosts), keep_addresses=keep_addresses)
    may_ask = world.has_stale_controller_record or (world.had_undeclared_drill and not keep_addresses)
    _restore_on_blank_machines(world, world.cluster, may_ask=may_ask)
    # A backup has recorded the previous ID on the controller. Other runs update that record only with managed CAs or a
    # standby, and without the new ID, this undeclared restore looks like a drill.
    is_record_maintained = world.sequence.layout.tls is Tls.MANAGED or bool(world.standbys)
    world.has_stale_controller_record = bool(world.snapshot_files) and not is_record_maintained
    if world.standbys:
        # Either data center may become the primary, because no member list is left.
        serving = eventually(
            lambda: [name for name in world.hosts if checks.accepts_writes(world.client(name))], "a member serves"
        )
        world.voters = serving[:1]


def _drill(world: World, *, is_declared: bool, by_id: bool = False) -> None:
    """Restore production's backup on a spare machine, and write to the copy. The copy keeps running."""
    copy = _copy_project(world)
    if is_declared:
        _restore_on_blank_machines(world, copy, may_ask=world.had_undeclared_drill, etcd_restore_as="copy")
    else:
        if world.chance.random() < 0.5:
            copy.variables["etcd_backup_keep"] = "1m"
        if by_id:
            copy.play(_RESTORE, etcd_restore=f"restic@{world.cluster_id}")
        else:
            _restore_on_blank_machines(world, copy, may_ask=world.had_undeclared_drill)
        world.had_undeclared_drill = True

    (host,) = copy.hosts.values()
    client = world.provisioner.client(copy, host)
    checks.check_keys(world, client)
    value = f"drill-on-{host.name}-complete"
    until_available(lambda: client.put(f"{APPLICATIONS[0]}drill", value))
    if not is_declared:
        # The copy is most dangerous once it has uploaded backups, but it does not have to upload any.
        with contextlib.suppress(Violation):
            world.wait_for_upload(value)


def _copy_project(world: World) -> Cluster:
    """Copy production's inventory and CAs for one new machine, at a former member's address if there is one."""
    address = world.former_addresses.pop() if world.former_addresses else world.machines.unused_address()
    (host,) = world.machines.create([address])
    world.drills.append(host)

    directory = world.directory / f"drill-{host.name}"
    variables = {**world.cluster.variables, "etcd_tls_dir": str(directory / "pki")}
    if world.sequence.layout.tls is Tls.MANAGED:
        shutil.copytree(world.cluster.variables["etcd_tls_dir"], variables["etcd_tls_dir"])
    return world.new_project(directory, {next(iter(world.hosts)): host}, f"{directory.name}.test", variables)


def _restore_on_blank_machines(world: World, cluster: Cluster, *, may_ask: bool, **variables: t.Any) -> None:
    """Restore from the repository. If the playbook may ask for a cluster ID and does, answer with production's ID."""
    run = cluster.play(_RESTORE, fails=None, etcd_restore="restic", **variables)
    if run.code == 0:
        return
    if not may_ask:
        raise Violation(f"etcd_restore=restic failed, although the backups leave no doubt: {run.messages}")
    if "restic@" not in run.messages or world.cluster_id not in run.messages:
        raise Violation(f"etcd_restore=restic failed without offering the cluster {world.cluster_id}: {run.messages}")
    if any(host.run(f"ls -d {DATA_DIRECTORY}/member", check=False) for host in cluster.hosts.values()):
        raise Violation("etcd_restore=restic asked for a cluster ID after it had created etcd data")
    cluster.play(_RESTORE, etcd_restore=f"restic@{world.cluster_id}", **variables)


# Data centers


def _standby_datacenter(world: World) -> str:
    return str(world.cluster.members[world.standbys[0]]["etcd_datacenter"])


def _switch_over(world: World) -> None:
    world.play("switchover", etcd_switchover_to=_standby_datacenter(world))
    world.voters = world.standbys


def _fail_over(world: World) -> None:
    """Cut the primary's power as soon as the standby has a new write, and fail over."""
    value = world.write()
    standby = world.standbys[0]
    # No client can log in at a learner, so the test reads the database file.
    command = f"grep --files-with-matches {value} {DATA_DIRECTORY}/member/snap/db"
    eventually(lambda: world.hosts[standby].run(command, check=False), "the standby has the write")

    world.set_lost(world.voters)
    world.machines.power_off([world.hosts[name] for name in world.lost])
    world.play("failover", etcd_failover_to=_standby_datacenter(world))
    world.voters = world.standbys


def _return_lost_side(world: World) -> None:
    """Boot the lost machines with their outdated data, and let them rejoin after a checkpoint."""
    world.machines.power_on([world.hosts[name] for name in world.lost])
    world.set_lost([])
    with checks.checkpoint(world):
        checks.check_service(world)
    checks.check_service(world)  # by now, an unfenced member has had time to elect itself
    world.play("site")


def _rebuild_lost_side(world: World) -> None:
    world.replace_machines(world.lost, keep_addresses=False)
    world.play("site")


_ACTIONS: dict[Step, t.Callable[[World], None]] = {
    Step.BACKUP: back_up,
    Step.CHANGE_SETTING: _change_setting,
    Step.UPGRADE: _upgrade,
    Step.ROTATE_CA: _rotate_ca,
    Step.POWER_CUT: _cut_power,
    Step.REPLACE_MEMBER: _replace_member,
    Step.RESTORE_LATEST: _restore_latest,
    Step.RESTORE_TIME: functools.partial(_restore_time, from_repository=False),
    Step.RESTORE_RESTIC: _restore_restic,
    Step.RESTORE_RESTIC_TIME: functools.partial(_restore_time, from_repository=True),
    Step.RESTORE_FILE: _restore_file,
    Step.RESTORE_SURVIVORS: _restore_survivors,
    Step.RESTORE_KEYS: _restore_keys,
    Step.DECLARED_DRILL: functools.partial(_drill, is_declared=True),
    Step.UNDECLARED_DRILL: functools.partial(_drill, is_declared=False),
    Step.UNDECLARED_DRILL_BY_ID: functools.partial(_drill, is_declared=False, by_id=True),
    Step.LOSE_ALL_SAME_ADDRESSES: functools.partial(_lose_all_machines, keep_addresses=True),
    Step.LOSE_ALL_NEW_ADDRESSES: functools.partial(_lose_all_machines, keep_addresses=False),
    Step.SWITCHOVER: _switch_over,
    Step.FAILOVER: _fail_over,
    Step.RETURN_LOST_SIDE: _return_lost_side,
    Step.REBUILD_LOST_SIDE: _rebuild_lost_side,
}
