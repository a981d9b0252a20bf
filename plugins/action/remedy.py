# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the playbooks that fix firing alerts, and reports the problems that need an operator."""

from __future__ import annotations

import dataclasses
import datetime as dt
import json
import shlex
import time
import typing as t
import urllib.parse

from ansible.module_utils.urls import open_url

from ..module_utils._core.duration import parse_time
from ..module_utils._machine.files import reporting_os_errors
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.output import show
from ..plugin_utils._desired.errors import fatal
from ..plugin_utils._reports.remedies.decide import (
    Attempt,
    Remedy,
    failure,
    has_run_since,
    needs_operator,
    notice,
    objection,
    remedies,
)
from ..plugin_utils._reports.remedies.inventory import Inventory

# A notice is sent again with each notification. It is resolved when a playbook has fixed the problem, or expires this
# long after the last notification.
NOTICE_LIFETIME = dt.timedelta(hours=1)


class ActionModule(Action):
    """An action that runs on the controller."""

    _requires_connection = False

    def act(self, options: Result, _variables: Result) -> Result:
        """Run the playbooks for the alerts, and return a failed result with the notices if a cluster needs an operator.

        If ``alertmanager`` is set, the notices are also sent there. The earlier notice of a cluster is resolved if the
        cluster is in the inventory, had a remedy due, and has no notice now. A failure to send is only a warning. With
        ``check``, the playbooks run in check mode, and no notice is resolved.

        :raises QuorumError: ``alerts`` or ``received`` is malformed, or an attempt cannot be recorded.
        """
        inventory = Inventory(options["inventory"], self._loader)
        due = remedies(parse_alerts(options["alerts"]))
        with reporting_os_errors(inventory.directory, "written"):
            notices = run_remedies(inventory, due, parse_timestamp(options["received"]), check=options["check"])
        result: dict[str, t.Any] = {"failed": bool(notices), "msg": "\n\n".join(notices.values())}
        if options["alertmanager"]:
            repaired = set() if options["check"] else {remedy.cluster for remedy in due} & inventory.clusters.keys()
            try:
                send(options["alertmanager"], {**dict.fromkeys(repaired, ""), **notices})
            except OSError as error:
                result["warnings"] = [f"{options['alertmanager']} did not accept the notice: {error}"]
        return result


def parse_alerts(alerts: str) -> list[dict[str, t.Any]]:
    """Parse a percent-encoded JSON list of alerts.

    :raises InvalidInput: the string is not such a list, or an alert has no labels.
    """
    try:
        return [{**alert, "labels": dict(alert["labels"])} for alert in json.loads(urllib.parse.unquote(alerts))]
    except (KeyError, TypeError, ValueError):
        raise fatal("alerts") from None


def parse_timestamp(text: str) -> float:
    """Convert a timestamp from ansible-rulebook to seconds since the epoch. Without a time zone, it is local time.

    :raises InvalidInput: the string is not a timestamp.
    """
    try:
        return parse_time(text)
    except ValueError:
        raise fatal("received", text=text) from None


def run_remedies(inventory: Inventory, due: t.Iterable[Remedy], received: float, *, check: bool) -> dict[str, str]:
    """Run the due remedies for the inventory's clusters, and return the notices for an operator by cluster.

    For each remedy, the first of these rules applies:

    1. The remedy is skipped if its cluster is not in the inventory or already has a notice, or if the remedy has
       succeeded since the alerts were ``received``.
    2. The cluster gets a notice if the alerts need an operator, or if the remedy has run too often.
    3. The cluster's status is queried. If it shows a lost quorum or a split brain, the cluster gets a notice that names
       the playbook for that case.
    4. The remedy runs, and the cluster gets a notice if the remedy fails.

    :param received: the time at which the alerts arrived, in seconds since the epoch.
    :param check: whether to run the playbooks in check mode, without recording the attempts.
    :raises OSError: an attempt cannot be recorded.
    """
    notices: dict[str, str] = {}
    for remedy in due:
        if remedy.cluster not in inventory.clusters or remedy.cluster in notices:
            continue
        attempts, command = inventory.attempts(), inventory.command(remedy.cluster, remedy.playbook)
        now = time.time()
        if not has_run_since(remedy, attempts, received, now):
            reason = objection(remedy, attempts, now)
            if not reason:
                reason, playbook = needs_operator(inventory.status(remedy.cluster))
                command = inventory.command(remedy.cluster, playbook) if reason else command
            reason = reason or run_remedy(inventory, remedy, command, check=check)
            if reason:
                notices[remedy.cluster] = notice(remedy, reason, shlex.join(command))
    return notices


def run_remedy(inventory: Inventory, remedy: Remedy, command: list[str], *, check: bool) -> str:
    """Print and run the remedy's command, and return why it failed, or an empty string on success.

    The attempt and its outcome are recorded. With ``check``, the playbook runs in check mode and nothing is recorded.

    :raises OSError: the attempt cannot be recorded.
    """
    show(f"etcd cluster {remedy.cluster}: {', '.join(remedy.alerts)}: {shlex.join(command)}")
    if check:
        return failure(inventory.run([*command, "--check"]))
    attempt = Attempt(remedy.cluster, remedy.playbook, time.time())
    inventory.record(attempt)
    outcome = inventory.run(command)
    inventory.record(dataclasses.replace(attempt, outcome=outcome.get("outcome", attempt.outcome)))
    return failure(outcome)


def send(alertmanager: str, notices: t.Mapping[str, str]) -> None:
    """Send each cluster's notice to Alertmanager as the critical alert ``etcdNeedsPerson``.

    The alert expires after ``NOTICE_LIFETIME``, which is one hour. An empty notice resolves the cluster's alert.

    :param alertmanager: the base URL of Alertmanager.
    :param notices: the text of the notice by cluster name. Nothing is sent if the mapping is empty.
    :raises OSError: Alertmanager did not accept the alerts.
    """
    now = dt.datetime.now(dt.timezone.utc)
    alerts = [
        {
            "labels": {"alertname": "etcdNeedsPerson", "cluster": cluster, "severity": "critical"},
            "annotations": {"summary": text.partition("\n")[0], "description": text},
            "startsAt": now.isoformat(),  # otherwise Alertmanager shows the end time as the start time
            "endsAt": (now + NOTICE_LIFETIME if text else now).isoformat(),
        }
        for cluster, text in notices.items()
    ]
    if alerts:
        url = f"{alertmanager.rstrip('/')}/api/v2/alerts"
        headers = {"Content-Type": "application/json"}
        open_url(url, data=json.dumps(alerts), headers=headers, method="POST", timeout=10, follow_redirects="none")
