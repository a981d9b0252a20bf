# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what the module client_certificate records, and how it treats a revoked certificate."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.record import read_record, record_revocations
from ansible_collections.quorum.etcd.tests.unit.plugins.action.application import Application, application
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions

__all__ = ["application"]  # a fixture


def list_recorded(path: Path) -> dict[str, set[str]]:
    record = read_record(Directory(str(path)))
    return {each.name: {entry.serial_number for entry in each.certificates} for each in record.applications}


def read_tree(path: Path) -> dict[str, bytes]:
    return {str(file.relative_to(path)): file.read_bytes() for file in path.rglob("*") if file.is_file()}


def list_modification_times(path: Path) -> dict[Path, int]:
    return {file: file.stat().st_mtime_ns for file in (path, *path.rglob("*"))}


def revoke(application: Application) -> str:
    serial_number: str = application.run()["serial_number"]
    record_revocations(Directory(str(application.authority)), [serial_number])
    return serial_number


def test_each_certificate_is_recorded_once_as_openssl_prints_it(application: Application) -> None:
    assert "serial_number" not in application.run(check_mode=True)
    assert not list_recorded(application.authority)
    first = application.run()["serial_number"]
    command = ["openssl", "x509", "-noout", "-serial", "-in", str(application.path / "client.crt")]
    assert subprocess.check_output(command, text=True) == f"serial={first}\n"
    before = list_modification_times(application.authority)
    assert application.run()["serial_number"] == first
    assert list_modification_times(application.authority) == before
    second = application.run(user="app")["serial_number"]
    assert list_recorded(application.authority) == {f"app1:{application.path}/client.crt": {first, second}}
    assert not any(b"PRIVATE" in content for content in read_tree(application.authority / "issued").values())


def test_a_colleague_records_an_existing_certificate_in_the_same_file(application: Application) -> None:
    application.run()
    issued = application.authority / "issued"
    own = read_tree(issued)
    shutil.rmtree(issued)
    assert not application.run(path=f"{application.path}/")["changed"]
    assert read_tree(issued) == own


def test_a_job_only_returns_the_serial_number(application: Application, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Directory, "is_kept", False)
    result = application.run()
    assert result["serial_number"]
    assert "warnings" not in result
    assert not (application.authority / "issued").exists()


def test_a_record_that_cannot_be_written_fails_no_task(application: Application) -> None:
    (application.authority / "issued").touch()
    result = application.run()
    assert (result["changed"], result.get("failed", False), len(result["warnings"])) == (True, False, 1)
    assert not application.run(state="absent").get("failed")


def test_a_damaged_entry_is_written_again(application: Application) -> None:
    application.run()
    (entry,) = application.authority.glob("issued/*/*.json")
    entry.write_text("<<<<<<<")
    assert read_record(Directory(str(application.authority))).unreadable == (str(entry),)
    application.run()
    assert not read_record(Directory(str(application.authority))).unreadable


@pytest.mark.parametrize("deleted", [(), ("client.crt",), ("client.crt", "client.key", "ca.crt")])
def test_a_revoked_certificate_is_only_replaced_on_request_and_with_its_key(
    application: Application, deleted: tuple[str, ...]
) -> None:
    revoked = revoke(application)
    key = application.files()["client.key"]
    for name in deleted:
        (application.path / name).unlink()
    refused = application.run(user="another")
    assert refused["failed"]
    assert mentions(refused["remedy"], "replace_revoked")
    assert application.run(replace_revoked=True, check_mode=True)["changed"]
    assert application.run(replace_revoked=True)["serial_number"] != revoked
    assert application.files()["client.key"] != key
    assert [application.run(replace_revoked=replaces)["changed"] for replaces in (True, False)] == [False, False]


@pytest.mark.parametrize("deleted", [(), ("client.crt",), ("client.crt", "client.key")])
def test_another_certificate_of_a_revoked_key_is_only_replaced_on_request(
    application: Application, deleted: tuple[str, ...]
) -> None:
    earlier = application.run()["serial_number"]
    application.run(user="app")
    record_revocations(Directory(str(application.authority)), [earlier])
    key = application.files()["client.key"]
    for name in deleted:
        (application.path / name).unlink()
    assert application.run(user="app")["failed"]
    assert application.run(user="app", replace_revoked=True)["changed"]
    assert application.files()["client.key"] != key
    assert not application.run(user="app").get("failed")


def test_an_unrecorded_renewal_of_a_revoked_key_fails_and_is_recorded(application: Application) -> None:
    earlier = application.run()["serial_number"]
    renewed = application.run(user="app")["serial_number"]
    (entry,) = application.authority.glob(f"issued/*/{renewed}.json")
    entry.unlink()
    record_revocations(Directory(str(application.authority)), [earlier])
    assert application.run(user="app", check_mode=True)["failed"]
    assert not entry.exists()
    assert application.run(user="app")["failed"]
    assert entry.exists()


def test_a_revoked_key_gets_no_certificate_under_another_host_name(application: Application) -> None:
    revoke(application)
    (application.path / "client.crt").unlink()
    application.variables["inventory_hostname"] = "app2"
    assert application.run()["failed"]


def test_the_variable_revokes_where_there_is_no_record(application: Application) -> None:
    application.variables["etcd_revoked_certificates"] = [application.run()["serial_number"].lower()]
    assert application.run()["failed"]


def test_a_removed_application_stays_in_the_record_and_can_start_again(application: Application) -> None:
    revoked = revoke(application)
    application.run(state="absent")
    (recorded,) = read_record(Directory(str(application.authority))).applications
    assert (recorded.removed, recorded.list_newest()) == (frozenset([revoked]), [])
    assert application.run()["serial_number"] != revoked
