# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look for a lost cluster's backups (``state=listed``), and for members on old machines (``lost`` and ``gone``)."""

from __future__ import annotations

import time
import typing as t

from ..._core.errors import Refused
from ..._core.lineage import Trace
from ..._core.text import format_extra_vars_option
from ..snapshot.files import RepositoryMissing, SnapshotError
from ..wal_archive.candidates import describe_cluster
from .request import RestoreRequest, Result

_LIST_TIMEOUT_SECONDS = 20.0  # how long a repository may be unresponsive before a bootstrap


def check_for_previous_backups(request: RestoreRequest) -> Result:
    """Search the restic repository for backups with the cluster's name or identity, and describe them in ``progress``.

    An unreadable repository must not prevent the bootstrap, so its error is only described.
    """
    problem, found = "", []
    repository = request.open_repository(silence=_LIST_TIMEOUT_SECONDS, patience=0.0)
    try:
        repository.identify()
        found = repository.list_similar_clusters()
    except RepositoryMissing:
        pass
    except (SnapshotError, OSError, LookupError, TypeError, ValueError) as error:  # other tools may store any data
        problem = str(error)
    return {"changed": False, "actions": [], "progress": format_bootstrap_notice(request.cluster, found, problem)}


def verify_cluster_is_lost(cluster: str, member_addresses: t.Sequence[str]) -> None:
    """Raise ``Refused`` if members of the cluster have answered."""
    if member_addresses:
        raise Refused(
            f"etcd_start_empty does not apply to the cluster {cluster}, because its members answer at "
            f"{', '.join(member_addresses)}.",
            code="cluster-lost",
            remedy="To keep that cluster, put its machines into the inventory. To replace it with an empty cluster, "
            "stop these machines, and run again.",
        )


def verify_old_machines_are_gone(cluster: str, member_addresses: t.Sequence[str]) -> None:
    """Raise ``Refused`` if members of the cluster have answered outside the inventory."""
    if member_addresses:
        raise Refused(
            f"etcd_old_machines_gone does not apply to the cluster {cluster}, because its members answer at "
            f"{', '.join(member_addresses)}.",
            code="data-copied",
            remedy="To keep that cluster, put its machines into the inventory. To move its members, stop these servers "
            "for good, and attach their own disks: a copy may lack acknowledged writes. To copy the cluster, restore a "
            "backup on empty hosts.",
        )


def format_bootstrap_notice(cluster: str, found: t.Sequence[Trace], problem: str = "") -> str:
    """Return the notice that a new, empty cluster is starting although the repository has the backups in ``found``.

    ``problem`` is why the repository could not be checked. The notice is empty if there is neither a problem nor a
    backup.
    """
    if problem:
        return f"cluster {cluster}: could not check the repository for backups of a previous cluster. {problem}"
    if not found:
        return ""
    newest = found[0]
    command = [
        "quorum.etcd.restore",
        format_extra_vars_option("etcd_restore", "@".join(["restic", *newest.identity.ids[:1]])),
    ]
    command += [format_extra_vars_option("etcd_cluster_name", newest.name)] if newest.name != cluster else []
    now = time.time()
    return "\n".join(
        [
            f"cluster {cluster}: a NEW, EMPTY cluster starts now, and the repository has backups of",
            *(f"    {describe_cluster(each, now)}" for each in found),
            f"  To restore that cluster instead: ansible-playbook … {' '.join(command)}",
        ]
    )
