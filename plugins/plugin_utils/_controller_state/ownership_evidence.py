# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which directory next to an inventory belongs to a cluster.

A wrong answer is harmful either way: whoever has a cluster's CA can use the cluster, and a cluster with a new CA
rejects its applications. So the answer may be "unknown", and the user then decides.

``Evidence`` lists what can be known about a directory. ``choose_directory`` applies that list to all directories. This
module does no I/O; the module ``ownership`` reads the files.
"""

from __future__ import annotations

import dataclasses
import enum
import os
import typing as t

from ...module_utils._core.address import url_host
from ...module_utils._core.identity import Identity


@dataclasses.dataclass(frozen=True)
class NamedCluster(Identity):
    """A cluster's identity, with its name and the names of the inventory files that list its hosts.

    The fields that are not compared describe the run, and are not recorded.

    :ivar configured: the ``addresses`` that come from the inventory and not from the hosts.
    :ivar other_hosts: the inventory's hosts that are not in the cluster.
    :ivar replaces_source: the user has said that a restored cluster takes the place of its backup's cluster.
    :ivar succeeds_owner: that backup is to be a backup of the inventory's recorded cluster.
    :ivar is_empty: the cluster has no data to lose. In a record, it has never served, or it was destroyed.
    :ivar compaction: the members' settings for compaction, or ``None`` if they are unknown.
    """

    cluster: str = ""
    inventories: tuple[str, ...] = ()
    configured: tuple[str, ...] = dataclasses.field(default=(), compare=False)
    is_empty: bool = False
    compaction: dict[str, str] | None = dataclasses.field(default=None, hash=False)
    other_hosts: frozenset[str] = dataclasses.field(default=frozenset(), compare=False, repr=False)
    replaces_source: bool = dataclasses.field(default=False, compare=False)
    succeeds_owner: bool = dataclasses.field(default=False, compare=False)

    def __str__(self) -> str:
        """Describe the cluster by members, addresses and inventory files: "a, b (at ADDRESS, ADDRESS; hosts.yml)"."""
        return f"{', '.join(self.members)} (at {', '.join(self.addresses)}; {', '.join(self.inventories) or 'no file'})"

    @property
    def inventory_addresses(self) -> tuple[str, ...]:
        """The addresses that come from the inventory and not from the hosts, or else all addresses."""
        return self.configured or self.addresses

    @property
    def has_data(self) -> bool:
        """Whether the cluster has served clients, and was not destroyed since."""
        return bool(self.ids) and not self.is_empty

    def shares_id(self, other: NamedCluster) -> bool:
        """Return whether both clusters have a cluster ID in common."""
        return _overlap(self.ids, other.ids)

    def shares_address(self, other: NamedCluster) -> bool:
        """Return whether both clusters have a peer address in common."""
        return _overlap(self.addresses, other.addresses)

    def claims_to_be(self, other: NamedCluster) -> bool:
        """Return whether the hosts report an ID or an address of the other cluster. Hosts can report anything."""
        return self.shares_id(other) or self.shares_address(other)


@dataclasses.dataclass(frozen=True)
class Directory:
    """What the controller's files say about a directory with CAs or with copies of snapshots.

    :ivar owner: the cluster in ``cluster.json``, or ``None`` if the directory has no such record.
    :ivar owner_inventory_exists: one of the owner's inventory files is still there.
    :ivar is_original: ``True`` if the directory is where runs have used it, ``False`` for a copy whose original still
        exists, and ``None`` if that is unknown, as in a clone of a repository.
    :ivar endpoint_hosts: the hosts in ``etcdctl.env``, which is all that version 1.0 recorded.
    """

    path: str
    owner: NamedCluster | None = None
    owner_inventory_exists: bool = False
    is_original: bool | None = None
    endpoint_hosts: frozenset[str] = frozenset()

    @property
    def is_for_cas(self) -> bool:
        """Whether the directory is for CAs, and not for copies of snapshots."""
        return self.path.rpartition("/")[0].endswith("/pki")


class Ownership(enum.Enum):
    """Whether a directory belongs to the cluster."""

    OWN = enum.auto()
    FOREIGN = enum.auto()
    UNKNOWN = enum.auto()


class Evidence(enum.Enum):
    """The kinds of evidence about a directory. Within each group, the first kind that applies decides."""

    # What hosts report, checked against the inventory. See ``choose_directory``.
    ACCEPTED_CA = Ownership.OWN, "the members accept the directory's CA, and have certificates from it"
    CONTRADICTED_CLAIM = Ownership.FOREIGN, "hosts claim to be the owner, but the inventory points to another directory"
    UNCONFIRMED_CLAIM = Ownership.UNKNOWN, "hosts claim to be the owner, and nothing confirms that"

    # The records of other directories.
    REUSED_ADDRESS = Ownership.FOREIGN, "the inventory file is recorded for another cluster than the owner"

    # The cluster, compared with the recorded owner. See ``compare_with_owner``.
    SAME_ID = Ownership.OWN, "a member has a recorded cluster ID"
    RESTORED_IN_PLACE = Ownership.OWN, "the ID differs at a recorded address, as after a restore"
    LOOKALIKE = Ownership.UNKNOWN, "the owner is in another inventory, but shares an address and a member name"
    RECREATED = Ownership.UNKNOWN, "the ID differs in the owner's inventory file, so the record may be outdated"
    OTHER_ID = Ownership.FOREIGN, "the ID differs, and so do the addresses or the inventory"
    SAME_ADDRESS = Ownership.OWN, "a host has a recorded address, and competes with no inventory"
    OTHER_INVENTORY = Ownership.FOREIGN, "the owner is in another inventory, which still exists"
    SAME_INVENTORY = (
        Ownership.OWN,
        "the machines are new, and the directory's location or the user confirms the owner's inventory file",
    )
    UNCONFIRMED_INVENTORY = Ownership.UNKNOWN, "only the inventory file matches, as in a clone or in a template"
    NOTHING_IN_COMMON = Ownership.FOREIGN, "the addresses and the member names differ"
    INCONCLUSIVE = Ownership.UNKNOWN, "only names match or nothing can be compared, as in a copy for other machines"

    # The snapshot that is being restored, unless the directory is already known to be the cluster's.
    OTHER_SNAPSHOT = Ownership.FOREIGN, "the snapshot is from another cluster than the owner"
    OWNER_SNAPSHOT_ELSEWHERE = Ownership.UNKNOWN, "the owner's snapshot is restored, perhaps by another project"
    OWNER_SNAPSHOT = Ownership.OWN, "the owner's snapshot is restored"

    # A directory without a record. Version 1.0 wrote none, and gave one directory to all clusters of a name.
    UNUSED = Ownership.OWN, "no run has used the directory"
    ENDPOINT_IN_INVENTORY = Ownership.OWN, "etcdctl.env has an address from the inventory"
    ENDPOINT_ONLY_REPORTED = Ownership.UNKNOWN, "etcdctl.env has an address that only a host reports"
    MATCHING_SNAPSHOT_IN_COPY = Ownership.UNKNOWN, "the restored snapshot matches, but the directory may be a copy"
    MATCHING_SNAPSHOT = Ownership.OWN, "the restored snapshot is from version 1.0, or has an address in etcdctl.env"
    RUNS_ELSEWHERE = Ownership.FOREIGN, "the cluster has data, and is at other addresses"
    NO_RECORD = Ownership.UNKNOWN, "the cluster has no data, and is at other addresses"

    def __init__(self, verdict: Ownership, description: str) -> None:
        self.verdict = verdict
        self.description = description


class Choice(t.NamedTuple):
    """A directory, and the evidence about its owner."""

    directory: Directory
    evidence: Evidence


def choose_directory(
    cluster: NamedCluster,
    directories: t.Sequence[Directory],
    *,
    accepts: t.Callable[[str], bool],
    is_used: t.Callable[[str], bool],
    restored: Identity | None,
    signs: bool,
    related: t.Sequence[Directory] = (),
) -> Choice | None:
    """Return the directory that is or may be the cluster's, or ``None`` if the cluster needs a new directory.

    The evidence in the result may be ``UNKNOWN``.

    :param directories: the cluster's default directory, followed by its siblings.
    :param accepts: tells whether the members accept the CA at a path, and have a certificate from that CA.
    :param is_used: tells whether a run has created CAs at a path.
    :param restored: the cluster whose snapshot is being restored, or ``None`` if the run restores nothing.
    :param signs: the directory's keys will sign certificates for the hosts.
    :param related: further directories whose records may have the cluster's inventory file.
    """
    most_ties = max(count_ties(cluster, directory) for directory in directories)

    def is_credible(directory: Directory) -> bool:
        """Return whether the inventory supports the hosts' claim to a directory well enough to believe it."""
        # Hosts can report any ID, address or CA file, so they only choose among the directories with the most ties.
        # Without any tie, hosts get a signature only from a CA that has already issued their certificates.
        if count_ties(cluster, directory) < most_ties:
            return False
        return most_ties > 0 or not signs or accepts(directory.path)

    for choice in _reported_directories(cluster, directories, accepts):
        if is_credible(choice.directory):
            return choice

    own_inventories = _list_recorded_inventories(cluster, (*directories, *related))
    choices = []
    for directory in directories:
        if directory.owner is None or directory.owner.cluster != cluster.cluster:
            continue
        if cluster.claims_to_be(directory.owner) and not is_credible(directory):
            evidence = Evidence.CONTRADICTED_CLAIM if most_ties else Evidence.UNCONFIRMED_CLAIM
        else:
            evidence = compare_among_siblings(cluster, directory, directories)
            evidence = _weigh_recorded(cluster, directory, directory.owner, evidence, restored, own_inventories)
        choices.append(Choice(directory, evidence))
    choices.sort(key=lambda choice: _rank(cluster, choice))

    default = directories[0]
    if default.owner is None:
        evidence = _weigh_unrecorded(cluster, default, restored, is_used=is_used(default.path))
        choices.append(Choice(default, evidence))
    return next((choice for choice in choices if choice.evidence.verdict is not Ownership.FOREIGN), None)


