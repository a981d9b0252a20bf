# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Change,
    Member,
    ObservedEndpoint,
    ObservedPath,
    ObservedRelease,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import find_file_changes, find_restart_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import plan_text
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    UNSTARTED,
    Scene,
    actions,
    at_version,
    order,
    step_of,
    warned,
    warned_hosts,
    warnings_with,
    with_tls,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, refusals_by_code


def test_followers_restart_first_and_the_leader_last() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    made = scene.plan()
    assert made.kind == "converge"
    hosts = order(made)
    assert hosts == [host_name(n) for n in (1, 2, 3) if n != scene.leader] + [host_name(scene.leader)]
    steps = [turn.steps[0] for turn in made.turns]
    assert all(step.action == "restart" and step.wait_for_quorum for step in steps)
    assert [step.transfer_to for step in steps] == [(), (hosts[0],), (hosts[0], hosts[1])]
    assert ["leader" in step.reason for step in steps] == [False, False, True]
    assert [str(change) for change in steps[0].changes] == ["ETCD_SNAPSHOT_COUNT: (none) → 5"]


def test_a_restart_that_depends_on_an_unreachable_host_gets_a_warning() -> None:
    """An unreachable machine may still run its member, so the quorum gate decides."""
    option = "-e etcd_allow_downtime=true"
    made = Scene().set_desired(0, settings=CHANGED).leave_out(3).plan()
    assert sorted(order(made)) == ["etcd1", "etcd2"]
    assert warned_hosts(made) == [["etcd3"], ["etcd3"]]
    assert len(warnings_with(made, option)) == 1
    assert option not in warned(Scene(5).set_desired(0, settings=CHANGED).leave_out(3).plan())
    excluded = Scene().set_desired(0, settings=CHANGED).leave_out(3, "was excluded from this run")
    assert option not in warned(excluded.plan())


def test_new_client_certificates_are_written_without_a_restart() -> None:
    scene = Scene().change_all("files", client_files={"ETCDCTL_CACERT": "/old/ca.crt"})
    assert not scene.set_desired(0, connect_files={"ca_path": "/old/ca.crt"}).plan().turns
    for files, path in (({"ca_path": "/new/ca.crt"}, "/new/ca.crt"), ({}, None)):
        step = step_of(scene.set_desired(2, connect_files=files).plan(), "etcd2")
        assert (step.action, step.changes) == ("sync_files", (Change("ETCDCTL_CACERT", "/old/ca.crt", path),))


def test_the_latest_term_decides_who_leads() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    stale = scene.leader % 3 + 1
    other = stale % 3 + 1
    if other == scene.leader:
        other = other % 3 + 1
    local = scene.observed[host_name(other)].local
    assert local is not None
    assert local.status is not None
    status = dataclasses.replace(
        local.status, leader_id=scene.observed[host_name(stale)].data.member_id, raft_term=local.status.raft_term - 1
    )
    leader = scene.leader
    scene.change(other, local=dataclasses.replace(local, status=status))
    assert list(actions(scene.plan())[-1]) == [host_name(leader)]


def test_restarts_do_not_need_a_known_leader() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    for number in (1, 2, 3):
        local = scene.observed[host_name(number)].local
        assert local is not None
        assert local.status is not None
        status = dataclasses.replace(local.status, leader_id="")
        scene.change(number, local=dataclasses.replace(local, status=status))
    assert [list(turn) for turn in actions(scene.plan())] == [["etcd1"], ["etcd2"], ["etcd3"]]


def test_an_unhealthy_member_is_restarted_first() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    unhealthy = scene.leader % 3 + 1
    scene.change(unhealthy, local=ObservedEndpoint("http://x", False, "no"))
    made = scene.plan()
    assert list(actions(made)[0]) == [host_name(unhealthy)]
    assert len(made.turns) == 3


def test_an_unhealthy_member_restarts_first_so_that_the_quorum_allows_other_restarts() -> None:
    scene = Scene().set_desired(1, settings=CHANGED)
    gone = Member("ee", "old", ("http://10.0.0.9:2380",), ("http://10.0.0.9:2379",))
    scene.members(*scene.listed, gone)
    scene.change(2, local=ObservedEndpoint("http://x", False, "no")).set_desired(2, settings=CHANGED)
    made = scene.plan()
    # the unhealthy one first: then all four may be healthy, which the gate checks
    assert actions(made) == [{"etcd2": "restart"}, {"etcd1": "restart"}]


def test_two_voters_restart_only_if_downtime_is_allowed() -> None:
    scene = Scene(2).set_desired(0, settings=CHANGED)
    assert scene.refusal() == {"member-cannot-be-spared": ["etcd1", "etcd2"]}
    made = scene.plan(allow_downtime=True)
    assert len(made.turns) == 2
    assert sorted(warned_hosts(made)) == [["etcd1"], ["etcd2"]]


