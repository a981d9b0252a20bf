# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the subcommand ``drain`` (``etcd-away``), which stops all members of a machine before it reboots."""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import argparse
import math
import os
import subprocess
import sys
import typing as t

from .._cluster.skipped_checks import SKIPPABLE_START_CHECKS
from .._deployment.host_tool import launcher
from .._machine.waiting import poll_until
from .member import change_state

_EXIT_LATER = 75  # EX_TEMPFAIL of sysexits.h
_EXIT_INTERRUPTED = 130  # as in shells
_POLL_SECONDS = 0.2


def main(config_dir: str, arguments: t.Sequence[str]) -> int:
    """Drain the members of this machine, or start them again with ``--back``, and return the exit status.

    The status is 0 on success, 75 if a cluster would lose its quorum without its member, 130 after an interrupt, and 1
    for other failures.
    """
    options = _parse(arguments)
    # A systemd unit calls CONFIG/away, and stops only its own member. Under any other name, the command stops all
    # members of the machine.
    is_unit = options.called_as == launcher.COMMAND
    candidates = [config_dir] if is_unit else [config_dir, *launcher.list_linked_instances().values()]
    instances = sorted(
        directory
        for directory in set(map(os.path.realpath, candidates))
        if os.path.exists(os.path.join(directory, launcher.OPTIONS))
    )
    if options.back:
        return max((_change_member(instance, "back", options.wait) for instance in instances), default=0)
    if is_unit:
        _wait_for_earlier_units(config_dir)
    for number, instance in enumerate(instances):
        status = _change_member(instance, "away", options.wait, options.skip_start_checks)
        if status:
            _start_again(instances[: number + (status == _EXIT_INTERRUPTED)], options.wait)
            return status
    return _reboot(instances, options.wait) if options.reboot else 0


def _parse(arguments: t.Sequence[str]) -> argparse.Namespace:
    """Parse the options of ``etcd-away``, and exit if they are not valid."""
    parser = argparse.ArgumentParser(
        prog=os.path.basename(launcher.LINK),
        description="Stop the etcd members of this machine before it reboots, if their clusters keep their quorum "
        "without them.",
        epilog=f"Exit status: 0 if the members have stopped, {_EXIT_LATER} if a cluster needs its member now, and 1 if "
        "something else failed. Unless the status is 0, all members keep running or are started again.",
    )
    parser.add_argument(
        "--wait",
        type=float,
        default=60,
        metavar="SECONDS",
        help="how long to wait until a member can stop; default: 60",
    )
    parser.add_argument(
        "--skip-start-checks",
        type=lambda text: text.replace(",", " ").split(),
        action="extend",
        default=[],
        metavar="CODE,...",
        help="the start checks that only warn, by the codes in their refusals",
    )
    then = parser.add_mutually_exclusive_group()
    then.add_argument("--reboot", action="store_true", help="reboot afterwards; if that fails, start the members again")
    then.add_argument("--back", action="store_true", help="start the members again instead of rebooting")
    parser.add_argument("--called-as", default="", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if not 0 <= options.wait < float("inf"):
        parser.exit(1, f"--wait: {options.wait:g} is not a valid number of seconds.\n")
    for code in options.skip_start_checks:
        if code not in SKIPPABLE_START_CHECKS:
            choices = ", ".join(SKIPPABLE_START_CHECKS)
            parser.exit(1, f"--skip-start-checks: {code} is not a check that can be skipped. Choose from: {choices}.\n")
    return options


def _wait_for_earlier_units(config_dir: str) -> None:
    """Wait, without a timeout, while systemd is stopping an instance whose ``etcd-away`` link sorts earlier.

    Without a fixed order, two machines that shut down together could each stop the member that the other waits for.
    """
    earlier = []
    for service, directory in launcher.list_linked_instances().items():
        if directory == os.path.realpath(config_dir):
            break
        earlier.append(service)
    command = ["systemctl", "is-active", *earlier]
    if earlier:
        poll_until(
            lambda: subprocess.run(command, capture_output=True, text=True, check=False).stdout,
            lambda states: "deactivating" not in states,
            math.inf,
            _POLL_SECONDS,
        )


def _change_member(config_dir: str, state: str, wait_seconds: float, skip_start_checks: t.Sequence[str] = ()) -> int:
    """Drain (``away``) or start (``back``) one instance's member, print the outcome, and return the exit status.

    ``wait_seconds`` is the timeout of the quorum gate.
    """
    try:
        outcome = change_state(config_dir, state, wait_seconds, skip_start_checks)
    except KeyboardInterrupt:
        return _EXIT_INTERRUPTED
    if outcome.error:
        sys.stderr.write(f"{outcome.error}\n")
        return _EXIT_LATER if outcome.temporary else 1
    sys.stderr.write("".join(f"warning: {warning}\n" for warning in outcome.warnings))
    sys.stdout.write("".join(f"{line}\n" for line in outcome.lines))
    return 0


def _start_again(stopped: t.Iterable[str], wait_seconds: float) -> None:
    """Start the drained members with these configuration directories. Failures are only printed."""
    for config_dir in stopped:
        _change_member(config_dir, "back", wait_seconds)


def _reboot(stopped: t.Sequence[str], wait_seconds: float) -> int:
    """Run ``systemctl reboot``, and return 0 on success, 130 after an interrupt, and otherwise 1.

    If the command is interrupted or systemd refuses, as it does while apt installs updates, start the ``stopped``
    members again.
    """
    sys.stdout.flush()  # so that the stopped members are listed before the output of systemctl
    try:
        status = subprocess.run(["systemctl", "reboot"], check=False).returncode
    except KeyboardInterrupt:
        status = _EXIT_INTERRUPTED
    if not status:
        return 0
    sys.stderr.write("The reboot failed, so the members are started again.\n")
    _start_again(stopped, wait_seconds)
    return _EXIT_INTERRUPTED if status == _EXIT_INTERRUPTED else 1
