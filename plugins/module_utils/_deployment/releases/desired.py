# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The desired release, from a module's options."""

from __future__ import annotations

import collections.abc
import contextlib
import dataclasses
import os
import re
import typing as t
import urllib.parse

from ..._core.address import http_parts, password_of, shown
from ..._core.errors import InvalidInput, QuorumError
from ..._core.version import Version
from .archive import SHA256

# --- Sources on the controller, ``controller:///srv/etcd`` ---
#
# A module that needs one ends with ``OnController``. Its action plugin then copies the file, and runs the module
# again.

SCHEME = "controller"
SUMS = "SHA256SUMS"  # the checksums beside an archive


class OnController(QuorumError):
    """The next source is on the controller. It is a file, or a directory that may have one of the ``names``."""

    def __init__(self, source: str, names: t.Sequence[str] = ()) -> None:
        wanted = {"source": source, "names": list(names)}
        super().__init__(f"{source} is on the controller, and was not copied.", wanted=wanted)


class Attempt(t.NamedTuple):
    """A source that was tried. ``source`` has no user name and password."""

    source: str
    ok: bool
    reason: str


def is_on_controller(source: str) -> bool:
    return source.startswith(f"{SCHEME}://")


# --- The desired release, from a module's options ---

UPSTREAM = ("https://github.com/etcd-io/etcd/releases/download", "https://storage.googleapis.com/etcd")
GO = "go"

_ARCHES = {"x86_64": "amd64", "aarch64": "arm64", "i386": "386", "i486": "386", "i586": "386", "i686": "386"}
_ARCH = re.compile(r"[a-z0-9]+\Z")

Checksums = t.Mapping[str, t.Mapping[str, str]]
"""sha256 in hex by version and architecture."""


@dataclasses.dataclass(frozen=True)
class DesiredRelease:
    """The desired release and its sources.

    ``sources`` are tried in order: base URLs with the layout of upstream's releases, or ``go``. ``cache`` is a
    directory of archives that is tried first, empty for none. ``runs_here``: this machine can execute programs for
    ``arch``.
    """

    version: Version
    arch: str
    dest: str
    sources: tuple[str, ...] = UPSTREAM
    checksums: Checksums = dataclasses.field(default_factory=dict)
    cache: str = ""
    runs_here: bool = True


def programs(version: Version) -> tuple[str, ...]:
    """The programs of a release. ``etcdutl`` was added in 3.5."""
    return ("etcd", "etcdctl", "etcdutl") if version >= Version(3, 5, 0) else ("etcd", "etcdctl")


def arch_of(machine: str) -> str:
    """Upstream's name for an architecture of ``uname -m``: ``amd64`` for ``x86_64``."""
    return _ARCHES.get(machine, machine)


def top_of(version: Version, arch: str) -> str:
    """The name of a release's archive without ``.tar.gz``, and of the directory in it."""
    return f"etcd-v{version}-linux-{arch}"


def passwords(sources: t.Iterable[str]) -> set[str]:
    """The passwords in the sources' URLs, to be masked in any output; there alone, as a path may have the same word."""
    parts = map(password_of, sources)
    return {f":{word}@" for password in parts if password for word in (password, urllib.parse.unquote(password))}


def desired_release(
    *,
    version: str,
    dest: str,
    sources: t.Sequence[str] = UPSTREAM,
    checksums: t.Mapping[str, t.Any] | None = None,
    machine: str,
    arch: str = "",
    cache: str = "",
) -> DesiredRelease:
    """Parse the options. ``machine`` is the output of ``uname -m``.

    :raises InvalidInput: lists all problems at once.
    """
    errors: list[str] = []
    parsed = Version.parse_or_none(version)
    if parsed is None:
        errors.append(f"version: {version!r} is not an exact version such as 3.6.16.")
    for name, path in (("dest", dest), ("cache", cache)):
        if path and not os.path.isabs(path):
            errors.append(f"{name}: {path!r} is not an absolute path.")
    if not os.path.normpath(dest).strip("/"):
        errors.append("dest: must not be the root directory.")
    if not sources:
        errors.append("sources: is empty.")
    errors.extend(
        f"sources: {shown(source)!r} is neither go nor an http, https, file or {SCHEME} URL."
        for source in sources
        if source != GO and not _is_url(source)
    )
    if arch and not _ARCH.match(arch):
        errors.append(f"arch: {arch!r} is not a valid architecture such as amd64.")
    parsed_checksums, wrong = _parse_checksums(checksums or {})
    errors.extend(wrong)
    if errors or parsed is None:
        raise InvalidInput(" ".join(errors), remedy="See the module's documentation for valid values.")
    native = arch_of(machine)
    return DesiredRelease(
        version=parsed,
        arch=arch or native,
        dest=os.path.normpath(dest),
        sources=tuple(source.rstrip("/") for source in sources),
        checksums=parsed_checksums,
        cache=os.path.normpath(cache) if cache else "",
        runs_here=not arch or arch == native,
    )


def _is_url(source: str) -> bool:
    with contextlib.suppress(ValueError):
        parts = urllib.parse.urlsplit(source)
        if parts.scheme in ("file", SCHEME):
            return not parts.netloc and os.path.isabs(parts.path)
    return http_parts(source) is not None


def _parse_checksums(checksums: t.Mapping[str, t.Any]) -> tuple[dict[str, dict[str, str]], list[str]]:
    """Normalize the checksums. Returns them and a list of problems."""
    result: dict[str, dict[str, str]] = {}
    errors: list[str] = []
    for version, arches in checksums.items():
        parsed = Version.parse_or_none(str(version))
        if parsed is None or not isinstance(arches, collections.abc.Mapping):
            errors.append(f"checksums: {version!r} is not a version that maps architectures to checksums.")
            continue
        for arch, text in arches.items():
            checksum = str(text).strip().lower()
            if checksum.startswith("sha256:"):
                checksum = checksum[len("sha256:") :]
            if not SHA256.match(checksum):
                errors.append(f"checksums: {version} {arch} is not a sha256 with 64 hexadecimal digits.")
            result.setdefault(str(parsed), {})[str(arch)] = checksum
    return result, errors
