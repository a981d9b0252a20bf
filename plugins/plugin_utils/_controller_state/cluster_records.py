# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and write the records from which a run with empty hosts learns that its cluster has had data.

The ``cluster.json`` in a default CA directory is such a record. A cluster without that directory gets
``.etcd/cluster-records/CLUSTER/cluster.json`` instead, either next to the inventory or inside a custom directory, which
several clusters may share.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from .._ansible.inventory_dir import HIDDEN
from .._ansible.team_access import make_secret_directory
from .ownership import (
    change_owner,
    is_default_directory,
    list_siblings,
    read_directory,
    read_owner,
    unused_sibling_directory,
)
from .ownership_evidence import Directory, NamedCluster, belongs_to_other_inventory, choose_record, is_record_of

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

    def find_lost_cluster(self) -> Directory | None:
        """Return a directory whose record says that the cluster has data, which the hosts do not have.

        :raises InvalidInput: a record is damaged.
        """
        return next((each for each in self._list_own() if each.owner is not None and each.owner.has_data), None)

    def list_recorded_ids(self, main_path: str = "", *, even_if_destroyed: bool = False) -> tuple[str, ...]:
        """Return the IDs of a cluster that has data, with the current ID first, or nothing if the records disagree.

        A cloned disk has the ID in another inventory's record, so that record does not count.

        :param main_path: the directory with the record that runs update.
        :raises InvalidInput: a record is damaged.
        """
        owners = []
        for directory in sorted(self._list_own(), key=lambda directory: directory.path != main_path):
            owner, is_separate = directory.owner, os.path.basename(os.path.dirname(directory.path)) == _RECORDS
            cluster = self._identify_in(directory.path) if is_separate else self.cluster
            if owner is None or owner.cluster != cluster.cluster or belongs_to_other_inventory(cluster, directory):
                continue
            if owner.has_data or (even_if_destroyed and owner.ids):
                owners.append(owner)
        if not owners:
            return ()
        main = owners[0]
        histories = [main.ids, *(each.ids for each in owners if main.shares_id(each) and each.ids[0] not in main.ids)]
        former_ids = {cluster_id for ids in histories for cluster_id in ids[1:]}
        current_ids = {ids[0] for ids in histories} - former_ids
        return (*current_ids, *sorted(former_ids)) if len(current_ids) == 1 else ()

    def list_recorded_addresses(self) -> tuple[str, ...]:
        """Return the members' addresses in all records that have one of the cluster's IDs.

        :raises InvalidInput: a record is damaged.
        """
        owners = filter(None, (directory.owner for directory in self._list_own()))
        return tuple(sorted({each for owner in owners if self.cluster.shares_id(owner) for each in owner.addresses}))

    def shares_tls_dir(self) -> bool:
        """Return whether the CA directory has a record of another cluster that has data.

        :raises InvalidInput: a record is damaged.
        """
        own_paths = {directory.path for directory in self._list_own()}
        paths = [self.tls_dir, *list_siblings(os.path.join(self.tls_dir, HIDDEN, _RECORDS, self.cluster.cluster))]
        owners = (read_owner(path) for path in paths if path not in own_paths)
        return any(owner is not None and owner.has_data for owner in owners)

    def mark_destroyed(self) -> None:
        """Record that the cluster has no data any more. Its IDs stay, because a restore finds its backups by them.

        :raises InvalidInput: a record is damaged.
        """
        for directory in self._list_own():
            if directory.owner is not None and directory.owner.has_data:
                change_owner(directory.path, lambda owner: owner and dataclasses.replace(owner, is_empty=True))

    def choose_directory(self, *, uses_tls_dir: bool) -> str:
        """Return the directory for the record of a cluster without a default CA directory, or else an empty string.

        A custom directory comes first, because it may outlast the inventory's directory, unless it is read-only.

        :raises InvalidInput: a record is damaged.
        """
        configured = filter(None, (self.tls_dir if uses_tls_dir else "", self.backup_fetch_dir))
        paths = [path for path in configured if not os.path.exists(path) or os.access(path, os.W_OK)]
        if not paths:
            return ""
        default = self._locate_record(min(paths, key=self._is_default))
        own = (directory.path for directory in self._select_own(list_siblings(default), self._identify_in(default)))
        return next(own, unused_sibling_directory(default) if read_directory(default).owner else default)

    def write(self, directory: str, *, complete: bool) -> None:
        """Update the record in the result of ``choose_directory``.

        :param complete: see ``choose_record``.
        :raises InvalidInput: the record is damaged.
        """
        with contextlib.suppress(OSError):
            make_secret_directory(_parent_of_hidden(directory))  # a custom directory is about to get keys or snapshots
        cluster = self._identify_in(directory)
        change_owner(directory, lambda owner: choose_record(cluster, owner, complete=complete))

    def _list_own(self) -> t.Iterator[Directory]:
        """Yield the directories with a record of the cluster, or of a predecessor that its hosts have replaced."""
        if self.is_tls_dir_chosen and self._is_default(self.tls_dir):
            chosen = read_directory(self.tls_dir)
            if not belongs_to_other_inventory(self.cluster, chosen):
                yield chosen
        for configured in filter(None, (self.tls_dir, self.backup_fetch_dir)):
            record = self._locate_record(configured)
            yield from self._select_own(list_siblings(record), self._identify_in(record))
            if self._is_default(configured):
                # The user's choice of CAs overrules what the name of the inventory file suggests.
                yield from self._select_own(
                    list_siblings(configured), self.cluster, trusts_file=not self.is_tls_dir_chosen
                )
            else:
                yield from self._select_own([configured], self.cluster)  # a default directory that was moved

    def _select_own(
        self, paths: t.Iterable[str], cluster: NamedCluster, *, trusts_file: bool = True
    ) -> t.Iterator[Directory]:
        """Yield the cluster's records, and then the records that lack the ID of a cluster that was created again."""
        directories = [read_directory(path) for path in paths]
        for identity in (cluster, dataclasses.replace(cluster, ids=())):
            yield from (each for each in directories if is_record_of(identity, each, trusts_file=trusts_file))

    def _is_default(self, path: str) -> bool:
        return is_default_directory(path, self.cluster)

    def _locate_record(self, configured: str) -> str:
        """Return the first choice for a separate record, given ``tls_dir`` or ``backup_fetch_dir``."""
        base = _parent_of_hidden(configured) if self._is_default(configured) else configured
        return os.path.join(base, HIDDEN, _RECORDS, self.cluster.cluster)

    def _identify_in(self, record: str) -> NamedCluster:
        """Return the cluster with the paths of its inventory files relative to a record's place.

        Names are not enough, because ``prod/hosts.yml`` and ``staging/hosts.yml`` may share a custom directory.
        """
        base = _parent_of_hidden(record)
        inventories = {os.path.relpath(path, base) for path in self.inventory_files}
        return dataclasses.replace(self.cluster, inventories=tuple(sorted(inventories)))


def _parent_of_hidden(path: str) -> str:
    return path.rpartition(f"/{HIDDEN}/")[0] or "/"
