# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a systemd unit or a Procfile entry, and compare it with the process it started. Pure."""

from __future__ import annotations

import hashlib
import posixpath
import re
import shlex
import typing as t

from ..model import Change, ObservedProcess, ObservedService
from .envfile import parse
from .environment import NO_SETTINGS
from .surroundings import directives

# The definition shows in no environment: its digest stands there for it.
DIGEST = "QUORUM_CONFIG_DIGEST"

_OURS = ("ETCD_", "QUORUM_")
# What units got later. A server that runs without it is left alone: whether it has proxies shows in its environment,
# without a capability that it needs it would have failed, and how it stops or starts again is no matter of its
# process.
_ADDED_LATER = re.compile(
    r"(?m)^UnsetEnvironment=HTTP_PROXY .*\n|^  --env=HTTP_PROXY= .*\n|\bunset HTTP_PROXY [^;]*; "
    r"|^ExecStop=-\+/bin/sh .*/away --wait=.*\nTimeoutStopSec=.*\n"
    r"|^RestartForceExitStatus=.*\n"
    r"|(?<=^ExecStartPre=\+/bin/sh -c ')if find .*; exit; fi; "
    r"|^  --property=.* \\\n"  # the sandbox and restart policy of the fencing watcher
    r"|^(?:CapabilityBoundingSet|AmbientCapabilities)=CAP_DAC_OVERRIDE\n|^  --cap-add=DAC_OVERRIDE \\\n"
)
_DIRECTIVE = re.compile(r"([A-Z]\w+)=(.*)")
_NOT_SHOWN = ("comment", "Environment", "ExecStart", "ExecStartPre", "ExecStartPost", "ExecStop")
_VOLUME = re.compile(r"--volume=([^:\s]+):([^:\s]+)")


def digest(unit: str) -> str:
    """A digest of the unit without comments and without lines that do not require a restart."""
    return hashlib.sha256(_significant(unit).encode()).hexdigest()[:16]


def unit_drift(
    desired: str, written: str | None, service: ObservedService, process: ObservedProcess, *, interrupted: bool
) -> tuple[Change, ...]:
    """The change to show if the process was started by a unit other than the desired one, despite the same digest.

    Either the unit was edited by hand and the server restarted, or an update that corrected the unit was
    ``interrupted`` before the restart. Start times are only accurate to a second. Or the unit passed on the machine's
    proxy variables.
    """
    if process.proxy:
        return (Change("proxy", process.proxy, None),)
    edited = _significant(written or "").strip() != _significant(desired).strip()
    has_written = process.started + 1 >= service.defined
    if service.defined and (has_written if edited else interrupted and not has_written):
        return (Change("unit", "edited", "desired"),)
    return ()


def unit_changes(desired: str, written: str | None) -> tuple[Change, ...]:
    """The directives that differ between a host's unit and the desired one.

    Commands and variables are only named: users may have put secrets into them.
    """
    if not written:
        return (Change("unit", None, "written"),)
    before, after = _directives(written), _directives(desired)
    changes = []
    for name in dict.fromkeys([*before, *after]):
        if name in _NOT_SHOWN and before.get(name) != after.get(name):
            changes.append(Change("unit", f"present {name}", f"desired {name}"))
        elif before.get(name) != after.get(name):
            shown = (f"{name}={values[name]}" if name in values else None for values in (before, after))
            changes.append(Change("unit", *shown))
    return tuple(changes) or (Change("unit", "present order", "desired order"),)


def _directives(unit: str) -> dict[str, str]:
    """The values of each directive. An entry of a Procfile, and lines that continue others, belong to the command."""
    values: dict[str, list[str]] = {}
    for line in unit.splitlines():
        directive = _DIRECTIVE.match(line)
        if directive is not None:
            values.setdefault(directive.group(1), []).append(directive.group(2))
        elif line.strip() and not line.startswith("["):
            values.setdefault("comment" if line.startswith("#") else "ExecStart", []).append(line.strip())
    return {name: " ".join(lines) for name, lines in values.items()}


def start_overrides(drop_in: str, read: t.Callable[[str], str | None]) -> tuple[str, ...]:
    """What a drop-in overrides: the names of etcd's variables that it sets, and the directives that replace the
    command, unset variables of etcd's, or load them from files (``read`` returns a file's text).
    """
    found: list[str] = []
    for directive, value in [(name, value) for name, values in directives(drop_in).items() for value in values]:
        words = words_of(value)
        if directive == "Environment":
            names = [word.partition("=")[0] for word in words if word.startswith(_OURS)]
            found += [name for name in names if name not in NO_SETTINGS]
        elif (
            directive == "ExecStart"
            or (directive == "UnsetEnvironment" and any(word.startswith(_OURS) for word in words))
            or (directive == "EnvironmentFile" and any(key.startswith(_OURS) for key in parse(read(value) or "")))
        ):
            found.append(directive)
    return tuple(dict.fromkeys(found))


def words_of(value: str) -> list[str]:
    """The words of a directive's value, also if a quote is not closed."""
    try:
        return shlex.split(value)
    except ValueError:
        return value.split()


def on_host(unit: str, path: str) -> str:
    """The path on the host of a file that the unit's server knows as ``path``, which may be in a container's volume."""
    for outside, inside in _VOLUME.findall(unit):
        if path == inside:
            return str(outside)
        if path.startswith(inside.rstrip("/") + "/"):
            return posixpath.join(outside, posixpath.relpath(path, inside))
    return path


def is_stateless_unit(unit: str | None) -> bool:
    """Return whether the collection has written this unit for a proxy or dnsmasq. All released versions match."""
    return f"Environment={DIGEST}=" in (unit or "")


def in_container(unit: str) -> bool:
    """Whether the unit runs etcd in a container: then the engine reads the environment file, not systemd."""
    return "--env-file" in unit


def conflicting_drop_ins(
    drop_ins: t.Mapping[str, t.Sequence[str]], desired: str, environment: t.Mapping[str, str]
) -> list[str]:
    """Drop-ins that keep a unit from starting the desired server, such as ``FILE has ExecStart``.

    Variables in ``environment`` do not conflict, as the unit reads them later. Nor do any for a container, which only
    gets those of the command.
    """
    contained = in_container(desired)
    return [
        f"{path} has {', '.join(words)}"
        for path, overrides in sorted(drop_ins.items())
        for words in [[word for word in overrides if word == "ExecStart" or not (contained or word in environment)]]
        if words
    ]


def _significant(unit: str) -> str:
    lines = _ADDED_LATER.sub("", unit).splitlines()
    return "\n".join(line for line in lines if not line.startswith("#"))
