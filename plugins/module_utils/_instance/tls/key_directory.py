# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manage the directory of the keys and certificates that the collection provides on a host.

The directory of a member contains::

    CONFIG/tls/server.key, server.crt    for connections from clients
    CONFIG/tls/peer.key, peer.crt        for connections with other members
    CONFIG/tls/ca-DIGEST.crt             the CAs that are trusted for clients
    CONFIG/tls/peer-ca-DIGEST.crt        the CAs that are trusted for other members
    CONFIG/tls/quorum-revoked.crl        the revoked certificates of clients, if there are any

Keys are generated on the host and never leave it. Root owns the directory and the files, and the service reads the keys
through its group. The directory of a client application may belong to that application's user, so root accesses it
through descriptors.

A key is replaced in two calls, because the controller signs in between: ``stage_keys`` creates ``.NAME.next.key``, and
``switch_keys`` puts that key and its certificate into place together.
"""

from __future__ import annotations

import contextlib
import errno
import functools
import os
import shutil
import signal
import stat
import tempfile
import time
import typing as t

from ..._core.errors import Refused, ServiceError
from ..._core.formats.pem import are_different_keys
from ..._core.model import RunCommand
from ..._core.settings.certificate_names import is_ca_file, managed_files, switch_directory
from ..._core.settings.envfile import BOOTSTRAP_FILE, SETTINGS_FILE
from ..._machine.executables import find_executable
from ..._machine.files import (
    list_directory,
    modification_time,
    open_nofollow,
    reporting_os_errors,
    require_regular,
    sync,
    write_atomically,
)
from ..._machine.pinned_paths import UnsafeLinkError, path_for_children, pinned_directory
from ..._machine.service_user import Owner, make_public_directory
from ..._machine.trust import find_untrusted, reclaim_directory, require_trusted
from .key_switch import finish_switch, list_linked_files, switch_pair
from .lock_file import locked_directory

# Concurrent tasks for the same directory share a staged key. An older key may predate the reason for its replacement.
_STAGED_KEY_LIFETIME_SECONDS = 600.0


class KeyDirectory:
    """A directory of private keys and their certificates, all owned by ``owner``.

    Files are named by their paths relative to the directory. With ``group_reads``, the owner's group may also read the
    keys. With ``dry``, methods report what they would change, and change nothing.
    """

    def __init__(
        self, path: str, owner: Owner, run: RunCommand, *, group_reads: bool = False, dry: bool = False
    ) -> None:
        """Store the arguments, and choose the mode of the keys: 0640 with ``group_reads``, and 0600 otherwise."""
        self._path = path
        self._owner = owner
        self._run = run
        self._key_mode = 0o640 if group_reads else 0o600
        self._dry = dry
        self._is_reclaimed = False  # also set in check mode, which only assumes that the directory now belongs to root
        self._link_targets: dict[str, str] = {}  # in check mode, the files that an interrupted switch has left as links

    def reclaim(self, service_user: str) -> list[str]:
        """Make this directory and its parent, the instance's directory, writable by root only.

        The caller must be root.

        Return the paths that another user was able to change before. Afterwards, ``correct_owner_and_mode`` no
        longer suspects that another user has moved a file here.

        :raises Refused: one of the two directories belongs to another user than root or ``service_user``, or another
            user can change a directory above them.
        """
        directories = [os.path.dirname(os.path.abspath(self._path)), self._path]
        reclaimed = []
        with reporting_os_errors(self._path, "given to root"):
            for directory in directories:
                untrusted = find_untrusted(directory)
                if untrusted is None:
                    continue
                if not self._dry:
                    reclaim_directory(directory, service_user)
                elif untrusted.owner not in (service_user, Owner.current().user) or untrusted.path not in map(
                    os.path.realpath, directories
                ):
                    require_trusted(directory)
                reclaimed.append(untrusted.path)
        self._is_reclaimed = True
        return list(dict.fromkeys(reclaimed))

    def managed_names(self) -> tuple[str, ...]:
        """Return the names of the collection's server, peer and CA files in the directory."""
        return managed_files(list_directory(self._path))

    @contextlib.contextmanager
    def locked(self, *, create: bool) -> t.Iterator[None]:
        """Lock the directory against other runs during a ``with`` block.

        Nothing is locked in check mode, or if the directory is missing and ``create`` is false.

        :param create: whether to create the directory if it is missing.
        :raises Refused: another process did not release the lock within 60 s, or the directory cannot be written.
        """
        with contextlib.ExitStack() as stack:
            if not self._dry and (create or os.path.isdir(self._path)):
                with reporting_os_errors(self._path, "locked"):
                    directory = stack.enter_context(self._pinned(self._path, create=create))
                    stack.enter_context(locked_directory(directory, shown_as=self._path))
            yield

    def refuse_concurrent_changes(self, authorities: t.Collection[str], *, first: bool) -> None:
        """Verify that no other run has set up the instance since this run made its plan.

        :param authorities: the names of the CA files that existed when the plan was made.
        :param first: whether the instance had no server at that time.
        :raises Refused: the directory has a CA file that is not in ``authorities``, or ``first`` is true and the
            instance now has ``etcd.env`` or bootstrap settings.
        """
        present = os.listdir(self._path) if os.path.isdir(self._path) else []
        others = any(is_ca_file(name) and name not in authorities for name in present)
        instance = os.path.dirname(self._path)
        started = first and any(
            os.path.exists(os.path.join(instance, name)) for name in (BOOTSTRAP_FILE, SETTINGS_FILE)
        )
        if others or started:
            raise Refused(
                f"Another run has set up {instance} since this run made its plan.",
                remedy="Run again once it has ended.",
            )

    def correct_owner_and_mode(self, names: t.Iterable[str]) -> list[str]:
        """Correct the owner and mode of these files, and return the names of the files that needed it.

        A file is replaced by a copy, because its previous owner may still have it open for writing.

        :raises Refused: a file is a link, or another user may have moved it here to gain access to it.
        """
        changed = []
        for name in dict.fromkeys(names):
            if not os.path.lexists(self._file(name)):
                continue
            with self._pinned_file_path(name, "given the correct owner and mode") as path, _open_regular(
                path
            ) as stream:
                status = os.fstat(stream.fileno())
                if self._has_desired_owner_and_mode(name, status):
                    continue
                self._refuse_disclosure(name, status)
                changed.append(name)
                if not self._dry:
                    self._install(path, stream.read())
        return changed

    def create_keys(self, names: t.Iterable[str]) -> list[str]:
        """Create an ECDSA key ``NAME.key`` for each name whose key is missing or empty, and return these names.

        :raises Refused: a key cannot be written, or neither openssl nor ssh-keygen is installed.
        :raises ServiceError: the generation of a key fails.
        """
        missing = [name for name in names if not _has_content(self._file(f"{name}.key"))]
        for name in [] if self._dry else missing:
            with self._pinned_file_path(f"{name}.key", "created", create=True) as path:
                self._create_key(path)
        return missing

    def finish_switches(self, names: t.Iterable[str]) -> list[str]:
        """Clean up after interrupted calls of ``switch_keys``, and return the names of the keys that were affected.

        :raises Refused: the files cannot be moved.
        """
        interrupted = [name for name in names if os.path.lexists(switch_directory(self._file(name)))]
        for name in interrupted:
            with self._pinned_file_path(f"{name}.key", "replaced") as key:
                stem = os.path.splitext(key)[0]
                if not self._dry:
                    finish_switch(stem)
                    continue
                for suffix, target in list_linked_files(stem).items():
                    self._link_targets[f"{name}.{suffix}"] = os.path.join(os.path.dirname(name), target)
        return interrupted

    def stage_keys(self, names: t.Iterable[str]) -> dict[str, str]:
        """Create a successor for each ``NAME.key``, and return the successors' public keys, except in check mode.

        :raises Refused: a key cannot be written.
        :raises ServiceError: the generation of a key fails.
        """
        public_keys = {}
        for name in () if self._dry else names:
            staged = staged_name(name)
            age_seconds = time.time() - modification_time(self._file(f"{staged}.key"), follow=False)
            if not 0 <= age_seconds < _STAGED_KEY_LIFETIME_SECONDS:
                self.remove([f"{staged}.key"])
            self.correct_owner_and_mode([f"{staged}.key"])
            self.create_keys([staged])
            public_keys[name] = self.public_keys([staged])[staged]
        return public_keys

    def switch_keys(self, certificates: t.Mapping[str, str]) -> list[str]:
        """Install each certificate together with its staged key, and return the names of the replaced keys.

        A certificate for the present key is skipped, because a concurrent task has already installed the staged key.

        :param certificates: the content of ``NAME.crt`` by name.
        :raises Refused: a certificate fits neither key, or a file cannot be written.
        """
        if self._dry:
            return list(certificates)
        switched = [name for name, text in certificates.items() if not self._fits_key(name, text)]
        for name in switched:
            if not self._fits_key(staged_name(name), certificates[name]):
                raise Refused(
                    f"The new {name}.crt is not for the key that is staged in {self._path}. Another run may have "
                    "replaced that key.",
                    remedy="Run again, to get a certificate for the staged key.",
                )
        for name in switched:
            self.correct_owner_and_mode([f"{staged_name(name)}.key"])
            with self._pinned_file_path(f"{name}.key", "replaced") as key:
                stem = os.path.splitext(key)[0]
                write = functools.partial(self._install, content=certificates[name].encode())
                switch_pair(stem, f"{staged_name(stem)}.key", write)
        return switched

    def _fits_key(self, name: str, certificate: str) -> bool:
        """Return whether ``NAME.key`` exists, and the PEM certificate is for that key."""
        if not _has_content(self._file(f"{name}.key")):
            return False
        with self._pinned_file_path(f"{name}.key", "read") as path, _open_regular(path) as stream:
            return not are_different_keys(stream.read(), certificate.encode())

    def public_keys(self, names: t.Iterable[str]) -> dict[str, str]:
        """Return the public key of each ``NAME.key`` in PEM format, by name.

        :raises ServiceError: a key is damaged.
        :raises Refused: a key file is missing, unreadable or not a regular file.
        """
        public_keys = {}
        for name in names:
            try:
                with self._pinned_file_path(f"{name}.key", "read") as path, _open_regular(path) as stream:
                    is_exposed = self._is_exposed(self._file(f"{name}.key"))
                    public_keys[name] = self._public_key(path_for_children(stream.fileno()) if is_exposed else path)
            except ServiceError as error:
                remedy = f"If {self._file(name)}.key is damaged, remove it, and run again to create a new key."
                raise ServiceError(error.message, remedy=remedy) from None
        return public_keys

    def read_certificates(self, names: t.Iterable[str]) -> dict[str, str]:
        """Return the content of each of these certificate files that exists, by name.

        :raises Refused: a file is unreadable, or is a link or another kind of special file.
        """
        existing = [name for name in names if os.path.lexists(self._file(name))]
        return {name: self.read_file(name).decode("utf-8", "replace") for name in existing}

    def read_file(self, name: str) -> bytes:
        """Return the content of a file, which is empty if the file is missing.

        :raises Refused: the file is unreadable, or is a link or another kind of special file.
        """
        if not os.path.lexists(self._file(name)):
            return b""
        with self._pinned_file_path(name, "read") as path, _open_regular(path) as stream:
            return stream.read()

    def write_file(self, name: str, content: bytes) -> None:
        """Replace a file atomically, except in check mode.

        :raises Refused: the file cannot be written.
        """
        if not self._dry:
            with self._pinned_file_path(name, "written", create=True) as path:
                self._install(path, content)

    def write(self, files: t.Mapping[str, str]) -> list[str]:
        """Write certificates atomically from a mapping of names to contents, and return the sorted names that changed.

        :raises Refused: a file cannot be read or written.
        """
        present = self.read_certificates(files)
        changed = [name for name in sorted(files) if present.get(name, "") != files[name]]
        for name in changed:
            self.write_file(name, files[name].encode())
        return changed

    def remove(self, names: t.Iterable[str]) -> list[str]:
        """Remove these files, except in check mode, and return the names of the files that existed.

        :raises Refused: a file cannot be removed.
        """
        present = [name for name in names if os.path.lexists(self._file(name))]
        for name in present:
            with self._pinned_file_path(name, "removed") as path:
                if not self._dry:
                    os.unlink(path)
        return present

    def _is_exposed(self, path: str) -> bool:
        """Return whether this process is root, and another user can change what ``path`` leads to."""
        return not self._owner.unprivileged and find_untrusted(path) is not None

    @contextlib.contextmanager
    def _pinned(self, directory: str, *, create: bool) -> t.Iterator[str]:
        """Yield a path to ``directory`` that no other user can redirect."""
        if self._owner.unprivileged:
            if create:
                make_public_directory(directory)
            yield directory
            return
        try:
            with pinned_directory(directory, create=create, for_children=True) as pinned:
                yield pinned
        except UnsafeLinkError as error:
            raise Refused(
                f"{directory} cannot be used: {error.strerror}.",
                remedy="Remove the link, or use the path of the directory itself.",
            ) from None

    @contextlib.contextmanager
    def _pinned_file_path(self, name: str, done: str, *, create: bool = False) -> t.Iterator[str]:
        """Yield a path to the file ``name`` whose directory no other user can redirect.

        An error of the operating system in the block becomes ``Refused``, with the message "... cannot be ``done``".
        """
        directory, file_name = os.path.split(self._file(name))
        with reporting_os_errors(self._file(name), done), contextlib.ExitStack() as stack:
            reached = stack.enter_context(self._pinned(directory, create=create))
            yield os.path.join(reached, file_name)

    def _refuse_disclosure(self, name: str, status: os.stat_result) -> None:
        """Raise ``Refused`` if correcting a file's access could disclose someone else's private file.

        A user who controls the path can move such a file or its directory here without being able to read the file.
        """
        if self._is_reclaimed or self._owner.is_missing() or not self._is_exposed(os.path.dirname(self._file(name))):
            return
        uid, gid = self._owner.ids()
        is_owners_file = uid != 0 and status.st_uid == uid
        if is_owners_file or status.st_mode & stat.S_IROTH:
            return
        mode = self._mode(name)
        group_could_read = status.st_gid == gid and status.st_mode & stat.S_IRGRP
        has_new_readers = uid != 0 or mode & stat.S_IROTH or (mode & stat.S_IRGRP and not group_could_read)
        if not has_new_readers:
            return
        raise Refused(
            f"{self._file(name)} belongs to the user {Owner.of(status).user}, and another user can change its "
            "directory, so it may be the file of another application.",
            remedy="If it is this application's file, remove it, and run again to get a new one.",
        )

    def _create_key(self, path: str) -> None:
        """Generate an ECDSA P-256 key with openssl, or else with ssh-keygen, and move it to ``path`` atomically.

        The key is verified, and has its final owner and mode before it appears.
        """
        private = f"{path}.new"  # a directory in which no other user can place a link
        shutil.rmtree(private, ignore_errors=True)
        os.mkdir(private, 0o700)
        try:
            with self._pinned_private(private) as directory:
                key = os.path.join(directory, "key")
                if self._openssl:
                    curve = ["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"]
                    self._call([self._openssl, "genpkey", *curve, "-out", key])
                else:
                    kind = ["-q", "-t", "ecdsa", "-b", "256", "-m", "PKCS8"]
                    self._call([self._ssh_keygen, *kind, "-N", "", "-C", "", "-f", key])
                self._public_key(key)  # on a full disk, openssl writes an empty file without an error
                with _open_regular(key) as stream:
                    self._set_owner_and_mode(stream.fileno(), self._key_mode)
                os.replace(key, path)
        finally:
            shutil.rmtree(private, ignore_errors=True)
        sync(os.path.dirname(path))

    @contextlib.contextmanager
    def _pinned_private(self, directory: str) -> t.Iterator[str]:
        """Yield a path to a directory that was just created, after verifying that nobody has replaced it."""
        if self._owner.unprivileged:
            yield directory
            return
        descriptor = open_nofollow(directory, os.O_RDONLY | os.O_DIRECTORY)
        try:
            status = os.fstat(descriptor)
            if status.st_uid != os.geteuid() or status.st_mode & 0o077 or os.listdir(descriptor):
                raise OSError(errno.EEXIST, "its temporary directory was replaced")
            yield path_for_children(descriptor)
        finally:
            os.close(descriptor)

    def _public_key(self, path: str) -> str:
        """Return the public key of the private key at ``path`` in PEM format, from openssl or else ssh-keygen."""
        if self._openssl:
            return self._call([self._openssl, "pkey", "-in", path, "-pubout"])
        # ssh-keygen refuses a key that its group may read. The copy has mode 0600, and no name in any directory.
        with open(path, "rb") as key, tempfile.TemporaryFile() as copy:
            shutil.copyfileobj(key, copy)
            copy.flush()
            return self._call([self._ssh_keygen, "-e", "-m", "PKCS8", "-f", path_for_children(copy.fileno())])

    def _mode(self, name: str) -> int:
        """Return the desired mode of a key or certificate file."""
        return self._key_mode if name.endswith(".key") else 0o644

    def _has_desired_owner_and_mode(self, name: str, status: os.stat_result) -> bool:
        """Return whether a file has the desired mode and, if this process is root, the desired owner."""
        if stat.S_IMODE(status.st_mode) != self._mode(name):
            return False
        return self._owner.unprivileged or (
            not self._owner.is_missing() and (status.st_uid, status.st_gid) == self._owner.ids()
        )

    def _install(self, path: str, content: bytes) -> None:
        """Replace a file atomically. The caller must skip this method in check mode.

        The file has its owner and mode before it appears, because etcd may read it immediately.
        """
        owner = None if self._owner.unprivileged else self._owner.ids()
        write_atomically(path, content, self._mode(os.path.basename(path)), owner=owner)

    def _set_owner_and_mode(self, descriptor: int, mode: int) -> None:
        """Set the mode of an open file and, if this process is root, its owner. Then sync the file."""
        if not self._owner.unprivileged:
            os.fchown(descriptor, *self._owner.ids())
        os.fchmod(descriptor, mode)
        os.fsync(descriptor)

    @property
    def _openssl(self) -> str:
        """The path of ``openssl``, or an empty string if it is not installed."""
        return find_executable("openssl")

    @property
    def _ssh_keygen(self) -> str:
        """The path of ``ssh-keygen``, the fallback for ``openssl``.

        :raises Refused: ``ssh-keygen`` is not installed.
        """
        program = find_executable("ssh-keygen")
        if not program:
            raise Refused(
                "Private keys cannot be created, because neither openssl nor ssh-keygen is installed.",
                remedy="Install openssl.",
            )
        return program

    def _call(self, command: list[str]) -> str:
        """Run a command and return its standard output. Raise ``ServiceError`` if it fails."""
        code, out, err = self._run(command)
        if code < 0:
            raise ServiceError(
                f"{command[0]} was killed by signal {-code} ({signal.strsignal(-code)}).",
                remedy="Check that the host has free memory, and run again.",
            )
        if code != 0:
            raise ServiceError(f"{command[0]} failed: {(err or out).strip() or f'exit code {code}'}.")
        return out

    def _file(self, name: str) -> str:
        """Return the path of the file ``name`` in the directory."""
        return os.path.join(self._path, self._link_targets.get(name, name))


def staged_name(name: str) -> str:
    """Return the name, without ``.key``, under which the successor of ``NAME.key`` waits for its certificate."""
    directory, file_name = os.path.split(name)
    return os.path.join(directory, f".{file_name}.next")


@contextlib.contextmanager
def _open_regular(path: str) -> t.Iterator[t.BinaryIO]:
    """Open a regular file for reading, without following a link or waiting for a named pipe.

    :raises OSError: the file cannot be opened, or is not a regular file.
    """
    with open(path, "rb", opener=open_nofollow) as stream:
        require_regular(stream.fileno(), path)
        yield stream


def _has_content(path: str) -> bool:
    """Return whether a file exists and is not empty."""
    return os.path.exists(path) and os.path.getsize(path) > 0
