# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a file which a setting names exists, and that the server may read it."""

from __future__ import annotations

import os
import typing as t

from ..._core.errors import Problem, host_problem
from ..._core.settings.certificate_names import TLS, is_managed
from .launch import Launch
from .paths import HostFile, find_closed_directories, find_denial, is_missing, locate, read_content

_CODE_BY_SETTING = {"auth-token": "token-key-unusable", "config-file": "config-file-unusable"}


class InputFile(t.NamedTuple):
    """A file that etcd reads, with the name of its ``setting``, such as ``peer-key-file``.

    ``is_managed`` means that the file is a certificate, key or CA file that the collection installs.
    """

    setting: str
    file: HostFile
    is_managed: bool

    @property
    def code(self) -> str:
        """The code of the start check for this file."""
        return _CODE_BY_SETTING.get(self.setting, "tls-file-unusable")

    def obstacle(self, fault: str) -> Problem:
        """Return the obstacle for a missing file or unusable content. ``fault`` is like ``does not exist``."""
        problem = f"{self.file.path} ({self.setting}) {fault}"
        if self.is_managed:
            return host_problem(
                self.code, problem, "Run quorum.etcd.site, which installs the member's certificates again."
            )
        return host_problem(self.code, problem, f"Put a valid file at {self.file.path}, or change {self.setting}.")


def find_input_file(launch: Launch, setting: str, path: str = "") -> InputFile | None:
    """Return the file that a setting names, or ``None`` if the setting is unset or the file's state proves nothing.

    :param path: the path, if it is only a part of the setting's value.
    """
    environment, config_dir = launch.start.environment, launch.instance.config_dir
    path = path or launch.settings.value(setting)
    managed = is_managed(environment, config_dir) and os.path.dirname(path) == os.path.join(config_dir, TLS)
    file = locate(launch, path) if path and not (managed and launch.start.is_dry_run) else None
    return None if file is None else InputFile(setting, file, managed)


def find_input_obstacles(
    launch: Launch, needed: InputFile | None, find_fault: t.Callable[[bytes], str] = lambda _content: ""
) -> list[Problem]:
    """Return the reasons why etcd could not load a file.

    :param find_fault: returns what is wrong with the content, such as ``has no certificate``, or an empty string.
    """
    if needed is None:
        return []
    path = needed.file.path
    if is_missing(path):
        return [needed.obstacle("does not exist")]
    if os.path.isdir(path):
        return [needed.obstacle("is a directory")]
    closed = find_closed_directories(launch, [needed.file])
    denial = find_denial(launch, needed.file, os.R_OK)
    if denial and not closed:
        problem = f"the server's user may not read the {needed.setting} {denial}"
        return [host_problem(needed.code, problem, f"Give the server's user or group read access to {path}.")]
    content = read_content(needed.file)
    fault = "" if content is None else find_fault(content)
    # A closed directory must not hide the content's fault, because the user can skip each check separately.
    return [*closed, needed.obstacle(fault)] if fault else closed
