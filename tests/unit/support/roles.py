# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluates variables and templates of a role with Ansible and the filters of this collection."""

from __future__ import annotations

import functools
import typing as t
from pathlib import Path
from unittest import mock

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action.dns_names import ActionModule as DnsNamesAction
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import (
    TaskVariables,
    evaluate_spec_fields,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._observation.module_options import (
    OBSERVATION_FIELDS,
    server_info_options,
)
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT, load_templates, trust_as_template

ROOT = Path(__file__).resolve().parents[3]


@functools.lru_cache(maxsize=None)
def _file(path: Path) -> t.Any:
    return load_templates(path)


def variables(role: str, **given: t.Any) -> dict[str, t.Any]:
    """Return a role's defaults and variables, overridden by ``given``."""
    known: dict[str, t.Any] = {**OMIT, "role_path": str(ROOT / "roles" / role), "inventory_hostname": "etcd1"}
    for name in ("defaults", "vars"):
        known.update(_file(ROOT / "roles" / role / name / "main.yml"))
    return {**known, **given}


def value_of(role: str, variable: str, **given: t.Any) -> t.Any:
    """Evaluate a role's variable."""
    known = variables(role, **given)
    return Templar(DataLoader(), known).template(known[variable])


def rendered(role: str, template: str, **given: t.Any) -> list[str]:
    """Render a role's template, and return its lines."""
    known = variables(role, **given)
    if role == "dnsmasq":
        known["__dnsmasq_names"] = dns_names(**given)
    loader = DataLoader()
    loader.set_basedir(known["role_path"])
    lookup = f"{{{{ lookup('ansible.builtin.template', '{known['role_path']}/templates/{template}') }}}}"
    return str(Templar(loader, known).template(trust_as_template(lookup))).splitlines()


def dns_names(**given: t.Any) -> dict[str, t.Any]:
    """Run the first task of the role ``dnsmasq``, and return its result."""
    known = variables("dnsmasq", **given, ansible_search_path=[str(ROOT / "roles/dnsmasq")])
    loader = DataLoader()
    action = DnsNamesAction(mock.Mock(), mock.Mock(), mock.Mock(), loader, Templar(loader, known), mock.Mock())
    return action.act({"render": "__dnsmasq_records"}, known)


def member_spec(**given: t.Any) -> MemberSpec:
    """Return the spec that the variables of the role ``etcd`` produce on a Debian host."""
    host = {
        "inventory_hostname": "a",
        "etcd_address": "192.0.2.1",
        "ansible_play_hosts_all": ["a"],
        "hostvars": {"a": {"inventory_hostname": "a"}},
        "__etcd_observed": {"server": {"system": {"os_family": "Debian"}}},
    }
    known = variables("etcd", **{**host, **given})
    fields = evaluate_spec_fields(
        TaskVariables(Templar(DataLoader()), known), known["__etcd_spec"], lambda _fields: "3.6.16"
    )
    spec, errors = parse_member_spec("a", "m", fields)
    assert spec is not None, errors
    return spec


def plan_of(**given: t.Any) -> dict[str, t.Any]:
    """Return a minimal host plan that contains only the encoded spec for the given variables."""
    return {"spec": encode(member_spec(**given))}


def observation_of(**given: t.Any) -> dict[str, t.Any]:
    """Return the ``server_info`` options with which a host with the given variables is observed."""
    known = variables("etcd", **given)
    fields = evaluate_spec_fields(
        TaskVariables(Templar(DataLoader()), known), known["__etcd_spec"], lambda _fields: "3.6.16", OBSERVATION_FIELDS
    )
    return server_info_options(fields, installs_client=True)


def options_of(role: str, file: str, name: str, **given: t.Any) -> dict[str, t.Any]:
    """Evaluate the module options of the task ``name``, or its ``module_defaults`` if it has any."""
    tasks = _file(ROOT / "roles" / role / "tasks" / file)
    task = next(task for task in tasks if task["name"] == name)
    calls = task.get("module_defaults", task)
    module = next(key for key in calls if "." in key)
    options = Templar(DataLoader(), variables(role, **{**task.get("vars", {}), **given})).template(calls[module])
    assert isinstance(options, dict)
    return options
