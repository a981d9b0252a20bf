# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import parse, render_quoted
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import DIGEST, digest
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.host_addresses import expected_addresses
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import peer_url, role_settings
from ansible_collections.quorum.etcd.tests.unit.plugins.lookup.blank_host import BLANK
from ansible_collections.quorum.etcd.tests.unit.support.desired import BY_DNS, VARIABLES, errors_of, spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_variables_make_a_spec() -> None:
    found, errors = parse_member_spec(
        "etcd1", "m1", {**VARIABLES, "client_port": "12379", "allow_downtime": "yes", "remove": "a, b"}
    )
    assert errors == ()
    assert found is not None
    assert (found.host, found.machine) == ("etcd1", "m1")
    assert (found.client_port, found.peer_port, found.allow_downtime, found.remove) == (12379, 2380, True, ("a", "b"))


@pytest.mark.parametrize(
    "extra",
    [{"unknown": 1}, {"token": None}, {"settings": {}}, {"verify_ports": "", "client_port": "", "shutdown_wait": ""}],
)
def test_unset_optional_variables_have_defaults(extra: dict[str, t.Any]) -> None:
    assert parse_member_spec("etcd1", "m1", {**VARIABLES, **extra}) == (spec(1), ())


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("verify_ports", "n", False),
        ("firewall", "N", False),
        ("allow_downtime", "y", True),
        ("tls_new_authority", " t ", True),
        ("tls", "f", "false"),
        ("image_timeout", 300.0, 300),
        ("dns_timeout", "30.0", 30),
    ],
)
def test_boolean_words_and_whole_floats_are_converted(name: str, value: object, expected: object) -> None:
    """What Ansible takes for a boolean, and Jinja makes of ``600 / 2``."""
    assert parse_member_spec("etcd1", "m1", {**VARIABLES, name: value}) == (spec(1, **{name: expected}), ())


@pytest.mark.parametrize("word", [False, "off", "no", "false"])
@pytest.mark.parametrize("name", ["backup_every", "backup_keep", "backup_fetch_dir", "listen_address", "auth_user"])
def test_text_can_be_turned_off(name: str, word: object) -> None:
    """YAML 1.1 makes these words a boolean; they are text from an INI inventory or with ``-e``."""
    assert parse_member_spec("etcd1", "m1", {**VARIABLES, name: word}) == (spec(1, **{name: ""}), ())


@pytest.mark.parametrize(("name", "nothing"), [("shutdown_wait", 0), ("backup_restic", {}), ("users", {})])
def test_everything_that_may_be_empty_can_be_turned_off(name: str, nothing: object) -> None:
    assert parse_member_spec("etcd1", "m1", {**VARIABLES, name: False}) == (spec(1, **{name: nothing}), ())


@pytest.mark.parametrize(
    ("name", "value", "variable"),
    [
        ("client_port", "x", "etcd_client_port"),
        ("client_port", True, "etcd_client_port"),
        ("client_port", 2379.5, "etcd_client_port"),
        ("peer_port", [1], "etcd_peer_port"),
        ("settings", ["a"], "etcd_settings"),
        ("allow_downtime", "perhaps", "etcd_allow_downtime"),
        ("remove", {"a": 1}, "etcd_remove_members"),
        ("replace", [["a"]], "etcd_replace_members"),
        ("name", ["a"], "etcd_name"),
        ("name", False, "etcd_name"),
        ("backup_every", True, "etcd_backup_every"),
        ("cluster", "", "etcd_cluster_name"),
        ("address", "", "etcd_address"),
        ("address", None, "etcd_address"),
        ("release", "", "etcd_release_path"),
    ],
)
def test_a_value_of_the_wrong_type_is_an_error(name: str, value: t.Any, variable: str) -> None:
    found, errors = parse_member_spec("etcd1", "m1", {**VARIABLES, name: value})
    assert found is None
    assert [error.subject for error in errors] == [f"etcd1: {variable}"]


