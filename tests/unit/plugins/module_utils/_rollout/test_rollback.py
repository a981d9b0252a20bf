# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    DataError,
    InvalidInput,
    ServerFailed,
    ServiceError,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ENVIRONMENT,
    ME,
    PEERS,
    URLS,
    B,
    C,
    Client,
    Host,
    expect_rollback,
    first_start,
    request_for,
    running,
    store_members,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import database
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize("behaviour", ["exit", "end", "sick"])
def test_failed_update_is_rolled_back(formed: Host, behaviour: str) -> None:
    before = formed.files.read("etcd.env")
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, "3.6.16", unit="unit 2", settings={"ETCD_BEHAVE": behaviour}))
    assert caught.value.details["rolled_back"] is True
    assert str(running(formed).pid) in caught.value.message
    assert formed.files.read("etcd.env") == before
    assert formed.files.release() == formed.release("3.6.14")
    assert formed.written == "unit 1"
    assert running(formed).version == "3.6.14"
    assert not formed.files.has_previous()
    assert formed.calls.index("stop") < len(formed.calls) - 1 - formed.calls[::-1].index("restart")
    assert not update(formed, request_for(formed)).changed


def test_complete_report_of_a_rollback(formed: Host) -> None:
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}))
    assert str(caught.value) == (
        "etcd did not become healthy: not healthy within 120 s: no leader. etcd logged: bad: setting. Rolled back: the "
        f"previous configuration is running and healthy (process {running(formed).pid}). Correct or undo the "
        "change of ETCD_BEHAVE, and run again. For the whole log, run `journalctl --unit=etcd` on the host."
    )
    assert caught.value.details["changes"][0]["key"] == "ETCD_BEHAVE"
    assert caught.value.details["changed"] is True


def test_handshakes_that_time_out_point_to_the_mtu(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    error = "read tcp 10.0.0.1:2380->10.0.0.2:51234: i/o timeout"
    line = f'{{"level":"warn","msg":"rejected connection on peer endpoint","error":"{error}"}}'
    monkeypatch.setattr(formed, "log", lambda **_options: (line,))
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}))
    assert "MTU" in caught.value.remedy


@pytest.mark.parametrize(
    ("error", "is_about_address"),
    [
        ('tls: \\"10.0.0.2\\" does not match any of DNSNames [\\"*.db.test\\"]', True),
        ("x509: certificate is valid for 10.0.0.9, not 10.0.0.2", True),
        ("x509: certificate signed by unknown authority", False),
    ],
)
def test_a_peer_that_is_rejected_for_its_address_leads_to_all_choices(
    formed: Host, monkeypatch: pytest.MonkeyPatch, error: str, is_about_address: bool
) -> None:
    line = f'{{"level":"warn","msg":"rejected connection on peer endpoint","error":"{error}"}}'
    monkeypatch.setattr(formed, "log", lambda **_options: (line,))
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}))
    choices = ("PTR", "etcd_tls_names", "peer-skip-client-san-verification")
    assert {choice in caught.value.remedy for choice in choices} == {is_about_address}


def test_wrong_version_or_member_id_fails_at_once(formed: Host) -> None:
    begun = formed.clock.now
    formed.reported_version = "3.6.99"
    request = dataclasses.replace(request_for(formed, "3.6.16"), version="3.6.99")
    with pytest.raises(ServerFailed, match=r"3\.6\.16.*3\.6\.99"):
        update(formed, request)
    formed.data_id, formed.reported_version = "", None
    with pytest.raises(ServerFailed, match=r"a1.*dd"):
        update(formed, request_for(formed, member_id="dd", settings={"ETCD_X": "1"}))
    assert formed.clock.now - begun < 1


