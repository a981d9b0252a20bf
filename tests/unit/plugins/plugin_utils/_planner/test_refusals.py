# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ast
import re
from pathlib import Path
from string import Formatter

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.skipped_checks import SKIPPABLE_START_CHECKS
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import (
    PlanRefused,
    Refusals,
    make_refusal,
    texts,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import refusals_by_code

ROOT = Path(__file__).resolve().parents[5]
PLACES = ("action", "plugin_utils")
SOURCES = [path for place in PLACES for path in sorted((ROOT / "plugins" / place).rglob("*.py"))]
# The placeholders that every refusal of a version change receives (version_checks.check_version_changes).
VERSIONS = {"before", "after", "old", "new"}


def placeholders() -> dict[str, set[str]]:
    """Return the placeholders in the texts of each refusal, by ``CODE`` or ``CODE/CASE``."""
    needed = {}
    for code, entry in texts().items():
        cases = {f"{code}/{case}": value for case, value in entry.items() if isinstance(value, dict)}
        for name, case in (cases or ({code: entry} if "reason" in entry else {})).items():
            parts = [part for key in ("reason", "remedy") for part in Formatter().parse(case[key])]
            needed[name] = {field for _text, field, _spec, _conversion in parts if field} - {"subject"}
    return needed


def test_each_refusal_gets_the_values_for_its_placeholders() -> None:
    """Otherwise a run would fail where it should refuse. Nor is there a text that nothing uses."""
    needed = placeholders()
    used = set()
    for path in SOURCES:
        functions = [node for node in ast.walk(ast.parse(path.read_text())) if isinstance(node, ast.FunctionDef)]
        for function in functions:
            nodes = list(ast.walk(function))
            codes = [
                node.value for node in nodes if isinstance(node, ast.Assign) and "code" in ast.unparse(node.targets[0])
            ]
            for call in nodes:
                if not isinstance(call, ast.Call) or not call.args or "**values" in ast.unparse(call):
                    continue
                places = codes if ast.unparse(call.args[0]) == "code" else [call.args[0]]
                constants = {getattr(node, "value", "") for place in places for node in ast.walk(place)}
                values = {keyword.arg for keyword in call.keywords}
                if ast.unparse(call.func) == "VersionPath":
                    values |= VERSIONS
                    values |= {ast.literal_eval(key) for each in call.args[1:] for key in getattr(each, "keys", [])}
                for name in constants & needed.keys():
                    used.add(name)
                    assert needed[name] <= values, f"{path.name}:{call.lineno}: {name}"
    assert used == needed.keys()


def test_the_manual_lists_the_codes_of_the_hosts() -> None:
    source = "".join(path.read_text() for path in (ROOT / "plugins/module_utils").rglob("*.py"))
    codes = set(re.findall(r'(?:\bcode=|host_problem\(\s*)"([a-z-]+)"', source)) | set(SKIPPABLE_START_CHECKS)
    assert codes - texts().keys() == {"client-url-closed"}, "this problem follows a restart, and so is no refusal"
    assert {code for code, entry in texts().items() if entry.keys() == {"page"}} <= codes


def test_the_role_accepts_exactly_the_skippable_checks() -> None:
    options = yaml.safe_load((ROOT / "roles/etcd/meta/argument_specs.yml").read_text())["argument_specs"]["main"][
        "options"
    ]
    assert tuple(options["etcd_skip_start_checks"]["choices"]) == SKIPPABLE_START_CHECKS


def test_refusals_are_reported_as_text_and_as_data() -> None:
    refusals = Refusals("etcd")
    refusals.add("authority-replaced/loaded", "etcd1", outdated="ca.crt")
    refusals.add("authority-replaced/loaded", "etcd2", outdated="ca.crt")
    refusals.add("last-voter/leave", "etcd3")
    refusals.add("last-voter/leave", "etcd3")
    with pytest.raises(PlanRefused) as caught:
        refusals.raise_if_any()
    replace = texts()["authority-replaced"]["loaded"]["remedy"]
    join = "Add other members first. To remove the whole cluster, use quorum.etcd.destroy."
    assert str(caught.value).splitlines() == [
        "cluster etcd: nothing was changed:",
        "  * etcd1 has not loaded the current ca.crt. [authority-replaced]",
        "  * etcd2 has not loaded the current ca.crt. [authority-replaced]",
        f"    → {replace}",
        "  * etcd3 cannot leave: it is the only voter, and the cluster would be lost. [last-voter]",
        f"    → {join}",
    ]
    assert [one["subject"] for one in caught.value.details["refusals"]] == ["etcd1", "etcd2", "etcd3"]
    assert caught.value.remedy == f"{replace} {join}"


def test_all_refusals_are_reported_at_once() -> None:
    scene = Scene(5).wipe(2).set_desired(3, data_dir="/srv/etcd").set_desired(4, version="3.5.35")
    scene.change(3, "data", moves=(DataMove("/a", "/b", problem="it is full"),))
    assert scene.refusal() == {
        "member-data-lost": ["etcd2"],
        "data-dir-changed": ["etcd3"],
        "downgrade-not-allowed": ["etcd4"],
    }


def test_refuse_raises_at_once_with_the_earlier_refusals() -> None:
    refusals = Refusals(headline="DNS servers")
    refusals.add("named-twice", "etcd1")
    with pytest.raises(PlanRefused) as caught:
        refusals.refuse("named-twice", "etcd2")
    assert refusals_by_code(caught.value) == {"named-twice": ["etcd1", "etcd2"]}
    assert caught.value.message == "DNS servers"


def test_a_refusal_without_a_remedy_has_no_line_for_it() -> None:
    refusal = make_refusal("member-data-lost/quorum", "etcd1", loss="etcd1 has no data")
    assert "→" not in str(PlanRefused("cluster etcd", [refusal]))
