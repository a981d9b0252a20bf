# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine how the next process of a server will be launched: by which unit, as which user, and after which hooks."""

from __future__ import annotations

import contextlib
import dataclasses
import grp
import os
import pwd
import re
import typing as t

from ..._core.formats.unit_file import Directive
from ..._core.model import RunCommand
from ..._core.settings.server_settings import ServerSettings
from ..._core.settings.unit import in_container, split_words
from ..._deployment.files import Files
from ..._machine.files import read_text
from ..._machine.service_user import Owner
from ..._machine.systemd.properties import Properties, show_units
from ..._machine.systemd.unit_files import (
    find_drop_ins,
    find_persistent_unit_file,
    read_directives,
    read_linked_dependencies,
)
from ..instance import Instance
from ..tls.certificates import Reader
from .next_start import NextStart

REQUIREMENTS = ("Requires", "Requisite", "BindsTo")

_DEPENDENCY_PROPERTIES = ("LoadState", "ActiveState", "UnitFileState", "FragmentPath")
# With these options of a container engine, the IDs in the container do not tell which of the host's files it can read.
_OPTIONS_THAT_CHANGE_IDS = ("--group-add", "--userns", "--uidmap", "--gidmap", "--privileged", "idmap", ":U", ",U")
_CAPABILITY_TO_READ_ANY_FILE = re.compile(r"--cap-add[= ]\S*(DAC_|ALL)", re.IGNORECASE)


@dataclasses.dataclass(frozen=True)
class Launch:
    """The circumstances of a server's next start.

    :param unit_path: the path of the unit file. It is empty for a Procfile, and if the host has no such unit.
    :param is_managed: whether the collection has written, or will write, the unit.
    :param directives: the effective directives of the unit and its drop-ins.
    :param dependencies: systemd's properties of the units that the unit pulls in, by name.
    :param user: the user of the process, or ``None`` if the user's permissions are unknown.
    """

    instance: Instance
    start: NextStart
    unit_path: str = ""
    is_managed: bool = True
    directives: tuple[Directive, ...] = ()
    dependencies: t.Mapping[str, Properties] = dataclasses.field(default_factory=dict)
    user: Reader | None = None

    @property
    def settings(self) -> ServerSettings:
        """The settings of the next process."""
        return ServerSettings(self.start.environment)

    def select(self, section: str, *names: str) -> list[Directive]:
        """Return the directives with these names in a section of the unit."""
        return [directive for directive in self.directives if directive.section == section and directive.name in names]

    def words(self, *names: str) -> list[str]:
        """Return the words in the values of these directives of the section ``Service``."""
        return [word for directive in self.select("Service", *names) for word in split_words(directive.value)]

    def last_value(self, name: str) -> str:
        """Return the effective value of a directive of the section ``Service``, or an empty string."""
        return "".join(directive.value for directive in self.select("Service", name)[-1:])

    def is_custom(self, directive: Directive) -> bool:
        """Return whether someone other than the collection has written a directive."""
        return not self.is_managed or directive.path != self.unit_path

    @property
    def in_container(self) -> bool:
        """Whether the collection's unit runs the server in a container."""
        return self.is_managed and in_container(self.start.unit)

    @property
    def starts_other_services(self) -> bool:
        """Whether systemd first starts a service that someone has added, and that may create files."""
        added = [each for each in self.select("Unit", "Wants", *REQUIREMENTS) if self.is_custom(each)]
        services = [name for directive in added for name in directive.value.split() if name.endswith(".service")]
        states = [self.dependencies.get(name, {}) for name in services]
        return any(
            state.get("LoadState", "loaded") == "loaded"
            and (self.start.after_reboot or state.get("ActiveState") != "active")
            for state in states
        )

    @property
    def may_prepare_host(self) -> bool:
        """Whether a hook or service that someone has added runs first, and may repair files or add an address."""
        is_opened = any(map(self.is_custom, self.select("Service", "ReadWritePaths", "PermissionsStartOnly")))
        is_sandboxed = self.last_value("ProtectSystem") == "strict" and not is_opened
        hooks = filter(self.is_custom, self.select("Service", "ExecCondition", "ExecStartPre"))
        return self.starts_other_services or any(not is_sandboxed or "+" in command_prefix(hook) for hook in hooks)


