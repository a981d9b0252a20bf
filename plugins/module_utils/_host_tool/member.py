# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Work with one member as the module ``server`` does: drain it, start it again, or send it a heartbeat."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import traceback
import typing as t

from .._backup.snapshot.binaries import read_variables
from .._client.options import login_from_environment
from .._client.transport import Connection, local_url
from .._core.errors import InvalidInput, QuorumError
from .._deployment.host_tool.installer import DEFAULT_DIRECTORY
from .._deployment.host_tool.launcher import read_options
from .._machine.bugs import bug_text
from .._rollout.context import LOGIN_TIMEOUT_SECONDS
from .._rollout.drain import change_drain_state
from .._rollout.local import build_context, run_locked
from .commands import run_command

# The defaults for the options of the module that are not in away.json.
_DEFAULTS: dict[str, t.Any] = {
    "release_dir": DEFAULT_DIRECTORY,
    "procfile_runner": "honcho",
    "group": None,
    "transport": "auto",
    "wait_for_quorum": True,
    "start_timeout": 120.0,
}


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The lines that describe what was done, or the error.

    ``temporary`` means that the cluster cannot keep its quorum without the member now, but may be able to later.
    """

    lines: tuple[str, ...] = ()
    error: str = ""
    temporary: bool = False
    warnings: tuple[str, ...] = ()


def change_state(config_dir: str, state: str, wait_seconds: float, skip_start_checks: t.Sequence[str] = ()) -> Outcome:
    """Drain (``away``) or start (``back``) the member of an instance. Errors are returned, not raised.

    The options come from ``config_dir``, and the connection from the environment. ``wait_seconds`` is the timeout of
    the quorum gate.
    """
    try:
        options = {**_DEFAULTS, **read_options(config_dir), "state": state, "gate_timeout": wait_seconds}
        options["skip_start_checks"] = skip_start_checks
        context = build_context(options, run_command, read_connection(config_dir, os.environ))
        result = run_locked(context, options, lambda: change_drain_state(context, options))
    except QuorumError as error:
        return Outcome(error=str(error), temporary=bool(error.details.get("temporary")))
    except Exception as error:  # noqa: BLE001 - the caller must still start the members that it has already stopped
        lacks_privileges = isinstance(error, PermissionError) and os.geteuid() != 0
        return Outcome(error="Run this as root." if lacks_privileges else f"{traceback.format_exc()}{bug_text(error)}")
    return Outcome((*result.actions, *result.notes), warnings=tuple(result.warnings))


def send_heartbeat(config_dir: str) -> None:
    """Make the cluster of an instance commit an entry that changes nothing.

    :raises QuorumError: the member does not answer, has no quorum, or needs a login that the host does not have.
    """
    options = {**_DEFAULTS, **read_options(config_dir)}
    context = build_context(options, run_command, read_connection(config_dir, os.environ))
    environment = context.files.parse(context.files.environment() or "")
    with contextlib.closing(context.connect(local_url(environment))) as client:
        client.alarms(timeout=LOGIN_TIMEOUT_SECONDS)  # etcd passes even this query through raft


def read_connection(config_dir: str, environment: t.Mapping[str, str]) -> Connection:
    """Build the connection's login and TLS files from the ``ETCDCTL_*`` variables in ``environment``.

    If ``ETCDCTL_USER`` is unset or empty, use the login of the scheduled backups from ``backup.env`` in ``config_dir``.

    :raises InvalidInput: a user is set, but no password.
    """
    variables = environment
    if not environment.get("ETCDCTL_USER"):
        variables = {**environment, **read_variables(os.path.join(config_dir, "backup.env"))}
    login = login_from_environment(variables)
    user, password = login.get("user"), login.get("password")
    if user and password is None:
        raise InvalidInput(f"The user {user} has no password.", remedy="Set ETCDCTL_PASSWORD.")
    return Connection(
        user=user,
        password=password,
        ca_path=environment.get("ETCDCTL_CACERT") or None,
        client_cert=environment.get("ETCDCTL_CERT") or None,
        client_key=environment.get("ETCDCTL_KEY") or None,
    )
