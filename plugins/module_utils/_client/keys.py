# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read keys, and decode their values for the results of modules and lookups."""

from __future__ import annotations

import base64
import contextlib
import typing as t

from .._core.errors import DataError
from .._core.limits import NestedTooDeeply, parse_json
from .client import Client, KeyValue, connect
from .cluster import request_from_any, require_endpoints
from .key_range import KeyRange
from .transport import Connection, TransportFactory

FORMATS = ("text", "json", "base64")


@contextlib.contextmanager
def open_clients(
    endpoints: t.Sequence[str], connection: Connection, transport: str | TransportFactory
) -> t.Iterator[list[Client]]:
    """Provide a client for each endpoint, and close all clients at the end of the ``with`` block.

    :raises InvalidInput: there are no endpoints, or an endpoint or a certificate file is not valid.
    """
    require_endpoints(endpoints)
    with contextlib.ExitStack() as stack:
        yield [
            stack.enter_context(contextlib.closing(connect(url, connection, transport=transport))) for url in endpoints
        ]


def read_keys(
    clients: t.Sequence[Client], key: str, *, prefix: bool, form: str, limit: int = 0
) -> tuple[list[dict[str, t.Any]], int]:
    """Read a key, or with ``prefix`` the keys that begin with it, from the first server that answers.

    Return the first ``limit`` matches (0: all) sorted by key, and the total number of matches. Each match is a
    dictionary with ``key``, ``value`` and the ``revision`` of the key's last change.

    :param form: the format of the values, one of ``FORMATS``.
    :raises DataError: a value does not have this format.
    :raises InvalidInput: the result would exceed 100,000 keys or 256 MiB of values.
    :raises ClientError: a server rejected the request, or no server could serve it.
    """
    if prefix:
        page = request_from_any(clients, lambda client: client.get_prefix(key.encode(), limit=limit))
    else:
        page = request_from_any(clients, lambda client: client.get_range(KeyRange(key.encode())))
    entries = [
        {
            "key": entry.key.decode("utf-8", "replace"),
            "value": decode_value(entry, form),
            "revision": entry.mod_revision,
        }
        for entry in page.entries
    ]
    return entries, page.count


def decode_value(entry: KeyValue, form: str) -> t.Any:
    """Return a key's value as a string (``text``), as parsed JSON (``json``), or encoded in Base64 (``base64``).

    :raises DataError: the value does not have the format ``form``.
    """
    if form == "base64":
        return base64.b64encode(entry.value).decode("ascii")
    name = entry.key.decode("utf-8", "replace")
    try:
        text = entry.value.decode()
        return parse_json(text) if form == "json" else text
    except UnicodeDecodeError as error:
        raise DataError(f"The value of {name} is not valid {form}.", remedy="Use the format base64.") from error
    except NestedTooDeeply as error:
        raise DataError(f"The value of {name} is {error}.", remedy="Use the format text.") from error
    except ValueError as error:
        raise DataError(f"The value of {name} is not valid json.", remedy="Use the format text.") from error
