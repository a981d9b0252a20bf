# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the command ``etcd-away``, which drains a member before something other than Ansible reboots the machine.

The command consists of these files::

    CONFIG/away       a script that starts the host tool for this instance
    CONFIG/away.json  the options of the instance, 0600
    /usr/local/sbin/etcd-away[-SERVICE]  a link to the script

The unit of a member runs ``CONFIG/away`` at shutdown, and ``CONFIG/away --fence`` if the cluster has fencing.
The path is part of the unit, so changing it would restart every member.
"""

from __future__ import annotations

import glob
import json
import os
import re
import shlex
import sys
import typing as t

from ..._core.model import RunCommand
from ..._machine.files import read_text, write_atomically
from ..._machine.trust import find_untrusted, reclaim_directory
from .doubt_note import note_path
from .installer import DEFAULT_PYTHON, HostTool, is_stable_interpreter, stable_interpreter_path

COMMAND, OPTIONS = "away", "away.json"
LINK = "/usr/local/sbin/etcd-away"

EXIT_FENCED = 69
"""The only exit status that keeps a member from starting. A check that cannot run must not take a cluster down."""

_START_CHECK_SECONDS = 60
_LAST_ATTEMPT_SECONDS = 15
_RETRY_PAUSE_SECONDS = 2
_TRIAL_TIMEOUT_SECONDS = 30
_EXIT_TIMED_OUT = 124
_SYSTEM_PYTHONS = f"{DEFAULT_PYTHON} {DEFAULT_PYTHON}.[1-9][0-9] {DEFAULT_PYTHON}.[89]"

# This is a shell script, because fapolicyd denies Python scripts outside the directories that it trusts.
_SCRIPT = """\
#!/bin/sh
# Managed by quorum.etcd. Starts the host tool for this instance.
python={python}

run_tool() {{
  if [ ! -x "$python" ]; then
    for candidate in {system_pythons}; do
      if "$candidate" -I -c 'import sys; sys.exit(sys.version_info < (3, 8))' 2>/dev/null; then
        python=$candidate
        break
      fi
    done
  fi
  exec "$python" -I -B -X utf8 {tool} "$@"
}}

read_uptime() {{
  read -r now idle </proc/uptime || exit 1
  now=${{now%.*}}
}}

exit_on_verdict() {{
  # The tool ignores the signal once it has a reason to delay or refuse the start.
  timeout --foreground --preserve-status --signal=ALRM "$1" "$0" --fence --once
  status=$?
  case $status in 0 | {fenced}) exit $status ;; esac
  sleep {pause_seconds}
  read_uptime
  # The time for which a voter has waited on purpose does not count.
  if grep -qsxF "${{INVOCATION_ID:-none}}" {wait_note} && rm {wait_note}; then
    deadline=$((now + {limit_seconds}))
  fi
}}

check_start() {{
  read_uptime
  deadline=$((now + {limit_seconds}))
  while [ "$now" -lt "$deadline" ]; do
    exit_on_verdict $((deadline - now))
    # A stalled disk or a paused machine may have used up the time, and have recovered since.
    [ "$now" -lt "$deadline" ] || exit_on_verdict {last_attempt_seconds}
  done
  echo "The member starts unchecked, because the host tool gave no verdict. Run quorum.etcd.site." >&2
  exit 1
}}

[ "$1" = --fence ] || run_tool drain {config_dir} --called-as "${{0##*/}}" "$@"
case $2 in --once | --watch) run_tool fence {config_dir} "$2" ;; esac
# A first start has no data to fence, and need not wait for Python. The unit sets these variables.
if [ -n "$ETCD_DATA_DIR" ] && [ -z "$ETCD_WAL_DIR" ] && [ ! -e "$ETCD_DATA_DIR/member" ]; then
  exit 0
