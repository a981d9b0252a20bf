# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.client_ca import compare_client_cas
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Trust
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    NOW,
    OLD_CLIENT_CA,
    bundle,
)

DESIRED = Trust(CLIENT_CA.certificate, (), crossed=False, text=bundle(CLIENT_CA))


def test_the_ca_of_a_new_cluster_is_no_change() -> None:
    assert compare_client_cas([], DESIRED) == (False, (), frozenset())


def test_a_renewed_ca_is_no_change() -> None:
    assert compare_client_cas([bundle(certificates.renew_ca(CLIENT_CA, NOW))], DESIRED) == (False, (), frozenset())


def test_a_replaced_ca_is_named_once() -> None:
    old_name = certificates.common_name(OLD_CLIENT_CA.certificate)
    assert compare_client_cas([bundle(OLD_CLIENT_CA)] * 2, DESIRED) == (
        True,
        (old_name,),
        frozenset([certificates.key_digest(OLD_CLIENT_CA.certificate)]),
    )
