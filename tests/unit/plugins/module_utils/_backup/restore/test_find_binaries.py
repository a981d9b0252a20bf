# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The binaries of a restore, and the user that runs them."""

from __future__ import annotations

import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.find_binaries import find_binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner


def request_for(release: str, owner: Owner | None = None, *, check_mode: bool = False) -> RestoreRequest:
    return RestoreRequest(owner or Owner.current(), "etcd", release, "/nowhere", release=release, check_mode=check_mode)


def test_a_missing_image_is_only_an_error_outside_check_mode(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    monkeypatch.chdir(tmp_path)
    run = mock.Mock(return_value=(1, "", "no such image"))
    assert find_binaries(request_for("etcd:v3.6.16", check_mode=True), run) is None
    with pytest.raises(SnapshotError, match=r"etcd:v3\.6\.16"):
        find_binaries(request_for("etcd:v3.6.16"), run)


@pytest.mark.parametrize(
    ("service_ids", "is_service_user"), [((4711, 4712), True), ((0, 0), False), (KeyError(), False)]
)
def test_root_runs_the_binaries_as_the_service_user_and_never_as_root(
    monkeypatch: pytest.MonkeyPatch, service_ids: object, is_service_user: bool
) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    found = find_binaries(request_for("/release", mock.Mock(ids=mock.Mock(side_effect=[service_ids]))), mock.Mock())
    assert found is not None
    assert found.owner is not None
    assert (found.owner == (4711, 4712), 0 in found.owner) == (is_service_user, False)


def test_another_user_runs_the_binaries_as_itself(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    found = find_binaries(request_for("/release", mock.Mock(ids=lambda: (4711, 4712))), mock.Mock())
    assert found is not None
    assert found.owner is None
