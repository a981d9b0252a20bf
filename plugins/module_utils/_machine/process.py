# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read information about running processes from ``/proc``.

The parameter ``root`` lets tests use a recorded ``/proc``. If a process has exited or belongs to another user, the
functions return an empty value instead of raising an error.
"""

from __future__ import annotations

import contextlib
import glob
import ipaddress
import os
import re
import sys
import time
import typing as t

from .._core.address import is_loopback, parse_ip, parse_url, without_credentials
from .._core.model import ETCD_BINARY_NAME, Listener, ObservedProcess
from .._core.settings.data_directories import DataDirectories
from .._core.settings.environment import redact
from .._core.settings.flags import is_proxy, parse_flags
from .config_file_exchange import read_settings
from .files import list_directory, read_bytes

_TCP_LISTEN_STATE = "0A"
_SOCKET_CLOSE_SECONDS = (
    0.1  # how long an exiting process needs to close its sockets after it has released its descriptors
)
DELETED_SUFFIX = " (deleted)"
_SECRET_FLAG = re.compile("-+discovery-(?:password|proxy)")
_CONFIG_FILE = "ETCD_CONFIG_FILE"
# The Unix socket on which the collection's temporary servers listen for peers. Do not change the name, because
# the backup units of earlier releases use it too.
TEMPORARY_PEER_SOCKET = "peer:0"
_PROXY_COMMANDS = {"gateway", "grpc-proxy"}
_PROXY_VARIABLES = ("HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy")


class Stat(t.NamedTuple):
    """Fields of ``/proc/PID/stat``.

    ``ticks`` is the start time in clock ticks since boot. Together with the PID, it identifies a process uniquely.
    ``loaded`` is false during ``execve``, and after an exiting process has released its memory.
    """

    parent: int
    state: str
    ticks: int
    loaded: bool

    @property
    def alive(self) -> bool:
        """Whether the process is neither a zombie nor dead."""
        return self.state not in "ZX"


def observe(pid: int, *, root: str = "/proc") -> ObservedProcess | None:
    """Return the observed state of an etcd process, or ``None`` if the process has exited or is not etcd.

    In the result, ``executable`` and ``environment`` are empty if this user may not read them. ``environment`` includes
    the settings from flags or the configuration file, with secrets redacted. ``started`` is in seconds since the epoch.
    It is only accurate to a second, like the kernel's boot time.

    :raises DataError: the server's configuration file needs PyYAML, see ``config_file_exchange``.
    """
    if not is_etcd(pid, root=root):
        return None
    # A process has no environment or arguments during execve and while it exits. The checks before and after the reads
    # ensure that the values are complete.
    status = stat(pid, root=root)
    if status is None or not status.alive or not (status.loaded or environment(pid, root=root)):
        return None
    settings = _settings(pid, root)
    path = executable(pid, root=root)
    words = arguments(pid, root=root)
    if not words:
        return None
    return ObservedProcess(
        pid=pid,
        executable=without_deleted_suffix(path),
        environment=redact(settings),
        started=_boot_time(root) + status.ticks / os.sysconf("SC_CLK_TCK"),
        replaced=path.endswith(DELETED_SUFFIX),
        arguments=_without_secrets(words[1:]),
        proxy=_peer_http_proxy(environment(pid, root=root), settings.get("ETCD_INITIAL_ADVERTISE_PEER_URLS", "")),
    )


def _peer_http_proxy(variables: t.Mapping[str, str], own_urls: str) -> str:
    """Return the HTTP proxy through which a server reaches its peers, without credentials, or an empty string.

    ``own_urls`` are the server's advertised peer URLs, separated by commas. The peers are assumed to be on the same
    machine, or in the same network or domain, as the first of these URLs.
    """
    proxy = next((variables[name] for name in _PROXY_VARIABLES if variables.get(name)), "")
    host = ""
    with contextlib.suppress(ValueError):
        host = parse_url(own_urls.split(",", maxsplit=1)[0]).host
    direct = is_loopback(host) or _no_proxy_covers_peers(
        variables.get("NO_PROXY") or variables.get("no_proxy", ""), host
    )
    return "" if direct else without_credentials(proxy)


def _no_proxy_covers_peers(no_proxy: str, host: str) -> bool:
    """Return whether a ``NO_PROXY`` value covers the network or domain of ``host``.

    An entry that is simply ``host`` itself does not count.
    """
    ip = parse_ip(host)
    for entry in no_proxy.lower().replace(" ", "").split(","):
        if entry == "*":
            return True
        if ip is None:
            if entry and host.endswith("." + entry.lstrip("*.")):
                return True
        elif "/" in entry:
            with contextlib.suppress(ValueError):
                if ip in ipaddress.ip_network(entry, strict=False):
                    return True
    return False


def _settings(pid: int, root: str) -> dict[str, str]:
    """Return the settings of a running etcd process by variable name, including secrets."""
    words, start = arguments(pid, root=root)[1:], working_directory(pid, root=root)
    return effective_settings(environment(pid, root=root), words, start, f"{root}/{pid}/root")


def effective_settings(
    variables: t.Mapping[str, str], words: t.Sequence[str], start: str, inside: str = ""
) -> dict[str, str]:
    """Return the settings that etcd uses with these environment variables and arguments, by variable name.

    If a setting names a configuration file, the result has only that setting and the settings of the file.

    :param words: the arguments, without the command name.
    :param start: the working directory of the process, for a relative path of the file.
    :param inside: the root directory of the process. A path in a container may be a different file than on the host, so
        the file is read below ``inside`` first, and from the host if that yields nothing.
    :raises DataError: the configuration file needs PyYAML, see ``config_file_exchange``.
    """
    settings = {k: v for k, v in variables.items() if k.startswith(("ETCD_", "QUORUM_"))}
    settings.update(parse_flags(words))
    path = settings.get(_CONFIG_FILE)
    if not path:
        return settings
    path = os.path.join(start, path)
    content = read_or_empty(f"{inside}{path}") or read_or_empty(path)
    return {**read_settings(content, path), _CONFIG_FILE: settings[_CONFIG_FILE]}


def is_etcd(pid: int, *, root: str = "/proc") -> bool:
    """Return whether the binary of a process is named ``etcd``, optionally followed by a version."""
    path = executable(pid, root=root)
    if not path:
        path = "".join(arguments(pid, root=root)[:1])
    return ETCD_BINARY_NAME.match(os.path.basename(without_deleted_suffix(path))) is not None


def find_etcd_servers(*, root: str = "/proc") -> dict[int, str]:
    """Return the etcd servers on this machine, as a mapping from PID to systemd service, such as ``etcd.service``.

    The service is an empty string for a server that runs in a container or outside any service. Proxies and
    temporary processes, such as the server that verifies a backup, are left out.

    :raises DataError: the configuration file of a process without an open WAL needs PyYAML.
    """
    return {
        pid: "" if in_container(pid, root=root) else systemd_unit(pid, root=root)
        for pid in all_pids(root=root)
        if is_etcd(pid, root=root) and not _is_proxy(pid, root) and not _is_temporary(pid, root)
    }


def _is_temporary(pid: int, root: str) -> bool:
    """Return whether an etcd process belongs to ``run_temporary_server``, prints its version, or has exited."""
    if environment(pid, root=root).get("ETCD_LISTEN_PEER_URLS") == f"unix://{TEMPORARY_PEER_SOCKET}":
        return True
    # A temporary server that has just exited has no environment. Reading its arguments afterwards reveals the exit.
    words = arguments(pid, root=root)
    return not words or "--version" in words


def _is_proxy(pid: int, root: str) -> bool:
    """Return whether an etcd process is a gateway, a gRPC proxy or a v2 proxy."""
    if not _PROXY_COMMANDS.isdisjoint(arguments(pid, root=root)[1:2]):
        return True
    # Only members have a WAL. Checking that first avoids a request to the controller for another instance's file.
    has_wal = any(path.endswith(".wal") for path in open_files(pid, root=root))
    return not has_wal and is_proxy(_settings(pid, root))


def in_container(pid: int, *, root: str = "/proc") -> bool:
    """Return whether a process has a different root directory than the current process.

    Return false if the root directory is unreadable, for example because the process belongs to another user.
    """
    try:
        return not os.path.samefile(f"{root}/{pid}/root", "/")
    except OSError:
        return False


def output_targets(pid: int, *, root: str = "/proc") -> tuple[str, str]:
    """Return the link targets of a process's standard output and standard error, such as a path or ``pipe:[1]``.

    A target that cannot be read is an empty string.
    """
    return read_link_or_empty(f"{root}/{pid}/fd/1"), read_link_or_empty(f"{root}/{pid}/fd/2")


def owning_package(program: str, *, root: str = "/") -> str:
    """Return the name of the Debian etcd package that owns the binary at this path, or an empty string.

    The path alone proves nothing, because people also copy binaries from releases to the same location.
    """
    for path in sorted(glob.glob(os.path.join(root, "var/lib/dpkg/info/etcd*.list"))):
        if program.encode() in read_or_empty(path).splitlines():
            return os.path.basename(path)[: -len(".list")]
    return ""


def has_own_network(pid: int, *, root: str = "/proc") -> bool:
    """Return whether a process is in a different network namespace than the current process.

    Return false if the namespace is unreadable because the process belongs to another user.
    """
    return read_link_or_empty(f"{root}/{pid}/ns/net") not in ("", read_link_or_empty(f"{root}/self/ns/net"))


def all_pids(*, root: str = "/proc") -> list[int]:
    """Return the IDs of all processes in ascending order."""
    return sorted(int(name) for name in list_directory(root) if name.isdigit())


def listening_sockets(*protocols: str, root: str = "/proc") -> dict[str, tuple[str, int]]:
    """Return the address and port of each listening socket of these protocols (``tcp``, ``udp``), IPv4 and IPv6.

    Every UDP socket counts. Only the network namespace of the current process is read. The keys have the form
    ``socket:[INODE]``, like the links in ``/proc/PID/fd``.
    """
    sockets = {}
    for protocol in protocols:
        for line in (
            (read_or_empty(f"{root}/net/{protocol}") + read_or_empty(f"{root}/net/{protocol}6")).decode().splitlines()
        ):
            words = line.split()
            if words[0] != "sl" and (words[3] == _TCP_LISTEN_STATE or protocol == "udp"):
                host, _colon, port = words[1].partition(":")
                sockets[f"socket:[{words[9]}]"] = (parse_hex_address(host), int(port, 16))
    return sockets


def listeners(*, root: str = "/proc") -> tuple[Listener, ...]:
    """Return the listening TCP sockets in the current network namespace, each with its owner's PID, command and unit.

    A socket without a known command is read again after a short pause, because its process may be exiting. For example,
    a member without its data starts and exits repeatedly.
    """
    sockets = listening_sockets("tcp", root=root)
    owners: dict[str, int] = {}
    for pid in all_pids(root=root) if sockets else ():
        for inode in open_files(pid, root=root):
            if inode in sockets:
                owners.setdefault(inode, pid)
    found = {
        inode: Listener(address, port, owners.get(inode, 0), *command_and_unit(owners.get(inode, 0), root))
        for inode, (address, port) in sockets.items()
    }
    unnamed = [inode for inode, listener in found.items() if not listener.program]
    if unnamed:
        time.sleep(_SOCKET_CLOSE_SECONDS)
        left = listening_sockets("tcp", root=root)
        found = {inode: listener for inode, listener in found.items() if inode in left or inode not in unnamed}
    return tuple(found.values())


def is_program_running(name: str) -> bool | None:
    """Return whether any process has this name, or ``None`` for other users than root, who may not see it."""
    if os.geteuid():
        return None
    return any(read_or_empty(f"/proc/{pid}/comm").strip() == name.encode() for pid in all_pids())


def has_wal_open(pid: int, *, root: str = "/proc") -> bool:
    """Return whether a process has a WAL file open that has not been deleted, even if the file has been moved.

    Also return true if the process is running, but its open files cannot be read.
    """
    paths = open_files(pid, root=root)
    if not paths:
        status = stat(pid, root=root)
        return status is not None and status.alive and status.loaded
    return any(path.endswith(".wal") for path in paths)


def descendants(pid: int, *, root: str = "/proc") -> list[int]:
    """Return the PIDs of the descendants of a process, children before grandchildren."""
    children: dict[int, list[int]] = {}
    for other in all_pids(root=root):
        status = stat(other, root=root)
        if status is not None:
            children.setdefault(status.parent, []).append(other)
    reached: list[int] = []
    waiting = children.get(pid, [])
    while waiting:
        reached += waiting
        waiting = [child for parent in waiting for child in children.get(parent, [])]
    return reached


def ancestors(pid: int, *, root: str = "/proc") -> list[int]:
    """Return the PIDs of the ancestors of a process, its parent first."""
    status = stat(pid, root=root)
    return [status.parent, *ancestors(status.parent, root=root)] if status is not None and status.parent else []


def systemd_unit(pid: int, *, root: str = "/proc") -> str:
    """Return the outermost systemd service in a process's cgroup path, such as ``etcd.service``, or an empty string."""
    unit = re.search(
        r"/([^/\n]+\.service)(/|$)", read_or_empty(f"{root}/{pid}/cgroup").decode(errors="replace"), re.MULTILINE
    )
    return unit.group(1) if unit else ""


