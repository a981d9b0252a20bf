# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe a backup schedule without its secrets, and compare it with the desired schedule. This module does no I/O.

The comparison uses digests, and runs on the host. The secrets in ``backup.env`` and their digests therefore never
appear in a result, and a host that only is observed receives no restic password.
"""

from __future__ import annotations

import dataclasses
import hashlib
import re
import typing as t

from .backup_config import BackupConfig
from .settings.envfile import parse
from .unrequested_snapshots import UnrequestedSnapshot

MASK = "********"
REPOSITORY = "RESTIC_REPOSITORY"
LOGIN_USER, LOGIN_PASSWORD = "ETCDCTL_USER", "ETCDCTL_PASSWORD"

# A difference is one of these words, the kind of a file such as ``timer``, or the result of ``variable_difference``.
STOPPED, HOST_TOOL, DIRECTORY_OWNER = "stopped", "host_tool", "directory_owner"
SECRETS_EXPOSED = "secrets_exposed"

_MAX_NAMED_SNAPSHOTS = 3

# restic's back ends and rclone read many variables, so any variable that is not listed here counts as a secret.
_PUBLIC_VARIABLES = (LOGIN_USER, "RESTIC_REPOSITORY_FILE", "RESTIC_PASSWORD_FILE", "RESTIC_CACERT", "SSL_CERT_FILE")
_SFTP_WITHOUT_PASSWORD = re.compile(r"sftp:(//)?[\w.-]+@[^@]*")
_BACKEND_AND_SCHEME = re.compile(r"(\w+:)?(\w+://|//)?")
# The query of a URL, and the parameters of an rclone connection string.
_PARAMETERS = re.compile(r"(\?|,(?=[^,]*=)).*", re.DOTALL)


@dataclasses.dataclass(frozen=True)
class ObservedSchedule:
    """The backup schedule that is installed on a host. See ``server.schedule`` in the module ``server_info``."""

    cluster: str = ""
    every: int = 0
    log_every: int = 0
    keep: int = 0
    directory: str = ""
    metrics_dir: str = ""
    variables: t.Dict[str, str] = dataclasses.field(default_factory=dict)
    differences: t.Optional[t.Tuple[str, ...]] = None
    expiring: t.Optional[int] = None
    default: bool = False


@dataclasses.dataclass(frozen=True)
class RepositoryProof:
    """What a host has seen in the restic repository. See ``server.repository`` in the module ``server_info``."""

    location: str = ""
    cluster_id: str = ""
    checked: float = 0.0
    snapshot_time: float = 0.0
    restorable_until: float = 0.0


@dataclasses.dataclass(frozen=True)
class ArchiveUsage:
    """The space that a WAL archive takes, the time that its pieces span, and its usual growth, or 0 if unknown."""

    size_bytes: int = 0
    age_seconds: float = 0.0
    hourly_bytes: int = 0


@dataclasses.dataclass(frozen=True)
class KeptSnapshot:
    """A snapshot in a host's backup directory, with its file name.

    :ivar is_protected: whether a schedule keeps it at any age.
    :ivar is_default: whether the default schedule has taken it.
    """

    name: str
    age_seconds: int
    size_bytes: int
    is_protected: bool = False
    is_default: bool = False


@dataclasses.dataclass(frozen=True)
class BackupUsage:
    """The space that the backups in a host's backup directory take.

    :ivar snapshot_bytes: the cluster's snapshots, including the temporary files of a running backup.
    :ivar other_snapshot_bytes: the snapshots of other clusters, which the cluster's schedule never deletes.
    :ivar members: the members that have taken the cluster's snapshots. Several members may share the directory.
    :ivar snapshots: the cluster's snapshots, newest first.
    :ivar other_snapshot_count: the number of the snapshots of other clusters.
    :ivar unrequested: the snapshots of all clusters that nobody has asked for.
    """

    snapshot_bytes: int = 0
    other_snapshot_bytes: int = 0
    members: t.Tuple[str, ...] = ()
    archive: ArchiveUsage = dataclasses.field(default_factory=ArchiveUsage)
    snapshots: t.Tuple[KeptSnapshot, ...] = ()
    other_snapshot_count: int = 0
    unrequested: t.Tuple[UnrequestedSnapshot, ...] = ()

    @property
    def total_bytes(self) -> int:
        """The space of all snapshots and of the cluster's WAL archive."""
        return self.snapshot_bytes + self.other_snapshot_bytes + self.archive.size_bytes

    def advise_deletion(self, directory: str, missing_bytes: int) -> str:
        """Return a sentence that names the oldest snapshots that free this space, or as much of it as possible."""
        chosen: list[KeptSnapshot] = []
        for snapshot in reversed(self.snapshots):
            if not snapshot.is_protected and missing_bytes > 0:
                chosen.append(snapshot)
                missing_bytes -= snapshot.size_bytes
        if not chosen:
            return ""
        names = ", ".join(snapshot.name for snapshot in chosen[:_MAX_NAMED_SNAPSHOTS])
        unnamed_count = len(chosen) - _MAX_NAMED_SNAPSHOTS
        more = f", and {unnamed_count} more up to {chosen[-1].name}" if unnamed_count > 0 else ""
        return f" If you do not need the oldest snapshots in {directory}, you can delete {names}{more}."