fi
check_start
"""
_INTERPRETER = re.compile(r"^python=(.*)$", re.MULTILINE)


def list_linked_instances() -> dict[str, str]:
    """Return the configuration directory of each instance by service name, sorted by its ``etcd-away`` link.

    The link ``etcd-away`` belongs to the service ``etcd``, and ``etcd-away-NAME`` to the service ``NAME``.
    """
    links = sorted(glob.glob(f"{LINK}*"))
    return {link[len(LINK) + 1 :] or "etcd": os.path.dirname(os.path.realpath(link)) for link in links}


class DrainCommand:
    """The ``etcd-away`` launcher of one instance, with its options and the host tool that it starts."""

    def __init__(
        self, service: str, config_dir: str, options: t.Mapping[str, t.Any], tool: HostTool, run: RunCommand
    ) -> None:
        """Derive the paths of the script, its options file and its link.

        ``options`` are the options of the module ``server`` that belong in ``away.json``.
        """
        self.link = os.path.join(os.path.dirname(LINK), drain_command_name(service))
        self.path = os.path.join(config_dir, COMMAND)
        self._service = service
        self._config_dir = config_dir
        self._options_path = os.path.join(config_dir, OPTIONS)
        self._options = options
        self._tool = tool
        self._run = run
        self._fault: str | None = None

    def _render(self, python: str) -> str:
        """Return the content of the launcher script for the interpreter ``python``."""
        paths = {"python": python, "config_dir": self._config_dir, "tool": self._tool.path}
        return _SCRIPT.format(
            **{name: shlex.quote(path) for name, path in paths.items()},
            wait_note=shlex.quote(note_path(self._service)),
            system_pythons=_SYSTEM_PYTHONS,
            fenced=EXIT_FENCED,
            limit_seconds=_START_CHECK_SECONDS,
            last_attempt_seconds=_LAST_ATTEMPT_SECONDS,
            pause_seconds=_RETRY_PAUSE_SECONDS,
        )

    def is_outdated(self) -> bool:
        """Return whether the drain command must be written again.

        Return false if the controller has not requested a host tool, or if this user may not read the files.
        """
        if not self._tool.is_requested:
            return False
        try:
            if find_untrusted(self.path) or find_untrusted(self._options_path):
                return True
            options = read_options(self._config_dir)
            script = read_text(self.path)
            python = "".join(shlex.split("".join(_INTERPRETER.findall(script))))
            is_current = (
                script == self._render(python)
                and os.access(self.path, os.X_OK)
                and is_stable_interpreter(python)
                # a module that only observes knows only some of the options
                and {**options, **self._options} == options
                and os.path.lexists(self.link)
                and self._tool.is_current()
                and (os.path.samefile(python, sys.executable) or not self.find_fault())
            )
        except PermissionError:
            return False
        except (OSError, TypeError, ValueError):
            return True
        return not is_current

    def find_fault(self) -> str:
        """Try the launcher, and return why the host tool cannot run, or an empty string if no fault is known.

        The trial takes as long as Python needs to compile the tool, so only the first call makes it.
        """
        if self._fault is None:
            self._fault = self._try_launcher()
        return self._fault

    def _try_launcher(self) -> str:
        try:
            if find_untrusted(self.path) or find_untrusted(self._tool.path):
                return ""
            read_options(self._config_dir)
        except PermissionError:
            return ""
        except (OSError, TypeError, ValueError):
            return f"{self._options_path} is missing or damaged"
        status, output, errors = self._run(["timeout", str(_TRIAL_TIMEOUT_SECONDS), self.path, "--help"])
        if status == _EXIT_TIMED_OUT:
            return f"{self.path} does not answer within {_TRIAL_TIMEOUT_SECONDS} s"
        if status or not output:  # an empty file is a valid program
            return errors.strip().rpartition("\n")[2] or f"{self.path} or {self._tool.path} is damaged"
        return ""

    def write(self) -> None:
        """Install the host tool, then write the options, the launcher script and its link on the PATH.

        The script is replaced atomically and after the tool, so units find a working command at any time.

        :raises Refused: a directory belongs to a user other than root and the service user.
        :raises OSError: a file cannot be written.
        """
        service_user = self._options.get("owner", "")
        reclaim_directory(self._config_dir, service_user)
        self._tool.install(service_user)
        write_atomically(self._options_path, json.dumps(self._options), 0o600)
        write_atomically(self.path, self._render(stable_interpreter_path(sys.executable)), 0o755)
        self._fault = None
        if not os.path.lexists(self.link):
            os.makedirs(os.path.dirname(self.link), exist_ok=True)
            os.symlink(self.path, self.link)

    @property
    def files(self) -> list[str]:
        """The paths of the launcher's files. The link is included only if it points to this instance's script."""
        is_own = os.path.islink(self.link) and os.readlink(self.link) == self.path
        return [*([self.link] if is_own else []), self.path, self._options_path]


def drain_command_name(service: str) -> str:
    """Return the name of the drain command: ``etcd-away`` for the service ``etcd``, else ``etcd-away-SERVICE``."""
    return os.path.basename(LINK) + ("" if service == "etcd" else f"-{service}")


def read_options(config_dir: str) -> dict[str, t.Any]:
    """Return the options in an instance's ``away.json``. They are named like the options of the module ``server``.

    :raises OSError: the file cannot be read.
    :raises ValueError: the file is not valid JSON.
    """
    with open(os.path.join(config_dir, OPTIONS), encoding="utf-8") as stream:
        return dict(json.load(stream))