def test_a_single_voter_restarts_with_a_warning() -> None:
    made = Scene(1).set_desired(0, settings=CHANGED).plan()
    assert actions(made) == [{"etcd1": "restart"}]
    assert warned_hosts(made) == [["etcd1"]]


@pytest.mark.parametrize("release", ["/opt/etcd/3.6.14", "/opt/other/3.6.16"])
def test_another_release_needs_a_restart(release: str) -> None:
    scene = Scene().change(1, "process", executable=f"{release}/etcd")
    made = scene.plan()
    assert actions(made) == [{"etcd1": "restart"}]
    assert [str(one) for one in made.turns[0].steps[0].changes] == [f"release: {release} → /opt/etcd/3.6.16"]


@pytest.mark.parametrize(("restarted", "action"), [(True, "restart"), (False, "sync_files")])
def test_an_edited_unit_is_corrected(restarted: bool, action: str) -> None:
    scene = Scene().change(1, "files", unit="[Service]\nUser=root\n")
    process = scene.observed["etcd1"].process
    assert process is not None
    made = scene.change(1, "service", defined=process.started + (-60 if restarted else 60)).plan()
    assert actions(made) == [{"etcd1": action}]
    (change, *_others) = made.turns[0].steps[0].changes
    assert change.key == "unit"


@pytest.mark.parametrize(
    ("problem", "variables"),
    [
        ("user name is empty", ["etcd_auth_user", "etcd_auth_password"]),
        ("CommonName of client sending a request against gateway will be ignored", ["etcd_python_client"]),
    ],
)
def test_a_cluster_with_authentication_needs_a_user_or_grpc(problem: str, variables: list[str]) -> None:
    scene = Scene()
    for number in (1, 2, 3):
        local = scene.observed[f"etcd{number}"].local
        assert local is not None
        denied = dataclasses.replace(local, members=None, status=None, denied=True, problem=problem)
        scene.change(number, local=denied)
    error = scene.refused()
    assert refusals_by_code(error) == {"members-not-observable": ["etcd1", "etcd2", "etcd3"]}
    assert re.findall(r"\betcd_\w+", error.remedy) == variables


def test_a_drop_in_is_refused_only_if_the_server_starts() -> None:
    drop_ins = {"/etc/systemd/system/etcd.service.d/x.conf": ("ETCD_SNAPSHOT_COUNT",)}
    scene = Scene().change(1, "service", drop_ins=drop_ins)
    assert scene.plan().kind == "nothing", "no server starts"
    scene.change(2, "process", replaced=True)
    assert actions(scene.plan()) == [{"etcd2": "restart"}]
    assert scene.change(1, "process", replaced=True).refusal() == {"drop-in-overrides-unit": ["etcd1"]}


AUTHORITY = "/etc/pki/ca.pem"
REFUSAL = "https://etcd3:2380 has a certificate that is not trusted."


def test_a_replaced_authority_needs_a_restart() -> None:
    """etcd reads it only when it starts."""
    made = Scene().change(2, "process", outdated=(AUTHORITY,)).plan()
    assert actions(made) == [{"etcd2": "restart"}]
    assert [change.key for change in step_of(made, "etcd2").changes] == [AUTHORITY]


def test_no_member_restarts_that_others_would_reject() -> None:
    scene = Scene().change(1, untrusted={"etcd2": REFUSAL, "etcd3": REFUSAL})
    assert scene.refusal() == {"authority-replaced": ["etcd1"]}
    # One that does not serve restarts first: its connections are gone already.
    scene.change(2, "process", outdated=(AUTHORITY,)).change(2, "local", healthy=False)
    scene.change(1, untrusted={"etcd2": REFUSAL}).change(1, "process", outdated=(AUTHORITY,))
    assert actions(scene.plan()) == [{"etcd2": "restart"}, {"etcd1": "restart"}]


def test_without_connection_checks_a_rejected_certificate_is_only_a_warning() -> None:
    scene = Scene().set_desired(0, verify_ports=False)
    made = scene.change(1, untrusted={"etcd3": REFUSAL}).change(1, "process", outdated=(AUTHORITY,)).plan()
    assert actions(made) == [{"etcd1": "restart"}]
    (warning,) = made.warnings
    assert REFUSAL.rstrip(".") in warning


def test_another_version_in_the_same_directory_needs_a_restart() -> None:
    """As with an image without a version in its tag, or a directory of the user's choice."""
    made = at_version(Scene(), 1, "3.6.14").plan()
    assert actions(made) == [{"etcd1": "restart"}]
    assert [str(one) for one in made.turns[0].steps[0].changes] == ["version: 3.6.14 → 3.6.16"]


