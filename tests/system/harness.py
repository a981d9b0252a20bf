# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs playbooks against clusters on real test hosts (Debian, systemd, SSH), and inspects the results.

How to add a test:

* Write a function in a module whose cluster suits the test, or in a new module in the subject's folder. Each module has
  its own hosts, and modules run in parallel.
* Request the fixture ``cluster``, which has three deployed and healthy members. A module can override the fixture::

      @pytest.fixture(scope="module")
      def cluster(make_cluster: MakeCluster) -> Cluster:
          return make_cluster(members=3, spares=1, etcd_version=EARLIER_ETCD_3_6)

* Run a playbook: ``run = cluster.site(etcd_settings={"snapshot-count": 20000})``. Keyword arguments are extra variables
  for this run, and positional arguments are command-line options (``"--limit=etcd1"``). Put lasting settings into the
  inventory: ``cluster.variables``, ``cluster.members``, ``cluster.inventory``. A run must succeed, or fail if
  ``fails=True`` is given. ``Run`` has the results.
* Inspect etcd and the hosts: ``cluster.leader``, ``cluster.state()``, ``host.server()``, ``host.run("…")``.
* Hosts run Debian 12, unless the cluster is created with ``suite="trixie"``.
* Playbooks log in as root, unless a test calls ``cluster.log_in_as("admin")``.
* Clusters have no TLS, unless a test sets ``etcd_tls``: ``make_cluster(etcd_tls=True)``. The writer then uses the
  operator's certificate, see ``cluster.client_environment``.
* Request the fixture ``writer`` to have a client write during the whole test. The test fails if an acknowledged write
  is missing afterwards, or if no write succeeded for ``writer.max_gap_seconds``, or longer under load.

Once the cluster is deployed, each test must leave all members of the inventory healthy, and no other members. This is
checked after each test. A test may leave other settings changed, so no test may rely on them. After a failed test, the
rest of the module is skipped.

To run a test, run ``tests/lab/up``, and then, as root, ``make setup && .venv/bin/python -m pytest
tests/system/rollouts/test_rollout.py -k setting``. ``-s`` shows the playbooks' output. A failure shows the end of
the output.
"""

from __future__ import annotations

import contextlib
import dataclasses
import fcntl
import functools
import itertools
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab.load import measure_slowdown
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6
from ansible_collections.quorum.etcd.tests.tools.playbook_coverage import record_run

ROOT = Path(__file__).resolve().parents[2]
LAB = ROOT / "tests" / "lab"
KEY = ROOT / ".cache" / "lab" / "id"
LOCKS = Path("/run/lock")
SITE = "quorum.etcd.site"
VERSION = ETCD_3_6

APT = "export DEBIAN_FRONTEND=noninteractive; apt-get -qq update; apt-get -qq install --yes --no-install-recommends"
"""A shell command that installs Debian packages."""

BAD_SETTINGS = {"auth-token": "jwt,sign-method=RS256"}
"""Settings that pass validation and the checks before a stop, but make etcd exit at startup: the JWT has no key."""

# These timeouts are only reached if something hangs.
PLAY_TIMEOUT_SECONDS = 600.0
COMMAND_TIMEOUT_SECONDS = 300.0
STATE_TIMEOUT_SECONDS = 300.0
WRITER_LIFETIME_SECONDS = 1200

MAX_WRITE_GAP_SECONDS = 3.0

# By default, etcdctl allows a login 2 s, in which a busy machine may not have hashed the password.
LOGIN_TIMEOUT_SECONDS = 15

SHOWN_LINES = 50
HIDDEN_LINE_PREFIXES = ("ok: ", "skipping: ", "included: ")

# A command prefix that terminates a child process when the test process dies, even by SIGKILL.
DIE_WITH_PARENT = ("setpriv", "--pdeathsig=TERM", "--")

T = t.TypeVar("T")


class MakeCluster(t.Protocol):
    def __call__(
        self, members: int = 3, spares: int = 0, *, rolled_out: bool = True, suite: str = "latest", **variables: t.Any
    ) -> Cluster:
        """Start the hosts ``etcd1``, ``etcd2``, … in a new lab, and put the first ``members`` into the inventory.

        ``suite`` is the Debian release of the hosts, see ``tests/lab/hosts``.
        """


class HostCommandError(Exception):
    """A command on a host failed. The message includes the command's output."""


