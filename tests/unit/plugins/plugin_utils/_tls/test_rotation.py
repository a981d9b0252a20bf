# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what a CA rotation ends: the members' private keys, and the trust in the previous CA."""

from __future__ import annotations

import dataclasses
import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import advice, certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import PEERS, Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.inspection import inspect_cas
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import refusal_cases

ALL_KEYS = dict.fromkeys(("etcd1", "etcd2", "etcd3"), ("server", "peer"))


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    running = Cluster(tmp_path / "pki")
    assert not running.plan().needed.new_keys
    running.run()
    return running


def finish_rotation(cluster: Cluster) -> None:
    cluster.run()
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    cluster.run()


def test_a_new_ca_replaces_the_keys_and_the_plan_says_so(cluster: Cluster) -> None:
    needed = cluster.plan(new_authority=True).needed
    assert needed.new_keys == ALL_KEYS
    assert all(mentions(reason, "server.key", "peer.key") for reason in needed.reasons.values())
    cluster.run()
    assert not cluster.plan().needed.new_keys


@pytest.mark.parametrize("years", [2, 4, 11])
def test_the_same_ca_keeps_the_keys(cluster: Cluster, years: int) -> None:
    cluster.set(tls_member_lifetime="1095d")
    cluster.run()
    cluster.now = NOW + years * YEAR
    needed = cluster.plan().needed
    assert needed.leaves == ALL_KEYS
    assert not needed.new_keys


def test_a_member_that_was_absent_gets_its_keys_later(cluster: Cluster) -> None:
    cluster.run(new_authority=True, absent=["etcd3"])
    assert cluster.plan().needed.new_keys == {"etcd3": ("server", "peer")}


def test_a_key_without_its_certificate_is_replaced(cluster: Cluster) -> None:
    del cluster.files["etcd2"]["peer.crt"]
    assert cluster.plan().needed.new_keys == {"etcd2": ("peer",)}


def test_a_key_that_the_server_uses_with_another_certificate_is_kept(cluster: Cluster) -> None:
    cluster.environments["etcd1"]["ETCD_CERT_FILE"] = "/etc/etcd/tls/server.pem"
    assert cluster.plan(new_authority=True).needed.new_keys["etcd1"] == ("peer",)


def test_without_a_cross_signature_the_server_keys_change_in_the_last_step(cluster: Cluster, tmp_path: Path) -> None:
    cluster.directory = Directory(str(tmp_path / "empty"))
    assert not cluster.plan(new_authority=True).needed.new_keys
    cluster.run()
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    assert cluster.plan().needed.new_keys == dict.fromkeys(ALL_KEYS, ("server",))


@pytest.mark.parametrize("absent", [(), ("etcd2", "etcd3")], ids=["finished", "interrupted"])
def test_an_outdated_clone_is_refused(cluster: Cluster, tmp_path: Path, absent: tuple[str, ...]) -> None:
    cluster.run(new_authority=True)
    project = cluster.directory
    clone = Path(shutil.copytree(project.path, tmp_path / "clone"))
    Path(project.path, "previous-ca.crt").unlink()
    cluster.run(absent=absent)
    cluster.directory = Directory(str(clone))
    for new_authority in (False, True):
        with pytest.raises(PlanRefused) as caught:
            cluster.plan(new_authority=new_authority)
        assert [refusal.code for refusal in caught.value.refusals] == ["authority-retired"]

    assert mentions(caught.value.refusals[0].remedy, "previous-ca.crt", f"{clone}/accepted")

    cluster.directory = project
    cluster.run()

    (clone / "accepted").mkdir()
    (clone / "previous-ca.crt").rename(clone / "accepted" / "previous-ca.crt")
    cluster.directory = Directory(str(clone))
    assert cluster.run() == [{"ETCD_TRUSTED_CA_FILE"}]


@pytest.mark.parametrize("new_authority", [False, True])
def test_a_retired_peer_ca_is_ignored(cluster: Cluster, tmp_path: Path, new_authority: bool) -> None:
    cluster.plan(new_authority=True)
    clone = Path(shutil.copytree(cluster.directory.path, tmp_path / "clone"))
    finish_rotation(cluster)
    (clone / "previous-ca.crt").unlink()
    cluster.directory = Directory(str(clone))
    retired = (clone / "previous-peer-ca.crt").read_text()
    planned = cluster.plan(new_authority=new_authority)
    assert retired not in planned.trusts["peer-ca"].text
    assert planned.needed.new_keys == (ALL_KEYS if new_authority else {})


NEW_ADDRESS = "10.0.0.33"


def refused_cases(cluster: Cluster, *, new_authority: bool = False) -> list[str]:
    with pytest.raises(PlanRefused) as caught:
        cluster.plan(new_authority=new_authority)
    return refusal_cases(caught.value)