def test_all_wrong_types_are_reported_at_once() -> None:
    _found, errors = parse_member_spec("etcd1", "m1", {**VARIABLES, "address": "", "client_port": "x", "settings": 1})
    assert len(errors) == 3


def test_names_are_normalised_for_dns() -> None:
    """etcd draws IDs from the record's spelling."""
    found, errors = parse_member_spec("etcd1", "m1", {**VARIABLES, **BY_DNS, "address": "Etcd1.Example.com."})
    assert (errors, found and found.address) == ((), "etcd1.example.com")
    assert found is not None
    assert desired_member(found).peer_urls == ("http://etcd1.example.com:2380",)
    found, errors = parse_member_spec("etcd1", "m1", {**VARIABLES, "address": "Etcd1.Example.com"})
    assert (errors, found and found.address) == ((), "Etcd1.Example.com")


@pytest.mark.parametrize(
    ("changes", "own", "expected", "listen"),
    [
        pytest.param({}, (), (), "0.0.0.0", id="nothing known"),
        pytest.param({"reached_at": "192.0.2.1"}, ("192.0.2.1",), (), "0.0.0.0", id="others' DNS"),
        pytest.param(
            {"reached_at": "192.0.2.1", "dns_hosts": ("dns1",)}, ("192.0.2.1",), ("192.0.2.1",), "0.0.0.0", id="own DNS"
        ),
        pytest.param({"reached_at": "203.0.113.1", "dns_hosts": ("dns1",)}, ("203.0.113.1",), (), "0.0.0.0", id="NAT"),
        pytest.param({"reached_at": "bastion", "dns_hosts": ("dns1",)}, (), (), "0.0.0.0", id="reached by name"),
        pytest.param({"reached_at": "127.0.0.1", "dns_hosts": ("dns1",)}, (), (), "0.0.0.0", id="reached by a tunnel"),
        pytest.param(
            {"reached_at": "192.0.2.1", "dns_addresses": ("2001:db8::1",)},
            ("2001:db8::1",),
            ("2001:db8::1",),
            "[::]",
            id="given",
        ),
    ],
)
def test_a_host_name_gets_its_dns_and_listen_addresses(
    changes: dict[str, t.Any], own: tuple[str, ...], expected: tuple[str, ...], listen: str
) -> None:
    one = spec(**BY_DNS, **changes)
    assert (one.dns_record_addresses, expected_addresses(one, BLANK)) == (own, expected)
    assert role_settings(one)["listen-peer-urls"] == [f"http://{listen}:2380"]


@pytest.mark.parametrize(
    ("changes", "listen", "clients"),
    [
        ({}, "http://10.0.0.1:2380", ["http://10.0.0.1:2379", "http://127.0.0.1:2379"]),
        ({"address": "fd00::1"}, "http://[fd00::1]:2380", ["http://[fd00::1]:2379", "http://[::1]:2379"]),
        ({"address": "etcd1.example.com"}, "http://0.0.0.0:2380", ["http://0.0.0.0:2379"]),
        ({"listen_address": "10.1.1.1"}, "http://10.1.1.1:2380", ["http://10.1.1.1:2379", "http://127.0.0.1:2379"]),
        ({"address": "127.0.0.1"}, "http://127.0.0.1:2380", ["http://127.0.0.1:2379"]),
    ],
)
def test_listen_urls_follow_from_the_addresses(changes: dict[str, t.Any], listen: str, clients: list[str]) -> None:
    own = role_settings(spec(**changes))
    assert own["listen-peer-urls"] == [listen]
    assert own["listen-client-urls"] == clients


def test_user_settings_override_defaults() -> None:
    made = desired_member(
        spec(settings={"data-dir": "/srv/etcd", "snapshot-count": 5, "advertise-client-urls": "http://lb:1"})
    )
    assert made.data_dir == "/srv/etcd"
    assert made.client_urls == ("http://lb:1",)
    assert made.environment["ETCD_DATA_DIR"] == "/srv/etcd"
    assert made.environment["ETCD_SNAPSHOT_COUNT"] == "5"


