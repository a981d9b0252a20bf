# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add records to an existing dnsmasq, by a file in its configuration directory."""

from __future__ import annotations

import argparse
import concurrent.futures
import contextlib
import ipaddress
import os
import re
import socket
import threading
import time
import typing as t

from ..._core.address import ip_of
from ..._core.errors import QuorumError, Refused, ServiceError
from ..._core.model import ObservedService, RunCommand
from ..._core.settings.unit import is_stateless_unit
from ..._deployment.systemd import SystemdService
from ..._machine import process as _process
from ..._machine.files import changing, read_text, write_whole
from ..._machine.locks import directory_lock
from ..._machine.waiting import Waiting

# --- Restart a DNS server without refusing queries ---
#
# A client whose query is refused asks its next nameserver at once. If that does not have the records, the name does
# not exist for the client. Therefore, queries that arrive during the restart wait until the server can answer them.

# Seconds that a query waits. The C library waits for five.
_QUERY_LIMIT = 4.0
_PAUSE = 0.01
# Seconds for the server to answer what it has received already.
_SETTLE = 0.1
_MOST_WAITING = 32
# The size of an answer that every client accepts over UDP.
_UDP_SIZE = 512


class DnsService(SystemdService):
    """A DNS server. ``addresses`` returns those at which it listens."""

    def __init__(
        self, name: str, run: RunCommand, port: int, addresses: t.Callable[[], t.Iterable[str]], *, root: str = "/"
    ) -> None:
        super().__init__(name, run, root=root)
        self._port = port
        self._addresses = addresses

    def restart(self) -> None:
        with queries_wait(self._addresses(), self._port):
            super().restart()


@contextlib.contextmanager
def queries_wait(addresses: t.Iterable[str], port: int) -> t.Iterator[None]:
    """Receive the queries to a server at these addresses, and pass each on over TCP once the server accepts it.

    Of several sockets at an address, the newest receives the packets: first those of this function, then those of the
    restarted server.
    """
    with contextlib.ExitStack() as stack:
        sockets = [
            stack.enter_context(sock) for address in addresses for sock in [_bind(address, port)] if sock is not None
        ]
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(_MOST_WAITING))
        restarted = threading.Event()
        threads = [threading.Thread(target=_receive, args=(sock, pool, restarted)) for sock in sockets]
        for thread in threads:
            thread.start()
        time.sleep(_SETTLE)
        try:
            yield
        finally:
            restarted.set()
            for thread in threads:
                thread.join()


