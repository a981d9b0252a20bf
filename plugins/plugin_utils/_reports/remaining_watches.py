# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the members on which a run's own reduction of access leaves watches open."""

from __future__ import annotations

import typing as t

from .._ansible.hosts import PlayHost
from .findings.access import OPEN_WATCHES, diagnose_open_watches
from .protection import Protection


def assess_remaining_watches(hosts: t.Sequence[PlayHost], result: t.Mapping[str, t.Any]) -> list[Protection]:
    """Return the findings about open watches that a later plan of a run does not end.

    All other findings belong to the run's first plan.

    :param result: the result of planning.
    """
    changes = [change for change in result["changes"] if change["code"] in ("server-restart", "server-remove")]
    ending = {host for change in changes for host in change["hosts"]}
    reports = []
    for cluster in result.get("records", ()):
        remaining = [
            (host.known.name, host.observed)
            for host in hosts
            if host.known.cluster == cluster and host.known.host not in ending
            if host.observed is not None and OPEN_WATCHES not in (host.spec or {}).get("accepted_findings", ())
        ]
        findings = tuple(diagnose_open_watches(remaining))
        if findings:
            reports.append(Protection(cluster, findings))
    return reports
