# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan one cluster: read, decide, and only then write."""

from __future__ import annotations

import dataclasses

from .._backups.recorded_ids import remember_ids
from .._planner.plan import FAILOVER, RESTORE
from .._tls.directory_content import DirectoryContent
from .decide import decide
from .decision import Decision
from .read import Run, open_ca_directory_of, read_cluster, read_input
from .write import copy_shared_cas, tidy_directories, write


def plan_cluster(name: str, run: Run, rounds: int = 0) -> Decision:
    """Return the decision about a cluster, once the controller has the files that the decision needs.

    A refusal of the run's first plan leaves the controller's directories unchanged. A write that changes what was read
    is followed by another decision.

    :param rounds: how many plans this run has made for the cluster before.
    :raises QuorumError: the variables are invalid, the plan is refused, or a directory cannot be written.
    """
    cluster = read_cluster(name, run, rounds)
    if rounds and run.operation in (RESTORE, FAILOVER):
        remember_ids(cluster)  # the restore has happened, even if this plan is refused
    given = read_input(cluster, run)
    decision = decide(given)

    moves, warnings = tidy_directories(name, run)
    if not run.check_mode:
        copy_target = given.ca_directory.copy_target
        if copy_target:
            copy_shared_cas(given, open_ca_directory_of(given.cluster, run))
        if moves or copy_target:
            given = read_input(read_cluster(name, run, rounds), run, cas_copied_to=copy_target)
            decision = decide(given)

        directory = open_ca_directory_of(given.cluster, run)
        write(decision.writes, given, directory)
        if decision.writes.cas is not None:
            given = dataclasses.replace(
                given, authorities=DirectoryContent(directory), written_ca_notes=decision.writes.ca_notes
            )
            decision = decide(given)
            write(decision.writes, given, directory)
    text = "\n".join(filter(None, [*moves, decision.text]))
    return decision._replace(text=text, warnings=(*warnings, *decision.warnings))
