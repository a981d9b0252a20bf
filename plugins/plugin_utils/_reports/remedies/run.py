# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the playbooks that fix firing alerts, and collect the problems that need an operator."""

from __future__ import annotations

import dataclasses
import shlex
import time
import typing as t

from ..._ansible.output import show
from .decide import (
    Attempt,
    Remedy,
    describe_failure,
    find_objection,
    find_reason_for_operator,
    format_notification,
    has_run_since,
)
from .inventory import Inventory


def run_remedies(inventory: Inventory, due: t.Iterable[Remedy], received: float, *, check: bool) -> dict[str, str]:
    """Run the due remedies for the inventory's clusters, and return the notices for an operator by cluster.

    :param received: the time at which the alerts arrived, in seconds since the epoch.
    :param check: whether to run the playbooks in check mode, without recording the attempts.
    :raises OSError: an attempt cannot be recorded.
    """
    notices: dict[str, str] = {}
    for remedy in due:
        if remedy.cluster not in inventory.clusters or remedy.cluster in notices:
            continue
        attempts, command = inventory.attempts(), inventory.command(remedy.cluster, remedy.playbook)
        now = time.time()
        if not has_run_since(remedy, attempts, received, now):
            reason = find_objection(remedy, attempts, now)
            if not reason:
                reason, playbook = find_reason_for_operator(inventory.run_status_playbook(remedy.cluster))
                command = inventory.command(remedy.cluster, playbook) if reason else command
            reason = reason or run_remedy(inventory, remedy, command, check=check)
            if reason:
                notices[remedy.cluster] = format_notification(remedy, reason, shlex.join(command))
    return notices


def run_remedy(inventory: Inventory, remedy: Remedy, command: list[str], *, check: bool) -> str:
    """Print and run the remedy's command, and return why it failed, or an empty string on success."""
    show(f"etcd cluster {remedy.cluster}: {', '.join(remedy.alerts)}: {shlex.join(command)}")
    if check:
        return describe_failure(inventory.run([*command, "--check"]))
    attempt = Attempt(remedy.cluster, remedy.playbook, time.time())
    inventory.record(attempt)
    outcome = inventory.run(command)
    inventory.record(dataclasses.replace(attempt, outcome=outcome.get("outcome", attempt.outcome)))
    return describe_failure(outcome)
