# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.config_file import parse_file
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.flags import parse_flags


def parse(text: str) -> dict[str, str]:
    return parse_file(text.encode())


FILE = """\
# This is the configuration file for the etcd server.
name: 'default'
data-dir: /var/lib/etcd   # where
wal-dir:
snapshot-count: 10000
"quota-backend-bytes": "8589934592"
listen-client-urls: "http://10.0.0.1:2379,http://127.0.0.1:2379"
initial-cluster-token: 'it''s'
log-outputs: [stderr, '/var/log/etcd.log']  # both
cipher-suites:
  - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
  - "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
discovery-srv: ~
client-transport-security:
  cert-file: /tls/server.pem
  client-cert-auth: true
peer-transport-security:
  # of the peers
  cert-file: /tls/peer.pem
  allowed-cn: member
  trusted-ca-file:
unknown-section:
  cert-file: /not/this
metrics: extensive
"""


def test_parse_file() -> None:
    assert parse(FILE) == {
        "ETCD_NAME": "default",
        "ETCD_DATA_DIR": "/var/lib/etcd",
        "ETCD_SNAPSHOT_COUNT": "10000",
        "ETCD_QUOTA_BACKEND_BYTES": "8589934592",
        "ETCD_LISTEN_CLIENT_URLS": "http://10.0.0.1:2379,http://127.0.0.1:2379",
        "ETCD_INITIAL_CLUSTER_TOKEN": "it's",
        "ETCD_LOG_OUTPUTS": "stderr,/var/log/etcd.log",
        "ETCD_CIPHER_SUITES": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
        "ETCD_CERT_FILE": "/tls/server.pem",
        "ETCD_CLIENT_CERT_AUTH": "true",
        "ETCD_PEER_CERT_FILE": "/tls/peer.pem",
        "ETCD_PEER_CERT_ALLOWED_CN": "member",
        "ETCD_METRICS": "extensive",
    }


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        *((word, "true") for word in ("true", "True", "yes", "YES", "on", "On", "y")),
        *((word, "false") for word in ("false", "no", "No", "off", "OFF", "n")),
        ("yes  # from clients", "true"),
        ("'yes'", "yes"),
        ("yEs", "yEs"),
        ("8_589_934_592", "8589934592"),
        ('\'{"maxsize": 1, "compress": true}\'', '{"maxsize": 1, "compress": true}'),
        ('"{\\"maxsize\\": 1}"  # megabytes', '{"maxsize": 1}'),
        ("0x10", "16"),
        ("8e9", "8000000000"),
        ("8.589934592e+09", "8589934592"),
        ("'8e9'", "8e9"),
        ("0.5", "0.5"),
        ("12e45678", "12e45678"),
        ("10s", "10s"),
        ("10.0.0.1", "10.0.0.1"),
    ],
)
def test_values_are_read_as_etcd_reads_them(written: str, expected: str) -> None:
    """The text ``yes`` is a boolean in its file, and an error in a variable."""
    text = f"client-transport-security:\n  client-cert-auth: {written}\n"
    assert parse(text) == {"ETCD_CLIENT_CERT_AUTH": expected}
    if expected in ("true", "false") and len(written) > 1:
        assert yaml.safe_load(text)["client-transport-security"]["client-cert-auth"] is (expected == "true")


@pytest.mark.parametrize(
    "text",
    [
        "listen-client-urls: http://10.0.0.1:2379,\n  http://127.0.0.1:2379\nname: n1\n",
        "initial-cluster: >-\n  n1=http://10.0.0.1:2380,\n  n2=http://10.0.0.2:2380\nname: n1\n",
        "log-outputs: [stderr,  # for the journal\n  /var/log/etcd.log\n]\nname: n1  # or [n2\nmetrics: basic\n",
        "client-transport-security: {cert-file: /x.crt, cipher-suites: [A, B], client-cert-auth: yes}\nname: n1\n",
        "peer-transport-security: {\n  cert-file: /x.crt,\n  # the key\n  key-file: /x.key\n}\nname: n1\n",
    ],
)
def test_values_may_take_several_lines_or_be_in_braces(text: str) -> None:
    sections = {"client-transport-security": "", "peer-transport-security": "peer-"}
    expected = {}
    for name, value in yaml.safe_load(text).items():
        for key, item in value.items() if isinstance(value, dict) else [(name, value)]:
            plain = ",".join(item) if isinstance(item, list) else str(item).lower() if item is True else item
            expected[f"{sections.get(name, '')}{key}"] = plain
    assert parse(text) == parse_flags([f"--{name}={value}" for name, value in expected.items()])


