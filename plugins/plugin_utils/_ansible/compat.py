# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Wrap all undocumented parts of ansible-core that the plugins use, and all differences between its versions.

Each function says why the documented API is not enough. ``tests/unit/collection/test_layers.py`` keeps other files
from using these parts, and ``test_compat.py`` runs each function with every supported version.
"""

# ruff: noqa: SLF001

from __future__ import annotations

import contextlib
import os
import shlex
import typing as t

from ansible import constants, context, errors
from ansible.inventory.helpers import get_group_vars, sort_groups
from ansible.inventory.manager import IGNORED, InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, is_encrypted
from ansible.plugins.callback.default import CallbackModule
from ansible.plugins.loader import callback_loader
from ansible.release import __version__
from ansible.utils.vars import load_extra_vars
from ansible.vars.hostvars import HostVars, HostVarsVars
from ansible.vars.manager import VariableManager

T = t.TypeVar("T")

CORE = tuple(int(number) for number in __version__.split(".")[:2])
_HAS_DATA_TAGGING = CORE >= (2, 19)
_OLDEST_CORE = (2, 16)
_COMMAND_NOT_FOUND = 127  # a shell's exit status

# Ansible itself only warns about requires_ansible. This check runs at import, because older versions may run on a
# Python that cannot import the rest of the collection.
if CORE < _OLDEST_CORE:
    raise errors.AnsibleError(
        f"quorum.etcd needs ansible-core {'.'.join(map(str, _OLDEST_CORE))} or newer, and this is {__version__}. "
        "Nothing was changed. Install a newer version, for example with `pipx install ansible-core`. In AWX, select "
        "an execution environment that has one."
    )

# Before 2.19, Ansible reports any other error from a lookup as an unhandled exception. In later versions, these names
# are only aliases of AnsibleError, and are due for deprecation.
FilterFailed: type[Exception] = errors.AnsibleError if _HAS_DATA_TAGGING else errors.AnsibleFilterError
LookupFailed: type[Exception] = errors.AnsibleError if _HAS_DATA_TAGGING else errors.AnsibleLookupError


# --- Templates and variables ---


def mark_unsafe(value: T) -> T:
    """Return the value marked as unsafe, so that Ansible never templates its strings.

    Since ansible-core 2.19, that is the default, and the value is returned unchanged.
    """
    if _HAS_DATA_TAGGING:
        return value
    from ansible.utils.unsafe_proxy import wrap_var  # due for deprecation

    return t.cast("T", wrap_var(value))


def is_vaulted(value: object) -> bool:
    """Return whether a value is a vault-encrypted string. Its class has no documented name, and changed in 2.19."""
    return type(value).__name__ in ("AnsibleVaultEncryptedUnicode", "EncryptedString")


def copy_templar(templar: t.Any, variables: t.Mapping[str, t.Any]) -> t.Any:
    """Return a copy of a templar that evaluates templates with ``variables``.

    Before ansible-core 2.19, ``lookup``, ``query`` and ``q`` are also rebound to the copy, because they would otherwise
    read the original's variables.
    """
    copy = templar.copy_with_new_env(available_variables=variables)
    if not _HAS_DATA_TAGGING:
        environment = vars(copy).get("_environment") or copy.environment  # late patch releases warn of the latter
        lookups = {"lookup": copy._lookup, "query": copy._query_lookup, "q": copy._query_lookup}
        environment.globals = {**environment.globals, **lookups}
    return copy


def load_trusted_file(loader: t.Any, path: str) -> t.Any:
    """Load a trusted YAML file, whose templates Ansible may evaluate. Since 2.19, that needs an argument."""
    return loader.load_from_file(path, **({"trusted_as_template": True} if _HAS_DATA_TAGGING else {}))


def evaluate_condition(templar: t.Any, condition: t.Any) -> bool:
    """Evaluate the condition of a ``when`` keyword, for which the templar has a method only since 2.19."""
    if _HAS_DATA_TAGGING:
        return bool(templar.evaluate_conditional(condition))
    return bool(templar.template(f"{{{{ 1 if {condition} else '' }}}}"))


def flatten_terms(terms: t.Iterable[t.Any]) -> list[t.Any]:
    """Flatten the terms of a lookup by one level, like the private method of ``LookupBase``."""
    return [item for term in terms for item in (term if isinstance(term, (list, tuple)) else [term])]


def raw_variables(hostvars: t.Any, host: str) -> t.Mapping[str, t.Any]:
    """Return the variables of a host without evaluating them.

    ``hostvars[host]`` searches every value for templates, which for registered results takes most of a plan's time.
    A plain dictionary, which a user may pass to a filter instead of ``hostvars``, has only evaluated variables.
    """
    return t.cast("t.Mapping[str, t.Any]", hostvars.raw_get(host) if hasattr(hostvars, "raw_get") else hostvars[host])


def evaluated_variables(hostvars: t.Any, host: str) -> t.Mapping[str, t.Any]:
    """Return ``hostvars[host]``, whose templates can use ``hostvars`` too.

    Ansible leaves that name undefined there, although the same variables can use it in the host's own tasks.
    """
    variables = hostvars[host]
    if isinstance(variables, HostVarsVars):
        variables._vars["hostvars"] = hostvars  # each lookup of a host creates a new dictionary
    return t.cast("t.Mapping[str, t.Any]", variables)


def task_variables(task: t.Any, hostvars: t.Any, host: str) -> dict[str, t.Any]:
    """Return the variables that a host has in a task, before templating.

    ``hostvars`` lacks the variables of the play and the role.
    """
    inventory_host = hostvars._inventory.get_host(host)
    return dict(hostvars._variable_manager.get_vars(play=task.play, host=inventory_host, task=task))


def list_hosts_without_limit(task: t.Any, hostvars: t.Any) -> list[str]:
    """Return the hosts that match the pattern of a task's play. All special variables are subject to ``--limit``."""
    hosts = hostvars._inventory.get_hosts(task.play.hosts, ignore_limits=True, ignore_restrictions=True)
    return [str(host.name) for host in hosts]


