# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Put small faults into the source code, one at a time, and list the faults that the unit tests do not notice.

Without arguments, the run tries a new random sample of the faults in the code that decides about safety, and fails if
the tests notice less than 90 % of them. The first run also records which tests execute which lines.

To improve the tests of a package, try all of its faults with only its own tests, and repeat as you add tests:

    python -m tests.tools.mutation plugins/module_utils/_cluster --tests tests/unit/plugins/module_utils/_cluster \\
        --all --skip-noticed --cpu-seconds 1

mutmut and cosmic-ray do not fit here. mutmut leaves out decorated functions and changes strings, whose wording the
tests must not depend on. cosmic-ray removes no statements, and starts pytest anew for each fault.
"""

from __future__ import annotations

import argparse
import math
import pickle
import random
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from .. import environment
from ..environment import CACHE, ROOT
from .executions import DIRECTORY, Execution, read_record
from .faults import Fault, find_faults
from .trials import NOTICED_FILE, TRIALS_FILE, Trial, format_fault

_SAFETY_CODE = (
    "plugins/module_utils/_backup",
    "plugins/module_utils/_cluster",
    "plugins/module_utils/_rollout",
    "plugins/plugin_utils/_controller_state",
    "plugins/plugin_utils/_planner",
    "plugins/plugin_utils/_tls",
)
_REQUIRED_PERCENT = 90
# Ansible's connection plugins write to this directory even if ANSIBLE_HOME names another directory.
_ANSIBLE_HOME = Path.home() / ".ansible"
# The caches that unit tests write to. The sandbox replaces them with empty directories.
_TEST_CACHES = (CACHE / "hypothesis", CACHE / "lab")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sources", nargs="*", default=_SAFETY_CODE, help="source files or directories")
    parser.add_argument("--tests", nargs="+", default=["tests/unit"], help="test files or directories")
    parser.add_argument("--sample", type=int, default=120, help="the number of faults to try")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="repeat an earlier sample")
    parser.add_argument("--all", action="store_true", help="try all faults instead of a sample")
    parser.add_argument("--skip-noticed", action="store_true", help="do not try what earlier runs have noticed")
    parser.add_argument("--cpu-seconds", type=float, default=math.inf, help="give up on a fault after this time")
    return parser.parse_args()


def find_files(paths: t.Iterable[str], pattern: str) -> list[str]:
    """Return the given files, and the matching files in the given directories, relative to the checkout."""
    files: set[Path] = set()
    for path in (ROOT / name for name in paths):
        if not path.exists():
            raise SystemExit(f"mutation: no such file or directory: {path}")
        files.update(path.rglob(pattern) if path.is_dir() else [path])
    return sorted(str(file.relative_to(ROOT)) for file in files)


def run_pytest(plugin: str, test_files: t.Iterable[str]) -> None:
    """Run pytest in a sandbox, because faulty code may delete the wrong file or connect to the wrong address."""
    if not shutil.which("bwrap"):
        raise SystemExit("mutation: bwrap is missing. Install the package bubblewrap.")
    sandbox = [
        *("bwrap", "--die-with-parent", "--unshare-net", "--unshare-pid"),
        *("--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc", "--perms", "1777", "--tmpfs", "/tmp"),
        *("--tmpfs", str(_ANSIBLE_HOME)),
        *("--ro-bind", str(ROOT), str(ROOT), "--bind", str(DIRECTORY), str(DIRECTORY)),
        *(word for cache in _TEST_CACHES for word in ("--tmpfs", str(cache))),
        *("--tmpfs", "/run", "--dir", "/run/lock"),
    ]
    pytest = [
        *(sys.executable, "-m", "pytest", "-p", f"tests.tools.mutation.{plugin}", "-qq", "-rfE", "--tb=line"),
        *("--basetemp=/tmp/pytest", "--override-ini=cache_dir=/tmp/pytest-cache"),
    ]
    variables = {
        **environment.variables(),
        "ANSIBLE_HOME": str(_ANSIBLE_HOME),
        "PYTHONPYCACHEPREFIX": str(DIRECTORY / "bytecode"),
        "TMPDIR": "/tmp",
    }
    exit_status = subprocess.run([*sandbox, *pytest, *test_files], cwd=ROOT, env=variables, check=False).returncode
    if exit_status:
        raise SystemExit("mutation: pytest has failed without any fault in the code")


def load_executions(test_files: t.Sequence[str]) -> list[Execution]:
    """Return what each test executes. Run the test files that have no valid record."""
    records = {test_file: read_record(test_file) for test_file in test_files}
    outdated = [test_file for test_file, record in records.items() if record is None]
    if outdated:
        print(f"recording the lines that {len(outdated)} test files execute", flush=True)
        run_pytest("executions", outdated)
        records.update({test_file: read_record(test_file) for test_file in outdated})
    return [execution for record in records.values() for execution in record or []]


def plan_trial(fault: Fault, executions: t.Sequence[Execution]) -> Trial:
    """Select the tests that execute the faulty line, the fastest first."""
    lines = set(fault.lines)
    relevant = [execution for execution in executions if not lines.isdisjoint(execution.lines.get(fault.path, ()))]
    relevant.sort(key=lambda execution: execution.seconds)
    return Trial(fault, {execution.test_id: execution.seconds for execution in relevant})


def read_noticed_keys() -> set[str]:
    return set(NOTICED_FILE.read_text().splitlines()) if NOTICED_FILE.exists() else set()


def main() -> int:
    arguments = parse_arguments()
    for directory in (DIRECTORY, _ANSIBLE_HOME, *_TEST_CACHES):
        directory.mkdir(parents=True, exist_ok=True)
    if not arguments.skip_noticed:
        NOTICED_FILE.unlink(missing_ok=True)

    sources = find_files(arguments.sources, "*.py")
    faults = [fault for path in sources for fault in find_faults(path, (ROOT / path).read_text())]
    if not arguments.all and arguments.sample < len(faults):
        print(f"{arguments.sample} of {len(faults)} faults, seed {arguments.seed}", flush=True)
        faults = random.Random(arguments.seed).sample(faults, arguments.sample)
        faults.sort(key=lambda fault: (fault.path, fault.lines.start))

    executions = load_executions(find_files(arguments.tests, "test_*.py"))
    noticed_earlier = read_noticed_keys()
    trials = [plan_trial(fault, executions) for fault in faults if fault.key not in noticed_earlier]
    for trial in trials:
        if not trial.seconds_by_test:
            print(format_fault("not executed", trial.fault), flush=True)
    trials = [trial for trial in trials if trial.seconds_by_test]
    if trials:
        TRIALS_FILE.write_bytes(pickle.dumps((trials, arguments.cpu_seconds)))
        run_pytest("trials", sorted({test.partition("::")[0] for trial in trials for test in trial.seconds_by_test}))

    noticed_keys = read_noticed_keys()
    noticed_count = sum(fault.key in noticed_keys for fault in faults)
    percent = 100 * noticed_count / len(faults) if faults else 100
    print(f"the tests noticed {noticed_count} of {len(faults)} faults ({percent:.1f} %)")
    return 0 if percent >= _REQUIRED_PERCENT else 1


if __name__ == "__main__":
    sys.exit(main())
