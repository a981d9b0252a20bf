# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import RECOMMENDED_RELEASES
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import check_cluster
from ansible_collections.quorum.etcd.tests.unit.support.desired import BY_DNS, DISCOVERY, errors_of, spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"address": "etcd1.example.com"},
        {"address": "etcd1"},
        {"address": "fd00::1"},
        {"address": "2001:db8::1", "listen_address": "::"},
        {"listen_address": "0.0.0.0"},
        {"deployment": "procfile"},
        {"deployment": "procfile", "shutdown_wait": 60, "auth_user": "ops"},
        {"install": "package", "packages": {"etcd": ["etcd-server"]}, "release": "/usr/bin"},
        {"version": "3.4.23"},
        {"data_dir": "/srv/etcd/"},
        {"data_dir": "/etc/etcd/data"},
        {"settings": {"quota-backend-bytes": 8589934592, "enable-pprof": True, "log-outputs": "stderr"}},
        {"settings": {"heartbeat-interval": 200, "election-timeout": 2000}},
        {"settings": {"data-dir": "/srv/etcd"}},
        {"token": "my token!", "cluster": "team a"},
        {**DISCOVERY, "token": "team-a_1.x", "cluster": "größe"},
        {**DISCOVERY, "discovery_protocol": "v2", "token": "http://10.0.0.9:2379/v2/keys/a/b"},
        {**DISCOVERY, "discovery_protocol": "v2", "discovery_endpoints": ("10.0.0.9:2379", "http://10.0.0.8:2379")},
    ],
)
def test_valid_specs_have_no_errors(changes: dict[str, t.Any]) -> None:
    assert errors_of(spec(**changes)) == []


CONTAINED = {"deployment": "podman", "release": "quay.io/coreos/etcd:v3.6.16"}


@pytest.mark.parametrize(
    ("changes", "variables"),
    [
        ({"version": "3.6"}, ["etcd_version"]),
        ({"version": "latest"}, ["etcd_version"]),
        ({"version": "3.9.0"}, ["etcd_version"]),
        ({"bootstrap": "telepathy"}, ["etcd_bootstrap"]),
        ({"bootstrap": "discovery", "discovery_protocol": "v2", "version": "3.7.3"}, ["etcd_discovery_protocol"]),
        ({**DISCOVERY, "token": "my token!"}, ["etcd_discovery_token"]),
        ({**DISCOVERY, "token": "_a"}, ["etcd_discovery_token"]),
        ({**DISCOVERY, "token": "a\nb"}, ["etcd_discovery_token"]),
        ({**DISCOVERY, "token": "http://10.0.0.9:2379/a/b"}, ["etcd_discovery_token"]),
        ({**DISCOVERY, "discovery_protocol": "v2", "token": "http://10.0.0.9:2379"}, ["etcd_discovery_token"]),
        (
            {**DISCOVERY, "discovery_protocol": "v2", "discovery_endpoints": ("http://10.0.0.9/?a",)},
            ["etcd_discovery_endpoints"],
        ),
        ({"bootstrap": "dns"}, ["etcd_dns_domain", "etcd_address"]),
        ({"bootstrap": "magic"}, ["etcd_bootstrap"]),
        ({**CONTAINED, "release": "Etcd:v3.6.16"}, ["etcd_image"]),
        ({**CONTAINED, "release": "a/etcd:v3.6.14"}, ["etcd_image"]),
        ({**CONTAINED, "container_network": "none"}, ["etcd_container_network"]),
        ({**CONTAINED, "container_options": ("--memory=2g", "-d")}, ["etcd_container_options"]),
        ({**CONTAINED, "container_options": ("--label=a\x1b",)}, ["etcd_container_options"]),
        ({**CONTAINED, "data_dir": "/var/lib/my etcd"}, ["etcd_data_dir", "etcd_data_dir"]),
        ({"install": "snap"}, ["etcd_install"]),
        ({"name": "a=b"}, ["etcd_name"]),
        ({"name": "a b"}, ["etcd_name"]),
        ({"token": "a\nb"}, ["etcd_bootstrap_token"]),
        ({"user": "../etcd"}, ["etcd_user"]),
        ({"user": "1000", "group": "1000"}, ["etcd_user", "etcd_group"]),
        ({"group": "et cd"}, ["etcd_group"]),
        ({"service": "etcd.service"}, ["etcd_service"]),
        ({"service": "a/b"}, ["etcd_service"]),
        ({"address": "http://10.0.0.1"}, ["etcd_address"]),
        ({"address": "10.0.0.1:2380"}, ["etcd_address"]),
        ({"address": "10.0.0.256"}, ["etcd_address"]),
        ({"address": "1"}, ["etcd_address"]),
        ({"address": "-a"}, ["etcd_address"]),
        ({"address": "a" * 64}, ["etcd_address"]),
        ({"address": "fe80::1%eth0"}, ["etcd_address"]),
        ({"address": "0.0.0.0"}, ["etcd_address"]),
        ({"address": "::"}, ["etcd_address"]),
        ({"listen_address": "localhost"}, ["etcd_listen_address"]),
        ({"client_port": 0}, ["etcd_client_port"]),
        ({"data_dir": "/var/my data"}, ["etcd_data_dir"]),
        ({"config_dir": "/etc/$etcd"}, ["etcd_config_dir"]),
        ({"settings": {"wal-dir": "/srv/my wal"}}, ["etcd_settings: wal-dir"]),
        ({"settings": {"log-outputs": "/a.log,/b%h.log"}}, ["etcd_settings: log-outputs"]),
        ({"data_dir": "var/lib"}, ["etcd_data_dir"]),
        ({"data_dir": "/var/../x"}, ["etcd_data_dir"]),
        ({"data_dir": "/"}, ["etcd_data_dir", "etcd_config_dir"]),
        ({"config_dir": ""}, ["etcd_config_dir"]),
        ({"release": "opt"}, ["etcd_release_path"]),
        ({"settings": {"quota-backend-byte": 1}}, ["etcd_settings: quota-backend-byte"]),
        ({"settings": {"enable-v2": True}}, ["etcd_settings: enable-v2"]),
        ({"settings": {"enable-pprof": "perhaps"}}, ["etcd_settings: enable-pprof"]),
        ({"settings": {"heartbeat-interval": 1000}}, ["etcd_settings: election-timeout"]),
        ({"settings": {"listen-peer-urls": "http://etcd1:2380"}}, ["etcd_settings: listen-peer-urls"]),
        ({"settings": {"initial-cluster": "a=http://a:1"}}, ["etcd_settings: initial-cluster"]),
        ({"settings": {"name": "x"}}, ["etcd_settings: name"]),
        ({"settings": {"config-file": "/x"}}, ["etcd_settings: config-file"]),
        ({"settings": {"data-dir": None}}, ["etcd_settings: data-dir"]),
        ({"settings": {"listen-peer-urls": None}}, ["etcd_settings: listen-peer-urls"]),
    ],
)
def test_each_invalid_variable_is_named_with_a_remedy(changes: dict[str, t.Any], variables: list[str]) -> None:
    errors = check_cluster([spec(**changes)])
    assert [error.subject for error in errors] == [f"etcd1: {variable}" for variable in variables]
    assert all(error.problem and error.remedy for error in errors)


