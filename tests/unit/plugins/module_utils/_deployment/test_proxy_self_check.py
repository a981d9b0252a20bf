# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that no gRPC proxy is left in a loop of exits because it cannot connect to itself."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")

from cryptography import x509

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.flags import parse_flags
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import proxy
from ansible_collections.quorum.etcd.tests.unit.support import pki
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import LISTEN, Host

OWN_URL = "https://192.0.2.1:2379"
CLIENT_CA, OTHER_CA = pki.make_issuer("clients"), pki.make_issuer("other")


def make_unit(
    directory: Path,
    issuer: pki.Issuer = CLIENT_CA,
    name: str = LISTEN[0],
    usages: t.Sequence[x509.ObjectIdentifier] = pki.SERVER_AND_CLIENT,
    url: str = OWN_URL,
    is_expired: bool = False,
) -> str:
    """Write the files of a proxy that admits the clients of ``CLIENT_CA``, and return its unit."""
    key, validity = pki.make_key(), pki.from_now(-pki.HOUR, pki.DAY)
    extensions = (pki.alternative_names(name), x509.ExtendedKeyUsage(usages))
    own_validity = pki.from_now(-pki.DAY, -pki.HOUR) if is_expired else validity
    certificate = issuer.sign(pki.make_subject("proxy"), key.public_key(), own_validity, *extensions)
    files = {
        "cert-file": pki.encode_certificate(certificate),
        "key-file": pki.encode_key(key),
        "trusted-ca-file": pki.encode_certificate(CLIENT_CA.sign_ca(CLIENT_CA, validity)),
    }
    for flag, content in files.items():
        (directory / flag).write_bytes(content)
    credentials = "".join(f"LoadCredential={flag}:{directory / flag}\n" for flag in files)
    return f"[Service]\nType=simple\n{credentials}ExecStart=/bin/etcd grpc-proxy start --advertise-client-url={url}\n"


@pytest.mark.parametrize(
    ("certificate", "advertised"),
    [
        ({}, OWN_URL),
        ({"issuer": OTHER_CA}, ""),
        ({"name": "proxy.example.com"}, ""),
        ({"usages": pki.SERVER_AND_CLIENT[:1]}, ""),
        ({"issuer": OTHER_CA, "url": "https://proxy.example.com:2379"}, "https://proxy.example.com:2379"),
        ({"is_expired": True}, OWN_URL),
        ({"is_expired": True, "usages": pki.SERVER_AND_CLIENT[:1]}, ""),
    ],
    ids=["accepted", "other CA", "other name", "only for servers", "chosen URL", "expired", "expired, for servers"],
)
def test_a_proxy_does_not_advertise_a_listen_address_at_which_it_rejects_itself(
    tmp_path: Path, certificate: dict[str, t.Any], advertised: str
) -> None:
    host, unit = Host(), make_unit(tmp_path, **certificate)
    proxy.ensure_running(host.world(), unit, LISTEN, timeout=5)
    assert parse_flags(proxy.exec_start_words(host.loaded or ""))["ETCD_ADVERTISE_CLIENT_URL"] == advertised

    assert not proxy.ensure_running(host.world(), unit, LISTEN, timeout=5).actions
    observed = proxy.observe_proxy(host.world(dry=True))
    assert observed is not None
    assert (observed.unit_digest, observed.outdated) == (proxy.unit_digest(unit), False)


@pytest.mark.parametrize(
    "cause", [{"url": "https://192.0.2.9:2379"}, {"is_expired": True}], ids=["chosen URL", "expired certificate"]
)
def test_a_proxy_that_exits_after_its_self_check_fails_the_task(tmp_path: Path, cause: dict[str, t.Any]) -> None:
    class ExitingHost(Host):
        def observe(self, pid: int) -> t.Any:
            return super().observe(pid) if self.monotonic() < started + 5 else None

    host = ExitingHost()
    started = host.monotonic()
    with pytest.raises(ServerFailed):
        proxy.ensure_running(host.world(), make_unit(tmp_path, **cause), LISTEN, timeout=15)
