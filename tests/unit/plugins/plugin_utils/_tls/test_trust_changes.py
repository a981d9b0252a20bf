# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.trust_changes import DesiredCas
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    DAY,
    NOW,
    OLD_CLIENT_CA,
    OLD_PEER_CA,
    blank_host,
    bundle,
    ca_texts,
    rotating_directory,
    running_member,
    with_extra_file,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired

BEFORE_ROTATION = running_member(clients=[OLD_CLIENT_CA], peers=[OLD_PEER_CA])
ROTATING = DesiredCas(rotating_directory().trusts() or {})
ROTATED = DesiredCas(Directory("/pki", texts=ca_texts()).trusts() or {})
NAME, OLD_NAME = (certificates.common_name(authority.certificate) for authority in (CLIENT_CA, OLD_CLIENT_CA))


def client_changes(cas: DesiredCas, observed: ObservedHost, **settings: str) -> list[PlannedChange]:
    changes = cas.list_changes(make_desired(1, settings=settings), {"etcd1": observed})
    return [change for change in changes if "clients" in change.subject]


def test_unchanged_cas_and_new_hosts_are_no_change() -> None:
    assert client_changes(ROTATED, running_member()) == client_changes(ROTATED, blank_host()) == []


def test_a_new_ca_is_named_with_its_creation_date() -> None:
    (change,) = client_changes(ROTATING, BEFORE_ROTATION)
    assert (change.code, change.warning) == ("ca-trust", "")
    assert NAME in change.description
    assert f"{NOW - 10 * DAY:%Y-%m-%d}" in change.description


def test_check_mode_does_not_name_a_ca_that_it_throws_away() -> None:
    (change,) = client_changes(dataclasses.replace(ROTATING, previewed_at=NOW - 10 * DAY), BEFORE_ROTATION)
    assert NAME not in change.description


def test_the_end_of_a_rotation_names_the_dropped_ca() -> None:
    (change,) = client_changes(ROTATED, running_member(clients=[CLIENT_CA, OLD_CLIENT_CA]))
    assert (change.code, change.warning) == ("ca-distrust", "")
    assert OLD_NAME in change.description


def test_the_cas_in_the_users_own_files_are_compared() -> None:
    observed = with_extra_file(running_member(), "/pki/company.crt", bundle(OLD_CLIENT_CA))
    changes = client_changes(DesiredCas(), observed, ETCD_TRUSTED_CA_FILE="/pki/company.crt")
    assert [change.code for change in changes] == ["ca-trust", "ca-distrust"]


def test_present_and_desired_files_get_the_names_of_their_cas() -> None:
    path = "/etc/etcd/tls/ca-0123456789ab.crt"
    names = ROTATING.name_files([make_desired(1, settings={"ETCD_TRUSTED_CA_FILE": path})], {"etcd1": BEFORE_ROTATION})
    assert names[BEFORE_ROTATION.running["ETCD_TRUSTED_CA_FILE"]] == f'"{OLD_NAME}"'
    assert set(names[path].split(" and ")) == {f'"{NAME}"', f'"{OLD_NAME}"'}
