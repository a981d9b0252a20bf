# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files and directories of one instance: environment, release link, and the previous ones during an update."""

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
from .._core.model import Keeper, ObservedFiles, PastChange, decode, encode
from .._core.settings import environment as _environment
from .._core.settings import etcdctl_wrapper as _etcdctl_wrapper
from .._core.settings.certificate_names import TLS, is_authority, managed_files
from .._core.settings.envfile import parse, render_quoted
from .._core.settings.unit import DIGEST, in_container
from .._core.text import printable
from .._machine.files import changing, list_directory, read_text, remove_file, remove_whole, sync, write_whole
from .._machine.locks import directory_lock
from .._machine.pinned_paths import open_pinned
from .._machine.service_user import make_public
from .._machine.trust import is_changeable
from .host_tool.launcher import COMMAND as AWAY
from .host_tool.launcher import AwayCommand
from .package_guard import SCRIPTED, PackageGuard

# --- The last changes of an instance, in a file beside its configuration ---

FILE = "changes.log"
_KEPT = 20
_TIME = "%Y-%m-%dT%H:%M:%SZ"
_RUN = re.compile(r"(.*) \[run ([0-9a-f]+)\]\Z")


def note_change(config_dir: str, text: str, now: float, run: str | None = None) -> None:
    """Add a change that was made, by the run with this ID. A full disk does not make it fail."""
    path = os.path.join(config_dir, FILE)
    line = f"{dt.datetime.fromtimestamp(now, dt.timezone.utc):{_TIME}} {printable(' '.join(text.split()))}"
    line += f" [run {run}]" if run else ""
    lines = [*read_text(path).splitlines(), line][-_KEPT:]
    with contextlib.suppress(OSError):
        write_whole(path, "".join(f"{each}\n" for each in lines), 0o644)


def past_changes(config_dir: str) -> tuple[PastChange, ...]:
    """The last changes, the newest last."""
    return tuple(_parsed(read_text(os.path.join(config_dir, FILE)).splitlines()))


def _parsed(lines: t.Iterable[str]) -> t.Iterator[PastChange]:
    for line in lines:
        moment, _blank, text = line.partition(" ")
        with contextlib.suppress(ValueError):  # the file was edited by hand
            time = dt.datetime.strptime(moment, _TIME).replace(tzinfo=dt.timezone.utc).timestamp()
            known = _RUN.match(text)
            yield PastChange(time, *known.groups()) if known else PastChange(time, text)


# --- The files and directories of one instance: environment, release link, and the previous ones during an update ---
#
# Files are written atomically: to a temporary file that is synced and renamed.
#
#     CONFIG/etcd.env         environment of a formed member, 0640
#     CONFIG/bootstrap.env    additional environment until it has formed, may hold a secret, 0600
#     CONFIG/etcdctl.env      for shells that run etcdctl, 0644
#     CONFIG/etcdctl          the command for this instance, 0755; linked from a directory on the PATH
#     CONFIG/package-scripts/ what the scripts of rpm's packages run instead of systemctl, with a file of rpm's
#     CONFIG/away             starts the host tool to drain or fence the member, with away.json; see ``away``
#     CONFIG/package-guard    keeps the scripts of a distribution's package from the server, with a file of dpkg's, 0755
#     CONFIG/release          link to the release directory
#     CONFIG/changes.log      the last changes, 0644
#     CONFIG/container.env    instead of the link for a container: image, image ID and user; read by the unit
#     CONFIG/previous/        what an update replaces, until the server is healthy, 0700
#     CONFIG/adopted/         what ran the server before it was adopted, 0700
#
# ``previous/`` holds the last healthy configuration. An update that finds it follows an interrupted or failed one,
# and keeps it. If it is empty, the update was the instance's first start. If it holds a file ``unmanaged``, something
# else had set up the server: only its unit was saved, and in ``keeper`` what ran it instead. Once the server is
# adopted, this becomes ``adopted/``, to go back to. Environment files need to be readable by root only, as the
# service manager reads them.

