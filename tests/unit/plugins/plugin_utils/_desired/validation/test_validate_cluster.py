# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import types
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedFiles
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import (
    check_cluster,
    check_conflicts_between_clusters,
    check_proxies,
    note_single_dns_host,
    warnings,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status import observed_hosts
from ansible_collections.quorum.etcd.tests.unit.support.desired import BY_DNS, DISCOVERY, errors_of, simultaneous, spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec


def test_two_clusters_cannot_share_records() -> None:
    other = spec(2, **{**BY_DNS, "address": "etcd2.example.com"}, cluster="other")
    found = check_conflicts_between_clusters([spec(1, **BY_DNS), other])
    assert list(found) == ["etcd", "other"]
    assert mentions(str(found["etcd"][0]), "etcd_dns_domain: ", "other", "example.com", "etcd_dns_service_name")
    assert (
        check_conflicts_between_clusters([spec(1, **BY_DNS), dataclasses.replace(other, dns_service_name="other")])
        == {}
    )


@pytest.mark.parametrize(
    ("dns_hosts", "members", "present_hosts", "is_noted"),
    [
        (("dns1",), 3, [], True),
        (("dns1",), 3, ["etcd1.test"], True),
        (("dns1",), 2, ["192.0.2.1", "192.0.2.2"], True),
        (("dns1",), 3, ["etcd1.test", "etcd2.test"], False),
        (("dns1",), 1, [], False),
        (("dns1", "dns2"), 3, [], False),
        ((), 3, [], False),
    ],
)
def test_a_single_dns_host_is_noted_once(
    dns_hosts: tuple[str, ...], members: int, present_hosts: list[str], is_noted: bool
) -> None:
    listed = tuple(Member(name, name, (f"http://{name}:2380",)) for name in present_hosts)
    notes = note_single_dns_host(
        spec(1, **BY_DNS, dns_hosts=dns_hosts), members, [observed_hosts.host(1, members=listed)]
    )
    assert ["dns1" in note for note in notes] == [True] * is_noted


def test_a_single_dns_host_is_noted_when_running_members_lose_their_second_nameserver() -> None:
    listed = tuple(Member(name, name, (f"http://{name}:2380",)) for name in ("etcd1.test", "etcd2.test"))
    (note,) = note_single_dns_host(
        spec(1, **BY_DNS, dns_hosts=("dns1",)), 2, [observed_hosts.host(1, members=listed)], changes_resolvers=True
    )
    assert "dns1" in note


def test_all_errors_are_reported_at_once() -> None:
    found = errors_of(
        spec(1, version="3.6", settings={"nonsense": 1}),
        spec(2, name="etcd1", settings={"nonsense": 1, "heartbeat-interval": "x"}),
        spec(3, listen_address="etcd3", address="10.0.0.2"),
    )
    joined = "\n".join(found)
    for word in (
        "etcd1: etcd_version",
        "etcd2: etcd_settings: nonsense",
        "etcd2: etcd_settings: heartbeat-interval",
        "etcd3: etcd_listen_address",
        "etcd1, etcd2 .*name etcd1",
        "etcd2, etcd3 .*http://10.0.0.2:2380",
    ):
        assert re.search(word, joined)


def test_machines_with_a_common_address_are_told_apart_by_others() -> None:
    """Those of Vagrant have the same default route, and its inventory has them all at localhost."""
    specs = [spec(n, address="10.0.2.15", machine=f"etcd{n} 10.0.2.15 192.168.56.{n}") for n in (1, 2)]
    (found,) = errors_of(*specs)
    assert mentions(found, "etcd_address: ", "etcd1, etcd2", "http://10.0.2.15:2380", "192.168.56.1", "192.168.56.2")
    assert errors_of(specs[0], dataclasses.replace(specs[1], peer_port=12380)) == []


def test_a_directory_that_differs_by_inventory_is_explained() -> None:
    (found,) = errors_of(spec(1, tls_dir="/a/keys"), spec(2, tls_dir="/b/keys"))
    assert mentions(found, "etcd_tls_dir: ", "/a/keys", "/b/keys", "inventory_dir")


def test_three_valid_hosts_have_no_errors() -> None:
    assert errors_of(spec(1), spec(2), spec(3)) == []


@pytest.mark.parametrize(
    ("field", "value", "variable"),
    [
        ("token", "x", "etcd_bootstrap_token"),
        ("allow_downtime", True, "etcd_allow_downtime"),
        ("remove", ("a",), "etcd_remove_members"),
        ("replace", ("a",), "etcd_replace_members"),
        ("restore_keys", ("/app/",), "etcd_restore_keys"),
    ],
)
def test_members_must_agree(field: str, value: t.Any, variable: str) -> None:
    (found,) = errors_of(spec(1), spec(2, **{field: value}))
    assert found.startswith(f"{variable}: ")
    assert "etcd2" in found
    tried(
        lambda: check_cluster([spec(1), spec(2, **{field: value})]),
        lambda: check_cluster([spec(1, **{field: value}), spec(2, **{field: value})]),
    )


def test_versions_may_be_one_minor_apart() -> None:
    assert errors_of(spec(1, version="3.5.35"), spec(2, version="3.6.16")) == []


def test_duplicate_peer_urls_are_found_in_different_notations() -> None:
    (found,) = errors_of(spec(1, address="fd00::1"), spec(2, address="fd00:0:0::1"))
    assert mentions(found, "etcd_peer_port: ", "etcd1, etcd2", "http://[fd00::1]:2380")


SAME = {"machine": "db2 192.0.2.15", "reached_at": "192.0.2.15", "address": "192.0.2.15"}
LOCAL = {"machine": "laptop 192.0.2.99", "address": "192.0.2.99"}


def test_the_same_address_twice_is_one_error_that_names_it() -> None:
    """And not five on services and ports, whose remedies lead to two members on one machine."""
    (found,) = errors_of(spec(1), spec(2, **SAME), spec(3, **SAME))
    assert mentions(found, "ansible_host: etcd2, etcd3 ", "192.0.2.15")
    (found,) = errors_of(*(spec(number, **LOCAL, reached_at=f"192.0.2.{number}") for number in (1, 2, 3)))
    assert mentions(found, "ansible_host: etcd1, etcd2, etcd3 ", "laptop")
    assert "-c local" in found


def on_one_machine(**variables: t.Any) -> list[MemberSpec]:
    """Return the specs of two hosts on one machine. Each keyword is a role variable with a value for each host."""
    specs = [
        member_spec(inventory_hostname=host, **{name: values[number] for name, values in variables.items()})
        for number, host in enumerate(("a", "b"))
    ]
    return [dataclasses.replace(one, host=one.name, reached_at=one.address) for one in specs]


def test_remedies_for_hosts_that_are_the_same_machine() -> None:
    tried(
        lambda: check_cluster(on_one_machine()),
        lambda: check_cluster([on_one_machine()[0], spec(2)]),
        lambda: check_cluster(
            on_one_machine(etcd_service=("kv1", "kv2"), etcd_client_port=(2379, 3379), etcd_peer_port=(2380, 3380))
        ),
        mentions=["etcd_service", "etcd_client_port", "etcd_peer_port"],
    )
    tried(
        lambda: check_cluster([spec(number, **LOCAL, reached_at=f"192.0.2.{number}") for number in (1, 2)]),
        lambda: check_cluster([spec(number, reached_at=f"192.0.2.{number}") for number in (1, 2)]),
        mentions=["-c", "--connection=local", "ansible_connection: local"],
    )


def test_the_same_address_in_two_clusters_is_an_error() -> None:
    found = check_conflicts_between_clusters([spec(1), spec(2, **SAME), spec(3, **SAME, cluster="other")])
    assert {cluster: [error.subject for error in errors] for cluster, errors in found.items()} == {
        "etcd": ["ansible_host"],
        "other": ["ansible_host"],
    }


def test_members_on_one_machine_need_different_ports() -> None:
    """Whoever has set one of their variables apart learns which others are missing."""
    found = "\n".join(errors_of(spec(2, **SAME), spec(3, **SAME, service="etcd-b")))
    assert "both listen on port 2379, 2380" in found
    assert "ansible_host" not in found


def test_health_must_stay_at_the_client_urls() -> None:
    moved = spec(1, settings={"listen-client-http-urls": "http://192.0.2.1:2381"})
    (found,) = errors_of(moved, spec(2))
    assert found.startswith("etcd1: etcd_settings: listen-client-http-urls: ")
    assert not errors_of(moved)


@pytest.mark.parametrize(
    ("changes", "variable", "host"),
    [
        ({"address": "127.0.0.1"}, "etcd_address", "127.0.0.1"),
        ({"address": "localhost"}, "etcd_address", "localhost"),
        (
            {"settings": {"advertise-client-urls": ["http://localhost:2379"]}},
            "etcd_settings: advertise-client-urls",
            "localhost",
        ),
        (
            {"settings": {"advertise-client-urls": "http://10.0.0.1:2379, http://[::1]:2379"}},
            "etcd_settings: advertise-client-urls",
            "::1",
        ),
        (
            {**DISCOVERY, "discovery_endpoints": ("http://localhost:2379",)},
            "etcd_discovery_endpoints",
            "localhost",
        ),
        ({**DISCOVERY, "discovery_endpoints": ("127.0.0.1:2379",)}, "etcd_discovery_endpoints", "127.0.0.1"),
        ({**BY_DNS, "address": "localhost"}, "etcd_address", "localhost"),
        ({**BY_DNS, "dns_addresses": ("127.0.1.1",)}, "etcd_dns_addresses", "127.0.1.1"),
    ],
)
def test_advertised_addresses_are_not_loopback(changes: dict[str, t.Any], variable: str, host: str) -> None:
    first, second = spec(1, **changes), spec(2)
    problem = f"etcd1: {variable}: {host} "
    assert problem in "\n".join(errors_of(first, second))
    assert problem not in "\n".join(errors_of(first, dataclasses.replace(second, machine=first.machine)))


@pytest.mark.parametrize("deployment", ["systemd", "procfile"])
def test_several_members_may_share_a_machine(deployment: str) -> None:
    assert errors_of(*(simultaneous(number, deployment=deployment) for number in (1, 2, 3))) == []


@pytest.mark.parametrize(
    ("changes", "variables"),
    [
        ({"service": "etcd-1"}, ["etcd_service"]),
        ({"client_port": 3379}, ["etcd_client_port, etcd_peer_port"]),
        ({"client_port": 3380}, ["etcd_client_port, etcd_peer_port"]),
        ({"peer_port": 3380}, ["etcd_address, etcd_peer_port", "etcd_client_port, etcd_peer_port"]),
        ({"data_dir": "/var/lib/etcd-1"}, ["etcd_data_dir"]),
        ({"data_dir": "/var/lib/etcd-1/two"}, ["etcd_data_dir"]),
        ({"data_dir": "/var/lib"}, ["etcd_data_dir"]),
        ({"config_dir": "/etc/etcd-1"}, ["etcd_config_dir"]),
        ({"settings": {"wal-dir": "/var/lib/etcd-1/wal"}}, ["etcd_data_dir"]),
        ({"settings": {"listen-metrics-urls": "http://0.0.0.0:3379"}}, ["etcd_client_port, etcd_peer_port"]),
    ],
)
def test_members_on_one_machine_must_not_collide(changes: dict[str, t.Any], variables: list[str]) -> None:
    second = simultaneous(2, **changes)
    assert [error.subject for error in check_cluster([simultaneous(1), second])] == variables
    # nor with a member of another cluster in the same play
    other = dataclasses.replace(second, cluster="other")
    assert [
        error.subject for error in check_conflicts_between_clusters([simultaneous(1), other])["other"]
    ] == variables[-1:]
    # on another machine it may
    elsewhere = simultaneous(2, **{**changes, "machine": "m2", "address": "10.0.0.2"})
    assert errors_of(simultaneous(1), elsewhere) == []
    assert check_conflicts_between_clusters([simultaneous(1), dataclasses.replace(elsewhere, cluster="other")]) == {}


@pytest.mark.parametrize(
    ("first", "second", "clash"),
    [
        ("10.0.0.1", "10.0.0.2", True),  # each serves clients on loopback, too
        ("127.0.0.1", "127.0.0.2", False),
        ("0.0.0.0", "127.0.0.2", True),
        ("::", "127.0.0.2", True),
        ("0.0.0.0", "::1", False),
    ],
)
def test_ports_only_collide_at_overlapping_addresses(first: str, second: str, clash: bool) -> None:
    ports = {"client_port": 2379, "peer_port": 2380}
    found = errors_of(
        simultaneous(1, listen_address=first, **ports),
        simultaneous(2, address="10.0.0.2", listen_address=second, **ports),
    )
    assert bool(found) == clash
    assert not clash or "both listen on port" in found[0]


def test_service_names_are_unique_within_a_procfile() -> None:
    first = simultaneous(1, deployment="procfile", service="infra1", config_dir="/srv/a/infra1")
    second = simultaneous(2, deployment="procfile", service="infra1", config_dir="/srv/b/infra1")
    assert errors_of(first, second) == []
    assert errors_of(first, dataclasses.replace(second, config_dir="/srv/a/other"))


@pytest.mark.parametrize(
    ("changes", "variables"),
    [
        ({}, []),
        ({"install": "existing"}, []),
        ({"install": "package"}, ["etcd_install"]),
        ({"deployment": "docker", "install": "package"}, []),
        ({"deployment": "procfile", "install": "package"}, ["etcd_deployment", "etcd_install"]),
    ],
    ids=["release", "existing", "package", "container", "procfile"],
)
def test_settings_that_proxies_do_not_support_are_errors(changes: dict[str, t.Any], variables: list[str]) -> None:
    specs = [spec(1, **changes), spec(2, **changes)]
    observed: t.Any = dict.fromkeys(("etcd1", "etcd2"), types.SimpleNamespace(files=ObservedFiles()))
    found = [error.subject for error in check_proxies(specs, ["etcd2"], observed)]
    assert found == [f"etcd2: {variable}" for variable in variables]
    assert check_proxies(specs, [], observed) == ()


@pytest.mark.parametrize(
    ("changes", "members", "pattern"),
    [
        ({}, 2, "^2 .* 1"),
        ({}, 4, "^4 .* 3"),
        ({}, 3, "TLS.* etcd1 .*etcd_tls: optional"),
        ({"settings": {"unsafe-no-fsync": True}}, 3, "etcd1: unsafe-no-fsync"),
        ({"settings": {"memory-mlock": True}, "deployment": "procfile"}, 3, "etcd1: memory-mlock"),
        ({"client_port": 443, "deployment": "procfile"}, 3, "etcd1: port 443: .*procfile.*root"),
        ({"client_port": 443, "deployment": "docker"}, 3, "etcd1: port 443: .*docker.*root"),
    ],
)
def test_risky_variables_cause_warnings(changes: dict[str, t.Any], members: int, pattern: str) -> None:
    assert any(re.search(pattern, str(warning)) for warning in warnings([spec(**changes)], members))


@pytest.mark.parametrize(
    ("variables", "ignored"),
    [
        ({}, []),
        ({"etcd_discovery_size": 4, "etcd_dns_domain": "etcd.test"}, ["etcd_discovery_size", "etcd_dns_domain"]),
        ({"etcd_discovery_endpoints": ["http://192.0.2.21:2379"]}, ["etcd_discovery_endpoints"]),
        ({"etcd_discovery_token": "first", "etcd_bootstrap_token": "second"}, ["etcd_discovery_token"]),
        ({"etcd_discovery_token": None, "etcd_proxy_kind": "gateway"}, []),
        ({"etcd_bootstrap": "discovery", "etcd_discovery_size": 3, "etcd_discovery_token": "first"}, []),
        ({"etcd_bootstrap": "discovery", "etcd_bootstrap_token": "second"}, ["etcd_bootstrap_token"]),
        (
            {"etcd_bootstrap": "dns", "etcd_dns_domain": "etcd.test", "etcd_proxy_kind": "grpc-proxy"},
            ["etcd_proxy_kind"],
        ),
    ],
)
def test_variables_of_another_bootstrap_method_are_named(variables: dict[str, t.Any], ignored: list[str]) -> None:
    notes = [note for note in map(str, warnings([member_spec(**variables)], 3)) if note.startswith("etcd_bootstrap")]
    assert re.findall(r"etcd_\w+_\w+", " ".join(notes)) == ignored


def test_a_discovery_service_in_the_inventory_causes_no_note() -> None:
    served: dict[str, t.Any] = {"address": "127.0.0.1", "discovery_endpoints": ("http://192.0.2.21:2379",)}
    assert not list(warnings([spec(**served, discovery_hosts=("registry",))], 3))
    assert not list(warnings([spec(**served, discovery_hosts=("etcd1",), discovery_size=3)], 3))


def test_loopback_members_cause_no_warning() -> None:
    assert not list(warnings([spec(address="127.0.0.1"), spec(2, address="::1")], 3))


@pytest.mark.parametrize(
    "changes", [{}, {"deployment": "podman"}, {"deployment": "docker", "container_network": "bridge"}]
)
def test_no_warnings_about_what_a_unit_grants(changes: dict[str, t.Any]) -> None:
    granted = spec(client_port=443, settings={"memory-mlock": True}, **changes)
    assert not [text for text in warnings([granted], 3) if "TLS" not in str(text)]


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        (
            {"settings": {"listen-peer-urls": "http://127.0.0.1:2380"}},
            "etcd1: etcd_settings: listen-peer-urls: ",
        ),
        ({"listen_address": "127.0.0.1"}, "etcd1: etcd_listen_address: "),
        (
            {"settings": {"listen-peer-urls": "http://10.0.0.1:2390"}},
            "etcd1: etcd_settings: listen-peer-urls: .*port 2380",
        ),
    ],
)
def test_members_must_listen_at_their_peer_url(changes: dict[str, t.Any], expected: str) -> None:
    (found,) = errors_of(spec(1, **changes), spec(2))
    assert re.match(expected, found)
    assert not errors_of(spec(1, **changes)), "there are no others"


def test_the_discovery_service_is_not_advised_to_use_tls() -> None:
    service = [spec(discovery_hosts=("etcd1",))]
    (note,) = map(str, warnings(service, 1, is_new=True))
    assert "etcd_tls" not in note
    assert not list(warnings(service, 1))


@pytest.mark.parametrize(("members", "tolerated"), [(2, "no failure"), (4, "only 1 failure,"), (6, "only 2 failures")])
def test_an_even_number_of_members_is_noted_with_the_tolerated_failures(members: int, tolerated: str) -> None:
    (note,) = map(str, warnings([spec()], members, is_open=True))
    assert tolerated in note


@pytest.mark.parametrize(
    ("auth", "may_have_auth", "is_called_open"),
    [(None, True, False), (True, False, False), (None, False, True), (False, True, True)],
)
def test_only_a_cluster_without_authentication_is_called_open(
    auth: bool | None, may_have_auth: bool, is_called_open: bool
) -> None:
    (note,) = map(str, warnings([spec(auth=auth)], 3, may_have_auth=may_have_auth))
    assert ("anyone" in note) == is_called_open
