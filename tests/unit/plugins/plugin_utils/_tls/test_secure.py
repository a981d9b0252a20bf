# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test enabling TLS, replacing the CAs and disabling TLS, over the plans of consecutive runs.

The fake members apply each plan at once: they receive the certificates, and then run with the new settings.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import check_tls, next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster as HostsOfCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import (
    CA_LIFETIME,
    SigningCA,
    cross_sign,
    generate_ca,
    serialize_ca,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import KINDS, PEERS, Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import plan_turns
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    CA,
    IDENTIFIER,
    authority_of_openssl,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path / "pki")


def test_a_new_cluster_gets_tls(cluster: Cluster) -> None:
    assert len(cluster.run()) == 1
    assert cluster.urls() == {("https", "https")}
    assert cluster.run() == []


@pytest.mark.parametrize("off", [False, "false"])
@pytest.mark.parametrize("tls", ["", "true"])
def test_turning_automatic_tls_off_keeps_the_collections_certificates(tmp_path: Path, tls: str, off: object) -> None:
    cluster = Cluster(tmp_path / "pki", tls=tls, settings={"auto-tls": off, "peer-auto-tls": off})
    assert list(check_tls(cluster.specs[0])) == []
    cluster.run()
    assert cluster.urls() == {("https", "https")}


@pytest.mark.parametrize(
    "variables",
    [{"address": "127.0.0.1"}, {"listen_address": "127.0.0.1"}, {"settings": {"cert-file": "/c"}}],
)
def test_loopback_clusters_and_own_certificates_get_no_ca(tmp_path: Path, variables: dict[str, t.Any]) -> None:
    cluster = Cluster(tmp_path / "pki", **variables)
    cluster.run()
    assert cluster.urls() == {("http", "http")}
    assert not (tmp_path / "pki").exists()


def test_a_new_cluster_without_a_directory_is_refused_and_an_older_one_goes_on(cluster: Cluster) -> None:
    cluster.directory = Directory("")
    with pytest.raises(PlanRefused, match=r"etcd_tls_dir is empty.* \[variable-invalid\]"):
        cluster.run()
    cluster.set(tls="false")
    cluster.run()
    cluster.set(tls="")
    assert cluster.run() == []
    assert cluster.urls() == {("http", "http")}


def test_a_running_cluster_keeps_its_tls_mode_by_default(cluster: Cluster) -> None:
    cluster.set(tls="false")
    cluster.run()
    for tls, urls in (("", ("http", "http")), ("optional", ("http,https", "https")), ("", ("http,https", "https"))):
        cluster.set(tls=tls)
        cluster.run()
        assert cluster.urls() == {urls}


@pytest.mark.parametrize("listens", ["https://10.0.0.1:2379,http://127.0.0.1:2381", "http://127.0.0.1:2379"])
def test_another_listener_of_one_member_opens_no_other(cluster: Cluster, listens: str) -> None:
    cluster.run()
    cluster.specs[0] = dataclasses.replace(cluster.specs[0], settings={"listen-client-urls": listens})
    assert cluster.run() == [{"ETCD_LISTEN_CLIENT_URLS"}]
    assert cluster.run() == []
    del cluster.environments["etcd1"]
    assert cluster.urls() == {("https", "https")}


def test_clients_are_never_cut_off_on_the_way(cluster: Cluster) -> None:
    cluster.set(tls="false")
    cluster.run()
    for tls, rolls in (("optional", 2), ("true", 1), ("optional", 1), ("false", 2)):
        cluster.set(tls=tls)
        assert not next_change(cluster.specs, cluster.observe()).cut_off
        assert len(cluster.run()) == rolls, tls
        assert cluster.run() == []
    assert cluster.urls() == {("http", "http")}
    assert not any("TLS" in name or "CERT" in name for name in cluster.environments["etcd1"])
    cluster.set(tls="true")
    assert next_change(cluster.specs, cluster.observe()).cut_off == ("etcd1", "etcd2", "etcd3")


def test_certificates_are_renewed_at_half_of_their_lifetime(cluster: Cluster) -> None:
    cluster.set(tls_member_lifetime="1095d")
    cluster.run()
    cluster.now = NOW + YEAR
    assert cluster.run() == []
    cluster.now = NOW + 2 * YEAR
    assert cluster.run() == [set()], "certificates only, and no server restarts"
    assert cluster.run() == []


