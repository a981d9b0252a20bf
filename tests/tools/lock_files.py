# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the lock file ``NAME.txt`` for the requirements in each ``NAME.in``. This needs uv.

    python -m tests.tools.lock_files [OPTION...]

The options go to ``uv pip compile``, which keeps the locked versions unless you pass ``--upgrade``.
"""

from __future__ import annotations

import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from .environment import CLOUD, CORES, MAIN, OLDEST, PLAIN, PUBLISH, ROOT, RULEBOOK, TOO_OLD, Environment

# The lock file of the demo comes first, because other requirements include it.
LOCKED_ENVIRONMENTS = (PLAIN, MAIN, PUBLISH, RULEBOOK, CLOUD, OLDEST, TOO_OLD, *CORES.values())


def write_lock_file(environment: Environment, options: t.Sequence[str]) -> None:
    """Resolve the requirements for all versions of Python that the environment can use."""
    oldest_python = min(environment.pythons, key=lambda version: tuple(map(int, version.split("."))))
    command = [
        *("uv", "pip", "compile", "--quiet", "--universal", "--no-annotate", "--no-python-downloads"),
        "--custom-compile-command=make lock",
        f"--python-version={oldest_python}",
        f"--output-file={environment.requirements}",
        *options,
        str(Path(environment.requirements).with_suffix(".in")),
    ]
    subprocess.run(command, cwd=ROOT, check=True)


def main(options: t.Sequence[str]) -> None:
    if shutil.which("uv") is None:
        raise SystemExit("lock: uv is missing. Install it, for example with: pipx install uv")
    for environment in LOCKED_ENVIRONMENTS:
        write_lock_file(environment, options)


if __name__ == "__main__":
    main(sys.argv[1:])
