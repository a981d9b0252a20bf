# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedProcess, ObservedService
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import parse
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import (
    conflicting_drop_ins,
    digest,
    path_on_host,
    start_overrides,
    unit_changes,
    unit_drift,
)

DESIRED = "[Service]\nUser=etcd\n"
EDITED = "[Service]\nUser=root\n"


def test_digest_ignores_comments() -> None:
    assert digest("# a\n[Unit]\n") == digest("# b\n[Unit]\n") != digest("# a\n[Service]\n")


@pytest.mark.parametrize(
    ("written", "defined", "started", "interrupted", "differs"),
    [
        (DESIRED, 100.5, 99, False, False),
        (DESIRED, 100.5, 101, True, False),
        pytest.param(DESIRED, 100.5, 99, True, True, id="corrected, and killed before the restart"),
        pytest.param(DESIRED, 100.5, 100, True, False, id="written and started at about the same time"),
        pytest.param(EDITED, 100.5, 99, False, False, id="edited, and not restarted"),
        pytest.param(EDITED, 100.5, 99, True, False, id="edited, and not restarted, after an interrupted update"),
        pytest.param(EDITED, 100.5, 101, False, True, id="edited and restarted"),
        pytest.param(EDITED, 100.5, 100, False, True, id="edited and restarted at once"),
        pytest.param(f"# theirs\n{DESIRED}\n", 100.5, 101, False, False, id="edited, but only a comment"),
        pytest.param(EDITED, 0.0, 101, False, False, id="Procfile, whose entry shows in the process"),
        pytest.param(None, 0.0, 101, False, False, id="removed"),
    ],
)
def test_an_edited_unit_counts_as_a_change(
    written: str | None, defined: float, started: float, interrupted: bool, differs: bool
) -> None:
    service = ObservedService("etcd", exists=True, defined=defined)
    process = ObservedProcess(7, "/opt/etcd/3.6.16/etcd", {}, started=started)
    found = unit_drift(DESIRED, written, service, process, interrupted=interrupted)
    assert [str(change) for change in found] == ["unit: edited → desired"] * differs


def test_proxy_variables_need_a_restart() -> None:
    process = ObservedProcess(7, "/opt/etcd/3.6.16/etcd", {}, started=99, proxy="http://proxy:3128")
    (found,) = unit_drift(DESIRED, DESIRED, ObservedService("etcd", exists=True), process, interrupted=False)
    assert str(found) == "proxy: http://proxy:3128 → (none)"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("[Service]\nLimitNOFILE=1\nRestartSec=5\n", ()),
        ("[Service]\nEnvironment=GOMAXPROCS=2 'HTTP_PROXY=http://a b'\n", ()),
        ('[Service]\nEnvironment=ETCD_A=1 "ETCD_B=b c" C=ETCD_D=1\nEnvironment=ETCD_A=2\n', ("ETCD_A", "ETCD_B")),
        ("[Service]\nEnvironment=GOGC=50 \\\n  QUORUM_X=1\n", ("QUORUM_X",)),
        ('[Service]\nEnvironment="ETCD_A=1\n', ()),
        ("[Service]\nExecStart=\nExecStart=/usr/bin/etcd\n", ("ExecStart",)),
        ("[Service]\nExecStart=\n# ExecStart=/usr/bin/etcd\n", ()),
        ("[Service]\nEnvironment=ETCD_A=1\nEnvironment=\nEnvironment=ETCD_B=1\n", ("ETCD_B",)),
        ("[Service]\nExecStart=/a\nEnvironmentFile=-/etc/default/etcd\nEnvironmentFile=\nExecStart=\n", ()),
        ("[Service]\nEnvironment=ETCD_UNSUPPORTED_ARCH=arm64\n", ()),
        ("[Service]\nUnsetEnvironment=LANG\n", ()),
        ("[Service]\nUnsetEnvironment=LANG ETCD_NAME\n", ("UnsetEnvironment",)),
        ("[Service]\nEnvironmentFile=-/etc/default/etcd\n", ("EnvironmentFile",)),
        ("[Service]\nEnvironmentFile=/etc/default/go\nEnvironmentFile=-/etc/default/none\n", ()),
    ],
)
def test_drop_ins_that_override_the_start_are_found(text: str, expected: tuple[str, ...]) -> None:
    files = {"-/etc/default/etcd": "A=1\nETCD_B=2\n", "/etc/default/go": "GOGC=50\n"}
    assert start_overrides(text, lambda path: parse(files.get(path, ""))) == expected


def test_drop_ins_without_effect_do_not_conflict() -> None:
    drop_ins = {"/b.conf": ("ETCD_A", "ETCD_B"), "/a.conf": ("ExecStart", "EnvironmentFile"), "/c.conf": ("ETCD_A",)}
    assert conflicting_drop_ins(drop_ins, DESIRED, {"ETCD_A": "1"}) == [
        "/a.conf has ExecStart, EnvironmentFile",
        "/b.conf has ETCD_B",
    ]
    contained = "[Service]\nExecStart=/usr/bin/podman run --env-file=/etc/etcd/etcd.env\n"
    assert conflicting_drop_ins(drop_ins, contained, {}) == ["/a.conf has ExecStart"]
    assert conflicting_drop_ins({}, DESIRED, {}) == []


@pytest.mark.parametrize(
    ("path", "volumes", "found"),
    [
        ("/etc/pki/ca.crt", "", "/etc/pki/ca.crt"),
        ("/etc/pki/ca.crt", "--volume=/etc/pki:/etc/pki:ro", "/etc/pki/ca.crt"),
        ("/etc/pki/ca.crt", "--volume=/srv/tls:/etc/pki:ro", "/srv/tls/ca.crt"),
        ("/etc/pki/ca.crt", "--volume=/srv/x:/etc/pk --volume=/srv/ca:/etc/pki/ca.crt", "/srv/ca"),
        ("", "--volume=/srv/tls:/etc/pki", ""),
    ],
)
def test_a_path_in_a_container_maps_to_its_volume(path: str, volumes: str, found: str) -> None:
    assert path_on_host(f"ExecStart=podman run {volumes} x", path) == found


def test_a_unit_that_differs_is_shown_by_directive_and_without_secrets() -> None:
    desired = "# etcd: n1\n[Service]\nUser=etcd\nExecStart=run \\\n  --env=TOKEN=new\nLimitMEMLOCK=infinity\n"
    written = "# etcd: n1\n[Service]\nUser=root\nExecStart=run \\\n  --env=TOKEN=old\n"
    assert list(map(str, unit_changes(desired, written))) == [
        "unit: User=root → User=etcd",
        "unit: present ExecStart → desired ExecStart",
        "unit: (none) → LimitMEMLOCK=infinity",
    ]
    assert list(map(str, unit_changes(f"{desired}ExecCondition=check\n", desired))) == [
        "unit: (none) → desired ExecCondition"
    ]
    assert list(map(str, unit_changes(desired, None))) == ["unit: (none) → written"]
    assert list(map(str, unit_changes("n1: exec etcd\n", "n1: exec old\n"))) == [
        "unit: present ExecStart → desired ExecStart"
    ]
    assert unit_changes("[Unit]\nAfter=a\n[Service]\n", "[Service]\n[Unit]\nAfter=a\n")
