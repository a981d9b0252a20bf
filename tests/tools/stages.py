# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the stages of the test beside each other, each with a log of its own, and tell how each went.

    python -m tests.tools.stages NAME...

NAME is a stage or a group of them (see STAGES and GROUPS). The exit status is 1 where any failed. A stage that a
machine cannot carry is skipped in plain sight, never silently.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import os
import signal
import subprocess
import sys
import threading
import time
import typing as t
from pathlib import Path

from . import ansible_test, environment
from .environment import CACHE, COLLECTION, CORES, MAIN, NEWEST, OLDEST, PUBLISH, ROOT, RULEBOOK, Environment

RELEASES = ("3.6.16", "3.5.35", "3.7.3", "3.4.23")
PATCH = "3.6.14=3.6.16"  # tests that change the patch release need another number only
AT_ONCE = 3
TAIL = 60
# A command that exits with this status skips its stage. The last line of its output is the reason.
SKIPPED_EXIT_STATUS = 77
TIMES = CACHE / "logs" / "times.txt"


def _scripts() -> list[str]:
    """Python programs without the suffix .py."""
    found = (path for path in sorted(ROOT.glob("tests/**/*")) if path.is_file() and not path.suffix)
    return [str(path.relative_to(ROOT)) for path in found if path.read_bytes().partition(b"\n")[0].endswith(b"python")]


_SCRIPTS = _scripts()
_SOURCES = [str(CACHE / COLLECTION / name) for name in ("plugins", "tests", *_SCRIPTS)]
_QUICKLY = ("env", "HYPOTHESIS_PROFILE=quick")
_PYTEST = (MAIN.program("python"), "-m", "pytest", "-q", "--durations=15")


@dataclasses.dataclass(frozen=True)
class Stage:
    """One thing that passes or fails.

    ``needs`` names stages that must have passed before it is worth starting. ``telling`` is how the lines of its log
    begin that say what failed; else the last ones do.
    """

    name: str
    commands: tuple[tuple[str, ...], ...]
    needs: tuple[str, ...] = ()
    environment: Environment = MAIN
    telling: tuple[str, ...] = ()


# What takes long on hosts and has its main way tested by a scenario or elsewhere: for soak.
_LONG = tuple(
    f"--ignore=tests/system/test_{name}.py"
    for name in (
        *(
            "adopt_clients",
            "alerts",
            "authority",
            "certificates",
            "chaos",
            "client_certificate",
            "clusters",
            "concurrent",
        ),
        *(
            "containers",
            "datacenters",
            "discovery",
            "dns",
            "dnsmasq",
            "firewall",
            "first_start",
            "former_tools",
            "linearizable",
        ),
        *("moments", "moved", "not_adopted", "operations", "package", "partial", "patroni", "proxy"),
        *("space", "volume"),
    )
)


def _tool(name: str, *arguments: str) -> tuple[str, ...]:
    return (MAIN.program(name), *arguments)


def _publish(name: str, *commands: tuple[str, ...]) -> Stage:
    """A check whether the collection can be published."""
    return Stage(name, tuple((PUBLISH.program(tool), *rest) for tool, *rest in commands), environment=PUBLISH)


def _ansible_test(core: str, *arguments: str) -> tuple[str, ...]:
    return (MAIN.program("python"), "-m", "tests.tools.ansible_test", core, *arguments)


def _sanity(core: str, *choice: str, all_pythons: bool = False) -> Stage:
    """All tests of this core, or those of a choice, on what is published: ruff and mypy read the tests.

    With all Pythons that hosts may have, importing each file takes longer than all else; unit tests run on three.
    """
    options = ["--local", "--color=no", "--exclude=tests/", *choice]
    options += [ansible_test.ALL_PYTHONS] if all_pythons else []
    command = _ansible_test(core, "sanity", *options)
    return Stage(f"sanity-{core}", (command,), environment=CORES[core], telling=("ERROR:", "FATAL:"))


def _unit(core: str) -> Stage:
    environment = NEWEST if core == "newest" else CORES[core]
    command = (*_QUICKLY, environment.program("python"), "-m", "pytest", "-q", "tests/unit", *_WITHOUT_ANSIBLE)
    return Stage(f"unit-{core}", (command,), environment=environment)


def _on_machines(subject: str, *prefix: str) -> tuple[tuple[str, ...], ...]:
    """Return the commands that prepare the machines with their own kernel, or skip the stage, and run a test file."""
    prepare = (MAIN.program("python"), "-m", "tests.lab.machine_image")
    return prepare, (*prefix, *_PYTEST, f"tests/machines/test_{subject}.py")


