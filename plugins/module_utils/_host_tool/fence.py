# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the subcommand ``fence``, which checks a member before it starts, or watches it while it runs.

Messages go to the journal.
"""

from __future__ import annotations

import functools
import os
import sys
import time
import typing as t

from .._cluster.fencing import override_path
from .._core.model import ObservedFence
from .._core.settings.environment import QUOTED, RAW
from .._core.settings.unit import path_on_host
from .._core.text import printable
from .._deployment.host_tool.launcher import COMMAND, read_options
from .._deployment.relocation import DataDirectories
from .._instance.fencing.check import check
from .._machine.files import read_text
from .commands import run_command

EXIT_FENCED = 69
"""The only exit status that keeps a member from starting. A check that cannot run must not take a cluster down."""

_START_TIMEOUT_SECONDS = 2.0
_WATCH_TIMEOUT_SECONDS = 40.0  # longer than a resolver needs to fall back to its third server
_WATCH_INTERVAL_SECONDS = 10.0
_RESTART_SECONDS = 60.0


def main(config_dir: str, arguments: t.Sequence[str]) -> int:
    """Check whether a member may start, or with ``--watch`` keep checking the member until it has to be stopped.

    Return the exit status, which is ``EXIT_FENCED`` if the member must not start. With ``--watch``, this function stops
    the member's service itself, and returns the exit status of ``systemctl``.
    """
    options = read_options(config_dir)
    return _watch(options) if "--watch" in arguments else _check_start(options)


def _check_start(options: t.Mapping[str, str]) -> int:
    """Run one fencing check, and return 0 if the member may start. Otherwise log why, and return ``EXIT_FENCED``.

    The member may not start if a later restore of its cluster has quorum, or if a failover cannot be ruled out. The
    second rule does not apply to a member that stopped within the last minute, or that has an override file. If systemd
    is restarting a member that may not start, its unit is also stopped.
    """
    service = options["service"]
    output = run_command(["systemctl", "show", "--property=ActiveExitTimestampMonotonic,NRestarts", service])[1]
    shown = dict(line.partition("=")[::2] for line in output.splitlines())
    stopped_at = int(shown.get("ActiveExitTimestampMonotonic") or 0) / 1e6
    # A member that stopped only recently counts as running, so that a restart cannot take down a working cluster.
    is_restart = stopped_at > 0 and time.monotonic() - stopped_at < _RESTART_SECONDS
    observed = _check(options, is_running=is_restart, seconds=_START_TIMEOUT_SECONDS)
    if observed.stop:
        _log(f"{service} is not started, because {observed.stop}. Run quorum.etcd.site for both data centers.")
    elif observed.doubt:
        _log(
            f"{service} is not started, because {observed.doubt}. Run quorum.etcd.site for both data centers. If you "
            f"are sure that no failover has happened, run `touch {override_path(service)}` and start it again."
        )
    else:
        return 0  # the watcher logs the problems
    # systemd 243 to 245 restarts a unit whose condition has failed. Only a stop job ends that loop.
    if int(shown.get("NRestarts") or 0):
        _stop(service)
    return EXIT_FENCED


def _watch(options: t.Mapping[str, str]) -> int:
    """Check the running member periodically. Once it is fenced, stop it and return the exit status of ``systemctl``.

    Log each new problem, and log when all problems have ended. If a run replaces the host tool, execute the new
    version.
    """
    tool = _identify_tool()
    reported: tuple[str, ...] = ()
    # The first check has the short timeout, because systemd before 243 does not run the check before the start.
    seconds = _START_TIMEOUT_SECONDS
    while True:
        observed = _check(options, is_running=True, seconds=seconds)
        if observed.stop:
            _log(f"Stopping {options['service']}, because {observed.stop}. Run quorum.etcd.site for both data centers.")
            return _stop(options["service"])
        for problem in observed.problems:
            if problem not in reported:
                _log(f"Fencing is incomplete: {problem}.")
        if reported and not observed.problems:
            _log("Fencing works again.")
        reported, seconds = observed.problems, _WATCH_TIMEOUT_SECONDS
        time.sleep(_WATCH_INTERVAL_SECONDS)
        if _identify_tool() != tool:
            launcher = os.path.join(options["config_dir"], COMMAND)
            os.execv(launcher, [launcher, "--fence", "--watch"])  # noqa: S606 - root's own script


def _check(options: t.Mapping[str, str], *, is_running: bool, seconds: float) -> ObservedFence:
    """Probe the member's peers once, with the settings in its ``etcd.env`` and a timeout of ``seconds``.

    In the result, ``stop`` says why the member must not run, and ``doubt`` why a failover cannot be ruled out.
    ``doubt`` is always empty with ``is_running``. ``options`` is the content of the instance's ``away.json``.
    """
    text = read_text(os.path.join(options["config_dir"], "etcd.env"))
    environment = (QUOTED if options["deployment"] == "systemd" else RAW).parse(text)
    places = DataDirectories.of(
        environment.get("ETCD_DATA_DIR") or options["data_dir"], environment.get("ETCD_WAL_DIR")
    )
    convert = functools.partial(path_on_host, read_text(f"/etc/systemd/system/{options['service']}.service"))
    return check(options["service"], *places, environment, convert, is_running=is_running, seconds=seconds)


def _identify_tool() -> int:
    """Return the inode number of the host tool, which changes when a run installs another version.

    :raises OSError: the file has been removed.
    """
    return os.stat(sys.argv[0]).st_ino


def _stop(service: str) -> int:
    """Queue a stop job for a service without waiting, log a failure, and return the exit status of ``systemctl``."""
    status, _output, error = run_command(["systemctl", "stop", "--no-block", f"{service}.service"])
    if status:
        _log(f"{service} could not be stopped: {error.strip()}")
    return status


def _log(message: str) -> None:
    """Write a message to stderr, which systemd sends to the journal."""
    sys.stderr.write(f"{printable(message)}\n")
    sys.stderr.flush()
