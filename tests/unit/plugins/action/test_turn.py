# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import datetime as dt
import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.utils.display import Display
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_public_key

from ansible_collections.quorum.etcd.plugins.action.turn import ActionModule
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import output
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import rescued_failure_digest
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import (
    read_owner,
    read_recorded_ids,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_events import IdsReported, Observed
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import claim, update_record
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostStep, Source, Step, StepAction
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    BackupOptions,
    DefragmentOptions,
    RestoreKeysOptions,
    RestoreOptions,
    SnapshotOnHost,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import make_key
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import CLIENTS, PEERS, Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Timing
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.run_step import step_timing
from ansible_collections.quorum.etcd.tests.unit.plugins.action.turns import SNAPSHOT, Turn, variables
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, steps_of


@pytest.fixture(autouse=True)
def no_base(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_args, **_more: {})


LEAVING = Step("etcd1", "remove", "x", remove="f", decommission=True)


def test_results_are_merged() -> None:
    turn = Turn([{"changed": True, "diff": {"a": 1}}, {"changed": False, "diff": [{"b": 2}], "actions": ["x"]}])
    result = turn.run(task_vars=variables(LEAVING))
    assert result == {"changed": True, "diff": [{"a": 1}, {"b": 2}], "actions": ["x"]}
    assert [name for name, _options in turn.called] == ["quorum.etcd.member", "quorum.etcd.server"]


def test_a_host_without_a_step_does_nothing_and_keeps_its_reports() -> None:
    earlier = {"__etcd_plans": {"run": "r"}, "__etcd_result": {"run": "r", "reports": ["revision 42"]}}
    result = Turn([], number=1).run(task_vars={**variables(LEAVING), **earlier})
    assert result == {"changed": False, "has_step": False, "run": "r", "reports": ["revision 42"]}


@pytest.mark.parametrize(("relation", "replaces"), [("", True), (COPY, False)])
def test_a_replacement_that_a_host_has_found_is_kept_unless_it_is_a_copy(relation: str, replaces: bool) -> None:
    source = Source("file", host="etcd1", place="/x.db", restore=Restore(relation))
    steps = steps_of(Scene(1, formed=False).plan(operation="restore", source=source))
    known = variables(next(step for step in steps if step.action == "prepare"))
    prepared = Turn([{"changed": True, "replaces_cluster": True}]).run(task_vars=known)
    assert not prepared.get("failed")
    later = Turn([], number=1).run(task_vars={**known, "__etcd_result": prepared})
    assert later.get("replaces_cluster", False) == replaces


def test_a_lost_connection_names_the_turn() -> None:
    turn = Turn([])
    with mock.patch.object(turn, "_execute_module", side_effect=AnsibleConnectionFailure("No route to host")):
        assert turn.run(task_vars=variables(LEAVING)) == {"unreachable": True, "msg": "No route to host", "turn": 0}


@pytest.mark.parametrize("verbosity", [0, 1])
def test_verbose_output_has_each_module_call_and_the_traceback_of_a_bug_but_no_secret(
    monkeypatch: pytest.MonkeyPatch, verbosity: int
) -> None:
    shown: list[str] = []
    monkeypatch.setattr(Display(), "verbosity", verbosity)
    monkeypatch.setattr(output, "show", shown.append)
    known = variables(LEAVING)
    known["planned"]["spec"]["auth_user"] = "root"
    result = Turn([{"changed": True}], password="sesame").run(task_vars=known)  # the second call has no answer
    assert ("bug" in result["msg"], "IndexError" in result["msg"], "traceback" in result) == (True, True, False)
    assert [text.split()[:2] for text in shown] == [["etcd1:", "member"], ["Traceback", "(most"]] * verbosity
    assert "sesame" not in str(shown)


def test_a_server_is_only_changed_as_the_plan_has_seen_it() -> None:
    changes = [{"time": 1000.0, "text": "start"}, {"time": 1007.0, "text": "restart"}]
    for seen, expected in ((changes, 1007.0), (changes[::-1], 1000.0), ([], 0.0)):
        turn = Turn([{}])
        observed = {"__etcd_observed": {"server": {"files": {"past_changes": seen}}}}
        turn.run(task_vars={**variables(Step("etcd1", "restart", "x")), **observed})
        assert [options["last_change"] for _name, options in turn.called] == [expected]


def test_all_changes_of_a_host_have_the_id_of_its_observation() -> None:
    """Else, a run that has removed a member takes that for another run's change."""
    turn = Turn([{}, {}])
    turn.run(task_vars={**variables(LEAVING), "__etcd_observed": {"server": {"nonce": "a1"}}})
    assert [options["run"] for _name, options in turn.called] == ["a1", "a1"]


def test_nothing_follows_a_failure() -> None:
    turn = Turn([{"failed": True, "msg": "no quorum"}, {}])
    assert turn.run(task_vars=variables(LEAVING)) == {"changed": False, "failed": True, "msg": "no quorum", "turn": 0}
    assert len(turn.called) == 1


def test_an_error_on_the_controller_keeps_the_changes_of_earlier_modules() -> None:
    old_python = {"failed": True, "module_stderr": "SyntaxError: future feature annotations is not defined"}
    result = Turn([{"changed": True, "warnings": ["slow"]}, old_python]).run(task_vars=variables(LEAVING))
    assert "Python is older" in result["msg"]
    assert (result["failed"], result["changed"], result["warnings"]) == (True, True, ["slow"])


@pytest.mark.parametrize(
    ("action", "answer", "named"),
    [
        ("restart", {"failed": True, "rolled_back": True}, ["3.6.16", "etcd1", "3.5"]),
        ("restart", {"failed": True, "rolled_back": False}, ["3.6.16", "etcd1"]),
        ("backup", {"failed": True}, ["3.6.16", "3.5"]),
        ("backup", {"snapshot": SNAPSHOT}, ["3.6.16", "3.5"]),
        ("restart", {"changed": True}, []),
    ],
)
def test_a_failed_step_of_an_upgrade_says_where_the_cluster_is(
    action: StepAction, answer: dict[str, t.Any], named: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    shown: list[str] = []
    monkeypatch.setattr("ansible_collections.quorum.etcd.plugins.action.turn.show", shown.append)
    known = variables(Step("etcd1", action, "x", options=BackupOptions() if action == "backup" else None))
    known["planned"]["upgrade"] = ["3.5", "3.6.16"]
    result = Turn([answer]).run(task_vars=known)
    assert [re.findall(r"etcd1|3(?:\.\d+)+", line) for line in shown] == ([named] if named else [])
    assert result.get("failed", False) is bool(named)


def test_a_defragmentation_reports_the_discarded_history_and_the_disarmed_alarm() -> None:
    actions = [
        "discard the history up to revision 9",
        "defragment etcd1 (2.0 GiB)",
        "disarm NOSPACE, writes are accepted again",
    ]
    step = Step("etcd1", "defragment", "x", options=DefragmentOptions(compact=True, disarm=True))
    result = Turn([{"changed": True, "actions": actions}]).run(task_vars=variables(step))
    assert result["reports"] == [actions[0], actions[2]]


def test_credentials_are_passed_to_modules_that_connect() -> None:
    """There may be a password for other clusters of the run."""
    for user, expected in (("root", ("root", "secret")), ("", (None, None))):
        turn, known = Turn([{}, {}], password="secret"), variables(LEAVING)
        known["planned"]["spec"]["auth_user"] = user
        result = turn.run(task_vars=known)
        assert [(options.get("user"), options.get("password")) for _name, options in turn.called] == [expected] * 2
        assert "secret" not in str(result)


def test_certificates_are_signed_by_the_cas_that_the_plan_was_made_with(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    directory = Directory(str(tmp_path))
    directory.apply(Update("etcd"), dt.datetime.now(dt.timezone.utc))
    digests = {kind: trust.digest for kind, trust in (directory.trusts() or {}).items()}
    monkeypatch.setattr(f"{ActionModule.__module__}.open_ca_directory", lambda *known: Directory(known[-1]))
    known = variables(Step("etcd1", "certify", "x"))
    known["planned"].update(certificates=["server"], certificate_names=["localhost"])
    for peers in (digests[PEERS], "another"):
        turn = Turn([{"public_keys": {"server": make_key()[1]}}, {}])
        turn._loader = turn._templar = t.cast("t.Any", None)
        connections = {"client_trust": digests[CLIENTS], "peer_trust": peers}
        known["planned"]["spec"].update(tls_dir=str(tmp_path), connections=connections, tls_member_lifetime="")
        result = turn.run(task_vars=known)
        if peers == digests[PEERS]:
            expected = {f"ca-{digests[CLIENTS]}.crt", f"peer-ca-{peers}.crt", "server.crt"}
            assert turn.called[1][1]["files"].keys() == expected
        else:
            assert "[authority-changed]" in result["msg"]


@pytest.mark.parametrize(("releases", "calls"), [([{"version": "3.6.16"}], 1), ([], 2)])
def test_only_keys_that_the_plan_has_created_with_the_release_are_signed_without_another_call(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, releases: list[dict[str, str]], calls: int
) -> None:
    directory = Directory(str(tmp_path))
    directory.apply(Update("etcd"), dt.datetime.now(dt.timezone.utc))
    trusts = directory.trusts() or {}
    monkeypatch.setattr(f"{ActionModule.__module__}.open_ca_directory", lambda *known: Directory(known[-1]))
    known = variables(Step("etcd1", "certify", "x"))
    known["planned"].update(
        certificate_files={"first": True},
        certificates=["server"],
        certificate_names=["localhost"],
        tasks={"install": {"options": {"releases": releases}}} if releases else {},
    )
    connections = {"client_trust": trusts[CLIENTS].digest, "peer_trust": trusts[PEERS].digest}
    known["planned"]["spec"].update(
        tls_dir=str(tmp_path), connections=connections, tls_member_lifetime="", install="release"
    )
    key = make_key()[1]
    known["__etcd_unpacked"] = {"internal": {"public_keys": {"server": key if releases else make_key()[1]}}}
    turn = Turn([{"public_keys": {"server": key}}, {}])
    turn._loader = turn._templar = t.cast("t.Any", None)
    turn.run(task_vars=known)
    assert len(turn.called) == calls
    certificate = x509.load_pem_x509_certificate(turn.called[-1][1]["files"]["server.crt"].encode())
    assert certificate.public_key() == load_pem_public_key(key.encode())


def record_in(directory: Path) -> dict[str, t.Any]:
    """Return the fields with which a plan of one turn updates the record in a directory."""
    return {"record_dir": str(directory), "outdated_entries": [{}], "compactions": [None]}


def bootstrap(directory: Path, *, check_mode: bool = False, **plan: t.Any) -> dict[str, t.Any]:
    """Run the turn that starts a cluster with the ID ``c1``."""
    known = variables(Step("etcd1", "bootstrap", "x", bootstrap={}))
    known["planned"].update({**record_in(directory), **plan})
    turn = Turn([{"cluster_id": "c1"}])
    turn._task.check_mode = check_mode
    return turn.run(task_vars=known)


@pytest.mark.parametrize(
    ("recorded_ids", "options", "expected_ids"),
    [
        pytest.param((), {}, ("c1",), id="new cluster"),
        pytest.param(("c0",), {}, ("c1",), id="destroyed predecessor"),
        pytest.param((), {"check_mode": True}, (), id="check mode"),
        pytest.param(("c0",), {"record_dir": ""}, ("c0",), id="no record"),
        pytest.param(("c0",), {"cluster": "events"}, ("c0",), id="shared directory"),
    ],
)
def test_a_bootstrap_records_the_id_only_in_its_own_directory(
    tmp_path: Path, recorded_ids: tuple[str, ...], options: dict[str, t.Any], expected_ids: tuple[str, ...]
) -> None:
    tls_dir = tmp_path / ".etcd/pki/etcd"
    claim(str(tls_dir), NamedCluster(recorded_ids, ("10.0.0.1:2380",), cluster="etcd"))
    assert not bootstrap(tls_dir, **options).get("failed")
    assert read_owner(str(tls_dir)) == NamedCluster(expected_ids, ("10.0.0.1:2380",), cluster="etcd")


@pytest.mark.parametrize(
    ("new_id", "check_mode", "expected_ids"),
    [("c2", False, ("c1", "c2")), ("c2", True, ("c1",)), ("7000000000000000", False, ("c1",))],
    ids=["a successor", "check mode", "a copy"],
)
def test_a_restore_records_the_id_of_a_successor_even_if_the_start_fails(
    tmp_path: Path, new_id: str, check_mode: bool, expected_ids: tuple[str, ...]
) -> None:
    """Otherwise, a later restore from other hosts could get a lower ID, and fencing would stop that later restore."""
    directory = str(tmp_path / ".etcd/backups/etcd")
    previous = NamedCluster(("c1",), ("10.0.0.1:2380",), cluster="etcd")
    claim(directory, previous)
    known = variables(Step("etcd1", "restore", "x", bootstrap={}, options=RestoreOptions()))
    known["planned"]["spec"]["backup_fetch_dir"] = directory
    known["planned"]["member"] = {"cluster_id": new_id}
    turn = Turn([{"failed": True, "msg": "The disk is full."}])
    turn._task.check_mode = check_mode
    assert turn.run(task_vars=known)["failed"]
    assert read_recorded_ids(previous, directory) == expected_ids

    update_record(directory, IdsReported(NamedCluster((new_id, "c1"), cluster="etcd")))
    assert read_recorded_ids(previous, directory) == (new_id, "c1"), "the ID of a finished restore comes first"


@pytest.mark.parametrize(("result", "has_data"), [({}, True), ({"waiting": True}, False), ({"failed": True}, False)])
def test_a_resumed_bootstrap_is_recorded_once_a_member_is_healthy(
    tmp_path: Path, result: dict[str, t.Any], has_data: bool
) -> None:
    update_record(str(tmp_path), Observed(NamedCluster(("c1",), cluster="etcd", is_empty=True)))
    known = variables(Step("etcd1", "start", "x", bootstrap={}))
    known["planned"]["kind"] = "resume"
    known["planned"].update(record_in(tmp_path))
    Turn([result]).run(task_vars=known)
    assert read_owner(str(tmp_path)) == NamedCluster(("c1",), cluster="etcd", is_empty=not has_data)


def test_a_damaged_record_does_not_fail_a_member_that_has_started(tmp_path: Path) -> None:
    (tmp_path / "cluster.json").write_text("<<<<<<<")
    result = bootstrap(tmp_path)
    assert not result.get("failed")
    assert "cluster.json" in result["warnings"][0]


def test_a_first_start_gets_the_token_of_the_host_that_has_created_it() -> None:
    step = Step("etcd1", "bootstrap", "x", bootstrap={}, token="etcd-1")
    created = {"__etcd_token": {"environment": {"ETCD_DISCOVERY_TOKEN": "etcd-1"}}}
    known = variables(step)
    known["hostvars"]["etcd2"] = created
    known["planned"]["steps"][0].update(first="etcd2", hosts=["etcd2", "etcd1"])
    known["planned"]["spec"]["discovery_user"] = "member"
    turn = Turn([{}], discovery_password="secret")
    turn.run(task_vars=known)
    ((_name, options),) = turn.called
    assert options["bootstrap_environment"] == {"ETCD_DISCOVERY_TOKEN": "etcd-1"}
    assert options["bootstrap_secrets"] == {"ETCD_DISCOVERY_PASSWORD": "secret"}


def test_an_earlier_failure_prevents_the_step() -> None:
    """Hosts that were left for the same reason are no cause."""
    turn = Turn([])
    result = turn.run(task_vars=variables(LEAVING, "etcd2", "etcd3", etcd2={"__etcd_result": {"left": True}}, etcd3={}))
    assert (result["failed"], result["left"]) == (True, True)
    assert result["msg"] == "etcd3 failed earlier. etcd1 skips its remaining steps."
    assert turn.called == []


def test_a_failure_that_was_rescued_prevents_the_step() -> None:
    """In a block with ``rescue``, Ansible goes on as if the host had not failed."""
    known = variables(LEAVING, "etcd2")
    known["hostvars"]["etcd2"] = {"ansible_failed_result": {"msg": "of an earlier block"}}
    known["hostvars"]["etcd2"]["planned"] = {"rescued": rescued_failure_digest(known["hostvars"]["etcd2"])}
    assert "failed" not in Turn([{}, {}]).run(task_vars=known)
    known["hostvars"]["etcd2"]["ansible_failed_result"] = {"msg": "not healthy"}
    assert Turn([]).run(task_vars=known)["msg"] == "etcd2 failed earlier. etcd1 skips its remaining steps."


def test_a_started_server_is_waited_for_despite_other_failures() -> None:
    turn = Turn([{}], phase="wait")
    assert "failed" not in turn.run(task_vars=variables(Step("etcd1", "bootstrap", "x"), "etcd2", etcd2={}))
    assert [name for name, _options in turn.called] == ["quorum.etcd.server"]


@pytest.mark.parametrize(
    ("enough", "active", "last", "return_after", "failed_peers"),
    [
        (2, "abc", False, 5, ""),
        (2, "ab", True, 0, ""),
        (2, "a", True, 0, "bc"),
        (3, "ab", False, 5, ""),
        (3, "ab", True, 0, "c"),
        (0, "a", False, 0, ""),
        (0, "a", True, 0, ""),
    ],
)
def test_servers_only_wait_while_enough_can_start(
    enough: int, active: str, last: bool, return_after: float, failed_peers: str
) -> None:
    planned = HostStep(Step("a", "start", "x"), tuple("abc"), simultaneous=True, enough=enough)
    expected = Timing(True, "wait", return_after, tuple(failed_peers))
    assert step_timing(planned, active, phase="wait", last=last) == expected


def test_a_rehearsal_says_that_a_restore_installs_the_release_of_a_moment() -> None:
    needs = {"release": "/opt/etcd/3.7.3", "version": "3.7.3"}
    turn = Turn([{"failed": True, "msg": "The moment is of etcd 3.7.3.", "needs": needs}])
    turn._task.check_mode = True
    options = RestoreKeysOptions(SnapshotOnHost("/a"), ("/app/",), overwrite=True, delete=False)
    result = turn.run(task_vars=variables(Step("etcd1", "restore-keys", "x", options=options)))
    assert result["needs"] == needs
    assert "lacks /opt/etcd/3.7.3" in result["warnings"][0]
