# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the commands that follow etcd's releases, with a loopback server in the place of upstream."""

from __future__ import annotations

import functools
import hashlib
import http.server
import json
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import MINOR_VERSIONS
from ansible_collections.quorum.etcd.tests.tools import upstream
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import RECOMMENDED


@pytest.fixture
def served(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Path]:
    """Yield the directory that stands for upstream. The commands work on a table with one release."""
    directory = tmp_path / "served"
    directory.mkdir()
    table = tmp_path / "checksums.json"
    table.write_text(upstream.format_checksums({"3.6.0": checksums_of("3.6.0")}))
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(directory))
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        monkeypatch.setenv("no_proxy", "127.0.0.1")
        monkeypatch.setattr(upstream, "CHECKSUMS", table)
        monkeypatch.setattr(upstream, "DOWNLOADS_URL", f"http://127.0.0.1:{server.server_port}")
        monkeypatch.setattr(upstream, "VERSION_LIST_URL", f"http://127.0.0.1:{server.server_port}/list")
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        yield directory
        server.shutdown()
        thread.join()


def checksums_of(version: str) -> dict[str, str]:
    return {arch: hashlib.sha256(f"{version} {arch}".encode()).hexdigest() for arch in upstream.ARCHITECTURES}


def publish(served: Path, version: str, checksums: t.Mapping[str, str]) -> None:
    """Write a ``SHA256SUMS`` file as etcd's release script does, which also lists other platforms."""
    lines = [f"{checksum}  etcd-v{version}-linux-{arch}.tar.gz\n" for arch, checksum in checksums.items()]
    lines += [f"{'0' * 64}  etcd-v{version}-{platform}\n" for platform in ("linux-s390x.tar.gz", "windows-amd64.zip")]
    (served / f"v{version}").mkdir()
    (served / f"v{version}" / "SHA256SUMS").write_text("".join(lines))


def test_the_tools_read_the_same_releases_as_the_collection() -> None:
    assert {line: str(minor.recommended) for line, minor in MINOR_VERSIONS.items()} == RECOMMENDED


def test_the_collections_table_has_the_format_that_the_command_writes() -> None:
    text = upstream.CHECKSUMS.read_text()

    assert upstream.format_checksums(json.loads(text)) == text


def test_a_release_with_one_pinned_architecture_gets_the_other_architectures(served: Path) -> None:
    checksums = checksums_of("3.6.0")
    upstream.CHECKSUMS.write_text(upstream.format_checksums({"3.6.0": {"amd64": checksums["amd64"]}}))
    publish(served, "3.6.0", checksums)

    assert upstream.main(["checksums", "3.6.0"]) == 0
    assert json.loads(upstream.CHECKSUMS.read_text()) == {"3.6.0": checksums}


def test_the_recommended_releases_are_pinned_and_a_second_run_changes_nothing(served: Path) -> None:
    for version in RECOMMENDED.values():
        publish(served, version, checksums_of(version))

    assert upstream.main(["checksums"]) == 0
    text = upstream.CHECKSUMS.read_text()
    assert json.loads(text) == {version: checksums_of(version) for version in ("3.6.0", *RECOMMENDED.values())}
    assert upstream.main(["checksums"]) == 0
    assert upstream.CHECKSUMS.read_text() == text


@pytest.mark.parametrize(
    ("version", "published"),
    [
        pytest.param("3.6.2", None, id="not published"),
        pytest.param("3.6.2", {"amd64": "1" * 64}, id="a build for one architecture"),
        pytest.param("3.6.2", dict.fromkeys(upstream.ARCHITECTURES, "1" * 63), id="no SHA-256"),
        pytest.param("3.6.0", checksums_of("another build"), id="differs from the pinned checksums"),
        pytest.param("3.6", checksums_of("3.6"), id="no exact version"),
    ],
)
def test_nothing_is_pinned_if_one_release_fails(
    served: Path, capsys: pytest.CaptureFixture[str], version: str, published: dict[str, str] | None
) -> None:
    before = upstream.CHECKSUMS.read_text()
    publish(served, "3.6.1", checksums_of("3.6.1"))
    if published:
        publish(served, version, published)

    assert upstream.main(["checksums", "3.6.1", version]) == 2
    assert version in capsys.readouterr().err.partition("upstream: ")[2]
    assert upstream.CHECKSUMS.read_text() == before


@pytest.mark.parametrize(
    ("listed", "reported"),
    [("v3.3.99\nv3.6.9\nv3.99.0-alpha.0", []), ("v3.6.100\nv3.6.99", ["3.6.100"]), ("v3.99.0", ["3.99.0"])],
)
def test_only_newer_final_releases_are_reported(
    served: Path, capsys: pytest.CaptureFixture[str], listed: str, reported: list[str]
) -> None:
    upstream.CHECKSUMS.write_text(json.dumps({version: {} for version in RECOMMENDED.values()}))
    (served / "list").write_text(f"{listed}\n")

    assert upstream.main(["check"]) == len(reported)
    assert [line.split()[2] for line in capsys.readouterr().out.splitlines() if line.startswith("*")] == reported


def test_a_recommended_release_without_checksums_is_reported_without_failing(
    served: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (served / "list").write_text(f"v{RECOMMENDED['3.6']}\n")

    assert upstream.main(["check"]) == 0
    assert RECOMMENDED["3.6"] in capsys.readouterr().out


def test_an_answer_without_releases_is_an_error(served: Path) -> None:
    (served / "list").write_text("<html>")

    assert upstream.main(["check"]) == 2