def eventually(
    what: t.Callable[[], T], why: str, within: float = STATE_TIMEOUT_SECONDS, pause_seconds: float = 0.1
) -> T:
    """Call ``what`` until it returns a true value, and return that value.

    :raises TimeoutError: the value was still false after ``within`` seconds.
    """
    deadline = time.monotonic() + within
    while True:
        answer = what()
        if answer:
            return answer
        if time.monotonic() > deadline:
            raise TimeoutError(f"{why}: not within {within:g} s")
        time.sleep(pause_seconds)


# Hosts


@dataclasses.dataclass(frozen=True)
class Server:
    """The etcd process that systemd runs on a host. Times are seconds on the monotonic clock that all hosts share."""

    pid: int
    started: float
    """When the unit last became active."""
    stopped: float
    """When the unit last stopped, or 0 if it never has."""
    executable: str
    environment: t.Mapping[str, str]
    """The ``ETCD_*`` variables of the process."""


def restarted(before: t.Mapping[str, Server], after: t.Mapping[str, Server]) -> list[str]:
    """Return the hosts whose servers restarted between two observations, in the order of their restarts.

    :raises AssertionError: two servers were down at the same time.
    """
    changed = [host for host in after if after[host].pid != before[host].pid]
    hosts = sorted(changed, key=lambda host: after[host].stopped)
    for first, second in itertools.pairwise(hosts):
        assert after[first].started < after[second].stopped, f"{first} and {second} were down at the same time"
    return hosts