def other_commands_in_unit(pid: int, *, root: str = "/proc") -> list[str]:
    """Return the sorted, distinct ``argv[0]`` values of the other processes in the same systemd service as a process.

    Ancestors of the process, such as a wrapper script, and its descendants are left out.
    """
    unit, own = systemd_unit(pid, root=root), {pid, *ancestors(pid, root=root), *descendants(pid, root=root)}
    others = [
        other for other in all_pids(root=root) if unit and other not in own and systemd_unit(other, root=root) == unit
    ]
    return sorted({words[0] for other in others for words in [arguments(other, root=root)] if words})


def stat(pid: int, *, root: str = "/proc") -> Stat | None:
    """Return a process's parent, state, start time and whether its binary is loaded, or ``None`` if it is gone."""
    # The name in parentheses may contain spaces and parentheses.
    words = read_or_empty(f"{root}/{pid}/stat").rpartition(b")")[2].split()
    try:
        return Stat(parent=int(words[1]), state=words[0].decode(), ticks=int(words[19]), loaded=words[23] != b"0")
    except (IndexError, ValueError):
        return None


def arguments(pid: int, *, root: str = "/proc") -> tuple[str, ...]:
    """Return the command line of a process, including the command name. It is empty for kernel threads and zombies."""
    text = read_or_empty(f"{root}/{pid}/cmdline").decode(errors="replace")
    return tuple(text.rstrip("\0").split("\0")) if text else ()


