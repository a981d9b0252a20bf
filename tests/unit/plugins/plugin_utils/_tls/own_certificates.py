# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the observation of a member that has the user's own certificates."""

from __future__ import annotations

import datetime as dt
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedCertificate,
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates

NOW = dt.datetime.now(dt.timezone.utc)
SETTINGS = {
    "listen-client-urls": "https://0.0.0.0:2379",
    "advertise-client-urls": "https://etcd1.example.com:2379",
    "cert-file": "/pki/server.crt",
    "key-file": "/pki/server.key",
    "trusted-ca-file": "/pki/ca.crt",
}
AUTHORITY, OTHER = (certificates.generate_ca("company", NOW) for _number in range(2))
SPEC = MemberSpec(
    host="etcd1",
    cluster="etcd",
    name="etcd1",
    address="10.0.0.1",
    version="3.6.16",
    release="/opt/etcd/3.6.16",
    data_dir="/var/lib/etcd",
    config_dir="/etc/etcd",
    service="etcd",
    machine="m",
    settings=SETTINGS,
)


def signed(*names: str, authority: certificates.SigningCA = AUTHORITY, **options: t.Any) -> str:
    return certificates.sign(authority, certificates.make_key()[1], names or ("etcd1.example.com",), NOW, **options)


def observed(text: str, problem: str = "", *, running: bool = False) -> ObservedHost:
    found = (
        ObservedCertificate("/pki/server.crt", text, ("cert-file",), problem),
        ObservedCertificate("/pki/ca.crt", certificates.to_pem(AUTHORITY.certificate), ("trusted-ca-file",)),
    )
    environment = desired_member(SPEC).environment
    return ObservedHost(
        nonce="",
        system=ObservedSystem("m", "10.0.0.1", ("10.0.0.1",), "amd64", "Debian", "Debian", "12", "systemd"),
        service=ObservedService("etcd", exists=running),
        files=ObservedFiles(),
        data=ObservedData("/var/lib/etcd", "", "absent"),
        process=ObservedProcess(1, "/opt/etcd", environment, 0.0) if running else None,
        certificates=found,
    )
