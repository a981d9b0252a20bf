# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions of a single TLS plan. ``test_secure.py`` follows clusters through several runs."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t
from pathlib import Path

import pytest
from cryptography import x509

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFiles, ObservedHost, ObservedPath
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import SigningCA
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import CLIENTS, Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.secure import (
    Secured,
    certificate_files_options,
    make_signer,
    plan_cluster_tls,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    DAY,
    FOREIGN_CA,
    IS_CA,
    NOW,
    OLD_CLIENT_CA,
    OLD_PEER_CA,
    PEER_CA,
    PUBLIC_KEY,
    TLS_DIR,
    blank_host,
    build_certificate,
    bundle,
    ca_texts,
    cluster_of,
    rotating_directory,
    running_member,
    tls_spec,
    with_extra_file,
    with_file,
    without_server,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import error_pattern, refusal_cases

DIRECTORY = Directory("/pki", texts=ca_texts())
MEMBER = running_member()
WITH_OLD_CAS = [running_member(number, clients=[OLD_CLIENT_CA], peers=[OLD_PEER_CA]) for number in (1, 2, 3)]
WITH_OLD_PEER_CA = [running_member(number, peers=[OLD_PEER_CA]) for number in (1, 2)]
ROTATED = running_member(clients=[CLIENT_CA, OLD_CLIENT_CA], peers=[PEER_CA, OLD_PEER_CA])
CA_IS_MISSING = ["authority-missing/directory"]
STALE_FILE = "ca-0123456789ab.crt"


def plan(
    *hosts: ObservedHost,
    directory: Directory = DIRECTORY,
    now: dt.datetime = NOW,
    variables: t.Mapping[str, t.Any] | None = None,
    complete: bool = True,
    **options: bool,
) -> Secured:
    specs, observed = cluster_of(*hosts, **(variables or {}))
    change = next_change(specs, observed, complete=complete)
    cluster = Cluster("etcd", tuple(specs), dict(observed), absent=(), others=())
    return plan_cluster_tls(cluster, change, directory, now, complete=complete, **options)


def refused(*hosts: ObservedHost, **options: t.Any) -> PlanRefused:
    with pytest.raises(PlanRefused) as caught:
        plan(*hosts, **options)
    return caught.value


def planned_update(*hosts: ObservedHost, **options: t.Any) -> Update:
    update = plan(*hosts, **options).update
    assert update is not None
    return update


def name_of(authority: SigningCA) -> str:
    return certificates.common_name(authority.certificate)


@pytest.fixture
def empty(tmp_path: Path) -> Directory:
    return Directory(str(tmp_path))


# --- CAs that the directory lacks ---


def test_a_converged_member_needs_no_update_and_no_note() -> None:
    secured = plan(MEMBER, has_left_behind_members=True)
    assert (secured.update, secured.notes, secured.needed.leaves) == (None, (), {})


@pytest.mark.parametrize("new_authority", [False, True])
def test_a_directory_with_other_cas_is_refused(new_authority: bool) -> None:
    assert refusal_cases(refused(WITH_OLD_CAS[0], new_authority=new_authority)) == CA_IS_MISSING


def test_the_refusal_tells_a_missing_directory_from_a_wrong_directory(empty: Directory) -> None:
    (wrong,), (missing,) = refused(WITH_OLD_CAS[0]).refusals, refused(MEMBER, directory=empty).refusals
    assert ("missing" in wrong.reason, "/pki" in wrong.remedy) == (False, True)
    assert ("missing" in missing.reason, empty.path in missing.remedy) == (True, False)


def test_unreadable_ca_files_are_only_repaired_from_an_existing_directory(empty: Directory) -> None:
    damaged = with_file(with_file(WITH_OLD_CAS[0], "ca-", text="damaged"), "peer-ca-", text="damaged")
    assert refusal_cases(refused(damaged, directory=empty)) == CA_IS_MISSING
    assert plan(damaged).needed.leaves


def test_a_peer_ca_that_another_cluster_has_rotated_away_stays_trusted() -> None:
    secured = plan(*WITH_OLD_PEER_CA)
    assert secured.update is not None
    assert secured.update.replaced_peers == bundle(OLD_PEER_CA)
    assert [name_of(OLD_PEER_CA) in note for note in secured.update_notes] == [True]


def test_a_single_member_changes_its_peer_ca_without_a_transition() -> None:
    secured = plan(WITH_OLD_PEER_CA[0])
    assert (secured.update, secured.needed.leaves) == (None, {"etcd1": ("peer",)})


@pytest.mark.parametrize(
    ("hosts", "complete"),
    [
        pytest.param(WITH_OLD_PEER_CA[:1], False, id="other members are absent"),
        pytest.param([WITH_OLD_PEER_CA[0], running_member(2, peers=[FOREIGN_CA])], True, id="the members disagree"),
        pytest.param(
            [running_member(number, clients=[CLIENT_CA, FOREIGN_CA], peers=[OLD_PEER_CA]) for number in (1, 2)],
            True,
            id="the directory also lacks a client CA",
        ),
    ],
)
def test_an_unknown_peer_ca_is_refused_without_an_explanation(hosts: list[ObservedHost], complete: bool) -> None:
    assert refusal_cases(refused(*hosts, complete=complete)) == CA_IS_MISSING


def test_a_chosen_directory_only_replaces_other_cas_on_request() -> None:
    chosen = Directory("/pki", texts=ca_texts(), is_chosen=True)
    assert refusal_cases(refused(WITH_OLD_CAS[0], directory=chosen)) == CA_IS_MISSING
    update = planned_update(WITH_OLD_CAS[0], directory=chosen, new_authority=True)
    assert (update.adopt, update.replace) == (True, False)


def test_a_chosen_directory_with_the_members_cas_is_rotated() -> None:
    chosen = Directory("/pki", texts=ca_texts(), is_chosen=True)
    secured = plan(MEMBER, directory=chosen, new_authority=True)
    assert secured.update is not None
    assert (secured.update.adopt, secured.update.replace) == (False, True)
    assert (secured.notes, secured.update_notes) == ((), ())


def test_a_chosen_directory_without_cas_gets_new_cas(tmp_path: Path) -> None:
    update = planned_update(MEMBER, directory=Directory(str(tmp_path), is_chosen=True), new_authority=True)
    assert (update.adopt, update.replace) == (False, True)


@pytest.mark.parametrize(
    ("hosts", "kept"),
    [
        pytest.param(WITH_OLD_CAS[:1], OLD_CLIENT_CA, id="a single member"),
        pytest.param([running_member(clients=[FOREIGN_CA]), *WITH_OLD_CAS[1:]], OLD_CLIENT_CA, id="the majority"),
        pytest.param(
            [with_file(WITH_OLD_CAS[0], "ca-", text=bundle(FOREIGN_CA)), WITH_OLD_CAS[1]],
            OLD_CLIENT_CA,
            id="the only intact file",
        ),
        pytest.param([with_file(WITH_OLD_CAS[0], "ca-", text=bundle(FOREIGN_CA))], FOREIGN_CA, id="no intact file"),
    ],
)
def test_the_most_credible_ca_stays_trusted_when_a_lost_directory_is_replaced(
    empty: Directory, hosts: list[ObservedHost], kept: SigningCA
) -> None:
    assert planned_update(*hosts, directory=empty, new_authority=True).trusted[CLIENTS] == bundle(kept)


# --- An interrupted bootstrap ---


def test_files_of_another_controller_only_stop_a_bootstrap_on_the_first_host() -> None:
    foreign = without_server(WITH_OLD_CAS[0])
    assert refusal_cases(refused(foreign)) == CA_IS_MISSING
    assert plan(foreign, new_authority=True).needed.leaves
    assert plan(without_server(MEMBER), foreign).needed.leaves


def test_files_of_another_controller_do_not_stop_a_host_from_joining() -> None:
    assert set(plan(without_server(WITH_OLD_CAS[0]), running_member(2)).needed.leaves) == {"etcd1"}


# --- Rotation and renewal ---


def test_a_rotation_waits_until_the_members_have_loaded_the_current_cas() -> None:
    directory = Directory("/pki", texts={**ca_texts(), "accepted": bundle(FOREIGN_CA)})
    assert plan(MEMBER, directory=directory, new_authority=True).update is None


def test_a_rotation_in_progress_is_continued_without_a_note() -> None:
    secured = plan(WITH_OLD_CAS[0], directory=rotating_directory(), new_authority=True)
    assert (secured.update, secured.notes) == (None, ())


def test_a_second_rotation_needs_the_previous_client_ca_to_be_removed() -> None:
    directory = Directory("/pki", texts={**ca_texts(), "previous-ca.crt": bundle(OLD_CLIENT_CA)})
    member = running_member(clients=[CLIENT_CA, OLD_CLIENT_CA])
    assert plan(member, directory=directory).notes == ()
    secured = plan(member, directory=directory, new_authority=True)
    assert secured.update is None
    assert ["/pki/previous-ca.crt" in note for note in secured.notes] == [True]


def test_the_previous_peer_ca_stays_for_absent_and_lost_members() -> None:
    directory = rotating_directory()
    assert planned_update(ROTATED, directory=directory).forget
    with_absent_member = plan(ROTATED, directory=directory, complete=False)
    assert (with_absent_member.update, with_absent_member.notes) == (None, ())
    after_failover = plan(ROTATED, directory=directory, has_left_behind_members=True)
    assert after_failover.update is None
    assert ["etcd_remove_members" in note for note in after_failover.notes] == [True]


@pytest.mark.parametrize("has_keys", [True, False])
def test_an_old_ca_is_renewed_if_its_key_is_available(tmp_path: Path, has_keys: bool) -> None:
    old = certificates.generate_ca("old", NOW - certificates.CA_LIFETIME + 5 * 365 * DAY)
    for name, text in ca_texts(clients=old).items():
        if has_keys or name.endswith(".crt"):
            (tmp_path / name).write_text(text)
    secured = plan(running_member(clients=[old]), directory=Directory(str(tmp_path)))
    assert (secured.update is not None, len(secured.notes)) == (has_keys, 0 if has_keys else 1)


def test_a_host_only_joins_if_the_members_accept_its_certificate() -> None:
    uncrossed = rotating_directory(is_cross_signed=False)
    error = refused(WITH_OLD_CAS[0], blank_host(2), directory=uncrossed)
    assert (refusal_cases(error), error.refusals[0].subject) == (["authority-missing/join"], "etcd2")
    assert plan(WITH_OLD_CAS[0], directory=uncrossed).needed.leaves == {"etcd1": ()}
    for member, directory in ((WITH_OLD_CAS[0], rotating_directory()), (ROTATED, uncrossed)):
        assert plan(member, blank_host(2), directory=directory).needed.leaves["etcd2"] == ("server", "peer")


# --- Signing ---


def test_names_that_the_ca_may_not_sign_are_refused_by_the_plan() -> None:
    company = build_certificate(IS_CA, x509.NameConstraints([x509.DNSName("example.com")], None))
    with pytest.raises(InvalidInput, match=error_pattern("authority/names")):
        plan(blank_host(), directory=Directory("/pki", texts=ca_texts(clients=company)))


@pytest.mark.parametrize("clock", [(NOW - DAY).timestamp(), (NOW + DAY).timestamp(), 0.0])
def test_a_clock_may_differ_by_a_day_or_be_unknown(clock: float) -> None:
    assert plan(dataclasses.replace(blank_host(), clock=clock)).needed.leaves


@pytest.mark.parametrize(("days", "side"), [(-1.01, "behind"), (1.01, "ahead")])
def test_a_clock_that_differs_by_more_than_a_day_is_refused(days: float, side: str) -> None:
    (refusal,) = refused(dataclasses.replace(blank_host(), clock=(NOW + days * DAY).timestamp())).refusals
    assert (refusal.code, refusal.subject) == ("clocks-differ", "etcd1")
    assert side in refusal.reason


def test_restrictions_of_peer_names_only_apply_to_members_with_peers() -> None:
    common_name = {"settings": {"peer-cert-allowed-cn": "etcd"}}
    assert plan(blank_host(), variables=common_name).needed.leaves
    hosts = blank_host(1), blank_host(2)
    assert set(refusal_cases(refused(*hosts, variables=common_name))) == {"variable-invalid/common-name"}
    assert plan(*hosts, variables={"settings": {"peer-cert-allowed-hostname": "localhost"}}).needed.leaves


@pytest.mark.parametrize("is_deleted", [False, True])
def test_nothing_is_signed_if_the_cas_have_changed_since_the_plan(empty: Directory, is_deleted: bool) -> None:
    digests = {kind: trust.digest for kind, trust in (DIRECTORY.trusts() or {}).items()}
    directory = empty if is_deleted else rotating_directory()
    sign = make_signer(directory, NOW, ["10.0.0.1"], ["peer"], digests, "etcd")
    with pytest.raises(PlanRefused) as caught:
        sign({"peer": PUBLIC_KEY})
    assert refusal_cases(caught.value) == ["authority-changed"]


# --- The options of the module certificate_files ---


@pytest.mark.parametrize(
    ("path", "files", "is_removed"),
    [
        pytest.param(f"{TLS_DIR}/{STALE_FILE}", ObservedFiles(), True, id="unused"),
        pytest.param(f"{TLS_DIR}/{STALE_FILE}", ObservedFiles(previous=True), False, id="a rollback may need it"),
        pytest.param(f"{TLS_DIR}/{STALE_FILE}", ObservedFiles(proxy=True), False, id="a proxy may need it"),
        pytest.param(
            f"{TLS_DIR}/{STALE_FILE}",
            ObservedFiles(environment={"ETCD_TRUSTED_CA_FILE": f"{TLS_DIR}/{STALE_FILE}"}),
            False,
            id="the next start needs it",
        ),
        pytest.param(f"{TLS_DIR}/company.crt", ObservedFiles(), False, id="a file of the user"),
        pytest.param(f"/etc/other/tls/{STALE_FILE}", ObservedFiles(), False, id="another instance"),
    ],
)
def test_only_unused_ca_files_of_the_instance_are_removed(path: str, files: ObservedFiles, is_removed: bool) -> None:
    host = dataclasses.replace(with_extra_file(MEMBER, path), files=files)
    assert certificate_files_options(tls_spec(), host, {}).get("absent", []) == ([STALE_FILE] if is_removed else [])


@pytest.mark.parametrize(
    ("files", "is_first"),
    [(ObservedFiles(), True), (ObservedFiles(environment={}), False), (ObservedFiles(bootstrap={}), False)],
)
def test_only_a_host_without_configuration_is_set_up_for_the_first_time(files: ObservedFiles, is_first: bool) -> None:
    host = dataclasses.replace(blank_host(), files=files)
    assert certificate_files_options(tls_spec(), host, {}).get("first", False) == is_first


@pytest.mark.parametrize(("data_owner", "owner", "read_only"), [("etcd", "etcd", True), ("old", "old", False)])
def test_the_keys_are_for_the_user_that_runs_the_server(data_owner: str, owner: str, read_only: bool) -> None:
    host = dataclasses.replace(MEMBER, directories=(ObservedPath("/var/lib/etcd", data_owner, data_owner, "0700"),))
    options = certificate_files_options(tls_spec(user="etcd", group="etcd"), host, {})
    assert (options["owner"], options.get("read_only", False)) == (owner, read_only)
