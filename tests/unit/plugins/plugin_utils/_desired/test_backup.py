# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import json
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import duration_text, parse_duration
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.backup import (
    calendar_expression,
    check_backup,
    render_schedule_files,
)
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec

OPTIONS = {
    "cluster": "100% etcd",
    "service": "etcd",
    "config_dir": "/etc/etcd",
    "every": "1h",
    "log_every": "0",
    "keep": "7d",
    "directory": "/srv/backups",
    "metrics": "/srv/metrics",
}


@pytest.mark.parametrize(
    ("every", "expected"),
    [
        ("15m", "*-*-* *:00/15:00 UTC"),
        ("1h", "*-*-* 00/1:00:00 UTC"),
        ("60m", "*-*-* 00/1:00:00 UTC"),
        ("6h", "*-*-* 00/6:00:00 UTC"),
        ("1d", "*-*-* 00:00:00 UTC"),
        ("7m", ""),
        ("90m", ""),
        ("5h", ""),
        ("1w", ""),
    ],
)
def test_periods_begin_at_the_same_time_on_every_host(every: str, expected: str) -> None:
    assert calendar_expression(parse_duration(every)) == expected


@pytest.mark.parametrize("every", ["1m", "15m", "1h", "6h", "1d"])
def test_clusters_do_not_begin_at_the_same_time(every: str) -> None:
    """Those that share a repository or a host."""
    options = [{**OPTIONS, "every": every, "cluster": f"cluster {number}"} for number in range(5)]
    files = [render_schedule_files(one) for one in options]
    offsets = [json.loads(one["config"])["offset"] for one in files]
    assert len(set(offsets)) > 2
    assert max(offsets) < parse_duration(every) / 2, "the program rounds to the nearest period"
    for offset, one in zip(offsets, files):
        assert f"OnCalendar={calendar_expression(parse_duration(every), offset)}\n" in one["timer"]
        assert re.search(rf":{offset // 60:02}(/\d+)?:{offset % 60:02} UTC", one["timer"])


@pytest.mark.parametrize("text", ["", "0m", "1", "h", "1.5h", "1h30m", "-1h", "1s"])
def test_invalid_durations_are_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="is not a duration"):
        parse_duration(text)


@pytest.mark.parametrize(("seconds", "text"), [(5, "5 s"), (130, "2 min"), (9000, "2 h"), (300000, "3 days")])
def test_durations_are_formatted_with_a_unit(seconds: float, text: str) -> None:
    assert duration_text(seconds) == text


def test_the_timer_has_its_units_configuration_and_environment() -> None:
    files = render_schedule_files({**OPTIONS, "environment": {"RESTIC_PASSWORD": "a b", "ETCDCTL_USER": None}})
    assert set(files) == {"config", "environment", "service", "timer"}
    assert json.loads(files["config"])["keep"] == 7 * 86400
    assert files["environment"].splitlines()[1:] == ['RESTIC_PASSWORD="a b"']
    assert 'the etcd cluster "100%% etcd"' in files["service"]
    assert not [name for name, text in files.items() if "a b" in text and name != "environment"]
    assert json.loads(render_schedule_files({**OPTIONS, "cluster": 2024})["config"])["cluster"] == "2024"
    assert render_schedule_files({**OPTIONS, "every": "soon"}) == {}


def test_the_log_is_archived_unless_that_is_turned_off() -> None:
    files = render_schedule_files({**OPTIONS, "log_every": "1m"})
    assert json.loads(files["config"])["log_every"] == 60
    assert set(files) == {"config", "environment", "service", "timer", "log_service"}
    for value in ("0", 0, False, "false", "", None):
        assert "log_service" not in render_schedule_files({**OPTIONS, "log_every": value})


@pytest.mark.parametrize(
    ("changes", "sees"),
    [
        ({}, False),
        ({"config_dir": "/tmp/etcd"}, True),
        ({"server": {"data_dir": "/srv", "programs": "/var/tmp/bin"}}, True),
        ({"server": {"data_dir": "/srv", "connection": {"ETCDCTL_CACERT": "/tmp/ca.crt"}}}, True),
    ],
)
def test_the_units_see_the_files_that_they_need(changes: dict[str, t.Any], sees: bool) -> None:
    files = render_schedule_files({**OPTIONS, "log_every": "1m", **changes})
    for unit in ("service", "log_service"):
        assert f"PrivateTmp={'false' if sees else 'true'}\n" in files[unit]


@pytest.mark.parametrize("unit", ["service", "log_service"])
def test_the_units_survive_a_killed_test_restore_and_do_not_limit_restic(unit: str) -> None:
    text = render_schedule_files({**OPTIONS, "log_every": "1m"})[unit]
    assert re.findall(r"(?m)^(?:OOM\w+|Memory(?:High|Max|Limit)|LimitAS)=.*", text) == ["OOMPolicy=continue"]


def test_the_units_have_the_proxy_of_the_hosts_logins() -> None:
    """Else a repository behind a proxy gets the backups that are taken by hand, and never a scheduled one."""
    files = render_schedule_files({**OPTIONS, "log_every": "1m"})
    for unit in ("service", "log_service"):
        before, own = re.findall(r"EnvironmentFile=(.+)", files[unit])
        assert (before, own) == ("-/etc/environment", f"{OPTIONS['config_dir']}/backup.env")


