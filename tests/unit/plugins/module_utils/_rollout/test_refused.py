# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Listener
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import ReleaseBinaries
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import note_change
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    Host,
    check,
    first_start,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_data_of_another_member_is_refused(formed: Host) -> None:
    for action in ("bootstrap", "start", "restart", "sync_files"):
        with pytest.raises(Refused, match=r"a1.*cc.*dd"):
            update(formed, request_for(formed, action=action, member_id="dd"))
        assert formed.calls == []


def test_remedy_for_data_of_another_member(formed: Host) -> None:
    formed.data_id = "dd"

    def run_again() -> None:
        formed.data_id = ME
        update(formed, request_for(formed, member_id=ME))

    def move() -> None:
        formed.stop()
        formed.data_state = "absent"
        update(formed, first_start(formed, member_id=ME))

    tried(
        lambda: check(formed, request_for(formed, member_id=ME, data_dir="/var/lib/etcd")),
        run_again,
        move,
        mentions=["mv /var/lib/etcd/member /var/lib/etcd/.aside-member"],
    )


def test_a_plan_from_before_another_runs_change_is_refused(formed: Host) -> None:
    """Else, the last of two runs would undo the other's change, and both would succeed."""
    wanted = dataclasses.replace(request_for(formed, "3.6.16"), last_change=1000.0)
    note_change(formed.files.config_dir, "restart (runs with different settings): ETCD_SNAPSHOT_COUNT", 1001.0)
    with pytest.raises(Refused, match="ETCD_SNAPSHOT_COUNT"):
        update(formed, wanted)
    assert formed.calls == []
    tried(
        lambda: update(formed, wanted),
        lambda: update(formed, dataclasses.replace(wanted, last_change=1001.0)),
    )
    note_change(formed.files.config_dir, "restart (is upgraded)", 1002.0)
    assert not update(formed, wanted).changed, "the change is the desired one"


def test_another_runs_change_is_noticed_after_the_clock_was_set_back(formed: Host) -> None:
    wanted = dataclasses.replace(request_for(formed, "3.6.16"), last_change=90_000.0)
    note_change(formed.files.config_dir, "start (is down)", 90_000.0)
    note_change(formed.files.config_dir, "restart: ETCD_CORS", 1001.0)
    with pytest.raises(Refused, match="ETCD_CORS"):
        update(formed, wanted)
    assert update(formed, dataclasses.replace(wanted, last_change=1001.0)).changed


def test_own_changes_do_not_make_the_plan_outdated(formed: Host) -> None:
    """It has removed another member through this host, and noted that here."""
    wanted = dataclasses.replace(request_for(formed, "3.6.16"), last_change=1000.0, run="a1")
    note_change(formed.files.config_dir, "remove member infra4", 1001.0, "b2")
    note_change(formed.files.config_dir, "remove member infra5", 1002.0, "a1")
    with pytest.raises(Refused, match="infra4"):
        update(formed, wanted)
    update(formed, dataclasses.replace(wanted, last_change=1001.0))
    assert formed.calls == ["restart"]


@pytest.mark.parametrize("state", ["absent", "empty", "incomplete"])
def test_lost_data_is_refused(formed: Host, state: str) -> None:
    formed.process = None
    formed.data_state = state
    with pytest.raises(Refused, match=f"{formed.root}/data"):
        update(formed, request_for(formed, action="start"))
    assert formed.calls == []

    def mount() -> None:
        formed.process, formed.data_state = None, "initialised"
        update(formed, request_for(formed, action="start"))

    tried(
        lambda: update(formed, request_for(formed, action="start")),
        lambda: update(formed, first_start(formed)),
        mount,
    )


def test_remedy_for_a_server_that_has_stopped_since_the_plan(formed: Host) -> None:
    formed.process = None
    tried(
        lambda: update(formed, request_for(formed, action="sync_files")),
        lambda: update(formed, request_for(formed, action="start")),
    )


@pytest.mark.parametrize("down", [False, True])
@pytest.mark.parametrize("reported_version", ["3.7.3", ""])
def test_binary_of_another_version_is_never_started(formed: Host, reported_version: str, down: bool) -> None:
    formed.reported_version = reported_version
    (Path(formed.release("3.6.16")) / "etcd").touch()
    if down:
        formed.process = None
    with pytest.raises(Refused, match=formed.release("3.6.16")) as caught:
        update(formed, request_for(formed, "3.6.16", **({"action": "start", "wait_for_quorum": False} if down else {})))
    assert reported_version in caught.value.message
    assert ("etcd_version" in caught.value.remedy) is bool(reported_version)
    assert formed.calls == []


class Images(ReleaseBinaries):
    """Images by name, each with the version of its etcd."""

    def __init__(self, versions: dict[str, str]) -> None:
        super().__init__(None, no_command)
        self.versions = versions

    def version(self, release: str) -> str:
        return self.versions.get(release, "")

    def exist(self, release: str) -> bool:
        return release in self.versions

    def executable(self, release: str) -> str:
        return f"{release}/etcd"


@pytest.mark.parametrize("reported_version", ["3.7.3", ""])
def test_image_of_another_version_is_never_started(formed: Host, reported_version: str) -> None:
    image = "mirror/etcd:v3.6.16"
    formed.programs = Images({image: reported_version})
    with pytest.raises(Refused, match=f"{image}.*{reported_version}"):
        update(formed, request_for(formed, "3.6.16", release=image))
    assert formed.calls == []
    formed.programs = Images({})
    assert check(formed, request_for(formed, "3.6.16", release=image)).changed, "check mode does not pull images"


