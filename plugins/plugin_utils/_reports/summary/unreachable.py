# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Say what to do about the hosts that a run of ``site`` or a restore could not reach. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._planner.hosts.roster import Roster
from ..._planner.member_options import format_remove_option
from ..._planner.plan import RESTORE
from .judge import Failure
from .text import Summary

_DO_NOT_REPEAT = (
    "Do not repeat the restore, which would discard the writes since then. Make the unreachable hosts reachable, or "
    "replace them in the inventory, and run quorum.etcd.site."
)


def advise_on_unreachable_hosts(summary: Summary, roster: Roster, given: t.Sequence[str]) -> Summary:
    """Offer the replacement of each unreachable host, and count a host whose member was removed as no failure.

    :param given: the values of etcd_remove_members.
    """
    absent = [entry for entry in roster.entries if entry.absence and roster.member_list.named_members]
    names = {entry.host: entry.member.name if entry.member else "" for entry in absent}
    removed = list_removed_hosts(summary)
    is_serving = summary.state is not None and summary.state.serves
    failures, reminders = [], []
    for failure in summary.failures:
        if failure.is_unreachable and failure.host in removed:
            reminders.append(f"Delete the unreachable host {failure.host} from the inventory.")
        elif failure.is_unreachable and failure.host in names and is_serving:
            failures.append(_offer_replacement(failure, names[failure.host], given))
        else:
            failures.append(failure)
    return dataclasses.replace(summary, failures=tuple(failures), reminders=tuple(reminders))


def advise_on_hosts_without_restore(summary: Summary) -> Summary:
    """Advise against repeating a restore that has only lacked unreachable hosts, which would discard new writes."""
    progress = summary.progress
    is_complete = summary.record.kind == RESTORE and not (progress.not_done or progress.unknown or summary.check_mode)
    if not is_complete or not all(failure.is_unreachable for failure in summary.failures):
        return summary
    failures = tuple(dataclasses.replace(failure, remedies=(_DO_NOT_REPEAT,)) for failure in summary.failures)
    return dataclasses.replace(summary, failures=failures)


def list_removed_hosts(summary: Summary) -> set[str]:
    """Return the absent hosts whose members the run has removed."""
    return {work.removes for work in summary.progress.done if work.removes}


def _offer_replacement(failure: Failure, member: str, given: t.Sequence[str]) -> Failure:
    option = f" with {format_remove_option(given, [member])}" if member else ""
    remedy = (
        f"Make {failure.host} reachable for Ansible, and run again. If the machine is lost, replace it with a new host "
        f"in the inventory, and run quorum.etcd.site{option}."
    )
    return dataclasses.replace(failure, remedies=(remedy,))
