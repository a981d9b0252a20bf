# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manage discovery tokens in etcd's v2 API, and in public discovery services, which use the same protocol."""

from __future__ import annotations

import contextlib
import dataclasses
import http.client
import typing as t
import urllib.error
import urllib.parse

from .._client.gateway import error_class, parse_json_object
from .._client.login_security import may_send_login
from .._client.transport import Connection
from .._client.withheld_login import withheld_login_error
from .._core.address import check_token, check_url
from .._core.errors import (
    ClientError,
    InvalidInput,
    NotFound,
    PermissionDenied,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from .._machine.waiting import call_with_timeout
from .tokens import PREFIX, DiscoveryService, ObservedToken, describe, parse_registration, with_registrations

# --- HTTP requests to discovery services ---


# A function of a method, a URL and an optional form that sends a request. It returns the status and the body, even for
# an error status, and raises ``ClientError`` if there is no response.
Http = t.Callable[..., t.Tuple[int, str]]


class UrlHttp:
    """An HTTP client that uses ``opener`` (``_client.urls.open_url``) and the connection's timeout.

    If a user is set, redirects are not followed, so that the password is sent only to the URL's host. ``use_proxy``
    enables the proxy settings of the environment.
    """

    _LIMIT = 1024 * 1024

    def __init__(self, opener: t.Callable[..., t.Any], connection: Connection, *, use_proxy: bool = False) -> None:
        self._open = opener
        self._connection = connection
        self._use_proxy = use_proxy

    def __call__(self, method: str, url: str, form: t.Mapping[str, str] | None = None) -> tuple[int, str]:
        """Send a request, and return the status and up to 1 MiB of the body, even for an error status.

        :raises ClientError: the connection or the TLS handshake fails, or there is no response within the timeout.
        """
        # The opener's timeout does not limit name resolution, nor the total time of a slow response.
        try:
            return call_with_timeout(self._connection.timeout, lambda: self._ask(method, url, form))
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise no_response_error(url, getattr(error, "reason", error), self._connection.timeout) from error

    def _ask(self, method: str, url: str, form: t.Mapping[str, str] | None) -> tuple[int, str]:
        """Send a request, and return the status and up to 1 MiB of the body, even for an error status."""
        connection = self._connection
        # A public service chooses the URLs of its tokens.
        withholds_login = connection.user is not None and not may_send_login(url, connection.task_urls)
        if withholds_login:
            connection = dataclasses.replace(connection, user=None, password=None)
        try:
            answer = self._open(
                url,
                method=method,
                data=urllib.parse.urlencode(form).encode() if form else None,
                headers={"Content-Type": "application/x-www-form-urlencoded"} if form else None,
                timeout=connection.timeout,
                validate_certs=connection.validate_certs,
                ca_path=connection.ca_path,
                client_cert=connection.client_cert,
                client_key=connection.client_key,
                url_username=connection.user,
                url_password=connection.password,
                force_basic_auth=connection.user is not None,
                follow_redirects="none" if connection.user else "safe",
                use_proxy=self._use_proxy,
                http_agent="quorum.etcd",
            )
        except urllib.error.HTTPError as error:
            answer = error
        with contextlib.closing(answer):
            if withholds_login and answer.code == http.client.UNAUTHORIZED:
                raise withheld_login_error(url)
            return int(answer.code), answer.read(self._LIMIT).decode("utf-8", "replace")


def no_response_error(url: str, reason: t.Any, seconds: float) -> ClientError:
    """Build the error for a request without a response."""
    text = str(reason) or type(reason).__name__
    if "CERTIFICATE_VERIFY_FAILED" in text:
        return Unauthenticated(
            f"{url} has a certificate that is not trusted.",
            endpoint=url,
            remedy="Check ca_path, and that the certificate is valid for the URL's host. "
            "Members only trust the CAs in their system's trust store.",
        )
    if "timed out" in text:
        return Unreachable(f"{url} did not answer within {seconds:g} s.", endpoint=url)
    return Unreachable(f"{url} cannot be reached: {text}.", endpoint=url)


# --- Discovery tokens in etcd's v2 API and in public discovery services ---

_OK = (200, 201)
_KEY_NOT_FOUND = 100
_CHANGED_MEANWHILE = (100, 101, 105)
_REMEDIES: dict[type[ClientError], str] = {
    NotFound: "Correct the token, use an etcd 3.4 or 3.5 with enable-v2 set, or use the protocol v3.",
    PermissionDenied: "Grant the user read and write access.",
    Rejected: "Check the token and the endpoints.",
    Unauthenticated: "Correct user and password.",
}


class V2DiscoveryService(DiscoveryService):
    """A discovery service that stores tokens in the v2 API of etcd 3.4 or 3.5 (``enable-v2``), for members up to 3.6.

    If a token is a full discovery URL, the endpoints are not used.
    """

    protocol = "v2"
    _root = f"/v2/keys/{PREFIX}"

    def __init__(self, endpoints: t.Sequence[str], http: Http) -> None:
        """Store the endpoints without trailing slashes, and the function that sends requests."""
        self.endpoints = tuple(endpoint.rstrip("/") for endpoint in endpoints)
        self._http = http

    def observe(self, token: str) -> ObservedToken:
        """Read a token's size and registrations from the first available endpoint. A missing token is not an error."""
        return self._call_first_available(token, lambda url: read_token(self._http, token, url))

    def resize(self, observed: ObservedToken, size: int) -> bool:
        """Write a token's size key, unless that key has changed since ``observed``. Return whether it was written."""
        condition = f"prevIndex={observed.revision}" if observed.revision else "prevExist=false"

        def write(url: str) -> bool:
            """Send the conditional PUT of the size to a token's URL, and return whether the condition holds."""
            status, body = self._http("PUT", f"{url}/_config/size?{condition}", {"value": str(size)})
            if error_code(body) in _CHANGED_MEANWHILE:
                return False
            _check_status(url, status, body)
            return True

        return self._call_first_available(observed.token, write)

    def remove(self, token: str) -> None:
        """Delete a token with its registrations at the first available endpoint. A missing token is not an error."""

        def remove(url: str) -> None:
            """Delete the key at ``url`` recursively."""
            status, body = self._http("DELETE", f"{url}?recursive=true")
            if error_code(body) != _KEY_NOT_FOUND:
                _check_status(url, status, body)

        self._call_first_available(token, remove)

    def _call_first_available(self, token: str, what: t.Callable[[str], _Answer]) -> _Answer:
        """Call ``what`` with the token's URL at each endpoint until an endpoint is available, and return its result.

        If no endpoint is available, the last endpoint's error is raised.
        """
        if "://" in token:
            return what(check_url(token))
        urls = [f"{endpoint}{self._root}/{check_token(token)}" for endpoint in self.endpoints]
        for url in urls[:-1]:
            with contextlib.suppress(Unavailable, Unreachable):
                return what(url)
        return what(urls[-1])


class PublicDiscoveryService(V2DiscoveryService):
    """A public discovery service. Only the service can create and remove tokens, which are URLs."""

    protocol = "public"
    _root = ""

    def new(self, size: int) -> str:
        """Ask the service for a new token for ``size`` members, and return the token's URL.

        :raises Unavailable: the service does not answer with a token.
        :raises ClientError: there is no response.
        """
        url = f"{self.endpoints[0]}/new?size={size}"
        status, body = self._http("GET", url)
        token = body.strip().strip('"')
        if status not in _OK or not token.startswith(("http://", "https://")) or len(token.split()) != 1:
            raise Unavailable(
                f"{url} returned {status} instead of a token: {excerpt(body)}.",
                endpoint=self.endpoints[0],
                remedy="Check that this is a discovery service, try again later, or run your own discovery service.",
            )
        return check_url(token)

    def resize(self, observed: ObservedToken, size: int) -> bool:
        """Raise ``InvalidInput``, because only the service can create a token or set its size."""
        raise InvalidInput(
            f"{describe(observed)}. Only the discovery service can create a token for {size} members.",
            remedy="Omit the token to create a new one.",
        )

    def remove(self, token: str) -> None:
        """Raise ``InvalidInput``, because only the service can remove a token."""
        url = self._call_first_available(token, str)
        raise InvalidInput(f"{url} can only be removed by the discovery service.")


def read_token(http: Http, token: str, url: str) -> ObservedToken:
    """Return the state of the token at ``url`` in the v2 API. The hidden ``_config`` key takes a second request.

    A token that does not exist is not an error.

    :raises NotFound: the server does not have this API.
    :raises Rejected: the URL is not a discovery token.
    :raises ClientError: a request fails for another reason.
    """
    registry = url.rpartition("/")[0].partition(f"/v2/keys/{PREFIX}")[0]
    status, body = http("GET", f"{url}?quorum=true")
    if error_code(body) == _KEY_NOT_FOUND:
        return with_registrations(ObservedToken(token, registry, url), None, [])
    _check_status(url, status, body)
    directory = _node(url, body)
    if not directory.get("dir"):
        raise Rejected(f"{url} is not a discovery token but a single key.", endpoint=url, remedy="Check the token.")
    nodes = [node for node in directory.get("nodes") or () if isinstance(node, dict)]
    nodes.sort(key=lambda node: _index(node, "createdIndex"))
    members = [parse_registration(_last_part(node), str(node.get("value", ""))) for node in nodes]
    status, body = http("GET", f"{url}/_config/size?quorum=true")
    observed = ObservedToken(token, registry, url, exists=True)
    if error_code(body) == _KEY_NOT_FOUND:
        return with_registrations(observed, None, members)
    _check_status(url, status, body)
    size = _node(url, body)
    observed = dataclasses.replace(observed, revision=_index(size, "modifiedIndex"))
    return with_registrations(observed, str(size.get("value", "")), members)


def error_code(body: str) -> int:
    """Return the ``errorCode`` in a response of the v2 API, or 0 if there is none."""
    code = (parse_json_object(body) or {}).get("errorCode")
    return code if isinstance(code, int) else 0


def excerpt(body: str) -> str:
    """Return the first 200 characters of a response on one line, or ``nothing`` if the response is empty."""
    return " ".join(body.split())[:200] or "nothing"


def _node(url: str, body: str) -> dict[str, t.Any]:
    """Return the ``node`` object in a response of the v2 API."""
    node = (parse_json_object(body) or {}).get("node")
    if not isinstance(node, dict):
        raise Rejected(f"{url} is not a discovery token: {excerpt(body)}.", endpoint=url, remedy="Check the token.")
    return node


def _index(node: t.Mapping[str, t.Any], name: str) -> int:
    """Return a field of a v2 node, such as ``createdIndex``, or 0 if the field is missing or not an integer."""
    number = node.get(name)
    return number if isinstance(number, int) else 0


def _last_part(node: t.Mapping[str, t.Any]) -> str:
    """Return the last path component of a v2 node's key."""
    return str(node.get("key", "")).rpartition("/")[2]


def _check_status(url: str, status: int, body: str) -> None:
    """Raise the matching subclass of ``ClientError`` unless the HTTP status is 200 or 201."""
    if status not in _OK:
        kind = error_class(status)
        what = "does not belong to a v2 discovery service" if kind is NotFound else f"returned {status}"
        raise kind(f"{url} {what}: {excerpt(body)}.", endpoint=url, remedy=_REMEDIES.get(kind, ""))


_Answer = t.TypeVar("_Answer")
