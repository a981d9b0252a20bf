# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and update the directory on the controller that holds a cluster's CAs.

    ca.crt, ca.key              the client CA, which signs server and client certificates; applications need ca.crt
    peer-ca.crt, peer-ca.key    the peer CA, which signs the certificates for connections between members
    accepted/*.crt              further CAs whose client certificates are accepted
    previous-ca.crt, …          the CA before a rotation, until it is no longer needed
    cluster.json                the cluster that owns the directory
    issued/, revoked/           the record of certificates, see record.py
    proxies/                    the record of gRPC proxies in the user's plays, see proxies.py

Keys are encrypted with the run's vault password. Without a password, ``.gitignore`` keeps them out of git.

An update of several files is atomic: the files are first written to the subdirectory ``.new``, and if the run is
interrupted, the next user of the directory moves them into place.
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

from ...module_utils._core.errors import InvalidInput, Refused
from ...module_utils._core.formats.pem import has_skipped_certificate, is_pem
from ...module_utils._instance.tls.lock_file import LOCK_FILE, locked_directory
from ...module_utils._machine.files import list_directory_strict, open_nofollow, sync, write_atomically
from .._ansible.compat import Vault, ansible_setting, get_vault, is_extra_variable, is_vault_data
from .._ansible.inventory_dir import existing_path, locked_against_move
from .._ansible.team_access import access_error, make_secret_directory, secret_file_mode
from .._controller_state.ownership import OWNER_FILE
from .._desired.errors import make_fatal_error
from .._desired.parse import to_dict
from . import certificates, formats
from .gitignore import GITIGNORE, edit_patterns, key_pattern

if t.TYPE_CHECKING:
    from cryptography import x509

CLIENTS, PEERS = "ca", "peer-ca"
KINDS = (CLIENTS, PEERS)
ACCEPTED, ISSUED, REVOKED, PROXIES = "accepted", "issued", "revoked", "proxies"

_STAGING_NAME = ".new"
STAGING_PATTERN = f"{_STAGING_NAME}*"
_KEY_NAMES = tuple(f"{kind}.key" for kind in KINDS)
_FILES = (("", ".crt"), ("", ".key"), ("", "-cross.crt"), ("previous-", ".crt"))
CA_FILES = tuple(f"{prefix}{kind}{ending}" for kind in KINDS for prefix, ending in _FILES)
_CERTIFICATE_SUFFIXES = (".crt", ".pem", ".cer", ".der", ".p7b")
_SUBJECTS = {CLIENTS: "clients", PEERS: "peers"}


@dataclasses.dataclass(frozen=True)
class Trust:
    """The CAs that servers trust for one kind of connection, either from clients or from peers.

    :ivar authority: the current CA.
    :ivar previous: the certificates of the previous CA during a rotation.
    :ivar crossed: the previous CA has cross-signed the current CA, so whatever trusts the previous CA accepts both.
    :ivar text: the PEM bundle of all trusted CAs, as it is written to the hosts.
    """

    authority: x509.Certificate
    previous: tuple[x509.Certificate, ...]
    crossed: bool
    text: str

    @property
    def uncrossed(self) -> tuple[x509.Certificate, ...]:
        """The previous CAs, or an empty tuple if the current CA is cross-signed.

        Whatever trusts only these CAs rejects certificates from the current CA.
        """
        return () if self.crossed else self.previous

    @property
    def digest(self) -> str:
        """The digest of the PEM bundle.

        The bundle's file name contains the digest, so a change of CAs changes a setting and causes a rolling restart.
        """
        return ca_file_digest(self.text)


def ca_file_digest(text: str) -> str:
    """Return the first 12 hex digits of the content's SHA-256 digest, which a CA file has in its name."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:12]


Trusts = dict[str, Trust]
T = t.TypeVar("T")


@dataclasses.dataclass(frozen=True)
class Update:
    """A change to the CA directory.

    Every update creates missing CAs, and renews CAs that are past half of their lifetime.

    :ivar cluster: the cluster's name, which becomes part of the names of new CAs.
    :ivar replace: rotate both CAs. The previous CAs stay trusted.
    :ivar forget: stop trusting the previous peer CA.
    :ivar adopt: record the CAs in ``trusted`` as the previous CAs, so that the directory's CAs replace them.
    :ivar trusted: the CAs that members trust so far, by kind, for a directory that has lost its files.
    :ivar former_peer: a peer certificate that another tool has given to a member. If the client CA has issued that
        certificate, the client CA also serves as the peer CA until the next rotation.
    :ivar replaced_peers: peer CAs that members still use, although another cluster has rotated them in this directory.
    """

    cluster: str
    replace: bool = False
    forget: bool = False
    adopt: bool = False
    trusted: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    former_peer: str = ""
    replaced_peers: str = ""


class Directory:
    """The CA files of a cluster, on disk or in memory.

    :param texts: file contents by name. If given, they are used instead of the files, and nothing can be written.
    :param is_chosen: whether the user has named the directory for this run in an extra variable.
    """

    def __init__(
        self,
        path: str,
        vault: Vault | None = None,
        texts: t.Mapping[str, t.Any] | None = None,
        *,
        is_chosen: bool = False,
    ) -> None:
        """Refer to the directory without reading or creating it."""
        self._path = path
        self.is_chosen = is_chosen
        self._vault = vault or Vault()
        self._given = dict(texts or {})

    @property
    def path(self) -> str:
        """The directory's current location. Another run may move ``DIR/pki/NAME`` to ``DIR/.etcd/pki/NAME``."""
        return self._path if self._given else existing_path(self._path)

    @property
    def is_given(self) -> bool:
        """Whether the CAs come from memory, as with ``etcd_tls_authorities``, instead of from files."""
        return bool(self._given)

    @property
    def is_named(self) -> bool:
        """Whether a path or the contents of the files were given."""
        return bool(self._path or self._given)

    @property
    def encrypts(self) -> bool:
        """Whether the run has a vault password, with which keys are encrypted."""
        return bool(self._vault.secrets)

    @property
    def is_kept(self) -> bool:
        """Whether files that are written to the directory outlast this run.

        This is false for CAs in memory, and in an AWX job unless the directory is on a separate mount.
        """
        if self._given or not os.environ.get("AWX_PRIVATE_DATA_DIR"):
            return not self._given
        return _mount_point(self.path) not in ("/", _mount_point(os.getcwd()))

    @property
    def is_writable(self) -> bool:
        """Whether the directory is missing, or this user may change it."""
        return not os.path.exists(self.path) or os.access(self.path, os.W_OK)

    def trusts(self) -> Trusts | None:
        """Return the CAs that servers should trust, by kind, or ``None`` if the client CA or the peer CA is missing.

        :raises InvalidInput: a file cannot be used.
        """
        return self.read_consistently(self._trusts)

    def _trusts(self) -> Trusts | None:
        """Read the CAs that servers should trust, by kind, or return ``None`` if either CA is missing.

        Unlike ``trusts``, this does not guard against concurrent updates.
        """
        trusts = {}
        for kind in KINDS:
            own, previous = self._read_current_and_previous(kind)
            if not own:
                return None
            others = self._read_accepted_cas() if kind == CLIENTS else ()
            accepted = sorted(set(map(certificates.to_pem, (*own, *previous, *others))))
            trusts[kind] = Trust(own[0], previous, bool(self._cross_signed_chain(kind, previous)), "".join(accepted))
        return trusts

    def for_clients(self) -> tuple[x509.Certificate, ...]:
        """Return the CA certificates that applications need to trust the servers, with the current CA first.

        :raises InvalidInput: the client CA is missing, or a file cannot be used.
        """
        own, previous = self.read_consistently(lambda: self._read_current_and_previous(CLIENTS))
        if not own:
            raise make_fatal_error("etcd_tls_dir/missing", file=self._display_name(f"{CLIENTS}.crt"))
        return (*own, *previous)

    def accepted(self) -> tuple[x509.Certificate, ...]:
        """Return the additional client CAs in ``accepted/``.

        :raises InvalidInput: a file cannot be used.
        """
        return tuple(self._read_accepted_cas())

    def authority(self, kind: str, now: dt.datetime) -> certificates.SigningCA:
        """Load the client CA or the peer CA with its private key and chain, ready for signing.

        :param kind: ``CLIENTS`` or ``PEERS``.
        :raises InvalidInput: a file is missing or cannot be used.
        """
        return self.read_consistently(lambda: self._authority(kind, now))

    def _authority(self, kind: str, now: dt.datetime) -> certificates.SigningCA:
        """Load the client CA or the peer CA with its key and chain, including any cross-signed certificate.

        Unlike ``authority``, this does not guard against concurrent updates.

        :raises InvalidInput: a file is missing or cannot be used.
        """
        certificate, key = self.read(f"{kind}.crt"), self.read(f"{kind}.key")
        if certificate is None or key is None:
            missing = self._display_name(f"{kind}.crt" if certificate is None else f"{kind}.key")
            raise make_fatal_error("etcd_tls_dir/unsigned", file=missing)
        authority = certificates.load_ca(certificate, key, now, path=self._display_name(f"{kind}.crt"))
        cross = self._cross_signed_chain(kind, self._read_current_and_previous(kind)[1])
        return dataclasses.replace(authority, chain=(*authority.chain, *cross))

    def _cross_signed_chain(self, kind: str, previous: t.Sequence[x509.Certificate]) -> tuple[x509.Certificate, ...]:
        """Return the cross-signed certificate of the current CA, followed by the previous CA's intermediates."""
        text = self.read(f"{kind}-cross.crt")
        if not text or not previous or not certificates.can_cross_sign(previous):
            return ()
        return (*self._parse_certificates(f"{kind}-cross.crt", text), *certificates.intermediates(previous))

    def _read_current_and_previous(self, kind: str) -> tuple[tuple[x509.Certificate, ...], ...]:
        """Return two tuples: the certificates in ``KIND.crt`` (the current CA) and in ``previous-KIND.crt``."""
        text, before = self.read(f"{kind}.crt"), self.read(f"previous-{kind}.crt")
        if text is None:
            return (), ()
        previous = self._parse_certificates(f"previous-{kind}.crt", before) if before else ()
        return self._parse_certificates(f"{kind}.crt", text), previous

    # --- changes ---

    def preview(self, update: Update, now: dt.datetime) -> Directory:
        """Return an in-memory copy of the directory with an update applied. The update is not written to disk.

        If the update creates CAs, each call generates different CAs.

        :raises InvalidInput: a file cannot be used, or no vault identity is chosen for a new key.
        """
        return self.read_consistently(lambda: self._preview(update, now))

    def _preview(self, update: Update, now: dt.datetime) -> Directory:
        """Return an in-memory copy of the CA files with an update applied.

        Unlike ``preview``, this does not guard against concurrent updates.
        """
        texts = {name: self.read(name) for name in CA_FILES}
        accepted = "".join(map(certificates.to_pem, self._read_accepted_cas()))
        after = {**texts, "accepted": accepted, **self._changed_texts(update, now)}
        return Directory(self.path, self._vault, {name: text for name, text in after.items() if text})

    def apply(self, update: Update, now: dt.datetime) -> bool:
        """Write an update to the directory, and return whether any file changed.

        The directory is locked, so only one of several concurrent runs makes the change.

        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        :raises InvalidInput: a file cannot be used, or no vault identity is chosen for a new key.
        """
        with self._locked():
            texts = self._changed_texts(update, now)
            self._write(texts)
        return bool(texts)

    def require_lasting_files(self) -> None:
        """Raise ``Refused`` if the CAs are in memory, or if written files would not outlast the run."""
        if self._given:
            raise make_fatal_error("etcd_tls_authorities", Refused)
        if not self.is_kept:
            raise make_fatal_error("etcd_tls_dir/lost", Refused, path=self.path)

    def has_plaintext_keys(self) -> bool:
        """Return whether the directory has a file with a CA key that is not encrypted."""
        return not self._given and bool(self._read_plaintext_keys())

    def has_keys_to_encrypt(self) -> bool:
        """Return whether the directory has plaintext CA keys although the run has a vault password."""
        return self.encrypts and self.has_plaintext_keys()

    def encrypt_keys(self) -> bool:
        """Encrypt any plaintext CA keys if the run has a vault password, and return whether a key was encrypted.

        :raises InvalidInput: no vault identity is chosen for the encryption.
        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        """
        if not self.has_keys_to_encrypt():
            return False
        with self._locked():
            plain = self._read_plaintext_keys()  # another run may have rotated the CAs before the lock was taken
            self._write({name: self._encrypt(text) for name, text in plain.items()})
        return bool(plain)

    def _read_plaintext_keys(self) -> dict[str, str]:
        """Return the CA keys that are not encrypted, by file name."""
        names = [name for name in _KEY_NAMES if not self._is_encrypted(name)]
        return {name: text for name in names for text in [self.read(name)] if text}

    def _is_encrypted(self, name: str) -> bool:
        return is_vault_data(self.read_bytes(name) or b"")

    def has_keys_to_ignore(self) -> bool:
        """Return whether the directory has plaintext CA keys that its ``.gitignore`` lacks."""
        patterns = (self.read(GITIGNORE) or "").splitlines()
        return self.has_plaintext_keys() and not set(self._gitignore_for_keys().splitlines()) <= set(patterns)

    def ignore_plaintext_keys(self) -> bool:
        """Make git ignore exactly the CA keys that are not encrypted, and return whether it ignores further keys.

        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        """
        before = self.read(GITIGNORE) or ""
        if self._gitignore_for_keys() == before:
            return False
        with self._locked():
            after = self._gitignore_for_keys()
            self._write_gitignore(after)
        return not set(after.splitlines()) <= set(before.splitlines())

    def _gitignore_for_keys(self) -> str:
        """Return the content of ``.gitignore`` that fits the keys on disk.

        The pattern of a missing key stays, because it protects that key in the clone that has the key.
        """
        return edit_patterns(
            self.read(GITIGNORE) or "",
            present=map(key_pattern, self._read_plaintext_keys()),
            absent=[key_pattern(name) for name in _KEY_NAMES if self._is_encrypted(name)],
        )

    def _write_gitignore(self, text: str) -> None:
        """Replace ``.gitignore`` if its content differs. The caller holds the lock."""
        if text != (self.read(GITIGNORE) or ""):
            write_atomically(os.path.join(self.path, GITIGNORE), text, 0o644)

    def copy_to(self, path: str, owner: str) -> None:
        """Atomically copy the CAs to a new directory for another cluster, unless ``path`` already exists.

        :param owner: the content of the new directory's ``cluster.json``.
        :raises Refused: this directory cannot be locked, or the copy cannot be written.
        """
        with self._locked():
            if os.path.exists(path):
                return
            temporary = os.path.join(os.path.dirname(path), f".{os.path.basename(path)}{_STAGING_NAME}")
            shutil.rmtree(temporary, ignore_errors=True)
            # The recorded applications and proxies may be those of the cluster that keeps this directory.
            ignored = shutil.ignore_patterns("operator.*", "etcdctl.env", ISSUED, PROXIES, LOCK_FILE)
            shutil.copytree(self.path, temporary, ignore=ignored)
            write_atomically(os.path.join(temporary, OWNER_FILE), owner, 0o644)
            os.sync()
            os.rename(temporary, path)

    def needs_renewal(self, trusts: Trusts, now: dt.datetime) -> bool:
        """Return whether a self-signed CA is past half of its lifetime. CAs in memory are never renewed."""
        return not self._given and any(self._is_due_for_renewal(trust.authority, now) for trust in trusts.values())

    def write(self, name: str, text: str) -> bool:
        """Write a file in the directory unless it already has this content, and return whether it was written.

        The content is not encrypted.

        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        """
        if self.read_bytes(name) == text.encode():
            return False
        with self._locked():
            path = os.path.join(self.path, name)
            make_secret_directory(os.path.dirname(path))
            write_atomically(path, text, self._file_mode(name))
        return True

    def create_empty_files(self, subdirectory: str, names: t.Iterable[str]) -> None:
        """Create the files that a subdirectory lacks, with one lock and one sync, because there can be thousands.

        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        """
        missing = set(names).difference(self.list_names(subdirectory))
        if not missing:
            return
        with self._locked():
            parent = os.path.join(self.path, subdirectory)
            make_secret_directory(parent)
            for name in missing.difference(os.listdir(parent)):  # another user's run may have held the lock
                with open(os.path.join(parent, name), "ab", opener=open_nofollow) as file:
                    os.fchmod(file.fileno(), self._file_mode(name))
            sync(parent)

    def remove(self, name: str) -> None:
        """Remove a file if it exists.

        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        """
        if self.read_bytes(name) is not None:
            with self._locked(), contextlib.suppress(FileNotFoundError):
                os.unlink(os.path.join(self.path, name))

    def list_names(self, subdirectory: str) -> list[str]:
        """Return the sorted names in a subdirectory, which may be missing. CAs in memory have no subdirectories.

        :raises InvalidInput: the subdirectory cannot be read.
        """
        path = os.path.join(self.path, subdirectory)
        try:
            return [] if self._given or not self._path else list_directory_strict(path)
        except PermissionError:
            raise access_error(path) from None

    def rewrite_as_pem(self, name: str) -> None:
        """Rewrite a certificate file as plain PEM if etcdctl cannot read its format, unless it is vault-encrypted.

        :raises InvalidInput: the file is missing, or has no certificate that can be parsed.
        :raises Refused: the directory cannot be written, or its files would not outlast the run.
        """
        if not self._convert_to_pem(name):
            return
        with self._locked():
            text = self._convert_to_pem(name)  # another run may have rotated the CAs before the lock was taken
            if text:
                write_atomically(os.path.join(self.path, name), text, 0o644)

    def _convert_to_pem(self, name: str) -> str:
        """Return a certificate file as plain PEM, or an empty string if the file is already PEM or is encrypted."""
        text = (self.read_bytes(name) or b"").decode("utf-8", errors="replace")
        if is_pem(text) or is_vault_data(text):
            return ""
        return "".join(map(certificates.to_pem, self._parse_certificates(name, self.read(name) or "")))

    def _changed_texts(self, update: Update, now: dt.datetime) -> dict[str, str | None]:
        """Return the new content of each file that an update changes, with ``None`` for a file to remove."""
        texts: dict[str, str | None] = {}
        for kind in KINDS:
            before = self.read(f"{kind}.crt")
            changing = self.read(f"previous-{kind}.crt") is not None and not (kind == PEERS and update.forget)
            if kind == PEERS and before is None and self._has_issued(update.former_peer):
                texts.update(self._authority_texts(PEERS, self._authority(CLIENTS, now)))
                issuers = certificates.intermediates(self._read_current_and_previous(CLIENTS)[0])
                if issuers:
                    texts[f"{PEERS}.crt"] = "".join(map(certificates.to_pem, issuers))
            elif update.adopt and before is not None:
                texts.update({f"previous-{kind}.crt": update.trusted.get(kind), f"{kind}-cross.crt": None})
            elif (update.replace and not changing) or before is None:
                texts.update(
                    self._new_authority_texts(kind, before or update.trusted.get(kind, ""), update.cluster, now)
                )
            elif self._is_due_for_renewal(self._parse_certificates(f"{kind}.crt", before)[0], now):
                texts.update(self._renewed_texts(kind, now))
        if update.forget and not update.replace and self.read(f"previous-{PEERS}.crt") is not None:
            texts.update({f"previous-{PEERS}.crt": None, f"{PEERS}-cross.crt": None})
        previous = self.read(f"previous-{PEERS}.crt") or ""
        if update.replaced_peers not in previous:
            texts.update({f"previous-{PEERS}.crt": previous + update.replaced_peers, f"{PEERS}-cross.crt": None})
        return texts

    def _has_issued(self, certificate: str) -> bool:
        """Return whether the client CA has issued this PEM certificate."""
        own = self._read_current_and_previous(CLIENTS)[0]
        return bool(own) and certificates.has_issued(own[0], certificate)

    def _new_authority_texts(self, kind: str, before: str, cluster: str, now: dt.datetime) -> dict[str, str | None]:
        """Generate a new CA, and return the contents of its files by name, with ``None`` for a file to remove.

        :param before: the PEM certificates of the CA that is replaced, or an empty string. That CA is kept as the
            previous CA, and cross-signs the new CA if its key is usable.
        :param cluster: the cluster's name, which becomes part of the CA's name.
        """
        authority = certificates.generate_ca(f"etcd {cluster} {_SUBJECTS[kind]}", now)
        texts: dict[str, str | None] = {f"{kind}-cross.crt": None}
        if before:
            texts[f"previous-{kind}.crt"] = before
            with contextlib.suppress(InvalidInput):
                cross = certificates.cross_sign(self._authority(kind, now), authority, now)
                texts[f"{kind}-cross.crt"] = certificates.to_pem(cross)
        return {**texts, **self._authority_texts(kind, authority)}

    def _renewed_texts(self, kind: str, now: dt.datetime) -> dict[str, str]:
        """Return the name and content of a CA's renewed certificate file.

        The key and other CAs in the file are kept.
        """
        others = self._read_current_and_previous(kind)[0][1:]
        renewed = certificates.renew_ca(self._authority(kind, now), now)
        return {f"{kind}.crt": "".join(map(certificates.to_pem, (renewed.certificate, *others)))}

    @staticmethod
    def _is_due_for_renewal(authority: x509.Certificate, now: dt.datetime) -> bool:
        """Return whether a self-signed CA is past half of its lifetime.

        An intermediate CA never counts as old, because only its issuer can renew it.
        """
        life = certificates.not_after(authority) - certificates.not_before(authority)
        return authority.issuer == authority.subject and certificates.not_after(authority) - now < life / 2

    # --- files ---

    def _authority_texts(self, kind: str, authority: certificates.SigningCA) -> dict[str, str]:
        """Return a CA's certificate and key by file name. The key is encrypted if the run has a vault password.

        :raises InvalidInput: an unencrypted key would replace an encrypted key, which git may track.
        """
        own, key = certificates.serialize_ca(authority)
        if self.encrypts:
            key = self._encrypt(key)
        elif self._is_encrypted(f"{kind}.key"):
            raise make_fatal_error("etcd_tls_dir/plaintext", file=self._display_name(f"{kind}.key"))
        return {f"{kind}.crt": own, f"{kind}.key": key}

    def _encrypt(self, text: str) -> str:
        """Encrypt a key with the result of ``choose_vault_identity``."""
        chosen = self.choose_vault_identity()
        return str(self._vault.encrypt(text, dict(reversed(self._vault.secrets))[chosen], vault_id=chosen).decode())

    def choose_vault_identity(self) -> str:
        """Return the vault identity that ``ansible-vault encrypt`` would use.

        :raises InvalidInput: the run has no vault identity, has several and none is chosen, or lacks the chosen
            identity.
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
        return str(chosen)

    def _write(self, texts: t.Mapping[str, str | None]) -> None:
        """Write all of these files or none, and remove each file whose content is empty. The caller holds the lock."""
        if not texts:
            return
        plaintext_keys = [name for name in _KEY_NAMES if name in texts and not self.encrypts]
        if plaintext_keys:  # first, because the run may be interrupted
            patterns = [*map(key_pattern, plaintext_keys), STAGING_PATTERN]
            self._write_gitignore(edit_patterns(self.read(GITIGNORE) or "", present=patterns))
        prepared = os.path.join(self.path, f"{_STAGING_NAME}.{os.getpid()}")
        make_secret_directory(prepared)
        for name, text in texts.items():
            write_atomically(os.path.join(prepared, name), text or "", self._file_mode(name))
        os.rename(prepared, os.path.join(self.path, _STAGING_NAME))
        self._move_into_place()

    def _file_mode(self, name: str) -> int:
        """Return the mode for a file."""
        return secret_file_mode(self.path) if name.endswith(".key") else 0o644

    def _move_into_place(self) -> None:
        """Move the staged files from ``.new`` into the directory, treat empty files as removals, and sync."""
        new = os.path.join(self.path, _STAGING_NAME)
        for name in sorted(os.listdir(new)):
            os.replace(os.path.join(new, name), os.path.join(self.path, name))
            if not os.path.getsize(os.path.join(self.path, name)):
                os.unlink(os.path.join(self.path, name))
        os.rmdir(new)
        sync(self.path)  # a new CA must be on disk before any host receives a certificate from it

    def read_consistently(self, read: t.Callable[[], T]) -> T:
        """Call ``read`` and return its result, and retry if the files changed during the call.

        Another process, such as the worker of another host, may update the directory at any time. ``InvalidInput`` from
        ``read`` is only raised if no file has changed.
        """
        while not self._given:
            self._complete_update()
            before = self._inodes()
            try:
                content = read()
            except InvalidInput:
                if _STAGING_NAME not in before and self._inodes() == before:
                    raise
            else:
                if _STAGING_NAME not in before and self._inodes() == before:
                    return content
        return read()

    def _inodes(self) -> dict[str, int]:
        """Return the inode number of each directory entry by name. The number changes when a file is replaced."""
        try:
            with os.scandir(self.path) as entries:
                lasting = (entry for entry in entries if not entry.name.startswith((f"{_STAGING_NAME}.", LOCK_FILE)))
                return {entry.name: entry.inode() for entry in lasting}
        except FileNotFoundError:
            return {}
        except PermissionError:
            raise access_error(self.path) from None

    def _complete_update(self) -> None:
        """Complete a killed run's update by taking the lock, if that run has left its staging directory."""
        if os.path.isdir(os.path.join(self.path, _STAGING_NAME)):
            with self._locked():
                pass

    @contextlib.contextmanager
    def _locked(self) -> t.Iterator[None]:
        """Create and lock the directory for the duration of the context, and first clean up after interrupted updates.

        :raises Refused: the CAs are in memory, the directory cannot be written, or its files would not outlast the run.
            An ``OSError`` inside the context is converted too.
        """
        self.require_lasting_files()
        try:
            with contextlib.ExitStack() as stack:
                path = stack.enter_context(locked_against_move(self._path))
                make_secret_directory(path)
                stack.enter_context(locked_directory(path))
                for name in os.listdir(path):
                    if name.startswith(f"{_STAGING_NAME}."):
                        shutil.rmtree(os.path.join(path, name))
                if os.path.isdir(os.path.join(path, _STAGING_NAME)):
                    self._move_into_place()
                yield
        except OSError as error:
            raise make_fatal_error(
                "etcd_tls_dir/read-only", Refused, path=self.path, error=error.strerror or error
            ) from error

    def read(self, name: str) -> str | None:
        """Return a file's content, decrypted and with binary certificates converted to PEM.

        Return ``None`` if the file is missing or empty.

        :raises InvalidInput: the file cannot be read or decrypted.
        """
        data = self.read_bytes(name)
        if not data:
            return None
        try:
            return formats.to_text(self._vault.decrypt(data) if is_vault_data(data) else data)
        except AnsibleError as error:
            raise make_fatal_error("etcd_tls_dir/encrypted", file=self._display_name(name)) from error

    def has_file(self, name: str) -> bool:
        """Return whether a file exists and is not empty, without decrypting it.

        :raises InvalidInput: the file cannot be read.
        """
        return bool(self.read_bytes(name))

    def is_locked(self, name: str) -> bool:
        """Return whether a file is encrypted, and none of the run's vault passwords decrypts it.

        :raises InvalidInput: the file cannot be read.
        """
        data = self.read_bytes(name)
        try:
            if data and is_vault_data(data):
                self._vault.decrypt(data)
        except AnsibleError:
            return True
        return False

    def read_bytes(self, name: str) -> bytes | None:
        """Return a file's raw bytes, without decryption, or ``None`` if the file is missing.

        :raises InvalidInput: the file cannot be read.
        """
        if self._given:
            text = self._given.get(name)
            # A lookup plugin may have decoded binary data into this string.
            return text.encode("utf-8", errors="surrogateescape") if isinstance(text, str) else text
        try:
            with open(os.path.join(self.path, name), "rb") as file:
                return file.read()
        except FileNotFoundError:
            return None
        except PermissionError:
            raise access_error(os.path.join(self.path, name)) from None
        except OSError as error:
            problem = f"{self._display_name(name)} on the controller cannot be read: {error.strerror or error}."
            raise InvalidInput(problem) from error

    def _read_accepted_cas(self) -> t.Iterator[x509.Certificate]:
        """Yield the certificates of the additional client CAs in ``accepted/``."""
        if self._given:
            yield from (
                self._parse_certificates("accepted", self._given["accepted"]) if self._given.get("accepted") else ()
            )
            return
        for name in self.list_names(ACCEPTED):
            if name.lower().endswith(_CERTIFICATE_SUFFIXES):
                yield from self._parse_certificates(f"{ACCEPTED}/{name}", self.read(f"{ACCEPTED}/{name}") or "")

    def _parse_certificates(self, name: str, text: str) -> tuple[x509.Certificate, ...]:
        """Parse the PEM content of the file ``name``, and raise ``InvalidInput`` if that fails."""
        if has_skipped_certificate(text):  # otherwise, the members would silently stop trusting that CA
            raise make_fatal_error(
                "authority/no-certificate", path=self._display_name(name), error="a PEM block is damaged"
            )
        try:
            return certificates.read_certificates(text)
        except ValueError as error:
            raise make_fatal_error("authority/no-certificate", path=self._display_name(name), error=error) from error

    def _display_name(self, name: str) -> str:
        """Return how messages refer to a file: its path, or ``NAME in etcd_tls_authorities`` for CAs in memory."""
        return f"{name} in etcd_tls_authorities" if self._given else os.path.join(self.path, name)


def _mount_point(path: str) -> str:
    """Return the nearest mount point at or above a path, without resolving symbolic links."""
    path = os.path.abspath(path)
    return path if os.path.ismount(path) else _mount_point(os.path.dirname(path))


def open_ca_directory(loader: DataLoader, templar: t.Any, variables: t.Mapping[str, t.Any], path: str) -> Directory:
    """Return the CA ``Directory`` at ``path``, with the run's vault passwords.

    If ``etcd_tls_authorities`` is set, its contents replace the files. That variable holds private keys, so it is only
    read here and never appears in a result.

    :raises InvalidInput: ``etcd_tls_authorities`` cannot be converted to a dictionary.
    """
    name = "etcd_tls_authorities"
    value = templar.template({name: variables.get(name) or {}})[name]
    try:
        texts = to_dict(value)
    except ValueError:
        raise InvalidInput(f"{name} is not a dictionary.") from None  # a YAML error would quote the private keys
    is_chosen = is_extra_variable(loader, "etcd_tls_dir")
    return Directory(path, get_vault(loader), texts, is_chosen=is_chosen)
