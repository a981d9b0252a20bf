# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The metrics of backups, for the textfile collector of node_exporter."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import errno
import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import metrics as metrics_module
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import scheduled
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import (
    remove_metrics,
    write_certificate_metrics,
    write_gauges,
    write_metrics,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.scheduled import main
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import Cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._machine.owner_files import UnsafePathError
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import generate_ca, not_after, to_pem
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import FakePrograms, write


def test_metrics_are_written_where_node_exporter_reads_them(tmp_path: Path) -> None:
    snapshot = write(tmp_path, 5)
    config = BackupConfig(cluster="etcd", service="etcd", every_seconds=60)
    write_metrics(dataclasses.replace(config, metrics_dir=str(tmp_path / "nowhere")), snapshot)
    write_metrics(dataclasses.replace(config, metrics_dir=str(tmp_path)), snapshot)
    (file,) = tmp_path.glob("*.prom")
    assert (
        'etcd_backup_last_success_timestamp_seconds{cluster="etcd",service="etcd",cluster_id="c1"} 5\n'
        in file.read_text()
    )


def test_metrics_files_of_earlier_releases_are_replaced(tmp_path: Path) -> None:
    """Version 1.0.0 named the files after the member, and escaped the labels in another way."""
    (tmp_path / "etcd_backup_B_ro_n0.prom").write_text('etcd_backup_revision{cluster="B\\u00fcro"} 5\n')
    (tmp_path / "etcd_backup_B_ro_n1.prom").write_text('etcd_backup_revision{cluster="B\u00e4ro"} 5\n')
    config = BackupConfig(cluster="B\u00fcro", service="etcd", metrics_dir=str(tmp_path), every_seconds=60)
    for member in ("n1", "n2"):
        write_metrics(config, write(tmp_path, 5, cluster="B\u00fcro", member=member))
    texts = [path.read_text() for path in sorted(tmp_path.glob("*.prom"))]
    assert len(texts) == 2
    assert sum('revision{cluster="B\u00fcro",service="etcd",cluster_id="c1"} 7\n' in text for text in texts) == 1


def test_clusters_of_one_name_on_one_host_have_metrics_of_their_own(tmp_path: Path) -> None:
    """node_exporter reports nothing from the directory if two series have the same labels."""
    config = BackupConfig(cluster="etcd", metrics_dir=str(tmp_path), every_seconds=60)
    for service, cluster_id in (("etcd", "c1"), ("etcd-events", "c2"), ("etcd", "c1")):
        write_metrics(dataclasses.replace(config, service=service), write(tmp_path, 5, cluster_id=cluster_id))
        write_gauges(dataclasses.replace(config, service=service), "certificate", {"expiration_timestamp_seconds": 5})
    series = [line for path in tmp_path.glob("*.prom") for line in path.read_text().splitlines() if line[0] != "#"]
    assert len(series) == len({line.partition(" ")[0] for line in series}) == 10
    remove_metrics(dataclasses.replace(config, service="etcd"), "backup", "certificate")
    assert [path.name for path in sorted(tmp_path.glob("*.prom"))] == [
        "etcd_backup_etcd-events.prom",
        "etcd_certificate_etcd-events.prom",
    ]


def test_a_restored_cluster_has_no_metrics_of_its_former_id(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The metrics would grow old, and an alert would fire until this member takes a snapshot."""
    monkeypatch.setattr(Cluster, "is_own_turn", lambda *_arguments: False)
    config = BackupConfig(cluster="etcd", service="etcd", metrics_dir=str(tmp_path), every_seconds=60, offset_seconds=0)
    for cluster_id, files in (("ff", 1), ("f0", 0)):  # the cluster of FakePrograms has the ID ff
        write_metrics(config, write(tmp_path, 5, cluster_id=cluster_id))
        assert scheduled.take_snapshot_if_own_turn(config, FakePrograms(1, {})) is None
        assert len(list(tmp_path.glob("*.prom"))) == files


def test_the_first_certificate_that_expires_is_in_the_metrics(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Members also write this metric if it is not their turn. From 2050 on, certificates have another date format."""
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    authorities = [
        generate_ca("etcd", dt.datetime(year, 1, 2, 3, 4, 5, tzinfo=dt.timezone.utc)) for year in (2026, 2040)
    ]
    ends = [not_after(authority.certificate).timestamp() for authority in authorities]
    config = BackupConfig(
        cluster="a", metrics_dir=str(tmp_path), directory=str(tmp_path), every_seconds=3600, keep_seconds=3600
    )
    (tmp_path / "backup.json").write_text(config.render())
    monkeypatch.setattr(scheduled, "scheduled_binaries", lambda *_arguments: FakePrograms(1, {}))
    monkeypatch.setattr(Cluster, "is_own_turn", lambda *_arguments: False)
    tls = tmp_path / "tls"
    tls.mkdir()
    (tmp_path / "etcd.env").write_text(f"ETCD_CERT_FILE={tls}/server.crt\nETCD_PEER_CERT_FILE={tls}/peer.crt\n")

    def metrics() -> list[str]:
        main(str(tmp_path / "backup.json"))
        return [path.read_text().splitlines()[-1] for path in tmp_path.glob("*.prom")]

    assert metrics() == []
    (tls / "peer.crt").write_text(f"# peer\n{to_pem(authorities[1].certificate)}")
    assert metrics() == [f'etcd_certificate_expiration_timestamp_seconds{{cluster="a"}} {ends[1]:.0f}']
    (tls / "server.crt").write_text("".join(to_pem(authority.certificate) for authority in authorities))
    assert metrics() == [f'etcd_certificate_expiration_timestamp_seconds{{cluster="a"}} {ends[0]:.0f}']
    for name in ("server.crt", "peer.crt"):
        (tls / name).write_text("-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n")
    assert metrics() == []


@pytest.mark.parametrize("in_container", [False, True])
@pytest.mark.parametrize("prefix", ["ETCD", "ETCD_CLIENT", "ETCD_PEER", "ETCD_PEER_CLIENT"])
def test_own_certificates_are_in_the_metrics(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, prefix: str, in_container: bool
) -> None:
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    certificate = generate_ca("own", dt.datetime.now(dt.timezone.utc)).certificate
    (tmp_path / "own.pem").write_text(to_pem(certificate))
    (tmp_path / "etcd.env").write_text(f"{prefix}_CERT_FILE={'/pki' if in_container else tmp_path}/own.pem\n")
    if in_container:
        (tmp_path / "m1.service").write_text(f"ExecStart=docker run --volume={tmp_path}:/pki:ro --env-file=etcd.env")
    monkeypatch.setattr(metrics_module, "_UNIT_DIRECTORY", str(tmp_path))
    write_certificate_metrics(BackupConfig(cluster="a", service="m1", metrics_dir=str(tmp_path)), str(tmp_path))
    assert int((tmp_path / "etcd_certificate_m1.prom").read_text().split()[-1]) == not_after(certificate).timestamp()


def test_a_power_cut_leaves_the_old_metrics_or_the_new(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    config = BackupConfig(cluster="etcd", service="etcd", metrics_dir=str(tmp_path))
    write_gauges(config, "backup", {"revision": 1})
    events: list[object] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: events.append(os.fstat(descriptor).st_size > 0))
    monkeypatch.setattr(os, "replace", lambda _new, name, **_directories: events.append((tmp_path / name).exists()))
    write_gauges(config, "backup", {"revision": 2})
    assert events[:2] == [True, True], "the content is synced, and then replaces a file that still exists"


@pytest.mark.parametrize(
    ("error", "is_raised"),
    [
        (IsADirectoryError(errno.EISDIR, "failure"), False),
        (UnsafePathError("metrics", "failure"), False),
        (OSError(errno.ENOSPC, "failure"), True),
    ],
)
def test_files_of_the_exporters_user_do_not_stop_backups(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], error: OSError, is_raised: bool
) -> None:
    monkeypatch.setattr(f"{write_gauges.__module__}.replace_entry", mock.Mock(side_effect=error))
    with pytest.raises(OSError, match="failure") if is_raised else contextlib.nullcontext():
        write_gauges(BackupConfig(cluster="etcd", metrics_dir=str(tmp_path)), "backup", {"revision": 1})
    assert ("failure" in capsys.readouterr().err) != is_raised


def test_only_metrics_files_of_the_named_subjects_are_removed(tmp_path: Path) -> None:
    kept = {"etcd_backup_old.txt", "etcd_certificate_old.prom", "node.prom"}
    for name in (*kept, "etcd_backup_old.prom"):
        (tmp_path / name).write_text('metric{cluster="etcd"} 1\nmetric{cluster_id=""} 1\n')
    remove_metrics(BackupConfig(cluster="etcd", metrics_dir=str(tmp_path)), "backup")
    assert set(os.listdir(tmp_path)) == kept


def test_a_full_disk_leaves_the_metrics_of_an_earlier_release(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "etcd_backup_old.prom").write_text('metric{cluster="etcd"} 1\n')
    full = mock.Mock(flush=mock.Mock(side_effect=OSError(errno.ENOSPC, "full")))
    monkeypatch.setattr(f"{write_gauges.__module__}.replace_entry", lambda *_arguments: contextlib.nullcontext(full))
    with pytest.raises(OSError, match="full"):
        write_gauges(BackupConfig(cluster="etcd", metrics_dir=str(tmp_path)), "backup", {"revision": 1})
    assert os.listdir(tmp_path) == ["etcd_backup_old.prom"]
