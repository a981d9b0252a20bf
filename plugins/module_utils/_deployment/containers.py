# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Control Docker and Podman through their command-line clients.

A managed container has the label ``quorum.etcd.service``, whose value is the name of its unit. A container without this
label is unmanaged, regardless of its name. Image IDs always include the prefix ``sha256:``.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import typing as t

from .._core.errors import ServiceError
from .._core.image_name import ImageName
from .._core.model import RunCommand
from .._core.settings.container_mappings import container_labels
from .._machine.files import read_text
from .._machine.process import arguments
from .._machine.systemd.properties import show_unit
from .._machine.trust import privilege_drop_prefix

LABEL = "quorum.etcd.service"
STOP_GRACE_SECONDS = 30  # how long etcd may take to stop before it is killed
CALL_TIMEOUT_SECONDS = 30.0
DOCKER_CONFIGURATION = "etc/docker/daemon.json"

_CONFIG_FILE_OPTION = re.compile(r" --config-file[= ]/*(\S+)")
_LIVE_RESTORE_OPTION = re.compile(r" --live-restore(=true)?( |\Z)")
_LIVE_RESTORE_SETTING = re.compile(r'"live-restore"\s*:\s*true')
_RUN_COMMAND = re.compile(r"(?:^|[\s/;'\"])(docker|podman)\s+run\s")
_ALLOW_ARM64 = "ETCD_UNSUPPORTED_ARCH=arm64"  # without it, etcd 3.4 does not even report its version on arm64
_TIMEOUT_EXIT_CODES = (124, -9)  # exit codes of timeout(1) after SIGTERM and SIGKILL


class Container(t.NamedTuple):
    """A managed container: the ``pid`` of its main process (0 if it is not running), and the ID of its ``image``."""

    pid: int
    image: str


class Image(t.NamedTuple):
    """An image with its ID and all its names, including the names that contain a digest."""

    id: str
    names: tuple[str, ...]


def engine_in_command(unit: str | None, run: RunCommand) -> Engine | None:
    """Return the engine that a unit file or command line runs a container with, or ``None`` if it runs no container."""
    match = _RUN_COMMAND.search(unit or "")
    return Engine(match.group(1), run) if match else None


