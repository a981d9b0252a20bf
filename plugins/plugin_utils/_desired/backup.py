# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The timer that takes snapshots on each member's host. Pure."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import posixpath
import re
import typing as t

from ...module_utils._core.duration import seconds_of
from ...module_utils._core.model import ObservedHost, ValidationError
from ...module_utils._core.settings.envfile import render_quoted
from .errors import invalid
from .parse import is_off
from .unit import is_temporary, unit_text
from .variables import MemberSpec

_HOUR, _DAY = 3600, 86400
_LATEST = 600  # seconds
# What restic needs, each in one of these ways.
_REPOSITORY = (
    ("RESTIC_REPOSITORY", "RESTIC_REPOSITORY_FILE"),
    ("RESTIC_PASSWORD", "RESTIC_PASSWORD_FILE", "RESTIC_PASSWORD_COMMAND"),
)


def check_backup(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Validate the variables for backups."""
    schedule_errors = check_schedule(spec.backup_every, spec.backup_log_every, spec.backup_keep, spec.backup_dir)
    for error in (*schedule_errors, *check_repository(spec.backup_restic)):
        yield dataclasses.replace(error, subject=f"etcd_backup_{error.subject}")
    if spec.backup_every and spec.deployment == "procfile":
        yield invalid("etcd_backup_every/procfile")


def check_repository(names: t.Collection[str]) -> t.Iterator[ValidationError]:
    """Validate the variables of restic that are set, if any. The subject is ``restic``."""
    for needed in _REPOSITORY if names else ():
        if not set(needed).intersection(names):
            text = f"has no {needed[0]}, so nothing would be stored there."
            yield ValidationError("restic", text, f"Set {', '.join(needed[:-1])} or {needed[-1]}.")


def check_timers(specs: t.Iterable[MemberSpec], observed: t.Mapping[str, ObservedHost]) -> t.Iterator[ValidationError]:
    """Find timers of other tools that would have to be overwritten."""
    for spec in specs:
        backup = observed[spec.host].backup
        if spec.backup_every and backup is not None and backup.foreign_units:
            yield invalid(
                "etcd_backup_every/other-tool", f"{spec.host}: etcd_backup_every", units=", ".join(backup.foreign_units)
            )


def check_schedule(every: str, log_every: str, keep: str, directory: str) -> t.Iterator[ValidationError]:
    """Validate when backups are taken, and where they are. The subjects are ``every``, ``log_every``, ``keep`` and
    ``dir``.
    """
    # Modules expand the beginning, the unit does not.
    if directory and not directory.startswith(("/",) if every else ("/", "~", "$")):
        yield ValidationError("dir", f"{directory!r} is not an absolute path.", "Set it to a directory on the hosts.")
    lengths = {"every": every, "keep": keep, "log_every": "" if is_off(log_every) else log_every}
    for name, value in lengths.items():
        if value:
            try:
                seconds_of(value)
            except ValueError as error:
                wrong = ValidationError(name, f"{error}.", "Use a number with m, h, d or w.")
                yield invalid("every", every=every) if name == "every" else wrong
                return
    if not every:
        return
    if not directory:
        yield ValidationError("dir", "is empty.", "Set it, for example to /var/backups/etcd.")
    elif is_temporary(directory):
        yield invalid("dir/hidden", directory=directory)
    if not calendar(seconds_of(every)):
        yield invalid("every", every=every)
    if not keep:
        yield ValidationError("keep", "is empty, so the disk would fill up.", "Set it, for example to 7d.")


def calendar(every: int, offset: int = 0) -> str:
    """The beginnings of all periods for systemd's ``OnCalendar=``, ``offset`` seconds later; empty if that cannot
    express them.

    They are the same on every host, whatever its time zone.
    """
    minutes, seconds = divmod(offset, 60)
    if every < _HOUR and _HOUR % every == 0:
        return f"*-*-* *:{minutes:02}/{every // 60}:{seconds:02} UTC"
    if every == _DAY:
        return f"*-*-* 00:{minutes:02}:{seconds:02} UTC"
    if _HOUR <= every < _DAY and every % _HOUR == 0 and _DAY % every == 0:
        return f"*-*-* 00/{every // _HOUR}:{minutes:02}:{seconds:02} UTC"
    return ""


def _offset(cluster: str, every: int) -> int:
    """Clusters that share a repository or a disk do not begin at the same time."""
    return int(hashlib.sha256(cluster.encode()).hexdigest(), 16) % min(every // 4, _LATEST)


def timer_options(spec: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """The ``options`` of ``schedule`` for a host with these variables."""
    names = {"directory": "backup_dir", "metrics": "backup_metrics_dir"}
    names.update({name: f"backup_{name}" for name in ("every", "log_every", "keep")})
    names.update({name: name for name in ("cluster", "service", "config_dir")})
    return {option: spec.get(field, "") for option, field in names.items()}


def timer_environment(restic: t.Mapping[str, t.Any], user: object, password: object) -> dict[str, t.Any]:
    """The ``environment`` among the options of ``schedule``."""
    return {**restic, **({"ETCDCTL_USER": user, "ETCDCTL_PASSWORD": password} if user else {})}


def schedule(options: t.Mapping[str, t.Any]) -> dict[str, str]:
    """The files of the timer, and of the service that archives the log, without their program; none if no backups are
    to be taken or the variables are not valid.

    :param options: ``cluster``, ``service``, ``config_dir``, ``every``, ``log_every``, ``keep``, ``directory`` and
        ``metrics``. A ``server`` that the role has not set up has its ``data_dir``, ``wal_dir``, ``programs`` and
        ``connection``. The ``environment`` has variables with secrets, of etcdctl and restic.
    """
    try:
        every, keep = seconds_of(str(options["every"])), seconds_of(str(options["keep"]))
        log_every = 0 if is_off(options["log_every"]) else seconds_of(str(options["log_every"]))
    except ValueError:
        return {}
    if not calendar(every):
        return {}
    offset = _offset(str(options["cluster"]), every)
    names = {name: str(options[name]) for name in ("cluster", "service", "config_dir")}
    names["cluster"] = names["cluster"].replace("%", "%%")
    # The program needs text, and the name of a cluster may be a number.
    texts = ("cluster", "service", "config_dir", "directory", "metrics")
    config: dict[str, t.Any] = {name: str(options[name] or "") for name in texts}
    server = options.get("server") or {}
    config.update(server)
    files = [names["config_dir"], *map(str, [*server.values(), *server.get("connection", {}).values()])]
    names["private_tmp"] = "false" if any(map(is_temporary, files)) else "true"
    environment = options.get("environment") or {}
    secrets = {name: str(value) for name, value in environment.items() if value not in (None, "")}
    names["directory"] = _quote(config["directory"]).replace("$", "$$")
    names["sandbox"] = _render_sandbox(config, secrets, private_tmp=names["private_tmp"] == "true")
    numbers = {"every": every, "keep": keep, "offset": offset, **({"log_every": log_every} if log_every else {})}
    log = {"log_service": unit_text("log.service", **names)} if log_every else {}
    return {
        **log,
        "config": json.dumps({**config, **numbers}, indent=1, sort_keys=True) + "\n",
        "environment": "# Managed by quorum.etcd\n" + render_quoted(secrets),
        "service": unit_text("backup.service", **names),
        "timer": unit_text("backup.timer", calendar=calendar(every, offset), **names),
    }


def _render_sandbox(config: t.Mapping[str, t.Any], environment: t.Mapping[str, str], *, private_tmp: bool) -> str:
    """Render the directives that confine both backup units. restic needs a wider sandbox."""
    writable = [config["directory"], config["metrics"], f"{config['config_dir']}/programs"]
    writable += [] if private_tmp else ["/tmp", "/var/tmp"]  # noqa: S108
    # A local repository may be below /usr or /etc. The first backup creates it, so its parent must be writable.
    repository = posixpath.normpath(re.sub(r"\Alocal:", "", environment.get("RESTIC_REPOSITORY", "")))
    if repository.startswith(("/usr/", "/etc/")):
        writable.append(posixpath.dirname(repository))
    paths = " ".join(_quote(f"-{path}") for path in writable if path.startswith("/"))
    uses_restic = any(name in environment for name in _REPOSITORY[0])
    variant = "backup-restic.conf" if uses_restic else "backup-local.conf"
    return unit_text("backup-sandbox.conf", writable=paths) + unit_text(variant)


def _quote(path: str) -> str:
    """Quote a path as one word of a directive."""
    for special, escaped in (("\\", "\\\\"), ('"', '\\"'), ("%", "%%"), ("\n", "\\n")):
        path = path.replace(special, escaped)
    return f'"{path}"'


def digest(files: t.Mapping[str, str]) -> str:
    """A digest of the timer's files, empty if there are none."""
    return hashlib.sha256(json.dumps(files, sort_keys=True).encode()).hexdigest() if files else ""
