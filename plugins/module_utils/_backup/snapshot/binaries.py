# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and run the binaries ``etcd``, ``etcdctl`` and ``etcdutl`` on a host, to take and restore snapshots."""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import ctypes
import errno
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import typing as t

from ..._client.login_security import may_send_login
from ..._core.duration import DAY_SECONDS
from ..._core.errors import Refused
from ..._core.formats.server_log import parse_line
from ..._core.settings.compaction import Compaction, read_compaction
from ..._core.settings.envfile import parse
from ..._machine.executables import USUAL_PATH
from ..._machine.files import move_atomically, read_text, reporting_os_errors, sync
from ..._machine.memory import offer_to_oom_killer
from ..._machine.progress import STALL_TIMEOUT_SECONDS, Watch, run_until_stalled
from ..._machine.trust import require_trusted
from .files import DAMAGED, PARTIAL, SnapshotError
from .memory import raise_if_out_of_memory, reporting_no_memory
from .pacing import WritePacer
from .unprivileged import (
    Ids,
    Shared,
    find_owner,
    lend_directory,
    set_user_and_parent_death_signal,
    share_for_execution,
    share_for_reading,
)

_TRACE = re.compile(r"^(?:goroutine \d.*|\S.*\n\t\S+:\d+.*)$", re.MULTILINE)  # the lines of a Go stack trace
_REVISION_OPTIONS = ("--bump-revision", "--mark-compacted")
_LOGIN = ("ETCDCTL_USER", "ETCDCTL_PASSWORD")
_COMMAND_TIMEOUT_OPTION = "--command-timeout=15s"  # a busy host must not make a backup fail; etcdctl's default is 5 s
_DIAL_TIMEOUT = "15s"  # also limits the login, which the command timeout does not cover; the default is 2 s
_TLS_CHECK_TIMEOUT = "1s"
_ENGINE_STALL_SECONDS = 60.0  # a container engine answers much sooner, unless it hangs
_MAX_UNUSED_SECONDS = DAY_SECONDS  # copied binaries that were not used for this long are removed
_VERSION_LINE = re.compile(r"etcd Version: (\S+)")
# etcdctl ends with "context deadline exceeded" after a failed TLS handshake, and logs the cause only in a warning.
_TLS_FAILURE = re.compile(r'(?:x509|remote error: tls): [^"\\\n]+')
# Before etcd 3.6, the stream of a snapshot reports these errors with the prefix "auth".
_LOGIN_FAILURE = re.compile(
    r"(?:etcdserver|auth): "
    r"(?:user name is empty|user (?:name )?not found|permission denied|authentication failed[\w, ]*)"
)
_SANDBOXED = "QUORUM_SANDBOXED"  # a variable that the backup units set
_NEW_USER, _NEW_NETWORK = 0x10000000, 0x40000000  # for unshare(2)


def isolate_network() -> None:
    """Move the calling child process into a new network namespace, in which it only reaches Unix sockets in files.

    A user other than root also needs a new user namespace for that. If the kernel allows neither, nothing changes.
    """
    unshare = ctypes.CDLL(None).unshare
    if unshare(_NEW_NETWORK):
        unshare(_NEW_USER | _NEW_NETWORK)