ENVIRONMENT, BOOTSTRAP, ETCDCTL, RELEASE, PREVIOUS = "etcd.env", "bootstrap.env", "etcdctl.env", "release", "previous"
CONTAINER = "container.env"
ADOPTED = "adopted"
COMMAND = "etcdctl"
PROGRAMS = "programs"  # copied out of an image, see _snapshot.programs
_CONTAINER_KEYS = ("QUORUM_IMAGE", "QUORUM_IMAGE_ID", "QUORUM_USER")
_ID = "sha256:"
UNIT, VERSION, UNMANAGED, KEEPER, LISTENERS = "unit", "version", "unmanaged", "keeper", "listeners.env"
# How an unmanaged server talks to others, which an adopted one must still do when it returns to its former unit.
_LISTENING = {
    "ETCD_LISTEN_CLIENT_URLS": "http://localhost:2379",
    "ETCD_LISTEN_PEER_URLS": "http://localhost:2380",
    "ETCD_PEER_CERT_FILE": "",
    "ETCD_PEER_KEY_FILE": "",
    "ETCD_PEER_TRUSTED_CA_FILE": "",
}
_FORMER_NAMES = {PREVIOUS: "former", UNIT: "definition", UNMANAGED: "foreign"}  # until commit e451198
# What a run cannot write again from the inventory. It is ignored if another user could have changed it.
RECORDS = (BOOTSTRAP, PREVIOUS, _FORMER_NAMES[PREVIOUS], ADOPTED, PROGRAMS, SCRIPTED)


@dataclasses.dataclass(frozen=True)
class PreviousFiles:
    """What an update replaced; ``None`` for files that did not exist. ``began`` is when the update began (epoch).

    ``release`` is a directory, or a container's image, image ID and user, separated by spaces. ``unmanaged``: something
    else had set up the server, which ``keeper`` ran in a container. ``listeners`` are that server's settings for
    connections, empty if they are unknown.
    """

    environment: str | None = None
    release: str | None = None
    unit: str | None = None
    version: str = ""
    began: float = 0.0
    unmanaged: bool = False
    keeper: Keeper | None = None
    listeners: t.Mapping[str, str] = dataclasses.field(default_factory=dict)

    @property
    def dialect(self) -> _environment.Dialect:
        """The syntax in which the previous unit reads its environment file."""
        return _environment.RAW if in_container(self.unit or "") else _environment.QUOTED

    @property
    def variables(self) -> dict[str, str]:
        return self.dialect.parse(self.environment or "")

    @property
    def blank(self) -> bool:
        """Whether there is nothing to roll back to: the update is the instance's first start."""
        return not self.unmanaged and (self.environment is None or self.unit is None)


