# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build etcd's binaries from the Go module proxy, with an installed or a downloaded Go toolchain.

Go verifies modules against its checksum database. A downloaded toolchain is verified against the hash that is pinned
here.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import functools
import hashlib
import operator
import os
import re
import shutil
import typing as t
import zipfile

from ..._core.address import parse_url, without_credentials
from ..._core.errors import ReleaseError
from ..._core.model import RunCommand
from ..._core.version import Version
from .archive import EXECUTABLE_MODE
from .desired import GO, upstream_arch

if t.TYPE_CHECKING:
    from .download import UrlFetcher

PACKAGES = {
    "etcd": "go.etcd.io/etcd/server/v3",
    "etcdctl": "go.etcd.io/etcd/etcdctl/v3",
    "etcdutl": "go.etcd.io/etcd/etcdutl/v3",
}

TOOLCHAIN = Version(1, 26, 12)
TOOLCHAIN_HASHES = {
    "amd64": "h1:DGj9VgRtxSoBNckjJQmoctYbmusXkz8GuaKZn0ZfnNo=",
    "arm64": "h1:DIDTFwAR4kL7baUTQREhcsf1QBeQIqe74G0Y21WEph0=",
}
"""Hashes from Go's checksum database. They cover the files in the zip archive, not the archive itself."""

_UPSTREAM_PROXY = "https://proxy.golang.org"
# These values override a host's settings that turn the checksum database off, including GOPRIVATE.
_VERIFY_ALL_MODULES = {"GOSUMDB": "sum.golang.org", "GONOSUMDB": "none"}
_PLAIN_HTTP_REMEDY = (
    "Source code that comes over plain HTTP is always verified with Go's checksum database. Let the host or its proxy "
    "reach sum.golang.org, or use an https URL in GOPROXY."
)
# The first Go version that downloads a newer toolchain by itself if a module requires that.
_FIRST_SELF_UPGRADING_GO = Version(1, 21, 0)
_GO_LINE = re.compile(r"^go (\d+)\.(\d+)(?:\.(\d+))?", re.MULTILINE)
_GO_VERSION = re.compile(r"\bgo(\d+)\.(\d+)(?:\.(\d+))?")
_USUAL_GO_PATHS = ("/usr/local/go/bin/go", "/usr/lib/go/bin/go")
_MAX_GO_MOD_BYTES = 1 << 20
_MAX_TOOLCHAIN_BYTES = 1 << 28
_CHUNK_BYTES = 1 << 20


class _Go(t.NamedTuple):
    """The path and version of a ``go`` binary."""

    path: str
    version: Version


