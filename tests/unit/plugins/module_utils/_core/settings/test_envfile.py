# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import copy
import json
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Change
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import (
    MAX_VARIABLE_BYTES,
    parse,
    parse_raw,
    render_quoted,
    render_raw,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import diff_environments, redact
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

KEYS = st.from_regex(r"[A-Za-z_][A-Za-z0-9_]{0,12}", fullmatch=True)
VALUES = st.text(st.characters(exclude_categories=("Cc", "Cs")), max_size=40)
ENVIRONMENTS = st.dictionaries(KEYS, VALUES | st.text("\"'\\$` #;=x", max_size=12), max_size=6)


@pytest.mark.long
@given(ENVIRONMENTS)
def test_parse_rendered_file(environment: dict[str, str]) -> None:
    assert parse(render_quoted(environment)) == environment


@given(st.text(max_size=60) | st.text("A=\"'\\ \n\t#;$", max_size=30))
def test_parse_never_fails(text: str) -> None:
    found = parse(text)
    writable = {
        key: value for key, value in found.items() if not any(ord(c) < 32 or 127 <= ord(c) < 160 for c in value)
    }
    assert parse(render_quoted(writable)) == writable


def test_shells_parse_the_same(tmp_path: Path) -> None:
    values = [
        "",
        "plain",
        "a b",
        "'",
        '"',
        "\\",
        "$HOME",
        "`id`",
        "$(id)",
        "a'b\"c\\d",
        "~",
        "*",
        "#x",
        "é😀",
        "%h",
        "\\n",
        "!!",
    ]
    environment = {f"ETCD_V{number}": value for number, value in enumerate(values)}
    file = tmp_path / "etcd.env"
    file.write_text(render_quoted(environment), encoding="utf-8")
    show = "import os; print({k: v for k, v in os.environ.items() if k.startswith('ETCD_V')})"
    read = subprocess.run(
        ["sh", "-c", 'set -a; . "$1"; exec "$2" -c "$3"', "sh", file, sys.executable, show],
        capture_output=True,
        check=True,
        text=True,
        env={"LC_ALL": "C.UTF-8"},
    )
    assert eval(read.stdout) == environment


def test_render_quoted_and_raw() -> None:
    environment = {"ETCD_B": 'say "$HOME"', "ETCD_A": "http://[::1]:2379,a=b", "ETCD_C": ""}
    assert render_quoted(environment) == 'ETCD_A=http://[::1]:2379,a=b\nETCD_B="say \\"\\$HOME\\""\nETCD_C=\n'
    assert render_raw(environment) == 'ETCD_A=http://[::1]:2379,a=b\nETCD_B=say "$HOME"\nETCD_C=\n'


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("A=1\nB=2\n", {"A": "1", "B": "2"}),
        ("A=1", {"A": "1"}),
        ("A=1\nA=2\n", {"A": "2"}),
        ("# A=1\n; B=2\nC=3\n", {"C": "3"}),
        ("  # A=1\n  C=3\n", {"C": "3"}),
        ("# continued \\\nA=1\nB=2\n", {"B": "2"}),
        ("A=1 # no comment\n", {"A": "1 # no comment"}),
        ("A =  1  \n", {"A": "1"}),
        ("A=one \\\n two\n", {"A": "one  two"}),
        ("A='it is \"so\" $x'\n", {"A": 'it is "so" $x'}),
        ("A='back\\slash'\n", {"A": "back\\slash"}),
        ("A='two\nlines'\n", {"A": "two\nlines"}),
        ('A="\\"\\\\\\$\\`\\n"\n', {"A": '"\\$`\\n'}),
        ('A="joined \\\nup"\n', {"A": "joined up"}),
        ("A='one'\"two\"three\n", {"A": "onetwothree"}),
        ("A='one' 'two'\n", {"A": "onetwo"}),
        ('A=x"y"\n', {"A": 'x"y"'}),
        ("A=x\\ \n", {"A": "x "}),
        ('A=\\"x\n', {"A": '"x'}),
        ("A='never closed\nB=2\n", {"A": "never closed\nB=2\n"}),
        ('A="ends with \\', {"A": "ends with "}),
        ("A=\nB=\n", {"A": "", "B": ""}),
        ("no assignment\nB=2\n", {"B": "2"}),
        ("1A=1\nA-B=1\nexport C=1\n=D\n", {}),
        ("A=bell\x07\nB=tab\tin\n", {"B": "tab\tin"}),
        ("A=1\r\nB=2\r\n", {"A": "1", "B": "2"}),
        ("", {}),
    ],
)
def test_parse_as_systemd_does(text: str, expected: dict[str, str]) -> None:
    assert parse(text) == expected