class Binaries:
    """The binaries ``etcd``, ``etcdctl`` and ``etcdutl`` of one release, and the connection that etcdctl uses.

    :param environment: the ``ETCDCTL_*`` variables.
    :param data_dir: the data directory of the member that etcdctl connects to, or an empty string if it is unknown.
    :param image: the name of the container image that the binaries were copied from, if any.
    :param owner: the user ID and group ID with which etcd and etcdutl run, see ``find_owner``.
    :ivar config_dir: the configuration directory of the member that etcdctl connects to, if it is managed.
    :ivar expected_cluster_id: the cluster that the member must belong to, or an empty string for any cluster.
    :ivar member_urls: by member ID, the client URLs to use instead of all advertised URLs. etcdctl waits for its whole
        timeout at each URL that this host cannot reach.
    :ivar task_urls: all URLs that the task names, if etcdctl's environment has only one of them.
    """

    config_dir = ""
    expected_cluster_id = ""
    member_urls: t.Mapping[str, str] | None = None
    task_urls: t.Sequence[str] = ()

    def __init__(
        self,
        directory: str,
        environment: t.Mapping[str, str] | None = None,
        data_dir: str = "",
        image: str = "",
        owner: Ids | None = None,
    ) -> None:
        """Prepare etcdctl's environment without inherited ``ETCD*`` variables or a proxy."""
        self.owner = owner or find_owner(data_dir)
        self.directory, self.data_dir, self.image = directory, data_dir, image
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("ETCD")}
        self.connection = dict(environment or {})
        variables = {**inherited, "ETCDCTL_DIAL_TIMEOUT": _DIAL_TIMEOUT, **self.connection}
        # A snapshot must be requested from a single endpoint.
        self.endpoint = variables.get("ETCDCTL_ENDPOINTS", "").split(",")[0] or "http://127.0.0.1:2379"
        # Connect to members directly, as all modules do, even if the host needs a proxy for downloads.
        self._environment = {**variables, "NO_PROXY": "*"}

    def path(self, name: str) -> str:
        """Return the path of the binary with this name."""
        return os.path.join(self.directory, name)

    def may_connect_to(self, url: str) -> bool:
        """Return whether etcdctl has no login, or may send its login to a URL that a member advertises."""
        endpoints = self.task_urls or self.connection.get("ETCDCTL_ENDPOINTS", "").split(",")
        return not self.connection.get("ETCDCTL_USER") or may_send_login(url, endpoints)

    def run_etcdctl(self, *words: str, endpoint: str = "") -> t.Any:
        """Run ``etcdctl`` with these arguments, and return its parsed JSON output.

        The exit code is ignored, so if some endpoints fail, the answers of the other endpoints are returned.

        :raises SnapshotError: etcdctl printed no JSON, cannot be run, or makes no progress.
        """
        code, out, problem = self._run("etcdctl", _COMMAND_TIMEOUT_OPTION, "-w", "json", *words, endpoint=endpoint)
        if code and not endpoint:
            self._raise_tls_failure(problem)
            self._raise_login_failure(problem)
        try:
            return json.loads(out)
        except ValueError:
            raise SnapshotError(f"etcdctl {' '.join(words[:2])} failed: {failure_reason(problem, code)}") from None

    def verify_tls(self) -> None:
        """Raise ``SnapshotError`` if the TLS handshake with the member fails. A slow or stopped member passes.

        etcdctl repeats a failed handshake until its timeout, which is long for all other calls.
        """
        if self.endpoint.startswith("http://"):
            return
        overrides = {**dict.fromkeys(_LOGIN, ""), "ETCDCTL_DIAL_TIMEOUT": _TLS_CHECK_TIMEOUT}
        words = (f"--command-timeout={_TLS_CHECK_TIMEOUT}", "endpoint", "status")
        code, _out, problem = self._run("etcdctl", *words, overrides=overrides)
        if code:
            self._raise_tls_failure(problem)

    def _raise_tls_failure(self, error_output: str) -> None:
        """Raise ``SnapshotError`` if etcdctl has logged a failed TLS handshake."""
        failure = _TLS_FAILURE.search(error_output)
        if failure:
            raise SnapshotError(f"The TLS connection to {self.endpoint} failed: {failure[0]}.")

    def _raise_login_failure(self, error_output: str, endpoint: str = "") -> None:
        """Raise ``SnapshotError`` if etcdctl has reported a missing or rejected login."""
        failure = _LOGIN_FAILURE.search(error_output)
        if failure:
            raise SnapshotError(
                f"{endpoint or self.endpoint} requires a valid login ({failure[0]}).",
                remedy="Set login_user and login_password to a user with the role root.",
            )

    @property
    def version(self) -> str:
        """The version that ``etcd --version`` reports, or an empty string if it reports none."""
        match = _VERSION_LINE.search(self._run_unprivileged("etcd", "--version")[1])
        return match.group(1) if match else ""

    def help_mentions(self, value: str) -> bool:
        """Return whether ``etcd --help`` mentions ``value``, which shows that this release supports the value."""
        _code, out, problem = self._run_unprivileged("etcd", "--help")
        return value in out + problem

    def save(self, path: str, endpoint: str = "") -> None:
        """Save a snapshot of the member at ``endpoint``, by default ``self.endpoint``, to the file ``path``.

        This does not block the member's clients. All files below the directory of ``path`` are flushed in steps.

        :raises SnapshotError: etcdctl failed.
        """
        watch = _pace_writes(os.path.dirname(os.path.abspath(path)))
        code, _out, problem = self._run("etcdctl", "snapshot", "save", path, endpoint=endpoint, watch=watch)
        if code:
            self._raise_login_failure(problem, endpoint)
            raise SnapshotError(f"{endpoint or self.endpoint} returned no snapshot: {failure_reason(problem, code)}")

    def restore(self, path: str, data_dir: str, *options: str, paced: bool = False) -> None:
        """Create a data directory from a snapshot, and verify the snapshot's checksum.

        If the binary does not know ``--bump-revision``, as in etcd 3.4, it runs again without that option and
        ``--mark-compacted``. The parent of ``data_dir`` must be private, see ``scratch_directory``.

        :param options: further arguments for ``snapshot restore``.
        :param paced: whether to flush the database in steps, so that a member on the same disk keeps writing.
        :raises SnapshotError: the snapshot is damaged or unreadable, there is not enough disk space, or the binary
            fails for another reason.
        :raises MemoryShortage: the binary was killed, or lacks memory.
        """
        program = "etcdutl" if os.path.exists(self.path("etcdutl")) else "etcdctl"  # before 3.6, both can restore
        with tempfile.TemporaryDirectory(prefix=PARTIAL, dir=os.path.dirname(data_dir)) as scratch:
            output = os.path.join(scratch, "output")
            os.mkdir(output, 0o700)
            with contextlib.ExitStack() as stack:
                try:
                    source = stack.enter_context(share_for_reading(path, self.owner, scratch))
                except OSError as error:
                    raise SnapshotError(f"{path} cannot be read: {error.strerror}.") from None
                target = stack.enter_context(lend_directory(output, self.owner))
                call = (program, "snapshot", "restore", source.path, "--data-dir", os.path.join(target.path, "data"))
                watch = _pace_writes(output) if paced else None
                code, _out, problem = self._run_unprivileged(*call, *options, shared=(source, target), watch=watch)
                if code and "unknown flag: --bump-revision" in problem:
                    known = (option for option in options if not option.startswith(_REVISION_OPTIONS))
                    code, _out, problem = self._run_unprivileged(*call, *known, shared=(source, target), watch=watch)
            if not code:
                os.rename(os.path.join(output, "data"), data_dir)
        raise_if_out_of_memory(program, code, problem)
        if code and "missing hash" in problem:
            raise SnapshotError(
                f"{path} does not end with a checksum. Either it is damaged, or it is a backup in another format, "
                "which the playbook quorum.etcd.restore converts."
            )
        if code and "sha256" in problem:
            raise SnapshotError(DAMAGED.format(path))
        if code:
            raise SnapshotError(f"{path} cannot be restored: {failure_reason(problem, code)}")

    def _run(
        self,
        name: str,
        *words: str,
        endpoint: str = "",
        overrides: t.Mapping[str, str] | None = None,
        watch: Watch | None = None,
    ) -> tuple[int, str, str]:
        """Run a binary as the current user with the connection variables. Return exit code, stdout and stderr."""
        variables = {**self._environment, "ETCDCTL_ENDPOINTS": endpoint or self.endpoint, **(overrides or {})}
        with self._reporting(name, words[0]):
            require_trusted_binary(self.path(name))
            done = run_until_stalled(
                [self.path(name), *words], watch=watch, env=variables, preexec_fn=set_user_and_parent_death_signal
            )
        return done.returncode, done.stdout, done.stderr

    def _run_unprivileged(
        self, name: str, *words: str, shared: t.Iterable[Shared] = (), watch: Watch | None = None
    ) -> tuple[int, str, str]:
        """Run a binary as ``owner``, and return its exit code, stdout and stderr.

        The process inherits no variables, because that user can read its environment.

        :param shared: the files and directories whose descriptors the process inherits.
        """

        def prepare() -> None:
            offer_to_oom_killer()  # the restore of etcd 3.4 builds the whole index of keys
            set_user_and_parent_death_signal(self.owner)

        executable = share_for_execution(self.path(name), self.owner)
        with self._reporting(name, words[0]), reporting_no_memory(name), executable as binary:
            done = run_until_stalled(
                [self.path(name), *words],
                watch=watch,
                executable=binary.path,
                env={"PATH": USUAL_PATH},
                cwd="/",
                stdin=subprocess.DEVNULL,
                pass_fds=[descriptor for each in (binary, *shared) for descriptor in each.descriptors],
                start_new_session=True,
                preexec_fn=prepare,
            )
        return done.returncode, done.stdout, done.stderr

    @contextlib.contextmanager
    def _reporting(self, name: str, subcommand: str) -> t.Iterator[None]:
        """Convert a binary's failure to start, or its timeout, in the ``with`` block to ``SnapshotError``."""
        try:
            yield
        except OSError as error:
            raise SnapshotError(f"{self.path(name)} cannot be run: {error.strerror}.") from None
        except subprocess.TimeoutExpired:
            raise SnapshotError(
                f"{name} {subcommand} made no progress for {STALL_TIMEOUT_SECONDS:.0f} s, and was killed."
            ) from None


