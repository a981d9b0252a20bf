# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take a snapshot, and verify that it has the content of the cluster.

To verify a snapshot, it is restored into a temporary directory, which checks its checksum, and etcd is started there.
The server's hash of all keys and revisions (HashKV) must match the hash of the cluster's members at the same revision.
A damaged member confirms its own snapshot, so at least one other voter must confirm the hash as a witness. The snapshot
of a cluster's only voter needs just the test restore.

While a member computes this hash, it applies no writes and answers no reads (etcd 3.4 to 3.7). That takes minutes if
the keys are not in memory, because etcd reads its file in random order. Members are therefore not asked for the hash of
a large database. Instead, a second snapshot is taken from another member, and hashed in the same way.
If the two snapshots differ, snapshots of further members show which member is wrong.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import tempfile
import time
import typing as t

from ..._core.backup_memory import NO_MEMORY
from ..._core.backup_space import LARGE_DATABASE_BYTES, NEW_WAL_BYTES, SnapshotNeeds, calculate_snapshot_needs
from ..._core.comparison import Comparison, group_equal_hashes
from ..._core.errors import not_a_member_error, other_cluster_error
from ..._core.settings.data_directories import DataDirectories
from ..._data_directory.restore_note import read_restore_note
from ..._machine.files import list_directory, require_free_space
from .binaries import Binaries, read_instance_compaction
from .difference_note import read_difference, record_comparison
from .directory import lock_backup_directory, make_directory, require_mounted, service_user_name
from .files import (
    PARTIAL,
    BackupDiskFull,
    Snapshot,
    SnapshotError,
    move_snapshot_into,
    required_space,
    safe_file_name,
    verify,
)
from .memory import MemoryShortage, require_server_memory
from .order import read_position
from .pacing import remove_in_steps
from .server import Hash, run_temporary_server
from .unprivileged import scratch_directory

NO_SPACE_REMEDY = (
    "Free space there, or set etcd_backup_dir to a larger file system. If backups fill the disk, you can also shorten "
    "etcd_backup_keep."
)
MAX_ATTEMPTS = 3  # a compaction in the meantime makes the hashes incomparable
DISCARDED = "not compared with the members, which have discarded the history since then"
NO_WITNESS = "not compared with another voter, because no other voter has returned its data"
MAX_STALL_SECONDS = 0.5  # how long a member may stop writing to compute a hash
_MAX_REPEATABLE_SECONDS = 60.0  # a slower snapshot is not repeated, because a compaction would overtake each attempt


