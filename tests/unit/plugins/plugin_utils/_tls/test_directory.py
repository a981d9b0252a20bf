# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import concurrent.futures
import contextlib
import datetime as dt
import errno
import fcntl
import os
import ssl
import stat
import threading
import traceback
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.template import Templar
from cryptography import x509

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.lock_file import LOCK_FILE
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import is_pair, make_key
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import (
    KINDS,
    PEERS,
    Directory,
    Update,
    open_ca_directory,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory_content import DirectoryContent
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import (
    controller_client_urls,
    write_operator_files,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.prepare_tls import note_operator_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.record import read_revocations, record_revocations
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import builders
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    FOREIGN_CA,
    OLD_CLIENT_CA,
    OLD_PEER_CA,
    PUBLIC_KEY,
    bundle,
    ca_texts,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import verify
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import error_pattern
from ansible_collections.quorum.etcd.tests.unit.support.desired import BY_DNS, spec
from ansible_collections.quorum.etcd.tests.unit.support.openssl import create_self_signed

NOW = dt.datetime.now(dt.timezone.utc)
CREATE = Update("etcd")
VAULT = VaultLib([("default", VaultSecret(b"secret"))])


def created(path: Path, vault: VaultLib | None = None) -> Directory:
    directory = Directory(str(path / "pki"), vault)
    assert directory.apply(CREATE, NOW)
    return directory


def digests(directory: Directory) -> list[str]:
    trusts = directory.trusts()
    assert trusts is not None
    return [trusts[kind].digest for kind in KINDS]


def test_cas_are_created_once_with_private_keys(tmp_path: Path) -> None:
    directory = Directory(str(tmp_path / "pki"))
    assert directory.trusts() is None
    assert directory.apply(CREATE, NOW)
    before = digests(directory)
    assert not directory.apply(CREATE, NOW)
    assert digests(directory) == before
    for kind in KINDS:
        assert stat.S_IMODE(os.stat(f"{directory.path}/{kind}.key").st_mode) == 0o600
        assert directory.authority(kind, NOW).certificate == (directory.trusts() or {})[kind].authority


@pytest.mark.parametrize("moved", [0, 2, 4])
@pytest.mark.parametrize("number", [0, 3, 5])
def test_a_preview_is_consistent_while_another_host_creates_the_cas(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int, moved: int
) -> None:
    """The other one is at work when this one reads its file ``number``, and has moved some files to their places."""
    directory, another, reads = Directory(str(tmp_path / "pki")), Directory(str(tmp_path / "pki")), iter(range(99))
    read, replace, moves = Directory.read, os.replace, iter(range(99))

    def stopping(source: str, target: str) -> None:
        if "/.new/" in source and next(moves) == moved:
            raise KeyboardInterrupt
        replace(source, target)

    def reading(one: Directory, name: str) -> str | None:
        if one is directory and next(reads) == number:
            with monkeypatch.context() as patched, contextlib.suppress(KeyboardInterrupt):
                patched.setattr(os, "replace", stopping)
                another.apply(CREATE, NOW)
        return read(one, name)

    monkeypatch.setattr(Directory, "read", reading)
    preview = directory.preview(CREATE, NOW)
    assert digests(preview) == digests(directory)
    assert preview.authority("ca", NOW).certificate == directory.authority("ca", NOW).certificate


def test_runs_at_the_same_time_create_one_ca(tmp_path: Path) -> None:
    """Locks of the directory are as good between threads as between processes."""
    together = threading.Barrier(8)

    def apply(_run: int) -> list[str]:
        directory = Directory(str(tmp_path / "pki"))
        together.wait()
        directory.apply(CREATE, NOW)
        return digests(directory)

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        first, *others = pool.map(apply, range(8))
    assert others == [first] * 7


def test_an_update_that_was_killed_is_finished(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory = created(tmp_path)
    before = digests(directory)
    replace, moved = os.replace, []

    def killed(source: str, destination: str) -> None:
        if "/.new/" in source:
            moved.append(source)
            if len(moved) == 3:
                raise KeyboardInterrupt
        replace(source, destination)

    with monkeypatch.context() as patch:
        patch.setattr(os, "replace", killed)
        with pytest.raises(KeyboardInterrupt):
            directory.apply(Update("etcd", replace=True), NOW)
    after = digests(directory)
    assert not set(after) & set(before)
    for kind in KINDS:
        directory.authority(kind, NOW)
    assert not directory.apply(Update("etcd", replace=True), NOW), "the change is under way"
    assert digests(directory) == after


def test_a_new_ca_keeps_the_previous_one_accepted(tmp_path: Path) -> None:
    directory = created(tmp_path)
    before = directory.trusts() or {}
    preview = directory.preview(Update("etcd", replace=True), NOW)
    assert digests(preview) != digests(directory), "nothing is written"
    directory.apply(Update("etcd", replace=True), NOW)
    after = directory.trusts() or {}
    for kind in KINDS:
        assert after[kind].previous == (before[kind].authority,)
        assert after[kind].crossed
        assert len(directory.authority(kind, NOW).chain) == 1
    directory.apply(Update("etcd", forget=True), NOW)
    assert not (directory.trusts() or {})[PEERS].previous
    assert not os.path.exists(f"{directory.path}/previous-{PEERS}.crt")


@pytest.mark.long
def test_a_ca_that_may_not_sign_others_is_replaced_in_turns(tmp_path: Path) -> None:
    """Whatever only trusts the previous one would reject certificates of the new one."""
    company = tmp_path / "pki"
    company.mkdir()
    options = ["-days", "9000", "-addext", "basicConstraints=critical,CA:TRUE,pathlen:0"]
    create_self_signed(company, "ca", *options, subject="/CN=company", key_type="rsa:2048")
    directory = Directory(str(company))
    now = dt.datetime.now(dt.timezone.utc)
    directory.apply(CREATE, now)
    write_operator_files(directory, ["https://a:2379"], now)
    operator = directory.read("operator.crt")
    directory.apply(Update("etcd", replace=True), now)
    trusts = directory.trusts() or {}
    assert trusts["ca"].previous
    assert not trusts["ca"].crossed
    write_operator_files(directory, ["https://a:2379"], now)
    assert directory.read("operator.crt") == operator, "members do not accept another one yet"
    assert not directory.authority("ca", now).chain
    assert trusts[PEERS].crossed, "the collection's own may"
    assert f"ETCDCTL_CACERT={company}/operator.ca.crt" in (company / "etcdctl.env").read_text()
    both = [(company / f"{name}.crt").read_text() for name in ("ca", "previous-ca")]
    assert (company / "operator.ca.crt").read_text() == "".join(both)


def test_applications_that_only_trust_a_companys_root_accept_a_new_ca(tmp_path: Path) -> None:
    root, issuing = (certificates.generate_ca(name, NOW) for name in ("root", "issuing"))
    own = certificates.SigningCA(certificates.cross_sign(root, issuing, NOW), issuing.key)
    company = tmp_path / "pki"
    company.mkdir()
    for name, text in zip(("ca.crt", "ca.key"), certificates.serialize_ca(own)):
        (company / name).write_text(text)
    directory = Directory(str(company))
    directory.apply(CREATE, NOW)
    directory.apply(Update("etcd", replace=True), NOW)
    signed = certificates.sign(directory.authority("ca", NOW), make_key()[1], ["a"], NOW)
    assert verify(tmp_path, signed, root) == ""


def test_a_lost_directory_starts_with_what_members_trust(tmp_path: Path) -> None:
    lost = created(tmp_path / "lost").trusts() or {}
    directory = Directory(str(tmp_path / "new"))
    directory.apply(Update("etcd", replace=True, trusted={kind: one.text for kind, one in lost.items()}), NOW)
    for kind, trust in (directory.trusts() or {}).items():
        assert trust.previous == (lost[kind].authority,)
        assert not trust.crossed, "its key is lost, too"


def test_cas_are_renewed_with_their_keys(tmp_path: Path) -> None:
    directory = created(tmp_path)
    later = NOW + dt.timedelta(days=11 * 365)
    assert not directory.needs_renewal(directory.trusts() or {}, NOW)
    assert directory.needs_renewal(directory.trusts() or {}, later)
    key = directory.read("ca.key")
    assert directory.apply(CREATE, later)
    assert directory.read("ca.key") == key
    assert not directory.needs_renewal(directory.trusts() or {}, later)


def test_further_cas_in_a_file_outlast_its_renewal(tmp_path: Path) -> None:
    """Clients may have certificates of them."""
    directory, company = created(tmp_path), created(tmp_path / "company").read("ca.crt") or ""
    with Path(directory.path, "ca.crt").open("a") as file:
        file.write(company)
    for later in (NOW, NOW + dt.timedelta(days=11 * 365)):
        assert directory.apply(CREATE, later) == (later != NOW)
        assert company in (directory.trusts() or {})["ca"].text
        directory.authority("ca", later)


def test_new_cas_survive_a_power_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    synced: list[set[str]] = []
    monkeypatch.setattr(f"{Directory.__module__}.sync", lambda path: synced.append(set(os.listdir(path))))
    directory = created(tmp_path)
    assert synced[-1] - {".lock"} == set(os.listdir(directory.path)) >= {"ca.key", "peer-ca.key"}


def test_keys_are_encrypted_with_the_vault_password_of_the_run(tmp_path: Path) -> None:
    vault = VaultLib([("default", VaultSecret(b"secret"))])
    directory = created(tmp_path, vault)
    assert Path(directory.path, "ca.key").read_text().startswith("$ANSIBLE_VAULT")
    directory.authority("ca", NOW)
    without = Directory(directory.path)
    assert digests(without) == digests(directory), "a run that signs nothing needs no password"
    with pytest.raises(InvalidInput, match=error_pattern("etcd_tls_dir/encrypted")):
        without.authority("ca", NOW)


def test_keys_of_runs_without_a_vault_password_are_encrypted_by_the_first_one_with_it(tmp_path: Path) -> None:
    plain = created(tmp_path)
    keys = [plain.read(f"{kind}.key") for kind in KINDS]
    assert not plain.encrypt_keys()
    directory = Directory(plain.path, VaultLib([("default", VaultSecret(b"secret"))]))
    assert directory.encrypt_keys()
    assert all(Path(plain.path, f"{kind}.key").read_text().startswith("$ANSIBLE_VAULT") for kind in KINDS)
    assert [directory.read(f"{kind}.key") for kind in KINDS] == keys
    assert not directory.encrypt_keys()


@pytest.mark.parametrize("rewrite", [Directory.encrypt_keys, lambda directory: directory.rewrite_as_pem("ca.crt")])
def test_rewriting_a_file_does_not_undo_a_concurrent_rotation(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rewrite: t.Callable[[Directory], object]
) -> None:
    another = created(tmp_path)
    certificate = Path(another.path, "ca.crt")
    certificate.write_bytes(ssl.PEM_cert_to_DER_cert(certificate.read_text()))
    directory = Directory(another.path, VaultLib([("default", VaultSecret(b"secret"))]))
    lock = directory._locked

    def rotate_and_lock() -> t.ContextManager[None]:
        assert another.apply(Update("etcd", replace=True), NOW)
        return lock()

    monkeypatch.setattr(directory, "_locked", rotate_and_lock)
    rewrite(directory)
    assert directory.read("previous-ca.crt")
    for kind in KINDS:
        assert is_pair(directory.read(f"{kind}.crt"), directory.read(f"{kind}.key"))


def test_the_controller_gets_addresses_in_place_of_names_that_only_members_resolve() -> None:
    for dns, expected in ((("ns1",), "https://[2001:db8::1]:2379"), ((), "https://etcd1.example.com:2379")):
        by_dns = spec(
            **BY_DNS, dns_hosts=dns, dns_addresses=("2001:db8::1",), connections=Connections(clients=("https",))
        )
        assert list(controller_client_urls([by_dns], [desired_member(by_dns)])) == [expected]


@pytest.mark.parametrize("name", ["Etcd1.Example.com", "t"])
def test_only_the_host_of_a_client_url_is_replaced_in_any_letter_case(name: str) -> None:
    settings = {"advertise-client-urls": f"https://{name}:2379"}
    by_dns = spec(**BY_DNS, dns_hosts=("ns1",), dns_addresses=("192.0.2.1",), settings=settings)
    assert list(controller_client_urls([by_dns], [desired_member(by_dns)])) == ["https://192.0.2.1:2379"]


@pytest.mark.parametrize("key", [None, "of another clone"])
def test_a_clone_of_the_directory_has_an_operator_of_its_own(tmp_path: Path, key: str | None) -> None:
    vault = VaultLib([("default", VaultSecret(b"secret"))])
    directory = created(tmp_path, vault)
    write_operator_files(directory, ["https://a:2379"], NOW)
    files = [Path(directory.path, f"operator.{ending}") for ending in ("crt", "key")]
    ignored = Path(directory.path, ".gitignore").read_text().split()
    assert not [path for path in files if not any(path.match(pattern) for pattern in ignored)]
    files[1].unlink()
    if key:
        files[1].write_text(make_key()[0])
    write_operator_files(Directory(directory.path), ["https://a:2379"], NOW)  # without the password to sign one
    write_operator_files(directory, ["https://a:2379"], NOW)
    assert is_pair(*(path.read_text() for path in files))
    texts = [path.read_text() for path in files]
    write_operator_files(directory, ["https://a:2379"], NOW)
    assert [path.read_text() for path in files] == texts


def test_cas_from_variables_are_never_changed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory = created(tmp_path)
    names = [f"{kind}.{ending}" for kind in KINDS for ending in ("crt", "key")]
    given = Directory("", texts={name: directory.read(name) or "" for name in names})
    assert digests(given) == digests(directory)
    given.authority("ca", NOW)
    with pytest.raises(Refused, match=error_pattern("etcd_tls_authorities")):
        given.apply(Update("etcd", replace=True), NOW)


@pytest.mark.parametrize("value", ["hidden", ["hidden"], "{ca.key: hidden"])
def test_cas_that_are_not_a_dictionary_are_reported_without_their_content(value: object) -> None:
    with pytest.raises(InvalidInput, match=r"^etcd_tls_authorities ") as caught:
        open_ca_directory(DataLoader(), Templar(DataLoader()), {"etcd_tls_authorities": value}, "pki")
    assert "hidden" not in "".join(traceback.format_exception(caught.type, caught.value, caught.tb))


def test_jobs_of_awx_create_cas_only_where_they_are_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    job, exposed = tmp_path / "runner", tmp_path / "srv"
    (job / "project").mkdir(parents=True)
    monkeypatch.chdir(job / "project")
    monkeypatch.setenv("AWX_PRIVATE_DATA_DIR", "/tmp/awx")
    monkeypatch.setattr("os.path.ismount", {"/", str(job), str(exposed)}.__contains__)
    for lost in (job / "inventory/.etcd/pki/etcd", tmp_path / "not-exposed/pki"):
        with pytest.raises(Refused, match=error_pattern("etcd_tls_dir/lost")):
            Directory(str(lost)).apply(CREATE, NOW)
        assert not lost.exists()
    assert Directory(str(exposed / "pki/etcd")).apply(CREATE, NOW)


def test_accepted_cas_are_trusted_for_clients_only(tmp_path: Path) -> None:
    directory, company = created(tmp_path), created(tmp_path / "company")
    before = digests(directory)
    (tmp_path / "pki/accepted").mkdir()
    (tmp_path / "pki/accepted/company.crt").write_text(company.read("ca.crt") or "")
    after = digests(directory)
    assert after[0] != before[0]
    assert after[1] == before[1], "not between members"
    (tmp_path / "pki/accepted/company.crt").write_text("x")
    with pytest.raises(InvalidInput, match=r"accepted/company\.crt"):
        directory.trusts()


def test_cas_from_variables_are_neither_renewed_nor_encrypted(monkeypatch: pytest.MonkeyPatch) -> None:
    given = Directory("", VAULT, ca_texts())
    assert given.is_named
    assert not given.encrypt_keys()
    assert not given.needs_renewal(given.trusts() or {}, builders.NOW + dt.timedelta(days=15 * 365))
    monkeypatch.setenv("AWX_PRIVATE_DATA_DIR", "/tmp/awx")
    monkeypatch.setattr("os.path.ismount", {"/", "/exposed"}.__contains__)
    assert not Directory("/exposed/pki", texts=ca_texts()).is_kept


@pytest.mark.parametrize("name", ["ca.crt", "ca.key"])
def test_a_ca_cannot_sign_without_one_of_its_files(name: str) -> None:
    with pytest.raises(InvalidInput, match=error_pattern("etcd_tls_dir/unsigned")) as caught:
        Directory("", texts={**ca_texts(), name: None}).authority("ca", builders.NOW)
    assert name in caught.value.message


def test_a_cross_signature_only_counts_with_a_previous_ca_that_may_sign_cas() -> None:
    limited = builders.build_certificate(x509.BasicConstraints(ca=True, path_length=0))
    for previous, is_crossed in ((OLD_CLIENT_CA, True), (limited, False), (None, False)):
        cross = certificates.cross_sign(previous or OLD_CLIENT_CA, CLIENT_CA, builders.NOW)
        texts = {"ca-cross.crt": certificates.to_pem(cross), "previous-ca.crt": previous and bundle(previous)}
        assert (Directory("", texts={**ca_texts(), **texts}).trusts() or {})["ca"].crossed == is_crossed


def test_an_intermediate_ca_is_never_renewed(tmp_path: Path) -> None:
    intermediate = builders.build_certificate(builders.IS_CA, issuer=FOREIGN_CA)
    trusts = Directory("", texts=ca_texts(clients=intermediate)).trusts() or {}
    assert not Directory(str(tmp_path)).needs_renewal(trusts, builders.NOW + dt.timedelta(days=900))


def test_encrypting_needs_no_write_access_without_plaintext_keys(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Directory, "is_kept", False)
    assert not Directory(str(tmp_path), VAULT).encrypt_keys()


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_pem_files_and_encrypted_files_are_not_rewritten(tmp_path: Path, is_encrypted: bool) -> None:
    content = f"# the company's CA\n{bundle(CLIENT_CA)}".encode()
    content = VAULT.encrypt(content) if is_encrypted else content
    (tmp_path / "ca.crt").write_bytes(content)
    Directory(str(tmp_path), VAULT).rewrite_as_pem("ca.crt")
    assert (tmp_path / "ca.crt").read_bytes() == content


def test_a_missing_certificate_cannot_be_rewritten(tmp_path: Path) -> None:
    with pytest.raises(InvalidInput, match=error_pattern("authority/no-certificate")):
        Directory(str(tmp_path)).rewrite_as_pem("ca.crt")


@pytest.mark.parametrize(
    ("issuer", "has_peer_ca", "is_shared"),
    [(CLIENT_CA, False, True), (FOREIGN_CA, False, False), (CLIENT_CA, True, False)],
    ids=["issued by the client CA", "issued by another CA", "a peer CA exists"],
)
def test_the_client_ca_only_becomes_the_peer_ca_if_it_has_issued_the_peer_certificates(
    issuer: certificates.SigningCA, has_peer_ca: bool, is_shared: bool
) -> None:
    texts = {name: text for name, text in ca_texts().items() if has_peer_ca or not name.startswith(PEERS)}
    update = Update("etcd", former_peer=certificates.sign(issuer, PUBLIC_KEY, ["etcd1"], builders.NOW))
    trusts = Directory("", texts=texts).preview(update, builders.NOW).trusts() or {}
    assert (trusts[PEERS].authority == CLIENT_CA.certificate) == is_shared


def test_adopting_creates_missing_cas(tmp_path: Path) -> None:
    update = Update("etcd", adopt=True, trusted={PEERS: bundle(OLD_PEER_CA)})
    trusts = Directory(str(tmp_path)).preview(update, NOW).trusts() or {}
    assert trusts[PEERS].previous == (OLD_PEER_CA.certificate,)


def test_previous_peer_cas_accumulate_until_they_are_dropped(tmp_path: Path) -> None:
    directory = created(tmp_path)
    updates = [Update("etcd", replaced_peers=bundle(authority)) for authority in (OLD_PEER_CA, FOREIGN_CA, OLD_PEER_CA)]
    assert [directory.apply(update, NOW) for update in updates] == [True, True, False]
    assert (directory.trusts() or {})[PEERS].previous == (OLD_PEER_CA.certificate, FOREIGN_CA.certificate)
    assert [directory.apply(Update("etcd", forget=True), NOW) for _run in range(2)] == [True, False]


def test_an_update_holds_the_lock_of_the_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def try_to_lock(path: str) -> None:
        with open(os.path.join(path, LOCK_FILE)) as file, pytest.raises(BlockingIOError):
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)

    monkeypatch.setattr(f"{Directory.__module__}.sync", try_to_lock)
    assert Directory(str(tmp_path)).apply(CREATE, NOW)


def test_keys_that_a_killed_run_was_preparing_are_removed(tmp_path: Path) -> None:
    (tmp_path / ".new.4711").mkdir()
    (tmp_path / ".new.4711/ca.key").write_text("incomplete")
    Directory(str(tmp_path)).apply(CREATE, NOW)
    assert not (tmp_path / ".new.4711").exists()


def test_a_ca_is_read_again_if_another_run_rotates_it_meanwhile(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    another_run = created(tmp_path)
    directory = Directory(another_run.path)

    def read(name: str) -> str | None:
        if name == "ca.key":
            another_run.apply(Update("etcd", replace=True), NOW)
        return another_run.read(name)

    monkeypatch.setattr(directory, "read", read)
    assert directory.authority("ca", NOW).certificate == another_run.authority("ca", NOW).certificate


@pytest.mark.parametrize(
    "read_certificate",
    [
        lambda directory: directory.authority("ca", builders.NOW).certificate,
        lambda directory: directory.trusts()[PEERS].authority,
    ],
    ids=["a key of another CA", "a mix of old and new CAs"],
)
def test_a_half_finished_update_of_another_run_is_never_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, read_certificate: t.Callable[[Directory], x509.Certificate]
) -> None:
    directory = created(tmp_path)
    scandir = os.scandir

    def start_update(path: str) -> t.Any:
        monkeypatch.setattr(os, "scandir", scandir)
        Path(path, ".new").mkdir()
        for name, text in ca_texts(FOREIGN_CA, FOREIGN_CA).items():
            Path(path, "" if name == "ca.crt" else ".new", name).write_text(text)
        return scandir(path)

    monkeypatch.setattr(os, "scandir", start_update)
    assert read_certificate(directory) == FOREIGN_CA.certificate


def test_a_copy_is_on_disk_before_it_gets_its_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory, copy = created(tmp_path), tmp_path / "copy"
    existed_at_sync: list[bool] = []
    monkeypatch.setattr(os, "sync", lambda: existed_at_sync.append(copy.exists()))
    directory.copy_to(str(copy), "{}")
    assert existed_at_sync == [False]
    assert digests(Directory(str(copy))) == digests(directory)


def test_errors_of_the_file_system_are_reported_with_the_path_and_the_cause(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    directory = Directory(str(tmp_path / "file/pki"))
    with pytest.raises(InvalidInput) as unreadable:
        directory.read("ca.crt")
    with pytest.raises(Refused) as unwritable:
        directory.apply(CREATE, NOW)
    for error in (unreadable.value, unwritable.value):
        assert directory.path in error.message
        assert error.message.endswith((f": {os.strerror(errno.ENOTDIR)}.", f": {os.strerror(errno.EEXIST)}."))


@pytest.mark.parametrize("function", ["open", "list_directory_strict"])
def test_files_without_permission_do_not_count_as_missing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, function: str
) -> None:
    directory = created(tmp_path)
    monkeypatch.setattr(f"{Directory.__module__}.{function}", mock.Mock(side_effect=PermissionError), raising=False)
    with pytest.raises(InvalidInput) as caught:
        directory.trusts()
    assert "chmod -R g+rwX" in caught.value.remedy


def test_an_empty_file_in_accepted_is_refused(tmp_path: Path) -> None:
    directory = created(tmp_path)
    Path(directory.path, "accepted").mkdir()
    Path(directory.path, "accepted/company.crt").touch()
    with pytest.raises(InvalidInput, match=r"accepted/company\.crt"):
        directory.trusts()


def test_the_operator_files_keep_the_users_patterns_in_gitignore(tmp_path: Path) -> None:
    directory = created(tmp_path)
    gitignore = Path(directory.path, ".gitignore")
    gitignore.write_text("etcdctl.env\n*.key")
    write_operator_files(directory, ["https://a:2379"], NOW)
    assert gitignore.read_text().splitlines() == ["etcdctl.env", "*.key", "operator.*", ".new*"]


def test_the_operators_certificate_is_renewed_without_being_announced_again(tmp_path: Path) -> None:
    directory = created(tmp_path)
    write_operator_files(directory, ["https://a:2379"], NOW)
    first = directory.read("operator.crt")
    assert not list(note_operator_files(directory))
    write_operator_files(directory, ["https://a:2379"], NOW + dt.timedelta(days=2 * 365))
    assert directory.read("operator.crt") != first


def test_client_urls_keep_their_names_without_a_bootstrap_by_dns() -> None:
    static = spec(address="etcd1.example.com", dns_hosts=("ns1",), dns_addresses=("192.0.2.1",))
    assert list(controller_client_urls([static], [desired_member(static)])) == ["http://etcd1.example.com:2379"]


def test_many_revocations_need_one_sync_and_are_read_without_opening_their_files(tmp_path: Path) -> None:
    directory, serial_numbers = created(tmp_path), {f"{number:04X}" for number in range(0x100, 0x200)}
    with mock.patch.object(os, "fsync") as fsync:
        record_revocations(directory, serial_numbers)
        record_revocations(directory, serial_numbers)
    assert fsync.call_count == 1
    assert {stat.S_IMODE(path.stat().st_mode) for path in Path(directory.path, "revoked").iterdir()} == {0o644}

    with mock.patch.object(directory, "read_bytes", wraps=directory.read_bytes) as read_bytes:
        content = DirectoryContent(directory)
    assert read_revocations(content) == serial_numbers
    assert not [call for call in read_bytes.call_args_list if call.args[0].startswith("revoked/")]
