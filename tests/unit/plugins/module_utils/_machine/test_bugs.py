# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that an unexpected exception is reported as a bug, on the controller, in modules and in the host tool."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import duration_text
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool import main as host_tool
from ansible_collections.quorum.etcd.plugins.module_utils._machine.bugs import COLLECTION_VERSION, describe_bug

GALAXY = Path(__file__).parents[5] / "galaxy.yml"


@pytest.mark.skipif(not GALAXY.exists(), reason="needs a checkout")
def test_the_version_is_that_of_the_collection() -> None:
    assert f"\nversion: {COLLECTION_VERSION}\n" in GALAXY.read_text()


def test_a_bug_has_its_type_its_place_the_version_and_a_traceback() -> None:
    with pytest.raises(TypeError) as raised:
        duration_text(t.cast("float", None))
    bug = describe_bug(raised.value)
    assert re.search(rf"{COLLECTION_VERSION}: TypeError: .* in module_utils/_core/duration.py:\d+", bug.message)
    assert ("-v" in bug.remedy, bug.details["traceback"].startswith("Traceback")) == (True, True)


def test_the_host_tool_ends_with_a_line_about_the_bug(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(archiver, "load_config", mock.Mock(side_effect=KeyError))
    assert host_tool.main(["keep", str(tmp_path / "backup.json"), "1f"]) == 1
    first, *_lines, last = capsys.readouterr().err.splitlines()
    assert (first.startswith("Traceback"), f"{COLLECTION_VERSION}: KeyError" in last) == (True, True)
