# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import random
import typing as t

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.filter.endpoints import endpoints
from ansible_collections.quorum.etcd.plugins.filter.scrape_targets import scrape_targets
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.endpoints import list_endpoints
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning as plans
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT, trust_as_template
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Variables = dict[str, t.Any]

KNOWN = {"etcd_address": "192.0.2.1", "etcd_tls": True}
BY_DNS = {"etcd_bootstrap": "dns", "etcd_dns_domain": "example.com", "etcd_tls": True}
BY_DISCOVERY = {"etcd_bootstrap": "discovery", "etcd_discovery_size": 2}


def advertising(*urls: str) -> Variables:
    return {"etcd_settings": {"advertise-client-urls": list(urls)}}


def named(*hosts: str, **variables: t.Any) -> dict[str, Variables]:
    """Return the ``hostvars`` of hosts whose names are their addresses."""
    return {host: {"etcd_address": host, "etcd_tls": True, **variables} for host in hosts}


def hosts_in(hostvars: t.Mapping[str, Variables], **options: str) -> list[str]:
    return [url.split("/")[2].rpartition(":")[0] for url in endpoints(list(hostvars), hostvars, **options)]


def after_plan(operation: str = "converge", **spec: t.Any) -> dict[str, Variables]:
    """Return the ``hostvars`` of three hosts without inventory variables, after a plan for the given spec."""
    world = World(3, random.Random(3)) if operation == "converge" else plans.world(formed=True)
    hostvars = plans.hostvars(plans.observe(world), **dict.fromkeys(plans.HOSTS, spec))
    known = {
        **plans.variables(hostvars),
        "playbook_dir": "/missing",
        "groups": {"all": plans.HOSTS, "etcd": plans.HOSTS},
    }
    run = plans.run_of(plans.HOSTS, known, operation=operation, check_mode=True)
    result = plan_run(run._replace(open_directory=lambda _host, _path: Directory("")), None)
    assert not [part for part in result["hosts"].values() if part.get("failed")]
    return {host: {"__etcd_plans": result} for host in plans.HOSTS}


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({**KNOWN, "ansible_host": "203.0.113.1"}, ["https://192.0.2.1:2379"]),
        ({**KNOWN, "etcd_tls": "no", "etcd_client_port": "3379"}, ["http://192.0.2.1:3379"]),
        ({**KNOWN, "etcd_address": "2001:DB8:0::1"}, ["https://[2001:db8::1]:2379"]),
        ({**KNOWN, "etcd_datacenter": "standby"}, ["https://192.0.2.1:2379"]),
        ({**KNOWN, "group_names": ["etcd_discovery"]}, ["http://192.0.2.1:2379"]),
        ({"etcd_tls": True, "__etcd_observed": {"address": "192.0.2.9"}}, ["https://192.0.2.9:2379"]),
        ({**KNOWN, "__etcd_observed": {"address": "192.0.2.9"}}, ["https://192.0.2.1:2379"]),
        (BY_DNS, ["https://n1.example.com:2379"]),
        ({**BY_DNS, "etcd_address": "kv.example.org"}, ["https://kv.example.org:2379"]),
        (
            advertising("https://a:1", "https://b:1", "https://localhost:1", "unix://a:1"),
            ["https://a:1", "https://b:1"],
        ),
        ({"etcd_settings": "{advertise-client-urls: 'http://127.0.0.1:1'}"}, ["http://127.0.0.1:1"]),
    ],
)
def test_the_inventory_determines_the_urls(variables: Variables, expected: list[str]) -> None:
    assert endpoints(["n1"], {"n1": variables}) == expected


@pytest.mark.parametrize(
    ("variables", "correction", "mentions"),
    [
        ({"ansible_host": "192.0.2.1", "etcd_tls": True}, {"etcd_address": "192.0.2.1"}, "etcd_address"),
        ({"etcd_address": "192.0.2.1"}, {"etcd_tls": False}, "etcd_tls"),
        ({"etcd_address": "127.0.0.1"}, {"etcd_tls": False}, "etcd_tls"),
        ({**KNOWN, "etcd_address": "{{ ansible_fqdn }}"}, KNOWN, "etcd_address"),
        ({**BY_DNS, "etcd_name": "n1.example.com"}, {"etcd_address": "n1.example.com"}, "etcd_address"),
        ({**BY_DNS, "etcd_dns_domain": ""}, BY_DNS, "etcd_dns_domain"),
        (advertising("https://{{ ansible_fqdn }}:2379"), advertising("https://n1:2379"), "URLs"),
        (advertising("http://n1:2379"), advertising("https://n1:2379"), "advertise-client-urls"),
    ],
)
def test_one_undetermined_member_fails_the_list(variables: Variables, correction: Variables, mentions: str) -> None:
    with pytest.raises(AnsibleError, match="n1"):
        endpoints(["n0", "n1"], {**named("n0"), "n1": variables})
    tried(
        lambda: list_endpoints([*named("n0").items(), ("n1", variables)]),
        lambda: list_endpoints([("n1", {**variables, **correction})]),
        mentions=[mentions],
    )


@pytest.mark.parametrize(
    ("name", "value"),
    [("etcd_tls", "maybe"), ("etcd_client_port", 70000), ("etcd_settings", 5), ("etcd_remove_members", {"a": 1})],
)
def test_invalid_variables_are_named(name: str, value: object) -> None:
    with pytest.raises(AnsibleError, match=f"n1: {name} "):
        endpoints(["n1"], {"n1": {**KNOWN, name: value}})


@pytest.mark.parametrize("hosts", ["n1", ["n1", "typo"], []])
def test_the_input_must_list_hosts_of_the_inventory(hosts: t.Any) -> None:
    with pytest.raises(AnsibleError):
        endpoints(hosts, named("n1"))


