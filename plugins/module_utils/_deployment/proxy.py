# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run an etcd proxy as a systemd service.

A proxy has no data and does not affect the quorum. It is restarted if its unit or the certificates that it loads
(``LoadCredential=``) have changed.
"""

from __future__ import annotations

import dataclasses
import hashlib
import re
import shlex

from .._core.address import addresses_overlap, is_loopback, unreachable_reason, url_host
from .._core.errors import InvalidInput
from .._core.formats.unit_file import list_values
from .._core.model import ObservedProxy
from .._core.settings.flags import parse_flags
from .._core.settings.unit import DIGEST
from .._machine.files import read_bytes
from . import stateless as _stateless
from .proxy_self_check import rejects_own_certificate

# Overrides the advertised URL at the end of the command, so that the proxy does not connect to itself.
_NO_ADVERTISED_URL = " --advertise-client-url=\n"
_SELF_CHECK_TIMEOUT_SECONDS = 5.0


def ensure_running(
    world: _stateless.ServiceContext,
    unit: str,
    listen: tuple[str, int],
    *,
    timeout: float,
) -> _stateless.Outcome:
    """Run the proxy with this unit, enable it at boot, and after a restart wait until ``listen`` accepts connections.

    ``unit`` is the unit's text, and the wait takes up to ``timeout`` seconds.

    :raises InvalidInput: the unit is not valid, a file that it loads cannot be read, the proxy would connect to itself,
        or it would advertise an unreachable address.
    :raises ServerFailed: the proxy does not start.
    :raises ServiceError: systemd fails.
    :raises Refused: the service belongs to another tool.
    """
    _check_addresses(unit, listen)
    paths, has_chosen_url = read_credential_paths(unit), _has_chosen_advertised_url(unit, listen)
    # The unit must not depend on the date, or the expiry of a certificate would restart the proxy.
    if not has_chosen_url and rejects_own_certificate(paths, listen[0], ignore_dates=True):
        unit = re.sub(r"(?m)^(ExecStart=(?:.*\\\n)*.*)\n", rf"\1{_NO_ADVERTISED_URL}", unit)
    elif has_chosen_url or rejects_own_certificate(paths, listen[0]):
        world = dataclasses.replace(world, probation_seconds=_SELF_CHECK_TIMEOUT_SECONDS)
    return _stateless.ensure_running(world, unit, _credential_digests(world, unit), listen, timeout=timeout)


def observe_proxy(world: _stateless.ServiceContext) -> ObservedProxy | None:
    """Return the state of the collection's proxy, or ``None`` if its unit is not valid.

    :param world: the proxy's service, in check mode.
    """
    unit = re.sub(rf"(?m)^Environment={DIGEST}=.*\n", "", world.service.unit() or "")
    try:
        settings = summarize_unit(unit)
        outcome = _stateless.ensure_running(world, unit, _credential_digests(world, unit), ("", 0), timeout=0)
    except InvalidInput:
        return None
    return ObservedProxy(
        unit_digest(unit.replace(_NO_ADVERTISED_URL, "\n")),
        settings,
        running=bool(outcome.pid),
        enabled="enable" not in outcome.actions,
        outdated="restart" in outcome.actions,
    )


def unit_digest(unit: str) -> str:
    """Return a digest by which units can be compared without revealing their flags."""
    return hashlib.sha256(unit.encode()).hexdigest()


def summarize_unit(unit: str) -> dict[str, str]:
    """Return the main settings of a proxy's unit. Other flags are left out, because they may be secret.

    :raises InvalidInput: the unit's command is not valid.
    """
    words = exec_start_words(unit)
    flags = parse_flags(words)
    settings = {
        **dict(zip(("binary", "kind"), words)),
        "members": flags.get("ETCD_ENDPOINTS", ""),
        "address": flags.get("ETCD_LISTEN_ADDR", ""),
    }
    if settings.get("kind") == "grpc-proxy":  # a gateway passes TLS through
        settings["TLS"] = "on" if flags.get("ETCD_CERT_FILE") else "off"
    return settings


def _check_addresses(unit: str, listen: tuple[str, int]) -> None:
    """Raise ``InvalidInput`` if the proxy would connect to itself, or advertise a URL that clients cannot reach."""
    flags = parse_flags(exec_start_words(unit))
    host, port = listen
    for endpoint in flags.get("ETCD_ENDPOINTS", "").split(","):
        if endpoint.endswith(f":{port}") and addresses_overlap(url_host(endpoint), host):
            raise InvalidInput(
                f"{endpoint} is the proxy itself, which listens at {_stateless.format_address(listen)}.",
                remedy="Remove it from proxy_endpoints, or set proxy_port.",
            )
    advertised = flags.get("ETCD_ADVERTISE_CLIENT_URL", "")
    problem = unreachable_reason(url_host(advertised), alone=is_loopback(host)) if advertised else ""
    if problem:
        raise InvalidInput(
            f"The proxy would advertise {advertised} to its clients: {problem}",
            remedy="Set proxy_advertise_url to a URL that clients can reach.",
        )


def _has_chosen_advertised_url(unit: str, listen: tuple[str, int]) -> bool:
    """Return whether a gRPC proxy advertises another address than ``listen``, or registers its address in etcd."""
    flags = parse_flags(exec_start_words(unit))
    address = flags.get("ETCD_ADVERTISE_CLIENT_URL", "").rpartition("://")[2]
    return address not in ("", _stateless.format_address(listen)) or bool(flags.get("ETCD_RESOLVER_PREFIX"))


def read_credential_paths(unit: str) -> dict[str, str]:
    """Return the files that a unit loads with ``LoadCredential=``, by name. The role names them after the flags."""
    return dict(value.replace("%%", "%").partition(":")[::2] for value in list_values(unit, "LoadCredential"))


def exec_start_words(unit: str) -> list[str]:
    """Return the words of the unit's ``ExecStart`` command, which may span lines, or no words if it is missing."""
    commands = list_values(unit, "ExecStart")
    try:
        return shlex.split(commands[0]) if commands else []
    except ValueError as error:
        raise InvalidInput(
            f"ExecStart in the unit is not valid: {error}.", remedy="Correct the quoting in ExecStart."
        ) from error


def _credential_digests(world: _stateless.ServiceContext, unit: str) -> bytes:
    """Return the concatenated SHA-256 digests of the files that the unit loads with ``LoadCredential=``.

    :raises InvalidInput: a file cannot be read. In check mode, such files are ignored instead.
    """
    digests = b""
    for path in filter(None, read_credential_paths(unit).values()):
        try:
            digests += hashlib.sha256(read_bytes(path)).digest()
        except OSError as error:
            if not world.dry:
                raise InvalidInput(
                    f"{world.service.name} cannot load {path}: {error.strerror or error}.",
                    remedy="Create a file there that this user can read.",
                ) from error
    return digests
