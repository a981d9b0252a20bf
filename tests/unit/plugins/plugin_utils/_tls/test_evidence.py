# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host reports forged certificates, CA files and IDs. The inventory still decides what is signed and trusted."""

from __future__ import annotations

import dataclasses
import fcntl
import os
import shutil
import typing as t
from pathlib import Path

import pytest
from ansible import constants
from ansible.parsing.vault import VaultLib, VaultSecret
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, ObservedPath
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.backup_directory import with_own_backup_directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import OWNER_FILE
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import assign_directory, claim
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster as HostsOfCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import (
    CLIENTS,
    PEERS,
    Directory,
    Update,
    ca_file_digest,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.evidence import TrustedFile, is_certified, majority_cas
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.own_directory import with_own_ca_directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.secure import certificate_files_options
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import plan_turns
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import builders
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    authority_with,
    rsa_key,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import error_pattern
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

FORGED_NAMES = ("*.example.org", "192.0.2.99", "bank.example.org")
FOREIGN = certificates.generate_ca("foreign", NOW)
FOREIGN_TEXT = certificates.to_pem(FOREIGN.certificate)
SETTINGS = {CLIENTS: "ETCD_TRUSTED_CA_FILE", PEERS: "ETCD_PEER_TRUSTED_CA_FILE"}


class Reporting(Cluster):
    """A cluster whose first host reports ``system`` and ``data`` in place of the truth."""

    def __init__(self, path: Path, *, company: bool = False) -> None:
        super().__init__(path)
        self.system: dict[str, t.Any] = {}
        self.data: dict[str, t.Any] = {}
        self.change: t.Callable[[ObservedHost], ObservedHost] = lambda host: host
        if company:
            path.mkdir()
            for name, text in zip(("ca.crt", "ca.key"), certificates.serialize_ca(authority_with(rsa_key()))):
                (path / name).write_text(text)

    def observe(self) -> dict[str, ObservedHost]:
        hosts = super().observe()
        first = hosts["etcd1"]
        system, data = dataclasses.replace(first.system, **self.system), dataclasses.replace(first.data, **self.data)
        return {**hosts, "etcd1": self.change(dataclasses.replace(first, system=system, data=data))}

    def names(self) -> set[str]:
        return certificates.subject_alt_names(certificates.read_certificates(self.files["etcd1"]["server.crt"])[0])

    def present(self, authority: certificates.SigningCA, names: t.Iterable[str], *, server: bool = True) -> None:
        signed = certificates.sign(authority, self.keys["etcd1"]["server"], names, NOW, server=server)
        self.files["etcd1"]["server.crt"] = signed

    def trusted_file(self, kind: str) -> str:
        return os.path.basename(self.environments["etcd1"][SETTINGS[kind]])

    def trust(self, kind: str, text: str) -> None:
        """Give the first host a CA file with a name that fits its content, as root on that host can."""
        name = f"{kind}-{ca_file_digest(text)}.crt"
        self.files["etcd1"][name] = text
        self.environments["etcd1"][SETTINGS[kind]] = f"/etc/etcd/tls/{name}"

    def spread(self) -> bool:
        """Return whether the foreign CA has reached the controller or another host."""
        texts = [path.read_text() for path in Path(self.directory.path).iterdir()]
        texts += [text for host in self.files if host != "etcd1" for text in self.files[host].values()]
        return any(FOREIGN_TEXT in text for text in texts)


@pytest.fixture
def cluster(tmp_path: Path) -> Reporting:
    made = Reporting(tmp_path / "pki")
    made.run()
    return made


# --- Names ---


@pytest.mark.parametrize("imitates", [False, True], ids=["self-signed", "with the CA's name and key identifier"])
def test_names_of_a_forged_certificate_are_not_signed(cluster: Reporting, imitates: bool) -> None:
    genuine, before = cluster.directory.authority(CLIENTS, NOW).certificate, cluster.names()
    forger = certificates.SigningCA(genuine if imitates else FOREIGN.certificate, FOREIGN.key)
    cluster.present(forger, [*before, *FORGED_NAMES])
    assert f"omits {', '.join(FORGED_NAMES)}" in cluster.plan().needed.reasons["etcd1"]
    cluster.run()
    assert cluster.names() == before
    assert certificates.has_issued(genuine, cluster.files["etcd1"]["server.crt"])


def test_names_of_an_applications_certificate_are_not_signed(cluster: Reporting) -> None:
    cluster.present(cluster.directory.authority(CLIENTS, NOW), FORGED_NAMES, server=False)
    cluster.run()
    assert cluster.names().isdisjoint(FORGED_NAMES)


def test_names_of_another_servers_certificate_are_not_signed_by_a_company(tmp_path: Path) -> None:
    cluster = Reporting(tmp_path / "pki", company=True)
    cluster.run()
    cluster.present(cluster.directory.authority(CLIENTS, NOW), ["localhost", *FORGED_NAMES])
    cluster.run()
    assert cluster.names().isdisjoint(FORGED_NAMES)


@pytest.mark.parametrize("company", [False, True])
def test_names_that_an_earlier_run_signed_are_kept(tmp_path: Path, company: bool) -> None:
    cluster = Reporting(tmp_path / "pki", company=company)
    cluster.set(tls_names=("*.lb.test",), tls_member_lifetime="1095d")
    assert cluster.plan().needed.reasons["etcd1"].endswith("adds the names *.lb.test, 10.0.0.1, etcd1")
    cluster.run()
    cluster.set(tls_names=())
    cluster.now = NOW + 4 * YEAR
    assert "adds" not in cluster.plan().needed.reasons["etcd1"]
    cluster.run()
    assert "*.lb.test" in cluster.names()


def test_names_are_kept_when_a_lost_ca_is_replaced(cluster: Reporting, tmp_path: Path) -> None:
    cluster.set(tls_names=("lb.test",))
    cluster.run()
    cluster.set(tls_names=())
    cluster.directory = Directory(str(tmp_path / "empty"))
    cluster.run(new_authority=True)
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    assert cluster.run()
    assert "lb.test" in cluster.names()


@pytest.mark.parametrize("source", ["hostname", "addresses", "peer URL", "default address"])
@pytest.mark.parametrize(("name", "company"), [("bank.example.org", True), ("*.example.org", False)])
def test_host_names_that_only_the_host_reports_are_not_signed(
    tmp_path: Path, source: str, name: str, company: bool
) -> None:
    cluster = Reporting(tmp_path / "pki", company=company)
    if source == "peer URL":
        cluster.data = {"peer_urls": {"etcd1": (f"https://{name}:2380",)}}
    elif source == "default address":
        cluster.specs[0] = dataclasses.replace(cluster.specs[0], address=name)
    else:
        cluster.system = {source: name if source == "hostname" else (name,)}
    cluster.run()
    assert name not in cluster.names()


def test_reported_names_that_are_signed_are_in_the_plan(cluster: Reporting) -> None:
    cluster.system = {"hostname": "new.example.org", "addresses": ("10.0.0.1", "10.9.0.1")}
    cluster.now = NOW + 11 * YEAR
    assert cluster.plan().needed.reasons["etcd1"].endswith("; adds the names 10.9.0.1, new.example.org")


@pytest.mark.parametrize(
    "make_key", [rsa_key, lambda: ec.generate_private_key(ec.SECP256R1()), ed25519.Ed25519PrivateKey.generate]
)
def test_signatures_are_verified_with_old_versions_of_cryptography(make_key: t.Callable[[], t.Any]) -> None:
    authority, public_key = authority_with(make_key()), certificates.make_key()[1]
    forger = certificates.SigningCA(authority.certificate, FOREIGN.key)
    genuine, forged = (
        certificates.read_certificates(certificates.sign(signer, public_key, ["a"], NOW))[0]
        for signer in (authority, forger)
    )
    certificates._verify_signature(authority.certificate, genuine)
    with pytest.raises(InvalidSignature):
        certificates._verify_signature(authority.certificate, forged)


# --- Trusted CAs ---


@pytest.mark.parametrize("kind", [CLIENTS, PEERS])
@pytest.mark.parametrize("appends", [False, True])
@pytest.mark.parametrize("size", [1, 2, 3])
def test_an_altered_ca_file_is_repaired_first(tmp_path: Path, kind: str, appends: bool, size: int) -> None:
    cluster = Reporting(tmp_path / "pki")
    del cluster.specs[size:]
    cluster.run()
    name = cluster.trusted_file(kind)
    genuine = cluster.files["etcd1"][name]
    cluster.files["etcd1"][name] = (genuine if appends else "") + FOREIGN_TEXT
    planned = cluster.plan().needed
    assert {host: name in reason for host, reason in planned.reasons.items()} == {"etcd1": True}
    assert planned.expired, "before any server restarts"
    assert cluster.run() == [set()]
    assert cluster.files["etcd1"][name] == genuine
    assert not cluster.spread()


@pytest.mark.parametrize("size", [1, 2, 3])
def test_one_host_cannot_add_a_ca_for_peers(tmp_path: Path, size: int) -> None:
    cluster = Reporting(tmp_path / "pki")
    del cluster.specs[size:]
    cluster.run()
    genuine = cluster.trusted_file(PEERS)
    cluster.trust(PEERS, FOREIGN_TEXT)
    assert cluster.plan().update is None
    assert not cluster.spread()
    cluster.run()
    assert cluster.trusted_file(PEERS) == genuine


def test_one_host_cannot_add_a_ca_when_a_lost_directory_is_replaced(cluster: Reporting, tmp_path: Path) -> None:
    cluster.trust(CLIENTS, cluster.files["etcd1"][cluster.trusted_file(CLIENTS)] + FOREIGN_TEXT)
    cluster.directory = Directory(str(tmp_path / "empty"))
    cluster.run(new_authority=True)
    assert not cluster.spread()


def test_the_plan_names_the_cas_that_are_taken_from_members(cluster: Reporting, tmp_path: Path) -> None:
    cluster.set(tls_new_authority=True)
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
    for check_mode in (True, False):
        secured = plan_turns(stopped, Directory(str(tmp_path / "new")), NOW, check_mode=check_mode).secured
        assert len([note for note in secured.notes if "keep trusting" in note and "CN=etcd etcd" in note]) == 2


# --- Ownership ---


def with_files(host: ObservedHost, **fields: t.Any) -> ObservedHost:
    return dataclasses.replace(
        host, certificates=tuple(dataclasses.replace(file, **fields) for file in host.certificates)
    )


def test_ownership_is_corrected_without_the_cas_key(cluster: Reporting) -> None:
    Path(cluster.directory.path, "ca.key").unlink()
    cluster.change = lambda host: with_files(host, unsafe="WRONG OWNER")
    planned = cluster.plan().needed
    assert planned.leaves == {"etcd1": ()}
    assert planned.reasons["etcd1"].endswith("WRONG OWNER")
    assert certificate_files_options(cluster.specs[0], cluster.observe()["etcd1"], {})["read_only"]


def test_a_running_server_keeps_its_keys_while_its_group_changes(cluster: Reporting) -> None:
    cluster.set(user="new", group="new")
    data = (ObservedPath("/var/lib/etcd", "etcd", "etcd", "0700"),)
    cluster.change = lambda host: dataclasses.replace(with_files(host, key_group="etcd"), directories=data)
    planned = cluster.plan()
    assert planned.needed.leaves == {"etcd1": ()}
    assert planned.needed.unfinished, "root takes the keys back after the restart"
    options = certificate_files_options(
        planned.specs[0], cluster.observe()["etcd1"], desired_member(planned.specs[0]).environment
    )
    assert (options["owner"], options["group"], options["group_reads"]) == ("etcd", "new", True)
    assert "read_only" not in options


# --- Another cluster's directory ---


class Site(Reporting):
    """A cluster of an inventory file in ``top``, in the network ``10.NUMBER.0.0``."""

    def __init__(self, top: Path, number: int, inventory: str, name: str = "etcd") -> None:
        super().__init__(top / ".etcd/pki" / name)
        self.inventory, self.name, self.data = inventory, name, {"cluster_id": f"c{number}"}
        self.specs = self.specs[:1]
        self.set(cluster=name, address=f"10.{number}.0.1", reached_at=f"10.{number}.0.1")
        (top / inventory).touch()

    def hosts(self) -> HostsOfCluster:
        return with_own_backup_directory(
            HostsOfCluster(self.name, tuple(self.specs), self.observe(), (), ()), [self.inventory]
        )

    def find(self) -> str:
        return with_own_ca_directory(self.hosts(), Directory)[0].specs[0].tls_dir

    def site(self) -> str:
        self.directory = Directory(self.find())
        self.run()
        claim(self.directory.path, self.hosts().owner)
        write_operator_files(self.directory, [f"https://{self.specs[0].address}:2379"], NOW)
        return os.path.basename(self.directory.path)

    def imitate(self, other: Site, how: str) -> None:
        """Report the public files of another cluster, and its ID or its address."""
        self.files["etcd1"] = dict(other.files["etcd1"])
        self.environments["etcd1"] = dict(other.environments["etcd1"])
        if how == "ID":
            self.data = dict(other.data)
        elif how == "address":
            self.set(address=other.specs[0].address)

    def can_sign_with(self, other: Site) -> bool:
        try:
            return Directory(self.find()).read("ca.key") == other.directory.read("ca.key")
        except InvalidInput as error:
            return "-e etcd_tls_dir=" not in error.remedy


@pytest.mark.parametrize("how", ["ID", "address", "files"])
@pytest.mark.parametrize("has_directory", [True, False])
@pytest.mark.parametrize("layout", ["beside", "one inventory", "copy", "unrecorded"])
def test_a_host_does_not_get_another_clusters_ca(tmp_path: Path, how: str, has_directory: bool, layout: str) -> None:
    top = tmp_path / "project"
    top.mkdir()
    production = Site(top, 1, "prod.yml")
    production.site()
    if layout == "copy":
        staging = Site(shutil.copytree(top, tmp_path / "copy"), 2, "prod.yml")
    else:
        staging = Site(top, 2, "prod.yml", "events") if layout == "one inventory" else Site(top, 2, "staging.yml")
    if has_directory:
        staging.site()
    if layout == "unrecorded":
        Path(production.directory.path, OWNER_FILE).unlink()
    staging.imitate(production, how)
    assert not staging.can_sign_with(production)


def test_an_id_that_a_host_had_recorded_does_not_mislead_its_real_owner(tmp_path: Path) -> None:
    staging, production = Site(tmp_path, 2, "staging.yml"), Site(tmp_path, 1, "prod.yml")
    assert (staging.site(), production.site()) == ("etcd", "etcd-2")
    staging.data = dict(production.data)
    assert staging.site() == "etcd"
    assign_directory(staging.directory.path, staging.hosts().owner)
    assert Path(production.directory.path, OWNER_FILE).exists()
    assert production.site() == "etcd-2"


def test_a_cluster_keeps_its_ca_in_another_inventory_or_at_another_address(tmp_path: Path) -> None:
    production = Site(tmp_path, 1, "prod.yml")
    production.site()
    production.set(reached_at="10.9.0.1")
    assert production.find() == production.directory.path
    production.inventory = "renamed.yml"
    with pytest.raises(InvalidInput, match="-e etcd_tls_dir="):
        production.find()
    production.set(reached_at="etcd1")
    assert production.find() == production.directory.path, "its certificate has this name"


# --- The directory on the controller ---


def test_a_lock_on_the_directory_itself_blocks_nothing(tmp_path: Path) -> None:
    """After a clone, every user can take that lock."""
    descriptor = os.open(tmp_path, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        assert Directory(str(tmp_path)).apply(Update("etcd"), NOW)
    finally:
        os.close(descriptor)


def test_keys_are_encrypted_with_the_chosen_vault_identity(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    dev, prod = (("dev", VaultSecret(b"one")), ("prod", VaultSecret(b"two")))
    directory = Directory(str(tmp_path), VaultLib([dev, prod]))

    def choose() -> None:
        assert not list(tmp_path.iterdir())
        monkeypatch.setattr(constants, "DEFAULT_VAULT_ENCRYPT_IDENTITY", "prod")
        directory.apply(Update("etcd"), NOW)

    tried(
        lambda: directory.apply(Update("etcd"), NOW),
        choose,
        mentions=["ANSIBLE_VAULT_ENCRYPT_IDENTITY", "vault_encrypt_identity", "ansible.cfg"],
    )
    assert Directory(str(tmp_path), VaultLib([prod])).authority(CLIENTS, NOW).key
    with pytest.raises(InvalidInput, match=error_pattern("etcd_tls_dir/encrypted")):
        Directory(str(tmp_path), VaultLib([dev])).authority(CLIENTS, NOW)


@pytest.mark.parametrize(("agreeing", "others", "is_believed"), [(1, 0, False), (2, 2, False), (2, 1, True)])
def test_an_unknown_ca_needs_a_majority_of_at_least_two_members(agreeing: int, others: int, is_believed: bool) -> None:
    texts = [FOREIGN_TEXT] * agreeing + [builders.bundle(builders.PEER_CA)] * others
    files = [TrustedFile(f"/etc/etcd/tls/ca-{ca_file_digest(text)}.crt", text) for text in texts]
    assert (FOREIGN.certificate in majority_cas(files)) == is_believed


@pytest.mark.parametrize(("address", "is_proof"), [("10.0.0.1", True), ("10.0.0.2", False), ("127.0.0.1", False)])
def test_a_certificate_only_proves_membership_for_the_hosts_own_address(address: str, is_proof: bool) -> None:
    spec = builders.tls_spec(address=address)
    assert is_certified(spec, builders.running_member(), [builders.CLIENT_CA.certificate]) == is_proof
