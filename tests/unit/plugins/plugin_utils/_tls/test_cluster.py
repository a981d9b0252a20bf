# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The certificates and file corrections that a member needs."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, ObservedPath
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.cluster import (
    NeededCertificates,
    needed_certificates,
    previous_user,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    FOREIGN_CA,
    NOW,
    OLD_CLIENT_CA,
    OLD_PEER_CA,
    PEER_CA,
    PUBLIC_KEY,
    TLS_DIR,
    bundle,
    ca_texts,
    cluster_of,
    rotating_directory,
    running_member,
    tls_spec,
    with_extra_file,
    with_file,
    without_server,
)

DIRECTORY = Directory("/pki", texts=ca_texts())
MEMBER = running_member()
SERVICE_USER: dict[str, t.Any] = {"user": "etcd", "group": "etcd"}
WITH_OLD_GROUP = dataclasses.replace(
    MEMBER,
    directories=(
        ObservedPath("/etc/etcd", "root", "etcd", "0750"),
        ObservedPath("/var/lib/etcd", "old", "old", "0700"),
    ),
)

# The states of a member during a rotation.
TRUSTS_OLD_CAS = running_member(clients=[OLD_CLIENT_CA], peers=[OLD_PEER_CA])
TRUSTS_BOTH_CAS = running_member(clients=[OLD_CLIENT_CA, CLIENT_CA], peers=[OLD_PEER_CA, PEER_CA])
IS_ROTATED = running_member(clients=[CLIENT_CA, OLD_CLIENT_CA], peers=[PEER_CA, OLD_PEER_CA])
AWAITS_RESTART = dataclasses.replace(TRUSTS_OLD_CAS, certificates=IS_ROTATED.certificates)


def find_needed(
    host: ObservedHost, directory: Directory = DIRECTORY, *, complete: bool = True, **variables: t.Any
) -> NeededCertificates:
    return needed_certificates(*cluster_of(host, **variables), directory.trusts() or {}, NOW, complete=complete)


def test_a_member_with_valid_files_needs_nothing() -> None:
    needed = find_needed(with_file(MEMBER, "", key_group="etcd"), **SERVICE_USER)
    assert (needed.leaves, needed.expired, needed.unfinished, needed.changed) == ({}, False, False, False)


@pytest.mark.parametrize(
    ("host", "is_cross_signed", "complete", "leaves"),
    [
        pytest.param(TRUSTS_OLD_CAS, True, True, {"etcd1": ("server", "peer")}, id="cross-signed"),
        pytest.param(TRUSTS_OLD_CAS, False, True, {"etcd1": ()}, id="the new CA is not loaded"),
        pytest.param(TRUSTS_BOTH_CAS, False, True, {"etcd1": ("peer",)}, id="all members have loaded the new CA"),
        pytest.param(TRUSTS_BOTH_CAS, False, False, {}, id="an absent member may lack the new CA"),
    ],
)
def test_a_new_ca_only_signs_certificates_that_will_be_accepted(
    host: ObservedHost, is_cross_signed: bool, complete: bool, leaves: dict[str, tuple[str, ...]]
) -> None:
    needed = find_needed(host, rotating_directory(is_cross_signed=is_cross_signed), complete=complete)
    assert (needed.leaves, needed.unfinished) == (leaves, True)


@pytest.mark.parametrize(
    ("host", "complete", "may_drop", "unfinished"),
    [
        pytest.param(IS_ROTATED, True, True, False, id="all members are rotated"),
        pytest.param(with_file(IS_ROTATED, "server", text=""), True, True, False, id="only peer certificates count"),
        pytest.param(IS_ROTATED, False, False, False, id="a member is absent"),
        pytest.param(TRUSTS_BOTH_CAS, True, False, True, id="a member has an old certificate"),
        pytest.param(AWAITS_RESTART, True, False, True, id="a member has not loaded the new CA"),
    ],
)
def test_the_previous_peer_ca_stays_until_no_member_needs_it(
    host: ObservedHost, complete: bool, may_drop: bool, unfinished: bool
) -> None:
    needed = find_needed(host, rotating_directory(), complete=complete)
    assert (needed.changed, needed.unfinished) == (may_drop, unfinished)


