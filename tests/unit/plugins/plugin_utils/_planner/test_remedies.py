# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that each remedy of a refused plan leads to a plan if the user follows it.

``CASES`` has a state for each refusal, and the ways out of that state. The key of a way describes what the user does.
Its commands, variables and values are in backticks, and must appear in the remedy; the other words are not compared.
Options of the command line are read from the key. The value of a way changes the inventory or the hosts.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t
from pathlib import Path
from types import MappingProxyType

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT
from ansible_collections.quorum.etcd.plugins.module_utils._core.clients import ObservedClient, ObservedClients
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore, Trace
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Alarm,
    DataMove,
    Listener,
    Member,
    NestedDirectory,
    ObservedBackup,
    ObservedEndpoint,
    ObservedFence,
    ObservedPath,
    ObservedPolicy,
    ObservedRelease,
    Status,
    Supervisor,
    UnsafePath,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.flags import variable_for_flag
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner import planner
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.maintenance.reboots import plan_reboots
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    BACKUP,
    CONVERGE,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    SWITCHOVER,
    USAGE,
    Plan,
    Source,
    with_name,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused, texts
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.upgrade_steps import plan_upgrade_steps
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.datacenters.failed_over import (
    after_failover,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts import kept_disks, renamed_service
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    GONE,
    RECOVERABLE,
    damaged,
    packaged,
    parted,
    restored_on_each,
    serving_without_wal,
    taken,
    unmanaged,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.maintenance import (
    maintenance_scenes as machines,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.maintenance.maintenance_scenes import (
    GIB,
    QUOTA,
    grown,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.restore_sources import SNAPSHOT
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    OLD,
    OPTIONS,
    UNSTARTED,
    Scene,
    at_version,
    bare,
    blank,
    cases_of,
    discovering,
    interrupted,
    mixed,
    with_tls,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.snapshots import failed_restore
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.startup.denying_servers import denying
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, make_desired, peer_url, run
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import assert_mentions, terms_of

Options = dict[str, t.Any]
Follow = t.Callable[[t.Any], t.Any]
SURVIVOR = Source("data", "what is left", "/tmp/x", "etcd2", "/var/lib/etcd")
OWN_ID = Scene().observed["etcd1"].data.cluster_id
OWN_CLUSTER = Trace(Identity((OWN_ID,)))
COPY_OF_OWN = dataclasses.replace(SNAPSHOT, cluster=OWN_CLUSTER, restore=Restore(COPY, OWN_CLUSTER))
FAILOVER: Options = {"operation": RESTORE, "source": SURVIVOR, "failover_to": "ams"}
TRUST = {"ETCD_PEER_TRUSTED_CA_FILE": "/ca"}


class Case(t.NamedTuple):
    """A run with these options is refused in this state. ``ways`` has what the user can do about it."""

    state: t.Callable[[], t.Any]
    ways: dict[str, Follow]
    options: Options = MappingProxyType({})  # type: ignore[assignment]


def with_restored_data_but_no_server() -> Scene:
    scene = failed_restore.after_failed_restore(()).more(4)
    return scene.change(4, data=dataclasses.replace(scene.observed["etcd1"].data, member_id="4"))


def keep_previous_cluster(scene: Scene) -> dict[str, t.Any]:
    failed_restore.list_previous_members(scene)
    return {"operation": "converge"}


def replace_third_kept_disk(scene: Scene) -> Options:
    kept_disks.detach_disk(scene, 3)
    return {"remove": ("etcd3",)}


def again(_scene: Scene) -> None:
    """Change nothing, for remedies that only need a different command."""


BACK_UP_AND_RESTORE = (
    "run `quorum.etcd.backup`, and `quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true`"
)


def back_up(scene: Scene) -> None:
    assert scene.plan(operation=BACKUP).turns


def back_up_and_restore(scene: Scene) -> Options:
    back_up(scene)
    return {"source": SNAPSHOT, "allow_data_loss": True}


def site(scene: Scene) -> None:
    """Run ``quorum.etcd.site`` often enough for the cluster to converge."""
    for _run in range(4):
        run(scene.world, scene.desired, OPTIONS)
    scene.observe()


def with_needless_replacement() -> Scene:
    """Return a cluster whose third machine has returned after the inventory has replaced it."""
    scene = Scene().more(4)
    del scene.desired[2], scene.observed["etcd3"]
    return scene


def put_back_returned_host(scene: Scene) -> None:
    scene.desired[2] = make_desired(3)
    del scene.observe().observed["etcd4"]


def site_then(operation: str) -> Follow:
    """Return a remedy that runs ``quorum.etcd.site``, and then repeats the refused operation."""

    def follow(scene: Scene) -> Options:
        site(scene)
        return {"operation": operation}

    return follow


def as_source(**changes: t.Any) -> Follow:
    """Return a remedy after which the run finds a restore source with these changes."""
    return lambda _scene: {"source": dataclasses.replace(COPY_OF_OWN, **changes)}


def destroy_then_restore(scene: Scene) -> Options:
    """Empty the hosts as ``quorum.etcd.destroy`` does, and return the options that repeat the refused restore."""
    scene.down(1, 2, 3).wipe(1, 2, 3).change(1, fence=None)
    return {"operation": RESTORE, "source": dataclasses.replace(COPY_OF_OWN, restore=Restore(COPY))}


def desired(number: int, **changes: t.Any) -> Follow:
    """Return a remedy that changes the desired state of a host."""
    return lambda scene: scene.set_desired(number, **changes)


def with_added_voter() -> Scene:
    """Return a single member that has lost its quorum to a second voter, whose host is not in the inventory."""
    scene = Scene(1)
    data, added = scene.observed["etcd1"].data, Member("a2", "", Scene(2).desired[1].peer_urls, ())
    status = Status(data.member_id, data.cluster_id, "3.6.16")
    local = ObservedEndpoint(
        "http://10.0.0.1:2379", False, "no leader", status=status, last_known=(*scene.listed, added)
    )
    return scene.change(1, local=local)


def without_old_machines() -> Scene:
    """Return a member without a quorum, whose two peers were switched off and deleted from the inventory."""
    members = Scene().listed
    scene = Scene().down(2, 3)
    scene.desired, scene.observed = scene.desired[:1], {"etcd1": scene.observed["etcd1"]}
    status = Status(scene.ids[1], scene.observed["etcd1"].data.cluster_id, "3.6.16")
    local = ObservedEndpoint("http://10.0.0.1:2379", False, "no leader", status=status, last_known=members)
    return scene.change(1, local=local)


def return_old_machines_to_inventory(scene: Scene) -> None:
    vars(scene).update(vars(Scene()))


def start_old_machines(scene: Scene) -> None:
    scene.observed["etcd1"] = Scene().observed["etcd1"]


def with_wal_dir(scene: Scene, path: str, problem: str) -> Scene:
    """Give the first member a WAL directory, and let its host report that problem with the directory."""
    return scene.set_desired(1, settings={"ETCD_WAL_DIR": path}).change(1, "", wal_dir_problem=problem)


def shows(number: int, part: str = "", **changes: t.Any) -> Follow:
    """Return a remedy that changes the observed state of a host, or of all hosts if ``number`` is 0."""

    def follow(scene: Scene) -> Scene:
        for each in range(1, len(scene.desired) + 1) if number == 0 else (number,):
            scene.change(each, part, **changes)
        return scene

    return follow


def every(*follows: Follow) -> Follow:
    def follow(scene: Scene) -> None:
        for each in follows:
            each(scene)

    return follow


def with_process(scene: Scene, *numbers: int, **environment: str) -> Scene:
    """Let members run with these settings."""
    for number in numbers:
        process = scene.observed[host_name(number)].process
        assert process is not None
        scene.change(number, "process", environment={**process.environment, **environment})
    return scene


def unlisting(problem: str = "", *, denied: bool = False) -> Scene:
    """Return a cluster whose healthy members do not return the member list."""
    scene = Scene()
    for number in (1, 2, 3):
        scene.change(number, "local", members=None, status=None, denied=denied, problem=problem)
    return scene


def reset(scene: Scene) -> None:
    """Repair the hosts by discarding the changes to their observed state."""
    scene.observe()


class Steps(Scene):
    """A scene that plans an upgrade from 3.4 across two minor versions."""

    def plan(self, **options: t.Any) -> Plan:
        gone = {absent.host for absent in self.absent}
        here = [one for one in range(1, len(self.desired) + 1) if host_name(one) not in gone]
        steps = [[make_desired(number, version=version) for number in here] for version in ("3.5.35", "3.6.16")]
        observed = {host: shown for host, shown in self.observed.items() if host not in gone}
        options = dataclasses.replace(OPTIONS, **options)  # type: ignore[assignment]
        return plan_upgrade_steps(steps, observed, self.absent, t.cast("t.Any", options), with_name)


class OneStep(Scene):
    """A scene that plans a change of the minor version with its snapshot."""

    def plan(self, **options: t.Any) -> Plan:
        allowed = dataclasses.replace(OPTIONS, **options)
        return plan_upgrade_steps([list(self.desired)], self.observed, self.absent, allowed, with_name)


class Machines(machines.Inventory):
    """An inventory that plans a reboot of all machines."""

    by_hand = ""
    selected = "all"

    def refused(self, **_options: t.Any) -> PlanRefused:
        with pytest.raises(PlanRefused) as caught:
            self.go()
        return caught.value

    def go(self, *, allow_downtime: bool = False, **_options: t.Any) -> None:
        places = [
            dataclasses.replace(
                place,
                groups=tuple(dataclasses.replace(group, allow_downtime=allow_downtime) for group in place.groups),
                by_hand=self.by_hand if place.host == "etcd1" else "",
            )
            for place in self.places()
        ]
        for refused in plan_reboots(places, [self.selected]).refused.values():
            raise refused

    def plan(self, **options: t.Any) -> None:  # type: ignore[override]
        self.go(**options)


def rebooting(**changes: t.Any) -> Machines:
    made = Machines(**{f"etcd{number}": (f"m{number}", machines.ETCD) for number in (1, 2, 3)})
    vars(made).update(changes)
    return made


def sets(**changes: t.Any) -> Follow:
    def follow(each: Machines) -> None:
        vars(each).update(changes)

    return follow


def moving(scene: Scene) -> Scene:
    """Swap the desired peer URLs of etcd1 and etcd2."""
    return scene.set_desired(1, peer_urls=(peer_url(2),)).set_desired(2, peer_urls=(peer_url(1),))


def restored(scene: Scene, number: int) -> None:
    """Give a member its data back, as if its disk had been reattached."""
    identifier, cluster = scene.ids[number], Scene().observed["etcd1"].data.cluster_id
    scene.change(
        number, "data", state="initialised", member_id=identifier, cluster_id=cluster, last_index=9, last_term=2
    )


def relisted(scene: Scene, number: int, identifier: str) -> Scene:
    """Change the ID of a member, both in the member list and in its data."""
    scene.relist(number, id=identifier).change(number, "data", member_id=identifier)
    return scene


def with_keeper(scene: Scene | None = None, **problem: t.Any) -> Scene:
    """Return a cluster in which the kubelet runs etcd2 as an unmanaged server."""
    scene = scene or unmanaged(Scene())
    process = scene.observed["etcd2"].process
    assert process is not None
    return scene.change(2, process=dataclasses.replace(process, keeper=Supervisor("kubelet", "/etcd.yaml", **problem)))


def with_container_client(dialed: str, scene: Scene | None = None) -> Scene:
    """Run etcd2 in a container of another tool, with a client in another container that has dialed an address."""
    scene = scene or unmanaged(Scene())
    process = scene.observed["etcd2"].process
    assert process is not None
    contained = dataclasses.replace(process, keeper=Supervisor("docker", "kv", ports={"2379": ("172.17.0.1:2379",)}))
    client = ObservedClient("172.18.0.3", dialed, 2379, local=True, container="shop")
    scene.change(2, "system", addresses=("10.0.0.2", "172.17.0.1"))
    return scene.change(2, process=contained, clients=ObservedClients((client,)))


def with_alarm(kind: str) -> Scene:
    """Return a cluster in which all members report this alarm for etcd2."""
    scene = Scene()
    shows(0, "local", alarms=(Alarm(scene.ids[2], kind),))(scene)
    return scene


def namesakes() -> Scene:
    """Return a cluster in which two members have the same name."""
    scene = Scene()
    run(scene.world, [scene.desired[0], scene.desired[1], make_desired(3, name="etcd2")], OPTIONS)
    return scene.observe()


def copied() -> Scene:
    """Return a stopped cluster in which two machines have the data of a member that had another address."""
    scene = Scene().down(1, 2, 3)
    listed = {scene.ids[1]: (ELSEWHERE,), scene.ids[2]: (peer_url(2),), scene.ids[3]: (peer_url(3),)}
    shows(0, "data", peer_urls=listed)(scene)
    scene.options = dataclasses.replace(scene.options, old_machines_gone=("etcd",))
    return scene.change(2, data=scene.observed["etcd1"].data)


def joining_elsewhere() -> Scene:
    """Return a scene in which etcd1 was about to join a cluster, and the address of etcd2 has changed since."""
    scene = interrupted(1).set_desired(2, peer_urls=(ELSEWHERE,))
    first = {**(scene.observed["etcd1"].files.bootstrap or {}), "ETCD_INITIAL_CLUSTER_STATE": "existing"}
    return scene.change(1, "files", bootstrap=first)


def begun_anew(scene: Scene) -> None:
    """Make etcd1 blank, as it is after its removal from the previous cluster."""
    blank(scene, 1)


def alone(scene: Scene) -> None:
    """Reduce the inventory to the server that a package has started, which stays a single-member cluster."""
    del scene.desired[1:]
    local = ("http://localhost:2380",), ("http://localhost:2379",)
    scene.desired[0] = make_desired(
        1, version="3.4.23", name="host", peer_urls=local[0], client_urls=local[1], data_dir="/var/lib/etcd/default"
    )


def with_stranger() -> Scene:
    """Return a cluster with a voter that has never started, and a new host."""
    scene = Scene(2)
    return scene.members(*scene.listed, dataclasses.replace(UNSTARTED, is_learner=False)).more(3)


def taking_over() -> Scene:
    """Return a cluster in which a new host has the address of a member that is not in the inventory."""
    scene = Scene()
    return scene.members(*scene.listed, dataclasses.replace(OLD, peer_urls=(peer_url(4), ELSEWHERE))).more(4)


def newer(number: int, version: str, scene: Scene | None = None) -> Scene:
    """Return a scene in which a host should join with this etcd version."""
    scene = scene or Scene().more(number)
    scene.desired[number - 1] = make_desired(number, version=version)
    return scene


def trusting(settings: t.Mapping[str, str] = TRUST) -> Scene:
    """Return a cluster whose members use peer TLS with settings that the desired state lacks."""
    scene = with_process(Scene(), 1, 2, 3, **settings)
    return scene.members(*(dataclasses.replace(one, peer_urls=(f"https://{one.name}:2380",)) for one in scene.listed))


def readdressed(version: str, scene: Scene | None = None) -> Scene:
    """Return a cluster in which the address of etcd2 has changed since it was last configured."""
    made = scene or Scene()
    environment = {**(made.observed["etcd2"].files.environment or {}), "ETCD_LISTEN_PEER_URLS": peer_url(2)}
    made.change(2, "files", environment=environment).change(2, "system", addresses=("10.9.9.2",))
    made.change(2, "data", v2_index=9)
    moved = "http://10.9.9.2:2380"
    made.desired[1] = make_desired(2, version=version, peer_urls=(moved,), settings={"ETCD_LISTEN_PEER_URLS": moved})
    return made


def second_side(scene: Scene, *standing_by: int) -> Scene:
    """Add three hosts, and make ``standing_by`` the standby members. The default is the new hosts."""
    numbers = standing_by or (4, 5, 6)
    scene.more(4, 5, 6)
    roles = {number: {STANDS_BY: "ams"} if number in numbers else {} for number in range(1, 7)}
    scene.desired = [
        make_desired(number, settings={"ETCD_MAX_LEARNERS": "64", **role}, stands_by=bool(role))
        for number, role in roles.items()
    ]
    return scene


def changing_sides() -> Scene:
    """Return a cluster whose standby data center should take over from the primary data center."""
    scene = second_side(Scene())
    site(scene)
    scene.desired = [dataclasses.replace(each, stands_by=not each.stands_by) for each in scene.desired]
    return scene


def site_before_change(scene: Scene) -> None:
    present = scene.desired
    scene.desired = [dataclasses.replace(each, stands_by=not each.stands_by) for each in present]
    site(scene)
    scene.desired = present


CASES: dict[str, Case] = {
    # --- backups and restores
    "data-would-be-lost/revisions": Case(
        Scene, {"`-e etcd_allow_data_loss=true`": again}, {"operation": RESTORE, "source": SNAPSHOT}
    ),
    "data-would-be-lost/foreign": Case(
        Scene,
        {"`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": dataclasses.replace(SNAPSHOT, foreign="other")},
    ),
    "data-would-be-lost/restored": Case(
        lambda: Scene().change(1, "data", restored=2000),
        {"run `quorum.etcd.site`, and restart `Kubernetes`": again, "`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": SNAPSHOT},
    ),
    "data-would-be-lost/disks": Case(
        lambda: Scene().down(1, 2, 3),
        {"`-e etcd_restore=survivors`": again, "`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": SNAPSHOT},
    ),
    "data-would-be-lost/left-behind": Case(
        failed_restore.before_restore,
        {
            "put its members into the inventory, and run `quorum.etcd.site`": keep_previous_cluster,
            "`-e etcd_allow_data_loss=true`": again,
        },
        failed_restore.restore_options(failed_restore.before_restore()),
    ),
    "data-would-be-lost/pending": Case(
        failed_restore.after_failed_restore,
        {
            "run `quorum.etcd.site` with `-e etcd_replace_members=etcd1`": keep_previous_cluster,
            "`-e etcd_allow_data_loss=true`": again,
        },
    ),
    "data-would-be-lost/replaced": Case(
        failed_restore.after_replaced_restore,
        {
            "run `quorum.etcd.site` with `-e etcd_replace_members=etcd1`": keep_previous_cluster,
            "`-e etcd_allow_data_loss=true`": again,
        },
    ),
    "data-would-be-lost/v2": Case(
        lambda: Scene(version="3.5.35").down(1, 2, 3).change(2, "data", v2_keys=True),
        {"`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": SURVIVOR},
    ),
    "data-would-be-lost/v2-unknown": Case(
        lambda: (
            Scene(version="3.5.35")
            .down(1, 2, 3)
            .change(2, "data", v2_index=None)
            .change(2, "files", environment={"ETCD_ENABLE_V2": "true"})
        ),
        {"`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": SURVIVOR},
    ),
    "data-would-be-lost/damaged": Case(
        lambda: damaged(Scene(), RECOVERABLE, 1, 2, 3),
        {"`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": dataclasses.replace(SURVIVOR, loss="the WAL is missing")},
    ),
    "data-would-be-lost/newer-backup": Case(
        lambda: damaged(Scene(), RECOVERABLE, 1, 2, 3),
        {"`-e etcd_restore=latest` `-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": dataclasses.replace(SURVIVOR, loss="no WAL", is_backup_newer=True)},
    ),
    "snapshot-missing/gone": Case(
        lambda: damaged(Scene(), GONE, 1, 2, 3),
        {"to the path of a snapshot": lambda _scene: {"source": SNAPSHOT, "allow_data_loss": True}},
        {"operation": RESTORE},
    ),
    "snapshot-missing/none": Case(
        lambda: Scene().down(1, 2, 3),
        {
            "set `etcd_restore` to the path of a snapshot": lambda _scene: {
                "source": SNAPSHOT,
                "allow_data_loss": True,
            },
            "to `survivors`": lambda _scene: {"source": SURVIVOR},
        },
        {"operation": RESTORE},
    ),
    "snapshot-missing/nothing-left": Case(
        lambda: Scene().wipe(1, 2, 3),
        {"set `etcd_restore` to the path of a snapshot": lambda _scene: {"source": SNAPSHOT}},
        {"operation": RESTORE},
    ),
    "snapshot-missing/only-backup": Case(
        lambda: Scene().wipe(1, 2, 3),
        {"run `quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": Source(other_backup="a snapshot")},
    ),
    "snapshot-missing/serving": Case(
        lambda: serving_without_wal(Scene(), 1, 2, 3), {BACK_UP_AND_RESTORE: back_up}, {"operation": RESTORE}
    ),
    "snapshot-missing/uncertain": Case(
        lambda: Scene().wipe(1, 2, 3),
        {
            "`-e etcd_restore=latest@ID`": lambda _scene: {"source": SNAPSHOT},
            "set `etcd_restore` to the path of a snapshot": lambda _scene: {"source": SNAPSHOT},
        },
        {"operation": RESTORE, "source": Source(text="etcd (a1)")},
    ),
    "copy-onto-original": Case(
        Scene,
        {
            "use an inventory with other hosts": as_source(restore=Restore(COPY)),
            "run `quorum.etcd.destroy`": destroy_then_restore,
            "add its ID to `etcd_restore`": as_source(cluster=Trace(Identity(("abcdef",)))),
            "leave out `etcd_restore_as`": as_source(restore=Restore("", OWN_CLUSTER)),
        },
        {"operation": RESTORE, "source": COPY_OF_OWN, "allow_data_loss": True},
    ),
    "cluster-serves-elsewhere": Case(
        lambda: Scene().down(1, 2, 3).change(1, fence=ObservedFence(serving_peers=("ams1",))),
        {
            "run `quorum.etcd.destroy`": destroy_then_restore,
            "`-e etcd_restore_as=replacement`": as_source(restore=Restore(REPLACEMENT, OWN_CLUSTER)),
        },
        {"operation": RESTORE, "source": SNAPSHOT, "allow_data_loss": True},
    ),
    "snapshot-too-new": Case(
        lambda: Scene().down(1, 2, 3),
        {"set `etcd_version` to a release of `3.7`": desired(0, version="3.7.3")},
        {
            "operation": RESTORE,
            "source": dataclasses.replace(SNAPSHOT, version="3.7.3"),
            "allow_data_loss": True,
        },
    ),
    "quorum-present/other-hosts": Case(
        with_needless_replacement,
        {
            "put them back, and run `quorum.etcd.site`": put_back_returned_host,
            "name them in `etcd_remove_members`": lambda _scene: {"operation": CONVERGE, "remove": ("etcd3",)},
        },
        {"operation": RESTORE, "source": SURVIVOR},
    ),
    "quorum-present/restored": Case(
        lambda: Scene().change(1, "data", restored=2000),
        {
            "run `quorum.etcd.site`, and restart `Kubernetes`": again,
            "set `etcd_restore` to `latest`": lambda _scene: {"source": SNAPSHOT, "allow_data_loss": True},
        },
        {"operation": RESTORE, "source": SURVIVOR},
    ),
    "quorum-present/same-hosts": Case(
        Scene,
        {
            "run `quorum.etcd.site`": again,
            "set `etcd_restore` to `latest`": lambda _scene: {"source": SNAPSHOT, "allow_data_loss": True},
        },
        {"operation": RESTORE, "source": SURVIVOR},
    ),
    "no-healthy-member/backup": Case(
        lambda: Scene().down(1, 2, 3),
        {
            "run `quorum.etcd.site` to start the members": site_then(BACKUP),
            "`quorum.etcd.restore` with `-e etcd_restore=survivors`": again,
        },
        {"operation": BACKUP},
    ),
    "backup-directory-unresponsive": Case(
        lambda: shows(0, backup=ObservedBackup(problem="It did not answer."))(Scene()),
        {"repair the file server or the disk": shows(1, backup=None), "set `etcd_backup_dir`": shows(0, backup=None)},
        {"operation": BACKUP},
    ),
    "no-healthy-member/usage": Case(
        lambda: Scene().down(1, 2, 3),
        {"run `quorum.etcd.site` to start the members": site_then(USAGE)},
        {"operation": USAGE},
    ),
    "no-healthy-member/keys": Case(
        lambda: Scene().down(1, 2, 3),
        {
            "run `quorum.etcd.site` to start the members": site_then(RESTORE),
            "leave out `etcd_restore_keys`": lambda _scene: {"keys": (), "allow_data_loss": True},
        },
        {"operation": RESTORE, "keys": ("/app",), "source": SNAPSHOT},
    ),
    "no-healthy-member/defragment": Case(
        lambda: Scene().down(1, 2, 3),
        {"run `quorum.etcd.site` to start the members": site_then(DEFRAGMENT)},
        {"operation": DEFRAGMENT},
    ),
    "no-healthy-member/reboot": Case(
        lambda: rebooting(down={"etcd2", "etcd3"}),
        {
            "run `quorum.etcd.site` to start the members": sets(down=set()),
            "add `-e etcd_allow_downtime=true`": again,
        },
    ),
    "destroy-unconfirmed": Case(Scene, {"`-e etcd_destroy=etcd`": again}, {"operation": DESTROY}),
    # --- variables
    "installed-version-differs": Case(
        lambda: at_version(Scene().set_desired(0, managed_release=False), 2, "3.6.14").change(
            2, releases=(ObservedRelease("/opt/etcd/3.6.16", "3.6.14"),)
        ),
        {
            "set `etcd_version` to `3.6.14`": desired(2, version="3.6.14", release="/opt/etcd/3.6.16"),
            "install `3.6.16`": shows(2, releases=(ObservedRelease("/opt/etcd/3.6.16", "3.6.16"),)),
        },
    ),
    "quota-exceeded": Case(
        lambda: grown(4 * GIB),
        {"set `quota-backend-bytes` in `etcd_settings` to": desired(0, settings={QUOTA: str(5 * GIB)})},
    ),
    "drop-in-overrides-unit": Case(
        lambda: (
            Scene()
            .set_desired(1, settings=CHANGED)
            .change(1, "service", drop_ins={"/etc/systemd/system/etcd.service.d/x.conf": ("ExecStart",)})
        ),
        {"remove these lines from the drop-in": shows(1, "service", drop_ins={})},
    ),
    "engine-unsupported/docker": Case(
        lambda: (
            Scene(formed=False)
            .set_desired(2, deployment="docker")
            .change(2, "internal", missing_engine_part="docker.service")
        ),
        {
            "install `docker.io`": shows(2, "internal", missing_engine_part=""),
            "set `etcd_deployment` to `podman`": lambda scene: scene.set_desired(2, deployment="podman").change(
                2, "internal", missing_engine_part=""
            ),
        },
    ),
    "engine-unsupported/podman": Case(
        lambda: (
            Scene(formed=False)
            .set_desired(2, deployment="podman")
            .change(2, "internal", missing_engine_part="/usr/bin/podman")
        ),
        {"create `/usr/bin/podman`": shows(2, "internal", missing_engine_part="")},
    ),
    "program-not-allowed": Case(
        lambda: Scene(formed=False).change(2, policy=ObservedPolicy({"/opt/etcd": "var_t"})),
        {
            "`restorecon -Rv /opt/etcd`": shows(2, policy=ObservedPolicy({"/opt/etcd": "usr_t"})),
            "`etcd_skip_start_checks=program-not-allowed`": lambda _scene: {
                "skip_start_checks": ("program-not-allowed",)
            },
        },
    ),
    "log-beside-others": Case(
        lambda: (
            Scene()
            .set_desired(2, deployment="podman", settings={"ETCD_WAL_DIR": "/data/etcd-wal"})
            .change(2, policy=ObservedPolicy({}, ("postgresql",)))
        ),
        {
            "to `/data/etcd-wal.d/wal`": every(
                desired(2, deployment="podman", settings={"ETCD_WAL_DIR": "/data/etcd-wal.d/wal"}),
                shows(2, policy=ObservedPolicy({})),
            )
        },
    ),
    "service-renamed/unit": Case(renamed_service.with_previous_unit, {"set `etcd_service`": renamed_service.undo}),
    "service-renamed/process": Case(renamed_service.without_service, {"set `etcd_service`": renamed_service.undo}),
    "port-taken/etcd": Case(
        lambda: (
            Scene(formed=False)
            .set_desired(2, settings={"ETCD_LISTEN_CLIENT_URLS": "http://10.0.0.2:2379"})
            .change(2, "system", addresses=("10.0.0.2",))
            .change(2, listeners=(Listener("0.0.0.0", 2379, 8, "etcd", "etcd-vendor.service"),))
        ),
        {
            "stop and disable it": shows(2, listeners=()),
            "set `etcd_client_port`": desired(2, settings={"ETCD_LISTEN_CLIENT_URLS": "http://10.0.0.2:12379"}),
        },
    ),
    "port-taken/process": Case(
        lambda: (
            Scene(formed=False)
            .set_desired(2, settings={"ETCD_LISTEN_CLIENT_URLS": "http://10.0.0.2:2379"})
            .change(2, "system", addresses=("10.0.0.2",))
            .change(2, listeners=(Listener("0.0.0.0", 2379, 8, "nginx", "nginx.service"),))
        ),
        {
            "stop and disable the process that uses the port": shows(2, listeners=()),
            "set `etcd_client_port`": desired(2, settings={"ETCD_LISTEN_CLIENT_URLS": "http://10.0.0.2:12379"}),
        },
    ),
    "address-without-interface/setting": Case(
        lambda: (
            Scene(formed=False)
            .set_desired(2, settings={"ETCD_LISTEN_METRICS_URLS": "http://203.0.113.2:2381"})
            .change(2, "system", addresses=("10.0.0.2",))
        ),
        {
            "set `listen-metrics-urls` in `etcd_settings` to an address of the host": desired(
                2, settings={"ETCD_LISTEN_METRICS_URLS": "http://10.0.0.2:2381"}
            ),
            "to `0.0.0.0`": desired(2, settings={"ETCD_LISTEN_METRICS_URLS": "http://0.0.0.0:2381"}),
        },
    ),
    "address-without-interface/variable": Case(
        lambda: (
            Scene(formed=False)
            .set_desired(
                2, settings={f"ETCD_LISTEN_{name}_URLS": "http://10.0.0.9:2379" for name in ("CLIENT", "PEER")}
            )
            .change(2, "system", addresses=("10.0.0.2",))
        ),
        {
            "correct `etcd_address`": desired(2, settings={"ETCD_LISTEN_PEER_URLS": "http://10.0.0.2:2380"}),
            "set `etcd_listen_address` to an address of the host": desired(
                2, settings={"ETCD_LISTEN_PEER_URLS": "http://0.0.0.0:2380"}
            ),
        },
    ),
    "name-is-loopback": Case(
        lambda: (
            Scene()
            .set_desired(1, peer_urls=("http://debian:2380",))
            .change(1, "system", addresses=("10.0.0.1",))
            .change(2, "system", addresses=("10.0.0.2",), own_names=("debian",))
        ),
        {
            "correct `/etc/hosts` on `etcd2`": shows(2, "system", own_names=()),
            "set `etcd_address` of `etcd1`": desired(1),
        },
    ),
    "named-twice": Case(
        lambda: Scene(4),
        {"remove the name from one of the two variables": lambda _scene: {"replace": ()}},
        {"replace": ("etcd2",), "remove": ("etcd2",)},
    ),
    "unknown-member": Case(
        Scene, {"use one of `etcd1, etcd2, etcd3`": lambda _scene: {"replace": ("etcd2",)}}, {"replace": ("etdc2",)}
    ),
    "member-kept-and-removed/same-name": Case(
        lambda: relisted(Scene(4), 2, "abc"),
        {"name `etcd2` in `etcd_remove_members`": lambda _scene: {"remove": ("etcd2",)}},
        {"remove": ("abc",)},
    ),
    "member-kept-and-removed/renamed": Case(
        lambda: Scene(4).set_desired(2, name="second"),
        {
            "set `etcd_name` of `etcd2` back to `etcd2`": desired(2),
            "leave `etcd_remove_members` empty": lambda _scene: {"remove": ()},
        },
        {"remove": ("etcd2",)},
    ),
    "name-ambiguous/without-host": Case(
        lambda: Scene().members(*Scene().listed, dataclasses.replace(OLD, name="etcd2")),
        {"`-e etcd_remove_members=ee`": again},
        {"remove": ("etcd2",)},
    ),
    "name-ambiguous/on-hosts": Case(
        namesakes,
        {"run once without `etcd_remove_members`": site},
        {"remove": ("etcd2",)},
    ),
    # --- hosts
    "hosts-missing/destroy": Case(
        lambda: Scene().leave_out(2),
        {"run without `--limit`": sets(absent=[])},
        {"operation": DESTROY, "destroy": ("etcd",)},
    ),
    "hosts-missing/start": Case(
        lambda: Scene(formed=False).leave_out(2),
        {
            "make the host available": sets(absent=[]),
            "remove it from the inventory": lambda scene: scene.desired.pop(1) and scene.absent.clear(),
        },
    ),
    "hosts-missing/quorum": Case(
        lambda: Scene().down(1, 3).leave_out(1).leave_out(3),
        {"make the missing hosts available": sets(absent=[])},
    ),
    "hosts-missing/nearly-empty": Case(
        lambda: Scene().down(1, 2, 3).leave_out(1).change(3, "files", bootstrap={}).change(3, "data", last_index=2),
        {
            "make the hosts of all members available": sets(absent=[]),
            "run `quorum.etcd.restore` `-e etcd_restore=survivors`": again,
        },
    ),
    "hosts-missing/restore": Case(
        lambda: Scene().down(1, 2, 3).leave_out(2).leave_out(3),
        {"`-e etcd_allow_data_loss=true`": again},
        {"operation": RESTORE, "source": SURVIVOR},
    ),
    "registry-missing": Case(
        lambda: discovering(3).set_desired(2, bootstrap="discovery", discovery="v3", registry=False),
        {
            "set `etcd_discovery_endpoints`": desired(2, bootstrap="discovery", discovery="v3"),
            "`etcd_discovery_hosts`": desired(2, bootstrap="discovery", discovery="v3"),
        },
    ),
    "discovery-password-logged": Case(
        lambda: discovering(3),
        {
            "set `etcd_discovery_client_cert`, or `etcd_discovery_allow_logged_password`": lambda _scene: {
                "refuses_logged_password": ()
            },
        },
        options={"refuses_logged_password": ("etcd2",)},
    ),
    "members-not-observable/query": Case(
        lambda: denying(Scene()),
        {
            "install certificates that allow the run to connect": reset,
            "stop the servers (`quorum.etcd.stop -e etcd_stop=true`) and run again": lambda scene: (
                scene.down(1, 2, 3) and {}
            ),
        },
    ),
    "members-not-observable/common-name": Case(
        lambda: unlisting("CommonName of client sending a request against gateway will be ignored", denied=True),
        {"set `etcd_python_client`": reset},
    ),
    "members-not-observable/denied": Case(
        lambda: unlisting("user name is empty", denied=True), {"set `etcd_auth_user` and `etcd_auth_password`": reset}
    ),
    "members-not-observable/no-list": Case(unlisting, {"run again": reset}),
    "members-not-observable/certificates": Case(
        lambda: denying(unmanaged(Scene())),
        {"set `etcd_connect_ca_path` to a file on the hosts": lambda scene: unmanaged(scene.observe())},
    ),
    "members-not-observable/gateway": Case(
        lambda: unlisting("error reading server preface"), {"set `etcd_python_client`": reset}
    ),
    "clusters-mixed/same-id": Case(
        restored_on_each,
        {
            "run `quorum.etcd.site` with `-e etcd_replace_members=etcd2,etcd3`": again,
            "list all members that are not in that cluster": lambda _scene: {"replace": ("etcd1", "etcd2")},
            "`quorum.etcd.restore` with `-e etcd_restore=FILE` `-e etcd_allow_data_loss=true`": (
                lambda _scene: {"source": SNAPSHOT}
            ),
        },
    ),
    "clusters-mixed/same-names": Case(
        lambda: parted(restored=False).set_desired(1, name="etcd2"),
        {
            "run with one inventory at a time": lambda scene: {"again": not scene.desired.pop(0)},
            "set a different `etcd_cluster_name` for each cluster": lambda scene: {"again": not scene.desired.pop(0)},
        },
    ),
    "clusters-mixed/members": Case(
        lambda: parted(restored=False),
        {
            "`-e etcd_replace_members=etcd2,etcd3` keeps the cluster of `etcd1`": again,
            "`-e etcd_replace_members=etcd1` keeps the cluster of `etcd2`, `etcd3`": again,
            "set a different `etcd_cluster_name` for each cluster": lambda scene: scene.desired.pop(0) and {},
        },
    ),
    "cluster-of-others": Case(
        taken,
        {
            "add `-e etcd_replace_members=etcd4`": again,
            "and `-e etcd_remove_members=etcd1`": begun_anew,
        },
    ),
    "machine-shared": Case(
        lambda: rebooting(strangers={"9": "etcd-green.service"}),
        {"add that member to the inventory": sets(strangers={}), "add `-e etcd_allow_downtime=true`": again},
    ),
    "machine-runs-ansible": Case(
        lambda: rebooting(by_hand="etcd-away --reboot", selected="etcd1"),
        {"reboot it yourself, as root on that machine: `etcd-away --reboot`": sets(selected="etcd2")},
    ),
    "updates-running": Case(
        lambda: rebooting(away={"etcd2"}, down={"etcd2"}, installing={"etcd2"}),
        {"wait until the updates have finished": sets(installing=set())},
    ),
    # --- data
    "mount-missing": Case(
        lambda: Scene(formed=False).change(1, "data", missing_mounts=("/var/lib/etcd",)),
        {
            "mount the file system": shows(1, "data", missing_mounts=()),
            "remove it from `/etc/fstab`": shows(1, "data", missing_mounts=()),
        },
    ),
    "wal-dir-unusable/inside": Case(
        lambda: with_wal_dir(Scene(formed=False), "/var/lib/etcd/wal", "it is a mount point"),
        {
            "mount it at `/var/lib/etcd-wal`, and set `/var/lib/etcd-wal/etcd/wal`": (
                lambda scene: with_wal_dir(scene, "/var/lib/etcd-wal/etcd/wal", "")
            )
        },
    ),
    "wal-dir-unusable/outside": Case(
        lambda: with_wal_dir(Scene(formed=False), "/mnt/wal", "it is a mount point"),
        {"`/mnt/wal/etcd/wal`": lambda scene: with_wal_dir(scene, "/mnt/wal/etcd/wal", "")},
    ),
    "host-instead-of-member/last": Case(
        lambda: Scene(1).set_desired(1, name="first").relist(1, name="first"),
        {
            "from `etcd_remove_members`": lambda _scene: {"remove": ()},
            "`quorum.etcd.destroy`": lambda _scene: {"destroy": ("etcd",)},
        },
        {"remove": ("etcd1",)},
    ),
    "host-instead-of-member/removable": Case(
        lambda: Scene(4).set_desired(2, name="second").relist(2, name="second"),
        {
            "`-e etcd_remove_members=second`": lambda _scene: {"remove": ("second",)},
            "from `etcd_remove_members`": lambda _scene: {"remove": ()},
        },
        {"remove": ("etcd2",)},
    ),
    "data-dir-taken/etcd": Case(
        lambda: (
            Scene(formed=False)
            .change(1, "data", other_files=("/var/lib/etcd/ssl",))
            .change(1, listeners=(Listener("0.0.0.0", 4001, 8, "etcd", "etcd-vendor.service"),))
        ),
        {"set `etcd_data_dir`": shows(1, "data", other_files=())},
    ),
    "data-dir-taken/files": Case(
        lambda: Scene(formed=False).change(1, "data", other_files=("/var/lib/etcd/postgresql",)),
        {
            "set `etcd_data_dir`": shows(1, "data", other_files=()),
            "move the other files away": shows(1, "data", other_files=()),
        },
    ),
    "member-data-lost/member": Case(
        lambda: Scene().wipe(2),
        {
            "`-e etcd_replace_members=etcd2`": again,
            "make the data available and run again": lambda scene: restored(scene, 2),
        },
    ),
    "member-data-lost/majority": Case(
        lambda: serving_without_wal(Scene(), 1, 2),
        {
            "run `quorum.etcd.backup`, and replace them with `-e etcd_replace_members=etcd1,etcd2`": back_up,
            "restore the backup with `quorum.etcd.restore`": back_up_and_restore,
            "make the data available and run again": Scene.observe,
        },
    ),
    "member-data-lost/all": Case(
        lambda: serving_without_wal(Scene(), 1, 2, 3),
        {BACK_UP_AND_RESTORE: back_up, "make the data available and run again": Scene.observe},
    ),
    "quorum-lost/cluster": Case(
        lambda: Scene().down(1, 2, 3).wipe(1, 3),
        {
            "restore the missing disks and run again": lambda scene: restored(scene, 1),
            "run `quorum.etcd.restore` with `-e etcd_restore=survivors`": again,
            "with `-e etcd_restore=latest`": lambda _scene: {"operation": RESTORE, "allow_data_loss": True},
        },
    ),
    "quorum-lost/not-in-inventory": Case(
        without_old_machines,
        {
            "start the voters, and add their hosts to the inventory": return_old_machines_to_inventory,
            "start the voters, and remove them with `-e etcd_remove_members=etcd2,etcd3`": start_old_machines,
        },
    ),
    "quorum-lost/minority": Case(
        without_old_machines, {"run `quorum.etcd.restore` with `-e etcd_restore=survivors`": again}
    ),
    "quorum-lost/unstarted": Case(
        with_added_voter,
        {
            "add its host to the inventory and run again": lambda scene: scene.more(2) and {},
            "run `quorum.etcd.restore` with `-e etcd_restore=survivors`": again,
        },
    ),
    "quorum-lost/nothing-left": Case(
        lambda: Scene().wipe(1, 2, 3),
        {
            "restore the missing disks and run again": every(
                lambda scene: restored(scene, 1), lambda scene: restored(scene, 2)
            ),
            "run `quorum.etcd.restore` with `-e etcd_restore=latest`": again,
        },
    ),
    "quorum-lost/emptied": Case(
        lambda: Scene().wipe(1, 2, 3).change_all("data", missing_mounts=()),
        {"`-e etcd_start_empty=etcd`": lambda _scene: {"start_empty": ("etcd",)}},
    ),
    "quorum-lost/consent-void": Case(
        lambda: Scene().down(1).wipe(2, 3),
        {"run `quorum.etcd.destroy` `-e etcd_destroy=etcd`": again},
        {"start_empty": ("etcd",)},
    ),
    "quorum-lost/consent-lacks-hosts": Case(
        lambda: Scene().wipe(1, 2).change_all("data", missing_mounts=()).down(3).leave_out(3),
        {"delete its host from the inventory, and run again": lambda scene: scene.drop(3).absent.clear()},
        {"start_empty": ("etcd",)},
    ),
    "data-of-another-member/listed": Case(
        lambda: Scene().down(2).change(2, "data", member_id="abc", cluster_id="f"),
        {"`-e etcd_replace_members=etcd2`": again},
    ),
    "data-of-another-member/removed": Case(
        lambda: Scene(4).down(4).unlist(4),
        {"`-e etcd_remove_members=etcd4`": again, "`-e etcd_replace_members=etcd4`": again},
    ),
    "data-of-another-member/replaced": Case(
        lambda: Scene().down(2).change(2, "data", member_id="abc"),
        {"update the inventory, or mount that disk": reset, "`-e etcd_replace_members=etcd2`": again},
    ),
    "data-of-another-member/newer": Case(
        lambda: Scene().down(2).change(2, "data", member_id="abc", cluster_id="f", former_ids=(OWN_ID,), last_term=5),
        {"`-e etcd_replace_members=etcd2`": again, "start its other members": reset},
    ),
    "data-of-another-member/unlisted": Case(
        lambda: (
            Scene().more(4).change(4, "files", environment={}).change(4, "data", state="initialised", member_id="abc")
        ),
        {"`-e etcd_replace_members=etcd4`": again},
    ),
    "member-was-removed": Case(
        lambda: Scene().more(4).change(4, "files", environment={}), {"`-e etcd_replace_members=etcd4`": again}
    ),
    "data-copied/replaceable": Case(
        lambda: Scene().down(2).change(2, data=Scene().observed["etcd1"].data),
        {"`-e etcd_replace_members=etcd2`": again},
    ),
    "data-copied/answers": Case(
        kept_disks.clone_of_running_member,
        {"stop that server, and attach its disk to `etcd3`": lambda scene: kept_disks.show(scene, 3)},
    ),
    "data-copied/cluster-answers": Case(
        kept_disks.clone_beside_running_cluster,
        {"add the other machines to the inventory": kept_disks.add_running_members},
    ),
    "old-machines-may-run/unconfirmed": Case(
        lambda: kept_disks.without_consent(kept_disks.all_reimaged()), {"add `-e etcd_old_machines_gone=etcd`": again}
    ),
    "old-machines-may-run/hosts-missing": Case(
        lambda: kept_disks.all_reimaged().leave_out(3), {"run on all hosts": lambda scene: scene.absent.clear()}
    ),
    "data-outdated/majority": Case(
        kept_disks.two_outdated,
        {"attach the current disks": lambda scene: kept_disks.end_wals(scene, (50, 49), (50, 49), (49, 48))},
    ),
    "data-outdated/removed": Case(
        kept_disks.disk_of_removed_member, {"remove `etcd4` from the inventory": lambda scene: scene.drop(4)}
    ),
    "data-outdated/quorum": Case(
        kept_disks.disk_ahead_of_quorum,
        {"move the directory aside": replace_third_kept_disk},
    ),
    "data-outdated/fewer-voters": Case(
        kept_disks.disk_of_former_sole_voter,
        {
            "attach the member's own, current disk": lambda scene: scene.change(
                3, "data", voter_ids=tuple(scene.ids.values())
            ),
            "move the directory aside": replace_third_kept_disk,
        },
    ),
    "kept-data-differs/version": Case(
        lambda: kept_disks.all_reimaged().set_desired(0, version="3.7.3"),
        {"set `etcd_version` to `3.6`": lambda scene: scene.set_desired(0, version="3.6.16")},
    ),
    "kept-data-differs/tls": Case(
        lambda: kept_disks.with_scheme(kept_disks.all_reimaged(), "https"),
        {"set `etcd_tls` as before": lambda scene: kept_disks.with_scheme(scene, "http")},
    ),
    "data-copied/unknown": Case(
        copied,
        {
            "`-e etcd_replace_members=etcd2` if that is `etcd2`": again,
            "`-e etcd_replace_members=etcd1` if it is `etcd1`": again,
        },
    ),
    "member-data-damaged/member": Case(
        lambda: damaged(Scene(), RECOVERABLE, 2), {"run `quorum.etcd.site` `-e etcd_replace_members=etcd2`": again}
    ),
    "quorum-lost/damaged": Case(
        lambda: damaged(Scene(1), RECOVERABLE, 1), {"run `quorum.etcd.restore` `-e etcd_restore=survivors`": again}
    ),
    "quorum-lost/gone": Case(
        lambda: damaged(Scene(1), GONE, 1),
        {"run `quorum.etcd.restore` `-e etcd_restore=latest` `-e etcd_allow_data_loss=true`": again},
    ),
    "data-unreadable/quorum": Case(
        lambda: Scene().down(1, 2, 3).change(2, "data", problem="broken", member_id=""),
        {"add `--become`": reset, "run `quorum.etcd.restore` `-e etcd_restore=survivors`": again},
    ),
    "data-unreadable/member": Case(
        lambda: Scene().down(2).change(2, "data", problem="broken", member_id=""),
        {"add `--become`": reset, "`-e etcd_replace_members=etcd2`": again},
    ),
    "data-unreadable/majority": Case(
        lambda: Scene().change_all("data", problem="broken", member_id=""),
        {"add `--become`": reset, BACK_UP_AND_RESTORE: back_up},
    ),
    "data-dir-changed": Case(
        lambda: (
            Scene()
            .set_desired(2, data_dir="/srv/etcd")
            .change(2, "data", moves=(DataMove("/a", "/b", problem="full"),))
        ),
        {
            "fix that problem": shows(2, "data", moves=(DataMove("/a", "/b"),)),
            "set `etcd_data_dir` of `etcd2` to `/var/lib/etcd`": every(desired(2), shows(2, "data", moves=())),
        },
    ),
    "wal-dir-changed": Case(
        lambda: (
            Scene()
            .set_desired(2, settings={"ETCD_WAL_DIR": "/srv/wal"})
            .change(2, "data", moves=(DataMove("/a", "/b", problem="full"),))
        ),
        {
            "fix that problem": shows(2, "data", moves=(DataMove("/a", "/b"),)),
            "set `wal-dir` in the `etcd_settings` of `etcd2` back": every(desired(2), shows(2, "data", moves=())),
        },
    ),
    "cluster-lost/signs-of-data": Case(
        lambda: Scene(formed=False).change_all("data", missing_mounts=()).change(1, "data", missing_mounts=None),
        {
            "not attached or not mounted, correct that": shows(1, "data", missing_mounts=()),
            "`quorum.etcd.restore` `-e etcd_restore=survivors`": again,
            "run `quorum.etcd.destroy` `-e etcd_destroy=etcd`": lambda _scene: {"lost_cluster": ""},
        },
        {"lost_cluster": "cluster.json records it", "start_empty": ("etcd",)},
    ),
    "cluster-lost/recorded": Case(
        lambda: Scene(formed=False).change_all("data", missing_mounts=()),
        {
            "`quorum.etcd.restore` `-e etcd_restore=latest -e etcd_restore_as=replacement`": again,
            "`-e etcd_start_empty=etcd`": lambda _scene: {"start_empty": ("etcd",)},
        },
        {"lost_cluster": "cluster.json records it"},
    ),
    "first-start-differs": Case(
        joining_elsewhere,
        {
            "set the hosts, `etcd_address`, `etcd_peer_port` and `etcd_bootstrap_token` back": desired(2),
            "move their data directories aside": lambda scene: blank(scene, 1),
        },
    ),
    # --- adopting a cluster
    "unmanaged-member-down/unlisted": Case(
        lambda: Scene().more(4).change(4, "data", state="initialised", member_id="abc"),
        {
            "choose another `etcd_data_dir`": lambda scene: blank(scene, 4),
            "stop its server and move the directory aside": lambda scene: blank(scene, 4),
        },
    ),
    "unmanaged-member-down/restored": Case(
        with_restored_data_but_no_server, {"repeat the restore": failed_restore.restore_options}
    ),
    "adoption-differs": Case(
        lambda: unmanaged(Scene()).set_desired(2, name="other"), {"set `etcd_name` to `etcd2`": desired(2)}
    ),
    "config-dir-changed": Case(
        lambda: Scene().change(
            2,
            "files",
            environment=None,
            unit="# etcd: member etcd2. Written by quorum.etcd;\nEnvironmentFile=/etc/former/etcd.env\n",
        ),
        {"set `etcd_config_dir` to `/etc/former`": reset},
    ),
    "clients-would-be-cut-off/containers": Case(
        lambda: with_container_client("172.18.0.2"),
        {
            "change these containers to that address": lambda scene: with_container_client("172.17.0.1", scene),
            "stop them": shows(2, clients=ObservedClients()),
        },
    ),
    "path-untrusted/binary": Case(
        lambda: Scene().change(2, unsafe_paths=(UnsafePath("/opt/etcd/3.6.16/etcd", "belongs to app", "refuse"),)),
        {"run `chown -h root: /opt/etcd/3.6.16/etcd`": shows(2, unsafe_paths=())},
    ),
    "path-untrusted/configuration": Case(
        lambda: Scene().change(2, unsafe_paths=(UnsafePath("/etc/etcd", "belongs to app", "refuse"),)),
        {"run `chown -h root: /etc/etcd`": shows(2, unsafe_paths=())},
    ),
    "path-untrusted/directory": Case(
        lambda: Scene().change(2, unsafe_paths=(UnsafePath("/opt", "belongs to app", "refuse"),)),
        {"set `etcd_release_dir` outside `/opt`": shows(2, unsafe_paths=())},
    ),
    "path-untrusted/nested": Case(
        lambda: Scene().change(2, "internal", nested_directories=(NestedDirectory("backup_dir", "/data/b", "/data"),)),
        {"set `etcd_backup_dir` outside `/data`": shows(2, "internal", nested_directories=())},
    ),
    "config-dir-taken": Case(
        lambda: unmanaged(Scene()).change(2, "files", unmanaged=True),
        {"set `etcd_config_dir` to another directory": shows(2, "files", unmanaged=False)},
    ),
    "local-cluster-in-use": Case(
        lambda: packaged(Scene(formed=False), 1, unused=False),
        {
            "stop and disable it": lambda scene: blank(scene, 1),
            "set `etcd_address` to `localhost` and `etcd_data_dir` to `/var/lib/etcd/default`": alone,
        },
    ),
    "adoption-before-upgrade": Case(
        lambda: shows(0, "data", v2_index=9)(unmanaged(Scene()).set_desired(0, version="3.7.3")),
        {"set `etcd_version` to a release of `3.6`": desired(0, version="3.6.16")},
    ),
    # --- members that join, move or leave
    "quorum-would-be-lost": Case(
        lambda: Scene(4).down(4).change(4, "service", away=2e9),
        {
            "repair the other members first": shows(4, "service", away=0.0),
            "name fewer members": lambda _scene: {"remove": ("etcd1",)},
        },
        {"remove": ("etcd1", "etcd2")},
    ),
    "last-voter/replace": Case(
        lambda: serving_without_wal(Scene(), 1, 2, 3),
        {BACK_UP_AND_RESTORE: lambda scene: {**back_up_and_restore(scene), "replace": ()}},
        {"replace": ("etcd1", "etcd2", "etcd3")},
    ),
    "last-voter/leave": Case(
        lambda: Scene(1),
        {
            "add other members first": lambda scene: scene.more(2) and {},
            "use `quorum.etcd.destroy`": lambda _scene: {"destroy": ("etcd",)},
        },
        {"remove": ("etcd1",)},
    ),
    "members-down/on-hosts": Case(
        lambda: Scene().terminate(3).more(3).leave_out(3).more(4),
        {"add the voters to `etcd_remove_members`": lambda _scene: {"remove": ("etcd3",)}},
    ),
    "members-down/without-host": Case(
        with_stranger,
        {"start them": lambda scene: scene.members(*scene.listed[:-1]) and {}, "`-e etcd_remove_members=ff`": again},
    ),
    "members-down/unknown": Case(
        lambda: (
            Scene()
            .drop(3)
            .change(1, "local", silent_peers_unknown=True)
            .change(2, "local", silent_peers_unknown=True)
            .more(4)
        ),
        {
            "run again": lambda scene: scene.observe().drop(3) and {},
            "`-e etcd_remove_members=etcd3`": again,
        },
    ),
    "learner-in-the-way": Case(
        lambda: Scene().members(*Scene().listed, UNSTARTED).more(4), {"`-e etcd_remove_members=ff`": again}
    ),
    "learner-limit-unknown": Case(
        lambda: second_side(Scene()).leave_out(3), {"make its host available": lambda scene: scene.absent.clear()}
    ),
    "datacenter-not-ready/members": Case(
        lambda: changing_sides().down(5), {"run `quorum.etcd.site`": site_before_change}, {"operation": SWITCHOVER}
    ),
    "datacenter-not-ready/no-quorum": Case(
        lambda: changing_sides().down(1, 2),
        {
            "run `quorum.etcd.site`": site_before_change,
            "`quorum.etcd.failover` with `-e etcd_failover_to=`": lambda _scene: FAILOVER,
        },
        {"operation": SWITCHOVER},
    ),
    "datacenter-not-ready/version": Case(
        lambda: at_version(changing_sides(), 2, "3.6.3"),
        {"set `etcd_version` to `3.6.4` or newer": lambda scene: at_version(scene, 2, "3.6.16")},
        {"operation": SWITCHOVER},
    ),
    "lost-members-unfenced": Case(
        after_failover,
        {
            "bring the lost hosts back and run `quorum.etcd.site` without this change": lambda _scene: {"remove": ()},
            "`-e etcd_remove_members=etcd1,fra1`": again,
        },
        {"datacenter": "ams", "remove": ("etcd1",)},
    ),
    "datacenter-not-lost/quorum": Case(
        changing_sides,
        {
            "run `quorum.etcd.switchover`": lambda _scene: {"operation": SWITCHOVER, "switchover_to": "ams"},
            "stop the members of the other data center": lambda scene: scene.down(1, 2, 3) and {},
        },
        FAILOVER,
    ),
    "datacenter-not-lost/excluded": Case(
        lambda: changing_sides().down(1, 2, 3).leave_out(3, "was excluded from this run"),
        {"run without `--limit`": lambda scene: scene.absent.clear()},
        FAILOVER,
    ),
    "peer-url-taken/move": Case(
        lambda: moving(Scene()),
        {"move one of the two members to an unused address first": desired(1, peer_urls=(ELSEWHERE,))},
    ),
    "peer-url-taken/join": Case(
        taking_over,
        {
            "run without the new host first": lambda scene: {"again": bool(scene.desired.pop())},
            "remove it with `etcd_remove_members`": lambda _scene: {"remove": ("old",)},
            "give the new host a different address": desired(4, peer_urls=("http://10.9.9.4:2380",)),
        },
    ),
    "join-version-differs/cluster": Case(
        lambda: newer(4, "3.5.35"),
        {"set its `etcd_version` to a release of `3.6`": lambda scene: newer(4, "3.6.16", scene)},
    ),
    "join-version-differs/log": Case(
        lambda: newer(4, "3.7.3"),
        {"set its `etcd_version` to a release of `3.6`": lambda scene: newer(4, "3.6.16", scene)},
    ),
    "peers-would-lose-tls/moving": Case(
        lambda: with_tls(Scene(), 1, 2, 3, settings=TRUST),
        {"set `peer-trusted-ca-file`, `peer-cert-file` and `peer-key-file` first": desired(0, settings=TRUST)},
    ),
    "peers-would-lose-tls/losing": Case(
        trusting,
        {"set `peer-trusted-ca-file` as it was": desired(0, settings=TRUST)},
    ),
    "authority-replaced/restart": Case(
        lambda: Scene().change(1, untrusted={"etcd2": "no", "etcd3": "no"}),
        {
            "restore the previous certificates": shows(1, untrusted={}),
            "set `etcd_verify_ports: false`": desired(1, verify_ports=False),
        },
    ),
    "authority-replaced/loaded": Case(
        lambda: denying(Scene()).change(2, "process", outdated=("/etc/pki/ca.pem",)),
        {"restore the previous certificates": reset},
    ),
    "peer-unreachable/move": Case(
        lambda: Scene().set_desired(1, peer_urls=("http://new:2380",)).cut(1, 2).leave_out(2),
        {
            "open the port": shows(1, links=()),
            "include all hosts in the run": lambda scene: scene.absent.clear(),
            "set `etcd_verify_ports: false`, so that no link is observed": shows(1, links=()),
        },
    ),
    "peer-unreachable/restart": Case(
        lambda: Scene().set_desired(0, settings=CHANGED).cut(1, 2),
        {
            "open the port": shows(1, links=()),
            "set `etcd_verify_ports: false`, so that no link is observed": shows(1, links=()),
        },
    ),
    "member-cannot-be-spared/others-down": Case(
        lambda: Scene().set_desired(1, settings=CHANGED).down(3).change(3, "service", away=2e9),
        {
            "repair the other members first": shows(3, "service", away=0.0),
            "add `-e etcd_allow_downtime=true`": again,
        },
    ),
    "member-cannot-be-spared/too-few": Case(
        lambda: Scene(2).set_desired(0, settings=CHANGED), {"add `-e etcd_allow_downtime=true`": again}
    ),
    "member-cannot-be-spared/absent-host": Case(
        lambda: Scene(2).more(3).set_desired(0, settings=CHANGED).leave_out(3),
        {"reach these hosts": lambda scene: scene.absent.clear(), "add `-e etcd_allow_downtime=true`": again},
    ),
    "member-cannot-be-spared/second-voter": Case(
        lambda: Scene(1, version="3.5.19").more(2),
        {
            "upgrade to `3.5.20` first": lambda scene: scene.set_desired(0, version="3.5.20").desired.pop(),
            "add `-e etcd_allow_downtime=true`": again,
        },
    ),
    "member-cannot-be-spared/unchecked": Case(
        lambda: Scene(1).set_desired(0, settings=CHANGED),
        {
            "leave out `etcd_skip_start_checks`": lambda _scene: {"skip_start_checks": ()},
            "add `-e etcd_allow_downtime=true`": again,
        },
        options={"skip_start_checks": ("unit-cannot-start",)},
    ),
    "member-cannot-be-spared/reboot": Case(
        lambda: rebooting(down={"etcd3"}, need={}, selected="etcd1"),
        {
            "run `quorum.etcd.site` to repair the other members": sets(down=set()),
            "add `-e etcd_allow_downtime=true`": again,
        },
    ),
    # --- versions
    "minor-version-skipped/up": Case(
        lambda: shows(0, "data", v2_index=0)(Scene(version="3.5.35").set_desired(0, version="3.7.3")),
        {"first set `etcd_version` to a release of `3.6`": desired(0, version="3.6.16")},
    ),
    "minor-version-skipped/down": Case(
        lambda: mixed("3.7.3", "3.7.3", "3.7.3", desired="3.5.35", cluster="3.7.0"),
        {
            "set `etcd_version` to a release of `3.7`": desired(0, version="3.7.3"),
            "first set `etcd_version` to a release of `3.6`": lambda scene: (
                scene.set_desired(0, version="3.6.16") and {"allow_downgrade": True}
            ),
        },
    ),
    "member-not-upgraded": Case(
        lambda: Steps(4, version="3.4.45").leave_out(4),
        {"bring it back": sets(absent=[]), "`-e etcd_remove_members=etcd4`": again},
    ),
    "version-change-needs-snapshot/no-quorum": Case(
        lambda: OneStep().down(1, 2, 3).set_desired(0, version="3.7.3"),
        {
            "`etcd_version`": desired(0, version="3.6.16"),
            "`etcd_skip_version_snapshot=true`": lambda _scene: {"skip_version_snapshot": True},
        },
    ),
    "version-change-needs-snapshot/unmanaged": Case(
        lambda: OneStep().change_all("files", environment=None).set_desired(0, version="3.7.3"),
        {
            "`etcd_version`": desired(0, version="3.6.16"),
            "`etcd_skip_version_snapshot=true`": lambda _scene: {"skip_version_snapshot": True},
        },
    ),
    "release-too-old": Case(
        lambda: Scene(version="3.5.18").set_desired(0, version="3.6.16"),
        {"first upgrade to `3.5.26` or a newer release of `3.5`": desired(0, version="3.5.35")},
    ),
    "downgrade-not-allowed": Case(
        lambda: mixed("3.7.3", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.7.0"),
        {
            "add `-e etcd_allow_downgrade=true`": again,
            "set `etcd_version` to a release of `3.7`": desired(0, version="3.7.3"),
        },
    ),
    "downgrade-not-supported": Case(
        lambda: mixed("3.5.35", "3.5.35", "3.5.35", desired="3.4.23", cluster="3.5.0"),
        {
            "set `etcd_version` to a release of `3.5`": desired(0, version="3.5.35"),
            "set `etcd_version` to `3.4.32` or newer": desired(0, version="3.4.45"),
        },
        {"allow_downgrade": True},
    ),
    "downgrade-needs-quorum": Case(
        lambda: Scene().down(1, 2, 3).set_desired(0, version="3.5.35"),
        {"set `etcd_version` to a release of `3.6`": desired(0, version="3.6.16")},
    ),
    "downgrade-needs-member": Case(
        lambda: mixed("3.7.3", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.7.0").change(2, process=None, local=None),
        {"set its `etcd_version` to a release of `3.7` first": desired(2, version="3.7.3")},
        {"allow_downgrade": True},
    ),
    "snapshot-needs-quorum": Case(
        lambda: shows(0, "data", v2_index=9)(Scene().down(1, 2, 3).set_desired(0, version="3.7.3")),
        {"set `etcd_version` of `etcd1` to a release of `3.6`": desired(0, version="3.6.16")},
    ),
    "address-before-upgrade": Case(
        lambda: readdressed("3.7.3"),
        {"set `etcd_version` to a release of `3.6`": lambda scene: readdressed("3.6.16", scene)},
    ),
    "log-not-checked": Case(
        lambda: shows(0, "data", v2_index=None)(Scene(version="3.5.35").set_desired(0, version="3.6.16")),
        {"pass the desired version to the module `quorum.etcd.server_info`": shows(0, "data", v2_index=0)},
    ),
    "v2-data-left/keys": Case(
        lambda: shows(0, "data", v2_index=9, v2_keys=True)(Scene(version="3.5.35").set_desired(0, version="3.6.16")),
        {
            "stay on `3.5` for now": desired(0, version="3.5.35"),
            "set `v2-deprecation` to `write-only-skip-check`": desired(
                0, version="3.6.16", settings={"ETCD_V2_DEPRECATION": "write-only-skip-check"}
            ),
            "delete them": shows(0, "data", v2_keys=False),
        },
    ),
    "v2-data-left/writes": Case(
        lambda: shows(0, "data", v2_index=9, v2_writes=True)(Scene(version="3.5.35").set_desired(0, version="3.6.16")),
        {
            "stay on `3.5` for now": desired(0, version="3.5.35"),
            "so that the WAL has no v2 requests left": shows(0, "data", v2_writes=False),
        },
    ),
    "v2-api-enabled": Case(
        lambda: with_process(Scene(version="3.5.35"), 1, 2, 3, ETCD_ENABLE_V2="true").set_desired(0, version="3.6.16"),
        {
            "first set `etcd_version` to `3.5.35`, take `enable-v2` out of `etcd_settings`, and run": desired(
                0, version="3.5.35"
            )
        },
    ),
    "upgrade-with-authentication": Case(
        lambda: Scene(version="3.4.45").set_desired(0, version="3.5.35"),
        {
            "first run with the previous `etcd_version`": desired(0, version="3.4.45"),
            "`-e etcd_auth=false`": lambda _scene: {"users": False},
        },
        {"users": True},
    ),
}


def started(scene: Scene) -> None:
    """Start all members as unmanaged servers."""
    for host in scene.world.hosts:
        scene.world.start(host)
    unmanaged(scene.observe())


def all_down(keeper: Supervisor) -> Scene:
    """Return a cluster of stopped, unmanaged members that have this supervisor."""
    return t.cast("Scene", shows(0, "service", keeper=keeper)(unmanaged(Scene().down(1, 2, 3))))


def with_certificates() -> Scene:
    """Return an unmanaged cluster in which etcd2 uses peer TLS that the inventory does not configure."""
    scene = with_process(unmanaged(Scene()), 2, **{variable_for_flag(name): value for name, value in PEER_TLS.items()})
    return scene.relist(2, peer_urls=("https://10.0.0.2:2380",))


PEER_TLS = {
    "peer-cert-file": "/pki/peer.crt",
    "peer-key-file": "/pki/peer.key",
    "listen-peer-urls": "https://10.0.0.2:2380",
}


def owned_by(owner: str) -> Scene:
    """Return an unmanaged cluster in which the data of etcd2 belongs to ``owner``."""
    path = ObservedPath("/var/lib/etcd", owner, "", "0700")
    return unmanaged(Scene()).set_desired(2, user="etcd").change(2, directories=(path,))


# Complete remedies, written in the code, for an unmanaged member that is down or differs from the inventory.
DIFFERENCES: dict[str, Case] = {
    "a stopped member of another version": Case(
        lambda: bare(Scene().down(1), 1).set_desired(1, version="3.7.3"),
        {"Set its `etcd_version` to a release of `3.6` for now, and run.": desired(1, version="3.6.16")},
    ),
    "a container": Case(
        lambda: unmanaged(Scene()).set_desired(2, deployment="docker"),
        {"Set `etcd_deployment` to `systemd`.": desired(2)},
    ),
    "a container that cannot be taken over": Case(
        lambda: with_keeper(problem="the kubelet is down", remedy="Start it."), {"Start it.": with_keeper}
    ),
    "a learner": Case(
        lambda: relisted(unmanaged(Scene()), 2, "abc").relist(2, is_learner=True),
        {"Promote it first: `etcdctl member promote abc`.": lambda scene: scene.relist(2, is_learner=False)},
    ),
    "another address": Case(
        lambda: unmanaged(Scene()).set_desired(2, client_urls=("http://10.9.9.9:2379",)),
        {"Set `etcd_address` and `etcd_client_port` to match the member list.": desired(2)},
    ),
    "a client URL with another host than the peer URL": Case(
        lambda: unmanaged(Scene()).relist(2, client_urls=("http://kv.example.com:2379",)),
        {
            "Set `advertise-client-urls` in its `etcd_settings` to `http://kv.example.com:2379`.": (
                desired(2, client_urls=("http://kv.example.com:2379",))
            )
        },
    ),
    "members with one name": Case(
        lambda: unmanaged(Scene()).relist(1, name="etcd").relist(2, name="etcd"),
        {"Give each member a unique name": lambda scene: scene.relist(1, name="etcd1").relist(2, name="etcd2")},
    ),
    "a second peer URL": Case(
        lambda: relisted(unmanaged(Scene()), 2, "abc").relist(2, peer_urls=(peer_url(2), ELSEWHERE)),
        {
            "Keep only one peer URL: `etcdctl member update abc --peer-urls=http://10.0.0.2:2380`.": (
                lambda scene: scene.relist(2, peer_urls=(peer_url(2),))
            )
        },
    ),
    "without TLS": Case(
        lambda: unmanaged(Scene()).set_desired(2, peer_urls=("https://10.0.0.2:2380",)),
        {"Take the settings for TLS out of `etcd_settings`, and run. TLS can be enabled afterwards.": desired(2)},
    ),
    "with TLS": Case(
        with_certificates,
        {
            "Set `peer-cert-file: /pki/peer.crt` and `listen-peer-urls: https://10.0.0.2:2380`": (
                lambda scene: scene.set_desired(2, peer_urls=desired_member(spec(2, settings=PEER_TLS)).peer_urls)
            )
        },
    ),
    "another owner": Case(lambda: owned_by("old"), {"Set `etcd_user` to `old`.": desired(2, user="old")}),
    "an owner without a name": Case(
        lambda: owned_by("997"),
        {
            "Create a user with this ID (`useradd --system --uid 997 etcd`), and set `etcd_user` to its name.": (
                shows(2, directories=owned_by("etcd").observed["etcd2"].directories)
            )
        },
    ),
    "all are down": Case(
        lambda: unmanaged(Scene().down(1, 2, 3)),
        {"Start it the way it was run before, and set `etcd_service` to the name of its unit.": started},
    ),
    "without quorum": Case(
        lambda: unmanaged(Scene().down(1, 3)),
        {"Repair it, or the quorum of its cluster, with the tools that have managed it so far.": started},
    ),
    "containers that are down": Case(
        lambda: all_down(Supervisor("docker", "kv")),
        {"Start it the way it was run before: `docker start kv`.": started},
    ),
    "containers of units that are down": Case(
        lambda: all_down(Supervisor("podman", "kv", unit="kv.service")),
        {"Start it the way it was run before: `systemctl start kv.service`.": started},
    ),
    "pods without their manifests": Case(
        lambda: all_down(Supervisor("kubelet", "/pods/etcd.yaml")),
        {"Start it the way it was run before: move its manifest back to `/pods/etcd.yaml`.": started},
    ),
}
# States that are not refused, but cause a warning or a note with advice.
NOTES: dict[str, Case] = {
    "a member without a host": Case(
        lambda: Scene().members(*Scene().listed, OLD), {"`-e etcd_remove_members=old`": again}
    ),
    "a dead member that others rely on": Case(
        lambda: Scene().leave_out(3).set_desired(1, settings=CHANGED),
        {"`-e etcd_allow_downtime=true`": again},
        {"remove": ("etcd3",)},
    ),
    "a member that has its data": Case(
        Scene,
        {"stop the server, and run mv `/var/lib/etcd/member`": lambda scene: scene.wipe(2)},
        {"replace": ("etcd2",)},
    ),
    "a corrupt member": Case(
        lambda: with_alarm("CORRUPT"),
        {
            "move the data aside, and run with `-e etcd_replace_members=NAME`": (
                lambda scene: {"replace": ("etcd2",), "again": bool(scene.wipe(2))}
            ),
        },
    ),
    "a WAL that a restore could not replace": Case(
        lambda: with_wal_dir(Scene(formed=False), "/var/lib/etcd/disk/wal", ""),
        {"`/var/lib/etcd-wal/etcd/wal`": lambda scene: with_wal_dir(scene, "/var/lib/etcd-wal/etcd/wal", "")},
    ),
    "a learner whose promotion would be forgotten": Case(
        lambda: mixed("3.5.10", "3.5.10", "3.5.10", desired="3.5.10", cluster="3.5.0").relist(2, is_learner=True),
        {"`-e etcd_replace_members=etcd2`": again},
    ),
}


def typed(words: str) -> Options:
    """Return the options that the planner gets if the user types the command and the options in these words."""
    words = words.replace("`", "")
    playbook = re.search(r"quorum\.etcd\.(site|restore|destroy)", words)
    operations = {"site": CONVERGE, "restore": RESTORE, "destroy": DESTROY}
    found: Options = {"operation": operations[playbook[1]]} if playbook else {}
    for name, value in re.findall(r"(etcd_\w+)(?:=| to )([\w.,]*\w)", words):
        if name in ("etcd_replace_members", "etcd_remove_members", "etcd_destroy"):
            found[name.split("_")[1]] = tuple(value.split(","))
        elif name == "etcd_old_machines_gone":
            found["old_machines_gone"] = tuple(value.split(","))
        elif name.startswith("etcd_allow_") and value == "true":
            found[name[len("etcd_") :]] = True
        elif name == "etcd_restore" and value in ("survivors", "latest"):
            found["source"] = SURVIVOR if value == "survivors" else SNAPSHOT
    return found


WAYS = [(name, words) for name, case in CASES.items() for words in case.ways]


@pytest.mark.parametrize(("name", "words"), WAYS, ids=[f"{name}: {words}" for name, words in WAYS])
def test_a_remedy_leads_to_a_plan(name: str, words: str) -> None:
    case = CASES[name]
    scene = case.state()
    refusals = [refusal for refusal in scene.refused(**case.options).refusals if name in cases_of(refusal)]
    assert refusals, "it is refused for another reason"
    assert_mentions(refusals[0].remedy, terms_of(words))
    options = {**case.options, **typed(words)}
    done = case.ways[words](scene)
    scene.plan(**{**options, **(done if isinstance(done, dict) else {})})


def test_missing_voters_are_to_be_started_before_a_restore_is_considered() -> None:
    remedy = without_old_machines().refused().remedy
    assert remedy.index("etcd_remove_members") < remedy.index("etcd_restore")


@pytest.mark.parametrize(
    ("settings", "names"),
    [
        ({"ETCD_PEER_AUTO_TLS": "true"}, {"peer-auto-tls", "listen-peer-urls"}),
        ({**TRUST, "ETCD_PEER_CERT_FILE": "/crt"}, {"peer-trusted-ca-file", "peer-cert-file"}),
    ],
)
def test_only_settings_that_the_peers_have_had_are_asked_for(settings: dict[str, str], names: set[str]) -> None:
    (refusal,) = (each for each in trusting(settings).refused().refusals if each.code == "peers-would-lose-tls")
    assert set(re.findall(r"[\w-]*peer-[\w-]+", f"{refusal.reason} {refusal.remedy}")) == names


def test_a_voter_on_an_absent_host_is_not_missing_from_the_inventory() -> None:
    scene = without_old_machines().more(2).leave_out(2)
    assert typed(scene.refused().refusals[0].remedy) == {"remove": ("etcd3",)}


def test_the_option_to_replace_a_member_keeps_the_names_already_given() -> None:
    """Otherwise each of two members without data is refused in turn, with the option for that member alone."""
    scene = Scene(5).down(4, 5).wipe(4, 5)
    options = typed(scene.refused(replace=("etcd4",)).remedy)
    assert options["replace"] == ("etcd4", "etcd5")
    assert scene.plan(**options).turns


@pytest.mark.parametrize("name", DIFFERENCES)
def test_the_remedy_for_an_obstacle_to_an_adoption_leads_to_a_plan(name: str) -> None:
    case = DIFFERENCES[name]
    for words, follow in case.ways.items():
        scene = case.state()
        remedy = scene.refused().remedy
        assert_mentions(remedy, terms_of(words))
        follow(scene)
        scene.plan()


def has_advice(made: Plan, way: str) -> bool:
    """Return whether a warning or a note of the plan has the commands, variables and values of a way."""
    return any(all(term in text for term in terms_of(way)) for text in (*made.warnings, *made.notes))


@pytest.mark.parametrize("name", NOTES)
def test_a_note_disappears_once_its_advice_is_followed(name: str) -> None:
    case = NOTES[name]
    for words, follow in case.ways.items():
        scene = case.state()
        made = scene.plan(**case.options)
        assert has_advice(made, words)
        done = follow(scene)
        after = scene.plan(**{**case.options, **typed(words), **(done if isinstance(done, dict) else {})})
        assert not has_advice(after, words)


def test_every_refusal_has_its_remedy_tried() -> None:
    source = "".join(path.read_text() for path in Path(planner.__file__).parent.rglob("*.py"))
    written = {
        f"{code}/{name}" if isinstance(case, dict) else code: case if isinstance(case, dict) else entry
        for code, entry in texts().items()
        for name, case in entry.items()
        if isinstance(case, dict) or name == "remedy"
    }
    used = {name for name, entry in written.items() if f'"{name}"' in source and entry["remedy"]}
    assert used == CASES.keys()