def rotate_lost_ca(cluster: Cluster) -> None:
    shutil.rmtree(cluster.directory.path)
    cluster.run(new_authority=True)


def move_last_member(cluster: Cluster, address: str = NEW_ADDRESS) -> None:
    cluster.specs[-1] = dataclasses.replace(cluster.specs[-1], address=address)


def list_members(cluster: Cluster, voters: int) -> None:
    """Let the servers report a member list in which the last members vote."""
    learners = cluster.specs[:-voters]
    cluster.members = tuple(Member(spec.host, spec.name, (), is_learner=spec in learners) for spec in cluster.specs)


def served_names(cluster: Cluster) -> set[str]:
    return certificates.subject_alt_names(certificates.read_certificates(cluster.files["etcd3"]["server.crt"])[0])


@pytest.mark.parametrize("stage", ["begun", "unfinished", "finished"])
def test_a_clone_from_before_the_rotation_is_told_to_update(cluster: Cluster, tmp_path: Path, stage: str) -> None:
    project, clone = cluster.directory, str(shutil.copytree(cluster.directory.path, tmp_path / "clone"))
    cluster.run(new_authority=True, absent=["etcd3"] if stage == "begun" else [])
    if stage == "finished":
        finish_rotation(cluster)
    cluster.directory = Directory(clone)
    for new_authority in (False, True):
        assert refused_cases(cluster, new_authority=new_authority) == ["authority-missing/outdated"]
    assert inspect_cas(clone, NamedCluster(), cluster.observe().values(), Directory).problem

    shutil.copytree(project.path, clone, dirs_exist_ok=True)
    assert not inspect_cas(clone, NamedCluster(), cluster.observe().values(), Directory).problem
    cluster.run()


@pytest.mark.parametrize("source", ["git", "member"])
@pytest.mark.parametrize(
    ("is_ca_lost", "deleted"), [(False, "previous-ca.crt"), (False, "previous-*"), (True, "previous-ca.crt")]
)
def test_a_previous_ca_that_was_deleted_too_early_can_be_put_back(
    cluster: Cluster, is_ca_lost: bool, deleted: str, source: str
) -> None:
    if is_ca_lost:
        shutil.rmtree(cluster.directory.path)
    interrupted = cluster.plan(new_authority=True, absent=["etcd3"])
    for host, leaves in interrupted.needed.leaves.items():
        cluster.certify(interrupted, host, leaves)
    previous = Path(cluster.directory.path, "previous-ca.crt")
    committed = previous.read_text()
    for file in previous.parent.glob(deleted):
        file.unlink()

    for new_authority in (False, True):
        assert refused_cases(cluster, new_authority=new_authority) == ["authority-missing/previous"]
    on_member = Path(cluster.environments["etcd1"]["ETCD_TRUSTED_CA_FILE"])
    with pytest.raises(PlanRefused, match=str(on_member)):
        cluster.plan()

    previous.write_text(committed if source == "git" else cluster.files["etcd1"][on_member.name])
    finish_rotation(cluster)
    assert certificates.has_issued(interrupted.trusts["ca"].authority, cluster.files["etcd3"]["server.crt"])


def test_an_application_certificate_does_not_complete_the_first_step(cluster: Cluster) -> None:
    cluster.run(new_authority=True, absent=["etcd3"])
    assert "all members" in advice.advise_after_issuing(cluster.directory)
    cluster.run()
    assert "all members" not in advice.advise_after_issuing(cluster.directory)


def test_a_clone_is_outdated_without_a_cross_signature_too(cluster: Cluster, tmp_path: Path) -> None:
    clone = str(shutil.copytree(cluster.directory.path, tmp_path / "clone"))
    rotate_lost_ca(cluster)
    assert inspect_cas(clone, NamedCluster(), cluster.observe().values(), Directory).problem


def test_the_user_can_go_back_to_the_replaced_cas(cluster: Cluster, tmp_path: Path) -> None:
    original = str(shutil.copytree(cluster.directory.path, tmp_path / "original"))
    cluster.run(new_authority=True)
    finish_rotation(cluster)
    cluster.directory = Directory(original, is_chosen=True)
    cluster.run(new_authority=True)
    finish_rotation(cluster)
    assert certificates.has_issued(cluster.directory.for_clients()[0], cluster.files["etcd1"]["server.crt"])


@pytest.mark.parametrize("remedy", ["finish the rotation", "stop the member"])
def test_a_new_address_is_refused_while_the_server_certificate_is_kept(cluster: Cluster, remedy: str) -> None:
    rotate_lost_ca(cluster)
    move_last_member(cluster)
    list_members(cluster, voters=3)
    assert refused_cases(cluster) == ["address-not-certified/server"]
    if remedy == "finish the rotation":
        Path(cluster.directory.path, "previous-ca.crt").unlink()
    else:
        cluster.stopped_hosts = ("etcd3",)
        assert mentions(cluster.plan().notes[0], "etcd3", "ca.crt")
    cluster.run()
    assert NEW_ADDRESS in served_names(cluster)


