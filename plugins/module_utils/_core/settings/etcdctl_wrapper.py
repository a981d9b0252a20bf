# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the ``etcdctl`` wrapper script of an instance, and its environment file for shells.

The script connects to the instance's server without any option. etcdctl exits if a setting is given as an option and as
a variable, even an empty variable, and a container's variables cannot be unset. So the script converts the connection
options to variables.
"""

from __future__ import annotations

import re
import shlex
import typing as t

from .envfile import parse, render_quoted

FILE_VARIABLES = {"ca_path": "ETCDCTL_CACERT", "client_cert": "ETCDCTL_CERT", "client_key": "ETCDCTL_KEY"}
"""The variable of etcdctl for each module option that names a certificate or a key."""

_OPTIONS = ("endpoints", "cacert", "cert", "key", "user", "password")
# The members' addresses are prepended to the shell's own value.
_NO_PROXY = "${NO_PROXY:-${no_proxy-}}"


class Command(t.NamedTuple):
    """The ``etcdctl`` wrapper of an instance.

    :param link: the path of the wrapper's link in a directory on the PATH.
    :param program: the command line that runs etcdctl, or that enters the container.
    :param container: the name of the container in which etcdctl runs. Empty if etcdctl runs on the host.
    """

    link: str
    program: tuple[str, ...]
    container: str = ""

    @property
    def etcdutl_link(self) -> str:
        """The path next to ``link`` for the instance's etcdutl, which connects to no server and needs no wrapper."""
        directory, slash, name = self.link.rpartition("/")
        return directory + slash + name.replace("etcdctl", "etcdutl", 1)


def render_environment(environment: t.Mapping[str, str]) -> str:
    """Render the variables as sorted and quoted ``export`` lines for a shell to source.

    The shell's own ``NO_PROXY`` is appended to the value of that variable.
    """
    lines = render_quoted(environment).split("\n")[:-1]
    return "".join(
        f"export {line}" + (f'",{_NO_PROXY}"' if line.startswith("NO_PROXY=") else "") + "\n" for line in lines
    )


def parse_client_files(text: str) -> dict[str, str]:
    """Return the variables that name a certificate or a key in the result of ``render_environment``."""
    variables = parse(re.sub(r"(?m)^export ", "", text))
    return {name: variables[name] for name in FILE_VARIABLES.values() if name in variables}


def render_command(command: Command, environment: t.Mapping[str, str]) -> str:
    """Render the wrapper as a shell script that runs etcdctl on the host, or in ``command.container`` if that is set.

    On the host, ``environment`` has the default variables, and the caller's own variables take precedence. A container
    already has its variables, so only the connection variables that the caller has set are passed on.
    """
    names = [f"ETCDCTL_{option.upper()}" for option in _OPTIONS]
    lines = ["#!/bin/sh", "# etcdctl for one instance, written by quorum.etcd. Options and variables take precedence."]
    if not command.container:
        lines += [_assignment(name, shlex.quote(value)) for name, value in environment.items()]
        lines.append(f"export {' '.join(environment)}")
    lines += ["name=", "for word; do", "    shift", "    case $name:$word in"]
    for option, name in zip(_OPTIONS, names):
        lines += [f"        :--{option}) name={name} ;;", f'        :--{option}=*) export {name}="${{word#*=}}" ;;']
    lines += [
        '        :--) name=rest; set -- "$@" "$word" ;;',
        '        :* | rest:*) set -- "$@" "$word" ;;',
        '        *) export "$name=$word"; name= ;;',
        "    esac",
        "done",
    ]
    program = " ".join(map(shlex.quote, command.program))
    if command.container:
        # Without TLS, the container's variables for files are empty, and etcdctl warns of them. Docker removes a
        # variable that is passed without a value.
        removed = FILE_VARIABLES.values() if environment.get("ETCDCTL_ENDPOINTS", "").startswith("http:") else ()
        passed = " ".join(f"--env={name}" if name in removed else f"${{{name}+--env={name}}}" for name in names)
        program = f"{program} {passed} {shlex.quote(command.container)} etcdctl"
    return "\n".join([*lines, f'exec {program} "$@"', ""])


def _assignment(name: str, value: str) -> str:
    """Return a shell assignment of the already quoted ``value``, which applies only if the variable is unset or empty.

    For ``NO_PROXY``, ``value`` is always prepended to the existing value.
    """
    return f"{name}={value},{_NO_PROXY}" if name == "NO_PROXY" else f"{name}=${{{name}:-{value}}}"