@dataclasses.dataclass(frozen=True)
class GoBuilder:
    """A ``Builder`` that compiles releases with Go.

    ``run`` may raise ``OSError`` for a binary that cannot be executed. ``environ`` is the current environment, from
    which ``GOPROXY``, ``PATH`` and ``HOME`` are used. ``machine`` is the output of ``uname -m``. ``cache`` is a
    directory for downloaded toolchains, or empty to cache nothing.
    """

    run: RunCommand
    fetcher: UrlFetcher
    environ: t.Mapping[str, str]
    machine: str
    cache: str = ""

    def __call__(self, version: Version, arch: str, workdir: str) -> dict[str, str]:
        """Build ``etcd``, ``etcdctl`` and ``etcdutl`` in ``workdir``, and return their paths by name.

        A build takes several minutes and up to 2 GB of disk space. If ``workdir`` is an empty string, only check that a
        module proxy has this version, and return an empty dictionary.

        :raises ReleaseError: the version is older than 3.5, no proxy has it, no Go is available, or the build failed.
        """
        if version < Version(3, 5, 0):
            raise ReleaseError(f"etcd {version.line} cannot be built from the Go module proxy; use an archive")
        installed = self._find_installed_go(workdir or "/")
        proxies, needs = self._find_proxies_and_go_version(version, self._proxies(installed, workdir or "/"))
        if not workdir:
            return {}
        go = self._choose_go(installed, needs, proxies, workdir)
        module = os.path.join(workdir, "module")
        out = os.path.join(workdir, "out")
        os.mkdir(module)
        os.mkdir(out)
        requires = "".join(f"\t{package} v{version}\n" for package in PACKAGES.values())
        with open(os.path.join(module, "go.mod"), "w", encoding="utf-8") as file:
            file.write(f"module build\n\ngo {needs}\n\nrequire (\n{requires})\n")
        environ = {
            "CGO_ENABLED": "0",
            "GO111MODULE": "on",
            "GOARCH": arch,
            "GOFLAGS": "-mod=mod -modcacherw",
            "GOOS": "linux",
            "GOPROXY": ",".join(proxies),
            # Go moves the binaries out of this directory, and with SELinux they keep its label.
            "GOTMPDIR": workdir,
            "GOTOOLCHAIN": "auto",
            "GOWORK": "off",
        }
        is_plain_http = any(proxy.lower().startswith("http:") for proxy in proxies)
        if is_plain_http:
            environ.update(_VERIFY_ALL_MODULES)
        if go != installed or not self.environ.get("HOME"):  # an installed Go uses its own caches
            environ["GOPATH"] = os.path.join(workdir, "gopath")
            environ["GOMODCACHE"] = os.path.join(workdir, "gopath", "mod")
            environ["GOCACHE"] = os.path.join(workdir, "gocache")
        flags = f"-s -w -X go.etcd.io/etcd/api/v3/version.GitSHA=v{version}"
        command = [go.path, "build", "-trimpath", f"-ldflags={flags}", "-o", f"{out}/", *PACKAGES.values()]
        rc, stdout, stderr = self._execute(command, cwd=module, environ=environ)
        if rc != 0:
            remedy = _PLAIN_HTTP_REMEDY if is_plain_http and "verifying" in stderr else ""
            raise ReleaseError(f"go build failed: {_last_lines(stderr or stdout, proxies)}", remedy=remedy)
        os.replace(os.path.join(out, "server"), os.path.join(out, "etcd"))
        return {name: os.path.join(out, name) for name in PACKAGES}

    def _execute(self, args: list[str], *, cwd: str, environ: dict[str, str]) -> tuple[int, str, str]:
        """Run a command and return its exit code, stdout and stderr. The code is 127 if it cannot be executed."""
        try:
            return self.run(args, cwd=cwd, environ_update=environ)
        except OSError as error:
            return 127, "", f"{args[0]}: {error.strerror or error}"

    def _find_installed_go(self, workdir: str) -> _Go | None:
        """Return the newest Go on the PATH or in the usual directories, by running ``go version``, or ``None``."""
        toolchains: list[_Go] = []
        on_path = shutil.which("go", path=self.environ.get("PATH", os.defpath))
        for path in dict.fromkeys(filter(None, (on_path, *_USUAL_GO_PATHS))):
            if not os.access(path, os.X_OK):
                continue
            rc, out, _err = self._execute([path, "version"], cwd=workdir, environ={"GOTOOLCHAIN": "local"})
            version = _GO_VERSION.search(out)
            if rc == 0 and version is not None:
                toolchains.append(_Go(path, _parse_go_version(version)))
        return max(toolchains, key=operator.attrgetter("version"), default=None)

    def _proxies(self, installed: _Go | None, workdir: str) -> list[str]:
        """Return the module proxy URLs in ``GOPROXY``, without ``direct`` and without the entries from ``off`` on."""
        setting = self.environ.get("GOPROXY", "")
        if not setting and installed is not None:
            rc, out, _err = self._execute([installed.path, "env", "GOPROXY"], cwd=workdir, environ={})
            setting = out.strip() if rc == 0 else ""
        urls: list[str] = []
        for entry in re.split(r"[,|]", setting or _UPSTREAM_PROXY):
            word = entry.strip().rstrip("/")
            if word == "off":
                break
            if word and word != "direct":
                urls.append(word)
        if not urls:
            entries = ",".join(without_credentials(entry.strip()) for entry in setting.split(","))
            raise ReleaseError(f"GOPROXY={entries} contains no module proxy")
        return urls

    def _find_proxies_and_go_version(self, version: Version, proxies: list[str]) -> tuple[list[str], Version]:
        """Find the first proxy that serves the ``go.mod`` of this etcd version.

        Return the list of proxies from that proxy on, and the Go version that the build needs: the version in
        ``go.mod``, but at least 1.21.
        """
        reasons: list[str] = []
        for number, proxy in enumerate(proxies):
            try:
                url = f"{proxy}/{PACKAGES['etcd']}/@v/v{version}.mod"
                text = self.fetcher.read(url, limit=_MAX_GO_MOD_BYTES).decode("utf-8", "replace")
            except ReleaseError as error:
                reasons.append(f"{without_credentials(proxy)} {error.message}")
                continue
            line = _GO_LINE.search(text)
            if line is not None:
                # Before 1.21, the go line was not a requirement.
                return proxies[number:], max(_parse_go_version(line), _FIRST_SELF_UPGRADING_GO)
            reasons.append(f"{without_credentials(proxy)} did not return a go.mod")
        raise ReleaseError(f"no module proxy provides etcd {version}: {', '.join(reasons)}")

    def _choose_go(self, installed: _Go | None, needs: Version, proxies: list[str], workdir: str) -> _Go:
        """Return the Go to build with, and download the pinned toolchain if necessary.

        The result may be older than ``needs``, because Go 1.21 and newer download a newer toolchain by themselves.
        """
        if installed is not None and installed.version >= needs:
            return installed
        switches = installed is not None and installed.version >= _FIRST_SELF_UPGRADING_GO
        if (
            installed is not None
            and switches
            and (needs > TOOLCHAIN or upstream_arch(self.machine) not in TOOLCHAIN_HASHES)
        ):
            return installed
        if upstream_arch(self.machine) not in TOOLCHAIN_HASHES:
            problem = f"Go {installed.version} is too old" if installed else "Go is not installed"
            raise ReleaseError(
                f"{problem}, and none can be downloaded for linux-{upstream_arch(self.machine)}; "
                "install Go 1.21 or newer"
            )
        try:
            return _Go(self._fetch_toolchain(proxies, workdir), TOOLCHAIN)
        except ReleaseError:
            if installed is not None and switches:
                return installed
            raise

    def _fetch_toolchain(self, proxies: list[str], workdir: str) -> str:
        """Unpack the pinned toolchain from the cache or from a proxy, and return the path of its ``go`` binary."""
        name = f"v0.0.1-go{TOOLCHAIN}.linux-{upstream_arch(self.machine)}"
        root = os.path.join(workdir, "toolchain")
        cached = os.path.join(self.cache, GO, f"{name}.zip") if self.cache else ""
        if cached and os.path.isfile(cached):
            try:
                return self._unpack_toolchain(cached, root, name)
            except ReleaseError:
                shutil.rmtree(root, ignore_errors=True)
        archive = os.path.join(workdir, f"{name}.zip")
        reasons: list[str] = []
        for proxy in proxies:
            try:
                self.fetcher.save(f"{proxy}/golang.org/toolchain/@v/{name}.zip", archive, limit=_MAX_TOOLCHAIN_BYTES)
                path = self._unpack_toolchain(archive, root, name)
            except ReleaseError as error:
                reasons.append(f"{without_credentials(proxy)} {error.message}")
                shutil.rmtree(root, ignore_errors=True)
                continue
            if cached:
                _cache_toolchain(archive, cached)
            return path
        raise ReleaseError(f"Go {TOOLCHAIN} cannot be downloaded: {', '.join(reasons)}")

    def _unpack_toolchain(self, archive: str, root: str, name: str) -> str:
        """Unpack a toolchain archive into ``root``, verify its hash, and return the path of its ``go`` binary.

        ``name`` is the module version, ``v0.0.1-goVERSION.linux-ARCH``.
        """
        got = unpack_module(archive, root, f"golang.org/toolchain@{name}/")
        if got != TOOLCHAIN_HASHES[upstream_arch(self.machine)]:
            raise ReleaseError(
                f"{name}.zip has the hash {got}, expected {TOOLCHAIN_HASHES[upstream_arch(self.machine)]}"
            )
        _make_usable(root)
        return os.path.join(root, "bin", "go")


