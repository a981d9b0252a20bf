# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and write the configuration directory of an instance, including the files that a rollback needs.

Files are written atomically: a temporary file is synced and then renamed. The directory contains::

    etcd.env          the environment of a member that has been bootstrapped or has joined, 0640
    bootstrap.env     additional environment until then, which may contain a secret, 0600
    etcdctl.env       the environment for shells that run etcdctl, 0644
    etcdctl           an etcdctl wrapper for this instance, linked from a directory on the PATH, 0755
    package-scripts/  the systemctl that the scripts of RPM packages run, see ``package_guard``
    package-guard     the dpkg hook that protects the server from package scripts, 0755
    away, away.json   the launcher of the host tool and its settings, see ``host_tool.launcher``
    release           a symbolic link to the release directory
    container.env     replaces that link for a container: the image, image ID and user, read by the unit
    changes.log       the most recent changes, 0644
    access.json       when access was last reduced, see ``access_marker``, 0644
    moved.json        the directories that the data has moved between, see ``move_history``, 0644
    previous/         the files that an update has replaced, until the server is healthy, 0700
    adopted/          how the server ran before it was adopted, 0700

Only root needs to read the environment files, because the service manager passes them to the server.

``previous/`` holds the last healthy configuration. If an update finds this directory, an earlier update was interrupted
or failed, and the directory is kept. If the directory is empty, the update is the instance's first start.

If ``previous/`` contains the file ``unmanaged``, the update is an adoption. The directory then holds the unit of the
unmanaged server, or describes its supervisor in the file ``keeper``. When the adoption succeeds, the directory is
renamed to ``adopted/``, so that the adoption can be reverted.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import json
import os
import re
import shutil
import stat
import tempfile
import typing as t

from .._core.errors import DataError, Refused
from .._core.model import ObservedFiles, PastChange, Supervisor, decode, encode
from .._core.settings import environment as _environment
from .._core.settings import etcdctl_wrapper as _etcdctl_wrapper
from .._core.settings.certificate_names import TLS, is_ca_file, managed_files
from .._core.settings.envfile import BOOTSTRAP_FILE, SETTINGS_FILE, parse, render_quoted
from .._core.settings.unit import DIGEST, in_container
from .._core.text import escape_unprintable
from .._machine.files import (
    list_directory,
    read_text,
    remove_file,
    remove_path,
    reporting_os_errors,
    sync,
    write_atomically,
)
from .._machine.locks import directory_lock
from .._machine.pinned_paths import open_pinned
from .._machine.service_user import make_public_directory
from .._machine.trust import is_changeable_by_others
from .access_marker import ACCESS_MARKER
from .host_tool.launcher import COMMAND as AWAY
from .host_tool.launcher import DrainCommand
from .package_guard import HOOK_SCRIPT_NAME, RPM_SCRIPTS_DIRECTORY, PackageGuard

# --- The change log of an instance ---

CHANGE_LOG = "changes.log"
_MAX_LOGGED_CHANGES = 20
_TIMESTAMP_FORMAT = "%Y-%m-%dT%H:%M:%SZ"
_RUN_ID_SUFFIX = re.compile(r"(.*) \[run ([0-9a-f]+)\]\Z")


def note_change(config_dir: str, text: str, now: float, run: str | None = None) -> None:
    """Append a timestamped line to the instance's ``changes.log``, and keep only the last 20 lines.

    ``now`` is in seconds since the epoch. ``run`` is the ID of the run that made the change. Write errors, such as a
    full disk, are ignored.
    """
    path = os.path.join(config_dir, CHANGE_LOG)
    moment = dt.datetime.fromtimestamp(now, dt.timezone.utc)
    line = f"{moment:{_TIMESTAMP_FORMAT}} {escape_unprintable(' '.join(text.split()))}"
    line += f" [run {run}]" if run else ""
    lines = [*read_text(path).splitlines(), line][-_MAX_LOGGED_CHANGES:]
    with contextlib.suppress(OSError):
        write_atomically(path, "".join(f"{each}\n" for each in lines), 0o644)


def past_changes(config_dir: str) -> tuple[PastChange, ...]:
    """Return the entries of the instance's ``changes.log``, oldest first."""
    return tuple(_parse_change_log(read_text(os.path.join(config_dir, CHANGE_LOG)).splitlines()))


