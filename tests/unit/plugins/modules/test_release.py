# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import hashlib
import json
import os
import socket
import tarfile
import typing as t
from pathlib import Path

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.doc_fragments._background import ModuleDocFragment
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.desired import upstream_arch
from ansible_collections.quorum.etcd.plugins.module_utils._machine.disk_latency import WriteTimes
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import host_check
from ansible_collections.quorum.etcd.plugins.modules import release
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.release_archive import packed

ARCH = upstream_arch(os.uname().machine)
TOP = f"etcd-v3.6.16-linux-{ARCH}"
NAMES = ("etcd", "etcdctl", "etcdutl")


def run_module(capfd: pytest.CaptureFixture[str], **params: t.Any) -> dict[str, t.Any]:
    with patch_module_args(params), pytest.raises(SystemExit):
        release.main()
    result: dict[str, t.Any] = json.loads(capfd.readouterr().out)
    return result


@pytest.fixture
def mirror(tmp_path: Path) -> Path:
    """Create a mirror with the upstream layout, whose binaries are scripts that print their version."""
    archive = packed(
        (tarfile.TarInfo(f"{TOP}/{name}"), f"#!/bin/sh\necho '{name} version: 3.6.16'\n".encode()) for name in NAMES
    )
    folder = tmp_path / "mirror" / "v3.6.16"
    folder.mkdir(parents=True)
    (folder / f"{TOP}.tar.gz").write_bytes(archive)
    (folder / "SHA256SUMS").write_text(f"{hashlib.sha256(archive).hexdigest()}  {TOP}.tar.gz\n")
    return folder.parent


def test_a_release_is_installed_once_and_reported(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    reported: list[str] = []
    # What becomes of a warning depends on whether controller code was imported in this process.
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, warning, **_options: reported.append(warning))
    dest = tmp_path / "opt" / "3.6.16"
    params = {
        "version": "3.6.16",
        "dest": str(dest),
        "sources": [f"file://{tmp_path}/none", f"file://{mirror}"],
        "_ansible_diff": True,
    }
    diff = {
        "before_header": str(dest),
        "after_header": str(dest),
        "before": {"version": "", "files": []},
        "after": {"version": "3.6.16", "files": list(NAMES)},
    }

    planned = run_module(capfd, **params, _ansible_check_mode=True)
    assert planned["changed"]
    assert planned["diff"] == diff
    assert not dest.parent.exists()

    made = run_module(capfd, **params)
    assert made["changed"]
    assert made["diff"] == diff
    assert made["binaries"] == {name: str(dest / name) for name in NAMES}
    assert [attempt["ok"] for attempt in made["attempts"]] == [False, True]
    assert "did not provide etcd 3.6.16: " in str(reported)
    assert made["source"] == f"file://{mirror}"
    checksum = (mirror / "v3.6.16" / "SHA256SUMS").read_text().split()[0]
    assert (made["version"], made["dest"], made["arch"], made["checksum"]) == ("3.6.16", str(dest), ARCH, checksum)

    for check_mode in (True, False):
        again = run_module(capfd, **params, _ansible_check_mode=check_mode)
        assert not again["changed"]
        assert again["diff"]["before"] == again["diff"]["after"] == diff["after"]
        assert again["attempts"] == []
        assert {key: again[key] for key in ("source", "checksum", "binaries")} == {
            key: made[key] for key in ("source", "checksum", "binaries")
        }


def test_an_empty_cache_causes_no_warning(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, warning, **_options: warnings.append(warning))
    params = {"version": "3.6.16", "dest": str(tmp_path / "opt"), "cache": str(tmp_path / "cache")}
    result = run_module(capfd, **params, sources=[f"file://{mirror}"])
    assert [attempt["ok"] for attempt in result["attempts"]] == [False, True]
    assert [warning for warning in warnings if "no pinned checksum" not in warning] == []


def test_a_local_archive_causes_no_warning(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, warning, **_options: warnings.append(warning))
    assert run_module(capfd, version="3.6.16", sources=[f"file://{mirror}"], dest=str(tmp_path / "etcd"))["changed"]
    assert warnings == []


def test_fails_with_a_sentence_for_each_source(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    sources = [f"file://{tmp_path}/none", "http://user:geheim@127.0.0.1:1/etcd"]
    result = run_module(capfd, version="3.6.16", dest=str(tmp_path / "opt"), sources=sources)
    assert result["failed"]
    assert f"file://{tmp_path}/none: etcd-v3.6.16-linux-amd64.tar.gz cannot be fetched" in result["msg"]
    assert "http://127.0.0.1:1/etcd: SHA256SUMS cannot be fetched (Connection refused)." in result["msg"]
    assert [attempt["ok"] for attempt in result["attempts"]] == [False, False]
    assert result["remedy"]
    result.pop("_ansible_new_secrets", None)  # ansible-core 2.22 removes this, and masks what it lists
    assert "geheim" not in json.dumps(result)


@pytest.mark.parametrize(
    ("params", "reported"),
    [
        ({"version": "3.6"}, "'3.6'"),
        ({"timeout": 0}, "timeout"),
        ({"checksums": {"3.6.16": {"amd64": "x"}}}, "sha256"),
    ],
)
def test_invalid_options_are_refused_before_anything_is_written(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], params: dict[str, t.Any], reported: str
) -> None:
    result = run_module(capfd, **{"version": "3.6.16", "dest": str(tmp_path / "opt"), **params})
    assert result["failed"]
    assert reported in result["msg"]
    assert list(tmp_path.iterdir()) == []