def test_timeouts_must_be_positive() -> None:
    found = errors_of(spec(1, gate_timeout=-5, start_timeout=0))
    assert [error.partition(" s is")[0] for error in found] == [
        "etcd1: etcd_gate_timeout: -5",
        "etcd1: etcd_start_timeout: 0",
    ]


@pytest.mark.parametrize("path", ["/home/etcd", "/root/etcd", "/tmp/etcd", "/var/tmp/etcd/x"])
def test_data_must_be_visible_to_the_unit(path: str) -> None:
    (found,) = errors_of(spec(1, data_dir=path))
    assert f"etcd_data_dir: {path} is in " in found
    assert not errors_of(spec(1, data_dir=path, deployment="procfile"))
    (found,) = errors_of(spec(1, settings={"wal-dir": path}))
    assert f"etcd_settings: wal-dir: {path} is in " in found


@pytest.mark.parametrize("host", ["0.0.0.0", "[::]", "10.0.0.256", "[fe80::1]"])
def test_advertised_client_urls_must_be_usable(host: str) -> None:
    (found,) = errors_of(spec(settings={"advertise-client-urls": f"http://{host}:2379"}))
    assert found.startswith("etcd1: etcd_settings: advertise-client-urls: ")


def test_remedies_for_invalid_host_variables() -> None:
    def errors(**changes: t.Any) -> t.Any:
        return check_cluster([spec(**changes)])

    def settings(**changes: t.Any) -> t.Any:
        return errors(settings={name.replace("_", "-"): value for name, value in changes.items()})

    for wrong in ("Quay.io/coreos/Etcd:v3.6.16", "quay.io/coreos/etcd:"):
        tried(
            lambda wrong=wrong: errors(**{**CONTAINED, "release": wrong}),  # type: ignore[misc]
            lambda: errors(**{**CONTAINED, "release": "quay.io/coreos/etcd:v3.6.16"}),
        )
    tried(
        lambda: errors(version="3.6"),
        *(lambda release=release: errors(version=str(release)) for release in RECOMMENDED_RELEASES),
        mentions=["3.4", "3.5", "3.6", "3.7"],
    )
    tried(
        lambda: errors(data_dir="/srv/my data"),
        lambda: errors(data_dir="/srv/data"),
    )
    tried(
        lambda: settings(data_dir=None),
        lambda: errors(data_dir="/srv/data"),
        mentions=["etcd_data_dir"],
    )
    tried(
        lambda: errors(address="0.0.0.0"),
        lambda: errors(address="etcd1.example.com"),
        lambda: errors(address="10.0.0.1"),
        lambda: errors(address="10.0.0.1", listen_address="0.0.0.0", peer_port=2390),
        mentions=["etcd_listen_address", "etcd_peer_port"],
    )
    tried(
        lambda: settings(advertise_client_urls="http://0.0.0.0:2379"),
        errors,
        lambda: settings(advertise_client_urls="http://10.0.0.1:2379"),
        mentions=["etcd_address", "etcd_client_port"],
    )
    tried(
        lambda: errors(**DISCOVERY, discovery_endpoints=("http://0.0.0.0:2379",)),
        lambda: errors(**DISCOVERY, discovery_endpoints=("http://10.0.0.9:2379",)),
    )
    tried(
        lambda: errors(**BY_DNS, dns_addresses=("0.0.0.0",)),
        lambda: errors(**BY_DNS, dns_addresses=("10.0.0.1",)),
    )
