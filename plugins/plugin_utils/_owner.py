# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which of the directories beside an inventory are a cluster's own. Runs on the controller.

Most clusters are called ``etcd``, also those of ``prod.yml`` and ``staging.yml`` in one directory. So ``cluster.json``
says whose a directory is, and a cluster whose name is taken gets one beside it, such as ``.etcd/pki/etcd-2``. A
directory that somebody has chosen belongs to all clusters for which it was chosen.

Whoever has the authorities of a cluster can use it, and a cluster with other ones rejects its applications. So neither
is guessed.

Hosts can report any ID, address or CA file, so they only choose among the directories that the inventory ties to the
cluster most closely (``NamedCluster.ties_to``). Without any tie, a host needs a certificate from the directory for its
address in the inventory. Within these limits, the first line that fits decides:

    what is known                                                    the authorities in the directory are
    a member shows one of the recorded IDs, or accepts them          its own
    a host is at a recorded address                                  its own, unless the next line fits, too
    another inventory, which is still there, has the recorded hosts  another cluster's
    a snapshot is restored, and its cluster is the recorded one      its own
    the directory is where it was, and the inventory has its name    its own: the machines are new
    neither hosts nor members have a recorded address or name        another cluster's
    otherwise, as in a copy or a clone for other machines            unknown: the run is refused, and asks