@pytest.mark.parametrize(
    ("key", "value", "problem"),
    [
        ("ETCD_A", "a\nb", "control characters"),
        ("ETCD_A", "a\tb", "control characters"),
        ("ETCD_A", "a\x00b", "control characters"),
        ("ETCD_A", "\x7f", "control characters"),
        ("ETCD_A", "\udcff", "control characters"),
        ("ETCD-A", "a", "^'ETCD-A'"),
        ("", "a", "^''"),
        ("1A", "a", "^'1A'"),
        ("ETCD_A", "a" * (MAX_VARIABLE_BYTES - len("ETCD_A=")), "ETCD_A.*kernel"),
        ("ETCD_A", "é" * (MAX_VARIABLE_BYTES // 2), "ETCD_A.*kernel"),
    ],
)
@pytest.mark.parametrize("render", [render_quoted, render_raw])
def test_invalid_names_and_values(
    render: t.Callable[[dict[str, str]], str], key: str, value: str, problem: str
) -> None:
    with pytest.raises(InvalidInput, match=problem) as caught:
        render({key: value})
    assert value not in str(caught.value) or len(value) < 2


def test_names_and_values_that_are_corrected() -> None:
    tried(lambda: render_raw({"1A": "a"}), lambda: render_raw({"A1": "a"}))
    tried(
        lambda: render_raw({"ETCD_A": "a\nb"}),
        lambda: render_raw({"ETCD_A": "ab"}),
    )
    tried(
        lambda: render_raw({"ETCD_A": "a" * MAX_VARIABLE_BYTES}),
        lambda: render_raw({"ETCD_A": "a"}),
    )


def test_longest_value_is_accepted_by_the_kernel() -> None:
    longest = "a" * (MAX_VARIABLE_BYTES - len("ETCD_A=") - 1)
    assert render_raw({"ETCD_A": longest}) == f"ETCD_A={longest}\n"
    subprocess.run(["true"], env={"ETCD_A": longest}, check=True)
    with pytest.raises(OSError, match="too long"):
        subprocess.run(["true"], env={"ETCD_A": longest + "a"}, check=True)


def test_changes_ignore_bootstrap_variables() -> None:
    before = {
        "ETCD_INITIAL_CLUSTER": "a=http://a:1",
        "ETCD_INITIAL_CLUSTER_STATE": "new",
        "ETCD_INITIAL_CLUSTER_TOKEN": "t",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": "http://a:1",
        "ETCD_DISCOVERY_TOKEN": "t",
        "ETCD_LOG_LEVEL": "info",
        "ETCD_METRICS": "basic",
        "ETCD_PRE_VOTE": "true",
    }
    after = {"ETCD_LOG_LEVEL": "debug", "ETCD_PRE_VOTE": "true", "ETCD_INITIAL_ELECTION_TICK_ADVANCE": "false"}
    assert diff_environments(before, after) == (
        Change("ETCD_INITIAL_ELECTION_TICK_ADVANCE", None, "false"),
        Change("ETCD_LOG_LEVEL", "info", "debug"),
        Change("ETCD_METRICS", "basic", None),
    )
    assert len(diff_environments(before, after, ignore=())) == 8


def test_hidden_secrets_are_comparable() -> None:
    observed = redact({"ETCD_DISCOVERY_PASSWORD": "s3cret", "ETCD_NAME": "a"})
    shown = {"ETCD_DISCOVERY_PASSWORD": "***", "ETCD_NAME": "a"}
    assert json.loads(json.dumps(observed)) == json.loads(json.dumps(copy.deepcopy(observed))) == shown
    assert str(observed) == str(shown)
    assert redact(observed) == copy.deepcopy(observed) == observed
    assert redact({**observed, "ETCD_DISCOVERY_PASSWORD": "***"}) != observed
    assert diff_environments(observed, {"ETCD_DISCOVERY_PASSWORD": "s3cret", "ETCD_NAME": "a"}, ignore=()) == ()
    (change,) = diff_environments(observed, {"ETCD_DISCOVERY_PASSWORD": "other", "ETCD_NAME": "a"}, ignore=())
    assert str(change) == "ETCD_DISCOVERY_PASSWORD: *** → ***"


@pytest.mark.long
@given(ENVIRONMENTS)
def test_parse_raw_file(environment: dict[str, str]) -> None:
    assert parse_raw(render_raw(environment)) == environment


def test_comments_in_a_raw_file_are_left_out() -> None:
    assert parse_raw("# a=b\n  # c=d\nA=1\nnothing\nB=#2\n") == {"A": "1", "B": "#2"}
