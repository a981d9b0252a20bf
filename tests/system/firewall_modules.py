# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the collections that ``etcd_firewall`` needs."""

from __future__ import annotations

import subprocess
import sys
import zipfile

from ansible_collections.quorum.etcd.tests.system.harness import ROOT


def install_firewall_collections() -> None:
    """Extract the collections with the firewall modules from the package ``ansible``."""
    place = ROOT / ".cache"
    if not (place / "ansible_collections" / "community").exists():
        download = (sys.executable, "-m", "pip", "download", "--quiet", "--no-deps", f"--dest={place}/packages")
        subprocess.run([*download, "ansible==12.3.0"], check=True)
        with zipfile.ZipFile(next((place / "packages").glob("ansible-*.whl"))) as package:
            kept = ("ansible_collections/ansible/posix/", "ansible_collections/community/general/")
            package.extractall(place, [name for name in package.namelist() if name.startswith(kept)])
