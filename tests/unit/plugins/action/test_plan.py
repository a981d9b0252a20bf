# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import contextlib
import dataclasses
import datetime as dt
import functools
import json
import random
import re
import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.action import plan as action
from ansible_collections.quorum.etcd.plugins.action import reboots
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Change,
    Desired,
    ObservedBackup,
    ObservedFirewall,
    ObservedHost,
    ObservedZone,
    ValidationError,
    encode,
)
from ansible_collections.quorum.etcd.plugins.modules.member import argument_spec as member_spec
from ansible_collections.quorum.etcd.plugins.modules.server import server_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import known_hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups import restore_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import client_tls_options, desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster, refuse
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.gather_clusters import (
    gather_cluster,
    warn_of_skipped_clusters,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.planned_cluster import (
    Members,
    collect_members,
    list_other_voters_client_urls,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    AbsentHost,
    HostPlan,
    Operation,
    StepAction,
    TaskCall,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import encode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan, PlanOptions, Step, Turn, plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused, refusal_headline
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import RestoreOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import build_cluster_statuses
from ansible_collections.quorum.etcd.plugins.plugin_utils._run import plan_cluster, plan_run, read
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decide import decide
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import ClusterInput, Decision
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.notes import count_voting_hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.read import is_install_only, runs_on_all_hosts_at_once
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import etcdctl_environment, make_host_step
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import TASKS, is_idle, list_task_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    Factless,
    HostVars,
    act,
    described,
    gather,
    hostvars,
    in_checkout,
    observe,
    played,
    run_of,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import (
    plan_hosts,
    plan_turns,
    task_options,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.new_tls_cluster import plan_new_cluster
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

SERVED_WITH = {"trusted-ca-file": "/ca", "cert-file": "/c", "key-file": "/k"}


# --- which hosts are members --------------------------------------------------------------------------------------


@pytest.mark.parametrize("left_out", [{}, {"__etcd_observed": {"skipped": True}}])
def test_hosts_that_a_condition_excludes_are_only_members_if_etcd_lists_them(left_out: dict[str, t.Any]) -> None:
    for formed in (True, False):
        theirs = HostVars({**hostvars(observe(world(formed=formed))), "etcd3": left_out, "web1": left_out})
        everyone = [*HOSTS, "web1"]
        known = variables(theirs, active=everyone, everyone=everyone, batch=everyone)
        absent = gather("etcd1", everyone, known).absent
        assert [(host.host, "excluded" in host.why) for host in absent] == [("etcd3", True)] * formed


@pytest.mark.parametrize("every", ["", "1h"])
def test_a_plan_that_schedules_backups_warns_of_v2_keys(every: str) -> None:
    schedule = {"backup_every": every, "backup_keep": "7d", "backup_dir": "/var/backups/etcd"}
    specs = {host: {"version": "3.5.35", "settings": {"enable-v2": True}, **schedule} for host in HOSTS}
    run = run_of(HOSTS, {**variables(hostvars(observe(world()), **specs)), "groups": {}, "playbook_dir": "/"})
    text = plan_cluster.plan_cluster("etcd", run._replace(check_mode=True, open_directory=mock.MagicMock())).text
    assert ("v2 keys" in text) == bool(every)


def apply_check(check: t.Callable[..., t.Iterable[ValidationError]], cluster: Cluster, *arguments: t.Any) -> None:
    refuse(cluster, check(cluster, *arguments))


def test_an_unreachable_proxy_is_not_counted_as_a_voter() -> None:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True)))))
    specs = tuple(dataclasses.replace(spec, bootstrap="discovery", discovery_size=3) for spec in cluster.specs)
    proxy = AbsentHost("etcd4", "etcd4", "is unreachable")
    assert count_voting_hosts(cluster._replace(specs=specs, absent=(proxy,))) == 3


def test_a_member_that_is_removed_is_not_counted() -> None:
    """Two members are worth a note, and three that are about to be two."""
    specs = {host: {"remove": ["etcd3"]} for host in HOSTS}
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True)), **specs)))
    assert count_voting_hosts(cluster) == 2
    away = [
        AbsentHost("etcd4", "etcd4", "is unreachable", "ams"),
        AbsentHost("etcd5", "etcd5", "is unreachable", "fra"),
    ]
    sides = [dataclasses.replace(spec, datacenter="fra") for spec in cluster.specs]
    sides[2] = dataclasses.replace(sides[2], datacenter="ams", stands_by=True)
    assert count_voting_hosts(cluster._replace(specs=tuple(sides), absent=tuple(away))) == 3, "it has no vote"


def test_keys_in_clear_text_are_encrypted_with_a_note(tmp_path: Path) -> None:
    plan_new_cluster(tmp_path)
    vault = VaultLib([("default", VaultSecret(b"secret"))])
    first, second = (plan_new_cluster(tmp_path, vault).text for _run in range(2))
    assert mentions(first, str(tmp_path), "now encrypted")
    assert "encrypted" not in second
    assert not Directory(str(tmp_path), vault).has_plaintext_keys()


def test_a_host_that_failed_before_the_role_counts_as_absent() -> None:
    """A rescue keeps it in the play."""
    theirs = HostVars({**hostvars(observe(world())), "etcd3": {"ansible_failed_result": {"failed": True}}})
    assert [host.host for host in gather("etcd1", HOSTS, variables(theirs)).absent] == ["etcd3"]


def test_gather_returns_the_specs_and_observations_of_all_hosts() -> None:
    observed = observe(world())
    for host in HOSTS:
        cluster = gather(host, HOSTS, variables(hostvars(observed)))
        assert cluster.observed == observed
        assert [spec.host for spec in cluster.specs] == HOSTS
        assert (cluster.absent, cluster.others, cluster.errors) == ((), (), ())


@pytest.mark.parametrize(
    ("lists", "shown", "why"),
    [
        ({"active": ["etcd1", "etcd2"], "everyone": ["etcd1", "etcd2"]}, None, "excluded"),
        ({"batch": ["etcd1", "etcd2"]}, None, "batch"),
        ({"active": ["etcd1", "etcd2"]}, {"unreachable": True, "msg": "no route"}, "unreachable"),
    ],
)
def test_absent_hosts_have_a_reason(lists: dict[str, list[str]], shown: dict[str, t.Any] | None, why: str) -> None:
    theirs = hostvars(observe(world()))
    theirs["etcd3"] = {"etcd_name": "third"} if shown is None else {"__etcd_observed": shown, "etcd_name": "third"}
    cluster = gather("etcd1", HOSTS, variables(theirs, **lists))
    assert [(host.host, host.name, why in host.why) for host in cluster.absent] == [("etcd3", "third", True)]
    assert list(cluster.observed) == ["etcd1", "etcd2"]


def test_the_status_leaves_out_clusters_that_a_limit_excludes() -> None:
    theirs = hostvars(observe(world(formed=True)), etcd3={"cluster": "other"})
    assert [one.name for one in build_cluster_statuses(HOSTS, variables(theirs))] == ["etcd", "other"]
    limited = variables(theirs, active=["etcd3"], everyone=["etcd3"], batch=["etcd3"])
    assert [one.name for one in build_cluster_statuses(HOSTS, limited)] == ["other"]


def test_a_name_may_depend_on_facts_of_an_unobserved_host() -> None:
    theirs, lists = hostvars(observe(world())), {"active": HOSTS[:2], "everyone": HOSTS[:2]}
    theirs["etcd3"] = Factless(etcd_name=..., etcd_cluster_name="etcd")
    assert [one.name for one in gather("etcd1", HOSTS, variables(theirs, **lists)).absent] == ["etcd3"]
    theirs["etcd3"] = Factless(etcd_name="third", etcd_cluster_name=...)
    with pytest.raises(InvalidInput, match="the etcd_cluster_name of etcd3 is unknown") as caught:
        gather("etcd1", HOSTS, variables(theirs, **lists))
    assert "etcd_cluster_name" in caught.value.remedy