class Host:
    """One test host."""

    def __init__(self, lab: str, name: str, address: str) -> None:
        self.lab = lab
        self.name = name
        self.address = address

    def __repr__(self) -> str:
        return self.name

    def run(self, command: str, *, given: str = "", check: bool = True) -> str:
        """Run a shell command as root, with ``given`` as its standard input, and return its standard output.

        :raises HostCommandError: the command failed, and ``check`` is set.
        """
        done = subprocess.run(
            self._ssh(command),
            input=given,
            capture_output=True,
            text=True,
            timeout=COMMAND_TIMEOUT_SECONDS,
            check=False,
        )
        if check and done.returncode != 0:
            output = f"{done.stdout}{done.stderr}"
            raise HostCommandError(f"{self.name}: {command}: exit status {done.returncode}\n{output}")
        return done.stdout

    def write(self, path: str, content: str) -> None:
        """Write a world-readable file, and create its parent directories."""
        self.run(f"mkdir -p $(dirname {path}) && cat >{path}", given=content)

    def start(self, command: str) -> subprocess.Popen[bytes]:
        """Start a shell command as root, and do not wait for it."""
        return subprocess.Popen(self._ssh(command), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def start_first_snapshot(self) -> bool:
        """Start a new default schedule's first snapshot in the place of its timer. Return whether a timer was waiting.

        The snapshot would otherwise begin a minute after the run, in the middle of the test's next steps.
        """
        command = (
            "systemctl list-units --state=active --plain --no-legend '*-backup-first.timer' | while read timer _; do"
            " systemctl stop $timer && systemctl start --no-block ${timer%-first.timer}.service && echo $timer; done"
        )
        return bool(self.run(command, check=False))

    def add_sudo_user(self, user: str) -> None:
        """Create a user who logs in with the lab's SSH key and runs sudo without a password, as on a cloud image."""
        self.run(
            f"set -e; useradd --create-home --shell=/bin/bash {user}; chmod 750 ~{user};"
            f" cp -r /root/.ssh ~{user}; chown -R {user}: ~{user}/.ssh;"
            f" umask 337; echo '{user} ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/{user}"
        )

    def _ssh(self, command: str) -> list[str]:
        return ["ssh", *ssh_options(self.lab), f"-i{KEY}", f"root@{self.address}", command]

    def server(self, service: str = "etcd") -> Server:
        """Return the process that runs as the given systemd service.

        :raises HostCommandError: the service has no process.
        """
        properties = "MainPID,ActiveEnterTimestampMonotonic,ActiveExitTimestampMonotonic"
        text = self.run(
            f"set -e; systemctl show {service} --property={properties}; echo;"
            f" pid=$(systemctl show {service} --property=MainPID --value);"
            " readlink /proc/$pid/exe; tr '\\0' '\\n' </proc/$pid/environ"
        )
        shown, _blank, rest = text.partition("\n\n")
        unit = dict(line.split("=", 1) for line in shown.splitlines())
        executable, *environment = rest.splitlines()
        return Server(
            pid=int(unit["MainPID"]),
            started=int(unit["ActiveEnterTimestampMonotonic"]) / 1e6,
            stopped=int(unit["ActiveExitTimestampMonotonic"]) / 1e6,
            executable=executable,
            environment=dict(line.split("=", 1) for line in environment if line.startswith("ETCD_")),
        )

    def reboot(self) -> None:
        """Restart the whole machine, and wait until it has booted."""
        podman = str(LAB / "podman")
        container = f"quorum-etcd-{self.lab}.{self.name}"
        subprocess.run(
            ["ssh", *ssh_options(self.lab), "-Oexit", f"root@{self.address}"], capture_output=True, check=False
        )
        subprocess.run([podman, "restart", "--time=5", container], capture_output=True, check=True)
        self.wait_until_booted()

    def wait_until_booted(self) -> None:
        """Wait until the machine answers over SSH, and systemd has finished the jobs of the boot."""
        eventually(lambda: "yes" in self.run("echo yes", check=False), f"{self.name} answers over ssh")
        self.run("systemctl is-system-running --wait", check=False)


def ssh_directory(lab: str) -> Path:
    """Return the directory of a lab's SSH control sockets, which ``tests/lab/hosts down`` closes."""
    return Path("~/.ansible/cp").expanduser() / f"quorum-etcd-{lab}"


def ssh_options(lab: str) -> list[str]:
    return [
        *("-oControlMaster=auto", "-oControlPersist=60", f"-oControlPath={ssh_directory(lab)}/test-%h"),
        *("-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", "-oLogLevel=ERROR", "-oBatchMode=yes"),
    ]


@contextlib.contextmanager
def lab(names: t.Sequence[str], suite: str = "latest") -> t.Iterator[dict[str, Host]]:
    """Start hosts in their own network, yield them by name, and remove them on exit."""
    with lab_network(names, suite) as network:
        yield network.hosts


class LabNetwork(t.NamedTuple):
    """A running lab. ``prefix`` is the first three numbers of its addresses, and ``hosts`` are its initial hosts."""

    name: str
    prefix: str
    hosts: dict[str, Host]


@contextlib.contextmanager
def lab_network(names: t.Sequence[str] = (), suite: str = "latest") -> t.Iterator[LabNetwork]:
    """Start a network with a mirror and the named hosts, and remove the network with all its hosts on exit.

    A later run removes the hosts of a killed run. All runs on a machine share the lab numbers, so this process holds a
    lock on its number while the lab exists.

    The test is skipped if ``tests/lab/up`` has found that Debian's mirror does not provide the suite.
    """
    reason_file = ROOT / ".cache" / "lab" / f"image-{suite}.unavailable"
    if reason_file.exists():
        pytest.skip(reason_file.read_text().strip())
    with contextlib.ExitStack() as stack:
        number = next((number for number in range(1, 255) if _try_to_lock(stack, number)), None)
        if number is None:
            raise RuntimeError("all networks for test hosts are in use")
        name, network = f"system-{number}", f"10.79.{number}"
        hosts = {host: Host(name, host, f"{network}.{11 + index}") for index, host in enumerate(names)}
        pairs = [f"{host.name}={host.address}" for host in hosts.values()]
        ssh_directory(name).mkdir(parents=True, exist_ok=True)
        stack.callback(lambda: subprocess.run([LAB / "hosts", "down", name], check=True))
        environment = {**os.environ, "QUORUM_ETCD_LAB_OWNED": name}
        command = [str(LAB / "hosts"), "up", f"--suite={suite}", name, f"{network}.0/24", *pairs]
        subprocess.run(command, env=environment, check=True)
        yield LabNetwork(name, network, hosts)


def _try_to_lock(stack: contextlib.ExitStack, number: int) -> bool:
    """Try to lock a lab number until ``stack`` closes, and return whether that succeeded."""
    LOCKS.mkdir(parents=True, exist_ok=True)
    handle = (LOCKS / f"quorum-etcd-system-{number}.lock").open("a")
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        handle.close()
        return False
    stack.enter_context(handle)
    return True


# Playbooks


def role_play(role: str, hosts: str, **variables: t.Any) -> dict[str, t.Any]:
    """Return a play that imports a role of this collection, as a user would write it."""
    task = {"ansible.builtin.import_role": {"name": f"quorum.etcd.{role}"}, "vars": variables}
    return {"hosts": hosts, "gather_facts": False, "tasks": [task]}


@dataclasses.dataclass(frozen=True)
class Result:
    """The result of a task on a host, see ``tests/lab/callbacks/record.py``."""

    host: str
    task: str
    action: str
    outcome: str
    """ok, changed, failed, unreachable or skipped"""
    remote: bool
    """Whether the task ran anything on the host itself."""
    result: t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True)
