# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fetch a release from the first source that passes verification."""

from __future__ import annotations

import dataclasses
import functools
import os
import re
import shutil
import tempfile
import typing as t
import urllib.parse

from ..._core.address import parse_url, without_credentials
from ..._core.errors import Refused, ReleaseError
from ..._core.model import RunCommand
from ..._core.version import Version
from ..._machine.files import move_atomically, read_text, write_atomically
from ..._machine.service_user import make_public_directory
from .archive import EXECUTABLE_MODE, SHA256, file_sha256, pack, unpack, verify
from .desired import (
    GO,
    OTHER_VERSION_REMEDY,
    SUMS,
    UPSTREAM,
    Attempt,
    DesiredRelease,
    OnController,
    archive_base_name,
    binary_names,
    is_on_controller,
)

if t.TYPE_CHECKING:
    from .download import UrlFetcher

NOT_CACHED = "does not contain"  # the start of the reason for a cache miss
_MAX_ARCHIVE_BYTES = 1 << 29
_MAX_SUMS_BYTES = 1 << 20
_MISSING_RELEASE_REMEDY = (
    "Add the archive to a source, or add another source to etcd_release_sources: a mirror, a file:// or controller:// "
    "directory, or `go`, which builds etcd. If only a checksum is missing, set etcd_release_checksums. "
    f"{OTHER_VERSION_REMEDY}"
)


# A builder compiles the binaries of a version for an architecture in a directory, and returns their paths by name, or
# raises ``ReleaseError``. If the directory is an empty string, it only checks whether the source code is available.
Builder = t.Callable[[Version, str, str], t.Dict[str, str]]


@dataclasses.dataclass(frozen=True)
class StagedRelease:
    """The verified binaries of a release in the temporary directory ``path``.

    ``files`` maps the name of each binary to its SHA-256. ``checksum`` is the SHA-256 of the archive, or empty if there
    was no archive.
    """

    path: str
    files: dict[str, str]
    checksum: str
    attempts: tuple[Attempt, ...]
    warnings: tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class _Fetched:
    """The paths of the binaries from a source by name, and the SHA-256 of their archive, if any.

    If ``programs`` is empty, the source was only checked, and has the release.
    """

    programs: dict[str, str] = dataclasses.field(default_factory=dict)
    checksum: str = ""


# Fetches a release from a source into an empty directory. Given "", it only checks whether the source has the release.
_FetchFunction = t.Callable[[str], _Fetched]
_Result = t.TypeVar("_Result")


def not_executable_error(directory: str, reason: str) -> Refused:
    """Build the error for a directory in which the host forbids execution, so that no other source would help."""
    return Refused(
        f"etcd cannot be executed in {directory}: {reason}.",
        remedy="Choose a dest in which programs may run.",
    )