@pytest.mark.parametrize(
    ("changes", "variable"),
    [
        ({"backup_every": "1h", "backup_keep": "7d"}, ""),
        ({"backup_every": "often"}, "etcd_backup_every"),
        ({"backup_every": "1h", "backup_keep": "7"}, "etcd_backup_keep"),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_log_every": "10s"}, "etcd_backup_log_every"),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_log_every": "False"}, ""),
        ({"backup_every": "1h", "backup_keep": ""}, "etcd_backup_keep"),
        ({"backup_every": "7h", "backup_keep": "7d"}, "etcd_backup_every"),
        ({"backup_dir": "backups"}, "etcd_backup_dir"),
        ({"backup_dir": "~/backups"}, ""),
        ({"backup_dir": "/tmp/backups"}, ""),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_dir": ""}, "etcd_backup_dir"),
        ({"backup_dir": ""}, ""),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_dir": "~/backups"}, "etcd_backup_dir"),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_dir": "/tmp/backups"}, "etcd_backup_dir"),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_dir": "//srv/../var/tmp"}, "etcd_backup_dir"),
        ({"backup_every": "1h", "backup_keep": "7d", "backup_dir": "/tmpfs"}, ""),
        ({"backup_every": "1h", "backup_keep": "7d", "deployment": "procfile"}, "etcd_backup_every"),
    ],
)
def test_variables_are_validated(changes: dict[str, t.Any], variable: str) -> None:
    found = [error.subject for error in check_backup(dataclasses.replace(spec(1, backup_dir="/srv"), **changes))]
    assert found == ([variable] if variable else [])


@pytest.mark.parametrize(
    ("variables", "refused"),
    [
        ({}, False),
        ({"RESTIC_REPOSITORY": "/mnt/nas", "RESTIC_PASSWORD": 1234}, False),
        ({"RESTIC_REPOSITORY_FILE": "/etc/place", "RESTIC_PASSWORD_COMMAND": "pass etcd"}, False),
        ({"RESTIC_REPOSITRY": "/mnt/nas", "RESTIC_PASSWORD": "x"}, True),
        ({"RESTIC_REPOSITORY": "", "RESTIC_PASSWORD": "x"}, True),
        ({"RESTIC_REPOSITORY": "/mnt/nas", "RESTIC_PASSWORD_FILE": None}, True),
        ({"RESTIC_REPOSITORY": "", "RESTIC_PASSWORD": ""}, False),
    ],
)
def test_variables_that_name_no_repository_are_refused(variables: dict[str, t.Any], refused: bool) -> None:
    """restic would only say so on the hosts, and the timer takes it for no repository at all."""
    found = [error.subject for error in check_backup(member_spec(etcd_backup_restic=variables))]
    assert found == ["etcd_backup_restic"] * refused


def test_remedies_for_invalid_backup_variables() -> None:
    def errors(**variables: t.Any) -> t.Any:
        return list(check_backup(member_spec(**{f"etcd_backup_{name}": value for name, value in variables.items()})))

    tried(
        lambda: errors(every="1h", dir="~/backups"),
        lambda: errors(every="1h", dir="/root/backups"),
    )
    tried(
        lambda: errors(every="1h", dir=""),
        lambda: errors(every="1h", dir="/var/backups/etcd"),
        mentions=["/var/backups/etcd"],
    )
    tried(
        lambda: errors(every="1h", keep=""),
        lambda: errors(every="1h", keep="7d"),
        mentions=["7d"],
    )
    tried(
        lambda: errors(every="1h", keep="7"),
        lambda: errors(every="1h", keep="7m"),
        lambda: errors(every="1h", keep="7h"),
        lambda: errors(every="1h", keep="7d"),
        lambda: errors(every="1h", keep="7w"),
    )
    assert [error.subject for error in errors(every="often")] == ["etcd_backup_every"]
    tried(
        lambda: errors(restic={"RESTIC_PASSWORD": "x"}),
        lambda: errors(restic={"RESTIC_PASSWORD": "x", "RESTIC_REPOSITORY": "/mnt/nas"}),
        lambda: errors(restic={"RESTIC_PASSWORD": "x", "RESTIC_REPOSITORY_FILE": "/etc/place"}),
        mentions=["RESTIC_REPOSITORY", "RESTIC_REPOSITORY_FILE"],
    )
    tried(
        lambda: errors(restic={"RESTIC_REPOSITORY": "/mnt/nas"}),
        lambda: errors(restic={"RESTIC_REPOSITORY": "/mnt/nas", "RESTIC_PASSWORD": "x"}),
        lambda: errors(restic={"RESTIC_REPOSITORY": "/mnt/nas", "RESTIC_PASSWORD_FILE": "/etc/password"}),
        lambda: errors(restic={"RESTIC_REPOSITORY": "/mnt/nas", "RESTIC_PASSWORD_COMMAND": "pass etcd"}),
        mentions=["RESTIC_PASSWORD", "RESTIC_PASSWORD_FILE", "RESTIC_PASSWORD_COMMAND"],
    )


@pytest.mark.parametrize("unit", ["service", "log_service"])
def test_the_units_are_confined(unit: str) -> None:
    options = {**OPTIONS, "log_every": "1m", "directory": '/srv/100% "$safe"'}
    local = render_schedule_files(options)[unit].splitlines()
    assert {"NoNewPrivileges=yes", "ProtectSystem=strict", "SystemCallFilter=@system-service"} <= set(local)
    assert r'ReadWritePaths="-/srv/100%% \"$safe\"" "-/srv/metrics" "-/etc/etcd/programs"' in local
    assert r'ExecStartPre=-+/bin/mkdir -p -m 0700 "/srv/100%% \"$$safe\""' in local
    with_restic = render_schedule_files({**options, "environment": {"RESTIC_REPOSITORY": "/usr/local/restic/etcd"}})[
        unit
    ]
    assert "ProtectSystem=full\n" in with_restic
    assert '"-/usr/local/restic"\n' in with_restic
