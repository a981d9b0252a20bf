# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a decision needs no files, and that a refused plan leaves the controller's directory alone."""

from __future__ import annotations

import builtins
import contextlib
import dataclasses
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import InternalObservations
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decide import decide
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.read import Run, read_cluster, read_input
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory_content import DirectoryContent
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning


def make_run(project: Path, **given: t.Any) -> Run:
    """Return a run that creates a cluster with TLS, whose inventory is the directory ``project``."""
    observed = {host: dataclasses.replace(own, clock=0.0) for host, own in planning.observe(planning.world()).items()}
    spec = {"tls": "true", "tls_dir": f"{project}/.etcd/pki/etcd", "backup_fetch_dir": f"{project}/.etcd/backups/etcd"}
    hostvars = planning.hostvars(observed, **{host: {**spec, **given} for host in observed})
    variables = {"groups": {}, "playbook_dir": "/", "ansible_inventory_sources": [str(project)]}
    run = planning.run_of(planning.HOSTS, {**planning.variables(hostvars), **variables})
    return run._replace(open_directory=lambda _host, path: Directory(path))


def read_tree(directory: Path) -> dict[Path, bytes | None]:
    return {path: path.read_bytes() if path.is_file() else None for path in directory.rglob("*")}


@pytest.mark.parametrize("has_cas", [False, True])
def test_a_decision_uses_no_files(tmp_path: Path, has_cas: bool) -> None:
    run = make_run(tmp_path)
    if has_cas:
        plan_cluster("etcd", run)
    given = read_input(read_cluster("etcd", run, 0), run)
    decide(given)  # loads the collection's own data files
    shutil.rmtree(tmp_path)

    with contextlib.ExitStack() as stack:
        for module, name in ((builtins, "open"), (os, "open"), (os, "stat"), (os, "scandir"), (os, "mkdir")):
            stack.enter_context(mock.patch.object(module, name, side_effect=AssertionError(name)))
        decision = decide(given)

    assert (decision.record.kind, decision.writes.cas is None) == ("bootstrap", has_cas)


def test_a_refused_plan_moves_and_ignores_no_files_of_an_earlier_release(tmp_path: Path) -> None:
    (tmp_path / "backups/etcd").mkdir(parents=True)
    (tmp_path / "backups/etcd/etcd-1.db").touch()
    before = read_tree(tmp_path)
    with pytest.raises(InvalidInput):
        plan_cluster("etcd", make_run(tmp_path, settings={"no-such-setting": 1}))
    assert read_tree(tmp_path) == before

    plan_cluster("etcd", make_run(tmp_path))
    assert sorted(os.listdir(tmp_path / ".etcd/backups/etcd")) == [".gitignore", "etcd-1.db"]


def test_an_unreadable_file_of_the_ca_directory_only_matters_once_it_is_used(tmp_path: Path) -> None:
    (tmp_path / "ca.key").mkdir()
    (tmp_path / "revoked").mkdir()
    (tmp_path / "revoked/1A").touch()
    content = DirectoryContent(Directory(str(tmp_path)))
    assert (content.trusts(), content.list_names("revoked")) == (None, ["1A"])
    with pytest.raises(InvalidInput):
        content.read("ca.key")
    with pytest.raises(TypeError):
        content.write("etcdctl.env", "changed")


def test_a_plan_names_the_members_that_live_restore_does_not_protect() -> None:
    observed = planning.observe(planning.world(formed=True))
    assert "live-restore" not in plan_cluster("etcd", planning.run_in_check_mode(observed, {})).text
    observed["etcd2"] = dataclasses.replace(observed["etcd2"], internal=InternalObservations(has_live_restore=True))
    lines = plan_cluster("etcd", planning.run_in_check_mode(observed, {})).text.splitlines()
    (note,) = (line for line in lines if "live-restore" in line)
    assert [host for host in planning.HOSTS if host in note] == ["etcd2"]
