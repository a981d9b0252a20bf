# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A kept data disk on a new machine is a stopped member, unless it is a clone or belongs to another cluster."""

from __future__ import annotations

import dataclasses
import datetime as dt

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from ansible_collections.quorum.etcd.plugins.module_utils._core.links import CLOSED, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedSalvage
from ansible_collections.quorum.etcd.plugins.module_utils._core.unconfigured_data import UnconfiguredData
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import StartAfterReconnecting
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.kept_disks import (
    CLUSTER_ID,
    all_reimaged,
    answer,
    clone_beside_running_cluster,
    clone_of_running_member,
    one_reimaged,
    reimage,
    show,
    two_outdated,
    with_scheme,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    ELSEWHERE,
    Scene,
    actions,
    bare,
    step_of,
    steps_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

ALL_UNMANAGED = {"unmanaged-member-down": ["etcd1", "etcd2", "etcd3"]}


def test_member_moves_and_starts_while_the_others_keep_running() -> None:
    scene = one_reimaged()
    made = scene.plan()
    assert actions(made) == [{"etcd3": "start"}]
    assert (step_of(made, "etcd3").member_id, step_of(made, "etcd3").move) == (scene.ids[3], True)


def test_configured_members_confirm_the_data_without_a_quorum() -> None:
    made = reimage(Scene().down(1, 2, 3), 2, 3).plan(old_machines_gone=("etcd",))
    assert (made.kind, len(steps_of(made))) == ("cold-start", 2)


def test_record_confirms_the_data_if_all_machines_are_new() -> None:
    scene = all_reimaged()
    options = steps_of(scene.plan())[-1].options
    assert options == StartAfterReconnecting({scene.ids[n]: scene.desired[n - 1].peer_urls for n in (1, 2, 3)})


@pytest.mark.parametrize("recorded_ids", [(), ("abc",), ("abc", CLUSTER_ID)], ids=["none", "other", "older"])
def test_data_needs_the_current_id_of_the_record(recorded_ids: tuple[str, ...]) -> None:
    assert all_reimaged().refusal(recorded_ids=recorded_ids) == ALL_UNMANAGED


def test_left_behind_member_does_not_confirm_an_older_id() -> None:
    scene = reimage(Scene().down(1, 2, 3), 2, 3)
    assert scene.refusal(recorded_ids=("abc", CLUSTER_ID)) == {"unmanaged-member-down": ["etcd2", "etcd3"]}


def test_restored_data_overrules_an_outdated_record() -> None:
    scene = all_reimaged().change(1, "data", cluster_id="abc", former_ids=(CLUSTER_ID,))
    assert scene.refusal() == ALL_UNMANAGED


def test_host_cannot_declare_its_own_data_as_kept() -> None:
    scene = all_reimaged().change_all("internal", unconfigured_data=UnconfiguredData(is_kept=True))
    assert scene.refusal(recorded_ids=()) == ALL_UNMANAGED


def test_data_that_something_else_names_stays_unmanaged() -> None:
    assert all_reimaged().change_all("internal", unconfigured_data=None).refusal() == ALL_UNMANAGED


def test_stopped_member_of_an_unmanaged_cluster_needs_an_adoption() -> None:
    assert bare(bare(one_reimaged(), 1), 2).refusal().keys() == {"adoption-differs"}


def test_removed_member_stays_refused() -> None:
    assert one_reimaged().unlist(3).refusal() == {"unmanaged-member-down": ["etcd3"]}


def test_damaged_data_does_not_start() -> None:
    scene = one_reimaged().change(3, "data", salvage=ObservedSalvage("the database is missing"))
    assert scene.refusal() == {"member-data-damaged": ["etcd3"]}


def test_run_continues_after_the_peer_url_has_changed() -> None:
    scene = one_reimaged()
    scene.relist(3, peer_urls=scene.desired[2].peer_urls)
    assert not step_of(scene.plan(), "etcd3").move


def test_clone_of_a_running_member_is_refused() -> None:
    assert clone_of_running_member().refusal_cases() == {"data-copied/answers"}


def test_clone_is_refused_after_an_interrupted_run() -> None:
    assert clone_of_running_member().change(3, "files", previous=True).refusal_cases() == {"data-copied/answers"}


def test_clone_of_a_member_that_has_moved_since_is_refused() -> None:
    scene = one_reimaged().relist(3, peer_urls=(ELSEWHERE,))
    assert scene.change(1, links=(ObservedLink(scene.ids[3], ELSEWHERE, CLOSED, "refused"),)).plan().turns
    assert reach_third_member(scene, ELSEWHERE).refusal_cases() == {"data-copied/answers"}


def reach_third_member(scene: Scene, url: str, *, is_silent: bool = False) -> Scene:
    """Let the first member connect to the third member's listed URL. The leader's view is unknown, or silence."""
    scene.change(1, links=(ObservedLink(scene.ids[3], url),))
    for number in (1, 2) if scene.observed["etcd2"].local and not is_silent else ():
        scene.change(number, "local", silent_peers=(), silent_peers_unknown=True)
    return scene


def test_original_that_answers_heartbeats_is_found_without_any_new_connection() -> None:
    scene = one_reimaged().change(1, "local", silent_peers=()).change(2, "local", silent_peers=())
    assert scene.refusal_cases() == {"data-copied/answers"}
    for number in (1, 2):
        scene.change(number, "local", silent_peers_unknown=True)
    assert scene.plan().turns


def test_original_that_leads_is_found_without_any_new_connection() -> None:
    scene = one_reimaged()
    for number in (1, 2):
        scene.set_status(number, leader_id=scene.ids[3])
    assert scene.refusal_cases() == {"data-copied/answers"}


def test_voters_reach_an_original_that_the_new_machine_cannot_reach() -> None:
    assert reach_third_member(one_reimaged(), peer_url(3)).refusal_cases() == {"data-copied/answers"}


def test_voters_reach_an_original_with_the_address_of_the_new_machine() -> None:
    scene = reach_third_member(one_reimaged().set_desired(3), peer_url(3))
    assert scene.refusal_cases() == {"data-copied/answers"}


def test_running_minority_reaches_an_original_despite_the_consent() -> None:
    scene = reach_third_member(reimage(Scene(5).down(2, 3, 4, 5), 2, 3, 4, 5), peer_url(3))
    assert scene.refusal(old_machines_gone=("etcd",)) == {"data-copied": ["etcd3"]}


def test_only_a_tls_handshake_outweighs_the_silence_of_the_leader() -> None:
    assert reach_third_member(one_reimaged(), peer_url(3), is_silent=True).plan().turns
    scene = reach_third_member(one_reimaged(), "https://10.0.0.3:2380", is_silent=True)
    assert scene.refusal_cases() == {"data-copied/answers"}


def test_voters_may_reach_another_cluster_at_the_previous_address() -> None:
    scene = reach_third_member(one_reimaged(), peer_url(3))
    assert show(scene, 3, answer(scene, 3, cluster_id="abc")).plan().turns


@pytest.mark.parametrize("number", [1, 2, 3])
def test_any_host_may_find_an_original(number: int) -> None:
    scene = two_outdated()
    assert show(scene, number, answer(scene, number)).refusal_cases() == {"data-copied/answers"}


def test_clone_beside_a_running_cluster_is_refused() -> None:
    assert clone_beside_running_cluster().refusal_cases() == {"data-copied/cluster-answers"}


def test_members_on_absent_hosts_are_no_sign_of_an_original() -> None:
    scene = all_reimaged()
    show(scene, 3, answer(scene, 1), answer(scene, 2)).set_desired(1).set_desired(2).leave_out(1).leave_out(2)
    assert scene.refusal_cases() == {"old-machines-may-run/hosts-missing"}


def test_members_outside_the_inventory_may_answer_with_a_quorum() -> None:
    scene = one_reimaged()
    del scene.desired[0], scene.observed["etcd1"]
    assert actions(show(scene, 3, answer(scene, 1)).plan()) == [{"etcd3": "start"}]


def test_observed_member_without_a_quorum_may_answer() -> None:
    scene = reimage(Scene().down(2, 3), 2, 3)
    assert show(scene, 3, answer(scene, 1)).plan(old_machines_gone=("etcd",)).kind == "cold-start"


def test_another_cluster_may_have_the_previous_address() -> None:
    scene = one_reimaged()
    assert show(scene, 3, answer(scene, 3, cluster_id="abc")).plan().turns
    assert show(scene, 3, answer(scene, 3, cluster_id="", certificate="")).plan().turns, "the cluster has no TLS"


def test_another_member_may_have_the_previous_address() -> None:
    scene = one_reimaged().relist(3, peer_urls=(ELSEWHERE,)).relist(1, peer_urls=(peer_url(3),)).leave_out(1)
    assert step_of(show(scene, 3, answer(scene, 3)).plan(), "etcd3").action == "start"


def make_ca_and_certificate() -> tuple[str, str]:
    """Return a new CA, and a certificate that it has issued, in PEM format."""
    now = dt.datetime.now(dt.timezone.utc)
    ca = certificates.generate_ca("etcd peers", now)
    public_key = ca.key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
    return certificates.to_pem(ca.certificate), certificates.sign(ca, public_key, ["10.0.0.3"], now)


@pytest.mark.parametrize("issuer", ["own CA", "other CA", "unknown"])
def test_issuer_decides_about_a_server_that_requires_a_certificate(issuer: str) -> None:
    ca, certificate = make_ca_and_certificate()
    shown = {"own CA": certificate, "other CA": make_ca_and_certificate()[1], "unknown": ""}[issuer]
    scene = one_reimaged()
    scene.options = dataclasses.replace(scene.options, peer_cas=ca)
    show(scene, 3, answer(scene, 3, url="https://10.0.0.3:2380", cluster_id="", certificate=shown))
    if issuer == "other CA":
        assert actions(scene.plan()) == [{"etcd3": "start"}]
    else:
        assert scene.refusal_cases() == {"data-copied/answers"}


@pytest.mark.parametrize("version", ["3.5.35", "3.7.3"])
def test_minor_version_does_not_change_with_the_machines(version: str) -> None:
    assert all_reimaged().set_desired(0, version=version).refusal_cases() == {"kept-data-differs/version"}
    assert one_reimaged().set_desired(3, version=version).refusal_cases() == {"kept-data-differs/version"}


def test_newest_stored_cluster_version_counts() -> None:
    assert show(all_reimaged(), 1, cluster_version="3.5.0").plan().kind == "cold-start"


def test_tls_for_peers_does_not_change_with_all_machines() -> None:
    assert with_scheme(all_reimaged(), "https").refusal_cases() == {"kept-data-differs/tls"}
