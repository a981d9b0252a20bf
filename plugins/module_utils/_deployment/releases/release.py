# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install an etcd release in its own directory, from the first source that passes verification.

A release is a directory with ``etcd``, ``etcdctl``, ``etcdutl`` (not in 3.4) and the manifest ``release.json``. It is
renamed into place when complete, and never modified afterwards.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import stat
import typing as t

from ..._core.errors import Refused, ReleaseError
from ..._core.model import RunCommand, format_size
from ..._core.version import Version
from ..._machine.files import nearest_existing_directory, read_bytes, write_atomically
from ..._machine.locks import file_lock
from ..._machine.service_user import make_public_directory
from ..._machine.trust import find_untrusted, is_changeable_by_others, reclaim_directory
from .archive import (
    disk_space,
    file_sha256,
    list_scratch_directories,
    lock_path,
    move_into_place,
    remove_all,
    remove_stale,
    reports_full_disk,
    scratch_directory,
)
from .desired import GO, Attempt, DesiredRelease, binary_names
from .sources import Builder, SourceSearch, StagedRelease, not_executable_error

if t.TYPE_CHECKING:
    from .download import UrlFetcher

MANIFEST = "release.json"
# Disk space for an archive and its unpacked binaries, and for a build with its toolchain, modules and cache.
_UNPACK_SPACE_BYTES = 90 * 10**6
_BUILD_SPACE_BYTES = 2 * 10**9
_READ_AND_RUN = 0o555


@dataclasses.dataclass(frozen=True)
class Release:
    """The manifest of an installed release.

    ``checksum`` is the SHA-256 of the archive, or empty if the release was built without an archive. ``files`` maps the
    name of each binary to its SHA-256.
    """

    version: str
    arch: str
    source: str
    checksum: str
    files: dict[str, str]


@dataclasses.dataclass(frozen=True)
class InstallResult:
    """The result of ``ensure``.

    ``before`` is the intact release that was already installed, if any. In check mode, ``after`` is ``None`` if a
    release would be installed. Its source would be the last entry of ``attempts``.
    """

    changed: bool
    before: Release | None
    after: Release | None
    attempts: tuple[Attempt, ...] = ()
    warnings: tuple[str, ...] = ()


def installed_release(dest: str) -> Release | None:
    """Return the release that the manifest in ``dest`` describes, or ``None`` if the release is missing or not intact.

    Verifying the checksums takes 0.1 s for the 60 MB of etcd 3.6.
    """
    try:
        if os.geteuid() == 0 and any(is_changeable_by_others(os.path.join(dest, name)) for name in os.listdir(dest)):
            return None  # a user who can change a binary can also change its checksum in the manifest
        release = Release(**json.loads(read_bytes(os.path.join(dest, MANIFEST))))
        version = Version.parse(release.version)
        if any(name not in release.files for name in binary_names(version)):
            return None
        for name, checksum in release.files.items():
            path = os.path.join(dest, os.path.basename(name))
            status = os.lstat(path)
            usable = stat.S_ISREG(status.st_mode) and status.st_mode & _READ_AND_RUN == _READ_AND_RUN
            if not usable or file_sha256(path) != checksum:
                return None
    except (OSError, ValueError, TypeError, AttributeError):
        return None
    return release


def ensure(
    desired: DesiredRelease,
    *,
    fetcher: UrlFetcher,
    run: RunCommand,
    builder: Builder,
    check_mode: bool = False,
    service_user: str = "",
) -> InstallResult:
    """Install the desired release unless it is already installed. Concurrent calls with the same ``dest`` are safe.

    In check mode, only check that a source has the release.

    :param service_user: if this user owns the parent of ``dest``, the parent is given to root.
    :raises ReleaseError: the disk is full, or all sources failed. ``details["attempts"]`` has the reasons.
    :raises OnController: the next source is on the controller.
    :raises Refused: ``dest`` contains something other than a release or is mounted with ``noexec``, or another user can
        change its parent.
    """
    before = installed_release(desired.dest)
    if _is_desired(before, desired):
        if not check_mode:
            remove_stale(desired.dest)
        return InstallResult(changed=False, before=before, after=before)
    _refuse_other_files(desired.dest)
    parent = os.path.dirname(desired.dest)
    if desired.runs_here:
        _require_executable_mount(parent)
    needed = _BUILD_SPACE_BYTES if set(desired.sources) == {GO} else _UNPACK_SPACE_BYTES
    search = SourceSearch(desired, fetcher=fetcher, run=run, builder=builder)
    if check_mode:
        space = disk_space(parent, needed=needed)
        warnings = () if space.free >= space.needed else (f"etcd {desired.version} may not fit: {space}.",)
        attempts = search.find()
        return InstallResult(True, before, None, attempts, (*warnings, *search.warnings))
    try:
        _make_trusted_parent(desired.dest, service_user)
        with file_lock(lock_path(desired.dest)):
            before = installed_release(desired.dest)
            if _is_desired(before, desired):
                return InstallResult(changed=False, before=before, after=before)
            _refuse_other_files(desired.dest)
            remove_all(list_scratch_directories(desired.dest))
            with scratch_directory(desired.dest) as scratch:
                return _install(search.stage(scratch), desired, before, os.path.join(scratch, "previous"))
    except (ReleaseError, OSError) as error:
        failure = error if isinstance(error, ReleaseError) else _build_install_error(error, desired, parent)
        if reports_full_disk(failure.message):
            raise ReleaseError(
                f"A disk is full: {disk_space(parent, needed=needed)}. {failure.message}",
                remedy="Free disk space, or choose a dest on another file system.",
                **failure.details,
            ) from None
        raise failure from None


