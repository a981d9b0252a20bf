# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse the alerts that ansible-rulebook passes on, and send notices for an operator back to Alertmanager."""

from __future__ import annotations

import datetime as dt
import json
import typing as t
import urllib.error
import urllib.parse

from ....module_utils._client.urls import open_url
from ....module_utils._core.duration import parse_time
from ..._desired.errors import make_fatal_error

# A notice is sent again with each notification. It is resolved when a playbook has fixed the problem, or expires this
# long after the last notification.
NOTICE_LIFETIME = dt.timedelta(hours=1)


def parse_alerts(alerts: str) -> list[dict[str, t.Any]]:
    """Parse a percent-encoded JSON list of alerts."""
    try:
        return [{**alert, "labels": dict(alert["labels"])} for alert in json.loads(urllib.parse.unquote(alerts))]
    except (KeyError, TypeError, ValueError):
        raise make_fatal_error("alerts") from None


def parse_timestamp(text: str) -> float:
    """Convert a timestamp from ansible-rulebook to seconds since the epoch. Without a time zone, it is local time."""
    try:
        return parse_time(text)
    except ValueError:
        raise make_fatal_error("received", text=text) from None


def send_notices(alertmanager: str, notices: t.Mapping[str, str]) -> None:
    """Send each cluster's notice to Alertmanager as the critical alert ``etcdNeedsPerson``.

    An empty notice resolves the cluster's alert.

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
        try:
            open_url(url, data=json.dumps(alerts), headers=headers, method="POST", timeout=10, follow_redirects="none")
        except urllib.error.HTTPError as error:
            error.close()  # the error holds the open response
            raise