class Run:
    """A finished playbook run."""

    code: int
    output: str
    results: tuple[Result, ...]

    def __repr__(self) -> str:
        return f"<run with exit status {self.code}>"

    @property
    def changes(self) -> list[Result]:
        return [result for result in self.results if result.outcome == "changed"]

    @property
    def failures(self) -> list[Result]:
        """The failed tasks, without those that only failed because another host had failed."""
        return [result for result in self.results if result.outcome == "failed" and not result.result.get("left")]

    @property
    def failed_on(self) -> list[str]:
        return [result.host for result in self.failures]

    @property
    def rolled_back(self) -> bool:
        """Whether at least one task failed, and every failed change was rolled back."""
        return bool(self.failures) and all(result.result.get("rolled_back") for result in self.failures)

    @property
    def messages(self) -> str:
        """The messages of failed tasks."""
        return "\n".join(str(result.result.get("msg")) for result in self.failures)

    def observed(self, host: str) -> t.Mapping[str, t.Any]:
        """Return the run's first observation of a host, see the module ``server_info``."""
        return t.cast(
            "t.Mapping[str, t.Any]",
            next(
                result.result["server"] for result in self.results if result.action == "observe" and result.host == host
            ),
        )

    def remote_tasks(self, host: str) -> list[str]:
        return [result.task for result in self.results if result.remote and result.host == host]

    def list_addresses_before_first_snapshot(self) -> set[str]:
        """Return the addresses of the hosts whose default schedule this run, or a killed run, may have installed."""
        scheduled = {
            change.host
            for change in self.changes
            if change.action == "backup_schedule" or change.result.get("internal", {}).get("has_schedule")
        }
        addresses: set[str] = set()
        for each in self.results:
            server, spec = each.result.get("server"), each.result.get("spec") or {}
            if each.action == "observe" and server and spec.get("backup_every") is None:
                backup = server.get("backup") or {}
                lacks_snapshot = self.code == 0 and backup.get("scheduled") and not backup.get("path")
                addresses.update(server["system"]["addresses"] if each.host in scheduled or lacks_snapshot else ())
        return addresses


def _has_no_backup_job(host: Host) -> bool:
    return "-backup.service" not in host.run("systemctl list-jobs")


class Playbook:
    """A running playbook. Leaving the ``with`` block kills it if it is still running."""

    def __init__(self, command: t.Sequence[str], environment: t.Mapping[str, str], directory: Path) -> None:
        self.command = command
        self.directory = directory
        with (directory / "output").open("wb") as output:
            self.process = subprocess.Popen(
                [*DIE_WITH_PARENT, *command],
                cwd=directory,
                env={**environment, "RECORD_FILE": str(directory / "results")},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )

    def __enter__(self) -> Playbook:  # noqa: PYI034 - Python 3.11 has Self
        return self

    def __exit__(self, *_error: object) -> None:
        self.kill()

    def kill(self) -> None:
        """Kill the run and all its processes on this machine. Processes on hosts are not affected."""
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGSTOP)  # keeps it from starting more processes
            eventually(lambda: _read_process_state(self.process.pid) in "TtZX", "the playbook has stopped")
            for pid in (*_descendants(self.process.pid), self.process.pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.process.wait()

    @property
    def output(self) -> str:
        return (self.directory / "output").read_text(errors="replace")

    def wait(self) -> Run:
        """Wait for the playbook, print the end of its output, and return the run. A killed run has no task results.

        :raises subprocess.TimeoutExpired: the playbook did not finish within ``PLAY_TIMEOUT_SECONDS`` seconds.
        """
        start, code = time.monotonic(), None
        try:
            code = self.process.wait(PLAY_TIMEOUT_SECONDS)
        finally:
            lines = [line for line in self.output.splitlines() if line and not line.startswith(HIDDEN_LINE_PREFIXES)]
            shown = "\n".join(lines[-SHOWN_LINES:])
            summary = f"{time.monotonic() - start:.1f} s, exit status {self.process.poll()}"
            print(
                f"\n$ {' '.join(self.command)}\n{shown}\n({summary}; whole output: {self.directory}/output)\n",
                flush=True,
            )
        names = [field.name for field in dataclasses.fields(Result)]
        records = self.directory / "results"
        # Ansible loads no callback if it cannot parse the playbook.
        has_records = code == 0 or (code > 0 and records.exists())
        results = map(json.loads, records.read_text().splitlines() if has_records else [])
        return Run(code, self.output, tuple(Result(**{name: record[name] for name in names}) for record in results))


def _read_process_state(pid: int) -> str:
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]


