# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    URLS,
    Host,
    check,
    request_for,
    running,
    update,
)


def test_upgrade_needs_cluster_at_previous_minor_version(formed: Host) -> None:
    formed.cluster_version = "3.5.0"
    pid = running(formed).pid
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6.*3\.5"):
        update(formed, request_for(formed, "3.7.3", gate_timeout=5))
    assert running(formed).pid == pid
    assert not formed.files.has_previous()


def test_downgrade_once_the_cluster_is_ready(formed: Host) -> None:
    result = update(formed, request_for(formed, "3.5.35", downgrade="3.5"))
    assert result.actions[0].endswith(" 3.5")
    assert formed.calls.index("ENABLE 3.5") < formed.calls.index("restart")
    assert running(formed).version == "3.5.35"


def test_downgrade_times_out_without_restart(formed: Host) -> None:
    formed.lowers = False
    pid = running(formed).pid
    with pytest.raises(Refused, match=r"3\.5.*3\.6\.0"):
        update(formed, request_for(formed, "3.5.35", downgrade="3.5", gate_timeout=5))
    assert (running(formed).pid, formed.downgrade) == (pid, "")


def test_check_mode_validates_a_downgrade(formed: Host) -> None:
    ServerUpdate(formed.context(), request_for(formed, "3.5.35", downgrade="3.5"), check_mode=True).run()
    assert formed.calls == ["VALIDATE 3.5"]


def test_cancel_downgrade(formed: Host) -> None:
    formed.downgrade = "3.5.0"
    result = update(formed, request_for(formed, action="sync_files", downgrade="cancel"))
    assert result.actions == ["cancel the downgrade"]
    assert formed.downgrade == ""


def test_upgrade_after_a_cancelled_downgrade_waits_for_the_cluster_version(formed: Host) -> None:
    formed.cluster_version = formed.downgrade = "3.5.0"
    pid = running(formed).pid
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6.*3\.5"):
        update(formed, request_for(formed, "3.7.3", downgrade="cancel", gate_timeout=5))
    assert (running(formed).pid, formed.downgrade) == (pid, "")


def test_linked_but_not_started_release_is_still_an_upgrade(formed: Host) -> None:
    """A run was killed between the link and the restart, so that the previous release still runs."""
    formed.cluster_version = "3.5.0"
    formed.files.select_release(formed.release("3.7.3"))
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6.*3\.5"):
        update(formed, request_for(formed, "3.7.3"))
    assert formed.calls == []


def test_single_member_reports_the_cluster_version(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Host, "members", lambda _self: (Member(ME, "infra1", (), (URLS[ME],)),))
    formed.cluster_version = "3.5.0"
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6.*3\.5"):
        update(formed, request_for(formed, "3.7.3", peers=()))


def test_stopped_server_is_upgraded_only_once_the_cluster_is_ready(formed: Host) -> None:
    formed.process = None
    formed.cluster_version = "3.5.0"
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6.*3\.5"):
        update(formed, request_for(formed, "3.7.3", action="start"))
    assert formed.calls == []


def test_check_mode_does_not_cancel_a_downgrade(formed: Host) -> None:
    formed.downgrade = "3.5.0"
    assert check(formed, request_for(formed, downgrade="cancel")).changed
    assert formed.calls == []


def test_no_downgrade_is_enabled_for_a_server_that_already_runs_the_release(formed: Host) -> None:
    assert not update(formed, request_for(formed, downgrade="3.5")).changed
    assert formed.calls == []


def test_cluster_version_does_not_matter_if_the_running_release_stays(formed: Host) -> None:
    formed.cluster_version = "3.4.0"
    formed.files.select_release("/elsewhere")
    assert update(formed, request_for(formed, action="sync_files")).changed
    assert update(formed, request_for(formed, settings={"ETCD_X": "1"})).changed
