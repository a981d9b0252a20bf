# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import errno
import hashlib
import io
import os
import re
import shutil
import ssl
import threading
import typing as t
import urllib.error
from email.message import Message
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused, ReleaseError
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases import download, release
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.desired import (
    UPSTREAM,
    Attempt,
    OnController,
    binary_names,
    desired_release,
    password_masks,
    upstream_arch,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.download import UrlFetcher
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.sources import Builder
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.release_archive import PROGRAMS, TOP, WHOLE, archive, program
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

MIRROR = "https://mirror.example.com/etcd"
OTHER = "https://other.example.com/etcd"


def sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


class FakeFetcher(UrlFetcher):
    """A fetcher that serves ``files`` by URL, and raises values that are exceptions. ``file://`` URLs are real."""

    def __init__(self, files: t.Mapping[str, bytes | Exception]) -> None:
        self.files = dict(files)
        self.asked: list[str] = []
        self.fetched: list[str] = []

    def read(self, url: str, *, limit: int) -> bytes:
        self.asked.append(url)
        if url.startswith("file://"):
            with contextlib.suppress(FileNotFoundError):
                return Path(url[len("file://") :]).read_bytes()
        found = self.files.get(url, ReleaseError("answered HTTP 404 Not Found", missing=True))
        if isinstance(found, Exception):
            raise found
        assert len(found) <= limit
        return found

    def save(self, url: str, path: str, *, limit: int) -> None:
        self.fetched.append(url)
        Path(path).write_bytes(self.read(url, limit=limit))

    def check_exists(self, url: str, *, headers: dict[str, str] | None = None) -> None:
        self.read(url, limit=1 << 30)


def run(args: list[str], **_kwargs: t.Any) -> tuple[int, str, str]:
    """Simulate running a binary. The text in its file determines the output or the failure."""
    assert args[1] == ("--version" if args[0].endswith("/etcd") else "version")
    text = Path(args[0]).read_text()
    if "cannot" in text:
        raise OSError(8, "Exec format error")
    return (1, "", "boom\n") if "boom" in text else (0, text, "")


def mirror(
    data: bytes, *, base: str = MIRROR, version: str = "3.6.16", sums: str | None = None
) -> dict[str, bytes | Exception]:
    """Return the files of a mirror by URL: an archive and its SHA256SUMS."""
    name = f"etcd-v{version}-linux-amd64.tar.gz"
    text = f"{sha256(b'x')}  etcd-v{version}-linux-arm64.tar.gz\n{sha256(data)}  {name}\n" if sums is None else sums
    return {f"{base}/v{version}/{name}": data, f"{base}/v{version}/SHA256SUMS": text.encode()}


class Place:
    """A destination directory for a release, with a shortcut to install the release there."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.dest = root / "opt" / "3.6.16"
        self.cache = root / "cache"

    def ensure(
        self,
        fetcher: UrlFetcher,
        *,
        version: str = "3.6.16",
        sources: t.Sequence[str] = (MIRROR,),
        builder: Builder | None = None,
        check_mode: bool = False,
        **options: t.Any,
    ) -> release.InstallResult:
        desired = desired_release(version=version, dest=str(self.dest), sources=sources, machine="x86_64", **options)
        return release.ensure(
            desired, fetcher=fetcher, run=run, builder=builder or FakeBuilder(), check_mode=check_mode
        )

    def left(self) -> list[str]:
        """Return the names of the other entries in the parent directory of the release."""
        if not self.dest.parent.exists():
            return []
        return sorted(path.name for path in self.dest.parent.iterdir() if path != self.dest)

    def content(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in self.dest.iterdir() if path.name != release.MANIFEST}


@pytest.fixture
def place(tmp_path: Path) -> Place:
    return Place(tmp_path)


def test_a_release_is_installed_from_a_mirror(place: Place) -> None:
    data = archive()
    before = os.umask(0o077)
    try:
        outcome = place.ensure(FakeFetcher(mirror(data)))
    finally:
        os.umask(before)
    assert outcome.changed
    assert outcome.before is None
    assert outcome.after is not None
    assert outcome.after.source == MIRROR
    assert outcome.after.checksum == sha256(data)
    assert outcome.attempts == (Attempt(MIRROR, True, ""),)
    assert place.content() == WHOLE
    assert {path.stat().st_mode & 0o777 for path in (place.dest.parent, place.dest, place.dest / "etcd")} == {0o755}
    assert place.left() == [".3.6.16.lock"]
    assert release.installed_release(str(place.dest)) == outcome.after


def test_installed_release_needs_no_source(place: Place) -> None:
    place.ensure(FakeFetcher(mirror(archive())))
    made = (place.dest / "etcd").stat()
    nobody = FakeFetcher({})
    outcome = place.ensure(nobody)
    assert not outcome.changed
    assert outcome.after is not None
    assert outcome.after.source == MIRROR
    assert nobody.asked == []
    assert (place.dest / "etcd").stat() == made


def damage_byte(dest: Path) -> None:
    content = (dest / "etcdctl").read_bytes()
    (dest / "etcdctl").write_bytes(content[:-2] + b"!\n")


def damage_link(dest: Path) -> None:
    (dest / "etcd").rename(dest.parent / "moved")
    (dest / "etcd").symlink_to(dest.parent / "moved")


DAMAGES: dict[str, t.Callable[[Path], t.Any]] = {
    "a program is missing": lambda dest: (dest / "etcdutl").unlink(),
    "a byte differs": damage_byte,
    "not executable": lambda dest: (dest / "etcd").chmod(0o644),
    "a link": damage_link,
    "no manifest": lambda dest: (dest / release.MANIFEST).unlink(),
    "manifest is no JSON": lambda dest: (dest / release.MANIFEST).write_text("{"),
    "manifest is a list": lambda dest: (dest / release.MANIFEST).write_text("[]"),
    "manifest says less": lambda dest: (dest / release.MANIFEST).write_text('{"version": "3.6.16"}'),
    "manifest without files": lambda dest: (dest / release.MANIFEST).write_text(
        '{"version": "3.6.16", "arch": "amd64", "source": "", "checksum": "", "files": {}}'
    ),
}


@pytest.mark.parametrize("damage", DAMAGES.values(), ids=DAMAGES.keys())
def test_corrupt_release_is_replaced(place: Place, damage: t.Callable[[Path], t.Any]) -> None:
    network = FakeFetcher(mirror(archive()))
    place.ensure(network)
    running = (place.dest / "etcdctl").open("rb")
    damage(place.dest)
    as_it_ran = running.read()
    assert release.installed_release(str(place.dest)) is None
    outcome = place.ensure(network)
    assert outcome.changed
    assert outcome.before is None
    assert place.content() == WHOLE
    running.seek(0)
    assert running.read() == as_it_ran, "a file that is in use was written to"
    running.close()
    assert not place.ensure(network).changed


def test_other_version_is_replaced(place: Place) -> None:
    place.ensure(FakeFetcher(mirror(archive("3.6.15"), version="3.6.15")), version="3.6.15")
    outcome = place.ensure(FakeFetcher(mirror(archive())))
    assert outcome.before is not None
    assert outcome.before.version == "3.6.15"
    assert outcome.changed
    assert place.content() == WHOLE


def test_check_mode_finds_a_source_and_fetches_nothing(place: Place) -> None:
    network = FakeFetcher(mirror(archive()))
    outcome = place.ensure(network, sources=[OTHER, MIRROR], check_mode=True)
    assert outcome.changed
    assert outcome.after is None
    assert [(attempt.source, attempt.ok) for attempt in outcome.attempts] == [(OTHER, False), (MIRROR, True)]
    assert network.fetched == []
    assert list(place.root.iterdir()) == []


@pytest.mark.parametrize("sources", [[MIRROR], [OTHER, MIRROR], ["go"], [MIRROR, "go"]])
def test_check_mode_fails_if_no_source_has_the_release(place: Place, sources: list[str]) -> None:
    def build(version: Version, arch: str, workdir: str) -> dict[str, str]:
        assert not workdir
        raise ReleaseError("no module proxy gives it")

    files = mirror(archive())
    del files[f"{MIRROR}/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz"]
    with pytest.raises(ReleaseError, match=r"^No source provided etcd 3\.6\.16") as caught:
        place.ensure(FakeFetcher(files), sources=sources, builder=build, check_mode=True)
    assert [attempt["source"] for attempt in caught.value.details["attempts"]] == sources


@pytest.mark.parametrize("damaged", [False, True])
def test_check_mode_checks_the_cache(place: Place, damaged: bool) -> None:
    place.ensure(FakeFetcher(mirror(archive())), cache=str(place.cache))
    shutil.rmtree(place.dest)
    if damaged:
        (kept,) = place.cache.rglob("*.tar.gz")
        kept.write_bytes(b"")
    with pytest.raises(ReleaseError, match="sha256") if damaged else contextlib.nullcontext():
        assert place.ensure(FakeFetcher({}), cache=str(place.cache), check_mode=True).changed


@pytest.mark.parametrize(
    ("entries", "reason"), [(["etcd", "ls"], "'ls'"), (["etcd.conf"], "'etcd.conf'"), (None, "is not a directory")]
)
@pytest.mark.parametrize("check_mode", [False, True])
def test_directory_with_other_files_is_refused(
    place: Place, entries: list[str] | None, reason: str, check_mode: bool
) -> None:
    place.dest.parent.mkdir()
    if entries is None:
        place.dest.symlink_to(place.root)
    for name in entries or []:
        place.dest.mkdir(exist_ok=True)
        (place.dest / name).write_text("mine")
    with pytest.raises(Refused, match=reason):
        place.ensure(FakeFetcher(mirror(archive())), check_mode=check_mode)
    assert place.left() == []
    assert sorted(os.listdir(place.dest)) == sorted(entries or ["opt"])

    def attempt() -> object:
        return place.ensure(FakeFetcher(mirror(archive())), check_mode=check_mode)

    def move_aside() -> object:
        place.dest.rename(place.root / "aside")
        return attempt()

    def use_a_separate_one() -> object:
        place.dest = place.root / "3.6.16"
        return attempt()

    tried(
        attempt,
        move_aside,
        use_a_separate_one,
        mentions=["/opt/etcd/3.6.16"],
    )


HANGS = ReleaseError("timed out after 10 s")
FAULTY_SOURCES: dict[str, tuple[dict[str, bytes | Exception], str]] = {
    "no such release": ({}, "linux-amd64.tar.gz .*404"),
    "no checksums": (
        {f"{OTHER}/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz": archive()},
        "pinned.*SHA256SUMS",
    ),
    "hangs": ({f"{OTHER}/v3.6.16/SHA256SUMS": HANGS}, "SHA256SUMS .*10 s"),
    "archive hangs": (
        {**mirror(archive(), base=OTHER), f"{OTHER}/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz": HANGS},
        "tar.gz .*10 s",
    ),
    "sums without it": (mirror(archive(), base=OTHER, sums=""), "SHA256SUMS .*contain"),
    "sums of another name": (
        mirror(archive(), base=OTHER, sums=f"{sha256(archive())}  xetcd-v3.6.16-linux-amd64.tar.gz\n"),
        "SHA256SUMS .*contain",
    ),
    "no sha256": (mirror(archive(), base=OTHER, sums="abc  etcd-v3.6.16-linux-amd64.tar.gz\n"), "SHA256SUMS .*contain"),
    "mismatch": (
        mirror(archive(), base=OTHER, sums=f"{'0' * 64}  etcd-v3.6.16-linux-amd64.tar.gz\n"),
        f"{sha256(archive())}.*{'0' * 64}",
    ),
    "no archive at all": (mirror(b"<html>", base=OTHER), "unpack"),
    "truncated": (mirror(archive()[:-30], base=OTHER), "unpack"),
    "lacks a program": (mirror(archive(names=PROGRAMS[:2]), base=OTHER), "etcd-v3.6.16-linux-amd64/etcdutl"),
    "other version inside": (mirror(archive(says="3.6.1"), base=OTHER), r"3\.6\.16: .* 3\.6\.1'"),
    "longer version inside": (mirror(archive(says="13.6.16"), base=OTHER), r"3\.6\.16: .* 13\.6\.16'"),
    "does not run": (mirror(archive(says="cannot"), base=OTHER), "Exec format error"),
    "runs and fails": (mirror(archive(says="boom"), base=OTHER), "boom"),
}


@pytest.mark.parametrize(("files", "reason"), FAULTY_SOURCES.values(), ids=FAULTY_SOURCES.keys())
def test_the_next_source_is_tried_after_a_failure(
    place: Place, files: dict[str, bytes | Exception], reason: str
) -> None:
    alone = FakeFetcher(files)
    with pytest.raises(ReleaseError) as caught:
        place.ensure(alone, sources=[OTHER], cache=str(place.cache))
    assert re.search(reason, caught.value.message)
    assert mentions(caught.value.message, "3.6.16", "linux-amd64", f"{place.cache}: ")
    assert [attempt["ok"] for attempt in caught.value.details["attempts"]] == [False, False]
    assert not place.dest.exists()
    assert place.left() == [".3.6.16.lock"]

    outcome = place.ensure(FakeFetcher({**files, **mirror(archive())}), sources=[OTHER, MIRROR])
    assert [attempt.ok for attempt in outcome.attempts] == [False, True]
    assert re.search(reason, outcome.attempts[0].reason)
    assert outcome.after is not None
    assert outcome.after.source == MIRROR
    assert place.content() == WHOLE


def test_each_kind_of_source_in_the_remedy_works(place: Place) -> None:
    url = f"{OTHER}/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz"
    data = archive()
    fetcher = FakeFetcher({**mirror(data), url: data})
    folder = place.root / "v3.6.16"
    folder.mkdir()
    for name, content in mirror(data, base="").items():
        (folder / Path(name).name).write_bytes(t.cast("bytes", content))

    def ensure(source: str = OTHER, **options: t.Any) -> None:
        shutil.rmtree(place.dest, ignore_errors=True)
        place.ensure(fetcher, sources=[source], builder=FakeBuilder(), **options)

    def from_the_controller() -> None:
        with pytest.raises(OnController):
            ensure("controller:///srv/etcd")

    tried(
        ensure,
        lambda: ensure(MIRROR),
        lambda: ensure(f"file://{place.root}"),
        lambda: ensure("go"),
        from_the_controller,
        lambda: ensure(checksums={"3.6.16": {"amd64": sha256(data)}}),
        mentions=["file://", "controller://"],
    )


def test_given_checksums_take_precedence_over_the_mirror(place: Place) -> None:
    data = archive()
    right, wrong = {"3.6.16": {"amd64": sha256(data)}}, {"3.6.16": {"amd64": "0" * 64}}
    unlisted = FakeFetcher(mirror(data, sums=""))
    assert place.ensure(unlisted, checksums=right).changed
    for path in place.dest.iterdir():
        path.unlink()
    with pytest.raises(ReleaseError, match="expected 0000"):
        place.ensure(FakeFetcher(mirror(data)), checksums=wrong)
    assert not any(url.endswith("SHA256SUMS") for url in unlisted.asked)


@pytest.mark.parametrize("line", ["{}  ./{}", "{} *{}", "{}  {}\r", "{}\t{}"])
def test_checksum_files_are_read_in_all_formats(place: Place, line: str) -> None:
    data = archive()
    sums = line.format(sha256(data).upper(), "etcd-v3.6.16-linux-amd64.tar.gz")
    assert place.ensure(FakeFetcher(mirror(data, sums=sums))).changed


def test_versions_before_3_5_have_no_etcdutl(place: Place) -> None:
    network = FakeFetcher(mirror(archive("3.4.30", names=("etcd", "etcdctl")), version="3.4.30"))
    assert place.ensure(network, version="3.4.30").changed
    assert sorted(place.content()) == ["etcd", "etcdctl"]
    assert not place.ensure(network, version="3.4.30").changed


def test_programs_of_another_architecture_are_not_executed(place: Place) -> None:
    data = archive(arch="arm64", says="cannot")
    sums = f"{sha256(data)}  etcd-v3.6.16-linux-arm64.tar.gz\n".encode()
    base = f"{MIRROR}/v3.6.16"
    network = FakeFetcher({f"{base}/SHA256SUMS": sums, f"{base}/etcd-v3.6.16-linux-arm64.tar.gz": data})
    assert place.ensure(network, arch="arm64").changed
    # The binaries have the wrong architecture for this machine.
    assert place.ensure(FakeFetcher(mirror(archive()))).changed


# --- the cache, and builds with Go ----------------------------------------------------------------------------------


class FakeBuilder:
    def __init__(self, says: str = "3.6.16") -> None:
        self.says = says
        self.built = 0

    def __call__(self, version: Version, arch: str, workdir: str) -> dict[str, str]:
        if not self.says:
            raise ReleaseError("there is no Go")
        self.built += 1
        for name in binary_names(version):
            Path(workdir, name).write_bytes(program(name, self.says))
        return {name: str(Path(workdir, name)) for name in binary_names(version)}


def test_a_cached_archive_survives_a_power_cut(place: Place, monkeypatch: pytest.MonkeyPatch) -> None:
    synced: list[str] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.readlink(f"/proc/self/fd/{descriptor}")))
    place.ensure(FakeFetcher(mirror(archive())), cache=str(place.cache))
    assert any(path.startswith(str(place.cache)) and path.endswith(".tar.gz") for path in synced)


def test_archive_is_cached(place: Place) -> None:
    data = archive()
    assert place.ensure(FakeFetcher(mirror(data)), cache=str(place.cache)).changed
    assert (place.cache / "v3.6.16" / f"{TOP}.tar.gz").read_bytes() == data
    place.dest = place.root / "elsewhere"
    outcome = place.ensure(FakeFetcher({}), cache=str(place.cache))
    assert outcome.attempts == (Attempt(str(place.cache), True, ""),)
    assert place.content() == WHOLE
    # the cache is a mirror
    place.dest = place.root / "third"
    assert place.ensure(FakeFetcher({}), sources=[f"file://{place.cache}"]).changed


@pytest.mark.parametrize("spoilt", ["archive", "sums"])
def test_corrupt_cache_is_replaced(place: Place, spoilt: str) -> None:
    network = FakeFetcher(mirror(archive()))
    place.ensure(network, cache=str(place.cache))
    folder = place.cache / "v3.6.16"
    path = folder / (f"{TOP}.tar.gz" if spoilt == "archive" else "SHA256SUMS")
    path.write_bytes(b"spoilt")
    for name in ("second", "third"):
        place.dest = place.root / name
        outcome = place.ensure(network, cache=str(place.cache))
        assert place.content() == WHOLE
        assert [attempt.ok for attempt in outcome.attempts] == ([False, True] if name == "second" else [True])


def test_unwritable_cache_is_a_warning(place: Place) -> None:
    place.cache.write_text("a file")
    outcome = place.ensure(FakeFetcher(mirror(archive())), cache=str(place.cache))
    assert outcome.changed
    assert mentions(outcome.warnings[0], str(place.cache), os.strerror(errno.ENOTDIR))


def read_pin(advice: str) -> t.Any:
    """Return the checksums in the inventory line of a warning or a remedy."""
    (checksums,) = re.findall(r"etcd_release_checksums: ({.*}})", advice)
    return yaml.safe_load(checksums)


@pytest.mark.parametrize("check_mode", [True, False])
@pytest.mark.parametrize("source", [MIRROR, f"{UPSTREAM[1]}-fork"])
def test_an_unpinned_release_from_a_mirror_is_a_warning(place: Place, source: str, check_mode: bool) -> None:
    fetcher = FakeFetcher(mirror(archive(), base=source))
    (warning,) = place.ensure(fetcher, sources=[source], check_mode=check_mode).warnings
    assert read_pin(warning) == {"3.6.16": {"amd64": sha256(archive())}}
    place.dest = place.root / "pinned"
    assert not place.ensure(fetcher, sources=[source], check_mode=check_mode, checksums=read_pin(warning)).warnings


@pytest.mark.parametrize("check_mode", [True, False])
@pytest.mark.parametrize("source", [*UPSTREAM, "file:///nonexistent/etcd"])
def test_etcds_own_locations_and_local_files_need_no_pin(place: Place, source: str, check_mode: bool) -> None:
    outcome = place.ensure(FakeFetcher(mirror(archive(), base=source)), sources=[source], check_mode=check_mode)
    assert (outcome.changed, outcome.warnings) == (True, ())


@pytest.mark.parametrize("check_mode", [True, False])
@pytest.mark.parametrize("source", ["http://mirror.test", "HTTP://mirror.test", "http://127.0.0.1:8080"])
def test_an_archive_over_plain_http_needs_a_pin(place: Place, source: str, check_mode: bool) -> None:
    fetcher = FakeFetcher(mirror(archive(), base=source))
    with pytest.raises(ReleaseError) as raised:
        place.ensure(fetcher, sources=[source, OTHER], check_mode=check_mode, cache=str(place.cache))
    assert (fetcher.fetched, place.dest.exists(), place.cache.exists()) == ([], False, False)
    outcome = place.ensure(fetcher, sources=[source], check_mode=check_mode, checksums=read_pin(raised.value.remedy))
    assert (outcome.changed, outcome.warnings) == (True, ())


def test_the_source_after_an_unpinned_http_mirror_is_used(place: Place) -> None:
    fetcher = FakeFetcher({**mirror(archive(), base="http://mirror.test"), **mirror(archive(), base=UPSTREAM[0])})
    outcome = place.ensure(fetcher, sources=["http://mirror.test", UPSTREAM[0]])
    assert [attempt.ok for attempt in outcome.attempts] == [False, True]


def test_an_installed_release_needs_no_pin(place: Place) -> None:
    place.ensure(FakeFetcher(mirror(archive())))
    outcome = place.ensure(FakeFetcher({}), sources=["http://mirror.test"])
    assert (outcome.changed, outcome.warnings) == (False, ())


def test_a_missing_release_names_the_variable_for_another_version(place: Place) -> None:
    with pytest.raises(ReleaseError) as raised:
        place.ensure(FakeFetcher({}))
    assert mentions(raised.value.remedy, "etcd_version", "etcd_upgrade_through")


def test_build_is_cached(place: Place) -> None:
    builder = FakeBuilder()
    # The pinned checksum belongs to the upstream archive, not to this archive.
    pinned = {"3.6.16": {"amd64": "0" * 64}}
    for name in ("one", "two"):
        place.dest = place.root / name
        outcome = place.ensure(
            FakeFetcher({}), sources=[MIRROR, "go"], builder=builder, cache=str(place.cache), checksums=pinned
        )
        assert outcome.after is not None
        assert outcome.after.source == ("go" if name == "one" else str(place.cache))
        assert outcome.after.checksum == sha256((place.cache / "go" / "v3.6.16" / f"{TOP}.tar.gz").read_bytes())
    assert builder.built == 1
    place.dest = place.root / "three"
    with pytest.raises(ReleaseError, match="does not contain"):
        place.ensure(FakeFetcher({}), cache=str(place.cache), checksums=pinned)


def test_build_without_a_cache(place: Place) -> None:
    outcome = place.ensure(FakeFetcher({}), sources=["go"], builder=FakeBuilder())
    assert outcome.after is not None
    assert (outcome.after.source, outcome.after.checksum) == ("go", "")
    assert not place.ensure(FakeFetcher({}), sources=["go"]).changed


@pytest.mark.parametrize(("says", "reason"), [("", "go: .*Go"), ("3.6.15", "go: .*3.6.16.*3.6.15")])
def test_a_failed_build_installs_nothing(place: Place, says: str, reason: str) -> None:
    with pytest.raises(ReleaseError, match=reason):
        place.ensure(FakeFetcher({}), sources=["go"], builder=FakeBuilder(says))
    assert not place.dest.exists()


# --- interrupted and concurrent runs --------------------------------------------------------------------------------


def test_concurrent_runs_download_once(place: Place) -> None:
    data = archive()
    network = FakeFetcher(mirror(data))
    start = threading.Barrier(4)
    outcomes: list[release.InstallResult] = []

    def one() -> None:
        start.wait()
        outcomes.append(place.ensure(network, cache=str(place.cache)))

    threads = [threading.Thread(target=one) for _number in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(30)
    assert sorted(outcome.changed for outcome in outcomes) == [False, False, False, True]
    assert sum(url.endswith(".tar.gz") for url in network.asked) == 1
    assert place.content() == WHOLE


def test_remove_directories_of_interrupted_runs(place: Place) -> None:
    place.dest.parent.mkdir()
    keep = [".3.6.16.mine", ".3.6.15.abcdefgh.tmp", ".3.6.16.abcdefgh.tmp.d", "3.6.16.abcdefgh.tmp"]
    for name in [*keep, ".3.6.16.abcdefgh.tmp"]:
        (place.dest.parent / name / "deep").mkdir(parents=True)
    (place.dest.parent / ".3.6.16.hgfedcba.tmp").symlink_to(place.root)
    place.ensure(FakeFetcher(mirror(archive())))
    assert place.left() == sorted([*keep, ".3.6.16.hgfedcba.tmp", ".3.6.16.lock"])


class Killed(BaseException):
    """Raised to simulate that the run is killed."""


@pytest.mark.long
@pytest.mark.parametrize("where", ["fsync", "mkdir", "rename", "replace", "chmod"])
def test_release_is_never_incomplete(place: Place, monkeypatch: pytest.MonkeyPatch, where: str) -> None:
    """Killed at any call, the previous release, none or the whole new one is there, and the next run makes all good."""
    real: t.Callable[..., t.Any] = getattr(os, where)
    allowed = 0
    calls = 0

    def call(*args: t.Any, **kwargs: t.Any) -> t.Any:
        nonlocal calls
        if calls == allowed:
            raise Killed
        calls += 1
        return real(*args, **kwargs)

    while calls >= allowed - 1:
        calls = 0
        place.dest = place.root / where / str(allowed) / "3.6.16"
        place.ensure(FakeFetcher(mirror(archive("3.6.15"), version="3.6.15")), version="3.6.15")
        with monkeypatch.context() as patch:
            patch.setattr(os, where, call)
            patch.setattr("shutil.rmtree", lambda *_args, **_kwargs: None)
            with contextlib.suppress(Killed):
                place.ensure(FakeFetcher(mirror(archive())))
        observed = release.installed_release(str(place.dest))
        assert observed is not None or not place.dest.exists()
        place.ensure(FakeFetcher(mirror(archive())))
        assert place.content() == WHOLE
        assert place.left() == [".3.6.16.lock"]
        allowed += 1
    assert allowed > 2, "nothing was killed"


def test_previous_release_is_restored_if_the_rename_fails(place: Place, monkeypatch: pytest.MonkeyPatch) -> None:
    place.ensure(FakeFetcher(mirror(archive("3.6.15"), version="3.6.15")), version="3.6.15")
    real = os.rename

    def rename(source: str, target: str) -> None:
        if target == str(place.dest) and source.endswith("-release"):
            raise OSError(28, "No space left on device", target)
        real(source, target)

    with monkeypatch.context() as patch:
        patch.setattr(os, "rename", rename)
        with pytest.raises(ReleaseError, match=f"{place.dest}: {os.strerror(errno.ENOSPC)}"):
            place.ensure(FakeFetcher(mirror(archive())))
    previous = release.installed_release(str(place.dest))
    assert previous is not None
    assert previous.version == "3.6.15"


def test_full_disk_is_reported_with_free_and_needed_space(place: Place, monkeypatch: pytest.MonkeyPatch) -> None:
    def copyfileobj(*_args: t.Any) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr("shutil.copyfileobj", copyfileobj)
    monkeypatch.setattr("shutil.disk_usage", lambda _path: SimpleNamespace(free=42 * 10**6))
    with pytest.raises(ReleaseError) as caught:
        place.ensure(FakeFetcher(mirror(archive())))
    assert mentions(caught.value.message, str(place.dest.parent), "42 MB", "90 MB", "3.6.16")
    assert [attempt["source"] for attempt in caught.value.details["attempts"]] == [MIRROR]

    def free() -> None:
        monkeypatch.undo()
        place.ensure(FakeFetcher(mirror(archive())))

    tried(
        lambda: place.ensure(FakeFetcher(mirror(archive()))),
        free,
        mentions=["dest"],
    )


@pytest.mark.parametrize("is_pinned", [False, True])
@pytest.mark.parametrize(
    ("error", "advice"),
    [
        (urllib.error.HTTPError(MIRROR, 401, "Unauthorized", Message(), io.BytesIO()), "USER:PASSWORD@"),
        (urllib.error.URLError(ssl.SSLError(1, "[SSL: CERTIFICATE_VERIFY_FAILED]")), "update-ca-certificates"),
    ],
    ids=["login", "private CA"],
)
def test_remedy_for_a_private_mirror(place: Place, error: Exception, advice: str, is_pinned: bool) -> None:
    content = archive()
    checksums = {"3.6.16": {"amd64": sha256(content)}} if is_pinned else {}

    def attempt() -> object:
        with mock.patch.object(download, "open_url", side_effect=error):
            return place.ensure(UrlFetcher(60), checksums=checksums)

    tried(attempt, lambda: place.ensure(FakeFetcher(mirror(content)), checksums=checksums), mentions=[advice])


@pytest.mark.parametrize("sources", [[MIRROR], [MIRROR, OTHER]])
def test_each_source_except_the_cache_adds_its_remedy(place: Place, sources: list[str]) -> None:
    fetcher = FakeFetcher(dict.fromkeys(mirror(archive()), ReleaseError("answered HTTP 401", remedy="Log in.")))
    with pytest.raises(ReleaseError, match="Log in") as raised:
        place.ensure(fetcher, sources=sources, cache=str(place.cache))
    assert ("etcd_release_checksums" in raised.value.remedy) == (OTHER in sources)


@pytest.mark.parametrize(("code", "advice"), [(errno.EACCES, "--become"), (errno.EROFS, "writable")])
def test_remedy_for_a_directory_that_cannot_be_written(
    place: Place, monkeypatch: pytest.MonkeyPatch, code: int, advice: str
) -> None:
    denied, dest = [str(place.dest.parent)], place.dest

    def make_public(path: str) -> None:
        if path in denied:
            raise OSError(code, os.strerror(code), path)
        os.makedirs(path, exist_ok=True)

    def attempt() -> object:
        return place.ensure(FakeFetcher(mirror(archive())))

    def choose_another() -> object:
        place.dest = place.root / "home" / "3.6.16"
        return attempt()

    def allow_writing() -> object:
        place.dest = dest
        denied.clear()
        return attempt()

    monkeypatch.setattr(release, "make_public_directory", make_public)
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() or 1000)
    tried(attempt, choose_another, allow_writing, mentions=[advice])


@pytest.mark.parametrize(
    ("sources", "free", "needed"),
    [
        ([MIRROR], 90, None),
        ([MIRROR], 89, 90),
        (["go", MIRROR], 90, None),
        (["go"], 90, 2000),
    ],
)
def test_check_mode_warns_about_disk_space(
    place: Place, monkeypatch: pytest.MonkeyPatch, sources: list[str], free: int, needed: int | None
) -> None:
    monkeypatch.setattr("shutil.disk_usage", lambda _path: SimpleNamespace(free=free * 10**6))
    fetcher = FakeFetcher(mirror(archive()))
    outcome = place.ensure(fetcher, sources=sources, builder=lambda *_args: {}, check_mode=True)
    about_space = [warning for warning in outcome.warnings if "pinned checksum" not in warning]
    values = (str(place.root), f" {free} MB", f" {needed} MB")
    assert [mentions(warning, *values) for warning in about_space] == ([True] if needed else [])


@pytest.mark.parametrize("check_mode", [False, True])
def test_dest_is_a_file(place: Place, check_mode: bool) -> None:
    (place.root / "opt").write_text("a file")
    with pytest.raises(Refused, match=f"{place.dest} .*{os.strerror(errno.ENOTDIR)}"):
        place.ensure(FakeFetcher(mirror(archive())), check_mode=check_mode)

    def choose_another() -> object:
        place.dest = place.root / "srv" / "3.6.16"
        return place.ensure(FakeFetcher(mirror(archive())), check_mode=check_mode)

    tried(
        lambda: place.ensure(FakeFetcher(mirror(archive())), check_mode=check_mode),
        choose_another,
    )


# --- options --------------------------------------------------------------------------------------------------------


def test_all_invalid_options_are_reported() -> None:
    with pytest.raises(InvalidInput) as caught:
        desired_release(
            version="3.6",
            dest="opt/etcd",
            sources=["ftp://x/y", "GO", "https://", "http://h:port/x", "file://host/x", "https://u:geheim@h:0x/"],
            checksums={"3.6": {}, "3.6.16": "abc", "3.6.15": {"amd64": "abc"}},
            arch="../x",
            cache="cache",
            machine="x86_64",
        )
    reason = caught.value.message
    wrong = ("'3.6' is not an exact", "'opt/etcd'", "'cache'", "ftp://", "'GO'", "'https://'", ":port", "file://host")
    for word in (*wrong, "h:0x", "'../x'", "'3.6' is not a version that maps", "'3.6.16' is not a", "3.6.15 amd64"):
        assert word in reason, word
    assert "geheim" not in reason


def test_no_sources_and_the_root_are_refused() -> None:
    with pytest.raises(InvalidInput, match=r"root directory.*is empty"):
        desired_release(version="3.6.16", dest="//", sources=[], machine="x86_64")
    tried(
        lambda: desired_release(version="3.6.16", dest="//", sources=[], machine="x86_64"),
        lambda: desired_release(version="3.6.16", dest="/opt/etcd/3.6.16", sources=[MIRROR], machine="x86_64"),
    )


def test_options_are_normalized() -> None:
    desired = desired_release(
        version="v3.6.16",
        dest="/opt//etcd/x/../3.6.16/",
        sources=[f"{MIRROR}/", "go"],
        checksums={"v3.6.16": {"amd64": f"sha256:{'AB' * 32}"}},
        machine="aarch64",
    )
    assert (str(desired.version), desired.arch, desired.runs_here) == ("3.6.16", "arm64", True)
    assert desired.dest == "/opt/etcd/3.6.16"
    assert desired.sources == (MIRROR, "go")
    assert desired.checksums == {"3.6.16": {"amd64": "ab" * 32}}


@pytest.mark.parametrize(
    ("machine", "arch"), [("x86_64", "amd64"), ("aarch64", "arm64"), ("ppc64le", "ppc64le"), ("s390x", "s390x")]
)
def test_machine_types_map_to_upstream_architectures(machine: str, arch: str) -> None:
    assert upstream_arch(machine) == arch


def test_passwords_of_sources_are_masked(place: Place) -> None:
    secret = "https://user:ge%2Fheim@mirror.example.com/etcd"
    for unreadable in (
        "https://user:geheim@mirror:99999/etcd",
        "ftp://user:geheim@mirror",
        "https://user:geheim@[mirror",
    ):
        assert password_masks([unreadable]) == {":geheim@"}
    assert password_masks([secret, "go", MIRROR]) == {":ge%2Fheim@", ":ge/heim@"}
    data = archive()
    outcome = place.ensure(FakeFetcher(mirror(data, base=secret)), sources=[secret])
    assert "heim" not in repr(outcome)
    assert b"heim" not in (place.dest / release.MANIFEST).read_bytes()
    with pytest.raises(ReleaseError) as caught:
        place.ensure(FakeFetcher({}), sources=[secret], version="3.6.17")
    assert "heim" not in repr((caught.value.message, caught.value.details))


def test_a_source_may_be_the_url_of_the_archive(place: Place) -> None:
    data = archive()
    source = f"{MIRROR}/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz"
    fetcher = FakeFetcher(mirror(data))
    assert place.ensure(fetcher, sources=[source]).changed
    assert fetcher.fetched == [source]


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_source_on_the_controller_is_asked_for_in_its_turn(place: Place, check_mode: bool) -> None:
    sources = [MIRROR, "controller:///srv/etcd/", OTHER]
    with pytest.raises(OnController) as wanted:
        place.ensure(FakeFetcher(mirror(archive(), base=OTHER)), sources=sources, check_mode=check_mode)
    name = "etcd-v3.6.16-linux-amd64.tar.gz"
    assert wanted.value.details == {"wanted": {"source": "controller:///srv/etcd", "names": [f"v3.6.16/{name}", name]}}
    assert place.ensure(FakeFetcher(mirror(archive())), sources=sources).changed
    assert not place.ensure(FakeFetcher({}), sources=sources[1:]).changed, "an installed release needs no source"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_a_release_that_another_user_can_change_is_installed_again(place: Place) -> None:
    fetcher = FakeFetcher(mirror(archive()))
    place.ensure(fetcher)
    shutil.chown(place.dest / "etcdctl", "nobody")
    shutil.chown(place.dest.parent, "nobody")
    with pytest.raises(Refused, match=f"{place.dest.parent} .*nobody"):
        place.ensure(fetcher)
    shutil.chown(place.dest.parent, "root")
    assert place.ensure(fetcher).changed
    assert (place.dest / "etcdctl").owner() == "root"


@pytest.mark.parametrize(("obstacle", "check_mode"), [("noexec", False), ("noexec", True), ("policy", False)])
def test_a_directory_that_forbids_execution_is_not_blamed_on_the_source(
    obstacle: str, check_mode: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    hardened = tmp_path / "hardened"
    hardened.mkdir()
    real_statvfs = os.statvfs

    def statvfs(path: str) -> t.Any:
        is_noexec = obstacle == "noexec" and str(path).startswith(str(hardened))
        return SimpleNamespace(f_flag=os.ST_NOEXEC) if is_noexec else real_statvfs(path)

    def run_if_allowed(args: list[str], **options: t.Any) -> tuple[int, str, str]:
        if args[0].startswith(str(hardened)):
            raise PermissionError(errno.EPERM, os.strerror(errno.EPERM))
        return run(args, **options)

    def install(directory: Path) -> None:
        desired = desired_release(version="3.6.16", dest=f"{directory}/3.6.16", sources=[MIRROR], machine="x86_64")
        fetcher = FakeFetcher(mirror(archive()))
        release.ensure(desired, fetcher=fetcher, run=run_if_allowed, builder=FakeBuilder(), check_mode=check_mode)

    monkeypatch.setattr(os, "statvfs", statvfs)
    tried(
        lambda: install(hardened / "etcd"),
        lambda: install(tmp_path / "other"),
        mentions=["dest"],
    )


def test_the_progress_tells_a_build_from_a_download(place: Place) -> None:
    desired = desired_release(version="3.6.16", dest=str(place.dest), sources=["go"], machine="x86_64")
    activities = []

    def build(version: Version, arch: str, workdir: str) -> dict[str, str]:
        for name in ("archive", "go.mod"):
            Path(workdir, name).touch()
            activities.append(release.describe_progress(desired).split()[0])
        return FakeBuilder()(version, arch, workdir)

    place.ensure(FakeFetcher({}), sources=["go"], builder=build)

    assert activities == ["installs", "builds"]
