# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add records to an existing dnsmasq through a file in its configuration directory.

Only a dnsmasq that is a systemd service is supported. A dnsmasq that another program starts, such as libvirt or
NetworkManager, is not changed, nor is any other DNS server.

The previous content is saved next to the file until dnsmasq has restarted. If a run is killed, the saved copy remains,
and the next run restarts dnsmasq again.
"""

from __future__ import annotations

import argparse
import ipaddress
import os
import re
import time
import typing as t

from ..._core.address import parse_ip
from ..._core.errors import QuorumError, Refused, ServiceError
from ..._core.model import ObservedService, RunCommand
from ..._core.settings.unit import is_managed_stateless_unit
from ..._deployment.systemd import SystemdService
from ..._machine import process as _process
from ..._machine.files import read_text, reporting_os_errors, write_atomically
from ..._machine.locks import directory_lock
from ..._machine.waiting import attempts, poll_until
from .query_relay import hold_queries
from .restart_hooks import NO_HOOKS, RestartHooks

_CONFIG = "/etc/dnsmasq.conf"
# The distributions' directory for more configuration files.
_DIRECTORY = "/etc/dnsmasq.d"
_NAME = "quorum-etcd"
_START_TIMEOUT_SECONDS = 15.0
_POLL_SECONDS = 0.1
_OTHER_DNS_REMEDY = (
    "another DNS host instead of this host, or create the records in the existing nameserver (docs/guides/dns.md, "
    '"Use your own DNS"). Stop that program only if nothing depends on it.'
)


class DnsService(SystemdService):
    """A DNS service that holds queries during a restart. ``addresses`` returns its listen addresses."""

    def __init__(
        self, name: str, run: RunCommand, port: int, addresses: t.Callable[[], t.Iterable[str]], *, root: str = "/"
    ) -> None:
        super().__init__(name, run, root=root)
        self._port = port
        self._addresses = addresses

    def restart(self) -> None:
        """Restart the service, and hold the UDP queries that arrive meanwhile until it can answer them.

        A restart that fails or takes too long ends the hold without an error, so the caller must check the result.
        """
        addresses, previous_pid = list(self._addresses()), self._show().get("MainPID", "0")
        with hold_queries(addresses, self._port):
            super().restart()  # only queues the restart
            if addresses:
                poll_until(lambda: self._is_restart_over(previous_pid), bool, _START_TIMEOUT_SECONDS, _POLL_SECONDS)

    def _is_restart_over(self, previous_pid: str) -> bool:
        """Return whether a new process of the service listens, or the start has failed."""
        shown = self._show()
        if shown.get("ActiveState") == "failed" or shown.get("SubState") == "auto-restart":
            return True
        is_new_process = shown.get("MainPID", "0") not in ("0", previous_pid)
        return shown.get("ActiveState") == "active" and is_new_process and any(self._addresses())


class PortHolder(t.NamedTuple):
    """A process that listens on the DNS port. ``unit`` is its systemd service, or an empty string."""

    pid: int
    program: str
    unit: str
    addresses: tuple[str, ...]


class Server(t.NamedTuple):
    """A running dnsmasq service.

    ``path`` is the managed file, or an empty string if the service reads no configuration directory. ``serves`` is
    whether the service listens on the DNS port.
    """

    unit: str
    command: tuple[str, ...]
    path: str
    serves: bool


class Result(t.NamedTuple):
    """The outcome of adding or removing records.

    :param units: the services that have the records. Empty if there is no dnsmasq to add them to.
    :param own: whether the role has installed the service.
    :param before: the content of the managed file at ``path`` before the change. ``after`` is its new content.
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
        """Store the arguments, and create ``service``, the controller of the systemd service with that name."""
        self._run = run
        self._port = port
        self._root = root
        self._proc = os.path.join(root, "proc")
        self.service = self._dns_service(service)

    def add(
        self,
        text: str,
        listen: t.Sequence[str] = (),
        *,
        hooks: RestartHooks = NO_HOOKS,
        check_mode: bool = False,
    ) -> Result:
        """Write ``text`` to the managed file of every dnsmasq that serves on this host, and restart it if necessary.

        Nothing is done if the role has installed the service. An enabled dnsmasq service that is down is started first.
        Without any dnsmasq, this only checks that a dedicated dnsmasq could be installed.

        :param listen: the addresses that a dedicated dnsmasq would listen on in addition to loopback. Empty means all.
        :param hooks: are only called if a file is changed.
        :raises Refused: dnsmasq or ``hooks`` reject the text, or dnsmasq does not start with it, in which case its
            configuration is restored. Also raised if dnsmasq reads no configuration directory, or if there is no
            dnsmasq and the port or the service name is in use.
        :raises ServiceError: an enabled dnsmasq that was down does not start.
        """
        if self.is_own():
            return Result(own=True)
        observed = self.service.observed()
        if observed.enabled and observed.state != "active":
            if check_mode:
                return Result(True, (self.service.name,))
            self._start()
            observed = self.service.observed()
        holders = self._find_port_holders()
        chosen = [candidate for candidate in self._servers(holders) if candidate.serves or _is_pending(candidate.path)]
        if not chosen:
            self._check_can_install_dedicated(observed, holders, listen)
        for server in chosen:
            if not server.path and is_managed_stateless_unit(self._dns_service(server.unit).unit()):
                raise Refused(
                    f"The role has installed dnsmasq on this host as {server.unit}.service, and cannot rename it.",
                    code="dns-service-conflicts",
                    remedy=f"Set dnsmasq_service to {server.unit}.",
                )
            if not server.path:
                raise Refused(
                    f"Records cannot be added to {server.unit}.service, which serves DNS on this host, as it reads no "
                    "configuration directory.",
                    code="dns-service-conflicts",
                    remedy=f"Create {_DIRECTORY}, add conf-dir={_DIRECTORY},*.conf to its configuration, and run "
                    "again.",
                )
        return self._apply(text, chosen, hooks, check_mode)

    def remove(self, *, check_mode: bool = False) -> Result:
        """Remove the managed file, and restart each dnsmasq that has read it or whose last update was interrupted.

        :raises Refused: dnsmasq does not start without the file, so the file was restored.
        """
        chosen = [
            server
            for server in self._servers(self._find_port_holders())
            if read_text(server.path) or _is_pending(server.path)
        ]
        chosen.append(Server("", (), self._default_path(), serves=False))  # dnsmasq may no longer be running
        return self._apply("", chosen, NO_HOOKS, check_mode)._replace(own=self.is_own())

    # observe

    def managed_file(self) -> str:
        """Return the path of the file that has the records for an existing dnsmasq, or an empty string without any."""
        if self.is_own():
            return ""
        paths = [*(server.path for server in self._servers(())), self._default_path()]
        return next((path for path in paths if path and read_text(path)), "")

    def _dns_service(self, unit: str) -> SystemdService:
        """Return a controller for the systemd service ``unit`` that holds DNS queries during a restart."""

        def addresses() -> set[str]:
            """Return the addresses on which the processes of ``unit`` currently listen on the DNS port."""
            return {
                address for holder in self._find_port_holders() if holder.unit == unit for address in holder.addresses
            }

        return DnsService(unit, self._run, self._port, addresses, root=self._root)

    def is_own(self) -> bool:
        """Return whether the service's unit sets ``QUORUM_CONFIG_DIGEST``, and so was installed by the role."""
        return is_managed_stateless_unit(self.service.unit())

    def _default_path(self) -> str:
        """Return the path ``/etc/dnsmasq.d/quorum-etcd.conf``, below the root directory."""
        return os.path.join(self._root, _DIRECTORY.lstrip("/"), f"{_NAME}.conf")

    def _servers(self, holders: t.Sequence[PortHolder]) -> list[Server]:
        """Return the running dnsmasq processes that are the main process of a systemd service."""
        servers = []
        for pid in _process.all_pids(root=self._proc):
            program = _executable(pid, self._proc)
            unit = _unit(pid, self._proc) if os.path.basename(program) == "dnsmasq" else ""
            # a dnsmasq of libvirt or NetworkManager is not the main process of its service
            if unit and self._dns_service(unit).observed().main_pid == pid:
                command = (program, *_process.arguments(pid, root=self._proc)[1:])
                path = self._managed_file_path(command[1:])
                servers.append(Server(unit, command, path, any(holder.pid == pid for holder in holders)))
        return servers

    def _managed_file_path(self, arguments: t.Sequence[str]) -> str:
        """Return the path for the managed file of a dnsmasq with these arguments, or an empty string."""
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

    def _find_port_holders(self) -> list[PortHolder]:
        """Return the processes that listen on the DNS port over TCP or UDP."""
        served = _process.listening_sockets("tcp", "udp", root=self._proc)
        sockets = {link: address for link, (address, port) in served.items() if port == self._port}
        holders = []
        for pid in _process.all_pids(root=self._proc) if sockets else ():
            addresses = {sockets[link] for link in _process.open_files(pid, root=self._proc) if link in sockets}
            if addresses:
                program = os.path.basename(_executable(pid, self._proc))
                holders.append(PortHolder(pid, program, _unit(pid, self._proc), tuple(sorted(addresses))))
        return holders

    def _check_can_install_dedicated(
        self, observed: ObservedService, holders: t.Sequence[PortHolder], listen: t.Sequence[str]
    ) -> None:
        """Raise ``Refused`` unless a dedicated dnsmasq could listen on loopback and ``listen`` (empty means all)."""
        unit = f"{self.service.name}.service"
        if observed.main_pid or os.path.lexists(self.service.path):
            raise Refused(
                f"This host already has a {unit} that the role did not install, and it does not serve DNS on port "
                f"{self._port}.",
                code="dns-service-conflicts",
                remedy="Configure it to use this port, or set dnsmasq_service to another name to install a second "
                "dnsmasq.",
            )
        # A conflict on loopback comes first, because no choice of addresses avoids it.
        for needed, remedy in (
            (("127.0.0.1",), f"Use {_OTHER_DNS_REMEDY}"),
            (listen, f"Set dnsmasq_listen_addresses to other addresses of this host. Or use {_OTHER_DNS_REMEDY}"),
        ):
            for holder in holders:
                address = conflicting_address(holder.addresses, needed)
                if address:
                    owner = f"{holder.program} ({holder.unit}.service)" if holder.unit else holder.program
                    raise Refused(
                        f"dnsmasq cannot listen on {address}, port {self._port}, which is in use by {owner}.",
                        code="port-taken",
                        remedy=remedy,
                    )

    # changes

    def _apply(self, text: str, servers: t.Sequence[Server], hooks: RestartHooks, check_mode: bool) -> Result:
        """Give the managed file of each server the content ``text``, and restart the servers whose file changes.

        An empty ``text`` removes the file, and an interrupted change is repeated.
        """
        units = tuple(server.unit for server in servers if server.unit)
        result = Result(units=units)
        for path in dict.fromkeys(server.path for server in servers):
            before = read_text(path)
            if text == before and not _is_pending(path):
                continue
            result = result._replace(changed=True, path=path, before=before, after=text)
            if not check_mode:
                readers = [server for server in servers if server.path == path and server.unit]
                with directory_lock(os.path.dirname(path)):
                    self._replace(path, text, readers, hooks)
        return result

    def _replace(self, path: str, text: str, readers: t.Sequence[Server], hooks: RestartHooks) -> None:
        """Replace the managed file, and restart the servers that read it. An empty ``text`` removes the file.

        :raises Refused: a server rejects the file or does not start. The previous content was restored, and the servers
            that had been restarted were restarted again.
        :raises ServiceError: a server does not start with the previous content either. The hidden file stays.
        """
        kept = _backup_path(path)
        previous = read_text(kept if _is_pending(path) else path)
        with reporting_os_errors(kept, "written"):
            write_atomically(kept, previous, 0o644)
        restarted: list[Server] = []
        try:
            if text:
                verify_text(self._run, path, text, [(server.command[0], server.unit) for server in readers])
            write_or_remove(path, text)
            for server in readers:
                verify_configuration(self._run, server.command, server.unit)
            hooks.prepare()
            for server in readers:
                restarted.append(server)
                self._restart(server)
            hooks.verify()
        except QuorumError as error:
            hooks.undo()
            write_or_remove(path, previous)
            for server in restarted:
                self._restart(server)
            os.unlink(kept)
            raise Refused(f"{error.message} The previous configuration was restored.", remedy=error.remedy) from error
        os.unlink(kept)

    def _restart(self, server: Server) -> None:
        """Restart a dnsmasq, and wait until its new process runs and, if it served DNS before, listens again."""
        service = self._dns_service(server.unit)
        previous, since = service.observed().main_pid, time.time()
        service.restart()
        self._wait(service, since, previous, serves=server.serves)

    def _start(self) -> None:
        """Start the service and wait for it. If a run was killed, restore the managed file's previous content first."""
        path = self._default_path()
        if _is_pending(path):
            write_or_remove(path, read_text(_backup_path(path)))
        since = time.time()
        self.service.start()
        self._wait(self.service, since)

    def _wait(self, service: SystemdService, since: float, previous: int = 0, *, serves: bool = False) -> None:
        """Wait until the service is active with a main PID other than ``previous``.

        With ``serves``, that process must also listen on the DNS port.

        :param since: the Unix time from which journal lines are quoted in the error.
        """
        for _attempt in attempts(_START_TIMEOUT_SECONDS, _POLL_SECONDS):
            observed = service.observed()
            runs = observed.state == "active" and observed.main_pid not in (0, previous)
            if runs and (not serves or any(holder.pid == observed.main_pid for holder in self._find_port_holders())):
                return
            if observed.state == "failed":
                break
        log = service.log(since=since)
        raise ServiceError(
            f"{service.name}.service does not {'serve' if runs else 'start'}{': ' if log else ''}"
            f"{'; '.join(log[-2:])}.",
            remedy=f"Check `systemctl status {service.name}`.",
        )


