# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the backup variables, and render the systemd units that take snapshots and archive the WAL on each host."""

from __future__ import annotations

import dataclasses
import hashlib
import posixpath
import re
import typing as t

from ...module_utils._core.backup_config import BackupConfig, UnmanagedServer
from ...module_utils._core.backup_schedule import LOGIN_PASSWORD, LOGIN_USER
from ...module_utils._core.duration import DAY_SECONDS, HOUR_SECONDS, parse_duration
from ...module_utils._core.model import ValidationError
from ...module_utils._core.settings.envfile import render_quoted
from .errors import make_validation_error
from .literal_paths import check_literal_path
from .parse import is_off
from .unit import is_temporary, render_template
from .variables import MemberSpec

_DEFAULT_INTERVAL = "1d"
_DEFAULT_RETENTION = "7d"  # for the default schedule if etcd_backup_keep is empty
_MAX_OFFSET_SECONDS = 600  # The longest delay of a cluster's snapshots after the start of a period.
_START_FIRST_TIMER = "Wants={service}-backup-first.timer\n"
_DISARM_FIRST_TIMER = "ExecStartPost=-+/bin/rm -f {config_dir}/backup.due\n"
# restic needs one variable from each of these groups.
_RESTIC_REQUIRED_VARIABLES = (
    ("RESTIC_REPOSITORY", "RESTIC_REPOSITORY_FILE"),
    ("RESTIC_PASSWORD", "RESTIC_PASSWORD_FILE", "RESTIC_PASSWORD_COMMAND"),
)