def _descendants(pid: int) -> list[int]:
    """Return the PIDs of all descendants of a process, including descendants in other sessions."""
    parents: dict[int, list[int]] = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            parent = int(path.read_text().rpartition(")")[2].split()[1])
            parents.setdefault(parent, []).append(int(path.parent.name))
    found = list(parents.get(pid, []))
    for child in found:
        found += parents.get(child, [])
    return found


@dataclasses.dataclass(frozen=True)
class Member:
    """A member as etcd reports it. ``version`` is empty if the member does not respond."""

    name: str
    id: int
    learner: bool
    version: str
    leads: bool
    healthy: bool


class Cluster:
    """An inventory with one cluster, and methods that act on the cluster as a user would.

    ``hosts`` has all hosts of the lab: the hosts in the group ``etcd``, and the spare hosts. Playbooks come from the
    collections path ``collections``, which is this checkout unless a test changes it. They run with the ansible-core of
    ``python``, and with the environment variables in ``ansible_settings``. Each run gets its own inventory file,
    unless ``inventory_file`` is set. Set it if runs must share the files that they keep next to the inventory. Unless
    ``starts_first_snapshots`` is false, ``play`` takes the first snapshots of the default schedule without their delay.
    """

    def __init__(
        self, hosts: t.Mapping[str, Host], members: int, directory: Path, variables: t.Mapping[str, t.Any]
    ) -> None:
        self.hosts = hosts
        self.directory = directory
        self.collections = ROOT / ".cache"
        self.python = sys.executable
        self.has_hostile_host = False
        self.starts_first_snapshots = True
        self.ansible_settings: dict[str, str] = {}
        self.inventory_file: Path | None = None
        self.is_rolled_out = False
        self._runs = 0
        mirror = next(iter(hosts.values())).address.rpartition(".")[0] + ".2"
        common = {
            "etcd_version": VERSION,
            "etcd_release_sources": [f"http://{mirror}"],
            "etcd_tls": False,
            "etcd_tls_dir": str(directory / "pki"),
            **variables,
        }
        self.inventory: dict[str, t.Any] = {"etcd": {"hosts": {}, "vars": common}}
        for host in list(hosts)[:members]:
            self.add(host)

    # the inventory

    @property
    def variables(self) -> dict[str, t.Any]:
        """Variables of the group ``etcd``."""
        return t.cast("dict[str, t.Any]", self.inventory["etcd"]["vars"])

    @property
    def members(self) -> dict[str, t.Any]:
        """The hosts of the group ``etcd`` with their variables."""
        return t.cast("dict[str, t.Any]", self.inventory["etcd"]["hosts"])

    def add(self, host: str, **variables: t.Any) -> None:
        """Add a host of the lab to the group ``etcd``."""
        self.members[host] = {"ansible_host": self.hosts[host].address, **variables}

    def log_in_as(self, user: str) -> None:
        """Create a user with the right to run sudo on all hosts, and make playbooks log in as that user."""
        for host in self.hosts.values():
            host.add_sudo_user(user)
        self.inventory.setdefault("all", {}).setdefault("vars", {}).update(ansible_user=user, ansible_become=True)

    def host(self, member: str) -> Host:
        """Return the test host at the member's address in the inventory."""
        return next(host for host in self.hosts.values() if host.address == self.members[member]["ansible_host"])

    # playbooks

    def start(self, playbook: str | t.Sequence[t.Any], *options: str, **variables: t.Any) -> Playbook:
        """Start a playbook, given by name or as a list of plays. Use the result as a context manager."""
        self._runs += 1
        directory = self.directory / f"run{self._runs}"
        directory.mkdir(parents=True)
        inventory = self.inventory_file or directory / "inventory.json"
        inventory.write_text(json.dumps(self.inventory, indent=1))
        if not isinstance(playbook, str):
            plays = json.dumps(playbook, indent=1)
            playbook = f"{directory}/playbook.yml"
            Path(playbook).write_text(plays)
        command = [self.python, str(LAB / "bin" / "ansible-playbook"), f"--inventory={inventory}", *options]
        command += [f"--extra-vars={json.dumps(variables)}"] if variables else []
        return Playbook([*command, playbook], self._environment, directory)

    def play(
        self,
        playbook: str | t.Sequence[t.Any],
        *options: str,
        fails: bool | None = False,
        **variables: t.Any,
    ) -> Run:
        """Run a playbook to completion, see ``start``.

        The run must fail if ``fails`` is true, and succeed if it is false. ``None`` accepts both.
        """
        with self.start(playbook, *options, **variables) as started:
            run = started.wait()
        assert "Ignored undocumented keys" not in run.output or self.has_hostile_host, "add the key to RETURN"
        if fails is not None:
            assert (run.code != 0) == fails, f"the playbook {'succeeded' if fails else 'failed'}: {run.messages}"
        is_real_run = self.collections == ROOT / ".cache" and "--check" not in options
        # Unreachable hosts, as in a failover, can change the exit status of a successful run.
        has_succeeded = run.code == 0 or (bool(run.changes) and not run.failures)
        if isinstance(playbook, str) and is_real_run and has_succeeded:
            record_run(playbook)
        # Tests would count the temporary servers that verify the snapshots.
        for host in self._start_first_snapshots(run) if is_real_run else ():
            eventually(functools.partial(_has_no_backup_job, host), "the first snapshot has ended")
        return run

    def _start_first_snapshots(self, run: Run) -> list[Host]:
        """Start the first snapshots that are waiting after a run, and return their hosts."""
        addresses = run.list_addresses_before_first_snapshot() if self.starts_first_snapshots else ()
        return [host for host in self.hosts.values() if host.address in addresses and host.start_first_snapshot()]

    def site(self, *options: str, fails: bool | None = False, **variables: t.Any) -> Run:
        run = self.play(SITE, *options, fails=fails, **variables)
        self.is_rolled_out |= run.code == 0 and "--check" not in options
        return run

    @property
    def _environment(self) -> dict[str, str]:
        any_host = next(iter(self.hosts.values()))
        ssh = "-oControlMaster=auto -oControlPersist=60s -oUserKnownHostsFile=/dev/null -oLogLevel=ERROR"
        return {
            **os.environ,
            "ANSIBLE_CALLBACKS_ENABLED": "record",
            "ANSIBLE_CALLBACK_PLUGINS": str(LAB / "callbacks"),
            "ANSIBLE_COLLECTIONS_PATH": str(self.collections),
            "ANSIBLE_HOST_KEY_CHECKING": "false",
            "ANSIBLE_NOCOLOR": "true",
            "ANSIBLE_PIPELINING": "true",
            "ANSIBLE_PRIVATE_KEY_FILE": str(KEY),
            "ANSIBLE_PYTHON_INTERPRETER": "/usr/bin/python3",  # interpreter discovery takes a fifth of a run
            "ANSIBLE_REMOTE_USER": "root",
            "ANSIBLE_SSH_ARGS": ssh,
            "ANSIBLE_SSH_CONTROL_PATH_DIR": str(ssh_directory(any_host.lab)),
            "ANSIBLE_TIMEOUT": "60",  # to connect; busy machines take more than the default of 10 s
            "ANSIBLE_VARS_PLUGINS": str(LAB / "vars_plugins"),
            "COLUMNS": "10000",  # messages are not broken into lines
            "PYTHONUNBUFFERED": "1",  # tests read the output while the playbook runs
            **self.ansible_settings,
        }

    # etcd

    @property
    def user(self) -> str:
        """``NAME:PASSWORD`` of the inventory's etcd user, or an empty string if no password is set."""
        password = self.variables.get("etcd_auth_password")
        return f"{self.variables.get('etcd_auth_user', 'root')}:{password}" if password else ""

    @property
    def has_tls(self) -> bool:
        """Whether the members use certificates that the collection manages (``etcd_tls=True``)."""
        return self.variables.get("etcd_tls", False) is not False

    @property
    def client_environment(self) -> dict[str, str]:
        """The ``ETCDCTL_*`` variables with which etcdctl and the writer connect from this machine."""
        found = {"ETCDCTL_USER": self.user} if self.user else {}
        if self.has_tls:
            files = {"ETCDCTL_CACERT": "ca.crt", "ETCDCTL_CERT": "operator.crt", "ETCDCTL_KEY": "operator.key"}
            found.update({name: f"{self.variables['etcd_tls_dir']}/{file}" for name, file in files.items()})
        return found

    def client_url(self, member: str) -> str:
        """Return the URL at which clients on this machine reach a member."""
        return f"{'https' if self.has_tls else 'http'}://{self.host(member).address}:2379"

    def etcdctl(self, *commands: str, host: str = "") -> list[t.Any]:
        """Run etcdctl commands on ``host``, by default the first member, and return the parsed JSON of each command.

        :raises HostCommandError: a command failed.
        """
        host = host or next(iter(self.members))
        engine = self.members[host].get("etcd_deployment")
        directory = self.variables.get("etcd_config_dir", "/etc/etcd")
        program = f"{engine} exec etcd etcdctl" if engine else f"{directory}/release/etcdctl"
        user = f"export ETCDCTL_USER={shlex.quote(self.user)}; " if self.user else ""
        options = f"--write-out=json --dial-timeout={LOGIN_TIMEOUT_SECONDS}s" if self.user else "--write-out=json"
        lines = "; ".join(f"{program} {options} {command}" for command in commands)
        text = self.host(host).run(f"set -e; export ETCDCTL_API=3; {user}. {directory}/etcdctl.env; {lines}")
        return [json.loads(line) for line in text.splitlines() if line.startswith(("{", "[", "null"))]

    def state(self) -> dict[str, Member]:
        """Return all members by name, as etcdctl reports them on the first host whose server responds.

        :raises HostCommandError: no server responds.
        """
        problems = []
        for name in self.members:
            try:
                return self._state(name)
            except HostCommandError as error:
                problems.append(str(error))
        raise HostCommandError("\n".join(problems))

    def _state(self, host: str) -> dict[str, Member]:
        # The endpoint commands fail if any one member is down.
        all_members = "--cluster || true"
        outputs = self.etcdctl(
            "member list", f"endpoint status {all_members}", f"endpoint health {all_members}", host=host
        )
        if len(outputs) < 3:  # an endpoint command prints nothing if it cannot list the members
            raise HostCommandError(f"{host}: etcd stopped responding after it had listed the members")
        listed, status, health = outputs[0]["members"], outputs[1] or [], outputs[2] or []
        healthy = {entry["endpoint"] for entry in health if entry["health"]}
        answers = {entry["Status"]["header"]["member_id"]: entry["Status"] for entry in status}
        return {
            member.get("name", ""): Member(
                name=member.get("name", ""),
                id=member["ID"],
                learner=member.get("isLearner", False),
                version=answers.get(member["ID"], {}).get("version", ""),
                leads=answers.get(member["ID"], {}).get("leader") == member["ID"],
                healthy=bool(healthy.intersection(member.get("clientURLs", []))),
            )
            for member in listed
        }

    @property
    def leader(self) -> str:
        """The host of the leader. Waits until a leader is elected."""
        return eventually(
            lambda: next((member.name for member in self.state().values() if member.leads), ""), "a leader"
        )

    @property
    def followers(self) -> list[str]:
        """The hosts of all other members, in the order of the inventory."""
        leader = self.leader
        return [host for host in self.members if host != leader]

    def servers(self) -> dict[str, Server]:
        """Return the process of each member, by host."""
        return {host: self.host(host).server() for host in self.members}

    def check(self) -> None:
        """Wait until the member list matches the inventory, and all members are healthy voters.

        :raises AssertionError: the cluster did not reach that state in time.
        """
        expected = sorted(host.get("etcd_name", name) for name, host in self.members.items())
        found: dict[str, Member] = {}

        def is_complete() -> bool:
            found.clear()
            found.update(self.state())
            return sorted(found) == expected and all(member.healthy and not member.learner for member in found.values())

        try:
            eventually(is_complete, "the cluster is whole")
        except TimeoutError:
            raise AssertionError(f"not all of {expected} are healthy voters: {list(found.values())}") from None

    def reset(self) -> None:
        """Remove everything that belongs to etcd from the hosts, and the controller's records of their clusters."""
        subprocess.run([LAB / "reset", *(host.address for host in self.hosts.values())], check=True)
        for record in list(self.directory.rglob("cluster.json")):
            record.unlink()
        self.is_rolled_out = False