class Cluster:
    """The state of the cluster, as etcdctl reads it from one member.

    ``ids`` are the current cluster ID and the previous IDs, ``urls`` are the peer URLs by member name, and ``voters``
    is the number of voters. ``member``, ``version`` and ``size`` (of the database, in bytes) describe the member that
    was asked.

    :raises SnapshotError: the member does not answer or has no quorum, or the endpoint is a gRPC proxy.
    :raises OtherCluster: the member is not in the expected cluster.
    """

    def __init__(self, programs: Binaries) -> None:
        """Read the member's status and the member list with etcdctl, and the previous IDs from the restore note."""
        self._programs = programs
        answers = programs.run_etcdctl("endpoint", "status")
        if not answers:
            raise SnapshotError(f"{programs.endpoint} does not answer. Check the member.")
        status = answers[0]
        self.version = str(status["Status"]["version"])
        self.size = int(status["Status"]["dbSize"])
        self._own = int(status["Status"]["header"]["member_id"])
        self._leader = int(status["Status"].get("leader", 0))
        listed = programs.run_etcdctl("member", "list")  # needs a quorum
        if not all(member.get("ID") for member in listed["members"]):
            raise SnapshotError(str(not_a_member_error(programs.endpoint, "a gRPC proxy")))
        note = read_restore_note(programs.data_dir)
        self.ids = (format(int(listed["header"]["cluster_id"]), "x"), *note.former_ids)
        if programs.expected_cluster_id not in ("", self.ids[0]):
            raise other_cluster_error(programs.endpoint, self.ids[0], programs.expected_cluster_id)
        self.branches = note.branches
        self._members = listed["members"]
        self.urls = {str(member["name"]): tuple(member["peerURLs"]) for member in self._members if member.get("name")}
        self.voters = sum(not member.get("isLearner") for member in self._members)
        self.member = next(
            (str(member.get("name", "")) for member in self._members if int(member["ID"]) == self._own), ""
        )

    @classmethod
    def known_ids(cls, programs: Binaries) -> tuple[str, ...]:
        """Return the current and then the previous cluster IDs, or ``()`` if the member is down or has no quorum."""
        try:
            return cls(programs).ids
        except SnapshotError:
            return ()

    def is_own_turn(self, period: int) -> bool:
        """Return whether it is this member's turn in the period with this number.

        The healthy voters take turns in the order of their IDs, so a learner never has a turn.
        """
        healthy = sorted(self._find_healthy_voters())
        return healthy[period % len(healthy)] == self._own

    def find_largest_database_bytes(self) -> int:
        """Return the size of the largest database among the voters that answer. No learner sends its database."""
        urls = dict.fromkeys(
            url for each in self._members if not each.get("isLearner") for url in self._client_urls(each)
        )
        try:
            answers = self._programs.run_etcdctl("endpoint", "status", endpoint=",".join(urls)) or ()
        except SnapshotError:  # with a login, etcdctl gives up at the first member that is down
            answers = ()
        return max([self.size, *(int(answer["Status"].get("dbSize", 0)) for answer in answers)])

    def find_other_voter_url(self) -> str:
        """Return the client URL of another healthy voter, preferably a follower, or an empty string if there is none.

        That member has all revisions that this member had before the call, because the health check is a linearizable
        read.
        """
        return next(iter(self.list_other_voter_urls()), "")

    def list_other_voter_urls(self) -> list[str]:
        """Return a client URL of each other healthy voter, with the leader last."""
        others = [
            (member == self._leader, url) for member, url in self._find_healthy_voters().items() if member != self._own
        ]
        return [url for _is_leader, url in sorted(others)]

    @property
    def member_ids(self) -> list[str]:
        """The hexadecimal IDs of all members."""
        return [format(int(member["ID"]), "x") for member in self._members]

    def identify_voter(self, url: str) -> str:
        """Return the hexadecimal ID of the voter at a client URL, or an empty string if the voter is not certain."""
        voters = [member for member in self._members if not member.get("isLearner")]
        ids = [int(voter["ID"]) for voter in voters if url in self._client_urls(voter)]
        if not ids and url == self._programs.endpoint:
            ids = [self._own]
        return format(ids[0], "x") if len(ids) == 1 else ""

    @property
    def _voter_ids(self) -> list[int]:
        return sorted(int(member["ID"]) for member in self._members if not member.get("isLearner"))

    @property
    def is_voter(self) -> bool:
        """Whether the member that was asked is a voter."""
        return self._own in self._voter_ids

    @property
    def is_only_voter(self) -> bool:
        """Whether the member that was asked is the cluster's only voter."""
        return self._voter_ids == [self._own]

    def turn_position(self) -> int:
        """Return how many voters have a lower ID than the member that was asked."""
        return sum(voter_id < self._own for voter_id in self._voter_ids)

    def is_witness(self, url: str) -> bool:
        """Return whether a client URL certainly leads to another voter, or to the cluster's only voter."""
        return self.is_only_voter or self.identify_voter(url) not in ("", format(self._own, "x"))

    def group_voters(self, content: Hash, hashes: t.Mapping[str, Hash], moment: float) -> Comparison:
        """Group the voters by their ``hashes``, which are given by endpoint, as far as ``content`` is comparable."""
        by_id = {self.identify_voter(url): each.value for url, each in _select_comparable(content, hashes).items()}
        by_id.pop("", None)
        return Comparison(moment, content.revision, group_equal_hashes(by_id), self.voters)

    def _find_healthy_voters(self) -> dict[int, str]:
        """Return a client URL by member ID for each voter that ``etcdctl endpoint health`` reports as healthy."""
        answers = {entry["endpoint"]: entry for entry in self._ask_members("health")}
        return {
            int(entry["ID"]): url
            for entry in self._members
            for url in sorted(self._client_urls(entry), key=self.is_witness)  # prefer a URL that no other voter shares
            if not entry.get("isLearner")
            and (int(entry["ID"]) == self._own or (url in answers and _is_healthy(answers[url])))
        }

    def _client_urls(self, member: t.Mapping[str, t.Any]) -> t.Sequence[str]:
        """Return the URLs at which to query an entry of etcdctl's member list."""
        if self._programs.member_urls:
            url = self._programs.member_urls.get(format(int(member["ID"]), "x"))
            return [url] if url else []
        urls = [url for url in member.get("clientURLs", ()) if self._programs.may_connect_to(url)]
        return urls or ([self._programs.endpoint] if int(member["ID"]) == self._own else [])

    def _ask_members(self, command: str, *options: str) -> t.Any:
        """Run a subcommand of ``etcdctl endpoint`` for all members, and return its parsed output."""
        # With --cluster, etcdctl would log in at every URL that a member advertises.
        urls = dict.fromkeys(url for member in self._members for url in self._client_urls(member))
        return self._programs.run_etcdctl("endpoint", command, *options, endpoint=",".join(urls))

    def hashes(self, revision: int) -> dict[str, Hash]:
        """Return the HashKV of every member that answers in time, by endpoint. Revision 0 is the latest revision."""
        try:
            answers = self._ask_members("hashkv", f"--rev={revision}") or ()
        except SnapshotError:
            # With a login, etcdctl gives up at the first member that is down or is a standby member.
            answers = []
            for member, url in self._find_healthy_voters().items():
                endpoint = "" if member == self._own else url
                answers += (
                    self._programs.run_etcdctl("endpoint", "hashkv", f"--rev={revision}", endpoint=endpoint) or ()
                )
        return {
            entry["Endpoint"]: Hash(
                revision or int(entry["HashKV"]["header"]["revision"]),
                int(entry["HashKV"]["hash"]),
                int(entry["HashKV"].get("compact_revision", 0)),
            )
            for entry in answers
        }