def environment(pid: int, *, root: str = "/proc") -> dict[str, str]:
    """Return the environment that a process was started with, including secrets, or ``{}`` if it is unreadable."""
    text = read_or_empty(f"{root}/{pid}/environ").decode(errors="replace")
    return dict(pair.split("=", 1) for pair in text.split("\0") if "=" in pair)


def executable(pid: int, *, root: str = "/proc") -> str:
    """Return the resolved path of a process's binary, with the suffix `` (deleted)`` if the file has been removed.

    The result is empty if the link cannot be read. The kernel keeps the suffix even if the same file is linked to that
    path again, as ``package_guard`` does. The suffix is dropped in that case.
    """
    path = read_link_or_empty(f"{root}/{pid}/exe")
    with contextlib.suppress(OSError):
        if path.endswith(DELETED_SUFFIX) and os.path.samefile(f"{root}/{pid}/exe", path[: -len(DELETED_SUFFIX)]):
            return path[: -len(DELETED_SUFFIX)]
    return path


def without_deleted_suffix(path: str) -> str:
    """Return a path from ``/proc`` without the suffix that Linux adds after the file was removed or replaced."""
    return path[: -len(DELETED_SUFFIX)] if path.endswith(DELETED_SUFFIX) else path


def working_directory(pid: int, *, root: str = "/proc") -> str:
    """Return the working directory of a process, or an empty string if it cannot be read."""
    return read_link_or_empty(f"{root}/{pid}/cwd")


