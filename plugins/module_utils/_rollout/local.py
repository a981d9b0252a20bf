# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connect an update to the real host. The module ``server`` and the host tool both pass that module's options."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t

from .._client.cluster import check_endpoints
from .._client.transport import Connection
from .._cluster.connectivity import Survey
from .._cluster.lock import Lock
from .._core.errors import DataError, ServerFailed
from .._core.model import Member, ObservedProcess, RunCommand
from .._core.settings.flags import setting_text
from .._data_directory import datadir
from .._deployment.containers import ReleaseBinaries
from .._deployment.files import note_change
from .._instance.instance import (
    DesiredServer,
    build_connect_function,
    build_engine,
    build_files,
    build_service,
    host_path_mapper,
    instance_from_params,
    owner_from_params,
    process_observer,
)
from .._instance.peers.probe import is_closed_on_this_host, probe_as_server
from .._instance.peers.survey import leads_elsewhere, survey_peers
from .._instance.start_check.obstacles import find_start_obstacles
from .._machine import process
from .._unmanaged.adoptable import AdoptableService
from .._unmanaged.supervisors import SupervisorControl
from .context import Context, UpdateResult
from .relay import find_reachable_urls


def build_context(
    options: t.Mapping[str, t.Any], run: RunCommand, connection: Connection, *, check_mode: bool = False
) -> Context:
    """Build an update's access to this host from the ``server`` module's options.

    With ``check_mode``, the context's ``files`` report changes without writing them.
    """
    instance, owner = instance_from_params(options), owner_from_params(options)
    service = build_service(instance, run)
    desired = DesiredServer(stringify(options.get("environment") or {}), options.get("unit") or "")
    reads_last_index = options.get("last_index") is not None

    def survey(
        server: ObservedProcess,
        environment: t.Mapping[str, str],
        unit: str,
        others: t.Sequence[Member],
        wanted: t.Container[str],
    ) -> Survey:
        """Examine the connections of a server, with the certificates that ``environment`` and ``unit`` name."""
        probe = probe_as_server(server, environment, host_path_mapper(instance, unit), run)
        return Survey() if probe is None else survey_peers(probe, server, others, wanted)

    def is_of_another_server(server: ObservedProcess, url: str) -> bool:
        """Return whether a URL is known to lead to another process than ``server``."""
        probe = probe_as_server(server, {}, str, run)
        return probe is not None and leads_elsewhere(probe, server, url)

    return Context(
        service=service,
        files=build_files(instance, run, owner=owner, dry=check_mode),
        owner=owner,
        run=run,
        connect=build_connect_function(
            instance, connection, run, transport=options["transport"], desired=desired, peers=options.get("peers") or ()
        ),
        check_endpoints=lambda clients, timeout: check_endpoints(clients, timeout=timeout),
        observe=process_observer(service),
        data=lambda path, wal_path: datadir.observe(path, wal_path=wal_path, last_index=reads_last_index),
        move_aside=lambda path: datadir.move_aside(path, now=time.time()),
        clock=time,
        reachable=find_reachable_urls,
        listeners=process.listeners,
        keepers=SupervisorControl(service, run),
        blocking_units=service.blocking_units if isinstance(service, AdoptableService) else lambda _unit: (),
        dependents=service.dependents if isinstance(service, AdoptableService) else None,
        programs=ReleaseBinaries(build_engine(instance, run), run),
        lock=Lock(f"{instance.service} on {os.uname().nodename}, process {os.getpid()}", time.monotonic),
        start_obstacles=lambda start: find_start_obstacles(instance, owner, run, start),
        survey_peers=survey,
        leads_elsewhere=is_of_another_server,
        is_closed_here=lambda url: is_closed_on_this_host(url, run),
    )


def run_locked(context: Context, options: t.Mapping[str, t.Any], change: t.Callable[[], UpdateResult]) -> UpdateResult:
    """Call ``change`` while holding the lock of the instance, record the outcome in ``changes.log``, and return it.

    The wait for the lock is limited to ``gate_timeout`` plus ``start_timeout`` seconds, then raises ``Refused``. The
    state ``started`` creates ``config_dir``.
    """
    longest_update_seconds = options["gate_timeout"] + options["start_timeout"]
    reason, run = options.get("reason"), options.get("run")
    with context.files.locked(longest_update_seconds, make=options["state"] == "started"):
        names_settings = not _is_adoption(context)
        try:
            result = change()
        except ServerFailed as failure:
            outcome = "failed, and was rolled back" if failure.details.get("rolled_back") else "failed"
            keys = [changed["key"] for changed in failure.details.get("changes", ())]
            _record_change(context, reason or "update", keys if names_settings else (), outcome, run=run)
            raise
        # The phases that only check or wait belong to a change that another phase records.
        if result.changed and not context.files.dry and options.get("phase") not in ("check", "wait"):
            keys = [changed.key for changed in result.changes]
            _record_change(context, reason or ", ".join(result.actions), keys if names_settings else (), run=run)
        return result


def _is_adoption(context: Context) -> bool:
    """Return whether the change adopts an unmanaged server.

    The log of an adoption names no settings, because the variables of an unmanaged server differ from the desired
    variables even if its settings are equivalent.
    """
    with contextlib.suppress(DataError):  # the change itself reports files that cannot be read
        previous = context.files.previous()
        return previous.unmanaged if previous is not None else not context.files.is_managed()
    return False


def stringify(environment: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Convert all values to strings for etcd."""
    return {key: setting_text(value) for key, value in environment.items()}


def _record_change(context: Context, text: str, keys: t.Iterable[str], outcome: str = "", *, run: str | None) -> None:
    """Append a change, the names of its changed ``ETCD_*`` settings and its ``outcome`` to ``changes.log``.

    Do nothing if the collection does not manage the instance, for example because the instance was just removed.
    """
    settings = ", ".join(key for key in keys if key.startswith("ETCD_"))
    if context.files.is_managed():
        text = "; ".join(filter(None, (f"{text}: {settings}" if settings else text, outcome)))
        note_change(context.files.config_dir, text, time.time(), run)
