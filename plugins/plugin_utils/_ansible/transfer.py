# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define base classes for action plugins that transfer large files between the controller and a host.

Files pass through a temporary directory of the connecting user, which the module reads and writes as root. If a run is
killed, the next run from the same controller removes the leftover files, which may include a whole database.
"""

from __future__ import annotations

import contextlib
import functools
import glob
import math
import os
import re
import shlex
import shutil
import tarfile
import tempfile
import typing as t
import urllib.parse

from ...module_utils._backup.formats.recognize import list_member_files
from ...module_utils._backup.snapshot.files import required_space
from ...module_utils._core.address import parse_url
from ...module_utils._core.errors import Refused
from ...module_utils._core.model import format_size
from ...module_utils._core.version import Version
from ...module_utils._deployment.releases.desired import OTHER_VERSION_REMEDY, SUMS, archive_base_name, is_on_controller
from ...module_utils._machine.files import (
    no_space_error,
    read_text,
    remove_path,
    reporting_os_errors,
    require_free_space,
)
from ...module_utils._machine.owner_files import open_file
from ...module_utils._machine.process import descendants
from .._desired.parse import TYPES
from .action import Action, Result, explain_failure
from .compat import RemoteFiles, ansible_setting
from .inventory_dir import ignore_snapshots_in_git
from .leftovers import MARK, filter_abandoned, find_abandoned, process_mark
from .team_access import access_error, make_secret_directory, secret_file_mode

_PROGRESS_INTERVAL_SECONDS = 20.0  # short enough that the first line of progress has the module's own report
_SNAPSHOT_FILE = re.compile(r"\w[\w.-]*\.db(\.json|\.ids)?", re.ASCII)
_ARCHITECTURE = re.compile(r"-linux-([a-z0-9]+)\.tar\.gz\Z")


class _RemoteDirectoryAction(Action):
    """An action plugin that can create a temporary directory on the host."""

    @property
    def _remote(self) -> RemoteFiles:
        """A ``RemoteFiles`` that runs commands and transfers files over this task's connection."""
        return RemoteFiles(self)

    @contextlib.contextmanager
    def _remote_temporary_directory(self) -> t.Iterator[str]:
        """Yield a temporary directory on the host for the duration of the context.

        The directory is first marked with this process's ID, and the leftover directories of killed runs are removed.
        """
        with self._remote.temporary_directory() as directory:
            self._mark_and_remove_leftovers(directory)
            yield directory

    def _mark_and_remove_leftovers(self, directory: str) -> None:
        """Mark a directory on the host with this process's ID, and remove the sibling directories of killed runs."""
        quote = shlex.quote
        mark = quote(os.path.join(directory, process_mark(os.getpid())))
        others = quote(os.path.dirname(directory.rstrip("/")))
        listing = self._remote.run(f"touch {mark}; ls -d {others}/*/{quote(MARK)}*")
        abandoned_directories = [quote(os.path.dirname(path)) for path in filter_abandoned(listing.splitlines())]
        if abandoned_directories:
            self._remote.run(f"rm -rf {' '.join(abandoned_directories)}")