def test_a_program_of_another_kind_fails_the_source_not_the_module(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    """``run_command`` ends a module when a program cannot be executed, unless it is reported not to."""
    archive = tmp_path / "bad" / "v3.6.16" / f"{TOP}.tar.gz"
    archive.parent.mkdir(parents=True)
    archive.write_bytes(packed((tarfile.TarInfo(f"{TOP}/{name}"), b"\x7fELF") for name in NAMES))
    checksum = hashlib.sha256(archive.read_bytes()).hexdigest()
    (archive.parent / "SHA256SUMS").write_text(f"{checksum}  {TOP}.tar.gz\n")
    sources = [f"file://{tmp_path}/bad", f"file://{mirror}"]
    result = run_module(capfd, version="3.6.16", dest=str(tmp_path / "opt" / "x"), sources=sources)
    assert result["changed"]
    assert os.strerror(errno.ENOEXEC) in result["attempts"][0]["reason"]
    assert result["attempts"][1]["ok"]


def test_documentation_has_the_defaults() -> None:
    import yaml

    documented = {
        **yaml.safe_load(release.DOCUMENTATION)["options"],
        **yaml.safe_load(ModuleDocFragment.DOCUMENTATION)["options"],
    }
    spec = release.argument_spec()["argument_spec"]
    assert documented.keys() == spec.keys()
    for name, option in spec.items():
        assert {key: documented[name].get(key) for key in ("type", "elements", "default", "required")} == {
            key: option.get(key) for key in ("type", "elements", "default", "required")
        }


def test_the_keys_of_a_new_member_are_created_once_with_the_release(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    params = {"version": "3.6.16", "dest": str(tmp_path / "opt" / "3.6.16"), "sources": [f"file://{mirror}"]}
    keys = {"keys": {"path": str(tmp_path / "tls"), "keys": ["peer", "server"]}}

    assert run_module(capfd, **{**params, "sources": [f"file://{tmp_path}/none"]}, internal=keys)["failed"]
    assert run_module(capfd, **params, internal=keys, _ansible_check_mode=True)["changed"]
    assert "internal" not in run_module(capfd, **params)
    assert not (tmp_path / "tls").exists()

    first, second = (run_module(capfd, **params, internal=keys) for _run in range(2))
    assert (first["changed"], second["changed"]) == (True, False)
    assert first["internal"]["public_keys"].keys() == {"peer", "server"}
    assert second["internal"] == first["internal"]


@pytest.mark.parametrize("return_after", [0, 60], ids=["directly", "in the background"])
def test_a_new_member_tests_its_ports_before_anything_is_installed(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str], return_after: int
) -> None:
    dest = tmp_path / "opt" / "3.6.16"
    params = {"version": "3.6.16", "dest": str(dest), "sources": [f"file://{mirror}"], "return_after": return_after}
    with socket.socket() as peer:
        peer.bind(("127.0.0.1", 0))
        peers = {"etcd2": f"http://127.0.0.1:{peer.getsockname()[1]}"}
        check = {"host": "etcd1", "peers": peers, "listening": ["etcd2"], "timeout": 0.1, "log_dir": ""}

        refused = run_module(capfd, **params, internal={"host_check": check})
        assert [refusal["code"] for refusal in refused["refusals"]] == ["peer-unreachable"]
        assert list(refused["closed"]) == ["etcd2"]
        assert not dest.parent.exists()

        peer.listen()
        assert run_module(capfd, **params, internal={"host_check": check})["changed"]


def test_a_slow_disk_is_a_warning_of_the_installation(
    tmp_path: Path, mirror: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    reported: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, warning, **_options: reported.append(warning))
    monkeypatch.setattr(host_check, "time_writes", lambda directory: WriteTimes(directory, 6, 0.5))
    internal = {"host_check": {"host": "etcd1", "peers": {}, "log_dir": str(tmp_path)}}
    params = {"version": "3.6.16", "dest": str(tmp_path / "3.6.16"), "sources": [f"file://{mirror}"]}
    assert run_module(capfd, **params, internal=internal)["changed"]
    assert ["[disk-slow]" in warning for warning in reported] == [True]