# Runs that are killed


class KillPoint(t.NamedTuple):
    """The point at which a run is killed.

    The point is reached when the shell condition ``test`` is true on ``times`` hosts, or when ``text`` has appeared
    ``times`` times in the output. With ``modules``, the modules that run on the hosts are killed as well. ``forks`` is
    the run's ``--forks``.
    """

    name: str
    test: str = ""
    text: str = ""
    times: int = 1
    modules: bool = False
    forks: int = 5


def kill_at(cluster: Cluster, point: KillPoint, playbook: str = SITE, **variables: t.Any) -> None:
    """Start a playbook, and kill it at the given point.

    :raises AssertionError: the run ended or timed out before it reached the point.
    """
    # Bash waits on an empty pipe, because starting sleep 50 times a second would take more CPU time than the playbook.
    loop = f"exec 9<> <(:); until {point.test or 'false'}; do read -u 9 -t 0.02; done"
    watchers = [cluster.hosts[host].start(loop) for host in cluster.members] if point.test else []
    try:
        with cluster.start(playbook, f"--forks={point.forks}", **variables) as run:
            deadline = time.monotonic() + PLAY_TIMEOUT_SECONDS
            while max(run.output.count(point.text) if point.text else 0, _count_ended(watchers)) < point.times:
                assert run.process.poll() is None, f"the run ended before it could be killed:\n{run.output}"
                assert time.monotonic() < deadline, f"not reached:\n{run.output}"
                time.sleep(0.01)
            run.kill()
        print(f"killed when {point.name}")
    finally:
        for watcher in watchers:
            watcher.kill()
            watcher.wait()
    if point.modules:
        for host in cluster.hosts.values():
            host.run("pkill -KILL python3 || true")