Version 1.0 has recorded only the addresses, in ``etcdctl.env``, and gave one directory to all clusters of a name.
"""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import json
import os
import re
import shlex
import shutil
import typing as t

from ..module_utils._address import host_of
from ..module_utils._errors import InvalidInput, Refused
from ..module_utils._files import list_directory, read_text, write_whole
from ..module_utils._identity import Identity, known_ids
from ..module_utils._instance.lock_file import locked_directory
from ..module_utils._model import decode, encode
from ..module_utils._snapshot.files import snapshots
from ._inventory_dir import HIDDEN, existing, unmoved
from ._planner.refusals import refusal_headline

OWNER = "cluster.json"


@dataclasses.dataclass(frozen=True)
class NamedCluster(Identity):
    """A cluster with its name, and the names of the inventory files that have its hosts.

    ``configured`` are the ``addresses`` that come from the inventory and not from hosts. They are not recorded.
    """

    cluster: str = ""
    inventories: tuple[str, ...] = ()
    configured: tuple[str, ...] = dataclasses.field(default=(), compare=False)

    def __str__(self) -> str:
        return f"{', '.join(self.members)} (at {', '.join(self.addresses)}; {', '.join(self.inventories) or 'no file'})"

    def has_id(self, owner: NamedCluster) -> bool:
        """Whether both show a common cluster ID."""
        return not set(self.ids).isdisjoint(owner.ids)

    def meets(self, owner: NamedCluster) -> bool:
        """Whether members have common addresses, at which only one cluster can be."""
        return not set(self.addresses).isdisjoint(owner.addresses)

    @property
    def inventory_addresses(self) -> tuple[str, ...]:
        """The addresses that no host can influence; all addresses if the inventory has none."""
        return self.configured or self.addresses

    def ties_to(self, owner: NamedCluster | None, directory: str) -> int:
        """Count what the inventory itself has in common with a directory's owner: an address, and the inventory file.

        The file counts together with the cluster's name, and not in a copy of the project.
        """
        if owner is None:
            return 0
        has_address = not set(self.inventory_addresses).isdisjoint(owner.addresses)
        has_file = self.cluster == owner.cluster and not set(self.inventories).isdisjoint(owner.inventories)
        return has_address + (has_file and is_original(directory) is not False)

    def is_neighbour(self, owner: NamedCluster, directory: str) -> bool:
        """Whether another inventory beside this one has the hosts of the owner."""
        beside = directory.rpartition(f"/{HIDDEN}/")[0]
        return set(self.inventories).isdisjoint(owner.inventories) and any(
            os.path.exists(os.path.join(beside, name)) for name in owner.inventories
        )

    def is_owner(self, owner: NamedCluster, directory: str) -> bool | None:
        """Whether this cluster is the owner of something in ``directory``; ``None`` if that cannot be decided.

        A cluster that somebody has restored has another ID at the same addresses. Before the first start there is no
        ID. Then the inventory tells, since two networks can have the same addresses, and two clusters the same names.
        But a copy of a directory has an inventory of the same name, too.
        """
        if self.ids and owner.ids:
            return self.has_id(owner) or self.meets(owner)
        is_neighbour = self.is_neighbour(owner, directory)
        if self.meets(owner):
            has_same_names = not set(self.members).isdisjoint(owner.members)
            return True if self.ids or not is_neighbour else None if has_same_names else False
        if is_neighbour:
            return False
        is_known_file = not set(self.inventories).isdisjoint(owner.inventories)
        return True if is_known_file and is_original(directory) else self.is_same(owner)


def owner_of(directory: str) -> NamedCluster | None:
    """Whose a directory is; ``None`` if it does not say.

    :raises InvalidInput: the file is damaged, as by a merge.
    """
    path = os.path.join(existing(directory), OWNER)
    text = read_text(path)
    try:
        return decode(NamedCluster, json.loads(text)) if text else None
    except (TypeError, ValueError) as error:
        raise InvalidInput(f"{path} cannot be read: {error}.", remedy="Correct it, or remove it.") from None


def own_directory(
    path: str,
    cluster: NamedCluster,
    accepts: t.Callable[[str], bool] = lambda _directory: False,
    *,
    restored: Identity | None = None,
    is_used: t.Callable[[str], bool] = lambda _directory: False,
    asks: bool = True,
    signs: bool = False,
) -> tuple[str, str]:
    """The directory of a cluster, whose default is ``path``. If that is another cluster's, but has the authority of
    this one, it is returned besides.

    :param accepts: whether the members accept the CA in a directory, and have a certificate from it.
    :param restored: whose snapshot the cluster gets, if its machines are new.
    :param is_used: whether a run has made authorities in a directory.
    :param asks: whether to refuse what cannot be decided. Otherwise, the directory counts as the cluster's.
    :param signs: whether the directory's keys will sign for the hosts. Their reports alone are then not enough.
    :raises InvalidInput: it cannot be decided whose a directory is.
    """
    if not is_default(path, cluster):
        return path, ""
    owners = _owners_beside(path)
    ties = {directory: cluster.ties_to(owner, directory) for directory, owner in owners.items()}
    closest = max(ties.values())

    def is_credible(directory: str) -> bool:
        return ties[directory] == closest and (closest > 0 or not signs or accepts(directory))

    def answer_for(directory: str, owner: NamedCluster) -> bool | None:
        if (cluster.has_id(owner) or cluster.meets(owner)) and not is_credible(directory):
            return False if closest else None
        return _is_own(cluster, owner, restored, directory)

    by_id = (directory for directory, owner in owners.items() if _has_id(cluster, owner))
    by_ca = (
        directory
        for directory, owner in owners.items()
        if (owner is None or cluster.is_owner(owner, directory) is not False) and accepts(directory)
    )
    reported = next(filter(is_credible, itertools.chain(by_id, by_ca)), "")
    if reported:
        return reported, ""
    answers = {
        directory: answer_for(directory, owner)
        for directory, owner in owners.items()
        if owner and owner.cluster == cluster.cluster
    }
    met = {directory for directory in answers if cluster.meets(owners[directory] or NamedCluster())}
    decided = sorted(answers.items(), key=lambda answer: (answer[1] is None, answer[0] not in met))
    if owners[path] is None:
        decided.append((path, _is_unrecorded_own(path, cluster, restored, is_used=is_used(path))))
    for directory, is_own in decided:
        if is_own is None and asks:
            raise _undecided(cluster, directory, owners[directory], free_directory(path))
        if is_own is not False:
            return directory, ""
    has_shared = not cluster.ids and restored is not None and _is_of_released_version(restored) and is_used(path)
    return free_directory(path), path if accepts(path) or has_shared else ""


def free_directory(path: str) -> str:
    """One beside the default that no cluster has."""
    return next(f"{path}-{number}" for number in itertools.count(2) if not os.path.exists(existing(f"{path}-{number}")))


def _is_own(cluster: NamedCluster, owner: NamedCluster, restored: Identity | None, directory: str) -> bool | None:
    """Whether a recorded directory is that of a cluster, or of the one that it takes the place of."""
    is_owner = cluster.is_owner(owner, directory)
    is_same = restored.is_same(owner) if restored and not is_owner else None
    if is_same:
        return None if cluster.is_neighbour(owner, directory) or is_original(directory) is False else True
    return is_owner if is_same is None else False


def _is_unrecorded_own(path: str, cluster: NamedCluster, restored: Identity | None, *, is_used: bool) -> bool | None:
    """Whether a cluster can have a directory that does not say whose it is, as released versions have left it."""
    hosts = {host_of(url) for url in _environment(path).get("ETCDCTL_ENDPOINTS", "").split(",") if url}
    if not (hosts or is_used) or not hosts.isdisjoint(map(host_of, cluster.inventory_addresses)):
        return True
    if not hosts.isdisjoint(map(host_of, cluster.addresses)):
        return None
    if restored and (_is_of_released_version(restored) or not hosts.isdisjoint(map(host_of, restored.addresses))):
        return None if is_original(path) is False else True
    return False if cluster.ids else None


def _is_of_released_version(restored: Identity) -> bool:
    """Whether a snapshot is from a version that gave one directory to all clusters of a name."""
    return bool(restored.ids) and not restored.addresses


def is_original(directory: str) -> bool | None:
    """Whether a directory is where runs have used it; ``False`` for a copy beside the original.

    ``etcdctl.env`` beside the authorities has its path. Clones of a repository do not have that file.
    """
    parent, name = os.path.split(directory)
    own = existing(os.path.join(os.path.dirname(parent), "pki", name))
    with contextlib.suppress(OSError):
        return os.path.samefile(existing(os.path.dirname(_environment(own).get("ETCDCTL_CACERT", ""))), own)
    return None


def _environment(directory: str) -> dict[str, str]:
    """The variables for etcdctl beside the authorities of a cluster."""
    with contextlib.suppress(ValueError):
        words = shlex.split(read_text(os.path.join(existing(directory), "etcdctl.env")))
        return dict(word.split("=", 1) for word in words if "=" in word)
    return {}


def directory_of_play(path: str, hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> str:
    """The directory of the cluster that a play means by ``path``: that whose hosts are in its inventory.

    Clusters on the same machines are told apart by their inventory files. A path with a number means only one.

    :raises InvalidInput: it can mean several clusters.
    """
    owners = {
        directory: owner
        for directory, owner in (_owners_beside(path) if f"/{HIDDEN}/pki/" in path else {}).items()
        if owner and is_default(path, owner)
    }
    if not owners.keys() - {path} or (path in owners and os.path.basename(path) != owners[path].cluster):
        return path
    reached = {str(variables.get("ansible_host", host)) for host, variables in hostvars.items()}
    files = {os.path.basename(str(variables.get("inventory_file") or "")) for variables in hostvars.values()}
    found = [each for each in owners if not reached.isdisjoint(map(host_of, owners[each].addresses))]
    listed_there = [each for each in found if not files.isdisjoint(owners[each].inventories)]
    if listed_there or len(found) == 1:
        return (listed_there or found)[0]
    listed = "; ".join(f"{directory} is for {owner}" for directory, owner in owners.items())
    remedy = "Run with the inventory of the one you mean, too (-i)."
    raise InvalidInput(f"{path} can mean several clusters: {listed}.", remedy=remedy)


def own_copies(path: str, cluster: NamedCluster, authorities: str, *, reads: bool = False) -> str:
    """The directory for copies of a cluster's snapshots. If possible, its name is that of the one for authorities.

    :param reads: whether to read copies: until the cluster has a directory, they are in ``path``. In that of another
        cluster, only the ID tells them apart.
    """
    own = path
    if is_default(path, cluster) and is_default(authorities, cluster):
        own = os.path.join(os.path.dirname(path), os.path.basename(authorities))
    own = own_directory(own, cluster, asks=not reads)[0]
    if _is_only_reported(cluster, own):
        own = free_directory(path)
    is_shared = reads and not os.path.exists(existing(own)) and (cluster.ids or owner_of(path) is None)
    return path if is_shared and not _is_only_reported(cluster, path) else own


def _is_only_reported(cluster: NamedCluster, directory: str) -> bool:
    """Return whether hosts claim to be a directory's owner, with which the inventory has nothing in common."""
    owner = owner_of(directory) if f"/{HIDDEN}/backups/" in directory else None
    if owner is None or cluster.ties_to(owner, directory):
        return False
    return cluster.has_id(owner) or cluster.meets(owner)


