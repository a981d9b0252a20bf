# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host's answer is data: it never decides what the controller sends, writes, evaluates or prints."""

from __future__ import annotations

import ast
import os
import shutil
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.playbook.task import Task

from ansible_collections.quorum.etcd.plugins.action import image, release, run_module, snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.url_passwords import with_password
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import results
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.injected_facts import refuse_injected_facts
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.inventory_dir import ignore_earlier_snapshots_in_git
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.results import (
    allowed_keys,
    filter_facts,
    filter_result,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.users import without_secrets
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ROOT = Path(__file__).resolve().parents[5]
ARCHIVE = "etcd-v3.6.16-linux-amd64.tar.gz"


class Host:
    """Gives an action plugin these answers in turn, and notes the files that it is sent."""

    def __init__(self, directory: Path, *answers: dict[str, t.Any]) -> None:
        self.received: list[str] = []
        self.calls: list[dict[str, t.Any]] = []
        self.modes_while_fetching: list[int] = []
        self._directory = directory
        self._answers = iter(answers)

    def run(self, action: t.Any, **options: t.Any) -> dict[str, t.Any]:
        task = Task()
        task.action, task.args = "quorum.etcd.kv", options  # only run_module reads the action
        plugin = action.ActionModule(task, mock.Mock(fetch_file=self._fetch), mock.Mock(), None, None, None)
        plugin._execute_module = self._execute
        plugin._make_tmp_path = lambda: str(self._directory / "remote")
        plugin._low_level_execute_command = lambda *_arguments, **_options: {"stdout": ""}
        plugin._transfer_file = self._receive
        plugin._fixup_perms2 = mock.Mock()
        plugin._is_become_unprivileged = lambda: False
        return dict(plugin.run(task_vars={"inventory_hostname": "etcd1"}))

    def _execute(self, _module: str, options: dict[str, t.Any], **_others: t.Any) -> dict[str, t.Any]:
        self.calls.append(options)
        return next(self._answers, {"changed": False})

    def _receive(self, path: str, remote_path: str) -> str:
        self.received.append(path)
        return remote_path

    def _fetch(self, _remote_path: str, path: str) -> None:
        Path(path).write_text("from the host")
        self.modes_while_fetching.append(Path(path).parent.stat().st_mode & 0o777)


def test_keys_that_steer_ansible_are_dropped(tmp_path: Path) -> None:
    facts = {"etcd_status_file": "/etc/passwd", "discovered_interpreter_python": "/usr/bin/python3"}
    answer = {"changed": True, "key": "a", "add_host": {"host_name": "x"}, "ansible_stats": {}, "ansible_facts": facts}
    result = Host(tmp_path, answer).run(run_module)
    (warning,) = result.pop("warnings")
    assert warning.endswith(": add_host, ansible_stats, etcd_status_file")
    assert result == {
        "changed": True,
        "key": "a",
        "ansible_facts": {"discovered_interpreter_python": "/usr/bin/python3"},
    }


def test_a_host_refuses_only_for_itself(tmp_path: Path) -> None:
    refusal = {"code": "port-taken", "subject": "etcd2", "reason": "taken\x1b", "remedy": "Free it.", "more": 1}
    assert Host(tmp_path, {"failed": True, "refusals": [refusal]}).run(run_module)["refusals"] == [
        {"code": "port-taken", "subject": "etcd1", "reason": "taken\\x1b", "remedy": "Free it."}
    ]


@pytest.mark.parametrize("refusals", [1, "text", [{"code": "port-taken"}], [None]])
def test_malformed_refusals_are_dropped(tmp_path: Path, refusals: t.Any) -> None:
    assert Host(tmp_path, {"failed": True, "refusals": refusals}).run(run_module)["refusals"] == []


def test_gathered_facts_have_no_other_names() -> None:
    facts = {"ansible_fqdn": "a.test", "module_setup": True}
    assert filter_facts({"ansible_facts": {**facts, "etcd_tls_dir": "/production"}})["ansible_facts"] == facts


@pytest.mark.parametrize("path", sorted(ROOT.glob("plugins/modules/*.py")), ids=lambda path: path.stem)
def test_all_documented_keys_pass(path: Path) -> None:
    assignments = [node for node in ast.parse(path.read_text()).body if isinstance(node, ast.Assign)]
    (text,) = (ast.literal_eval(node.value) for node in assignments if ast.unparse(node.targets[0]) == "RETURN")
    assert yaml.safe_load(text).keys() <= allowed_keys(path.stem)


def test_the_style_of_the_documentation_does_not_matter(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "styled.py").write_text("RETURN = '{\"quoted\": {contains: {nested: {}}}, plain: {}}'")
    monkeypatch.setattr(results, "_MODULES", tmp_path)
    assert allowed_keys("styled") & {"quoted", "plain", "nested"} == {"quoted", "plain"}


def test_control_sequences_do_not_reach_the_terminal(tmp_path: Path) -> None:
    text = "a\tb\x1b[2J\x9b1m\rü\n"
    answer = {"failed": True, "msg": text, "warnings": [text], "diff": [{"before": text}], "value": text}
    result = Host(tmp_path, answer).run(run_module)
    assert {result["msg"], result["warnings"][0], result["diff"][0]["before"]} == {"a\tb\\x1b[2J\\x9b1m\\rü\n"}
    assert result["value"] == text, "data stays exact"


@pytest.mark.parametrize("action", [release, image])
@pytest.mark.parametrize("asked", ["http://mirror.test", "controller://{}/ca.key", "controller://{}/mirror"])
@pytest.mark.parametrize("name", ["{}/ca.key", "../ca.key", "../ca.key/../x-linux-amd64.tar.gz"])
def test_a_host_cannot_choose_a_file_of_the_controller(tmp_path: Path, action: t.Any, asked: str, name: str) -> None:
    (tmp_path / "mirror").mkdir()
    (tmp_path / "ca.key").write_text("secret")
    host = Host(
        tmp_path, {"failed": True, "wanted": {"source": asked.format(tmp_path), "names": [name.format(tmp_path)]}}
    )
    result = host.run(action, version="3.6.16", sources=["http://mirror.test", f"controller://{tmp_path}/mirror"])
    assert result["failed"]
    assert host.received == []


def test_a_host_gets_the_archive_for_its_architecture(tmp_path: Path) -> None:
    (tmp_path / ARCHIVE).touch()
    source = f"controller://{tmp_path}"
    host = Host(tmp_path, {"failed": True, "wanted": {"source": source, "names": [f"v3.6.16/{ARCHIVE}", ARCHIVE]}})
    host.run(release, version="3.6.16", sources=[source])
    assert host.received == [str(tmp_path / ARCHIVE)]


def test_a_host_that_needs_a_release_cannot_name_its_sources() -> None:
    needs = {"release": "/opt/etcd/3.5.35", "version": "3.5.35"}
    assert filter_result("restore", {"needs": {**needs, "sources": ["controller:///ca.key"]}})["needs"] == needs
    assert filter_result("restore", {"needs": {**needs, "version": "../../ca.key"}})["needs"] == {}


@pytest.mark.parametrize("name", ["cluster.json", ".gitignore", "../a.db", "/tmp/a.db", "inventory.yml"])
def test_a_host_can_only_write_snapshots_on_the_controller(tmp_path: Path, name: str) -> None:
    result = Host(tmp_path, {"copied": ["a.db", name]}).run(snapshot, fetch=str(tmp_path / "copies"))
    assert "is not a snapshot" in result["msg"]
    assert os.listdir(tmp_path) == []


def test_a_host_cannot_replace_an_earlier_copy(tmp_path: Path) -> None:
    for name in ("a.db", "a.db.json", "interrupted.db"):
        (tmp_path / name).write_text("earlier")
    Host(tmp_path, {"copied": ["a.db", "interrupted.db", "interrupted.db.json"]}).run(snapshot, fetch=str(tmp_path))
    assert [(tmp_path / name).read_text() for name in ("a.db", "interrupted.db")] == ["earlier", "from the host"]


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_copies_are_private_and_stay_out_of_git(tmp_path: Path) -> None:
    copies, earlier = tmp_path / ".etcd/backups/etcd", tmp_path / ".etcd/backups/etcd-2"
    for directory in (copies, earlier):
        directory.mkdir(mode=0o755, parents=True)  # as after a clone
        (directory / "cluster.json").touch()
    (copies / ".gitignore").write_text("notes.txt")
    (copies / "notes.txt").touch()
    (earlier / "b.db").touch()
    host = Host(tmp_path, {"copied": ["a.db", "a.db.json"]})
    host.run(snapshot, fetch=str(copies))
    ignore_earlier_snapshots_in_git(str(copies))
    assert host.modes_while_fetching == [0o700, 0o700]
    assert (copies / "a.db").stat().st_mode & 0o777 == 0o600
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    added = subprocess.check_output(["git", "ls-files", "--others", "--exclude-standard"], cwd=tmp_path, text=True)
    assert {os.path.basename(path) for path in added.split()} == {".gitignore", "cluster.json"}


def test_no_included_file_has_a_name_from_a_host() -> None:
    """Each expression in the name of a file is a choice between constants, or a value of the controller."""
    of_controller = (
        "role_path",
        "etcd_reboot_tasks",
        "__etcd_installs[",
        "__etcd_next.tasks",
        "__etcd_plans.next ",
        "__etcd_read ",
        "__etcd_method ",
    )
    expressions = [
        expression.strip()
        for path in ROOT.glob("roles/*/tasks/**/*.yml")
        for name in included_names(yaml.safe_load(path.read_text()))
        for expression in name.split("{{")[1:]
    ]
    assert len(expressions) > 20
    assert [one for one in expressions if not one.startswith((*of_controller, "'"))] == []


def included_names(tasks: t.Any) -> t.Iterator[str]:
    for task in tasks or ():
        included = task.get("ansible.builtin.include_tasks", "")
        yield included["file"] if isinstance(included, dict) else included
        for section in ("block", "rescue", "always"):
            yield from included_names(task.get(section))


def test_facts_do_not_replace_variables_of_the_roles(monkeypatch: pytest.MonkeyPatch) -> None:
    hostvars = mock.Mock()
    hostvars._variable_manager._nonpersistent_fact_cache = {"etcd1": {"etcd_version": "3.6.16"}}

    def check(*, injects: bool = True, **facts: str) -> None:
        role = {"ansible_role_name": "quorum.etcd.etcd", "inventory_hostname": "etcd1", "etcd_tls_dir": "/staging"}
        monkeypatch.setenv("ANSIBLE_INJECT_FACT_VARS", str(injects))
        # A second fact with the prefix ansible_ replaces the value in ansible_facts, but not the injected value.
        variables = {**role, **(facts if injects else {}), "ansible_facts": dict.fromkeys(facts, "x")}
        refuse_injected_facts({**variables, "hostvars": hostvars})

    check(etcd_version="3.6.16", etcd_of_another_role="x")
    for name in ("etcd_tls_dir", "__etcd_operation", "proxy_release_sources", "inventory_dir", "inventory_hostname"):
        tried(
            lambda: check(**{name: "chosen"}),  # type: ignore[arg-type]  # noqa: B023
            check,
            lambda: check(injects=False, **{name: "chosen"}),  # noqa: B023
            mentions=["--flush-cache", "inject_facts_as_vars"],
        )


def test_the_password_of_a_mirror_is_only_in_the_call_that_downloads(tmp_path: Path) -> None:
    urls = ["https://ann:p@ss/word@a.test/3.6.16", "https://ann:other@b.test", "go"]
    masked = without_secrets("release_sources", ",".join(urls))
    assert masked == ["https://ann:********@a.test/3.6.16", "https://ann:********@b.test", "go"]
    host = Host(tmp_path)
    host.run(release, version="3.6.16", sources=masked, passwords_from=urls)
    host.run(release, version="3.6.16", sources=urls)
    for call in host.calls:
        assert call["sources"] == masked, "Ansible logs this option"
        assert [with_password(url, call["passwords_from"]) for url in call["sources"]] == urls
    assert with_password("https://ann:********@a.test/3.7.3", urls) == "https://ann:p@ss/word@a.test/3.7.3"
    assert with_password("https://ann:********@c.test", urls) == "https://ann:********@c.test"