def _count_ended(watchers: t.Iterable[t.Any]) -> int:
    return sum(watcher.poll() is not None for watcher in watchers)


# Clients


class Writer:
    """A client that writes continuously, see ``tests/lab/writer.py``. Reading any of its results stops it."""

    default_pause_seconds: t.ClassVar[float] = 0.15
    """The time between writes. Each write costs three members about 6 ms of CPU time."""

    def __init__(self, cluster: Cluster, directory: Path, pause_seconds: float | None = None) -> None:
        self._pause_seconds = self.default_pause_seconds if pause_seconds is None else pause_seconds
        self.max_gap_seconds = MAX_WRITE_GAP_SECONDS
        self._file = directory / "writes"
        self._urls = [cluster.client_url(host) for host in cluster.members]
        self._initial_slowdown = measure_slowdown()
        self._environment = {**os.environ, **cluster.client_environment}
        self._process = subprocess.Popen([*DIE_WITH_PARENT, *self._command("run")], env=self._environment)
        try:
            eventually(lambda: self._file.exists() and "\nack " in self._file.read_text(), "a write is acknowledged")
        except TimeoutError:
            self.stop()
            raise

    def _command(self, *words: str) -> list[str]:
        options = (
            f"--life={WRITER_LIFETIME_SECONDS}",
            f"--pause={self._pause_seconds}",
            f"--slowdown={self._initial_slowdown}",
        )
        return [str(LAB / "writer.py"), *words, *options, str(self._file), *self._urls]

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait()

    @functools.cached_property
    def _verdict(self) -> dict[str, t.Any]:
        self.stop()
        command = self._command("verify", "--json")
        verdict = subprocess.run(command, env=self._environment, stdout=subprocess.PIPE, text=True, check=False).stdout
        print(f"writer: {verdict}")
        return t.cast("dict[str, t.Any]", json.loads(verdict))

    @property
    def lost(self) -> int:
        """How many acknowledged writes are missing."""
        return int(self._verdict["lost"])

    @property
    def longest_gap(self) -> float:
        """The longest time without an acknowledged write, in seconds."""
        return float(self._verdict["gap"])

    def check(self) -> None:
        """Verify that no acknowledged write was lost, and that no gap between writes reached ``max_gap_seconds``.

        The limit applies to an idle machine, and grows with the load.

        :raises AssertionError: a write was lost, a gap was too long, or the writer did not exit cleanly.
        """
        assert self._verdict["ended"], "the writer did not end by itself"
        assert self.lost == 0, self._verdict
        assert self.longest_gap < self.max_gap_seconds * max(self._initial_slowdown, measure_slowdown()), self._verdict


@contextlib.contextmanager
def linearizable(cluster: Cluster) -> t.Iterator[None]:
    """Run clients with etcd's Go library during the ``with`` block, and check that their history is linearizable.

    :raises AssertionError: the history is not linearizable, or has too few operations.
    """
    if shutil.which("go") is None:
        pytest.skip("needs Go")
    program = cluster.directory / "linearizable"
    subprocess.run(["go", "build", "-o", program, "."], cwd=LAB / "linearizable", check=True)
    names = {"ETCDCTL_CACERT": "cacert", "ETCDCTL_CERT": "cert", "ETCDCTL_KEY": "key"}
    files = [f"-{names[name]}={path}" for name, path in cluster.client_environment.items() if name in names]
    endpoints = ",".join(map(cluster.client_url, cluster.members))
    command = [*DIE_WITH_PARENT, str(program), f"-endpoints={endpoints}", *files]
    environment = {**os.environ, **cluster.client_environment}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as clients:
        try:
            yield
        finally:
            clients.terminate()
            output, _errors = clients.communicate()
    print(output)
    history = json.loads(output)
    assert history["verdict"] == "Ok"
    assert history["operations"] > 1000
