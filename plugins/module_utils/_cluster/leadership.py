# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Transfer leadership to another member, and wait until that member is the leader."""

from __future__ import annotations

import time
import typing as t

from .._client.cluster import ClusterClient
from .._core.errors import ClientError, Refused, Rejected, Unavailable, Unreachable
from .._machine.waiting import Waiting
from .health import MemberHealth, assess_health, choose_leader, explain_unreachable_voters

POLL_INTERVAL_SECONDS = 0.1


def transfer_leadership(
    cluster: ClusterClient, *, to: str, away_from: str, timeout: float, dry: bool
) -> tuple[MemberHealth, MemberHealth]:
    """Transfer leadership, retrying for up to ``timeout`` seconds, and return the previous and the new leader.

    Both are the same member if no transfer is needed. The lack of a suitable member is retried too, because a member
    may recover.

    :param to: the name or ID of the desired leader. If it is empty, the healthy voter with the least lag is chosen.
    :param away_from: the name or ID of a member that must not be the leader, or an empty string. If it is set and
        another member is the leader, nothing is transferred, even if ``to`` is set.
    :raises QuorumError: there is no suitable member, or the transfer timed out.
    """
    waiting = Waiting("another leader", time.monotonic(), timeout)
    previous: MemberHealth | None = None
    transferred = False
    while True:
        now = assess_health(*cluster.observe_with_access())
        problem: ClientError | Refused
        try:
            target = choose_leader(now, to=to, away_from=away_from)
            leader = t.cast("MemberHealth", now.leader)
            previous = previous or leader
            if target is None or dry:
                return previous, target or leader
            cluster.client(leader.endpoint).move_leader(
                target.id, timeout=max(waiting.seconds_left(time.monotonic()), POLL_INTERVAL_SECONDS)
            )
            problem = Refused(f"{previous.label} is still the leader after a transfer.")
            if not transferred:  # always observe the new leader once, even after the timeout
                transferred = True
                time.sleep(POLL_INTERVAL_SECONDS)
                continue
        except (Rejected, Unavailable, Unreachable, Refused) as error:
            # Retry: an election may produce another leader, and an unhealthy member may recover.
            problem = error
        if dry or waiting.is_over(time.monotonic()):
            raise explain_unreachable_voters(now, problem) if isinstance(problem, Refused) else problem
        time.sleep(POLL_INTERVAL_SECONDS)
