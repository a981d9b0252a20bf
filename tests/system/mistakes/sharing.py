# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let consecutive rows share a cluster, because a new cluster costs more than a rolling restart."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.system.mistakes.cluster import LabCluster, deployed_cluster
from ansible_collections.quorum.etcd.tests.system.mistakes.table import ROWS, Row


class SharedCluster:
    """At most one running cluster. ``directory`` gets a subdirectory with the logs of each row."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._stack = contextlib.ExitStack()
        self._cluster: LabCluster | None = None
        self._finished_rows: list[Row] = []

    @contextlib.contextmanager
    def prepared_for(self, row: Row) -> t.Iterator[LabCluster]:
        """Yield a cluster with the row's setup and preparation. After an exception, the next row gets a new cluster."""
        if self._cluster is None or not self._can_continue_with(row):
            self.close()
            self._cluster = self._stack.enter_context(deployed_cluster(row.setup, self._directory / f"{row.id}.setup"))
        cluster = self._cluster
        cluster.log_to(self._directory / row.id)
        print(f"Earlier rows on this cluster: {[earlier.id for earlier in self._finished_rows]}")
        try:
            with row.preparation(cluster):
                yield cluster
        except BaseException:
            try:
                cluster.save_journals()
            finally:
                self.close()
            raise
        self._finished_rows.append(row)

    def _can_continue_with(self, row: Row) -> bool:
        previous = self._finished_rows[-1]
        return previous.setup == row.setup and ROWS.index(previous) < ROWS.index(row)

    def close(self) -> None:
        """Remove the cluster's hosts."""
        self._cluster = None
        self._finished_rows = []
        self._stack.close()