def verify_configuration(run: RunCommand, command: t.Sequence[str], service: str, text: str = "") -> None:
    """Check the configuration of a dnsmasq command line by running it with ``--test``.

    :param service: the service's name, for the error message.
    :param text: the content of a temporary configuration file, from which the error quotes the rejected line.
    :raises ServiceError: dnsmasq rejects the configuration.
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
    """Check a configuration by writing it to a hidden temporary file and running ``dnsmasq --test``.

    The file is hidden so that a dnsmasq that starts meanwhile does not read it and fail.

    :param path: the final path of the configuration, which is not written.
    :param readers: the executable and the name of each service that will read the configuration.
    :raises ServiceError: one of the executables rejects the configuration.
    """
    unread = _hidden_path(path, "new")
    with reporting_os_errors(unread, "written"):
        write_atomically(unread, text, 0o644)
    try:
        for program, service in readers:
            verify_configuration(run, (program, f"--conf-file={unread}"), service, text)
    finally:
        os.unlink(unread)


def conflicting_address(addresses: t.Iterable[str], listen: t.Sequence[str]) -> str:
    """Return the first of the used ``addresses`` that a new dnsmasq would need, or an empty string.

    An empty ``listen`` means all addresses. Loopback addresses other than 127.0.0.1 and ::1, such as the addresses of
    systemd-resolved, conflict only if they are in ``listen``.
    """
    needed = [parse_ip(address) for address in ("127.0.0.1", "::1", *listen)]
    for address in addresses:
        ip = ipaddress.ip_address(address)
        if ip.is_unspecified or ip in needed or not (listen or ip.is_loopback):
            return address
    return ""


def _executable(pid: int, proc: str) -> str:
    """Return the path of a process's executable, even if the file has been deleted."""
    return _process.executable(pid, root=proc).replace(" (deleted)", "")


