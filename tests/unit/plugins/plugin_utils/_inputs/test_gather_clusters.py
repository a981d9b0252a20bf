# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test variables that depend on a host's cluster, from the observation to the plan, with the role's real variables."""

from __future__ import annotations

import dataclasses
import random
import typing as t
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import observe, plan
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import (
    DEFAULT_VERSION,
    MINOR_VERSIONS,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.gather_clusters import gather_cluster, version_at_step
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan, Step, Turn
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.installations import plan_releases
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import with_plan
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.role_variables import (
    HOSTS,
    OBSERVE,
    HostVars,
    act,
    role,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template

ETCD_3_5, ETCD_3_6, ETCD_3_7 = (str(MINOR_VERSIONS[line].recommended) for line in ("3.5", "3.6", "3.7"))


def observations(members: int, version: str = "3.6.16") -> dict[str, ObservedHost]:
    """Return the observations of three hosts, of which the first ``members`` form a cluster."""
    formed, blank = World(members, random.Random(3)), World(3, random.Random(4))
    if members:
        run(formed, [make_desired(number + 1, version=version) for number in range(members)], PlanOptions("etcd"))
    hosts = [formed.observe(host) for host in formed.hosts]
    return dict(zip(HOSTS, [*hosts, *(blank.observe(host) for host in blank.hosts[members:])]))


def known_to_the_plan(shown: t.Mapping[str, ObservedHost], **given: t.Any) -> Cluster:
    theirs = HostVars({host: {} for host in shown})
    for host, observed in shown.items():
        result = {"server": encode(observed)}
        theirs[host]["__etcd_observed"] = act(observe, OBSERVE, role(host, theirs, **given), result)

    def variables_of(host: str) -> TaskVariables:
        return TaskVariables(Templar(DataLoader()), {**role(host, theirs, **given), **theirs[host]})

    known = role("etcd1", theirs, **given)
    loader = DataLoader()
    plugin = plan.ActionModule(Task(), mock.Mock(), mock.Mock(), loader, Templar(loader, known), mock.Mock())
    with mock.patch.object(plan, "make_variables_getter", return_value=variables_of):
        made = plugin._build_run(
            {"operation": "converge", "hosts": HOSTS, "other_hosts": (), "spec": "__etcd_spec"}, known
        )
    return gather_cluster("etcd", made.hosts, made.errors.get("etcd", ()), made.evaluate)


def test_variables_are_validated_before_the_host_is_observed() -> None:
    theirs = HostVars({host: {} for host in HOSTS})
    result = act(observe, OBSERVE, role("etcd1", theirs, etcd_client_port="x"), {"server": "not asked"})
    assert "etcd_client_port" in result["msg"]


def specs(shown: t.Mapping[str, ObservedHost], **given: t.Any) -> dict[str, MemberSpec]:
    return {spec.host: spec for spec in known_to_the_plan(shown, **given).specs}


@pytest.mark.parametrize(("boot_ids", "machines"), [("aaa", 1), ("abc", 3)])
def test_a_machine_may_gain_an_address_while_its_hosts_are_observed(boot_ids: str, machines: int) -> None:
    hosts = observations(0)
    for number, (host, observed) in enumerate(hosts.items()):
        addresses = ("10.0.0.1", f"172.17.{number}.1")
        system = dataclasses.replace(
            observed.system, hostname="one", default_address="10.0.0.1", addresses=addresses, boot_id=boot_ids[number]
        )
        hosts[host] = dataclasses.replace(observed, system=system)
    assert len({spec.machine for spec in specs(hosts).values()}) == machines


def test_a_new_cluster_gets_the_newest_release() -> None:
    found = specs(observations(0))
    assert {(spec.version, spec.release) for spec in found.values()} == {
        (DEFAULT_VERSION, f"/opt/etcd/{DEFAULT_VERSION}")
    }


@pytest.mark.parametrize("unset", ["", None])
def test_a_cluster_keeps_its_version_and_hosts_join_with_it(unset: str | None) -> None:
    found = specs(observations(2), etcd_version=unset)
    assert {(spec.version, spec.release) for spec in found.values()} == {("3.6.16", "/opt/etcd/3.6.16")}


def test_variables_that_use_the_version_follow_it() -> None:
    only_new = trust_as_template("{{ {'snapshot-count': 7} if etcd_version is version('3.7', '>=') else {} }}")
    found = specs(observations(2), etcd_deployment="podman", etcd_settings=only_new)
    assert {spec.release for spec in found.values()} == {"gcr.io/etcd-development/etcd:v3.6.16"}
    assert {str(spec.settings) for spec in found.values()} == {"{}"}


def test_a_version_that_is_set_counts() -> None:
    found = specs(observations(2), etcd_version="3.6.14")
    assert {(spec.version, spec.release) for spec in found.values()} == {("3.6.14", "/opt/etcd/3.6.14")}


def test_each_version_on_the_way_has_its_release_and_settings() -> None:
    """Also on a host that only joins. Settings that depend on the version are not written for the last one alone."""
    gates = "{{ {'InitialCorruptCheck': true} if etcd_version is version('3.7', '>=') else omit }}"
    given = {"corrupt-check-time": "1h", "max-learners": 2, "feature-gates": trust_as_template(gates)}
    cluster = known_to_the_plan(observations(2, "3.4.45"), etcd_version=ETCD_3_7, etcd_settings=given)
    gate = {"feature-gates": {"InitialCorruptCheck": True}}
    expected = [
        (ETCD_3_5, {"experimental-corrupt-check-time": "1h"}),
        (ETCD_3_6, {"corrupt-check-time": "1h", "max-learners": 2}),
        (ETCD_3_7, {"corrupt-check-time": "1h", "max-learners": 2, **gate}),
    ]
    for specs_of_step, (version, settings) in zip([cluster.specs, *cluster.later], expected):
        assert [spec.host for spec in specs_of_step] == HOSTS
        assert {(spec.version, spec.release) for spec in specs_of_step} == {(version, f"/opt/etcd/{version}")}
        assert all(spec.settings == settings for spec in specs_of_step)


@pytest.mark.long
@pytest.mark.parametrize(
    ("variable", "deployment"), [("etcd_release_sources", "systemd"), ("etcd_image_sources", "docker")]
)
def test_each_release_is_installed_from_its_own_sources(variable: str, deployment: str) -> None:
    given = {variable: [trust_as_template("mirror.example/{{ etcd_version }}")], "etcd_deployment": deployment}
    shown = {host: dataclasses.replace(one, releases=()) for host, one in observations(3, ETCD_3_5).items()}
    cluster = known_to_the_plan(shown, etcd_version=ETCD_3_7, **given)
    turns = (Turn((Step("etcd1", "restart", "is upgraded"),), "the quorum holds without it"),)
    releases = next(plan_releases(with_plan(cluster, Plan("etcd", "converge", turns)))).options["releases"]
    found = [(release["version"], release["sources"]) for release in releases]
    assert found == [(version, [f"mirror.example/{version}"]) for version in (ETCD_3_6, ETCD_3_7)]


@pytest.mark.long
@pytest.mark.parametrize(
    ("version", "given", "steps"),
    [
        (ETCD_3_5, {}, [ETCD_3_6]),
        ("3.4.45", {"etcd_upgrade_through": ["3.5.33", "3.6.14"]}, ["3.5.33", "3.6.14"]),
        ("3.5.18", {"etcd_version": ETCD_3_6}, [ETCD_3_5]),
        (ETCD_3_6, {}, []),
        (ETCD_3_5, {"etcd_install": "existing"}, []),
        (ETCD_3_5, {"etcd_version": ""}, []),
    ],
)
def test_an_upgrade_passes_through_each_minor_version(version: str, given: dict[str, t.Any], steps: list[str]) -> None:
    cluster = known_to_the_plan(observations(3, version), **{"etcd_version": ETCD_3_7, **given})
    *on_the_way, _desired = [{spec.version for spec in specs} for specs in (cluster.specs, *cluster.later)]
    assert on_the_way == [{step} for step in steps]


@pytest.mark.long
@pytest.mark.parametrize("change", ["no quorum", "not managed"])
def test_the_present_version_comes_first_without_a_quorum_or_files(change: str) -> None:
    shown = observations(3, ETCD_3_5)
    for host, observed in shown.items():
        files = dataclasses.replace(observed.files, environment=None)
        changes: dict[str, t.Any] = {"local": None} if change == "no quorum" else {"files": files}
        shown[host] = dataclasses.replace(observed, **changes)
    cluster = known_to_the_plan(shown, etcd_version=ETCD_3_7)
    assert [specs[0].version for specs in (cluster.specs, *cluster.later)] == [ETCD_3_5, ETCD_3_6, ETCD_3_7]


def test_no_step_takes_a_member_back() -> None:
    """Nor beyond what is desired for a host."""
    assert version_at_step("3.5.35", "3.7.3", "3.5.40") == "3.5.40"
    assert version_at_step("3.6.16", "3.6.11", "3.5.35") == "3.6.11"
    assert version_at_step("3.6.16", "3.7.3", "") == "3.6.16"


def test_an_unknown_version_must_be_set() -> None:
    shown = observations(1)
    files = dataclasses.replace(shown["etcd1"].files, release="/usr/bin")
    shown["etcd1"] = dataclasses.replace(shown["etcd1"], process=None, local=None, files=files, releases=())
    errors = [str(error) for error in known_to_the_plan(shown).errors]
    assert len(errors) == len(HOSTS)
    assert errors[0].startswith("etcd1: etcd_version: is empty.")


def test_a_host_joins_in_the_network_of_the_members() -> None:
    """Its inventory may name another address, which is not where the members reach each other."""
    shown = {}
    for number, (host, one) in enumerate(observations(2).items(), 1):
        addresses = (f"10.0.0.{number}", f"192.0.2.{number}")
        system = dataclasses.replace(one.system, addresses=addresses, default_address=addresses[0])
        shown[host] = dataclasses.replace(one, system=system)
    reached_at = trust_as_template("192.0.2.{{ inventory_hostname[-1] }}")
    found = specs(shown, ansible_host=reached_at)
    assert [spec.address for spec in found.values()] == ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
    apart = specs(shown, ansible_host=reached_at, etcd_address=reached_at)
    assert apart["etcd3"].address == "192.0.2.3", "it was asked for"


def test_each_podman_unit_follows_the_apparmor_of_its_host() -> None:
    shown = observations(0)
    internal = dataclasses.replace(shown["etcd2"].internal, confines_crun=True)
    shown["etcd2"] = dataclasses.replace(shown["etcd2"], internal=internal)
    specs = known_to_the_plan(shown, etcd_deployment="podman").specs
    assert ["no-new-privileges" in desired_member(spec).unit for spec in specs] == [True, False, True]