@pytest.mark.parametrize("error", [InvalidInput("the key does not fit"), ServiceError("no answer within 30 s")])
def test_server_without_usable_client_is_rolled_back(formed: Host, error: Exception) -> None:
    """Mismatched certificates fail only when they are used, and a container engine may not answer."""
    elsewhere = "http://127.0.0.1:7379"

    def connect(url: str) -> t.Any:
        if url == elsewhere:
            raise error
        return Client(formed, url)

    context = dataclasses.replace(formed.context(), connect=connect)
    request = request_for(formed, settings={"ETCD_LISTEN_CLIENT_URLS": elsewhere})
    with pytest.raises(ServerFailed, match=str(error)) as caught:
        ServerUpdate(context, request).run()
    assert caught.value.details["rolled_back"] is True
    assert running(formed).environment["ETCD_LISTEN_CLIENT_URLS"] == ENVIRONMENT["ETCD_LISTEN_CLIENT_URLS"]
    assert not formed.files.has_previous()


def test_unhealthy_previous_configuration_is_not_reported_as_rolled_back(formed: Host) -> None:
    running(formed).environment["ETCD_BEHAVE"] = ""
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": "exit"})
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}, start_timeout=3.0))
    assert caught.value.details["rolled_back"] is False
    assert "ETCD_BEHAVE=exit" in (formed.files.read("etcd.env") or "")
    assert formed.files.has_previous()


def test_rollback_from_container_to_systemd_keeps_quoted_values(formed: Host) -> None:
    """systemd removes quotes from values, engines keep them."""
    update(formed, request_for(formed, settings={"ETCD_CORS": "*"}))
    contained = Files(formed.files.config_dir, container=lambda name: f"sha256:{name[-6:]} 1:1")
    request = request_for(formed, unit="run --env-file=etcd.env", settings={"ETCD_CORS": "*", "ETCD_BEHAVE": "exit"})
    with expect_rollback():
        ServerUpdate(formed.context(contained), request).run()
    assert running(formed).environment["ETCD_CORS"] == "*"


def test_failed_rollback_is_reported(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(self: Files) -> None:
        raise DataError("disk full.")

    monkeypatch.setattr(Files, "roll_back", refuse)
    with pytest.raises(ServerFailed, match="disk full") as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "exit"}))
    assert caught.value.details["rolled_back"] is False


@pytest.mark.parametrize(
    ("cluster", "peers", "roll_back"),
    [
        ("3.5.0", (B, C), True),
        ("3.6.0", (B, C), False),
        ("", (B, C), False),
        ("3.5.0", (), True),
    ],
)
def test_older_minor_version_is_restored_only_before_the_cluster_upgrades(
    formed: Host, *, cluster: str, peers: tuple[str, ...], roll_back: bool
) -> None:
    update(formed, request_for(formed, "3.5.35"))
    formed.cluster_version = cluster
    request = request_for(formed, "3.6.16", settings={"ETCD_BEHAVE": "exit"}, peers=tuple(URLS[peer] for peer in peers))
    with pytest.raises(ServerFailed) as caught:
        update(formed, request)
    assert caught.value.details["rolled_back"] is roll_back
    assert formed.files.release() == formed.release("3.5.35" if roll_back else "3.6.16")
    assert formed.files.has_previous() is not roll_back
    assert not formed.loops


@pytest.mark.parametrize(("stored", "release"), [(b"3.5.0", "3.5.35"), (b"3.6.0", "3.6.16")])
def test_the_database_tells_whether_a_silent_single_member_has_upgraded(
    formed: Host, stored: bytes, release: str
) -> None:
    update(formed, request_for(formed, "3.5.35"))
    request = request_for(formed, "3.6.16", settings={"ETCD_BEHAVE": "exit"}, peers=())
    path = Path(request.places.database)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(database(version=stored))
    with pytest.raises(ServerFailed):
        update(formed, request)
    assert formed.files.release() == formed.release(release)