def _list_recorded_inventories(cluster: NamedCluster, directories: t.Iterable[Directory]) -> set[str]:
    """Return all inventory files of the records that have an inventory file of the cluster."""
    return {
        name
        for directory in directories
        if directory.owner is not None and _has_inventory_file(cluster, directory)
        for name in directory.owner.inventories
    }


def _has_inventory_file(cluster: NamedCluster, directory: Directory) -> bool:
    """Return whether a directory's record has the cluster's name and inventory file, and is not a known copy."""
    owner = directory.owner
    if owner is None or directory.is_original is False:
        return False
    return cluster.cluster == owner.cluster and _overlap(cluster.inventories, owner.inventories)


def _has_owners_place_in_inventory(cluster: NamedCluster, directory: Directory) -> bool:
    """Return whether the cluster is in the owner's inventory file, and the owner is not another group of that file.

    Nothing else connects new, empty machines with their cluster, so this rule decides about both its CAs and its data.
    """
    owner = directory.owner
    is_other_group = owner is not None and bool(owner.members) and cluster.other_hosts.issuperset(owner.members)
    return _has_inventory_file(cluster, directory) and not is_other_group


def count_ties(cluster: NamedCluster, directory: Directory) -> int:
    """Count what the inventory has in common with a directory's owner: an address, and the inventory file."""
    owner = directory.owner
    if owner is None:
        return 0
    return _overlap(cluster.inventory_addresses, owner.addresses) + _has_inventory_file(cluster, directory)


