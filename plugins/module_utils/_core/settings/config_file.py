# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert a file for etcd's ``--config-file`` to the equivalent environment variables. This module does no I/O.

The content may come from a compromised host. It is only composed into YAML nodes, so no tag constructs an object.
"""

from __future__ import annotations

import contextlib
import json
import re
import typing as t

from .flags import setting_text, variable_for_flag
from .numbers import parse_integer

MAX_FILE_BYTES = 256 * 1024
# Aliases can make a small document arbitrarily large.
_MAX_EXPANDED_CHARACTERS = 4 * MAX_FILE_BYTES

# Sections of the file, and the prefixes of the equivalent flags.
_SECTION_PREFIXES = {
    "client-transport-security": "",
    "peer-transport-security": "peer-",
    "socket-options": "socket-",
}
# Flags that etcd ignores at the top level of the file.
_IGNORED_AT_TOP_LEVEL = re.compile(
    r".*(?:allowed-|cert-auth|san-|-file\Z|auto-tls\Z)|raft-|socket-|experimental-snapshot-catchup-"
)
_FLAGS_WITH_OTHER_NAMES = {
    "experimental-snapshot-catch-up-entries": "experimental-snapshot-catchup-entries",
    "allowed-hostname": "client-cert-allowed-hostname",
    "peer-allowed-cn": "peer-cert-allowed-cn",
    "peer-allowed-hostname": "peer-cert-allowed-hostname",
}
_KEY = re.compile(r"[A-Za-z][A-Za-z0-9-]*")

# Unquoted words that etcd's YAML library reads as booleans or null. Unlike PyYAML, it includes "y" and "n".
_KEYWORDS = {
    **dict.fromkeys(("y", "yes", "on", "true"), "true"),
    **dict.fromkeys(("n", "no", "off", "false"), "false"),
    **dict.fromkeys(("~", "null"), ""),
}
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")


class ParserMissing(Exception):
    """The file is not JSON, and PyYAML is not installed."""


def parse_file(content: bytes) -> dict[str, str]:
    """Return the non-empty settings of a configuration file, by variable name. An invalid file has no settings.

    The content is JSON or YAML. A file that is larger than ``MAX_FILE_BYTES`` has no settings.

    :raises ParserMissing: the file needs PyYAML.
    """
    if not content.strip() or len(content) > MAX_FILE_BYTES:
        return {}
    try:
        settings = {flag: setting_text(value) for flag, value in _flags(_load(content))}
    except RecursionError:  # deep nesting, or an alias inside its own anchor
        return {}
    return {variable_for_flag(_FLAGS_WITH_OTHER_NAMES.get(flag, flag)): text for flag, text in settings.items() if text}


def _flags(document: t.Any) -> t.Iterator[tuple[str, t.Any]]:
    """Yield the flag name and the value of each key of a configuration file that etcd reads."""
    for name, value in _entries(document):
        if name in _SECTION_PREFIXES:
            for key, item in _entries(value):
                if not isinstance(item, dict):
                    yield f"{_SECTION_PREFIXES[name]}{key}", item
        elif not isinstance(value, dict) and not _IGNORED_AT_TOP_LEVEL.match(name):
            yield name, value


def _entries(mapping: t.Any) -> list[tuple[str, t.Any]]:
    """Return the items of a mapping whose keys look like flag names, or an empty list for any other value."""
    if not isinstance(mapping, dict):
        return []
    return [(key, value) for key, value in mapping.items() if _KEY.fullmatch(key)]


def _load(content: bytes) -> t.Any:
    """Load JSON, or else the first YAML document, whose scalars all become strings.

    Return ``None`` if the content is neither JSON nor YAML, or if YAML aliases would expand it beyond the size limit.

    :raises ParserMissing: the content is not JSON, and PyYAML is not installed.
    """
    with contextlib.suppress(ValueError):
        return json.loads(content, parse_float=_float_text)
    try:
        import yaml  # optional on hosts, and slow to import
    except ImportError:
        raise ParserMissing from None
    # etcd accepts tabs between tokens, and PyYAML does not.
    for variant in dict.fromkeys((content, content.replace(b"\t", b" "))):
        with contextlib.suppress(yaml.YAMLError, ValueError, OverflowError):
            loader = yaml.SafeLoader(variant)
            root = loader.get_node() if loader.check_node() else None  # etcd reads only the first document
            if root is None or _expanded_size(root, {}) > _MAX_EXPANDED_CHARACTERS:
                return None
            return _node_value(root, loader)
    return None


def _expanded_size(node: t.Any, known_sizes: dict[int, int]) -> int:
    """Count the nodes and characters that a node has once all aliases are expanded, without expanding them.

    ``known_sizes`` caches the results by ``id(node)``.
    """
    if node.id == "scalar":
        return 1 + len(node.value)
    if id(node) not in known_sizes:
        children = node.value if node.id == "sequence" else [child for pair in node.value for child in pair]
        known_sizes[id(node)] = 1 + sum(_expanded_size(child, known_sizes) for child in children)
    return known_sizes[id(node)]


def _node_value(node: t.Any, loader: t.Any) -> t.Any:
    """Convert a YAML node to dictionaries, lists and strings."""
    if node.id == "mapping":
        loader.flatten_mapping(node)  # resolves merge keys
        return {key.value: _node_value(value, loader) for key, value in node.value if key.id == "scalar"}
    if node.id == "sequence":
        return [_node_value(item, loader) for item in node.value]
    return node.value if node.style else _unquoted_value(node.value)


def _unquoted_value(text: str) -> str:
    """Normalize an unquoted YAML scalar as etcd reads it, and return a string.

    PyYAML's own types would differ: it reads ``1:30`` as a number and ``2026-01-01`` as a date.
    """
    if text in (text.lower(), text.upper(), text.capitalize()) and text.lower() in _KEYWORDS:
        return _KEYWORDS[text.lower()]
    integer = parse_integer(text)
    if integer is not None:
        return str(integer)
    return _float_text(text) if _FLOAT.fullmatch(text) else text


def _float_text(text: str) -> str:
    """Return the digits of a whole number such as ``8e9``, which etcd accepts as an integer, or else ``text``."""
    number = float(text)
    return str(int(number)) if number.is_integer() and abs(number) < 2**63 else text
