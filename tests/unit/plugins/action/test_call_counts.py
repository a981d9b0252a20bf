# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts how often the actions of a run evaluate, decode and compute the same value."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.action import plan, status
from ansible_collections.quorum.etcd.tests.unit.plugins.action.counted_play import SIZE, Play
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template


@pytest.mark.long
def test_each_variable_is_evaluated_once_before_and_once_after_the_observation() -> None:
    template = trust_as_template("{{ __etcd_observed.version | default('unknown') }}")
    result, calls = Play(1, etcd_dns_service_name=template).observe("etcd1")
    assert result["spec"]["dns_service_name"] == "3.6.16"
    assert max(calls.evaluated.values()) == 2


@pytest.mark.long
def test_the_users_are_evaluated_once() -> None:
    play = Play(1, etcd_users={"app": {"password": trust_as_template("{{ 'secret' }}")}})
    _result, calls = play.observe("etcd1", reads_users=True)
    assert calls.evaluated["etcd_users"] == 1
    assert play.module.call_args.args[1]["users"] == [{"name": "app", "password": "secret"}]


@pytest.mark.long
def test_a_preliminary_observation_leads_to_the_same_result_without_repeated_work() -> None:
    play = Play(1)
    _preliminary, first_calls = play.observe("etcd1", preliminary=True)
    result, calls = play.observe("etcd1", reuse=True)
    assert result == Play(1).observe("etcd1")[0]
    assert (play.module.call_count, calls.decoded["ObservedHost"]) == (1, 1)
    assert (first_calls.evaluated["etcd_tls_dir"], calls.evaluated["etcd_tls_dir"]) == (1, 1)
    assert calls.evaluated["etcd_config_dir"] == 1


@pytest.mark.long
def test_only_the_preliminary_observation_looks_for_misspellings() -> None:
    play = Play(1, etcd_verison="3.6.18")
    results = [play.observe("etcd1", preliminary=True)[0], play.observe("etcd1", reuse=True)[0]]
    assert [str(result["warnings"]).count("etcd_verison") for result in results] == [1, 1]


@pytest.mark.long
def test_a_preliminary_observation_validates_all_variables() -> None:
    result, _calls = Play(1, etcd_gate_timeout="soon").observe("etcd1", preliminary=True)
    assert result["failed"]


@pytest.mark.long
@pytest.mark.parametrize(("preliminary", "reuse"), [(False, True), (True, False)], ids=["later plan", "changed DNS"])
def test_a_host_is_observed_again_after_possible_changes(preliminary: bool, reuse: bool) -> None:
    play = Play(1).observe_all(preliminary=preliminary).observe_all(reuse=reuse)
    assert play.module.call_count == 2


@pytest.mark.long
@pytest.mark.parametrize("settings", [{}, {"snapshot-count": 54321}], ids=["idempotent", "changed"])
def test_a_plan_computes_each_value_once_for_a_host(settings: dict[str, int]) -> None:
    result, calls = Play(etcd_settings=settings).observe_all().run_once(plan)
    assert [part["length"] for part in result["hosts"].values()] == ([SIZE] * SIZE if settings else [])
    assert calls.others == {"desired_member": SIZE, "parse_member_spec": SIZE, "raw_variables": SIZE}
    assert [calls.decoded[kind] for kind in ("ObservedHost", "ObservedSystem", "ObservedEndpoint")] == [SIZE] * 3
    assert not calls.evaluated
    for part in result["hosts"].values():
        assert json.dumps(part).count("54321") == 1
        assert part["desired"]["environment"]["ETCD_SNAPSHOT_COUNT"] == "54321"


@pytest.mark.long
def test_a_status_reads_each_observation_once() -> None:
    result, calls = Play().observe_all(for_status=True).run_once(status)
    assert result["msg"] == Play().observe_all().run_once(status)[0]["msg"]
    assert calls.others == {"raw_variables": SIZE}
    assert [calls.decoded[kind] for kind in ("ObservedHost", "ObservedSystem", "ObservedEndpoint")] == [SIZE] * 3


@pytest.mark.long
def test_a_status_needs_neither_other_variables_nor_their_facts() -> None:
    address = trust_as_template("{{ ansible_default_ipv4.address }}")
    play = Play(1, etcd_gate_timeout="soon", etcd_listen_address=address)
    result, calls = play.observe("etcd1", for_status=True)
    assert (result["spec"]["cluster"], result["spec"]["name"]) == ("etcd", "etcd1")
    assert calls.evaluated.keys().isdisjoint({"etcd_gate_timeout", "etcd_listen_address", "etcd_tls_dir", "etcd_users"})
    ((module, options),) = (call.args for call in play.module.call_args_list)
    assert (module, options["verify_backup"], options["performance"]) == ("quorum.etcd.server_info", True, True)
    assert options["check_start"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("etcd_client_port", "x"),
        ("etcd_deployment", "x"),
        ("etcd_settings", "x"),
        ("etcd_backup_restic", "x"),
        ("etcd_hosts", {"a": 1}),
    ],
)
def test_a_status_validates_the_variables_that_it_needs(name: str, value: t.Any) -> None:
    play = Play(1, **{name: value})
    result, _calls = play.observe("etcd1", for_status=True)
    assert result["failed"]
    assert name in result["msg"]
    assert result == play.observe("etcd1")[0]
    assert not play.module.called


@pytest.mark.long
def test_a_plan_does_not_use_the_partial_spec_of_an_earlier_status() -> None:
    """The role may be included on a condition that is false for a host, which then keeps its earlier result."""
    play = Play()
    for host in play.hosts:
        play.observe(host, for_status=host == "etcd3")
    result, _calls = play.run_once(plan)
    assert mentions(result["msg"], "etcd3", "excluded")
    assert not any(part.get("failed") for part in result["hosts"].values())
