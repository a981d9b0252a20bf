# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import json
import locale
import os
import typing as t

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    diff_entry,
    run_module,
)
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

VARIABLES = (
    "ETCDCTL_ENDPOINTS",
    "ETCDCTL_CACERT",
    "ETCDCTL_CERT",
    "ETCDCTL_KEY",
    "ETCDCTL_USER",
    "ETCDCTL_PASSWORD",
)


def test_own_options_take_precedence_and_rules_add_up() -> None:
    shared = ArgumentSpec(
        {"a": {"type": "str"}, "b": {"type": "str"}}, required_by={"a": ("b",)}, mutually_exclusive=[("a", "x")]
    )
    before = repr(shared)
    own = {"b": {"type": "int"}, "c": {"type": "bool"}}
    spec = ArgumentSpec(own, shared, required_by={"c": ("b",)}, mutually_exclusive=[("b", "c")])
    assert spec == {
        "argument_spec": {"a": {"type": "str"}, "b": {"type": "int"}, "c": {"type": "bool"}},
        "required_by": {"a": ("b",), "c": ("b",)},
        "mutually_exclusive": [("a", "x"), ("b", "c")],
    }
    assert repr(shared) == before


@pytest.mark.parametrize("shows_diff", [False, True])
def test_a_module_is_run(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, *, shows_diff: bool
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, text, **_options: warnings.append(text))

    def act(module: AnsibleModule) -> dict[str, t.Any]:
        if module.params["fails"]:
            raise KeyError("text")
        return {"diff": diff_entry("x", 1, 2), "warnings": ["careful"]}

    results = []
    for fails in (False, True):
        arguments = {"fails": fails, "_ansible_diff": shows_diff, "_ansible_remote_tmp": "/tmp"}
        with patch_module_args(arguments), pytest.raises(SystemExit):
            run_module(act, ArgumentSpec({"fails": {"type": "bool"}}), KeyError)
        results.append(json.loads(capsys.readouterr().out))
    assert not results[0]["changed"]
    sides = {"before_header": "x", "after_header": "x", "before": 1, "after": 2}
    assert results[0].get("diff") == (sides if shows_diff else None)
    assert warnings == ["careful"]
    assert results[1]["failed"]
    assert results[1]["msg"] == "'text'"


# --- how to talk to etcd ------------------------------------------------------------------------------------------


@pytest.fixture
def validated(monkeypatch: pytest.MonkeyPatch) -> t.Callable[..., t.Any]:
    """Return a function that validates connection options as Ansible does, with only the given environment."""

    def validate(environment: t.Mapping[str, str], **options: t.Any) -> t.Any:
        for name in VARIABLES:
            monkeypatch.delenv(name, raising=False)
        for name, value in environment.items():
            monkeypatch.setenv(name, value)
        kwargs = connection_spec()
        validator = ArgumentSpecValidator(kwargs["argument_spec"], required_by=kwargs["required_by"])
        result = validator.validate(options)
        assert result.error_messages == []
        return result

    return validate


def test_the_default_connection_is_to_localhost(validated: t.Callable[..., t.Any]) -> None:
    params = validated({}).validated_parameters
    assert params["endpoints"] == ["http://127.0.0.1:2379"]
    assert params["transport"] == "auto"
    assert connection_from_params(params) == Connection(task_urls=("http://127.0.0.1:2379",))
    assert connection_from_params({**params, "cluster_id": "00C1"}).cluster_id == "c1"


def test_empty_variables_count_as_unset(validated: t.Callable[..., t.Any]) -> None:
    names = ("ETCDCTL_ENDPOINTS", "ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY")
    result = validated(dict.fromkeys(names, ""))
    assert not result.error_messages
    assert connection_from_params(result.validated_parameters) == Connection(task_urls=("http://127.0.0.1:2379",))


def test_the_connection_can_come_from_etcdctl_variables(validated: t.Callable[..., t.Any]) -> None:
    environment = {
        "ETCDCTL_ENDPOINTS": "http://a:2379,b:2379",
        "ETCDCTL_CACERT": "/ca.crt",
        "ETCDCTL_CERT": "/c.crt",
        "ETCDCTL_KEY": "/c.key",
        "ETCDCTL_USER": "root",
        "ETCDCTL_PASSWORD": "secret",
    }
    params = validated(environment).validated_parameters
    assert params["endpoints"] == ["http://a:2379", "b:2379"]
    assert connection_from_params(params) == Connection(
        "/ca.crt", "/c.crt", "/c.key", True, "root", "secret", task_urls=("http://a:2379", "b:2379")
    )
    params = validated(environment, user="other", password="p", endpoints=["http://c:2379"]).validated_parameters
    assert (params["user"], params["password"], params["endpoints"]) == ("other", "p", ["http://c:2379"])


@pytest.mark.parametrize(
    ("environment", "user", "password"),
    [
        ({"ETCDCTL_USER": "root:secret"}, "root", "secret"),
        ({"ETCDCTL_USER": "root:se:cret"}, "root", "se:cret"),
        ({"ETCDCTL_USER": "root:secret", "ETCDCTL_PASSWORD": ""}, "root", "secret"),
        ({"ETCDCTL_USER": "team:ops", "ETCDCTL_PASSWORD": "other"}, None, "other"),
        ({"ETCDCTL_USER": "root:"}, "root", ""),
        ({"ETCDCTL_USER": ""}, None, None),
    ],
)
def test_a_password_in_etcdctl_user_is_split_off_and_masked(
    validated: t.Callable[..., t.Any], environment: dict[str, str], user: str | None, password: str | None
) -> None:
    result = validated(environment)
    assert (result.validated_parameters["user"], result.validated_parameters["password"]) == (user, password)
    if password:
        assert password in result._no_log_values
        assert password not in str(user)


@pytest.mark.parametrize(
    "options",
    [
        {"user": "root"},
        {"timeout": 0},
        {"timeout": -1.5},
        {"timeout": float("inf")},
        {"timeout": float("nan")},
        {"cluster_id": "etcd"},
        {"cluster_id": "0"},
    ],
    ids=str,
)
def test_invalid_connection_options_are_refused(validated: t.Callable[..., t.Any], options: dict[str, t.Any]) -> None:
    with pytest.raises(InvalidInput):
        connection_from_params(validated({}, **options).validated_parameters)


def test_system_errors_are_not_translated(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setenv("LC_ALL", "C.UTF-8")
    monkeypatch.setenv("LANGUAGE", "de")

    def act(_module: AnsibleModule) -> dict[str, t.Any]:
        return {"error": os.strerror(errno.ENOSPC), "locale": locale.setlocale(locale.LC_MESSAGES)}

    with patch_module_args({}), pytest.raises(SystemExit):
        run_module(act, ArgumentSpec({}))
    result = json.loads(capsys.readouterr().out)
    assert (result["error"], result["locale"]) == ("No space left on device", "C")