def _pace_writes(directory: str) -> Watch:
    """Return a function for ``run_until_stalled`` that paces the writes below ``directory``."""
    pacer = WritePacer(directory)

    def watch(process: subprocess.Popen[str]) -> None:
        with reporting_os_errors(directory, "written", SnapshotError):
            pacer.flush(process)

    return watch


def require_trusted_binary(path: str) -> None:
    """Check that only root can change a binary, if this process runs as root.

    etcdctl runs as root, because it reads the client key and receives the password.

    :raises SnapshotError: another user can change the binary.
    """
    try:
        if os.geteuid() == 0:
            require_trusted(path)
    except Refused as error:
        raise SnapshotError(str(error)) from None


def instance_binaries(config_dir: str) -> Binaries:
    """Return the etcd binaries of an instance, with the connection from its ``etcdctl.env``.

    The user and password come from this process's environment, and the data directory from ``etcd.env``.

    :raises SnapshotError: no instance is installed in ``config_dir``.
    """
    release, container = os.path.join(config_dir, "release"), {}
    if not os.path.isdir(release):
        container = read_variables(os.path.join(config_dir, "container.env"))
        if not container.get("QUORUM_IMAGE_ID"):
            raise SnapshotError(f"{config_dir} has no installed instance. Run quorum.etcd.site first.")
        release = copy_image_binaries(container["QUORUM_IMAGE_ID"], config_dir)
    connection = read_variables(os.path.join(config_dir, "etcdctl.env"))
    data_dir = read_variables(os.path.join(config_dir, "etcd.env")).get("ETCD_DATA_DIR", "")
    programs = Binaries(release, {**connection, **_login()}, data_dir, container.get("QUORUM_IMAGE", ""))
    programs.config_dir = config_dir
    return programs


