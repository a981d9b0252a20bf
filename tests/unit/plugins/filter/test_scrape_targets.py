# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.filter.scrape_targets import scrape_targets
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.scrape_targets import build_target_groups
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT, trust_as_template
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("variables", "target", "scheme"),
    [
        ({}, "n1:2379", "https"),
        ({"ansible_host": "192.0.2.1", "etcd_tls": False}, "192.0.2.1:2379", "http"),
        (
            {"etcd_address": "2001:db8::1", "etcd_client_port": 3379, "etcd_tls": "optional"},
            "[2001:db8::1]:3379",
            "http",
        ),
        ({"etcd_settings": {"listen-metrics-urls": "http://0.0.0.0:2381"}}, "n1:2381", "http"),
        ({"etcd_settings": {"listen-metrics-urls": "http://127.0.0.1:2381"}}, "n1:2379", "https"),
        ({"etcd_settings": {"listen-client-urls": "http://127.0.0.1:2379,http://0.0.0.0:3379"}}, "n1:3379", "http"),
        ({"etcd_settings": {"cert-file": "/etc/own.crt"}}, "n1:2379", "https"),
        ({"etcd_settings": {"listen-metrics-urls": "http://192.0.2.1:2381"}}, "192.0.2.1:2381", "http"),
        ({"etcd_settings": {"listen-metrics-urls": "http://[::]:2381"}}, "n1:2381", "http"),
        ({"etcd_settings": {"listen-client-urls": "https://[2001:db8::1]:2379"}}, "[2001:db8::1]:2379", "https"),
        (
            {"etcd_address": "198.51.100.1", "etcd_settings": {"advertise-client-urls": "https://192.0.2.1:2379"}},
            "192.0.2.1:2379",
            "https",
        ),
        (
            {
                "etcd_address": "192.0.2.2",
                "etcd_settings": {"listen-metrics-urls": "http://192.0.2.1:1,http://192.0.2.2:2"},
            },
            "192.0.2.2:2",
            "http",
        ),
        ({"etcd_settings": {"listen-client-urls": "unix://etcd:1,http://0.0.0.0:3379"}}, "n1:3379", "http"),
        (
            {"etcd_address": "127.0.0.1", "etcd_settings": {"listen-client-urls": "http://127.0.0.2:3379"}},
            "127.0.0.2:3379",
            "http",
        ),
        ({"etcd_address": "127.0.0.1"}, "127.0.0.1:2379", "http"),
        ({"etcd_address": "127.0.0.1", "etcd_tls": True}, "127.0.0.1:2379", "https"),
    ],
)
def test_targets_have_the_address_and_scheme_of_the_metrics(
    variables: dict[str, t.Any], target: str, scheme: str
) -> None:
    (found,) = scrape_targets(["n1"], {"n1": variables})
    assert found["targets"] == [target]
    assert found["labels"] == {"cluster": "etcd", "instance": "n1", "__scheme__": scheme}


def test_a_load_balancer_that_members_advertise_is_not_a_target() -> None:
    hostvars = {
        host: {"etcd_settings": {"advertise-client-urls": "https://kv.example.com:443"}} for host in ("n1", "n2")
    }
    assert [group["targets"] for group in scrape_targets(list(hostvars), hostvars)] == [["n1:2379"], ["n2:2379"]]


def test_names_are_not_templated() -> None:
    hostvars = {"n1": {"ansible_host": "{{ 7 * 7 }}", "etcd_name": "{{ 7 * 7 }}"}}
    variables = {**OMIT, "hostvars": hostvars, "targets": scrape_targets(["n1"], hostvars)}
    rendered = Templar(DataLoader(), variables).template(trust_as_template("{{ targets | list }}"))
    assert (rendered[0]["targets"], rendered[0]["labels"]["instance"]) == (["{{ 7 * 7 }}:2379"], "{{ 7 * 7 }}")


def test_members_of_two_clusters_with_one_name_are_told_apart() -> None:
    """Alerts would take them for one."""
    hostvars = {"a1": {"etcd_name": "etcd1"}, "b1": {"etcd_name": "etcd1"}, "b2": {"etcd_name": "etcd2"}}
    assert [one["labels"]["instance"] for one in scrape_targets(list(hostvars), hostvars)] == ["a1", "b1", "etcd2"]


def test_proxies_are_not_members() -> None:
    shared = {"etcd_bootstrap": "discovery", "etcd_discovery_size": "2"}
    hostvars = {host: {**shared, "etcd_cluster_name": host[0]} for host in ("a1", "b1", "a2", "a3", "b2")}
    assert [one["labels"]["instance"] for one in scrape_targets(list(hostvars), hostvars)] == ["a1", "b1", "a2", "b2"]


@pytest.mark.parametrize(
    ("name", "value"), [("etcd_tls", "maybe"), ("etcd_client_port", "2379/tcp"), ("etcd_discovery_size", "three")]
)
def test_invalid_variables_are_reported(name: str, value: str) -> None:
    with pytest.raises(AnsibleError, match=f"n1: .*{name}.* is not valid"):
        scrape_targets(["n1"], {"n1": {"etcd_bootstrap": "discovery", name: value}})
    tried(
        lambda: build_target_groups([("n1", {"etcd_bootstrap": "discovery", name: value})]),
        lambda: build_target_groups([("n1", {"etcd_bootstrap": "discovery", name: "1"})]),
    )


def test_standby_members_are_scraped_at_their_metrics_url() -> None:
    """They would be reported as down: clients are served on their own machines only."""
    variables = {"etcd_datacenter": "ams", "etcd_settings": {"listen-metrics-urls": "http://0.0.0.0:2381"}}
    (found,) = scrape_targets(["n1"], {"n1": variables})
    assert found["targets"] == ["n1:2381"]
    assert found["labels"]["datacenter"] == "ams"
    tried(
        lambda: build_target_groups([("n1", {"etcd_datacenter": "ams"})]),
        lambda: build_target_groups([("n1", variables)]),
        mentions=["listen-metrics-urls", "etcd_settings", "http://0.0.0.0:2381"],
    )
