# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the certificates that an instance uses, and whether its server can read them."""

from __future__ import annotations

import dataclasses
import os
import pwd
import ssl
import stat
import typing as t

from ..._core.formats.pem import is_pem, without_private_keys
from ..._core.model import ObservedCertificate
from ..._core.settings.certificate_names import TLS, is_ca_file, is_managed, switch_directory
from ..._core.settings.server_settings import KEY_PAIRS, SIDES, ServerSettings
from ..._machine.files import list_directory
from ..._machine.pinned_paths import open_pinned
from ..._machine.service_user import Owner
from ..._machine.trust import find_untrusted
from .key_pair import is_key_mismatch, load_server_context

# --- Whether the user of a server can access a file ---

_ACL_ATTRIBUTES = frozenset({"system.posix_acl_access", "system.nfs4_acl"})


class Reader(t.NamedTuple):
    """The UID of a user, with the IDs of all of the user's groups."""

    uid: int
    gids: frozenset[int]

    @classmethod
    def named(cls, user: str) -> Reader | None:
        """Return the UID and all group IDs of the user with this name, or ``None`` if the user does not exist."""
        try:
            account = pwd.getpwnam(user)
        except KeyError:
            return None
        return cls(account.pw_uid, frozenset(os.getgrouplist(user, account.pw_gid)))


NOBODY = Reader(-1, frozenset())
"""A placeholder for a user that does not exist yet, and so owns no file and is in no file's group."""


def find_read_obstacle(path: str, reader: Reader) -> str:
    """Return what prevents a user from reading the file or entering the directory ``path``, or an empty string."""
    return find_access_obstacle(path, reader, os.X_OK if os.path.isdir(path) else os.R_OK)


def find_access_obstacle(path: str, reader: Reader, access: int, *, mount_source: str = "/") -> str:
    """Return the file or directory that denies a user access to ``path``, such as ``/etc/x (0700 of root:root)``.

    Return an empty string if there is no obstacle, if the user is root, or if the path cannot be examined. A component
    with an ACL does not count as an obstacle, because the ACL may grant more than the mode shows.

    :param access: a combination of ``os.R_OK``, ``os.W_OK`` and ``os.X_OK``, or ``os.F_OK`` to check only the
        directories above ``path``.
    :param mount_source: the source of the bind mount through which the user reaches ``path``. The directories above
        that source do not matter.
    """
    if reader.uid == 0:
        return ""
    resolved = os.path.realpath(path)
    bypassed = {*_ancestors(mount_source), *_ancestors(os.path.realpath(mount_source))}
    directories = [directory for directory in (*_ancestors(path), *_ancestors(resolved)) if directory not in bypassed]
    for part, needed in {**dict.fromkeys(directories, os.X_OK), resolved: access}.items():
        try:
            status = os.stat(part)
        except OSError:
            return ""
        if not _permits(status, reader, needed) and not _has_acl(part):
            owner = Owner.of(status)
            return f"{part} ({stat.S_IMODE(status.st_mode):04o} of {owner.user}:{owner.group})"
    return ""


def _ancestors(path: str) -> list[str]:
    """Return the ancestor directories of a path, outermost first."""
    directory = os.path.dirname(path)
    return [] if directory == path else [*_ancestors(directory), directory]


def _permits(status: os.stat_result, reader: Reader, needed: int) -> bool:
    """Return whether a file's mode grants ``reader`` all permissions in ``needed``, such as ``os.R_OK``."""
    shift = 6 if status.st_uid == reader.uid else 3 if status.st_gid in reader.gids else 0
    return status.st_mode >> shift & needed == needed


def _has_acl(path: str) -> bool:
    """Return whether a path has a POSIX or NFSv4 ACL."""
    try:
        return not _ACL_ATTRIBUTES.isdisjoint(os.listxattr(path))
    except OSError:
        return False


# --- The certificates that an instance uses ---

_KEY_SETTING_BY_CERTIFICATE = {pair.certificate: pair.key for pair in KEY_PAIRS}
_SETTINGS = (*_KEY_SETTING_BY_CERTIFICATE, *(side.trusted_ca for side in SIDES))
_NOT_PEM = "not a plain text file in PEM format, which etcd requires"
# Longer CA files are bundles of public CAs, whose content the controller does not need.
_MAX_OTHER_CA_FILE_CHARACTERS = 32768
# The controller needs the content of certificates with a key, and of its own CA files, which include all accepted CAs.
_MAX_FILE_CHARACTERS = 1 << 20


