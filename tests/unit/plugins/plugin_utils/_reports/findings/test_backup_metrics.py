# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the finding about a host that writes no backup metrics."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import InternalObservations
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    host,
    status_of,
)


@pytest.mark.parametrize(
    ("has_directories", "reported"),
    [((True, False), ["etcd2"]), ((False, False), []), ((True, True), []), ((True, None), [])],
)
def test_only_a_host_that_differs_from_another_host_is_reported(
    has_directories: tuple[bool | None, ...], reported: list[str]
) -> None:
    observed = {
        f"etcd{number}": dataclasses.replace(
            host(number),
            schedule=ObservedSchedule(metrics_dir="/metrics"),
            internal=InternalObservations(has_metrics_directory=has_directory),
        )
        for number, has_directory in enumerate(has_directories, start=1)
    }
    findings = status_of(observed).findings
    assert [found.subject for found in findings if found.code == "backup-metrics-missing"] == reported