def test_observations_of_earlier_batches_do_not_count() -> None:
    cluster = gather("etcd2", HOSTS, variables(hostvars(observe(world())), batch=["etcd2"]))
    assert [one.host for one in cluster.absent] == ["etcd1", "etcd3"]
    assert list(cluster.observed) == ["etcd2"]


@pytest.mark.parametrize("shown", [{}, {"__etcd_observed": {"failed": True, "msg": "x"}}, {"__etcd_observed": None}])
def test_a_host_that_failed_stops_its_cluster(shown: dict[str, t.Any]) -> None:
    theirs = hostvars(observe(world()))
    theirs["etcd3"] = shown
    with pytest.raises(Refused) as caught:
        gather("etcd1", HOSTS, variables(theirs, active=["etcd1", "etcd2"]))
    assert "etcd3" in caught.value.message
    assert ("--limit" if shown.get("__etcd_observed") else "gather_facts: false") in caught.value.remedy


def test_a_host_that_failed_stops_no_other_cluster() -> None:
    theirs = hostvars(observe(world()), etcd1={"cluster": "a"}, etcd2={"cluster": "a"})
    theirs["etcd3"] = {"etcd_cluster_name": "b"}
    cluster = gather("etcd1", HOSTS, variables(theirs, active=["etcd1", "etcd2"]))
    assert (cluster.name, cluster.absent, list(cluster.observed)) == ("a", (), ["etcd1", "etcd2"])


@pytest.mark.parametrize("before", [{}, {"__etcd_observed": {"changed": False}}], ids=["nothing", "validated only"])
def test_a_run_without_the_observation_is_refused(before: dict[str, t.Any]) -> None:
    theirs = HostVars(dict.fromkeys(HOSTS, before))
    parts = act(HOSTS, variables(theirs))["hosts"]
    assert set(parts) == set(HOSTS)
    for part in parts.values():
        assert part["failed"]
        assert "--start-at-task" in part["msg"]


def test_clusters_are_separated_by_name() -> None:
    theirs = hostvars(observe(world()), etcd2={"cluster": "b"})
    cluster = gather("etcd2", HOSTS, variables(theirs))
    assert (cluster.name, list(cluster.observed)) == ("b", ["etcd2"])
    assert cluster.others == ("etcd1", "etcd3")


@pytest.mark.parametrize(
    ("restore", "source"), [("survivors@a1", "survivors@a1"), ("", "survivors"), ("latest", "survivors")]
)
def test_a_failover_takes_the_data_of_the_cluster_that_is_named(
    monkeypatch: pytest.MonkeyPatch, restore: str, source: str
) -> None:
    """It is refused where hosts have data of several clusters, and says to name one. Backups would be late."""
    taken = mock.Mock(side_effect=InvalidInput("known"))
    monkeypatch.setattr(restore_source, "find_source", taken)
    monkeypatch.setattr(read, "check_failover", lambda _specs: ())
    known = variables(hostvars(observe(world()), **{host: {"restore": restore} for host in HOSTS}))
    with pytest.raises(InvalidInput, match="known"):
        plan_cluster.plan_cluster("etcd", run_of(HOSTS, known, operation="failover"))
    assert taken.call_args.args[0] == source


@pytest.mark.parametrize(
    ("own", "everyone", "subject"),
    [
        ({"restore": "/srv/x.db"}, HOSTS, "etcd_restore"),
        ({"restore": "latest", "allow_data_loss": True}, HOSTS, "etcd_allow_data_loss"),
        ({"restore": "latest"}, HOSTS, ""),
        ({"restore": "/srv/x.db", "allow_data_loss": True}, ["etcd1", "etcd3"], ""),
    ],
    ids=["file", "data loss", "each its own", "limit"],
)
def test_a_snapshot_is_restored_to_one_cluster(own: dict[str, t.Any], everyone: list[str], subject: str) -> None:
    """Otherwise the other clusters of the inventory would lose their data, too."""
    theirs = hostvars(observe(world()), etcd1=own, etcd2={**own, "cluster": "b"}, etcd3=own)
    known = variables(theirs, active=everyone, everyone=everyone, batch=everyone)
    cluster, made = gather("etcd1", HOSTS, known), run_of(HOSTS, known)
    if not subject:
        apply_check(read._check_single_restore, cluster, made)
        return
    with pytest.raises(InvalidInput, match=f"{subject}: .* restore b, etcd"):
        apply_check(read._check_single_restore, cluster, made)

    def limit() -> None:
        selected = ["etcd1", "etcd3"]
        limited = variables(theirs, active=selected, everyone=selected, batch=selected)
        apply_check(read._check_single_restore, gather("etcd1", HOSTS, limited), run_of(HOSTS, limited))

    tried(
        lambda: apply_check(read._check_single_restore, cluster, made),
        limit,
        mentions=["--limit", "etcd1,etcd3"],
    )


def test_the_consent_to_complete_a_restore_applies_to_one_cluster() -> None:
    observed = observe(world(formed=True))
    for host, each in observed.items():
        data = dataclasses.replace(each.data, restored=1000, last_term=1)
        observed[host] = dataclasses.replace(each, data=data, process=None, local=None)
    own = {"allow_data_loss": True}
    known = variables(hostvars(observed, etcd1=own, etcd2={**own, "cluster": "b"}, etcd3=own))
    site = run_of(HOSTS, {**known, "groups": {}, "playbook_dir": "/"})._replace(open_directory=mock.MagicMock())
    with pytest.raises(InvalidInput, match="--limit etcd1,etcd3"):
        plan_cluster.plan_cluster("etcd", site)


def test_destroying_an_unknown_cluster_is_refused() -> None:
    def destroy(name: str) -> None:
        known = variables(hostvars(observe(world(formed=True)), **{host: {"destroy": [name]} for host in HOSTS}))
        apply_check(read._check_destroyed_names, gather("etcd1", HOSTS, known), run_of(HOSTS, known).hosts)

    tried(lambda: destroy("ectd"), lambda: destroy("etcd"))


@pytest.mark.parametrize(
    ("own", "named"),
    [({"destroy": ["b"]}, ["b"]), ({"destroy": ["etcd"]}, []), ({"replace": ["etcd2"]}, ["etcd2"]), ({}, [])],
    ids=str,
)
def test_a_named_cluster_or_member_without_a_host_in_the_run_is_reported(
    own: dict[str, t.Any], named: list[str]
) -> None:
    known = variables(hostvars(observe(world(formed=True)), **dict.fromkeys(HOSTS, own)))
    first, second, third = run_of(HOSTS, known).hosts
    excluded = type(second)(second.known._replace(cluster="b"), absent="is excluded by --limit")
    warnings = warn_of_skipped_clusters([first, excluded, third], destroys="destroy" in own)
    assert [warning.split()[0] for warning in warnings] == named


def test_a_timer_of_another_tool_is_reported_before_anything_changes() -> None:
    backup = ObservedBackup(foreign_units=("/etc/systemd/system/etcd-backup.timer",))
    observed = {host: dataclasses.replace(shown, backup=backup) for host, shown in observe(world()).items()}
    theirs = hostvars(observed, etcd1={"backup_every": "1h", "backup_keep": "7d", "backup_dir": "/srv"})
    cluster = gather("etcd1", HOSTS, variables(theirs))
    now = dt.datetime.now(dt.timezone.utc)
    with pytest.raises(InvalidInput, match=r"etcd1: etcd_backup_every: .*/etc/systemd/system/etcd-backup\.timer"):
        plan_turns(cluster, Directory(""), now)


def restoring(prefixes: t.Any) -> Cluster:
    """Return the cluster of a run that has ``etcd_restore_keys`` set to ``prefixes``."""
    specs = {host: {"restore_keys": prefixes} for host in HOSTS}
    return gather("etcd1", HOSTS, variables(hostvars(observe(world()), **specs)))