def test_rollback_of_a_whole_cluster_that_does_not_start(formed: Host) -> None:
    """No member is healthy that could report the cluster's version."""
    update(formed, request_for(formed, "3.5.35"))
    formed.process, formed.healthy_peers = None, set()
    request = request_for(formed, "3.6.16", action="start", wait_for_quorum=False, settings={"ETCD_BEHAVE": "exit"})
    update(formed, request, "start")
    with expect_rollback():
        update(formed, request, "wait")
    assert formed.files.release() == formed.release("3.5.35")


def test_unhealthy_server_without_changes_is_left_running_after_start(formed: Host) -> None:
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": "sick"})
    formed.process = None
    with pytest.raises(ServerFailed, match="left running"):
        update(formed, request_for(formed, action="start", settings={"ETCD_BEHAVE": "sick"}))
    assert running(formed).behaviour == "sick"
    assert not formed.files.has_previous()


def test_looping_server_without_changes_is_left_stopped(formed: Host) -> None:
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": "exit"})
    formed.process = None
    with pytest.raises(ServerFailed, match="left stopped"):
        update(formed, request_for(formed, action="start", settings={"ETCD_BEHAVE": "exit"}))
    assert formed.process is None


@pytest.mark.parametrize(
    "error",
    ["write 0.wal: no space left on device", "listen tcp 192.0.2.1:2380: bind: cannot assign requested address"],
    ids=["full disk", "missing address"],
)
def test_unit_keeps_restarting_if_the_cause_can_end_without_a_run(formed: Host, error: str) -> None:
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": "exit"})
    formed.process = None
    formed.log_lines = (f'{{"level":"fatal","msg":"failed","error":"{error}"}}',)
    with pytest.raises(ServerFailed, match=error):
        update(formed, request_for(formed, action="start", settings={"ETCD_BEHAVE": "exit"}))
    assert "stop" not in formed.calls


def test_unhealthy_server_without_changes_is_left_running(formed: Host) -> None:
    running(formed).environment["ETCD_BEHAVE"] = "sick"
    with pytest.raises(ServerFailed, match="left running"):
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}))
    assert "stop" not in formed.calls


def test_remedy_for_a_server_that_logs_nothing(formed: Host) -> None:
    formed.log_lines = ()
    running(formed).environment["ETCD_BEHAVE"] = "sick"
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": "sick"})

    def restart() -> None:
        formed.files.write_environment(ENVIRONMENT)
        formed.restart()
        update(formed, request_for(formed))

    tried(
        lambda: update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"})),
        restart,
    )


def lose_peers(host: Host, monkeypatch: pytest.MonkeyPatch, *peers: str) -> None:
    """Switch off the machines of these peers. Only the local database still lists the members."""
    host.healthy_peers, host.closed = set(), {PEERS[peer] for peer in peers}
    store_members(monkeypatch, host.members())


@pytest.mark.parametrize("is_running", [True, False])
def test_the_survivor_of_a_lost_majority_names_the_restore(
    formed: Host, monkeypatch: pytest.MonkeyPatch, *, is_running: bool
) -> None:
    lose_peers(formed, monkeypatch, B, C)
    monkeypatch.setattr(Client, "healthy", lambda _client, **_options: (bool(formed.healthy_peers), "no leader"))
    if not is_running:
        formed.stop()
    request = request_for(formed, action="start", wait_for_quorum=False)

    def start_peers() -> None:
        formed.healthy_peers, formed.closed = {B, C}, set()
        update(formed, request)

    tried(lambda: update(formed, request), start_peers, mentions=["infra2, infra3", "-e etcd_restore=survivors"])


@pytest.mark.parametrize(
    ("lost", "behaviour"), [((B,), "sick"), ((B, C), "exit")], ids=["a quorum is possible", "the server exits"]
)
def test_another_fault_is_not_blamed_on_a_lost_majority(
    formed: Host, monkeypatch: pytest.MonkeyPatch, lost: tuple[str, ...], behaviour: str
) -> None:
    lose_peers(formed, monkeypatch, *lost)
    formed.stop()
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": behaviour})
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, action="start", wait_for_quorum=False, settings={"ETCD_BEHAVE": behaviour}))
    assert formed.log_command in caught.value.remedy
    assert "etcd_restore" not in caught.value.remedy


