# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and format the names of container images.

Names are always expanded to include the registry and tag, because Docker shows short names and Podman full names.
"""

from __future__ import annotations

import re
import typing as t

from .version import Version

_HOST = r"(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9A-Fa-f:]+\])(?::\d{1,5})?"
_PART = r"[a-z0-9]+(?:(?:\.|_{1,2}|-+)[a-z0-9]+)*"
_NAME = re.compile(
    rf"(?:(?P<host>{_HOST})/)?(?P<path>{_PART}(?:/{_PART})*)"
    r"(?::(?P<tag>[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}))?(?:@(?P<digest>sha256:[0-9a-f]{64}))?\Z"
)
_VERSION = re.compile(r"v?(\d+\.\d+\.\d+)(?![0-9.])")


class ImageName(t.NamedTuple):
    """``REPOSITORY:TAG`` and, for a pinned image, the digest of its manifest (``sha256:…``)."""

    repository: str
    tag: str
    digest: str = ""

    @classmethod
    def parse(cls, text: str, *, tag: str = "latest") -> ImageName:
        """Parse a full or short image name, using ``tag`` if the name has no tag.

        A short name is expanded as Docker does: the registry is ``docker.io``, and a name with one part is in
        ``library/``.

        :raises ValueError: the name is not valid.
        """
        match = _NAME.match(text)
        if match is None:
            raise ValueError(f"{text!r} is not a valid image name such as gcr.io/etcd-development/etcd:v3.6.16")
        host, path = match.group("host") or "", match.group("path")
        if host and not re.search(r"[.:]|^localhost\Z", host):
            host, path = "", f"{host}/{path}"  # a first part without dot or port belongs to the path
        if not host:
            host, path = "docker.io", path if "/" in path else f"library/{path}"
        return cls(f"{host}/{path}", match.group("tag") or tag, match.group("digest") or "")

    @property
    def registry(self) -> str:
        """The host of the image registry, including any port."""
        return self.repository.partition("/")[0]

    @property
    def tagged(self) -> str:
        """``REPOSITORY:TAG``, the name to run.

        The engine cannot find an image by digest if it was loaded from a file.
        """
        return f"{self.repository}:{self.tag}"

    @property
    def pullable(self) -> str:
        """The name to pull: ``REPOSITORY@DIGEST`` for a pinned image, otherwise ``REPOSITORY:TAG``."""
        return f"{self.repository}@{self.digest}" if self.digest else self.tagged

    @property
    def version(self) -> str:
        """The etcd version at the start of the tag (``3.6.16`` for ``v3.6.16-arm64``), or an empty string."""
        match = _VERSION.match(self.tag)
        version = Version.parse_or_none(match.group(1)) if match else None
        return str(version) if version is not None else ""

    def __str__(self) -> str:
        """Return ``REPOSITORY:TAG``, followed by ``@DIGEST`` for a pinned image."""
        return f"{self.tagged}@{self.digest}" if self.digest else self.tagged