def test_an_empty_group_is_an_error() -> None:
    hosts = list(named("n1").items())
    tried(lambda: list_endpoints([]), lambda: list_endpoints(hosts))


@pytest.mark.parametrize("cluster", ["", "typo"])
def test_one_of_several_clusters_must_be_named(cluster: str) -> None:
    hostvars = {**named("a1", "a2"), **named("b1", etcd_cluster_name="shop"), "c1": {"etcd_cluster_name": "unknown"}}
    assert hosts_in(hostvars, cluster="etcd") == ["a1", "a2"]
    assert hosts_in(hostvars, cluster="shop") == ["b1"]
    tried(
        lambda: list_endpoints(list(hostvars.items()), cluster),
        lambda: list_endpoints(list(hostvars.items()), "shop"),
        mentions=["cluster='shop'"],
    )


@pytest.mark.parametrize(("tls", "scheme"), [("optional", ""), (True, "http"), (True, "grpc")])
def test_the_scheme_must_be_unambiguous_and_offered(tls: object, scheme: str) -> None:
    hosts = list(named("n1", etcd_tls=tls).items())
    assert list_endpoints(hosts, scheme="https") == ["https://n1:2379"]
    tried(
        lambda: list_endpoints(hosts, scheme=scheme),
        lambda: list_endpoints(hosts, scheme="https"),
        mentions=["scheme='https'"],
    )


def test_proxies_and_removed_members_are_left_out() -> None:
    assert hosts_in(named("n1", "n2", "n3", **BY_DISCOVERY)) == ["n1", "n2"]
    assert hosts_in(named("n1", "n2", "n3", etcd_remove_members="n1")) == ["n2", "n3"]


def test_the_plan_determines_what_the_inventory_does_not() -> None:
    """The port stands for a variable of the play."""
    hostvars = after_plan(client_port=3379)
    assert endpoints(plans.HOSTS, hostvars) == [f"http://10.0.0.{number}:3379" for number in (1, 2, 3)]
    assert {target["labels"]["__scheme__"] for target in scrape_targets(plans.HOSTS, hostvars)} == {"http"}


def test_the_plan_decides_which_hosts_are_members() -> None:
    hostvars = after_plan(bootstrap="discovery", discovery_size=2, discovery_endpoints=["http://10.0.1.1:2379"])
    assert hosts_in(dict(reversed(hostvars.items()))) == ["10.0.0.2", "10.0.0.1"]
    assert hosts_in({**named("unplanned", **BY_DISCOVERY), **hostvars}) == ["10.0.0.1", "10.0.0.2"]
    assert hosts_in(after_plan(remove=["etcd2"])) == ["10.0.0.1", "10.0.0.3"]


def test_an_operation_on_the_running_servers_does_not_override_the_inventory() -> None:
    hostvars = {host: {**planned, **named(host)[host]} for host, planned in after_plan("defragment").items()}
    assert hosts_in(hostvars) == plans.HOSTS


@pytest.mark.parametrize("function", [endpoints, scrape_targets])
def test_a_fact_cannot_replace_an_inventory_variable(function: t.Callable[..., object]) -> None:
    hostvars = plans.HostVars(n1={**KNOWN, "ansible_facts": {"etcd_address": "192.0.2.1"}})
    with pytest.raises(AnsibleError, match=r"facts that replace .* etcd_address"):
        function(["n1"], hostvars)


def test_urls_are_not_templated() -> None:
    planned = {"cluster": "etcd", "client_urls": ["http://{{7*7}}:1"], "is_proxy": False, "is_removed": False}
    urls = endpoints(["n1"], {"n1": {"__etcd_plans": {"endpoints": {"n1": planned}}}})
    rendered = Templar(DataLoader(), {**OMIT, "urls": urls}).template(trust_as_template("{{ urls | list }}"))
    assert rendered == ["http://{{7*7}}:1"]


@pytest.mark.parametrize(
    ("listed", "variables", "endpoint", "target"),
    [
        (["http://localhost:1", "http://n1:3379"], {}, "http://n1:3379", "http://n1:3379"),
        (["https://[2001:db8::1]:3379"], {}, "https://[2001:db8::1]:3379", "https://[2001:db8::1]:3379"),
        (["http://localhost:3379"], {}, "http://localhost:3379", "http://peer:3379"),
        (["http://n1:3379"], KNOWN, "https://192.0.2.1:2379", "https://192.0.2.1:2379"),
        (
            ["https://n1:3379"],
            {"etcd_settings": {"listen-metrics-urls": "http://0.0.0.0:2381"}},
            "https://n1:3379",
            "http://peer:2381",
        ),
    ],
)
def test_the_filters_use_the_urls_of_the_inventory_plugin(
    listed: list[str], variables: Variables, endpoint: str, target: str
) -> None:
    hostvars: dict[str, Variables] = {
        "n1": {"ansible_host": "peer", "etcd_member_client_urls": listed, **variables},
        "unstarted": {"etcd_member_client_urls": []},
    }
    assert endpoints(list(hostvars), hostvars) == [endpoint]
    (group,) = scrape_targets(["n1"], hostvars)
    assert f"{group['labels']['__scheme__']}://{group['targets'][0]}" == target


def test_a_host_cannot_choose_its_client_urls_with_a_fact() -> None:
    facts = {"etcd_member_client_urls": ["http://192.0.2.9:2379"]}
    with pytest.raises(AnsibleError, match="etcd_member_client_urls"):
        endpoints(["n1"], {"n1": {**facts, "ansible_facts": facts}})