@pytest.mark.parametrize("prefixes", ["", ",", [], [""], ["/app/", ""]], ids=repr)
def test_an_empty_prefix_of_keys_to_restore_is_refused(prefixes: t.Any) -> None:
    """As with -e etcd_restore_keys=$PREFIX, where the shell has no such variable."""
    with pytest.raises(InvalidInput, match=r"etcd_restore_keys: is empty"):
        apply_check(read._check_key_prefixes, restoring(prefixes))
    tried(
        lambda: apply_check(read._check_key_prefixes, restoring(prefixes)),
        lambda: apply_check(read._check_key_prefixes, restoring("/app/")),
        lambda: apply_check(read._check_key_prefixes, restoring(None)),
        mentions=["/app/"],
    )


@pytest.mark.parametrize("field", ["remove", "replace"])
@pytest.mark.parametrize("other", ["etcd1", ""], ids=["both", "one"])
def test_a_name_in_two_clusters_means_the_member_of_one(field: str, other: str) -> None:
    """An extra variable applies to all clusters of the run, and each would lose its member of this name."""
    theirs = hostvars(observe(world()), etcd1={field: "etcd1"}, etcd2={"cluster": "b", "name": "etcd1", field: other})
    known = variables(theirs)
    cluster, everyone = gather("etcd1", HOSTS, known), run_of(HOSTS, known).hosts
    if not other:
        apply_check(read._check_member_names, cluster, everyone)
        return
    with pytest.raises(InvalidInput, match=f"etcd_{field}_members: etcd1 is a member of .* etcd and b.*--limit etcd1"):
        apply_check(read._check_member_names, cluster, everyone)

    def limit() -> None:
        selected = ["etcd1", "etcd3"]
        theirs["etcd2"] = {"etcd_cluster_name": "b", "etcd_name": "etcd1"}
        limited = variables(theirs, active=selected, everyone=selected, batch=selected)
        apply_check(read._check_member_names, gather("etcd1", HOSTS, limited), run_of(HOSTS, limited).hosts)

    tried(
        lambda: apply_check(read._check_member_names, cluster, everyone),
        limit,
        mentions=["--limit", "etcd1,etcd3"],
    )


def test_members_of_one_cluster_with_different_cluster_names_are_refused() -> None:
    """To destroy one of these "clusters" would take the quorum of the other."""
    theirs = hostvars(observe(world(formed=True)), etcd2={"cluster": "b"}, etcd3={"cluster": "b"})
    for host in HOSTS:
        (error,) = gather(host, HOSTS, variables(theirs)).errors
        assert str(error).startswith("etcd_cluster_name: etcd (etcd1) and b (etcd2, etcd3) are one cluster.")
    assert gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True))))).errors == ()


def test_clusters_of_one_may_have_the_same_ids() -> None:
    """Each was created at localhost, as by a distribution's package."""
    made = World(1, random.Random(3))
    run(made, [make_desired(1)], PlanOptions("etcd"))
    alone = observe(made)["etcd1"]
    machines = {
        host: dataclasses.replace(alone, system=dataclasses.replace(alone.system, addresses=(host,))) for host in HOSTS
    }
    theirs = hostvars(machines, **{host: {"cluster": host} for host in HOSTS})
    assert gather("etcd1", HOSTS, variables(theirs)).errors == ()


def test_members_of_other_plays_count_for_replacements() -> None:
    """``-e etcd_replace_members=etcd1`` reaches the play for the registry, too."""
    theirs = hostvars(observe(world()), etcd1={"replace": ["node7"]})
    theirs.update(other1={"etcd_name": "node7"}, other2={})
    made = run_of(HOSTS, variables(theirs), other_hosts=("other1", "other2"))
    assert read.list_other_member_names(gather("etcd1", HOSTS, variables(theirs)), made) == ("node7", "other2")
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world()))))
    assert read.list_other_member_names(cluster, made) == ()


def test_a_host_must_be_one_of_those_planned_for() -> None:
    parts = act(["etcd1", "etcd2"], variables(hostvars(observe(world()))))["hosts"]
    assert [host for host, part in parts.items() if "is not in etcd_hosts" in part.get("msg", "")] == ["etcd3"]


def test_an_unknown_host_is_reported() -> None:
    with pytest.raises(InvalidInput, match=r"etcd_hosts.*etcd8, etcd9"):
        gather("etcd1", [*HOSTS, "etcd8", "etcd9"], variables(hostvars(observe(world()))))


def test_variables_of_the_wrong_type_are_errors_of_their_cluster() -> None:
    theirs = hostvars(observe(world()), etcd2={"client_port": "x"}, etcd3={"cluster": "b", "peer_port": "x"})
    cluster = gather("etcd1", HOSTS, variables(theirs))
    assert [(error.subject, "'x'" in error.problem) for error in cluster.errors] == [("etcd2: etcd_client_port", True)]
    assert [spec.host for spec in cluster.specs] == ["etcd1"]


def test_machines_are_identified_by_all_addresses() -> None:
    """Machines made from one image may have the same name, and the same address towards their hypervisor."""
    observed = observe(world())["etcd1"]
    first = dataclasses.replace(observed.system, addresses=("10.0.2.15", "192.168.56.11"))
    other = dataclasses.replace(observed.system, addresses=("10.0.2.15", "192.168.56.12"))
    shuffled = dataclasses.replace(observed.system, addresses=("192.168.56.11", "10.0.2.15"))
    shown = [dataclasses.replace(observed, system=system) for system in (first, other, shuffled)]
    machines = [one.machine for one in known_hosts(HOSTS, variables(hostvars(dict(zip(HOSTS, shown)))))]
    assert machines[0] != machines[1]
    assert machines[0] == machines[2]


# --- the plan of each host ----------------------------------------------------------------------------------------


def members_of(cluster: Cluster) -> Members:
    return collect_members(cluster, map(desired_member, cluster.specs))


def host_part(desired: Desired, cluster_plan: Plan, cluster: Cluster, **options: t.Any) -> dict[str, t.Any]:
    """Return the plan of a host, encoded as the role receives it."""
    return plan_hosts(cluster, cluster_plan, **options)[desired.host]


def planned(
    observed: t.Mapping[str, ObservedHost], *, at_once: bool = True, **specs: dict[str, t.Any]
) -> tuple[Cluster, dict[str, dict[str, t.Any]]]:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observed, **specs)))
    desired = [desired_member(spec) for spec in cluster.specs]
    made = plan(desired, cluster.observed, cluster.absent, PlanOptions("etcd"))
    return cluster, plan_hosts(cluster, made, at_once=at_once)


@pytest.mark.parametrize("at_once", [True, False])
def test_a_bootstrap_takes_two_tasks_with_too_few_forks(at_once: bool) -> None:
    _cluster, parts = planned(observe(world()), at_once=at_once)
    steps = [step for mine in parts.values() for step in mine["steps"]]
    assert {(step["simultaneous"], step["two_phase"]) for step in steps} == {(True, not at_once)}


@pytest.mark.parametrize(
    ("forks", "throttle", "expected"),
    [
        ({"ansible_forks": 3}, 0, True),
        ({"ansible_forks": 2}, 0, False),
        ({"ansible_forks": 5}, 2, False),
        ({}, 0, False),
    ],
)
def test_tasks_run_on_all_hosts_at_once(forks: dict[str, int], throttle: int, expected: bool) -> None:
    assert runs_on_all_hosts_at_once({**variables({}, active=HOSTS[:1]), **forks}, throttle=throttle) is expected


def test_a_host_with_a_proxy_is_known() -> None:
    observed = observe(world())
    files = dataclasses.replace(observed["etcd2"].files, proxy=True)
    observed["etcd2"] = dataclasses.replace(observed["etcd2"], files=files)
    _cluster, parts = planned(observed)
    assert [mine["has_proxy"] for mine in parts.values()] == [False, True, False]


@pytest.mark.parametrize("proxies", [(), ("etcd1",)])
def test_a_proxy_keeps_the_certificates_that_the_run_installed(proxies: tuple[str, ...]) -> None:
    """A package's etcd is removed there first."""
    cluster, _parts = planned(observe(world()))
    step = Step("etcd1", "remove", "the package's etcd is unused", decommission=True, unused=True)
    made = Plan("etcd", "converge", (Turn((step,), ""),), proxies=proxies)
    mine = host_part(desired_member(cluster.specs[0]), made, cluster, at_once=True)
    assert mine["server"]["keep_certificates"] == bool(proxies)