def command_prefix(command: Directive) -> str:
    """Return the special characters before the program of a command, such as ``-+``."""
    return command.value[: len(command.value) - len(command.value.lstrip("-+!@:|"))]


def inspect_launch(instance: Instance, owner: Owner, run: RunCommand, start: NextStart, *, root: str = "/") -> Launch:
    """Read the unit, its drop-ins and its user. ``root`` is for tests."""
    if instance.deployment == "procfile":
        return Launch(instance, start, user=Reader(os.geteuid(), frozenset({os.getegid(), *os.getgroups()})))
    supervisor = start.process.keeper
    if start.after_reboot and supervisor is not None and supervisor.unit != f"{instance.service}.service":
        # A unit with the instance's name, such as the masked unit of a package, does not start this server.
        return Launch(instance, start, is_managed=False)
    unit_path, unit = os.path.join(root, "etc/systemd/system", f"{instance.service}.service"), start.unit
    if start.after_reboot:
        unit_path = find_persistent_unit_file(instance.service, root=root)
        unit = read_text(unit_path)
    drop_ins = find_drop_ins(instance.service, after_reboot=start.after_reboot, root=root)
    launch = Launch(
        instance,
        start,
        unit_path,
        is_managed=not start.after_reboot or Files(instance.config_dir).are_read_by(unit),
        directives=read_directives(unit_path, unit, drop_ins),
    )
    launch = dataclasses.replace(
        launch, directives=(*launch.directives, *_find_earlier_linked_units(launch, run, root))
    )
    user = _find_container_user(start.unit, owner) if launch.in_container else _find_unit_user(launch)
    return dataclasses.replace(launch, dependencies=_show_dependencies(launch, run), user=user)


def _find_earlier_linked_units(launch: Launch, run: RunCommand, root: str) -> list[Directive]:
    """Return a ``Wants`` for each unit that is enabled for the server's unit, and is ordered before the server."""
    service = launch.instance.service
    linked = read_linked_dependencies(service, root=root)
    shown = show_units([wants.value for wants in linked], ["Before"], run) if linked else []
    return [wants for wants, unit in zip(linked, shown) if f"{service}.service" in unit.get("Before", "").split()]


def _show_dependencies(launch: Launch, run: RunCommand) -> dict[str, Properties]:
    """Ask systemd about the required units and the wanted services. The result is empty if systemd does not answer."""
    names = [name for directive in launch.select("Unit", *REQUIREMENTS) for name in directive.value.split()]
    wanted = [name for directive in launch.select("Unit", "Wants") for name in directive.value.split()]
    names += [name for name in wanted if name.endswith(".service")]
    names = [name for name in dict.fromkeys(names) if "%" not in name and "." in name]
    shown = show_units(names, _DEPENDENCY_PROPERTIES, run)
    return dict(zip(names, shown)) if len(shown) == len(names) else {}


def _find_container_user(unit: str, owner: Owner) -> Reader | None:
    """Return the user of a container, who has none of the supplementary groups of the host's user."""
    if any(option in unit for option in _OPTIONS_THAT_CHANGE_IDS) or _CAPABILITY_TO_READ_ANY_FILE.search(unit):
        return None
    try:
        uid, gid = owner.ids()
    except KeyError:
        return None
    return Reader(uid, frozenset({gid}))


def _find_unit_user(launch: Launch) -> Reader | None:
    """Return the user that systemd runs the server as, with the groups that the unit adds."""
    capabilities = " ".join(launch.words("AmbientCapabilities")).upper()
    is_privileged = any(set(command_prefix(command)) & set("+!") for command in launch.select("Service", "ExecStart"))
    if is_privileged or "DAC_" in capabilities or "~" in capabilities or launch.last_value("DynamicUser"):
        return None
    name = launch.last_value("User") or "0"
    with contextlib.suppress(KeyError):
        account = pwd.getpwuid(int(name)) if name.isdigit() else pwd.getpwnam(name)
        primary = _group_id(launch.last_value("Group") or str(account.pw_gid))
        added = map(_group_id, launch.words("SupplementaryGroups"))
        return Reader(account.pw_uid, frozenset({*os.getgrouplist(account.pw_name, primary), *added}))
    return None


def _group_id(group: str) -> int:
    """Return the ID of a group that is given by name or by number.

    :raises KeyError: no group has that name.
    """
    return int(group) if group.isdigit() else grp.getgrnam(group).gr_gid
