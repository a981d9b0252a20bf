# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import FILE_DIGEST
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.flags import parse_flags, with_absolute_paths


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ([], {}),
        (["--name=n1"], {"ETCD_NAME": "n1"}),
        (["-name", "n1", "--data-dir", "/d"], {"ETCD_NAME": "n1", "ETCD_DATA_DIR": "/d"}),
        (["--enable-pprof", "--name", "n1"], {"ETCD_ENABLE_PPROF": "true", "ETCD_NAME": "n1"}),
        (["--enable-pprof"], {"ETCD_ENABLE_PPROF": "true"}),
        (["--enable-pprof=false"], {"ETCD_ENABLE_PPROF": "false"}),
        (["--name=a=b"], {"ETCD_NAME": "a=b"}),
        (["--name", "a", "--name", "b"], {"ETCD_NAME": "b"}),
        (["stray", "--", "-"], {}),
    ],
)
def test_flags_are_parsed_into_variables(words: list[str], expected: dict[str, str]) -> None:
    assert parse_flags(words) == expected


def test_relative_paths_are_resolved_against_the_working_directory() -> None:
    relative = parse_flags(
        ["--cert-file=./tls/kv.crt", "--peer-key-file=/tls/kv.key", "--wal-dir=log", "--log-outputs=stderr, kv.log"]
    )
    sockets = {"ETCD_LISTEN_CLIENT_URLS": "http://127.0.0.1:2379,unix://kv.sock:0,unix:///run/kv.sock"}
    assert with_absolute_paths({**relative, **sockets, "ETCD_NAME": "kv", "ETCD_CRL_FILE": ""}, "/opt/kv") == {
        "ETCD_LISTEN_CLIENT_URLS": "http://127.0.0.1:2379,unix:///opt/kv/kv.sock:0,unix:///run/kv.sock",
        "ETCD_CERT_FILE": "/opt/kv/tls/kv.crt",
        "ETCD_PEER_KEY_FILE": "/tls/kv.key",
        "ETCD_WAL_DIR": "/opt/kv/log",
        "ETCD_LOG_OUTPUTS": "stderr,/opt/kv/kv.log",
        "ETCD_NAME": "kv",
        "ETCD_CRL_FILE": "",
    }


def test_digests_of_files_are_no_paths() -> None:
    """A server that is being adopted already has them."""
    digests = {f"{FILE_DIGEST}TRUSTED_CA_FILE": "a6fd3296a325b0f2"}
    assert with_absolute_paths(digests, "/") == digests
