# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add the etcd servers of this machine to what the controller knows about the use of DNS names."""

from __future__ import annotations

import contextlib
import dataclasses
import glob
import os
import typing as t

from ..._core.errors import DataError
from ..._core.model import decode
from ..._core.settings import envfile
from ..._machine import process as _process
from ..._machine.files import read_text
from .usage import Usage, advertised_urls, names_in_urls


def read_usage(option: t.Mapping[str, t.Any] | None, *, root: str = "/") -> Usage:
    """Convert the module option ``usage``, and add the names that the servers on this machine advertise."""
    usage = decode(Usage, option or {})
    urls = [url for environment in _server_environments(root) for url in advertised_urls(environment)]
    return dataclasses.replace(usage, local_names=tuple(sorted(names_in_urls(urls))) if urls else None)


def _server_environments(root: str) -> t.Iterator[t.Mapping[str, str]]:
    """Yield the environment of each running server, and of each server with a default configuration directory."""
    for path in glob.glob(os.path.join(glob.escape(root), "etc/*/etcd.env")):
        yield envfile.parse(read_text(path))
    proc = os.path.join(root, "proc")
    for pid in _process.all_pids(root=proc):
        with contextlib.suppress(DataError):  # only a server of another tool has a YAML file
            process = _process.observe(pid, root=proc)
            if process is not None:
                yield process.environment
