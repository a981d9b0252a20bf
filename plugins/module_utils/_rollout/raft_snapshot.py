# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take the raft snapshot that another minor version needs before it may start with a member's data."""

from __future__ import annotations

import contextlib
import dataclasses

from .._client.transport import local_url
from .._core.errors import ClientError, InvalidInput, Refused
from .._core.model import ObservedData, ObservedFiles, ObservedProcess
from .._core.settings import environment as _environment
from .._deployment.files import release_name
from .._machine.waiting import attempts
from .context import LOGIN_TIMEOUT_SECONDS
from .wait import FIRST_PAUSE_SECONDS, ExpectedProcess, NotHealthy, Wait

_SNAPSHOT_COUNT = "ETCD_SNAPSHOT_COUNT"


@dataclasses.dataclass(frozen=True)
class RaftSnapshot:
    """An extra run of the previous release, which makes it take a raft snapshot that covers its whole WAL.

    etcd replays its WAL when it starts, and takes a snapshot after ``snapshot-count`` entries.
    """

    wait: Wait

    def take(self, process: ObservedProcess | None, data: ObservedData) -> tuple[ObservedProcess, ObservedData]:
        """Restart the previous release with a low ``snapshot-count``, and wait until it has taken a raft snapshot.

        Return the new, healthy process, and the data once a snapshot covers ``snapshot_index``.

        :raises Refused: the previous release is unknown.
        :raises NotHealthy: the server did not become healthy, or took no snapshot.
        """
        context, request = self.wait.context, self.wait.request
        previous = context.files.previous()
        if previous is None or previous.release is None or previous.environment is None:
            raise Refused(
                f"{context.service.name} needs a raft snapshot by its previous release first, but that release is "
                "unknown.",
                remedy=f"Upgrade it to the minor version before {request.version} first.",
            )
        applied = max(request.snapshot_index, self._applied_index(process))
        count = max(applied - (data.snapshot_index or 0) - 1, 1)
        environment = {**previous.variables, _SNAPSHOT_COUNT: str(count)}
        if environment.get("ETCD_DATA_DIR", data.path) != data.path:  # a killed run has moved the data
            environment.update(ETCD_DATA_DIR=data.path, ETCD_WAL_DIR=data.wal_path)
        context.files.write_environment(environment, previous.dialect)
        if process is None:
            context.service.start()
        else:
            context.service.restart()
        expected = ExpectedProcess(
            environment, context.programs.executable(previous.release), member_id=request.member_id
        )
        started, dummy = self.wait.until_healthy(expected, old=process.pid if process is not None else 0)
        return started, self._wait_until_taken(previous.release, data)

    def _wait_until_taken(self, release: str, before: ObservedData) -> ObservedData:
        """Wait until a raft snapshot covers the requested index, renewing the cluster lock.

        Return ``before``, observed again.

        :raises NotHealthy: there is no such snapshot after ``start_timeout``.
        """
        context, request, clock = self.wait.context, self.wait.request, self.wait.context.clock
        for _attempt in attempts(request.start_timeout, FIRST_PAUSE_SECONDS, clock=clock):
            data = context.data(before.path, before.wal_path)
            if (data.snapshot_index or 0) >= request.snapshot_index:
                return data
            context.lock.renew()
        raise NotHealthy(
            f"{release} took no raft snapshot up to index {request.snapshot_index} within {request.start_timeout:g} s",
            alive=True,
        )

    def is_being_taken(self, files: ObservedFiles) -> bool:
        """Return whether the files are the temporary configuration for a raft snapshot, left by a killed run."""
        previous = self.wait.context.files.previous()
        if previous is None or release_name(previous.release) != files.release:
            return False
        count = {_SNAPSHOT_COUNT: (files.environment or {}).get(_SNAPSHOT_COUNT)}
        return {**_environment.redact(previous.variables), **count} == files.environment

    def _applied_index(self, process: ObservedProcess | None) -> int:
        """Return the server's applied raft index, or 0 if the server is not running or does not answer."""
        if process is not None:
            with contextlib.suppress(ClientError, InvalidInput):
                client = self.wait.servers.client(local_url(process.environment))
                return client.status(timeout=LOGIN_TIMEOUT_SECONDS).raft_applied_index
        return 0
