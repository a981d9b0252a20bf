# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the virtual environments of a checkout, and the link through which Ansible finds the collection.

All files are created in ``.venv`` and ``.cache``. Several processes may call these functions at the same time.
"""

from __future__ import annotations

import contextlib
import dataclasses
import fcntl
import glob
import hashlib
import os
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CACHE = ROOT / ".cache"
COLLECTION = Path("ansible_collections", "quorum", "etcd")

_PRINT_VERSION = "import sys; print('%d.%d' % sys.version_info[:2])"


class SetupError(Exception):
    """The machine lacks a requirement. The message contains what to do."""


class Unavailable(SetupError):
    """An optional part is not available on this machine, and is skipped with a message."""


@dataclasses.dataclass(frozen=True)
class Environment:
    """A virtual environment. ``pythons`` has the versions of Python that it can use, in the order of preference."""

    path: Path
    requirements: str
    pythons: tuple[str, ...]
    optional: bool = False
    upgrades: bool = False
    """Whether the newest versions are installed each time, because the requirements name none."""

    def program(self, name: str) -> str:
        return str(self.path / "bin" / name)


def _core_environment(version: str, *pythons: str) -> Environment:
    return Environment(CACHE / f"venv-{version}", f"tests/requirements/{version}.txt", pythons, optional=True)


_PYTHONS_OF_CORE_2_19 = ("3.11", "3.12", "3.13")

MAIN = Environment(ROOT / ".venv", "tests/requirements/test.txt", ("3.15",))
PLAIN = Environment(MAIN.path, "requirements.txt", MAIN.pythons)
PUBLISH = Environment(CACHE / "venv-publish", "tests/requirements/publish.txt", MAIN.pythons)

OLDEST = Environment(CACHE / "venv-3.8", "tests/requirements/python-3.8.txt", ("3.8",), optional=True)
# ansible-rulebook requires its own version of ansible-core.
RULEBOOK = Environment(CACHE / "venv-rulebook", "tests/requirements/rulebook.txt", _PYTHONS_OF_CORE_2_19, optional=True)
CLOUD = Environment(CACHE / "venv-cloud", "tests/requirements/cloud.txt", MAIN.pythons, optional=True)
# The environments for each minor version of ansible-core.
CORES = {
    "2.16": _core_environment("2.16", "3.11", "3.12", "3.10"),
    "2.17": _core_environment("2.17", "3.12", "3.11", "3.10"),
    "2.18": _core_environment("2.18", "3.13", "3.12", "3.11"),
    "2.19": _core_environment("2.19", *_PYTHONS_OF_CORE_2_19),
    "2.20": _core_environment("2.20", "3.12", "3.13", "3.14"),
    "2.21": _core_environment("2.21", "3.13", "3.14", "3.12"),
    "2.22": _core_environment("2.22", "3.15"),
}
# Too old for the collection, with the Python of AWX's default execution environment.
TOO_OLD = _core_environment("2.15", "3.9")
NEWEST = dataclasses.replace(_core_environment("newest", "3.15"), upgrades=True)


def version_of(python: str | Path) -> str:
    """Return the minor version of an interpreter, or an empty string if the interpreter does not run."""
    try:
        done = subprocess.run([str(python), "-c", _PRINT_VERSION], capture_output=True, text=True, check=False)
    except OSError:
        return ""
    return done.stdout.strip() if done.returncode == 0 else ""


def find_python(version: str) -> str | None:
    """Find an interpreter of a minor version: in ``/usr/bin``, in this process, on ``PATH``, or from pyenv or uv."""
    # Distributions optimize their Python, which makes the tests a fifth faster than a default build from source.
    of_distribution = f"/usr/bin/python{version}"
    if version_of(of_distribution) == version and _can_import(of_distribution, "ensurepip"):
        return of_distribution
    pyenv_roots = {os.environ.get("PYENV_ROOT", ""), str(Path.home() / ".pyenv")} - {""}
    # glob ignores unreadable directories, such as the home directory of the user who ran su.
    managed = [
        path for home in sorted(pyenv_roots) for path in glob.glob(f"{home}/versions/{version}.*/bin/python{version}")
    ]
    managed += glob.glob(f"{Path.home()}/.local/share/uv/python/cpython-{version}.*/bin/python{version}")
    on_path = shutil.which(f"python{version}")
    for candidate in filter(None, [sys.executable, on_path, shutil.which("python3"), *sorted(managed)]):
        if version_of(candidate) == version:
            return candidate
    return None


def python_for(environment: Environment) -> str:
    """Return the preferred interpreter for an environment.

    :raises SetupError: no interpreter is installed, and none can be downloaded.
    """
    for version in environment.pythons:
        python = find_python(version)
        if python:
            return python
    wanted = " or ".join(f"python{version}" for version in environment.pythons)
    if not environment.optional:
        raise SetupError(f"{environment.requirements} needs {wanted}, and this machine has none. Install one of them.")
    return _fetch_python(environment.pythons[0], wanted)


def _fetch_python(version: str, wanted: str) -> str:
    """Install an interpreter with uv, for an optional environment.

    :raises Unavailable: the download failed.
    """
    print(f"setup: no {wanted} here, installing it with uv", flush=True)
    pip = [MAIN.program("python"), "-m", "pip", "install", "-q", "--disable-pip-version-check", "uv"]
    fetch = [MAIN.program("python"), "-m", "uv", "python", "install", "--no-bin", version]
    without_retries = {**os.environ, "UV_HTTP_TIMEOUT": "10", "UV_HTTP_RETRIES": "0"}
    for command in (pip, fetch):
        with lock("uv"):
            done = subprocess.run(command, env=without_retries, check=False, capture_output=True, text=True)
        if done.returncode:
            reason = (done.stderr.strip().splitlines() or ["no reason given"])[-1].strip()
            raise Unavailable(f"this machine has no {wanted}, and uv could not install it ({reason})")
    python = find_python(version)
    if python is None:
        raise Unavailable(f"this machine has no {wanted}, and the interpreter that uv has installed was not found")
    return python


def create(environment: Environment) -> None:
    """Create an empty virtual environment, even if ``ensurepip`` is missing, as it is by default on Debian.

    :raises SetupError: Python cannot create virtual environments. The message names the package to install.
    """
    python = python_for(environment)
    directory = str(environment.path)
    shutil.rmtree(environment.path, ignore_errors=True)
    if _can_import(python, "ensurepip", "venv"):
        _call(python, "-m", "venv", directory)
    elif _can_import(python, "pip", "venv"):
        _call(python, "-m", "venv", "--without-pip", directory)
        _call(python, "-m", "pip", "--python", environment.program("python"), "install", "-q", "pip")
    elif _can_import(python, "virtualenv"):
        _call(python, "-m", "virtualenv", "-q", directory)
    else:
        raise SetupError(
            f"{python} cannot create virtual environments, because it has neither ensurepip, pip nor virtualenv. "
            f"On Debian and Ubuntu, run: apt-get install python{version_of(python)}-venv"
        )


def ensure(environment: Environment) -> None:
    """Create an environment and install its requirements, unless it is up to date."""
    wanted = hashlib.sha256((ROOT / environment.requirements).read_bytes()).hexdigest()
    with lock(f"{environment.path.name.lstrip('.')}"):
        python = environment.program("python")
        if version_of(python) not in environment.pythons:
            create(environment)
        elif not environment.upgrades and _read_if_exists(_stamp_file(environment)) == wanted:
            return
        print(f"setup: installing {environment.requirements} in {environment.path.relative_to(ROOT)}", flush=True)
        # Python compiles files on import, and the tests import only a small part of the packages.
        options = ["-q", "--no-compile", "--use-pep517", "--disable-pip-version-check"]
        # A lock file lists the indirect dependencies too.
        options.append("--upgrade" if environment.upgrades else "--no-deps")
        subprocess.run([python, "-m", "pip", "install", *options, "-r", environment.requirements], cwd=ROOT, check=True)
        _stamp_file(environment).write_text(wanted)


def link_collection() -> None:
    """Link the checkout into the collections path ``.cache`` as ``quorum.etcd``."""
    link = CACHE / COLLECTION
    target = os.path.relpath(ROOT, link.parent)

    def is_linked() -> bool:
        return link.is_symlink() and os.readlink(link) == target

    # A user who may only read the checkout cannot take the lock.
    if is_linked():
        return
    link.parent.mkdir(parents=True, exist_ok=True)
    with lock("link"):
        if not is_linked():
            link.unlink(missing_ok=True)
            link.symlink_to(target)


def variables() -> dict[str, str]:
    """Return the environment variables with which the tools and the collection are found.

    Container images often set ``PYTHONDONTWRITEBYTECODE``, which would make each process compile Ansible again, and
    ``PYTHONUNBUFFERED``, which would make Python read a pipelined module one byte at a time.
    """
    omitted = ("PYTHONDONTWRITEBYTECODE", "PYTHONUNBUFFERED")
    return {
        **{name: value for name, value in os.environ.items() if name not in omitted},
        "PATH": os.pathsep.join([str(MAIN.path / "bin"), os.environ.get("PATH", os.defpath)]),
        "VIRTUAL_ENV": str(MAIN.path),
        "ANSIBLE_COLLECTIONS_PATH": str(CACHE),
    }


def _stamp_file(environment: Environment) -> Path:
    """Return the file in which an environment records the digest of its installed requirements."""
    return environment.path / f".{environment.requirements.replace('/', '-')}"


def _read_if_exists(path: Path) -> str:
    return path.read_text() if path.exists() else ""


def _can_import(python: str, *modules: str) -> bool:
    code = f"import {', '.join(modules)}"
    return subprocess.run([python, "-c", code], capture_output=True, check=False).returncode == 0


def _call(*command: str) -> None:
    subprocess.run(command, check=True)


@contextlib.contextmanager
def lock(name: str) -> t.Iterator[None]:
    """Hold a named lock, which excludes other runs of the tools in this checkout."""
    CACHE.mkdir(exist_ok=True)
    with (CACHE / f".{name}.lock").open("w") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