def _unit(pid: int, proc: str) -> str:
    """Return ``NAME`` if a process is in the cgroup ``NAME.service``, or else an empty string, as in a container."""
    match = re.search(r"(?m)/([^/\n]+)\.service$", read_text(os.path.join(proc, str(pid), "cgroup")))
    return match.group(1) if match else ""


def _backup_path(path: str) -> str:
    """Return the path ``.NAME.previous`` next to a file, which holds the previous content during a change."""
    return _hidden_path(path, "previous")


def _hidden_path(path: str, suffix: str) -> str:
    """Return the path ``.NAME.SUFFIX`` next to a file. dnsmasq ignores names that begin with a dot."""
    directory, name = os.path.split(path)
    return os.path.join(directory, f".{name}.{suffix}")


def _is_pending(path: str) -> bool:
    """Return whether ``.NAME.previous`` exists next to the file, which means that a change is unfinished."""
    return bool(path) and os.path.lexists(_backup_path(path))


def write_or_remove(path: str, text: str) -> None:
    """Write a file atomically with mode 0644, or remove it if ``text`` is empty. Do nothing if it already matches.

    A file that is empty or unreadable matches an empty ``text``, and so is not removed.

    :raises Refused: the file cannot be written or removed.
    """
    if text == read_text(path):
        return
    with reporting_os_errors(path, "written" if text else "removed"):
        if text:
            write_atomically(path, text, 0o644)
        else:
            os.unlink(path)
