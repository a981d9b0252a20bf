# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the role's task files and action plugins in this process, with simulated modules.

``ansible-playbook`` forks for each task and host, which takes too long for many runs. The player follows the strategy
``linear``, and raises an error for each task keyword that it does not implement.
"""

from __future__ import annotations

import copy
import dataclasses
import functools
import importlib
import json
import types
import typing as t
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure
from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.compat import evaluate_condition, mark_unsafe
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import (
    evaluate_variable,
    find_templates,
)
from ansible_collections.quorum.etcd.tests.unit.support import roles
from ansible_collections.quorum.etcd.tests.unit.support.compat import load_templates

Values = dict[str, t.Any]

_COLLECTION = "quorum.etcd."
_BUILTIN = "ansible.builtin."
_KEYWORDS = {
    *("always", "block", "failed_when", "ignore_unreachable", "loop", "loop_control", "module_defaults", "name"),
    *("register", "rescue", "run_once", "tags", "vars", "when"),
}
_IGNORED_KEYWORDS = {"changed_when", "no_log", "throttle"}

_load_tasks = functools.lru_cache(maxsize=None)(load_templates)


class Listener(t.Protocol):
    """The receiver of everything that happens in a run."""

    def include(self, file: str, hosts: t.Sequence[str]) -> None: ...

    def begin_task(self, name: str) -> None: ...

    def end_task(self, action: str, results: t.Mapping[str, Values]) -> None: ...

    def run_module(self, host: str, module: str, options: Values) -> Values: ...

    def upload(self, host: str, path: str) -> None: ...

    def download(self, host: str, remote_path: str, path: str) -> None: ...


@dataclasses.dataclass(frozen=True)
class _Scope:
    """What a task inherits from the blocks and includes around it."""

    directory: Path
    defaults: Values
    variables: Values
    module_defaults: Values = dataclasses.field(default_factory=dict)
    conditions: tuple[t.Any, ...] = ()
    ignore_unreachable: t.Any = False

    def enter(self, task: Values) -> _Scope:
        return dataclasses.replace(
            self,
            variables={**self.variables, **task.get("vars", {})},
            module_defaults={**self.module_defaults, **task.get("module_defaults", {})},
            conditions=(*self.conditions, *_as_list(task.get("when", []))),
            ignore_unreachable=task.get("ignore_unreachable", self.ignore_unreachable),
        )

    def with_variables(self, variables: Values) -> _Scope:
        return dataclasses.replace(self, variables={**self.variables, **variables})

    def with_role(self, name: str) -> _Scope:
        path = roles.ROOT / "roles" / name
        role = {"role_path": str(path), "ansible_role_name": f"{_COLLECTION}{name}", "ansible_search_path": [str(path)]}
        return dataclasses.replace(
            self,
            directory=path / "tasks",
            defaults={**self.defaults, **roles.variables(name)},
            variables={**_load_tasks(path / "vars/main.yml"), **self.variables, **role},
        )


class _HostVars(dict[str, Values]):
    """A fake of Ansible's ``hostvars`` for an inventory without templates."""

    raw_get = dict.__getitem__
    _inventory: InventoryData
    _variable_manager: types.SimpleNamespace