class TransferringAction(_RemoteDirectoryAction):
    """An action plugin whose modules take and return large files."""

    def _execute_with_files(
        self,
        module: str,
        options: t.Mapping[str, t.Any],
        variables: dict[str, t.Any],
        *,
        upload: t.Mapping[str, str] | None = None,
        fetch: t.Mapping[str, str] | None = None,
    ) -> dict[str, t.Any]:
        """Upload files to the host, run a module, download the files that it produces, and return its result.

        :param upload: maps a module option to a controller file. The option receives the path of the uploaded copy.
            A data directory is uploaded as a tar file.
        :param fetch: maps a module option to a controller directory. The option receives a temporary directory on the
            host, and the files that the module lists in ``copied`` are downloaded from there.
        :raises Refused: ``copied`` names a file that is not part of a snapshot.
        """
        if not upload and not fetch:
            return self.call(module, dict(options), variables)
        if self._task.check_mode and not all(map(os.path.exists, (upload or {}).values())):
            return {"changed": True, "msg": "depends on what check mode does not install"}
        join = os.path.join
        temporary: str = ansible_setting("DEFAULT_LOCAL_TMP")
        for path in find_abandoned(join(glob.escape(os.path.dirname(temporary)), "*", "restore-*")):
            shutil.rmtree(path, ignore_errors=True)
        with self._remote_temporary_directory() as remote_directory:
            all_options = dict(options)
            for option, path in (upload or {}).items():
                with _as_file(path, temporary) as file:
                    size = os.path.getsize(file)
                    if self._remote_free_bytes(remote_directory) < required_space(size):
                        return {"failed": True, "msg": str(no_space_error(path, remote_directory))}
                    with self._progress.activity(functools.partial(_describe_upload, file, size)):
                        all_options[option] = self._remote.upload(file, remote_directory)
            self._remote.let_module_read([remote_directory, *(all_options[option] for option in upload or ())])
            if fetch:
                self._remote.let_module_write(remote_directory)
            all_options.update(dict.fromkeys(fetch or (), remote_directory))
            result = self.call(module, all_options, variables)
            for option, path in (upload or {}).items():  # show the controller's path in errors, not the temporary copy
                if result.get("failed") and all_options[option] in str(result.get("msg")):
                    result["msg"] = str(result["msg"]).replace(all_options[option], path)
                    result.pop("exception", None)  # since ansible-core 2.19, it repeats the original message
            for directory in (fetch or {}).values() if result.get("copied") else ():
                try:
                    self._fetch(remote_directory, result["copied"], directory)
                except PermissionError as error:
                    raise access_error(error.filename or directory) from None
            return result

    def _remote_free_bytes(self, directory: str) -> float:
        """Return the free bytes on the file system of a directory on the host, or infinity if that is unknown."""
        listing = self._remote.run(f"df -Pk {shlex.quote(directory)}")
        free = re.search(r"(\d+) +\d+% ", listing)
        return 1024.0 * int(free[1]) if free else math.inf

    def _fetch(self, remote_directory: str, names: t.Sequence[str], directory: str) -> None:
        """Download a snapshot and its companion files from ``remote_directory`` to ``directory`` on the controller.

        The files of a snapshot are skipped if its ``.db.json`` file already exists, which marks a complete copy. Each
        file appears atomically, and only this user or the team can read it.

        :param names: the names of the files in ``remote_directory``. They are downloaded in this order, so a
            ``.db.json`` file must follow the other files of its snapshot.
        :raises Refused: a name is not a plain ``.db``, ``.db.json`` or ``.db.ids`` file name. Nothing is copied then.
        """
        for name in names:
            if not _SNAPSHOT_FILE.fullmatch(str(name)):
                raise Refused(f"The host offers the file {name!r}, which is not a snapshot. Nothing was copied.")
        make_secret_directory(directory)
        ignore_snapshots_in_git(directory)
        for path in find_abandoned(os.path.join(glob.escape(directory), "")):
            remove_path(path)
        descriptions = {name: os.path.join(directory, f"{name.rpartition('.db')[0]}.db.json") for name in names}
        missing = [name for name in names if not os.path.exists(descriptions[name])]
        # Connections create the file with a mode of their choice, and other users may be able to read the directory.
        private = os.path.join(directory, process_mark(os.getpid()))
        remove_path(private)
        make_secret_directory(private)
        try:
            for name in missing:
                partial, target = os.path.join(private, name), os.path.join(directory, name)
                with self._progress.activity(functools.partial(_describe_download, target, partial)):
                    self._remote.download(os.path.join(remote_directory, name), partial)
                os.chmod(partial, secret_file_mode(directory))
                os.replace(partial, target)
        finally:
            remove_path(private)