def data_directories(process: ObservedProcess) -> DataDirectories:
    """Return the absolute data directory and WAL directory of a running server, managed or not."""
    default = f"{process.environment.get('ETCD_NAME') or 'default'}.etcd"
    return DataDirectories.from_environment(process.environment, default, working_directory(process.pid) or "/")


def parse_hex_address(digits: str) -> str:
    """Convert a hexadecimal address from ``/proc/net``, in 32-bit words of native byte order, to its usual notation."""
    words = [int(digits[start : start + 8], 16).to_bytes(4, sys.byteorder) for start in range(0, len(digits), 8)]
    return str(ipaddress.ip_address(b"".join(words)))


def command_and_unit(pid: int, root: str) -> tuple[str, str]:
    """Return the command name and the systemd service of a process."""
    if not pid:
        return "", ""
    return read_or_empty(f"{root}/{pid}/comm").decode(errors="replace").strip(), systemd_unit(pid, root=root)


def open_files(pid: int, *, root: str = "/proc") -> list[str]:
    """Return the link targets of a process's file descriptors: paths, and entries such as ``socket:[1]``.

    The list is empty if the process has exited or this user may not inspect it.
    """
    return [read_link_or_empty(f"{root}/{pid}/fd/{name}") for name in list_directory(f"{root}/{pid}/fd")]