def _require_executable_mount(directory: str) -> None:
    """Raise ``Refused`` if a directory, which need not exist yet, is on a file system that is mounted ``noexec``."""
    if os.statvfs(nearest_existing_directory(os.path.abspath(directory))).f_flag & os.ST_NOEXEC:
        raise not_executable_error(directory, "its file system is mounted with noexec")


def _make_trusted_parent(dest: str, service_user: str) -> None:
    """Create the parent of ``dest``, where releases are unpacked and run, and make it writable by root only.

    :raises Refused: a user other than root and ``service_user`` owns the parent, or another user can change a directory
        above it.
    """

    def protect() -> None:
        """Reclaim the parent directory for root, if this process is root and another user can change the path."""
        if os.geteuid() == 0 and find_untrusted(lock_path(dest)):
            reclaim_directory(os.path.dirname(dest), service_user)

    protect()
    make_public_directory(os.path.dirname(dest))
    protect()  # another user may have created the directory first


def describe_progress(desired: DesiredRelease) -> str:
    """Describe a running installation by its temporary files, as in ``installs etcd VERSION, SIZE so far``."""
    size = 0
    with contextlib.suppress(OSError):  # the installation renames and removes files meanwhile
        for scratch in list_scratch_directories(desired.dest):
            for folder, _folders, files in os.walk(scratch):
                if "go.mod" in files:
                    return f"builds etcd {desired.version} from source, which takes a few minutes"
                size += sum(os.path.getsize(os.path.join(folder, name)) for name in files)
    return f"installs etcd {desired.version}, {format_size(size)} so far"


def _install(staged: StagedRelease, desired: DesiredRelease, before: Release | None, previous: str) -> InstallResult:
    """Write the manifest and move the staged release into place. A replaced release moves to the path ``previous``."""
    source = staged.attempts[-1].source
    after = Release(str(desired.version), desired.arch, source, staged.checksum, staged.files)
    manifest = json.dumps(dataclasses.asdict(after), indent=2, sort_keys=True)
    write_atomically(os.path.join(staged.path, MANIFEST), f"{manifest}\n", 0o644)
    move_into_place(staged.path, desired.dest, previous)
    return InstallResult(True, before, after, staged.attempts, staged.warnings)


def _build_install_error(error: OSError, desired: DesiredRelease, parent: str) -> ReleaseError:
    """Build the error for an ``OSError`` during the installation."""
    needs_root = isinstance(error, PermissionError) and os.geteuid() != 0
    return ReleaseError(
        f"etcd {desired.version} cannot be installed in {desired.dest}: {error.strerror or error} "
        f"({error.filename or parent}).",
        remedy="Add --become, set ansible_become: true in the inventory, or choose another dest."
        if needs_root
        else "Make that path writable, or choose another dest.",
    )


def _is_desired(release: Release | None, desired: DesiredRelease) -> bool:
    """Return whether a release exists and has the desired version and architecture."""
    return release is not None and release.version == str(desired.version) and release.arch == desired.arch


def _refuse_other_files(dest: str) -> None:
    """Raise ``Refused`` unless ``dest`` is missing, or is a directory that contains only the files of a release."""
    try:
        status = os.lstat(dest)
        entries = set(os.listdir(dest)) if stat.S_ISDIR(status.st_mode) else {""}
    except FileNotFoundError:
        return
    except OSError as error:
        raise Refused(f"{dest} cannot be read: {error.strerror}.", remedy="Choose another dest.") from error
    others = sorted(entries - {"etcd", "etcdctl", "etcdutl", MANIFEST})
    if others:
        what = (
            "is not a directory"
            if others == [""]
            else f"has files that are not part of a release, such as {others[0]!r}"
        )
        raise Refused(
            f"{dest} {what}. It was not changed.",
            remedy="Use a separate directory for each release, such as /opt/etcd/3.6.16, or move this path aside.",
        )