class CopyingAction(_RemoteDirectoryAction):
    """An action plugin that runs ``module``, and uploads a source from the controller when the module asks for it.

    See ``_deployment.releases.desired`` for the module's side.
    """

    module: str

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module repeatedly, uploading each controller file that it asks for, and return its final result.

        The module asks, in its result ``wanted``, for one of the ``controller://`` URLs in ``sources``, which is a file
        or a directory with release archives. ``options`` is changed in place.

        :raises Refused: the module asks for something that is not one of the remaining sources on the controller.
        """
        remaining = [str(source) for source in TYPES["list"](options.get("sources") or [])]
        temporary, copy, source = "", "", ""
        with contextlib.ExitStack() as stack:
            while True:
                result = self._call_in_background(options, variables)
                if copy and result.get("failed"):  # show the configured source in errors, not the temporary copy
                    result["msg"] = str(result.get("msg")).replace(copy, source)
                wanted = result.pop("wanted", None)
                if not wanted:
                    return result
                position = _position_of_wanted(wanted, remaining)
                next_source, remaining = remaining[position].rstrip("/"), remaining[position + 1 :]
                names = _archive_names(wanted, options)
                path = _find_file(parse_url(next_source).path, names)
                if path and self._task.check_mode:
                    return {"changed": True, "source": next_source}
                if path:
                    temporary = temporary or stack.enter_context(self._remote_temporary_directory())
                    copy, source = self._upload_source(path, temporary), next_source
                    options["sources"] = [copy, *remaining]
                elif remaining:
                    options["sources"] = remaining
                else:
                    what = f"no {names[0]}" if names else "no such file"
                    remedy = f"Add the file. {OTHER_VERSION_REMEDY}"
                    message = f"The controller has {what}: {next_source}. {remedy}"
                    return explain_failure(self.module, {"failed": True, "msg": message, "remedy": remedy}, variables)

    def _call_in_background(self, options: Result, variables: Result) -> Result:
        """Run the module, poll its background job for its progress, and return the final result."""
        job: dict[str, str] = {}
        while True:
            result = self.call(self.module, {**options, "return_after": _PROGRESS_INTERVAL_SECONDS, **job}, variables)
            if not result.get("waiting"):
                return result
            job = {"job": result["job"]}

    def _upload_source(self, path: str, temporary: str) -> str:
        """Upload a controller file to the host's directory ``temporary``, and return the copy's ``file://`` URL.

        A ``SHA256SUMS`` file next to the file is uploaded too.
        """
        sums = os.path.join(os.path.dirname(path), SUMS)
        copied = [self._remote.upload(file, temporary) for file in ((path, sums) if os.path.exists(sums) else (path,))]
        self._remote.let_module_read([temporary, *copied])
        return f"file://{urllib.parse.quote(os.path.join(temporary, os.path.basename(path)))}"


@contextlib.contextmanager
def _as_file(path: str, temporary: str) -> t.Iterator[str]:
    """Yield ``path`` if it is a file. For a data directory, yield a tar file below ``temporary`` with etcd's files.

    :raises QuorumError: the data directory cannot be read, or the tar file does not fit on the disk.
    """
    if not os.path.isdir(path):
        yield path
        return
    files = list_member_files(path)
    with tempfile.TemporaryDirectory(prefix="restore-", suffix=process_mark(os.getpid()), dir=temporary) as directory:
        packed = os.path.join(directory, "data-directory.tar")
        with reporting_os_errors(path, f"packed into {temporary}"):
            require_free_space(
                temporary, required_space(sum(map(os.path.getsize, files.values()))), f"a copy of {path}"
            )
            with tarfile.open(packed, "w", dereference=True) as archive:
                for name, file in files.items():
                    with open_file(file) as stream:
                        archive.addfile(archive.gettarinfo(arcname=f"member/{name}", fileobj=stream), stream)
        yield packed


def _describe_upload(path: str, size: int) -> str:
    """Return a progress line with the bytes read, such as "copying PATH: 1.0 GiB of 2.0 GiB so far"."""
    return f"copying {path}: {format_size(_read_offset(path))} of {format_size(size)} so far"


def _describe_download(target: str, partial: str) -> str:
    """Return a progress line with the size of the file ``partial``, such as "copying TARGET: 2.0 GiB so far".

    :raises OSError: the connection has not created the file yet.
    """
    return f"copying {target}: {format_size(os.path.getsize(partial))} so far"


def _read_offset(path: str) -> int:
    """Return the highest offset at which this process or a descendant has a file open, or 0 if none has it open."""
    places = [place for pid in (os.getpid(), *descendants(os.getpid())) for place in glob.glob(f"/proc/{pid}/fd/*")]
    infos = [
        read_text(place.replace("/fd/", "/fdinfo/"))
        for place in places
        if os.path.realpath(place) == os.path.realpath(path)
    ]
    return max((int(info.split()[1]) for info in infos if info), default=0)


def _position_of_wanted(wanted: t.Any, sources: t.Sequence[str]) -> int:
    """Return the index in ``sources`` of the controller file that a host asks for.

    :param wanted: the module's request, which is a ``controller://`` URL or a dictionary with that URL in ``source``.
    :raises Refused: the host asks for something that the task has not offered from the controller.
    """
    asked = str(wanted.get("source") if isinstance(wanted, dict) else wanted).rstrip("/")
    for position, source in enumerate(sources):
        if is_on_controller(source) and source.rstrip("/") == asked:
            return position
    raise Refused("The host asks for a file of the controller that is not one of the sources. Nothing was sent.")


def _archive_names(wanted: t.Mapping[str, t.Any], options: t.Mapping[str, t.Any]) -> list[str]:
    """Return the relative paths that a release archive may have in a source directory: ``vVERSION/NAME`` and ``NAME``.

    Only the architecture is taken from the host's request. The list is empty if the architecture or the version is
    invalid.
    """
    architecture = _ARCHITECTURE.search(str(next(iter(wanted.get("names") or ()), "")))
    version = Version.parse_or_none(str(options.get("version")))
    if architecture is None or version is None:
        return []
    name = f"{archive_base_name(version, architecture[1])}.tar.gz"
    return [f"v{version}/{name}", name]


def _find_file(path: str, names: t.Iterable[str]) -> str:
    """Return ``path`` if it is a file, or else the first of ``names`` that is a file in it, or an empty string."""
    return next(filter(os.path.isfile, [path, *(os.path.join(path, name) for name in names)]), "")
