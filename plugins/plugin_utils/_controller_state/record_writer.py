# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the records in the controller's directories."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import shutil
import typing as t

from ...module_utils._core.errors import Refused
from ...module_utils._core.model import encode
from ...module_utils._instance.tls.lock_file import locked_directory
from ...module_utils._machine.files import write_atomically
from .._ansible.inventory_dir import existing_path, locked_against_move
from .._ansible.team_access import make_secret_directory
from .ownership import OWNER_FILE, is_default_directory, list_siblings, parent_of_hidden, read_directory, read_owner
from .ownership_evidence import (
    Directory,
    NamedCluster,
    Ownership,
    belongs_to_other_inventory,
    compare_with_owner,
    count_ties,
)
from .record_events import Assigned, Event, Observed, next_record


def update_record(path: str, event: Event) -> None:
    """Apply an event to a directory's record, and create the directory if needed.

    Write errors are ignored, because a read-only directory must not stop a run.

    :raises InvalidInput: the record is damaged.
    :raises Refused: another run has claimed the default directory for another cluster in the meantime.
    """
    previous = read_owner(path)
    if next_record(previous, event) == previous:
        return
    with contextlib.suppress(OSError), _locked_for_change(path) as directory:
        previous = read_owner(directory)
        if isinstance(event, Observed) and _is_taken(path, event.cluster):
            raise Refused(f"{path} now belongs to another cluster: {previous}.", remedy="Run again.")
        record = next_record(previous, event)
        if record is not None:
            write_atomically(os.path.join(directory, OWNER_FILE), render_owner(record), 0o644)


def _is_taken(path: str, cluster: NamedCluster) -> bool:
    is_foreign = compare_with_owner(cluster, read_directory(path)).verdict is Ownership.FOREIGN
    return is_foreign and is_default_directory(path, cluster.cluster)


def claim(path: str, cluster: NamedCluster) -> None:
    """Record the cluster as the owner of a default directory. A directory that the user has chosen has no owner.

    :raises Refused: another run has claimed the directory for another cluster in the meantime.
    """
    if is_default_directory(path, cluster.cluster):
        update_record(path, Observed(cluster))


def assign_directory(path: str, cluster: NamedCluster) -> None:
    """Record the cluster as the owner of a default directory, even if the directory has another owner.

    The cluster's record in a sibling directory is deleted. Write errors are ignored.
    """
    if not is_default_directory(path, cluster.cluster):
        return
    former = None
    for sibling in [read_directory(each) for each in list_siblings(path)]:
        if sibling.path != path and _is_previous_record(cluster, sibling):
            former = sibling.owner
            with contextlib.suppress(OSError), _locked_for_change(sibling.path) as own:
                os.unlink(os.path.join(own, OWNER_FILE))
    update_record(path, Assigned(cluster, former))


def _is_previous_record(cluster: NamedCluster, directory: Directory) -> bool:
    """Return whether a record is the cluster's. The record of another inventory may only have a reused address."""
    owner = directory.owner
    if owner is None or not count_ties(cluster, directory):
        return False
    return cluster.shares_id(owner) or (
        cluster.shares_address(owner) and not belongs_to_other_inventory(cluster, directory)
    )


@contextlib.contextmanager
def _locked_for_change(path: str) -> t.Iterator[str]:
    """Create a directory if needed, and yield its current path while it is locked against other runs.

    :raises OSError: the directory cannot be written.
    """
    with locked_against_move(path) as directory:
        make_secret_directory(parent_of_hidden(path))  # a custom directory is about to get keys or snapshots
        make_secret_directory(directory)
        with locked_directory(directory):
            yield directory


def claim_snapshot_directory(path: str, cluster: NamedCluster) -> None:
    """Claim a directory for snapshot copies, and move the cluster's snapshots there from the default directory.

    :raises Refused: another run has claimed the directory for another cluster in the meantime.
    :raises OSError: a snapshot cannot be moved.
    """
    claim(path, cluster)
    default = os.path.join(os.path.dirname(path), cluster.cluster)
    if not is_default_directory(path, cluster.cluster) or path == default:
        return
    from ...module_utils._backup.snapshot.files import list_local_snapshots  # imported late: few runs need it

    # A host can report any ID, including the ID of the cluster that owns the default directory.
    own_ids = set(cluster.ids).difference((read_owner(default) or NamedCluster()).ids)
    for snapshot in list_local_snapshots(existing_path(default)):
        if snapshot.cluster_id in own_ids:
            target = os.path.join(path, os.path.basename(snapshot.path))
            # Copy the metadata first, because a snapshot only counts together with its metadata.
            shutil.copy2(f"{snapshot.path}.json", f"{target}.json")
            os.replace(snapshot.path, target)
            os.unlink(f"{snapshot.path}.json")


def render_owner(owner: NamedCluster) -> str:
    """Render ``cluster.json``, without the fields that describe a run, and with ``is_empty`` only if it matters."""
    omitted = {field.name for field in dataclasses.fields(owner) if not field.compare}
    omitted |= set() if owner.is_empty and owner.ids else {"is_empty"}
    recorded = {name: value for name, value in encode(owner).items() if name not in omitted and value is not None}
    return json.dumps(recorded, indent=1) + "\n"
