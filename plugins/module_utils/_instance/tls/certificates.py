# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The certificates that an instance uses, and whether its server can read them."""

from __future__ import annotations

import dataclasses
import errno
import os
import pwd
import re
import ssl
import stat
import typing as t

from ..._core.model import ObservedCertificate
from ..._core.settings.certificate_names import TLS, is_authority, is_managed
from ..._machine.files import list_directory, read_text
from ..._machine.service_user import Owner
from ..._machine.trust import find_untrusted

# --- Whether the system user of a server can read files that belong to others ---

_ACL = "system.posix_acl_access"
_SEARCH, _READ = 0o1, 0o4


class Reader(t.NamedTuple):
    """A user by ID, with the IDs of all groups that it is in."""

    uid: int
    gids: frozenset[int]

    @classmethod
    def named(cls, user: str) -> Reader | None:
        """The user of this name; ``None`` if it does not exist."""
        try:
            account = pwd.getpwnam(user)
        except KeyError:
            return None
        return cls(account.pw_uid, frozenset(os.getgrouplist(user, account.pw_gid)))


NOBODY = Reader(-1, frozenset())
"""A user that does not exist yet, and then is in no group that files could have."""


def obstacle(path: str, reader: Reader) -> str:
    """The file or directory that keeps a user from reading ``path``, with its mode and owner; empty if there is none.

    Units that run as root may read all files that settings name. An access control list may grant more than the mode.
    """
    if reader.uid == 0:
        return ""
    resolved = os.path.realpath(path)
    for part in dict.fromkeys([*_above(path), *_above(resolved), resolved]):
        try:
            status = os.stat(part)
        except OSError:
            return ""
        needed = _SEARCH if stat.S_ISDIR(status.st_mode) else _READ
        if not _permits(status, reader, needed) and not _has_acl(part):
            owner = Owner.of(status)
            return f"{part} ({stat.S_IMODE(status.st_mode):04o} of {owner.user}:{owner.group})"
    return ""


def _above(path: str) -> list[str]:
    """The directories above a path, the outermost first."""
    directory = os.path.dirname(path)
    return [] if directory == path else [*_above(directory), directory]


def _permits(status: os.stat_result, reader: Reader, needed: int) -> bool:
    if status.st_uid == reader.uid:
        return bool(status.st_mode & needed << 6)
    if status.st_gid in reader.gids:
        return bool(status.st_mode & needed << 3)
    return bool(status.st_mode & needed)


def _has_acl(path: str) -> bool:
    try:
        return _ACL in os.listxattr(path)
    except OSError:
        return False


# --- The certificates that an instance uses ---

_PAIRS = {"CERT_FILE": "KEY_FILE", "CLIENT_CERT_FILE": "CLIENT_KEY_FILE"}
_SETTINGS = (
    *(f"ETCD_{kind}{name}" for kind in ("", "PEER_") for name in _PAIRS),
    "ETCD_TRUSTED_CA_FILE",
    "ETCD_PEER_TRUSTED_CA_FILE",
)
_NOT_PLAIN = "not a plain text file in PEM format, as etcd needs it"
# A bundle of public authorities is longer, and of no interest.
_LONGEST = 32768
# The controller compares the collection's own CA files by content, and they include all accepted CAs.
_LONGEST_OWN_CA_FILE = 1 << 20
_PRIVATE_KEY = re.compile(r"-----BEGIN ([A-Z ]*PRIVATE KEY)-----.*?(?:-----END \1-----|\Z)", re.DOTALL)


def observed_certificates(
    environments: t.Iterable[t.Mapping[str, str]],
    config_dir: str,
    on_host: t.Callable[[str], str],
    owner: Reader | None = None,
) -> tuple[ObservedCertificate, ...]:
    """Those that servers with these environments use, and those in the instance's own directory.

    :param on_host: returns the path on this host for one of the server's settings.
    :param owner: the user that must be able to read the files; ``None`` if it is yet to be created.
    """
    settings: dict[str, list[str]] = {}
    keys: dict[str, str] = {}
    others: set[str] = set()
    for environment in environments:
        managed = is_managed(environment, config_dir)
        for name in filter(environment.get, _SETTINGS):
            path = on_host(environment[name])
            others |= set() if managed else {path}
            setting = name[len("ETCD_") :].lower().replace("_", "-")
            settings[path] = list(dict.fromkeys([*settings.get(path, ()), setting]))
            if name.endswith("CERT_FILE"):
                keys[path] = on_host(environment.get(f"{name[: -len('CERT_FILE')]}KEY_FILE", ""))
    directory = os.path.join(config_dir, TLS)
    for name in list_directory(directory):
        path = os.path.join(directory, name)
        if name.endswith(".crt"):
            settings.setdefault(path, [])
            key = f"{path[: -len('.crt')]}.key"
            if os.path.exists(key):
                keys.setdefault(path, key)
    certificates = [_observed(path, keys.get(path, ""), tuple(names)) for path, names in settings.items()]
    return tuple(
        _with_obstacle(certificate, keys.get(certificate.path, ""), owner or NOBODY)
        if certificate.path in others
        else _with_access(certificate, keys.get(certificate.path, ""), owner)
        for certificate in certificates
    )