def test_another_unit_shows_in_the_environment() -> None:
    one, other = desired_member(spec()), desired_member(spec(user="db"))
    assert one.environment[DIGEST] == digest(one.unit)
    assert one.environment[DIGEST] != other.environment[DIGEST]


NAMES = st.from_regex(r"[a-z][a-z0-9-]{0,20}", fullmatch=True)
ADDRESSES = st.one_of(
    st.ip_addresses(v=4).filter(lambda ip: not (ip.is_unspecified or ip.is_multicast or ip.is_link_local)).map(str),
    st.ip_addresses(v=6).filter(lambda ip: not (ip.is_unspecified or ip.is_multicast or ip.is_link_local)).map(str),
    st.from_regex(r"[a-z][a-z0-9]{0,10}(\.[a-z]{2,8}){0,2}", fullmatch=True),
)
SOUND = st.fixed_dictionaries(
    {
        "name": NAMES,
        "address": ADDRESSES,
        "client_port": st.integers(1, 32767),
        "peer_port": st.integers(32768, 65535),
        "version": st.sampled_from(["3.4.23", "3.5.35", "3.6.16", "3.7.3"]),
        "token": st.text(st.characters(min_codepoint=32, max_codepoint=126), max_size=20),
        "settings": st.fixed_dictionaries(
            {}, optional={"snapshot-count": st.integers(1, 10**6), "enable-pprof": st.booleans()}
        ),
    }
)


@pytest.mark.long
@settings(max_examples=150)
@given(SOUND)
def test_valid_specs_always_get_the_guard(values: dict[str, t.Any]) -> None:
    one = spec(**values)
    assert errors_of(one) == []
    made = desired_member(one)
    own = ",".join(f"{one.name}={url}" for url in made.peer_urls)
    assert made.environment["ETCD_INITIAL_CLUSTER"] == own
    assert made.environment["ETCD_INITIAL_CLUSTER_STATE"] == "existing"
    assert made.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] == peer_url(one)
    assert made.environment["ETCD_NAME"] == one.name
    assert made.environment["ETCD_DATA_DIR"] == made.data_dir
    assert not any(key.startswith("ETCD_DISCOVERY") for key in made.environment)
    assert parse(render_quoted(made.environment)) == made.environment


@pytest.mark.parametrize(
    ("settings", "url"),
    [
        ({}, "http://10.0.0.1:2380"),
        ({"listen-peer-urls": "https://10.0.0.1:2380"}, "https://10.0.0.1:2380"),
        ({"listen-peer-urls": ["http://10.0.0.1:2379", "https://10.0.0.1:2380"]}, "https://10.0.0.1:2380"),
        ({"listen-peer-urls": ["https://10.0.0.1:1", "nonsense"]}, "http://10.0.0.1:2380"),
        ({"listen-peer-urls": ["http://127.0.0.1:2380", "https://10.0.0.1:2380"]}, "https://10.0.0.1:2380"),
        ({"listen-peer-urls": ["http://127.0.0.1:2380", "https://0.0.0.0:2380"]}, "https://10.0.0.1:2380"),
    ],
)
def test_the_peer_url_has_the_scheme_of_its_listener(settings: dict[str, t.Any], url: str) -> None:
    assert peer_url(spec(1, settings=settings)) == url


def test_remedies_for_variables_without_a_default() -> None:
    def errors(**changes: str) -> t.Any:
        return parse_member_spec("etcd1", "m1", {**VARIABLES, **changes})[1]

    tried(lambda: errors(address=""), lambda: errors(address="10.0.0.1"))
    tried(
        lambda: errors(version=""),
        lambda: errors(version="3.6.16"),
        mentions=["apt-get update", "etcd_install"],
    )
