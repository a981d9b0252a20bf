# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fetch files by URL, with a timeout that holds even if a source hangs.

This HTTP client is separate so that modules that only observe releases need not import it.
"""

from __future__ import annotations

import http.client
import os
import socket
import stat
import string
import typing as t
import urllib.error
import urllib.parse

from ansible.module_utils.urls import ConnectionError as UrlsError

from ..._client.urls import open_url
from ..._core.address import parse_url
from ..._core.errors import ReleaseError
from ..._machine.waiting import call_with_timeout
from ..._module_support.argspec import check_timeout

_CHUNK_BYTES = 1 << 16
_MAX_REDIRECTS = 10
_REDIRECT_CODES = (301, 302, 303, 307, 308)
_FETCH_ERRORS = (OSError, ValueError, http.client.HTTPException, UrlsError)
_LOGIN_REMEDY = "Put a valid login into the mirror's URL in etcd_release_sources: https://USER:PASSWORD@HOST/PATH."
_CERTIFICATE_REMEDY = (
    "Install the package ca-certificates if the host lacks it. "
    "Add a private CA to the host's trust store: on Debian, copy it to /usr/local/share/ca-certificates/NAME.crt, "
    "and run update-ca-certificates. The source's certificate must also be current, and valid for the name in the URL."
)


class UrlFetcher:
    """A reader for ``http``, ``https`` and ``file`` URLs.

    ``timeout`` is in seconds. It limits the total time until a response begins, including name resolution, all
    addresses, TLS and redirects. It then limits each wait for more data, so a download that makes progress may take
    longer.

    :raises InvalidInput: the timeout is not greater than 0.
    """

    def __init__(self, timeout: float) -> None:
        """Store the timeout in seconds, and raise ``InvalidInput`` unless it is greater than 0."""
        check_timeout(timeout)
        self._timeout = timeout

    def read(self, url: str, *, limit: int) -> bytes:
        """Return the content of the file at ``url``.

        :raises ReleaseError: the file cannot be fetched, or exceeds ``limit`` bytes. The message completes a sentence
            that begins with the source's name. ``details["missing"]`` is true if the source has no such file.
        """
        parts: list[bytes] = []
        self._stream(url, limit=limit, write=parts.append)
        return b"".join(parts)

    def save(self, url: str, path: str, *, limit: int) -> None:
        """Download a file of up to ``limit`` bytes to ``path``. A failure leaves an incomplete file.

        :raises ReleaseError: the file cannot be fetched. ``details["missing"]`` is true if the source has no such file.
        :raises OSError: ``path`` cannot be opened for writing.
        """
        with open(path, "wb") as out:
            self._stream(url, limit=limit, write=out.write)

    def check_exists(self, url: str, *, headers: dict[str, str] | None = None) -> None:
        """Check that a file exists by opening its URL, without reading the content.

        :raises ReleaseError: the URL cannot be opened. ``details["missing"]`` is true if the source has no such file,
            and ``details["challenge"]`` is the header ``WWW-Authenticate`` after an HTTP error.
        """
        try:
            answer, _length = self._open(url, headers)
        except _FETCH_ERRORS as error:
            raise self._to_release_error(error) from error
        answer.close()

    def _stream(self, url: str, *, limit: int, write: t.Callable[[bytes], t.Any]) -> None:
        """Pass the content of a URL to ``write`` in chunks."""
        got = 0
        try:
            answer, length = self._open(url)
            with answer:
                # read1 returns the data that has arrived, whereas read would wait for a full chunk and exceed the
                # timeout.
                for data in iter(lambda: answer.read1(_CHUNK_BYTES), b""):
                    got += len(data)
                    if max(got, length or 0) > limit:
                        raise ReleaseError(f"is larger than the limit of {limit >> 20 or 1} MiB")
                    write(data)
        except _FETCH_ERRORS as error:
            raise self._to_release_error(error) from error
        if length is not None and got < length:
            raise ReleaseError(f"ended after {got} of {length} bytes")

    def _open(self, url: str, headers: dict[str, str] | None = None) -> tuple[t.Any, int | None]:
        """Open a URL, and return the response and its length in bytes, or ``None`` if the length is unknown."""
        parts = parse_url(url)
        if parts.scheme == "file":
            return _open_file(parts.path)
        # Name resolution has no timeout, and a name may have many addresses, so the whole call is limited.
        answer = call_with_timeout(self._timeout, lambda: self._follow_redirects(url, headers))
        length = answer.headers.get("Content-Length")
        return answer, int(length) if length and length.isdigit() else None

    def _follow_redirects(self, url: str, headers: dict[str, str] | None) -> t.Any:
        """Open a URL and follow safe redirects. ``open_url`` itself would follow a redirect from https to http."""
        for _redirect in range(_MAX_REDIRECTS):
            try:
                return open_url(
                    url,
                    timeout=self._timeout,
                    headers=headers,
                    decompress=False,
                    http_agent="quorum.etcd",
                    follow_redirects="none",
                )
            except urllib.error.HTTPError as error:
                if error.code not in _REDIRECT_CODES or not error.headers.get("Location"):
                    raise
                error.close()
                url = redirect_target(url, error.headers["Location"])
        raise ReleaseError(f"redirects more than {_MAX_REDIRECTS} times")

    def _to_release_error(self, error: BaseException) -> ReleaseError:
        """Convert an HTTP, network or file error to a ``ReleaseError`` with a short reason."""
        if isinstance(error, urllib.error.HTTPError):
            error.close()
            missing, challenge = error.code in (404, 410), error.headers.get("WWW-Authenticate", "")
            text = f"answered HTTP {error.code} {error.reason}".rstrip()
            remedy = _LOGIN_REMEDY if error.code == http.HTTPStatus.UNAUTHORIZED else ""
            return ReleaseError(text, remedy=remedy, missing=missing, challenge=challenge)
        reason = getattr(error, "reason", error)
        if isinstance(error, socket.timeout) or isinstance(reason, socket.timeout) or "timed out" in str(error):
            return ReleaseError(f"timed out after {self._timeout:g} s")
        missing = isinstance(error, (FileNotFoundError, NotADirectoryError))
        text = getattr(reason, "strerror", None) or str(reason) or type(error).__name__
        remedy = _CERTIFICATE_REMEDY if "CERTIFICATE_VERIFY_FAILED" in text else ""
        return ReleaseError(f"cannot be fetched ({text})", remedy=remedy, missing=missing)


def redirect_target(url: str, location: str) -> str:
    """Resolve the ``Location`` header of a redirect against ``url``, keeping credentials only for the same server.

    :raises ReleaseError: the redirect leads from https to http, or to another kind of URL.
    """
    source = urllib.parse.urlsplit(url)
    # Servers send spaces and other characters unquoted, and http.client decodes headers as Latin-1.
    quoted = urllib.parse.quote(location, safe=string.punctuation, encoding="latin-1")
    target = urllib.parse.urlsplit(urllib.parse.urljoin(url, quoted))
    if target.scheme not in ("https", source.scheme):
        raise ReleaseError(f"redirects from {source.scheme} to {target.scheme}, which is not followed")
    is_same_server = target.netloc == source.netloc.rpartition("@")[2]
    return target._replace(netloc=source.netloc).geturl() if is_same_server else target.geturl()


def _open_file(path: str) -> tuple[t.BinaryIO, int]:
    """Open a regular file, and return it with its size in bytes.

    :raises OSError: the file cannot be opened or is not regular. A pipe or device could block forever.
    """
    status = os.stat(path)
    if not stat.S_ISREG(status.st_mode):
        raise OSError("not a regular file")
    return open(path, "rb"), status.st_size
