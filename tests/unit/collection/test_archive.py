# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection's archive contains all of the collection, and not the files that users save in a checkout."""

from __future__ import annotations

import fnmatch
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[3]
USER_FILES = (
    ".etcd/pki/etcd/ca.key",
    "README.md.orig",
    "doc/notes.txt",
    "examples/dns/group_vars/all/vault.yml",
    "examples/dns/inventory.yml.bak",
    "examples/static/.etcd/backups/etcd/etcd-1.db",
    "examples/static/pki/etcd/ca.key",
    "docker.yml",
    "etcd.yml",
    "inventory.yml",
    "prod.yml",
    "secrets.yml",
    "playbooks/.etcd/pki/etcd/operator.key",
    "playbooks/inventory.yml",
    "production/hosts",
    "vault-password",
)

pytestmark = pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a git checkout")


def test_no_file_of_the_collection_is_left_out() -> None:
    directories = (
        "examples",
        "extensions",
        "meta",
        "playbooks",
        "plugins",
        "roles",
        "*.md",
        "*.svg",
        ":!docs/docsite",
        ":!.github",
    )
    tracked = subprocess.check_output(["git", "ls-files", *directories], cwd=ROOT, text=True).splitlines()
    paths = {str(path) for name in tracked for path in (Path(name), *Path(name).parents)} - {"."}
    patterns = yaml.safe_load((ROOT / "galaxy.yml").read_text())["build_ignore"]
    left_out = {path for pattern in patterns for path in fnmatch.filter(paths, pattern)}
    assert not left_out, "build_ignore in galaxy.yml matches these files."


@pytest.mark.long
def test_files_of_the_user_are_not_packed(tmp_path: Path) -> None:
    checkout, own_files = tmp_path / "checkout", {"README.md", "examples/dns/inventory.yml", "playbooks/site.yml"}
    for name in (*own_files, *USER_FILES):
        (checkout / name).parent.mkdir(parents=True, exist_ok=True)
        (checkout / name).touch()
    (checkout / "galaxy.yml").write_text((ROOT / "galaxy.yml").read_text())

    command = [sys.executable, "-m", "ansible", "galaxy", "collection", "build", "--output-path", str(tmp_path)]
    subprocess.run(command, cwd=checkout, check=True, stdin=subprocess.DEVNULL, capture_output=True)

    with tarfile.open(next(tmp_path.glob("*.tar.gz"))) as archive:
        packed = {member.name for member in archive if member.isfile()}
    assert packed == {*own_files, "FILES.json", "MANIFEST.json"}
