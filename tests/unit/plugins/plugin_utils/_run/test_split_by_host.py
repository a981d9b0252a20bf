# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import itertools
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.schedule_changes import plan_schedules
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.planned_cluster import (
    Members,
    list_other_voters_client_urls,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    BACKUP,
    DEFRAGMENT,
    DESTROY,
    SWITCHOVER,
    USAGE,
    AbsentHost,
    Step,
    StepAction,
    Turn,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan, PlanOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.rounds import (
    choose_next_round,
    list_hosts_before_remaining_steps,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import etcdctl_environment
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import is_idle, list_host_plans, plan_tasks
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import (
    only_host_plan,
    plan_hosts,
    with_plan,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._turn.step_samples import OPTIONS
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec


@pytest.mark.parametrize("version", ["3.6", "latest"])
@pytest.mark.parametrize("operation", [BACKUP, DEFRAGMENT, DESTROY, USAGE])
def test_the_version_does_not_matter_to_operations_on_what_runs(
    operation: t.Literal["backup", "defragment", "destroy", "usage"], version: str
) -> None:
    world = World(1, random.Random(1))
    run(world, [make_desired(1)], PlanOptions("etcd"))
    member = spec(1, version=version)
    observed = {"etcd1": world.observe(world.hosts[0])}
    cluster = Cluster("etcd", (member,), observed, (), (), operation=operation)
    planned = only_host_plan(Plan("etcd", operation, ()), cluster)
    assert planned.kind == operation


def step_with(action: StepAction) -> Step:
    """Return any step of etcd1 with this action."""
    return Step("etcd1", action, "x", options=dict(OPTIONS).get(action))


@pytest.mark.parametrize(
    ("actions", "every", "installs"),
    [
        (["backup"], "", True),
        (["provide", "prepare"], "", True),
        (["restore-keys"], "", True),
        (["bootstrap"], "", True),
        (["prepare"], "", False),
        ([], "1h", True),
        ([], "", False),
    ],
)
def test_all_that_reads_or_writes_backups_installs_restic(
    actions: t.Sequence[StepAction], every: str, installs: bool
) -> None:
    """Before any turn, also on new machines: only those with a timer have it already."""
    world = World(1, random.Random(1))
    plan = Plan("etcd", "converge", tuple(Turn((step_with(action),), "x") for action in actions))
    for has_restic, variables in itertools.product((False, True), ({"RESTIC_REPOSITORY": "/srv/restic"}, {})):
        observed = {"etcd1": dataclasses.replace(world.observe(world.hosts[0]), has_restic=has_restic)}
        member = spec(1, backup_restic=variables, backup_every=every)
        (part,) = plan_hosts(Cluster("etcd", (member,), observed, (), ()), plan).values()
        assert ("install_restic" in part["tasks"]) == (installs and bool(variables) and not has_restic)


@pytest.mark.parametrize(("settings", "skips"), [({"auto-tls": True}, True), ({}, False)])
def test_etcdctl_does_not_verify_what_nobody_has_signed(settings: dict[str, object], skips: bool) -> None:
    desired = desired_member(spec(1, settings=settings))
    environment = etcdctl_environment(desired, {}, [])
    assert environment.get("ETCDCTL_INSECURE_SKIP_TLS_VERIFY") == ("true" if skips else None)


@pytest.mark.parametrize("stands_by", [False, True])
def test_only_members_that_serve_take_backups(stands_by: bool) -> None:
    """A learner would fail each time: it does not list the members."""
    world = World(1, random.Random(1))
    run(world, [make_desired(1)], PlanOptions("etcd"))
    member = spec(1, datacenter="ams", stands_by=stands_by, backup_every="1h")
    observed = {"etcd1": world.observe(world.hosts[0])}
    cluster = Cluster("etcd", (member,), observed, (), ())
    assert bool(list(plan_schedules(with_plan(cluster, Plan("etcd", "nothing", ()))))) != stands_by


def test_an_interrupted_switchover_is_finished() -> None:
    """The votes have changed, but the former voters do not stand by yet."""
    world = World(1, random.Random(1))
    member = spec(1, datacenter="ams")
    cluster = Cluster("etcd", (member,), {"etcd1": world.observe(world.hosts[0])}, (), (), operation=SWITCHOVER)
    nothing = Plan("etcd", "nothing", ())
    assert list_hosts_before_remaining_steps(nothing, cluster, unfinished=False) == ("etcd1",)
    planned = plan_tasks(with_plan(cluster, nothing, has_remaining_steps=True), SWITCHOVER)
    assert not any(map(is_idle, list_host_plans(planned, choose_next_round(planned))))
    assert not list_hosts_before_remaining_steps(nothing, cluster._replace(round=1), unfinished=False)


def test_etcdctl_reaches_a_member_that_stands_by() -> None:
    desired = desired_member(spec(1, datacenter="ams", stands_by=True, tls="none"))
    assert desired.client_urls != ("http://127.0.0.1:2379",)
    assert etcdctl_environment(desired, {}, [])["ETCDCTL_ENDPOINTS"] == "http://127.0.0.1:2379"


@pytest.mark.parametrize(
    ("desired_schemes", "listed_schemes", "expected"),
    [
        (["https"], ["http", "https"], ["https"]),
        (["https"], ["http"], ["http"]),
        (["http"], ["http", "https"], ["http", "https"]),
    ],
)
def test_a_host_with_only_tls_gets_the_http_url_of_a_member_only_as_a_last_resort(
    desired_schemes: list[str], listed_schemes: list[str], expected: list[str]
) -> None:
    def urls(schemes: list[str], number: int) -> tuple[str, ...]:
        return tuple(f"{scheme}://10.0.0.{number}:2379" for scheme in schemes)

    desired = dataclasses.replace(desired_member(spec(1)), client_urls=urls(desired_schemes, 1))
    members = Members({"etcd1": desired}, (Member("b2", "etcd2", (), urls(listed_schemes, 2)),))

    def list_peers(*absent: AbsentHost) -> tuple[str, ...]:
        cluster = Cluster("etcd", (spec(1),), {}, absent, ())
        return tuple(list_other_voters_client_urls(desired, Plan("etcd", "nothing", ()), cluster, members))

    assert list_peers(AbsentHost("etcd2", "etcd2", "is unreachable")) == urls(expected, 2)
    assert list_peers() == urls([scheme for scheme in expected if scheme in ("https", *desired_schemes)], 2)


@pytest.mark.parametrize(("schemes", "ca_path"), [(["https"], "/pki/ca.crt"), (["http", "https"], None)])
def test_a_member_that_loses_tls_changes_its_peer_urls_with_its_current_certificates(
    schemes: list[str], ca_path: str | None
) -> None:
    world = World(1, random.Random(1))
    run(world, [make_desired(1)], PlanOptions("etcd"))
    observed = world.observe(world.hosts[0])
    assert observed.process is not None
    environment = {
        "ETCD_ADVERTISE_CLIENT_URLS": ",".join(f"{scheme}://10.0.0.1:2379" for scheme in schemes),
        "ETCD_TRUSTED_CA_FILE": "/pki/ca.crt",
        "ETCD_CERT_FILE": "/pki/server.crt",
        "ETCD_KEY_FILE": "/pki/server.key",
    }
    observed = dataclasses.replace(observed, process=dataclasses.replace(observed.process, environment=environment))
    planned = only_host_plan(Plan("etcd", "nothing", ()), Cluster("etcd", (spec(1),), {"etcd1": observed}, (), ()))
    assert planned.member.get("ca_path") == ca_path