def inventory_variables(hostvars: t.Any, host: str) -> dict[str, t.Any]:
    """Return the variables that the inventory source sets for a host and its groups. Host variables take precedence.

    Groups are merged in Ansible's order. The values are not templated, and ``group_vars`` and ``host_vars`` files are
    not included. ``hostvars`` mixes these variables with all others.
    """
    inventory_host = hostvars._inventory.get_host(host)
    return {**get_group_vars(inventory_host.get_groups()), **inventory_host.vars}


def list_groups_by_precedence(hostvars: t.Any, host: str) -> list[str]:
    """Return a host's groups in the order in which Ansible merges their variables, unlike ``group_names``."""
    return [str(group.name) for group in sort_groups(hostvars._inventory.get_host(host).get_groups())]


def is_extra_variable(loader: DataLoader, name: str) -> bool:
    """Return whether ``--extra-vars`` sets a variable. No documented API shows where a value comes from."""
    return name in load_extra_vars(loader)


def is_set_by_task(hostvars: t.Any, host: str, name: str) -> bool:
    """Return whether ``set_fact`` or ``register``, as opposed to a module's facts, has set a variable in this run."""
    manager = getattr(hostvars, "_variable_manager", None)  # a plain dictionary has none
    return manager is not None and name in manager._nonpersistent_fact_cache.get(host, {})


def connection_variable_names() -> frozenset[str]:
    """Return the names of the connection variables, which begin with ``ansible_`` like facts."""
    return frozenset(name for names in constants.MAGIC_VARIABLE_MAPPING.values() for name in names)


# --- Plays, tasks and results ---


def enclosing_includes(task: t.Any) -> t.Iterator[t.Any]:
    """Yield the dynamic includes around a task, the closest first. A task does not inherit their tags or conditions."""
    while task is not None:
        if not getattr(task, "statically_loaded", True):
            yield task
        task = getattr(task, "_parent", None)


def play_strategy(task: t.Any) -> str:
    """Return the strategy of a task's play, or ``linear`` if it has none. There is no special variable for it."""
    return str(getattr(task.play, "strategy", None) or "linear")


class TaskOutcome(t.NamedTuple):
    """The host, the action and the result that a callback plugin receives for a task."""

    host: str
    action: str
    result: t.Mapping[str, t.Any]


def read_task_outcome(outcome: t.Any) -> TaskOutcome:
    """Return the host name, the task's action and the result from the object that a callback method receives.

    That object has public attributes only since ansible-core 2.19.
    """
    if _HAS_DATA_TAGGING:
        return TaskOutcome(outcome.host.get_name(), outcome.task.action, outcome.result)
    return TaskOutcome(outcome._host.get_name(), outcome._task.action, outcome._result)


def hide_result(result: dict[str, t.Any]) -> None:
    """Mark a result in place so that Ansible does not print it. ``no_log`` would hide the task's errors too."""
    result["_ansible_no_log"] = True


def hide_connection_output(connection: t.Any) -> None:
    """Keep a connection from printing what modules return with ``-vvv``. See ``hide_result``."""
    connection._play_context.no_log = True


def forget_missing_interpreter(answer: t.Mapping[str, t.Any], variables: t.Mapping[str, t.Any]) -> bool:
    """Drop the discovered Python from the facts if the shell could not find it, and return whether it was dropped.

    The next module call then discovers Python again, and returns the new fact, which also updates a fact cache.
    ``meta: clear_facts`` would drop all facts of all hosts instead.
    """
    facts = variables.get("ansible_facts") or {}
    python = facts.get("discovered_interpreter_python")
    printed = f"{answer.get('module_stderr')}{answer.get('module_stdout')}"
    if answer.get("rc") != _COMMAND_NOT_FOUND or not python or python not in printed:
        return False
    del facts["discovered_interpreter_python"]
    return True


