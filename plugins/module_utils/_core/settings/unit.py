# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse a systemd unit or a Procfile entry, and compare it with the process that it started, without I/O."""

from __future__ import annotations

import hashlib
import posixpath
import re
import shlex
import typing as t

from ..formats.unit_file import list_comments, parse_unit
from ..model import Change, ObservedProcess, ObservedService
from .environment import UNMANAGED_VARIABLES
from .surroundings import parse_directives

# A process does not show which unit started it, so this variable in its environment holds a digest of the unit.
DIGEST = "QUORUM_CONFIG_DIGEST"

# The option of the start check that selects fencing on proof. The host tool reads it from the unit, because the
# watcher outlives a change of the unit.
ON_PROOF_OPTION = "--on-proof"
# Tells an adoption that the user has turned fencing off, because units up to release 1.6.0 lack fencing by default.
FENCING_OFF_COMMENT = "# etcd_fencing is false\n"

_MANAGED_PREFIXES = ("ETCD_", "QUORUM_")
# The comment and the command of ``units/resume.conf``.
_RESUME_LINES = re.compile(r"(?m)^# .*-resume .*\nExecStopPost=(?:.*\\\n)*.*\n")
# All of ``units/fence.conf``, as any release has written it.
_FENCE_LINES = re.compile(r"(?m)^(?:#.*\n)*Exec\w+=.*/away --fence\b.*\n(?:#.*\n)*ExecStartPre=(?:.*\\\n)*.*\n")
# Running servers with strict fencing have a digest of these lines as release 2.0.0 wrote them. Each pair turns a
# current line back into that form, so that the digest stays the same and no member restarts.
_FENCE_LINES_IN_DIGESTS = (
    (re.compile(r"(?m)^ExecStartPre=(?=.*/away --fence;)"), "ExecCondition="),
    (re.compile(r"(?m)^  for restart in .*\n  (?=systemd-run )"), "  exec "),
    (re.compile(r'(?<=/away --fence --watch") && break; done'), ""),
)
# A server that was started without these lines needs no restart: proxy variables are detected in its environment, it
# would have failed if it lacked a capability that it needs, and how it is stopped or restarted does not affect the
# running process. The digests in running processes omit these lines, so removing a pattern restarts every member.
_LINES_THAT_NEED_NO_RESTART = re.compile(
    r"(?m)^UnsetEnvironment=HTTP_PROXY .*\n|^  --env=HTTP_PROXY= .*\n|\bunset HTTP_PROXY [^;]*; "
    r"|^ExecStop=-\+/bin/sh .*/away --wait=.*\nTimeoutStopSec=.*\n"
    r"|^RestartForceExitStatus=.*\n"
    r"|(?<=^ExecStartPre=\+/bin/sh -c ')if find .*; exit; fi; "
    r"|^  --property=.* \\\n"  # the sandbox and restart policy of the fencing watcher
    r"|^(?:CapabilityBoundingSet|AmbientCapabilities)=CAP_DAC_OVERRIDE\n|^  --cap-add=DAC_OVERRIDE \\\n"
)
# Podman's unit lacks the last option if AppArmor confines crun. A container that runs with the option needs no restart.
_WITHOUT_NO_NEW_PRIVILEGES = "  --log-driver=none --read-only --cap-drop=all \\\n"
_WITH_NO_NEW_PRIVILEGES = "  --log-driver=none --read-only --cap-drop=all --security-opt=no-new-privileges \\\n"
# A name in capitals is a variable on a line that lacks its continuation.
_NOT_SHOWN = re.compile(r"comment|Environment|Exec\w+|SetCredential|[A-Z\d_]+")
_VOLUME = re.compile(r"--volume=([^:\s]+):([^:\s]+)")
_HEADER = re.compile(r"# (.*): .*\. Written by quorum\.etcd;")
_ENVIRONMENT_FILE = re.compile(r"^EnvironmentFile=(/.*)/etcd\.env$", re.MULTILINE)
_ENGINE = re.compile(r"\bexec /usr/bin/(docker|podman) run ")


class ManagedUnit(t.NamedTuple):
    """What the systemd unit of a managed server says about its instance."""

    cluster: str
    deployment: str
    config_dir: str


