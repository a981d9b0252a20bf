# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member that runs in a temporary directory. The test's own process has the WAL open, as the server would."""

from __future__ import annotations

import contextlib
import functools
import os
import tempfile
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check.obstacles import (
    NextStart,
    find_start_obstacles,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.support.openssl import create_self_signed, issue_certificate

IMAGE_ID = "sha256:" + "1" * 64
WAL_FILE = "member/wal/0000000000000000-0000000000000000.wal"
# Permissions do not restrict root, so root's tests use another user.
USER = Owner.named("nobody") if os.geteuid() == 0 else Owner.current()


class RunningMember:
    """A member that can start again, until a test changes its files, ``environment`` or ``variables``.

    :ivar variables: the values from which ``unit`` is built.
    :ivar units: systemd's properties of other units, by name.
    :ivar engine_errors: the error of each subcommand of the container engine that fails.
    """

    def __init__(self, root: Path, stack: contextlib.ExitStack) -> None:
        self.root = root
        self.config_dir, self.data_dir, self.release = root / "etc/etcd", root / "data", root / "release"
        self.variables: dict[str, t.Any] = {"deployment": "systemd"}
        self.environment = {"ETCD_NAME": "etcd1", "ETCD_DATA_DIR": str(self.data_dir)}
        self.process = ObservedProcess(os.getpid(), str(self.release / "etcd"), dict(self.environment), 0.0)
        self.version = "3.6.16"
        self.units: dict[str, str] = {}
        self.engine_errors: dict[str, tuple[int, str]] = {}
        self.commands: list[list[str]] = []
        for name in ("etc/etcd/etcd.env", "etc/etcd/container.env", "data/member/snap/db", f"data/{WAL_FILE}"):
            self.write(name)
        self.write("release/etcd").chmod(0o755)
        (self.config_dir / "release").symlink_to(self.release)
        stack.enter_context((self.data_dir / WAL_FILE).open("rb"))
        for path in (self.data_dir, *self.data_dir.rglob("*")):
            os.chown(path, *USER.ids())
        self.write_unit()

    def write(self, name: str, content: str = "") -> Path:
        """Write a file below the root directory that everyone may read, and return its path."""
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content)
        return path

    @property
    def unit(self) -> str:
        """The lines of the collection's unit that the checks read. Python 3.8 cannot import its renderer."""
        variables, config_dir = self.variables, self.config_dir
        lines = [f"EnvironmentFile={config_dir}/etcd.env", f"EnvironmentFile=-{config_dir}/bootstrap.env"]
        if variables["deployment"] not in ("docker", "podman"):
            lines += [f"User={variables.get('user', USER.user)}", f"Group={USER.group}", "ProtectSystem=strict"]
            return "\n".join(["[Service]", *lines, f"ExecStart={config_dir}/release/etcd"])
        engine, network = variables["deployment"], variables.get("container_network", "host")
        directories = [f"{config_dir}/tls", *variables.get("writable_dirs", [self.data_dir])]
        volumes = [*(f"{directory}:{directory}" for directory in directories), *variables.get("container_mounts", ())]
        options = [f"--network={network}", *(f"--volume={volume}:z" for volume in volumes)]
        options += [f"--publish={variables['address']}:2380:2380"] if network == "bridge" else []
        options += variables.get("container_options", ())
        lines.append(f"ExecStart=/bin/sh -c 'exec /usr/bin/{engine} run {' '.join(options)} --env-file=etcd.env'")
        return "\n".join(["[Unit]", "Requires=docker.service" if engine == "docker" else "", "[Service]", *lines])

    def write_unit(self, unit: str | None = None) -> Path:
        return self.write("etc/systemd/system/etcd.service", self.unit if unit is None else unit)

    def write_drop_in(self, text: str) -> Path:
        return self.write("etc/systemd/system/etcd.service.d/own.conf", text)

    def deploy(self, deployment: str, **variables: t.Any) -> None:
        self.variables.update(variables, deployment=deployment)
        self.write_unit()

    def use_certificate(self, prefix: str, name: str = "member", **options: t.Any) -> tuple[Path, Path]:
        """Give the member a certificate for clients or, with the prefix ``PEER_``, for peers. Return both paths."""
        certificate_text, key_text = make_certificate(name, **options)
        certificate, key = self.write(f"pki/{name}.crt", certificate_text), self.write(f"pki/{name}.key", key_text)
        self.environment[f"ETCD_{prefix}CERT_FILE"] = str(certificate)
        self.environment[f"ETCD_{prefix}KEY_FILE"] = str(key)
        self.environment[f"ETCD_LISTEN_{prefix or 'CLIENT_'}URLS"] = "https://127.0.0.1:2380"
        self.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = "https://10.0.0.1:2380"
        return certificate, key

    def problems(self, **options: bool) -> str:
        """Return the problems of all obstacles. ``options`` are the flags of ``NextStart``."""
        try:
            self.check(**options)
        except Refused as refusal:
            return refusal.message
        return ""

    def check(self, **options: bool) -> None:
        """Raise ``Refused`` if there are obstacles. ``options`` are the flags of ``NextStart``."""
        deployment = self.variables["deployment"]
        instance = Instance("etcd", deployment, str(self.config_dir), str(self.data_dir), "", str(self.root))
        release = "registry.example/etcd:v3.6.16" if deployment in ("docker", "podman") else str(self.release)
        start = NextStart(self.environment, self.unit, release, self.process, version=self.version, **options)
        obstacles = find_start_obstacles(instance, USER, self._run, start, root=str(self.root))
        if obstacles:
            problems, remedies = zip(*((obstacle.reason, obstacle.remedy) for obstacle in obstacles))
            raise Refused("; ".join(problems), remedy=" ".join(remedies))

    def after(self, repair: t.Callable[[], object], **options: bool) -> t.Callable[[], None]:
        """Return a function that makes a repair, and then checks again."""

        def follow() -> None:
            repair()
            self.check(**options)

        return follow

    def _run(self, args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        self.commands.append(args)
        if args[0] == "systemctl":
            names = args[args.index("--") + 1 :]
            return 0, "\n\n".join(self.units.get(name, "LoadState=loaded\nActiveState=active") for name in names), ""
        subcommand = args[args.index('exec "$0" "$@"') + 2]
        code, error = self.engine_errors.get(subcommand, (0, ""))
        return code, "" if code else IMAGE_ID, error


@functools.lru_cache(maxsize=None)
def make_certificate(
    name: str, *, key_type: str = "ec", names: str = "IP:10.0.0.1", is_expired: bool = False
) -> tuple[str, str]:
    """Return a certificate and its key as PEM. The issuer is a CA that is thrown away.

    :param key_type: ``ec``, ``ed25519``, or like ``rsa:2048``.
    """
    options = ["-set_serial", "1", "-days", "0" if is_expired else "30"]
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary)
        create_self_signed(directory, "ca", key_type=key_type)
        issue_certificate(directory, name, *options, extensions=[f"subjectAltName={names}"], key_type=key_type)
        return (directory / f"{name}.crt").read_text(), (directory / f"{name}.key").read_text()