def belongs_to_other_inventory(cluster: NamedCluster, directory: Directory) -> bool:
    """Return whether a directory's owner is in an inventory file that still exists, and is not the cluster's."""
    if directory.owner is None:
        return False
    return directory.owner_inventory_exists and not _overlap(cluster.inventories, directory.owner.inventories)


def compare_with_owner(cluster: NamedCluster, directory: Directory) -> Evidence:
    """Return the first kind of evidence that applies to the cluster and a directory's recorded owner.

    A cluster has no ID before its first start, or after it has lost all data. Addresses and member names are weaker
    evidence than IDs: two networks can have the same addresses, and two clusters the same member names.
    """
    owner = directory.owner
    if owner is None:
        return Evidence.NO_RECORD
    has_address = cluster.shares_address(owner)
    has_other_inventory = belongs_to_other_inventory(cluster, directory)
    has_place = _has_owners_place_in_inventory(cluster, directory)
    have_ids = bool(cluster.ids and owner.ids)
    rules = (
        (Evidence.SAME_ID, cluster.shares_id(owner)),
        (Evidence.RESTORED_IN_PLACE, have_ids and has_address and not has_other_inventory),
        (Evidence.LOOKALIKE, has_address and has_other_inventory and _overlap(cluster.members, owner.members)),
        # A cluster that was created again keeps its predecessor's CAs, but not its snapshots.
        (Evidence.RECREATED, have_ids and has_place and directory.is_for_cas),
        (Evidence.OTHER_ID, have_ids),
        (Evidence.SAME_ADDRESS, has_address and not has_other_inventory),
        (Evidence.OTHER_INVENTORY, has_other_inventory),
        (Evidence.SAME_INVENTORY, has_place and (directory.is_original is True or cluster.succeeds_owner)),
        (Evidence.UNCONFIRMED_INVENTORY, has_place),
        (Evidence.NOTHING_IN_COMMON, cluster.is_same(owner) is False),
    )
    return _first_that_applies(rules, otherwise=Evidence.INCONCLUSIVE)