def init_start_time(*, root: str = "/proc") -> float:
    """Return when this machine or container booted, as the start time of PID 1 in seconds since the epoch."""
    init = stat(1, root=root)
    return _boot_time(root) + (init.ticks / os.sysconf("SC_CLK_TCK") if init is not None else 0.0)


def _boot_time(root: str) -> float:
    """Return when the kernel booted, in seconds since the epoch, or 0 if that is unknown."""
    match = re.search(rb"^btime (\d+)", read_or_empty(f"{root}/stat"), re.MULTILINE)
    return float(match.group(1)) if match is not None else 0.0


def _without_secrets(words: t.Sequence[str]) -> tuple[str, ...]:
    """Return the arguments with the values of secret settings replaced by ``***``."""

    def hide(previous_word: str, word: str) -> str:
        flag, _equals, value = word.partition("=")
        if _SECRET_FLAG.fullmatch(previous_word):
            return "***"
        return f"{flag}=***" if value and _SECRET_FLAG.fullmatch(flag) else word

    return tuple(map(hide, ("", *words), words))


def read_or_empty(path: str) -> bytes:
    """Return the content of a file, or empty bytes if the file cannot be read."""
    try:
        return read_bytes(path)
    except OSError:
        return b""


def read_link_or_empty(path: str) -> str:
    """Return the target of a symbolic link, or an empty string if the link cannot be read."""
    try:
        return os.readlink(path)
    except OSError:
        return ""


def detach_from_module() -> None:
    """Let a forked process outlive the Ansible module that started it."""
    os.setsid()
    nowhere = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):  # Ansible waits until no process has the module's streams open
        os.dup2(nowhere, stream)
