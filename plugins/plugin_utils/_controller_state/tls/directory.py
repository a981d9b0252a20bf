# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The directory on the controller that holds a cluster's certificate authorities.

    ca.crt, ca.key              sign servers and clients; applications need ca.crt
    peer-ca.crt, peer-ca.key    sign members, for connections among themselves
    accepted/*.crt              further authorities whose clients are accepted
    previous-ca.crt, …          the authority before a change, until it is no longer needed
    cluster.json                whose directory it is

Keys are encrypted with the vault password of the run, where it has one. Several files change together: they are written
to ``.new`` first, and whatever uses the directory next moves them to their places.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import hashlib
import os
import shutil
import typing as t

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from ....module_utils._core.errors import InvalidInput, Refused
from ....module_utils._instance.tls.certificates import is_plain
from ....module_utils._instance.tls.lock_file import LOCK_FILE, locked_directory
from ....module_utils._machine.files import names_in, sync, write_whole
from ..._ansible.compat import Vault, ansible_setting, is_extra_variable, is_vault_data, run_vault
from ..._ansible.inventory_dir import existing, unmoved
from ..._desired.errors import fatal
from ..._desired.parse import to_dict
from ..ownership import OWNER
from . import certificates, formats

if t.TYPE_CHECKING:
    from cryptography import x509

CLIENTS, PEERS = "ca", "peer-ca"
KINDS = (CLIENTS, PEERS)

_NEW = ".new"
_FILES = (("", ".crt"), ("", ".key"), ("", "-cross.crt"), ("previous-", ".crt"))
_CERTIFICATES = (".crt", ".pem", ".cer", ".der", ".p7b")
_SUBJECTS = {CLIENTS: "clients", PEERS: "peers"}


@dataclasses.dataclass(frozen=True)
class Trust:
    """The authorities that servers accept for one kind of connection: the own one, and others besides.

    ``crossed``: the previous one has signed the own one, so whatever trusts the previous one accepts both.
    """

    authority: x509.Certificate
    previous: tuple[x509.Certificate, ...]
    crossed: bool
    text: str

    @property
    def uncrossed(self) -> tuple[x509.Certificate, ...]:
        """The previous ones that have not signed the own one: whatever trusts only them rejects its certificates."""
        return () if self.crossed else self.previous

    @property
    def digest(self) -> str:
        """Digest of the certificates. File names contain it, so other certificates are another setting, and are rolled
        out.
        """
        return digest_of(self.text)


def digest_of(text: str) -> str:
    """Return the digest that a CA file with this content has in its name."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:12]


Trusts = t.Dict[str, Trust]
T = t.TypeVar("T")


@dataclasses.dataclass(frozen=True)
class Update:
    """What is to change in the directory.

    Any update creates the authorities that are missing, and renews those that are past half of their lifetime.
    ``replace``: new authorities take the place of all, while the previous ones stay accepted. ``forget`` the previous
    authority of peers. ``trusted`` is what members trust so far, by kind, for a directory that has lost its files. With
    ``adopt``, those become the previous authorities, and the ones in the directory take their place.
    ``former_peer`` is the certificate of another tool that a member presents to others. If the authority for clients
    has issued it, that signs for peers, too, until it is replaced. ``replaced_peers`` are authorities that members
    still have among themselves, though another cluster has replaced them in this directory.
    """

    cluster: str
    replace: bool = False
    forget: bool = False
    adopt: bool = False
    trusted: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    former_peer: str = ""
    replaced_peers: str = ""


class Directory:
    """The authorities of a cluster. ``texts`` by file name take the place of files.

    ``is_chosen``: somebody has named it for this run.
    """

    def __init__(
        self,
        path: str,
        vault: Vault | None = None,
        texts: t.Mapping[str, t.Any] | None = None,
        *,
        is_chosen: bool = False,
    ) -> None:
        self._path = path
        self.is_chosen = is_chosen
        self._vault = vault or Vault()
        self._given = dict(texts or {})

    @property
    def path(self) -> str:
        """Where the files are. A run with another inventory may move them."""
        return existing(self._path)

    @property
    def is_given(self) -> bool:
        """Whether the run has the authorities from a variable, wherever the directory is."""
        return bool(self._given)

    @property
    def is_named(self) -> bool:
        """Whether there is a place for the authorities."""
        return bool(self._path or self._given)

    @property
    def encrypts(self) -> bool:
        """Whether the run has a vault password, with which keys are encrypted."""
        return bool(self._vault.secrets)

    @property
    def is_kept(self) -> bool:
        """Whether what is written there lasts longer than this run. Jobs of AWX only keep what is mounted for them."""
        if self._given or not os.environ.get("AWX_PRIVATE_DATA_DIR"):
            return not self._given
        return _mount_of(self.path) not in ("/", _mount_of(os.getcwd()))

    def trusts(self) -> Trusts | None:
        """What servers are to accept, by kind; ``None`` if an authority is missing.

        :raises InvalidInput: a file cannot be used.
        """
        return self._read_consistently(self._trusts)

    def _trusts(self) -> Trusts | None:
        trusts = {}
        for kind in KINDS:
            own, previous = self._issuers(kind)
            if not own:
                return None
            others = self._accepted() if kind == CLIENTS else ()
            accepted = sorted(set(map(certificates.to_pem, (*own, *previous, *others))))
            trusts[kind] = Trust(own[0], previous, bool(self._cross(kind, previous)), "".join(accepted))
        return trusts

    def for_clients(self) -> tuple[x509.Certificate, ...]:
        """What applications need to trust the servers: the present authority comes first, the previous one last.

        :raises InvalidInput: there is no authority, or a file cannot be used.
        """
        own, previous = self._read_consistently(lambda: self._issuers(CLIENTS))
        if not own:
            raise fatal("etcd_tls_dir/missing", file=self._name(f"{CLIENTS}.crt"))
        return (*own, *previous)

    def authority(self, kind: str, now: dt.datetime) -> certificates.Authority:
        """The authority with its key.

        :raises InvalidInput: a file is missing or cannot be used.
        """
        return self._read_consistently(lambda: self._authority(kind, now))

    def _authority(self, kind: str, now: dt.datetime) -> certificates.Authority:
        certificate, key = self.read(f"{kind}.crt"), self.read(f"{kind}.key")
        if certificate is None or key is None:
            missing = self._name(f"{kind}.crt" if certificate is None else f"{kind}.key")
            raise fatal("etcd_tls_dir/unsigned", file=missing)
        authority = certificates.read_authority(certificate, key, now, path=self._name(f"{kind}.crt"))
        cross = self._cross(kind, self._issuers(kind)[1])
        return dataclasses.replace(authority, chain=(*authority.chain, *cross))

    def _cross(self, kind: str, previous: t.Sequence[x509.Certificate]) -> tuple[x509.Certificate, ...]:
        """The present authority as the previous one has signed it, with what leads to its root, if that is of use."""
        text = self.read(f"{kind}-cross.crt")
        if not text or not previous or not certificates.accepts_successor(previous):
            return ()
        return (*self._certificates(f"{kind}-cross.crt", text), *certificates.intermediates(previous))

    def _issuers(self, kind: str) -> tuple[tuple[x509.Certificate, ...], ...]:
        """The certificates of the present authority, and of the previous one; empty where there is none."""
        text, before = self.read(f"{kind}.crt"), self.read(f"previous-{kind}.crt")
        if text is None:
            return (), ()
        previous = self._certificates(f"previous-{kind}.crt", before) if before else ()
        return self._certificates(f"{kind}.crt", text), previous

    # --- changes ---

    def preview(self, update: Update, now: dt.datetime) -> Directory:
        """The directory as it would be after an update, of which nothing is written."""
        return self._read_consistently(lambda: self._preview(update, now))

    def _preview(self, update: Update, now: dt.datetime) -> Directory:
        names = [f"{prefix}{kind}{ending}" for kind in KINDS for prefix, ending in _FILES]
        texts = {name: self.read(name) for name in names}
        accepted = "".join(map(certificates.to_pem, self._accepted()))
        after = {**texts, "accepted": accepted, **self._changed_texts(update, now)}
        return Directory(self.path, self._vault, {name: text for name, text in after.items() if text})

    def apply(self, update: Update, now: dt.datetime) -> bool:
        """Carry out an update; whether anything changed. Of several runs at once, one does it.

        :raises Refused: the directory cannot be written, or what is written there would be lost.
        """
        with self._locked():
            texts = self._changed_texts(update, now)
            self._write(texts)
        return bool(texts)

    def encrypt_keys(self) -> bool:
        """Encrypt the keys that earlier runs have written without a vault password; whether there were any."""
        if not self.encrypts or self._given:
            return False
        names = [name for name in (f"{kind}.key" for kind in KINDS) if not is_vault_data(self._data(name) or b"")]
        plain = {name: text for name in names for text in [self.read(name)] if text}
        if plain:
            with self._locked():
                self._write({name: self._encrypt(text) for name, text in plain.items()})
        return bool(plain)

    def copy_to(self, path: str, owner: str) -> None:
        """Give another cluster a directory of its own with the same authorities. It is complete, or does not exist.

        :param owner: the text that says whose it is.
        """
        with self._locked():
            if os.path.exists(path):
                return
            temporary = os.path.join(os.path.dirname(path), f".{os.path.basename(path)}{_NEW}")
            shutil.rmtree(temporary, ignore_errors=True)
            shutil.copytree(self.path, temporary, ignore=shutil.ignore_patterns("operator.*", "etcdctl.env", LOCK_FILE))
            write_whole(os.path.join(temporary, OWNER), owner, 0o644)
            os.sync()
            os.rename(temporary, path)

    def needs_renewal(self, trusts: Trusts, now: dt.datetime) -> bool:
        """Whether an authority's certificate is past half of its time, and can be renewed here."""
        return not self._given and any(self._is_old(trust.authority, now) for trust in trusts.values())

    def write(self, name: str, text: str, mode: int = 0o644) -> bool:
        """Write a file beside the authorities; whether it was different."""
        if self._data(name) == text.encode():
            return False
        with self._locked():
            write_whole(os.path.join(self.path, name), text, mode)
        return True

    def write_plainly(self, name: str) -> None:
        """Write a file of certificates once more, if etcdctl could not read it."""
        text = (self._data(name) or b"").decode("utf-8", errors="replace")
        if not is_plain(text) and not is_vault_data(text):
            self.write(name, "".join(map(certificates.to_pem, self._certificates(name, self.read(name) or ""))))

    def _changed_texts(self, update: Update, now: dt.datetime) -> dict[str, str | None]:
        """The files that an update changes; ``None`` for one that is removed."""
        texts: dict[str, str | None] = {}
        for kind in KINDS:
            before = self.read(f"{kind}.crt")
            changing = self.read(f"previous-{kind}.crt") is not None
            if kind == PEERS and before is None and self._has_issued(update.former_peer):
                texts.update(self._authority_texts(PEERS, self._authority(CLIENTS, now)))
                issuers = certificates.intermediates(self._issuers(CLIENTS)[0])
                if issuers:
                    texts[f"{PEERS}.crt"] = "".join(map(certificates.to_pem, issuers))
            elif update.adopt and before is not None:
                texts.update({f"previous-{kind}.crt": update.trusted.get(kind), f"{kind}-cross.crt": None})
            elif (update.replace and not changing) or before is None:
                texts.update(
                    self._new_authority_texts(kind, before or update.trusted.get(kind, ""), update.cluster, now)
                )
            elif self._is_old(self._certificates(f"{kind}.crt", before)[0], now):
                texts.update(self._renewed_texts(kind, now))
        if update.forget and self.read(f"previous-{PEERS}.crt") is not None:
            texts.update({f"previous-{PEERS}.crt": None, f"{PEERS}-cross.crt": None})
        previous = self.read(f"previous-{PEERS}.crt") or ""
        if update.replaced_peers not in previous:
            texts.update({f"previous-{PEERS}.crt": previous + update.replaced_peers, f"{PEERS}-cross.crt": None})
        return texts

    def _has_issued(self, certificate: str) -> bool:
        """Whether the authority for clients has issued a certificate."""
        own = self._issuers(CLIENTS)[0]
        return bool(own) and certificates.has_issued(own[0], certificate)

    def _new_authority_texts(self, kind: str, before: str, cluster: str, now: dt.datetime) -> dict[str, str | None]:
        authority = certificates.make_authority(f"etcd {cluster} {_SUBJECTS[kind]}", now)
        texts: dict[str, str | None] = {f"{kind}-cross.crt": None}
        if before:
            texts[f"previous-{kind}.crt"] = before
            with contextlib.suppress(InvalidInput):
                cross = certificates.cross_sign(self._authority(kind, now), authority, now)
                texts[f"{kind}-cross.crt"] = certificates.to_pem(cross)
        return {**texts, **self._authority_texts(kind, authority)}

    def _renewed_texts(self, kind: str, now: dt.datetime) -> dict[str, str]:
        """Return the renewed certificate of a CA. Its key stays, and further CAs in the file stay accepted."""
        others = self._issuers(kind)[0][1:]
        renewed = certificates.renewed(self._authority(kind, now), now)
        return {f"{kind}.crt": "".join(map(certificates.to_pem, (renewed.certificate, *others)))}

    @staticmethod
    def _is_old(authority: x509.Certificate, now: dt.datetime) -> bool:
        """Whether it is past half of its time; intermediate authorities are renewed by those who issued them."""
        life = certificates.not_after(authority) - certificates.not_before(authority)
        return authority.issuer == authority.subject and certificates.not_after(authority) - now < life / 2

    # --- files ---

    def _authority_texts(self, kind: str, authority: certificates.Authority) -> dict[str, str]:
        own, key = certificates.write_authority(authority)
        if self.encrypts:
            key = self._encrypt(key)
        return {f"{kind}.crt": own, f"{kind}.key": key}

    def _encrypt(self, text: str) -> str:
        """Encrypt a key with the vault identity that ``ansible-vault encrypt`` would use.

        :raises InvalidInput: the run has several identities and none is chosen, or it lacks the chosen identity.
        """
        secrets = dict(reversed(self._vault.secrets))
        chosen = ansible_setting("DEFAULT_VAULT_ENCRYPT_IDENTITY") or (next(iter(secrets)) if len(secrets) == 1 else "")
        if chosen not in secrets:
            raise InvalidInput(
                f"The keys in {self.path} are to be encrypted, and none of this run's vault identities "
                f"({', '.join(sorted(map(str, secrets)))}) is chosen for that.",
                remedy="Name one of them in ANSIBLE_VAULT_ENCRYPT_IDENTITY, or as vault_encrypt_identity in "
                "ansible.cfg.",
            )
        return str(self._vault.encrypt(text, secrets[chosen], vault_id=chosen).decode())

    def _write(self, texts: t.Mapping[str, str | None]) -> None:
        """Write all of these files, or none. The caller has locked the directory. An empty file is removed."""
        if not texts:
            return
        prepared = os.path.join(self.path, f"{_NEW}.{os.getpid()}")
        os.mkdir(prepared, 0o700)
        for name, text in texts.items():
            write_whole(os.path.join(prepared, name), text or "", 0o600 if name.endswith(".key") else 0o644)
        os.rename(prepared, os.path.join(self.path, _NEW))
        self._move_into_place()

    def _move_into_place(self) -> None:
        new = os.path.join(self.path, _NEW)
        for name in sorted(os.listdir(new)):
            os.replace(os.path.join(new, name), os.path.join(self.path, name))
            if not os.path.getsize(os.path.join(self.path, name)):
                os.unlink(os.path.join(self.path, name))
        os.rmdir(new)
        sync(self.path)  # before any host has a certificate of a new authority

    def _read_consistently(self, read: t.Callable[[], T]) -> T:
        """Repeat ``read`` until no other process, such as that of another host, changes files in between."""
        while not self._given:
            self._complete_update()
            before = self._inodes()
            try:
                content = read()
            except InvalidInput:
                if _NEW not in before and self._inodes() == before:
                    raise
            else:
                if _NEW not in before and self._inodes() == before:
                    return content
        return read()

    def _inodes(self) -> dict[str, int]:
        """The inode of each file. It changes when a file is replaced."""
        try:
            with os.scandir(self.path) as entries:
                lasting = (entry for entry in entries if not entry.name.startswith((f"{_NEW}.", LOCK_FILE)))
                return {entry.name: entry.inode() for entry in lasting}
        except FileNotFoundError:
            return {}

    def _complete_update(self) -> None:
        """Complete an update that a killed run left half done."""
        if os.path.isdir(os.path.join(self.path, _NEW)):
            with self._locked():
                pass

    @contextlib.contextmanager
    def _locked(self) -> t.Iterator[None]:
        """Lock the directory, and complete an interrupted update.

        :raises Refused: it cannot be written, or what is written there would be lost.
        """
        if self._given:
            raise fatal("etcd_tls_authorities", Refused)
        if not self.is_kept:
            raise fatal("etcd_tls_dir/lost", Refused, path=self.path)
        try:
            with contextlib.ExitStack() as stack:
                path = stack.enter_context(unmoved(self._path))
                os.makedirs(path, mode=0o700, exist_ok=True)
                stack.enter_context(locked_directory(path))
                for name in os.listdir(path):
                    if name.startswith(f"{_NEW}."):
                        shutil.rmtree(os.path.join(path, name))
                if os.path.isdir(os.path.join(path, _NEW)):
                    self._move_into_place()
                yield
        except OSError as error:
            raise fatal("etcd_tls_dir/read-only", Refused, path=self.path, error=error.strerror or error) from error

    def read(self, name: str) -> str | None:
        """The text of a file, decrypted; ``None`` if there is none."""
        data = self._data(name)
        if not data:
            return None
        try:
            return formats.to_text(self._vault.decrypt(data) if is_vault_data(data) else data)
        except AnsibleError as error:
            raise fatal("etcd_tls_dir/encrypted", file=self._name(name)) from error

    def _data(self, name: str) -> bytes | None:
        """A file as it is; ``None`` if there is none."""
        if self._given:
            text = self._given.get(name)
            # A lookup has read binary data as text.
            return text.encode("utf-8", errors="surrogateescape") if isinstance(text, str) else text
        try:
            with open(os.path.join(self.path, name), "rb") as file:
                return file.read()
        except FileNotFoundError:
            return None
        except OSError as error:
            raise InvalidInput(f"{self._name(name)} cannot be read: {error.strerror or error}.") from error

    def _accepted(self) -> t.Iterator[x509.Certificate]:
        if self._given:
            yield from self._certificates("accepted", self._given["accepted"]) if self._given.get("accepted") else ()
            return
        for name in names_in(os.path.join(self.path, "accepted")):
            if name.lower().endswith(_CERTIFICATES):
                yield from self._certificates(f"accepted/{name}", self.read(f"accepted/{name}") or "")

    def _certificates(self, name: str, text: str) -> tuple[x509.Certificate, ...]:
        try:
            return certificates.read_certificates(text)
        except ValueError as error:
            raise fatal("authority/no-certificate", path=self._name(name), error=error) from error

    def _name(self, name: str) -> str:
        return f"{name} in etcd_tls_authorities" if self._given else os.path.join(self.path, name)


def _mount_of(path: str) -> str:
    """Where the file system begins that has, or would have, a path."""
    path = os.path.abspath(path)
    return path if os.path.ismount(path) else _mount_of(os.path.dirname(path))


def directory_of(loader: DataLoader, templar: t.Any, variables: t.Mapping[str, t.Any], path: str) -> Directory:
    """The directory of a cluster, with the vault password of this run; or the texts in ``etcd_tls_authorities``.

    That variable holds private keys, so it is read here only, and is in no result.
    """
    name = "etcd_tls_authorities"
    texts = templar.template({name: variables.get(name) or {}})[name]
    is_chosen = is_extra_variable(loader, "etcd_tls_dir")
    return Directory(path, run_vault(loader), to_dict(texts), is_chosen=is_chosen)
