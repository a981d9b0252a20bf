# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.application import ClientCertificate, issue_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import NOW, PUBLIC_KEY, ca_texts


def test_a_user_name_may_have_up_to_64_bytes() -> None:
    assert ClientCertificate.validated("ü" * 32, (), "client.crt", "ca.crt").user == "ü" * 32
    with pytest.raises(InvalidInput, match="64"):
        ClientCertificate.validated("ü" * 32 + "a", (), "client.crt", "ca.crt")


@pytest.mark.parametrize(
    ("public_key", "is_kept"),
    [(PUBLIC_KEY, True), (certificates.make_key()[1], False), (None, False)],
    ids=["the same key", "another key", "no key"],
)
def test_a_certificate_is_only_kept_with_its_key(public_key: str | None, is_kept: bool) -> None:
    directory = Directory("", texts=ca_texts())
    wanted = ClientCertificate("app", (), "client.crt", "ca.crt")
    present = issue_files(wanted, {}, PUBLIC_KEY, directory, directory.for_clients(), NOW).texts
    assert (
        issue_files(wanted, present, public_key, directory, directory.for_clients(), NOW).texts == present
    ) == is_kept
