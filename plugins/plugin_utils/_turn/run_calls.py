# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the module calls of a step, and merge their results."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ...module_utils._core.errors import QuorumError
from .module_calls import Call, Calls

RunModule = t.Callable[[Call], dict[str, t.Any]]

_MODULES_WITHOUT_LOGIN = ("certificate_files", "proxy", "snapshot_retention")  # all other modules talk to etcd


@dataclasses.dataclass(frozen=True)
class RunOptions:
    """The module options that the plan does not contain: the secrets, and what identifies the host's observation.

    :ivar login: the options ``user``, ``password`` and ``new_password``, as far as they are set.
    :ivar restic: the environment variables of the restic repository.
    :ivar nonce: the nonce of the observation.
    :ivar last_change: the Unix time of the instance's last recorded change in the observation, or 0.
    """

    login: t.Mapping[str, str] = dataclasses.field(repr=False)
    restic: t.Mapping[str, str] = dataclasses.field(repr=False)
    nonce: str | None
    last_change: float


def run_calls(
    calls: Calls, run_options: RunOptions, run_module: RunModule, show: t.Callable[[str], None]
) -> dict[str, t.Any]:
    """Run each call and send its result back to ``calls``, until a module fails or the host is unreachable.

    Return the last result, with the changed flags, warnings and diffs of all results and the most recent ``snapshot``.
    A ``QuorumError`` becomes a failed result.
    """
    merged: dict[str, t.Any] = {"changed": False}
    result: dict[str, t.Any] = {}
    lists: dict[str, list[t.Any]] = {"diff": [], "warnings": []}
    try:
        call = next(calls)
        while True:
            result = run_module(_add_run_options(call, run_options))
            if call.fetch and result.get("copied"):
                result["fetched"] = [os.path.join(*call.fetch.values(), name) for name in result.pop("copied")]
            merged["changed"] = merged["changed"] or result.get("changed", False)
            if "snapshot" in result:
                merged["snapshot"] = result["snapshot"]
            for name in lists:
                value = result.get(name) or []
                lists[name] += value if isinstance(value, list) else [value]
            if result.get("progress") and not result.get("waiting"):  # ProgressReporter prints unfinished work
                show(result["progress"])
            if result.get("failed") or result.get("unreachable"):
                result = _undo(call, result, run_options, run_module)
                break
            call = calls.send(result)
    except StopIteration:
        pass
    except QuorumError as error:
        result = {"failed": True, "msg": str(error), "remedy": error.remedy}
        merged.pop("snapshot", None)  # the error may be that the snapshot is not acceptable
    return {**result, **merged, **{name: values for name, values in lists.items() if values}}


def _undo(call: Call, failure: dict[str, t.Any], run_options: RunOptions, run_module: RunModule) -> dict[str, t.Any]:
    """Restore the member's peer URLs if a failed call asks for that, and return the failure with the outcome added."""
    undo = call.undo(failure) if call.undo is not None and not failure.get("unreachable") else None
    if undo is None:
        return failure
    result = run_module(_add_run_options(undo, run_options))
    urls = ", ".join(undo.options["peer_urls"])
    outcome = f"The member is listed at {urls} again."
    if result.get("failed") or result.get("unreachable"):
        outcome = f"The member could not be listed at {urls} again, which the next run corrects: {result.get('msg')}"
    remedy = failure.get("remedy", "")
    problem = str(failure.get("msg", "")).removesuffix(remedy).rstrip()
    return {**failure, "msg": f"{problem} {outcome} {remedy}".strip()}


def _add_run_options(call: Call, run_options: RunOptions) -> Call:
    """Return the call with the run options that its module needs."""
    options = dict(call.options)
    if call.module not in _MODULES_WITHOUT_LOGIN:
        options.update(run_options.login)
    if call.module in ("member", "server"):
        options["run"] = run_options.nonce
    if call.module == "server":
        options["last_change"] = run_options.last_change
    if run_options.restic and (call.module == "snapshot" or options.get("source") == "restic"):
        options["restic"] = run_options.restic
    return dataclasses.replace(call, options=options)
