# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the flags, URLs and certificate files in the settings of a server. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from .flags import variable_for_flag

_TRUE_SPELLINGS = ("1", "t", "true")


class KeyPair(t.NamedTuple):
    """The names of the settings for a certificate file and its key file."""

    certificate: str
    key: str


class Side(t.NamedTuple):
    """The names of the settings for a server's connections with its clients, or with its peers.

    :ivar server_pair: what the server presents when it accepts a connection.
    :ivar client_pair: what the server presents when it opens a connection, instead of ``server_pair``.
    """

    name: str
    listen_urls: str
    advertise_urls: str
    server_pair: KeyPair
    client_pair: KeyPair
    trusted_ca: str
    revocation_list: str
    certificate_auth: str
    auto_tls: str


CLIENT_SIDE = Side(
    name="clients",
    listen_urls="listen-client-urls",
    advertise_urls="advertise-client-urls",
    server_pair=KeyPair("cert-file", "key-file"),
    client_pair=KeyPair("client-cert-file", "client-key-file"),
    trusted_ca="trusted-ca-file",
    revocation_list="client-crl-file",
    certificate_auth="client-cert-auth",
    auto_tls="auto-tls",
)
PEER_SIDE = Side(
    name="peers",
    listen_urls="listen-peer-urls",
    advertise_urls="initial-advertise-peer-urls",
    server_pair=KeyPair("peer-cert-file", "peer-key-file"),
    client_pair=KeyPair("peer-client-cert-file", "peer-client-key-file"),
    trusted_ca="peer-trusted-ca-file",
    revocation_list="peer-crl-file",
    certificate_auth="peer-client-cert-auth",
    auto_tls="peer-auto-tls",
)
SIDES = (CLIENT_SIDE, PEER_SIDE)
KEY_PAIRS = tuple(pair for side in SIDES for pair in (side.server_pair, side.client_pair))

_DEFAULT_LISTEN_URLS = {CLIENT_SIDE: ("http://localhost:2379",), PEER_SIDE: ("http://localhost:2380",)}


def split_list(text: str) -> tuple[str, ...]:
    """Return the items of a comma-separated setting, without surrounding spaces and empty items."""
    return tuple(filter(None, map(str.strip, text.split(","))))


def url_schemes(urls: t.Iterable[str]) -> set[str]:
    """Return the distinct schemes of the URLs, such as ``https``."""
    return {url.strip().partition(":")[0] for url in urls}


@dataclasses.dataclass(frozen=True)
class ServerSettings:
    """A read-only view of a server's ``ETCD_*`` variables. A setting is named like its flag, such as ``cert-file``."""

    environment: t.Mapping[str, str] = dataclasses.field(repr=False)  # may have secrets

    def value(self, setting: str) -> str:
        """Return the text of a setting, or an empty string if the setting is unset."""
        return self.environment.get(variable_for_flag(setting), "")

    def is_enabled(self, setting: str) -> bool:
        """Return whether a setting is set to true, in any of the spellings that etcd accepts."""
        return self.value(setting).lower() in _TRUE_SPELLINGS

    def urls(self, *settings: str) -> tuple[str, ...]:
        """Return the URLs that these settings list, without etcd's defaults."""
        return tuple(url for setting in settings for url in split_list(self.value(setting)))

    def schemes(self, setting: str) -> set[str]:
        """Return the schemes of the URLs that a setting lists, without etcd's defaults."""
        return url_schemes(self.urls(setting))

    @property
    def client_urls(self) -> tuple[str, ...]:
        """The advertised client URLs."""
        return self.urls(CLIENT_SIDE.advertise_urls)

    @property
    def peer_urls(self) -> tuple[str, ...]:
        """The advertised peer URLs. After the first start, the member list may have other URLs."""
        return self.urls(PEER_SIDE.advertise_urls)

    def listen_urls(self, side: Side) -> tuple[str, ...]:
        """Return the URLs at which the server listens, which are etcd's defaults if the setting is unset."""
        return self.urls(side.listen_urls) or _DEFAULT_LISTEN_URLS[side]

    def listens_with_https(self, side: Side) -> bool:
        """Return whether any listen URL has the scheme ``https``."""
        return "https" in self.schemes(side.listen_urls)

    def requires_certificates(self, side: Side) -> bool:
        """Return whether incoming TLS connections need a certificate. A CA file alone has that effect, too."""
        return bool(self.value(side.trusted_ca)) or self.is_enabled(side.certificate_auth)

    def outgoing_pair(self, side: Side) -> KeyPair:
        """Return the settings for the certificate with which the server opens connections."""
        return side.client_pair if self.value(side.client_pair.certificate) else side.server_pair

    @property
    def certificate_files(self) -> tuple[str, ...]:
        """The paths of all certificates that the server presents, as the server sees them."""
        return tuple(filter(None, (self.value(pair.certificate) for pair in KEY_PAIRS)))

    @property
    def token_key_files(self) -> dict[str, str]:
        """The paths in ``auth-token``, by the options ``pub-key`` and ``priv-key``."""
        options = (option.partition("=") for option in split_list(self.value("auth-token")))
        return {name: path for name, _equals, path in options if name in ("pub-key", "priv-key") and path}
