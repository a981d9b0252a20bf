# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a cluster's own authorities, and separates clusters that have had the same directory.

Released versions gave it to all clusters of one name beside an inventory. The first one that runs keeps it. Another one
gets a copy, and replaces the authorities there like with ``etcd_tls_new_authority``.
"""

from __future__ import annotations

import contextlib
import functools
import os
import shlex
import typing as t

from ....module_utils._core.errors import InvalidInput
from ....module_utils._core.identity import Identity
from ..ownership import free_directory, give, is_default, own_directory, owner_of, read_directory, text_of
from ..ownership_evidence import NamedCluster, belongs_to_other_inventory
from . import certificates
from .directory import CLIENTS, Directory, Trust

if t.TYPE_CHECKING:
    from cryptography import x509

_ALL_NEW = (
    "the certificate authorities of the restored cluster are not beside the inventory, so all its applications need "
    "new certificates, from {path}. If you have the former directory, run with -e etcd_tls_dir=DIRECTORY "
    "-e etcd_tls_new_authority=true"
)
_SUCCESSOR = (
    "applications of the cluster with {owner} go on with their certificates, as this one takes its place. If that one "
    "still runs, each of the two accepts the other's applications: then give this one authorities of its own, with "
    "-e etcd_tls_dir={free} -e etcd_tls_new_authority=true"
)


class OwnAuthorities(t.NamedTuple):
    """``path`` is the directory. ``replaces``: another cluster has the same authority, and this one gets a new one.

    ``note`` is what is left to do for that.
    """

    path: str
    replaces: bool = False
    note: str = ""


def own_authorities(
    path: str,
    cluster: NamedCluster,
    accepted: t.Iterable[str],
    open_directory: t.Callable[[str], Directory],
    *,
    is_certified: t.Callable[[t.Sequence[x509.Certificate]], bool],
    restored: Identity | None = None,
    check_mode: bool,
) -> OwnAuthorities:
    """The authorities of a cluster.

    :param path: the directory by the variables.
    :param accepted: the files with the authorities that members accept from clients.
    :param is_certified: whether one of some CAs has signed a member's certificate for its address in the inventory.
    :param restored: whose snapshot the cluster gets, if one is restored.
    :raises InvalidInput: it cannot be decided whose a directory is.
    """
    directory = open_directory(path)
    if directory.is_given:
        return OwnAuthorities(path)
    if directory.is_chosen:
        path = os.path.abspath(os.path.expanduser(path))
    note_on = functools.partial(_note, cluster=cluster, restored=restored, open_directory=open_directory)
    known_to_members = [certificate for text in accepted for certificate in certificates.read_certificates(text)]
    owner = owner_of(path) if is_default(path, cluster) else None
    if directory.is_chosen and not (owner and belongs_to_other_inventory(cluster, read_directory(path))):
        if not check_mode:
            give(path, cluster)
        return OwnAuthorities(path, note="" if _trust(open_directory(path)) else note_on(path))
    chosen = _trust(open_directory(path)) if directory.is_chosen else None
    if chosen is not None:
        known_to_members = [chosen.authority]

    def accepts(directory: str) -> bool:
        trust = _trust(open_directory(directory)) if known_to_members else None
        if trust is None or not _has(known_to_members, trust):
            return False
        return chosen is not None or is_certified((trust.authority, *trust.previous))

    def is_used(directory: str) -> bool:
        with contextlib.suppress(InvalidInput):
            trusts = open_directory(directory).trusts() or {}
            return any(certificates.is_generated(trust.authority) for trust in trusts.values())
        return True

    target, shared = own_directory(path, cluster, accepts, restored=restored, is_used=is_used, signs=True)
    if target == path:
        return OwnAuthorities(path, note=note_on(path))
    if shared and not check_mode:
        open_directory(shared).copy_to(target, text_of(cluster))
    own = path if shared and check_mode else target
    replaces, note = _separation(own, path, owner, target, open_directory)
    return OwnAuthorities(own, replaces, note or note_on(own))


def _separation(
    own: str, path: str, owner: NamedCluster | None, target: str, open_directory: t.Callable[[str], Directory]
) -> tuple[bool, str]:
    """Whether a cluster has the same authority as another one, and what is left to do if it has, or had."""
    present, theirs = (_trust(open_directory(each)) for each in (own, path))
    if theirs is None or not certificates.is_generated(theirs.authority):
        return False, ""
    other = f"the cluster with {owner}" if owner else "another cluster"
    replaces = present is not None and certificates.has_same_key(present.authority, theirs.authority)
    if replaces or (present is not None and _has(present.previous, theirs)):
        return replaces, (
            f"{path} was also for {other}. This cluster has authorities of its own in {target} now, and all "
            "applications go on with their certificates. Give those of this cluster new ones from there, then remove "
            f"previous-{CLIENTS}.crt there and run again: applications of the other cluster are rejected from then on"
        )
    if certificates.has_issued(theirs.authority, open_directory(own).read(f"{CLIENTS}-cross.crt") or ""):
        return False, (
            f"applications of this cluster are still accepted by {other}, with which it has shared an authority, until "
            "that has a new one, too: run it with -e etcd_tls_new_authority=true"
        )
    return False, ""


def _note(
    path: str, cluster: NamedCluster, restored: Identity | None, open_directory: t.Callable[[str], Directory]
) -> str:
    """What follows for applications if the machines of a cluster are new."""
    if cluster.ids or not is_default(path, cluster):
        return ""
    if _trust(open_directory(path)) is None:
        return _ALL_NEW.format(path=path) if restored else ""
    owner = owner_of(path)
    if owner is None or cluster.shares_address(owner):
        return ""
    return _SUCCESSOR.format(owner=owner, free=shlex.quote(free_directory(path)))


def _trust(directory: Directory) -> Trust | None:
    with contextlib.suppress(InvalidInput):  # is reported where the file is used
        return (directory.trusts() or {}).get(CLIENTS)
    return None


def _has(authorities: t.Iterable[t.Any], trust: Trust) -> bool:
    """Whether the present or the previous authority of a directory is among these."""
    own = (trust.authority, *trust.previous)
    return any(certificates.has_same_key(authority, other) for authority in authorities for other in own)
