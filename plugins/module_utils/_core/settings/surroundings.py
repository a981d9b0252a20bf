# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the runtime setup of a server, apart from etcd's settings, as systemd directives.

Units, containers and processes are all converted to directives such as ``LimitNOFILE=400000``. A single comparison then
shows what a new unit lacks, and the user can keep it by copying the same lines to a drop-in. This module does no I/O.
"""

from __future__ import annotations

import posixpath
import re
import typing as t

from ..formats.unit_file import effective_directives, parse_unit

# The values of each directive. Most directives have a single value, and the last assignment wins.
Directives = t.Mapping[str, t.Sequence[str]]

# A pseudo-directive for a container network, in which other containers reach the server's container by name.
NETWORK = "network"

# Programs that only start another program, and may wait for it.
STARTER = re.compile(
    r"(?:a|ba|da|k|mk|z)?sh[\d.-]*\Z"
    r"|(?:busybox|dumb-init|env|flock|runuser|setpriv|su|sudo|systemd-cat|time|timeout|tini)\Z"
)
# Directives whose assignments accumulate instead of replacing each other. Commands are among them.
_LIST_DIRECTIVES = re.compile(
    r"Exec|(?:Unset)?Environment|(?:After|Alias|Before|BindsTo|Conflicts|On(?:Failure|Success)|PartOf"
    r"|Re(?:quire[sd](?:By)?|quisite)|RequiresMountsFor|Upholds|WantedBy|Wants)\Z"
)
# Directives that control how etcd starts, stops and is sandboxed. The collection's unit has its own equivalents.
_REPLACED_DIRECTIVES = re.compile(
    r"(?:Ambient|Capability|Configuration|Group|Inaccessible|Kill|LockPersonality|Logs|MemoryDeny|NoNew|Notify"
    r"|Private(?!Network)|Protect|Read(?:Only|Write)|Remove|Restart|Restrict|Runtime|Secure|Send|StartLimit|State"
    r"|Supplementary|SystemCall|Timeout|User|X-)\w*\Z"
    r"|(?:Also|CacheDirectory|DefaultDependencies|Delegate|Description|Documentation|Environment"
    r"|EnvironmentFile|ExecReload|GuessMainPID|IgnoreSIGPIPE|PIDFile|PassEnvironment|PermissionsStartOnly|RemainAfterExit"
    r"|RootDirectoryStartOnly|SourcePath|Standard(?:Error|Input|Output)|SuccessExitStatus|Type|UMask|UnsetEnvironment"
    r"|WorkingDirectory)\Z"
)
# Values that are not worth reporting: units that precede every service or that only containers need, the aliases that
# packages add, two specifiers that Podman writes for a container, and "no".
_IGNORED_VALUES = re.compile(
    r"(?:basic|default|local-fs|multi-user|network|network-online|nss-lookup|remote-fs|sysinit|syslog|system|time-sync)"
    r"\.target\Z|(?:containerd|docker|etcd[23]?|podman|(?:NetworkManager|systemd-networkd)-wait-online)"
    r"\.(?:service|socket)\Z|%N\Z|%t/containers\Z|no\Z"
)
# Programs that run etcd, or prepare directories and containers for it. The collection does both itself.
_RUNNING = re.compile(rf"(?:docker|etcd(?:\W?v?\d.*)?|podman)\Z|{STARTER.pattern}")
_PREPARING = re.compile(r"(?:chmod|chown|docker|echo|etcd|install|kill|mkdir|podman|runc|sleep|test|true)\Z")
_PATH_OR_NAME = re.compile(r"[\w/][\w/.-]*\Z")  # neither an option nor a variable, which may contain a secret
_SHELL = re.compile(r"(?:a|ba|da)?sh\Z")
_SEPARATOR = re.compile(r"&&|\$\(|[;|`]")
# Variables that Go's runtime and standard library read.
_VARIABLES = re.compile(r"(?:GO(?:GC|MAXPROCS|MEMLIMIT|DEBUG|TRACEBACK)|SSL_CERT_(?:DIR|FILE)|TZ)\Z")


def parse_directives(unit: str) -> dict[str, list[str]]:
    """Parse a unit into the values of each directive, with one value for each assignment. Sections are merged."""
    values: dict[str, list[str]] = {}
    for _section, name, value, _path in effective_directives(parse_unit(unit)):
        if _LIST_DIRECTIVES.match(name):
            values.setdefault(name, []).append(value)
        else:
            values[name] = [value]
    return values


def custom_unit_directives(unit: str) -> dict[str, list[str]]:
    """Return the directives of a unit that do more than run etcd, such as limits, dependencies and hooks.

    List values are split into words, and commands are reduced to their executables, because arguments may contain
    secrets.
    """
    found: dict[str, list[str]] = {}
    for name, values in parse_directives(unit).items():
        if _REPLACED_DIRECTIVES.match(name):
            continue
        if name.startswith("Exec"):
            commands = [value.lstrip("-+!@:") for value in values if value.lstrip("-+!@:").split()]
            if name == "ExecStart":
                programs = [command.split()[0] for command in commands]
                words = [program for program in programs if not _RUNNING.match(posixpath.basename(program))]
            else:
                words = [program for command in commands for program in _program_to_keep(command)]
        else:
            words = [word for value in values for word in (value.split() if _LIST_DIRECTIVES.match(name) else [value])]
            words = [word for word in words if not _IGNORED_VALUES.match(word)]
        if words:
            found[name] = words
    return found


def _program_to_keep(command: str) -> list[str]:
    """Return the executable of a hook in a list, or an empty list if the hook only runs routine programs."""
    words = _without_env(command.split())
    programs = words[:1]
    if _SHELL.match(posixpath.basename(words[0])) and words[1:2] == ["-c"]:
        script = " ".join(words[2:]).strip("\"'")
        programs = [_without_env(part.split())[0] for part in _SEPARATOR.split(script) if part.split()]
    return [] if all(_PREPARING.match(posixpath.basename(program)) for program in programs) else words[:1]


def _without_env(words: list[str]) -> list[str]:
    """Drop a leading ``env`` from a command if a program follows directly, and not an option or an assignment."""
    is_lookup = len(words) > 1 and posixpath.basename(words[0]) == "env" and _PATH_OR_NAME.match(words[1])
    return words[1:] if is_lookup else words


def container_directives(container: t.Mapping[str, t.Any]) -> dict[str, list[str]]:
    """Return the CPU, memory and OOM limits of an inspected container as systemd directives."""
    host = container.get("HostConfig", {})
    limits = {
        "AllowedCPUs": host.get("CpusetCpus"),
        "CPUQuota": f"{host.get('NanoCpus', 0) // 10**7}%" if host.get("NanoCpus") else "",
        "MemoryMax": host.get("Memory"),
        "OOMScoreAdjust": host.get("OomScoreAdj"),
    }
    return {name: [str(value)] for name, value in limits.items() if value}


def process_directives(
    environment: t.Mapping[str, str], outputs: t.Sequence[str], processors: int
) -> dict[str, list[str]]:
    """Return selected variables and the log files of a process as systemd directives.

    :param outputs: the targets of standard output and standard error. Only absolute paths outside ``/dev`` and
        ``/proc`` count as log files.
    :param processors: the number of CPUs. ``GOMAXPROCS`` is omitted if it has this value, which is its default.
    """
    variables = [
        f"{name}={value}"
        for name, value in sorted(environment.items())
        if _VARIABLES.match(name) and value and (name, value) != ("GOMAXPROCS", str(processors))
    ]
    files = dict(zip(("StandardOutput", "StandardError"), outputs))
    return {
        **({"Environment": variables} if variables else {}),
        **{
            name: [f"append:{path}"]
            for name, path in files.items()
            if path.startswith("/") and not path.startswith(("/dev/", "/proc/"))
        },
    }


def lost_directives(before: Directives, after: Directives) -> dict[str, tuple[str, ...]]:
    """Return the values of each directive that ``before`` has and ``after`` lacks.

    A single-valued directive that ``after`` sets to another value is included only if the new value is a lower number
    without a unit.
    """
    lost = {}
    for name, values in before.items():
        kept = [word.strip("-+!@:\"'") for value in after.get(name, ()) for word in value.split()]
        if name in after and not _LIST_DIRECTIVES.match(name) and not _is_lower(after[name][-1], values[-1]):
            continue
        missing = tuple(value for value in values if value not in kept)
        if missing:
            lost[name] = missing
    return lost


def _is_lower(limit: str, before: str) -> bool:
    """Return whether ``limit`` is a number, and ``before`` is a higher number or ``infinity``.

    Values with a unit, such as ``2G``, return false.
    """
    now, then = (text.rpartition(":")[2] for text in (limit, before))
    return now.isdigit() and (then == "infinity" or (then.isdigit() and int(now) < int(then)))