def _with_obstacle(certificate: ObservedCertificate, key: str, reader: Reader) -> ObservedCertificate:
    """Add what keeps the server's user from reading a file of the user's own or of another tool, or its key."""
    obstacles = (obstacle(path, reader) for path in (certificate.path, key) if path)
    return dataclasses.replace(certificate, obstacle=next(filter(None, obstacles), ""))


def _with_access(certificate: ObservedCertificate, key: str, reader: Reader | None) -> ObservedCertificate:
    """Add what is wrong with the owner and mode of one of the collection's files, and of its key.

    A file that the server cannot read is a ``problem``. Whether the group of a key is the server's group is left to
    the controller, which has the variables.
    """
    if certificate.problem:
        return certificate
    statuses = {path: os.stat(path) for path in (certificate.path, key) if path}
    if key and statuses[key].st_mode & stat.S_IRGRP:
        certificate = dataclasses.replace(certificate, key_group=Owner.of(statuses[key]).group)
    if reader is None:
        return certificate
    for path, status in statuses.items():
        is_owner = reader.uid in (0, status.st_uid)
        needed = stat.S_IRUSR if is_owner else stat.S_IRGRP if path == key else stat.S_IROTH
        if not status.st_mode & needed:
            return dataclasses.replace(certificate, problem=f"has a wrong owner or mode ({path})")
    return dataclasses.replace(certificate, unsafe=_find_unsafe_access(statuses, key, reader))


def _find_unsafe_access(statuses: t.Mapping[str, os.stat_result], key: str, reader: Reader) -> str:
    """Return how these files or their directory differ from what the collection sets up, or an empty string."""
    is_root = os.geteuid() == 0
    key_mode = 0o640 if is_root and reader.uid != 0 else 0o600
    for path, status in statuses.items():
        untrusted = find_untrusted(os.path.dirname(path)) if is_root else None
        if untrusted is not None:
            return f"{untrusted.path} {untrusted.reason}"
        if status.st_uid != (0 if is_root else reader.uid):
            return f"{path} belongs to the user {Owner.of(status).user}"
        if stat.S_IMODE(status.st_mode) != (key_mode if path == key else 0o644):
            return f"{path} has the mode {stat.S_IMODE(status.st_mode):04o}"
    return ""


def _observed(path: str, key: str, settings: tuple[str, ...]) -> ObservedCertificate:
    longest = _LONGEST_OWN_CA_FILE if is_authority(path) else _LONGEST
    try:
        text = _read_regular(path, longest + 1)
    except OSError as error:
        return ObservedCertificate(path, "", settings, f"cannot be read: {error.strerror or error}")
    problem = "" if is_plain(text) or not settings else f"is {_NOT_PLAIN} (openssl x509 converts it)"
    if key and not problem:
        problem = _problem(path, key)
    return ObservedCertificate(path, _public_part(text) if len(text) <= longest else "", settings, problem)


def _read_regular(path: str, length: int) -> str:
    """Return the beginning of a regular file, without waiting for a named pipe."""
    with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), encoding="utf-8", errors="replace") as file:
        if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
            raise OSError(errno.EINVAL, "it is not a regular file")
        return file.read(length)


def _public_part(text: str) -> str:
    """Return a file's text without private keys, which some tools keep in the same file as the certificate.

    A mark remains in their place, so that the text differs from a file without them.
    """
    return _PRIVATE_KEY.sub("(private key)", text)


def _problem(certificate: str, key: str) -> str:
    """Why etcd could not use the pair; empty if nothing is wrong."""
    try:
        _read_regular(key, 0)  # OpenSSL would wait for a named pipe
        # The empty password keeps OpenSSL from asking for one on the terminal.
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(certificate, key, password="")
    except ssl.SSLError as error:
        if not is_plain(read_text(key)):
            return f"has the key {key}, which is {_NOT_PLAIN} (openssl pkey converts it)"
        return f"does not fit its key {key}" if "MISMATCH" in str(error).upper() else f"cannot be used: {error.reason}"
    except OSError as error:
        return f"has no key that can be read: {key}: {error.strerror or error}"
    return ""


def is_plain(text: str) -> bool:
    """Whether etcd can read certificates or a key: in PEM format, with the first ``-----BEGIN`` at the beginning of a
    line.
    """
    before, begins, _rest = text.partition("-----BEGIN ")
    return bool(begins) and (not before or before.endswith("\n"))
