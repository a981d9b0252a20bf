# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find which directories next to an inventory belong to a cluster.

Most clusters are called ``etcd``, even if ``prod.yml`` and ``staging.yml`` share a directory. So ``cluster.json``
records the owner of a directory, and a cluster whose name is taken gets a sibling, such as ``.etcd/pki/etcd-2``. A
directory that the user has chosen belongs to all clusters for which it was chosen.

This module reads the records on the controller. ``ownership_evidence`` makes the decisions.
"""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import json
import os
import re
import shlex
import typing as t

from ansible.errors import AnsibleError

from ...module_utils._core.address import url_host
from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.identity import Identity, known_ids
from ...module_utils._core.model import decode
from ...module_utils._machine.files import list_directory, read_text
from .._ansible.inventory_dir import HIDDEN, existing_path, follow_move
from .._desired.host_addresses import connection_address
from .._planner.refusals import refusal_headline
from .ownership_evidence import (
    Directory,
    NamedCluster,
    Ownership,
    PlayInventory,
    choose_directory,
    compare_among_siblings,
    compare_with_owner,
    is_from_version_1_0,
    is_unsupported_claim,
    match_play,
)

OWNER_FILE = "cluster.json"


def read_owner(directory: str) -> NamedCluster | None:
    """Return the recorded owner of a directory, or ``None`` if ``cluster.json`` is missing or unreadable.

    :raises InvalidInput: ``cluster.json`` is damaged, for example by a merge conflict.
    """
    path = os.path.join(existing_path(directory), OWNER_FILE)
    text = read_text(path)
    if not text:
        return None
    try:
        return decode(NamedCluster, json.loads(text))
    except (AttributeError, TypeError, ValueError) as error:
        raise InvalidInput(f"{path} cannot be read: {error}.", remedy="Correct it, or remove it.") from None


def read_directory(path: str) -> Directory:
    """Read what the files in and around a directory say about its owner."""
    owner = read_owner(path)
    if owner is None:
        endpoints = _etcdctl_variables(path).get("ETCDCTL_ENDPOINTS", "").split(",")
        hosts = frozenset(url_host(url) for url in endpoints if url)
        return Directory(path, is_original=is_original(path), endpoint_hosts=hosts)
    inventory_dir = path.rpartition(f"/{HIDDEN}/")[0]
    inventory_exists = any(os.path.exists(os.path.join(inventory_dir, name)) for name in owner.inventories)
    return Directory(path, owner, owner_inventory_exists=inventory_exists, is_original=is_original(path))


def find_cluster_directory(
    path: str,
    cluster: NamedCluster,
    accepts: t.Callable[[str], bool] = lambda _directory: False,
    *,
    restored: Identity | None = None,
    is_used: t.Callable[[str], bool] = lambda _directory: False,
    asks: bool = True,
    signs: bool = False,
    related: t.Sequence[Directory] = (),
) -> tuple[str, str]:
    """Return the directory of a cluster whose default directory is ``path``, and a directory whose CA it shares.

    The second value is empty if the cluster shares no CA. Nothing is created.

    :param accepts: returns whether the members trust the CA in a directory, and have a certificate from that CA.
    :param restored: the cluster whose snapshot is being restored, if the machines are new.
    :param is_used: returns whether a run has created CAs in a directory.
    :param asks: whether to raise an error if the owner is uncertain. Otherwise, the directory counts as the cluster's.
    :param signs: whether the directory's keys will sign certificates for the hosts. What the hosts report is then not
        enough evidence.
    :param related: further directories whose records may have the cluster's inventory file.
    :raises InvalidInput: the owner of a directory is uncertain, or a ``cluster.json`` is damaged.
    """
    if not is_default_directory(path, cluster.cluster):
        return path, ""
    directories = [read_directory(sibling) for sibling in list_siblings(path)]
    choice = choose_directory(
        cluster, directories, accepts=accepts, is_used=is_used, restored=restored, signs=signs, related=related
    )
    if choice is None:
        restores_old_snapshot = not cluster.ids and restored is not None and is_from_version_1_0(restored)
        shares_ca = accepts(path) or (restores_old_snapshot and is_used(path))
        return unused_sibling_directory(path), path if shares_ca else ""
    if choice.evidence.verdict is Ownership.UNKNOWN and asks:
        raise _uncertain_owner_error(
            cluster, choice.directory.path, choice.directory.owner, unused_sibling_directory(path)
        )
    return choice.directory.path, ""


def directory_of_copy(
    path: str, cluster: NamedCluster, is_used: t.Callable[[str], bool], original: Identity | None = None
) -> str:
    """Return the CA directory for a copy on empty hosts: the directory of an earlier copy there, or an unused one.

    The name of the inventory file proves nothing here, because a copy's inventory is made from its original's.

    :param original: the cluster whose snapshot is restored. Its record may have addresses that the copy now uses.
    """
    if not is_default_directory(path, cluster.cluster):
        return path
    owners = {sibling: read_owner(sibling) for sibling in list_siblings(path)}
    for sibling, owner in owners.items():
        if owner is None or (original is not None and not set(original.ids).isdisjoint(owner.ids)):
            continue
        is_there = set(cluster.inventory_addresses) <= set(owner.addresses)
        if is_there and compare_with_owner(cluster, read_directory(sibling)).verdict is Ownership.OWN:
            return sibling
    return unused_sibling_directory(path) if owners[path] or is_used(path) else path


def unused_sibling_directory(path: str) -> str:
    """Return the first of ``PATH-2``, ``PATH-3`` and so on that exists at neither its hidden nor its legacy path."""
    return next(
        f"{path}-{number}" for number in itertools.count(2) if not os.path.exists(existing_path(f"{path}-{number}"))
    )


def is_original(directory: str) -> bool | None:
    """Return whether a CA directory is still at the path where runs have used it, or ``None`` if that is unknown.

    For a backup directory, the CA directory of the same name decides. The result is ``False`` for a copy whose original
    still exists. The original path comes from ``etcdctl.env`` next to the CAs, which clones of a repository do not
    have.
    """
    parent, name = os.path.split(directory)
    own = existing_path(os.path.join(os.path.dirname(parent), "pki", name))
    with contextlib.suppress(OSError):
        return os.path.samefile(follow_move(os.path.dirname(_etcdctl_variables(own).get("ETCDCTL_CACERT", ""))), own)
    return None


def _etcdctl_variables(directory: str) -> dict[str, str]:
    """Return the variables in a CA directory's ``etcdctl.env``."""
    return parse_etcdctl_environment(read_text(os.path.join(existing_path(directory), "etcdctl.env")))


