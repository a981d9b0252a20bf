# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and render ``backup.json``, the configuration of an instance's backup schedule. This module does no I/O.

The host tool must work with the files of all releases, so the keys never change.
"""

from __future__ import annotations

import dataclasses
import json
import posixpath
import typing as t

FILE_NAME = "backup.json"

T = t.TypeVar("T")


@dataclasses.dataclass(frozen=True)
class UnmanagedServer:
    """A server that the role has not set up, so that no ``etcd.env`` describes it.

    :ivar programs: the directory with the binaries.
    :ivar connection: the ``ETCDCTL_*`` variables, without a login.
    :ivar certificates: the paths of the certificates that the server presents, as far as they are known.
    """

    data_dir: str = ""
    wal_dir: str | None = None
    programs: str = ""
    connection: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    certificates: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class BackupConfig:
    """The settings of a backup schedule. A setting that the file lacks, or that is invalid, is 0 or empty.

    :ivar log_every_seconds: the interval of the WAL archive, or 0 without an archive.
    :ivar offset_seconds: how long after the start of a period the timer fires.
    :ivar is_default: whether the user has not asked for the schedule, see ``_backup.retention``.
    """

    cluster: str = ""
    service: str = ""
    config_dir: str = ""
    directory: str = ""
    metrics_dir: str = ""
    every_seconds: int = 0
    keep_seconds: int = 0
    log_every_seconds: int = 0
    offset_seconds: int = 0
    is_default: bool = False
    server: UnmanagedServer | None = None

    @classmethod
    def parse(cls, text: str, config_dir: str = "") -> BackupConfig:
        """Return the settings in the text of a file, which may be damaged.

        :param config_dir: the directory of the file, which early releases have not recorded.
        """
        try:
            values = dict(json.loads(text))
        except (TypeError, ValueError):
            values = {}

        def read(key: str, empty: T) -> T:
            value = values.get(key)
            return value if isinstance(value, type(empty)) else empty

        server = UnmanagedServer(
            data_dir=read("data_dir", ""),
            wal_dir=read("wal_dir", "") or None,
            programs=read("programs", ""),
            connection=read("connection", {}),
            certificates=tuple(read("certificates", [])),
        )
        return cls(
            cluster=str(values.get("cluster") or ""),
            service=read("service", ""),
            config_dir=read("config_dir", "") or config_dir,
            directory=read("directory", ""),
            metrics_dir=read("metrics", ""),
            every_seconds=max(read("every", 0), 0),
            keep_seconds=max(read("keep", 0), 0),
            log_every_seconds=max(read("log_every", 0), 0),
            offset_seconds=read("offset", 0),
            is_default=values.get("default") is True,
            server=server if server != UnmanagedServer() else None,
        )

    def render(self) -> str:
        """Return the text of the file."""
        values: dict[str, object] = {
            "cluster": self.cluster,
            "service": self.service,
            "config_dir": self.config_dir,
            "directory": self.directory,
            "metrics": self.metrics_dir,
            "every": self.every_seconds,
            "keep": self.keep_seconds,
            "offset": self.offset_seconds,
        }
        if self.log_every_seconds:
            values["log_every"] = self.log_every_seconds
        if self.is_default:
            values["default"] = True
        if self.server is not None:
            values.update(dataclasses.asdict(self.server))
            if not self.server.certificates:
                del values["certificates"]
        return json.dumps(values, indent=1, sort_keys=True) + "\n"

    @property
    def path(self) -> str:
        """The path of the file."""
        return posixpath.join(self.config_dir, FILE_NAME)

    @property
    def is_complete(self) -> bool:
        """Whether the settings suffice to take and expire backups."""
        return all((self.cluster, self.directory, self.every_seconds, self.keep_seconds))