def has_changed_since(changes: t.Sequence[PastChange], seen_time: float) -> bool:
    """Return whether the last of the ``changes`` was logged after the entry that has the time ``seen_time``.

    ``changes`` are oldest first, and times are seconds since the epoch. The order of the entries decides, because the
    clock may have been set back in between. If no entry has that time, the times are compared.
    """
    times = [change.time for change in changes]
    if seen_time in times:
        return times[-1] != seen_time
    return bool(times) and times[-1] > seen_time


def _parse_change_log(lines: t.Iterable[str]) -> t.Iterator[PastChange]:
    """Parse lines of ``changes.log``, and skip lines that do not start with a timestamp."""
    for line in lines:
        moment, _blank, text = line.partition(" ")
        with contextlib.suppress(ValueError):  # the file was edited by hand
            time = dt.datetime.strptime(moment, _TIMESTAMP_FORMAT).replace(tzinfo=dt.timezone.utc).timestamp()
            known = _RUN_ID_SUFFIX.match(text)
            yield PastChange(time, *known.groups()) if known else PastChange(time, text)


# --- The configuration directory ---

ENVIRONMENT, BOOTSTRAP = SETTINGS_FILE, BOOTSTRAP_FILE
ETCDCTL, RELEASE, PREVIOUS = "etcdctl.env", "release", "previous"
CONTAINER = "container.env"
ADOPTED = "adopted"
MOVE_HISTORY = "moved.json"
COMMAND = "etcdctl"
_ETCDUTL = f"{RELEASE}/etcdutl"
EXTRACTED_BINARIES = "programs"  # binaries that were copied out of a container image
_CONTAINER_KEYS = ("QUORUM_IMAGE", "QUORUM_IMAGE_ID", "QUORUM_USER")
_IMAGE_ID_PREFIX = "sha256:"
UNIT, VERSION, UNMANAGED, SUPERVISOR, LISTENERS = "unit", "version", "unmanaged", "keeper", "listeners.env"
OWNER = "owner"
# The connection settings of an unmanaged server, with etcd's defaults. An adopted server can return to its previous
# unit only if it still communicates in the same way.
_CONNECTION_DEFAULTS = {
    "ETCD_LISTEN_CLIENT_URLS": "http://localhost:2379",
    "ETCD_LISTEN_PEER_URLS": "http://localhost:2380",
    "ETCD_PEER_CERT_FILE": "",
    "ETCD_PEER_KEY_FILE": "",
    "ETCD_PEER_TRUSTED_CA_FILE": "",
}
_LEGACY_NAMES = {PREVIOUS: "former", UNIT: "definition", UNMANAGED: "foreign"}  # names that earlier releases used
# Entries that a run cannot regenerate from the inventory. An entry is ignored if another user could have changed it.
RECORDS = (BOOTSTRAP, PREVIOUS, _LEGACY_NAMES[PREVIOUS], ADOPTED, EXTRACTED_BINARIES, RPM_SCRIPTS_DIRECTORY)


@dataclasses.dataclass(frozen=True)
class PreviousFiles:
    """The configuration that an update has replaced. A field is ``None`` if its file did not exist.

    * ``release`` is a directory, or a container's image, image ID and user, separated by spaces.
    * ``began`` is when the update began, in seconds since the epoch.
    * ``unmanaged`` is true if the update adopts an unmanaged server.
    * ``keeper`` is the supervisor of that server, if it was not the instance's own unit.
    * ``listeners`` are the connection settings of that server, and are empty if they are unknown.
    * ``owner`` is ``USER:GROUP`` of the previous process if the update gives the data to another owner.
    """

    environment: str | None = None
    release: str | None = None
    unit: str | None = None
    version: str = ""
    began: float = 0.0
    unmanaged: bool = False
    keeper: Supervisor | None = None
    listeners: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    owner: str = ""

    @property
    def dialect(self) -> _environment.Dialect:
        """The syntax of the previous environment file: raw values if that unit runs a container, else quoted."""
        return _environment.RAW if in_container(self.unit or "") else _environment.QUOTED

    @property
    def variables(self) -> dict[str, str]:
        """The variables in the previous environment file."""
        return self.dialect.parse(self.environment or "")

    @property
    def blank(self) -> bool:
        """Whether there is nothing to roll back to, as on the instance's first start."""
        return not self.unmanaged and (self.environment is None or self.unit is None)


