# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the next start of a running server."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.model import ObservedProcess


@dataclasses.dataclass(frozen=True)
class NextStart:
    """The configuration with which a running server will start after it has been stopped.

    :param environment: the ``ETCD_*`` settings.
    :param unit: the text of the unit, or the Procfile entry.
    :param release: the directory of the binary, or the image.
    :param process: the running server.
    :param version: the version of etcd, or an empty string if it is unknown.
    :param after_reboot: whether the machine reboots before the start, and no update runs. The unit may then be
        unmanaged, and ``environment`` has the settings of the process.
    :param is_dry_run: whether the earlier steps of the run, which provide certificates, releases and images, were
        left out.
    """

    environment: t.Mapping[str, str]
    unit: str
    release: str
    process: ObservedProcess
    version: str
    after_reboot: bool = False
    is_dry_run: bool = False
