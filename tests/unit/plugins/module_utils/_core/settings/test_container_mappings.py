# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a server that moves out of its container stays reachable from the same machines."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.container_mappings import (
    containing_volume,
    is_deleted_with_container,
    is_reachable_by_clients,
    published_ports,
    translate_to_host,
)

ANY = "http://0.0.0.0:2379"


def container(**ports: t.Sequence[str]) -> dict[str, t.Any]:
    """Return the description of a container that publishes these ports, as in ``p2379=["127.0.0.1:2379"]``."""
    places = {
        f"{port[1:]}/tcp": [{"HostIp": place.rpartition(":")[0], "HostPort": place.rpartition(":")[2]} for place in own]
        for port, own in ports.items()
    }
    return {"NetworkSettings": {"Ports": {**places, "2379/udp": [{"HostIp": "", "HostPort": "1"}], "8080/tcp": None}}}


@pytest.mark.parametrize(
    ("listens", "ports", "seen"),
    [
        (ANY, {"p2379": ["127.0.0.1:2379"]}, "http://127.0.0.1:2379"),
        (ANY, {"p2379": ["0.0.0.0:8379", ":::8379"]}, "http://0.0.0.0:8379"),
        (ANY, {"p2379": [":2379"]}, "http://0.0.0.0:2379"),
        (ANY, {"p2379": [":::2379"]}, "http://[::]:2379"),
        (ANY, {"p2379": ["192.0.2.1:2379", "127.0.0.1:4001"]}, "http://192.0.2.1:2379,http://127.0.0.1:4001"),
        ("https://172.17.0.2:2379", {"p2379": ["192.0.2.1:2379"]}, "https://192.0.2.1:2379"),
        (f"{ANY},http://127.0.0.1:2379", {"p2379": ["0.0.0.0:8379"]}, "http://0.0.0.0:8379"),
        ("http://172.17.0.2:2379,http://127.0.0.1:2379", {"p2379": ["192.0.2.1:8379"]}, "http://192.0.2.1:8379,http://127.0.0.1:8379"),
        ("http://0.0.0.0:2379,https://0.0.0.0:2381", {"p2381": ["0.0.0.0:2381"]}, "http://127.0.0.1:2379,https://0.0.0.0:2381"),
        ("unix:///run/etcd.sock", {}, "unix:///run/etcd.sock"),
    ],
)  # fmt: skip
def test_a_server_listens_where_its_ports_were_published(
    listens: str, ports: t.Mapping[str, t.Sequence[str]], seen: str
) -> None:
    published = published_ports(container(**ports))
    settings = translate_to_host({"ETCD_LISTEN_CLIENT_URLS": listens, "ETCD_NAME": ANY}, published)
    assert settings["ETCD_LISTEN_CLIENT_URLS"] == seen
    assert settings["ETCD_NAME"] == ANY


def test_unpublished_ports_count_as_loopback() -> None:
    """Also for peers and metrics, which had the container's network for themselves."""
    settings = {
        "ETCD_LISTEN_CLIENT_URLS": ANY,
        "ETCD_LISTEN_PEER_URLS": "http://0.0.0.0:2380",
        "ETCD_LISTEN_METRICS_URLS": "http://0.0.0.0:2381",
    }
    seen = translate_to_host(settings, published_ports(container(p2379=["0.0.0.0:2379"], p2381=["127.0.0.1:9379"])))
    assert seen == {
        "ETCD_LISTEN_CLIENT_URLS": ANY,
        "ETCD_LISTEN_PEER_URLS": "http://127.0.0.1:2380",
        "ETCD_LISTEN_METRICS_URLS": "http://127.0.0.1:9379",
    }
    assert translate_to_host({}, {})["ETCD_LISTEN_CLIENT_URLS"] == "http://127.0.0.1:2379"


def test_clients_reach_a_container_only_through_published_ports() -> None:
    ports = published_ports(container(p2379=["127.0.0.1:2379"]))
    assert is_reachable_by_clients({"ETCD_LISTEN_CLIENT_URLS": ANY}, ports)
    assert not is_reachable_by_clients({"ETCD_LISTEN_CLIENT_URLS": ANY}, {})
    assert not is_reachable_by_clients({"ETCD_LISTEN_CLIENT_URLS": "http://127.0.0.1:2379"}, ports), (
        "no port leads there"
    )
    assert not is_reachable_by_clients({}, ports), "by default, it listens on localhost"


@pytest.mark.parametrize(
    ("path", "volume"),
    [
        ("/var/lib/docker/volumes/kv/_data/etcd", "/var/lib/docker/volumes/kv/_data"),
        ("/srv/containers/storage/volumes/kv/_data", "/srv/containers/storage/volumes/kv/_data"),
        ("/srv/volumes/kv/_database", ""),
        ("/var/lib/etcd", ""),
    ],
)
def test_the_volume_that_contains_a_path_is_found(path: str, volume: str) -> None:
    assert containing_volume(path) == volume


@pytest.mark.parametrize(
    ("name", "removed", "ends"), [("kv", True, False), ("a" * 64, True, True), ("a" * 64, False, False)]
)
def test_a_volume_that_is_deleted_with_its_container_is_detected(name: str, removed: bool, ends: bool) -> None:
    path = f"/var/lib/docker/volumes/{name}/_data"
    assert is_deleted_with_container(path, {"HostConfig": {"AutoRemove": removed}}) is ends