def test_proxies_do_not_connect_to_members_that_are_removed() -> None:
    """Their machines may get other clusters."""
    leaving = {host: {"remove": ["etcd2"]} for host in HOSTS}
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True)), **leaving)))
    made = Plan("etcd", "nothing", (), proxies=("etcd3",))
    mine = host_part(desired_member(cluster.specs[2]), made, cluster, at_once=True)
    assert task_options(mine, "run_proxy")["endpoints"] == ["http://10.0.0.1:2379"]


def test_users_are_managed_through_one_host_that_stays() -> None:
    def hosts(**variables: t.Any) -> list[str]:
        specs: dict[str, t.Any] = dict.fromkeys(HOSTS, variables)
        parts = planned(observe(world()), **specs)[1]
        return [host for host, mine in parts.items() if "manage_users" in mine["tasks"]]

    assert hosts() == []
    assert hosts(auth_password="***") == []
    assert hosts(auth_new_password="***") == [], "another cluster of the run is meant"
    assert hosts(auth=False) == [], "a new cluster has no authentication"
    assert hosts(users={"app": {"password": "***"}}) == ["etcd1"]
    assert hosts(auth=True, remove=["etcd1"]) == ["etcd2"]


def test_options_of_modules_are_those_that_the_modules_have() -> None:
    _cluster, parts = planned(observe(world()), etcd1={"procfile_dir": "/srv", "user": "etcd", "group": "db"})
    for name, spec in (("server", server_spec()), ("member", member_spec())):
        assert set(parts["etcd1"][name]) <= set(spec["argument_spec"])
    assert parts["etcd1"]["server"]["group"] == "db"
    assert "group" not in parts["etcd2"]["server"], "an empty option is left to the module"


def test_a_bootstrap_starts_all_hosts_in_one_turn() -> None:
    _cluster, parts = planned(observe(world()))
    for number, host in enumerate(HOSTS, start=1):
        mine = parts[host]
        (step,) = mine["steps"]
        assert (mine["kind"], mine["length"], step["simultaneous"], step["first"]) == ("bootstrap", 1, True, "etcd1")
        assert (step["hosts"], step["enough"], step["two_phase"]) == (HOSTS, 2, False)
        assert step["needs"] == [other for other in HOSTS if other != host]
        assert step["action"] == "bootstrap"
        assert step["bootstrap"]["ETCD_INITIAL_CLUSTER_STATE"] == "new"
        assert mine["desired"]["environment"]["ETCD_INITIAL_CLUSTER_STATE"] == "existing"
        assert mine["peers"] == [f"http://10.0.0.{other}:2379" for other in (1, 2, 3) if other != number]
        json.dumps(mine)


def test_new_members_and_all_others_reach_each_other() -> None:
    urls = {host: f"http://10.0.0.{number}:2380" for number, host in enumerate(HOSTS, start=1)}
    cluster, parts = planned(observe(world()))
    for host in HOSTS:
        assert task_options(parts[host], "verify_ports").get("peers", {}) == {
            other: url for other, url in urls.items() if other != host
        }
    join = Plan("etcd", "converge", (Turn((Step("etcd3", "join", "is not a member yet"),), "one at a time"),))
    joined = {spec.host: host_part(desired_member(spec), join, cluster, at_once=True) for spec in cluster.specs}
    assert [list(task_options(joined[host], "verify_ports").get("peers", {})) for host in HOSTS] == [
        ["etcd3"],
        ["etcd3"],
        ["etcd1", "etcd2"],
    ]
    assert joined["etcd3"]["steps"][0]["needs"] == ["etcd1", "etcd2"], "it is not started if they cannot reach it"
    assert task_options(planned(observe(world(formed=True)))[1]["etcd1"], "verify_ports").get("peers", {}) == {}


def test_the_members_of_a_restore_test_only_urls_with_names() -> None:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world()), etcd3={"address": "etcd3.example.test"})))
    steps = tuple(Step(host, "restore", "x", options=RestoreOptions()) for host in HOSTS)
    restore = Plan("etcd", "restore", (Turn(steps, "together"),))
    part = host_part(desired_member(cluster.specs[0]), restore, cluster, at_once=True)
    assert (task_options(part, "verify_ports").get("peers", {}), task_options(part, "verify_ports")["resolves"]) == (
        {"etcd3": "http://etcd3.example.test:2380"},
        True,
    )
    assert task_options(part, "verify_ports")["listening"] == ["etcd3"]
    assert part["steps"][0]["needs"] == ["etcd2", "etcd3"]


def moving(observed: t.Mapping[str, ObservedHost], **specs: dict[str, t.Any]) -> dict[str, dict[str, t.Any]]:
    """Return the hosts' parts of a plan that gives etcd3 another peer port."""
    specs["etcd3"] = {**specs.get("etcd3", {}), "peer_port": 2390}
    cluster = gather("etcd1", HOSTS, variables(hostvars(observed, **specs)))
    step = Step("etcd3", "restart", "x", move=True, peer_check="roll_back")
    move = Plan("etcd", "converge", (Turn((step,), "one at a time"),))
    return {spec.host: host_part(desired_member(spec), move, cluster, at_once=True) for spec in cluster.specs}


def test_the_healthy_members_prove_a_new_peer_url_against_a_listener() -> None:
    made = world(formed=True)
    made.stop(made.hosts[1])
    observed = observe(made)
    parts = moving(observed)
    assert [task_options(parts[host], "verify_ports").get("peers", {}) for host in HOSTS] == [
        {"etcd3": "http://10.0.0.3:2390"},
        {},
        {},
    ]
    assert [task_options(parts[host], "prove_peer_urls").get("addresses", []) for host in HOSTS] == [
        [],
        [],
        ["10.0.0.3:2390"],
    ]
    process = observed["etcd1"].process
    assert process is not None
    expected = {"server_pid": process.pid, "resolves": True, "listening": ["etcd3"], "names_only": []}
    assert task_options(parts["etcd1"], "verify_ports").items() >= expected.items()
    assert parts["etcd3"]["steps"][0]["needs"] == ["etcd1", "etcd2"]
    assert (
        task_options(moving(observed, etcd3={"verify_ports": False})["etcd3"], "prove_peer_urls").get("addresses", [])
        == []
    )


def test_the_listener_only_takes_over_the_ports_of_a_server_that_is_replaced() -> None:
    observed = observe(world(formed=True))
    assert not task_options(moving(observed)["etcd3"], "prove_peer_urls")["take_over"]
    cluster, _parts = planned(observed)
    step = Step("etcd3", "join", "has lost its data", decommission=True, add="learner", peer_check="roll_back")
    replacement = Plan("etcd", "converge", (Turn((step,), "one at a time"),))
    parts = [host_part(desired_member(spec), replacement, cluster, at_once=True) for spec in cluster.specs]
    assert [task_options(part, "prove_peer_urls").get("take_over") for part in parts] == [None, None, True]


def test_a_new_client_url_is_proven_too() -> None:
    parts = moving(observe(world(formed=True)), etcd3={"client_port": 2479})
    urls = {"before": ["http://10.0.0.3:2379"], "after": ["http://10.0.0.3:2479"]}
    assert task_options(parts["etcd1"], "verify_ports")["client_urls"] == {"etcd3": urls}
    assert "10.0.0.3:2479" in task_options(parts["etcd3"], "prove_peer_urls").get("addresses", [])


def test_a_port_that_a_container_engine_will_publish_has_no_listener() -> None:
    bridged = {"deployment": "docker", "container_network": "bridge", "release": "example.com/etcd:v3.6.16"}
    parts = moving(observe(world(formed=True)), etcd3=bridged)
    assert (
        task_options(parts["etcd3"], "prove_peer_urls").get("addresses", []),
        task_options(parts["etcd1"], "verify_ports")["names_only"],
    ) == ([], ["etcd3"])


