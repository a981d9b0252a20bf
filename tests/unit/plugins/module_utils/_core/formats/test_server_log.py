# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.server_log import (
    MAX_LINES,
    fatal_error,
    relevant_lines,
    summarize_failure,
)


def test_a_long_log_keeps_its_severe_and_its_last_lines() -> None:
    lines = [f'{{"level":"info","msg":"m{number}"}}' for number in range(100)]
    lines[3] = '{"level":"fatal","msg":"cause","error":"e","stacktrace":"a\\n\\"b\\""}'
    kept = relevant_lines(lines)
    assert len(kept) == MAX_LINES
    assert kept[0] == '{"level":"fatal","msg":"cause","error":"e"}'
    assert kept[-1] == lines[-1]
    assert relevant_lines(lines[:5]) == (*lines[:3], kept[0], lines[4])


def test_secrets_are_left_out() -> None:
    """etcd 3.5 and 3.6 log their variables in different ways."""
    lines = (
        '{"level":"info","variable-name":"ETCD_DISCOVERY_PASSWORD","variable-value":"hunter2"}',
        '{"level":"info","msg":"recognized and used environment variable","value":"ETCD_DISCOVERY_PASSWORD=hunter2"}',
    )
    assert relevant_lines([*lines, "end"]) == ("end",)


@pytest.mark.parametrize(
    ("lines", "text"),
    [
        ([], ""),
        (["2026-12-21 14:00:00 E | etcdserver: the member has been permanently removed from the cluster",
          "2026-12-21 14:00:01 E | etcdserver: publish error: etcdserver: request cancelled"],
         "etcdserver: the member has been permanently removed from the cluster"),
        (["one", "two."], "two"),
        (["Error: unknown flag: --x", "See 'podman run --help'"], "Error: unknown flag: --x"),
        (["unknown flag: --x", "", "Usage:  docker run [OPTIONS]", "", "Run 'docker run --help' for more"],
         "unknown flag: --x"),
        (["panic: tocommit(8) is out of range", "goroutine 1"], "panic: tocommit(8) is out of range"),
        (['x {"level":"fatal","msg":"discovery failed","error":"no"}', "end"], "discovery failed: no"),
        (['{"level":"warn","msg":"failed to verify flags","error":"x"}', '{"level":"info","msg":"y"}'],
         "failed to verify flags: x"),
        (['{"level":"info","msg":"recognized and used environment variable"}'], ""),
        (["invalid value for ETCD_X", "2026-12-21 14:00:00 I | pkg/flags: recognized"], "invalid value for ETCD_X"),
        (["etcd.service: Failed at step EXEC", "etcd.service: Main process exited, status=203/EXEC",
          "etcd.service: Failed with result 'exit-code'.", "Stopped etcd.service."],
         "etcd.service: Failed at step EXEC"),
        (["etcd.service: Main process exited, status=9/KILL", "Stopped etcd.service - etcd."],
         "etcd.service: Main process exited, status=9/KILL"),
        (['{"level":"warn","msg":"server error","error":"the member has been permanently removed from the cluster"}',
          '{"level":"fatal","msg":"setting up serving failed","error":"server is stopping"}'],
         "server error: the member has been permanently removed from the cluster"),
        (['{"level":"warn","msg":"failed to copy","error":"write x.wal: no space left on device"}',
          '{"level":"fatal","msg":"failed to repair WAL","error":"unexpected EOF"}'],
         "failed to copy: write x.wal: no space left on device"),
    ],
)  # fmt: skip
def test_a_failure_is_summarized_from_the_log(lines: list[str], text: str) -> None:
    assert summarize_failure(lines) == text


def test_only_an_error_that_ends_the_server_is_fatal() -> None:
    survived = '{"level":"error","msg":"failed to send","error":"EOF"}'
    assert fatal_error([survived]) == ""
    assert fatal_error(['{"level":"fatal","msg":"bad","error":"setting"}', survived]) == "bad: setting"
    assert fatal_error(["panic: tocommit(3) is out of range", "goroutine 1"]) == "panic: tocommit(3) is out of range"


@pytest.mark.parametrize("note", ["", " [recovered]"])
def test_a_panic_is_shown_with_the_error_that_etcd_has_logged(note: str) -> None:
    lines = (
        '{"level":"panic","msg":"failed to open database","error":"open db: permission denied"}',
        f"panic: failed to open database{note}",
        "goroutine 1 [running]:",
    )
    assert summarize_failure(lines) == fatal_error(lines) == "failed to open database: open db: permission denied"


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ('{"level":"fatal","msg":"failed to list","dir":"/x","error":"denied"}', "failed to list: denied"),
        (
            '2026-12-21T01:45:59Z\tfatal\tetcdmain/etcd.go:227\tfailed to list\t{"dir": "/x", "error": "denied"}',
            "failed to list: denied",
        ),
        (
            "2026-12-21T01:45:59Z\tpanic\traft\tv3@v3.6.0/log.go:324\ttocommit(8) is out of range",
            "tocommit(8) is out of range",
        ),
        ("2026-12-21 01:45:58.241600 C | etcdmain: error listing data dir: /x", "etcdmain: error listing data dir: /x"),
        ('2026-12-21T01:45:59Z\tinfo\tetcdmain/etcd.go:64\tRunning: \t{"args": ["etcd"]}', ""),
        ("2026-12-21 01:45:58.241575 W | etcdmain: no data-dir provided", ""),
    ],
)
def test_the_cause_of_an_exit_is_found_in_every_log_format(line: str, message: str) -> None:
    lines = [line, "etcd.service: Failed with result 'exit-code'."]
    assert fatal_error(lines) == summarize_failure(lines) == message
