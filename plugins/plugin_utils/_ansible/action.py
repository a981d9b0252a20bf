# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the base classes of the collection's action plugins."""

from __future__ import annotations

import contextlib
import functools
import gc
import os
import time
import typing as t

from ansible.errors import AnsibleError
from ansible.module_utils.common.yaml import yaml_load
from ansible.plugins.action import ActionBase

from ...module_utils._core.duration import parse_time
from ...module_utils._core.errors import InvalidInput, QuorumError
from ...module_utils._machine import config_file_exchange
from ...module_utils._machine.bugs import describe_bug
from ...module_utils._machine.files import read_text
from .compat import CORE, forget_missing_interpreter
from .host_tool_builder import build_archive, tool_checksum
from .injected_facts import is_in_own_role, refuse_injected_facts
from .login_options import check_login_options
from .output import show, show_detail
from .progress import ProgressReporter, describe_module_call, describe_module_result
from .results import escape_control_characters, filter_result, read_refusals
from .role_wording import reword_for_role
from .short_failures import shorten_failure

Result = dict[str, t.Any]
_PRINTS_LINES = CORE >= (2, 19)  # older versions print a multi-line message as one line of JSON
_DEFAULT_REMEDY = "Correct what this message names, and run the same command again."
_NEWER_PYTHON_REMEDY = (
    "Install a newer Python, such as the package python3.11, and set ansible_python_interpreter to its path, such as "
    "/usr/bin/python3.11."
)
# What Python 3.6 and older print for the first statement of every module.
_OLD_PYTHON_ERROR = "SyntaxError: future feature annotations is not defined"
_MODULES = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(__file__))), "modules")


class Action(ActionBase):
    """The base class of the collection's action plugins. Subclasses implement ``act``."""

    def act(self, options: Result, variables: Result) -> Result:
        """Do the plugin's work, and return the task's result.

        :param options: the task's options. They are already validated if the plugin is documented in a ``.yml`` file.
        :raises QuorumError: the task fails with the error's message.
        """
        raise NotImplementedError

    def run(self, tmp: str | None = None, task_vars: Result | None = None) -> Result:
        """Validate the options and return the result of ``act``, or a failed result if it raises an exception."""
        super().run(tmp, task_vars)
        try:
            refuse_injected_facts(task_vars or {})
            with self._progress.watching((task_vars or {}).get("inventory_hostname", "")):
                result = self.act(self._options(), task_vars or {})
        except AnsibleError:
            raise
        except Exception as error:  # noqa: BLE001 - Ansible's own report does not say that this is a bug
            known = error if isinstance(error, QuorumError) else describe_bug(error)
            result = {"failed": True, "msg": str(known), "remedy": known.remedy, **known.details}
        if "traceback" in result:
            show_detail(str(result.pop("traceback")))
        lacks_remedy = result.get("remedy") == "" and not result.get("left")
        if result.get("failed") and lacks_remedy and is_in_own_role(task_vars or {}):
            result.update(msg=f"{result.get('msg')} {_DEFAULT_REMEDY}", remedy=_DEFAULT_REMEDY)
        # The controller's own messages contain values from hosts, too.
        result.update({key: escape_control_characters(result[key]) for key in ("msg", "warnings") if key in result})
        text = str(result.get("msg", ""))
        if result.get("failed") and "\n" in text and not _PRINTS_LINES:
            show(text)
        return result

    def call(self, module: str, options: Result, variables: Result) -> Result:
        """Run a module of this collection on the host, and return the documented part of its result.

        The host tool or its checksum is added to the options if the module needs either. Progress lines name the
        module's activity during the call. A failure of the module is returned as a failed result, with one exception.

        :param module: the module's short name, such as ``server``.
        :param variables: the task's variables.
        :raises InvalidInput: the login options conflict, or the module's output proves that the host's Python is too
            old.
        """
        login_warnings = check_login_options(module, options)
        options = {**options, **host_tool_options(module, options)}
        began = time.monotonic()
        with self._progress.activity(lambda: describe_module_call(module, options)):
            answer = self._execute(module, options, variables)
            # An upgrade of the operating system removes a path such as /usr/bin/python3.11.
            if forget_missing_interpreter(answer, variables):
                answer = self._execute(module, options, variables)
            result = filter_result(module, answer)
            self._progress.note_result(result)
        if login_warnings:
            result["warnings"] = [*result.get("warnings", ()), *login_warnings]
        outcome = describe_module_result(module, options, result, time.monotonic() - began)
        show_detail(f"{variables.get('inventory_hostname')}: {outcome}")
        if "refusals" in result:
            host = self._task.delegate_to or variables.get("inventory_hostname")
            result["refusals"] = read_refusals(result["refusals"], str(host))
        return explain_failure(module, result, variables) if result.get("failed") else result

    def _execute(self, module: str, options: Result, variables: Result) -> Result:
        """Run a module, and repeat the call while the module asks the controller to parse configuration files."""
        execution = self._execution_options()
        # The result of an asynchronous call does not pass through here, so it must not contain a file.
        offers_parser = module in config_file_exchange.MODULES and not execution.get("wrap_async")
        parsed = self._parsed_config_files
        while True:
            if offers_parser:
                options = {**options, config_file_exchange.OPTION: config_file_exchange.option_value(parsed)}
            with _pause_cycle_collection():
                answer: Result = self._execute_module(
                    f"quorum.etcd.{module}", options, task_vars=variables, **execution
                )
            request = answer.pop(config_file_exchange.RESULT_KEY, None)
            if not offers_parser or len(parsed) >= config_file_exchange.MAX_FILES:
                return answer
            requested = config_file_exchange.parse_requested(request)
            if requested.keys() <= parsed.keys():
                return answer
            parsed.update(requested)

    @functools.cached_property
    def _progress(self) -> ProgressReporter:
        """The task's progress reporter, which is created on first use."""
        return ProgressReporter()

    @functools.cached_property
    def _parsed_config_files(self) -> dict[str, dict[str, str]]:
        """The settings that were parsed for this task's host so far, by file digest."""
        return {}

    def _execution_options(self) -> Result:
        """Return further keyword arguments for ``_execute_module``. The base class has none."""
        return {}

    def _options(self) -> Result:
        """Return the task's options, validated against the plugin's ``.yml`` documentation if that exists."""
        # Not type(self): Mitogen derives its own class from each action plugin.
        plugin = next(base for base in type(self).__mro__ if base.__name__ == "ActionModule" or base is Action)
        name = plugin.__module__.rpartition(".")[2]
        documentation = read_text(os.path.join(_MODULES, f"{name}.yml"))
        if not documentation:
            return dict(self._task.args)
        documented = yaml_load(documentation)["DOCUMENTATION"]["options"]
        options: Result = self.validate_argument_spec(argument_spec=documented)[1]
        return options


