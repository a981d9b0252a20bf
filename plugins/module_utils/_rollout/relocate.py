# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The part of an update that moves the member's data, and back if the server does not become healthy."""

from __future__ import annotations

import os
import typing as t

from .._core.errors import DataError, QuorumError, Refused
from .._core.model import DataMove, ObservedData
from .._deployment.files import PREVIOUS
from .._deployment.relocation import (
    REMEDY,
    Places,
    carry,
    interrupted_origin,
    let_go,
    locked,
    moved_by_hand,
    note_origin,
    origin,
    planned,
)
from .._machine.files import changing, write_whole
from .._machine.pinned_paths import pinned_directory
from .context import Context, UpdateRequest, UpdateResult

_MOVED = """\
The data of this etcd member has moved to {}, where {}.service runs it.
This file keeps the former container from creating an empty member here.
"""


class Relocation:
    """Of one server. The lock of the cluster is renewed meanwhile."""

    def __init__(self, context: Context, request: UpdateRequest, result: UpdateResult) -> None:
        self._context = context
        self._result = result
        self._previous = context.files.path(PREVIOUS)
        self._desired = Places.of(request.data_dir, request.wal_dir)

    def observe(self, settings: t.Mapping[str, str], *, running: bool) -> ObservedData:
        """The data, if the server runs or starts with these settings. A restore or a person may have put it where it is
        desired.
        """
        present = self._places(settings)
        desired = self._context.data(*self._desired)
        if present == self._desired:
            return desired
        found = moved_by_hand(present, self._desired, running=running)
        data = self._context.data(*(found.places if found and not found.doubt else present))
        is_new = not data.initialised and found is None
        return desired if desired.restored > data.restored or is_new else data

    def validate(self, data: ObservedData) -> tuple[DataMove, ...]:
        """What has to move.

        :raises Refused: it cannot.
        """
        present = Places(data.path, data.wal_path)
        moves = planned(present, self._desired, self._previous) if data.initialised else ()
        for move in moves:
            if move.problem:
                raise Refused(f"The data in {move.path} cannot move to {move.target}: {move.problem}.", remedy=REMEDY)
        return moves

    def carry(self, data: ObservedData) -> None:
        """Stop the server, and give the desired directories its data. The present ones keep it until ``finish``.

        :raises QuorumError: that failed.
        """
        present = Places(data.path, data.wal_path)
        note_origin(self._context.files, present)
        self._context.service.stop()
        try:
            self._carry(present, self._desired)
        except QuorumError:
            let_go(present, self._previous, self._context.clock.time())
            raise

    def go_back(self, settings: t.Mapping[str, str]) -> None:
        """Give the directories in the previous settings the data, before these are restored.

        :raises QuorumError: that failed.
        """
        present, previous = self._places(self._written()), self._places(settings)
        if present != previous:
            self._carry(present, previous)

    def settle(self, settings: t.Mapping[str, str]) -> None:
        """Give the directories in these settings the data, and write the settings: these always name all of the data.

        :raises QuorumError: that failed.
        """
        present, desired = self._places(self._written()), self._places(settings)
        if present != desired:
            self._carry(present, desired)
            self._context.files.write_environment(settings)

    def finish(self) -> None:
        """The server is healthy: leave the directories that it does not use any more."""
        context, present = self._context, self._places(self._written())
        self._result.actions += let_go(present, self._previous, context.clock.time())
        previous, former = context.files.previous(), origin(context.files)
        if previous is not None and previous.keeper is not None and former is not None and former != present:
            mark = former.directories[0]
            parent_path, name = os.path.split(mark)
            with changing(mark, "written", DataError), pinned_directory(parent_path, create=True) as parent:
                if not os.path.lexists(mark):
                    write_whole(os.path.join(parent, name), _MOVED.format(present.data, context.service.name), 0o644)

    def _carry(self, before: Places, after: Places) -> None:
        context = self._context
        if os.path.isfile(after.directories[0]):  # what ``finish`` has left there
            parent_path, name = os.path.split(after.directories[0])
            with changing(after.directories[0], "removed", DataError), pinned_directory(parent_path) as parent:
                os.unlink(os.path.join(parent, name))
        with locked(before.data):
            carry(before, after, self._previous, context.owner, now=context.clock.time(), keep=context.lock.renew)
            if context.service.observed().main_pid:
                context.service.stop()  # something has started it, and it waits for the lock

    def _written(self) -> dict[str, str]:
        files = self._context.files
        return files.parse(files.environment() or "")

    def _places(self, settings: t.Mapping[str, str]) -> Places:
        """Those that an unmanaged server had if the settings have none, or else the desired ones."""
        data = settings.get("ETCD_DATA_DIR", "")
        if os.path.isabs(data):
            return Places.of(data, settings.get("ETCD_WAL_DIR"))
        return interrupted_origin(self._context.files) or self._desired
