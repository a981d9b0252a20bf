# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Limit the size and the nesting of input, as ``docs/guides/modules.md`` states. This module does no I/O."""

from __future__ import annotations

import json
import typing as t

from .errors import InvalidInput

MAX_NESTING_LEVELS = 100
MAX_KEY_VALUE_CHARACTERS = 32 << 20  # etcd recommends at most 10 MiB for max-request-bytes
MAX_REPLY_BYTES = 128 << 20

_MAX_SHOWN_KEY_CHARACTERS = 60


class NestedTooDeeply(ValueError):
    """Lists and dictionaries are nested more deeply than ``MAX_NESTING_LEVELS``."""

    def __init__(self) -> None:
        """Set a message that completes a sentence such as "The value is"."""
        super().__init__(f"nested more than {MAX_NESTING_LEVELS} levels deep")


def parse_nested(parse: t.Callable[[str], t.Any], text: str) -> t.Any:
    """Parse JSON or YAML with ``parse``.

    :raises NestedTooDeeply: recursive code, such as Ansible's, might not be able to process the result.
    """
    try:
        value = parse(text)
    except RecursionError:
        raise NestedTooDeeply from None
    for _level in _walk_levels(value):
        pass
    return value


def parse_json(text: str) -> t.Any:
    """Parse JSON, and raise ``ValueError`` if it is not valid or is nested too deeply."""
    return parse_nested(json.loads, text)


def check_key_value(key: str, value: t.Any) -> None:
    """Raise ``InvalidInput`` if a key with its value is too large to write. The value is not copied."""
    name = key if len(key) <= _MAX_SHOWN_KEY_CHARACTERS else f"{key[:_MAX_SHOWN_KEY_CHARACTERS]}…"
    try:
        size = len(key) + sum(len(item) for level in _walk_levels(value) for item in level if isinstance(item, str))
    except NestedTooDeeply as error:
        raise InvalidInput(f"The value of {name} is {error}.", remedy="Pass the value as a string.") from None
    if size > MAX_KEY_VALUE_CHARACTERS:
        raise InvalidInput(
            f"The key {name} and its value have {size:,} characters, and the limit is "
            f"{MAX_KEY_VALUE_CHARACTERS >> 20} MiB. No key was written.",
            remedy="Store less. By default, etcd accepts only 1.5 MiB.",
        )


def _walk_levels(value: t.Any) -> t.Iterator[list[t.Any]]:
    """Yield the items, keys and values at each level of nesting, without recursion."""
    level = [value]
    for _depth in range(MAX_NESTING_LEVELS + 1):
        yield level
        # YAML aliases can repeat a container exponentially often.
        containers = {id(item): item for item in level if isinstance(item, (dict, list, tuple))}
        if not containers:
            return
        level = []
        for container in containers.values():
            level += container
            if isinstance(container, dict):
                level += container.values()
    raise NestedTooDeeply