_OF_HOSTS = ("tests/unit/plugins/module_utils", "tests/unit/plugins/modules")


def _quick_unit(name: str, *choice: str) -> Stage:
    """A part of the unit tests in one process: workers cost a third of the time again."""
    return Stage(f"unit-{name}", ((*_QUICKLY, *_PYTEST, "-mnot long", *choice),))


# Other stages check the same, and for pylint ruff has its rules: for soak.
_SHOWN_ELSEWHERE = tuple(f"--skip-test={test}" for test in ("changelog", "pep8", "pylint", "yamllint"))

# ansible-core between the oldest and the newest: for soak
_BETWEEN = ("2.17", "2.18", "2.19", "2.20", "2.21")

# The only test with ansible-rulebook.
_ALERTS = "tests/system/test_alerts.py"

_LIFE_CYCLE = "tests/system/test_life_cycle.py"

_IN_OWN_STAGES = (f"--ignore={_ALERTS}", f"--ignore={_LIFE_CYCLE}")

_SIMULATION = "tests/unit/test_simulation.py"

# What is the same with every ansible-core: the packages of module_utils, and what is decided without Ansible.
_WITHOUT_ANSIBLE = (
    f"--ignore={_SIMULATION}",
    *(
        f"--ignore={path.relative_to(ROOT)}"
        for path in sorted(ROOT.glob("tests/unit/plugins/module_utils/_[a-z]*"))
        if path.name != "_module_support"
    ),
    *(f"--ignore=tests/unit/plugins/plugin_utils/{name}" for name in ("_desired", "_planner", "_controller_state/tls")),
    *(f"--ignore=tests/unit/test_{name}.py" for name in ("docs", "layers", "names", "released", "wording", "writer")),
)

# In the order in which they are best started: what others wait for first, then the longest, so that none ends last.
STAGES = (
    Stage("releases", (("tests/lab/build-release", *RELEASES, PATCH),)),
    Stage("lab", (("tests/lab/up", "trixie"),)),
    Stage("ruff", (_tool("ruff", "check", ".", *_SCRIPTS), _tool("ruff", "format", "--check", ".", *_SCRIPTS))),
    Stage("integration", ((*_PYTEST, "-n3", "--dist=worksteal", "tests/integration"),), needs=("releases",)),
    Stage(
        "system",
        ((*_PYTEST, "-n2", "--dist=loadfile", "tests/system", *_LONG),),
        needs=("releases", "lab"),
    ),
    Stage("scenarios", (("tests/lab/molecule", "discovery", "dns", "docker", "local"),), needs=("releases", "lab")),
    Stage("machines", _on_machines("first_rollout"), needs=("releases", "lab")),
    Stage("unit", ((*_PYTEST, "-nauto", "--dist=worksteal", "tests/unit"),)),
    _quick_unit("hosts", *_OF_HOSTS),
    _quick_unit("controller", "tests/unit", *(f"--ignore={place}" for place in _OF_HOSTS)),
    _sanity("2.22", *_SHOWN_ELSEWHERE),
    _unit("2.22"),
    _unit("2.16"),
    Stage("unit-3.8", (_ansible_test("2.19", "units", "--local", "--python", "3.8"),), environment=OLDEST),
    _publish(
        "docsite",
        # what rstcheck reads, Sphinx reads, too
        ("antsibull-docs", "lint-collection-docs", "--plugin-docs", "--skip-rstcheck", "."),
        ("python", "-m", "tests.tools.docsite"),
    ),
    Stage("mypy", (_tool("mypy", "--scripts-are-modules", *_SOURCES),)),
    Stage("yamllint", (_tool("yamllint", "--strict", "."),)),
    Stage("ansible-lint", (_tool("ansible-lint"),)),
    # without the files of the tests, which take twice as long again
    Stage("roles-lint", (_tool("ansible-lint", "roles", "playbooks"),)),
    _publish("licences", ("reuse", "lint", "--lines")),
    _publish("changelog", ("antsibull-changelog", "lint")),
    _publish("galaxy", ("python", "-m", "tests.tools.galaxy")),
    # a static cluster as in most system tests, and a registry as in integration tests
    Stage("more-scenarios", (("tests/lab/molecule", "default", "public"),), needs=("releases", "lab")),
    *(_sanity(core, all_pythons=True) for core in ("2.16", *_BETWEEN)),
    *(_unit(core) for core in (*_BETWEEN, "newest") if core != "2.19"),
    Stage(
        "long",
        (
            ("env", "SOAK=1", "HYPOTHESIS_PROFILE=search", *_PYTEST, "-n2", _SIMULATION),
            ("env", "SOAK=1", *_PYTEST, "-n2", "--dist=worksteal", "tests/integration"),
            ("env", "SOAK=1", *_PYTEST, "-n2", "--dist=loadfile", "tests/system", *_IN_OWN_STAGES),
        ),
        needs=("releases", "lab"),
    ),
    # Sequences spend much of their time waiting for uploads, so there are more workers than in other stages.
    Stage(
        "life-cycle",
        (("env", "SOAK=1", *_PYTEST, "-n4", "--dist=worksteal", _LIFE_CYCLE),),
        needs=("releases", "lab"),
    ),
    Stage("failures", _on_machines("failures", "env", "SOAK=1"), needs=("releases", "lab")),
    Stage("alerts", ((*_PYTEST, "-s", _ALERTS),), needs=("releases", "lab"), environment=RULEBOOK),
    Stage(
        "bench",
        tuple(
            (MAIN.program("python"), f"tests/bench/{name}.py")
            for name in ("rollout", "keys", "disk", "moments", "history", "backup", "datacenters")
        ),
        needs=("releases", "lab"),
    ),
)

