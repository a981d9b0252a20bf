# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import json
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import ObservedPerformance
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedHost,
    ObservedObstacle,
    ObservedProcess,
    ObservedService,
    decode,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.plugins.module_utils._instance import restartability
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.module_utils._machine import unresponsive
from ansible_collections.quorum.etcd.plugins.modules import server_info
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args


def call(capfd: pytest.CaptureFixture[str], **options: t.Any) -> dict[str, t.Any]:
    with patch_module_args(options), pytest.raises(SystemExit):
        server_info.main()
    answer: dict[str, t.Any] = json.loads(capfd.readouterr().out)
    return answer


def options(directory: Path) -> dict[str, t.Any]:
    return {
        "deployment": "procfile",
        "service": "m1",
        "procfile_dir": str(directory),
        "config_dir": str(directory / "m1"),
        "data_dir": str(directory / "m1" / "data"),
        "release_dir": str(directory / "releases"),
    }


def test_a_blank_host_has_no_data_and_no_process(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    before = list(tmp_path.iterdir())
    answer = call(capfd, **options(tmp_path))
    assert answer["changed"] is False
    observed = decode(ObservedHost, answer["server"])
    assert (observed.data.state, observed.process, observed.local) == ("absent", None, None)
    assert list(tmp_path.iterdir()) == before


def test_the_disks_of_future_directories_are_observed(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    tls_files = {"key-file": f"{tmp_path}/pki/key.pem"}
    result = call(capfd, wal_dir=str(tmp_path / "wal"), tls_files=tls_files, **options(tmp_path))
    observed = decode(ObservedHost, result["server"])
    assert observed.find_disk(f"{tmp_path}/pki") is not None
    assert observed.find_disk(f"{tmp_path}/m1/data") is not None
    assert observed.find_disk(f"{tmp_path}/wal/") is not None
    for option in ("config_dir", "release_dir"):
        assert observed.find_disk(options(tmp_path)[option]) is not None


def test_the_module_supports_check_mode(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    assert "server" in call(capfd, _ansible_check_mode=True, **options(tmp_path))


def test_a_process_that_may_not_be_seen_is_a_warning(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    hidden = ObservedProcess(pid=7, executable="", environment={}, started=1.0)
    runs = ObservedService("m1", exists=True, state="active", main_pid=7)
    monkeypatch.setattr(ProcfileService, "observed", lambda _self: runs)
    monkeypatch.setattr(_process, "observe", lambda _pid: hidden)
    reported: list[str] = []
    # What becomes of a warning depends on whether controller code was imported in this process.
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, warning, **_options: reported.append(warning))
    answer = call(capfd, **options(tmp_path))
    assert answer["server"]["process"]["executable"] == ""
    assert "--become" in str(reported)


@pytest.mark.parametrize("check_start", [False, True])
def test_obstacles_are_only_sought_on_request(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, check_start: bool
) -> None:
    obstacles = (ObservedObstacle("a key is missing", "Restore the key."),)
    monkeypatch.setattr(restartability, "observe_obstacles", lambda *_arguments, **_options: obstacles)
    observed = decode(ObservedHost, call(capfd, check_start=check_start, **options(tmp_path))["server"])
    assert observed.obstacles == (obstacles if check_start else ())


@pytest.mark.parametrize(("option", "tests_engine"), [("check_start", True), ("check_start_files", False)])
def test_only_the_full_start_check_runs_a_test_container(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, option: str, tests_engine: bool
) -> None:
    observe_obstacles = mock.Mock(return_value=())
    monkeypatch.setattr(restartability, "observe_obstacles", observe_obstacles)
    call(capfd, **{option: True}, **options(tmp_path))
    assert observe_obstacles.call_args.kwargs == {"tests_engine": tests_engine}


def test_wrong_options_say_what_to_do(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    answer = call(capfd, user="root", **options(tmp_path))
    assert answer["failed"]
    assert answer["remedy"] == "Set password."


def test_every_field_is_documented() -> None:
    """Types come from the data model, whose fields have no other texts than these."""
    documented = yaml.safe_load(server_info.RETURN)["server"]["contains"]
    fields = {**_fields(ObservedHost), "performance": _shape(ObservedPerformance), "internal": {"type": "dict"}}
    assert _documented(documented) == fields
    assert not [name for name, entry in _all(documented) if not entry["description"] or "sample" not in entry]


def _fields(kind: t.Any) -> dict[str, t.Any]:
    hints = t.get_type_hints(kind)
    return {field.name: _shape(hints[field.name]) for field in dataclasses.fields(kind)}


def _shape(hint: t.Any) -> dict[str, t.Any]:
    """Return the documentation entry that corresponds to a type hint."""
    if dataclasses.is_dataclass(hint):
        return {"type": "dict", "contains": _fields(hint)}
    origin, arguments = t.get_origin(hint), [one for one in t.get_args(hint) if one not in (type(None), ...)]
    if origin is t.Union:
        return _shape(arguments[0])
    if origin is tuple:
        element = _shape(arguments[0])
        return {**element, "type": "list", "elements": element["type"]}
    return {"type": (origin or hint).__name__}


def _documented(contains: dict[str, t.Any]) -> dict[str, t.Any]:
    return {
        name: {
            **{key: entry[key] for key in ("type", "elements") if key in entry},
            **({"contains": _documented(entry["contains"])} if "contains" in entry else {}),
        }
        for name, entry in contains.items()
    }


def _all(contains: dict[str, t.Any]) -> t.Iterator[tuple[str, t.Any]]:
    """Yield the name and the entry of each field that has no nested fields."""
    for name, entry in contains.items():
        if "contains" in entry:
            yield from _all(entry["contains"])
        else:
            yield name, entry


def test_a_backup_directory_that_does_not_answer_is_unknown(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Opening a named pipe blocks, as every request to a hung network share does."""
    (tmp_path / "nas").mkdir()
    os.mkfifo(tmp_path / "nas" / "etcd-m1.stored")
    reported: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, warning, **_options: reported.append(warning))
    monkeypatch.setattr(unresponsive, "SILENCE_SECONDS", 0.5)
    monkeypatch.setattr(server_info, "require_responsive", lambda _paths: None)  # could exceed the short limit
    answer = call(capfd, **options(tmp_path), backup_dir=str(tmp_path / "nas"))
    assert f"{tmp_path}/nas did not answer" in answer["server"]["backup"]["problem"]
    assert f"{tmp_path}/nas did not answer" in str(reported)


def test_a_data_directory_that_does_not_answer_fails_the_host(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    os.mkfifo(tmp_path / "pipe")
    monkeypatch.setattr(unresponsive, "SILENCE_SECONDS", 0.5)
    monkeypatch.setattr(os, "statvfs", lambda path: path.endswith("/data") and (tmp_path / "pipe").read_bytes())
    assert f"{tmp_path}/m1/data did not answer" in call(capfd, **options(tmp_path))["msg"]
