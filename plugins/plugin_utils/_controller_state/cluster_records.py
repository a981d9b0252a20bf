# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and read the copies of a cluster's record.

The ``cluster.json`` in a default CA directory is the main copy. A cluster without that directory gets
``.etcd/cluster-records/CLUSTER/cluster.json`` instead, either next to the inventory or inside a custom directory, which
several clusters may share. A default backup directory has a further copy.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from ...module_utils._core.errors import InvalidInput
from .._ansible.inventory_dir import HIDDEN
from .ownership import (
    is_default_directory,
    list_siblings,
    parent_of_hidden,
    read_directory,
    read_owner,
    unused_sibling_directory,
)
from .ownership_evidence import Directory, NamedCluster, belongs_to_other_inventory, is_record_of
from .record import Copy

_RECORDS = "cluster-records"


@dataclasses.dataclass(frozen=True)
class ClusterRecords:
    """The places on the controller that may have a record of one cluster.

    :ivar tls_dir: an absolute path or an empty string, like ``backup_fetch_dir``.
    :ivar is_tls_dir_chosen: whether the user has said for this run which CA directory is the cluster's.
    """

    cluster: NamedCluster
    tls_dir: str
    backup_fetch_dir: str
    inventory_files: tuple[str, ...] = ()
    is_tls_dir_chosen: bool = False

    def list_copies(self, *, skips_damaged: bool = False) -> list[Copy]:
        """Return the records of the cluster, or of a predecessor that its hosts have replaced.

        :raises InvalidInput: a record is damaged.
        """
        copies = {}
        for cluster, directory in self._list_own(skips_damaged=skips_damaged):
            owner = directory.owner
            if owner is not None:
                is_foreign = owner.cluster != cluster.cluster or belongs_to_other_inventory(cluster, directory)
                copies[directory.path] = Copy(directory.path, owner, is_foreign)
        return list(copies.values())

    def shares_tls_dir(self, copies: t.Iterable[Copy]) -> bool:
        """Return whether the CA directory has a record of another cluster that has data.

        :raises InvalidInput: a record is damaged.
        """
        paths = {self.tls_dir, *list_siblings(os.path.join(self.tls_dir, HIDDEN, _RECORDS, self.cluster.cluster))}
        owners = map(read_owner, paths - {copy.directory for copy in copies})
        return any(owner is not None and owner.has_data for owner in owners)

    def choose_directory(self, *, uses_tls_dir: bool) -> str:
        """Return the directory of the copy that runs update, or an empty string if no directory can be written.

        A custom directory comes first, because it may outlast the inventory's directory, unless it is read-only.

        :raises InvalidInput: a record is damaged.
        """
        if uses_tls_dir and self._is_default(self.tls_dir):
            return self.tls_dir
        configured = filter(None, (self.tls_dir if uses_tls_dir else "", self.backup_fetch_dir))
        paths = [path for path in configured if not os.path.exists(path) or os.access(path, os.W_OK)]
        if not paths:
            return ""
        default = self._locate_record(min(paths, key=self._is_default))
        siblings = [read_directory(path) for path in list_siblings(default)]
        own = (directory.path for directory in _select_own(siblings, self.identify_in(default)))
        return next(own, unused_sibling_directory(default) if siblings[0].owner else default)

    def identify_in(self, directory: str) -> NamedCluster:
        """Return the cluster with the paths of its inventory files relative to the place of a separate record.

        Names are not enough, because ``prod/hosts.yml`` and ``staging/hosts.yml`` may share a custom directory.
        """
        inventories = {os.path.relpath(path, parent_of_hidden(directory)) for path in self.inventory_files}
        return dataclasses.replace(self.cluster, inventories=tuple(sorted(inventories)))

    def _list_own(self, *, skips_damaged: bool) -> t.Iterator[tuple[NamedCluster, Directory]]:
        """Yield the directories with a copy, each with the cluster as a record there names it."""

        def read(paths: t.Iterable[str]) -> list[Directory]:
            directories = []
            for path in paths:
                with contextlib.suppress(*([InvalidInput] if skips_damaged else [])):
                    directories.append(read_directory(path))
            return directories

        cluster = self.cluster
        if self.is_tls_dir_chosen and self._is_default(self.tls_dir):
            yield from (
                (cluster, each) for each in read([self.tls_dir]) if not belongs_to_other_inventory(cluster, each)
            )
        for configured in filter(None, (self.tls_dir, self.backup_fetch_dir)):
            record = self._locate_record(configured)
            named = self.identify_in(record)
            yield from ((named, each) for each in _select_own(read(list_siblings(record)), named))
            if self._is_default(configured):
                # The user's choice of CAs overrules what the name of the inventory file suggests.
                own = _select_own(read(list_siblings(configured)), cluster, trusts_file=not self.is_tls_dir_chosen)
            else:
                own = _select_own(read([configured]), cluster)  # a default directory that was moved
            yield from ((cluster, each) for each in own)

    def _is_default(self, path: str) -> bool:
        return is_default_directory(path, self.cluster.cluster)

    def _locate_record(self, configured: str) -> str:
        """Return the first choice for a separate record, given ``tls_dir`` or ``backup_fetch_dir``."""
        base = parent_of_hidden(configured) if self._is_default(configured) else configured
        return os.path.join(base, HIDDEN, _RECORDS, self.cluster.cluster)


def _select_own(
    directories: t.Sequence[Directory], cluster: NamedCluster, *, trusts_file: bool = True
) -> t.Iterator[Directory]:
    """Yield the cluster's records, and then the records that lack the ID of a cluster that was created again."""
    for identity in (cluster, dataclasses.replace(cluster, ids=())):
        yield from (each for each in directories if is_record_of(identity, each, trusts_file=trusts_file))