_SOAK = (
    *("long", "life-cycle", "failures", "alerts", "more-scenarios", "ansible-lint", "sanity-2.16", "unit-newest"),
    *(stage.name for stage in STAGES if stage.name.endswith(_BETWEEN)),
)

_ONLY_QUICK = ("unit-hosts", "unit-controller")

GROUPS = {
    "lint": ("ruff", "mypy", "yamllint", "ansible-lint", "licences", "changelog", "galaxy", "docsite"),
    "quick": ("ruff", *_ONLY_QUICK, "mypy", "yamllint"),
    "sanity": ("sanity-2.16", "sanity-2.22"),
    "molecule": ("scenarios", "more-scenarios"),
    "units": ("unit", "unit-2.16", "unit-2.22", "unit-3.8"),
    "test": tuple(stage.name for stage in STAGES if stage.name not in (*_ONLY_QUICK, "bench", *_SOAK)),
    "soak": _SOAK,
}


@dataclasses.dataclass(frozen=True)
class Outcome:
    word: str  # ok, FAILED, skipped
    seconds: float
    why: str = ""
    processor_seconds: float = 0.0
    """of its processes here, without those on test hosts"""


class Runner:
    """Starts stages as soon as what they need has passed and a place is free."""

    def __init__(self, stages: t.Sequence[Stage]) -> None:
        self.stages = stages
        self.outcomes: dict[str, Outcome] = {}
        self._running: set[subprocess.Popen[bytes]] = set()
        self._lock = threading.Lock()
        self._stopped = False

    def run(self) -> bool:
        """Run all; whether none failed."""
        waiting = list(self.stages)
        names = {stage.name for stage in self.stages}
        running: dict[concurrent.futures.Future[Outcome], Stage] = {}
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool, self._stopping():
            while waiting or running:
                for stage in list(waiting):
                    needs = [self.outcomes.get(name) for name in stage.needs if name in names]
                    if any(need is not None and need.word != "ok" for need in needs):
                        waiting.remove(stage)
                        self._report(stage, Outcome("FAILED", 0.0, f"needs {', '.join(stage.needs)}"))
                    elif None not in needs and self._has_place(stage, running.values()):
                        waiting.remove(stage)
                        running[pool.submit(self._run, stage)] = stage
                if running:
                    done, _rest = concurrent.futures.wait(running, return_when=concurrent.futures.FIRST_COMPLETED)
                    for future in done:
                        self._report(running.pop(future), future.result())
        return all(outcome.word != "FAILED" for outcome in self.outcomes.values())

    @staticmethod
    def _has_place(stage: Stage, running: t.Collection[Stage]) -> bool:
        """Tests of clusters wait much and need time when they do not: one place is for what only computes."""
        with_clusters = sum(bool(other.needs) for other in running)
        return len(running) < AT_ONCE and not (stage.needs and with_clusters == AT_ONCE - 1)

    @contextlib.contextmanager
    def _stopping(self) -> t.Iterator[None]:
        """End what runs when this does, with its children: each stage is a process group of its own."""
        try:
            yield
        finally:
            with self._lock:
                self._stopped = True
                for process in self._running:
                    if process.poll() is None:
                        os.killpg(process.pid, signal.SIGTERM)

    def _run(self, stage: Stage) -> Outcome:
        start = time.monotonic()
        try:
            environment.ensure(stage.environment)
        except environment.Unavailable as error:
            return Outcome("skipped", 0.0, str(error))
        code, processor_seconds = 0, 0.0
        with log_of(stage).open("wb") as log:
            for command in stage.commands:
                log.write(f"$ {' '.join(command)}\n".encode())
                log.flush()
                status, seconds = self._call(command, log)
                if status == SKIPPED_EXIT_STATUS and not code:
                    reason = log_of(stage).read_text(errors="replace").splitlines()[-1]
                    return Outcome("skipped", time.monotonic() - start, reason)
                code, processor_seconds = status or code, processor_seconds + seconds
        word = "FAILED" if code else "ok"
        return Outcome(word, time.monotonic() - start, processor_seconds=processor_seconds)

    def _call(self, command: t.Sequence[str], log: t.BinaryIO) -> tuple[int, float]:
        """The exit status, and the processor's seconds."""
        with self._lock:
            if self._stopped:
                return 1, 0.0
            try:
                process = subprocess.Popen(
                    command,
                    cwd=ROOT,
                    env={**environment.variables(), "NO_COLOR": "1"},
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=subprocess.STDOUT,
                    start_new_session=True,
                )
            except OSError as error:
                log.write(f"{error}\n".encode())
                return 1, 0.0
            self._running.add(process)
        _pid, status, usage = os.wait4(process.pid, 0)
        with self._lock:
            process.returncode = os.waitstatus_to_exitcode(status)
            self._running.discard(process)
        return process.returncode, usage.ru_utime + usage.ru_stime

    def _report(self, stage: Stage, outcome: Outcome) -> None:
        self.outcomes[stage.name] = outcome
        print(f"{outcome.word:8}{stage.name:14}{outcome.seconds:7.1f} s  {outcome.why}".rstrip(), flush=True)
        log = log_of(stage)
        if outcome.word == "FAILED" and not outcome.why:
            lines = log.read_text(errors="replace").splitlines()
            lines = [line for line in lines if line.startswith(stage.telling)] or lines
            print(*(f"    {line}" for line in lines[-TAIL:]), f"    whole log: {log}", sep="\n", flush=True)


