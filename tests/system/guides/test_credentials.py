# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rotate the CA and reset the root password as the guides show it, and check the samples and the effects."""

from __future__ import annotations

import dataclasses
import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.guides.application import install_application, read_playbook
from ansible_collections.quorum.etcd.tests.system.harness import ROOT, VERSION, Host, HostCommandError, lab
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import install_collection
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Edit
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import Walkthrough, walk_through

pytestmark = pytest.mark.soak

LOST_PASSWORD, NEW_PASSWORD = "lost-root-password", "new-root-password"
APPLICATION_FILES, LEAKED_FILES = "/etc/app/etcd", "/root/leaked"
INVENTORY_ADDITIONS = """\
    etcd_auth: true
    etcd_auth_password: "{{ vault_root_password }}"
    etcd_tls: true
    etcd_address: "{{ ansible_host }}"
    etcd_backup_every: 1h
app:
  hosts:
    etcd1:
"""


def test_the_ca_rotation_and_the_password_reset(tmp_path: Path) -> None:
    with lab(["etcd1", "etcd2", "etcd3"]) as hosts, walk_through(list(hosts.values())) as walkthrough:
        install_collection(walkthrough.reader)
        walkthrough.execute(common_tasks.CREATE)
        answer_prompts(walkthrough, tmp_path)
        enable_authentication_and_backups(walkthrough)
        connect_application(walkthrough, hosts["etcd1"])

        rotate_ca(walkthrough, hosts)
        reset_root_password(walkthrough, hosts)


def answer_prompts(walkthrough: Walkthrough, directory: Path) -> None:
    """Give the reader a vault password, and an editor and an ``etcdctl`` that enter the new root password."""
    (directory / "vault-password").write_text("vault-password\n")
    (directory / "edited.yml").write_text(f"vault_root_password: {NEW_PASSWORD}\n")
    etcdctl = ROOT / ".cache" / "releases" / "unpacked" / VERSION / "etcdctl"
    (directory / "etcdctl").write_text(f'#!/bin/sh\necho {NEW_PASSWORD} | {etcdctl} "$@" --interactive=false\n')
    (directory / "etcdctl").chmod(0o755)
    environment = {
        **walkthrough.reader.environment,
        "ANSIBLE_VAULT_PASSWORD_FILE": str(directory / "vault-password"),
        "EDITOR": f"cp {directory / 'edited.yml'}",
        "PATH": os.pathsep.join([str(directory), walkthrough.reader.environment["PATH"]]),
    }
    walkthrough.reader = dataclasses.replace(walkthrough.reader, environment=environment)


def enable_authentication_and_backups(walkthrough: Walkthrough) -> None:
    (inventory,) = (step for step in common_tasks.CREATE.read_steps() if isinstance(step, Edit))
    walkthrough.edit_inventory(Edit("", inventory.new_lines + INVENTORY_ADDITIONS))
    vault = walkthrough.reader.project / "group_vars" / "all" / "vault.yml"
    vault.parent.mkdir(parents=True)
    vault.write_text(f"vault_root_password: {LOST_PASSWORD}\n")
    walkthrough.run(f"ansible-vault encrypt {vault}")
    walkthrough.run("ansible-playbook -i inventory.yml quorum.etcd.site")


def connect_application(walkthrough: Walkthrough, host: Host) -> None:
    (walkthrough.reader.project / "applications.yml").write_text(read_playbook("applications"))
    install_application(host)
    walkthrough.run("ansible-playbook -i inventory.yml applications.yml")


def is_accepted(client: Host, directory: str, member: Host) -> bool:
    """Return whether a member answers a request with the client certificate in a directory."""
    files = f"--cacert {APPLICATION_FILES}/ca.crt --cert {directory}/client.crt --key {directory}/client.key"
    command = f"curl --http1.1 --silent --noproxy '*' {files} https://{member.address}:2379/version"
    return "etcdserver" in client.run(command, check=False)


def rotate_ca(walkthrough: Walkthrough, hosts: dict[str, Host]) -> None:
    client = hosts["etcd1"]
    client.run(f"cp -rL {APPLICATION_FILES} {LEAKED_FILES}")
    assert all(is_accepted(client, LEAKED_FILES, member) for member in hosts.values())

    walkthrough.follow(common_tasks.ROTATE_CA)

    assert all(is_accepted(client, APPLICATION_FILES, member) for member in hosts.values())
    assert not any(is_accepted(client, LEAKED_FILES, member) for member in hosts.values())
    assert client.run(f"grep -c BEGIN {APPLICATION_FILES}/ca.crt") == "1\n"


def reset_root_password(walkthrough: Walkthrough, hosts: dict[str, Host]) -> None:
    read_stored_password = '. /etc/etcd/backup.env; printf %s "$ETCDCTL_PASSWORD"'
    assert {host.run(read_stored_password) for host in hosts.values()} == {LOST_PASSWORD}
    # A new clone lacks this file.
    (walkthrough.reader.project / ".etcd/pki/etcd/etcdctl.env").unlink()

    walkthrough.follow(common_tasks.RESET_ROOT_PASSWORD)

    with pytest.raises(HostCommandError, match="authentication failed"):
        hosts["etcd1"].run(f"etcdctl --user root:{LOST_PASSWORD} user list")
    assert {host.run(read_stored_password) for host in hosts.values()} == {NEW_PASSWORD}
    for host in hosts.values():
        host.run("systemctl start etcd-backup.service")