@dataclasses.dataclass
class Files:
    """An instance's files in ``config_dir``. ``dry`` only predicts changes. OS errors raise ``DataError``.

    Methods that write return whether they changed anything or, with ``dry``, whether they would change anything.

    * ``container`` is set if the instance runs in a container. It maps the name of an image to the image ID and the
      user for the engine, separated by a space. Environment files are then written in the engine's syntax.
    * ``command`` is the instance's etcdctl wrapper.
    * ``guard`` protects the server from the scripts of distribution packages.
    * ``away`` is the launcher of the host tool.
    """

    config_dir: str
    dry: bool = False
    container: t.Callable[[str], str] | None = None
    command: _etcdctl_wrapper.Command | None = None
    guard: PackageGuard | None = None
    away: DrainCommand | None = None

    @property
    def _dialect(self) -> _environment.Dialect:
        """The syntax of the environment files: raw values for a container, and quoted values otherwise."""
        return _environment.RAW if self.container else _environment.QUOTED

    def parse(self, text: str) -> dict[str, str]:
        """Parse the content of an environment file, in the syntax of this instance's deployment."""
        return self._dialect.parse(text)

    def path(self, name: str) -> str:
        """Return the path of ``name`` in the configuration directory."""
        return os.path.join(self.config_dir, name)

    @contextlib.contextmanager
    def locked(self, limit: float | None = None, *, make: bool = False) -> t.Iterator[None]:
        """Lock the instance's directory against other runs on this host during a ``with`` block.

        Nothing is locked with ``dry``, or if the directory is missing and ``make`` does not ask to create it. Without a
        ``limit``, the wait has no deadline. That is safe because the module that holds the lock exits when it stops
        making progress.

        :raises Refused: another process still holds the lock after ``limit`` seconds.
        """
        if self.dry:
            yield
            return
        with contextlib.ExitStack() as stack:
            with reporting_os_errors(self.config_dir, "locked", DataError):
                if make:
                    make_public_directory(self.config_dir)
                try:
                    if os.path.isdir(self.config_dir):
                        stack.enter_context(directory_lock(self.config_dir, limit=limit))
                except BlockingIOError:
                    raise Refused(
                        f"Another run is updating the instance in {self.config_dir} (waited {limit:g} s).",
                        remedy="Run again once it has ended.",
                        temporary=True,
                    ) from None
            yield

    def read(self, name: str) -> str | None:
        """Return the content of a file in the configuration directory, or ``None`` if the file does not exist."""
        with reporting_os_errors(self.path(name), "read", DataError):
            return _read(self.path(name))

    def release(self) -> str | None:
        """Return the selected release, or ``None`` if no release is selected.

        The result is the target of the release link, or a container's image, image ID and user, separated by spaces.
        """
        with reporting_os_errors(self.path(RELEASE), "read", DataError):
            return _read_release(self.config_dir)

    def environment(self) -> str | None:
        """Return the content of ``etcd.env``, or ``None`` if the file is missing or another tool has written it."""
        return None if self.has_other_environment() else self.read(ENVIRONMENT)

    def has_other_environment(self) -> bool:
        """Return whether another tool, such as etcdadm, has written ``etcd.env``.

        The collection selects a release before it writes the file, and removes the release before the file.
        """
        if self.release() is not None:
            return False
        return DIGEST not in (self.read(ENVIRONMENT) or DIGEST)

    def observed(self) -> ObservedFiles:
        """Return the observed state of the files, with secrets redacted. The caller fills in ``unit``."""
        environment, bootstrap = self.environment(), None
        if not is_untrusted_record(self.path(BOOTSTRAP)):
            bootstrap = self.read(BOOTSTRAP)
        guard = self.guard if environment is not None else None
        etcdctl = None if environment is None else self.read(ETCDCTL)
        return ObservedFiles(
            environment=None if environment is None else _environment.redact(self.parse(environment)),
            bootstrap=None if bootstrap is None else _environment.redact(self.parse(bootstrap)),
            release=release_name(self.release()),
            previous=self.has_previous(),
            unmanaged=self.has_other_environment(),
            past_changes=past_changes(self.config_dir),
            guarded=guard is None or not self._lacks_guard(guard),
            package=guard.find_harmful_package() if guard is not None else "",
            away=environment is None or self.away is None or not self.away.is_outdated(),
            client_files=None if etcdctl is None else _etcdctl_wrapper.parse_client_files(etcdctl),
        )

    def write_environment(self, environment: t.Mapping[str, str], dialect: _environment.Dialect | None = None) -> bool:
        """Write ``etcd.env`` with mode 0640, and return whether it changed.

        The syntax defaults to that of the instance's deployment. Pass the ``dialect`` of the previous unit if that unit
        is going to run again.
        """
        return self._write(ENVIRONMENT, (dialect or self._dialect).render(environment), 0o640)

    def write_bootstrap(self, environment: t.Mapping[str, str]) -> bool:
        """Write ``bootstrap.env`` with mode 0600, and return whether it changed."""
        return self._write(BOOTSTRAP, self._dialect.render(environment), 0o600)

    def write_etcdctl(self, environment: t.Mapping[str, str]) -> bool:
        """Write ``etcdctl.env`` and the etcdctl wrapper, and link the wrapper and etcdutl from the PATH."""
        changed = self._write(ETCDCTL, _etcdctl_wrapper.render_environment(environment), 0o644)
        if self.command is None:
            return changed
        changed = self._write(COMMAND, _etcdctl_wrapper.render_command(self.command, environment), 0o755) or changed
        changed = self._link_command(self.command.link, self.path(COMMAND)) or changed
        return self._sync_etcdutl_link(self.command.etcdutl_link) or changed

    def _sync_etcdutl_link(self, link: str) -> bool:
        """Create ``link`` if the selected release has etcdutl, unlike etcd 3.4 and containers, or else remove it."""
        target = self.path(_ETCDUTL)
        if os.path.exists(target):
            return self._link_command(link, target)
        return _is_link_to(link, target) and self._remove([link])

    def _link_command(self, link: str, target: str) -> bool:
        """Create ``link`` to a command, unless that path exists or is in the selected release's directory."""
        with reporting_os_errors(link, "written", DataError):
            directory = os.path.dirname(link)
            if os.path.lexists(link) or os.path.realpath(self.path(RELEASE)) == os.path.realpath(directory):
                return False
            if not self.dry:
                make_public_directory(directory)
                os.symlink(target, link)
        return True

    def write_guard(self) -> bool:
        """Write the files that protect the server from the scripts of distribution packages, if they are outdated."""
        if self.guard is None or not self._lacks_guard(self.guard):
            return False
        for path, (text, mode) in self.guard.files.items():
            with reporting_os_errors(path, "written", DataError):
                if not self.dry:
                    make_public_directory(os.path.dirname(path))
                    write_atomically(path, text, mode)
        return True

    def _lacks_guard(self, guard: PackageGuard) -> bool:
        """Return whether a file of the package guard is missing, outdated or changeable by another user."""
        return guard.is_outdated() or any(map(_is_untrusted, guard.files))

    def install_host_tool(self) -> bool:
        """Install the host tool and the launcher that drains the server, if either is missing or outdated."""
        if self.away is None or not self.away.is_outdated():
            return False
        with reporting_os_errors(self.away.path, "written", DataError):
            if not self.dry:
                self.away.write()
        return True

    def select_release(self, target: str) -> bool:
        """Select the release to run: point the release link to a directory, or write an image to ``container.env``.

        For a plain image name, the image ID and the container's user are looked up and stored with the name. With
        ``dry``, only the names are compared.

        :raises ServiceError: the engine does not have the image.
        """
        with reporting_os_errors(self.path(RELEASE), "written", DataError):
            release = _read_release(self.config_dir)
            if self.container is not None and release_name(target) == target and not target.startswith("/"):
                if self.dry and release_name(release) == target and self._has_trusted_release():
                    return False
                target = target if self.dry else f"{target} {self.container(target)}"
            if release == target and self._has_trusted_release():
                return False
            if not self.dry:
                make_public_directory(self.config_dir)
                _write_release(self.config_dir, target)
        return True

    def _has_trusted_release(self) -> bool:
        """Return false if this process is root and another user can change the release link or ``container.env``."""
        return not any(_is_untrusted(self.path(name)) for name in (RELEASE, CONTAINER))

    def _trusted_environment(self) -> str | None:
        """Return the content of ``etcd.env`` to save for a rollback, or ``None`` if the file does not exist.

        If another user could change the file, keep only the ``ETCD_*`` variables and the collection's digests. The unit
        also passes the file to commands that run as root, where a variable such as ``LD_PRELOAD`` would let that user
        run code.
        """
        text = _read(self.path(ENVIRONMENT))
        if text is None or not _is_untrusted(self.path(ENVIRONMENT)):
            return text
        dialect = _environment.RAW if os.path.exists(self.path(CONTAINER)) else _environment.QUOTED
        kept = ("ETCD_", DIGEST, _environment.FILE_DIGEST)
        return dialect.render({name: value for name, value in dialect.parse(text).items() if name.startswith(kept)})

    def drop_bootstrap(self) -> bool:
        """Remove ``bootstrap.env``, which a member of a cluster no longer needs."""
        return self._remove([self.path(BOOTSTRAP)])

    def save_previous(
        self,
        *,
        unit: str | None,
        version: str = "",
        unmanaged: bool = False,
        keeper: Supervisor | None = None,
        settings: t.Mapping[str, str] | None = None,
        owner: str = "",
    ) -> None:
        """Save the current environment, release and ``unit`` in ``previous/`` for a rollback.

        Do nothing with ``dry``, or if an unfinished update has left that directory behind.

        The directory appears atomically.

        :param unit: the content of the current unit, or ``None`` without a unit.
        :param keeper: the supervisor of an unmanaged server.
        :param settings: the settings of an unmanaged server. Only the listen URLs and peer TLS files are saved, which
            no other file has.
        :param version: the etcd version before the update.
        :param unmanaged: mark the update as an adoption.
        :param owner: ``USER:GROUP`` of the running server, if the update gives its data to another owner.
        """
        previous = self.path(PREVIOUS)
        with reporting_os_errors(previous, "written", DataError):
            if self.has_previous() or self.dry:
                return
            make_public_directory(self.config_dir)
            temporary = tempfile.mkdtemp(prefix=f".{PREVIOUS}.", dir=self.config_dir)
            try:
                saved = {
                    ENVIRONMENT: self._trusted_environment(),
                    UNIT: unit,
                    VERSION: version or None,
                    UNMANAGED: "" if unmanaged else None,
                    SUPERVISOR: json.dumps(encode(keeper)) if keeper is not None else None,
                    LISTENERS: render_quoted(_connection_settings(settings)) if settings else None,
                    OWNER: owner or None,
                }
                for name, text in saved.items():
                    if text is not None:
                        write_atomically(os.path.join(temporary, name), text, 0o600)
                release = _read_release(self.config_dir)
                if release is not None and self._has_trusted_release():
                    _write_release(temporary, release)
                sync(temporary)
                os.rename(temporary, previous)
            except OSError:
                shutil.rmtree(temporary, ignore_errors=True)
                raise
            sync(self.config_dir)

    def previous(self) -> PreviousFiles | None:
        """Return the configuration that an unfinished update replaced, or ``None`` without a trusted ``previous/``."""
        return self._read_saved_files(_current_or_legacy_path(self.config_dir, PREVIOUS))

    def read_pre_adoption_files(self) -> PreviousFiles | None:
        """Return the saved configuration from before the adoption, or ``None`` if there is none or it is untrusted."""
        previous = self.previous()
        return previous if previous is not None and previous.unmanaged else self._read_saved_files(self.path(ADOPTED))

    def reopen_adoption(self) -> None:
        """Rename ``adopted/`` back to ``previous/``, so that the adoption can be rolled back like a failed update.

        The rename happens even with ``dry``.
        """
        previous = self.previous()
        if os.path.isdir(self.path(ADOPTED)) and not (previous is not None and previous.unmanaged):
            self.drop_previous()
            with reporting_os_errors(self.path(PREVIOUS), "written", DataError):
                os.rename(self.path(ADOPTED), self.path(PREVIOUS))
                sync(self.config_dir)

    def _read_saved_files(self, previous: str) -> PreviousFiles | None:
        """Read the saved configuration in the directory ``previous``. Return ``None`` if it is missing or untrusted."""
        if is_untrusted_record(previous):
            return None
        with reporting_os_errors(previous, "read", DataError):
            try:
                began = os.stat(previous).st_mtime
            except FileNotFoundError:
                return None
            return PreviousFiles(
                environment=_read(os.path.join(previous, ENVIRONMENT)),
                release=_read_release(previous),
                unit=_read(_current_or_legacy_path(previous, UNIT)),
                version=_read(os.path.join(previous, VERSION)) or "",
                began=began,
                unmanaged=os.path.exists(_current_or_legacy_path(previous, UNMANAGED)),
                keeper=_read_supervisor(os.path.join(previous, SUPERVISOR)),
                listeners=parse(_read(os.path.join(previous, LISTENERS)) or ""),
                owner=_read(os.path.join(previous, OWNER)) or "",
            )

    def roll_back(self) -> PreviousFiles:
        """Restore ``etcd.env`` and the release from ``previous/``, and return the saved configuration.

        The caller restores the unit. An unmanaged server had neither file, so the collection's files are removed
        instead. ``previous/`` stays until ``drop_previous`` is called.

        :raises DataError: there is nothing to restore.
        """
        previous = self.previous()
        if previous is not None and previous.unmanaged:
            self._remove_main_files()
            return previous
        if previous is None or previous.environment is None:
            raise DataError(f"{self.path(PREVIOUS)} holds nothing to restore.")
        if previous.release is not None:
            self.select_release(previous.release)
        self._write(ENVIRONMENT, previous.environment, 0o640)
        return previous

    def drop_previous(self) -> bool:
        """Remove ``previous/``, also under its legacy name ``former/``, and return whether it existed."""
        previous = _current_or_legacy_path(self.config_dir, PREVIOUS)
        with reporting_os_errors(previous, "removed", DataError):
            if self.dry:
                return self.has_previous()
            # Rename the directory first, so that a partly removed copy is never mistaken for a complete copy.
            doomed = os.path.join(self.config_dir, f".{PREVIOUS}.{os.getpid()}.old")
            try:
                os.rename(previous, doomed)
            except FileNotFoundError:
                return False
            shutil.rmtree(doomed)
            self.drop_previous()  # the directory may also exist under its legacy name
        return True

    def finish_update(self) -> bool:
        """Remove ``previous/`` after a successful update, and return whether it existed.

        After an adoption, the directory replaces ``adopted/`` instead. That does not apply if the collection itself had
        written the saved unit, because the server then only looked unmanaged after losing its files.
        """
        previous = self.previous()
        was_lost = previous is not None and self.are_read_by(previous.unit)
        if previous is not None and previous.unmanaged and not was_lost and not self.dry:
            with reporting_os_errors(self.path(ADOPTED), "written", DataError):
                self._remove([self.path(ADOPTED)])  # from an earlier adoption
                os.rename(_current_or_legacy_path(self.config_dir, PREVIOUS), self.path(ADOPTED))
                sync(self.config_dir)
            return True
        return self.drop_previous()

    def clear(self, *, keep_certificates: bool = False) -> bool:
        """Remove the collection's files for the instance, and return whether any existed.

        The data, the record of its moves and the unit stay.

        ``etcd.env`` is removed last, so that the next run still recognizes the instance after an interruption.
        """
        removed = [self.drop_bootstrap(), self.drop_previous(), self._remove_directories()]
        if not keep_certificates:
            removed.append(self._remove_certificates())
        return self._remove_main_files() or any(removed)

    def remove_after_reverted_adoption(self, environment: t.Mapping[str, str]) -> None:
        """Remove the collection's files after a server has returned to the unit that it had before its adoption.

        ``adopted/`` is first renamed back to ``previous/``, which is removed last, so that the next run can continue
        after an interruption. Certificates that the server's ``environment`` refers to are kept.
        """
        self.reopen_adoption()
        self.drop_bootstrap()
        self._remove_directories()
        self._remove([self.path(MOVE_HISTORY)])
        self._remove_certificates(used=environment.values())
        self._remove_main_files()
        self.drop_previous()

    def _remove_directories(self) -> bool:
        """Remove the extracted binaries, ``adopted/`` and ``package-scripts/``."""
        return self._remove(map(self.path, (EXTRACTED_BINARIES, ADOPTED, RPM_SCRIPTS_DIRECTORY)))

    def _remove_certificates(self, used: t.Collection[str] = ()) -> bool:
        """Remove the certificates and keys that the collection manages, and their directory if it is then empty.

        Files whose resolved paths are in ``used`` are kept, because another tool may use files of the same names.
        """
        directory = self.path(TLS)
        with reporting_os_errors(directory, "removed", DataError):
            names = os.listdir(directory) if os.path.isdir(directory) else []
            kept = {os.path.realpath(path) for path in used}
            doomed = [
                name for name in managed_files(names) if os.path.realpath(os.path.join(directory, name)) not in kept
            ]
            if doomed and not self.dry:
                for name in sorted(doomed, key=is_ca_file):  # CA files go last: they identify the other files
                    os.unlink(os.path.join(directory, name))
                if len(doomed) == len(names):
                    os.rmdir(directory)
        return bool(doomed)

    def is_managed(self) -> bool:
        """Return whether the collection manages the server. This is false before and during an adoption."""
        previous = _current_or_legacy_path(self.config_dir, PREVIOUS)
        if not os.path.exists(self.path(ENVIRONMENT)) or os.path.exists(_current_or_legacy_path(previous, UNMANAGED)):
            return False
        try:
            return not self.has_other_environment()
        except DataError:  # only root may read etcd.env
            return True

    def are_read_by(self, unit: str | None) -> bool:
        """Return whether a unit's text names this instance's ``bootstrap.env``, and so was written by the collection.

        The files themselves may have been lost.
        """
        return self.path(BOOTSTRAP) in (unit or "")

    def has_previous(self) -> bool:
        """Return whether a trusted ``previous/`` exists, which means that an update has begun and not yet succeeded."""
        previous = _current_or_legacy_path(self.config_dir, PREVIOUS)
        return os.path.isdir(previous) and not is_untrusted_record(previous)

    def remove_temporary_files(self) -> None:
        """Remove the temporary files that a killed run has left in the configuration directory."""
        names = (
            ACCESS_MARKER,
            CHANGE_LOG,
            MOVE_HISTORY,
            AWAY,
            HOOK_SCRIPT_NAME,
            ENVIRONMENT,
            BOOTSTRAP,
            COMMAND,
            ETCDCTL,
            RELEASE,
            CONTAINER,
            PREVIOUS,
            _LEGACY_NAMES[PREVIOUS],
        )
        ours = tuple(f".{name}." for name in names)
        self._remove(self.path(name) for name in list_directory(self.config_dir) if name.startswith(ours))

    def _remove_main_files(self) -> bool:
        """Remove the environment, release, marker, change log, etcdctl wrapper, package guard and launcher.

        Nothing is removed if another tool has written ``etcd.env``.
        """
        names = (ACCESS_MARKER, CHANGE_LOG, COMMAND, ETCDCTL, RELEASE, CONTAINER, ENVIRONMENT)
        paths = list(map(self.path, names))
        if self.command is not None:
            links = ((self.command.link, COMMAND), (self.command.etcdutl_link, _ETCDUTL))
            paths = [*(link for link, name in links if _is_link_to(link, self.path(name))), *paths]
        paths = [*(reversed(self.guard.files) if self.guard is not None else ()), *paths]
        paths = [*(self.away.files if self.away is not None else ()), *paths]
        if self.has_other_environment():
            return False
        return self._remove(paths)

    def _remove(self, paths: t.Iterable[str]) -> bool:
        """Remove files and directories in the given order, and return whether any existed.

        Each removal is synced, so the order also holds if the machine crashes.
        """
        present = [path for path in paths if os.path.lexists(path)]
        for path in [] if self.dry else present:
            with reporting_os_errors(path, "removed", DataError):
                remove_path(path)
                sync(os.path.dirname(path))
        return bool(present)

    def _write(self, name: str, text: str, mode: int) -> bool:
        """Write a file atomically, unless it already has this content and mode and is trusted."""
        path = self.path(name)
        with reporting_os_errors(path, "written", DataError):
            if _has_content(path, text) and stat.S_IMODE(os.stat(path).st_mode) == mode and not _is_untrusted(path):
                return False
            if not self.dry:
                make_public_directory(self.config_dir)
                write_atomically(path, text, mode)
        return True


