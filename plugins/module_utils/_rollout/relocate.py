# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move a member's data during an update, and move it back if the server does not become healthy."""

from __future__ import annotations

import os
import typing as t

from .._core.errors import DataError, QuorumError, Refused
from .._core.model import DataMove, ObservedData
from .._core.settings.data_directories import DataDirectories
from .._deployment.data_locations import (
    find_manual_move,
    original_directories,
    original_directories_during_adoption,
    record_original_directories,
)
from .._deployment.files import PREVIOUS
from .._deployment.move_history import record_move
from .._deployment.relocation import REMEDY, clean_up_moves, database_lock, mirror_data, plan_moves
from .._machine.files import reporting_os_errors, write_atomically
from .._machine.pinned_paths import pinned_directory
from .context import Context, UpdateRequest, UpdateResult

_MOVED = """\
The data of this etcd member has moved to {}, where {}.service runs it.
This file keeps the former container from creating an empty member here.
"""


class Relocation:
    """The move of one server's data and WAL directories. The cluster lock is renewed during the move."""

    def __init__(self, context: Context, request: UpdateRequest, result: UpdateResult) -> None:
        """Store the requested data and WAL directories, and the path at which the previous files are saved."""
        self._context = context
        self._result = result
        self._previous = context.files.path(PREVIOUS)
        self._desired = request.places

    def observe(self, settings: t.Mapping[str, str], *, running: bool) -> ObservedData:
        """Observe the member's data, wherever it currently is.

        The data is normally in the directories in ``settings``, with which the server runs or would start. A later
        restore or a person may have put the data in other directories.

        :param running: whether the server is running, which is needed to judge a move by a person.
        """
        present = self._data_directories(settings)
        desired = self._context.data(*self._desired)
        if present == self._desired:
            return desired
        found = find_manual_move(present, self._desired, running=running)
        data = self._context.data(*(found.places if found and not found.doubt else present))
        is_new = not data.initialised and found is None
        return desired if desired.restored > data.restored or is_new else data

    def plan_valid_moves(self, data: ObservedData) -> tuple[DataMove, ...]:
        """Return the moves that bring the data to the desired directories.

        :raises Refused: a directory cannot be moved.
        """
        present = data.places
        moves = plan_moves(present, self._desired, self._previous) if data.initialised else ()
        for move in moves:
            if move.problem:
                raise Refused(
                    f"The data in {move.path} cannot move to {move.target}: {move.problem}.",
                    code="data-dir-changed",
                    remedy=REMEDY,
                )
        return moves

    def stop_and_transfer(self, data: ObservedData) -> None:
        """Stop the server, and link or copy its data to the desired directories.

        The current directories keep the data until ``finish`` is called.

        :raises QuorumError: the data could not be transferred.
        """
        present = data.places
        record_original_directories(self._context.files, present)
        self._context.service.stop()
        try:
            self._transfer(present, self._desired)
        except QuorumError:
            clean_up_moves(present, self._previous, self._context.clock.time())
            raise

    def move_back(self, settings: t.Mapping[str, str]) -> None:
        """Transfer the data from the directories in ``etcd.env`` back to the directories in the previous ``settings``.

        ``etcd.env`` is not changed, because the rollback restores it.

        :raises QuorumError: the data could not be transferred.
        """
        present, previous = self._data_directories(self._read_settings()), self._data_directories(settings)
        if present != previous:
            self._transfer(present, previous)

    def transfer_and_write_settings(self, settings: t.Mapping[str, str]) -> None:
        """Transfer the data to the directories in ``settings``, then write these settings to ``etcd.env``.

        In this order, ``etcd.env`` always points to complete data.

        :raises QuorumError: the data could not be transferred.
        """
        present, desired = self._data_directories(self._read_settings()), self._data_directories(settings)
        if present != desired:
            self._transfer(present, desired)
            self._context.files.write_environment(settings)

    def finish(self) -> None:
        """Clear the directories that the server no longer uses. Call this once the server is healthy.

        If an unfinished adoption has moved a container's data, put a file in place of the original ``member/snap``, so
        that the container cannot create an empty member there.
        """
        context, present = self._context, self._data_directories(self._read_settings())
        self._result.actions += clean_up_moves(present, self._previous, context.clock.time())
        previous, former = context.files.previous(), original_directories(context.files)
        if previous is not None and not previous.blank:  # a person or a restore may have moved the data
            record_move(context.files.config_dir, self._data_directories(previous.variables), present)
        if previous is not None and previous.keeper is not None and former is not None and former != present:
            mark = former.directories[0]
            parent_path, name = os.path.split(mark)
            with reporting_os_errors(mark, "written", DataError), pinned_directory(parent_path, create=True) as parent:
                if not os.path.lexists(mark):
                    write_atomically(
                        os.path.join(parent, name), _MOVED.format(present.data, context.service.name), 0o644
                    )

    def _transfer(self, before: DataDirectories, after: DataDirectories) -> None:
        """Link or copy the data from ``before`` to ``after``, while holding the lock on the database."""
        context = self._context
        record_move(context.files.config_dir, before, after)
        if os.path.isfile(after.directories[0]):  # the placeholder that ``finish`` has written
            parent_path, name = os.path.split(after.directories[0])
            with reporting_os_errors(after.directories[0], "removed", DataError), pinned_directory(
                parent_path
            ) as parent:
                os.unlink(os.path.join(parent, name))
        with database_lock(before.data):
            mirror_data(before, after, self._previous, context.owner, now=context.clock.time(), keep=context.lock.renew)
            if context.service.observed().main_pid:
                context.service.stop()  # something has started the server, which is waiting for the lock

    def _read_settings(self) -> dict[str, str]:
        """Return the settings in ``etcd.env``, or an empty dict if the file is missing or from another tool."""
        files = self._context.files
        return files.parse(files.environment() or "")

    def _data_directories(self, settings: t.Mapping[str, str]) -> DataDirectories:
        """Return the data and WAL directories in ``settings``."""
        places = DataDirectories.from_environment(settings)
        if os.path.isabs(places.data):
            return places
        return original_directories_during_adoption(self._context.files) or self._desired