def test_a_first_start_without_a_quorum_names_the_voters_but_no_restore(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    lose_peers(host, monkeypatch, B, C)
    host.data_state = "absent"
    with pytest.raises(ServerFailed) as caught:
        update(host, first_start(host, settings={"ETCD_BEHAVE": "sick"}))
    assert "infra2, infra3" in caught.value.remedy
    assert "etcd_restore" not in caught.value.remedy


def test_remedy_names_the_log_or_the_failed_peer(formed: Host) -> None:
    bad = {"ETCD_BEHAVE": "exit"}
    tried(
        lambda: update(formed, request_for(formed, settings=bad)),
        lambda: update(formed, request_for(formed)),
    )
    tried(
        lambda: update(formed, request_for(formed, settings=bad, failed_peers=("infra2",))),
        lambda: update(formed, request_for(formed)),
        mentions=["infra2"],
    )


def test_remedy_names_the_log_of_the_settings_that_were_rolled_back(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    def log_command(_service: object) -> str:
        return "less /failed.log" if "ETCD_BEHAVE" in (formed.context().files.environment() or "") else "journalctl"

    monkeypatch.setattr(type(formed.context().service), "log_command", property(log_command))
    tried(
        lambda: update(formed, request_for(formed, settings={"ETCD_BEHAVE": "exit"})),
        lambda: update(formed, request_for(formed)),
        mentions=["less /failed.log"],
    )


def test_the_remedy_for_damaged_data_depends_on_the_other_members(formed: Host) -> None:
    bad = {"ETCD_BEHAVE": "exit"}
    formed.log_lines = ("panic: invalid database",)

    def start_with_new_data() -> None:
        formed.process, formed.data_state = None, "absent"
        update(formed, first_start(formed))

    def start_without_quorum() -> None:
        context = dataclasses.replace(formed.context(), check_endpoints=lambda _clients, _timeout: ())
        request = request_for(formed, settings=bad, wait_for_quorum=False, failed_peers=("infra2",))
        ServerUpdate(context, request).run()

    tried(
        lambda: update(formed, request_for(formed, settings=bad)),
        start_with_new_data,
        mentions=["quorum.etcd.site", "-e etcd_replace_members=infra1"],
    )
    tried(
        lambda: update(formed, request_for(formed, settings=bad, wait_for_quorum=False, peers=())),
        start_with_new_data,
        mentions=["quorum.etcd.restore", "-e etcd_restore=survivors"],
    )
    tried(
        start_without_quorum,
        start_with_new_data,
        mentions=["quorum.etcd.site", "quorum.etcd.restore", "-e etcd_restore=survivors"],
    )


def test_failure_in_wait_phase_is_rolled_back(formed: Host) -> None:
    request = request_for(formed, settings={"ETCD_BEHAVE": "exit"}, wait_for_quorum=False)
    update(formed, request, "start")
    with expect_rollback():
        update(formed, request, "wait")
    assert "ETCD_BEHAVE" not in running(formed).environment


@pytest.mark.parametrize("what", ["write_environment", "restart", "write_unit"])
def test_failed_write_is_undone_without_stopping_the_server(
    formed: Host, monkeypatch: pytest.MonkeyPatch, what: str
) -> None:
    def refuse(*_args: t.Any) -> t.NoReturn:
        raise ServiceError("no luck.", remedy="Try again.")

    pid, before = running(formed).pid, formed.files.read("etcd.env")
    request = request_for(formed, "3.6.16", unit="unit 2", settings={"ETCD_X": "1"})
    with monkeypatch.context() as patch:
        if what == "write_unit":
            define = Host.write_unit
            patch.setattr(Host, "write_unit", lambda self, text: refuse() if text == "unit 2" else define(self, text))
        else:
            patch.setattr(Files if what == "write_environment" else Host, what, refuse)
        with pytest.raises(ServiceError, match="no luck") as caught:
            update(formed, request)
    assert caught.value.remedy == "Try again."
    assert (running(formed).pid, formed.files.read("etcd.env"), formed.written) == (pid, before, "unit 1")
    assert formed.files.release() == formed.release("3.6.14")
    assert not formed.files.has_previous()
    assert update(formed, request).changed


def test_restart_that_only_stops_is_rolled_back(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    original = Host.restart

    def once(self: Host) -> None:
        monkeypatch.setattr(Host, "restart", original)
        self.process = None
        raise ServiceError("no luck.")

    monkeypatch.setattr(Host, "restart", once)
    with expect_rollback(match="no luck"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))


def test_unhealthy_server_is_never_a_rollback_target(formed: Host) -> None:
    update(formed, request_for(formed, settings={"ETCD_X": "bad", "ETCD_BEHAVE": "sick"}), "start")
    with expect_rollback():
        update(formed, request_for(formed, settings={"ETCD_X": "worse", "ETCD_BEHAVE": "exit"}))
    assert "ETCD_X" not in running(formed).environment


def test_server_that_exits_after_its_health_check_is_rolled_back(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    members = Client.members

    def last_words(self: Client, **options: t.Any) -> tuple[Member, ...]:
        found = members(self, **options)
        if self.id == ME and running(formed).environment.get("ETCD_X") == "1":
            formed.process = None
        return found

    request = request_for(formed, settings={"ETCD_X": "1"})
    monkeypatch.setattr(Client, "members", last_words)
    with expect_rollback():
        update(formed, request)


def test_running_new_release_is_kept_if_the_previous_one_cannot_return(formed: Host) -> None:
    request = request_for(formed, "3.7.3", settings={"ETCD_BEHAVE": "sick"})
    formed.on_sleep = lambda: setattr(formed, "cluster_version", "3.7.0")
    with pytest.raises(ServerFailed, match=r"3\.7.*3\.6\.14"):
        update(formed, request)
    assert running(formed).version == "3.7.3"


@pytest.mark.parametrize("version", ["3.6.14", "3.6.16", "3.5.35"], ids=["same release", "patch release", "downgrade"])
def test_rollback_to_a_release_that_is_not_older_needs_no_cluster_version(formed: Host, version: str) -> None:
    formed.cluster_version = ""
    with expect_rollback():
        update(formed, request_for(formed, version, settings={"ETCD_BEHAVE": "exit"}))


def test_rollback_of_settings_needs_no_version(formed: Host) -> None:
    formed.cluster_version = ""
    with expect_rollback():
        update(formed, dataclasses.replace(request_for(formed, settings={"ETCD_BEHAVE": "exit"}), version=""))


def test_update_to_an_unknown_version_is_rolled_back_only_if_the_cluster_version_allows(formed: Host) -> None:
    request = dataclasses.replace(request_for(formed, "3.7.3", settings={"ETCD_BEHAVE": "exit"}), version="")
    with expect_rollback():
        update(formed, request)
    formed.cluster_version = "3.7.0"
    with pytest.raises(ServerFailed):
        update(formed, request)
    assert formed.files.release() == formed.release("3.7.3")


def test_version_that_the_server_reported_decides_about_the_rollback(formed: Host) -> None:
    """The binary of the previous release may have been replaced or removed since."""
    formed.reported_version = ""
    with expect_rollback():
        update(formed, request_for(formed, "3.7.3", settings={"ETCD_BEHAVE": "exit"}))


def test_error_while_the_previous_files_are_restored_is_reported_too(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Host, "restart", mock.Mock(side_effect=ServiceError("no luck.")))
    monkeypatch.setattr(Files, "roll_back", mock.Mock(side_effect=DataError("disk full.")))
    with pytest.raises(ServiceError, match=r"no luck.*disk full"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert formed.files.has_previous()


def test_failed_start_without_changes_is_not_retried(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    formed.process = None
    monkeypatch.setattr(Host, "start", mock.Mock(side_effect=ServiceError("no luck.")))
    with pytest.raises(ServiceError):
        update(formed, request_for(formed, action="start"))
    assert formed.calls == []


def test_remedy_of_a_failed_start_is_kept_after_the_rollback(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    formed.process = None
    monkeypatch.setattr(Host, "start", mock.Mock(side_effect=ServiceError("no luck.", remedy="Unmask it.")))
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, action="start", settings={"ETCD_X": "1"}))
    assert (caught.value.details["rolled_back"], caught.value.remedy) == (True, "Unmask it.")


def test_log_of_an_unhealthy_server_is_read_before_its_shutdown(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Host, "log", lambda host, **_options: ("waiting",) if host.process else ("shutdown",))
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}, start_timeout=1.0))
    assert caught.value.details["log"] == ["waiting"]


def test_full_disk_does_not_prevent_a_rollback(formed: Host) -> None:
    formed.log_lines = ("write 0.wal: no space left on device",)
    with expect_rollback():
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "sick"}, start_timeout=1.0))
    assert "stop" in formed.calls