MakeRoom = t.Callable[[Cluster], SnapshotNeeds]


def take_verified_snapshot(
    programs: Binaries,
    directory: str,
    cluster: str,
    *,
    prove: bool = True,
    room: MakeRoom | None = None,
    name_suffix: str = "",
) -> Snapshot:
    """Take a snapshot of the cluster into ``directory``, verify it against the members, and return its description.

    The snapshot only appears there after the verification. If ``prove`` is false, or the test restore lacks space or
    memory, only the checksum is verified, and the result's hash is 0.

    A snapshot that could not be compared is still kept, and its ``problem`` says why.

    :param room: called under the lock of the directory. It may free space, and returns how much must be free.
    :param name_suffix: the end of the file name, before ``.db``.
    :raises SnapshotError: there is no quorum or not enough disk space, or the snapshot's content differs from the
        cluster's.
    """
    seen = Cluster(programs)
    require_mounted(directory)
    make_directory(directory, service_user_name(programs.owner))
    with lock_backup_directory(directory):
        needs = room(seen) if room else calculate_snapshot_needs(seen.size)
        purpose = "the snapshot, with the space that stays free for etcd," if room else "the snapshot"
        free = require_free_space(directory, needs.unverified, purpose, BackupDiskFull, NO_SPACE_REMEDY)
        prove = prove and free > needs.restored
        attempts = 0
        while True:
            attempts += 1
            with _partial_directory(directory) as temporary:
                snapshot = _save_and_verify(programs, seen, cluster, temporary, needs, name_suffix, prove=prove)
                if (
                    snapshot.problem != DISCARDED
                    or attempts == MAX_ATTEMPTS
                    or time.time() - snapshot.time > _MAX_REPEATABLE_SECONDS
                ):
                    return move_snapshot_into(snapshot, directory)


@contextlib.contextmanager
def _partial_directory(directory: str) -> t.Iterator[str]:
    """Create a temporary directory for snapshots in ``directory``, and remove its remaining snapshots in steps."""
    with tempfile.TemporaryDirectory(prefix=PARTIAL, dir=directory) as temporary:
        try:
            yield temporary
        finally:
            for name in list_directory(temporary):
                with contextlib.suppress(OSError):
                    remove_in_steps(os.path.join(temporary, name))


