# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that input above each limit in ``docs/guides/modules.md`` is refused with little memory and time."""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import gzip
import http.server
import itertools
import json
import multiprocessing
import re
import resource
import tarfile
import threading
import typing as t
import zipfile
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.action import kv
from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats import streams
from ansible_collections.quorum.etcd.plugins.module_utils._client import client
from ansible_collections.quorum.etcd.plugins.module_utils._client.keys import decode_value
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.write import KeyRequest, change_keys
from ansible_collections.quorum.etcd.plugins.module_utils._core import limits
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import MAX_VARIABLE_BYTES
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases import archive, sources
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.download import UrlFetcher
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.arguments import find_argument_errors
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import MAX_TLS_NAMES_CHARACTERS
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections
from ansible_collections.quorum.etcd.tests.tools.environment import ROOT
from ansible_collections.quorum.etcd.tests.unit.support.desired import errors_of, setting_errors_of, spec
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import database

MIB = 1 << 20
CPU_SECONDS = 15
UNITS = {"KiB": 1 << 10, "MiB": MIB, "levels": 1, "keys": 1}

Reply = tuple[int | None, t.Iterable[bytes]]


@contextlib.contextmanager
def serving(reply: t.Callable[[t.Any], Reply]) -> t.Iterator[str]:
    """Yield the URL of a server on loopback, for which ``reply`` maps a request to a length and the body's blocks."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            length, blocks = reply(json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}"))
            self.send_response(200)
            if length is not None:
                self.send_header("Content-Length", str(length))
            self.end_headers()
            with contextlib.suppress(ConnectionError):
                self.wfile.writelines(blocks)

        def do_GET(self) -> None:
            self.do_POST()

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def endless(length: int | None) -> t.Callable[[t.Any], Reply]:
    return lambda _request: (length, itertools.repeat(b" " * MIB))


def page_of(count: int, keys: int, value_bytes: int) -> Reply:
    entry = {"key": "YQ==", "value": base64.b64encode(bytes(value_bytes)).decode()}
    encoded = json.dumps(entry).encode()
    return None, [b'{"count": %d, "kvs": [' % count, *[encoded, b","] * (keys - 1), encoded, b"]}"]


def read_prefix(reply: t.Callable[[t.Any], Reply]) -> client.KeyPage:
    with serving(reply) as url:
        return client.connect(url, Connection(timeout=120), transport="gateway").get_prefix(b"a")


def raise_first(errors: t.Sequence[str]) -> None:
    if errors:
        raise InvalidInput(errors[0])


def many_names(_directory: Path) -> None:
    names = tuple(f"host-{number}.clients.etcd.example.test" for number in range(4000))
    raise_first(errors_of(spec(tls_names=names, connections=Connections(files=True))))


def large_certificate(directory: Path) -> None:
    with (directory / "server.crt").open("wb") as file:
        file.truncate(1 << 32)
    environment = {"ETCD_CERT_FILE": str(directory / "server.crt"), "ETCD_KEY_FILE": str(directory / "server.key")}
    raise_first([file.problem for file in certificates.observed_certificates([environment], str(directory), str)])


def large_release(directory: Path) -> None:
    with serving(endless(10**12)) as url:
        UrlFetcher(60).save(url, str(directory / "release"), limit=sources._MAX_ARCHIVE_BYTES)


def large_binary(directory: Path) -> None:
    header = tarfile.TarInfo("top/etcd")
    header.size = 1 << 32
    (directory / "release").write_bytes(gzip.compress(header.tobuf()))
    archive.unpack(str(directory / "release"), str(directory / "unpacked"), "top", ["etcd"])


def endless_checksums(_directory: Path) -> None:
    with serving(endless(None)) as url:
        UrlFetcher(60).read(url, limit=sources._MAX_SUMS_BYTES)


def nested_backup(directory: Path) -> None:
    content = database()
    for _level in range(200):
        content = gzip.compress(content)
    (directory / "backup").write_bytes(content)
    list(streams.walk(str(directory / "backup"), str(directory)))


def large_zip_entry(directory: Path) -> None:
    with zipfile.ZipFile(directory / "backup", "w", zipfile.ZIP_BZIP2) as zipped:
        zipped.writestr("db", b"")
        zipped.getinfo("db").file_size = 1 << 30
    list(streams.walk(str(directory / "backup"), str(directory)))


def large_setting(_directory: Path) -> None:
    raise_first(setting_errors_of({"cors": "a" * MIB}))


def large_value_on_host(_directory: Path) -> None:
    change_keys([], KeyRequest("/a", {"image": "a" * 100 * MIB}), check_mode=False)


def large_value_on_controller(_directory: Path) -> None:
    action = kv.ActionModule(mock.Mock(), mock.Mock(), mock.Mock(), mock.Mock(), mock.Mock(), None)
    with mock.patch.object(action, "call"):
        action.act({"data": {"/a": "small", "/b": "a" * 100 * MIB}}, {})


def many_keys(_directory: Path) -> None:
    read_prefix(lambda _request: page_of(10**7, 100, 1))


def many_values(_directory: Path) -> None:
    read_prefix(lambda _request: page_of(10**5, 4, MIB))


def nested_value(_directory: Path) -> None:
    decode_value(client.KeyValue(b"/a", b"[" * 100_000 + b"]" * 100_000, 1, 1, 1), "json")


def nested_variable(_directory: Path) -> None:
    users = "{a: " + "[" * 900 + "]" * 900 + "}"
    raise_first(find_argument_errors({"etcd_users": {"type": "dict"}}, {"etcd_users": users}))


def announced_reply(_directory: Path) -> None:
    read_prefix(endless(10**12))


def endless_reply(_directory: Path) -> None:
    read_prefix(endless(None))


@dataclasses.dataclass(frozen=True)
class Case:
    """A row of the table, and input that exceeds its limit. ``cause`` tells this error from other errors."""

    row: str
    limit: int
    exceed: t.Callable[[Path], None]
    cause: str
    memory_bytes: int = 64 * MIB


CASES = [
    Case("Names in", MAX_TLS_NAMES_CHARACTERS, many_names, "etcd_tls_names"),
    Case("Certificate file", certificates._MAX_FILE_CHARACTERS, large_certificate, "1 MiB"),
    Case("Release archive", sources._MAX_ARCHIVE_BYTES, large_release, "512 MiB"),
    Case("Binary in", archive._MAX_BINARY_BYTES, large_binary, "size"),
    Case("`SHA256SUMS`", sources._MAX_SUMS_BYTES, endless_checksums, "1 MiB"),
    Case("Archives inside", streams._MAX_DEPTH, nested_backup, "8 times"),
    Case("Entry of", streams._MAX_UNSTREAMED_BYTES, large_zip_entry, "deflate"),
    Case("Name and value", MAX_VARIABLE_BYTES, large_setting, "cors"),
    Case("Key with", limits.MAX_KEY_VALUE_CHARACTERS, large_value_on_host, "32 MiB", 150 * MIB),
    Case("Key with", limits.MAX_KEY_VALUE_CHARACTERS, large_value_on_controller, "32 MiB", 150 * MIB),
    Case("Keys that", client.MAX_KEYS, many_keys, "100000"),
    Case("Values that", client.MAX_VALUE_BYTES, many_values, "256 MiB", 400 * MIB),
    Case("Nesting of a JSON", limits.MAX_NESTING_LEVELS, nested_value, "100 levels"),
    Case("Nesting of a variable", limits.MAX_NESTING_LEVELS, nested_variable, "100 levels"),
    Case("Reply of", limits.MAX_REPLY_BYTES, announced_reply, "128 MiB"),
    Case("Reply of", limits.MAX_REPLY_BYTES, endless_reply, "128 MiB", 350 * MIB),
]


def exceed_with_caps(case: Case, directory: Path) -> None:
    """Run a case in a child process, which may allocate ``memory_bytes`` more than it has inherited."""
    (used_kib,) = re.findall(r"VmData:\s*(\d+)", Path("/proc/self/status").read_text())
    resource.setrlimit(resource.RLIMIT_DATA, (int(used_kib) * 1024 + case.memory_bytes,) * 2)
    resource.setrlimit(resource.RLIMIT_CPU, (CPU_SECONDS, CPU_SECONDS))
    with pytest.raises(QuorumError, match=case.cause):
        case.exceed(directory)


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.exceed.__name__)
def test_input_above_a_limit_is_refused_quickly(case: Case, tmp_path: Path) -> None:
    child = multiprocessing.get_context("fork").Process(target=exceed_with_caps, args=(case, tmp_path))
    child.start()
    child.join()
    assert child.exitcode == 0


def test_the_table_states_the_tested_limits() -> None:
    rows = re.findall(r"(?m)^\| (.*?) \| ([\d,]+) (\w+) \|", (ROOT / "docs/guides/modules.md").read_text())
    for subject, number, unit in rows:
        tested = {case.limit for case in CASES if subject.startswith(case.row)}
        assert tested == {int(number.replace(",", "")) * UNITS[unit]}, subject
    assert len(rows) == len({case.row for case in CASES})


def test_a_page_that_is_too_large_is_read_in_parts() -> None:
    def reply(request: t.Any) -> Reply:
        limit = int(request["limit"])
        return (10**12, []) if limit > 20 else page_of(100, limit, 1)

    assert len(read_prefix(reply).entries) == 100


def test_a_nested_reply_is_not_from_etcd() -> None:
    with pytest.raises(QuorumError, match="KV/Range"):
        read_prefix(lambda _request: (None, [b"[" * 100_000]))


def test_the_limit_of_nesting_is_exact() -> None:
    levels = limits.MAX_NESTING_LEVELS
    assert limits.parse_json("[" * levels + "]" * levels)
    with pytest.raises(limits.NestedTooDeeply):
        limits.parse_json('{"a":' + "[" * levels + "]" * levels + "}")


def test_a_certificate_with_the_most_names_is_observed(tmp_path: Path) -> None:
    text = "-----BEGIN CERTIFICATE-----\n" + ("A" * 64 + "\n") * 1000 + "-----END CERTIFICATE-----\n"
    (tmp_path / "server.crt").write_text(text)
    environment = {"ETCD_CERT_FILE": str(tmp_path / "server.crt"), "ETCD_KEY_FILE": str(tmp_path / "server.key")}
    (observed,) = certificates.observed_certificates([environment], str(tmp_path), str)
    assert observed.text == text