@pytest.mark.parametrize(
    ("behaviour", "log", "is_changed"), [("exit", (), False), ("sick", (), True), ("sick", ("waiting",), False)]
)
def test_restart_is_only_suggested_for_a_silent_server_that_is_left_running(
    formed: Host, behaviour: str, log: tuple[str, ...], is_changed: bool
) -> None:
    formed.process, formed.log_lines = None, log
    request = request_for(formed, action="start", settings={"ETCD_BEHAVE": behaviour}, start_timeout=1.0)
    if not is_changed:
        formed.files.write_environment(request.environment)
    with pytest.raises(ServerFailed) as caught:
        update(formed, request)
    assert "restart" not in caught.value.remedy


def test_failed_write_of_a_running_unchanged_server_leaves_no_unfinished_update(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Files, "write_environment", mock.Mock(side_effect=DataError("disk full.")))
    with pytest.raises(DataError) as caught:
        update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert (caught.value.message, formed.calls, formed.files.has_previous()) == ("disk full.", [], False)


def test_remedy_for_damaged_data_needs_the_name_of_the_member(formed: Host) -> None:
    formed.log_lines = ("panic: invalid database",)
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "exit", "ETCD_NAME": ""}))
    assert "etcd_replace_members" not in caught.value.remedy


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_a_rollback_gives_the_data_back_to_the_previous_user(formed: Host) -> None:
    data = formed.root / "data"
    update(formed, request_for(formed, settings={"ETCD_DATA_DIR": str(data)}))
    (data / "member").mkdir()
    running(formed).pid = os.getpid()
    owners = []
    formed.on_sleep = lambda: owners.append((data / "member").owner())
    context = dataclasses.replace(formed.context(), owner=Owner.named("nobody"))
    with expect_rollback():
        ServerUpdate(context, request_for(formed, settings={"ETCD_DATA_DIR": str(data), "ETCD_BEHAVE": "sick"})).run()
    assert (owners[0], data.owner(), (data / "member").owner()) == ("nobody", "root", "root")


def test_a_failure_of_the_container_engine_is_not_blamed_on_etcd(formed: Host) -> None:
    formed.log_lines = ("docker: Error response from daemon: iptables failed.", "See 'docker run --help'.")

    def start(behaviour: str = "") -> None:
        update(formed, request_for(formed, unit="docker run etcd", settings={"ETCD_BEHAVE": behaviour}))

    tried(lambda: start("exit"), start, mentions=["etcd_container_"])
    formed.process = None
    formed.files.write_environment({**ENVIRONMENT, "ETCD_BEHAVE": "exit"})
    with pytest.raises(ServerFailed, match=r"container engine.*iptables") as caught:
        start("exit")
    assert "systemctl restart docker" in caught.value.remedy
