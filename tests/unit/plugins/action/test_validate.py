# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action.validate import ActionModule, find_unapplied_include_tags
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.arguments import find_argument_errors
from ansible_collections.quorum.etcd.tests.unit.plugins.action.validating import validate
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions

ROLE = Path(__file__).parents[4] / "roles" / "etcd"


def test_the_tag_of_all_tasks_cannot_be_skipped() -> None:
    known = {"ansible_skip_tags": ["install"], "ansible_role_name": "quorum.etcd.etcd"}
    task = Task()
    task.args = {"required_tag": "install"}
    loader = DataLoader()
    plugin = ActionModule(task, mock.Mock(), mock.Mock(), loader, Templar(loader, known), mock.Mock())
    result = plugin.run(task_vars=known)
    assert result["failed"]
    assert "Run without --skip-tags install" in result["msg"]


def test_errors_do_not_print_the_specification() -> None:
    result, _module = validate(etcd_deployment="systmd", etcd_client_port="x")
    assert result["failed"]
    assert "etcd_deployment" in result["msg"]
    assert "etcd_client_port" in result["msg"]
    assert len(str(result)) < 1000


def test_rules_of_the_role_are_checked_once_types_are_right() -> None:
    assert validate(role="proxy", proxy_endpoints="etcd1:2379")[0] == {"changed": False}
    assert "Set either proxy_endpoints or" in validate(role="proxy")[0]["msg"]
    assert "Set either proxy_endpoints or" not in validate(role="proxy", proxy_port="x")[0]["msg"]


def options(role: str) -> dict[str, t.Any]:
    specs = yaml.safe_load((ROLE.parent / role / "meta" / "argument_specs.yml").read_text())["argument_specs"]
    return t.cast("dict[str, t.Any]", specs["main"]["options"])


@pytest.mark.parametrize(
    ("given", "named"),
    [
        ({"etcd_client_port": "abc"}, ["etcd_client_port", "abc"]),
        ({"etcd_settings": "yes"}, ["etcd_settings", "dictionary", "yes"]),
        ({"etcd_settings": "x" * 99}, ["etcd_settings", f" {'x' * 60}…"]),
        ({"etcd_hosts": {"a": 1}}, ["etcd_hosts", "list"]),
        ({"etcd_allow_downtime": "perhaps"}, ["etcd_allow_downtime", "perhaps"]),
    ],
)
def test_each_error_is_reported_on_one_line(given: dict[str, t.Any], named: list[str]) -> None:
    (found,) = find_argument_errors(options("etcd"), given)
    assert all(word in found for word in named), found
    assert len(found) < 300


@pytest.mark.parametrize("value", ["secret", "{app: [secret", ["secret"]])
def test_users_are_not_shown_where_they_cannot_be_read(value: t.Any) -> None:
    (found,) = find_argument_errors(options("etcd"), {"etcd_users": value})
    assert found.startswith("etcd_users is not")
    assert "secret" not in found
    assert "no_log" not in options("etcd")["etcd_users"], "ansible-core 2.16 would refuse passwords from a vault"


def test_release_sources_are_not_shown_where_they_cannot_be_read() -> None:
    (found,) = find_argument_errors(options("etcd"), {"etcd_release_sources": "[https://user:secret@mirror"})
    assert found.startswith("etcd_release_sources is not")
    assert "secret" not in found


@pytest.mark.parametrize("code", ["unit-cannot-begin", "data-files-unusable"])
def test_only_the_code_of_a_skippable_start_check_is_valid(code: str) -> None:
    (found,) = find_argument_errors(options("etcd"), {"etcd_skip_start_checks": f"binary-unusable,{code}"})
    assert code in found


def test_text_and_what_was_left_empty_are_valid() -> None:
    text = {"bool": "yes", "int": "5", "list": "a,b", "dict": '{"a": 1}'}
    for role in ("etcd", "proxy"):
        specified = options(role)
        for values in (text, {"list": None, "dict": None}):
            given = {name: values[one["type"]] for name, one in specified.items() if one["type"] in values}
            if given.get("etcd_accepted_findings"):
                given["etcd_accepted_findings"] = "disk-slow,backup-overdue"
                given["etcd_skip_start_checks"] = "binary-unusable,unit-cannot-start"
            assert find_argument_errors(specified, given) == []


@pytest.mark.parametrize(
    ("inner", "selected", "lost"),
    [
        (["always"], ["etcd"], ["etcd"]),
        (["always", "etcd"], ["etcd"], []),
        (["always"], ["all"], []),
        (["always"], ["web"], []),
    ],
)
def test_tags_that_an_include_does_not_pass_on_are_found(
    inner: list[str], selected: list[str], lost: list[str]
) -> None:
    """Ansible then leaves out all tasks of the role, and the run is green."""
    include = types.SimpleNamespace(statically_loaded=False, tags=["etcd"], _parent=None)
    block = types.SimpleNamespace(statically_loaded=True, tags=[], _parent=include)
    assert find_unapplied_include_tags(types.SimpleNamespace(tags=inner, _parent=block), set(selected)) == lost
    assert find_unapplied_include_tags(types.SimpleNamespace(tags=inner, _parent=None), set(selected)) == []


@pytest.mark.parametrize("name", ["etcd_cluster_name", "etcd_data_dir", "etcd_auth_password"])
def test_a_comment_in_an_ini_value_is_named_without_the_value(name: str) -> None:
    given = {name: "/shop  # the test cluster"}
    result, _module = validate(None, inventory_file="/srv/hosts", inventory_dir="/srv", **given)
    (warning,) = result["warnings"]
    assert mentions(warning, name, "[GROUP:vars]")
    assert "shop" not in warning
    assert not result.get("failed")
    assert "warnings" not in validate(None, inventory_file="/srv/hosts.yml", **given)[0]
    assert "warnings" not in validate(None, inventory_file="/srv/hosts", **{name: "/shop#1"})[0]


def test_a_comment_is_named_as_the_cause_of_a_wrong_type() -> None:
    result, _module = validate(inventory_file="/srv/hosts", etcd_allow_downtime="true ; for now")
    assert result["failed"]
    assert mentions(result["msg"], "etcd_allow_downtime", "[GROUP:vars]")
