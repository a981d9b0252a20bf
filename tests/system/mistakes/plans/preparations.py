# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Do what a user does by hand before a case: on the hosts, in etcd or in the CA directory."""

from __future__ import annotations

import shutil
import subprocess
import typing as t

from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.system.firewall_modules import install_firewall_collections
from ansible_collections.quorum.etcd.tests.system.harness import APT, LAB, VERSION
from ansible_collections.quorum.etcd.tests.system.mistakes.certificates import Authority
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.production import ROOT_PASSWORD, Production

Preparation = t.Callable[[Production], object]

# Podman needs this configuration when it runs inside a container.
_PODMAN_FILES = {
    "/etc/containers/storage.conf": (
        '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n'
    ),
    "/etc/containers/containers.conf": (
        '[containers]\ndefault_ulimits = ["memlock=65536:65536", "nofile=10000:10000", "nproc=10000:10000"]\n'
        'pids_limit = 0\n[engine]\nruntime = "runc"\n'
    ),
}


def nothing(_production: Production) -> None:
    pass


def command(host: str, text: str) -> Preparation:
    return lambda production: production.hosts[host].run(f"set -e; {text}")


def user_with_root_role(name: str, password: str) -> Preparation:
    etcdctl = f"etcdctl --command-timeout=60s --dial-timeout=60s --user=root:{ROOT_PASSWORD}"
    return command("etcd1", f"{etcdctl} user add {name}:{password}; {etcdctl} user grant-role {name} root")


def lost_data(host: str) -> Preparation:
    return command(host, "systemctl stop etcd; rm -r /var/lib/etcd")


def terminated_machine(host: str) -> Preparation:
    """Stop a member and its backups for good, and drop its host from the inventory."""

    def prepare(production: Production) -> None:
        production.hosts[host].run("systemctl stop 'etcd-backup*' etcd")
        del production.members[host]

    return prepare


def restic_repository(name: str, password: str) -> Preparation:
    """Create another repository, as a subdirectory of the example's repository."""
    return lambda production: create_repository(production.repository.directory / name, password)


def ufw(host: str) -> Preparation:
    """Enable a firewall that lets everything pass, so that the member works before its ports are opened."""

    def prepare(production: Production) -> None:
        install_firewall_collections()
        production.hosts[host].run(f"set -e; {APT} ufw; ufw default allow; ufw --force enable")

    return prepare


def podman_configuration(host: str) -> Preparation:
    """Configure Podman without installing it, and create ``image.tar`` next to the inventory."""

    def prepare(production: Production) -> None:
        for path, content in _PODMAN_FILES.items():
            production.hosts[host].write(path, content)
        production.hosts[host].run(f"{APT} runc")
        archive = production.controller_dir / "image.tar"
        subprocess.run([LAB / "image", "save", VERSION, archive, f"example.test/etcd:v{VERSION}"], check=True)

    return prepare


def dns_group(host: str) -> Preparation:
    def prepare(production: Production) -> None:
        production.inventory["dns"] = {"hosts": {host: None}}

    return prepare


def copy_ca_directory_and_accept_another_ca(production: Production) -> None:
    copy = shutil.copytree(production.ca_directory, production.controller_dir / "copied-pki")
    (copy / "accepted").mkdir(exist_ok=True)
    (copy / "accepted" / "applications.crt").write_bytes(Authority("Applications").certificate)


def delete_previous_ca(production: Production) -> None:
    (production.ca_directory / "previous-ca.crt").unlink()
