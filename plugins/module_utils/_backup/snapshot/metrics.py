# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write backup metrics to files for the textfile collector of node_exporter."""

from __future__ import annotations

import contextlib
import errno
import json
import os
import sys
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.formats.certificate import parse_certificate
from ..._core.formats.pem import first_certificate
from ..._core.settings.environment import QUOTED, RAW
from ..._core.settings.server_settings import ServerSettings
from ..._core.settings.unit import in_container, path_on_host
from ..._machine.files import read_text
from ..._machine.owner_files import UnsafePathError, open_directory, open_entry, read_file, replace_entry
from .files import Snapshot

_INTERFERENCE = (errno.EISDIR, errno.EEXIST, errno.ENOENT, errno.ENOTDIR)
_MAX_FILE_BYTES = 1 << 20
_UNIT_DIRECTORY = "/etc/systemd/system"


def write_metrics(config: BackupConfig, snapshot: Snapshot, *, strict: bool = False) -> None:
    """Write the time, size and revision of a successful snapshot, and the backup interval, as metrics.

    Errors that another user's files there can cause are only logged, unless the call is ``strict``. Other errors raise
    ``OSError``.
    """
    values = {
        "last_success_timestamp_seconds": snapshot.time,
        "size_bytes": snapshot.size,
        "revision": snapshot.revision,
        "interval_seconds": config.every_seconds,
    }
    write_gauges(config, "backup", values, snapshot.cluster_id, strict=strict)


def write_certificate_metrics(config: BackupConfig, config_dir: str) -> None:
    """Write the earliest expiry of the certificates that a server presents, or remove the metric without them."""
    paths: t.Sequence[str]
    if config.server is not None:
        paths = config.server.certificates
    else:
        paths = _list_certificate_files(config.service, config_dir)
    ends = [certificate_expiry(path) for path in paths]
    if any(ends):
        write_gauges(config, "certificate", {"expiration_timestamp_seconds": min(filter(None, ends))})
    else:
        remove_metrics(config, "certificate")


def _list_certificate_files(service: str, config_dir: str) -> list[str]:
    """Return the paths on this host of the certificates in a managed server's settings."""
    unit = read_text(os.path.join(_UNIT_DIRECTORY, f"{service}.service"))
    dialect = RAW if in_container(unit) else QUOTED
    settings = ServerSettings(dialect.parse(read_text(os.path.join(config_dir, "etcd.env"))))
    return [path_on_host(unit, os.path.join("/", path)) for path in settings.certificate_files]


def certificate_expiry(path: str) -> float:
    """Return the Unix time at which a PEM file's first certificate expires, or 0 if no certificate can be read."""
    with contextlib.suppress(OSError, ValueError):
        return parse_certificate(first_certificate(read_file(path, _MAX_FILE_BYTES))).not_after.timestamp()
    return 0.0


def write_gauges(
    config: BackupConfig, subject: str, values: t.Mapping[str, float], cluster_id: str = "", *, strict: bool = False
) -> None:
    """Write ``values`` as the gauges ``etcd_SUBJECT_NAME`` to the instance's metrics file, if its directory exists.

    Several clusters may have the same name. The label ``service`` distinguishes them on one host, and the label
    ``cluster_id`` across hosts.

    The exporter's user may own the directory. Files that this user puts there must not stop backups, so an unsafe path
    and the errors in ``_INTERFERENCE`` are only logged, unless the call is ``strict``.

    :raises OSError: the file cannot be written for another reason, or for any reason with ``strict``.
    """
    directory = config.metrics_dir
    if not os.path.isdir(directory):
        return
    labels = {"cluster": config.cluster, "service": config.service, "cluster_id": cluster_id}
    text = ",".join(f"{name}={_quote_label(value)}" for name, value in labels.items() if value or name == "cluster")
    lines = [
        line
        for name, value in values.items()
        for line in (f"# TYPE etcd_{subject}_{name} gauge\n", f"etcd_{subject}_{name}{{{text}}} {value:.0f}\n")
    ]
    name = _file_name(config, subject)
    try:
        with open_directory(directory) as descriptor, replace_entry(descriptor, name, 0o644) as stream:
            stream.write("".join(lines).encode())
            stream.flush()  # a full disk must fail the write before any file is removed
            remove_metrics(config, subject, except_file=name)
    except OSError as error:
        if strict or not (isinstance(error, UnsafePathError) or error.errno in _INTERFERENCE):
            raise
        sys.stderr.write(f"The metrics cannot be written to {directory}: {error}.\n")


def remove_metrics(config: BackupConfig, *subjects: str, except_of: str = "", except_file: str = "") -> None:
    """Remove an instance's metrics files for these subjects.

    Files of earlier releases are removed too. Those releases wrote a file for each cluster name and member name, which
    is recognized by having this cluster's name as its only label.

    :param except_of: if not empty, keep the files with this cluster ID.
    :param except_file: keep the file with this name.
    """
    cluster = config.cluster
    released = [f"{{cluster={label}}}" for label in (_quote_label(cluster), json.dumps(cluster))]  # the latter: 1.0.0
    if not os.path.isdir(config.metrics_dir):
        return
    with contextlib.suppress(UnsafePathError), open_directory(config.metrics_dir) as directory:
        for name in os.listdir(directory):
            subject = next((subject for subject in subjects if name.startswith(f"etcd_{subject}_")), None)
            if not subject or not name.endswith(".prom") or name == except_file:
                continue
            try:
                with open_entry(directory, name) as stream:
                    text = stream.read(_MAX_FILE_BYTES).decode(errors="replace")
            except OSError:  # another process has removed it, or it is not a file of the collection
                continue
            is_own = name == _file_name(config, subject) or any(label in text for label in released)
            if is_own and not (except_of and f'cluster_id="{except_of}"' in text):
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(name, dir_fd=directory)


def _file_name(config: BackupConfig, subject: str) -> str:
    """Return the name of an instance's metrics file, ``etcd_SUBJECT_SERVICE.prom``."""
    return f"etcd_{subject}_{config.service}.prom"


def _quote_label(value: str) -> str:
    """Quote and escape a label value for the Prometheus text format."""
    escaped = value.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
    return f'"{escaped}"'