def read_instance_compaction(config_dir: str) -> Compaction | None:
    """Return the settings for compaction in an instance's ``etcd.env``, or ``None`` without that file."""
    return read_compaction(read_variables(os.path.join(config_dir, "etcd.env"))) if config_dir else None


def _login() -> dict[str, str]:
    """Return ``ETCDCTL_USER`` and ``ETCDCTL_PASSWORD`` from this process's environment, as far as they are set."""
    return {name: os.environ[name] for name in _LOGIN if name in os.environ}


def copy_image_binaries(image: str, config_dir: str) -> str:
    """Return the directory below ``config_dir`` with the etcd binaries of an image, copying them on first use.

    The image is never pulled. Copies from other images that were not used for a day are removed.

    :raises SnapshotError: no container engine has the image, the container cannot be created, or the image lacks etcd
        or etcdctl.
    """
    directory = os.path.join(config_dir, "programs", re.sub(r"[^A-Za-z0-9.]+", "-", image)[:80])
    if os.path.isdir(directory) and not _has_empty_file(directory):
        with contextlib.suppress(OSError):  # this user may only have read access
            os.utime(directory)
            _remove_unused(os.path.dirname(directory))
        return directory
    if os.environ.get(_SANDBOXED):
        return _copy_outside_sandbox(directory, config_dir)
    os.makedirs(os.path.dirname(directory), mode=0o755, exist_ok=True)
    create_failure = ""
    for engine in filter(shutil.which, ("podman", "docker")):
        code, out, _problem = _run_engine(engine, "image", "inspect", "--format={{json .Config.Env}}", image)
        if code:
            continue
        paths = [variable[len("PATH=") :] for variable in json.loads(out) or () if variable.startswith("PATH=")] or [
            os.defpath
        ]
        code, container, problem = _run_engine(engine, "create", "--entrypoint=etcd", image)
        if code:
            create_failure = f"{engine} create failed: {failure_reason(problem, code)}"
            continue
        temporary = tempfile.mkdtemp(prefix=PARTIAL, dir=os.path.dirname(directory))
        try:
            for name in ("etcd", "etcdctl", "etcdutl"):
                for folder in paths[0].split(":"):
                    if not _run_engine(engine, "cp", f"{container}:{folder}/{name}", temporary)[0]:
                        break
            if {"etcd", "etcdctl"} <= set(os.listdir(temporary)):
                _make_root_owned(temporary)
                os.chmod(temporary, 0o755)
                _publish(temporary, directory)
                return directory
        finally:
            shutil.rmtree(temporary, ignore_errors=True)
            _run_engine(engine, "rm", container)
    if create_failure:
        raise SnapshotError(f"The binaries of etcd cannot be copied from its image: {create_failure}")
    raise SnapshotError(f"The image {image} with etcd and etcdctl is not on this host.")


