# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Kill the module ``server`` at a chosen step. Steps are the calls that change something on the host."""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import sys
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._client import client as _client
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import files as _files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.plugins.module_utils._machine import service_user as _owner
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.wait import Wait

STEPS: tuple[tuple[t.Any, tuple[str, ...]], ...] = (
    (_files, ("write_atomically",)),
    (_owner, ("write_atomically", "ensure_private_directory")),
    (os, ("symlink", "replace", "rename", "unlink")),
    (ProcfileService, ("write_unit", "start", "restart", "stop")),
    (_client.Client, ("move_leader",)),
    (_datadir, ("move_aside",)),
    (Wait, ("until_healthy",)),
    (ServerUpdate, ("_clean_up",)),
)


@contextlib.contextmanager
def steps(fatal: int = 0) -> t.Iterator[None]:
    """Count the steps, and kill the process just before step number ``fatal``.

    If the process survives, the number of steps is the last line of its standard error.
    """
    count = 0

    def counted(original: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
        @functools.wraps(original)
        def call(*args: t.Any, **kwargs: t.Any) -> t.Any:
            nonlocal count
            count += 1
            if count == fatal:
                os.kill(os.getpid(), signal.SIGKILL)
            return original(*args, **kwargs)

        return call

    for owner, names in STEPS:
        for name in names:
            setattr(owner, name, counted(getattr(owner, name)))
    try:
        yield
    finally:
        sys.stderr.write(f"{count}\n")
