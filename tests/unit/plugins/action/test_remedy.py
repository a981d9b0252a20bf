# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the action that the rulebook runs, with a fake ``ansible-playbook``."""

from __future__ import annotations

import datetime as dt
import http.server
import json
import os
import threading
import time
import typing as t
import urllib.parse
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from jinja2.nativetypes import NativeEnvironment

from ansible_collections.quorum.etcd.plugins.action import remedy as action
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.alerts import (
    parse_alerts,
    parse_timestamp,
    send_notices,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.decide import choose_remedies
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.inventory import (
    Inventory,
    without_runner_changes,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.run import run_remedies

ROOT = Path(__file__).resolve().parents[4]
RULEBOOK = ROOT / "extensions" / "eda" / "rulebooks" / "alerts.yml"
DOCUMENTATION = ROOT / "plugins" / "modules" / "remedy.yml"

PROGRAM = """#!/bin/sh
case "$*" in *quorum.etcd.status*)
    cat "$STATUS" >"${*##*=}"
    exit
esac
echo "$PWD: $*" >>"$CALLS"
cat "$OUTCOME" >"$QUORUM_ETCD_OUTCOME_FILE"
"""


@pytest.fixture
def inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Inventory:
    """Return an inventory with two clusters, and install a fake ``ansible-playbook``.

    The name of one cluster comes from ``group_vars``. The fake reads the outcome of a run from ``outcome.json``.
    """
    program = tmp_path / "bin" / "ansible-playbook"
    program.parent.mkdir()
    program.write_text(PROGRAM)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{program.parent}:{os.environ['PATH']}")
    monkeypatch.setenv("CALLS", str(tmp_path / "calls"))
    monkeypatch.setenv("OUTCOME", str(tmp_path / "outcome.json"))
    monkeypatch.setenv("STATUS", str(tmp_path / "status.json"))
    (tmp_path / "status.json").write_text(
        json.dumps([{"name": name, "quorum": True} for name in ("etcd", "blue-etcd")])
    )
    (tmp_path / "outcome.json").write_text('{"outcome": "changed"}')
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars" / "blue.yml").write_text("color: blue\netcd_cluster_name: '{{ color }}-etcd'\n")
    hosts = {"children": {"blue": {"hosts": {"b1": {}, "b2": {}}}}, "hosts": {"e1": {}}}
    (tmp_path / "inventory.yml").write_text(json.dumps({"etcd": hosts}))
    return Inventory(str(tmp_path / "inventory.yml"), DataLoader())


def calls(inventory: Inventory) -> list[str]:
    path = Path(inventory.directory, "calls")
    return path.read_text().splitlines() if path.exists() else []


def answer(inventory: Inventory, *names: str, cluster: str = "etcd", received: float = 0.0, check: bool = False) -> str:
    labels = [{"alertname": name, "cluster": cluster} for name in names]
    due = choose_remedies([{"status": "firing", "labels": each} for each in labels])
    return run_remedies(inventory, due, received or time.time(), check=check).get(cluster, "")


def test_the_playbook_runs_beside_the_inventory_for_this_cluster_alone(inventory: Inventory) -> None:
    assert not answer(inventory, "etcdMemberDown")
    assert not answer(inventory, "etcdBackupOverdue", cluster="blue-etcd")
    assert not answer(inventory, "etcdMemberDown", cluster="elsewhere")
    place = f"{inventory.directory}: --inventory={inventory.path}"
    assert calls(inventory) == [f"{place} --limit=e1 quorum.etcd.site", f"{place} --limit=b1,b2 quorum.etcd.backup"]


def test_a_manual_remedy_prints_its_command(inventory: Inventory) -> None:
    text = answer(inventory, "etcdInsufficientMembers", "etcdMemberDown")
    assert text.endswith(f"\n  ansible-playbook --inventory={inventory.path} --limit=e1 quorum.etcd.site")
    assert not calls(inventory)


@pytest.mark.parametrize("quorum", [False, None])
def test_the_members_show_whether_there_is_a_quorum(inventory: Inventory, quorum: bool | None) -> None:
    Path(inventory.directory, "status.json").write_text(json.dumps([{"name": "etcd", "quorum": quorum}]))
    for alert in ("etcdMemberDown", "etcdBackupOverdue"):
        text = answer(inventory, alert)
        assert "nothing was done" in text
        assert text.endswith("quorum.etcd.site"), "whatever the alert is about"
    assert not calls(inventory)


@pytest.mark.parametrize("found", [{"quorum": None, "parts": [{}, {}]}, {"quorum": True, "unidentified": ["e1"]}])
def test_nothing_is_done_to_what_may_be_several_clusters(inventory: Inventory, found: dict[str, t.Any]) -> None:
    Path(inventory.directory, "status.json").write_text(json.dumps([{"name": "etcd", **found}]))
    text = answer(inventory, "etcdAlarm", "etcdMemberDown")
    assert "clusters" in text
    assert text.endswith("quorum.etcd.status")
    assert not calls(inventory)


def test_attempts_count_across_restarts(inventory: Inventory) -> None:
    Path(inventory.directory, "outcome.json").write_text("")
    assert [bool(answer(inventory, "etcdMemberDown", "etcdBackupOverdue")) for _number in range(5)] == [True] * 5
    assert len(calls(inventory)) == 3, "nor does anything else run for this cluster"
    assert "(unfinished, unfinished, unfinished)" in answer(Inventory(inventory.path, DataLoader()), "etcdMemberDown")


def test_attempts_for_a_cluster_of_the_same_name_in_another_inventory_do_not_count(inventory: Inventory) -> None:
    Path(inventory.directory, "outcome.json").write_text("")
    other = Path(inventory.directory, "staging.yml")
    other.write_text(Path(inventory.path).read_text())
    for _number in range(3):
        answer(inventory, "etcdMemberDown")
    answer(Inventory(str(other), DataLoader()), "etcdMemberDown")
    assert len(calls(inventory)) == 4
    answer(inventory, "etcdMemberDown")
    assert len(calls(inventory)) == 4


def test_notifications_that_have_waited_do_not_count(inventory: Inventory) -> None:
    received = time.time()
    assert not any(answer(inventory, "etcdMemberDown", received=received) for _number in range(5))
    assert len(calls(inventory)) == 1


def test_check_mode_does_not_count_as_an_attempt(inventory: Inventory) -> None:
    assert not any(answer(inventory, "etcdMemberDown", check=True) for _number in range(5))
    assert len(calls(inventory)) == 5
    assert all(call.endswith("quorum.etcd.site --check") for call in calls(inventory))


def test_the_rulebook_passes_no_templates_to_the_module() -> None:
    """Ansible would evaluate those in the text of an alert."""
    alerts = [{"status": "firing", "labels": {"alertname": "{{ lookup('pipe', 'id') }}", "job": "{% 'ü' %}"}}]
    event = {"payload": {"status": "firing", "alerts": alerts}, "meta": {"received_at": "2026-12-21T03:00:00.5Z"}}
    (ruleset,) = yaml.safe_load(RULEBOOK.read_text())
    (rule,) = ruleset["rules"]
    module = rule["action"]["run_module"]
    assert module["name"] == "quorum.etcd.remedy"
    assert module["module_args"].keys() == yaml.safe_load(DOCUMENTATION.read_text())["DOCUMENTATION"]["options"].keys()
    environment = NativeEnvironment()
    values = {
        name: environment.from_string(text).render(event=event, etcd_inventory="/srv/inventory.yml")
        for name, text in module["module_args"].items()
    }
    assert not [name for name, value in values.items() if "{" in str(value)]
    assert parse_alerts(values["alerts"]) == alerts
    assert parse_timestamp(values["received"]) == 1797822000.5


def test_alertmanager_need_not_wait_for_playbooks() -> None:
    """With the strategy sequential, ansible-rulebook would accept nothing meanwhile. The lock keeps the order."""
    (ruleset,) = yaml.safe_load(RULEBOOK.read_text())
    assert ruleset["execution_strategy"] == "parallel"
    assert all(rule["action"]["run_module"]["lock"] == "quorum.etcd" for rule in ruleset["rules"])


@pytest.mark.parametrize("alerts", ["", "{}x", "[1]", '[{"labels": 1}]', "[{}]", "1"])
def test_other_data_is_refused(alerts: str) -> None:
    with pytest.raises(InvalidInput):
        parse_alerts(alerts)


@pytest.fixture
def alertmanager() -> t.Iterator[http.server.HTTPServer]:
    """Start a fake Alertmanager on loopback that records ``requests`` and answers with its ``status``."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            server.requests.append((self.path, self.headers["Content-Type"], json.loads(body)))
            self.send_response(server.status)
            self.end_headers()

        def log_message(self, *_arguments: object) -> None:
            pass

    server: t.Any = http.server.HTTPServer(("127.0.0.1", 0), Handler)
    server.requests, server.status = [], 200
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield server
    server.shutdown()
    thread.join()
    server.server_close()


def test_a_notice_reaches_alertmanager(alertmanager: t.Any) -> None:
    url, text = f"http://127.0.0.1:{alertmanager.server_port}", "etcd cluster main: lost\nTo go on, type:\n  command"
    send_notices(f"{url}/", {})
    assert not alertmanager.requests
    send_notices(f"{url}/", {"main": text})
    ((path, content_type, (alert,)),) = alertmanager.requests
    assert (path, content_type) == ("/api/v2/alerts", "application/json")
    assert alert["labels"] == {"alertname": "etcdNeedsPerson", "cluster": "main", "severity": "critical"}
    assert alert["annotations"] == {"summary": "etcd cluster main: lost", "description": text}
    assert 3500 < seconds_left(alert) < 3700
    assert dt.datetime.fromisoformat(alert["startsAt"]).timestamp() <= time.time()


def seconds_left(alert: t.Mapping[str, t.Any]) -> float:
    return dt.datetime.fromisoformat(alert["endsAt"]).timestamp() - time.time()


def run(inventory: Inventory, alertmanager: t.Any, name: str, *, check: bool = False) -> dict[str, t.Any]:
    """Run the action with an alert of this name for each of three clusters, of which the inventory has two."""
    labels = [{"alertname": name, "cluster": cluster} for cluster in ("etcd", "blue-etcd", "elsewhere")]
    alerts = [{"status": "firing", "labels": each} for each in labels]
    arguments = {
        "check": check,
        "alerts": urllib.parse.quote(json.dumps(alerts)),
        "received": "2026-12-21T03:00:00Z",
        "inventory": inventory.path,
        "alertmanager": f"http://127.0.0.1:{alertmanager.server_port}",
    }
    task = mock.Mock(args=arguments, async_val=0)
    module = action.ActionModule(task, mock.Mock(), mock.Mock(), DataLoader(), mock.Mock(), mock.Mock())
    return module.run(task_vars={})


def test_a_notice_ends_when_a_playbook_has_helped(inventory: Inventory, alertmanager: t.Any) -> None:
    run(inventory, alertmanager, "etcdMemberDown", check=True)
    assert not alertmanager.requests
    assert not run(inventory, alertmanager, "etcdMemberDown")["failed"]
    ((_path, _content_type, alerts),) = alertmanager.requests
    assert {alert["labels"]["cluster"] for alert in alerts} == {"etcd", "blue-etcd"}
    assert all(seconds_left(alert) <= 0 for alert in alerts)


def test_a_notice_that_alertmanager_rejects_is_still_printed(inventory: Inventory, alertmanager: t.Any) -> None:
    alertmanager.status = 500
    result = run(inventory, alertmanager, "etcdInsufficientMembers")
    assert result["failed"]
    assert result["msg"].endswith("quorum.etcd.site")
    assert "HTTP Error 500" in result["warnings"][0]
    assert len(alertmanager.requests) == 1


def test_the_environment_is_the_users() -> None:
    before: dict[str, t.Any] = {
        "HOME": "/root",
        "ANSIBLE_CONFIG": "/srv/ansible.cfg",
        "ANSIBLE_CALLBACK_PLUGINS": "/srv",
    }
    after = {
        **before,
        "ANSIBLE_CALLBACK_PLUGINS": "/srv:/runner/callbacks",
        "ANSIBLE_CACHE_PLUGIN": "jsonfile",
        "ANSIBLE_HOST_KEY_CHECKING": "False",
        "ANSIBLE_STDOUT_CALLBACK": "awx_display",
    }
    assert without_runner_changes(after) == before
    assert (
        without_runner_changes({**before, "ANSIBLE_HOST_KEY_CHECKING": "false"})["ANSIBLE_HOST_KEY_CHECKING"] == "false"
    )