def test_ports_that_a_firewall_closes_are_in_the_host_plan() -> None:
    observed = observe(world())
    for host, closed in {"etcd1": (2380, 2379), "etcd2": ()}.items():
        observed[host] = dataclasses.replace(observed[host], firewall=ObservedFirewall("ufw", closed))
    found = [task_options(mine, "open_ports") for mine in planned(observed)[1].values()]
    assert found == [{"firewall": "ufw", "ports": [2379, 2380]}, {}, {}]


def test_ports_are_opened_in_the_zone_of_the_address() -> None:
    observed = observe(world())
    for host, zone in {
        "etcd1": ObservedZone("internal", ("10.0.0.1",), (2380,)),
        "etcd2": ObservedZone("internal", ("10.0.0.2",)),
        "etcd3": ObservedZone("internal", ("192.0.2.1",), (2380,)),
    }.items():
        observed[host] = dataclasses.replace(observed[host], firewall=ObservedFirewall("firewalld", (2379,), (zone,)))
    ports = [task_options(part, "open_ports") for part in planned(observed)[1].values()]
    assert ports == [
        {"firewall": "firewalld", "ports": [2380], "zone": "internal"},
        {},
        {"firewall": "firewalld", "ports": [2379]},
    ]


def test_a_release_is_installed_only_if_missing_and_needed() -> None:
    observed = observe(world())
    assert not task_options(planned(observed)[1]["etcd1"], "install")
    changed = {"version": "3.6.15", "release": "/opt/etcd/3.6.15"}
    assert task_options(planned(observed, etcd1=changed)[1]["etcd1"], "install")
    assert not task_options(planned(observed, etcd1=changed)[1]["etcd2"], "install")


def test_a_run_with_the_tag_install_takes_no_turn() -> None:
    tags = [{}, {"ansible_run_tags": ["all"]}, {"ansible_run_tags": ["install"]}]
    assert [is_install_only(one) for one in tags] == [False, False, True]
    mine = planned(observe(world()), etcd1={"version": "3.6.15", "release": "/opt/etcd/3.6.15"})[1]["etcd1"]
    assert ("install" in mine["tasks"], mine["length"]) == (True, 1)
    own = hostvars(observe(world()), etcd1={"version": "3.6.15", "release": "/opt/etcd/3.6.15"})
    left = act(HOSTS, {**variables(own), "ansible_run_tags": ["install"]})["hosts"]["etcd1"]
    assert (left["tasks"], left["length"], left["steps"]) == ({"install": mine["tasks"]["install"]}, 0, [])
    assert not left["next_round"]["reason"]


def idle_plan() -> HostPlan:
    return HostPlan(make_desired(1))


@pytest.mark.parametrize(
    ("tasks", "files"),
    [
        ([], []),
        (["schedule_backups"], ["schedule_backups"]),
        (["manage_users", "install"], ["install", "manage_users"]),
        (["mark_members", "manage_users", "update_markers"], ["manage_users"]),
        (["verify_ports"], ["verify_ports"]),
        (["verify_ports", "prove_peer_urls"], ["prove_peer_urls"]),
    ],
)
def test_only_tasks_that_a_host_needs_are_included(tasks: list[str], files: list[str]) -> None:
    plan_of_host = dataclasses.replace(idle_plan(), tasks=dict.fromkeys(tasks, TaskCall()))
    assert is_idle(plan_of_host) == (not tasks)
    included = list_task_files([encode_host_plan(idle_plan()), encode_host_plan(plan_of_host)])
    assert [each["tasks"] for each in included] == files


def test_turns_of_all_clusters_are_taken_in_the_same_order() -> None:
    """Ansible merges includes of different hosts where they are equal: one cluster must not take its turns in another
    order because of the other.
    """
    rolled = planned(observe(world(formed=True)))[1]
    created = planned(observe(world()))[1]
    turns = [
        (one["tasks"], one["turn"]) for one in list_task_files([*rolled.values(), *created.values()]) if "turn" in one
    ]
    assert turns == [("bootstrap", 0), ("turn", 1), ("turn", 2)]


@pytest.mark.parametrize("operation", ["backup", "defragment", "destroy", "usage", "restore-keys"])
def test_an_operation_leaves_firewalls_users_and_timers_alone(operation: str) -> None:
    assert {task.name for task in TASKS if operation in task.operations} <= {"install_restic"}


def test_a_broken_release_is_installed_again() -> None:
    observed = observe(world())
    broken = tuple(dataclasses.replace(one, version="") for one in observed["etcd2"].releases)
    observed["etcd2"] = dataclasses.replace(observed["etcd2"], releases=broken)
    parts = planned(observed)[1]
    assert ["install" in parts[host]["tasks"] for host in HOSTS] == [False, True, False]


@pytest.mark.parametrize(
    ("settings", "files"),
    [
        ({}, ()),
        (SERVED_WITH, ("/ca", "/c", "/k")),
        ({**SERVED_WITH, "client-cert-file": "/d", "client-key-file": "/l"}, ("/ca", "/d", "/l")),
    ],
)
def test_etcdctl_gets_the_servers_certificates(settings: dict[str, str], files: t.Sequence[str]) -> None:
    url = "https://10.0.0.1:2379" if settings else "http://10.0.0.1:2379"
    served = {"listen-client-urls": url, "advertise-client-urls": url, **settings}
    spec = gather("etcd1", HOSTS, variables(hostvars(observe(world()), etcd1={"settings": served}))).specs[0]
    known = client_tls_options(desired_member(spec))
    assert known == dict(zip(("ca_path", "client_cert", "client_key"), files))
    expected = dict(zip(("ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"), files))
    others = ["http://10.0.0.2:2379", "http://[2001:db8::3]:2379"]
    assert etcdctl_environment(desired_member(spec), known, others) == {
        **expected,
        "ETCDCTL_ENDPOINTS": url,
        "NO_PROXY": "10.0.0.1,10.0.0.2,2001:db8::3",
    }


def test_a_release_with_a_wrong_version_is_installed_again() -> None:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True)))))
    change = Change("version", "3.6.14", "3.6.16")
    made = Plan("etcd", "converge", (Turn((Step("etcd1", "restart", "x", (change,)),), "x"),))
    assert task_options(host_part(desired_member(cluster.specs[0]), made, cluster, at_once=True), "install")


def test_a_rolling_restart_gives_each_host_its_own_turn() -> None:
    _cluster, parts = planned(observe(world(formed=True)))
    acts = {host: [bool(step) for step in parts[host]["steps"]].index(True) for host in HOSTS}
    order = sorted(HOSTS, key=lambda host: acts[host])
    assert [acts[host] for host in order] == [0, 1, 2]
    for number, host in enumerate(order):
        assert [bool(step) for step in parts[host]["steps"]] == [turn == number for turn in range(3)]
        step = parts[host]["steps"][number]
        assert step["needs"] == [other for other in HOSTS if other != host], "no turn begins where one cannot install"
        assert (step["action"], step["simultaneous"], step["wait_for_quorum"]) == ("restart", False, True)


def test_a_host_may_act_in_several_turns_and_never_waits_for_itself() -> None:
    observed = observe(world(formed=True))
    cluster = gather("etcd1", HOSTS, variables(hostvars(observed)))
    steps = [Step("etcd1", "remove", "x", remove="a"), Step("etcd2", "join", "x"), Step("etcd1", "restart", "x")]
    made = Plan("etcd", "converge", tuple(Turn((step,), "x") for step in steps))
    mine = host_part(desired_member(cluster.specs[0]), made, cluster, at_once=True)
    assert [step.get("action") for step in mine["steps"]] == ["remove", None, "restart"]
    assert [step.get("needs") for step in mine["steps"]] == [["etcd2"], None, ["etcd2"]]
    assert mine["length"] == 3