def _bind(address: str, port: int) -> socket.socket | None:
    """A second socket at a server's address; ``None`` if the system refuses it, as for link-local addresses."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    sock = socket.socket(family, socket.SOCK_DGRAM)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        sock.bind((address, port))
    except OSError:
        sock.close()
        return None
    sock.settimeout(_PAUSE)
    return sock


def _receive(sock: socket.socket, pool: concurrent.futures.ThreadPoolExecutor, restarted: threading.Event) -> None:
    """Receive queries until the server has restarted and none is left, or it does not receive any itself."""
    remaining = _MOST_WAITING
    while remaining:
        try:
            query, client = sock.recvfrom(_UDP_SIZE)
        except socket.timeout:
            if restarted.is_set():
                return
        else:
            pool.submit(_pass_on, sock, query, client, time.monotonic() + _QUERY_LIMIT)
            remaining -= restarted.is_set()


def _pass_on(sock: socket.socket, query: bytes, client: t.Any, deadline: float) -> None:
    host, port = sock.getsockname()[:2]
    server = ({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host), port)
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            answer = _ask(server, query)
            if answer:
                sock.sendto(answer if len(answer) <= _UDP_SIZE else _truncated(query), client)
                return
        time.sleep(_PAUSE)


def _ask(server: tuple[str, int], query: bytes) -> bytes:
    """The answer over TCP, where a length precedes each message; empty if the server closes the connection."""
    with socket.create_connection(server, timeout=_QUERY_LIMIT) as connection, connection.makefile("rb") as stream:
        connection.sendall(len(query).to_bytes(2, "big") + query)
        size = int.from_bytes(stream.read(2), "big")
        answer = stream.read(size)
        return answer if len(answer) == size else b""


def _truncated(query: bytes) -> bytes:
    """An answer without records, with the flags QR and TC: the client asks again over TCP."""
    return query[:2] + bytes((query[2] | 0x82, query[3])) + query[4:]


# --- Add records to an existing dnsmasq, by a file in its configuration directory ---
#
# Only supports a dnsmasq that is a systemd service. Those that other programs start, such as libvirt and
# NetworkManager, are not changed, nor is any other DNS server.
#
# The previous content is saved beside the file until dnsmasq has restarted. If a run was killed, it is still there,
# and the next run restarts dnsmasq again.

_CONFIG = "/etc/dnsmasq.conf"
# The distributions' directory for more configuration files.
_DIRECTORY = "/etc/dnsmasq.d"
_NAME = "quorum-etcd"
_STARTS_WITHIN = 15.0
_POLL = 0.1
_CONNECT_LIMIT = 2.0
# Service, name and port of each member.
_SERVERS = re.compile(r"(?m)^srv-host=(_etcd-server[^,]*),([^,]+),(\d+)")
_OTHER_INVENTORY = (
    "If another inventory has them, use other DNS hosts in this one, or add the records to dnsmasq_records."
)


class Holder(t.NamedTuple):
    """A process that listens on the port. ``unit`` is its systemd service, or empty."""

    pid: int
    program: str
    unit: str
    addresses: tuple[str, ...]


class Server(t.NamedTuple):
    """A dnsmasq service. ``path`` is that of the managed file; empty if it reads no configuration directory."""

    unit: str
    command: tuple[str, ...]
    path: str
    serves: bool


class Result(t.NamedTuple):
    """``units`` are the services with the records, empty if there is no dnsmasq to add them to.

    ``own``: the service was installed by the role. ``before`` and ``after`` are the contents of the managed file.
    """

    changed: bool = False
    units: tuple[str, ...] = ()
    own: bool = False
    path: str = ""
    before: str = ""
    after: str = ""


class Dnsmasq:
    """The dnsmasq services of this host that serve DNS on ``port``.

    :param service: the name of the service that the role installs.
    """

    def __init__(self, run: RunCommand, service: str, port: int = 53, *, root: str = "/") -> None:
        self._run = run
        self._port = port
        self._root = root
        self._proc = os.path.join(root, "proc")
        self.service = self._service_of(service)

    def add(
        self,
        text: str,
        listen: t.Sequence[str] = (),
        *,
        accepted: t.Callable[[], object] = bool,
        check_mode: bool = False,
    ) -> Result:
        """Add ``text`` to the configuration of every dnsmasq that serves on this host.

        :param listen: addresses of the role's dnsmasq in addition to loopback; empty for all.
        :param accepted: is called before each restart, if dnsmasq accepts the text.
        :raises Refused: dnsmasq rejects the text or does not start with it, and has its previous configuration again;
            or it reads no configuration directory; or there is none, and the port is in use by another program.
        """
        if self._is_own():
            return Result(own=True)
        observed = self.service.observed()
        if observed.enabled and observed.state != "active":
            if check_mode:
                return Result(True, (self.service.name,))
            self._start()
            observed = self.service.observed()
        holders = self._holders()
        chosen = [candidate for candidate in self._servers(holders) if candidate.serves or _is_pending(candidate.path)]
        if not chosen:
            self._check_free(observed, holders, listen)
        for server in chosen:
            if not server.path:
                raise Refused(
                    f"Records cannot be added to {server.unit}.service, which serves DNS on this host, as it reads no "
                    "configuration directory.",
                    remedy=f"Create {_DIRECTORY}, add conf-dir={_DIRECTORY},*.conf to its configuration, and run "
                    "again.",
                )
        return self._apply(text, chosen, accepted, check_mode)

    def remove(self, *, check_mode: bool = False) -> Result:
        """Remove the managed file.

        :raises Refused: dnsmasq does not start without it, so it was restored.
        """
        chosen = [
            server for server in self._servers(self._holders()) if read_text(server.path) or _is_pending(server.path)
        ]
        chosen.append(Server("", (), self._default_path(), serves=False))  # dnsmasq may no longer be running
        return self._apply("", chosen, bool, check_mode)._replace(own=self._is_own())

    # observe

    def _service_of(self, unit: str) -> SystemdService:
        def addresses() -> set[str]:
            return {address for holder in self._holders() if holder.unit == unit for address in holder.addresses}

        return DnsService(unit, self._run, self._port, addresses, root=self._root)

    def _is_own(self) -> bool:
        return is_stateless_unit(self.service.unit())

    def _default_path(self) -> str:
        return os.path.join(self._root, _DIRECTORY.lstrip("/"), f"{_NAME}.conf")

    def _servers(self, holders: t.Sequence[Holder]) -> list[Server]:
        servers = []
        for pid in _process.every(root=self._proc):
            program = _program(pid, self._proc)
            unit = _unit(pid, self._proc) if os.path.basename(program) == "dnsmasq" else ""
            # a dnsmasq of libvirt or NetworkManager is not the main process of its service
            if unit and self._service_of(unit).observed().main_pid == pid:
                command = (program, *_process.arguments(pid, root=self._proc)[1:])
                path = self._path(command[1:])
                servers.append(Server(unit, command, path, any(holder.pid == pid for holder in holders)))
        return servers

    def _path(self, arguments: t.Sequence[str]) -> str:
        """The path of the managed file in the first directory that a dnsmasq with these arguments reads."""
        parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
        parser.add_argument("-7", "--conf-dir", action="append", default=[])
        parser.add_argument("-C", "--conf-file", action="append", default=[])
        options = parser.parse_known_args(list(arguments))[0]
        directories = options.conf_dir
        for config in options.conf_file or [_CONFIG]:
            text = read_text(os.path.join(self._root, config.lstrip("/")))
            directories += re.findall(r"(?m)^\s*conf-dir\s*=\s*([^\s#]+)", text)
        for name, *endings in (option.split(",") for option in directories):
            directory = os.path.join(self._root, name.lstrip("/"))
            if os.path.isdir(directory):
                # Endings with * are included, those without are excluded.
                ending = next((option[1:] for option in endings if option.startswith("*")), ".conf")
                return os.path.join(directory, f"{_NAME}{ending}")
        return ""

    def _holders(self) -> list[Holder]:
        served = _process.sockets_of("tcp", "udp", root=self._proc)
        sockets = {link: address for link, (address, port) in served.items() if port == self._port}
        holders = []
        for pid in _process.every(root=self._proc) if sockets else ():
            addresses = {sockets[link] for link in _process.files(pid, root=self._proc) if link in sockets}
            if addresses:
                program = os.path.basename(_program(pid, self._proc))
                holders.append(Holder(pid, program, _unit(pid, self._proc), tuple(sorted(addresses))))
        return holders

    def _check_free(self, observed: ObservedService, holders: t.Sequence[Holder], listen: t.Sequence[str]) -> None:
        """:raises Refused: a new service would replace another one, or could not listen."""
        unit = f"{self.service.name}.service"
        if observed.main_pid or os.path.lexists(self.service.path):
            raise Refused(
                f"This host already has a {unit} that the role did not install, and it does not serve DNS on port "
                f"{self._port}.",
                remedy="Configure it to use this port, or set dnsmasq_service to another name to install a second one.",
            )
        for holder in holders:
            address = conflicting_address(holder.addresses, listen)
            if address:
                owner = f"{holder.program} ({holder.unit}.service)" if holder.unit else holder.program
                always = conflicting_address((address,), ("127.0.0.1",))
                raise Refused(
                    f"dnsmasq cannot listen on {address}, port {self._port}, which is in use by {owner}.",
                    remedy="Stop that program, or use another host for DNS."
                    if always
                    else "Stop that program, or set dnsmasq_listen_addresses to other addresses.",
                )

    # changes

    def _apply(
        self, text: str, servers: t.Sequence[Server], accepted: t.Callable[[], object], check_mode: bool
    ) -> Result:
        units = tuple(server.unit for server in servers if server.unit)
        result = Result(units=units)
        for path in dict.fromkeys(server.path for server in servers):
            before = read_text(path)
            if text == before and not _is_pending(path):
                continue
            if text:
                refuse_lost_members(before, text, path)
            result = result._replace(changed=True, path=path, before=before, after=text)
            if not check_mode:
                readers = [server for server in servers if server.path == path and server.unit]
                with directory_lock(os.path.dirname(path)):
                    self._replace(path, text, readers, accepted)
        return result

    def _replace(self, path: str, text: str, readers: t.Sequence[Server], accepted: t.Callable[[], object]) -> None:
        """Change the managed file and restart its readers. If one does not start, restore the previous content."""
        kept = _previous(path)
        previous = read_text(kept if _is_pending(path) else path)
        with changing(kept, "written"):
            write_whole(kept, previous, 0o644)
        restarted: list[Server] = []
        try:
            if text:
                verify_text(self._run, path, text, [(server.command[0], server.unit) for server in readers])
            write_or_remove(path, text)
            for server in readers:
                verify_configuration(self._run, server.command, server.unit)
            accepted()
            for server in readers:
                restarted.append(server)
                self._restart(server)
        except QuorumError as error:
            write_or_remove(path, previous)
            for server in restarted:
                self._restart(server)
            os.unlink(kept)
            raise Refused(f"{error.message} It has its previous configuration.", remedy=error.remedy) from error
        os.unlink(kept)

    def _restart(self, server: Server) -> None:
        service = self._service_of(server.unit)
        previous, since = service.observed().main_pid, time.time()
        service.restart()
        self._wait(service, since, previous, serves=server.serves)

    def _start(self) -> None:
        """Start an enabled service that is down, with the previous content of the file if a run was killed."""
        path = self._default_path()
        if _is_pending(path):
            write_or_remove(path, read_text(_previous(path)))
        since = time.time()
        self.service.start()
        self._wait(self.service, since)

    def _wait(self, service: SystemdService, since: float, previous: int = 0, *, serves: bool = False) -> None:
        """:raises ServiceError: timed out before a process other than ``previous`` was running, or serving."""
        waiting = Waiting(f"the start of {service.name}", time.monotonic(), _STARTS_WITHIN)
        while True:
            observed = service.observed()
            runs = observed.state == "active" and observed.main_pid not in (0, previous)
            if runs and (not serves or any(holder.pid == observed.main_pid for holder in self._holders())):
                return
            if observed.state == "failed" or waiting.is_over(time.monotonic()):
                log = service.log(since=since)
                raise ServiceError(
                    f"{service.name}.service does not {'serve' if runs else 'start'}{': ' if log else ''}"
                    f"{'; '.join(log[-2:])}.",
                    remedy=f"Check `systemctl status {service.name}`.",
                )
            time.sleep(_POLL)


def verify_configuration(run: RunCommand, command: t.Sequence[str], service: str, text: str = "") -> None:
    """``text`` is the configuration if nobody can look it up.

    :raises ServiceError: a dnsmasq that is started with ``command`` would reject its configuration.
    """
    code, out, problem = run([*command, "--test"])
    if code:
        reason = " ".join((problem or out).split()) or f"exit code {code}"
        number = re.search(r" at line (\d+) of ", reason)
        line = text.splitlines()[int(number[1]) - 1] if text and number else ""
        raise ServiceError(
            f"{service}.service would not start with this configuration: {reason}.",
            remedy=f"Correct the variable that sets `{line}`." if line else "Correct the reported line.",
        )


def verify_text(run: RunCommand, path: str, text: str, readers: t.Iterable[tuple[str, str]]) -> None:
    """Verify a configuration where no dnsmasq reads it: one that starts meanwhile must not fail.

    :param path: where it is to be.
    :param readers: the program and the name of each service that is to read it.
    :raises ServiceError: one of them would reject it.
    """
    unread = _hidden(path, "new")
    with changing(unread, "written"):
        write_whole(unread, text, 0o644)
    try:
        for program, service in readers:
            verify_configuration(run, (program, f"--conf-file={unread}"), service, text)
    finally:
        os.unlink(unread)


def refuse_lost_members(before: str, after: str, path: str) -> None:
    """Keep the records of members that this inventory does not know: they find each other only by these.

    Only a refused connection proves that no member runs. A silent one may be behind a firewall, which is no reason to
    keep its records if the others of its cluster are in this inventory: it was removed from it.

    :param path: the file with the records.
    :raises Refused: another inventory has, or may have, clusters with the same DNS hosts.
    """
    kept = set(re.split(r"[\s,]+", after))
    known = {_cluster_of(service) for service, _name, _port in _SERVERS.findall(after)}
    addresses = dict(re.findall(r"(?m)^host-record=([^,]+),([^,\n]+)", before))
    running, unknown = [], []
    for service, name, port in sorted(set(_SERVERS.findall(before))):
        address = addresses.get(name, name)
        if not kept.isdisjoint((name, address)):
            known.add(_cluster_of(service))
            continue
        try:
            socket.create_connection((address, int(port)), timeout=_CONNECT_LIMIT).close()
            running.append(name)
        except ConnectionRefusedError:
            continue
        except OSError as error:
            unknown.append((_cluster_of(service), f"{name} ({error.strerror or error})"))
    if running:
        raise Refused(
            f"The records of members that are running would be removed from this host: {', '.join(running)}.",
            remedy=f"{_OTHER_INVENTORY} Otherwise, stop these members first.",
        )
    silent = [text for cluster, text in unknown if cluster not in known]
    if silent:
        raise Refused(
            "The records of members that may be running would be removed from this host, which cannot reach them: "
            f"{', '.join(silent)}.",
            remedy=f"{_OTHER_INVENTORY} If they are gone for good, remove the lines with their names from {path}.",
        )


def _cluster_of(service: str) -> str:
    """The name of a cluster's service, with or without TLS."""
    return service.replace("_etcd-server-ssl", "_etcd-server", 1)


