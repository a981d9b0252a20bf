# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check what systemd needs to start the unit: the unit itself, the units that it requires, and the paths in it."""

from __future__ import annotations

import glob
import grp
import os
import shutil
import stat
import typing as t

from ..._core.errors import Problem, host_problem
from ..._core.formats.unit_file import Directive
from ..._core.settings.unit import split_words
from ..._deployment.files import CONTAINER, ENVIRONMENT
from ..._machine.systemd.properties import Properties
from .launch import REQUIREMENTS, Launch, command_prefix
from .paths import is_missing, is_prepared_by_update, is_provided_by_systemd, may_change_at_boot

_PROGRAM_DIRECTORIES = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_COMMANDS = ("ExecCondition", "ExecStartPre", "ExecStartPost")
_PATH_TESTS = tuple(
    f"{kind}{test}"
    for kind in ("Assert", "Condition")
    for test in ("PathExists", "PathIsDirectory", "FileNotEmpty", "FileIsExecutable", "DirectoryNotEmpty")
)
_BIND_MOUNTS = ("BindPaths", "BindReadOnlyPaths")
# A missing ReadOnlyPaths is no obstacle, because systemd drops the entry if the path is read-only anyway.
_PATH_LISTS = ("InaccessiblePaths", "ReadWritePaths")
# At boot, generators and udev create units of other types, and instances of templates.
_STATIC_UNIT_TYPES = (".service", ".socket", ".target")


def find_unit_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the reasons why systemd would not start the server's process."""
    if launch.start.after_reboot and launch.unit_path and _is_mask(launch.unit_path):
        unit = os.path.basename(launch.unit_path)
        yield host_problem(
            "unit-cannot-start",
            f"{unit} is masked by {launch.unit_path}",
            f"Run `systemctl unmask {unit}`. If that leaves no unit file, run quorum.etcd.site.",
        )
    for directive in launch.directives:
        # The update writes the collection's own unit, and provides what that unit needs.
        if launch.start.after_reboot or launch.is_custom(directive):
            for fault in _find_faults(launch, directive):
                yield host_problem(
                    "unit-cannot-start",
                    f"{directive.name} in {directive.path} names {fault}",
                    f"Restore what is missing, or remove that line from {directive.path}. Then run `systemctl "
                    "daemon-reload`."
                    if launch.is_custom(directive)
                    else "Restore what is missing, or run quorum.etcd.site, which writes the member's files again.",
                )


def _is_mask(path: str) -> bool:
    """Return whether a unit file is empty, or is a link to ``/dev/null``."""
    try:
        return os.stat(path).st_size == 0
    except OSError:
        return False


def _find_faults(launch: Launch, directive: Directive) -> t.Iterator[str]:
    """Yield what a directive needs in vain, such as ``/etc/x, which does not exist``."""
    if directive.section == "Unit" and directive.name in REQUIREMENTS:
        for name in directive.value.split():
            state = _find_unusable_state(name, launch.dependencies.get(name, {}), launch.start.after_reboot)
            if state and not (launch.start.is_dry_run and name == f"{launch.instance.deployment}.service"):
                yield f"the unit {name}, which {state}"
    elif directive.section == "Service" and directive.name == "SupplementaryGroups":
        if not launch.start.after_reboot:  # a reboot may bring a directory service back
            groups = set(directive.value.split()) - {launch.last_value("Group")}
            yield from (f"the group {name}, which does not exist" for name in sorted(groups) if _is_no_group(name))
    elif not launch.starts_other_services:
        if directive.section == "Service" and directive.name in _COMMANDS:
            yield from _find_program_faults(launch, directive)
        for path in _list_needed_paths(launch, directive):
            if _is_examinable(launch, path) and _matches_nothing(path):
                yield f"{path}, which does not exist"


def _find_unusable_state(name: str, unit: Properties, after_reboot: bool) -> str:
    """Return ``is masked`` or ``does not exist`` if systemd could not start a required unit, else an empty string."""
    if after_reboot and (not name.endswith(_STATIC_UNIT_TYPES) or "@" in name):
        return ""
    if unit.get("LoadState") == "masked":
        return "" if after_reboot and unit.get("UnitFileState") == "masked-runtime" else "is masked"
    # Until its next reload, systemd keeps a unit whose file has been deleted.
    is_deleted = after_reboot and bool(unit.get("FragmentPath")) and is_missing(unit["FragmentPath"])
    return "does not exist" if is_deleted or unit.get("LoadState") == "not-found" else ""


