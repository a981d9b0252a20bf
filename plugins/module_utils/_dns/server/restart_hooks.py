# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define what happens around a restart of dnsmasq, whether the service is dedicated or existed before."""

from __future__ import annotations

import dataclasses
import typing as t


@dataclasses.dataclass(frozen=True)
class RestartHooks:
    """The functions that are called around a restart of dnsmasq.

    :param prepare: is called before the restart, once the new configuration has passed its checks.
    :param verify: is called after the restart, and raises ``Refused`` to roll the change back.
    :param undo: reverts the changes of ``prepare`` before dnsmasq restarts with its previous configuration.
    """

    prepare: t.Callable[[], object] = bool
    verify: t.Callable[[], object] = bool
    undo: t.Callable[[], object] = bool


NO_HOOKS = RestartHooks()