def test_remedies_for_a_wrong_binary(formed: Host) -> None:
    place = formed.release("3.6.16")
    (Path(place) / "etcd").touch()
    reported = formed.reported_version = "3.6.14"

    def install() -> None:
        formed.reported_version = "3.6.16"
        update(formed, request_for(formed, "3.6.16"))

    def report(version: str) -> None:
        formed.reported_version = version

    tried(
        lambda: update(formed, request_for(formed, "3.6.16")),
        lambda: update(formed, request_for(formed, reported)),
        install,
        mentions=["etcd_version", "3.6.14", "3.6.16"],
    )
    formed.process = None
    report("")
    tried(
        lambda: update(formed, request_for(formed, "3.6.16", settings={"ETCD_X": "1"})),
        install,
    )


@pytest.mark.parametrize("down", [False, True])
def test_conflicting_drop_in_is_refused(formed: Host, down: bool) -> None:
    formed.drop_ins = {"/x.conf": ("ETCD_X", "ETCD_Y")}
    assert not update(formed, request_for(formed)).changed
    formed.process = None if down else formed.process
    request = request_for(formed, settings={"ETCD_X": "1"})
    with pytest.raises(Refused, match=r"/x\.conf \w+ ETCD_Y"):
        update(formed, request)
    assert not formed.calls
    assert "ETCD_X" not in (formed.files.read("etcd.env") or "")

    def remove() -> None:
        formed.drop_ins = {}
        update(formed, request_for(formed, settings={"ETCD_X": "1", "ETCD_Y": "1"}))

    tried(lambda: update(formed, request), remove)


OTHER = Listener("0.0.0.0", 2379, 8, "etcd", "old.service")


def test_port_conflict_is_refused_before_first_start(host: Host) -> None:
    host.data_state = "absent"
    host.listeners = (OTHER,)
    with pytest.raises(Refused, match=r"2379.* 8 .*old\.service"):
        update(host, first_start(host))
    assert host.calls == []
    assert host.files.read("bootstrap.env") is None

    def start(port: int = 2380) -> None:
        update(host, first_start(host, settings={"ETCD_LISTEN_PEER_URLS": f"http://192.0.2.1:{port}"}))

    def stop() -> None:
        host.listeners = ()
        start()

    host.listeners = (dataclasses.replace(OTHER, port=2380),)

    tried(
        start,
        lambda: start(2390),
        stop,
        mentions=["etcd_service", "etcd_client_port", "etcd_peer_port"],
    )


def test_a_busy_port_is_blamed_on_the_setting_that_uses_it(formed: Host) -> None:
    formed.listeners = (dataclasses.replace(OTHER, port=2381),)
    with pytest.raises(Refused) as caught:
        update(formed, request_for(formed, settings={"ETCD_LISTEN_METRICS_URLS": "http://0.0.0.0:2381"}))
    assert ("listen-metrics-urls" in caught.value.remedy, "etcd_client_port" in caught.value.remedy) == (True, False)


def test_port_conflict_is_refused_before_restart(formed: Host) -> None:
    formed.listeners = (OTHER, dataclasses.replace(OTHER, port=12379))
    update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.calls == ["restart"], "a port on which the server already listens is its own"
    with pytest.raises(Refused, match="12379"):
        update(formed, request_for(formed, settings={"ETCD_LISTEN_CLIENT_URLS": "http://127.0.0.1:12379"}))
    assert formed.calls == []


def test_plan_without_the_time_of_the_last_change_is_never_outdated(formed: Host) -> None:
    note_change(formed.files.config_dir, "restart", 1001.0)
    assert update(formed, request_for(formed, "3.6.16")).changed


def test_change_without_a_run_id_counts_as_the_change_of_another_run(formed: Host) -> None:
    note_change(formed.files.config_dir, "restart", 1001.0)
    with pytest.raises(Refused):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, last_change=1000.0))


def test_running_server_without_changes_is_not_refused_for_what_only_a_start_needs(formed: Host) -> None:
    formed.data_state, formed.reported_version = "empty", ""
    (formed.root / "data" / "notes.txt").touch()
    assert not update(formed, request_for(formed)).changed


def test_other_files_next_to_existing_data_do_not_prevent_a_restart(formed: Host) -> None:
    (formed.root / "data" / "notes.txt").touch()
    update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.calls == ["restart"]


def test_other_files_in_the_wal_directory_prevent_a_first_start(host: Host) -> None:
    host.data_state = "absent"
    (host.root / "wal").mkdir()
    (host.root / "wal" / "notes.txt").touch()
    with pytest.raises(Refused, match=r"notes\.txt"):
        update(host, first_start(host, settings={"ETCD_WAL_DIR": str(host.root / "wal")}))


def test_running_server_that_has_lost_its_data_is_not_restarted(formed: Host) -> None:
    formed.data_state = "absent"
    with pytest.raises(Refused, match=f"{formed.root}/data"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.calls == []


def test_binary_is_checked_only_if_it_is_about_to_start_for_the_first_time(formed: Host) -> None:
    (Path(formed.release("3.6.14")) / "etcd").touch()
    formed.reported_version = ""
    assert update(formed, request_for(formed, settings={"ETCD_X": "1"})).changed
    formed.process = None
    with pytest.raises(Refused):
        update(formed, request_for(formed, action="start"))


def test_any_version_is_started_if_none_is_requested(formed: Host) -> None:
    (Path(formed.release("3.6.16")) / "etcd").touch()
    update(formed, dataclasses.replace(request_for(formed, "3.6.16"), version=""))
    assert running(formed).version == "3.6.16"