def test_only_a_broken_certificate_is_replaced_before_the_plan() -> None:
    outdated = with_file(MEMBER, "peer.crt", text=certificates.sign(PEER_CA, PUBLIC_KEY, ["10.9.0.1"], NOW))
    broken = with_file(outdated, "server.crt", text="damaged")
    assert (find_needed(outdated).leaves, find_needed(outdated).expired) == ({"etcd1": ("peer",)}, False)
    assert find_needed(broken).expired
    assert not find_needed(without_server(broken)).expired


def test_a_problem_that_the_host_reports_is_the_reason_for_a_new_certificate() -> None:
    needed = find_needed(with_file(MEMBER, "peer.crt", problem="PROBLEM"))
    assert needed.leaves == {"etcd1": ("peer",)}
    assert needed.reasons["etcd1"].startswith("peer.crt PROBLEM")


def test_valid_certificates_are_replaced_before_the_first_start() -> None:
    needed = find_needed(without_server(MEMBER))
    assert needed.leaves == {"etcd1": ("server", "peer")}
    assert "interrupted" in needed.reasons["etcd1"]


def test_an_altered_ca_file_is_only_urgent_while_a_server_uses_it() -> None:
    altered = with_file(MEMBER, "ca-", text=bundle(FOREIGN_CA))
    assert find_needed(altered).expired
    assert not find_needed(dataclasses.replace(TRUSTS_OLD_CAS, certificates=altered.certificates)).expired


def test_the_plan_gives_one_cause_for_a_file() -> None:
    unreadable_ca_file = with_file(MEMBER, "ca-", text="damaged", problem="PROBLEM")
    assert find_needed(unreadable_ca_file).reasons["etcd1"].count(";") == 0
    with_new_certificates = find_needed(TRUSTS_OLD_CAS, rotating_directory())
    _cause, new_keys = with_new_certificates.reasons["etcd1"].split(";")
    assert "server.key" in new_keys


def test_a_key_that_the_service_cannot_read_is_corrected_before_the_plan() -> None:
    host = with_file(MEMBER, "server.crt", key_group="other")
    needed = find_needed(host, **SERVICE_USER)
    assert (needed.leaves, needed.expired) == ({"etcd1": ()}, True)
    assert not find_needed(without_server(host), **SERVICE_USER).expired
    assert not find_needed(host, user="").leaves


@pytest.mark.parametrize(
    ("path", "is_corrected"),
    [
        (f"{TLS_DIR}/peer.crt", True),
        (f"{TLS_DIR}/ca-0123456789ab.crt", True),
        (f"{TLS_DIR}/company.crt", False),
        ("/etc/other/tls/ca-0123456789ab.crt", False),
    ],
)
def test_unsafe_access_is_only_corrected_for_the_collections_files(path: str, is_corrected: bool) -> None:
    text = MEMBER.certificates[1].text
    needed = find_needed(with_extra_file(MEMBER, path, text, unsafe="UNSAFE"))
    assert needed.leaves == ({"etcd1": ()} if is_corrected else {})


@pytest.mark.parametrize(
    ("host", "variables", "user"),
    [
        pytest.param(WITH_OLD_GROUP, SERVICE_USER, "old", id="the group changes"),
        pytest.param(WITH_OLD_GROUP, {"user": "etcd", "group": "old"}, "", id="only the user changes"),
        pytest.param(WITH_OLD_GROUP, {"user": "", "group": ""}, "", id="no service user"),
        pytest.param(MEMBER, SERVICE_USER, "", id="the owner of the data is unknown"),
        pytest.param(dataclasses.replace(WITH_OLD_GROUP, process=None), SERVICE_USER, "", id="the server is down"),
        pytest.param(WITH_OLD_GROUP, {**SERVICE_USER, "config_dir": "/etc/other"}, "", id="other certificates"),
    ],
)
def test_the_previous_user_keeps_the_keys_only_while_it_needs_them(
    host: ObservedHost, variables: dict[str, t.Any], user: str
) -> None:
    assert previous_user(tls_spec(**variables), host) == user


def test_the_new_group_gets_the_keys_once_before_the_restart() -> None:
    assert find_needed(WITH_OLD_GROUP, **SERVICE_USER).leaves == {"etcd1": ()}
    prepared = with_file(with_file(WITH_OLD_GROUP, "server.crt", key_group="etcd"), "peer.crt", key_group="etcd")
    needed = find_needed(prepared, **SERVICE_USER)
    assert (needed.leaves, needed.unfinished) == ({}, True)