def compare_among_siblings(cluster: NamedCluster, directory: Directory, siblings: t.Iterable[Directory]) -> Evidence:
    """Return the result of ``compare_with_owner``, but distrust an inventory file that another record has too."""
    evidence = compare_with_owner(cluster, directory)
    is_disputed = evidence is Evidence.SAME_INVENTORY and any(
        sibling.path != directory.path and _has_owners_place_in_inventory(cluster, sibling) for sibling in siblings
    )
    return Evidence.UNCONFIRMED_INVENTORY if is_disputed else evidence


def is_record_of(cluster: NamedCluster, directory: Directory, *, trusts_file: bool = True) -> bool:
    """Return whether a directory's record describes the cluster, even if the cluster has new, empty machines.

    This decides about no keys, so it needs less evidence than ``compare_with_owner``.

    :param trusts_file: whether it is enough that the same inventory file has a cluster of the same name.
    """
    owner = directory.owner
    if owner is None or cluster.shares_id(owner):
        return owner is not None
    if owner.cluster != cluster.cluster:
        return False
    if cluster.shares_address(owner):
        has_file_name = _overlap(map(os.path.basename, cluster.inventories), map(os.path.basename, owner.inventories))
        return has_file_name or not belongs_to_other_inventory(cluster, directory)
    return trusts_file and _has_owners_place_in_inventory(cluster, directory) and not (cluster.ids and owner.ids)


@dataclasses.dataclass(frozen=True)
class PlayInventory:
    """What the inventory of a play says about its cluster, without any observation of the members.

    :ivar files: the names of the inventory files that are next to the clusters' directories.
    :ivar addresses: the addresses of all hosts, without ports.
    :ivar names: the member name that each host has or would have.
    """

    files: frozenset[str]
    addresses: frozenset[str]
    names: frozenset[str]


class PlayMatch(t.NamedTuple):
    """The directories whose owners have a file or an address of an inventory, and those that the inventory means."""

    by_file: list[str]
    by_address: list[str]
    meant: list[str]


def match_play(inventory: PlayInventory, owners: t.Mapping[str, NamedCluster]) -> PlayMatch:
    """Compare the inventory of a play with the recorded owners, which are given by directory.

    A record can be outdated, and any machine can get an address that a member once had. An address therefore never
    overrules the file, and without a recorded file, the inventory must also have all of the owner's members.
    """
    by_file = [path for path, owner in owners.items() if _overlap(inventory.files, owner.inventories)]
    by_address = [
        path for path, owner in owners.items() if _overlap(inventory.addresses, map(url_host, owner.addresses))
    ]
    if not by_address:
        meant = by_file if len(by_file) == 1 else []
    elif by_file:
        meant = [path for path in by_file if path in by_address]
    else:
        meant = [path for path in by_address if inventory.names.issuperset(owners[path].members)]
    return PlayMatch(by_file, by_address, meant)


def is_unsupported_claim(cluster: NamedCluster, directory: Directory) -> bool:
    """Return whether hosts report an ID or an address of a directory's owner, although ``count_ties`` is 0."""
    owner = directory.owner
    return owner is not None and cluster.claims_to_be(owner) and not count_ties(cluster, directory)


def is_from_version_1_0(snapshot: Identity) -> bool:
    """Return whether a snapshot is from version 1.0 of the collection, which recorded an ID but no addresses."""
    return bool(snapshot.ids) and not snapshot.addresses


