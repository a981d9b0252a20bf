# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine the copies of a cluster's ``cluster.json`` into one record. This module does no I/O."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ...module_utils._core.identity import Identity, known_ids
from ...module_utils._core.settings.compaction import Compaction
from .ownership_evidence import NamedCluster


class Copy(t.NamedTuple):
    """A directory's record that may describe the cluster.

    :ivar is_foreign: the record has another cluster name, or belongs to another inventory that still exists.
    """

    directory: str
    owner: NamedCluster
    is_foreign: bool = False


@dataclasses.dataclass(frozen=True)
class Record(Identity):
    """What the controller remembers about a cluster. Without ``ids``, it remembers nothing.

    :ivar source: the directory of the copy with the current ID.
    :ivar identifies_data: whether data with the first ID is this inventory's current data, and not that of a clone.
    """

    source: str = ""
    has_data: bool = False
    identifies_data: bool = False
    compaction: Compaction | None = dataclasses.field(default=None, hash=False)


def combine_copies(copies: t.Sequence[Copy]) -> Record:
    """Return the main copy, with the IDs and addresses of the copies that share an ID with the main copy.

    A restore records its ID in the backup directory first, so another copy may have a newer ID. A drill's record also
    has its original's IDs, so the copies of other inventories only add addresses.

    :param copies: the copy that runs update, if it exists, followed by the other copies.
    """
    with_ids = [copy for copy in copies if copy.owner.ids]
    if not with_ids:
        return Record()
    main = min(with_ids, key=lambda copy: (not copy.owner.has_data, copy.is_foreign))
    related = [copy for copy in with_ids if copy.owner.shares_id(main.owner)]
    own = [main, *(copy for copy in related if not copy.is_foreign and _has_same_inventory(copy.owner, main.owner))]
    candidates = [main, *(copy for copy in own if copy.owner.ids[0] not in main.owner.ids)]
    former_ids = {cluster_id for copy in candidates for cluster_id in copy.owner.ids[1:]}
    newest = [copy for copy in candidates if copy.owner.ids[0] not in former_ids]
    is_certain = len({copy.owner.ids[0] for copy in newest}) == 1
    current = newest[0] if is_certain else main
    return Record(
        ids=known_ids(cluster_id for copy in (current, *own) for cluster_id in copy.owner.ids),
        addresses=tuple(sorted({address for copy in related for address in copy.owner.addresses})),
        members=main.owner.members,
        source=current.directory,
        has_data=main.owner.has_data,
        identifies_data=is_certain and not main.is_foreign,
        compaction=current.owner.compaction,
    )


def _has_same_inventory(first: NamedCluster, second: NamedCluster) -> bool:
    """Return whether two records have the name of an inventory file in common, or cannot be compared."""
    names, other_names = ({os.path.basename(path) for path in each.inventories} for each in (first, second))
    return not (names and other_names) or not names.isdisjoint(other_names)
