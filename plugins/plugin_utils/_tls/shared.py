# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find a cluster's own CA directory, and separate clusters that have shared a directory.

Earlier versions gave one directory to all clusters of the same name next to an inventory. The first cluster to run
keeps that directory. Any other cluster gets a copy, and rotates the CAs in the copy as with ``etcd_tls_new_authority``.
"""

from __future__ import annotations

import contextlib
import functools
import os
import shlex
import typing as t

from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.identity import Identity
from .._controller_state.ownership import (
    directory_of_copy,
    find_cluster_directory,
    is_default_directory,
    read_directory,
    read_owner,
    unused_sibling_directory,
)
from .._controller_state.ownership_evidence import NamedCluster, belongs_to_other_inventory
from . import certificates
from .directory import CLIENTS, Directory, Trust

if t.TYPE_CHECKING:
    from cryptography import x509

_NEW_CAS_NOTE = (
    "the CAs of the restored cluster are not next to the inventory, so all its applications need "
    "new certificates, from {path}. If you have the previous directory, run with -e etcd_tls_dir=DIRECTORY "
    "-e etcd_tls_new_authority=true"
)
_SUCCESSOR_NOTE = (
    "applications of the cluster with {owner} keep their certificates, because this cluster takes its place. If the "
    "old cluster still runs, each cluster accepts the other's applications: in that case, give this cluster its own "
    "CAs with -e etcd_tls_dir={free} -e etcd_tls_new_authority=true"
)


class ClusterCADirectory(t.NamedTuple):
    """The CA directory that a cluster uses.

    :ivar replaces: another cluster has the same CA, so this cluster must rotate its CAs.
    :ivar note: a message about the consequences for applications, and about what the user still has to do.
    :ivar is_copied: the CAs are copied from a shared directory in this run.
    :ivar copy_target: where the CAs in ``path`` must be copied before the cluster uses them.
    :ivar is_assigned: the user has named the directory, whose record must name the cluster.
    """

    path: str
    replaces: bool = False
    note: str = ""
    is_copied: bool = False
    copy_target: str = ""
    is_assigned: bool = False


def find_ca_directory(
    path: str,
    cluster: NamedCluster,
    accepted: t.Iterable[str],
    open_directory: t.Callable[[str], Directory],
    *,
    is_certified: t.Callable[[t.Sequence[x509.Certificate]], bool],
    restored: Identity | None = None,
    is_copy: bool = False,
    copied_to: str = "",
) -> ClusterCADirectory:
    """Return the CA directory of a cluster, whether it must rotate a shared CA, and a note about its applications.

    Nothing is written.

    :param path: the directory that ``etcd_tls_dir`` names.
    :param accepted: the contents of the CA files with which the members verify clients.
    :param is_certified: returns whether any of the given CAs has signed a member's certificate for its inventory
        address.
    :param restored: the cluster whose snapshot is being restored, if any.
    :param is_copy: whether the run restores a copy, which gets its own CAs unless the user names a directory.
    :param copied_to: the ``copy_target`` of an earlier result, once the CAs are there.
    :raises InvalidInput: the owner of a directory is uncertain.
    """
    directory = open_directory(path)
    if directory.is_given:
        return ClusterCADirectory(path)
    if directory.is_chosen:
        path = os.path.abspath(os.path.expanduser(path))
    note_on = functools.partial(_new_machines_note, cluster=cluster, restored=restored, open_directory=open_directory)
    known_to_members = [certificate for text in accepted for certificate in certificates.read_certificates(text)]
    owner = read_owner(path) if is_default_directory(path, cluster.cluster) else None
    if directory.is_chosen and not (owner and belongs_to_other_inventory(cluster, read_directory(path))):
        return ClusterCADirectory(
            path, note="" if _client_trust(open_directory(path)) else note_on(path), is_assigned=True
        )
    chosen = _client_trust(open_directory(path)) if directory.is_chosen else None
    if chosen is not None:
        known_to_members = [chosen.authority]

    def accepts(directory: str) -> bool:
        """Return whether the members trust the client CA in a directory, and have a certificate from that CA.

        If the user has named a directory that has CAs, only compare the client CAs of both directories.
        """
        trust = _client_trust(open_directory(directory)) if known_to_members else None
        if trust is None or not _contains_ca(known_to_members, trust):
            return False
        return chosen is not None or is_certified((trust.authority, *trust.previous))

    def is_used(directory: str) -> bool:
        """Return whether a directory has a CA that the collection generated, or has unusable files."""
        with contextlib.suppress(InvalidInput):
            trusts = open_directory(directory).trusts() or {}
            return any(certificates.is_generated(trust.authority) for trust in trusts.values())
        return True

    if is_copy and not directory.is_chosen and not cluster.ids:
        return ClusterCADirectory(directory_of_copy(path, cluster, is_used, restored))
    target, shared = (
        (copied_to, path)
        if copied_to
        else find_cluster_directory(path, cluster, accepts, restored=restored, is_used=is_used, signs=True)
    )
    if target == path:
        return ClusterCADirectory(path, note=note_on(path))
    own = path if shared and not copied_to else target
    replaces, note = _check_shared_ca(own, path, owner, target, open_directory)
    return ClusterCADirectory(
        own, replaces, note or note_on(own), is_copied=bool(shared), copy_target="" if own == target else target
    )


def _check_shared_ca(
    own: str, path: str, owner: NamedCluster | None, target: str, open_directory: t.Callable[[str], Directory]
) -> tuple[bool, str]:
    """Return whether the cluster still shares its client CA with another cluster, and a note on the remaining steps.

    :param own: the directory from which this cluster's CAs are read.
    :param path: the default directory, which belongs to the other cluster.
    :param owner: the other cluster, for the note, or ``None`` if ``path`` has no record.
    :param target: this cluster's directory, which may not exist yet.
    """
    present, theirs = (_client_trust(open_directory(each)) for each in (own, path))
    if theirs is None or not certificates.is_generated(theirs.authority):
        return False, ""
    other = f"the cluster with {owner}" if owner else "another cluster"
    replaces = present is not None and certificates.has_same_subject_and_key(present.authority, theirs.authority)
    if replaces or (present is not None and _contains_ca(present.previous, theirs)):
        return replaces, (
            f"{path} was shared with {other}. This cluster now has its own CAs in {target}, and all existing "
            "certificates still work. Give this cluster's applications new certificates from there, then remove "
            f"previous-{CLIENTS}.crt there and run again: applications of the other cluster are rejected from then on"
        )
    if certificates.has_issued(theirs.authority, open_directory(own).read(f"{CLIENTS}-cross.crt") or ""):
        return False, (
            f"applications of this cluster are still accepted by {other}, with which it has shared a CA, until "
            "that cluster has a new CA too: run that cluster with -e etcd_tls_new_authority=true"
        )
    return False, ""


def _new_machines_note(
    path: str, cluster: NamedCluster, restored: Identity | None, open_directory: t.Callable[[str], Directory]
) -> str:
    """Return a note on whether applications keep their certificates when a cluster has new machines, or ``""``.

    :param restored: the cluster whose snapshot is being restored, or ``None`` if the run restores nothing.
    """
    if cluster.ids or not is_default_directory(path, cluster.cluster):
        return ""
    if _client_trust(open_directory(path)) is None:
        return _NEW_CAS_NOTE.format(path=path) if restored else ""
    owner = read_owner(path)
    if owner is None or cluster.shares_address(owner):
        return ""
    return _SUCCESSOR_NOTE.format(owner=owner, free=shlex.quote(unused_sibling_directory(path)))


def _client_trust(directory: Directory) -> Trust | None:
    """Return a directory's ``Trust`` for clients, or ``None`` if the CAs are missing or unusable."""
    with contextlib.suppress(InvalidInput):  # the error is reported later, when the file is used
        return (directory.trusts() or {}).get(CLIENTS)
    return None


def _contains_ca(authorities: t.Iterable[t.Any], trust: Trust) -> bool:
    """Return whether ``authorities`` includes the current or the previous CA of ``trust``, by subject and key."""
    own = (trust.authority, *trust.previous)
    return any(certificates.has_same_subject_and_key(authority, other) for authority in authorities for other in own)
