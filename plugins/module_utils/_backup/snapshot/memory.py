# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep temporary servers from taking the memory of the members on the same host.

The OOM killer alone is no protection. Before it kills a temporary server, the kernel evicts the code and the database
of a member, which then stalls for up to minutes.
"""

from __future__ import annotations

import contextlib
import errno
import os
import re
import signal
import typing as t

from ..._core.backup_memory import IndexSize, estimate_max_server_bytes, estimate_server_bytes
from ..._core.errors import Refused
from ..._core.model import format_size
from ..._data_directory.bolt import READ_ERRORS, Database
from ..._data_directory.revisions import sample_revisions
from ..._machine.memory import measure_file_page_bytes, measure_spare_bytes
from ..._machine.process import all_pids, is_etcd

_REMEDY = "Give the host more memory, or stop other programs on it. Then run again."
# The file pages of a server. etcd maps at least 17 MiB of its own code when it starts.
_LOADED_BYTES, _EVICTED_BYTES = 12 << 20, 8 << 20
_SAMPLED_SHARE, _SAMPLE_MARGIN = 1 / 32, 2
_KILL_SIGNALS = (signal.SIGKILL, signal.SIGTERM)  # earlyoom tries SIGTERM first
_ALLOCATION_FAILURE = re.compile(r"out of memory|cannot allocate memory")


class MemoryShortage(Refused):
    """etcd or etcdutl lacks memory, which says nothing about the data. ``reason`` is a clause without a period.

    The error is no ``SnapshotError``, because callers answer that error by rejecting a snapshot, or by falling back to
    an older backup.
    """

    def __init__(self, reason: str, *, code: str = "") -> None:
        """Build the message from ``reason``."""
        super().__init__(f"The host has too little memory: {reason}.", code=code, remedy=_REMEDY)
        self.reason = reason


def require_server_memory(database_path: str, wal_bytes: int = 0) -> None:
    """Verify that a temporary server fits next to the etcd servers on this host. Unknown memory counts as enough.

    :param database_path: a snapshot or a database. A missing file stands for an empty database.
    :param wal_bytes: the size of the WAL that the server replays.
    :raises MemoryShortage: the server does not fit.
    """
    spare_bytes = measure_spare_bytes(os.getpid(), filter(is_etcd, all_pids()))
    database_bytes = os.path.getsize(database_path) if os.path.exists(database_path) else 0
    if spare_bytes is None or spare_bytes >= estimate_max_server_bytes(database_bytes, wal_bytes):
        return
    # Reading all keys takes seconds for each million, but no refusal may rest on a sample.
    if spare_bytes >= _SAMPLE_MARGIN * estimate_server_bytes(measure_index(database_path, _SAMPLED_SHARE), wal_bytes):
        return
    needed_bytes = estimate_server_bytes(measure_index(database_path), wal_bytes)
    if spare_bytes < needed_bytes:
        needed, spare = format_size(needed_bytes), format_size(spare_bytes)
        raise MemoryShortage(f"a temporary etcd server needs about {needed}, and can have {spare}", code="memory-short")


def measure_index(database_path: str, share: float = 1) -> IndexSize:
    """Count the keys, revisions and leases of a database in bounded memory, or extrapolate from a share of its pages.

    An unreadable database counts as empty, so that etcd is started and reports the damage.
    """
    with contextlib.suppress(*READ_ERRORS), contextlib.closing(Database(database_path)) as database:
        meta = {entry.key: entry.value for entry in database.entries(b"meta")}
        compacted = int.from_bytes(meta.get(b"finishedCompactRev", b"")[:8], "big")
        keys = revisions = leased_keys = name_bytes = stored_bytes = 0.0
        for weight, each in sample_revisions(database, share):
            revisions += weight
            stored_bytes += weight * each.stored
            if each.version == 1 or each.revision <= compacted:  # a compaction keeps one revision of a key
                keys += weight
                leased_keys += weight * bool(each.lease)
                name_bytes += weight * len(each.key) * (2 if each.lease else 1)
        leases = sum(weight for weight, entries in database.sample_leaves(b"lease", share) for _lease in entries)
        return IndexSize(*map(round, (keys, revisions, leased_keys, name_bytes, stored_bytes, leases)))
    return IndexSize()


class EvictionWatch:
    """A detector for memory that runs out while a temporary server is running.

    The estimate misses programs that grow in the meantime, and limits that a host in a container cannot see. The kernel
    evicts the code of a running server only when hardly any page cache is left, so a member's pages are then going too.
    """

    def __init__(self, pid: int) -> None:
        """Prepare to watch the server with this process ID."""
        self._pid = pid
        self._has_loaded_code = False

    def verify(self) -> None:
        """Raise ``MemoryShortage`` if the kernel has evicted most of the server's code."""
        resident_bytes = measure_file_page_bytes(self._pid)
        if self._has_loaded_code and 0 < resident_bytes < _EVICTED_BYTES:  # a server that exits has no pages
            raise MemoryShortage("the temporary etcd server was stopped, because the memory ran out")
        self._has_loaded_code |= resident_bytes >= _LOADED_BYTES


def raise_if_out_of_memory(program: str, exit_code: int, log: str) -> None:
    """Raise ``MemoryShortage`` if a process was killed, or has failed to allocate memory."""
    if -exit_code in _KILL_SIGNALS:
        raise MemoryShortage(f"{program} was killed with {signal.Signals(-exit_code).name}, probably by the OOM killer")
    if exit_code and _ALLOCATION_FAILURE.search(log):
        raise MemoryShortage(f"{program} could not allocate memory")


@contextlib.contextmanager
def reporting_no_memory(program: str) -> t.Iterator[None]:
    """Convert the kernel's refusal to start a process in the ``with`` block to ``MemoryShortage``."""
    try:
        yield
    except OSError as error:
        if error.errno == errno.ENOMEM:
            raise MemoryShortage(f"{program} could not be started") from None
        raise