class ModuleAction(Action):
    """An action plugin that runs ``module`` with the task's options, as Ansible would, and filters the result."""

    module: str
    _supports_async = True

    def act(self, options: Result, variables: Result) -> Result:
        """Run ``module`` on the host with the task's options, and return the documented part of its result."""
        return self.call(self.module, options, variables)

    def _execution_options(self) -> Result:
        """Return ``wrap_async``, which is true if the task uses ``async`` and the connection has no native support."""
        return {"wrap_async": bool(self._task.async_val) and not self._connection.has_native_async}


@contextlib.contextmanager
def _pause_cycle_collection() -> t.Iterator[None]:
    """Keep Python from searching for reference cycles in the ``with`` block.

    To pack a module, Ansible builds a syntax tree of each imported file. These trees would start many searches, which
    also make a forked worker copy the memory that it shares with the controller's main process.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def explain_failure(module: str, failure: Result, variables: Result) -> Result:
    """Return a module's failed result in the terms of the task's author, who may only have set a role's variables."""
    if is_in_own_role(variables):
        roles = [variables["ansible_role_name"], *variables.get("ansible_parent_role_names", ())]
        failure = shorten_failure(module, reword_for_role(module, failure, roles))
    return _explain_syntax_error(failure)


def _explain_syntax_error(failure: Result) -> Result:
    """Return a module's failed result, with a hint if the host's Python could not parse the module.

    Python 3.7 only reports "invalid syntax", as any version does for a damaged library. The traceback is kept then.

    :raises InvalidInput: the output proves that the host's Python is too old.
    """
    printed = f"{failure.get('module_stderr')}{failure.get('module_stdout')}"  # a pseudo-terminal merges both streams
    if _OLD_PYTHON_ERROR in printed:
        raise InvalidInput("The host's Python is older than 3.8.", remedy=_NEWER_PYTHON_REMEDY)
    if "SyntaxError: " not in printed:
        return failure
    message = "The module failed with a SyntaxError, probably because the host's Python is older than 3.8."
    return {**failure, "msg": f"{message} {_NEWER_PYTHON_REMEDY}", "remedy": _NEWER_PYTHON_REMEDY}


def find_module_name(action: str) -> str:
    """Return the short name of the module that a task calls, such as ``kv`` for ``quorum.etcd.kv``.

    :raises InvalidInput: the action does not end with the name of a module of this collection.
    """
    name = action.rpartition(".")[2]
    if not os.path.isfile(os.path.join(_MODULES, f"{name}.py")):
        raise InvalidInput(f"{action} is not a module of quorum.etcd. Use the module's name, such as quorum.etcd.kv.")
    return name


def host_tool_options(module: str, options: t.Mapping[str, t.Any]) -> Result:
    """Return the options that give a module the host tool or its checksum, if this call of the module needs either."""
    if options.get("deployment") == "procfile":
        return {}
    if module == "server_info":
        return {"host_tool_checksum": tool_checksum()}
    starts_server = module == "server" and options.get("state", "started") == "started"
    # After a slow first start, a call that only waits for the server installs the schedule.
    if starts_server and (options.get("phase") != "wait" or (options.get("internal") or {}).get("schedule_files")):
        return {"host_tool": build_archive()}
    if module == "backup_schedule" and options.get("files"):
        return {"host_tool": build_archive()}
    return {}


def with_moment_as_epoch(options: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return a copy of the options with ``moment``, if it is set, as a string of seconds since the epoch.

    A time without a zone is in the controller's time zone. The controller converts the time because the hosts may be in
    other time zones.
    """
    if not options.get("moment"):
        return dict(options)
    try:
        return {**options, "moment": str(parse_time(str(options["moment"])))}
    except ValueError as error:
        raise InvalidInput(f"moment: {error}.") from None