class SourceSearch:
    """A search that tries the cache and then the sources of a release in order."""

    def __init__(self, desired: DesiredRelease, *, fetcher: UrlFetcher, run: RunCommand, builder: Builder) -> None:
        """Store the arguments, and derive the names of the release's archive and binaries."""
        self._desired = desired
        self._fetcher = fetcher
        self._run = run
        self._builder = builder
        self._top = archive_base_name(desired.version, desired.arch)
        self._names = binary_names(desired.version)
        self._warnings: list[str] = []

    def stage(self, scratch: str) -> StagedRelease:
        """Fetch the release from the first source that passes verification, into the temporary directory ``scratch``.

        The cache is tried first, and receives an archive that was downloaded or built.

        :raises ReleaseError: all sources failed.
        :raises OnController: the next source is on the controller.
        """

        def fetch(get: _FetchFunction) -> tuple[str, dict[str, str], str]:
            """Fetch and verify the binaries from one source, in a new directory below ``scratch``.

            Return the directory of the binaries, their checksums by name, and the checksum of the archive.
            """
            workdir = tempfile.mkdtemp(dir=scratch)
            try:
                fetched = get(workdir)
                return (*self._move_binaries(fetched, f"{workdir}-release"), fetched.checksum)
            except ReleaseError:
                shutil.rmtree(workdir, ignore_errors=True)
                raise

        (path, files, checksum), attempts = self._try_sources(fetch)
        return StagedRelease(path, files, checksum, attempts, tuple(self._warnings))

    def find(self) -> tuple[Attempt, ...]:
        """Find the first source that has the release, without fetching it.

        Return the attempts, ending with that source.

        :raises ReleaseError: no source has the release.
        :raises OnController: the next source is on the controller.
        """
        return self._try_sources(lambda get: get(""))[1]

    @property
    def warnings(self) -> tuple[str, ...]:
        """The warnings from all sources that were tried so far, about unpinned checksums and failures to cache."""
        return tuple(self._warnings)

    def _try_sources(self, use: t.Callable[[_FetchFunction], _Result]) -> tuple[_Result, tuple[Attempt, ...]]:
        """Call ``use`` with the fetch function of each source until it succeeds. Return its result and all attempts."""
        attempts: list[Attempt] = []
        remedies: list[str] = []
        for source, get in self._sources():
            try:
                result = use(get)
            except ReleaseError as error:
                attempts.append(Attempt(source, False, error.message))
                if source != self._desired.cache:
                    remedies.append(error.remedy or _MISSING_RELEASE_REMEDY)
                continue
            return result, (*attempts, Attempt(source, True, ""))
        raise ReleaseError(
            f"No source provided etcd {self._desired.version} for linux-{self._desired.arch}. "
            + " ".join(f"{attempt.source}: {attempt.reason}." for attempt in attempts),
            remedy=" ".join(dict.fromkeys(remedies)),
            attempts=[attempt._asdict() for attempt in attempts],
        )

    def _sources(self) -> t.Iterator[tuple[str, _FetchFunction]]:
        """Yield the cache's path, if set, and then each source without credentials, each with its fetch function."""
        if self._desired.cache:
            yield self._desired.cache, self._from_cache
        for source in self._desired.sources:
            if source == GO:
                yield GO, self._from_go
            else:
                yield without_credentials(source), functools.partial(self._from_url, source)

    def _from_cache(self, workdir: str) -> _Fetched:
        """Verify the release's archive in the cache, and unpack it into ``workdir`` unless that is an empty string."""
        reasons: list[str] = []
        directories = [("kept", self._desired.cache)]
        if GO in self._desired.sources:
            directories.append(("built", os.path.join(self._desired.cache, GO)))
        for kind, directory in directories:
            folder = os.path.join(directory, f"v{self._desired.version}")
            archive = os.path.join(folder, f"{self._top}.tar.gz")
            if not os.path.isfile(archive):
                continue
            sums = f"file://{urllib.parse.quote(folder)}/{SUMS}"
            try:
                # An archive that was built here has a different checksum than upstream's archive.
                checksum = self._published_checksum(sums) if kind == "built" else self._expected_checksum(sums)
                verify(archive, checksum)
                if not workdir:
                    return _Fetched()
                return _Fetched(unpack(archive, os.path.join(workdir, kind), self._top, self._names), checksum)
            except ReleaseError as error:
                reasons.append(error.message)
        raise ReleaseError("; ".join(reasons) or f"{NOT_CACHED} {self._top}.tar.gz")

    def _from_url(self, source: str, workdir: str) -> _Fetched:
        """Download, verify, unpack and cache the archive from ``source``, a mirror or the URL of the archive itself.

        If ``workdir`` is an empty string, only check that the archive and its checksum are available.

        :raises OnController: the source is on the controller.
        """
        name = f"{self._top}.tar.gz"
        if is_on_controller(source):
            raise OnController(source, [f"v{self._desired.version}/{name}", name])
        folder = source[: -len(name) - 1] if source.endswith(f"/{name}") else f"{source}/v{self._desired.version}"
        archive = os.path.join(workdir, name)
        try:
            checksum = self._expected_checksum(f"{folder}/{SUMS}")
        except ReleaseError as error:
            if error.details.get("missing"):
                # If the archive is missing too, report that instead of the missing checksum.
                self._call_with_error_prefix(name, lambda: self._fetcher.check_exists(f"{folder}/{name}"))
            raise
        self._refuse_unpinned_http(source, checksum)
        if not workdir:
            self._call_with_error_prefix(name, lambda: self._fetcher.check_exists(f"{folder}/{name}"))
            self._warn_of_unpinned_mirror(source, checksum)
            return _Fetched()
        self._call_with_error_prefix(
            name, lambda: self._fetcher.save(f"{folder}/{name}", archive, limit=_MAX_ARCHIVE_BYTES)
        )
        verify(archive, checksum, is_pinned=bool(self._pinned_checksum()))
        unpacked = unpack(archive, os.path.join(workdir, "unpacked"), self._top, self._names)
        self._cache_archive(archive, checksum, self._desired.cache)
        self._warn_of_unpinned_mirror(source, checksum)
        return _Fetched(unpacked, checksum)

    @staticmethod
    def _call_with_error_prefix(name: str, fetch: t.Callable[[], None]) -> None:
        """Call ``fetch``, and replace a ``ReleaseError`` with one that starts with ``name`` and has no details."""
        try:
            fetch()
        except ReleaseError as error:
            raise ReleaseError(f"{name} {error.message}", remedy=error.remedy) from error

    def _from_go(self, workdir: str) -> _Fetched:
        """Build the release with Go, and store it as an archive in the cache if a cache is configured.

        If ``workdir`` is an empty string, only check that the source code is available.
        """
        built = self._builder(self._desired.version, self._desired.arch, workdir)
        if not (workdir and self._desired.cache):
            return _Fetched(built)
        archive = os.path.join(workdir, f"{self._top}.tar.gz")
        pack(built, archive, self._top)
        checksum = file_sha256(archive)
        self._cache_archive(archive, checksum, os.path.join(self._desired.cache, GO))
        return _Fetched(built, checksum)

    def _expected_checksum(self, sums: str) -> str:
        """Return the archive's SHA-256 from the options, or else from the ``SHA256SUMS`` file at the URL ``sums``."""
        return self._pinned_checksum() or self._published_checksum(sums)

    def _pinned_checksum(self) -> str:
        """Return the archive's SHA-256 from the options, or an empty string."""
        return self._desired.checksums.get(str(self._desired.version), {}).get(self._desired.arch, "")

    def _refuse_unpinned_http(self, source: str, checksum: str) -> None:
        """Raise ``ReleaseError`` if the archive and its only checksum would both come over plain HTTP."""
        if parse_url(source).scheme == "http" and not self._pinned_checksum():
            raise ReleaseError(
                f"{self._top}.tar.gz has no pinned checksum, and anyone on the network path can replace both that "
                f"file and {SUMS} over plain HTTP",
                remedy=self._advise_to_pin(checksum),
            )

    def _warn_of_unpinned_mirror(self, source: str, checksum: str) -> None:
        """Add a warning if only a mirror vouches for the archive. etcd's own locations and local files are trusted."""
        is_upstream = f"{source}/".startswith(tuple(f"{location}/" for location in UPSTREAM))
        if parse_url(source).scheme == "https" and not is_upstream and not self._pinned_checksum():
            self._warnings.append(
                f"{self._top}.tar.gz has no pinned checksum, and was only compared with the {SUMS} of its own mirror. "
                f"Whoever controls that mirror can replace both files. {self._advise_to_pin(checksum)}"
            )

    def _advise_to_pin(self, checksum: str) -> str:
        """Return the advice that ends with the inventory line for a checksum, without quotes, which JSON escapes."""
        return (
            f"Compare this checksum with the {SUMS} on etcd's release page, and then add it to the inventory: "
            f"etcd_release_checksums: {{{self._desired.version}: {{{self._desired.arch}: {checksum}}}}}"
        )

    def _published_checksum(self, sums: str) -> str:
        """Return the archive's SHA-256 from the ``SHA256SUMS`` file at the URL ``sums``.

        :raises ReleaseError: the file cannot be fetched, or does not list the archive. ``details["missing"]`` is true
            if the file does not exist.
        """
        name = f"{self._top}.tar.gz"
        unknown = f"the checksum of {name} is unknown: it is neither pinned nor set, and"
        try:
            text = self._fetcher.read(sums, limit=_MAX_SUMS_BYTES).decode("utf-8", "replace")
        except ReleaseError as error:
            if error.details.get("missing"):
                raise ReleaseError(f"{unknown} the source has no {SUMS}", missing=True) from error
            raise ReleaseError(f"{SUMS} {error.message}", remedy=error.remedy) from error
        for line in text.splitlines():
            words = line.split()
            if words[1:] in ([name], [f"*{name}"], [f"./{name}"]) and SHA256.match(words[0].lower()):
                return words[0].lower()
        raise ReleaseError(f"{unknown} the source's {SUMS} does not contain it")

    def _move_binaries(self, fetched: _Fetched, staged: str) -> tuple[str, dict[str, str]]:
        """Move the binaries to the new directory ``staged``, make them executable, and verify their version.

        Return that directory and the SHA-256 checksums of the binaries by name.
        """
        os.mkdir(staged, 0o700)
        files: dict[str, str] = {}
        for name in self._names:
            path = os.path.join(staged, name)
            os.replace(fetched.programs[name], path)
            os.chmod(path, EXECUTABLE_MODE)
            files[name] = file_sha256(path)
            if self._desired.runs_here:
                self._check_version(name, path)
        os.chmod(staged, EXECUTABLE_MODE)
        return staged, files

    def _check_version(self, name: str, path: str) -> None:
        """Run a binary, and raise ``ReleaseError`` unless it reports the desired version."""
        try:
            # On arm64, etcd 3.4 needs the variable even to report its version.
            environ = {"ETCD_UNSUPPORTED_ARCH": "arm64"}
            rc, out, err = self._run([path, "--version" if name == "etcd" else "version"], environ_update=environ)
        except PermissionError as error:
            reason = f"{error.strerror}, possibly by a security policy such as fapolicyd"
            raise not_executable_error(os.path.dirname(self._desired.dest), reason) from error
        except OSError as error:
            raise ReleaseError(f"its {name} does not run here: {error.strerror or error}") from error
        lines = f"{out}\n{err}".strip().splitlines() or ["no output"]
        if rc != 0:
            raise ReleaseError(f"its {name} does not run here: {lines[-1]}")
        if not re.search(rf"version: {re.escape(str(self._desired.version))}$", out, re.IGNORECASE | re.MULTILINE):
            raise ReleaseError(f"its {name} is not {self._desired.version}: it reports {lines[0]!r}")

    def _cache_archive(self, archive: str, checksum: str, directory: str) -> None:
        """Store the archive in ``directory`` with the layout of a mirror, and add its checksum to ``SHA256SUMS``.

        A failure only adds a warning.
        """
        if not self._desired.cache:
            return
        folder = os.path.join(directory, f"v{self._desired.version}")
        name = f"{self._top}.tar.gz"
        try:
            make_public_directory(folder)
            with tempfile.TemporaryDirectory(prefix=".keep.", dir=folder) as temporary:
                copy = os.path.join(temporary, name)
                shutil.copyfile(archive, copy)
                os.chmod(copy, 0o644)
                move_atomically(copy, os.path.join(folder, name))
            sums = os.path.join(folder, SUMS)
            lines = [line for line in read_text(sums).splitlines() if not line.endswith(f" {name}")]
            write_atomically(sums, "".join(f"{line}\n" for line in sorted([*lines, f"{checksum}  {name}"])), 0o644)
        except OSError as error:
            self._warnings.append(f"{name} could not be cached in {directory}: {error.strerror or error}.")