def _reported_directories(
    cluster: NamedCluster, directories: t.Sequence[Directory], accepts: t.Callable[[str], bool]
) -> t.Iterator[Choice]:
    """Yield the directories that match what the hosts report, each with its evidence. A directory may occur twice.

    The cluster's name is ignored, because it may have changed.
    """
    for directory in directories:
        if compare_with_owner(cluster, directory) is Evidence.SAME_ID:
            yield Choice(directory, Evidence.SAME_ID)
    for directory in directories:
        if compare_with_owner(cluster, directory).verdict is not Ownership.FOREIGN and accepts(directory.path):
            yield Choice(directory, Evidence.ACCEPTED_CA)


def _weigh_recorded(
    cluster: NamedCluster,
    directory: Directory,
    owner: NamedCluster,
    evidence: Evidence,
    restored: Identity | None,
    own_inventories: t.AbstractSet[str],
) -> Evidence:
    """Return the evidence about whether a directory with a recorded owner belongs to the cluster.

    Unless the ownership is already confirmed, the ``restored`` snapshot decides, because a restored cluster replaces
    the cluster that the snapshot came from.

    :param evidence: the result of ``compare_among_siblings``.
    :param own_inventories: the result of ``_list_recorded_inventories``.
    """
    is_other_cluster = bool(own_inventories and owner.inventories) and not _overlap(own_inventories, owner.inventories)
    if is_other_cluster and cluster.shares_address(owner) and not cluster.shares_id(owner):
        evidence = Evidence.REUSED_ADDRESS
    if restored is None or evidence.verdict is Ownership.OWN:
        return evidence
    is_owners_snapshot = restored.is_same(owner)
    is_elsewhere = belongs_to_other_inventory(cluster, directory) or _may_be_copy(cluster, directory)
    rules = (
        # A clone's outdated record may lack the snapshot's ID.
        (Evidence.OTHER_SNAPSHOT, is_owners_snapshot is False and evidence is not Evidence.UNCONFIRMED_INVENTORY),
        (Evidence.OWNER_SNAPSHOT_ELSEWHERE, is_owners_snapshot is True and is_elsewhere),
        (Evidence.OWNER_SNAPSHOT, is_owners_snapshot is True),
    )
    return _first_that_applies(rules, otherwise=evidence)


def _weigh_unrecorded(
    cluster: NamedCluster, directory: Directory, restored: Identity | None, *, is_used: bool
) -> Evidence:
    """Return the evidence about whether a default directory without ``cluster.json`` belongs to the cluster."""

    def has_endpoint(addresses: t.Iterable[str]) -> bool:
        """Return whether the host of any of these addresses is an endpoint in the directory's ``etcdctl.env``."""
        return _overlap(directory.endpoint_hosts, map(url_host, addresses))

    snapshot_matches = restored is not None and (is_from_version_1_0(restored) or has_endpoint(restored.addresses))
    rules = (
        (Evidence.UNUSED, not directory.endpoint_hosts and not is_used),
        (Evidence.ENDPOINT_IN_INVENTORY, has_endpoint(cluster.inventory_addresses)),
        (Evidence.ENDPOINT_ONLY_REPORTED, has_endpoint(cluster.addresses)),
        (Evidence.MATCHING_SNAPSHOT_IN_COPY, snapshot_matches and _may_be_copy(cluster, directory)),
        (Evidence.MATCHING_SNAPSHOT, snapshot_matches),
        (Evidence.RUNS_ELSEWHERE, bool(cluster.ids)),
    )
    return _first_that_applies(rules, otherwise=Evidence.NO_RECORD)


def _may_be_copy(cluster: NamedCluster, directory: Directory) -> bool:
    """Return whether a restore may run in a copied project. Only the user can tell such a project from a clone."""
    return directory.is_original is False or (directory.is_original is None and not cluster.replaces_source)


def _rank(cluster: NamedCluster, choice: Choice) -> tuple[bool, bool]:
    """Return a key that sorts known verdicts before ``UNKNOWN``, and then owners that share an address first."""
    owner = choice.directory.owner
    has_address = owner is not None and cluster.shares_address(owner)
    return choice.evidence.verdict is Ownership.UNKNOWN, not has_address


def _first_that_applies(rules: t.Iterable[tuple[Evidence, bool]], *, otherwise: Evidence) -> Evidence:
    """Return the evidence of the first rule whose condition is true, or else ``otherwise``."""
    return next((evidence for evidence, applies in rules if applies), otherwise)


def _overlap(first: t.Iterable[str], second: t.Iterable[str]) -> bool:
    """Return whether both collections have an item in common."""
    return not set(first).isdisjoint(second)