def parse_managed_unit(unit: str | None) -> ManagedUnit | None:
    """Return the description of the instance in a unit, or ``None`` unless the collection has written the unit."""
    header, config_dir = _HEADER.match(unit or ""), _ENVIRONMENT_FILE.search(unit or "")
    if header is None or config_dir is None:
        return None
    engine = _ENGINE.search(unit or "")
    return ManagedUnit(header[1], engine[1] if engine else "systemd", config_dir[1].rstrip("/"))


def digest(unit: str) -> str:
    """Return a short SHA-256 digest of a unit, ignoring comments and lines that need no restart."""
    return hashlib.sha256(_significant_lines(unit).encode()).hexdigest()[:16]


def unit_drift(
    desired: str, written: str | None, service: ObservedService, process: ObservedProcess, *, interrupted: bool
) -> tuple[Change, ...]:
    """Return a change if the process needs a restart for a reason that the digests do not show, else ``()``.

    Such reasons are the machine's proxy variables in the process, a restart after the unit was edited by hand, and an
    ``interrupted`` update that has corrected the unit, but has not restarted the server.

    ``written`` is the text of the unit on the host, or ``None`` if it is missing. Start times are only accurate to a
    second.
    """
    if process.proxy:
        return (Change("proxy", process.proxy, None),)
    edited = _significant_lines(written or "").strip() != _significant_lines(desired).strip()
    has_written = process.started + 1 >= service.defined
    if service.defined and (has_written if edited else interrupted and not has_written):
        return (Change("unit", "edited", "desired"),)
    return ()


def unit_changes(desired: str, written: str | None) -> tuple[Change, ...]:
    """Return a change for each directive that differs between the ``written`` unit on the host and the desired unit.

    The values of commands, variables and comments are omitted, because users may have put secrets into them. The result
    is never empty: if all directives are equal, it reports a different order.
    """
    if not written:
        return (Change("unit", None, "written"),)
    changes = []
    old_lines, new_lines = ("".join(_FENCE_LINES.findall(unit)) for unit in (written, desired))
    was_on_proof, is_on_proof = map(_selects_fencing_on_proof, (written, desired))
    if was_on_proof != is_on_proof:
        changes.append(Change("fencing on proof", *(("on", "off") if was_on_proof else ("off", "on"))))
        written, desired = (_without_fencing_on_proof(unit) for unit in (written, desired))
    elif old_lines and new_lines and old_lines != new_lines:
        changes.append(Change("commands for fencing", "outdated", "current"))
        written = written.replace(old_lines, new_lines)
    before, after = _joined_directives(written), _joined_directives(desired)
    for name in dict.fromkeys([*before, *after]):
        if _NOT_SHOWN.fullmatch(name) and before.get(name) != after.get(name):
            present = f"present {name}" if name in before else None
            wanted = f"desired {name}" if name in after else None
            changes.append(Change("unit", present, wanted))
        elif before.get(name) != after.get(name):
            shown = (f"{name}={values[name]}" if name in values else None for values in (before, after))
            changes.append(Change("unit", *shown))
    return tuple(changes) or (Change("unit", "present order", "desired order"),)


def _selects_fencing_on_proof(unit: str) -> bool:
    return f"/away --fence {ON_PROOF_OPTION}" in unit


def _without_fencing_on_proof(unit: str) -> str:
    """Return the unit without the lines that need no restart because the watcher can start beside a running server."""
    return (_FENCE_LINES.sub("", unit) if _selects_fencing_on_proof(unit) else unit).replace(FENCING_OFF_COMMENT, "")


def _joined_directives(unit: str) -> dict[str, str]:
    """Return the values of each directive, joined by spaces.

    A Procfile entry counts as ``ExecStart``. Comments are collected under ``comment``.
    """
    comments = list_comments(unit)
    values = {"comment": comments} if comments else {}
    for directive in parse_unit(unit):
        values.setdefault(directive.name or "ExecStart", []).append(directive.value)
    return {name: " ".join(lines) for name, lines in values.items()}