def repository_location(variables: t.Mapping[str, str]) -> str:
    """Return the location of the repository, or the file with the location, from the result of ``mask_variables``."""
    return variables.get(REPOSITORY) or variables.get(f"{REPOSITORY}_FILE", "")


def describe_schedule(files: t.Mapping[str, str]) -> ObservedSchedule:
    """Return the settings in a schedule's files, which any release may have written.

    A setting that is missing or invalid is 0 or empty.
    """
    config = BackupConfig.parse(files.get("config", ""))
    return ObservedSchedule(
        cluster=config.cluster,
        every=config.every_seconds,
        log_every=config.log_every_seconds,
        keep=config.keep_seconds,
        directory=config.directory,
        metrics_dir=config.metrics_dir,
        default=config.is_default,
        variables=mask_variables(parse(files.get("environment", ""))),
    )


def mask_variables(variables: t.Mapping[str, object]) -> dict[str, str]:
    """Return the environment variables of a schedule with ``MASK`` in place of everything that may be a secret."""
    return {str(name): _mask_variable(name, str(value)) for name, value in variables.items()}


def _mask_variable(name: str, value: str) -> str:
    if name == REPOSITORY:
        return _mask_repository(value)
    return value if name in _PUBLIC_VARIABLES else MASK


def _mask_repository(location: str) -> str:
    """Mask the credentials and parameters in the location of a repository.

    The user name in a URL is masked too, because it may be an access key or a token.
    """
    if location.startswith(("/", "local:")):
        return location
    if "@" in location and not _SFTP_WITHOUT_PASSWORD.fullmatch(location):
        prefix = t.cast("t.Match[str]", _BACKEND_AND_SCHEME.match(location)).group()
        credentials, _at, server = location[len(prefix) :].rpartition("@")
        # An "@" inside a parameter is followed by more of that parameter, and not by a server.
        location = (
            f"{prefix}{MASK}" if "=" in credentials and _PARAMETERS.search(credentials) else f"{prefix}{MASK}@{server}"
        )
    return _PARAMETERS.sub(rf"\g<1>{MASK}", location)


def variable_difference(name: str) -> str:
    """Return the difference that stands for a variable in ``backup.env``, such as ``environment.RESTIC_PASSWORD``."""
    return f"environment.{name}"


def compute_digests(files: t.Mapping[str, str]) -> dict[str, str]:
    """Return a digest of each of a schedule's files, and of each variable in its ``backup.env``."""
    variables = parse(files.get("environment", ""))
    parts = {**files, **{variable_difference(name): value for name, value in variables.items()}}
    return {name: hashlib.sha256(f"{name}\0{text}".encode()).hexdigest() for name, text in parts.items()}


def compare_digests(installed: t.Mapping[str, str], desired: t.Mapping[str, str]) -> list[str]:
    """Return the files and variables that are added, changed or removed, given two results of ``compute_digests``."""
    return sorted(name for name in {*installed, *desired} if installed.get(name) != desired.get(name))
