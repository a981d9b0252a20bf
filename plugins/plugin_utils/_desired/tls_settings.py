# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine what the TLS settings in ``etcd_settings`` mean for the certificates that the collection manages.

A setting that only asks for protection must never turn managed TLS off. This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import ValidationError
from ...module_utils._core.settings.flags import variable_for_flag
from .errors import make_validation_error
from .parse import is_off
from .settings.settings import Settings
from .variables import Connections, MemberSpec, Specs, member_settings, str_list

_CERTIFICATES = (
    *("cert-file", "key-file", "client-cert-file", "client-key-file", "auto-tls"),
    *("peer-cert-file", "peer-key-file", "peer-client-cert-file", "peer-client-key-file", "peer-auto-tls"),
)
_CA_FILES = ("trusted-ca-file", "peer-trusted-ca-file")
_CERTIFICATE_AUTHENTICATION = ("client-cert-auth", "peer-client-cert-auth")
_URLS = ("listen-client-urls", "advertise-client-urls", "listen-peer-urls")


class _Port(t.NamedTuple):
    """The settings of the client port or of the peer port.

    :ivar listeners: the settings with listen URLs, the usual setting first.
    :ivar protections: the settings that only take effect if one of these URLs uses https.
    """

    listeners: tuple[str, ...]
    certificate: str
    key: str
    protections: tuple[str, ...]


_PORTS = (
    _Port(
        ("listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"),
        "cert-file",
        "key-file",
        ("cert-file", "trusted-ca-file", "client-cert-auth", "client-crl-file"),
    ),
    _Port(
        ("listen-peer-urls",),
        "peer-cert-file",
        "peer-key-file",
        ("peer-cert-file", "peer-trusted-ca-file", "peer-client-cert-auth", "peer-crl-file"),
    ),
)


@dataclasses.dataclass(frozen=True)
class TlsSettingFault:
    """TLS settings of one host that cannot take effect, or that would lock clients out.

    :ivar code: the entry in ``errors.yml``, which is formatted with ``settings`` and ``values``.
    :ivar blocks_runs: the playbooks cannot manage a member with these settings, so a lost cluster did not have them.
    :ivar is_ineffective: etcd ignores the settings for incoming connections, because their port has no https URL.
    :ivar prepares_tls: a running cluster needs these settings before its peers can switch to https.
    :ivar has_new_certificate: the fault concerns a certificate that is not in use yet, so no member has the fault.
    """

    host: str
    settings: tuple[str, ...]
    code: str
    values: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    blocks_runs: bool = False
    is_ineffective: bool = False
    prepares_tls: bool = False
    has_new_certificate: bool = False


def turns_managed_tls_off(settings: Settings) -> bool:
    """Return whether the user's settings supply certificates, or have a URL without https."""
    return bool(_list_enabled(settings, _CERTIFICATES) or _list_plain_urls(settings))


def has_https_urls(settings: Settings) -> bool:
    """Return whether the user's settings have a client or peer URL with https."""
    return any(_is_https(url) for name in _URLS for url in str_list(settings.get(name)))


def check_agreement_with_managed_tls(settings: Settings, *, is_optional: bool) -> t.Iterator[ValidationError]:
    """Yield an error if the user's certificates or URLs contradict ``etcd_tls``.

    :param is_optional: whether the members must serve both schemes, for which the role has to choose all URLs.
    """
    urls = [name for name in _URLS if settings.get(name) is not None] if is_optional else _list_plain_urls(settings)
    certificates = _list_enabled(settings, _CERTIFICATES)
    conflicts = [*certificates, *(_list_replaced_checks(settings) if certificates else ()), *urls]
    if conflicts:
        yield make_validation_error(
            "etcd_tls/own" if certificates else "etcd_tls/conflict", settings=", ".join(conflicts)
        )


def list_tls_setting_faults(specs: Specs) -> t.Iterator[TlsSettingFault]:
    """Yield the TLS settings that cannot take effect in the mode that the specs' connections lead to."""
    for spec in specs:
        if serves_managed_tls(spec):
            yield from _check_managed_member(spec)
        else:
            yield from _check_ports_use_tls(dataclasses.replace(spec, connections=Connections()))


def serves_managed_tls(spec: MemberSpec) -> bool:
    """Return whether a member serves clients with the collection's certificates."""
    return spec.connections.files and "https" in spec.connections.clients


def describe_faults(faults: t.Iterable[TlsSettingFault]) -> list[ValidationError]:
    """Return one error for each distinct fault, with the hosts that have the fault."""
    hosts_by_error: dict[ValidationError, list[str]] = {}
    for fault in faults:
        error = make_validation_error(fault.code, settings=", ".join(fault.settings), **fault.values)
        hosts_by_error.setdefault(error, []).append(fault.host)
    return [
        ValidationError(f"{', '.join(hosts)}: etcd_settings", error.problem, error.remedy)
        for error, hosts in hosts_by_error.items()
    ]


def list_ineffective_settings(environment: t.Mapping[str, str]) -> dict[str, list[str]]:
    """Return the TLS settings that have no effect in a server's environment, by the setting with their port's URLs."""
    ineffective = {}
    for port in _PORTS:
        settings = {name: environment.get(variable_for_flag(name)) for name in (*port.listeners, *port.protections)}
        protections = _list_enabled(settings, port.protections)
        if protections and not any(_is_https(url) for name in port.listeners for url in str_list(settings[name])):
            ineffective[port.listeners[0]] = protections
    return ineffective


def _check_managed_member(spec: MemberSpec) -> t.Iterator[TlsSettingFault]:
    """Yield a fault if the settings replace the checks of certificates that belong to managed TLS."""
    replaced = _list_replaced_checks(spec.settings)
    if replaced:
        # Later runs recognize managed TLS by the file of the peer CA.
        blocks_runs = "peer-trusted-ca-file" in replaced
        yield TlsSettingFault(spec.host, tuple(replaced), "tls-setting/replaces", blocks_runs=blocks_runs)


def _check_ports_use_tls(spec: MemberSpec) -> t.Iterator[TlsSettingFault]:
    """Yield a fault for each port that has settings for TLS, but no URL with https."""
    merged = member_settings(spec)
    case = "own" if _list_enabled(spec.settings, _CERTIFICATES) else "plain"
    for port in _PORTS:
        protections = _list_enabled(spec.settings, port.protections)
        if protections and not any(_is_https(url) for name in port.listeners for url in str_list(merged.get(name))):
            yield TlsSettingFault(
                spec.host,
                tuple(protections),
                f"tls-setting/{case}",
                {"listener": port.listeners[0], "certificate": port.certificate, "key": port.key},
                is_ineffective=True,
                prepares_tls="peer-cert-file" in protections,
            )


def _list_replaced_checks(settings: Settings) -> list[str]:
    """Return the names of the settings that replace or remove the CAs, or turn authentication by certificate off."""
    turned_off = [name for name in _CERTIFICATE_AUTHENTICATION if name in settings and is_off(settings[name])]
    return [*(name for name in _CA_FILES if name in settings), *turned_off]


def _list_enabled(settings: Settings, names: t.Iterable[str]) -> list[str]:
    """Return the given settings that name a file or are true."""
    return [name for name in names if not is_off(settings.get(name))]


def _list_plain_urls(settings: Settings) -> list[str]:
    """Return the names of the settings that have a client or peer URL without https."""
    return [name for name in _URLS if not all(map(_is_https, str_list(settings.get(name))))]


def _is_https(url: str) -> bool:
    """Return whether a URL has the scheme https."""
    return url.strip().startswith("https:")
