# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow etcd's releases: report new releases, and pin the checksums that the etcd project has published.

    python3 -m tests.tools.upstream check
    python3 -m tests.tools.upstream checksums [VERSION...]

The source of the checksums is deliberately not an option, because a mirror may serve other builds.
"""

from __future__ import annotations

import argparse
import http.client
import json
import re
import sys
import typing as t
import urllib.error
import urllib.request
from pathlib import Path

from .etcd_versions import RECOMMENDED

CHECKSUMS = Path(__file__).resolve().parents[2] / "plugins" / "plugin_utils" / "_checksums.json"
DOWNLOADS_URL = "https://github.com/etcd-io/etcd/releases/download"
VERSION_LIST_URL = "https://proxy.golang.org/go.etcd.io/etcd/server/v3/@v/list"
ARCHITECTURES = ("amd64", "arm64", "ppc64le")

_TIMEOUT_SECONDS = 30
_VERSION = r"\d+\.\d+\.\d+"

Checksums = dict[str, dict[str, str]]
"""SHA-256 checksums by version and architecture."""


class UpstreamError(Exception):
    """A problem that ends the command, and leaves all files unchanged."""


def _download(url: str) -> str:
    try:
        with urllib.request.urlopen(url, timeout=_TIMEOUT_SECONDS) as response:
            return str(response.read().decode(errors="replace"))
    except (OSError, http.client.HTTPException) as error:
        if isinstance(error, urllib.error.HTTPError):
            error.close()
        raise UpstreamError(f"{url} cannot be downloaded: {error}") from error


def _numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


def list_outdated(published: t.Iterable[str], recommended: t.Mapping[str, str]) -> list[str]:
    """Return a line for each minor version that has a newer release, or is new."""
    newest = {version.rpartition(".")[0]: version for version in sorted(published, key=_numbers)}
    lines = []
    for minor, version in newest.items():
        if minor in recommended and _numbers(version) > _numbers(recommended[minor]):
            lines.append(f"etcd {version} has been released, and the collection recommends {recommended[minor]}.")
        elif _numbers(minor) > max(map(_numbers, recommended)):
            lines.append(f"etcd {version} has been released, and the collection does not support {minor}.")
    return lines


def check() -> int:
    """Print what a maintainer has to update, and return 1 if etcd has a new release.

    A missing checksum is no failure, because a job that always fails would hide new releases.
    """
    published = re.findall(rf"(?m)^v({_VERSION})$", _download(VERSION_LIST_URL))
    if not published:
        raise UpstreamError(f"{VERSION_LIST_URL} lists no releases")
    outdated, pinned = list_outdated(published, RECOMMENDED), json.loads(CHECKSUMS.read_text())
    unpinned = [version for version in RECOMMENDED.values() if version not in pinned]
    lines = [*outdated, *(f"etcd {version} has no pinned checksum." for version in unpinned)]
    for line in lines:
        print(f"* {line}")
    print('\nSee "Follow etcd\'s releases" in CONTRIBUTING.md.' if lines else "The collection is up to date.")
    return 1 if outdated else 0


def download_checksums(version: str) -> dict[str, str]:
    """Return the published checksums of a release's Linux archives, by architecture."""
    if not re.fullmatch(_VERSION, version):
        raise UpstreamError(f"{version!r} is not an exact version such as 3.6.18")
    url = f"{DOWNLOADS_URL}/v{version}/SHA256SUMS"
    pattern = rf"(?m)^([0-9a-f]{{64}}) +\*?(?:\./)?etcd-v{re.escape(version)}-linux-(\w+)\.tar\.gz\s*$"
    found = {architecture: checksum for checksum, architecture in re.findall(pattern, _download(url))}
    missing = [architecture for architecture in ARCHITECTURES if architecture not in found]
    if missing:
        raise UpstreamError(f"{url} has no checksum for {', '.join(missing)}")
    return {architecture: found[architecture] for architecture in ARCHITECTURES}


def format_checksums(checksums: Checksums) -> str:
    """Format the table as JSON with one release in each line, the newest first."""
    versions = sorted(checksums, key=_numbers, reverse=True)
    return "{\n" + ",\n".join(f'  "{version}": {json.dumps(checksums[version])}' for version in versions) + "\n}\n"


def pin_checksums(versions: t.Iterable[str]) -> None:
    """Add the checksums of all these releases to the collection's table, or of no release if any download fails."""
    pinned: Checksums = json.loads(CHECKSUMS.read_text())
    published = {version: download_checksums(version) for version in versions}
    for version, checksums in published.items():
        if not pinned.get(version, {}).items() <= checksums.items():
            raise UpstreamError(
                f"the published checksums of {version} differ from the pinned checksums. Find out why, and remove the "
                f"release from {CHECKSUMS.name} only if the etcd project has replaced its archives"
            )
    unfinished = CHECKSUMS.with_name(f".{CHECKSUMS.name}")
    unfinished.write_text(format_checksums({**pinned, **published}))
    unfinished.replace(CHECKSUMS)
    for version, checksums in published.items():
        print(f"etcd {version}: {'already pinned' if pinned.get(version) == checksums else 'pinned'}")


def main(arguments: t.Sequence[str]) -> int:
    parser = argparse.ArgumentParser(prog="upstream", description="Follow etcd's releases.")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("check", help="report new releases and missing checksums")
    checksums = commands.add_parser("checksums", help="pin the checksums from upstream's SHA256SUMS")
    checksums.add_argument("versions", nargs="*", metavar="VERSION", help="default: the recommended releases")
    options = parser.parse_args(arguments)
    try:
        if options.command == "check":
            return check()
        pin_checksums(options.versions or RECOMMENDED.values())
    except UpstreamError as error:
        print(f"upstream: {error}.", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
