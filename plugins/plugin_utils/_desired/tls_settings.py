# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine what the TLS settings in ``etcd_settings`` mean for the certificates that the collection manages.

A setting that only asks for protection must never turn managed TLS off. This module does no I/O.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ValidationError
from ...module_utils._core.settings.flags import variable_for_flag
from .errors import make_validation_error
from .parse import is_off
from .settings.settings import Settings
from .variables import MemberSpec, Specs, member_settings, str_list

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


def turns_managed_tls_off(settings: Settings) -> bool:
    """Return whether the user's settings supply certificates, or have a URL without https."""
    return bool(_list_enabled(settings, _CERTIFICATES) or _list_plain_urls(settings))


def check_agreement_with_managed_tls(settings: Settings, *, is_optional: bool) -> t.Iterator[ValidationError]:
    """Yield an error if the user's settings contradict managed TLS.

    :param is_optional: whether the members must serve both schemes, for which the role has to choose all URLs.
    """
    urls = [name for name in _URLS if settings.get(name) is not None] if is_optional else _list_plain_urls(settings)
    certificates = _list_enabled(settings, _CERTIFICATES)
    conflicts = [*certificates, *_list_replaced_checks(settings), *urls]
    if conflicts:
        yield make_validation_error(
            "etcd_tls/own" if certificates else "etcd_tls/conflict", settings=", ".join(conflicts)
        )


def check_tls_settings_take_effect(specs: Specs) -> list[ValidationError]:
    """Return an error for the TLS settings that cannot take effect with the specs' connections.

    Only a new cluster is refused for these errors, because earlier versions have created clusters with such settings.
    """
    hosts_by_error: dict[ValidationError, list[str]] = {}
    for spec in specs:
        for error in _check_managed_member(spec) if spec.connections.files else _check_ports_use_tls(spec):
            hosts_by_error.setdefault(error, []).append(spec.host)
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


def _check_managed_member(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield an error if the settings replace the checks of certificates that belong to managed TLS."""
    replaced = _list_replaced_checks(spec.settings)
    if replaced:
        yield make_validation_error("tls-setting/replaces", settings=", ".join(replaced))


def _check_ports_use_tls(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield an error for each port that has settings for TLS, but no URL with https."""
    merged = member_settings(spec)
    case = "own" if _list_enabled(spec.settings, _CERTIFICATES) else "plain"
    for port in _PORTS:
        protections = _list_enabled(spec.settings, port.protections)
        if protections and not any(_is_https(url) for name in port.listeners for url in str_list(merged.get(name))):
            yield make_validation_error(
                f"tls-setting/{case}",
                settings=", ".join(protections),
                listener=port.listeners[0],
                certificate=port.certificate,
                key=port.key,
            )


def _list_replaced_checks(settings: Settings) -> list[str]:
    """Return the names of the settings that name other CAs, or turn authentication by certificate off."""
    present = [name for name in _CERTIFICATE_AUTHENTICATION if settings.get(name) is not None]
    return [*_list_enabled(settings, _CA_FILES), *(name for name in present if is_off(settings[name]))]


def _list_enabled(settings: Settings, names: t.Iterable[str]) -> list[str]:
    """Return the given settings that name a file or are true."""
    return [name for name in names if not is_off(settings.get(name))]


def _list_plain_urls(settings: Settings) -> list[str]:
    """Return the names of the settings that have a client or peer URL without https."""
    return [name for name in _URLS if not all(map(_is_https, str_list(settings.get(name))))]


def _is_https(url: str) -> bool:
    """Return whether a URL has the scheme https."""
    return url.strip().startswith("https:")
