# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interrupt the replacement of a private key before each change of the file system."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import os
import subprocess
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.install_files import FilesRequest, install_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates

_CHANGING_CALLS = ("mkdir", "link", "symlink", "replace", "chmod", "unlink", "rmdir")
_KILLED = 9


def run_command(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
    done = subprocess.run(args, check=False, capture_output=True, text=True)
    return done.returncode, done.stdout, done.stderr


def certify(request: FilesRequest, authority: certificates.SigningCA) -> FilesRequest:
    """Make the first call of a certificate turn, and return the request for the second call."""
    public_keys = install_files(request, run_command, check_mode=False)["public_keys"]
    now = dt.datetime.now(dt.timezone.utc)
    files = {f"{name}.crt": certificates.sign(authority, key, ["127.0.0.1"], now) for name, key in public_keys.items()}
    return dataclasses.replace(request, files=files)


def install_until(request: FilesRequest, changes: int) -> bool:
    """Install files in a process that dies after this many changes, and return whether the process has finished."""
    pid = os.fork()
    if pid == 0:
        code = 1
        try:
            _die_after(changes)
            install_files(request, run_command, check_mode=False)
            code = 0
        finally:
            os._exit(code)
    status = os.WEXITSTATUS(os.waitpid(pid, 0)[1])
    assert status in (0, _KILLED)
    return status == 0


def _die_after(changes: int) -> None:
    def counted(call: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
        def change(*arguments: t.Any, **options: t.Any) -> t.Any:
            nonlocal changes
            if not changes:
                os._exit(_KILLED)
            changes -= 1
            return call(*arguments, **options)

        return change

    for name in _CHANGING_CALLS:
        setattr(os, name, counted(getattr(os, name)))


def read_files(directory: Path) -> dict[str, str]:
    """Return the content of every file below a directory, and of every link that leads to a file."""
    texts = {}
    for path in directory.rglob("*"):
        with contextlib.suppress(IsADirectoryError, FileNotFoundError):
            texts[str(path.relative_to(directory))] = path.read_text()
    return texts
