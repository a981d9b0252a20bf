# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install real etcd archives from an HTTP server or a directory, with the module in a separate process."""

from __future__ import annotations

import functools
import http.server
import os
import re
import shutil
import socket
import subprocess
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.desired import (
    binary_names,
    upstream_arch,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.release import installed_release
from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess
from ansible_collections.quorum.etcd.tests.integration.support import release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_5, ETCD_3_6

pytestmark = pytest.mark.modules

CACHE = Path(__file__).resolve().parents[3] / ".cache"
ARCH = upstream_arch(os.uname().machine)
VERSION = ETCD_3_6
# Without an installed Go and its caches, a build takes many minutes on a busy machine.
BUILD_TIMEOUT_SECONDS = 1800.0
# The Go module proxy is a real server, which may have to fetch a file before it responds.
PROXY_TIMEOUT_SECONDS = 120.0


def install(**options: t.Any) -> dict[str, t.Any]:
    return ModuleProcess("release", options).result


def from_mirror(version: str, dest: Path, *sources: str) -> dict[str, t.Any]:
    """Return the options for a release from HTTP sources, which need a pinned checksum."""
    release(version)
    checksum = (CACHE / "mirror" / f"v{version}" / "SHA256SUMS").read_text().split()[0]
    return {"version": version, "dest": str(dest), "sources": list(sources), "checksums": {version: {ARCH: checksum}}}


class Handler(http.server.SimpleHTTPRequestHandler):
    """An HTTP handler that serves files, and records the requested paths."""

    asked: t.ClassVar[list[str]] = []

    def log_request(self, *args: t.Any) -> None:
        self.asked.append(self.path)

    def log_message(self, *args: t.Any) -> None:
        pass


@pytest.fixture(scope="module")
def mirror() -> Path:
    release(VERSION)
    return CACHE / "mirror"


@pytest.fixture
def served(mirror: Path) -> t.Iterator[str]:
    Handler.asked.clear()
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=str(mirror))) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        yield f"http://127.0.0.1:{server.server_address[1]}"
        server.shutdown()
        thread.join()


@pytest.fixture
def silent() -> t.Iterator[str]:
    """Yield the URL of a server that accepts connections but never responds."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield f"http://127.0.0.1:{listener.getsockname()[1]}"


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_release_comes_from_the_next_source_if_the_first_is_silent(
    tmp_path: Path, served: str, silent: str, version: str
) -> None:
    params = {**from_mirror(version, tmp_path / "opt" / version, silent, served), "timeout": 3}
    made = install(**params)
    assert made["changed"], made
    assert [(attempt["source"], attempt["ok"]) for attempt in made["attempts"]] == [(silent, False), (served, True)]
    assert re.search(r"\.tar\.gz .* 3 s", made["attempts"][0]["reason"])
    assert set(made["binaries"]) == set(binary_names(Version.parse(version)))
    output = subprocess.run([made["binaries"]["etcd"], "--version"], check=True, capture_output=True, text=True).stdout
    assert output.startswith(f"etcd Version: {version}\n")
    assert not install(**params)["changed"]


def test_a_release_from_a_directory_needs_the_right_checksum(tmp_path: Path, mirror: Path) -> None:
    name = f"etcd-v{VERSION}-linux-{ARCH}.tar.gz"
    folder = tmp_path / f"v{VERSION}"
    folder.mkdir()
    (folder / name).symlink_to(mirror / f"v{VERSION}" / name)
    checksum = (mirror / f"v{VERSION}" / "SHA256SUMS").read_text().split()[0]
    params = {"version": VERSION, "dest": str(tmp_path / "opt"), "sources": [f"file://{tmp_path}"]}
    refused = install(**params)
    assert (refused["failed"], "checksum" in refused["attempts"][0]["reason"]) == (True, True)
    wrong = install(**params, checksums={VERSION: {ARCH: checksum[::-1]}})
    assert re.search(f"{checksum}.*{checksum[::-1]}", wrong["msg"])
    assert not (tmp_path / "opt").exists()
    assert install(**params, checksums={VERSION: {ARCH: checksum}})["checksum"] == checksum


def test_concurrent_installations_download_once(tmp_path: Path, served: str) -> None:
    options = from_mirror(VERSION, tmp_path / "opt", served)
    runs = [ModuleProcess("release", options) for _number in range(3)]
    results = [run.result for run in runs]
    assert sorted(result["changed"] for result in results) == [False, False, True], results
    assert sum(path.endswith(".tar.gz") for path in Handler.asked) == 1


def kill_while_there_is(pattern: str, directory: Path, params: dict[str, t.Any]) -> None:
    """Kill an installation while a file matches ``pattern``. Retry, because some files exist only for milliseconds."""
    for _attempt in range(20):
        run = ModuleProcess("release", params)
        while run.code is None:
            if any(directory.glob(pattern)):
                run.kill()
                return
        run.kill()
        shutil.rmtree(directory / "opt")
    pytest.fail(f"no run was seen with {pattern}")


@pytest.mark.parametrize("observed", [".opt.lock", ".opt.*.tmp", ".opt.*.tmp/*/*.gz", ".opt.*.tmp/*/unpacked/etcdctl"])
def test_a_killed_installation_is_completed_by_the_next_run(tmp_path: Path, served: str, observed: str) -> None:
    params = from_mirror(VERSION, tmp_path / "opt", served)
    kill_while_there_is(observed, tmp_path, params)
    assert not (tmp_path / "opt").exists() or installed_release(str(tmp_path / "opt"))
    assert install(**params)["version"] == VERSION
    assert installed_release(str(tmp_path / "opt"))
    assert sorted(path.name for path in tmp_path.iterdir()) == [".opt.lock", "opt"]


@pytest.mark.other_programs
def test_a_release_in_use_is_replaced_without_harm(tmp_path: Path, served: str) -> None:
    """Another version is installed into the same directory, while a process keeps running the old binary."""
    dest = tmp_path / "opt"
    install(**from_mirror(ETCD_3_5, dest, served))
    command = [str(dest / "etcd"), "gateway", "start", "--endpoints=127.0.0.1:1", "--listen-addr=127.0.0.1:0"]
    running = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        result = install(**from_mirror(VERSION, dest, served))
        assert result["changed"], result
        assert running.poll() is None
    finally:
        running.kill()
        running.wait()
    found = installed_release(str(dest))
    assert found is not None
    assert found.version == VERSION


@pytest.mark.other_programs
@pytest.mark.soak
def test_a_release_that_was_built_with_go_is_cached(tmp_path: Path) -> None:
    cache = tmp_path / "cache"
    sources = [f"file://{tmp_path}/missing", "go"]
    params = {"version": VERSION, "sources": sources, "cache": str(cache), "timeout": PROXY_TIMEOUT_SECONDS}
    built = ModuleProcess("release", {**params, "dest": str(tmp_path / "one")}).wait(BUILD_TIMEOUT_SECONDS).result
    assert built.get("source") == "go", built.get("msg")
    kept = install(**params, dest=str(tmp_path / "two"))
    assert (kept["source"], kept["checksum"]) == (str(cache), built["checksum"])
    assert [attempt["source"] for attempt in kept["attempts"]] == [str(cache)]
    for name, path in kept["binaries"].items():
        assert Path(path).read_bytes() == Path(built["binaries"][name]).read_bytes()
