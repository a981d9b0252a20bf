# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the variables of the role ``proxy``. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

from .parse import to_dict, to_list
from .releases.etcd_releases import MINOR_VERSIONS

_CERTIFICATE_VARIABLES = (
    "proxy_client_cert",
    "proxy_client_key",
    "proxy_server_cert",
    "proxy_server_key",
    "proxy_server_ca_path",
)
_STRING_VARIABLES = (
    *("proxy_ca_path", *_CERTIFICATE_VARIABLES, "proxy_advertise_url", "proxy_listen_address"),
    *("proxy_discovery_srv", "proxy_discovery_srv_name"),
)
_OWN_FLAGS = {"endpoints", "listen-addr", "discovery-srv", "discovery-srv-name", "insecure-discovery"}
_FILE_FLAGS = {
    "gateway": {"trusted-ca-file"},
    "grpc-proxy": {"cacert", "cert", "key", "cert-file", "key-file", "trusted-ca-file"},
}
_URL = re.compile(r"https?://([^/]*)/*")
_TARGET = re.compile(r"([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\]):[0-9]+")


def proxy_errors(variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return the error messages for the proxy variables, or an empty list if ``proxy_state`` is ``absent``.

    The types must already have been checked. Lists and dictionaries may still be given as strings.
    """
    if variables["proxy_state"] == "absent":
        return []
    endpoints, settings = to_list(variables["proxy_endpoints"]), to_dict(variables["proxy_settings"])
    return [
        *_member_errors(variables, endpoints),
        *_certificate_errors(variables),
        *_setting_errors(variables, settings),
    ]


def _member_errors(variables: t.Mapping[str, t.Any], endpoints: t.Sequence[t.Any]) -> t.Iterator[str]:
    """Yield the errors in the proxy's ``endpoints`` and SRV domain."""
    if bool(endpoints) == bool(variables["proxy_discovery_srv"]):
        yield "Set either proxy_endpoints or proxy_discovery_srv."
    for endpoint in endpoints:
        url = _URL.fullmatch(str(endpoint))
        if not _TARGET.fullmatch(url[1] if url else str(endpoint)):
            yield f"proxy_endpoints has {endpoint!r}, which is neither http://HOST:PORT nor HOST:PORT."


def _certificate_errors(variables: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield a message if a gateway has certificates, and a message for each incomplete pair of certificate and key."""
    present = [name for name in _CERTIFICATE_VARIABLES if variables[name]]
    if variables["proxy_kind"] == "gateway" and present:
        yield f"A gateway forwards TLS. Delete {', '.join(present)}, or set proxy_kind to grpc-proxy."
    for side in ("proxy_client", "proxy_server"):
        if bool(variables[f"{side}_cert"]) != bool(variables[f"{side}_key"]):
            yield f"{side}_cert and {side}_key are a pair. Set both."


def _setting_errors(variables: t.Mapping[str, t.Any], settings: t.Mapping[t.Any, t.Any]) -> t.Iterator[str]:
    """Yield messages for an invalid version, service name or flag name, and for values with control characters."""
    version, service = str(variables["proxy_version"] or ""), str(variables["proxy_service"])
    if version and not any(re.fullmatch(rf"{re.escape(line)}\.[0-9]+", version) for line in MINOR_VERSIONS):
        oldest, *_others, newest = MINOR_VERSIONS
        yield f"proxy_version is {version}, and must be an exact version of {oldest} to {newest}."
    if not re.fullmatch(r"[A-Za-z0-9_.@-]+", service):
        yield f"proxy_service is {service!r}, which is not a valid name for a unit."
    for name in settings:
        if name in _OWN_FLAGS | _FILE_FLAGS[variables["proxy_kind"]]:
            yield f"proxy_settings has {name}, which another variable of the role sets."
        elif not re.fullmatch(r"[a-z][a-z0-9-]*", str(name)):
            yield f"proxy_settings has {name!r}, which is not the name of a flag without its dashes."
    texts = {name: variables[name] for name in _STRING_VARIABLES}
    for name, value in {**texts, **{f"{name} in proxy_settings": value for name, value in settings.items()}}.items():
        if re.search(r"[\x00-\x1f]", str(value)):
            yield f"{name} has a control character."
