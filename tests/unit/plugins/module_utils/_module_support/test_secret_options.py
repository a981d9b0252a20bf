# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import importlib.util
import json
import typing as t

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_spec,
    run_module,
)
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.compat import mask
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

MASKS_ON_THE_CONTROLLER = importlib.util.find_spec("ansible.module_utils.secrets") is not None
USER = {"name": {"type": "str"}, "password": {"type": "str", "no_log": True, "aliases": ["secret"]}}
OPTIONS: dict[str, dict[str, t.Any]] = {
    "settings": {"type": "dict", "no_log": True},
    "restic": {"type": "dict", "no_log": True},
    "users": {"type": "list", "elements": "dict", "options": USER},
    "admin": {"type": "dict", "options": USER},
}


def run(capsys: pytest.CaptureFixture[str], *, fails: bool = False, **options: t.Any) -> t.Any:
    """Run a module with these options, and return its result with the secrets that the controller masks in output."""

    def read_keys(module: AnsibleModule) -> dict[str, t.Any]:
        mask(module, [":mirror-password@"])
        if fails:
            raise Refused("The key /apps/apple exists.")
        return {"keys": ["/apps/apple", "app"], "log": "logged in as sesame", "url": "http://a:mirror-password@b/eu"}

    with patch_module_args({**options, "_ansible_remote_tmp": "/tmp"}), forgotten_secrets(), pytest.raises(SystemExit):
        run_module(read_keys, ArgumentSpec(OPTIONS, connection_spec()))
    result = json.loads(capsys.readouterr().out)
    secrets = result.pop("_ansible_new_secrets", ())  # since ansible-core 2.22, the controller masks these
    return {**result, "masked_later": secrets}


def is_masked(result: t.Mapping[str, t.Any], key: str, secret: str) -> bool:
    """Return whether the output of a run hides a secret in a value of the result."""
    return secret not in result[key] or any(secret in masked for masked in result["masked_later"])


@contextlib.contextmanager
def forgotten_secrets() -> t.Iterator[None]:
    """Let a module begin without the secrets of earlier tests, as it does in a process of its own."""
    try:
        masker = importlib.import_module("ansible.module_utils._internal._secrets")._secret_masker
    except ImportError:  # before ansible-core 2.22
        yield
        return
    masker.__init__()
    yield
    masker.__init__()


def test_the_message_of_an_error_has_no_control_characters(capsys: pytest.CaptureFixture[str]) -> None:
    """Since ansible-core 2.19, the controller prints a copy of it that action plugins cannot change."""

    def fail(module: AnsibleModule) -> dict[str, t.Any]:
        raise Refused("The lock is held by \x1b[4m.")

    with patch_module_args({"_ansible_remote_tmp": "/tmp"}), pytest.raises(SystemExit):
        run_module(fail, ArgumentSpec({}))
    assert "\\u001b" not in capsys.readouterr().out


def test_a_part_of_an_option_can_be_masked(capsys: pytest.CaptureFixture[str]) -> None:
    assert is_masked(run(capsys), "url", "mirror-password")


def test_the_values_for_restic_are_not_masked_in_other_words(capsys: pytest.CaptureFixture[str]) -> None:
    result = run(capsys, restic={"AWS_DEFAULT_REGION": "eu", "RESTIC_PASSWORD": "the repository's password"})
    assert result["url"].endswith("/eu")
    del result["masked_later"]
    assert "the repository's password" not in json.dumps(result)


@pytest.mark.parametrize("password", ["pear", "correct horse battery"])
def test_a_password_stays_masked_on_the_controller(capsys: pytest.CaptureFixture[str], password: str) -> None:
    result = run(capsys, user="root", password=password)
    assert (password in result.pop("masked_later")) == MASKS_ON_THE_CONTROLLER
    assert password not in json.dumps(result)


@pytest.mark.parametrize("option", ["password", "login_password"])
def test_results_are_exact_whatever_the_password_is(capsys: pytest.CaptureFixture[str], option: str) -> None:
    """Ansible replaces the values of secret options in all of the result, also in the middle of words."""
    login: dict[str, t.Any] = {"user": "root", option: "app", "settings": {"PASSWORD": "sesame"}}
    result = run(capsys, **login)
    assert result["keys"] == ["/apps/apple", "app"]
    assert is_masked(result, "log", "sesame"), "a program may have logged it"
    # newer versions of ansible-core only return them where the controller asks for it
    arguments = result.get("invocation", {"module_args": {"user": "root"}})["module_args"]
    assert arguments["user"] == "root"
    assert "app" not in arguments.values(), "the option itself is hidden"
    assert run(capsys, fails=True, **login)["msg"] == "The key /apps/apple exists."


def test_a_password_in_several_options_is_masked_in_each(capsys: pytest.CaptureFixture[str]) -> None:
    users = [{"name": "app", "password": "sesame"}, {"name": "other", "secret": "sesame"}]
    admin = {"name": "admin", "password": "apple"}
    options: dict[str, t.Any] = {"user": "root", "password": "sesame", "users": users, "admin": admin}
    result = run(capsys, **options)
    assert result["keys"] == ["/apps/apple", "app"]
    if "invocation" in result:  # newer versions of ansible-core only return it where the controller asks for it
        arguments = result["invocation"]["module_args"]
        assert [user["name"] for user in (*arguments["users"], arguments["admin"])] == ["app", "other", "admin"]
        assert "sesame" not in json.dumps(arguments)
        assert "apple" not in json.dumps(arguments)
    assert is_masked(run(capsys, **options, settings={"PASSWORD": "sesame"}), "log", "sesame"), "it may be in the log"