def with_former_ids(cluster: NamedCluster, directory: str) -> NamedCluster:
    """The cluster with the IDs that its directory has, if its hosts show none, as they have lost all data.

    Data knows its former IDs. Others are those of a cluster that was destroyed, and whose place this one has taken.
    """
    owner = None if cluster.ids else owner_of(directory)
    former = owner.ids if owner is not None and cluster.is_owner(owner, directory) else ()
    return dataclasses.replace(cluster, ids=known_ids((*cluster.ids, *former)))


def claim(path: str, cluster: NamedCluster, *, complete: bool = True) -> None:
    """Say in a cluster's directory whose it is. Where nothing can be written, nobody else can take it, either.

    :param complete: whether all members were observed. If not, what is known of the others stays.
    :raises Refused: another run has taken it for another cluster in the meantime.
    """
    present = owner_of(path)
    if not is_default(path, cluster) or (present and (not complete or _updated(cluster, present) == present)):
        return
    with contextlib.suppress(OSError), _changing(path) as directory:
        present = owner_of(directory)
        if present and cluster.is_owner(present, path) is False:
            raise Refused(f"{path} is now that of another cluster: {present}.", remedy="Run again.")
        write_whole(os.path.join(directory, OWNER), text_of(_updated(cluster, present)), 0o644)


