# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import past_changes
from ansible_collections.quorum.etcd.plugins.modules import member


@pytest.mark.parametrize(("check_mode", "noted"), [(False, ["remove member n2"]), (True, [])])
def test_a_removed_member_is_among_the_last_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check_mode: bool, noted: list[str]
) -> None:
    """Those of the host that has removed it: its own is gone."""
    before = tuple(Member(f"a{number}", f"n{number}", (f"http://n{number}:2380",), ()) for number in (1, 2))
    outcome = types.SimpleNamespace(
        changed=True, before=before, after=before[:1], member=before[1], waited=0.0, warnings=[]
    )
    monkeypatch.setattr(member, "reconcile", lambda *_arguments, **_options: outcome)
    monkeypatch.setattr(member, "create_cluster_client", mock.Mock())
    options = member.argument_spec()["argument_spec"]
    params = {name: option.get("default") for name, option in options.items()}
    module: t.Any = types.SimpleNamespace(
        check_mode=check_mode, params={**params, "id": "a2", "state": "absent", "config_dir": str(tmp_path)}
    )
    assert member.act(module)["changed"]
    assert [change.text for change in past_changes(str(tmp_path))] == noted