def test_an_upgrade_in_steps_needs_everyone_from_its_first_turn() -> None:
    """A host that acts in later steps only may have failed to install what these need."""
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True)))))
    later = Plan("etcd", "converge")
    made = Plan("etcd", "converge", (Turn((Step("etcd1", "restart", "x"),), "x"),), later=(later,))
    mine = host_part(desired_member(cluster.specs[0]), made, cluster, at_once=True)
    assert [step["needs"] for step in mine["steps"]] == [["etcd2", "etcd3"]]


def test_a_cold_start_continues_without_failed_hosts() -> None:
    made = world(formed=True)
    for host in made.hosts:
        made.stop(host)
    _cluster, parts = planned(observe(made))
    for mine in parts.values():
        (step,) = mine["steps"]
        assert (step["action"], step["simultaneous"], step["needs"]) == ("start", True, [])


def test_the_cluster_is_planned_again_after_a_cold_start() -> None:
    made = world(formed=True)
    made.stop(made.host("etcd1"))
    started = planned(observe(made))[1]["etcd1"]
    assert (started["kind"], started["next_round"]["required_hosts"]) == ("converge", [])
    for host in made.hosts:
        made.stop(host)
    made.wipe(made.host("etcd3"))
    cluster, parts = planned(observe(made))
    assert [mine["next_round"]["required_hosts"] for mine in parts.values()] == [["etcd1", "etcd2"]] * len(HOSTS)
    desired = [desired_member(spec) for spec in cluster.specs]
    second = plan(desired, cluster.observed, (), PlanOptions("etcd"))
    assert (
        host_part(desired[0], second, cluster._replace(round=2), at_once=True)["next_round"]["required_hosts"] == []
    ), "not without end"
    for host in made.hosts[:2]:
        made.start(host)
    observed = observe(made)
    cluster = gather("etcd1", HOSTS, variables(hostvars(observed)))
    with pytest.raises(PlanRefused) as caught:
        plan([desired_member(spec) for spec in cluster.specs], observed, (), PlanOptions("etcd", again=True))
    assert caught.value.message == refusal_headline("etcd", again=True)
    assert [(refusal.code, refusal.subject) for refusal in caught.value.refusals] == [("member-data-lost", "etcd3")]
    theirs = hostvars(observed)
    theirs["etcd3"] = {"__etcd_observed": {"failed": True, "msg": "x"}, "etcd_name": "third"}
    with pytest.raises(Refused, match=f"{refusal_headline('etcd', again=True)}.*etcd3"):
        gather("etcd1", HOSTS, variables(theirs, active=["etcd1", "etcd2"]), rounds=1)


@pytest.mark.parametrize(
    ("bootstrap", "package", "installs"),
    [("dns", "dnspython", True), ("dns", "etcd", False), ("static", "dnspython", False)],
)
def test_dnspython_is_installed_for_a_dns_bootstrap_if_it_has_a_package(
    bootstrap: str, package: str, installs: bool
) -> None:
    spec = {"bootstrap": bootstrap, "dns_domain": "example.com", "packages": {package: [package]}}
    specs: dict[str, t.Any] = {host: {**spec, "address": f"{host}.example.com"} for host in HOSTS}
    _cluster, parts = planned(observe(world()), **specs)
    assert parts["etcd1"]["installs_dnspython"] is installs


def test_the_host_plan_lists_the_expected_srv_records() -> None:
    """Hosts to remove do not take part in a first start."""
    spec = {"bootstrap": "dns", "dns_domain": "example.com", "dns_hosts": ["etcd1"], "remove": ["etcd3"]}
    specs: dict[str, t.Any] = {
        host: {**spec, "address": f"{host.upper()}.example.com", "peer_port": 2390} for host in HOSTS
    }
    specs["etcd1"] |= {"reached_at": "192.0.2.1"}
    specs["etcd2"] |= {"reached_at": "192.0.2.2", "dns_addresses": ["2001:db8::2"]}
    observed = observe(world())
    assert planned(observed, **specs)[1]["etcd2"]["expected"][0]["addresses"] == [], "the address may belong to NAT"
    system = dataclasses.replace(observed["etcd1"].system, addresses=("192.0.2.1",))
    _cluster, parts = planned({**observed, "etcd1": dataclasses.replace(observed["etcd1"], system=system)}, **specs)
    assert parts["etcd2"]["expected"] == [
        {"name": "etcd1", "host": "etcd1.example.com", "port": 2390, "scheme": "http", "addresses": ["192.0.2.1"]},
        {"name": "etcd2", "host": "etcd2.example.com", "port": 2390, "scheme": "http", "addresses": ["2001:db8::2"]},
    ]


@pytest.mark.parametrize(("action", "simultaneous"), [("start", True), ("sync_files", False), ("remove", False)])
def test_only_starting_servers_are_simultaneous(action: StepAction, simultaneous: bool) -> None:
    turn = Turn((Step("etcd1", action, "x"), Step("etcd2", "start", "x")), "x")
    own = make_host_step("etcd1", Plan("etcd", "converge", (turn,)), 0, at_once=True)
    assert own is not None
    assert own.simultaneous is simultaneous


@pytest.mark.parametrize(
    ("action", "installs"), [("join", True), ("start", True), ("sync_files", False), ("remove", False)]
)
def test_a_member_to_remove_needs_no_release(action: StepAction, installs: bool) -> None:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world()), etcd1={"release": "/opt/etcd/other"})))
    made = Plan("etcd", "converge", (Turn((Step("etcd1", action, "x"),), "x"),))
    mine = host_part(desired_member(cluster.specs[0]), made, cluster, at_once=True)
    assert bool(task_options(mine, "install")) is installs


@pytest.mark.parametrize(
    ("connections", "scheme", "has_certificates"),
    [
        (Connections(), "http", False),
        (Connections(("http", "https"), "https", True, "c", "p"), "http", False),
        (Connections(("https",), "https", True, "c", "p"), "https", True),
    ],
)
def test_a_proxy_serves_clients_as_members_do(connections: Connections, scheme: str, has_certificates: bool) -> None:
    found = gather("etcd1", HOSTS, variables(hostvars(observe(world()))))
    cluster = found._replace(
        specs=tuple(dataclasses.replace(one, connections=connections, proxy_kind="grpc-proxy") for one in found.specs)
    )
    made = Plan("etcd", "nothing", proxies=("etcd3",))
    mine = host_part(desired_member(cluster.specs[2]), made, cluster, at_once=True)
    assert task_options(mine, "run_proxy")["endpoints"] == [f"{scheme}://10.0.0.{number}:2379" for number in (1, 2)]
    assert bool(task_options(mine, "run_proxy")["certificates"]) == has_certificates
    assert {one["scheme"] for one in mine["expected"]} == {connections.peers}


def test_hosts_without_a_step_have_no_turn() -> None:
    made = world()
    specs = [desired_member(spec) for spec in gather("etcd1", HOSTS, variables(hostvars(observe(made)))).specs]
    assert run(made, specs, PlanOptions("etcd")) == "bootstrap"
    _cluster, parts = planned(observe(made))
    for mine in parts.values():
        assert (mine["kind"], mine["length"], mine["steps"], "install" in mine["tasks"]) == ("nothing", 0, [], False)


def test_peers_include_members_that_are_absent() -> None:
    theirs = hostvars(observe(world(formed=True)))
    theirs["etcd3"] = {"__etcd_observed": {"unreachable": True}}
    cluster = gather("etcd1", HOSTS, variables(theirs, active=["etcd1", "etcd2"]))
    assert list_other_voters_client_urls(
        desired_member(cluster.specs[0]), Plan("etcd", "nothing"), cluster, members_of(cluster)
    ) == [
        "http://10.0.0.2:2379",
        "http://10.0.0.3:2379",
    ]


def test_peers_exclude_loopback_urls() -> None:
    cluster = gather("etcd2", HOSTS, variables(hostvars(observe(world(formed=True)))))
    local = cluster.observed["etcd1"].local
    assert local is not None
    assert local.members is not None
    members = tuple(dataclasses.replace(one, client_urls=("http://localhost:2379",)) for one in local.members)
    cluster.observed["etcd1"] = dataclasses.replace(
        cluster.observed["etcd1"], local=dataclasses.replace(local, members=members)
    )
    found = list_other_voters_client_urls(
        desired_member(cluster.specs[1]), Plan("etcd", "nothing"), cluster, members_of(cluster)
    )
    assert found == ["http://10.0.0.1:2379", "http://10.0.0.3:2379"]


