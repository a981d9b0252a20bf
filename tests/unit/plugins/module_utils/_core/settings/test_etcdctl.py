# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.etcdctl_wrapper import Command
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files

SETTINGS = {"ETCDCTL_ENDPOINTS": "https://10.0.0.1:2379", "ETCDCTL_KEY": "/etc/it's a $KEY", "NO_PROXY": "10.0.0.1"}


class Instance(t.NamedTuple):
    files: Files
    link: Path

    def run(self, *arguments: str, **variables: str) -> list[str]:
        """Run the command, and return the printed lines: first the arguments, then the environment."""
        command = ["etcdctl", *arguments]
        environment = {"PATH": f"{self.link.parent}:{os.environ['PATH']}", **variables}
        return subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout.splitlines()


@pytest.fixture(params=["", "etcd"], ids=["release", "container"])
def instance(tmp_path: Path, request: pytest.FixtureRequest) -> Instance:
    """Return an instance whose etcdctl is a script that prints its arguments and its environment."""
    program, link = tmp_path / "program", tmp_path / "bin" / "etcdctl"
    program.write_text('#!/bin/sh\necho "$*"\nenv\n')
    program.chmod(0o755)
    files = Files(str(tmp_path / "etc"), command=Command(str(link), (str(program),), request.param))
    assert files.write_etcdctl(SETTINGS)
    assert not files.write_etcdctl(SETTINGS)
    return Instance(files, link)


def test_options_and_variables_take_precedence(instance: Instance) -> None:
    contained = instance.run()[0] != ""
    plain = instance.run("get", "--keys-only", "a b")
    assert plain[0].endswith("get --keys-only a b")
    if not contained:
        assert {"ETCDCTL_ENDPOINTS=https://10.0.0.1:2379", "ETCDCTL_KEY=/etc/it's a $KEY"} <= set(plain)
        assert "NO_PROXY=10.0.0.1,b" in instance.run(no_proxy="b")
    own = instance.run("get", ETCDCTL_ENDPOINTS="http://10.0.0.2:2379")
    assert "ETCDCTL_ENDPOINTS=http://10.0.0.2:2379" in own
    assert ("--env=ETCDCTL_ENDPOINTS" in own[0]) == contained


@pytest.mark.parametrize("option", [("--user=a:b c=d",), ("--user", "a:b c=d")], ids=["=", "space"])
def test_options_become_variables(instance: Instance, option: tuple[str, ...]) -> None:
    """etcdctl fails if an option is given and its environment variable exists, even an empty one."""
    given = instance.run(
        "get", *option, "--endpoints=http://10.0.0.2:2379", "a b", "--prefix", "--", "--user", "--key=c"
    )
    assert given[0].endswith("get a b --prefix -- --user --key=c")
    assert {"ETCDCTL_USER=a:b c=d", "ETCDCTL_ENDPOINTS=http://10.0.0.2:2379"} <= set(given)
    assert ("--env=ETCDCTL_USER" in given[0]) == ("etcdctl" in given[0])


def test_the_wrapper_is_repaired_after_a_binary_was_copied_over_its_link(instance: Instance) -> None:
    instance.link.write_bytes(b"\x7fELF\xe0\xff")
    assert instance.files.write_etcdctl(SETTINGS)
    assert instance.run("version")[0].endswith("version")


def test_the_wrapper_is_removed_with_the_instance(instance: Instance) -> None:
    assert instance.files.clear()
    assert not os.path.lexists(instance.link)


def test_other_programs_are_kept(tmp_path: Path) -> None:
    link = tmp_path / "bin" / "etcdctl"
    link.parent.mkdir()
    files = Files(str(tmp_path / "etc"), command=Command(str(link), ("/nowhere",)))
    files.select_release(str(link.parent))
    files.write_etcdctl(SETTINGS)
    assert not os.path.lexists(link), "the release has its own etcdctl here, or none"
    link.write_text("another program")
    files.select_release("/opt/etcd/3.6.16")
    files.write_etcdctl(SETTINGS)
    files.clear()
    assert link.read_text() == "another program"
