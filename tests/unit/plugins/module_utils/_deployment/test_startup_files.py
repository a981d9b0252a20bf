# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import diff_environments
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import startup_files

ENVIRONMENT = {
    "ETCD_TRUSTED_CA_FILE": "/pki/clients.pem",
    "ETCD_PEER_TRUSTED_CA_FILE": "/pki/peers.pem",
    "ETCD_PEER_CERT_FILE": "/pki/own.pem",
    "ETCD_AUTH_TOKEN": "jwt,pub-key=/pki/token.pub,priv-key=/pki/token.key,sign-method=RS256",
}
FILES = ("clients.pem", "peers.pem", "own.pem", "token.pub", "token.key")


@pytest.fixture
def on_host(tmp_path: Path) -> t.Callable[[str], str]:
    """Create the files, and return a function that maps a path in the server's container to the path on the host."""
    for name in FILES:
        (tmp_path / name).write_text("a")
        os.utime(tmp_path / name, (1, 1))
    return lambda path: path.replace("/pki", str(tmp_path))


@pytest.mark.parametrize(
    ("name", "noticed"), [(name, name != "own.pem") for name in FILES]
)  # a certificate is read for each connection
def test_a_file_that_changed_since_the_start_is_found(
    tmp_path: Path, on_host: t.Callable[[str], str], name: str, noticed: bool
) -> None:
    started = {**ENVIRONMENT, **startup_files.digests(ENVIRONMENT, on_host)}
    (tmp_path / name).write_text("a")
    os.utime(tmp_path / name, (1, 1))
    assert startup_files.find_changed_files(started, on_host) == ()
    (tmp_path / name).write_text("b")
    assert startup_files.find_changed_files(started, on_host) == ((f"/pki/{name}",) if noticed else ())
    now = {**ENVIRONMENT, **startup_files.digests(ENVIRONMENT, on_host)}
    assert len(diff_environments(started, now)) == noticed
    assert startup_files.find_changed_files(now, on_host) == ()


def test_a_secret_key_is_known_by_its_time_alone(tmp_path: Path, on_host: t.Callable[[str], str]) -> None:
    before = startup_files.digests(ENVIRONMENT, on_host)
    (tmp_path / "token.key").write_text("b")
    os.utime(tmp_path / "token.key", (1, 1))
    assert startup_files.digests(ENVIRONMENT, on_host) == before


def test_a_file_without_a_known_digest_is_not_a_change(tmp_path: Path, on_host: t.Callable[[str], str]) -> None:
    """A file that is gone, or one that this host does not see; and a server that was started without digests."""
    started = {**ENVIRONMENT, **startup_files.digests(ENVIRONMENT, on_host)}
    assert startup_files.find_changed_files(ENVIRONMENT, on_host) == ()
    assert diff_environments(ENVIRONMENT, started, ignore=()) == ()
    for name in FILES:
        (tmp_path / name).unlink()
    assert startup_files.digests(ENVIRONMENT, on_host) == {}
    assert startup_files.find_changed_files(started, on_host) == ()
    assert diff_environments(started, ENVIRONMENT, ignore=()) == ()
