# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove the collection's drop-in file for systemd-resolved."""

from __future__ import annotations

import contextlib
import glob
import os
import typing as t

from ..._core.errors import QuorumError, ServiceError
from ..._core.model import RunCommand
from ..._machine.files import read_text, reporting_os_errors, write_atomically
from .resolved_text import GlobalSettings, parse_settings, routed_zones

# systemd reads drop-in files in alphabetical order, and this file must be the last to set the nameservers.
DROP_IN = "/etc/systemd/resolved.conf.d/zz-quorum-etcd.conf"
# The marker of an unfinished change. It contains the last verified drop-in file, or is empty if there was none.
_UNFINISHED = f"{DROP_IN}.pending"
# A file hides the files of the same name in the later directories.
_CONFIG_DIRECTORIES = ("etc/systemd", "run/systemd", "usr/local/lib/systemd", "usr/lib/systemd")
_SERVICE = "systemd-resolved.service"
# systemd keeps this link while the service is active.
_ACTIVE_LINK = f"run/systemd/units/invocation:{_SERVICE}"


class Resolved:
    """The host's systemd-resolved. Tests replace ``root``, the root directory."""

    def __init__(self, run: RunCommand, *, root: str = "/") -> None:
        self._run = run
        self._root = root
        self._drop_in = os.path.join(root, DROP_IN.lstrip("/"))
        self._unfinished = os.path.join(root, _UNFINISHED.lstrip("/"))

    def is_active(self) -> bool:
        """Return whether the service is running."""
        return os.path.lexists(os.path.join(self._root, _ACTIVE_LINK))

    def drop_in(self) -> str:
        """Return the content of the drop-in file, or an empty string if there is no such file."""
        return read_text(self._drop_in)

    def needs_change(self, text: str) -> bool:
        """Return whether the drop-in file differs from ``text``, or an earlier change was interrupted."""
        return text != self.drop_in() or os.path.lexists(self._unfinished)

    def global_settings(self) -> GlobalSettings:
        """Return the global settings that apply without the collection's drop-in file."""
        directories = [os.path.join(self._root, directory) for directory in _CONFIG_DIRECTORIES]
        main_files = [os.path.join(directory, "resolved.conf") for directory in directories]
        drop_ins = {
            os.path.basename(path): path
            for directory in reversed(directories)
            for path in glob.glob(os.path.join(glob.escape(directory), "resolved.conf.d", "*.conf"))
            if path != self._drop_in
        }
        paths = [*list(filter(os.path.exists, main_files))[:1], *(drop_ins[name] for name in sorted(drop_ins))]
        return parse_settings(map(read_text, paths))

    def split_zones(self) -> tuple[str, ...]:
        """Return the zones that the running service routes to particular nameservers, as far as it reports them."""
        with contextlib.suppress(OSError):
            return routed_zones(self._run(["resolvectl", "domain"])[1].split())
        return ()

    def apply(self, text: str, verify: t.Callable[[], object] = bool) -> None:
        """Write the drop-in file, or remove the file if ``text`` is empty, and restart the service if it is running.

        :param verify: is called after the restart, and raises ``QuorumError`` to roll the change back.
        :raises QuorumError: the change has failed. If the rollback has failed too, the next run tries again.
        """
        verified = read_text(self._unfinished) if os.path.lexists(self._unfinished) else self.drop_in()
        was_active = self.is_active()
        with reporting_os_errors(_UNFINISHED, "written"):
            directory = os.path.dirname(self._drop_in)
            if not os.path.isdir(directory):
                os.makedirs(directory)
                os.chmod(directory, 0o755)  # the service does not run as root, and root's umask may exclude others
            write_atomically(self._unfinished, verified, 0o644)
        try:
            self._write_drop_in(text, restart=was_active)
            verify()
        except QuorumError:
            self._write_drop_in(verified, restart=was_active)
            os.unlink(self._unfinished)
            raise
        os.unlink(self._unfinished)

    def _write_drop_in(self, text: str, *, restart: bool) -> None:
        """Write or remove the drop-in file, and restart the service, which cannot reload before systemd 256."""
        with reporting_os_errors(DROP_IN, "written" if text else "removed"):
            if text:
                write_atomically(self._drop_in, text, 0o644)
            elif os.path.lexists(self._drop_in):
                os.unlink(self._drop_in)
        if not restart:
            return
        self._run(["systemctl", "reset-failed", _SERVICE])  # also resets the limit on the number of starts
        code, _out, problem = self._run(["systemctl", "restart", _SERVICE])
        if code:
            raise ServiceError(f"{_SERVICE} does not start: {problem.strip() or f'exit code {code}'}")
