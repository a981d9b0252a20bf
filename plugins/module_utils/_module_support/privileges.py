# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a module that changes system files and services from starting its work without root privileges."""

from __future__ import annotations

import os
import typing as t

from .._core.errors import InvalidInput, QuorumError, Refused
from .argspec import Result

Act = t.Callable[[t.Any], Result]


def with_root_for_changes(act: Act, subject: str) -> Act:
    """Wrap a module's function, so that without root it only succeeds if a dry run finds nothing to change.

    :param subject: what the module manages, for the message.
    """

    def act_if_privileged(module: t.Any) -> Result:
        if _is_root():
            return act(module)
        refusal = Refused(
            f"Ansible has no root privileges, which it needs to manage {subject}.",
            code="not-root",
            remedy="Add --become, or set ansible_become: true in the inventory.",
            root=True,
        )
        module.check_mode = True
        try:
            result = act(module)
        except InvalidInput:
            raise
        except (QuorumError, PermissionError) as error:  # the diagnosis may rest on files or processes that are hidden
            raise refusal from error
        if result["changed"]:
            raise refusal
        return result

    return act_if_privileged


def _is_root() -> bool:
    return os.geteuid() == 0
