# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import (
    digest,
    has_fencing,
    has_strict_fencing,
    unit_changes,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired import unit as _unit
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.datacenters import (
    check_fencing,
    voting_datacenters,
    with_standby_roles,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import (
    read_template,
    render_template,
    render_unit,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions
from ansible_collections.quorum.etcd.tests.tools.environment import ROOT
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.desired import BY_DNS, errors_of, spec


def sides(first: str = "fra", second: str = "ams", **changes: t.Any) -> list[MemberSpec]:
    return [spec(number, datacenter=first if number < 3 else second, **changes) for number in (1, 2, 3, 4)]


def observed(learners: t.Container[int] = (), *, quorum: bool = True, blank: bool = False) -> dict[str, ObservedHost]:
    """Four hosts whose members run as ``learners`` or vote."""
    world = World(4, random.Random(1))
    if not blank:
        assert run(world, [make_desired(number) for number in (1, 2, 3, 4)], PlanOptions("etcd")) == "bootstrap"
    found = {}
    for number, host in enumerate(world.hosts, start=1):
        shown = world.observe(host)
        if shown.local is not None and shown.local.members is not None and shown.process is not None:
            ids = [other.data.member if other.data else "" for other in world.hosts]
            members = tuple(
                dataclasses.replace(member, is_learner=ids.index(member.id) + 1 in learners)
                for member in shown.local.members
            )
            local = dataclasses.replace(shown.local, members=members if quorum else None)
            role = {STANDS_BY: "true"} if number in learners else {}
            process = dataclasses.replace(shown.process, environment={**shown.process.environment, **role})
            shown = dataclasses.replace(shown, local=local, process=process)
        found[host.name] = shown
    return found


@pytest.mark.parametrize("quorum", [True, False])
@pytest.mark.parametrize(
    ("learners", "expected"),
    [((3, 4), ("fra",)), ((1, 2), ("ams",)), ((4,), ("fra", "ams")), ((), ("fra", "ams"))],
)
def test_the_member_list_decides_which_data_center_votes(
    learners: tuple[int, ...], expected: tuple[str, ...], *, quorum: bool
) -> None:
    assert voting_datacenters(sides(), observed(learners, quorum=quorum)) == expected


def test_the_data_center_of_the_first_host_serves_at_first() -> None:
    assert voting_datacenters(sides(), observed(blank=True)) == ("fra",)
    assert not any(spec.stands_by for spec in with_standby_roles(sides("here", "here"), observed(blank=True)))


def test_standby_members_stay_standby_if_no_voter_is_observed() -> None:
    """The serving data center cannot be reached, which does not mean that it is gone."""
    hosts = {name: host for name, host in observed((1, 2)).items() if name in ("etcd1", "etcd2")}
    for name, host in hosts.items():  # learners do not list members
        assert host.local is not None
        hosts[name] = dataclasses.replace(host, local=dataclasses.replace(host.local, members=None))
    seen = sides()[:2]
    assert voting_datacenters(seen, hosts) == ()
    assert all(spec.stands_by for spec in with_standby_roles(seen, hosts))
    assert not any(spec.stands_by for spec in with_standby_roles(seen, hosts, changes=True)), "they are restored"


def test_standby_members_get_their_own_settings() -> None:
    settings = {"quota-backend-bytes": 1, "listen-client-urls": "http://0.0.0.0:2379"}
    specs = with_standby_roles(sides(settings=settings), observed((3, 4)))
    assert [member.stands_by for member in specs] == [False, False, True, True]
    first, *_others, last = (desired_member(member) for member in specs)
    assert first.environment["ETCD_MAX_LEARNERS"] == last.environment["ETCD_MAX_LEARNERS"] == "64"
    assert (first.environment["ETCD_QUOTA_BACKEND_BYTES"], last.environment["ETCD_QUOTA_BACKEND_BYTES"]) == ("1", "-1")
    assert last.environment["ETCD_LISTEN_CLIENT_URLS"] == "http://127.0.0.1:2379"
    assert last.client_urls == ("http://10.0.0.4:2379",), "clients know all addresses from the start"
    contained = dataclasses.replace(specs[3], deployment="docker", release="etcd:1", container_network="bridge")
    unit = desired_member(contained).unit
    assert "--publish=127.0.0.1:2379:2379" in unit
    assert "--publish=10.0.0.4:2379:2379" not in unit


@pytest.mark.parametrize(
    ("urls", "expected"),
    [
        ("https://0.0.0.0:2379", "https://127.0.0.1:2379"),
        ("https://10.0.0.4:2379,https://127.0.0.1:2379", "https://127.0.0.1:2379"),
        ("https://10.0.0.4:2379,http://127.0.0.1:2379", "http://127.0.0.1:2379"),
    ],
)
def test_a_standby_member_with_own_certificates_keeps_tls_for_its_host(urls: str, expected: str) -> None:
    settings = {"listen-client-urls": urls, "cert-file": "/pki/server.crt", "key-file": "/pki/server.key"}
    standby = with_standby_roles(sides(settings=settings), observed((3, 4)))[-1]
    assert desired_member(standby).environment["ETCD_LISTEN_CLIENT_URLS"] == expected


@pytest.mark.parametrize(("limit", "expected"), [({"ETCD_MAX_LEARNERS": "64"}, "64"), ({}, None)])
def test_max_learners_stays_after_the_second_data_center_is_removed(
    limit: dict[str, str], expected: str | None
) -> None:
    """Its members read in their logs that these joined, and so does a new one, which the last host is here."""
    hosts = observed()
    first = hosts["etcd1"].process
    assert first is not None
    hosts["etcd1"] = dataclasses.replace(
        hosts["etcd1"], process=dataclasses.replace(first, environment={**first.environment, **limit})
    )
    hosts["etcd4"] = observed(blank=True)["etcd4"]
    specs = with_standby_roles(sides("", ""), hosts)
    assert [desired_member(member).environment.get("ETCD_MAX_LEARNERS") for member in specs] == [expected] * 4


@pytest.mark.parametrize(
    ("specs", "expected"),
    [
        (sides(), ""),
        (sides("here", "here"), ""),
        (sides(version="3.5.35"), "3.6"),
        (sides(second=""), "etcd3, etcd4"),
        ([*sides(), spec(5, datacenter="lon")], "fra, ams, lon"),
        (sides(**{**BY_DNS, "address": "x.example.com"}), "dns"),
    ],
)
def test_invalid_data_center_variables_are_errors(specs: list[MemberSpec], expected: str) -> None:
    errors = [error for error in errors_of(*specs) if "etcd_datacenter" in error]
    assert len(errors) == bool(expected)
    assert expected in "".join(errors)


@pytest.mark.parametrize("deployment", ["systemd", "docker", "podman"])
def test_strict_fencing_only_adds_a_check_and_a_watcher(deployment: str) -> None:
    without = render_unit(spec(deployment=deployment, version="3.4.37")).splitlines()
    fenced = render_unit(spec(deployment=deployment, datacenter="fra")).splitlines()
    added = [line for line in fenced if line not in without]
    assert [line for line in fenced if line not in added] == without
    check, *watch = [line for line in added if not line.startswith("#")]
    assert check == "ExecStartPre=+/bin/sh -c '/etc/etcd/away --fence; test $$? != 69'"
    assert "is-active etcd-fence ||" in watch[0], "a restart of the member restarts it, too"
    assert "! grep --quiet etcd-fence /etc/systemd/system/etcd.service ||" in watch[-1], "then it ends without a fence"


@pytest.mark.parametrize(
    ("deployment", "variables", "released_digest"),
    [
        ("systemd", {}, "190df4f5e2a4c79f"),
        ("systemd", {"fencing": True}, "663ad0f1022db5a9"),
        ("systemd", {"datacenter": "fra"}, "8cc54e287d248fcc"),
        ("docker", {}, "2fc59565cfcf6387"),
        ("docker", {"fencing": True}, "e4fbc2d87e5f0a15"),
        ("docker", {"datacenter": "fra"}, "1a59c464a259afe2"),
        ("podman", {}, "9e6fa4d8963389cb"),
        ("podman", {"fencing": True}, "12a9d40f16906460"),
        ("podman", {"datacenter": "fra"}, "c673bd512eff34a6"),
    ],
)
def test_a_unit_of_release_2_0_0_keeps_its_mode_and_needs_no_restart(
    monkeypatch: pytest.MonkeyPatch, deployment: str, variables: dict[str, t.Any], released_digest: str
) -> None:
    member = spec(deployment=deployment, **variables)
    current = render_unit(member)
    released_templates = {"fence.conf": (ROOT / "tests/unit/fixtures/released/fence-2.0.0.conf").read_text()}
    monkeypatch.setattr(_unit, "read_template", lambda file: released_templates.get(file) or read_template(file))
    released = render_unit(member)
    assert digest(current) == digest(released) == released_digest
    assert has_strict_fencing(current, "etcd") == has_strict_fencing(released, "etcd") == bool(variables)
    assert [(change.before, change.after) for change in unit_changes(current, released)] == [("outdated", "current")]


def test_a_unit_without_its_comments_keeps_fencing_on_proof() -> None:
    lines = render_unit(spec()).splitlines(keepends=True)
    assert not has_strict_fencing("".join(line for line in lines if not line.startswith("#")), "etcd")


def test_the_sandbox_of_the_fencing_watcher_restarts_no_member() -> None:
    fence = render_template("fence.conf", config_dir="/etc/etcd", service="etcd", description="Fencing", mode="")
    released = "".join(line for line in fence.splitlines(keepends=True) if not line.startswith("  --property="))
    assert "ProtectSystem=strict" in fence
    assert digest(fence) == digest(released)


@pytest.mark.parametrize(
    ("datacenter", "fencing", "expected"),
    [("", None, False), ("", True, True), ("fra", None, True), ("fra", True, True), ("fra", False, False)],
)
def test_strict_fencing_follows_the_data_center_unless_it_is_set(
    datacenter: str, fencing: bool | None, expected: bool
) -> None:
    member = desired_member(spec(datacenter=datacenter, fencing=fencing))
    assert has_strict_fencing(member.unit, "etcd") == expected
    assert has_fencing(member.unit, "etcd") == (fencing is not False)
    assert ("ETCD_MAX_LEARNERS" in member.environment) == bool(datacenter)
    assert datacenter or "data center" not in member.unit


@pytest.mark.parametrize("variables", [{"deployment": "procfile"}, {"version": "3.4.37"}], ids=["Procfile", "etcd 3.4"])
def test_the_default_yields_where_fencing_cannot_work(variables: dict[str, t.Any]) -> None:
    assert not has_fencing(desired_member(spec(**variables)).unit, "etcd")
    assert not list(check_fencing([spec(**variables)]))


@pytest.mark.parametrize("deployment", ["systemd", "docker", "podman"])
def test_fencing_on_proof_goes_on_and_off_without_a_restart(deployment: str) -> None:
    on, off = (render_unit(spec(deployment=deployment, fencing=fencing)) for fencing in (None, False))
    assert digest(on) == digest(off) == digest(render_unit(spec(deployment=deployment, version="3.4.37")))
    assert [(change.before, change.after) for change in unit_changes(on, off)] == [("off", "on")]
    assert [(change.before, change.after) for change in unit_changes(off, on)] == [("on", "off")]


def test_the_default_value_of_fencing_restarts_no_member_with_a_data_center() -> None:
    assert desired_member(spec(datacenter="fra", fencing=True)) == desired_member(spec(datacenter="fra"))


def test_fencing_stays_on_although_the_second_data_center_is_absent() -> None:
    specs = [spec(datacenter="fra", fencing=False)]
    assert [error.subject for error in check_fencing(specs, ["ams"])] == ["etcd_fencing"]
    assert not list(check_fencing(specs, ["fra", ""]))
