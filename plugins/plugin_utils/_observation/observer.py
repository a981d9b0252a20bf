# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the module ``server_info`` over a host's connection."""

from __future__ import annotations

import re
import socket
import typing as t

from ...module_utils._core.address import parse_ip
from ...module_utils._core.model import ObservedHost
from .._ansible.action import Result
from .._ansible.compat import read_pipelining
from .._desired.deployed_paths import deployed_spellings
from .._desired.member import default_member_address

# What sudo, su and doas print if they refuse to run without a terminal. The words are the same in most translations.
_NEEDS_TERMINAL = re.compile(r"\b(sudo|su|doas): |\btty\b|\bterminal\b", re.IGNORECASE)


class Observer:
    """The part of an observation that depends on the connection to the host."""

    def __init__(self, connection: t.Any, call_module: t.Callable[[str, Result, Result], Result]) -> None:
        self._connection = connection
        self._call_module = call_module

    def observe(self, options: Result, variables: Result) -> Result:
        """Observe the host, and observe it again if its files spell a directory differently than the options.

        The host's scripts contain the directories, and would otherwise count as outdated in every run.
        """
        observed = self._run_module(options, variables)
        files = (observed.get("server") or {}).get("files") or {}
        respelled = {**options, **deployed_spellings(options, files)}
        return observed if respelled == options else self._run_module(respelled, variables)

    def _run_module(self, options: Result, variables: Result) -> Result:
        """Run ``server_info``, and return its result with ``pipelining`` set to whether pipelining was used.

        Pipelining is enabled unless the user has configured it. If sudo then refuses to run without a terminal, the
        module is run again without pipelining.
        """
        pipelining = read_pipelining(self._connection, variables)
        if pipelining is None:
            self._connection.set_option("pipelining", True)
            observed = self._call_module("server_info", options, variables)
            if not _NEEDS_TERMINAL.search(f"{observed.get('module_stderr')}{observed.get('module_stdout')}"):
                return {**observed, "pipelining": True}
            self._connection.set_option("pipelining", False)
        observed = self._call_module("server_info", options, variables)
        return {**observed, "pipelining": bool(pipelining)}

    def choose_default_address(self, server: ObservedHost, known: t.Mapping[str, t.Any]) -> str:
        """Return the default for ``etcd_address``, as ``default_member_address`` chooses it from the observation.

        If the host has several addresses, the addresses of ``known["reached_at"]``, at which Ansible reaches the host,
        help to choose between them.
        """
        names = [str(known.get("reached_at", ""))] if len(server.system.addresses) > 1 else []
        by_ssh = "ssh" in str(getattr(self._connection, "transport", ""))  # only SSH host names are resolvable names
        # A generator: names are only looked up for hosts whose members have no address yet.
        reached_at = (address for name in names for address in _resolve_addresses(name, by_name=by_ssh))
        return default_member_address(server, reached_at)


def _resolve_addresses(host: str, *, by_name: bool) -> tuple[str, ...]:
    """Return the IP addresses of a host as the controller resolves them, or an empty tuple on failure.

    :param by_name: whether to look up host names. If false, only an IP address gives a result.
    """
    # On macOS, getaddrinfo can crash a forked worker.
    address = parse_ip(host.partition("%")[0])
    if address is not None:
        return (str(address),)
    if not by_name:
        return ()
    try:
        answers = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
        return tuple(str(answer[4][0]) for answer in answers)
    except (OSError, UnicodeError):
        return ()