def is_untrusted_record(path: str) -> bool:
    """Return whether root must ignore a file or directory, because another user could change it or its entries.

    Only the direct entries of a directory are checked. The result is false if this process is not root.
    """
    return _is_untrusted(path) or any(_is_untrusted(os.path.join(path, name)) for name in list_directory(path))


def _is_link_to(link: str, target: str) -> bool:
    """Return whether ``link`` is a symbolic link with exactly this target, which need not exist."""
    return os.path.islink(link) and os.readlink(link) == target


def _is_untrusted(path: str) -> bool:
    """Return whether this process is root and another user can change ``path`` itself."""
    with contextlib.suppress(OSError):  # reading the file reports the error
        return os.geteuid() == 0 and is_changeable_by_others(path)
    return False


def release_name(release: str | None) -> str | None:
    """Return a release as the desired state names it: a directory unchanged, or an image without its ID and user."""
    return release if release is None else release.partition(f" {_IMAGE_ID_PREFIX}")[0]


def release_file(release: str) -> str:
    """Return the name of the file that selects a release: ``release`` for a directory, else ``container.env``."""
    return RELEASE if release.startswith("/") else CONTAINER


def _current_or_legacy_path(directory: str, name: str) -> str:
    """Return the path of ``name`` in a directory, or the path with its legacy name if only that path exists.

    ``name`` must be a key of ``_LEGACY_NAMES``. For example, earlier releases used the name ``former`` for
    ``previous``.
    """
    path, former = os.path.join(directory, name), os.path.join(directory, _LEGACY_NAMES[name])
    return former if os.path.exists(former) and not os.path.exists(path) else path