@pytest.mark.parametrize("there", ["3.6.14", "3.6.16", ""])
def test_an_unmanaged_release_must_have_the_desired_version(there: str) -> None:
    scene = at_version(Scene().set_desired(0, managed_release=False), 2, "3.6.14")
    scene.change(2, releases=(ObservedRelease("/opt/etcd/3.6.16", there),))
    if there == "3.6.14":
        assert scene.refusal() == {"installed-version-differs": ["etcd2"]}
    else:
        assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_a_package_of_another_version_is_refused_before_it_is_installed() -> None:
    scene = at_version(Scene().set_desired(0, managed_release=False), 2, "3.6.14").change(
        2, package="3.4.23", releases=()
    )
    assert scene.refusal() == {"installed-version-differs": ["etcd2"]}


@pytest.mark.parametrize(
    ("place", "change"),
    [
        (ObservedPath("/var/lib/etcd", "etcd", "etcd", "0755"), "/var/lib/etcd: 0755 of etcd → 0700 of etcd"),
        (ObservedPath("/var/lib/etcd", "root", "etcd", "0700"), "/var/lib/etcd: 0700 of root → 0700 of etcd"),
        (ObservedPath("/var/lib/etcd", "etcd", "etcd", "0700"), ""),
        (ObservedPath("/opt/etcd", "root", "root", "0755"), ""),
    ],
)
def test_permissions_of_data_are_corrected(place: ObservedPath, change: str) -> None:
    scene = Scene().set_desired(0, user="etcd").change(1, directories=(place,))
    if not change:
        assert scene.plan().kind == "nothing"
        return
    step = step_of(scene.plan(), "etcd1")
    assert (step.action, [str(one) for one in step.changes]) == ("sync_files", [change])


TRUST = {"ETCD_PEER_TRUSTED_CA_FILE": "/ca"}


def test_peers_switch_to_tls_once_all_trust_it() -> None:
    assert with_tls(Scene(), 1, 2, 3, settings=TRUST).refusal() == {"peers-would-lose-tls": ["etcd1, etcd2, etcd3"]}
    scene = Scene()
    for number in (1, 2, 3):
        process = scene.observed[host_name(number)].process
        assert process is not None
        scene.change(number, "process", environment={**process.environment, **TRUST})
    made = with_tls(scene, 1, 2, 3, settings=TRUST).plan()
    assert [step.move for turn in made.turns for step in turn.steps] == [True, True, True]


def test_peers_keep_their_authority_while_any_uses_tls() -> None:
    scene = Scene()
    for number in (1, 2, 3):
        process = scene.observed[host_name(number)].process
        assert process is not None
        scene.change(number, "process", environment={**process.environment, **TRUST})
        local = scene.observed[host_name(number)].local
        assert local is not None
        assert local.members is not None
        members = tuple(dataclasses.replace(one, peer_urls=(f"https://{one.name}:2380",)) for one in local.members)
        scene.change(number, local=dataclasses.replace(local, members=members))
    assert scene.refusal() == {"peers-would-lose-tls": ["etcd1, etcd2, etcd3"]}
    assert len(scene.set_desired(0, settings=TRUST).plan().turns) == 3, (
        "back to http, and still able to reach the others"
    )


def test_a_replaced_binary_needs_a_restart() -> None:
    made = Scene().change(1, "process", replaced=True).plan()
    assert [str(one) for one in made.turns[0].steps[0].changes] == [
        "release: /opt/etcd/3.6.16 (replaced) → /opt/etcd/3.6.16"
    ]


def test_bootstrap_settings_need_no_restart() -> None:
    scene = Scene()
    process = scene.observed["etcd1"].process
    assert process is not None
    environment = {**process.environment, "ETCD_INITIAL_CLUSTER_STATE": "new", "ETCD_INITIAL_CLUSTER_TOKEN": "x"}
    scene.change(1, "process", environment=environment)
    assert find_restart_changes(scene.desired[0], scene.observed["etcd1"]) == ()
    assert scene.plan().kind == "nothing"


def test_a_blank_host_needs_all_files_but_no_restart() -> None:
    scene = Scene(formed=False)
    assert find_restart_changes(scene.desired[0], scene.observed["etcd1"]) == ()
    changes = find_file_changes(scene.desired[0], scene.observed["etcd1"])
    assert [change.key for change in changes] == ["etcd.env", "unit", "release", "enabled"]