@dataclasses.dataclass
class Files:
    """The files of the instance in ``config_dir``. Methods that write return whether anything changed.

    With ``dry`` they return whether anything would change, and write nothing. All raise ``DataError`` for errors of the
    operating system.

    ``container`` is for instances that run in a container: it maps the name of an image to its ID and the user for the
    engine, separated by a space. Environment files are then written in the engine's syntax. ``command`` is the
    instance's etcdctl. ``guard`` is for instances with the names of a distribution's package.
    """

    config_dir: str
    dry: bool = False
    container: t.Callable[[str], str] | None = None
    command: _etcdctl_wrapper.Command | None = None
    guard: PackageGuard | None = None
    away: AwayCommand | None = None

    @property
    def _dialect(self) -> _environment.Dialect:
        return _environment.RAW if self.container else _environment.QUOTED

    def parse(self, text: str) -> dict[str, str]:
        """The variables in the text of an environment file."""
        return self._dialect.parse(text)

    def path(self, name: str) -> str:
        return os.path.join(self.config_dir, name)

    @contextlib.contextmanager
    def locked(self, limit: float | None = None, *, make: bool = False) -> t.Iterator[None]:
        """Lock the instance against other runs on this host. Does nothing with ``dry``.

        Locks the instance's directory, which ``make`` creates if it is missing.

        :raises Refused: another process still held the lock after ``limit`` seconds. Without one, it may take any time:
            modules end when nothing moves.
        """
        if self.dry:
            yield
            return
        with contextlib.ExitStack() as stack:
            with changing(self.config_dir, "locked", DataError):
                if make:
                    make_public(self.config_dir)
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
        """The text of a file, ``None`` if it does not exist."""
        with changing(self.path(name), "read", DataError):
            return _read(self.path(name))

    def release(self) -> str | None:
        """The target of the release link, or a container's image, image ID and user; ``None`` if there is neither."""
        with changing(self.path(RELEASE), "read", DataError):
            return _read_release(self.config_dir)

    def environment(self) -> str | None:
        """The text of ``etcd.env``; ``None`` if there is none, or only that of another tool."""
        return None if self.has_other_environment() else self.read(ENVIRONMENT)

    def has_other_environment(self) -> bool:
        """Whether another tool has written ``etcd.env``, as etcdadm does.

        The collection selects a release before it writes the file, and removes the release before the file.
        """
        if self.release() is not None:
            return False
        return DIGEST not in (self.read(ENVIRONMENT) or DIGEST)

    def observed(self) -> ObservedFiles:
        """The files with secrets hidden; ``unit`` is left to the caller."""
        environment, bootstrap = self.environment(), None
        if not is_untrusted_record(self.path(BOOTSTRAP)):
            bootstrap = self.read(BOOTSTRAP)
        guard = self.guard if environment is not None else None
        return ObservedFiles(
            environment=None if environment is None else _environment.redact(self.parse(environment)),
            bootstrap=None if bootstrap is None else _environment.redact(self.parse(bootstrap)),
            release=release_name(self.release()),
            previous=self.has_previous(),
            unmanaged=self.has_other_environment(),
            past_changes=past_changes(self.config_dir),
            guarded=guard is None or not self._lacks_guard(guard),
            package=guard.threat() if guard is not None else "",
            away=environment is None or self.away is None or not self.away.missing(),
        )

    def write_environment(self, environment: t.Mapping[str, str], dialect: _environment.Dialect | None = None) -> bool:
        """Write ``etcd.env``, in the ``dialect`` of the previous unit if that is to run again."""
        return self._write(ENVIRONMENT, (dialect or self._dialect).render(environment), 0o640)

    def write_bootstrap(self, environment: t.Mapping[str, str]) -> bool:
        return self._write(BOOTSTRAP, self._dialect.render(environment), 0o600)

    def write_etcdctl(self, environment: t.Mapping[str, str]) -> bool:
        """Write ``etcdctl.env`` and the command."""
        changed = self._write(ETCDCTL, _etcdctl_wrapper.render_environment(environment), 0o644)
        if self.command is None:
            return changed
        changed = self._write(COMMAND, _etcdctl_wrapper.render_command(self.command, environment), 0o755) or changed
        return self._link_command(self.command.link) or changed

    def _link_command(self, link: str) -> bool:
        """Put the command on the PATH, unless another program has its name or a release is in that directory."""
        with changing(link, "written", DataError):
            directory = os.path.dirname(link)
            if os.path.lexists(link) or os.path.realpath(self.path(RELEASE)) == os.path.realpath(directory):
                return False
            if not self.dry:
                make_public(directory)
                os.symlink(self.path(COMMAND), link)
        return True

    def write_guard(self) -> bool:
        """Keep the scripts of a distribution's package from the server."""
        if self.guard is None or not self._lacks_guard(self.guard):
            return False
        for path, (text, mode) in self.guard.files.items():
            with changing(path, "written", DataError):
                if not self.dry:
                    make_public(os.path.dirname(path))
                    write_whole(path, text, mode)
        return True

    def _lacks_guard(self, guard: PackageGuard) -> bool:
        return guard.missing() or any(map(_is_untrusted, guard.files))

    def write_away(self) -> bool:
        """Write the command that stops the server before its machine reboots."""
        if self.away is None or not self.away.missing():
            return False
        with changing(self.away.path, "written", DataError):
            if not self.dry:
                self.away.write()
        return True

    def link_release(self, target: str) -> bool:
        """Select the release to run, a directory or an image.

        :raises ServiceError: the engine does not have the image.
        """
        with changing(self.path(RELEASE), "written", DataError):
            release = _read_release(self.config_dir)
            if self.container is not None and release_name(target) == target and not target.startswith("/"):
                if self.dry and release_name(release) == target and self._has_trusted_release():
                    return False
                target = target if self.dry else f"{target} {self.container(target)}"
            if release == target and self._has_trusted_release():
                return False
            if not self.dry:
                make_public(self.config_dir)
                _write_release(self.config_dir, target)
        return True

    def _has_trusted_release(self) -> bool:
        return not any(_is_untrusted(self.path(name)) for name in (RELEASE, CONTAINER))

    def _trusted_environment(self) -> str | None:
        """Return the text of ``etcd.env`` to roll back to.

        If another user could change the file, keep only etcd's settings. The unit also passes the file to commands that
        run as root, for which a variable such as ``LD_PRELOAD`` selects the code.
        """
        text = _read(self.path(ENVIRONMENT))
        if text is None or not _is_untrusted(self.path(ENVIRONMENT)):
            return text
        dialect = _environment.RAW if os.path.exists(self.path(CONTAINER)) else _environment.QUOTED
        kept = ("ETCD_", DIGEST, _environment.FILE_DIGEST)
        return dialect.render({name: value for name, value in dialect.parse(text).items() if name.startswith(kept)})

    def drop_bootstrap(self) -> bool:
        """Remove ``bootstrap.env``: the member has formed."""
        return self._remove([self.path(BOOTSTRAP)])

    def save_previous(
        self,
        *,
        unit: str | None,
        version: str = "",
        unmanaged: bool = False,
        keeper: Keeper | None = None,
        settings: t.Mapping[str, str] | None = None,
    ) -> None:
        """Copy the current files to ``previous/``, unless an earlier update that did not succeed has left it.

        :param settings: those of an unmanaged server, as no other file has them.
        """
        previous = self.path(PREVIOUS)
        with changing(previous, "written", DataError):
            if self.has_previous() or self.dry:
                return
            make_public(self.config_dir)
            temporary = tempfile.mkdtemp(prefix=f".{PREVIOUS}.", dir=self.config_dir)
            try:
                saved = {
                    ENVIRONMENT: self._trusted_environment(),
                    UNIT: unit,
                    VERSION: version or None,
                    UNMANAGED: "" if unmanaged else None,
                    KEEPER: json.dumps(encode(keeper)) if keeper is not None else None,
                    LISTENERS: render_quoted(_listeners(settings)) if settings else None,
                }
                for name, text in saved.items():
                    if text is not None:
                        write_whole(os.path.join(temporary, name), text, 0o600)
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
        """What an unfinished update replaced; ``None`` if there is none."""
        return self._saved(_existing(self.config_dir, PREVIOUS))

    def former(self) -> PreviousFiles | None:
        """What ran the server before it was adopted; ``None`` if it was not. The adoption may be unfinished."""
        previous = self.previous()
        return previous if previous is not None and previous.unmanaged else self._saved(self.path(ADOPTED))

    def reopen_adoption(self) -> None:
        """Make the adoption of the server an update that has not succeeded, to return from it."""
        previous = self.previous()
        if os.path.isdir(self.path(ADOPTED)) and not (previous is not None and previous.unmanaged):
            self.drop_previous()
            with changing(self.path(PREVIOUS), "written", DataError):
                os.rename(self.path(ADOPTED), self.path(PREVIOUS))
                sync(self.config_dir)

    def _saved(self, previous: str) -> PreviousFiles | None:
        if is_untrusted_record(previous):
            return None
        with changing(previous, "read", DataError):
            try:
                began = os.stat(previous).st_mtime
            except FileNotFoundError:
                return None
            return PreviousFiles(
                environment=_read(os.path.join(previous, ENVIRONMENT)),
                release=_read_release(previous),
                unit=_read(_existing(previous, UNIT)),
                version=_read(os.path.join(previous, VERSION)) or "",
                began=began,
                unmanaged=os.path.exists(_existing(previous, UNMANAGED)),
                keeper=_read_keeper(os.path.join(previous, KEEPER)),
                listeners=parse(_read(os.path.join(previous, LISTENERS)) or ""),
            )

    def roll_back(self) -> PreviousFiles:
        """Restore ``etcd.env`` and the release link; the caller restores the unit.

        If the server was unmanaged, there were none, and all files are removed. ``previous/`` stays until
        ``drop_previous``.

        :raises DataError: there is nothing to restore.
        """
        previous = self.previous()
        if previous is not None and previous.unmanaged:
            self._remove_all()
            return previous
        if previous is None or previous.environment is None:
            raise DataError(f"{self.path(PREVIOUS)} holds nothing to restore.")
        if previous.release is not None:
            self.link_release(previous.release)
        self._write(ENVIRONMENT, previous.environment, 0o640)
        return previous

    def drop_previous(self) -> bool:
        """Remove ``previous/``: the update succeeded."""
        previous = _existing(self.config_dir, PREVIOUS)
        with changing(previous, "removed", DataError):
            if self.dry:
                return self.has_previous()
            # renamed first, so that it never looks complete while it is being removed
            doomed = os.path.join(self.config_dir, f".{PREVIOUS}.{os.getpid()}.old")
            try:
                os.rename(previous, doomed)
            except FileNotFoundError:
                return False
            shutil.rmtree(doomed)
            self.drop_previous()  # there may be one of each name
        return True

    def finish_update(self) -> bool:
        """Remove ``previous/``, or keep it as ``adopted/``: the update succeeded. Returns whether there was one."""
        previous = self.previous()
        was_lost = previous is not None and self.are_read_by(previous.unit)
        if previous is not None and previous.unmanaged and not was_lost and not self.dry:
            with changing(self.path(ADOPTED), "written", DataError):
                self._remove([self.path(ADOPTED)])  # from an earlier adoption
                os.rename(_existing(self.config_dir, PREVIOUS), self.path(ADOPTED))
                sync(self.config_dir)
            return True
        return self.drop_previous()

    def clear(self, *, keep_certificates: bool = False) -> bool:
        """Remove all files of the instance. ``etcd.env`` comes last: while it exists, the instance is known."""
        removed = [self.drop_bootstrap(), self.drop_previous(), self._remove_directories()]
        if not keep_certificates:
            removed.append(self._remove_certificates())
        return self._remove_all() or any(removed)

    def end_adoption(self, environment: t.Mapping[str, str]) -> None:
        """Remove all files of a server that runs with its former unit again, but for the certificates that it uses.

        ``previous/`` comes last: while it exists, another run can continue.
        """
        self.reopen_adoption()
        self.drop_bootstrap()
        self._remove_directories()
        self._remove_certificates(used=environment.values())
        self._remove_all()
        self.drop_previous()

    def _remove_directories(self) -> bool:
        return self._remove(map(self.path, (PROGRAMS, ADOPTED, SCRIPTED)))

    def _remove_certificates(self, used: t.Collection[str] = ()) -> bool:
        """Remove the certificates that the collection manages, and their directory unless it has others.

        Another tool may use files of the same names.
        """
        directory = self.path(TLS)
        with changing(directory, "removed", DataError):
            names = os.listdir(directory) if os.path.isdir(directory) else []
            kept = {os.path.realpath(path) for path in used}
            doomed = [
                name for name in managed_files(names) if os.path.realpath(os.path.join(directory, name)) not in kept
            ]
            if doomed and not self.dry:
                for name in sorted(doomed, key=is_authority):  # last, since the others are recognised by them
                    os.unlink(os.path.join(directory, name))
                if len(doomed) == len(names):
                    os.rmdir(directory)
        return bool(doomed)

    def is_managed(self) -> bool:
        """Whether the server is one of the collection, and not one that is yet to be adopted or is being adopted."""
        previous = _existing(self.config_dir, PREVIOUS)
        if not os.path.exists(self.path(ENVIRONMENT)) or os.path.exists(_existing(previous, UNMANAGED)):
            return False
        try:
            return not self.has_other_environment()
        except DataError:  # only root may read it
            return True

    def are_read_by(self, unit: str | None) -> bool:
        """Whether this is a unit of the collection. Its server may have lost its files."""
        return self.path(BOOTSTRAP) in (unit or "")

    def has_previous(self) -> bool:
        """Whether an update has begun and not succeeded."""
        previous = _existing(self.config_dir, PREVIOUS)
        return os.path.isdir(previous) and not is_untrusted_record(previous)

    def sweep(self) -> None:
        """Remove temporary files of a killed run."""
        names = (FILE, AWAY, ENVIRONMENT, BOOTSTRAP, ETCDCTL, RELEASE, CONTAINER, PREVIOUS, _FORMER_NAMES[PREVIOUS])
        ours = tuple(f".{name}." for name in names)
        self._remove(self.path(name) for name in list_directory(self.config_dir) if name.startswith(ours))

    def _remove_all(self) -> bool:
        """Remove the files of a formed member; whether any existed."""
        paths = [self.path(name) for name in (FILE, COMMAND, ETCDCTL, RELEASE, CONTAINER, ENVIRONMENT)]
        link = self.command.link if self.command is not None else ""
        if os.path.islink(link) and os.readlink(link) == self.path(COMMAND):
            paths.insert(0, link)
        paths = [*(reversed(self.guard.files) if self.guard is not None else ()), *paths]
        paths = [*(self.away.files if self.away is not None else ()), *paths]
        if self.has_other_environment():
            return False
        return self._remove(paths)

    def _remove(self, paths: t.Iterable[str]) -> bool:
        """Remove files and directories, one after the other also for a crash of the machine; whether any existed."""
        present = [path for path in paths if os.path.lexists(path)]
        for path in [] if self.dry else present:
            with changing(path, "removed", DataError):
                remove_whole(path)
                sync(os.path.dirname(path))
        return bool(present)

    def _write(self, name: str, text: str, mode: int) -> bool:
        path = self.path(name)
        with changing(path, "written", DataError):
            if _read(path) == text and stat.S_IMODE(os.stat(path).st_mode) == mode and not _is_untrusted(path):
                return False
            if not self.dry:
                make_public(self.config_dir)
                write_whole(path, text, mode)
        return True


