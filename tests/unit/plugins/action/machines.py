# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the observations from which reboots are planned."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine import system as _system

UNMANAGED, WRITTEN = ObservedFiles(), ObservedFiles(environment={})


class HostVars(dict[str, dict[str, t.Any]]):
    def raw_get(self, host: str) -> dict[str, t.Any]:
        return self[host]


def observed(service: str = "etcd", files: ObservedFiles = UNMANAGED, **shown: t.Any) -> ObservedHost:
    return ObservedHost(
        nonce="",
        system=dataclasses.replace(_system.observe(), servers={}, reboot=(), **shown),
        service=ObservedService(service, exists=True),
        files=files,
        data=ObservedData("/d", "/d", "absent"),
    )
