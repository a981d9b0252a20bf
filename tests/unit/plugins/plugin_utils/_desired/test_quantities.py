# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the advice for numbers with an implied unit."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.argument_specs import read_main_options
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.arguments import find_argument_errors
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.quantities import UNIT_BY_SETTING, unit_of_variable
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.setting_rules import validate, warnings
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings_table import SETTINGS
from ansible_collections.quorum.etcd.tests.tools.environment import ROOT
from ansible_collections.quorum.etcd.tests.unit.support.desired import V36, VARIABLES
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("name", "written", "unit", "number"),
    [
        ("election-timeout", "5s", "milliseconds", 5000),
        ("election-timeout", "2.5 s", "milliseconds", 2500),
        ("heartbeat-interval", "150ms", "milliseconds", 150),
        ("auth-token-ttl", "1h30m", "seconds", 5400),
        ("quota-backend-bytes", "8GiB", "bytes", 8 * 2**30),
        ("quota-backend-bytes", "8GB", "bytes", 8 * 2**30),
        ("quota-backend-bytes", "1.5Gi", "bytes", 3 * 2**29),
        ("max-request-bytes", "32M", "bytes", 32 * 2**20),
        ("bootstrap-defrag-threshold-megabytes", "1G", "MiB", 1024),
        ("self-signed-cert-validity", "730d", "years", 2),
    ],
)
def test_remedy_for_a_quantity_gives_the_number(name: str, written: str, unit: str, number: int) -> None:
    tried(
        lambda: validate({name: written}, V36), lambda: validate({name: number}, V36), mentions=[f"{unit}: {number}."]
    )


@pytest.mark.parametrize("written", ["8GiB", "0.5ms", "-5s", "5s or so", "long", 1000.5])
def test_remedy_names_the_unit_if_no_number_fits(written: object) -> None:
    tried(
        lambda: validate({"election-timeout": written}, V36),
        lambda: validate({"election-timeout": 5000}, V36),
        mentions=["milliseconds, without"],
    )


def test_every_numeric_setting_for_a_time_or_a_size_has_a_unit() -> None:
    numeric = [name for name, (kind, *_rest) in SETTINGS.items() if kind in ("int", "uint")]
    measured = {name for name in numeric if re.search("(bytes|timeout|interval|wait|ttl|validity)$", name)}
    assert measured == set(UNIT_BY_SETTING)


@pytest.mark.parametrize(
    ("settings", "units"),
    [
        ({"heartbeat-interval": 1, "election-timeout": 5}, ["milliseconds", "milliseconds"]),
        ({"quota-backend-bytes": 8192}, ["bytes"]),
        ({"max-request-bytes": 32}, ["bytes"]),
        ({"auth-token-ttl": 5}, ["seconds"]),
        ({"heartbeat-interval": 10, "election-timeout": 100, "quota-backend-bytes": 0}, []),
    ],
)
def test_implausibly_small_numbers_cause_warnings(settings: dict[str, int], units: list[str]) -> None:
    assert not validate(settings, V36)
    assert [re.findall(r" in (\w+)", warning)[0] for warning in warnings(settings, V36)] == units


@pytest.mark.parametrize("role", ["etcd", "dnsmasq", "proxy"])
def test_variables_in_seconds_give_the_number(role: str) -> None:
    options = read_main_options(str(ROOT / "roles" / role))
    for name in (name for name, option in options.items() if option.get("type") == "int"):
        is_in_seconds = "seconds" in str(options[name]["description"])
        (error,) = find_argument_errors({name: options[name]}, {name: "5m"})
        assert (unit_of_variable(name) is not None, "seconds: 300." in error) == (is_in_seconds, is_in_seconds), name


def test_remedy_for_a_timeout_in_a_spec_gives_the_number() -> None:
    tried(
        lambda: parse_member_spec("etcd1", "m1", {**VARIABLES, "start_timeout": "5m"})[1],
        lambda: parse_member_spec("etcd1", "m1", {**VARIABLES, "start_timeout": 300})[1],
        mentions=["seconds: 300."],
    )