def test_secrets_are_not_shown() -> None:
    settings = {"ETCD_DISCOVERY_PASSWORD": "s3cret", "ETCD_SNAPSHOT_COUNT": "5"}
    made = Scene().set_desired(0, settings=settings).plan()
    assert "s3cret" not in plan_text(made, made.warnings, diff=True)
    assert "s3cret" not in repr(made)


def test_only_the_desired_release_must_have_the_desired_version() -> None:
    scene = at_version(Scene().set_desired(0, managed_release=False), 2, "3.6.14")
    scene.change(
        2, releases=(ObservedRelease("/opt/etcd/3.6.14", "3.6.14"), ObservedRelease("/opt/etcd/3.6.16", "3.6.16"))
    )
    assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_peers_with_auto_tls_can_switch_to_tls() -> None:
    settings = {"ETCD_PEER_AUTO_TLS": "true"}
    scene = Scene().run_with(settings, 1, 2, 3)
    assert len(with_tls(scene, 1, 2, 3, settings=settings).plan().turns) == 3


def test_a_managed_release_with_another_version_is_not_refused() -> None:
    scene = at_version(Scene(), 2, "3.6.14").change(2, releases=(ObservedRelease("/opt/etcd/3.6.16", "3.6.14"),))
    assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_the_leader_hands_over_to_the_members_that_do_not_restart() -> None:
    scene = Scene()
    leader = host_name(scene.leader)
    step = step_of(scene.set_desired(scene.leader, settings=CHANGED).plan(), leader)
    assert set(step.transfer_to) == set(scene.observed) - {leader}
    assert "leader" not in step.reason, "a single restart has no order to explain"


def test_a_voter_that_has_never_started_does_not_count_for_a_restart() -> None:
    scene = Scene().set_desired(1, settings=CHANGED)
    scene.members(*scene.listed, dataclasses.replace(UNSTARTED, is_learner=False))
    assert scene.refusal() == {"member-cannot-be-spared": ["etcd1"]}


def test_a_drained_member_does_not_count_when_another_host_is_unreachable() -> None:
    scene = Scene(5).down(4).change(4, "service", away=2e9).leave_out(5).set_desired(1, settings=CHANGED)
    assert warnings_with(scene.plan(), "etcd5", "-e etcd_allow_downtime=true")


def test_a_server_of_unknown_version_does_not_restart() -> None:
    assert at_version(Scene(), 2, "3.6.16-alpha.0").plan().kind == "nothing"


def test_a_restart_of_a_server_of_unknown_version_is_no_upgrade() -> None:
    step = step_of(at_version(Scene(), 2, "3.6.16-alpha.0").set_desired(2, settings=CHANGED).plan(), "etcd2")
    assert (step.action, "graded" in step.reason) == ("restart", False)


def test_the_owner_of_the_data_stays_if_the_deployment_has_no_user() -> None:
    scene = Scene().change(1, directories=(ObservedPath("/var/lib/etcd", "1001", "1001", "0700"),))
    assert scene.plan().kind == "nothing"


def test_the_refusal_names_the_version_of_the_package() -> None:
    scene = Scene(formed=False).set_desired(2, managed_release=False).change(2, package="3.4.23", releases=())
    assert "3.4.23" in scene.refused().remedy


def test_a_single_member_switches_to_and_from_tls_in_one_restart() -> None:
    assert actions(with_tls(Scene(1), 1, settings=TRUST).plan()) == [{"etcd1": "restart"}]
    scene = Scene(1).run_with(TRUST, 1).relist(1, peer_urls=("https://etcd1:2380",))
    assert actions(scene.plan()) == [{"etcd1": "restart"}]


def test_members_that_use_a_public_ca_for_peers_can_restart() -> None:
    """They have no peer CA file, and do not get one."""
    scene = with_tls(Scene(), 1, 2, 3, settings=CHANGED)
    for number in (1, 2, 3):
        scene.relist(number, peer_urls=scene.desired[number - 1].peer_urls)
    assert len(scene.plan().turns) == 3


@pytest.mark.parametrize(("size", "is_certain"), [(3, False), (5, True)])
def test_a_plan_does_not_promise_a_quorum_that_needs_an_unreachable_host(size: int, is_certain: bool) -> None:
    scene = Scene(size).set_desired(0, settings=CHANGED)
    promise = scene.plan().turns[0].reason
    assert (scene.leave_out(size).plan().turns[0].reason == promise) is is_certain


def test_consent_to_downtime_does_not_hide_that_the_quorum_needs_an_unreachable_host() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    promise = scene.plan().turns[0].reason
    made = scene.leave_out(3).plan(allow_downtime=True)
    assert [turn.reason == promise for turn in made.turns] == [False, False]
    assert warned_hosts(made) == [["etcd3"], ["etcd3"]]