def _read(path: str) -> str | None:
    """Return the content of a file, or ``None`` if it does not exist. An unsafe link raises ``OSError``."""
    try:
        with open(path, encoding="utf-8", opener=open_pinned) as file:
            return file.read()
    except FileNotFoundError:
        return None


def _has_content(path: str, text: str) -> bool:
    """Return whether a file exists with exactly this content. A binary file has different content."""
    try:
        return _read(path) == text
    except UnicodeDecodeError:
        return False


def _read_supervisor(path: str) -> Supervisor | None:
    """Decode the supervisor that is saved in a JSON file. Return ``None`` if the file is missing or empty."""
    text = _read(path)
    return decode(Supervisor, json.loads(text)) if text else None


def _connection_settings(settings: t.Mapping[str, str]) -> dict[str, str]:
    """Return the listen URLs and peer TLS files that the ``ETCD_*`` variables set, with defaults for unset URLs."""
    values = {name: settings.get(name) or default for name, default in _CONNECTION_DEFAULTS.items()}
    return {name: value for name, value in values.items() if value}


def _read_release(directory: str) -> str | None:
    """Return the release that ``directory`` selects, or ``None``. See ``Files.release`` for the format.

    ``container.env`` takes precedence over the link, because both exist briefly while the deployment changes.
    """
    text = _read(os.path.join(directory, CONTAINER))
    if text is None:
        link = os.path.join(directory, RELEASE)
        return os.readlink(link) if os.path.lexists(link) else None
    values = parse(text)
    return " ".join(values.get(name, "") for name in _CONTAINER_KEYS)


def _write_release(directory: str, release: str) -> None:
    """Select a release in ``directory`` with either the link or ``container.env``, and remove the other file.

    ``release`` has the format of ``Files.release``.
    """
    container, link = os.path.join(directory, CONTAINER), os.path.join(directory, RELEASE)
    if release_name(release) != release:
        values = dict(zip(_CONTAINER_KEYS, release.split(" ")))
        write_atomically(container, render_quoted(values), 0o644)
        remove_file(link)
        return
    temporary = os.path.join(directory, f".{RELEASE}.{os.getpid()}")
    remove_file(temporary)
    os.symlink(release, temporary)
    os.replace(temporary, link)
    remove_file(container)
    sync(directory)
