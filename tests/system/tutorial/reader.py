# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide what a reader has before the tutorial: machines with a login, a bucket, and a controller."""

from __future__ import annotations

import dataclasses
import json
import os
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.system.backups import s3_server
from ansible_collections.quorum.etcd.tests.system.harness import (
    DIE_WITH_PARENT,
    KEY,
    LAB,
    PLAY_TIMEOUT_SECONDS,
    ROOT,
    Host,
    ssh_directory,
)
from ansible_collections.quorum.etcd.tests.system.tutorial import page

LOGIN = "reader"
S3_SECRET_KEY = s3_server.secret_key(s3_server.FULL_ACCESS)


@dataclasses.dataclass(frozen=True)
class Reader:
    """A person who pastes commands from the documentation into a shell."""

    values: t.Mapping[str, str]
    """The values for the tutorial's first step."""
    environment: t.Mapping[str, str]
    project: Path

    def run(self, block: str, *, typed: str = "") -> str:
        """Run Bash commands in the project, and return their standard output and standard error.

        :param typed: the answers to the commands' prompts.
        :raises AssertionError: a command failed.
        """
        done = subprocess.run(
            [*DIE_WITH_PARENT, "bash", "-c", page.build_script(block, self.values)],
            cwd=self.project,
            env=self.environment,
            input=f"{S3_SECRET_KEY}\n{typed}",
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=2 * PLAY_TIMEOUT_SECONDS,
            check=False,
        )
        print(f"\n{block}\n{done.stdout}", flush=True)
        assert done.returncode == 0, block
        return done.stdout

    def follow(self, step: int) -> str:
        """Run all blocks of a step, and return their output."""
        return "".join(self.run(block) for block in page.read_steps()[step])


def prepare_reader(machines: t.Sequence[Host], s3: s3_server.S3Server, directory: Path) -> Reader:
    """Create the login on three machines, and a controller in ``directory``."""
    for machine in machines:
        create_login(machine)
    values = {
        **{f"ETCD{number}": machine.address for number, machine in enumerate(machines, start=1)},
        "LOGIN": LOGIN,
        "COLLECTION": str(ROOT),
        "REPOSITORY": s3.restic_variables()["RESTIC_REPOSITORY"],
        "S3_ACCESS_KEY": s3_server.FULL_ACCESS,
    }
    return dataclasses.replace(prepare_controller(machines[0], directory), values=values)


def prepare_controller(machine: Host, directory: Path) -> Reader:
    """Create a home directory and an empty project in ``directory``, with access to the lab of ``machine``."""
    home, project = directory / "home", directory / "home" / "etcd"
    project.mkdir(parents=True)
    (home / ".gitconfig").write_text(
        "[user]\nname = Reader\nemail = reader@example.com\n[init]\ndefaultBranch = main\n"
    )
    _write_ssh_command(directory / "bin", machine.lab)
    environment = {
        "HOME": str(home),
        "LANG": "C.UTF-8",
        "PATH": os.pathsep.join([str(directory / "bin"), str(Path(sys.executable).parent), os.defpath]),
        "ANSIBLE_SSH_CONTROL_PATH_DIR": str(ssh_directory(machine.lab)),
        "ANSIBLE_TIMEOUT": "60",  # to connect; busy machines take more than the default of 10 s
        "ANSIBLE_VARS_PLUGINS": f"{Path(__file__).resolve().with_name('vars_plugins')}:{LAB / 'vars_plugins'}",
        "TUTORIAL_MIRROR_VARIABLES": json.dumps(_mirror_variables(machine)),
    }
    return Reader({}, environment, project)


def install_collection(reader: Reader) -> None:
    """Install this checkout for a reader, whose playbooks then run with the lab's caches to save time."""
    reader.run(f"ansible-galaxy collection install {ROOT}")
    own_commands = reader.environment["PATH"].split(os.pathsep)[0]
    Path(own_commands, "ansible-playbook").symlink_to(LAB / "bin" / "ansible-playbook")


def create_login(machine: Host) -> None:
    """Create the reader's SSH user, who may use sudo."""
    machine.run(
        f"set -e; useradd --create-home --shell /bin/bash {LOGIN};"
        f" install -D --owner={LOGIN} --mode=600 /root/.ssh/authorized_keys /home/{LOGIN}/.ssh/authorized_keys;"
        f" echo '{LOGIN} ALL=(ALL:ALL) NOPASSWD: ALL' >/etc/sudoers.d/{LOGIN}"
    )


def _write_ssh_command(directory: Path, lab: str) -> None:
    """Write a command ``ssh`` that has the key of the test hosts, because ssh ignores ``HOME``."""
    directory.mkdir()
    ssh_directory(lab).mkdir(parents=True, exist_ok=True)
    options = f"-i{KEY} -oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null -oLogLevel=ERROR -oBatchMode=yes"
    for name in ("ssh", "sftp", "scp"):
        (directory / name).write_text(f'#!/bin/sh\nexec {shutil.which(name)} {options} "$@"\n')
        (directory / name).chmod(0o755)


def _mirror_variables(machine: Host) -> dict[str, t.Any]:
    """Return the variables that select the lab's mirror."""
    return {"etcd_release_sources": [f"http://{machine.address.rpartition('.')[0]}.2"]}