def unpack_module(archive: str, root: str, prefix: str) -> str:
    """Unpack a Go module's zip into the new directory ``root``, stripping ``prefix``, and return the module's hash.

    The hash has the format of ``go.sum``: ``h1:`` and the Base64 of a SHA-256 over the sorted lines ``SHA256  NAME``.

    :raises ReleaseError: the zip is corrupt, or contains an invalid path.
    """
    lines: list[tuple[str, str]] = []
    try:
        with zipfile.ZipFile(archive) as zipped:
            for entry in zipped.infolist():
                parts = entry.filename[len(prefix) :].split("/")
                if not entry.filename.startswith(prefix) or any(part in ("", ".", "..") for part in parts):
                    raise ReleaseError(f"{os.path.basename(archive)} contains an invalid path")
                path = os.path.join(root, *parts)
                os.makedirs(os.path.dirname(path), exist_ok=True)
                digest = hashlib.sha256()
                with zipped.open(entry) as source, open(path, "xb") as out:
                    for data in iter(functools.partial(source.read, _CHUNK_BYTES), b""):
                        digest.update(data)
                        out.write(data)
                lines.append((entry.filename, digest.hexdigest()))
    except (zipfile.BadZipFile, NotImplementedError, EOFError, RuntimeError, OSError) as error:
        raise ReleaseError(f"{os.path.basename(archive)} cannot be unpacked: {error}") from error
    summary = hashlib.sha256("".join(f"{digest}  {name}\n" for name, digest in sorted(lines)).encode())
    return f"h1:{base64.b64encode(summary.digest()).decode()}"


