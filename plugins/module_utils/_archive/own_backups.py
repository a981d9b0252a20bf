# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restic repository has of one cluster, though others of the same name use it, too."""

from __future__ import annotations

import dataclasses
import os
import re
import time
import typing as t

from .._duration import epoch_of
from .._files import verify_free
from .._identity import Identity, known_ids
from .._owner_files import UnsafePathError, require_plain_tree
from .._snapshot.files import Snapshot, SnapshotError, of_cluster, snapshots, space_for
from .._snapshot.restic import Restic, content
from .candidates import Candidate, candidates, clusters_text, is_of, owner_among, replaced
from .stored import Kept

_MEMBER = re.compile(r"-\d{8}T\d{6}Z-(.+)\.db$")

Entry = t.Mapping[str, t.Any]


class OwnBackups(Restic):
    """The snapshots of the cluster with an identity. ``option`` chooses another one by its ``ID``."""

    def __init__(
        self,
        identity: Identity,
        cluster: str,
        environment: t.Mapping[str, t.Any],
        program: str = "restic",
        *,
        option: str = "-e etcd_restore=restic@ID",
        **limits: float,
    ) -> None:
        super().__init__(cluster, environment, program, **limits)
        self._identity = identity
        self._option = option

    def others(self) -> list[Candidate]:
        """The other clusters with this name that have snapshots there."""
        return self._own_and_others()[1]

    def verified_others(self) -> list[Candidate]:
        """The same before a restore.

        :raises SnapshotError: this cluster has probably taken the place of another one, whose backup may be meant.
            Whoever has named a cluster by its ID, so that no more is known of it, is not asked.
        """
        own, others = self._own_and_others()
        exists = self._identity.ids and self._identity != Identity(self._identity.ids)
        if own and exists and replaced(own[0], others):
            raise SnapshotError(
                "This cluster is new, and has probably taken the place of another one. The repository has backups of "
                f"{clusters_text([*own, *others], time.time())}.",
                remedy=self.remedy,
            )
        return others

    def like(self) -> list[Candidate]:
        """The clusters with this name that have snapshots there, and those of other names whose members had the
        addresses of this one's.
        """
        entries_by_name: dict[str, list[Entry]] = {}
        for entry in self._newest_first(of_all=True):
            entries_by_name.setdefault(entry["hostname"], []).append(entry)
        found = []
        for name, entries in entries_by_name.items():
            if name == self._cluster:
                found += self._candidates(entries)
            elif any(_member_of(entry) in self._identity.members for entry in entries):
                found += [other for other in self._candidates(entries) if self._identity.is_same(other.identity)]
        return sorted(found, key=lambda candidate: candidate.last, reverse=True)

    @property
    def remedy(self) -> str:
        """How to choose one of several clusters."""
        return f"Add the ID of one: {self._option}"

    def _own_and_others(self) -> tuple[list[Candidate], list[Candidate]]:
        found = self._candidates(self._newest_first())
        owner = owner_among(self._identity, [candidate.identity for candidate in found])
        own = [candidate for candidate in found if owner is not None and is_of(candidate.identity, owner)]
        return own, [candidate for candidate in found if candidate not in own]

    def _own(self, newest_first: t.Sequence[Entry]) -> t.Iterator[Snapshot]:
        """The snapshots of the cluster. If it has lost its data, it has no ID, and all are compared.

        :raises SnapshotError: then it is not certain which are its own.
        """
        if self._identity.ids:
            yield from of_cluster(self._identity.ids, map(self._known, newest_first))
            return
        taken = [(Kept((), (snapshot,)).identity, snapshot) for snapshot in self._identified(newest_first)]
        owner = owner_among(self._identity, [identity for identity, _snapshot in taken])
        if taken and owner is None:
            found = clusters_text(self._candidates(newest_first), time.time())
            text = f"It is not certain which backups are of this cluster. There are those of {found}."
            raise SnapshotError(text, remedy=self.remedy)
        yield from (snapshot for identity, snapshot in taken if owner is not None and is_of(identity, owner))

    def _candidates(self, newest_first: t.Sequence[Entry]) -> list[Candidate]:
        """The clusters that have these entries.

        Of those that released versions have stored, only the first and the last one of each member are read.
        """
        ends: dict[str, list[Entry]] = {}
        for entry in newest_first:
            if not self._tagged(entry).ids:
                ends.setdefault(_member_of(entry), [entry, entry])[1] = entry
        read = [entry["id"] for pair in ends.values() for entry in pair]
        chosen = [entry for entry in newest_first if entry["id"] in read or self._tagged(entry).ids]
        return candidates(
            [
                Candidate(one.cluster, Kept((), (one,)).identity, one.time, one.time, one.revision)
                for one in self._identified(chosen)
            ]
        )

    def _identified(self, newest_first: t.Iterable[Entry]) -> t.Iterator[Snapshot]:
        """Snapshots with the members of their clusters, which only descriptions have. Of each cluster, one is read."""
        read: list[Snapshot] = []
        for entry in newest_first:
            tagged = self._tagged(entry)
            ids = set(known_ids(tagged.ids))
            same = next((snapshot for snapshot in read if not ids.isdisjoint(snapshot.ids)), None)
            if same is None:
                read.append(self._described(entry))
                yield read[-1]
            else:
                yield dataclasses.replace(tagged, cluster=same.cluster, member=same.member, members=same.members)

    def fetch(self, directory: str, before: float | None = None) -> Snapshot:
        """Restore the newest snapshot of the cluster into ``directory``, or the last one ``before`` a time.

        :raises SnapshotError: there is none, it is not certain which are its own, or restic failed.
        """
        entries = self._newest_first()
        own = self._own(entries)
        entry = next((snapshot for snapshot in own if before is None or snapshot.time <= before), None)
        if entry is None:
            when = " from before that time" if before else ""
            others = [other for other in self._candidates(entries) if before is None or other.first <= before]
            text = f"The restic repository has no snapshot of the cluster {self._cluster}{when}."
            text += f" It has those of {clusters_text(others, time.time())}." if others else ""
            raise SnapshotError(text, remedy=self.remedy if others else "")
        self._restore(entry.path, directory)
        for folder, _folders, _files in os.walk(directory):
            for snapshot in snapshots(folder):
                return snapshot
        raise SnapshotError("The newest entry of the restic repository has no snapshot of etcd.")

    def fetch_logs(self, directory: str, ids: t.Collection[str]) -> t.Iterator[None]:
        """Restore the newest archived log of each member into ``directory``, the one that was stored last first.

        Those of other clusters than the one with these IDs are left out, unless a released version has stored them.
        """
        entries = self._listed(*self._logs)
        newest_by_member: dict[tuple[str, ...], str] = {}
        for entry in sorted(entries, key=lambda entry: epoch_of(entry["time"])):
            owner = self._tagged(entry).ids
            if not owner or not set(owner).isdisjoint(ids):
                member = tuple(sorted(tag for tag in entry["tags"] if not tag.startswith(self._OWNER)))
                newest_by_member.pop(member, None)
                newest_by_member[member] = entry["id"]
        for entry_id in reversed(list(newest_by_member.values())):
            self._restore(entry_id, directory)
            yield

    def _restore(self, entry: str, directory: str) -> None:
        """:raises Refused: a member on the same disk would have no space left."""
        size = content(self._call("stats", "--json", "--no-lock", entry))["total_size"]
        os.makedirs(directory, exist_ok=True)
        verify_free(directory, space_for(size), "a restore from the restic repository")
        self._call("restore", entry, "--target", directory, "--no-lock")
        try:
            require_plain_tree(directory)  # any host that shares the repository can have stored links
        except UnsafePathError as error:
            raise SnapshotError(f"The entry {entry[:8]} of the restic repository is not a backup: {error}.") from None


def _member_of(entry: Entry) -> str:
    """The name of the member that an entry was taken from, as the name of its file has it."""
    return next((match[1] for match in map(_MEMBER.search, entry["paths"]) if match), "")