def start_overrides(drop_in: str, read: t.Callable[[str], t.Mapping[str, str]]) -> tuple[str, ...]:
    """Return the distinct names of the variables and directives with which a drop-in changes how etcd starts.

    ``drop_in`` is the text of the drop-in. ``read`` receives the value of ``EnvironmentFile`` unchanged, including any
    leading ``-``, and returns the file's variables.
    """
    found: list[str] = []
    for directive, value in [(name, value) for name, values in parse_directives(drop_in).items() for value in values]:
        words = split_words(value)
        if directive == "Environment":
            names = [word.partition("=")[0] for word in words if word.startswith(_MANAGED_PREFIXES)]
            found += [name for name in names if name not in UNMANAGED_VARIABLES]
        elif (
            directive == "ExecStart"
            or (directive == "UnsetEnvironment" and any(word.startswith(_MANAGED_PREFIXES) for word in words))
            or (directive == "EnvironmentFile" and any(key.startswith(_MANAGED_PREFIXES) for key in read(value)))
        ):
            found.append(directive)
    return tuple(dict.fromkeys(found))


def split_words(value: str) -> list[str]:
    """Split the value of a directive into words as a shell does, or at whitespace if a quote is not closed."""
    try:
        return shlex.split(value)
    except ValueError:
        return value.split()


def path_on_host(unit: str, path: str) -> str:
    """Translate a path in the unit's container to the path on the host. Return a path outside all volumes unchanged.

    ``unit`` is the text of the unit.
    """
    return path_in_volume(unit, path) or path


def path_in_volume(unit: str, path: str) -> str:
    """Return the path on the host for a path in a volume of the unit's container, or else an empty string."""
    for outside, inside in _VOLUME.findall(unit):
        if path == inside:
            return str(outside)
        if path.startswith(inside.rstrip("/") + "/"):
            return posixpath.join(outside, posixpath.relpath(path, inside))
    return ""


def is_managed_stateless_unit(unit: str | None) -> bool:
    """Return whether a unit sets ``QUORUM_CONFIG_DIGEST``, as all managed proxy and dnsmasq units do."""
    return f"Environment={DIGEST}=" in (unit or "")


def has_fencing(unit: str | None, service: str) -> bool:
    """Return whether the unit file text ``unit`` starts the fencing watcher, judging by ``--unit=SERVICE-fence``."""
    return f"--unit={service}-fence " in (unit or "")


def has_strict_fencing(unit: str | None, service: str) -> bool:
    """Return whether a unit has fencing that also waits for strangers, as in all units up to release 1.6.0."""
    return has_fencing(unit, service) and not _selects_fencing_on_proof(unit or "")


def in_container(unit: str) -> bool:
    """Return whether the unit runs etcd in a container, judging by the engine's option ``--env-file``."""
    return "--env-file" in unit


def conflicting_drop_ins(
    drop_ins: t.Mapping[str, t.Sequence[str]], desired: str, environment: t.Mapping[str, str]
) -> list[str]:
    """Describe each drop-in that keeps the unit from starting the desired server, such as ``FILE has ExecStart``.

    ``drop_ins`` has the result of ``start_overrides`` for each file. A container receives only the variables on its
    command line, so only ``ExecStart`` conflicts with it. Variables in ``environment`` do not conflict, because the
    environment file takes precedence.
    """
    contained = in_container(desired)
    return [
        f"{path} has {', '.join(words)}"
        for path, overrides in sorted(drop_ins.items())
        for words in [[word for word in overrides if word == "ExecStart" or not (contained or word in environment)]]
        if words
    ]


def _significant_lines(unit: str) -> str:
    """Return the unit without comments and without the lines that do not require a restart."""
    unit = unit.replace(_WITHOUT_NO_NEW_PRIVILEGES, _WITH_NO_NEW_PRIVILEGES)
    for pattern, earlier_form in _FENCE_LINES_IN_DIGESTS:
        unit = pattern.sub(earlier_form, unit)
    lines = _LINES_THAT_NEED_NO_RESTART.sub("", _RESUME_LINES.sub("", _without_fencing_on_proof(unit))).splitlines()
    return "\n".join(line for line in lines if not line.startswith("#"))