@pytest.mark.parametrize("days", [-2, 2])
def test_nothing_is_signed_while_clocks_differ(cluster: Cluster, days: int) -> None:
    cluster.run()
    cluster.behind = days * 86400
    assert cluster.run() == []
    cluster.set(tls_names=("etcd.example.com",))
    with pytest.raises(PlanRefused) as caught:
        cluster.run()
    assert {refusal.code for refusal in caught.value.refusals} == {"clocks-differ"}


def test_a_ca_of_today_is_not_valid_on_hosts_whose_clocks_are_behind(cluster: Cluster) -> None:
    company = Path(cluster.directory.path)
    company.mkdir()
    authority_of_openssl(company, CA, IDENTIFIER)
    cluster.now, cluster.behind = dt.datetime.now(dt.timezone.utc), 600
    with pytest.raises(PlanRefused, match="10 min behind"):
        cluster.run()
    cluster.behind = 0
    assert cluster.run()


def test_a_ca_that_may_not_sign_for_members_is_refused_before_anything_changes(cluster: Cluster) -> None:
    company = Path(cluster.directory.path)
    company.mkdir()
    authority_of_openssl(company, CA, IDENTIFIER, "nameConstraints=critical,permitted;DNS:example.com")
    before = sorted(path.name for path in company.iterdir())
    cluster.now = dt.datetime.now(dt.timezone.utc)
    with pytest.raises(InvalidInput, match=" etcd1, localhost "):
        cluster.run()
    assert sorted(path.name for path in company.iterdir()) == before


def test_an_intermediate_ca_that_expires_soon_is_named(cluster: Cluster) -> None:
    """Only those who issued it can renew it."""
    root, issuing = (generate_ca(name, NOW) for name in ("root", "issuing"))
    company = Path(cluster.directory.path)
    company.mkdir()
    for name, text in zip(("ca.crt", "ca.key"), serialize_ca(SigningCA(cross_sign(root, issuing, NOW), issuing.key))):
        (company / name).write_text(text)
    assert not cluster.plan().notes
    cluster.now = NOW + CA_LIFETIME - dt.timedelta(days=20)
    (note,) = cluster.plan().notes
    assert f"{company}/ca.crt expires on " in note


def test_a_ca_is_renewed_at_half_of_its_time(cluster: Cluster) -> None:
    cluster.run()
    cluster.now = NOW + 11 * YEAR
    assert any("ETCD_TRUSTED_CA_FILE" in changed for changed in cluster.run())
    assert cluster.run() == []


@pytest.mark.parametrize("years", [2, 11])
def test_a_renewal_is_postponed_without_the_key(cluster: Cluster, years: int) -> None:
    """A run with nothing to sign must be possible, such as one that brings the quorum back."""
    cluster.set(tls_member_lifetime="1095d")
    cluster.run()
    keys = [Path(cluster.directory.path, f"{kind}.key") for kind in KINDS]
    texts = [key.read_text() for key in keys]
    for key in keys:
        key.unlink()
    if years > 2:  # the members' certificates were renewed, but not yet the authorities
        cluster.now = NOW + 9 * YEAR
        for key, text in zip(keys, texts):
            key.write_text(text)
        cluster.run()
        for key in keys:
            key.unlink()
    cluster.now = NOW + years * YEAR
    hosts = {
        host: dataclasses.replace(
            found,
            process=None,
            local=None,
            data=dataclasses.replace(found.data, wal_path="/var/lib/etcd/member/wal", cluster_id="c", last_index=9),
        )
        for host, found in cluster.observe().items()
    }
    stopped = HostsOfCluster("etcd", tuple(cluster.specs), hosts, (), ())
    _cluster, secured, _desired, made = plan_turns(stopped, cluster.directory, cluster.now)
    assert made.kind == "cold-start"
    assert "ca.key is missing" in secured.notes[0]
    accepted = Path(cluster.directory.path, "accepted")
    accepted.mkdir()
    (accepted / "company.crt").write_text(cluster.directory.read("peer-ca.crt") or "")
    assert cluster.run() == [{"ETCD_TRUSTED_CA_FILE"}], "nothing is signed for this, either"
    cluster.now += 2 * YEAR
    with pytest.raises(InvalidInput, match=r"ca\.key is missing"):
        cluster.plan()


def test_an_expired_ca_can_be_replaced(cluster: Cluster) -> None:
    cluster.run()
    cluster.now = NOW + 21 * YEAR
    cluster.run(new_authority=True)
    assert cluster.run() == []


