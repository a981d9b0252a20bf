# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the outcome of a step for the user. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.branches import COPY
from ...module_utils._core.duration import time_text
from ...module_utils._core.left_behind_members import LeftBehindMember
from ...module_utils._core.model import decode, format_size
from ...module_utils._core.text import escape_unprintable
from .._planner.plan import BACKUP, DEFRAGMENT, RESTORE_KEYS, USAGE, HostPlan, Step
from .._planner.snapshots.succession import name_and_advise_on_left_behind
from .._planner.step_options import PrepareOptions
from .module_calls import Result
from .reports import LEFT_OUT_PREFIX, USERS_PREFIX

# How the module ``defragment`` begins the actions that affect the whole cluster.
_NOSPACE_ACTIONS = ("discard the history", "disarm NOSPACE")
_MAX_NAMED_USERS = 50


def describe_outcome(cluster: str, step: Step, result: Result) -> str:
    """Return the lines to show the user after a step, or an empty string if there is nothing to show."""
    snapshot = result.get("snapshot") or {}
    if step.action == BACKUP and snapshot:
        proof = snapshot["problem"] or "verified"
        what = f"revision {snapshot['revision']:,} of {snapshot['member']}, {format_size(snapshot['size'])}, {proof}"
        lines = [f"cluster {cluster}: {what}", f"  {snapshot['path']} on {step.host}"]
        return "\n".join([*lines, *(f"  copied to {path}" for path in result.get("fetched", ())[:1])])
    lines = []
    if step.has_action("provide", RESTORE_KEYS) and snapshot:
        proof = snapshot["problem"] or "the same content as the members at that time"
        lines.append(f"revision {snapshot['revision']:,} of {time_text(snapshot['time'])}, {proof}")
    if step.action == "provide" and result.get("ended"):
        lines.append(_describe_ended_leases(int(result["ended"]["leases"]), int(result["ended"]["keys"])))
    if step.has_action(USAGE, RESTORE_KEYS) and result.get("msg") and not result.get("failed"):
        lines.append(result["msg"])
    if step.action == RESTORE_KEYS and (result.get("expired") or {}).get("count"):
        lines.append("to restore the keys that are left out, add -e etcd_restore_keys_expired=true")
    if step.action == "prepare" and "revision" in result:
        lines.append(f"a test start of etcd with this data has succeeded, at revision {result['revision']:,}")
    if step.action == "prepare" and result.get("rejects_login"):
        lines.append("THIS DATA DOES NOT ACCEPT THE INVENTORY'S LOGIN: see the warning about the backup's passwords")
    return "\n".join(f"cluster {cluster}: {line}" for line in lines)


def _describe_ended_leases(leases: int, keys: int) -> str:
    counted_keys = f"{keys:,} key{'' if keys == 1 else 's'}"
    counted_leases = f"{leases:,} lease{'' if leases == 1 else 's'}"
    return f"the restored data leaves out {counted_leases} of at most 15 minutes, with {counted_keys}"


def list_reports(step: Step, result: Result, outcome: str, cluster: str) -> list[str]:
    """Return the lines about a step that the run's summary repeats, from the result of ``describe_outcome``."""
    lines = outcome.splitlines()
    if step.action == "provide" and not result.get("failed"):
        lines += str(result.get("progress") or "").splitlines()
    if isinstance(step.options, PrepareOptions) and step.options.rehearse and not result.get("failed"):
        lines += [f"{LEFT_OUT_PREFIX}{text}." for text in _describe_previous_members(step.options, result)]
        lines += [f"{USERS_PREFIX}{text}" for text in _describe_unlisted_users(step.options, result)]
    if step.action == DEFRAGMENT:
        lines += [action for action in result.get("actions", ()) if str(action).startswith(_NOSPACE_ACTIONS)]
    return [line.removeprefix(f"cluster {cluster}: ").strip() for line in lines]


def _describe_previous_members(options: PrepareOptions, result: Result) -> t.Iterator[str]:
    """Describe the previous members that the plan has known, or that the host has found in the snapshot."""
    left_behind = {
        member.address: member for member in (*_decode_members(result, "lost_members"), *options.left_behind)
    }
    if left_behind and not (options.succession.relation or options.left_behind):
        members = ", ".join(map(str, sorted(left_behind.values())))
        yield (
            f"{members}, the members in the backup. The status watches them, because a restored member has a previous "
            "member's address. After a real loss, disable etcd on these machines or erase their data before they "
            "return. After a drill, leave them alone"
        )
    elif left_behind:
        yield name_and_advise_on_left_behind(sorted(left_behind.values()))
    others = ", ".join(
        str(member) for member in _decode_members(result, "other_members") if member.address not in left_behind
    )
    if others and options.succession.relation == COPY:
        yield f"{others}, the members of the original cluster"
    elif others:
        yield (
            f"{others}, the members in the backup. This restore may be a drill, so the status does not watch them. "
            "After a real loss, disable etcd on these machines or erase their data before they return. A restore "
            "with -e etcd_restore_as=replacement would watch them"
        )


def _describe_unlisted_users(options: PrepareOptions, result: Result) -> t.Iterator[str]:
    """Name the restored users that no run would change, because they may have been removed after the backup."""
    if options.listed_users is None:
        return
    unlisted = [str(name) for name in result.get("users", ()) if name not in options.listed_users]
    if unlisted:
        names = ", ".join(map(escape_unprintable, unlisted[:_MAX_NAMED_USERS]))
        more = f", and {len(unlisted) - _MAX_NAMED_USERS:,} more" if len(unlisted) > _MAX_NAMED_USERS else ""
        yield (
            f"The restored data has users that etcd_users does not list: {names}{more}. They have their previous "
            "passwords and permissions. To remove a user, list it with `state: absent`, and run quorum.etcd.site."
        )


def _decode_members(result: Result, key: str) -> list[LeftBehindMember]:
    return [decode(LeftBehindMember, member) for member in result.get(key, ())]


def describe_failed_upgrade(plan: HostPlan, step: Step, result: Result) -> str:
    """Return a message that says where an upgrade over several minor versions has failed, and how to continue.

    The result is an empty string if the step succeeded or is not part of such an upgrade.
    """
    if not plan.upgrade or not result.get("failed"):
        return ""
    before, after = plan.upgrade
    end = f"on {step.host}"
    if step.action == BACKUP:
        end = f"before any server was changed: the cluster stays at {before}"
    elif result.get("rolled_back"):
        end = f"on {step.host}, which runs as before: the cluster stays at {before}"
    return f"cluster {plan.cluster}: the step to {after} has failed {end}. Run again to continue from there"


def warn_of_missing_release(result: Result) -> list[str]:
    """Return a warning if a test restore has ended because the host lacks the release that wrote the backup."""
    missing = result.get("needs")
    if not missing:
        return []
    return [f"The test restore ends here, because this host lacks {missing['release']}, which a real restore installs."]
