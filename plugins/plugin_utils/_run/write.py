# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Change the controller's directories for a cluster whose plan has been accepted."""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils._core.errors import Refused
from .._ansible.hosts import PlayHost
from .._ansible.inventory_dir import ignore_earlier_snapshots_in_git, inventory_sources, move_out_of_inventory
from .._backups.recorded_ids import remember_ids
from .._controller_state.record_writer import assign_directory, claim_snapshot_directory, render_owner, update_record
from .._desired.spec_fields import cluster_values
from .._tls.client_access import record_requested_revocations
from .._tls.directory import Directory
from .._tls.operator import write_operator_files
from .decision import ClusterInput, Writes
from .read import Run


def write(writes: Writes, given: ClusterInput, directory: Directory) -> None:
    """Carry out the writes of a decision. New CAs are the last write, because another decision follows them.

    :raises Refused: a directory cannot be written, or another run has claimed it.
    """
    cluster, common = given.cluster, cluster_values(given.cluster.specs)
    if writes.assigns_ca_directory:
        assign_directory(common.tls_dir, cluster.owner)
    for path, observed in writes.observations.items():
        update_record(path, observed)
    if writes.cas is not None:
        directory.apply(writes.cas, given.now)
        return
    if writes.operator_urls is not None:
        directory.encrypt_keys()
        record_requested_revocations(cluster, directory)
        with contextlib.suppress(Refused):  # a read-only directory must not stop a run
            directory.ignore_plaintext_keys()
        write_operator_files(directory, writes.operator_urls, given.now)
    if writes.claims_fetch_dir:
        claim_snapshot_directory(common.backup_fetch_dir, cluster.owner)
    if writes.records_ids:
        remember_ids(cluster)


def copy_shared_cas(given: ClusterInput, shared: Directory) -> None:
    """Give a cluster its own copy of the CA directory that it has shared with another cluster."""
    shared.copy_to(given.ca_directory.copy_target, render_owner(given.cluster.owner))


def tidy_directories(name: str, run: Run) -> tuple[list[str], list[str]]:
    """Keep a cluster's TLS and backup directories out of the inventory, and its earlier snapshots out of git.

    Return the notes about moved directories, and the warnings. Check mode changes nothing.
    """
    directories = controller_directories(host for host in run.hosts if host.known.cluster == name)
    notes, warnings = move_out_of_inventory(directories, inventory_sources(run.variables), check_mode=run.check_mode)
    for directory, variable in directories.items():
        if variable == "etcd_backup_fetch_dir" and not run.check_mode:
            ignore_earlier_snapshots_in_git(directory)
    return notes, warnings


def controller_directories(hosts: t.Iterable[PlayHost]) -> dict[str, str]:
    """Map each TLS or backup directory that the hosts use on the controller to the name of its variable."""
    specs, names = [host.spec for host in hosts if host.spec], ("tls_dir", "backup_fetch_dir")
    return {str(spec[name]): f"etcd_{name}" for spec in specs for name in names if spec.get(name)}