def test_expired_certificates_are_replaced_before_the_plan(cluster: Cluster) -> None:
    cluster.set(tls_member_lifetime="1095d")
    cluster.run()
    cluster.now = NOW + 4 * YEAR
    planned = cluster.plan()
    assert planned.needed.expired
    assert sorted(planned.needed.reasons) == ["etcd1", "etcd2", "etcd3"]
    assert cluster.run() == [set()]


@pytest.mark.parametrize("text", [None, "x"])
def test_lost_certificates_are_replaced_before_the_plan(cluster: Cluster, text: str | None) -> None:
    cluster.run()
    for files in cluster.files.values():
        del files["peer.crt"]
        files.update({} if text is None else {"peer.crt": text})
    assert cluster.plan().needed.expired
    assert cluster.run() == [set()]
    assert not cluster.plan().needed.leaves


def test_a_new_name_replaces_the_certificates_without_a_restart(cluster: Cluster) -> None:
    cluster.run()
    cluster.set(tls_names=("etcd.example.com",))
    assert mentions(cluster.plan().needed.reasons["etcd1"], "server.crt", "etcd.example.com;", "etcd.example.com")
    assert cluster.run() == [set()]


def test_a_plan_knows_how_the_ca_for_clients_changes(cluster: Cluster) -> None:
    assert cluster.plan().client_ca == (False, (), frozenset())
    cluster.run()
    assert cluster.plan().client_ca == (False, (), frozenset())
    cluster.run(new_authority=True, absent=["etcd3"])
    assert cluster.plan().client_ca == (False, (), frozenset())
    cluster.run()
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    change = cluster.plan().client_ca
    assert (change.is_new, len(change.dropped)) == (False, 1)
    cluster.run()
    assert cluster.plan(new_authority=True).client_ca == (True, (), frozenset())


def test_a_rotation_takes_two_rolling_restarts_and_is_not_repeated(cluster: Cluster) -> None:
    cluster.run()
    rounds = cluster.run(new_authority=True)
    assert [changed & {"ETCD_TRUSTED_CA_FILE", "ETCD_PEER_TRUSTED_CA_FILE"} for changed in rounds] == [
        {"ETCD_TRUSTED_CA_FILE", "ETCD_PEER_TRUSTED_CA_FILE"},
        {"ETCD_PEER_TRUSTED_CA_FILE"},
    ]
    assert cluster.run() == []
    assert cluster.run(new_authority=True) == [], "as after a run that was killed"
    (note,) = cluster.plan(new_authority=True).notes
    assert "previous-ca.crt" in note
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    assert cluster.run() == [{"ETCD_TRUSTED_CA_FILE"}]
    assert not cluster.plan(new_authority=True).notes


def test_a_new_ca_waits_for_an_absent_member(cluster: Cluster) -> None:
    """It trusts the previous authority alone, and must still be accepted when it comes back."""
    cluster.run()
    cluster.run(new_authority=True, absent=["etcd3"])
    trusts = cluster.directory.trusts() or {}
    assert all(trust.previous for trust in trusts.values())
    cluster.run()
    assert not (cluster.directory.trusts() or {})["peer-ca"].previous


@pytest.mark.parametrize(("before", "after"), [("false", "optional"), ("optional", "false")])
def test_members_stay_connected_to_an_absent_one(cluster: Cluster, before: str, after: str) -> None:
    cluster.set(tls=before)
    cluster.run()
    absent = dict(cluster.environments["etcd3"])
    cluster.set(tls=after)
    cluster.run(absent=["etcd3"])
    assert cluster.environments["etcd3"] == absent
    for one in cluster.environments.values():
        for other in cluster.environments.values():
            assert other["ETCD_LISTEN_PEER_URLS"].startswith("http:") or one.get("ETCD_PEER_TRUSTED_CA_FILE")
    cluster.run()
    assert cluster.urls() == {("http,https", "https") if after == "optional" else ("http", "http")}


def test_a_new_ca_without_the_former_one_waits_for_an_absent_member(cluster: Cluster, tmp_path: Path) -> None:
    cluster.run()
    former = cluster.environments["etcd3"]["ETCD_PEER_TRUSTED_CA_FILE"]
    cluster.directory = Directory(str(tmp_path / "other"))
    certificates = {host: cluster.files[host]["peer.crt"] for host in ("etcd1", "etcd2")}
    cluster.run(new_authority=True, absent=["etcd3"])
    assert cluster.environments["etcd3"]["ETCD_PEER_TRUSTED_CA_FILE"] == former
    assert {host: cluster.files[host]["peer.crt"] for host in certificates} == certificates, "etcd3 accepts no others"
    cluster.run()
    assert len({found["ETCD_PEER_TRUSTED_CA_FILE"] for found in cluster.environments.values()}) == 1
    assert all(cluster.files[host]["peer.crt"] != text for host, text in certificates.items())