class Engine:
    """The client of a container engine, ``docker`` or ``podman``. A call that times out raises ``ServiceError``.

    Methods that only read return an empty value if the engine is missing or reports an error.
    """

    def __init__(self, name: str, run: RunCommand) -> None:
        self.name = name
        self._run = run

    @property
    def present(self) -> bool:
        """Whether the engine's client is on the PATH."""
        return shutil.which(self.name) is not None

    def find_missing_part(self, *, root: str = "/") -> str:
        """Return the program or service that a member's unit needs and an installed engine lacks, or an empty string.

        Docker's snap has neither, and Podman's command ``docker`` has no service. ``root`` is for tests.
        """
        if not self.present:
            return ""
        if not os.path.exists(os.path.join(root, "usr/bin", self.name)):
            return f"/usr/bin/{self.name}"
        if self.name != "docker" or not os.path.isdir(os.path.join(root, "run/systemd/system")):
            return ""
        is_missing = show_unit("docker.service", ["LoadState"], self._run).get("LoadState") == "not-found"
        return "docker.service" if is_missing else ""

    def has_live_restore(self, *, root: str = "/") -> bool:
        """Return whether Docker's daemon has the option ``live-restore``. ``root`` is for tests.

        The option is read from the daemon's command line and file, because ``docker info`` would slow down every run.
        """
        if self.name != "docker":
            return False
        pid = read_text(os.path.join(root, "run/docker.pid")).strip()
        command = " ".join(arguments(int(pid), root=os.path.join(root, "proc"))) if pid.isdigit() else ""
        named_file = _CONFIG_FILE_OPTION.search(command)
        configuration = read_text(os.path.join(root, named_file[1] if named_file else DOCKER_CONFIGURATION))
        return bool(_LIVE_RESTORE_OPTION.search(command) or _LIVE_RESTORE_SETTING.search(configuration))

    @property
    def repair_advice(self) -> str:
        """The remedy for a fault of the engine itself."""
        if self.name == "docker":
            return (
                "Run `systemctl restart docker`, which also restarts the member. Do that on one host at a time, and "
                "only while the other members are healthy. If the error remains, see `journalctl -u docker`."
            )
        return "Run `podman info` on the host to test podman. To reset its state, reboot with quorum.etcd.reboot."

    def container(self, service: str) -> Container | None:
        """Return the PID and image ID of the container that is both named and labelled ``service``.

        Return ``None`` if there is no such container, or if ``inspect`` fails.
        """
        row = '{{.State.Pid}}\t{{.Image}}\t{{index .Config.Labels "' + LABEL + '"}}'
        code, out, _problem = self.call("inspect", "--type=container", f"--format={row}", service)
        words = out.strip().split("\t")
        if code or len(words) != 3 or words[2] != service or not words[0].isdigit():
            return None
        return Container(pid=int(words[0]), image=_full_image_id(words[1]))

    def list_unmanaged_containers(self, *, stopped: bool = False) -> list[dict[str, t.Any]]:
        """Return the ``inspect`` output of the running containers that lack the collection's label."""
        code, out, _problem = self.call("ps", "--quiet", "--no-trunc", *(["--all"] if stopped else []))
        found = self.inspect_containers(*out.split()) if code == 0 and out.strip() else []
        return [container for container in found if LABEL not in container_labels(container)]

    def inspect_containers(self, *containers: str) -> list[dict[str, t.Any]]:
        """Return the ``inspect`` output of containers (names or IDs), running or not, omitting missing containers."""
        _code, out, _problem = self.call("inspect", "--type=container", *containers)
        return list(json.loads(out.strip() or "[]"))

    def can_set_restart_policy(self) -> bool:
        """Return whether the engine's ``update --help`` lists ``--restart``. Podman has this option from 5.1."""
        return "--restart" in self.call("update", "--help")[1]

    def set_restart_policy(self, container: str, policy: str) -> None:
        """Change the restart policy of a container. Do nothing if the engine does not support this.

        :raises ServiceError: the engine reports an error.
        """
        if self.can_set_restart_policy():
            self._call_checked("update", f"--restart={policy}", container)

    def start_container(self, container: str) -> None:
        """Start an existing container."""
        self._call_checked("start", container)

    def stop_container(self, container: str) -> None:
        """Stop a container. The engine kills it if it has not exited after ``STOP_GRACE_SECONDS``.

        :raises ServiceError: the container does not stop.
        """
        self._call_checked("stop", f"--time={STOP_GRACE_SECONDS}", container, timeout=STOP_GRACE_SECONDS + 10)

    def _call_checked(self, verb: str, *words: str, timeout: float = CALL_TIMEOUT_SECONDS) -> None:
        """Run a subcommand of the engine, and raise ``ServiceError`` if it fails."""
        code, out, problem = self.call(verb, *words, timeout=timeout)
        if code:
            raise ServiceError(f"`{self.name} {verb} {words[-1]}` failed: {problem.strip() or out.strip()}.")

    def images(self) -> tuple[Image, ...]:
        """Return all local images that have a name, each with its names as ``NAME:TAG`` and ``NAME:TAG@DIGEST``."""
        row = "{{.ID}}\t{{.Repository}}\t{{.Tag}}\t{{.Digest}}"
        code, out, _problem = self.call("image", "ls", "--no-trunc", "--digests", f"--format={row}")
        names: dict[str, list[str]] = {}
        digests: dict[str, list[str]] = {}
        for words in (line.split("\t") for line in out.splitlines() if code == 0):
            if len(words) != 4:
                continue
            image = _full_image_id(words[0])
            if words[3].startswith("sha256:"):
                digests.setdefault(image, []).append(words[3])
            try:
                name = str(ImageName.parse(f"{words[1]}:{words[2]}"))
            except ValueError:  # the image has no name
                continue
            names.setdefault(image, []).append(name)
        # A digest is valid for all names of the image.
        return tuple(
            Image(
                image,
                (
                    *image_names,
                    *(f"{name}@{digest}" for name in image_names for digest in dict.fromkeys(digests.get(image, ()))),
                ),
            )
            for image, image_names in names.items()
        )

    def image_id(self, name: str) -> str:
        """Return the ID of the local image with this name. A full ``sha256:`` ID is returned unchecked.

        Return an empty string if there is no such image, or if the name contains a digest that the image does not have.
        """
        if re.match(r"sha256:[0-9a-f]{64}\Z", name):
            return name
        try:
            wanted = ImageName.parse(name)
        except ValueError:
            return ""
        image, digests = self._inspect_image(wanted.tagged)
        return "" if wanted.digest and wanted.digest not in digests else image

    def pulled_image_id(self, name: ImageName) -> str:
        """Return the ID of the local image with this name's digest, or its tag if not pinned, or an empty string."""
        return self._inspect_image(name.pullable)[0]

    def digests(self, image: str) -> tuple[str, ...]:
        """Return the repository digests (``sha256:...``) of a local image, or nothing if the image is missing."""
        return self._inspect_image(image)[1]

    def _inspect_image(self, image: str) -> tuple[str, tuple[str, ...]]:
        """Return the ID and the repository digests (``sha256:...``) of a local image."""
        row = "{{.Id}}{{range .RepoDigests}}\t{{.}}{{end}}"
        code, out, _problem = self.call("image", "inspect", f"--format={row}", image)
        identifier, *digests = out.strip().split("\t")
        if code or not identifier:
            return "", ()
        return _full_image_id(identifier), tuple(digest.rpartition("@")[2] for digest in digests)

    def storage_directory(self) -> str:
        """Return the directory in which the engine stores its images, or an empty string if that is unknown."""
        field = {"docker": "{{.DockerRootDir}}", "podman": "{{.Store.GraphRoot}}"}[self.name]
        code, out, _problem = self.call("info", f"--format={field}")
        return out.strip() if code == 0 else ""

    def read_etcd_version(self, image: str) -> tuple[str, str]:
        """Run ``etcd --version`` in a temporary container of an image, and return the pair (version, error output).

        If etcd does not run on this machine, the version is empty. Otherwise the error output is empty.
        """
        code, out, problem = self._run_version_command(image, "--network=none")
        return (_parse_version_output(out), "") if code == 0 else ("", problem or out)

    def find_daemon_error(self) -> str:
        """Return the error with which the engine fails to list containers, or an empty string if the engine works."""
        return _error_output(*self.call("ps", "--quiet"))

    def has_image(self, image: str) -> bool:
        """Return whether the engine reports a local image with this ID."""
        return bool(self._inspect_image(image)[0])

    def try_container(self, image: str, network: str, *options: str) -> str:
        """Run ``etcd --version`` in a temporary container on a network, and return the error, or an empty string.

        Except on the host's network, the container publishes a port, at a free port of the loopback interface.
        """
        publish = () if network == "host" else ("--publish=127.0.0.1::2379",)
        return _error_output(*self._run_version_command(image, f"--network={network}", *publish, *options))

    def _run_version_command(self, image: str, *options: str) -> tuple[int, str, str]:
        """Run ``etcd --version`` in a temporary container, and return the exit code, stdout and stderr."""
        return self.call(
            *("run", "--rm", *options, "--read-only", "--log-driver=none", "--entrypoint=etcd"),
            *(f"--env={_ALLOW_ARM64}", image, "--version"),
        )

    def stop(self, service: str) -> None:
        """Stop the managed container of a service, if there is such a container. It is killed after a grace period.

        :raises ServiceError: the command has failed and the container is still running, or a call has timed out.
        """
        if self.container(service) is None:
            return
        code, out, problem = self.call("stop", f"--time={STOP_GRACE_SECONDS}", service, timeout=STOP_GRACE_SECONDS + 10)
        container = self.container(service) if code else None
        if container is not None and container.pid:
            raise ServiceError(
                f"{self.name} did not stop the container {service}: {problem.strip() or out.strip()}.",
                remedy=f"Check `{self.name} ps` and the log of {self.name}.",
            )

    def relabels(self) -> bool:
        """Return whether the engine gives mounted files an SELinux label.

        Podman always does. Docker does so only if its daemon has SELinux support enabled.
        """
        if self.name != "docker":
            return True
        code, options, _problem = self.call("info", "--format={{.SecurityOptions}}")
        return code != 0 or "selinux" in options

    def call(self, *words: str, timeout: float = CALL_TIMEOUT_SECONDS) -> tuple[int, str, str]:
        """Run the engine's client with these arguments, and return its exit code, stdout and stderr.

        The exit code is 127 if the engine is not installed.

        :raises ServiceError: the call took longer than ``timeout`` seconds and was killed.
        """
        if not self.present:
            return 127, "", f"{self.name} is not installed"
        limit = ["timeout", "--kill-after=5", f"{timeout:g}"]
        # With a shell in between, a binary that cannot be executed causes an exit code instead of an exception.
        code, out, problem = self._run([*limit, "/bin/sh", "-c", 'exec "$0" "$@"', self.name, *words])
        if code in _TIMEOUT_EXIT_CODES:
            command = " ".join(word for word in (self.name, *words) if not word.startswith("-"))
            raise ServiceError(
                f"`{command}` timed out after {timeout:g} s.",
                remedy=f"Check the service, locks and storage of {self.name} on this host.",
            )
        return code, out, problem


