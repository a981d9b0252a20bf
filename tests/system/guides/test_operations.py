# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The code blocks of ``docs/guides/operations.md`` work as they are written."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import BAD_SETTINGS, ROOT, Cluster, KillPoint, Writer, kill_at

pytestmark = pytest.mark.soak

GUIDE = (ROOT / "docs" / "guides" / "operations.md").read_text()


def code_block(heading: str, language: str) -> str:
    """Return the first code block in a language below a heading of the guide."""
    section = GUIDE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    block = re.search(rf"```{language}\n(.*?)```", section, re.DOTALL)
    assert block is not None, f"{heading} has no block of {language}"
    return block[1]


def test_a_server_is_rolled_back_by_hand(cluster: Cluster, writer: Writer) -> None:
    cluster.site()
    file = "cat /etc/etcd/etcd.env"
    before = {name: host.run(file) for name, host in cluster.hosts.items()}
    settings = cluster.variables.get("etcd_settings", {})
    cluster.variables["etcd_settings"] = {**settings, **BAD_SETTINGS}
    kill_at(cluster, KillPoint("a member is down", test="! pidof etcd >/dev/null", modules=True))
    cluster.variables["etcd_settings"] = settings
    (broken,) = [host for host in cluster.hosts.values() if "previous" in host.run("ls /etc/etcd")]

    broken.run(f"set -e\n{code_block('Roll back by hand', 'sh')}")
    assert broken.run(file) == before[broken.name]
    assert "ETCD_AUTH_TOKEN" not in broken.server().environment
    cluster.check()
    assert not cluster.site().failures
    assert "previous" not in broken.run("ls /etc/etcd")
