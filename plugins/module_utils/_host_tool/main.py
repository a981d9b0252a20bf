# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Dispatch the subcommands of the host tool, which runs on the hosts without Ansible.

See ``_deployment/host_tool/installer`` for how the tool is installed. Python compiles a zipapp at each start, so each
subcommand imports only its own code.
"""

from __future__ import annotations

import signal
import sys
import traceback
import typing as t

from .._core.errors import QuorumError
from .._machine.bugs import bug_text

_USAGE = """\
usage: python3 -I quorum-etcd.pyz SUBCOMMAND ...

  drain CONFIG_DIR [--help]      stop the members of this machine before it reboots
  fence CONFIG_DIR [--watch]     check whether a restored cluster has taken over
  heartbeat CONFIG_DIR           make the cluster write an entry that changes nothing to its WAL
  snapshot BACKUP_JSON           take the scheduled snapshot
  log BACKUP_JSON                archive the WAL until interrupted
  keep BACKUP_JSON MEMBER_ID     prune the WAL archive, and store it in the restic repository
  copy-binaries CONFIG_DIR       copy the binaries of etcd from the image of a container
"""
_EXIT_USAGE = 2


def main(arguments: t.Sequence[str]) -> int:
    """Run the subcommand in ``arguments``, and return the exit status."""
    try:
        return _run_subcommand(arguments)
    except QuorumError as error:
        sys.stderr.write(f"{error}\n")
    except Exception as error:  # noqa: BLE001 - the journal's last line must say that this is a bug
        traceback.print_exc()
        sys.stderr.write(f"{bug_text(error)} Send the traceback above to the collection's maintainers.\n")
    return 1


def _run_subcommand(arguments: t.Sequence[str]) -> int:
    subcommand = arguments[0] if len(arguments) > 1 else ""
    if subcommand == "drain":
        from . import drain

        return drain.main(arguments[1], arguments[2:])
    if subcommand == "fence":
        from . import fence

        return fence.main(arguments[1], arguments[2:])
    if subcommand == "heartbeat":
        from .member import send_heartbeat

        send_heartbeat(arguments[1])
        return 0
    if subcommand in ("snapshot", "log", "keep"):
        sys.unraisablehook = _end_if_interrupted
        try:
            from .._backup.wal_archive import archiver as backup
        except KeyboardInterrupt:  # systemd stops the units with SIGINT
            raise SystemExit(f"Stopped before the subcommand {subcommand} began.") from None
        backup.main(arguments)
        return 0
    if subcommand == "copy-binaries":
        from .._backup.snapshot.binaries import instance_binaries

        instance_binaries(arguments[1])
        return 0
    sys.stderr.write(_USAGE)
    return _EXIT_USAGE


def _end_if_interrupted(discarded: sys.UnraisableHookArgs) -> None:
    """End the process if Python discards a ``KeyboardInterrupt``, and print any other discarded exception.

    Python discards the exceptions of fork hooks and finalizers, so the process would ignore that its unit stops.
    """
    if issubclass(discarded.exc_type, KeyboardInterrupt):
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        signal.raise_signal(signal.SIGINT)
    sys.__unraisablehook__(discarded)