def conflicting_address(addresses: t.Iterable[str], listen: t.Sequence[str]) -> str:
    """The first of these used addresses on which a new dnsmasq would listen; empty if there is none.

    It listens on 127.0.0.1, ::1 and ``listen``, or if that is empty on all addresses. Other loopback addresses, such as
    those of systemd-resolved, do not conflict.
    """
    needed = [ip_of(address) for address in ("127.0.0.1", "::1", *listen)]
    for address in addresses:
        ip = ipaddress.ip_address(address)
        if ip.is_unspecified or ip in needed or not (listen or ip.is_loopback):
            return address
    return ""


def _program(pid: int, proc: str) -> str:
    return _process.executable(pid, root=proc).replace(" (deleted)", "")


def _unit(pid: int, proc: str) -> str:
    """The service to whose control group a process belongs, unless it is in a container's."""
    match = re.search(r"(?m)/([^/\n]+)\.service$", read_text(os.path.join(proc, str(pid), "cgroup")))
    return match.group(1) if match else ""


def _previous(path: str) -> str:
    """The path of the saved previous content."""
    return _hidden(path, "previous")


def _hidden(path: str, suffix: str) -> str:
    """The path of a file beside another one. dnsmasq ignores names that begin with a dot."""
    directory, name = os.path.split(path)
    return os.path.join(directory, f".{name}.{suffix}")


def _is_pending(path: str) -> bool:
    """Whether a run was killed before dnsmasq had restarted."""
    return bool(path) and os.path.lexists(_previous(path))


def write_or_remove(path: str, text: str) -> None:
    """Write the file, or remove it if ``text`` is empty."""
    if text == read_text(path):
        return
    with changing(path, "written" if text else "removed"):
        if text:
            write_whole(path, text, 0o644)
        else:
            os.unlink(path)