# --- Configuration and command line ---


def ansible_setting(name: str) -> t.Any:
    """Return an Ansible configuration setting. The lookup ``config`` needs a templar, which some callers lack."""
    return getattr(constants, name)


def setting_with_origin(name: str) -> tuple[t.Any, str]:
    """Return the value of an Ansible setting, and its origin for a message that says where to change it.

    The origin is a string such as ``default``, ``env: NAME`` or the path of ``ansible.cfg``.
    """
    value, origin = constants.config.get_config_value_and_origin(name)
    return value, str(origin)


def command_line_option(name: str) -> t.Any:
    """Return an option of the command line for which there is no special variable, or ``None``."""
    return context.CLIARGS.get(name)


def is_output_human_readable() -> bool:
    """Return whether the stdout callback prints human-readable text, and not JSON or a similar format."""
    callback = callback_loader.get(constants.config.get_config_value("DEFAULT_STDOUT_CALLBACK"), class_only=True)
    return callback is None or issubclass(callback, CallbackModule)


def read_pipelining(connection: t.Any, variables: t.Mapping[str, t.Any]) -> bool | None:
    """Return whether the user has turned pipelining on or off, or ``None`` if it is left to the default.

    Before 2.18, Ansible copies the default into the task's variables. The variable ``vars`` predates that copy.
    """
    if CORE < (2, 18):
        variables = variables.get("vars", variables)
    try:
        value, origin = connection.get_option_and_origin("pipelining", hostvars=variables)
    except KeyError:  # the connection has no such option
        return False
    return None if origin == "default" else bool(value)


# --- Inventories and vaults ---


def is_ignored_in_inventory(name: str) -> bool:
    """Return whether Ansible skips this entry of an inventory directory. The settings list only some of the names."""
    return bool(IGNORED.search(os.fsencode(name)))


def load_inventory(path: str, loader: DataLoader, group: str) -> tuple[list[str], t.Any]:
    """Load another inventory, and return the names of a group's hosts and the inventory's ``hostvars``.

    ``ansible-inventory`` is not used, because it would print the variables without evaluating their templates.
    """
    manager = InventoryManager(loader=loader, sources=[path])
    hostvars = HostVars(manager, VariableManager(loader=loader, inventory=manager), loader)
    return [host.name for host in manager.get_hosts(group)] if group in manager.groups else [], hostvars


Vault = VaultLib
"""The class that encrypts and decrypts files.

The filters ``vault`` and ``unvault`` need the password, which plugins are not given.
"""


def get_vault(loader: DataLoader) -> Vault | None:
    """Return the ``Vault`` that holds this run's vault passwords, or ``None`` if the loader has no vault."""
    return getattr(loader, "_vault", None)


def is_vault_data(data: str | bytes) -> bool:
    """Return whether the content of a file is encrypted by Ansible Vault."""
    return bool(is_encrypted(data))


# --- Files on a host ---


class RemoteFiles:
    """File transfer to and from a host, with the private methods that Ansible's ``copy`` and ``fetch`` use.

    An action plugin has no documented way to transfer files, and a module's options cannot hold a database.
    """

    def __init__(self, action: t.Any) -> None:
        self._action = action

    @contextlib.contextmanager
    def temporary_directory(self) -> t.Iterator[str]:
        """Yield a new temporary directory on the host, and remove it even if ``ANSIBLE_KEEP_REMOTE_FILES`` is set.

        The directory is separate from the directory that Ansible manages for modules.
        """
        shell = self._action._connection._shell
        for_modules = shell.tmpdir
        directory: str = self._action._make_tmp_path()
        shell.tmpdir = for_modules
        try:
            yield directory
        finally:
            self.run(f"rm -rf {shlex.quote(directory)}")

    def run(self, command: str) -> str:
        """Run a shell command as the connecting user, and return its standard output.

        The exit status is ignored.
        """
        return str(self._action._low_level_execute_command(command, sudoable=False)["stdout"])

    def upload(self, path: str, directory: str) -> str:
        """Copy a file of the controller into a directory on the host, and return its path there."""
        return str(self._action._transfer_file(path, os.path.join(directory, os.path.basename(path))))

    def download(self, remote_path: str, path: str) -> None:
        """Copy a file of the host to the controller."""
        self._action._connection.fetch_file(remote_path, path)

    def let_module_read(self, paths: t.Sequence[str]) -> None:
        """Make files readable for an unprivileged ``become_user``."""
        self._action._fixup_perms2(list(paths), execute=False)

    def let_module_write(self, directory: str) -> None:
        """Make a directory writable for an unprivileged ``become_user``, after ``let_module_read``."""
        if self._action._is_become_unprivileged():  # without ACLs, that user already owns the directory
            self._action._remote_set_user_facl([directory], self._action.get_become_option("become_user"), "rwx")
