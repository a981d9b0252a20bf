# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import stateless
from ansible_collections.quorum.etcd.plugins.modules import proxy
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

Result = t.Dict[str, t.Any]


@pytest.fixture
def call(capfd: pytest.CaptureFixture[str]) -> t.Callable[..., Result]:
    def run(**options: t.Any) -> Result:
        with patch_module_args(options), pytest.raises(SystemExit):
            proxy.main()
        answer: Result = json.loads(capfd.readouterr().out)
        answer.pop("invocation", None)
        return answer

    return run


Call = t.Callable[..., Result]


def test_state_started_passes_the_options_and_returns_the_actions(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    asked: list[t.Any] = []

    def run(world: stateless.ServiceContext, *words: t.Any, **options: t.Any) -> stateless.Outcome:
        asked.append((world.service.name, world.dry, words, options))
        return stateless.Outcome(["define"], None, "unit\n", 7)

    monkeypatch.setattr(proxy, "ensure_running", run)
    answer = call(unit="[Service]", listen_address="::1", port=1, timeout=3, _ansible_diff=True)
    assert asked == [("etcd-proxy", False, ("[Service]", ("::1", 1)), {"timeout": 3.0})]
    assert answer == {
        "changed": True,
        "actions": ["define"],
        "pid": 7,
        "diff": {
            "before": "",
            "after": "unit\n",
            "before_header": "etcd-proxy.service",
            "after_header": "etcd-proxy.service",
        },
    }


def test_state_absent_reports_whether_a_proxy_is_removed(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(proxy, "remove", lambda world: stateless.Outcome(["remove"] if world.dry else [], "unit", None))
    assert call(state="absent") == {"changed": False, "actions": [], "pid": 0}
    assert call(state="absent", _ansible_check_mode=True)["changed"] is True


def test_a_failure_returns_the_log_and_the_remedy(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    def run(*_words: t.Any, **_options: t.Any) -> t.NoReturn:
        raise ServerFailed("It did not come up.", remedy="Look.", log=["line"])

    assert "unit" in call()["msg"]
    monkeypatch.setattr(proxy, "ensure_running", run)
    answer = call(unit="[Service]")
    assert (answer["failed"], answer["log"], answer["remedy"]) == (True, ["line"], "Look.")
