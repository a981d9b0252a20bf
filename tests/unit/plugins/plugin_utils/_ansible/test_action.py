# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import gc
import itertools
import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.playbook.task import Task

from ansible_collections.quorum.etcd.plugins.action import run_module, validate
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import action
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.action import Action
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.host_tool_builder import build_archive
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

PLUGINS = sorted((Path(__file__).parents[5] / "plugins" / "action").glob("*.py"))


@pytest.mark.parametrize("path", PLUGINS, ids=lambda path: path.stem)
def test_every_action_plugin_has_the_common_base_class(path: Path) -> None:
    assert "ActionBase" not in path.read_text()


@pytest.mark.parametrize(
    ("result", "shown"),
    [
        ({"failed": True, "msg": "nothing was changed:\n  * a"}, ["nothing was changed:\n  * a"]),
        ({"failed": True, "msg": "one line"}, []),
        ({"msg": "a plan\nof two lines"}, []),
    ],
)
def test_old_releases_of_ansible_show_messages_line_by_line(
    monkeypatch: pytest.MonkeyPatch, result: dict[str, t.Any], shown: list[str]
) -> None:
    printed: list[str] = []
    monkeypatch.setattr(action, "_PRINTS_LINES", False)
    monkeypatch.setattr(action, "show", printed.append)

    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_arguments: {})

    class Own(action.Action):
        def __init__(self) -> None:
            self._task: t.Any = types.SimpleNamespace(args={})

        def act(self, options: dict[str, t.Any], variables: dict[str, t.Any]) -> dict[str, t.Any]:
            return result

    assert Own().run() == result
    assert printed == shown


@pytest.mark.parametrize(
    "output",
    [
        {"module_stderr": "SyntaxError: future feature annotations is not defined\n", "module_stdout": ""},
        {
            "module_stderr": "Shared connection closed.",
            "module_stdout": "    ^\r\nSyntaxError: future feature annotations is not defined\r\n",
        },
    ],
)
def test_a_host_with_an_old_python_is_told_what_to_install(output: dict[str, str]) -> None:
    """What Python 3.6 says, without and with a terminal."""
    plugin: t.Any = action.Action.__new__(type("ActionModule", (Action,), {}))
    plugin._execute_module = lambda *_arguments, **_options: {"failed": True, **output}
    with pytest.raises(InvalidInput, match="older than"):
        plugin.call("server_info", {}, {})

    def execute(_module: str, _options: t.Any, task_vars: dict[str, t.Any]) -> dict[str, t.Any]:
        return (
            {} if task_vars.get("ansible_python_interpreter") == "/usr/bin/python3.11" else {"failed": True, **output}
        )

    plugin._execute_module = execute
    tried(
        lambda: plugin.call("server_info", {}, {}),
        lambda: plugin.call("server_info", {}, {"ansible_python_interpreter": "/usr/bin/python3.11"}),
        mentions=["python3.11", "ansible_python_interpreter", "/usr/bin/python3.11"],
    )
    plugin._execute_module = lambda *_arguments, **_options: {"failed": True, "msg": "SyntaxError: in a file"}
    assert plugin.call("server_info", {}, {})["failed"]


def test_another_syntax_error_keeps_its_traceback_and_is_no_proof_of_an_old_python() -> None:
    traceback = 'File "/usr/lib/python3/dist-packages/etcd3/client.py", line 1\nSyntaxError: invalid syntax\n'
    plugin = make_plugin(run_module.ActionModule, state="stopped")
    plugin._execute_module.return_value = {"failed": True, "module_stderr": traceback, "rc": 1}
    result = plugin.run(task_vars={})
    assert (result["failed"], result["module_stderr"]) == (True, traceback)
    assert "probably" in result["msg"]
    assert "ansible_python_interpreter" in result["remedy"]


def make_plugin(plugin_class: t.Any, **options: t.Any) -> t.Any:
    task = Task()
    task.action, task.args = "quorum.etcd.server", options
    plugin = plugin_class(task, mock.Mock(has_native_async=False), mock.Mock(), None, None, None)
    plugin._execute_module = mock.Mock(return_value={"failed": True, "module_stdout": "", "module_stderr": "Killed"})
    return plugin


def asks_to_parse(text: str) -> dict[str, t.Any]:
    return {"failed": True, "msg": "no PyYAML", "unparsed_config_files": [base64.b64encode(text.encode()).decode()]}


def test_a_configuration_file_is_parsed_once_for_all_calls_of_a_task() -> None:
    plugin = make_plugin(run_module.ActionModule)
    plugin._execute_module.side_effect = [asks_to_parse("name: n1"), {"changed": True}, {"changed": False}]
    assert [plugin.call("server", {"state": "stopped"}, {}) for _call in range(2)] == [
        {"changed": True},
        {"changed": False},
    ]
    options = [call.args[1]["parsed_config_files"] for call in plugin._execute_module.call_args_list]
    assert ['{"ETCD_NAME": "n1"}' in option for option in options] == [False, True, True]