def test_a_moving_member_is_queried_at_its_present_address() -> None:
    _cluster, parts = planned(observe(world(formed=True)), etcd1={"address": "10.9.9.9", "listen_address": "10.0.0.1"})
    assert {"http://10.9.9.9:2379", "http://10.0.0.1:2379"} <= set(parts["etcd1"]["member"]["endpoints"])


def test_modules_change_only_the_cluster_that_was_planned_for() -> None:
    observed = observe(world(formed=True))
    _cluster, parts = planned(observed)
    assert observed["etcd1"].data.cluster_id
    for mine in parts.values():
        assert {mine[module]["cluster_id"] for module in ("member", "server")} == {observed["etcd1"].data.cluster_id}


def test_host_plans_contain_no_secrets() -> None:
    observed = observe(world(formed=True))
    process = observed["etcd1"].process
    assert process is not None
    digest = {"ETCD_DISCOVERY_PASSWORD": "sha256:0123456789abcdef"}
    shown = dataclasses.replace(process, environment={**process.environment, **digest})
    observed["etcd1"] = dataclasses.replace(observed["etcd1"], process=shown)
    _cluster, parts = planned(observed)
    assert "ETCD_DISCOVERY_PASSWORD" not in json.dumps([mine["desired"] for mine in parts.values()])


# --- the task, for all clusters of a run --------------------------------------------------------------------------


def two_clusters(**of_b: t.Any) -> dict[str, t.Any]:
    """Return the variables of a run that creates cluster ``etcd`` on two hosts and cluster ``b`` on a third host."""
    return variables(hostvars(observe(world()), etcd3={"cluster": "b", **of_b}))


@pytest.mark.parametrize("mistake", ["variable", "unexpected"])
def test_an_error_in_one_cluster_does_not_stop_other_clusters(monkeypatch: pytest.MonkeyPatch, mistake: str) -> None:
    known = two_clusters(**({"version": "3.6"} if mistake == "variable" else {}))
    if mistake == "unexpected":

        def fail_for_second_cluster(given: ClusterInput) -> Decision:
            if given.cluster.name != "etcd":
                raise KeyError("nothing")
            return decide(given)

        monkeypatch.setattr(plan_cluster, "decide", fail_for_second_cluster)
    result = act(HOSTS, known)
    assert not result.get("failed")
    assert [result["hosts"][host].get("kind") for host in HOSTS] == ["bootstrap", "bootstrap", None]
    refusal = result["hosts"]["etcd3"]
    assert refusal["failed"]
    assert refusal["msg"].startswith(refusal_headline("b", again=False))
    assert ("test_plan.py" in refusal.get("exception", "")) == (mistake == "unexpected"), "to find the mistake"
    assert "cluster b" not in result["msg"]


def test_the_first_host_of_a_refused_cluster_has_the_reasons() -> None:
    parts = act(HOSTS, variables(hostvars(observe(world()), etcd2={"version": "3.6"})))["hosts"]
    assert "etcd2: etcd_version" in parts["etcd1"]["msg"]
    assert all("etcd1" in parts[host]["msg"] and "etcd_version" not in parts[host]["msg"] for host in HOSTS[1:])
    codes = {refusal["code"] for part in parts.values() for refusal in part["refusals"]}
    assert codes == {"variable-invalid"}, "each host has them as data"
    (refusal,) = parts["etcd1"]["refusals"]
    assert not any(refusal[key] in str(parts[host]) for key in ("reason", "remedy") for host in HOSTS[1:])


@pytest.mark.parametrize(
    ("operation", "failed_task", "is_planned"),
    [("backup", "__etcd_observed", True), ("backup", "of_the_user", False), ("converge", "__etcd_observed", False)],
)
def test_only_a_backup_continues_after_a_failed_observation(
    operation: Operation, failed_task: str, is_planned: bool
) -> None:
    theirs = hostvars(observe(world()))
    theirs["etcd3"] = {failed_task: {"failed": True, "msg": "No space left on device"}}
    made = run_of(HOSTS, variables(theirs, active=HOSTS[:2]))
    with contextlib.nullcontext() if is_planned else pytest.raises(Refused):
        (absent,) = gather_cluster("etcd", made.hosts, (), made.evaluate, operation=operation).absent
        assert (absent.host, "No space left" in absent.why) == ("etcd3", True)


def test_idle_hosts_have_no_host_plan() -> None:
    made = world()
    specs = [desired_member(one) for one in gather("etcd1", HOSTS, variables(hostvars(observe(made)))).specs]
    assert run(made, specs, PlanOptions("etcd")) == "bootstrap"
    result = act(HOSTS, variables(hostvars(observe(made))))
    assert result["hosts"] == {}
    assert result["client_urls"] == {f"etcd{number}": [f"http://10.0.0.{number}:2379"] for number in (1, 2, 3)}


def test_only_clusters_that_were_observed_again_are_planned_again() -> None:
    """The result replaces the former one on all hosts, also on those that the second round is not about."""
    known = two_clusters()
    known["__etcd_plans"] = act(HOSTS, known)
    observed = known["hostvars"]["etcd3"]["__etcd_observed"]
    observed["server"]["nonce"] = "later"
    second = act(HOSTS, known, again=True, operation="restore")
    assert {host: part["round"] for host, part in second["hosts"].items()} == {"etcd3": 1}
    assert second["client_urls"] == known["__etcd_plans"]["client_urls"]
    assert second["hosts"]["etcd3"]["kind"] == "bootstrap", "a restore continues as a convergence"
    known["__etcd_plans"] = second
    assert act(HOSTS, known, again=True)["hosts"] == {}
    observed["server"]["nonce"] = "latest"
    assert act(HOSTS, known, again=True)["hosts"]["etcd3"]["round"] == 2


def test_a_missing_library_comes_before_the_plans() -> None:
    known = two_clusters()
    known["hostvars"]["etcd2"]["__etcd_observed"]["client_missing"] = True
    first = act(HOSTS, known)
    assert (set(first["hosts"]), first["next"]) == (set(HOSTS), "install_client")
    assert [(change["code"], change["hosts"]) for change in first["changes"]] == [("package-install", ["etcd2"])]
    # In check mode, nothing is installed, and the hosts are not observed again.
    second = act(HOSTS, {**known, "__etcd_plans": first}, completed_preparations=["install_client"])
    assert (second["hosts"]["etcd2"]["kind"], second["number"]) == ("bootstrap", 1)


def test_an_installed_library_is_not_forgotten_while_the_users_are_read() -> None:
    known = variables(hostvars(observe(world())))
    known["hostvars"]["etcd2"]["__etcd_observed"]["client_missing"] = True
    known["__etcd_plans"] = act(HOSTS, known)
    with mock.patch.object(plan_run, "choose_users_fallback", return_value={"etcd2": {}}):
        known["__etcd_plans"] = act(HOSTS, known, completed_preparations=["install_client"])
    assert known["__etcd_plans"]["next"] == "read_users"
    assert known["__etcd_plans"]["completed_preparations"] == ["install_client"]
    with mock.patch.object(plan_run, "plan_cluster", wraps=plan_cluster.plan_cluster) as planning:
        act(HOSTS, known, completed_preparations=["install_client", "read_users"])
    assert planning.call_args.args[1].clusters_with_new_client == ("etcd",)


# --- in a real play -----------------------------------------------------------------------------------------------

PLAY = """
- hosts: etcd
  gather_facts: false
  strategy: {strategy}
  serial: {serial}
  tasks:
    - ansible.builtin.set_fact:
        __etcd_observed: "{{{{ shown[inventory_hostname] }}}}"
    - block:
        - quorum.etcd.plan:
            hosts: "{{{{ groups['etcd'] }}}}"
          register: __etcd_plans
          run_once: true
        - quorum.etcd.host_plan:
            plans: __etcd_plans
          register: made
      rescue:
        - ansible.builtin.set_fact:
            made: "{{{{ ansible_failed_result }}}}"
    - ansible.builtin.debug:
        msg: "RESULT {name} {{{{ inventory_hostname }}}} {{{{ made | to_json | b64encode }}}}"
"""