def check_backup(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield the errors in a host's ``etcd_backup_*`` variables."""
    schedule_errors = check_schedule(spec.backup_every or "", spec.backup_log_every, spec.backup_keep, spec.backup_dir)
    for error in (*schedule_errors, *check_repository(spec.backup_restic)):
        yield dataclasses.replace(error, subject=f"etcd_backup_{error.subject}")
    if spec.backup_every and spec.deployment == "procfile":
        yield make_validation_error("etcd_backup_every/procfile")


def check_repository(names: t.Collection[str]) -> t.Iterator[ValidationError]:
    """Yield an error if restic's environment variables lack a repository, and an error if they lack a password.

    :param names: the names of the variables that are set. If there are no names, restic is not used and nothing is
        wrong.
    """
    for needed in _RESTIC_REQUIRED_VARIABLES if names else ():
        if not set(needed).intersection(names):
            text = f"has no {needed[0]}, so nothing would be stored there."
            yield ValidationError("restic", text, f"Set {', '.join(needed[:-1])} or {needed[-1]}.")


def wants_default_schedule(spec: t.Mapping[str, t.Any]) -> bool:
    """Return whether the fields of a ``MemberSpec`` leave the schedule to the default. A Procfile has no timers."""
    return spec.get("backup_every") is None and spec.get("deployment") != "procfile"


def check_schedule(every: str, log_every: str, keep: str, directory: str) -> t.Iterator[ValidationError]:
    """Yield the errors in a backup schedule: its intervals, its retention and its directory.

    ``every`` is the interval of snapshots, ``log_every`` the interval of WAL archiving, and ``keep`` the retention,
    each as a duration such as ``12h``. The subjects of the errors are ``every``, ``log_every``, ``keep`` and ``dir``.
    """
    if directory and every:
        yield from check_literal_path("dir", directory)
    elif directory and not directory.startswith(("/", "~", "$")):
        yield ValidationError("dir", f"{directory!r} is not an absolute path.", "Set it to a directory on the hosts.")
    lengths = {"every": every, "keep": keep, "log_every": "" if is_off(log_every) else log_every}
    for name, value in lengths.items():
        if value:
            try:
                parse_duration(value)
            except ValueError as error:
                wrong = ValidationError(name, f"{error}.", "Use a number with m, h, d or w.")
                yield make_validation_error("every", every=every) if name == "every" else wrong
                return
    if not every:
        return
    if not directory:
        yield ValidationError("dir", "is empty.", "Set it, for example to /var/backups/etcd.")
    elif is_temporary(directory):
        yield make_validation_error("dir/hidden", directory=directory)
    if not calendar_expression(parse_duration(every)):
        yield make_validation_error("every", every=every)
    if not keep:
        yield ValidationError("keep", "is empty, so the disk would fill up.", "Set it, for example to 7d.")


def calendar_expression(every: int, offset: int = 0) -> str:
    """Return a systemd ``OnCalendar=`` expression that fires every ``every`` seconds, delayed by ``offset`` seconds.

    The interval must be a positive number of whole minutes, and the offset must be less than both the interval and an
    hour. The expression uses UTC, so all hosts fire at the same time. Return an empty string unless the interval
    divides an hour, or is a number of hours that divides a day.
    """
    minutes, seconds = divmod(offset, 60)
    if every < HOUR_SECONDS and HOUR_SECONDS % every == 0:
        return f"*-*-* *:{minutes:02}/{every // 60}:{seconds:02} UTC"
    if every == DAY_SECONDS:
        return f"*-*-* 00:{minutes:02}:{seconds:02} UTC"
    if HOUR_SECONDS <= every < DAY_SECONDS and every % HOUR_SECONDS == 0 and DAY_SECONDS % every == 0:
        return f"*-*-* 00/{every // HOUR_SECONDS}:{minutes:02}:{seconds:02} UTC"
    return ""


def _schedule_offset_seconds(cluster: str, every: int) -> int:
    """Return the seconds by which a cluster's snapshots are delayed, derived from a hash of the cluster's name.

    The delay keeps clusters that share a repository or a disk from starting at the same time. It is less than a quarter
    of the interval of ``every`` seconds, and less than ten minutes.
    """
    return int(hashlib.sha256(cluster.encode()).hexdigest(), 16) % min(every // 4, _MAX_OFFSET_SECONDS)


def timer_options(spec: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Build the ``options`` argument of ``render_schedule_files`` from the fields of a host's ``MemberSpec``."""
    names = {"directory": "backup_dir", "metrics": "backup_metrics_dir"}
    names.update({name: f"backup_{name}" for name in ("every", "log_every", "keep")})
    names.update({name: name for name in ("cluster", "service", "config_dir")})
    options = {option: spec.get(field, "") for option, field in names.items()}
    if wants_default_schedule(spec):
        options.update(every=_DEFAULT_INTERVAL, log_every="", keep=options["keep"] or _DEFAULT_RETENTION, default=True)
    # The digests of the files are computed before the host is observed, and must not depend on the deployed spelling.
    return {**options, "config_dir": str(options["config_dir"]).rstrip("/")}


def timer_environment(restic: t.Mapping[str, t.Any], user: object, password: object) -> dict[str, t.Any]:
    """Build the environment of scheduled backups: restic's variables, and etcdctl's login if there is a user."""
    return {**restic, **({"ETCDCTL_USER": user, "ETCDCTL_PASSWORD": password} if user else {})}


def render_schedule_files(options: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Render the files for scheduled backups, or return an empty dictionary if the schedule is off or invalid.

    The keys are ``config``, ``environment``, ``service`` and ``timer``, ``log_service`` if the WAL is archived, and
    ``first_timer`` for the default schedule. The host tool that the units run is not included.

    :param options: ``cluster``, ``service``, ``config_dir``, ``every``, ``log_every``, ``keep``, ``directory`` and
        ``metrics``. For an unmanaged server, ``server`` has its ``data_dir``, ``wal_dir``, ``programs`` and
        ``connection``. ``environment`` has the secret environment variables of etcdctl and restic. With
        ``default``, the schedule has neither a WAL archive nor a repository.
    """
    try:
        every, keep = parse_duration(str(options["every"])), parse_duration(str(options["keep"]))
        log_every = 0 if is_off(options["log_every"]) else parse_duration(str(options["log_every"]))
    except ValueError:
        return {}
    if not calendar_expression(every):
        return {}
    offset = _schedule_offset_seconds(str(options["cluster"]), every)
    names = {name: str(options[name]) for name in ("cluster", "service", "config_dir")}
    names["cluster"] = names["cluster"].replace("%", "%%")
    server, is_default = options.get("server") or {}, bool(options.get("default"))
    config = BackupConfig(
        cluster=str(options["cluster"] or ""),  # YAML may have made a number of the name
        service=str(options["service"] or ""),
        config_dir=str(options["config_dir"] or ""),
        directory=str(options["directory"] or ""),
        metrics_dir=str(options["metrics"] or ""),
        every_seconds=every,
        keep_seconds=keep,
        log_every_seconds=0 if is_default else log_every,
        offset_seconds=offset,
        is_default=is_default,
        server=UnmanagedServer(**server) if server else None,
    )
    files = [names["config_dir"], *map(str, [*server.values(), *server.get("connection", {}).values()])]
    names["private_tmp"] = "false" if any(map(is_temporary, files)) else "true"
    secrets = {
        name: str(value)
        for name, value in (options.get("environment") or {}).items()
        if value not in (None, "") and (name in (LOGIN_USER, LOGIN_PASSWORD) or not is_default)
    }
    names["directory"] = _quote(config.directory).replace("$", "$$")
    names["sandbox"] = _render_sandbox(config, secrets, private_tmp=names["private_tmp"] == "true")
    log = {"log_service": render_template("log.service", **names)} if config.log_every_seconds else {}
    first = {"first_timer": render_template("backup-first.timer", **names)} if is_default else {}
    names["start_first_timer"] = _START_FIRST_TIMER.format(**names) if is_default else ""
    names["disarm_first_timer"] = _DISARM_FIRST_TIMER.format(**names) if is_default else ""
    return {
        **log,
        **first,
        "config": config.render(),
        "environment": "# Managed by quorum.etcd\n" + render_quoted(secrets),
        "service": render_template("backup.service", **names),
        "timer": render_template("backup.timer", calendar=calendar_expression(every, offset), **names),
    }


def _render_sandbox(config: BackupConfig, environment: t.Mapping[str, str], *, private_tmp: bool) -> str:
    """Render the systemd directives that confine both backup units, with a wider sandbox if restic is used."""
    writable = [config.directory, config.metrics_dir, f"{config.config_dir}/programs"]
    writable += [] if private_tmp else ["/tmp", "/var/tmp"]  # noqa: S108
    # A local repository may be below /usr or /etc. The first backup creates it, so its parent must be writable.
    repository = posixpath.normpath(re.sub(r"\Alocal:", "", environment.get("RESTIC_REPOSITORY", "")))
    if repository.startswith(("/usr/", "/etc/")):
        writable.append(posixpath.dirname(repository))
    paths = " ".join(_quote(f"-{path}") for path in writable if path.startswith("/"))
    uses_restic = any(name in environment for name in _RESTIC_REQUIRED_VARIABLES[0])
    variant = "backup-restic.conf" if uses_restic else "backup-local.conf"
    return render_template("backup-sandbox.conf", writable=paths) + render_template(variant)


def _quote(path: str) -> str:
    """Double-quote and escape a path as one word of a systemd directive.

    ``$`` is not escaped, so the caller must double it for a command line such as ``ExecStart=``.
    """
    for special, escaped in (("\\", "\\\\"), ('"', '\\"'), ("%", "%%"), ("\n", "\\n")):
        path = path.replace(special, escaped)
    return f'"{path}"'