@pytest.mark.parametrize(("numbers", "calls"), [(itertools.repeat(1), 2), (itertools.count(), 17)])
def test_a_host_cannot_ask_forever_and_its_file_is_in_no_result(numbers: t.Iterator[int], calls: int) -> None:
    plugin = make_plugin(run_module.ActionModule, state="stopped")
    plugin._execute_module.side_effect = (asks_to_parse(f"name: n{number}") for number in numbers)
    assert plugin.run(task_vars={}) == {"failed": True, "msg": "no PyYAML"}
    assert plugin._execute_module.call_count == calls


def test_the_shared_action_plugin_cannot_be_called_by_its_own_name() -> None:
    plugin = make_plugin(run_module.ActionModule)
    plugin._task.action = "quorum.etcd.run_module"
    assert "is not a module" in plugin.run(task_vars={})["msg"]
    plugin._execute_module.assert_not_called()


def test_a_module_that_dies_is_not_run_again() -> None:
    plugin = make_plugin(run_module.ActionModule, state="stopped")
    assert plugin.run(task_vars={})["failed"]
    plugin._execute_module.assert_called_once()


def test_the_cycle_collector_pauses_only_while_a_module_runs() -> None:
    states = []

    def crash(*_arguments: object, **_options: object) -> None:
        states.append(gc.isenabled())
        raise OSError

    plugin = make_plugin(run_module.ActionModule, state="stopped")
    plugin._execute_module.side_effect = crash
    assert plugin.run(task_vars={})["failed"]
    assert [*states, gc.isenabled()] == [False, True]


def test_a_module_without_the_role_gets_the_host_tool_and_can_run_in_the_background() -> None:
    plugin = make_plugin(run_module.ActionModule, version="3.6.16")
    plugin._task.async_val = 60
    plugin.run(task_vars={})
    call = plugin._execute_module.call_args
    assert call.args == ("quorum.etcd.server", {"version": "3.6.16", "host_tool": build_archive()})
    assert call.kwargs["wrap_async"] is True


@pytest.mark.parametrize(
    ("module", "options", "added"),
    [
        ("server", {"state": "started"}, ["host_tool"]),
        ("server", {"phase": "wait"}, []),
        ("server", {"phase": "wait", "internal": {"schedule_files": {"timer": "[Timer]"}}}, ["host_tool"]),
        ("server", {"state": "absent"}, []),
        ("server", {"deployment": "procfile"}, []),
        ("server_info", {}, ["host_tool_checksum"]),
        ("backup_schedule", {"files": {"timer": "[Timer]"}}, ["host_tool"]),
        ("backup_schedule", {}, []),
        ("member", {}, []),
    ],
)
def test_only_calls_that_need_the_host_tool_get_it(module: str, options: dict[str, t.Any], added: list[str]) -> None:
    assert list(action.host_tool_options(module, options)) == added


def test_options_get_their_defaults_in_the_class_that_mitogen_derives() -> None:
    derived = type("quorum.etcd.validate", (validate.ActionModule,), {"__module__": "ansible_mitogen.strategy"})
    assert make_plugin(derived)._options() == {"required_tag": None, "names_only": False}


def test_a_failure_in_a_role_always_has_a_remedy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_arguments: {})

    class Returning(action.Action):
        def __init__(self, result: dict[str, t.Any]) -> None:
            self._task: t.Any = types.SimpleNamespace(args={})
            self._result = result

        def act(self, options: dict[str, t.Any], variables: dict[str, t.Any]) -> dict[str, t.Any]:
            return dict(self._result)

    failure, in_role = {"failed": True, "msg": "It broke.", "remedy": ""}, {"ansible_role_name": "quorum.etcd.etcd"}
    tried(
        lambda: Returning(failure).run(task_vars=in_role),
        lambda: Returning({"changed": True}).run(task_vars=in_role),
    )
    assert Returning({**failure, "remedy": "Mend it."}).run(task_vars=in_role)["remedy"] == "Mend it."
    assert Returning(failure).run(task_vars={}) == failure


@pytest.mark.parametrize(
    ("status", "printed", "calls"),
    [(127, "/usr/bin/python3.11: not found", 2), (127, "sudo: not found", 1), (137, "/usr/bin/python3.11: Killed", 1)],
)
def test_a_module_is_run_again_only_if_the_discovered_python_is_missing(status: int, printed: str, calls: int) -> None:
    plugin = make_plugin(run_module.ActionModule)
    plugin._execute_module.return_value = {"failed": True, "rc": status, "module_stderr": printed}
    plugin.call(
        "server", {"state": "back"}, {"ansible_facts": {"discovered_interpreter_python": "/usr/bin/python3.11"}}
    )
    assert plugin._execute_module.call_count == calls
