# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The programs of etcd on a host, run for snapshots."""

# As a program, it has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import typing as t

from .._envfile import parse
from .._files import read_text
from .files import DAMAGED, PARTIAL, SnapshotError
from .progress import PATIENCE, run

_TRACE = re.compile(r"^(?:goroutine \d.*|\S.*\n\t\S+:\d+.*)$", re.MULTILINE)  # a call, and its place in the source
_REVISIONS = ("--bump-revision", "--mark-compacted")
_LOGIN = ("ETCDCTL_USER", "ETCDCTL_PASSWORD")
_PATIENCE = "--command-timeout=15s"  # a backup should not fail since a host is busy; etcdctl waits 5 s by default
_ENGINE_PATIENCE = 60.0  # seconds; a container engine answers soon, unless it hangs
_UNUSED = 86400.0  # seconds after which copied programs that nobody has used are removed
_REPORTED = re.compile(r"etcd Version: (\S+)")
_PR_SET_PDEATHSIG = 1
_NEW_USER, _NEW_NETWORK = 0x10000000, 0x40000000  # for unshare(2)
_USUAL_PATH = "/usr/local/bin:/usr/bin:/bin"


def program_path(name: str, path: str | None = None) -> str:
    """Where a program is, also in directories that ``path``, or else the PATH of this process lacks, as with sudo.

    Empty if there is none.
    """
    return shutil.which(name, path=path) or shutil.which(name, path=_USUAL_PATH) or ""


def end_with_parent(owner: tuple[int, int] | None = None, by: int = signal.SIGKILL) -> None:
    """Called in a child before it runs a program: the kernel kills it when this process ends, however that happens.

    Otherwise etcd would run forever, and etcdutl would write to a directory that the next run uses. ``owner`` are the
    IDs of the user and group to run as. They come first, since another user resets what the kernel was asked for.
    """
    if owner is not None:
        os.setgroups([])
        os.setgid(owner[1])
        os.setuid(owner[0])
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, by)


def leave_network() -> None:
    """Called in a child: only sockets in the file system remain. Users other than root need a namespace for that."""
    unshare = ctypes.CDLL(None).unshare
    if unshare(_NEW_NETWORK):
        unshare(_NEW_USER | _NEW_NETWORK)


class Programs:
    """``etcd``, ``etcdctl`` and ``etcdutl`` of one release. ``environment`` has etcdctl's variables (``ETCDCTL_…``).

    ``data_dir`` is that of the member which they connect to, empty if that is unknown. ``image`` is the name of the one
    that they were copied from, if any.
    """

    def __init__(
        self, directory: str, environment: t.Mapping[str, str] | None = None, data_dir: str = "", image: str = ""
    ) -> None:
        self.directory, self.data_dir, self.image = directory, data_dir, image
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("ETCD")}
        self.connection = dict(environment or {})
        variables = {**inherited, **self.connection}
        # A snapshot is of one member.
        self.endpoint = variables.get("ETCDCTL_ENDPOINTS", "").split(",")[0] or "http://127.0.0.1:2379"
        # Members are connected to directly, as by all modules, also where downloads need a proxy.
        self._environment = {**variables, "NO_PROXY": "*"}

    def path(self, name: str) -> str:
        return os.path.join(self.directory, name)

    def ask(self, *words: str, endpoint: str = "") -> t.Any:
        """What ``etcdctl`` answers, from JSON. Where some endpoints failed, the others' answers count.

        :raises SnapshotError: there is no answer.
        """
        code, out, problem = self._run("etcdctl", _PATIENCE, "-w", "json", *words, endpoint=endpoint)
        try:
            return json.loads(out)
        except ValueError:
            raise SnapshotError(f"etcdctl {' '.join(words[:2])} failed: {reason_of(problem, code)}") from None

    @property
    def version(self) -> str:
        """The version that etcd reports; empty if it does not."""
        match = _REPORTED.search(self._run("etcd", "--version")[1])
        return match.group(1) if match else ""

    def knows(self, value: str) -> bool:
        """Whether etcd has a value for one of its settings."""
        _code, out, problem = self._run("etcd", "--help")
        return value in out + problem

    def save(self, path: str, endpoint: str = "") -> None:
        """Save a snapshot of the own member, or of the one at ``endpoint``. Clients of the member do not wait for it.

        :raises SnapshotError: it failed.
        """
        code, _out, problem = self._run("etcdctl", "snapshot", "save", path, endpoint=endpoint)
        if code:
            raise SnapshotError(f"{endpoint or self.endpoint} returned no snapshot: {reason_of(problem, code)}")

    def restore(self, path: str, data_dir: str, *options: str) -> None:
        """Create a data directory from a snapshot, whose checksum is verified.

        Options for revisions are left out where the program is too old for them, as that of 3.4 is.

        :raises SnapshotError: the snapshot is damaged, or there is no space.
        """
        program = "etcdutl" if os.path.exists(self.path("etcdutl")) else "etcdctl"  # before 3.6, both can do it
        call = (program, "snapshot", "restore", path, "--data-dir", data_dir)
        code, _out, problem = self._run(*call, *options)
        if code and "unknown flag: --bump-revision" in problem:
            code, _out, problem = self._run(*call, *(option for option in options if not option.startswith(_REVISIONS)))
        if code and re.search("sha256|missing hash", problem):
            raise SnapshotError(DAMAGED.format(path))
        if code:
            raise SnapshotError(f"{path} cannot be restored: {reason_of(problem, code)}")

    def _run(self, name: str, *words: str, endpoint: str = "") -> tuple[int, str, str]:
        variables = {**self._environment, "ETCDCTL_ENDPOINTS": endpoint or self.endpoint}
        try:
            done = run([self.path(name), *words], env=variables, preexec_fn=end_with_parent)
        except OSError as error:
            raise SnapshotError(f"{self.path(name)} cannot be run: {error.strerror}.") from None
        except subprocess.TimeoutExpired:
            raise SnapshotError(f"{name} {words[0]} did nothing for {PATIENCE:.0f} s, and was ended.") from None
        return done.returncode, done.stdout, done.stderr


