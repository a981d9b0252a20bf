# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import datetime as dt
import functools
import itertools
import os
import shutil
import stat
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls import key_switch
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.certificates import (
    Reader,
    observed_certificates,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.install_files import FilesRequest, install_files
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.unit.support.key_replacement import (
    certify,
    install_until,
    read_files,
    run_command,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")

OLD_CA, NEW_CA = (certificates.generate_ca(name, dt.datetime.now(dt.timezone.utc)) for name in ("old", "new"))
install = functools.partial(install_files, run=run_command, check_mode=False)


@pytest.fixture
def tls(tmp_path: Path) -> Path:
    """Return a directory with a key and its certificate from the old CA."""
    install(certify(FilesRequest(str(tmp_path / "tls"), keys=("server",)), OLD_CA))
    return tmp_path / "tls"


def replacement(tls: Path) -> FilesRequest:
    return FilesRequest(str(tls), keys=("server",), replace_keys=("server",))


def has_pair(tls: Path) -> bool:
    return certificates.is_pair((tls / "server.crt").read_text(), (tls / "server.key").read_text())


@pytest.mark.long
def test_the_key_and_the_certificate_match_after_every_interruption(tls: Path, tmp_path: Path) -> None:
    old_key = (tls / "server.key").read_text()
    signed = certify(replacement(tls), NEW_CA)
    issuers = []
    for changes in itertools.count():
        copy = Path(shutil.copytree(tls, tmp_path / str(changes) / "tls"))
        is_finished = install_until(dataclasses.replace(signed, path=str(copy)), changes)
        assert has_pair(copy), changes
        is_new = certificates.has_issued(NEW_CA.certificate, (copy / "server.crt").read_text())
        issuers.append(is_new)

        # The next run replaces an old key. With a new key, it only has a step if the observation reports a fault.
        (observed,) = observed_certificates([], str(copy.parent), str, Reader.named(Owner.current().user))
        assert not observed.problem
        if not is_new:
            install(certify(replacement(copy), NEW_CA))
        elif observed.unsafe:
            assert install(FilesRequest(str(copy), keys=("server",)))["changed"]
        assert has_pair(copy)
        assert old_key not in read_files(copy).values()
        modes = {path.name: path.lstat().st_mode for path in copy.iterdir() if path.name != ".lock"}
        assert modes == {"server.crt": stat.S_IFREG | 0o644, "server.key": stat.S_IFREG | 0o600}, changes
        if is_finished:
            break
    assert issuers == sorted(issuers)
    assert min(issuers.count(False), issuers.count(True)) > 3


def interrupt_with_links(tls: Path) -> None:
    """Replace the key, but stop while both files are links."""
    signed = certify(replacement(tls), NEW_CA)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(key_switch, "finish_switch", lambda _stem: None)
        with pytest.raises(Refused, match="symbolic link"):
            install(signed)
    assert (tls / "server.crt").is_symlink()


def test_check_mode_reads_the_files_of_an_interrupted_switch(tls: Path) -> None:
    interrupt_with_links(tls)
    before = read_files(tls)
    request = FilesRequest(str(tls), keys=("server",), read=("server.crt",))
    planned = install(request, check_mode=True)
    assert read_files(tls) == before
    assert install(request) == planned


def test_a_removed_key_leaves_no_copy(tls: Path) -> None:
    interrupt_with_links(tls)
    install(FilesRequest(str(tls), absent=("server.key", "server.crt")))
    assert not list(tls.iterdir())
    install(certify(FilesRequest(str(tls), keys=("server",)), OLD_CA))
    install(replacement(tls))
    install(FilesRequest(str(tls), absent=("server.key", "server.crt")))
    assert not list(tls.iterdir())


def test_concurrent_runs_share_the_staged_key(tls: Path) -> None:
    first, second = (certify(replacement(tls), NEW_CA) for _run in range(2))
    assert install(first)["actions"] == ["replace server.key and server.crt"]
    assert install(second)["actions"] == ["write server.crt"]
    assert has_pair(tls)


def test_a_key_that_was_staged_long_ago_is_not_certified(tls: Path) -> None:
    outdated = certify(replacement(tls), NEW_CA)
    os.utime(tls / ".server.next.key", (0, 0))
    current = certify(replacement(tls), NEW_CA)

    def run_again() -> dict[str, t.Any]:
        assert has_pair(tls)
        return install(current)

    tried(lambda: install(outdated), run_again)


def test_only_listed_keys_can_be_replaced(tls: Path) -> None:
    request = replacement(tls)
    tried(
        lambda: install(dataclasses.replace(request, keys=())),
        lambda: install(request),
    )


@pytest.mark.parametrize("kind", ["link", "writable"])
def test_files_are_not_moved_from_a_directory_that_others_control(tls: Path, tmp_path: Path, kind: str) -> None:
    other = tmp_path / "other" if kind == "link" else tls / ".server.switch"
    (other / "current").mkdir(parents=True)
    (other / "current" / "key").write_text("another key")
    if kind == "link":
        (tls / ".server.switch").symlink_to(other)
    else:
        other.chmod(0o777)
    (tls / "server.key").unlink()
    (tls / "server.key").symlink_to(".server.switch/current/key")
    with pytest.raises(Refused):
        install(FilesRequest(str(tls), keys=("server",)))
    assert (other / "current" / "key").exists()
