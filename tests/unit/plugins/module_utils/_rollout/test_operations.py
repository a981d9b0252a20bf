# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the work that surrounds the update of a server: fencing, and the protection of paths."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import (
    FAILING,
    MISSING,
    OUTDATED,
    RUNNING,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.fence_record import read_record
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import fencing_update, operations
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.fencing_update import update_fencing
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.operations import (
    copies_data,
    protect_paths_for_removal,
    update_server,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    Host,
    first_start,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command

RECORD = FenceRecord({"ams1": "https://ams1:2380"}, ("a100",))
FENCED_UNIT = "ExecStartPost=systemd-run --unit=etcd-fence watch"


def instance_of(host: Host) -> Instance:
    return Instance("etcd", "systemd", host.files.config_dir, str(host.root / "data"), str(host.root / "opt"))


def record_of(host: Host) -> FenceRecord | None:
    return read_record(str(host.root / "data"))


def fence(host: Host, *, unit: str = "unit 1", check_mode: bool = False) -> list[str]:
    return update_fencing(host.context(), request_for(host, unit=unit), RECORD, no_command, check_mode=check_mode)


def test_fence_record_is_written_once(formed: Host) -> None:
    (formed.root / "data" / "member").mkdir()
    assert fence(formed, check_mode=True)
    assert record_of(formed) != RECORD
    assert fence(formed)
    assert record_of(formed) == RECORD
    assert fence(formed) == []


def test_no_fence_record_is_written_to_a_directory_without_data(formed: Host) -> None:
    assert fence(formed) == []
    assert list((formed.root / "data").iterdir()) == []


@pytest.mark.parametrize(
    ("state", "unit", "is_running", "needs_repair"),
    [
        (MISSING, FENCED_UNIT, True, True),
        (OUTDATED, FENCED_UNIT, True, True),
        (RUNNING, FENCED_UNIT, True, False),
        (FAILING, FENCED_UNIT, True, False),
        (MISSING, FENCED_UNIT, False, False),
        (MISSING, "unit 1", True, False),
    ],
)
def test_missing_or_outdated_watcher_of_a_running_server_is_started(
    formed: Host, monkeypatch: pytest.MonkeyPatch, *, state: str, unit: str, is_running: bool, needs_repair: bool
) -> None:
    repaired: list[str] = []
    monkeypatch.setattr(fencing_update, "observe_watcher", lambda _service, _unit, _run: state)
    monkeypatch.setattr(fencing_update, "repair_watcher", lambda service, *_arguments: repaired.append(service))
    if not is_running:
        formed.process = None
    assert bool(fence(formed, unit=unit, check_mode=True)) is needs_repair
    assert repaired == []
    assert bool(fence(formed, unit=unit)) is needs_repair
    assert repaired == (["etcd"] if needs_repair else [])


@pytest.mark.parametrize(
    ("record", "is_healthy", "is_written"), [(RECORD, True, True), (RECORD, False, False), (None, True, False)]
)
def test_fencing_is_updated_once_the_server_is_healthy(
    formed: Host, record: FenceRecord | None, is_healthy: bool, is_written: bool
) -> None:
    (formed.root / "data" / "member").mkdir()
    formed.published = is_healthy
    request = request_for(formed, return_after=1.0)
    result = update_server(
        formed.context(), instance_of(formed), request, record, no_command, phase="turn", check_mode=False
    )
    assert (result.changed, record_of(formed) == RECORD) == (is_written, is_written)


def test_only_a_configuration_of_the_collection_is_protected_before_a_removal(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(operations, "correct_unsafe_paths", lambda paths, **_options: [paths.config_dir])

    def protected() -> list[str]:
        return protect_paths_for_removal(host.context(), instance_of(host), check_mode=False)

    assert protected() == []
    host.files.save_previous(unit=None)
    assert protected() == [host.files.config_dir], "an update was killed before it wrote etcd.env"
    host.data_state = "absent"
    update(host, first_start(host))
    assert protected() == [host.files.config_dir]


@pytest.mark.parametrize("is_managed", [True, False])
def test_data_to_copy_is_found_in_the_settings_or_else_in_the_unmanaged_process(
    formed: Host, monkeypatch: pytest.MonkeyPatch, is_managed: bool
) -> None:
    running(formed).environment["ETCD_DATA_DIR"] = "/running"
    if is_managed:
        formed.files.write_environment({**request_for(formed).environment, "ETCD_DATA_DIR": "/written"})
    else:
        formed.files.clear()
    plan_moves = mock.Mock(return_value=[mock.Mock(size=5)])
    monkeypatch.setattr(operations, "plan_moves", plan_moves)
    assert copies_data(formed.context(), instance_of(formed), request_for(formed))
    assert plan_moves.call_args.args[0].data == ("/written" if is_managed else "/running")
