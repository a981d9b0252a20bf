# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe one step of a restore on one host."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.left_behind_members import Succession
from ..._core.lineage import Restore, WantedCluster
from ..._core.settings.data_directories import DataDirectories
from ..._machine.service_user import Owner
from ..wal_archive.own_backups import OwnBackups

Result = t.Dict[str, t.Any]


@dataclasses.dataclass(frozen=True)
class RestoreRequest:
    """The options of the module ``restore``, which documents them. An empty string stands for an unset option.

    :ivar owner: the user and the group of the new data.
    :ivar planned: the option ``restore``.
    """

    owner: Owner
    service: str
    config_dir: str
    data_dir: str
    wal_dir: str = ""
    release: str = ""
    cluster: str = ""
    snapshot: str = ""
    keep: bool = False
    end_leases: bool = False
    check_mode: bool = False

    # Where the snapshot comes from
    source: str = "file"
    backups: str = ""
    surviving_wal: str = ""
    moment: float | None = None
    complete: bool = False
    allow_data_loss: bool = False
    copy_to: str = ""
    discard: bool = False
    identity: WantedCluster = dataclasses.field(default_factory=WantedCluster)
    planned: Restore = dataclasses.field(default_factory=Restore)
    restic: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict, repr=False)
    skip_entries: tuple[str, ...] = ()

    # The login of the run
    user: str = ""
    password: str = dataclasses.field(default="", repr=False)
    new_password: str = dataclasses.field(default="", repr=False)
    client_cert: str = ""

    # The member whose data is prepared
    name: str = ""
    peer_urls: tuple[str, ...] = ()
    initial_cluster: str = ""
    token: str = ""
    bump: int = 0
    former_ids: tuple[str, ...] = ()
    former_end: tuple[int, ...] = (0, 0)
    branches: tuple[str, ...] = ()
    former_ids_file: str = ""
    succession: Succession | None = None
    size: int | None = None
    quota: int = 0
    rehearse: bool = False

    @property
    def places(self) -> DataDirectories:
        """The directories that receive the restored data."""
        return DataDirectories.of(self.data_dir, self.wal_dir)

    @property
    def surviving_places(self) -> DataDirectories:
        """The directories in which the member's data was observed, for the source ``data``."""
        return DataDirectories.of(self.backups or self.data_dir, self.surviving_wal or self.wal_dir)

    def open_repository(self, **limits: t.Any) -> OwnBackups:
        """Return access to the cluster's backups in the restic repository, with the ``limits`` of ``OwnBackups``."""
        option = f"-e etcd_restore=restic@{'ID' if self.moment is None else 'TIME@ID'}"
        return OwnBackups(
            self.identity, self.cluster, self.restic, option=option, skipped_entries=self.skip_entries, **limits
        )