def observed_certificates(
    environments: t.Iterable[t.Mapping[str, str]],
    config_dir: str,
    on_host: t.Callable[[str], str],
    owner: Reader | None = None,
) -> tuple[ObservedCertificate, ...]:
    """Return the certificates that these environments name, and the ``.crt`` files in the instance's TLS directory.

    :param on_host: converts a path of the server to a path on this host.
    :param owner: the user that must be able to read the files, or ``None`` if that user does not exist yet.
    """
    settings: dict[str, list[str]] = {}
    keys: dict[str, str] = {}
    others: set[str] = set()
    for environment in environments:
        managed = is_managed(environment, config_dir)
        server = ServerSettings(environment)
        for setting in filter(server.value, _SETTINGS):
            path = on_host(server.value(setting))
            others |= set() if managed else {path}
            settings[path] = list(dict.fromkeys([*settings.get(path, ()), setting]))
            if setting in _KEY_SETTING_BY_CERTIFICATE:
                keys[path] = on_host(server.value(_KEY_SETTING_BY_CERTIFICATE[setting]))
    directory = os.path.join(config_dir, TLS)
    for name in list_directory(directory):
        path = os.path.join(directory, name)
        if name.endswith(".crt"):
            settings.setdefault(path, [])
            key = f"{path[: -len('.crt')]}.key"
            if os.path.exists(key):
                keys.setdefault(path, key)
    certificates = [_observe_certificate(path, keys.get(path, ""), tuple(names)) for path, names in settings.items()]
    return tuple(
        _with_obstacle(certificate, keys.get(certificate.path, ""), owner or NOBODY)
        if certificate.path in others
        else _with_permission_faults(certificate, keys.get(certificate.path, ""), owner)
        for certificate in certificates
    )


def _with_obstacle(certificate: ObservedCertificate, key: str, reader: Reader) -> ObservedCertificate:
    """Return a copy of the certificate whose ``obstacle`` names the first path whose permissions block ``reader``."""
    obstacles = (find_read_obstacle(path, reader) for path in (certificate.path, key) if path)
    return dataclasses.replace(certificate, obstacle=next(filter(None, obstacles), ""))


def _with_permission_faults(certificate: ObservedCertificate, key: str, reader: Reader | None) -> ObservedCertificate:
    """Add any fault in the owner or mode of a certificate that the collection manages, or of its key.

    A file that the server cannot read is a ``problem``, and any other deviation is ``unsafe``. The key's group is only
    reported, if that group may read the key: the controller, which has the variables, checks whether it is the server's
    group.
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
    """Return the first way in which one of these files differs from what the collection sets up, or an empty string.

    ``statuses`` is keyed by path, and ``key`` is the key's path or an empty string.
    """
    if key and os.path.lexists(switch_directory(os.path.splitext(key)[0])):
        return f"the replacement of {key} was interrupted"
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


def _observe_certificate(path: str, key: str, settings: tuple[str, ...]) -> ObservedCertificate:
    """Read a certificate file, and return its content, with the first failure in the ``problem`` field.

    ``settings`` are the names of the settings that refer to the file.

    Private keys are removed from the content.
    """
    longest = _MAX_FILE_CHARACTERS if key or is_ca_file(path) else _MAX_OTHER_CA_FILE_CHARACTERS
    try:
        with _open_text(path) as file:
            text = file.read(longest + 1)
    except OSError as error:
        return ObservedCertificate(path, "", settings, f"cannot be read: {error.strerror or error}")
    problem = "" if is_pem(text) or not settings else f"is {_NOT_PEM} (openssl x509 converts it)"
    if key and len(text) > longest:
        problem = f"is larger than the limit of {longest >> 20} MiB"
    elif key and not problem:
        problem = _key_pair_problem(path, key)
    return ObservedCertificate(path, without_private_keys(text) if len(text) <= longest else "", settings, problem)


def _open_text(path: str) -> t.TextIO:
    """Open a certificate or key, whose directory may belong to the service user.

    :raises OSError: the file cannot be read or is not regular, or a user's link leads to another user's file.
    """
    return open(path, encoding="utf-8", errors="replace", opener=open_pinned)


def _key_pair_problem(certificate: str, key: str) -> str:
    """Return why etcd could not load this certificate file with this key file, or an empty string.

    Both arguments are paths. The reason continues a sentence that begins with the certificate's path.
    """
    key_text = ""
    try:
        with _open_text(key) as key_file:
            key_text = key_file.read(_MAX_FILE_CHARACTERS)
        load_server_context(certificate, key)
    except ssl.SSLError as error:
        if not is_pem(key_text):
            return f"has the key {key}, which is {_NOT_PEM} (openssl pkey converts it)"
        return f"does not fit its key {key}" if is_key_mismatch(certificate, key) else f"cannot be used: {error.reason}"
    except OSError as error:
        return f"has no readable key: {key}: {error.strerror or error}"
    return ""