def is_untrusted_record(path: str) -> bool:
    """Return whether root must ignore a file or directory, because another user could change it or its entries."""
    return _is_untrusted(path) or any(_is_untrusted(os.path.join(path, name)) for name in list_directory(path))


def _is_untrusted(path: str) -> bool:
    with contextlib.suppress(OSError):  # reading the file reports the error
        return os.geteuid() == 0 and is_changeable(path)
    return False


def release_name(release: str | None) -> str | None:
    """A release as in the desired state: for a container only the image's name."""
    return release if release is None else release.partition(f" {_ID}")[0]


def release_file(release: str) -> str:
    """The file that selects this release."""
    return RELEASE if release.startswith("/") else CONTAINER


def _existing(directory: str, name: str) -> str:
    """The path of a file or directory, under its former name if only that exists."""
    path, former = os.path.join(directory, name), os.path.join(directory, _FORMER_NAMES[name])
    return former if os.path.exists(former) and not os.path.exists(path) else path


def _read(path: str) -> str | None:
    try:
        with open(path, encoding="utf-8", opener=open_pinned) as file:
            return file.read()
    except FileNotFoundError:
        return None


def _read_keeper(path: str) -> Keeper | None:
    text = _read(path)
    return decode(Keeper, json.loads(text)) if text else None


def _listeners(settings: t.Mapping[str, str]) -> dict[str, str]:
    values = {name: settings.get(name) or default for name, default in _LISTENING.items()}
    return {name: value for name, value in values.items() if value}


def _read_release(directory: str) -> str | None:
    """The release that ``directory`` selects; during a switch it may have both files for a moment."""
    text = _read(os.path.join(directory, CONTAINER))
    if text is None:
        link = os.path.join(directory, RELEASE)
        return os.readlink(link) if os.path.lexists(link) else None
    values = parse(text)
    return " ".join(values.get(name, "") for name in _CONTAINER_KEYS)


def _write_release(directory: str, release: str) -> None:
    container, link = os.path.join(directory, CONTAINER), os.path.join(directory, RELEASE)
    if release_name(release) != release:
        values = dict(zip(_CONTAINER_KEYS, release.split(" ")))
        write_whole(container, render_quoted(values), 0o644)
        remove_file(link)
        return
    temporary = os.path.join(directory, f".{RELEASE}.{os.getpid()}")
    remove_file(temporary)
    os.symlink(release, temporary)
    os.replace(temporary, link)
    remove_file(container)
    sync(directory)