def log_of(stage: Stage) -> Path:
    return TIMES.with_name(f"{stage.name}.log")


def chosen(names: t.Iterable[str]) -> list[Stage]:
    wanted = {member for name in names for member in GROUPS.get(name, (name,))}
    unknown = wanted - {stage.name for stage in STAGES}
    if unknown:
        raise SystemExit(f"stages: no such stage: {', '.join(sorted(unknown))}")
    return [stage for stage in STAGES if stage.name in wanted]


def single(stage: Stage) -> int:
    """Run one stage in the foreground."""
    try:
        environment.ensure(stage.environment)
    except environment.Unavailable as error:
        print(f"skipped {stage.name}: {error}")
        return 0
    has_failed = False
    for command in stage.commands:
        status = subprocess.run(command, cwd=ROOT, env=environment.variables(), check=False).returncode
        if status == SKIPPED_EXIT_STATUS:
            print(f"skipped {stage.name}")
            break
        has_failed |= status != 0
    return 1 if has_failed else 0


def summary(runner: Runner, seconds: float) -> str:
    """A table of the stages, and the closing line."""
    words = [outcome.word for outcome in runner.outcomes.values()]
    rows = sorted(runner.outcomes.items(), key=lambda row: -row[1].seconds)
    lines = ["", f"{'stage':14}{'seconds':>9}{'processor':>11}  result"]
    lines += [
        f"{name:14}{row.seconds:9.1f}{row.processor_seconds:11.1f}  {row.word}{row.why and f': {row.why}'}"
        for name, row in rows
    ]
    skipped = f", {words.count('skipped')} skipped" if "skipped" in words else ""
    lines += [
        f"{'all':14}{seconds:9.1f}",
        "",
        f"stages: {words.count('ok')} passed, {words.count('FAILED')} failed{skipped}",
    ]
    return "\n".join(lines)


def main(names: t.Sequence[str]) -> int:
    start = time.monotonic()
    environment.ensure(MAIN)
    environment.link_collection()
    if list(names) == ["setup"]:
        return 0
    stages = chosen(names)
    if len(stages) == 1:
        return single(stages[0])
    TIMES.parent.mkdir(parents=True, exist_ok=True)
    runner = Runner(stages)
    signal.signal(signal.SIGTERM, lambda *_args: sys.exit(143))
    passed = runner.run()
    table = summary(runner, time.monotonic() - start)
    with TIMES.open("a") as times:
        times.write(f"{time.strftime('%Y-%m-%d %H:%M')} make {' '.join(names)}\n{table}\n\n")
    print(f"{table}\ntimes of earlier runs: {TIMES}")
    return 0 if passed else 1


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except (environment.SetupError, subprocess.CalledProcessError) as error:
        sys.exit(f"setup: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