def _save_and_verify(
    programs: Binaries,
    seen: Cluster,
    cluster: str,
    directory: str,
    needs: SnapshotNeeds,
    name_suffix: str,
    *,
    prove: bool,
) -> Snapshot:
    """Save one snapshot into ``directory``, a temporary directory in the backup directory, and describe it."""
    moment = time.time()
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(moment))
    path = os.path.join(directory, f"{safe_file_name(cluster)}-{stamp}-{safe_file_name(seen.member)}{name_suffix}.db")
    programs.save(path)
    hashes, problem = None, "it was not restored for a test"
    if prove:
        try:
            hashes = _collect_hashes(programs, seen, path, directory, needs)
        except MemoryShortage as shortage:
            problem = f"{NO_MEMORY}: {shortage.reason}"
    if hashes is not None:
        content, members, problem = hashes
        comparison = seen.group_voters(content, members, moment)
        record_comparison(os.path.dirname(directory), seen.ids[0], comparison, seen.member_ids)
        problem = problem or _compare(seen, content, members)
    else:
        content = Hash(0, 0, 0)
        verify(path)
    snapshot = Snapshot(
        path=path,
        cluster=cluster,
        cluster_id=seen.ids[0],
        member=seen.member,
        version=seen.version,
        revision=content.revision,
        time=moment,
        size=os.path.getsize(path),
        hash=content.value,
        proven=not problem,
        problem=problem,
        former_ids=seen.ids[1:],
        members=seen.urls,
        branches=seen.branches,
        compaction=read_instance_compaction(programs.config_dir),
    )
    return snapshot if hashes is not None else dataclasses.replace(snapshot, revision=read_position(snapshot).revision)


class _Hashes(t.NamedTuple):
    """The hash of a snapshot, and the hashes of members by endpoint, or else why no member was asked."""

    content: Hash
    members: t.Mapping[str, Hash]
    obstacle: str = ""


def _collect_hashes(programs: Binaries, seen: Cluster, path: str, directory: str, needs: SnapshotNeeds) -> _Hashes:
    """Restore a snapshot as a test, and collect the hashes with which to compare it.

    :raises MemoryShortage: a temporary server does not fit next to the member, or was killed.
    """
    require_server_memory(path)
    if seen.is_only_voter:
        content = hash_snapshot(programs, path, directory, is_backup=True)
        return _Hashes(content, {programs.endpoint: content})
    if seen.size > LARGE_DATABASE_BYTES:
        return _hash_other_snapshots(programs, seen, path, directory, needs)
    return _hash_members(programs, seen, path, directory)


def _hash_members(programs: Binaries, seen: Cluster, path: str, directory: str) -> _Hashes:
    """Hash a snapshot, and ask the running members for their hashes.

    :raises SnapshotError: the snapshot is damaged.
    """
    content = hash_snapshot(programs, path, directory, is_backup=True)
    stall = _describe_stall(content)
    return _Hashes(content, {} if stall else seen.hashes(_revision_to_request(content)), stall)


def _hash_other_snapshots(
    programs: Binaries, seen: Cluster, path: str, directory: str, needs: SnapshotNeeds
) -> _Hashes:
    """Hash a large snapshot and a snapshot of another member, and of further members if there is a difference.

    The second snapshot is saved before any hash is computed, because the cluster may soon compact the history that both
    snapshots share.

    :raises SnapshotError: the first snapshot is damaged.
    """
    other, second = seen.find_other_voter_url(), f"{path}.second"
    lacking = "" if other else "other healthy member"
    if other and shutil.disk_usage(directory).free < needs.verified - seen.size:
        lacking = "space for the data of another member"
    if lacking:
        hashes = _hash_members(programs, seen, path, directory)
        return hashes._replace(obstacle=f"not compared, as there is no {lacking}") if hashes.obstacle else hashes
    members = {}
    with contextlib.suppress(SnapshotError):  # the first snapshot is still usable without the second
        programs.save(second, other)
    content = hash_snapshot(programs, path, directory, is_backup=True)
    revision = _revision_to_request(content)
    with contextlib.suppress(SnapshotError):
        members[other] = hash_snapshot(programs, second, directory, revision, is_backup=True)
    if not _select_comparable(content, members):
        return _Hashes(content, members)
    members[programs.endpoint] = content
    is_in_doubt = members[other].value != content.value or read_difference(os.path.dirname(directory), seen.ids[0])
    further_urls = seen.list_other_voter_urls() if is_in_doubt and seen.identify_voter(other) else []
    for url in (url for url in further_urls if seen.identify_voter(url) != seen.identify_voter(other)):
        remove_in_steps(second)  # there may be no space for a third snapshot
        with contextlib.suppress(SnapshotError, MemoryShortage):  # a difference that was already found still counts
            programs.save(second, url)
            members[url] = hash_snapshot(programs, second, directory, revision, is_backup=True)
    return _Hashes(content, members)


