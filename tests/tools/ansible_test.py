# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run ``ansible-test`` on a copy of the checkout, because it does not accept a symbolic link to a collection.

    python -m tests.tools.ansible_test CORE ARGUMENT...

CORE is a minor version of ansible-core, see ``CORES``.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

from . import environment
from .environment import CACHE, COLLECTION, CORES, MAIN, OLDEST, ROOT
from .etcd_versions import ETCD_3_5, ETCD_3_6
from .runner import SKIPPED_EXIT_STATUS
from .trusted_binaries import copy_if_untrusted

# The version of pip that ansible-test installs in its virtual environments. ansible-test would download a script from
# a site that machines behind a package mirror cannot reach, so this module provides that pip from the package index.
BOOTSTRAP_PIP = {
    "2.16": "23.1.2",
    "2.17": "23.1.2",
    "2.18": "24.2",
    "2.19": "24.2",
    "2.20": "25.2",
    "2.21": "25.2",
    "2.22": "25.2",
}
ALL_PYTHONS = "--python=all"
SKIP_IMPORT_TEST = "--skip-test=import"
HOST_PYTHONS = tuple(f"3.{minor}" for minor in range(8, 16))
# The target setup_etcd starts the etcd binary that it finds in PATH.
ETCD_FOR_TARGETS = CACHE / "releases" / "unpacked" / ETCD_3_6
# The v2 discovery service needs an older etcd.
ETCD_WITH_V2_API = CACHE / "releases" / "unpacked" / ETCD_3_5 / "etcd"

_SETTINGS_OF_TARGETS = f"""
[defaults]
internal_poll_interval = 0.01
vars_plugins = {ROOT}/tests/lab/target_plugins
"""

_GET_PIP = """\
import runpy
import sys

sys.path.insert(0, {wheel!r})
words = [word for word in sys.argv[1:] if word not in ("--no-setuptools", "--no-wheel")]
sys.argv = ["pip", "install", *words, "pip=={version}"]
runpy.run_module("pip", run_name="__main__", alter_sys=True)
"""


def prepare_home(core: str) -> Path:
    """Create a home directory for ansible-test in the checkout, with links to the user's pip settings."""
    directory = CACHE / "ansible-test" / core / "home"
    for name in (".config/pip", ".pip", ".cache/pip"):
        link, real = directory / name, Path.home() / name
        if real.is_dir() and not link.is_symlink():
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(real)
    version = BOOTSTRAP_PIP[core]
    cache = directory / ".ansible" / "test" / "cache"
    script = cache / f"get_pip_{version.replace('.', '_')}.py"
    with environment.lock(f"get-pip-{core}"):
        if not script.exists():
            cache.mkdir(parents=True, exist_ok=True)
            script.write_text(_GET_PIP.format(wheel=str(_fetch_pip(core, version, cache)), version=version))
    return directory


def _fetch_pip(core: str, version: str, into: Path) -> Path:
    """Download the wheel of a version of pip from the package index, and return its path."""
    with tempfile.TemporaryDirectory(dir=into) as scratch:
        pip = [CORES[core].program("python"), "-m", "pip", "--disable-pip-version-check", "download", "-q"]
        subprocess.run([*pip, "--no-deps", "--dest", scratch, f"pip=={version}"], check=True)
        (wheel,) = Path(scratch).glob("pip-*.whl")
        return wheel.replace(into / wheel.name)


def copy_tree(into: str) -> Path:
    """Copy the files that git does not ignore, and return the directory of the copy."""
    list_files = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(list_files, cwd=ROOT, check=True, capture_output=True, text=True).stdout.split("\0")
    directory = CACHE / "ansible-test" / into / COLLECTION
    shutil.rmtree(directory, ignore_errors=True)
    for name in filter(None, names):
        source, copy = ROOT / name, directory / name
        if source.is_file():
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(source, copy)
    # Otherwise ansible-test would ask the surrounding repository for the files, where the copy is ignored.
    subprocess.run(["git", "init", "-q", str(directory)], check=True)
    return directory


def configure_targets(collection: Path, python: str) -> None:
    """Write the variables and Ansible's settings for the integration targets in a copy of the checkout."""
    directory = collection / "tests" / "integration"
    variables = {"ansible_python_interpreter": python, "setup_etcd_v2_binary": str(ETCD_WITH_V2_API)}
    (directory / "integration_config.yml").write_text(json.dumps(variables))
    with (directory / "integration.cfg").open("a") as settings:
        settings.write(_SETTINGS_OF_TARGETS)


def speed_up_import_test(home: Path) -> None:
    """Make the existing virtual environments of the sanity test "import" load ``compile_once.py``."""
    for packages in home.glob(".ansible/test/venv/sanity.import*/*/*/lib/python*/site-packages"):
        shutil.copy(ROOT / "tests/lab/startup/compile_once.py", packages)
        (packages / "compile_once.pth").write_text("import compile_once\n")


def find_python_directories() -> list[str]:
    """Return the directories of the interpreters that hosts may have, with which the sanity tests import modules."""
    found = (environment.find_python(version) for version in HOST_PYTHONS)
    return sorted({str(Path(python).parent) for python in found if python})


def run(core: str, arguments: t.Sequence[str]) -> int:
    """Run ansible-test, and return its exit status. Only ``ALL_PYTHONS`` makes it use other interpreters."""
    virtualenv = CORES[core]
    try:
        environment.ensure(virtualenv)
    except environment.Unavailable as error:
        print(error)
        return SKIPPED_EXIT_STATUS
    preferred_directories = [str(virtualenv.path / "bin")]
    if arguments[0] == "units":
        preferred_directories.append(str(OLDEST.path / "bin"))
    if arguments[0] == "integration":
        preferred_directories.append(str(copy_if_untrusted(ETCD_FOR_TARGETS)))
    own_python = f"--python={environment.version_of(virtualenv.program('python'))}"
    python = [] if ALL_PYTHONS in arguments else [own_python]
    arguments = [arguments[0], *python, *(word for word in arguments[1:] if word != ALL_PYTHONS)]
    # The shims of pyenv also exist for inactive versions, and then fail.
    path = [
        directory
        for directory in os.environ.get("PATH", os.defpath).split(os.pathsep)
        if not directory.endswith("/shims")
    ]
    home = prepare_home(core)
    variables = {
        **environment.variables(),
        "HOME": str(home),
        "PATH": os.pathsep.join([*preferred_directories, *find_python_directories(), *path]),
        "VIRTUAL_ENV": str(virtualenv.path),
    }
    command = [virtualenv.program("python"), virtualenv.program("ansible-test"), *arguments]
    into = f"{core}-{arguments[0]}"
    with environment.lock(f"ansible-test-{into}"):
        collection = copy_tree(into)
        if arguments[0] == "integration":
            # An example of the module "user" needs etcd3, which the main environment has.
            configure_targets(collection, MAIN.program("python"))
        if arguments[0] == "sanity" and SKIP_IMPORT_TEST not in arguments:
            # If this fails, the real run fails in the same way.
            subprocess.run([*command, "--test=import", "--prime-venvs"], cwd=collection, env=variables, check=False)
            speed_up_import_test(home)
        return subprocess.run(command, cwd=collection, env=variables, check=False).returncode


if __name__ == "__main__":
    sys.exit(run(sys.argv[1], sys.argv[2:]))