def test_only_one_of_two_concurrent_controllers_may_bootstrap(cluster: Cluster, tmp_path: Path) -> None:
    """Each has got some of the hosts, and neither has started a server. The one that got the first host can go on."""
    one, other = cluster.directory, Directory(str(tmp_path / "other"))
    for directory, hosts in ((other, ("etcd2", "etcd3")), (one, ("etcd1",))):
        cluster.directory = directory
        planned = cluster.plan(new_authority=directory is one)
        for host in hosts:
            cluster.certify(planned, host, ("peer", "server"))
    cluster.directory = other
    with pytest.raises(PlanRefused) as caught:
        cluster.plan()
    assert {refusal.code for refusal in caught.value.refusals} == {"authority-missing"}
    cluster.directory = one
    assert sorted(cluster.plan().needed.leaves) == ["etcd1", "etcd2", "etcd3"], "each host is asked before a start"
    assert len(cluster.run()) == 1
    assert cluster.run() == []


def test_a_lost_directory_is_refused_until_the_user_asks_for_a_new_ca(cluster: Cluster, tmp_path: Path) -> None:
    cluster.run()
    cluster.directory = Directory(str(tmp_path / "empty"))
    with pytest.raises(PlanRefused) as caught:
        cluster.plan()
    assert {refusal.code for refusal in caught.value.refusals} == {"authority-missing"}
    assert "etcd_tls_authorities" in str(caught.value), "the way for jobs without files"
    cluster.run(new_authority=True)
    (trust,) = {cluster.files[host]["server.crt"] for host in ("etcd1",)}
    assert trust, "applications trust the previous authority alone, so its certificates stay"
    before = cluster.files["etcd1"]["server.crt"]
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    cluster.run()
    assert cluster.files["etcd1"]["server.crt"] != before
    assert cluster.run() == []


@pytest.mark.parametrize("lost", [True, False])
def test_nobody_joins_with_a_certificate_that_members_do_not_accept_yet(
    cluster: Cluster, tmp_path: Path, lost: bool
) -> None:
    """Members join before others restart. They accept a new authority at once if the previous one has signed it."""
    cluster.run()
    cluster.environments["etcd3"], cluster.files["etcd3"] = {}, {}
    if not lost:
        assert cluster.plan(new_authority=True).needed.leaves
        return
    cluster.directory = Directory(str(tmp_path / "empty"))
    with pytest.raises(PlanRefused, match="etcd3 cannot join yet"):
        cluster.plan(new_authority=True)
    assert not (tmp_path / "empty").exists()
    *members, new = cluster.specs
    cluster.specs = members
    cluster.run(new_authority=True)
    cluster.specs = [*members, new]
    assert cluster.run()


@pytest.mark.parametrize("text", [None, "x"])
@pytest.mark.parametrize("hosts", [("etcd1",), ("etcd1", "etcd2", "etcd3")])
def test_members_whose_cas_are_lost_or_damaged_get_no_new_one(
    cluster: Cluster, tmp_path: Path, hosts: t.Sequence[str], text: str | None
) -> None:
    """They would reject each other."""
    cluster.run()
    for files in map(cluster.files.__getitem__, hosts):
        for name in [name for name in files if "ca-" in name]:
            del files[name]
            files.update({name: text} if text else {})
    directory, cluster.directory = cluster.directory, Directory(str(tmp_path / "empty"))
    with pytest.raises(PlanRefused) as caught:
        cluster.plan()
    assert {refusal.code for refusal in caught.value.refusals} == {"authority-missing"}
    cluster.directory = directory
    cluster.run()
    assert cluster.run() == []


def test_certificates_to_renew_wait_for_a_new_ca_that_members_accept(cluster: Cluster, tmp_path: Path) -> None:
    """The directory was lost, so the former authority has not signed the new one."""
    cluster.run()
    cluster.now = NOW + 2 * YEAR
    cluster.directory = Directory(str(tmp_path / "empty"))
    assert set(cluster.plan(new_authority=True).needed.leaves.values()) == {()}
    cluster.run(new_authority=True)
    assert cluster.run() == []