def hash_snapshot(programs: Binaries, path: str, directory: str, revision: int = 0, *, is_backup: bool = False) -> Hash:
    """Restore a snapshot below ``directory``, start a temporary server on it, and return the server's hash.

    The hash is taken at ``revision``, or at the latest revision if that is 0.

    :param is_backup: whether to spare a running member: write and delete the restored database in steps, and stop if
        the host's memory runs out.
    :raises SnapshotError: the snapshot is damaged, etcd does not start with it, or it lacks ``revision``.
    :raises MemoryShortage: the test was killed or stopped.
    """
    size = os.path.getsize(path) if os.path.exists(path) else 0
    with scratch_directory(directory, programs.owner, required_space(size) + NEW_WAL_BYTES) as scratch:
        data_dir = os.path.join(scratch, "data")
        programs.restore(path, data_dir, paced=is_backup)
        with run_temporary_server(programs, data_dir, leaderless=50, budgeted=is_backup) as server:
            content = server.hash(revision)
        if is_backup:
            remove_in_steps(DataDirectories.of(data_dir).database)
        return content


def compare_with_cluster(seen: Cluster, hashed: Hash) -> str:
    """Compare a snapshot's hash with the hashes of the running members, unless hashing would block them for too long.

    Return an empty string if the snapshot is verified. Otherwise return why it has no witness, or which members differ.

    :raises SnapshotError: at least half of the compared members have different data.
    """
    return _describe_stall(hashed) or _compare(seen, hashed, seen.hashes(_revision_to_request(hashed)))


def _revision_to_request(content: Hash) -> int:
    """Return the revision at which to request a hash that is comparable with ``content``, or 0 for the latest.

    An idle cluster compacts its latest revision. Asked for that revision by number, etcd answers with an error, or
    since 3.5.5 with a cached hash from before the compaction, which only members that have not restarted have.
    """
    return 0 if content.compacted == content.revision else content.revision


def _describe_stall(hashed: Hash) -> str:
    """Return why the members must not be asked for a hash that takes as long as ``hashed``, or an empty string."""
    if hashed.seconds > MAX_STALL_SECONDS:
        return f"not compared with the members, whose clients would wait for {hashed.seconds:.1f} s or longer"
    return ""


def _select_comparable(proof: Hash, members: t.Mapping[str, Hash]) -> dict[str, Hash]:
    """Return the hashes that have the same revision and the same compacted revision as ``proof``."""
    return {
        endpoint: member
        for endpoint, member in members.items()
        if (member.revision, member.compacted) == (proof.revision, proof.compacted)
    }


def _compare(seen: Cluster, proof: Hash, members: t.Mapping[str, Hash]) -> str:
    """Compare a snapshot's hash with the hashes of members by endpoint. Return the problem, or an empty string.

    :raises SnapshotError: at least half of the comparable members have different data.
    """
    comparable = _select_comparable(proof, members)
    other = [endpoint for endpoint, member in comparable.items() if member.value != proof.value]
    if other and 2 * len(other) >= len(comparable):
        raise SnapshotError(
            f"The snapshot does not have the same content as {', '.join(other)} at revision {proof.revision}. The data "
            "of a member is damaged. Replace a member only if a majority agrees against it, as quorum.etcd.status or "
            "`etcdctl endpoint hashkv --cluster` shows."
        )
    if other:
        return f"{', '.join(other)} has other data at revision {proof.revision}: see quorum.etcd.status"
    if any(map(seen.is_witness, comparable)):
        return ""
    return DISCARDED if any(map(seen.is_witness, members)) else NO_WITNESS


def _is_healthy(answer: t.Mapping[str, t.Any]) -> bool:
    """Return whether a result of ``etcdctl endpoint health`` is healthy. NOSPACE does not prevent a snapshot."""
    return bool(answer.get("health")) or "NOSPACE" in str(answer.get("error", ""))