def _is_no_group(name: str) -> bool:
    """Return whether a word is the name of a group that does not exist."""
    if name.isdigit() or "%" in name:
        return False
    try:
        grp.getgrnam(name)
    except KeyError:
        return True
    return False


def _find_program_faults(launch: Launch, command: Directive) -> t.Iterator[str]:
    """Yield the program of a command if it is missing or not executable, unless the command is allowed to fail."""
    prefix = command_prefix(command)
    program = "".join(split_words(command.value[len(prefix) :])[:1])
    if not program or set(prefix) & set("-|") or set(program) & set("%$\\") or _follows_custom_hook(launch, command):
        return
    if "/" not in program:
        if shutil.which(program, path=launch.last_value("ExecSearchPath") or _PROGRAM_DIRECTORIES) is None:
            yield f"the program {program}, which is not installed"
    elif _is_examinable(launch, program):
        if is_missing(program):
            yield f"the program {program}, which does not exist"
        elif os.path.isfile(program) and not os.stat(program).st_mode & (stat.S_IXUSR | stat.S_IXGRP | stat.S_IXOTH):
            yield f"the program {program}, which is not executable"


def _follows_custom_hook(launch: Launch, command: Directive) -> bool:
    """Return whether an earlier hook that someone has added may install the program of a command."""
    commands = [each for name in _COMMANDS for each in launch.select("Service", name)]
    return launch.may_prepare_host and any(map(launch.is_custom, commands[: commands.index(command)]))


def _list_needed_paths(launch: Launch, directive: Directive) -> list[str]:
    """Return the paths without which a directive fails. Optional paths keep their prefix, and so are not absolute."""
    if directive.section == "Unit" and directive.name in _PATH_TESTS:
        return [directive.value]
    if directive.section != "Service":
        return []
    if directive.name == "EnvironmentFile":  # systemd reads the file for the hooks, too
        return [directive.value]
    if launch.may_prepare_host:
        return []
    # The collection's own hooks create the directories of log files.
    own_hooks = [hook for hook in launch.select("Service", "ExecStartPre") if not launch.is_custom(hook)]
    created = {word.strip("';") for hook in own_hooks for word in hook.value.split()[-1:]}
    return [path for path in _list_paths_of_process(launch, directive) if path not in created]


def _list_paths_of_process(launch: Launch, directive: Directive) -> list[str]:
    """Return the paths that systemd needs for a directive when it sets up the server's process."""
    name, value = directive.name, directive.value
    if name in _PATH_LISTS:
        return split_words(value)
    if name in _BIND_MOUNTS:
        return [word.partition(":")[0] for word in split_words(value)]
    if name == "LoadCredential" and not launch.select("Service", "SetCredential"):
        return [value.partition(":")[2]]
    if value != launch.last_value(name):
        return []
    if name in ("StandardOutput", "StandardError") and value.startswith(("append:", "file:", "truncate:")):
        return [os.path.dirname(value.partition(":")[2])]
    return [value] if name == "WorkingDirectory" else []


def _is_examinable(launch: Launch, path: str) -> bool:
    """Return whether a path in a directive will be as it is now when systemd needs the path."""
    if not os.path.isabs(path) or set(path) & set("%\\") or is_prepared_by_update(launch, path):
        return False
    written = [os.path.join(launch.instance.config_dir, name) for name in (ENVIRONMENT, CONTAINER)]
    if path in written and not launch.start.after_reboot:
        return False
    return not may_change_at_boot(launch, path) and not is_provided_by_systemd(launch, path)


def _matches_nothing(pattern: str) -> bool:
    """Return whether a path does not exist. Only root can be sure that a path with wildcards matches no file."""
    if glob.escape(pattern) == pattern:
        return is_missing(pattern)
    return os.geteuid() == 0 and is_missing(pattern) and not glob.glob(pattern)
