# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Unpack Debian packages that provide programs for the tests, without installing the packages."""

from __future__ import annotations

import hashlib
import lzma
import os
import re
import shutil
import subprocess
import tempfile
import typing as t
import urllib.request
from pathlib import Path

from .environment import Unavailable, lock

_OS_RELEASE = Path("/etc/os-release")
_ARCHIVE = "https://deb.debian.org/debian"
_DOWNLOAD_TIMEOUT_SECONDS = 120


def unpack(packages: t.Sequence[str], directory: Path) -> None:
    """Download packages, each given as ``NAME`` or ``NAME=VERSION``, and unpack them into a directory.

    :raises Unavailable: the download failed, and this is not Debian 12 or the user is not root.
    :raises subprocess.CalledProcessError: the download failed for root on Debian 12, where no test may be skipped.
    """
    if shutil.which("apt-get") is None:
        raise Unavailable(f"needs {' and '.join(packages)} from Debian 12, and this machine has no apt-get")
    with tempfile.TemporaryDirectory() as downloads:
        try:
            _download(packages, downloads)
        except subprocess.CalledProcessError:
            if os.geteuid() == 0 and _is_debian_12():
                raise
            raise Unavailable(f"needs {' and '.join(packages)} from Debian 12, which apt-get cannot download") from None
        for archive in Path(downloads).glob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", archive, directory], check=True)


def unpack_once(packages: t.Sequence[str], directory: Path) -> None:
    """Unpack packages like ``unpack``, unless the directory exists.

    The directory appears only when it is complete, so that a parallel test never starts a half-written program.
    """
    directory.parent.mkdir(parents=True, exist_ok=True)
    with lock(f"package-{directory.name}"):
        if directory.exists():
            return
        with tempfile.TemporaryDirectory(prefix=".unpack-", dir=directory.parent) as scratch:
            tree = Path(scratch, directory.name)
            unpack(packages, tree)
            tree.rename(directory)


def unpack_from_suite(package: str, suite: str, directory: Path) -> None:
    """Unpack a package of another Debian release, such as ``bullseye`` or ``sid``, unless the directory exists.

    :raises Unavailable: this machine has no dpkg.
    """
    if shutil.which("dpkg") is None:
        raise Unavailable(f"needs {package} from Debian {suite}, and this machine has no dpkg")
    directory.parent.mkdir(parents=True, exist_ok=True)
    with lock(f"package-{directory.name}"), tempfile.TemporaryDirectory(dir=directory.parent) as scratch:
        if directory.exists():
            return
        architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        index = lzma.decompress(_fetch(f"dists/{suite}/main/binary-{architecture}/Packages.xz")).decode()
        paragraph = next(text for text in index.split("\n\n") if text.startswith(f"Package: {package}\n"))
        fields = dict(re.findall(r"^(\w+): (.*)", paragraph, re.MULTILINE))
        content = _fetch(fields["Filename"])
        if hashlib.sha256(content).hexdigest() != fields["SHA256"]:
            raise OSError(f"{fields['Filename']} does not match its checksum")
        archive, tree = Path(scratch, "package.deb"), Path(scratch, "tree")
        archive.write_bytes(content)
        subprocess.run(["dpkg-deb", "--extract", archive, tree], check=True)
        tree.rename(directory)


def _fetch(path: str) -> bytes:
    with urllib.request.urlopen(f"{_ARCHIVE}/{path}", timeout=_DOWNLOAD_TIMEOUT_SECONDS) as response:
        return bytes(response.read())


def _download(packages: t.Sequence[str], directory: str) -> None:
    download = ["apt-get", "-qq", "-o", "APT::Sandbox::User=root", "download", *packages]
    if subprocess.run(download, cwd=directory, capture_output=True, check=False).returncode != 0:
        subprocess.run(["apt-get", "-qq", "update"], check=True)
        subprocess.run(download, cwd=directory, check=True)


def _is_debian_12() -> bool:
    return _OS_RELEASE.exists() and "VERSION_CODENAME=bookworm" in _OS_RELEASE.read_text().splitlines()
