# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test revocations, the last step of a CA rotation, and what the status says about applications."""

from __future__ import annotations

import dataclasses
import datetime as dt
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Problem
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Member,
    ObservedFiles,
    ObservedProxy,
    ObservedRevocationList,
    encode,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import convert_field, to_strings
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.serial_numbers import (
    format_serial_number,
    parse_serial_number,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.applications import (
    diagnose_applications,
    format_applications,
    list_applications,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.revocations import diagnose_revoked_keys
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.inspection import CaState, with_requested_revocations
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.proxies import Proxy, read_proxies, record_proxy
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.record import (
    describe_certificate,
    read_record,
    read_revocations,
    record_certificate,
    record_removal,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.revocation import (
    format_serial_numbers,
    list_hosts_revocations,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster

DAY = dt.timedelta(days=1)
SETTING = "ETCD_CLIENT_CRL_FILE"
PUBLIC_KEY = certificates.make_key()[1]
OTHER_KEY = certificates.make_key()[1]


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    created = Cluster(tmp_path)
    created.run()
    return created


def issue(cluster: Cluster, host: str = "app1", key: str = PUBLIC_KEY) -> str:
    """Issue and record a certificate a minute after the previous step, and return its serial number."""
    cluster.now += dt.timedelta(minutes=1)
    authority = cluster.directory.authority("ca", cluster.now)
    text = certificates.sign(authority, key, [host], cluster.now, server=False, common_name="app")
    entry = describe_certificate(host, "/etc/app/client.crt", text, [authority.certificate])
    assert entry is not None
    record_certificate(cluster.directory, entry)
    return entry.serial_number


def revoke(cluster: Cluster, *serial_numbers: str, absent: t.Collection[str] = ()) -> list[set[str]]:
    cluster.set(revoked_certificates=serial_numbers)
    return cluster.run(absent=absent)


def read_lists(cluster: Cluster) -> set[tuple[str, ...]]:
    return {cluster.revocation_lists[spec.host].serial_numbers for spec in cluster.specs}


def refusal_codes(cluster: Cluster) -> set[str]:
    try:
        cluster.plan()
    except PlanRefused as refused:
        return {refusal.code for refusal in refused.refusals}
    return set()


def serial_number_of(text: str | None) -> str:
    return format_serial_number(certificates.read_certificates(text or "")[0].serial_number)


@pytest.mark.parametrize("text", ["0A1B", "a1b", "serial=0A1B", "0a:1b", "00:0A:1B", " 0A1B\n"])
def test_all_of_openssls_notations_are_the_same_serial_number(text: str) -> None:
    assert parse_serial_number(text) == "0A1B"


@pytest.mark.parametrize("text", ["", "00", "-1", "0x1A", "1_0", "a:1b", "client.crt", "8" + "0" * 39])
def test_other_text_is_no_serial_number(text: str) -> None:
    with pytest.raises(ValueError, match="serial number"):
        parse_serial_number(text)


def test_a_serial_number_that_yaml_has_converted_is_not_guessed() -> None:
    with pytest.raises(ValueError, match="quoted"):
        to_strings("[0100]")
    assert convert_field("revoked_certificates", [64]) == [64]


def test_only_the_first_revocation_changes_a_setting(cluster: Cluster) -> None:
    assert SETTING not in cluster.environments["etcd1"]
    assert revoke(cluster, "01") == [{SETTING}]
    cluster.set(revoked_certificates=("01", "02"))
    assert cluster.plan().needed.unfinished, "the next plan ends open connections"
    assert cluster.run() == [set()]
    assert (read_lists(cluster), cluster.run()) == ({("01", "02")}, [])


def test_a_stale_clone_revokes_more_but_never_less(cluster: Cluster, tmp_path: Path) -> None:
    revoke(cluster, "01")
    shutil.rmtree(tmp_path / "revoked")
    assert revoke(cluster) == []
    cluster.files["etcd3"], cluster.environments["etcd3"] = {}, {}
    del cluster.revocation_lists["etcd3"]
    revoke(cluster, "02")
    assert read_lists(cluster) == {("01", "02")}
    assert [path.name for path in (tmp_path / "revoked").iterdir()] == ["02"], "hosts decide nothing on the controller"


def test_empty_machines_get_the_list_without_the_variable(cluster: Cluster, tmp_path: Path) -> None:
    revoke(cluster, "01")
    restored = Cluster(tmp_path)
    restored.run()
    assert read_lists(restored) == {("01",)}
    assert SETTING in restored.environments["etcd1"]


@pytest.mark.parametrize("lists", [{}, {"etcd1": ObservedRevocationList(is_usable=False)}])
def test_a_lost_list_is_repaired_before_the_plan(cluster: Cluster, lists: dict[str, ObservedRevocationList]) -> None:
    revoke(cluster, "01")
    cluster.revocation_lists = dict(lists)
    assert cluster.plan().needed.expired
    assert (cluster.run(), read_lists(cluster)) == ([set()], {("01",)})


def test_the_list_outlasts_a_rotation(cluster: Cluster) -> None:
    revoke(cluster, "01")
    assert not any(SETTING in changed for changed in cluster.run(new_authority=True))
    assert read_lists(cluster) == {("01",)}


def test_a_run_that_cannot_sign_the_list_fails_before_any_change(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "ca.key").unlink()
    with pytest.raises(InvalidInput):
        revoke(cluster, "01")
    assert not cluster.revocation_lists


def test_members_and_cas_cannot_be_revoked(cluster: Cluster) -> None:
    cluster.run(new_authority=True)
    texts = [cluster.directory.read(name) for name in ("ca.crt", "peer-ca.crt", "previous-ca.crt", "ca-cross.crt")]
    for text in (*texts, cluster.files["etcd2"]["server.crt"], cluster.files["etcd2"]["peer.crt"]):
        cluster.set(revoked_certificates=(serial_number_of(text),))
        assert refusal_codes(cluster) == {"certificate-not-revocable"}
    assert revoke(cluster) == []


def test_a_member_that_was_revoked_in_its_absence_gets_a_new_key(cluster: Cluster) -> None:
    revoke(cluster, serial_number_of(cluster.files["etcd3"]["server.crt"]), absent=["etcd3"])
    assert cluster.plan().needed.new_keys == {"etcd3": ("server",)}
    cluster.run()
    assert cluster.run() == []


def test_the_operators_revoked_certificate_is_replaced(cluster: Cluster) -> None:
    write_operator_files(cluster.directory, [], NOW)
    key = cluster.directory.read("operator.key")
    revoke(cluster, serial_number_of(cluster.directory.read("operator.crt")))
    write_operator_files(cluster.directory, [], NOW)
    assert cluster.directory.read("operator.key") != key


@pytest.mark.parametrize(
    ("variables", "is_refused"),
    [
        ({"settings": {"client-crl-file": "/pki/own.crl"}}, True),
        ({"settings": {"client-crl-file": None}}, True),
        ({"tls": "optional"}, True),
        ({"tls": "false"}, True),
        ({"settings": {"listen-client-http-urls": "http://0.0.0.0:2381"}}, True),
        ({"settings": {"listen-client-http-urls": "https://0.0.0.0:2381"}, "version": "3.6.12"}, True),
        ({"settings": {"listen-client-http-urls": "https://0.0.0.0:2381"}, "version": "3.6.13"}, False),
        ({"settings": {"listen-client-http-urls": "https://0.0.0.0:2381"}, "version": "3.4.45"}, True),
        ({"settings": {"listen-client-http-urls": "http://127.0.0.1:2381"}}, False),
        ({"settings": {"listen-metrics-urls": "http://0.0.0.0:2381"}}, False),
        ({"version": "3.6.12"}, False),
        ({"tls": "false", "discovery_hosts": ("etcd1", "etcd2", "etcd3")}, False),
    ],
)
def test_a_list_that_would_not_work_is_refused(cluster: Cluster, variables: dict[str, t.Any], is_refused: bool) -> None:
    cluster.set(revoked_certificates=("01",), **variables)
    assert refusal_codes(cluster) == ({"revocation-ineffective"} if is_refused else set())
    cluster.set(revoked_certificates=())
    assert not refusal_codes(cluster)


def test_a_single_voter_needs_no_consent(cluster: Cluster) -> None:
    cluster.specs, cluster.members = cluster.specs[:1], (Member("etcd1", "etcd1", ("https://10.0.0.1:2380",), ()),)
    assert revoke(cluster, "01") == [{SETTING}]


@pytest.mark.parametrize("is_kept", [True, False], ids=["writable record", "read-only record"])
def test_a_revocation_includes_all_certificates_of_the_key(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, is_kept: bool
) -> None:
    of_key = [issue(cluster), issue(cluster), issue(cluster, "app2")]
    issue(cluster, key=OTHER_KEY)
    monkeypatch.setattr(type(cluster.directory), "is_kept", is_kept)
    revoke(cluster, of_key[1])
    assert {format_serial_numbers(int(text, 16) for text in each) for each in read_lists(cluster)} == {
        frozenset(of_key)
    }
    assert read_revocations(cluster.directory) == (set(of_key) if is_kept else set())
    assert cluster.run() == []
    assert not diagnose_keys(cluster)


def diagnose_keys(cluster: Cluster) -> list[Problem]:
    observed = cluster.observe()
    state = dataclasses.replace(read_state(cluster), revoked=read_revocations(cluster.directory))
    state = with_requested_revocations(state, map(encode, cluster.specs), list_hosts_revocations(observed))
    return list(diagnose_revoked_keys("etcd", list(observed.items()), state))


@pytest.mark.parametrize("has_record", [True, False], ids=["recorded", "only on the hosts"])
def test_an_earlier_revocation_is_only_reported(cluster: Cluster, tmp_path: Path, has_record: bool) -> None:
    revoked = issue(cluster)
    revoke(cluster, revoked)
    in_use = issue(cluster)
    if not has_record:
        shutil.rmtree(tmp_path / "revoked")
    assert cluster.run() == []
    (found,) = diagnose_keys(cluster)
    assert found.code == "revoked-key-accepted"
    assert (in_use in found.reason, revoked in found.reason) == (True, False)
    cluster.set(revoked_certificates=(revoked, in_use))
    assert not diagnose_keys(cluster), "the run that follows the remedy does not repeat the finding"


def test_an_expired_certificate_of_a_revoked_key_is_not_reported(cluster: Cluster) -> None:
    revoke(cluster, issue(cluster))
    issue(cluster)
    cluster.now += 4 * YEAR
    assert not diagnose_keys(cluster)


def test_the_plan_names_the_application_and_all_other_certificates_of_its_key(cluster: Cluster) -> None:
    first, *renewed = (issue(cluster) for _renewal in range(6))
    cluster.set(revoked_certificates=(first, "01"))
    assert not diagnose_keys(cluster)
    unknown, known, implied = cluster.plan().notes
    assert mentions(unknown, "01", "record")
    assert mentions(known, first, "app1:/etc/app/client.crt")
    assert mentions(implied, "app1:/etc/app/client.crt", *sorted(renewed))


def test_an_unreadable_entry_is_named_and_blocks_no_revocation(cluster: Cluster, tmp_path: Path) -> None:
    revoked, damaged = issue(cluster), issue(cluster)
    (entry,) = tmp_path.glob(f"issued/*/{damaged}.json")
    entry.write_text("<<<<<<<")
    cluster.set(revoked_certificates=(revoked,))
    assert any(str(entry) in note for note in cluster.plan().notes)


def list_unknown_serial_numbers(count: int) -> list[str]:
    return [format_serial_number(0xABC000 + number) for number in range(count)]


def test_many_revocations_are_counted_without_hiding_a_mistake(cluster: Cluster) -> None:
    *revoked, forgotten = (issue(cluster) for _renewal in range(6))
    cluster.set(revoked_certificates=(*revoked, "01"))
    unknown, known, implied = cluster.plan().notes
    assert mentions(unknown, "01", "record")
    assert mentions(known, "5", "app1:/etc/app/client.crt")
    assert mentions(implied, forgotten)
    assert not any(serial_number in known for serial_number in revoked)


def test_a_long_list_is_counted_in_the_plan_and_installed_completely(cluster: Cluster) -> None:
    serial_numbers = list_unknown_serial_numbers(1000)
    cluster.set(revoked_certificates=tuple(serial_numbers))
    secured = cluster.plan()
    (note,) = secured.notes
    for text in (note, *secured.needed.reasons.values()):
        assert "1,000" in text
        assert serial_numbers[1] not in text
    assert set(secured.needed.revocation_lists.values()) == {tuple(serial_numbers)}


def remove_application(cluster: Cluster) -> None:
    record_removal(cluster.directory, read_record(cluster.directory).applications[0])


@pytest.mark.parametrize(
    "remedy",
    [
        lambda cluster, _serial_number: issue(cluster),
        lambda cluster, _serial_number: cluster.set(allow_lockout=True),
        lambda cluster, serial_number: cluster.set(revoked_certificates=(serial_number,)),
        lambda cluster, _serial_number: remove_application(cluster),
        lambda cluster, _serial_number: setattr(cluster, "now", NOW + 4 * YEAR),
    ],
    ids=["issued", "overruled", "revoked", "removed", "expired"],
)
def test_a_rotation_does_not_end_while_an_application_needs_the_previous_ca(
    cluster: Cluster, tmp_path: Path, remedy: t.Callable[[Cluster, str], object]
) -> None:
    serial_number = issue(cluster)
    cluster.run(new_authority=True)
    (tmp_path / "previous-ca.crt").unlink()
    assert refusal_codes(cluster) == {"application-would-be-locked-out"}
    remedy(cluster, serial_number)
    assert "ETCD_TRUSTED_CA_FILE" in cluster.run()[0]
    cluster.set(allow_lockout=False)
    assert cluster.run() == []


def test_neither_a_revoked_successor_nor_an_unreadable_record_lets_a_rotation_end(
    cluster: Cluster, tmp_path: Path
) -> None:
    issue(cluster)
    cluster.run(new_authority=True)
    revoke(cluster, issue(cluster, key=OTHER_KEY))
    (tmp_path / "previous-ca.crt").unlink()
    assert refusal_codes(cluster) == {"application-would-be-locked-out"}
    for entry in tmp_path.glob("issued/*/*.json"):
        entry.write_text("[]")
    assert refusal_codes(cluster) == {"application-would-be-locked-out"}
    shutil.rmtree(tmp_path / "issued")
    assert not refusal_codes(cluster)


def read_state(cluster: Cluster) -> CaState:
    directory = cluster.directory
    return CaState(path=directory.path, record=read_record(directory), proxies=read_proxies(directory))


def list_valid(cluster: Cluster) -> list[list[str]]:
    applications = list_applications(read_state(cluster), cluster.observe().values())
    assert all(application.host in "".join(format_applications(applications)) for application in applications)
    return [[valid.serial_number for valid in application.certificates] for application in applications]


def diagnose(cluster: Cluster) -> list[Problem]:
    results = diagnose_applications("etcd", cluster.observe().values(), read_state(cluster))
    return [result for result in results if isinstance(result, Problem)]


def test_the_status_lists_what_any_member_accepts(cluster: Cluster) -> None:
    first, second = issue(cluster), issue(cluster, key=OTHER_KEY)
    assert list_valid(cluster) == [[first, second]]
    revoke(cluster, first, absent=["etcd3"])
    assert list_valid(cluster) == [[first, second]]
    cluster.run()
    remove_application(cluster)
    assert list_valid(cluster) == [[second]]
    revoke(cluster, second)
    assert list_valid(cluster) == []


def test_the_status_lists_what_a_proxy_accepts(cluster: Cluster) -> None:
    serial_number = issue(cluster)
    proxy = ObservedProxy("", {"TLS": "on"}, running=True, enabled=True, outdated=False)
    without_list = dataclasses.replace(cluster.observe()["etcd1"], process=None, files=ObservedFiles(), proxy=proxy)
    revoke(cluster, serial_number)
    (application,) = list_applications(read_state(cluster), [*cluster.observe().values(), without_list])
    assert [valid.serial_number for valid in application.certificates] == [serial_number]


def test_the_status_lists_what_a_recorded_proxy_accepts(cluster: Cluster) -> None:
    serial_number, proxy = issue(cluster), Proxy("app2", "etcd-proxy", "hosts.yml")
    record_proxy(cluster.directory, proxy, frozenset())
    revoke(cluster, serial_number)
    assert list_valid(cluster) == [[serial_number]]
    record_proxy(cluster.directory, proxy, {serial_number})
    assert list_valid(cluster) == [[]]


def test_only_the_newest_certificate_of_an_application_causes_a_finding(cluster: Cluster) -> None:
    issue(cluster), issue(cluster, "app2"), issue(cluster, "app3")
    cluster.now = NOW + 3 * YEAR - 31 * DAY
    assert not diagnose(cluster)
    cluster.now += 2 * DAY
    assert [found.code for found in diagnose(cluster)] == ["application-certificate-expiring"] * 3
    remove_application(cluster)
    issue(cluster, "app2")
    (found,) = diagnose(cluster)
    assert mentions(found.reason, "app3:/etc/app/client.crt")
    subprocess.run(found.remedy.split("`")[1].split(), check=True)
    assert not diagnose(cluster)


def test_an_application_keeps_the_directory_that_earlier_releases_have_recorded(cluster: Cluster) -> None:
    issue(cluster)
    assert cluster.directory.list_names("issued") == ["app1-etc-app-client-crt-1e85f98d224f"]