def programs_of(config_dir: str) -> Programs:
    """The programs of an instance, with the connection that its ``etcdctl.env`` describes.

    :raises SnapshotError: it has none.
    """
    release, container = os.path.join(config_dir, "release"), {}
    if not os.path.isdir(release):
        container = variables_in(os.path.join(config_dir, "container.env"))
        if not container.get("QUORUM_IMAGE_ID"):
            raise SnapshotError(f"{config_dir} has no installed instance. Run quorum.etcd.site first.")
        release = copied_programs(container["QUORUM_IMAGE_ID"], config_dir)
    connection = variables_in(os.path.join(config_dir, "etcdctl.env"))
    data_dir = variables_in(os.path.join(config_dir, "etcd.env")).get("ETCD_DATA_DIR", "")
    return Programs(release, {**connection, **_login()}, data_dir, container.get("QUORUM_IMAGE", ""))


def scheduled_programs(path: str, config: t.Mapping[str, t.Any]) -> Programs:
    """The programs for a timer, whose configuration is at ``path``: those that it names, or those of the instance."""
    if config.get("programs"):
        return Programs(config["programs"], {**config["connection"], **_login()}, config["data_dir"])
    return programs_of(os.path.dirname(path))


def _login() -> dict[str, str]:
    return {name: os.environ[name] for name in _LOGIN if name in os.environ}


def copied_programs(image: str, config_dir: str) -> str:
    """The directory with the programs of an image, which are copied out of it once.

    :raises SnapshotError: no container engine has the image, or it has no such programs.
    """
    directory = os.path.join(config_dir, "programs", re.sub(r"[^A-Za-z0-9.]+", "-", image)[:80])
    if os.path.isdir(directory):
        with contextlib.suppress(OSError):  # whoever may only read them
            os.utime(directory)
            _remove_unused(os.path.dirname(directory))
        return directory
    os.makedirs(os.path.dirname(directory), exist_ok=True)
    for engine in filter(shutil.which, ("podman", "docker")):
        code, out = _engine(engine, "image", "inspect", "--format={{json .Config.Env}}", image)
        if code:
            continue
        paths = [variable[len("PATH=") :] for variable in json.loads(out) or () if variable.startswith("PATH=")] or [
            os.defpath
        ]
        _code, container = _engine(engine, "create", "--entrypoint=etcd", image)
        temporary = tempfile.mkdtemp(prefix=PARTIAL, dir=os.path.dirname(directory))
        try:
            for name in ("etcd", "etcdctl", "etcdutl"):
                for folder in paths[0].split(":"):
                    if not _engine(engine, "cp", f"{container}:{folder}/{name}", temporary)[0]:
                        break
            if {"etcd", "etcdctl"} <= set(os.listdir(temporary)):
                os.chmod(temporary, 0o755)
                os.rename(temporary, directory)
                return directory
        finally:
            shutil.rmtree(temporary, ignore_errors=True)
            _engine(engine, "rm", container)
    raise SnapshotError(f"The image {image} with etcd and etcdctl is not on this host.")


def _remove_unused(directory: str) -> None:
    """Remove the programs of images that have not been used for a day, such as those from before an upgrade."""
    for copy in os.scandir(directory):
        if time.time() - copy.stat().st_mtime > _UNUSED:
            shutil.rmtree(copy.path, ignore_errors=True)


def _engine(name: str, *words: str) -> tuple[int, str]:
    """Exit code and output of a container engine, which is ended when nothing moves any more.

    :raises SnapshotError: it was.
    """
    try:
        done = run([name, *words], _ENGINE_PATIENCE)
    except subprocess.TimeoutExpired:
        text = f"{name} {words[0]} did nothing for {_ENGINE_PATIENCE:.0f} s, and was ended. Check {name} on this host."
        raise SnapshotError(text) from None
    return done.returncode, done.stdout.strip()


def variables_in(path: str) -> dict[str, str]:
    """The variables in an environment file; none if it cannot be read. What shells insert in theirs is left out."""
    return parse(re.sub(r'(?m)^export |",\$\{.*', "", read_text(path)))


def reason_of(problem: str, code: int) -> str:
    """The last message of a program, without what surrounds it in etcd's log."""
    lines = [line.strip() for line in _TRACE.sub("", problem).splitlines() if line.strip()]
    last = lines[-1] if lines else f"exit code {code}"
    with contextlib.suppress(ValueError, AttributeError):
        logged = json.loads(last[last.find("\t{") + 1 :])
        last = str(logged.get("error") or logged.get("msg") or last)
    return last.replace("Error: ", "").rstrip(".") + "."
