# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a run lacks the root privileges that it needs on a host. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost, decode
from .._planner.plan import BACKUP, CONVERGE, DEFRAGMENT, RESTORE, USAGE, Operation
from .._planner.refusals import Refusals

# Modules report system errors in English, whereas os.strerror would use the controller's language.
_ACCESS_DENIED = "Permission denied"


def refuse_missing_privileges(
    host: str, result: t.Mapping[str, t.Any], operation: Operation, tags: t.Container[str]
) -> None:
    """Raise ``PlanRefused`` if a host was observed without root, and the operation cannot work that way.

    :param result: the host's observation in ``server``, and its evaluated variables in ``spec``.
    """
    if not result["server"]["system"]["uid"]:
        return
    refusals = Refusals(headline=f"{host} was not changed")
    if _changes_system_services(operation, result["spec"], tags):
        refusals.refuse("not-root/service", host)
    if _is_hidden(decode(ObservedHost, result["server"])):
        refusals.refuse("not-root/hidden", host)


def _changes_system_services(operation: Operation, spec: t.Mapping[str, t.Any], tags: t.Container[str]) -> bool:
    restores_keys = operation == RESTORE and spec.get("restore_keys") is not None
    is_only_a_client = restores_keys or operation in (BACKUP, DEFRAGMENT, USAGE)
    only_installs = operation == CONVERGE and "install" in tags
    return not (spec.get("deployment") == "procfile" or is_only_a_client or only_installs)


def _is_hidden(observed: ObservedHost) -> bool:
    """Return whether a server could not be queried, because its process or its files belong to another user."""
    if observed.local is not None:
        return False
    has_hidden_process = observed.process is not None and not observed.process.executable
    return has_hidden_process or _ACCESS_DENIED in observed.data.problem
