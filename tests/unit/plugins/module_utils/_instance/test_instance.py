# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance, build_files, build_service
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_a_procfile_has_a_directory(tmp_path: Path) -> None:
    instance = Instance("m1", "procfile", "/etc/etcd", "/var/lib/etcd", "/opt/etcd")
    tried(
        lambda: build_service(instance, no_command),
        lambda: build_service(dataclasses.replace(instance, procfile_dir=str(tmp_path)), no_command),
        mentions=["procfile_dir"],
    )


def test_a_container_has_an_image(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    images: list[str] = []

    def run(_args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        return (0, f"{images[0]}\ta/etcd\n", "") if images else (1, "", "no such image")

    def link() -> bool:
        return build_files(instance, t.cast("t.Any", run), owner=Owner("root", "root")).select_release("a/etcd:1")

    def pull() -> bool:
        images.append("sha256:" + "75" * 32)
        return link()

    monkeypatch.setattr(shutil, "which", lambda name: f"/usr/bin/{name}")
    instance = Instance("etcd", "podman", str(tmp_path), "/var/lib/etcd", "a/etcd")
    tried(link, pull, mentions=["quorum.etcd.image"])
