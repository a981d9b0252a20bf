# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run SeaweedFS as an S3 server on a test host."""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.integration.support import debian_program
from ansible_collections.quorum.etcd.tests.system.harness import (
    COMMAND_TIMEOUT_SECONDS,
    KEY,
    Host,
    eventually,
    ssh_options,
)
from ansible_collections.quorum.etcd.tests.tools import environment

SEAWEEDFS_VERSION = "4.18"
BUCKET = "etcd"
PORT = 8333
DATA_DIR = "/srv/s3"
REPOSITORY_PASSWORD = "password-of-the-repository"
_SIZE_COMMAND = f"du --bytes --total {DATA_DIR}/{BUCKET}_*.dat | tail -1 | cut -f1"

FULL_ACCESS, SECOND_KEY, READ_ONLY, APPEND_ONLY = "full-access", "second-key", "read-only", "append-only"
_ACTIONS_BY_ACCESS_KEY = {
    FULL_ACCESS: ["Admin", "Read", "List", "Write"],
    SECOND_KEY: ["Admin", "Read", "List", "Write"],
    READ_ONLY: ["Read", "List"],
    APPEND_ONLY: ["Read", "List", "Write"],  # "Write" includes deleting, which the bucket policy denies
}


def secret_key(access_key: str) -> str:
    return f"secret-of-{access_key}"


def install_seaweedfs() -> Path:
    """Install SeaweedFS from conda-forge into the cache, and return its binary. Skip the test without micromamba."""
    prefix = environment.CACHE / "packages" / f"seaweedfs-{SEAWEEDFS_VERSION}"
    binary = prefix / "bin" / "weed"
    with environment.lock("seaweedfs"):
        if not binary.exists():
            if shutil.which("micromamba") is None:
                pytest.skip("needs micromamba, to install SeaweedFS from conda-forge")
            options = ["--quiet", "--yes", f"--prefix={prefix}", "--override-channels", "--channel=conda-forge"]
            subprocess.run(["micromamba", "create", *options, f"seaweedfs={SEAWEEDFS_VERSION}"], check=True)
    return binary


class S3Server:
    """An S3 server with four access keys. It runs as the unit ``s3``, and ends with its host."""

    def __init__(self, host: Host, binary: Path) -> None:
        self.host = host
        self._url = f"http://{host.address}:{PORT}"
        copy = ["scp", *ssh_options(host.lab), f"-i{KEY}", str(binary), f"root@{host.address}:/usr/local/bin/weed"]
        subprocess.run(copy, check=True)
        self._access_keys = list(_ACTIONS_BY_ACCESS_KEY)
        self._write_identities()
        command = (
            f"/usr/local/bin/weed server -dir={DATA_DIR} -ip=127.0.0.1 -master.peers=none -master.telemetry=false"
            " -master.volumeSizeLimitMB=256 -volume.max=32"
            f" -s3 -s3.ip.bind={host.address} -s3.port={PORT} -s3.port.iceberg=0 -s3.config=/etc/s3.json"
        )
        host.write("/etc/systemd/system/s3.service", f"[Service]\nExecStart={command}\n")
        host.run(f"mkdir {DATA_DIR}")
        self.start()

    def start(self) -> None:
        """Start the server, and wait until it lists its buckets."""
        self.host.run("systemctl start s3")
        eventually(lambda: self._request("GET", "/"), "the S3 server answers")

    def revoke(self, access_key: str) -> None:
        """Restart the server without an access key."""
        self._access_keys.remove(access_key)
        self._write_identities()
        self.host.run("systemctl stop s3")
        self.start()

    def kill(self, *, after_receiving_bytes: int = 0) -> None:
        """Kill the server, as soon as it stores ``after_receiving_bytes`` more than it does now."""
        threshold = self.stored_bytes() + after_receiving_bytes
        self.host.run(
            f"while [ $({_SIZE_COMMAND}) -lt {threshold} ]; do sleep 0.01; done;"
            " systemctl kill --signal=KILL s3; systemctl stop s3"
        )

    def stored_bytes(self) -> int:
        """Return the size of the bucket's volume files."""
        return int(self.host.run(_SIZE_COMMAND))

    def deny_deleting(self) -> None:
        """Let the key ``APPEND_ONLY`` delete only restic's locks. The bucket must exist."""
        names = ("config", "keys/*", "data/*", "index/*", "snapshots/*")
        statement = {
            "Effect": "Deny",
            "Principal": f"arn:aws:iam::*:user/{APPEND_ONLY}",
            "Action": "s3:DeleteObject",
            "Resource": [f"arn:aws:s3:::{BUCKET}/{name}" for name in names],
        }
        policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        assert self._request("PUT", f"/{BUCKET}?policy=", policy)

    def restic_variables(self, access_key: str = FULL_ACCESS) -> dict[str, str]:
        """Return the value of ``etcd_backup_restic`` for an access key."""
        return {
            "RESTIC_REPOSITORY": f"s3:{self._url}/{BUCKET}",
            "RESTIC_PASSWORD": REPOSITORY_PASSWORD,
            "AWS_ACCESS_KEY_ID": access_key,
            "AWS_SECRET_ACCESS_KEY": secret_key(access_key),
        }

    def restic(self, *arguments: str) -> str:
        """Run restic on this machine with full access, and return its output."""
        return subprocess.run(
            [debian_program("restic"), "--no-cache", *arguments],
            env={**os.environ, **self.restic_variables(), "no_proxy": self.host.address},
            stdout=subprocess.PIPE,
            text=True,
            timeout=COMMAND_TIMEOUT_SECONDS,
            check=True,
        ).stdout

    def snapshot_names(self) -> set[str]:
        """Return the file names of the etcd snapshots in the repository."""
        entries: list[dict[str, t.Any]] = json.loads(self.restic("snapshots", "--json", "--no-lock"))
        return {Path(path).name for entry in entries for path in entry["paths"] if path.endswith(".db")}

    def _write_identities(self) -> None:
        identities = [
            {"name": key, "credentials": [{"accessKey": key, "secretKey": secret_key(key)}], "actions": actions}
            for key, actions in _ACTIONS_BY_ACCESS_KEY.items()
            if key in self._access_keys
        ]
        self.host.write("/etc/s3.json", json.dumps({"identities": identities}))

    def _request(self, method: str, path: str, body: str = "") -> bool:
        """Send a signed request with full access, and return whether it succeeded."""
        access_key = FULL_ACCESS if FULL_ACCESS in self._access_keys else SECOND_KEY
        command = [
            *("curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "60", "--request", method),
            *("--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{access_key}:{secret_key(access_key)}"),
            *("--header", f"x-amz-content-sha256: {hashlib.sha256(body.encode()).hexdigest()}"),
            *(("--data-binary", body) if body else ()),
            self._url + path,
        ]
        return subprocess.run(command, stdout=subprocess.DEVNULL, check=False).returncode == 0