class RolePlayer:
    """One run of the role ``etcd``.

    :param inventory: the variables by host, including special variables such as ``groups``.
    :param play_hosts: the hosts within ``--limit``.
    :param overrides: the variables that take precedence over all other variables.
    """

    def __init__(
        self, inventory: t.Mapping[str, Values], play_hosts: t.Sequence[str], overrides: Values, listener: Listener
    ) -> None:
        self._play_hosts = list(play_hosts)
        self._overrides = overrides
        self._listener = listener
        self._loader = DataLoader()
        self._failed: set[str] = set()
        self._ended: set[str] = set()  # hosts that do not even run ``always`` sections
        self._scope = _Scope(roles.ROOT, {}, {}).with_role("etcd")
        self._hostvars = _HostVars(
            {host: {**variables, **overrides, "inventory_hostname": host} for host, variables in inventory.items()}
        )
        self._hostvars._variable_manager = types.SimpleNamespace(
            get_vars=lambda host, **_context: self._collect_variables(host.name, self._scope),
            _nonpersistent_fact_cache={},
        )
        self._hostvars._inventory = InventoryData()
        for host, variables in inventory.items():
            self._hostvars._inventory.add_host(host, "all")
            self._hostvars._inventory.hosts[host].vars.update(variables)

    def play(self, file: str) -> None:
        """Run an entry point of the role, such as ``main.yml``."""
        self._run_file(self._scope.directory / file, self._play_hosts, self._scope)

    def _run_file(self, path: Path, hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        return self._run_tasks(_load_tasks(path), hosts, dataclasses.replace(scope, directory=path.parent))

    def _run_tasks(self, tasks: t.Iterable[Values], hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        """Run tasks, and return the hosts that continue afterwards."""
        remaining = [host for host in hosts if host not in self._ended]
        for task in tasks:
            if remaining:
                remaining = self._run_task(task, remaining, scope.enter(task))
        return remaining

    def _run_task(self, task: Values, hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        actions = task.keys() - _KEYWORDS - _IGNORED_KEYWORDS
        if len(actions) != (0 if "block" in task else 1):
            raise NotImplementedError(f"The player lacks a keyword of the task {task['name']!r}: {sorted(actions)}")
        # The role's only other tags are ``always`` and ``install``, which all tasks have.
        if "tags" in task and self._evaluate(task["tags"], hosts[0], scope) == "never":
            return list(hosts)
        if "block" in task:
            return self._run_block(task, hosts, scope)
        (action,) = actions
        if action == f"{_BUILTIN}import_tasks":
            file = self._evaluate(task[action], hosts[0], scope)
            return self._run_file(scope.directory / file, hosts, scope)
        if action in (f"{_BUILTIN}include_tasks", f"{_BUILTIN}include_role"):
            return self._run_include(task, action, hosts, scope)
        if action == f"{_BUILTIN}meta" and task[action] == "end_host":
            self._ended.update(host for host in hosts if self._are_true(scope.conditions, host, scope))
            return [host for host in hosts if host not in self._ended]
        return self._run_action(task, action, hosts, scope)

    def _run_block(self, task: Values, hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        succeeded = self._run_tasks(task["block"], hosts, scope)
        if "rescue" in task and len(succeeded) < len(hosts):
            raise NotImplementedError(f"The player cannot rescue the block {task['name']!r}.")
        finished = self._run_tasks(task.get("always", ()), hosts, scope)
        return [host for host in succeeded if host in finished]

    def _run_include(self, task: Values, action: str, hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        """Run each distinct include for all of its hosts, in the order in which the hosts ask for the includes."""
        includes: dict[tuple[str, str], tuple[_Scope, list[str]]] = {}
        for host in hosts:
            for item in self._list_items(task, host, scope):
                inner = scope.with_variables(item)
                if self._are_true(inner.conditions, host, inner):
                    target = self._evaluate(task[action], host, inner)
                    name = target if isinstance(target, str) else target.get("file") or target["name"]
                    includes.setdefault((str(name), json.dumps(item)), (inner, []))[1].append(host)
                    self._register(task, host, {"changed": False})
                else:
                    self._register(task, host, {"changed": False, "skipped": True})
        remaining = list(hosts)
        for (name, _item), (inner, including) in includes.items():
            unconditional = dataclasses.replace(inner, conditions=())
            active = [host for host in including if host in remaining]
            if active:
                succeeded = self._run_included(name.strip(), active, unconditional)
                remaining = [host for host in remaining if host in succeeded or host not in active]
        return remaining

    def _run_included(self, name: str, hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        if name.startswith(_COLLECTION):
            self._listener.include(name, hosts)
            scope = scope.with_role(name[len(_COLLECTION) :])
            return self._run_file(scope.directory / "main.yml", hosts, scope)
        path = scope.directory / name
        self._listener.include(str(path.relative_to(roles.ROOT / "roles/etcd/tasks")), hosts)
        return self._run_file(path, hosts, scope)

    def _run_action(self, task: Values, action: str, hosts: t.Sequence[str], scope: _Scope) -> list[str]:
        self._scope = scope
        self._listener.begin_task(self._evaluate(task["name"], hosts[0], scope))
        acting = hosts[:1] if task.get("run_once") else hosts
        results = {host: self._run_loop(task, action, host, scope) for host in acting}
        self._listener.end_task(action, results)
        if task.get("run_once"):
            results = dict.fromkeys(self._play_hosts, results[hosts[0]])
        for host, result in results.items():
            self._register(task, host, result)
            if result.get("unreachable") and not self._evaluate(scope.ignore_unreachable, host, scope):
                self._ended.add(host)
            elif result.get("failed"):
                self._failed.add(host)
        return [host for host in hosts if host not in self._ended and not results[host].get("failed")]

    def _run_loop(self, task: Values, action: str, host: str, scope: _Scope) -> Values:
        results = [
            self._run_item(task, action, host, scope.with_variables(item))
            for item in self._list_items(task, host, scope)
        ]
        if "loop" not in task:
            return results[0]
        flags = {flag: any(result.get(flag) for result in results) for flag in ("changed", "failed")}
        return {**flags, "skipped": all(result.get("skipped") for result in results), "results": results}

    def _run_item(self, task: Values, action: str, host: str, scope: _Scope) -> Values:
        if not self._are_true(scope.conditions, host, scope):
            return {"changed": False, "skipped": True}
        options = self._evaluate({**scope.module_defaults.get(action, {}), **(task[action] or {})}, host, scope)
        try:
            result = self._execute(action, options, host, scope)
        except AnsibleConnectionFailure as error:
            return {"changed": False, "unreachable": True, "msg": str(error)}
        result = {"changed": False, "failed": False, **json.loads(json.dumps(result))}
        if "failed_when" in task and not result.get("skipped") and not result.get("unreachable"):
            registered = scope.with_variables({task.get("register", ""): mark_unsafe(result)})
            result["failed"] = self._are_true(_as_list(task["failed_when"]), host, registered)
        return result

    def _execute(self, action: str, options: Values, host: str, scope: _Scope) -> Values:
        """Run the collection's action plugin of that name, or else the simulated module."""
        if action == f"{_BUILTIN}fail":
            return {"failed": True, "msg": options["msg"]}
        name = action.rpartition(".")[2]
        if not (action.startswith(_COLLECTION) and (roles.ROOT / f"plugins/action/{name}.py").exists()):
            return self._listener.run_module(host, action, options)
        variables = self._collect_variables(host, scope)
        task = Task()
        task.action, task.args = action, options
        task.check_mode, task.diff = variables["ansible_check_mode"], variables["ansible_diff_mode"]
        plugin = importlib.import_module(f"ansible_collections.quorum.etcd.plugins.action.{name}").ActionModule(
            task, _Connection(host, self._listener), None, self._loader, Templar(self._loader, variables), None
        )
        plugin._execute_module = lambda module, given, **_context: self._listener.run_module(host, module, given)
        plugin._make_tmp_path = lambda: "/remote"
        plugin._low_level_execute_command = lambda _command, **_context: {"stdout": ""}
        plugin._fixup_perms2 = lambda _paths, **_context: None
        plugin._transfer_file = plugin._connection.put_file
        result: Values = plugin.run(task_vars=variables)
        return result

    def _list_items(self, task: Values, host: str, scope: _Scope) -> list[Values]:
        """Return the loop variable of each iteration. A task without a loop has one iteration without variables."""
        if "loop" not in task:
            return [{}]
        name = task.get("loop_control", {}).get("loop_var", "item")
        return [{name: item} for item in self._evaluate(task["loop"], host, scope)]

    def _register(self, task: Values, host: str, result: Values) -> None:
        if "register" in task:
            self._hostvars[host][task["register"]] = mark_unsafe(result)

    def _collect_variables(self, host: str, scope: _Scope) -> Values:
        active = [name for name in self._play_hosts if name not in self._failed and name not in self._ended]
        return {
            **scope.defaults,
            **self._hostvars[host],
            **scope.variables,
            **self._overrides,
            "hostvars": self._hostvars,
            "ansible_play_hosts_all": self._play_hosts,
            "ansible_play_hosts": active,
            "ansible_play_batch": active,
        }

    def _evaluate(self, value: t.Any, host: str, scope: _Scope) -> t.Any:
        if not any(find_templates(value)):
            return copy.deepcopy(value)
        variables = self._collect_variables(host, scope)
        return evaluate_variable(Templar(self._loader, variables), "", {**variables, "": value})[""]

    def _are_true(self, conditions: t.Sequence[t.Any], host: str, scope: _Scope) -> bool:
        if not conditions:
            return True
        templar = Templar(self._loader, self._collect_variables(host, scope))
        return all(evaluate_condition(templar, condition) for condition in conditions)


class _Connection:
    """A connection with pipelining, whose file transfers go to the listener."""

    become = None
    has_native_async = False

    def __init__(self, host: str, listener: Listener) -> None:
        self._host = host
        self._listener = listener
        self._shell = types.SimpleNamespace(tmpdir="/remote")

    def get_option_and_origin(self, option: str, hostvars: Values) -> tuple[bool, str]:
        return True, "ansible.cfg"

    def put_file(self, path: str, remote_path: str) -> str:
        self._listener.upload(self._host, path)
        return remote_path

    def fetch_file(self, remote_path: str, path: str) -> None:
        self._listener.download(self._host, remote_path, path)


def _as_list(value: t.Any) -> list[t.Any]:
    return list(value) if isinstance(value, list) else [value]
