# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import shutil

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    IMAGE_ID,
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NO_CHAIN = "iptables: No chain/target/match by that name"


def started_containers(member: RunningMember) -> list[list[str]]:
    return [command for command in member.commands if "run" in command]


@pytest.mark.parametrize(("network", "published"), [("bridge", ["--publish=127.0.0.1::2379"]), ("host", [])])
def test_a_test_container_uses_the_network_of_the_member(
    member: RunningMember, network: str, published: list[str]
) -> None:
    member.deploy("docker", container_network=network, address="127.0.0.1")
    member.check(is_dry_run=True)
    member.check(after_reboot=True)
    assert not started_containers(member)
    member.check()
    (command,) = started_containers(member)
    assert {f"--network={network}", IMAGE_ID, "--rm"} <= set(command)
    assert [word for word in command if word.startswith("--publish")] == published


@pytest.mark.parametrize(
    ("option", "is_shared"), [("--userns=host", True), ("--userns host", True), ("--ipc=host", False)]
)
def test_a_test_container_shares_the_user_namespace_like_the_member(
    member: RunningMember, option: str, is_shared: bool
) -> None:
    member.deploy("docker", container_options=[option])
    member.check()
    (command,) = started_containers(member)
    assert ("--userns=host" in command) == is_shared


def test_docker_is_restarted_if_it_cannot_start_a_container(member: RunningMember) -> None:
    member.deploy("docker")
    member.engine_errors["run"] = (125, f"{NO_CHAIN}.\n")
    assert NO_CHAIN in member.problems()
    tried(member.check, member.after(member.engine_errors.clear), mentions=["systemctl restart docker"])


def test_a_reboot_is_allowed_if_podman_cannot_start_a_container(member: RunningMember) -> None:
    member.deploy("podman")
    member.engine_errors["run"] = (125, "network not found")

    def reboot() -> None:
        member.check(after_reboot=True)
        member.engine_errors.clear()

    tried(member.check, member.after(reboot), mentions=["quorum.etcd.reboot"])


@pytest.mark.parametrize("code", [1, 124], ids=["stopped", "hanging"])
def test_a_daemon_that_does_not_answer_does_not_block_a_reboot(member: RunningMember, code: int) -> None:
    member.deploy("docker")
    member.engine_errors.update(dict.fromkeys(["image", "ps", "run"], (code, "Cannot connect")))
    assert not member.problems(after_reboot=True)
    tried(member.check, member.after(member.engine_errors.clear), mentions=["systemctl restart docker"])


def test_a_missing_image_is_an_obstacle(member: RunningMember) -> None:
    member.deploy("docker")
    member.engine_errors["image"] = (1, "No such image")
    assert "registry.example/etcd" in member.problems(after_reboot=True)
    assert not member.problems(is_dry_run=True)
    tried(member.check, member.after(member.engine_errors.clear), mentions=["quorum.etcd.site"])


def test_a_removed_engine_is_an_obstacle(member: RunningMember, monkeypatch: pytest.MonkeyPatch) -> None:
    member.deploy("podman")
    installed: dict[str, str] = {}
    monkeypatch.setattr(shutil, "which", installed.get)
    tried(member.check, member.after(lambda: installed.update(podman="/usr/bin/podman")), mentions=["podman"])


def test_only_podman_needs_the_source_of_a_mount(member: RunningMember) -> None:
    source = member.root / "audit"
    member.deploy("docker", container_mounts=(f"{source}:/audit",))
    assert not member.problems()
    member.deploy("podman")
    assert str(source) in member.problems(after_reboot=True)

    def remove_mount() -> None:
        source.rmdir()
        member.deploy("podman", container_mounts=())

    ways = member.after(source.mkdir), member.after(remove_mount)
    tried(member.check, *ways, mentions=[str(source), "etcd_container_mounts"])


def test_the_update_creates_the_directories_that_it_moves_the_data_to(member: RunningMember) -> None:
    data_dir, wal_dir = str(member.root / "new"), str(member.root / "fast/wal")
    member.environment.update(ETCD_DATA_DIR=data_dir, ETCD_WAL_DIR=wal_dir)
    member.deploy("podman", writable_dirs=[data_dir, str(member.root / "fast")])
    assert not member.problems()


def test_a_reboot_needs_a_docker_that_can_start(member: RunningMember) -> None:
    member.deploy("docker")
    configuration = member.write("etc/docker/daemon.json", '{"debug": true,}')
    assert not member.problems()
    correct = member.after(lambda: configuration.write_text('{"debug": true}'), after_reboot=True)
    tried(lambda: member.check(after_reboot=True), correct, mentions=[str(configuration)])
    member.units["docker.service"] = "LoadState=masked"
    assert "docker.service" in member.problems(after_reboot=True)