def give(path: str, cluster: NamedCluster) -> None:
    """Say that a directory is a cluster's, whose ever it was, and that no other one is."""
    if not is_default(path, cluster):
        return
    for directory, owner in _owners_beside(path).items():
        is_claimed = owner is not None and (cluster.has_id(owner) or cluster.meets(owner))
        if directory != path and is_claimed and cluster.ties_to(owner, directory):
            with contextlib.suppress(OSError), _changing(directory) as own:
                os.unlink(os.path.join(own, OWNER))
    present = owner_of(path)
    if present is None or not (cluster.has_id(present) or cluster.meets(present)):
        with contextlib.suppress(OSError), _changing(path) as directory:
            write_whole(os.path.join(directory, OWNER), text_of(cluster), 0o644)


@contextlib.contextmanager
def _changing(path: str) -> t.Iterator[str]:
    """A directory that no other run changes meanwhile. It is created.

    :raises OSError: it cannot be written.
    """
    with unmoved(path) as directory:
        os.makedirs(directory, mode=0o700, exist_ok=True)
        with locked_directory(directory):
            yield directory


def claim_copies(path: str, cluster: NamedCluster) -> None:
    """Claim the directory for copies, and move those there that the cluster has in the one that others have, too."""
    claim(path, cluster)
    default = os.path.join(os.path.dirname(path), cluster.cluster)
    if not is_default(path, cluster) or path == default:
        return
    # A host can report any ID, also that of the cluster that owns the other directory.
    own_ids = set(cluster.ids).difference((owner_of(default) or NamedCluster()).ids)
    for snapshot in snapshots(existing(default)):
        if snapshot.cluster_id in own_ids:
            target = os.path.join(path, os.path.basename(snapshot.path))
            shutil.copy2(f"{snapshot.path}.json", f"{target}.json")  # only both together count
            os.replace(snapshot.path, target)
            os.unlink(f"{snapshot.path}.json")


def text_of(owner: NamedCluster) -> str:
    """What the file of an owner contains."""
    recorded = {name: value for name, value in encode(owner).items() if name != "configured"}
    return json.dumps(recorded, indent=1) + "\n"


def _owners_beside(path: str) -> dict[str, NamedCluster | None]:
    """Whose a directory is, and then those beside it."""
    parent, name = os.path.split(path)
    names = [name, *(other for other in list_directory(parent) if other != name and not other.startswith("."))]
    return {directory: owner_of(directory) for directory in (os.path.join(parent, each) for each in names)}


def _updated(cluster: NamedCluster, present: NamedCluster | None) -> NamedCluster:
    """A cluster with its former IDs. Someone who takes the place of another has none of them."""
    if present is None or not cluster.is_same(present):
        return cluster
    inventories = tuple(sorted({*cluster.inventories, *present.inventories}))
    return dataclasses.replace(cluster, ids=known_ids((*cluster.ids, *present.ids)), inventories=inventories)


def is_default(path: str, cluster: NamedCluster) -> bool:
    """Whether a path is one that clusters of this name have without anybody's choice."""
    pattern = rf".*/{re.escape(HIDDEN)}/(pki|backups)/{re.escape(cluster.cluster)}(-\d+)?"
    return re.fullmatch(pattern, path, re.DOTALL) is not None


def _has_id(cluster: NamedCluster, owner: NamedCluster | None) -> bool:
    return owner is not None and cluster.has_id(owner)


def _undecided(cluster: NamedCluster, directory: str, owner: NamedCluster | None, free: str) -> InvalidInput:
    whose = f"a cluster with {owner}" if owner else "a cluster that an earlier version has set up"
    refusal = {
        "code": "variable-invalid",
        "subject": "etcd_tls_dir",
        "reason": f"{directory} has the certificate authorities of {whose}. It is not certain whether that is this "
        f"one, with {cluster}",
        "remedy": "If it is, keep them, and applications go on with their certificates: -e etcd_tls_dir="
        f"{shlex.quote(directory)}\n"
        f"If it is another cluster, make new ones for this one: -e etcd_tls_dir={shlex.quote(free)}",
    }
    message = f"{refusal_headline(cluster.cluster, again=False)}: {refusal['reason']}."
    return InvalidInput(message, remedy=f"\n{refusal['remedy']}", refusals=[refusal])