class ReleaseBinaries:
    """Access to the etcd binary of a release, which is either a directory or a container image.

    An image is given by its name, or by its name, ID and user separated by spaces, as ``Files.release`` returns it.
    """

    def __init__(self, engine: Engine | None, run: RunCommand) -> None:
        self._engine = engine
        self._run = run

    def executable(self, release: str) -> str:
        """Return the ``executable`` that is observed for a process that runs this release.

        This is the resolved path of the binary, or ``IMAGE_ID/etcd`` for an image (``/etcd`` if the image is missing).
        """
        image = self.image_id(release)
        return os.path.realpath(os.path.join(release, "etcd")) if image is None else f"{image}/etcd"

    def exist(self, release: str) -> bool:
        """Return whether the etcd binary or the image of a release exists on this host.

        A release that includes an image ID counts as existing, without asking the engine.
        """
        image = self.image_id(release)
        return os.path.exists(os.path.join(release, "etcd")) if image is None else bool(image)

    def version(self, release: str) -> str:
        """Run the release's ``etcd --version``, and return the version, or an empty string if that fails.

        A binary that another user can change does not run as root.
        """
        image = self.image_id(release)
        if image is not None:
            return self._engine.read_etcd_version(image)[0] if self._engine and image else ""
        # With a shell in between, a binary that cannot be executed causes an exit code instead of an exception.
        binary = os.path.join(release, "etcd")
        command = ["/bin/sh", "-c", f'{_ALLOW_ARM64} exec "$0" --version', binary]
        code, out, _problem = self._run([*privilege_drop_prefix(binary), *command])
        return _parse_version_output(out) if code == 0 else ""

    def image_id(self, release: str) -> str | None:
        """Return the image ID of a release, or ``None`` if the release is not an image.

        The result is an empty string if the image is missing.
        """
        written = re.search(r" (sha256:\S+) ", release)
        if written is not None:
            return written.group(1)
        return self._engine.image_id(release) if self._engine and not release.startswith("/") else None


def _error_output(code: int, out: str, problem: str) -> str:
    """Return the output of a failed command on one line, or an empty string if the command has succeeded."""
    return (" ".join((problem or out).split()).rstrip(".") or f"exit code {code}") if code else ""


def _parse_version_output(out: str) -> str:
    """Extract the version from the output of ``etcd --version``. Return an empty string if it has no version."""
    match = re.search(r"^etcd Version: (\S+)", out, re.MULTILINE)
    return match.group(1) if match else ""


def _full_image_id(text: str) -> str:
    """Return an image ID with the prefix ``sha256:``, which Podman often omits."""
    return text if text.startswith("sha256:") else f"sha256:{text}"