@pytest.mark.parametrize(("voters", "stopped", "moved"), [(1, (), 1), (2, (), 1), (3, ("etcd1",), 1), (3, (), 2)])
def test_no_remedy_stops_members_that_the_quorum_needs(
    cluster: Cluster, voters: int, stopped: tuple[str, ...], moved: int
) -> None:
    rotate_lost_ca(cluster)
    list_members(cluster, voters)
    cluster.stopped_hosts = stopped
    move_last_member(cluster)
    if moved == 2:
        cluster.specs[1] = dataclasses.replace(cluster.specs[1], address="10.0.0.22")
    assert set(refused_cases(cluster)) == {"address-not-certified/server-needed"}

    Path(cluster.directory.path, "previous-ca.crt").unlink()
    cluster.run()
    assert NEW_ADDRESS in served_names(cluster)


@pytest.mark.parametrize("remedy", ["keep the address", "remove the member"])
def test_a_new_address_is_refused_before_lost_cas_are_replaced(cluster: Cluster, remedy: str) -> None:
    shutil.rmtree(cluster.directory.path)
    move_last_member(cluster)
    assert refused_cases(cluster, new_authority=True) == ["address-not-certified/peer"]
    assert not Path(cluster.directory.path).exists()
    if remedy == "keep the address":
        move_last_member(cluster, "10.0.0.3")
    else:
        cluster.set(remove=("etcd3",))
    assert cluster.run(new_authority=True)


def test_a_cross_signed_ca_certifies_a_new_address_at_once(cluster: Cluster) -> None:
    cluster.run(new_authority=True)
    move_last_member(cluster)
    assert not cluster.plan().notes
    cluster.run()
    assert NEW_ADDRESS in served_names(cluster)


def test_the_plan_warns_of_missing_names_and_of_a_new_member(cluster: Cluster) -> None:
    rotate_lost_ca(cluster)
    assert not cluster.plan().notes
    cluster.specs[0] = dataclasses.replace(cluster.specs[0], tls_names=("kv.example.com",))
    cluster.files["etcd3"], cluster.environments["etcd3"] = {}, {}
    missing_name, new_member = cluster.plan().notes
    assert mentions(missing_name, "etcd1", "kv.example.com")
    assert mentions(new_member, "etcd3", f"{cluster.directory.path}/ca.crt")


def test_each_step_names_the_next_step(cluster: Cluster) -> None:
    def advise(*, reaches_all_members: bool = True) -> str:
        return advice.advise_on_rotation(cluster.plan(), cluster.directory, reaches_all_members=reaches_all_members)

    previous = Path(cluster.directory.path, "previous-ca.crt")
    previous_name = certificates.common_name(cluster.directory.for_clients()[0])
    assert advise() == advise(reaches_all_members=False) == advice.advise_after_issuing(cluster.directory) == ""
    cluster.run(new_authority=True)
    assert str(previous) not in advise(reaches_all_members=False)
    assert mentions(advise(), str(previous), "quorum.etcd.site")
    assert mentions(advice.advise_after_issuing(cluster.directory), str(previous), "quorum.etcd.site")
    previous.unlink()
    assert mentions(advise(reaches_all_members=False), previous_name, "quorum.etcd.site")
    assert mentions(advise(), previous_name, "Applications", "commit")
    cluster.run()
    assert advise() == ""


@pytest.mark.parametrize("has_left_behind_members", [False, True])
def test_the_previous_peer_ca_is_only_said_to_stay_for_lost_members(
    cluster: Cluster, has_left_behind_members: bool
) -> None:
    """The first plan keeps that CA for the member that has missed the rotation, and a later plan removes it."""
    cluster.run(new_authority=True, absent=["etcd3"])
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    cluster.run(absent=["etcd3"])
    planned = cluster.plan()
    assert planned.trusts[PEERS].previous
    text = advice.advise_on_rotation(
        planned, cluster.directory, reaches_all_members=True, has_left_behind_members=has_left_behind_members
    )
    assert ("for peers" in text) == has_left_behind_members


@pytest.mark.parametrize(
    ("environment", "is_warned"),
    [({}, False), ({"CI": "false"}, False), ({"CI": "true"}, True), ({"JENKINS_URL": "https://ci.example.com"}, True)],
)
def test_only_a_ci_job_is_warned_of_losing_the_keys(environment: dict[str, str], is_warned: bool) -> None:
    assert advice.is_ci_job(environment) == is_warned