def parse_etcdctl_environment(text: str) -> dict[str, str]:
    """Return the variables in the content of ``etcdctl.env``, or no variables if the content is damaged."""
    with contextlib.suppress(ValueError):
        return dict(word.split("=", 1) for word in shlex.split(text) if "=" in word)
    return {}


def directory_of_play(path: str, hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> str:
    """Resolve a default CA directory to itself or to the sibling whose recorded owner the inventory means.

    :raises InvalidInput: the path can mean several clusters, and the inventory does not decide.
    """
    recorded = {sibling: read_owner(sibling) for sibling in list_siblings(path)} if f"/{HIDDEN}/pki/" in path else {}
    owners = {
        directory: owner for directory, owner in recorded.items() if owner and is_default_directory(path, owner.cluster)
    }
    if not owners.keys() - {path} or (path in owners and os.path.basename(path) != owners[path].cluster):
        return path
    match = match_play(_read_play_inventory(parent_of_hidden(path), hostvars), owners)
    if len(match.meant) == 1 or (match.by_file and path in match.meant):
        return match.meant[0]
    listed = "; ".join(f"{directory} is for {owner}" for directory, owner in owners.items())
    if not match.by_file or match.meant:
        remedy = "Run with the inventory file of exactly the cluster that you mean (-i), and with no other cluster's."
        raise InvalidInput(f"{path} can mean several clusters: {listed}.", remedy=remedy)
    raise InvalidInput(
        f"{path} can mean several clusters, because the inventory's file is recorded in {', '.join(match.by_file)}, "
        f"but its addresses are recorded in {', '.join(match.by_address) or 'no directory'}: {listed}.",
        remedy=f"Run quorum.etcd.site with this inventory and all its members, which updates {OWNER_FILE}. If the "
        "project is in git, commit that file.",
    )


def _read_play_inventory(project: str, hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> PlayInventory:
    """Read the inventory of a play. A file outside ``project`` only shares its name with a recorded file."""
    hosts = list(hostvars.items())
    paths = {os.path.split(str(variables.get("inventory_file") or "")) for _host, variables in hosts}
    return PlayInventory(
        files=frozenset(name for parent, name in paths if os.path.realpath(parent) == os.path.realpath(project)),
        addresses=frozenset(connection_address(host, variables).lower() for host, variables in hosts),
        names=frozenset(_read_member_name(host, variables) for host, variables in hosts),
    )


def _read_member_name(host: str, variables: t.Mapping[str, t.Any]) -> str:
    with contextlib.suppress(AnsibleError):  # etcd_name may use facts that this run has not gathered
        return str(variables.get("etcd_name") or host)
    return host


def snapshot_copy_directory(path: str, cluster: NamedCluster, authorities: str, *, reads: bool = False) -> str:
    """Return the controller directory for copies of a cluster's snapshots, given the configured ``path``.

    The first choice is the sibling with the name of the default CA directory, such as ``etcd-2``. Nothing is created.

    :param authorities: the path of the cluster's CA directory.
    :param reads: whether the caller only reads copies. If the chosen directory does not exist yet, the result may then
        be ``path``.
    :raises InvalidInput: the owner of the directory is uncertain, and ``reads`` is false.
    """
    own = path
    if is_default_directory(path, cluster.cluster) and is_default_directory(authorities, cluster.cluster):
        own = os.path.join(os.path.dirname(path), os.path.basename(authorities))
    related = [read_directory(authorities)] if is_default_directory(authorities, cluster.cluster) else []
    own = find_cluster_directory(own, cluster, asks=not reads, related=related)[0]
    if _is_only_reported(cluster, own):
        own = unused_sibling_directory(path)
    is_shared = reads and not os.path.exists(existing_path(own)) and (cluster.ids or read_owner(path) is None)
    return path if is_shared and not _is_only_reported(cluster, path) else own


def _is_only_reported(cluster: NamedCluster, directory: str) -> bool:
    """Return whether only the hosts' reports, and not the inventory, tie a cluster to a default backup directory."""
    return f"/{HIDDEN}/backups/" in directory and is_unsupported_claim(cluster, read_directory(directory))


def with_recorded_ids(cluster: NamedCluster, directory: str) -> NamedCluster:
    """Return the cluster with the IDs recorded in ``directory``, if it has no ID and is the recorded owner.

    A cluster has no ID if its hosts have lost all data. Hosts with data report their previous IDs themselves, and any
    other recorded ID belongs to a destroyed predecessor.
    """
    recorded = Directory(directory) if cluster.ids else read_directory(directory)
    siblings = map(read_directory, list_siblings(directory))
    is_own = compare_among_siblings(cluster, recorded, siblings).verdict is Ownership.OWN
    former = recorded.owner.ids if recorded.owner is not None and is_own else ()
    return dataclasses.replace(cluster, ids=known_ids((*cluster.ids, *former)))


def read_recorded_ids(cluster: NamedCluster, directory: str) -> tuple[str, ...]:
    """Return the IDs that a directory has recorded for the cluster, including those that its hosts have missed."""
    owner = read_owner(directory)
    return owner.ids if owner is not None and cluster.shares_id(owner) else ()


def list_siblings(path: str) -> list[str]:
    """Return a path, followed by the paths of the other entries of its parent directory, except for dot files."""
    parent, name = os.path.split(path)
    others = [other for other in list_directory(parent) if other != name and not other.startswith(".")]
    return [os.path.join(parent, each) for each in (name, *others)]


def parent_of_hidden(path: str) -> str:
    """Return the directory that has the last ``.etcd`` of a path."""
    return path.rpartition(f"/{HIDDEN}/")[0] or "/"


def is_default_directory(path: str, cluster_name: str) -> bool:
    """Return whether a path ends in ``.etcd/pki/CLUSTER`` or ``.etcd/backups/CLUSTER``, with an optional ``-N``."""
    pattern = rf".*/{re.escape(HIDDEN)}/(pki|backups)/{re.escape(cluster_name)}(-\d+)?"
    return re.fullmatch(pattern, path, re.DOTALL) is not None


def _uncertain_owner_error(
    cluster: NamedCluster, directory: str, owner: NamedCluster | None, free: str
) -> InvalidInput:
    """Build the error that asks the user whether the CAs in ``directory`` belong to this cluster.

    :param free: an unused directory to suggest for new CAs.
    """
    whose = f"a cluster with {owner}" if owner else "a cluster that an earlier version has set up"
    refusal = {
        "code": "variable-invalid",
        "subject": "etcd_tls_dir",
        "reason": f"{directory} has the CAs of {whose}. It is not certain whether that is this cluster, with {cluster}",
        "remedy": "If it is, keep these CAs, so that applications keep their certificates: -e etcd_tls_dir="
        f"{shlex.quote(directory)}\n"
        f"If it is another cluster, create new CAs for this cluster: -e etcd_tls_dir={shlex.quote(free)}",
    }
    message = f"{refusal_headline(cluster.cluster, again=False)}: {refusal['reason']}."
    return InvalidInput(message, remedy=f"\n{refusal['remedy']}", refusals=[refusal])