def _make_usable(root: str) -> None:
    """Make the binaries of an unpacked toolchain executable and restore its ``go.mod`` files, as Go itself does."""
    for folder, _folders, files in os.walk(root):
        inside = os.path.relpath(folder, root).split(os.sep)
        runs = inside[0] == "bin" or inside[:2] == ["pkg", "tool"]
        for name in files:
            path = os.path.join(folder, name)
            if runs:
                os.chmod(path, EXECUTABLE_MODE)
            elif name == "_go.mod":
                shutil.copyfile(path, os.path.join(folder, "go.mod"))


def _cache_toolchain(archive: str, cached: str) -> None:
    """Copy a toolchain archive into the cache, and ignore errors. A cached archive is verified again before use."""
    with contextlib.suppress(OSError):
        os.makedirs(os.path.dirname(cached), exist_ok=True)
        shutil.copyfile(archive, f"{cached}.new")
        os.replace(f"{cached}.new", cached)


def _parse_go_version(match: t.Match[str]) -> Version:
    """Convert a regular expression match of a Go version to a ``Version``."""
    return Version(*map(int, match.groups(default="0")))


def _last_lines(text: str, proxies: t.Iterable[str]) -> str:
    """Return the last three lines of Go's output as ``a / b / c`` without proxy credentials, or ``no output``."""
    for proxy in proxies:
        secret = parse_url(proxy).netloc.rpartition("@")[0]
        if secret:
            text = text.replace(f"{secret}@", "")
    return " / ".join(line.strip() for line in text.strip().splitlines()[-3:]) or "no output"
