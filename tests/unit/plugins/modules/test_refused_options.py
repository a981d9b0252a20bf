# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options that modules refuse before they connect."""

from __future__ import annotations

import json
import time
import types
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.authentication import validate_users
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateResult
from ansible_collections.quorum.etcd.plugins.modules import (
    auth,
    cluster_info,
    defragment,
    kv,
    kv_info,
    leader,
    member,
    role,
    user,
)
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("module", "options"),
    [
        (auth, {"state": "enabled", "password": "secret"}),
        (cluster_info, {}),
        (cluster_info, {"wait_for": "healthy"}),
        (kv, {"key": "k", "value": "v"}),
        (kv_info, {"key": "k"}),
        (leader, {"to": "etcd1"}),
        (member, {"peer_urls": ["http://192.0.2.1:2380"]}),
        (member, {"id": "a1", "state": "absent"}),
        (role, {"name": "app"}),
        (user, {"name": "app"}),
    ],
)
def test_an_empty_list_is_refused_at_once(
    module: types.ModuleType,
    options: dict[str, t.Any],
    capfd: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(time, "sleep", lambda _seconds: pytest.fail("the module waits before it tries again"))
    with patch_module_args({"endpoints": [], **options}), pytest.raises(SystemExit):
        module.main()
    answer = json.loads(capfd.readouterr().out)
    assert answer["failed"]
    assert answer["msg"].startswith("endpoints ")
    assert "endpoints" in answer["remedy"]


def test_only_a_member_of_the_host_is_defragmented(
    capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def call(*endpoints: str) -> dict[str, t.Any]:
        with patch_module_args({"endpoints": endpoints}), pytest.raises(SystemExit):
            defragment.main()
        answer: dict[str, t.Any] = json.loads(capfd.readouterr().out)
        return answer

    monkeypatch.setattr(defragment, "defragment", lambda *_arguments, **_options: UpdateResult())
    tried(call, lambda: call("http://127.0.0.1:2379"))


def test_a_user_is_only_described_once() -> None:
    """Otherwise each run would change it twice. The same entry twice is harmless."""
    app = {"name": "app", "password": "secret", "certificate": False, "state": "present", "readwrite": ["/app/*"]}
    validate_users(auth.build_request({"users": [app, app]}).users, None)
    for other in ({**app, "readwrite": ["/web/*"]}, {**app, "state": "absent"}):
        with pytest.raises(InvalidInput, match=r"^app .*users"):
            validate_users(auth.build_request({"users": [app, other]}).users, None)