def test_yaml_aliases_are_resolved() -> None:
    text = """
name: &own n1
initial-cluster-token: *own
client-transport-security: &certificates
  cert-file: /a.crt
  key-file: /a.key
peer-transport-security: *certificates
log-level: info
"""
    plain = yaml.safe_dump(json.loads(json.dumps(yaml.safe_load(text))))
    assert "&" not in plain
    assert parse(text) == parse(plain)
    assert parse(text)["ETCD_PEER_KEY_FILE"] == "/a.key"


def test_keys_of_the_file_map_to_the_names_of_flags() -> None:
    """Etcd ignores flags for TLS outside of their sections, and knows others by another name."""
    text = """
    # all of it is indented
        cert-file: /not/this.crt
        client-cert-auth: true
        peer-auto-tls: true
        experimental-snapshot-catchup-entries: 1
        experimental-snapshot-catch-up-entries: 900
        self-signed-cert-validity: 2
        socket-options:
          reuse-port: true
        client-transport-security:
          allowed-hostname: kv.example
        peer-transport-security:
          cert-file: /tls/peer.crt
    """
    assert parse(text) == {
        "ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES": "900",
        "ETCD_SELF_SIGNED_CERT_VALIDITY": "2",
        "ETCD_SOCKET_REUSE_PORT": "true",
        "ETCD_CLIENT_CERT_ALLOWED_HOSTNAME": "kv.example",
        "ETCD_PEER_CERT_FILE": "/tls/peer.crt",
    }


def test_parse_json() -> None:
    settings = {
        "name": "n1",
        "snapshot-count": 10000,
        "log-outputs": ["stderr"],
        "wal-dir": None,
        "peer-transport-security": {"client-cert-auth": True},
        "unknown-section": {"cert-file": "/not/this"},
    }
    assert parse(json.dumps(settings)) == {
        "ETCD_NAME": "n1",
        "ETCD_SNAPSHOT_COUNT": "10000",
        "ETCD_LOG_OUTPUTS": "stderr",
        "ETCD_PEER_CLIENT_CERT_AUTH": "true",
    }


@pytest.mark.parametrize("text", ["", "7", "[1]", "nonsense", "{", "- a\n- b", "\0\n:\n: x", "name:novalue"])
def test_parse_invalid_file(text: str) -> None:
    assert parse(text) == {}


@pytest.mark.parametrize(
    "section", ["{<<: *tls, key-file: /b.key}", "\n  <<: *tls\n  key-file: /b.key", "{<<: [{key-file: /b.key}, *tls]}"]
)
def test_yaml_merge_keys_are_resolved(section: str) -> None:
    text = (
        f"client-transport-security: &tls\n  cert-file: /a.crt\n  key-file: /a.key\npeer-transport-security: {section}"
    )
    assert parse(text) == {
        "ETCD_CERT_FILE": "/a.crt",
        "ETCD_KEY_FILE": "/a.key",
        "ETCD_PEER_CERT_FILE": "/a.crt",
        "ETCD_PEER_KEY_FILE": "/b.key",
    }


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        (r'"a\tb"', "a\tb"),
        (r'"caf\u00e9\x21"', "caf\u00e9!"),
        ("0755", "493"),
        ("1:30", "1:30"),
        ("2026-01-01", "2026-01-01"),
        ("\tn1\t# after tabs", "n1"),
        ("n1\n---\nname: n2", "n1"),
        ("!!python/name:os.system n1", "n1"),
    ],
)
def test_yaml_scalars_become_strings(written: str, expected: str) -> None:
    assert parse(f"name: {written}\n") == {"ETCD_NAME": expected}


@pytest.mark.parametrize(
    "text",
    [
        "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(60)),
        "a0: &a0 {x: y}\n" + "".join(f"a{n + 1}: &a{n + 1} {{<<: [*a{n}, *a{n}]}}\n" for n in range(60)),
        "name: &loop [*loop]",
        "name:\n" + "- " * 2000 + "x",
        "name: " + "x" * 300_000,
    ],
    ids=["aliases", "merges", "cycle", "depth", "size"],
)
def test_documents_that_would_exhaust_the_parser_have_no_settings(text: str) -> None:
    assert parse(text) == {}


def test_a_whole_number_in_json_may_have_an_exponent() -> None:
    assert parse('{"quota-backend-bytes": 8e9}') == {"ETCD_QUOTA_BACKEND_BYTES": "8000000000"}