def _copy_outside_sandbox(directory: str, config_dir: str) -> str:
    """Copy the binaries of the instance's image in a transient systemd unit, and return ``directory``.

    Podman cannot work in the sandbox of the backup units.
    """
    tool = (sys.executable, "-I", "-B", "-X", "utf8", sys.argv[0], "copy-binaries", config_dir)
    command = ["systemd-run", "--collect", "--property=Type=oneshot", *tool]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if not os.path.isdir(directory) or _has_empty_file(directory):
        raise SnapshotError(f"The binaries of etcd cannot be copied from its image: {done.stderr.strip()}")
    return directory


def _publish(temporary: str, directory: str) -> None:
    """Move copied binaries to their directory, so that a power cut leaves either all of them or no directory.

    If another process has published a complete copy in the meantime, that copy stays, and ``temporary`` is not moved.
    """
    for entry in os.scandir(temporary):
        if entry.is_file(follow_symlinks=False):
            sync(entry.path)
    if _has_empty_file(directory):
        shutil.rmtree(directory, ignore_errors=True)  # another process may be removing it, too
    try:
        move_atomically(temporary, directory)
    except OSError as error:
        if error.errno not in {errno.ENOTEMPTY, errno.EEXIST} or _has_empty_file(directory):
            raise


def _has_empty_file(directory: str) -> bool:
    """Return whether a directory has an empty file, as a power cut can leave. Return ``False`` if it is unreadable."""
    with contextlib.suppress(OSError), os.scandir(directory) as entries:
        return any(entry.stat(follow_symlinks=False).st_size == 0 for entry in entries)
    return False


def _make_root_owned(directory: str) -> None:
    """Give the copied binaries to the current user with mode 0755, because root runs etcdctl."""
    for entry in os.scandir(directory):
        if entry.is_file(follow_symlinks=False):
            os.chown(entry.path, os.geteuid(), os.getegid())
            os.chmod(entry.path, 0o755)


def _remove_unused(directory: str) -> None:
    """Remove the copies of binaries in ``directory`` that were not used for a day, according to their mtime."""
    for copy in os.scandir(directory):
        if time.time() - copy.stat().st_mtime > _MAX_UNUSED_SECONDS:
            shutil.rmtree(copy.path, ignore_errors=True)


def _run_engine(name: str, *words: str) -> tuple[int, str, str]:
    """Run ``podman`` or ``docker``, and return the exit code, stdout without surrounding whitespace, and stderr."""
    try:
        done = run_until_stalled([name, *words], _ENGINE_STALL_SECONDS)
    except subprocess.TimeoutExpired:
        text = (
            f"{name} {words[0]} made no progress for {_ENGINE_STALL_SECONDS:.0f} s, and was killed. "
            f"Check {name} on this host."
        )
        raise SnapshotError(text) from None
    return done.returncode, done.stdout.strip(), done.stderr


def read_variables(path: str) -> dict[str, str]:
    """Parse an environment file. Return an empty dictionary if the file is missing or unreadable.

    Shell syntax in a file that shells source is ignored: ``export``, and a trailing ``${...}`` expansion.
    """
    return parse(re.sub(r'(?m)^export |",\$\{.*', "", read_text(path)))


def failure_reason(problem: str, code: int) -> str:
    """Return the last line of a binary's stderr (``problem``) as a sentence, ignoring stack traces and empty lines."""
    lines = [line.strip() for line in _TRACE.sub("", problem).splitlines() if line.strip()]
    last = lines[-1] if lines else f"exit code {code}"
    record = parse_line(last)
    if record.level:
        last = record.error or record.message or last
    return last.replace("Error: ", "").rstrip(".") + "."