@pytest.mark.long
@in_checkout
def test_a_real_play_prints_plans_and_refusals_once_and_rejects_free_and_serial(tmp_path: Path) -> None:
    """The strategy is found where it is set, the plan is printed once, and one host shows a refusal in full."""
    shown = {host: one["__etcd_observed"] for host, one in hostvars(observe(world())).items()}
    faulty = {host: {**one, "spec": {**one["spec"], "version": "3.6"}} for host, one in shown.items()}
    plays = [
        PLAY.format(strategy="linear", serial="100%", name="linear"),
        PLAY.format(strategy="linear", serial="100%", name="faulty").replace("shown[", "faulty["),
        PLAY.format(strategy="free", serial="100%", name="free"),
        PLAY.format(strategy="linear", serial="1", name="serial"),
    ]
    stdout = played(tmp_path, "".join(plays), {"shown": shown, "faulty": faulty})

    def result(name: str, host: str) -> t.Any:
        (encoded,) = re.findall(rf"RESULT {name} {host} ([\w+/=]+)", stdout)
        return json.loads(base64.b64decode(encoded))

    assert len(re.findall("cluster etcd: bootstrap.*etcd-", stdout)) == 1
    notes = {result("linear", host)["steps"][0]["bootstrap"]["ETCD_INITIAL_CLUSTER_TOKEN"] for host in HOSTS}
    assert len(notes) == 1
    assert [refusal["code"] for refusal in result("faulty", "etcd1")["refusals"]] == ["variable-invalid"]
    assert "etcd1, etcd2, etcd3: etcd_version" in result("faulty", "etcd1")["msg"]
    assert "etcd1" in result("faulty", "etcd3")["msg"]
    assert "etcd_version" not in result("faulty", "etcd3")["msg"]

    for host in HOSTS:
        assert "strategy: linear" in result("free", host)["msg"]
        assert {refusal["code"] for refusal in result("serial", host)["refusals"]} == {"hosts-missing"}


@pytest.mark.parametrize(
    ("configured", "origin", "source"),
    [
        ("linear", "default", "strategy: linear"),
        ("free", "/etc/ansible/ansible.cfg", "/etc/ansible/ansible.cfg)"),
        ("free", "env: ANSIBLE_STRATEGY", "ANSIBLE_STRATEGY)"),
    ],
)
def test_the_strategy_is_refused_where_it_is_set(
    monkeypatch: pytest.MonkeyPatch, configured: str, origin: str, source: str
) -> None:
    monkeypatch.setattr(
        constants.config, "get_config_value_and_origin", lambda _name: (configured, origin), raising=False
    )
    task = types.SimpleNamespace(play=types.SimpleNamespace(strategy="free"))
    myself = t.cast("t.Any", types.SimpleNamespace(_task=task))
    for act_once, arguments in (
        (functools.partial(action.ActionModule._plan_all, last={}), {}),
        (reboots.ActionModule.act, {"plan": None, "refused": None}),
    ):
        with pytest.raises(Refused, match="free") as caught:
            act_once(myself, arguments, {"inventory_hostname": "etcd1"})
        assert source in str(caught.value)


CALLBACK = """
import json
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = "{name: as_json, type: stdout, short_description: x, description: x}"

class CallbackModule(CallbackBase):
    CALLBACK_TYPE, CALLBACK_NAME, CALLBACK_VERSION = "stdout", "as_json", 2.0

    def __init__(self):
        super().__init__()
        self.messages = []

    def v2_runner_on_ok(self, result):
        self.messages.append(result._result.get("msg"))

    def v2_playbook_on_stats(self, stats):
        print(json.dumps(self.messages))
"""


@pytest.mark.long
@in_checkout
def test_json_output_has_plan_and_table_only_in_results(tmp_path: Path) -> None:
    (tmp_path / "as_json.py").write_text(CALLBACK)
    shown = {host: one["__etcd_observed"] for host, one in hostvars(observe(world())).items()}
    plays = """
- hosts: etcd
  gather_facts: false
  tasks:
    - ansible.builtin.set_fact: {__etcd_observed: "{{ shown[inventory_hostname] }}"}
    - quorum.etcd.plan: {hosts: "{{ groups['etcd'] }}"}
      run_once: true
    - quorum.etcd.status: {hosts: "{{ groups['etcd'] }}"}
"""
    stdout = played(
        tmp_path, plays, {"shown": shown}, ANSIBLE_CALLBACK_PLUGINS=str(tmp_path), ANSIBLE_STDOUT_CALLBACK="as_json"
    )
    messages = [message.splitlines()[0] for message in json.loads(stdout) if message]
    assert [message for message in messages if message.startswith("cluster etcd: bootstrap")]
    assert messages[-1] == "cluster etcd: 0 of 3 healthy, no quorum"


ROLE = """
- hosts: all
  gather_facts: false
  vars: {{__etcd_reuses_observation: true, etcd_tls: false}}
  tasks:
    - ansible.builtin.set_fact:
        __etcd_observed: "{{{{ dict(shown[inventory_hostname], preliminary=true) }}}}"
      when: inventory_hostname in shown
    - ansible.builtin.{action}:
        name: quorum.etcd.etcd
        tasks_from: {entry}
        rolespec_validate: false
      when: inventory_hostname in groups['etcd']
"""


@pytest.mark.long
@in_checkout
def test_a_condition_around_the_role_may_be_false_for_the_first_host(tmp_path: Path) -> None:
    """Tasks that run once are skipped for all hosts then, and no other host is a member."""
    observed = observe(world(formed=True))
    shown = {host: {"server": encode(one), "pipelining": False} for host, one in observed.items()}
    plays = [
        ROLE.format(action="import_role", entry="status"),
        ROLE.format(action="import_role", entry="defragment"),
        ROLE.format(action="include_role", entry="defragment"),
        # variables that depend on the cluster's version are evaluated again
        ROLE.format(action="import_role", entry="defragment")
        .replace("hosts: all", "hosts: etcd")
        .replace("etcd_tls: false", "etcd_tls: false, etcd_replace_members: etcd3"),
    ]
    stdout = played(tmp_path, "".join(plays), {"shown": shown})
    assert ": 3 of 3 healthy" in stdout
    assert stdout.count("cluster etcd: nothing to do") == 3
    assert not [line for line in stdout.splitlines() if line.startswith("  web1")]


@pytest.mark.long
@in_checkout
def test_an_unreachable_host_that_a_condition_excludes_is_no_missing_member(tmp_path: Path) -> None:
    """Ansible no longer evaluates the condition for such a host, so the role has to."""
    shown = {host: {"server": encode(one), "pipelining": False} for host, one in observe(world(formed=True)).items()}
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\nexit 255\n")
    ssh.chmod(0o755)
    reach = f"""  pre_tasks:
    - ansible.builtin.ping:
      vars: {{ansible_connection: ssh, ansible_ssh_executable: {ssh}}}
      when: inventory_hostname == 'web1'
  post_tasks:
    - ansible.builtin.meta: clear_host_errors
"""
    stdout = played(tmp_path, ROLE.format(action="import_role", entry="defragment") + reach, {"shown": shown})
    assert "[web1]: UNREACHABLE" in stdout
    assert "cluster etcd: nothing to do" in stdout


def test_hosts_of_two_inventories_have_one_directory_for_their_cluster() -> None:
    places = {host: f"/srv/{host}/.etcd/pki/etcd" for host in HOSTS}
    specs = {host: described(number, tls_dir=places[host]) for number, host in enumerate(HOSTS, 1)}
    cluster = gather("etcd2", HOSTS, variables(hostvars(observe(world()), **specs)))
    assert {spec.tls_dir for spec in cluster.specs} == {places["etcd1"]}
