# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interpret the connection options in the same way for all modules and plugins. This module does no I/O."""

from __future__ import annotations

import typing as t

from .._core.address import without_credentials
from .._core.errors import InvalidInput

DEFAULT_ENDPOINT = "http://127.0.0.1:2379"
_GO_FALSE = ("0", "f", "F", "false", "False", "FALSE")


def normalize_endpoint(endpoint: str, *, uses_tls: bool) -> str:
    """Return an endpoint as a URL without a trailing slash. Like etcdctl, this accepts ``HOST:PORT``."""
    endpoint = endpoint.strip()
    if "://" not in endpoint:
        endpoint = f"{'https' if uses_tls else 'http'}://{endpoint}"
    scheme, separator, rest = endpoint.partition("://")
    return scheme.lower() + separator + rest.rstrip("/")


def endpoints_from_params(params: t.Mapping[str, t.Any], environment: t.Mapping[str, str]) -> list[str]:
    """Return the distinct URLs in the option ``endpoints``, without validating them: not every task connects."""
    endpoints = _split_endpoints(",".join(str(entry) for entry in params["endpoints"] or () if entry))
    if params.get("protocol") == "public":
        return endpoints  # a discovery service on the internet must not get http:// by default
    uses_tls = (
        bool(params["ca_path"] or params["client_cert"]) or environment.get("ETCDCTL_INSECURE_TRANSPORT") in _GO_FALSE
    )
    return list(dict.fromkeys(normalize_endpoint(endpoint, uses_tls=uses_tls) for endpoint in endpoints))


def _split_endpoints(text: str) -> list[str]:
    """Split a comma-separated list. A list with credentials becomes one masked endpoint, which clients reject."""
    endpoints = [entry.strip() for entry in text.split(",") if entry.strip()]
    if all(without_credentials(entry) == entry for entry in (text, *endpoints)):
        return endpoints
    # A password may contain commas, so anything before the last "@" may be a part of the password.
    address = text.rpartition("@")[2].partition(",")[0]
    return [f"********@{address}"]


def login_from_environment(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return the options ``user`` and ``password``, as far as ``ETCDCTL_USER`` and ``ETCDCTL_PASSWORD`` set them.

    As with etcdctl, a colon in ``ETCDCTL_USER`` starts the password only if ``ETCDCTL_PASSWORD`` is unset or empty.
    """
    user, password = environment.get("ETCDCTL_USER", ""), environment.get("ETCDCTL_PASSWORD")
    name, colon, inline_password = user.partition(":")
    # A password that is in both variables must not become a part of the name, which is not kept secret.
    if colon and password in (None, "", inline_password):
        user, password = name, inline_password
    login = {"user": user} if user else {}
    if password is not None:
        login["password"] = password
    return login


def has_ambiguous_user(environment: t.Mapping[str, str]) -> bool:
    """Return whether ``ETCDCTL_USER`` is either a name with a colon, or a name and a second password."""
    return ":" in login_from_environment(environment).get("user", "")


def refuse_ambiguous_user(environment: t.Mapping[str, str]) -> None:
    """Raise ``InvalidInput`` if a password could become a part of the user's name, which Ansible and etcd log."""
    if has_ambiguous_user(environment):
        raise InvalidInput(
            "ETCDCTL_USER has the format name:password, but ETCDCTL_PASSWORD has another password.",
            remedy="Set ETCDCTL_USER to the name alone, or unset ETCDCTL_PASSWORD. If the name contains a colon, pass "
            "it with login_user and login_password.",
        )
