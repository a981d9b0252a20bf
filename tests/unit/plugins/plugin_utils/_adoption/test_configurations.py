# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Servers as people configure them by hand: the inventory that is written for them is valid, and changes nothing that
is not named.
"""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Supervisor
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.config_file import parse_file
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.container_mappings import (
    containing_volume,
    translate_to_host,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.flags import parse_flags
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import ObservedServer
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import hidden_directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import check_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.adoption import (
    find_adoption_obstacles,
    list_adoption_changes,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import Tool, cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.written_inventories import (
    specs_of,
    written,
)


@dataclasses.dataclass(frozen=True)
class Case:
    """A server by its command line and configuration file. ``variables`` is what has to be in the inventory, and
    ``changes`` what a run would change then.
    """

    flags: str = ""
    file: str = ""
    variables: tuple[str, ...] = ()
    changes: tuple[str, ...] = ()
    keeper: Supervisor | None = None


CASES = {
    "without options": Case(variables=("etcd_address: localhost", "etcd_listen_address: 127.0.0.1")),
    "durations in a file": Case(
        file="name: kv\nlisten-peer-urls: http://192.0.2.11:2380\ninitial-advertise-peer-urls: http://192.0.2.11:2380\n"
        "grpc-keepalive-min-time: 3000000000\nbackend-batch-interval: 50000000\ngrpc-keepalive-timeout: 20000000000\n"
        "grpc-keepalive-interval: 5400000000000\n",
        variables=("backend-batch-interval: 50ms", "grpc-keepalive-min-time: 3s", "grpc-keepalive-interval: 90m"),
    ),
    "rotation of the log": Case(
        file="name: kv\nlog-outputs: [/var/log/kv.log]\nenable-log-rotation: true\n"
        'log-rotation-config-json: \'{"maxsize": 5, "compress": true}\'\n',
        variables=('log-rotation-config-json: "{\\"maxsize\\": 5, \\"compress\\": true}"',),
    ),
    "URLs with any address": Case(
        "--name=kv --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://0.0.0.0:2379"
        " --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://0.0.0.0:2380",
        variables=("    kv:", "etcd_listen_address: 0.0.0.0"),
        changes=("ETCD_ADVERTISE_CLIENT_URLS: http://0.0.0.0:2379 → http://192.0.2.11:2379",),
    ),
    "any address, but only this machine": Case(
        "--name=kv --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://0.0.0.0:2379"
        " --listen-peer-urls=http://127.0.0.1:2380 --initial-advertise-peer-urls=http://0.0.0.0:2380",
        variables=("kv: {etcd_address: 127.0.0.1}",),
        changes=("ETCD_ADVERTISE_CLIENT_URLS: http://0.0.0.0:2379 → http://127.0.0.1:2379",),
    ),
    "certificates on loopback": Case(
        "--name=kv --cert-file=/tls/kv.crt --key-file=/tls/kv.key --trusted-ca-file=/tls/ca.crt --client-cert-auth"
        " --listen-client-urls=https://127.0.0.1:2379 --advertise-client-urls=https://127.0.0.1:2379",
        variables=("advertise-client-urls: https://127.0.0.1:2379",),
    ),
}

_VOLUME = "/var/lib/docker/volumes/kv-data/_data"
CASES |= {
    "data in a temporary directory": Case("--name=default --data-dir=/tmp/kv/data", variables=("hosts:\n    kv:",)),
    "data in a home directory": Case(
        "--name=default --data-dir=/home/kv/data --wal-dir=/home/kv/log", variables=("hosts:\n    kv:",)
    ),
    "data in a volume": Case(
        f"--name=default --data-dir={_VOLUME}",
        variables=(f"etcd_former_data_dir: {_VOLUME}",),
        changes=("log: docker logs kv → journalctl --unit=etcd",),
        keeper=Supervisor("docker", "kv"),
    ),
}

_IN_CONTAINER = (
    "--name=default --data-dir=/srv/kv --listen-client-urls=http://0.0.0.0:2379 --listen-peer-urls=http://0.0.0.0:2380"
)
_LOG = "log: docker logs kv → journalctl --unit=etcd"
CASES |= {
    "published on loopback": Case(
        f"{_IN_CONTAINER} --advertise-client-urls=http://127.0.0.1:2379"
        " --initial-advertise-peer-urls=http://127.0.0.1:2380",
        variables=("kv: {etcd_name: default, etcd_address: 127.0.0.1}",),
        changes=(_LOG,),
        keeper=Supervisor("docker", "kv", ports={"2379": ("127.0.0.1:2379",)}),
    ),
    "published as other ports": Case(
        f"{_IN_CONTAINER} --advertise-client-urls=http://192.0.2.11:8379"
        " --initial-advertise-peer-urls=http://192.0.2.11:3380",
        variables=("etcd_client_port: 8379", "etcd_peer_port: 3380", "etcd_listen_address: 0.0.0.0"),
        changes=(_LOG,),
        keeper=Supervisor("docker", "kv", ports={"2379": ("0.0.0.0:8379",), "2380": ("0.0.0.0:3380",)}),
    ),
    "published for clients only": Case(
        f"{_IN_CONTAINER} --advertise-client-urls=http://192.0.2.11:2379 --initial-advertise-peer-urls=http://kv:2380",
        variables=("etcd_address: kv", "listen-peer-urls: http://127.0.0.1:2380"),
        changes=(_LOG,),
        keeper=Supervisor("docker", "kv", ports={"2379": ("0.0.0.0:2379",)}),
    ),
}


def server_of(case: Case) -> ObservedServer:
    settings = parse_flags(case.flags.split()) if case.flags else parse_file(case.file.encode())
    if case.keeper is not None and case.keeper.ports is not None:
        settings = translate_to_host(settings, case.keeper.ports)
    named = {name.removeprefix("ETCD_").lower().replace("_", "-"): value for name, value in settings.items()}
    (server,) = cluster(Tool(lambda _name, _address: named), "kv", names=[named.get("name", "default")])
    process = server.observed.process
    assert process is not None
    observed = dataclasses.replace(server.observed, process=dataclasses.replace(process, keeper=case.keeper))
    return dataclasses.replace(server, observed=observed)


@pytest.mark.parametrize("name", CASES)
def test_the_inventory_is_valid_and_causes_only_the_listed_changes(name: str) -> None:
    case = CASES[name]
    server = server_of(case)
    text = written([server])
    for line in case.variables:
        assert line in text, text
    (spec,) = specs_of(text, [server])
    assert [str(error) for error in check_cluster([spec])] == []
    desired = desired_member(spec)
    assert tuple(map(str, list_adoption_changes(desired, server.observed))) == case.changes
    assert list(find_adoption_obstacles(desired, server.member, server.observed, None)) == []
    assert not hidden_directory(desired.data_dir)
    assert not containing_volume(desired.data_dir)


def test_a_member_with_several_peer_urls_is_told_how_to_have_one() -> None:
    urls = "http://192.0.2.11:2380,http://192.0.2.11:7001"
    server = server_of(Case(f"--name=kv --listen-peer-urls={urls} --initial-advertise-peer-urls={urls}"))
    (spec,) = specs_of(written([server]), [server])
    ((_reason, remedy),) = find_adoption_obstacles(desired_member(spec), server.member, server.observed, None)
    assert f"etcdctl member update {server.member.id} --peer-urls=http://192.0.2.11:2380" in remedy


@pytest.mark.parametrize("duration", ["²", "9" * 5000], ids=["superscript", "enormous"])
def test_an_unreadable_duration_is_written_as_text_and_named_by_the_validation(duration: str) -> None:
    server = server_of(Case(f"--name=kv --grpc-keepalive-interval={duration}"))
    (spec,) = specs_of(written([server]), [server])
    assert spec.settings["grpc-keepalive-interval"] == duration
    (error,) = check_cluster([spec])
    assert "grpc-keepalive-interval" in error.subject
