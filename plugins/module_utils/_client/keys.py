# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read keys for people and playbooks."""

from __future__ import annotations

import base64
import contextlib
import json
import typing as t

from .._core.errors import DataError
from .client import Client, KeyValue, connect
from .cluster import on_any, require_endpoints
from .key_range import KeyRange
from .transport import Connection

FORMATS = ("text", "json", "base64")


@contextlib.contextmanager
def connected(endpoints: t.Sequence[str], connection: Connection, transport: str) -> t.Iterator[list[Client]]:
    """Clients for all endpoints.

    :raises InvalidInput: there are no endpoints.
    """
    require_endpoints(endpoints)
    with contextlib.ExitStack() as stack:
        yield [
            stack.enter_context(contextlib.closing(connect(url, connection, transport=transport))) for url in endpoints
        ]


def read_keys(
    clients: t.Sequence[Client], key: str, *, prefix: bool, form: str, limit: int = 0
) -> tuple[list[dict[str, t.Any]], int]:
    """The key, or all keys that begin with it, sorted, or the first ``limit`` of them, and how many there are in all.

    They are as plugins return them, with key, value and revision.

    :param form: one of ``FORMATS``.
    :raises DataError: a value does not have this format.
    :raises InvalidInput: there are too many keys.
    """
    if prefix:
        page = on_any(clients, lambda client: client.get_prefix(key.encode(), limit=limit))
    else:
        page = on_any(clients, lambda client: client.get_range(KeyRange(key.encode())))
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
    """:raises DataError: the value does not have this format."""
    if form == "base64":
        return base64.b64encode(entry.value).decode("ascii")
    try:
        text = entry.value.decode()
        return json.loads(text) if form == "json" else text
    except ValueError as error:
        name = entry.key.decode("utf-8", "replace")
        raise DataError(f"The value of {name} is not valid {form}.", remedy="Use the format base64.") from error
