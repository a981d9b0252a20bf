# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and validate the module options that describe the desired release and its sources."""

from __future__ import annotations

import collections.abc
import contextlib
import dataclasses
import os
import re
import typing as t
import urllib.parse

from ..._core.address import parse_url, split_http_url, url_password, without_credentials
from ..._core.errors import InvalidInput, QuorumError
from ..._core.version import Version
from .archive import SHA256

# --- Sources on the controller, such as controller:///srv/etcd ---

SCHEME = "controller"
SUMS = "SHA256SUMS"  # the file of checksums next to an archive


class OnController(QuorumError):
    """The next source to try is on the controller.

    When a module fails with this error, its action plugin copies the file to the host and runs the module again. The
    source is a file, or a directory that may contain a file with one of the ``names``.
    """

    def __init__(self, source: str, names: t.Sequence[str] = ()) -> None:
        """Build the message, and put ``source`` and ``names`` into ``details["wanted"]`` for the action plugin."""
        wanted = {"source": source, "names": list(names)}
        super().__init__(f"{source} is on the controller, and was not copied.", wanted=wanted)


class Attempt(t.NamedTuple):
    """A source that was tried, without any user name or password in its URL. ``reason`` is why it failed."""

    source: str
    ok: bool
    reason: str


def is_on_controller(source: str) -> bool:
    """Return whether a source is a ``controller://`` URL."""
    return source.startswith(f"{SCHEME}://")


# --- The desired release ---

UPSTREAM = ("https://github.com/etcd-io/etcd/releases/download", "https://storage.googleapis.com/etcd")
GO = "go"
OTHER_VERSION_REMEDY = (
    "To use another release, set etcd_version, or etcd_upgrade_through for an intermediate release of an upgrade."
)

_ARCHES = {"x86_64": "amd64", "aarch64": "arm64", "i386": "386", "i486": "386", "i586": "386", "i686": "386"}
_ARCH = re.compile(r"[a-z0-9]+\Z")

Checksums = t.Mapping[str, t.Mapping[str, str]]
"""Hexadecimal SHA-256 checksums by version and architecture."""


@dataclasses.dataclass(frozen=True)
class DesiredRelease:
    """The desired release and its sources.

    ``sources`` are tried in order. Each source is a base URL with the layout of upstream's releases, or ``go``.
    ``cache`` is a directory of archives that is tried first, or empty for no cache. ``runs_here`` is true if this
    machine can execute binaries for ``arch``.
    """

    version: Version
    arch: str
    dest: str
    sources: tuple[str, ...] = UPSTREAM
    checksums: Checksums = dataclasses.field(default_factory=dict)
    cache: str = ""
    runs_here: bool = True


def binary_names(version: Version) -> tuple[str, ...]:
    """Return the names of the binaries in a release. ``etcdutl`` was added in 3.5."""
    return ("etcd", "etcdctl", "etcdutl") if version >= Version(3, 5, 0) else ("etcd", "etcdctl")


def upstream_arch(machine: str) -> str:
    """Convert an architecture name from ``uname -m`` to upstream's name, such as ``x86_64`` to ``amd64``."""
    return _ARCHES.get(machine, machine)


def archive_base_name(version: Version, arch: str) -> str:
    """Return ``etcd-vVERSION-linux-ARCH``, the base name of a release's archive and of its top directory."""
    return f"etcd-v{version}-linux-{arch}"


def password_masks(sources: t.Iterable[str]) -> set[str]:
    """Return the strings to mask in any output, so that the passwords in the sources' URLs stay secret.

    Each string has the form ``:PASSWORD@``, so that the same word is not masked elsewhere, for example in a path.
    """
    parts = map(url_password, sources)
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
    """Validate the module's options and return the desired release.

    ``machine`` is the output of ``uname -m``.

    :raises InvalidInput: an option is not valid. The message lists all problems.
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
        f"sources: {without_credentials(source)!r} is neither go nor an http, https, file or {SCHEME} URL."
        for source in sources
        if source != GO and not _is_url(source)
    )
    if arch and not _ARCH.match(arch):
        errors.append(f"arch: {arch!r} is not a valid architecture such as amd64.")
    parsed_checksums, wrong = _parse_checksums(checksums or {})
    errors.extend(wrong)
    if errors or parsed is None:
        raise InvalidInput(" ".join(errors), remedy="See the module's documentation for valid values.")
    native = upstream_arch(machine)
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
    """Return whether a source is an HTTP or HTTPS URL, or a ``file`` or ``controller`` URL with an absolute path."""
    with contextlib.suppress(ValueError):
        parts = parse_url(source)
        if parts.scheme in ("file", SCHEME):
            return not parts.netloc and os.path.isabs(parts.path)
    return split_http_url(source) is not None


def _parse_checksums(checksums: t.Mapping[str, t.Any]) -> tuple[dict[str, dict[str, str]], list[str]]:
    """Normalize ``{version: {architecture: checksum}}``, and return the result and a list of error messages."""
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
