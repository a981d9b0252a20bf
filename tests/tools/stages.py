# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the stages of the ``make`` targets, and run stages by name.

    python -m tests.tools.stages NAME...

Each NAME is a stage in ``STAGES`` or a group in ``GROUPS``. The exit status is 1 if a stage has failed.
"""

from __future__ import annotations

import dataclasses
import sys
import time
import typing as t

from . import ansible_test, environment, runner
from .environment import CACHE, COLLECTION, CORES, MAIN, NEWEST, OLDEST, PUBLISH, ROOT
from .etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6, versions_except
from .runner import Command, Stage

RELEASES = (ETCD_3_6, *versions_except(ETCD_3_6))
RENUMBERED_RELEASE = f"{EARLIER_ETCD_3_6}={ETCD_3_6}"

PYTEST = (MAIN.program("python"), "-m", "pytest", "-q", "--durations=15")
PREPARE_MACHINES = (MAIN.program("python"), "-m", "tests.lab.machine_image")
TEST_HOSTS = ("releases", "lab")
"""The stages that prepare test hosts."""

# "make test-all" does not run the unit tests with these versions of ansible-core.
OTHER_UNIT_CORES = ("2.16", "2.17", "2.18", "2.19", "2.20", "2.21", "newest")

# "make test-all" leaves these files out. They start first, so that no worker is left alone with a long file at the end.
_LONG_SYSTEM_TESTS = (
    "tests/system/life_cycle/test_life_cycle.py",
    "tests/system/mistakes/test_mistakes.py",
    "tests/system/controllers/test_ansible.py",
    "tests/system/clients/test_patroni_operations.py",
    "tests/system/rollouts/test_upgrade.py",
    "tests/system/adoption/test_adopt_manual_setup.py",
    "tests/system/guides/test_default_cluster.py",
    "tests/system/rollouts/test_destroy.py",
    "tests/system/bootstrap/test_lost_cluster.py",
    "tests/system/compatibility/test_new_defaults.py",
    "tests/system/security/test_open_watches.py",
)
_SHORT_SYSTEM_TESTS = sorted(
    {str(path.relative_to(ROOT)) for path in ROOT.glob("tests/system/*/test_*.py")} - set(_LONG_SYSTEM_TESTS)
)

# The stage "unit" runs these tests. Their results do not depend on the version of ansible-core.
_UNIT_TESTS_WITHOUT_ANSIBLE = (
    *(
        str(path.relative_to(ROOT))
        for path in sorted(ROOT.glob("tests/unit/plugins/module_utils/_[a-z]*"))
        if path.name != "_module_support"
    ),
    "tests/unit/life_cycle",
    "tests/unit/mistakes",
    "tests/unit/plugins/plugin_utils/_tls",
    "tests/unit/plugins/plugin_utils/_desired",
    "tests/unit/plugins/plugin_utils/_planner",
    "tests/unit/documentation/test_docs.py",
    "tests/unit/simulations/test_fencing_histories.py",
    "tests/unit/simulations/test_hidden.py",
    "tests/unit/simulations/test_history_sequences.py",
    "tests/unit/simulations/test_retention.py",
    "tests/unit/simulations/test_small_histories.py",
    "tests/unit/collection/test_layers.py",
    "tests/unit/collection/test_released.py",
    "tests/unit/simulations/test_simulation.py",
    "tests/unit/tools",
)
_UNIT_TESTS_OF_HOSTS = ("tests/unit/plugins/module_utils", "tests/unit/plugins/modules")
_MODULES_WITH_ONE_RELEASE = "modules and not other_programs"
_ANSIBLE_LINT = (MAIN.program("python"), "-m", "tests.tools.ansible_lint")
_WORKERS = f"--num-workers={runner.CORES_PER_STAGE}"
_WITH_FEW_EXAMPLES = ("env", "HYPOTHESIS_PROFILE=quick")

# Other stages check the same things, and the other versions of ansible-core run these tests. pylint takes as long as
# all other sanity tests, and its requirements in ansible-core 2.22 are not all in the package index.
_SKIP_REPEATED_SANITY_TESTS = tuple(f"--skip-test={test}" for test in ("changelog", "pep8", "pylint", "yamllint"))


def _find_scripts() -> list[str]:
    """Return the Python programs in ``tests`` whose names have no suffix."""
    files = (path for path in sorted(ROOT.glob("tests/**/*")) if path.is_file() and not path.suffix)
    return [str(path.relative_to(ROOT)) for path in files if path.read_bytes().partition(b"\n")[0].endswith(b"python")]


_SCRIPTS = _find_scripts()
_TYPED_SOURCES = [str(CACHE / COLLECTION / name) for name in ("plugins", "tests", *_SCRIPTS)]


def _tool(name: str, *arguments: str) -> Command:
    return (MAIN.program(name), *arguments)


def _ignoring(paths: t.Iterable[str]) -> list[str]:
    return [f"--ignore={path}" for path in paths]


def _ansible_test(core: str, *arguments: str) -> Command:
    return _tool("python", "-m", "tests.tools.ansible_test", core, *arguments)


def _publishing_stage(name: str, *commands: Command) -> Stage:
    """Return a stage whose programs are in the environment for publishing the collection."""
    return Stage(name, tuple((PUBLISH.program(tool), *arguments) for tool, *arguments in commands), environment=PUBLISH)


def _sanity_stage(core: str, *options: str) -> Stage:
    """Return a stage that runs the sanity tests on the published files. ruff and mypy check the tests."""
    command = _ansible_test(core, "sanity", "--local", "--color=no", "--exclude=tests/", *options)
    return Stage(f"sanity-{core}", (command,), environment=CORES[core], error_prefixes=("ERROR:", "FATAL:"))


def _quick_sanity_stage(core: str) -> Stage:
    """Return a sanity stage that imports library files only through the plugins, instead of also one by one."""
    imports = _sanity_stage(core, "--test=import", "--exclude=plugins/module_utils/", "--exclude=plugins/plugin_utils/")
    others = _sanity_stage(core, ansible_test.SKIP_IMPORT_TEST, *_SKIP_REPEATED_SANITY_TESTS)
    return dataclasses.replace(others, commands=(*imports.commands, *others.commands))


def _targets_stage(name: str, *options: str) -> Stage:
    command = _ansible_test("2.22", "integration", "--local", "--color=no", *options)
    return Stage(name, (command,), needs=("releases",), environment=CORES["2.22"])


def _integration_stage(name: str, markers: str, needed_stage: str) -> Stage:
    command = (*PYTEST, "-n3", "--dist=worksteal", "-m", markers, "tests/integration")
    return Stage(name, (command,), needs=(needed_stage,))


def _unit_stage(core: str) -> Stage:
    """Return a stage that runs the unit tests that depend on ansible-core with another version of ansible-core."""
    virtualenv = NEWEST if core == "newest" else CORES[core]
    pytest = (*_WITH_FEW_EXAMPLES, virtualenv.program("python"), "-m", "pytest", "-q")
    command = (*pytest, "tests/unit", *_ignoring(_UNIT_TESTS_WITHOUT_ANSIBLE))
    return Stage(f"unit-{core}", (command,), environment=virtualenv)


def _oldest_python_stage(name: str, *folders: str) -> Stage:
    command = _ansible_test("2.19", "units", "--local", "--python=3.8", _WORKERS, *folders)
    return Stage(name, (command,), environment=OLDEST)


def _quick_unit_stage(name: str, *selection: str) -> Stage:
    """Return a stage that runs fast unit tests in one process, because workers would add a third to the CPU time."""
    return Stage(f"unit-{name}", ((*_WITH_FEW_EXAMPLES, *PYTEST, "-mnot long", *selection),))


def _system_stage(name: str, files: t.Iterable[str], *options: str) -> Stage:
    command = (*PYTEST, "-n2", "--dist=loadfile", "--no-loadscope-reorder", "-mnot soak", *options, *files)
    return Stage(name, (command,), needs=TEST_HOSTS)


def _with_low_priority(*stages: Stage) -> list[Stage]:
    """Return stages that use the CPU time that is left while other tests wait for clusters."""
    return [dataclasses.replace(stage, has_low_priority=True) for stage in stages]


_STATIC_CHECKS = _with_low_priority(
    _quick_sanity_stage("2.22"),
    Stage("yamllint", (_tool("yamllint", "--strict", "."),)),
    # With the files of the tests, ansible-lint takes three times as long.
    Stage("roles-lint", ((*_ANSIBLE_LINT, "roles", "playbooks"),)),
    _publishing_stage("licences", ("reuse", "lint", "--lines")),
    _publishing_stage("changelog", ("antsibull-changelog", "lint")),
)

_PUBLISHING_CHECKS = _with_low_priority(
    _publishing_stage(
        "docsite",
        # Sphinx reads the same files as rstcheck.
        ("antsibull-docs", "lint-collection-docs", "--plugin-docs", "--skip-rstcheck", "."),
        ("python", "-m", "tests.tools.docsite"),
    ),
    _publishing_stage("galaxy", ("python", "-m", "tests.tools.galaxy")),
)

# The order of starting: first the stages that others need, then the longest, so that no stage runs alone at the end.
_TEST_STAGES = (
    Stage("ruff", (_tool("ruff", "check", ".", *_SCRIPTS), _tool("ruff", "format", "--check", ".", *_SCRIPTS))),
    Stage("build-etcd", (("tests/lab/build-release", ETCD_3_6, RENUMBERED_RELEASE),)),
    Stage("unit", ((*PYTEST, "-nauto", "--dist=worksteal", "tests/unit"),)),
    _integration_stage("modules", _MODULES_WITH_ONE_RELEASE, "build-etcd"),
    Stage("molecule-local", (("tests/lab/molecule", "local"),), needs=("build-etcd",)),
    Stage("mypy", (_tool("mypy", "--scripts-are-modules", *_TYPED_SOURCES),), has_low_priority=True),
)

# "make test-all" runs these stages after "make test".
_REMAINING_STAGES = (
    Stage("releases", (("tests/lab/build-release", *RELEASES, RENUMBERED_RELEASE),)),
    Stage("lab", (("tests/lab/up", "trixie"),)),
    _system_stage("system-sample", _SHORT_SYSTEM_TESTS),
    Stage("scenarios", (("tests/lab/molecule", "discovery", "dns"),), needs=TEST_HOSTS),
    # These tests import the modules, and decode the dataclasses, whose annotations are evaluated at run time.
    _oldest_python_stage("unit-3.8-sample", "tests/unit/plugins/modules/", "tests/unit/plugins/module_utils/_core/"),
    *_STATIC_CHECKS,
)

# "make gate" runs these stages, because "make test-all" must end within 30 minutes on two slow cores.
_EXTENDED_STAGES = (
    _system_stage("system", (*_LONG_SYSTEM_TESTS, *_SHORT_SYSTEM_TESTS), "-p", "tests.tools.playbook_coverage"),
    _integration_stage("integration", f"not ({_MODULES_WITH_ONE_RELEASE})", "releases"),
    Stage("molecule-docker", (("tests/lab/molecule", "docker"),), needs=TEST_HOSTS),
    _targets_stage("targets", "--skip-tags=soak", "--exclude=group/soak/"),
    *_PUBLISHING_CHECKS,
)

_QUICK_UNIT_STAGES = (
    _quick_unit_stage("hosts", *_UNIT_TESTS_OF_HOSTS),
    _quick_unit_stage("controller", "tests/unit", *_ignoring(_UNIT_TESTS_OF_HOSTS)),
)

# "make test-all" runs the sanity tests only with ansible-core 2.22.
OTHER_SANITY_STAGES = (
    # Importing each file with every Python that hosts may have takes longer than all other sanity tests.
    # Together, these two versions of ansible-core support each of those Pythons.
    *(_sanity_stage(core, ansible_test.ALL_PYTHONS) for core in ("2.16", "2.21")),
    *(_sanity_stage(core) for core in ("2.17", "2.18", "2.19", "2.20")),
)

_BENCHMARKS = ("rollout", "keys", "disk", "moments", "history", "backup", "repository", "datacenters")

STAGES = (
    *_QUICK_UNIT_STAGES,
    *_TEST_STAGES,
    *_REMAINING_STAGES,
    *_EXTENDED_STAGES,
    Stage("machines", (PREPARE_MACHINES, (*PYTEST, "tests/machines/test_first_rollout.py")), needs=TEST_HOSTS),
    _oldest_python_stage("unit-3.8"),
    Stage("ansible-lint", (_ANSIBLE_LINT,)),
    # Most system tests also use a static cluster, and the integration tests also use a discovery service.
    Stage("more-scenarios", (("tests/lab/molecule", "default", "public"),), needs=TEST_HOSTS),
    # The examples of all modules double the time of the targets.
    _targets_stage("all-targets"),
    *OTHER_SANITY_STAGES,
    *(_unit_stage(core) for core in OTHER_UNIT_CORES),
    Stage("bench", tuple(_tool("python", f"tests/bench/{name}.py") for name in _BENCHMARKS), needs=TEST_HOSTS),
)

GROUPS = {
    "lint": ("ruff", "mypy", "yamllint", "ansible-lint", "licences", "changelog", "galaxy", "docsite"),
    "quick": ("ruff", *(stage.name for stage in _QUICK_UNIT_STAGES), "mypy", "yamllint"),
    "sanity": ("sanity-2.16", "sanity-2.22"),
    "molecule": ("build-etcd", "molecule-local", "scenarios", "molecule-docker", "more-scenarios"),
    "units": ("unit", "unit-2.16", "unit-2.19", "unit-3.8"),
    "test": tuple(stage.name for stage in _TEST_STAGES),
    "remaining": tuple(stage.name for stage in _REMAINING_STAGES),
    "extended": tuple(stage.name for stage in _EXTENDED_STAGES),
}


def select_stages(names: t.Iterable[str]) -> list[Stage]:
    """Return the stages that the names of stages and groups stand for, in the order in which they should start."""
    wanted = {member for name in names for member in GROUPS.get(name, (name,))}
    unknown = wanted - {stage.name for stage in STAGES}
    if unknown:
        raise SystemExit(f"stages: no such stage: {', '.join(sorted(unknown))}")
    return [stage for stage in STAGES if stage.name in wanted]


def main(names: t.Sequence[str]) -> int:
    start = time.monotonic()
    environment.ensure(MAIN)
    environment.link_collection()
    if list(names) == ["setup"]:
        return 0
    stages = select_stages(names)
    if len(stages) == 1:
        return runner.run_in_foreground(stages[0])
    outcomes = runner.Runner(stages).run()
    return runner.report(" ".join(names), outcomes, time.monotonic() - start)


if __name__ == "__main__":
    runner.exit_with(lambda: main(sys.argv[1:]))