@pytest.mark.long
def test_clusters_with_a_common_directory_change_one_after_the_other(cluster: Cluster, tmp_path: Path) -> None:
    """The first one removes the peers' previous authority from there, which members of the other still have."""
    other = Cluster(Path(cluster.directory.path))
    for each in (cluster, other):
        each.run()
    shutil.copytree(cluster.directory.path, tmp_path / "copy")
    cluster.run(new_authority=True)

    planned = other.plan()
    for host, leaves in planned.needed.leaves.items():
        assert "peer" not in leaves, "members would reject each other"
        other.certify(planned, host, leaves)
    other.environments["etcd1"] = desired_member(planned.specs[0]).environment
    cluster.run()  # the other run was killed meanwhile
    assert not any("peer" in leaves for leaves in other.plan().needed.leaves.values())
    other.run()
    for each in (cluster, other):
        each.run()
        assert each.run() == []
    assert not (cluster.directory.trusts() or {})[PEERS].previous

    cluster.directory = Directory(str(tmp_path / "copy"))
    with pytest.raises(PlanRefused) as caught:
        cluster.plan()
    assert {refusal.code for refusal in caught.value.refusals} == {"authority-missing"}, "the copy is older"


def test_names_are_in_the_certificate_or_refused(cluster: Cluster) -> None:
    cluster.run()
    cluster.set(tls_names=("*.example.com", "Bücher.example", "2001:DB8::0:1"))
    planned = cluster.plan()
    names = planned.needed.names["etcd1"]
    assert {"*.example.com", "xn--bcher-kva.example", "2001:db8::1"} <= names.required <= names.signed
    assert "xn--bcher-kva.example" in planned.needed.reasons["etcd1"]
    assert not list(check_tls(planned.specs[0]))

    wrong = ("https://etcd.example.com", "etcd.example.com:2379", "straße.example")
    errors = list(check_tls(dataclasses.replace(planned.specs[0], tls_names=wrong)))
    assert [name in str(error) for name, error in zip(wrong, errors)] == [True] * 3


BEFORE_3_6, SINCE_3_6 = (f"ETCD_{prefix}PEER_SKIP_CLIENT_SAN_VERIFICATION" for prefix in ("EXPERIMENTAL_", ""))


@pytest.mark.long
@pytest.mark.parametrize(
    ("version", "name"),
    [("3.4.23", BEFORE_3_6), ("3.5.35", BEFORE_3_6), ("3.6.16", SINCE_3_6), ("3.7.3", SINCE_3_6)],
)
@pytest.mark.parametrize("address", ["2001:db8::1", "etcd.example.com"])
def test_peers_accept_connections_from_temporary_addresses(
    cluster: Cluster, version: str, name: str, address: str
) -> None:
    """A certificate has those of the day on which it was issued."""
    cluster.set(address=address, version=version)
    cluster.run()
    cluster.temporary = ("2001:db8::feed",)
    assert cluster.run() == [{name}]
    assert {found[name] for found in cluster.environments.values()} == {"true"}
    cluster.temporary = ()
    assert cluster.run() == [], "they are back soon"


def test_peers_by_ipv4_or_without_tls_check_nothing_else(cluster: Cluster) -> None:
    cluster.temporary = ("2001:db8::feed",)
    cluster.run()
    assert not any(SINCE_3_6 in found for found in cluster.environments.values())
    cluster.set(address="2001:db8::1", tls="false")
    cluster.run()
    assert not any(SINCE_3_6 in found for found in cluster.environments.values())


@pytest.mark.parametrize("name", [BEFORE_3_6, SINCE_3_6])
def test_the_users_check_of_peers_addresses_wins(cluster: Cluster, name: str) -> None:
    """3.6 knows both names, and exits if it gets both."""
    setting = name.replace("ETCD_", "", 1).replace("_", "-").lower()
    cluster.temporary = ("2001:db8::feed",)
    cluster.set(address="2001:db8::1", settings={setting: False})
    cluster.run()
    (chosen,) = {(found.get(BEFORE_3_6), found.get(SINCE_3_6)) for found in cluster.environments.values()}
    assert chosen == (("false", None) if name == BEFORE_3_6 else (None, "false"))


def test_a_member_without_peers_is_not_restarted_to_accept_them(cluster: Cluster) -> None:
    """A new one accepts them from the start."""
    cluster.specs = cluster.specs[:1]
    cluster.set(address="2001:db8::1")
    cluster.run()
    cluster.temporary = ("2001:db8::feed",)
    assert cluster.run() == []
    cluster.environments["etcd1"] = {}
    cluster.run()
    assert cluster.environments["etcd1"][SINCE_3_6] == "true"
